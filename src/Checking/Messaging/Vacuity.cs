namespace Reference.Checking.Messaging;

/// <summary>Says why a protocol would pass its check without having been tested by it.</summary>
/// <remarks>Source: Beer, Ben-David, Eisner and Rodeh, "Efficient detection of vacuity in temporal model checking"
/// (2001).</remarks>
internal sealed class Vacuity(IHandlers handlers)
{
    private readonly HashSet<(int Node, Known Operation)> _begun = [], _ended = [];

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

    /// <summary>Explains a "leads to" property for which no run has ever waited.</summary>
    public static string OfLeadsTo(Broken property, bool hasBegun) => $"{property.Invariant} never waits: " + (hasBegun
        ? "whenever its first condition is true, so is the second. Correct the conditions, or make it an invariant."
        : "no run makes its first condition true. Correct that condition, or allow the fault that it needs.");

    public void NoteOperations(NetworkState state)
    {
        foreach (var (node, effect, operation) in state.Operations)
        {
            // Of interchangeable nodes, a search may follow only one to the end of its operation.
            var client = handlers.SymmetricNodes.Contains(node) ? handlers.SymmetricNodes.Min() : node;
            (effect.Kind == EffectKind.BeginOperation ? _begun : _ended).Add((client, operation));
        }
    }

    /// <summary>Once a search has taken every step, names what none of them did, or returns null.</summary>
    public string? OfSteps()
    {
        var steps = handlers.Steps.ToList();
        return OfEffects() ?? OfOperations(steps) ?? OfNodes(steps);
    }

    private string? OfEffects() => handlers.DroppedEffect is not { } effect ? null
        : $"a step makes {effect}, but no step returns it, so it never happens. Return it among the step's effects, or "
            + "don't make it.";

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
            ? null
            : $"no result depends on the order of the operations, which are only {Words.List(operations)}, so "
                + "Linearizable would hold for every order. Let the clients both change and read the object, and "
                + "report each operation with BeginOperation and EndOperation.";
    }

    private string? OfNodes(List<(Call Call, Outcome Outcome)> steps)
    {
        var acts = steps.Where(step => step.Outcome.Effects.Length > 0
            || (step.Call.Handler == Handler.Receive && step.Outcome.State != step.Call.State)).ToList();
        var expected = Enumerable.Range(1, handlers.Nodes).Except(handlers.IdleNodes).ToList();
        if (expected.Except(acts.Select(step => step.Call.Node)).ToList() is [_, .. var more] idle)
            return $"{Words.List(idle.Select(handlers.NameOf))} never {(more is [] ? "acts" : "act")}: in no run is "
                + $"there a message, a timer or a change of state at {(more is [] ? "that node" : "those nodes")}. "
                + $"Check what Start and Receive return, where nodes count from 1 to {handlers.Nodes}. If a node is "
                + "meant to do nothing, list it in IdleNodes.";
        return expected is [] || acts.Exists(step => step.Call.Handler == Handler.Receive) ? null
            : "no message or timer has any effect, so the first state decides every property. Check that Receive "
                + "recognizes what Start sends, and that it returns the new state.";
    }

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
