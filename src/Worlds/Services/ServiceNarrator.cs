using Reference.Checking;
using Reference.Coordination;
using static Reference.Checking.Importance;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

/// <summary>Says what the servers of a simulated coordination service do in one step.</summary>
/// <param name="report">The report to which this class adds a description of each action.</param>
/// <param name="view">Provides the display names of clients and sessions.</param>
/// <param name="correct">The state machine of each server, with the correct rules.</param>
internal sealed class ServiceNarrator(StepReport report, ServiceView view, ImmutableArray<Server> correct)
{
    /// <summary>Extends the description of a simulation step with what server <c>i</c> received and how it
    /// reacted.</summary>
    public void Add(int i, ServerState before, Input input, Step<ServerState, Effect> step, long nowMs)
    {
        var node = i + 1;
        if (Describe(node, input) is { } arrival) report.Add(arrival);
        report.AddReaction(node, step, () => correct[i].Take(before, input), taken =>
        [
            .. DataChanges(node, before, taken.State),
            .. LeaderChanges(node, before.Leadership, taken.State.Leadership, nowMs),
            .. taken.Effects.Select(effect => Describe(node, input, effect)).OfType<NodeAction>(),
        ]);
    }

    private NodeAction? Describe(int node, Input input) => input switch
    {
        Requested i => NodeAction.Message(view.NodeOf(i.Connection), node, Text(i.Request), High),
        ConnectRequested i => NodeAction.Message(view.NodeOf(i.Connection), node, "connect", High),
        Received i => NodeAction.Message(i.From.Value, node, Text(i.Message), High),
        Activated i when i.Leader.Value == node => new(node, "lead", $"epoch {i.Epoch}", High),
        Activated i => new(node, "follow", $"server {i.Leader}", Low),
        Restored => new(node, "load", "a snapshot", Normal),
        ConnectionClosed => new(node, "forget", "the connection", Fallback),
        AlarmFired => new(node, "check", "the sessions", Fallback),
        _ => null,
    };

    private NodeAction? Describe(int node, Input input, Effect effect) => effect switch
    {
        Propose e => new(node, "propose", $"to {view.Purpose(e.Transaction)}", High),
        SendServer { Message: Touched } => new(node, "report", "its active sessions", Low),
        SendServer e => new(node, "send", $"“{Text(e.Message)}” to server {e.To}", Hidden),
        AnswerConnect e => NodeAction.Message(node, view.NodeOf(e.Connection),
            e.TimeoutMs > 0 ? "connected" : "session expired", Normal),
        Reply e => NodeAction.Message(node, view.NodeOf(e.Connection), Text(e.Result), Normal),
        Notify e => NodeAction.Message(node, view.NodeOf(e.Connection), Text(e), High),
        Close e when input is ConnectRequested i && i.Connection == e.Connection =>
            new(node, "refuse", view.ClientName(e.Connection), High),
        Close e => new(node, "close", $"a connection of {view.ClientName(e.Connection)}", Detail),
        SetAlarm e => new(node, "set", $"a timer to {e.InMs} ms", Hidden),
        _ => null,
    };

    private IEnumerable<NodeAction> DataChanges(int node, ServerState before, ServerState after)
    {
        if (after.LastApplied is { State.LastZxid: var zxid } && !ReferenceEquals(before.Committed, after.Committed)
            && !ReferenceEquals(before.LastApplied, after.LastApplied))
            yield return new(node, "apply", ZxidText(zxid) + (zxid > before.Committed.LastZxid ? "" : " again"), Low);
        foreach (var session in before.Committed.Sessions.Keys.Except(after.Committed.Sessions.Keys))
            yield return new(node, "end", view.Name(session), Normal);
        foreach (var (path, _) in after.Watches.All.Except(before.Watches.All))
            yield return new(node, "set", $"a watch on {path}", Low);
    }

    private IEnumerable<NodeAction> LeaderChanges(int node, Leadership? before, Leadership? after, long nowMs)
    {
        if (after is null) yield break;
        foreach (var (session, dueMs) in after.Deadlines)
            if (before?.Deadlines.GetValueOrDefault(session) != dueMs)
                yield return new(node, "give", $"{dueMs - nowMs} ms to {view.Name(session)}", Hidden);
        foreach (var znode in Znodes(Specification.Of(after.Proposed)))
            yield return new(node, "assume", $"that {znode} exists", Hidden);
    }
}
