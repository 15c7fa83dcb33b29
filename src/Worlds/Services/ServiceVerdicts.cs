using Reference.Checking;
using Reference.Coordination;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

/// <summary>Explains why a server's step breaks an invariant of the coordination service.</summary>
/// <param name="world">The simulation just before the server's step.</param>
/// <param name="seen">The server's step.</param>
internal sealed partial class ServiceVerdicts(ServiceWorld world, ObservedStep seen)
{
    /// <summary>The number of the server that took the step, counted from 1.</summary>
    public int Server => seen.Server.Value;

    private ServiceView View => field ??= world.View;

    private ServerState After => seen.Step.State;

    private string LastZxid => ZxidText(After.Committed.LastZxid);

    public Verdict Explain(Broken broken) => broken.Invariant switch
    {
        "COORD-INV-1" => EphemeralWithoutSession(),
        "COORD-INV-2" => DamagedTree(),
        "COORD-INV-3" => ClientIsAhead(),
        "COORD-INV-4" => MixedUpConnections(),
        "COORD-INV-5" => BlockedRead(),
        "COORD-INV-6" => WrongProposedState(),
        "COORD-INV-7" => WrongVersion(),
        "COORD-INV-8" => WrongSequenceNumber(),
        "COORD-INV-9" => UndoneTransaction(),
        "COORD-INV-10" => UnequalServers(),
        "COORD-INV-11" => RepeatedName(),
        "COORD-INV-12" => ReadWentBack(),
        "COORD-INV-13" => ResponseOutOfOrder(),
        "COORD-INV-14" =>
            EarlyExpiry(session => ServiceHistoryAfter().LastHeardMs.GetValueOrDefault((seen.Server, session))),
        "COORD-INV-15" => WatchNotRestored(),
        "COORD-INV-16" => LateWatchEvent(),
        "COORD-INV-17" => WrongTransaction(),
        "COORD-INV-18" or "COORD-INV-19" => WrongResponse(broken.Invariant),
        "COORD-INV-20" => MissedChange(broken.Invariant),
        "COORD-INV-22" => EarlyExpiry(session => world.ClientHistory.LastHeard.GetValueOrDefault(session).LastMs),
        "COORD-INV-34" => OvertakenWrite(broken.Invariant),
        _ => ImpossibleInput(),
    };

    private Verdict EphemeralWithoutSession()
    {
        var (session, paths) = After.Committed.Tree.Ephemerals.First(e => !After.Committed.Sessions.ContainsKey(e.Key));
        return new("An ephemeral znode outlives its session.",
            new($"{Words.Capital(View.Name(session))} has ended.",
                "An ephemeral znode must disappear together with its session.", Server, View.Name(session)),
            new($"Yet server {Server} has this session's znode {ShortPath(paths[0])}.",
                "If the znode stands for a lock, the lock is never released.", Server, BlockOf(paths[0])));
    }

    private Verdict DamagedTree() => new("The tree of znodes is damaged.",
        new("Each znode must be listed by its parent, and counted once."),
        AtLastZxid($"Yet after transaction {LastZxid}, server {Server} lists or counts its znodes wrongly."));

    private Verdict MixedUpConnections() => new("A server mixes up its connections.",
        new("Each open connection must have its own session.", "A watch must end together with its connection."),
        new($"Yet the lists of server {Server} don't match.",
            $"The server has {Words.Count(After.Connections.Count, "connection")}, "
                + $"{Words.Count(After.Attached.Count, "connected session")}, "
                + $"and watches of {Words.Count(After.Watches.ByConnection.Count, "connection")}.",
            Server));

    private Verdict WrongProposedState()
    {
        var (committed, assumed) = (Specification.Of(After.Committed), Specification.Of(After.Leadership!.Proposed));
        var proposals = After.Leadership.Outstanding.Select(p => $"to {View.Purpose(p.Transaction)}");
        return new("The leader checks writes against the wrong data.",
            new($"The committed data has {Contrast(committed, assumed)}.",
                $"Since then, server {Server} has proposed {Words.List(proposals)}.", Server),
            new($"Yet server {Server} assumes data with {Contrast(assumed, committed)}.",
                "The proposals don't lead to this data.", Server));
    }

    private Verdict WrongVersion()
    {
        var path = After.LastApplied!.Changes.First(change => change.Type == WatchEventType.DataChanged).Path;
        return new("A znode's version doesn't count its changes.",
            AtLastZxid($"Transaction {LastZxid} changes {path}.",
                $"The version was {seen.Before.Committed.Tree.Find(path)?.Version}, and each change must add 1."),
            new($"Yet {path} now has version {After.Committed.Tree.Find(path)?.Version}.", "", Server, BlockOf(path)));
    }

    private Verdict WrongSequenceNumber()
    {
        var path = After.LastApplied!.Changes.First(change => change.Type == WatchEventType.Created).Path;
        return new("A numbered znode gets the wrong number.",
            new($"The next free number was {seen.Before.Committed.Tree.Find(Paths.Parent(path))?.Creations}.",
                "The number counts all children that the parent znode has ever had."),
            new($"Yet transaction {LastZxid} creates {ShortPath(path)}.", "", Server, BlockOf(path)));
    }

    private Verdict UndoneTransaction() => new("A server goes back in its history.",
        new($"Server {Server} had applied transaction {ZxidText(seen.Before.Committed.LastZxid)}.", "", Server,
            ServiceView.AppliedText(seen.Before)),
        AtLastZxid($"Yet the last transaction of server {Server} is now {LastZxid}."));

