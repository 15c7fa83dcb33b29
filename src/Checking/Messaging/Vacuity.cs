namespace Reference.Checking.Messaging;

/// <summary>Detects vacuous checks, which a protocol would pass without being tested.</summary>
/// <remarks>Source: Beer, Ben-David, Eisner and Rodeh, "Efficient detection of vacuity in temporal model checking"
/// (2001).</remarks>
internal sealed class Vacuity(IHandlers handlers)
{
    private readonly HashSet<(int Node, Known Operation)> _begun = [], _ended = [];

    /// <summary>An operation that is still open at the end of a run without faults.</summary>
    private string? _leftOpen;

    /// <summary>Names a property that the first state decides, or returns null.</summary>
    public static string? OfStart(NetworkState first)
    {
        foreach (var (at, (kind, property)) in first.Handlers.Progress.Index())
            if (kind == ProgressKind.Eventually && first.Judgement.Meets(at))
                return $"{property.Invariant} (\"{property.Claim}\") is true in the first state, and Eventually asks "
                    + "for no more. If it must be true in the end, move it to EventuallyAlways. If it must become true "
                    + "after some event, use LeadsTo.";
        foreach (var (at, goal) in first.Handlers.Sometimes.Index())
            if (first.Judgement.Reaches(at))
                return $"\"{goal.Claim}\" is true in the first state, so Sometimes doesn't show that anything happens. "
                    + "Add to the condition what must have happened.";
        return null;
    }

    /// <summary>Returns the error for a liveness property that held trivially in every run.</summary>
    public static string OfNoWait(ProgressKind kind, Broken property, bool hasBegun) => property.Invariant + (
        kind != ProgressKind.LeadsTo
            ? $" is never false, so {kind} shows no progress. Correct the condition, allow the fault that makes it "
                + "false, or make it an invariant."
        : hasBegun
            ? " never waits: whenever its first condition is true, so is the second. Correct the conditions, or make "
                + "it an invariant."
        : " never waits: no run makes its first condition true. Correct that condition, or allow the fault that it "
            + "needs.");

    public void NoteOperations(NetworkState state)
    {
        foreach (var (node, effect, operation) in state.Operations)
        {
            // With symmetry reduction, the search may complete the operation on only one of the symmetric nodes.
            var client = handlers.SymmetricNodes.Contains(node) ? handlers.SymmetricNodes.Min() : node;
            (effect.Kind == EffectKind.BeginOperation ? _begun : _ended).Add((client, operation));
        }
        if (_leftOpen is not null || state.Pending.Count > 0) return;
        for (var node = 1; node <= handlers.Nodes; node++)
            if (state.OperationOf(node) is { } open && !state.Path.Any(NetworkState.IsFault))
                _leftOpen ??= $"{handlers.NameOf(node)}'s {open}";
    }

    /// <summary>Once a search has taken every step, names what none of them did, or returns null.</summary>
    public string? OfSteps()
    {
        var steps = handlers.Steps.ToList();
        return OfOperations(steps) ?? OfNodes(steps);
    }

    /// <summary>Returns the linearizability result of a non-vacuous check, and notes on gaps that may be
    /// intentional.</summary>
    public IEnumerable<string> Findings()
    {
        if (handlers.FirstValue is not null)
            yield return "every run is linearizable" + (_leftOpen is null ? ""
                : $", but {_leftOpen} can stay open without any fault, and is then unchecked");
        else if (!handlers.Always.Any() && handlers.Sometimes.Count + handlers.Progress.Count == 0)
            yield return "there is no property, so only an exception could fail this check";
        foreach (var node in Expected.Except(handlers.Steps.Where(Acts).Select(step => step.Call.Node)))
            yield return $"{handlers.NameOf(node)} ignores every message that it receives";
    }

    private IEnumerable<int> Expected => Enumerable.Range(1, handlers.Nodes).Except(handlers.IdleNodes);

