using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Holds the messages that are in flight between simulated servers. Each link delivers its messages in
/// order.</summary>
internal sealed class Network(ImmutableArray<(int From, int To, Input Input)> inFlight)
{
    public static Network Empty { get; } = new([]);

    public IEnumerable<(int From, int To)> BusyLinks => inFlight.Select(item => (item.From, item.To)).Distinct();

    /// <summary>Applies a server's last step to the simulated network, by sending messages and closing links as the
    /// server requested.</summary>
    public Network AfterStepOf(CheckedServer server) =>
        server.LastStep.Step.Effects.Aggregate(this, (network, effect) => network.Run(server.Model, effect));

    /// <summary>Closes the link from one server to another. The server <c>to</c> still receives the messages in flight
    /// before it learns that the link is closed.</summary>
    public Network Close(int from, int to) => new(inFlight.Add((from, to, new Disconnected(new(from)))));

    /// <summary>Drops everything that is in flight between two servers.</summary>
    public Network Clear(int one, int other) =>
        new(inFlight.RemoveAll(item => (item.From, item.To) == (one, other) || (item.From, item.To) == (other, one)));

    /// <summary>Removes the next input that one server gets from another: a message, or the news that their link has
    /// closed.</summary>
    public Network Take(int from, int to, out Input input)
    {
        var index = inFlight.TakeWhile(item => (item.From, item.To) != (from, to)).Count();
        input = inFlight[index].Input;
        return new(inFlight.RemoveAt(index));
    }

    private Network Run(ServerModel sender, Effect effect) => effect switch
    {
        Send e => Send(sender.Self, e.To, e.Message),
        SendSnapshot e => Send(sender.Self, e.To, new Snap(new(sender.Applied), Payload.Empty)),
        Disconnect e => Close(sender.Self, e.Peer.Value),
        _ => this,
    };

    private Network Send(int from, NodeId to, Message message) =>
        new(inFlight.Add((from, to.Value, new Received(new(from), message))));
}
