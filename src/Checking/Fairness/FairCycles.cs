namespace Reference.Checking.Fairness;

/// <summary>Checks that a model can't run forever, or stop, without making progress.</summary>
/// <remarks>Only fair runs count. In a fair run, the faults stop at some time, and every other event that stays
/// possible happens sooner or later. This is weak fairness for each <see cref="Move"/> (Lamport, "Specifying Systems",
/// chapter 8). So the model must give an event the same <c>Move</c> in every state.</remarks>
public static class FairCycles
{
    /// <summary>Explores a model like <see cref="Explorer"/>. If no invariant is broken, the method then looks for a
    /// fair cycle or a dead end in which the progress property never holds.</summary>
    /// <remarks>The method uses one thread, and keeps all steps in memory. If it stops at a bound, a reported run is
    /// still a real failure, but other failures may be missed.</remarks>
    public static Exploration Explore<TState>(IModel<TState> model, ProgressProperty<TState> property,
        Bounds? bounds = null)
    {
        var graph = new StateGraph<TState>(model, property);
        var explored = Explorer.Run(graph, (bounds ?? new()) with { Workers = 1 });
        if (explored.Violation is not null) return explored;

        var trap = Components.Of(graph.Waiting).Where(IsFair).MinBy(states => states.Min(s => s.Number));
        if (trap is null) return explored;

        var entry = trap.MinBy(s => s.Number)!;
        var (initial, way) = entry.WayFromStart();
        var cycle = CycleThrough(entry, trap);
        var facts = cycle.Count == 0 ? "the run is at a dead end: only a fault could still happen"
            : $"the run can repeat its last {Words.Count(cycle.Count, "step")} forever";
        var run = new Violation(initial, [.. way, .. cycle.Select(edge => edge.Move)],
            new(property.Rule, property.Claim, facts)) { Kinds = model.Kinds, CycleLength = cycle.Count };
        return explored with { Fixpoint = false, Stopped = null, Violation = run };
    }

    /// <summary>Returns whether a fair run can stay in the given states forever. Each event must either lead from one
    /// of these states to another, or be impossible in one of them.</summary>
    private static bool IsFair(HashSet<Vertex> states) => states.First().Edges.All(due =>
        states.Any(s => !s.Allows(due.Move) || s.Edges.Any(e => e.Move == due.Move && states.Contains(e.To))));

    /// <summary>Returns a fair cycle that begins and ends at <c>entry</c>. At a dead end, the cycle is empty.</summary>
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
