namespace Reference.Checking.Fairness;

/// <summary>Searches a model of a protocol for livelocks and deadlocks.</summary>
/// <remarks>The search considers only fair runs. In a fair run, faults eventually stop, and every other event that
/// stays possible eventually happens (weak fairness; Lamport, "Specifying Systems", chapter 8). The search recognizes
/// an event by its <see cref="Move"/>, so the model must use the same <c>Move</c> for the event in every
/// state.</remarks>
public static class FairCycles
{
    /// <summary>Checks that a protocol always makes progress, for example that it eventually elects a leader. The
    /// method first checks the invariants in the reachable states. If they hold, it searches for a run that gets stuck
    /// or loops forever without reaching the goal <c>property</c>.</summary>
    /// <remarks>The search uses one thread, and keeps all transitions in memory. If <paramref name="bounds"/> ends the
    /// search early, the search may miss failures, but never reports a false one.</remarks>
    public static Exploration Explore<TState>(IModel<TState> model, ProgressProperty<TState> property,
        Bounds? bounds = null) => AuditedModel<TState>.IsNeededBy(model.GetType())
        ? Search(new AuditedModel<TState>(model), property, state => property.Holds(state.State), bounds)
        : Search(model, property, property.Holds, bounds);

    /// <param name="mustStay">Whether a run also fails if it reaches the goal, but leaves it again and again.</param>
    internal static Exploration Search<TState, TOriginal>(IModel<TState> model, ProgressProperty<TOriginal> property,
        Func<TState, bool> holds, Bounds? bounds, bool mustStay = false)
    {
        var graph = new StateGraph<TState>(model, holds);
        var explored = Explorer.Run(graph, (bounds ?? new()).ForModelWithMemory());
        if (explored.Violation is not null) return explored;

        var (trap, entry) = Components.Of(graph.Expanded.FindAll(state => mustStay || state.IsWaiting)).Where(IsFair)
            .SelectMany(states => states.Where(state => state.IsWaiting).Select(state => (states, Entry: state)))
            .OrderBy(found => found.Entry.Number).FirstOrDefault();
        if (entry is null) return explored;

        var (initial, prefix) = entry.PathFromStart();
        var cycle = CycleThrough(entry, trap);
        var broken = new Broken(property.Rule, property.Claim, Describe(cycle.Count));
        var run = new Violation(initial, [.. prefix, .. cycle.Select(edge => edge.Move)], broken)
        {
            Kinds = model.Kinds,
            CycleLength = cycle.Count,
        };
        return explored with { Fixpoint = false, Stopped = null, Violation = run };
    }

    internal static string Describe(int cycleLength) => cycleLength == 0
        ? "the run is at a dead end: only a fault could still happen"
        : $"the run can repeat its last {Words.Count(cycleLength, "step")} forever";

    /// <summary>Returns whether a run can loop through the given states forever and still be fair. A run is unfair if
    /// some event is always possible but never happens.</summary>
    private static bool IsFair(HashSet<Vertex> states) => states.First().Edges.All(due =>
        states.Any(s => !s.Allows(due.Move) || s.Edges.Any(e => e.Move == due.Move && states.Contains(e.To))));

    /// <summary>Returns a fair cycle of steps that starts and ends at the state <c>entry</c>. In a fair cycle, every
    /// event that stays possible throughout the cycle also happens. The result is empty if <c>entry</c> has no outgoing
    /// edge.</summary>
    private static List<Edge> CycleThrough(Vertex entry, HashSet<Vertex> states)
    {
        List<Edge> cycle = [];
        foreach (var due in entry.Edges)
        {
            bool Serves(Edge edge) => edge.Move == due.Move || !edge.To.Allows(due.Move);
            if (!cycle.Exists(Serves)) cycle.AddRange(ShortestPath(End(), states, Serves));
        }
        if (End() != entry) cycle.AddRange(ShortestPath(End(), states, edge => edge.To == entry));
        return cycle;

        Vertex End() => cycle.Count == 0 ? entry : cycle[^1].To;
    }

    private static ImmutableList<Edge> ShortestPath(Vertex from, HashSet<Vertex> within, Predicate<Edge> isLast)
    {
        Dictionary<Vertex, ImmutableList<Edge>> paths = new() { [from] = [] };
        for (var next = new Queue<Vertex>([from]); next.TryDequeue(out var state);)
            foreach (var edge in state.Edges.Where(edge => within.Contains(edge.To)))
            {
                var path = paths[state].Add(edge);
                if (isLast(edge)) return path;
                if (paths.TryAdd(edge.To, path)) next.Enqueue(edge.To);
            }
        throw new InvalidOperationException("the states of a component must be able to reach each other");
    }
}
