namespace Reference.Checking.Fairness;

/// <summary>Divides states into strongly connected components. In such a component, every state can reach every other
/// state. Each cycle lies within one component.</summary>
/// <remarks>The class uses the algorithm of Kosaraju and Sharir (1981), without recursion.</remarks>
internal static class Components
{
    /// <summary>Returns the strongly connected components of the graph that the given states form. Edges that lead to
    /// any other state are ignored.</summary>
    public static IEnumerable<HashSet<Vertex>> Of(List<Vertex> states)
    {
        var sources = states.ToDictionary(state => state, _ => new List<Vertex>());
        foreach (var state in states)
            foreach (var edge in state.Edges) sources.GetValueOrDefault(edge.To)?.Add(state);

        HashSet<Vertex> unvisited = [.. states];
        List<Vertex> finished = [.. states.SelectMany(root => PostOrder(root, state => sources[state], unvisited))];
        finished.Reverse();

        unvisited.UnionWith(states);
        foreach (var root in finished.Where(unvisited.Contains))
            yield return [.. PostOrder(root, state => state.Edges.Select(edge => edge.To), unvisited)];
    }

    /// <summary>Searches depth first from <paramref name="root"/>, and returns the newly visited states in
    /// post-order.</summary>
    private static IEnumerable<Vertex> PostOrder(Vertex root, Func<Vertex, IEnumerable<Vertex>> neighbours,
        HashSet<Vertex> unvisited)
    {
        if (!unvisited.Remove(root)) yield break;
        for (var path = new Stack<Vertex>([root]); path.TryPeek(out var state);)
        {
            if (neighbours(state).FirstOrDefault(unvisited.Remove) is { } next) path.Push(next);
            else yield return path.Pop();
        }
    }
}
