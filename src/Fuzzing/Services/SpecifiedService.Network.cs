using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation carries the messages between servers.</summary>
internal sealed partial class SpecifiedService
{
    private const int PingXid = -2;

    private ImmutableArray<Message> _recentMessages = [];

    /// <summary>For each confirmation by a leader, the session's last uncommitted write at that time.</summary>
    private ImmutableDictionary<Revalidated, int> _uncommittedAt = [];

    /// <summary>Returns the index in the log that a resumed session's reads must wait for, or 0. Committed writes need
    /// no check, because a real link delivers them before the leader's answer.</summary>
    private int LastUncommittedWrite(Client client, Input confirmation) => confirmation switch
    {
        Received { Message: Revalidated m } => _uncommittedAt.GetValueOrDefault(m),
        ConnectRequested when _servers[client.Node].Leads => LastUncommittedWrite(client.Node, client.Session),
        _ => 0,
    };

    private int LastUncommittedWrite(int leader, SessionId session) => Enumerable.Range(0, _log.Length)
        .LastOrDefault(index => index > _servers[leader].Position && _log[index].Header.Session == session);

    private void OnMessage(int node, SendServer e)
    {
        if (e.Message is Forward m)
            Require(Caused, WriteOf(node, m.Connection, m.Session) is { } asked
                && AreEqual(asked, m with { Identities = [.. m.Identities.Distinct()] }), e);
        if (e.Message is Revalidated { TimeoutMs: > 0 } granted)
        {
            Grant(granted.Session, e.To, granted.Connection);
            if (!_uncommittedAt.ContainsKey(granted))
                _uncommittedAt = _uncommittedAt.Add(granted, LastUncommittedWrite(node, granted.Session));
        }
    }

    private void Send(int node, SendServer e)
    {
        var to = NodeOf(e.To);
        Store(to, _servers[to] with { Inbox = _servers[to].Inbox.Add((_servers[node].Id, e.Message)) });
        _recentMessages = WithNewest(_recentMessages, e.Message);
    }

    /// <summary>Delivers the oldest message from a random sender.</summary>
    private void Receive(int node)
    {
        var server = _servers[node];
        var from = Dice.AnyIn(server.Inbox).From;
        var oldest = server.Inbox.First(sent => sent.From == from);
        Store(node, server with { Inbox = server.Inbox.Remove(oldest) });
        Give(node, new Received(from, oldest.Message, Now));
    }

    /// <summary>Gives a server a copy of a recent message, from any sender, and perhaps for another session.</summary>
    private void RepeatMessage(int node)
    {
        SessionId? other = _recentSessions.IsEmpty || Dice.OneIn(2) ? null : Dice.AnyIn(_recentSessions).Session;
        var message = Dice.AnyIn(_recentMessages) switch
        {
            Forward m => m with { Session = other ?? m.Session },
            Touched when other is { } session => new Moved(session),
            var unchanged => unchanged,
        };
        Note(() => "the simulation forges the next message");
        Give(node, new Received(Dice.AnyIn(_servers.RemoveAt(node)).Id, message, Now));
    }

    /// <summary>Tells a server a few times that a link moves, while a ping may wait for a write. In between, the link
    /// may end or bring a report.</summary>
    private void MoveSlowly(int node)
    {
        if (!ClientsOf(node).IsEmpty) Give(node, new Requested(AnyClient(node).Id, PingXid, new PingRequest(), Now));
        var peer = Dice.AnyIn(_servers).Id;
        for (var left = 1 + Dice.Below(3); left > 0; left--)
        {
            _nowMs += Dice.Below(3);
            Give(node, new LinkMoved(peer, BringsWrites: !Dice.OneIn(4), Now));
            if (Dice.OneIn(3))
                Give(node, Dice.AnyOf<Input>(new LinkEnded(peer), new Received(peer, new Touched([]), Now)));
        }
    }

    private void LetPingsOvertake(int node)
    {
        foreach (var client in ClientsOf(node).Where(client => !client.Waiting.Contains(Client.ServersSync)))
            Store(client with { Waiting = [.. client.Waiting.OrderBy(one => one.Xid != PingXid)] });
    }

    private bool HasWork(SimulatedServer server) => !server.Inbox.IsEmpty || CanApply(server);

    private void DeliverAll()
    {
        while (Broken is null && _servers.FirstOrDefault(HasWork) is { } server)
        {
            if (server.Inbox.IsEmpty) Deliver(NodeOf(server.Id), server.Position + 1);
            else Receive(NodeOf(server.Id));
        }
        var stuck = _clients.FirstOrDefault(client => !client.IsConfirmed || !client.Waiting.IsEmpty);
        Require(Answered, stuck is null, stuck?.Id);
    }
}
