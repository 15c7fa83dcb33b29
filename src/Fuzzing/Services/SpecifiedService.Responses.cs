using Reference.Checking.Observed;
using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Judges what each client sees on its connection.</summary>
[Rule("COORD-INV-24"), Rule("COORD-INV-25")]
internal sealed partial class SpecifiedService
{
    private static readonly Requirement
        InOrder = new("COORD-INV-13", "an open connection gets its responses in the order of its requests"),
        Writes = new("COORD-INV-18", "a write gets the response that the map of znodes gives at its place in the log"),
        Reads = new("COORD-INV-19", "a read shows the map of znodes after the transaction that its response names"),
        Events = new("COORD-INV-20", "a client gets exactly the events of its watches, before any later response"),
        Ordered = new("COORD-INV-34", "a resumed session's responses wait for its earlier writes"),
        Admitted = new("COORD-INV-24", "a client gets its session if and only if it is open, the password is right, "
            + "and no restore has lost what the client has seen"),
        Closes = new("COORD-INV-25", "a server closes a connection if and only if it or its session can't go on"),
        Answered = new("COORD-LIVE-2", "a request waits only for a message or a transaction that is on its way");

    private ImmutableArray<Client> _clients = [];
    private SeenZnodes _seen = SeenZnodes.None;

    /// <summary>For each session, its newest connection and the zxid that it has seen. A client that hides that zxid
    /// when it reconnects counts as a new reader.</summary>
    private ImmutableDictionary<SessionId, (ConnectionId Newest, long Reader, long Zxid)> _readers = [];

    private ImmutableArray<Client> ClientsOf(int node) => _clients.RemoveAll(client => client.Node != node);

    private Client? Find(int node, ConnectionId id) => _clients.FirstOrDefault(c => c.Node == node && c.Id == id);

    private void Store(Client client) => _clients = _clients.Replace(Find(client.Node, client.Id)!, client);

    private void End(Func<Client, bool> isOver) =>
        _clients = [.. _clients.Select(client => isOver(client) ? client with { IsOver = true } : client)];

    private LogEntry AppliedAt(int node) => _log[_servers[node].Position];

    private Client? Addressee(int node, ConnectionId id)
    {
        Require(InOrder, Find(node, id) is not null, id);
        return Find(node, id);
    }

    /// <summary>Returns the result of the write that a client waits for, if its server has just applied it.</summary>
    private Result? AppliedFor(Client client) =>
        AppliedAt(client.Node) is var entry && entry.Header.Origin == _servers[client.Node].Id
        && client.Awaits(entry.Header) ? entry.Written.Result : null;

    private void OnConnecting(int node, ConnectRequested i)
    {
        var open = new OpenSessionRequest(Math.Clamp(i.TimeoutMs, _settings.MinTimeoutMs, _settings.MaxTimeoutMs),
            Blob.Of(Convert.FromHexString($"{i.RandomA:x16}{i.RandomB:x16}")));
        var caller = new KnownCaller(i.Session, []).With(new(KnownCaller.Ip, i.Address), _settings.SkipsAcls);
        var (before, after) = _servers[node].Restore;
        var hasSeenLostData = i.Session != SessionId.None && before < i.LastZxidSeen && i.LastZxidSeen < after;
        _clients = _clients.Add(new(i, node, _log.Length - 1, caller)
        {
            HasSeenLostData = hasSeenLostData,
            IsOver = (_servers[node].Leader is null && (hasSeenLostData || !MayReadAlone(node, i)))
                || i.LastZxidSeen > AppliedAt(node).Zxid,
            Waiting = i.Session == SessionId.None ? [new(0, open)] : [],
        });
    }

    private void OnRequest(Client client, Requested i)
    {
        var proven = i.Request is AuthRequest { Scheme: KnownCaller.Digest } auth
            ? [KnownCaller.ProvedBy(auth.Credentials.Span)]
            : (i.Request as AuthRequest)?.Outcome?.Proven ?? [];
        foreach (var user in proven)
            client = client with { Caller = client.Caller.With(user, user.Id == _settings.SuperDigest) };
        if (client.IsConfirmed) NoteActivity(client);
        // No server of this world has reconfigEnabled, so none may forward a reconfig.
        var request = i.Request is ReconfigRequest ? new RefusedRequest(0, ErrorCode.ReconfigDisabled) : i.Request;
        // The response to auth overtakes all others.
        var (place, asked) = (i.Request is AuthRequest ? 0 : client.Waiting.Length, new Pending(i.Xid, request));
        var waiting = client.Waiting.Insert(place, asked);
        Store(client with { IsOver = !client.IsConfirmed, IsSilent = false, Waiting = waiting });
    }

    private void OnTransaction(int node)
    {
        var (before, entry) = (AppliedAt(node), _log[_servers[node].Position + 1]);
        Store(node, _servers[node] with { Position = _servers[node].Position + 1 });
        if ((entry.Zxid >> LogEntry.CounterBits) - (before.Zxid >> LogEntry.CounterBits) > SkippedEpochs)
            Store(node, _servers[node] with { Restore = (before.Zxid, entry.Zxid) });
        foreach (var client in ClientsOf(node).Where(client => client.IsConfirmed))
        {
            var isOver = entry.Sessions.Count < before.Sessions.Count && client.Session == entry.Header.Session
                || AppliedFor(client) is ErrorResult { Error: ErrorCode.SessionMoved or ErrorCode.SessionExpired };
            var isSynced = AppliedFor(client) is not null && client.Waiting[0] == Client.ServersSync;
            var waiting = isSynced ? client.Waiting[1..] : client.Waiting;
            Store(client.After(before.Data, entry.Written) with { IsOver = isOver, Waiting = waiting });
        }
    }