    private Verdict UnequalServers()
    {
        var zxid = ServiceHistoryAfter().DivergedAtZxid;
        var other = world.Servers.Select(s => s.Committed.Hash).ToList().IndexOf(world.ServiceHistory.States[zxid]);
        var now = Specification.Of(After.Committed);
        var first = other < 0
            ? world.ClientHistory.ModelByZxid.GetValueOrDefault(zxid, now)
            : Specification.Of(world.Servers[other].Committed);
        var block = Blocks(now).Except(Blocks(first)).Concat(Blocks(first).Except(Blocks(now))).FirstOrDefault();
        var firstServer = other < 0 ? "a server" : $"server {other + 1}";
        var firstData = Facts(first).SequenceEqual(Facts(now)) ? "different data" : Contrast(first, now);
        return new("The same transactions lead to different data.",
            new($"After transaction {ZxidText(zxid)}, {firstServer} had {firstData}.",
                "A transaction must have the same effect each time.", other + 1, other < 0 ? null : block),
            new($"Yet after the same transaction, server {Server} now has {Contrast(now, first)}.", "", Server, block));
    }

    private Verdict RepeatedName()
    {
        var path = ServiceHistoryAfter().RepeatedPath!;
        var first = world.ServiceHistory.CreatedAt.First(created => created.Key.Path == path).Value;
        return new("Two znodes get the same number.",
            new($"Transaction {ZxidText(first)} created {ShortPath(path)}.",
                "Locks and queues rely on numbers that are never used twice."),
            new($"Yet transaction {LastZxid} creates {ShortPath(path)} again.", "", Server, BlockOf(path)));
    }

    private Verdict EarlyExpiry(Func<SessionId, long> heardMs)
    {
        var session = seen.Step.Effects.OfType<Propose>().Select(p => p.Transaction.Header.Session).MaxBy(heardMs);
        var client = world.Clients.Select(c => c.Session).ToList().IndexOf(session);
        return new("A session expires too early.",
            new($"{Words.Capital(View.Name(session))} may be silent for {ServiceSetup.TimeoutMs} ms.",
                "This time starts again with each request, and with each new leader.",
                client < 0 ? 0 : world.Servers.Length + client + 1, View.Name(session)),
            new($"Yet server {Server} ends the session after {world.NowMs - heardMs(session)} ms.",
                "The client will lose its ephemeral znodes and its watches.", Server, View.Name(session)));
    }

    private Verdict WrongTransaction()
    {
        const string headline = "A write has the wrong result.";
        var (zxid, transaction) = (Delivered)seen.Input;
        var (header, before) = (transaction.Header, world.ClientHistory.ModelByZxid.Values.Last());
        var open = world.ClientHistory.Open.GetValueOrDefault((header.Connection, header.Xid));
        if (open?.Request is WriteRequest request and not MultiRequest)
        {
            var correct = before.Apply(header.Session, request, zxid).Outcome.Error;
            var error = (transaction.Operation as Fail)?.Error ?? ErrorCode.Ok;
            if (error != correct)
                return new(headline,
                    new($"The request to {Purpose(request)} must get the result “{Text(correct)}”.",
                        $"Before this write, the service had {Words.List(Blocks(before))}.",
                        View.NodeOf(header.Connection)),
                    AtLastZxid($"Yet transaction {ZxidText(zxid)} has the result “{Text(error)}”."));
        }
        var (expected, actual) = (ClientHistoryAfter(0).ModelByZxid[zxid], Specification.Of(After.Committed));
        return new(headline,
            new($"After transaction {ZxidText(zxid)}, the service should have {Contrast(expected, actual)}.",
                "This follows from the clients' requests, in the order of the log."),
            new($"Yet server {Server} has {Contrast(actual, expected)}.", "", Server,
                Blocks(actual).Except(Blocks(expected)).FirstOrDefault()));
    }

    private Verdict ImpossibleInput() => new("A server can't go on.",
        seen.Input is Delivered d
            ? new($"Transaction {ZxidText(d.Zxid)} is committed.", $"Every server must {View.Purpose(d.Transaction)}.")
            : new("A server must handle every request and every message."),
        new($"Yet this step contradicts the state of server {Server}.",
            $"The server has {Words.List(Blocks(Specification.Of(After.Committed)))}.", Server));

    private Evidence AtLastZxid(string text, string detail = "") =>
        new(text, detail, Server, ServiceView.AppliedText(After));

    private string? BlockOf(string path) =>
        After.Committed.Tree.Find(path) is { } znode ? ZnodeText(path, znode.Version) : null;

    private IEnumerable<string> Blocks(Specification data) =>
        Znodes(data).Concat(data.Sessions.Select(View.Name).Order(StringComparer.Ordinal));

    private IEnumerable<string> Facts(Specification data) =>
        Blocks(data).Append($"{data.Znodes["/"].Creations} as the number for the next znode");

    /// <summary>Describes <c>data</c> for a user by saying how it differs from <c>other</c>. For example, "/a v2" means
    /// that only <c>data</c> has the znode /a at version 2. "no session 1" means that only <c>other</c> has session
    /// 1.</summary>
    private string Contrast(Specification data, Specification other) => Words.List(
        Facts(data).Except(Facts(other)),
        Words.List(Facts(other).Except(Facts(data)).Select(fact => $"no {fact}"), Words.List(Blocks(data))));
}
