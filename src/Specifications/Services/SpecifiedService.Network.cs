using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation carries the messages between servers.</summary>
internal sealed partial class SpecifiedService
{
    private static readonly Requirement AllAreAnswered = new("COORD-LIVE-2",
        "when all messages and transactions are delivered, no client waits for a response");

    private ImmutableArray<Message> _recentMessages = [];

    private void Send(ServerId from, int to, Message message)
    {
        Store(to, _servers[to] with { Inbox = _servers[to].Inbox.Add((from, message)) });
        _recentMessages = WithNewest(_recentMessages, message);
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

    /// <summary>Injects a fault: the server <c>node</c> receives a copy of a message that was recently sent to any of
    /// the servers. The copy appears to come from a random server. Sometimes the method also alters the copy, so that
    /// it refers to a random recent session.</summary>
    private void RepeatMessage(int node)
    {
        SessionId? other = _recentSessions.IsEmpty || Dice.OneIn(2) ? null : Dice.AnyIn(_recentSessions).Session;
        var message = Dice.AnyIn(_recentMessages) switch
        {
            Forward m => m with { Session = other ?? m.Session },
            Touched when other is { } session => new Moved(session),
            var unchanged => unchanged,
        };
        ReceiveStray(node, message);
    }

    private void ReceiveStray(int node, Message message)
    {
        Note(() => "the simulation forges the next message");
        Give(node, new Received(Dice.AnyIn(_servers.RemoveAt(node)).Id, message, Now));
    }

    private bool HasWork(SimulatedServer server) => !server.Inbox.IsEmpty || CanApply(server);

    /// <summary>Lets the servers receive all pending messages and apply all pending transactions. Then checks that no
    /// client is still waiting for a response.</summary>
    private void DeliverAll()
    {
        while (Broken is null && _servers.FirstOrDefault(HasWork) is { } server)
        {
            if (server.Inbox.IsEmpty) Apply(NodeOf(server.Id));
            else Receive(NodeOf(server.Id));
        }
        var stuck = _servers.SelectMany(server => server.State.Connections.Values)
            .FirstOrDefault(connection => connection.Phase != ConnectionPhase.Open || !connection.Waiting.IsEmpty);
        Report(AllAreAnswered.Check(stuck is null, () => $"client {stuck!.Id} still waits"));
    }
}
