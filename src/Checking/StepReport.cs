namespace Reference.Checking;

/// <summary>Collects what the nodes do in one step of a simulated run, and marks the actions that an injected bug
/// causes.</summary>
/// <param name="number">The number of the step, counted from 1.</param>
public sealed class StepReport(int number)
{
    private const int RowsInPicture = 3;

    private readonly List<(RunEvent Event, Importance Importance)> _events = [];

    /// <summary>Records one action of a node, such as sending a message. To show a sent message as lost, set
    /// <c>isFault</c> to true.</summary>
    public void Add(NodeAction action, bool isFault = false)
    {
        if (isFault) Add(action, RunEventKind.Fault, action.To > 0 ? "  (lost)" : "");
        else Add(action, action.To > 0 ? RunEventKind.Message : RunEventKind.Note);
    }

    /// <summary>Adds an event to this report, saying that a node's clock has advanced by the given duration.</summary>
    public void AddTime(int node, string duration) => Add(new(node, "run", $"for {duration}", Importance.High));

    /// <summary>Records how a node reacts to one input, and marks any differences from the reaction of a node without
    /// injected bugs.</summary>
    public void AddReaction<TState, TEffect>(int node, Step<TState, TEffect> actual,
        Func<Step<TState, TEffect>> takeCorrectly, Func<Step<TState, TEffect>, IEnumerable<NodeAction>> describe)
        where TState : IFingerprinted
    {
        var correct = actual;
        TolerateFailure(() => correct = takeCorrectly());
        List<NodeAction> done = [.. describe(actual)], expected = [.. describe(correct)];
        var omitted = expected.Except(done).MaxBy(action => action.Importance);
        var wrong = done.Except(expected).MaxBy(action => action.Importance);
        if (wrong?.Importance < omitted?.Importance) wrong = null;

        var remark = omitted is null ? "  (against the rule)" : $"  (the correct code {omitted.Phrase})";
        foreach (var action in done)
        {
            if (action == wrong) Add(action with { Importance = Importance.High }, RunEventKind.Difference, remark);
            else Add(action);
        }
        if (wrong is not null) return;
        if (omitted is not null) AddDifference(node, $"doesn't {omitted.Verb} {omitted.Rest}");
        else if (Fingerprint.Of(actual.State) != Fingerprint.Of(correct.State)) AddDifference(node, "ignores a rule");
    }

    /// <summary>Runs one simulation step by calling <c>takeStep</c>, and returns all events of the step. Only the most
    /// important events keep their short label (<see cref="RunEvent.Brief"/>), which makes them appear in
    /// diagrams.</summary>
    public IEnumerable<RunEvent> Record(Action takeStep)
    {
        TolerateFailure(takeStep);
        if (_events.Exists(e => e.Importance > Importance.Fallback))
            _events.RemoveAll(e => e.Importance == Importance.Fallback);
        var shown = _events.Index().Where(e => e.Item.Importance > Importance.Detail).DistinctBy(e => e.Item.Event)
            .OrderByDescending(e => e.Item.Event.Kind == RunEventKind.Difference)
            .ThenByDescending(e => e.Item.Importance).Take(RowsInPicture).Select(e => e.Index).ToList();
        return _events.Select((e, index) => shown.Contains(index) ? e.Event : e.Event with { Brief = null });
    }

    private void Add(NodeAction action, RunEventKind kind, string remark = "")
    {
        if (action.Importance == Importance.Hidden) return;
        var (node, from, text) =
            action.To > 0 ? (action.To, action.Node, action.Rest) : (action.Node, 0, action.Phrase);
        _events.Add((new(number, kind, node, from, text + remark, []) { Brief = text }, action.Importance));
    }

    private void AddDifference(int node, string text) =>
        _events.Add((new(number, RunEventKind.Difference, node, 0, text, []) { Brief = text }, Importance.High));

    private static void TolerateFailure(Action takeStep)
    {
        try
        {
            takeStep();
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            // After an injected bug, even correct code may throw. The report keeps the events recorded so far.
        }
    }
}
