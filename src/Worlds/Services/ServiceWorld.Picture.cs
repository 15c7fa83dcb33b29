using Reference.Checking;
using Reference.Coordination;
using static Reference.Checking.Importance;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

public sealed partial record ServiceWorld : IPlayable<ServiceWorld>
{
    [NotInFingerprint("it only listens while a step is described to a reader")]
    private ServiceNarrator? Narrator { get; init; }

    [NotInFingerprint("it only explains a broken invariant")]
    private ServiceVerdicts? Verdicts { get; init; }

    internal ServiceView View => new(Servers.Length, Broadcast.Log, ClientOf);

    /// <inheritdoc/>
    public Picture Draw()
    {
        var (view, indexes) = (View, Enumerable.Range(0, Servers.Length));
        var servers = Servers.Select(view.DrawServer)
            .Select((node, i) => IsDown(i) ? node with { Role = NodeRole.Down, Status = "is down" } : node);
        var messages = indexes.SelectMany(from => indexes.SelectMany(to => InFlight(from, to)));
        return new([.. servers, .. Clients.Select((client, c) => DrawClient(view, client, c))], [.. messages])
        {
            Caption = $"The time is {NowMs} ms. Letters are clients, and “/a v0” is version 0 of the znode /a.",
        };
    }

    /// <inheritdoc/>
    public Verdict? Explain() => Verdicts?.Explain(Broken!);

    /// <inheritdoc/>
    public string Dump() => string.Join('\n', Servers.SelectMany(ServiceView.Dump)
        .Concat(Clients.Select((client, c) => $"client {Letter(c)}: session {client.Session}, "
            + $"connection {client.Connection}, has seen {ZxidText(client.SeenZxid)}, "
            + $"waits for {Words.List(client.Waiting)}, watches {Words.List(client.Watches.Keys)}"))
        .Concat(Broadcast.Log.Select(entry => $"log: {ZxidText(entry.Zxid)} {entry.Transaction}")));

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(ServiceWorld before, Move move, int number)
    {
        var report = new StepReport(number);
        if (move.Kind == Tick) report.AddTime(Broadcast.Leader + 1, $"{ServiceSetup.HeartbeatMs} ms");
        foreach (var action in before.FirstActions(move)) report.Add(action, before.Describe(move).IsFault);
        var correct = (Setup with { Rules = settings => new(settings) }).Cores();
        return report.Record(() => (before with { Narrator = new(report, View, correct) }).Play(move));
    }

    /// <summary>Returns the labels and arrows that represent a simulated event in the sequence diagram. For example, a
    /// power failure gets the label "lose power". The servers' reactions to the event are drawn separately.</summary>
    private NodeAction[] FirstActions(Move move)
    {
        var node = move.Owner + 1;
        return move.Kind switch
        {
            Deliver when Broadcast.Queue(move.Other, move.Owner)[0] is null => [Arrow()],
            Drop => [Arrow(), Leaves(ServerThatLeaves(move))],
            LoseLeader => [Leaves(move.Owner)],
            RestartServer => [new(node, "restart", "from a snapshot", High)],
            Stop => [new(node, "stop", "running", High)],
            CutPower => [new(node, "lose", "power", High)],
            StartAgain => [new(node, "start", "again", High)],
            _ => [],
        };

        NodeAction Arrow() => NodeAction.Message(move.Other + 1, node, OldestText(move), High);

        NodeAction Leaves(int i) => new(i + 1, "leave", $"epoch {Servers[i].Epoch}", High);
    }

    /// <summary>Returns the display text of the message that the given event delivers or drops. This is the oldest
    /// message on its connection.</summary>
    private string OldestText(Move move) => InFlight(move.Other, move.Owner).First().Text;

    private IEnumerable<MessageInFlight> InFlight(int from, int to)
    {
        var next = Broadcast.Delivered[to];
        foreach (var message in Broadcast.Queue(from, to))
            yield return new(from + 1, to + 1, message is null ? CommitText(Broadcast.Log[next++]) : Text(message));
    }

    private NodePicture DrawClient(ServiceView view, ServiceClient client, int c)
    {
        var node = view.DrawClient(c, client.Session, client.Connection == ConnectionId.None ? null : client.Server,
            isWaiting: !client.IsOpen || !client.Waiting.IsEmpty);
        var texts = client.Watches.Keys.Select(path => $"watches {path}");
        if (client.SeenZxid > 0) texts = texts.Prepend($"has seen {ZxidText(client.SeenZxid)}");
        return node with
        {
            Memory = [.. node.Memory, .. ServiceView.Blocks(BlockKind.Other, texts)],
            SessionLeft = ServiceView.SessionLeft(client.Session, Servers[Broadcast.Leader], NowMs,
                ServiceSetup.TimeoutMs + ServiceSetup.HeartbeatMs),
        };
    }
}