    private string? OfOperations(List<(Call Call, Outcome Outcome)> steps)
    {
        if (handlers.FirstValue is not { } first) return null;
        foreach (var (node, operation) in _begun.Except(_ended))
            return $"{handlers.NameOf(node)}'s {operation} never ends, in any run, so Linearizable would hold whatever "
                + "its result is. Let the client get an answer, and then return EndOperation among its effects.";
        if (_ended.Count == 0)
            return "no operation ever ends, so Linearizable would hold whatever the nodes do. Let the clients return "
                + "BeginOperation and EndOperation among their effects.";

        var values = steps.Where(step => step.Call.Handler == Handler.Linearizable).Select(step => step.Outcome.State)
            .Append(first).Distinct().ToList();
        var operations = _ended.Select(ended => ended.Operation).Distinct().ToList();
        return operations.Exists(operation => values.Exists(v => ResultOf(operation, v) != ResultOf(operation, first)))
            ? OfAnswers(steps, values)
            : $"no result depends on the order of the operations, which are only {Words.List(operations)}, so "
                + "Linearizable would hold for every order. Let the clients both change and read the object, and "
                + "report each operation with BeginOperation and EndOperation.";
    }

    /// <summary>Finds an operation that is forgotten on one path: its client asks one node, takes in a valid answer,
    /// and from then on does nothing. A client that gives up has had no such answer, or has asked several nodes.
    /// </summary>
    private string? OfAnswers(List<(Call Call, Outcome Outcome)> steps, List<Known> values)
    {
        var received = steps.Where(step => step.Call.Handler == Handler.Receive)
            .ToLookup(step => (step.Call.Node, step.Call.State));
        var answers = (
            from asking in steps
            let begun = asking.Outcome.Effects.LastOrDefault(effect => effect.IsOperation)
            let sent = Array.FindAll(asking.Outcome.Effects, effect => effect.Kind == EffectKind.Message)
            where begun?.Kind == EffectKind.BeginOperation && sent.Length == 1 && sent[0].To != asking.Call.Node
            from step in received[(asking.Call.Node, asking.Outcome.State)]
            where step.Call.From == sent[0].To
            select (Operation: begun.Message, step.Call, step.Outcome)).Distinct().ToList();
        var ending = answers.Where(answer => answer.Outcome.Effects.Any(e => e.Kind == EffectKind.EndOperation))
            .Select(answer => (answer.Operation, answer.Call.Message)).ToHashSet();
        foreach (var (operation, call, outcome) in answers)
            if (outcome.State != call.State && outcome.Effects.All(e => e is { Kind: EffectKind.Timer, Duration: null })
                && !received[(call.Node, outcome.State)].Any(Acts)
                && (ending.Contains((operation, call.Message))
                    || values.Exists(value => ResultOf(operation, value) == call.Message)))
                return $"{handlers.NameOf(call.Node)}'s {operation} never ends once {handlers.NameOf(call.From)} has "
                    + $"answered {call.Message} to it in the state {call.State}, so Linearizable wouldn't check that "
                    + "result. Return EndOperation in that step too.";
        return null;
    }

    /// <summary>A node that only receives may be an observer or a spare, so it counts as taking part.</summary>
    private string? OfNodes(List<(Call Call, Outcome Outcome)> steps)
    {
        var takePart = steps.Where(step => step.Call.Handler == Handler.Receive || Acts(step));
        if (Expected.Except(takePart.Select(step => step.Call.Node)).ToList() is [_, .. var more] idle)
            return $"{Words.List(idle.Select(handlers.NameOf))} never {(more is [] ? "acts" : "act")}: in no run is "
                + $"there a message, a timer or a change of state at {(more is [] ? "that node" : "those nodes")}. "
                + $"Check what Start and Receive return, where nodes count from 1 to {handlers.Nodes}. If a node is "
                + "meant to do nothing, list it in IdleNodes.";
        return !Expected.Any() || steps.Exists(Reacts) ? null
            : "no message or timer has any effect, so the first state decides every property. Check that Receive "
                + "recognizes what Start sends, and that it returns the new state.";
    }

    private static bool Acts((Call Call, Outcome Outcome) step) => step.Outcome.Effects.Length > 0 || Reacts(step);

    /// <summary>Whether a step does more than a start, which a restart repeats by default.</summary>
    private static bool Reacts((Call Call, Outcome Outcome) step) => step.Call.Handler switch
    {
        Handler.Receive => step.Outcome.State != step.Call.State || step.Outcome.Effects.Length > 0,
        Handler.Restart => step.Outcome.State != step.Call.State,
        _ => false,
    };

    /// <summary>Returns null if the object doesn't take this operation while it has this value.</summary>
    private Known? ResultOf(Known operation, Known value)
    {
        try
        {
            return handlers.Take(Handler.Linearizable, 0, value, message: operation).Effects[0].Message;
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            return null;
        }
    }
}
