using Reference.Checking;
using Reference.Coordination;
using static Reference.Checking.Importance;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

public sealed partial record TimedSessions : IPlayable<TimedSessions>
{
    [NotInFingerprint("it only listens while a step is described to a reader")]
    private ServiceNarrator? Narrator { get; init; }

    private ServiceView View => new(Servers.Length, Log, ClientOf);

    private int TimeoutMs => Setup.TimeoutTicks * SessionSetup.TickMs;

    /// <inheritdoc/>
    public Picture Draw()
    {
        var n = Servers.Length;
        var messages = Queues.SelectMany((queue, pair) =>
            queue.Select(message => new MessageInFlight(pair / n + 1, pair % n + 1, Label(message.What))));
        return new([.. Servers.Select(View.DrawServer), .. Clients.Select(DrawClient)],
            [.. messages.Where(message => message.From != message.To)])
        {
            Caption = $"The leader's clock shows {Ticks[Leader] * SessionSetup.TickMs} ms. "
                + $"A session may be silent for {TimeoutMs} ms.",
        };
    }

    /// <inheritdoc/>
    public Verdict? Explain()
    {
        if (Broken is null) return null;
        return Broken.Invariant == SessionTime.ActiveSessionsStay.Rule
            ? EarlyExpiry(Clients.Index().First(c => c.Item is { IsClosed: true, IsDead: false }).Index)
            : LateExpiry(Clients.Index().Where(c => !c.Item.IsClosed).MaxBy(c => c.Item.SilentTicks).Index);
    }

    /// <inheritdoc/>
    public string Dump() => string.Join('\n', Servers.SelectMany(ServiceView.Dump)
        .Concat(Clients.Select((client, c) => $"client {Letter(c)}: {client}")));

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(TimedSessions before, Move move, int number)
    {
        var report = new StepReport(number);
        if (move.Kind == Tick) report.AddTime(move.Owner + 1, $"{SessionSetup.TickMs} ms");
        if (before.FirstAction(move) is { } action) report.Add(action, isFault: move.Kind == Die);
        // An unknown connection id belongs to the client that connects in this step.
        var view = new ServiceView(Servers.Length, Log, id => before.ClientOf(id) is >= 0 and var c ? c : move.Other);
        var correct = SessionSetup.CoresOf(Servers.Length, settings => new(settings));
        return report.Record(() => (before with { Narrator = new(report, view, correct) }).Play(move));
    }

    /// <summary>Returns the label or arrow that represents a simulated event in the sequence diagram. For example, a
    /// client's crash gets the label "stop running". Returns null if the event has no label or arrow of its
    /// own.</summary>
    private NodeAction? FirstAction(Move move) => move.Kind switch
    {
        Deliver when move.Other != move.Owner && Oldest(move) is Delivered commit =>
            NodeAction.Message(move.Other + 1, move.Owner + 1, CommitText(commit), High),
        Die when move.Detail == 0 => new(ClientNode(move.Other), "lose", "power", High),
        Die => new(ClientNode(move.Other), "stop", "running", High),
        _ => null,
    };

    private int ClientNode(int c) => Servers.Length + c + 1;

    private object Oldest(Move delivery) => Queues[delivery.Other * Servers.Length + delivery.Owner][0].What;

    private static string Label(object sent) => sent is Delivered commit ? CommitText(commit) : Text((Message)sent);

    private NodePicture DrawClient(TimedClient client, int c)
    {
        int? server = client.Connection == ConnectionId.None ? null : client.Server;
        var node = View.DrawClient(c, client.Session, server, isWaiting: !client.IsConfirmed) with
        {
            SessionLeft = ServiceView.SessionLeft(client.Session, Servers[Leader], Now(Leader).NowMs,
                TimeoutMs + SessionSetup.TickMs),
        };
        return client.IsDead ? node with { Role = NodeRole.Down, Status = "is down", Memory = [] } : node;
    }

    private Verdict EarlyExpiry(int c) => new("The session of an active client expires.",
        new($"Client {Letter(c)} is running.", $"The client contacts a server at least every {TimeoutMs / 3} ms.",
            ClientNode(c), View.Name(Clients[c].Session)),
        new("Yet the leader has ended the client's session.", $"A session may be silent for {TimeoutMs} ms.",
            Leader + 1, View.Name(Clients[c].Session)));

    private Verdict LateExpiry(int c) => new("The session of a dead client doesn't expire.",
        new($"Client {Letter(c)} has been down for {Clients[c].SilentTicks * SessionSetup.TickMs} ms or longer.",
            $"The client's session must end within {Setup.ExpiryLimit * SessionSetup.TickMs} ms.", ClientNode(c)),
        new($"Yet server {Leader + 1} hasn't proposed to end the session.", "So the dead client keeps its locks.",
            Leader + 1, View.Name(Clients[c].Session)));
}