    /// <summary>Returns each answer to a client's first message that was true at some moment since. Null stands for a
    /// refusal.</summary>
    private IEnumerable<Session?> TrueAnswersTo(Client client) => client.Hello.Session == SessionId.None
        ? AppliedFor(client) switch
        {
            null => [],
            DoneResult => [AppliedAt(client.Node).Sessions[client.Session]],
            _ => [null],
        }
        : client.HasSeenLostData ? [null]
        : from entry in _log[client.Since..]
          let open = entry.Sessions.GetValueOrDefault(client.Session)
          select open is not null && open.Password.Span.SequenceEqual(client.Hello.Password.Span) ? open : null;

    private void OnAnswer(Client client, AnswerConnect answer)
    {
        var refusal = new AnswerConnect(client.Id, SessionId.None, 0, Blob.Of(new byte[16]));
        var isTrue = _servers[client.Node].IsReadOnly ? IsReadOnlyAnswer(ref client, answer)
            : answer == _vouchedFor || TrueAnswersTo(client).Any(open =>
                answer == (open is null ? refusal : new(client.Id, client.Session, open.TimeoutMs, open.Password)));
        Require(Admitted, isTrue && !client.IsConfirmed && !client.IsOver, answer);
        client = client with { HasJustReturned = answer != refusal && client.MustSee > 0 };
        Store(client with { IsConfirmed = answer != refusal, IsOver = answer == refusal, Waiting = [] });
        Reach(ServiceGoals.LostData, answer == refusal && client.HasSeenLostData);
        if (answer == refusal) return;

        NoteActivity(client);
        End(c => c.Node == client.Node && c.Session == client.Session && c.IsConfirmed && c.Id != client.Id);
        if (client.Hello.Session != SessionId.None && _servers[client.Node] is { Leads: true } leader)
            Grant(client.Session, leader.Id, client.Id);
        _recentSessions = WithNewest(_recentSessions, answer with { IsReadOnly = false });
        var isHonest = _readers.TryGetValue(client.Session, out var old) && client.Hello.LastZxidSeen >= old.Zxid;
        var (reader, zxid) = isHonest ? (old.Reader, old.Zxid) : (client.Id.Value, 0);
        _readers = _readers.SetItem(client.Session, (client.Id, reader, zxid));
    }

    private void OnReply(Client client, Reply reply)
    {
        Require(InOrder, client is { IsConfirmed: true, Waiting: [var first, ..] } && first.Xid == reply.Xid, reply);
        if (Broken is not null) return;

        var (request, applied) = (client.Waiting[0].Request, AppliedAt(client.Node));
        var result = request is not WriteRequest ? client.Read(applied.Data, request)
            : _servers[client.Node].IsReadOnly ? ReadOnlyResult(client) : AppliedFor(client);
        var isRight = result is not (null or ErrorResult { Error: ErrorCode.SessionMoved })
            && AreEqual(reply, new Reply(client.Id, reply.Xid, applied.Zxid, result));
        Require(request is WriteRequest ? Writes : Reads, isRight, (request, result, reply));
        Require(Ordered, request is AuthRequest || _servers[client.Node].Position >= client.MustSee, reply);
        NoteRead(client, reply);
        if (result is ErrorResult { Error: ErrorCode.AuthFailed } || request is CloseSessionRequest)
            client = client with { IsOver = true };
        CheckEvents(client.After(applied.Data, request, reply.Result) with { Waiting = client.Waiting[1..] });
    }

    private void NoteRead(Client client, Reply reply)
    {
        if (_readers[client.Session] is var reader && reader.Newest != client.Id) return;
        _readers = _readers.SetItem(client.Session, reader with { Zxid = reply.Zxid });
        if ((client.Waiting[0].Request, reply.Result) is not (GetDataRequest r, DataResult { Stat: var stat })) return;
        _seen = _seen.Read(reader.Reader, $"{r.Path} (created at 0x{stat.Czxid:x})", stat.Version, out var violation);
        Report(violation?.Broken);
    }

    private void OnClose(Client client)
    {
        // A server may close the old connection of a session just before it answers the new one.
        var isReplaced = client.IsConfirmed && _servers[client.Node].State.Attached.ContainsKey(client.Session);
        Require(Closes, client.IsOver || isReplaced, client.Id);
        Require(Answered, AppliedFor(client) is null or ErrorResult { Error: ErrorCode.SessionMoved }, client.Id);
        CheckEvents(client);
        _clients = _clients.Remove(Find(client.Node, client.Id)!);
    }

    private void CheckEvents(Client client)
    {
        if (Events.SameItems(client.Events.Due, client.Events.Got) is { } broken) Require(Events, false, broken.Facts);
        Store(client with { Events = ([], []) });
    }

    private void CheckDebts(int node)
    {
        foreach (var client in ClientsOf(node))
        {
            var waitsInVain = client.Waiting is [var first, ..]
                && (first.Request is not WriteRequest || _servers[node].IsReadOnly || AppliedFor(client) is not null);
            Require(Closes, !client.IsOver, client.Id);
            Require(Answered, !waitsInVain, client.Id);
            CheckEvents(client with { HasJustReturned = false });
        }
    }

    /// <remarks><c>Equals</c> doesn't compare the items of a list inside a record.</remarks>
    private static bool AreEqual<T>(T one, T other) where T : IFingerprinted =>
        Kernel.Fingerprint.Of(one) == Kernel.Fingerprint.Of(other);
}
