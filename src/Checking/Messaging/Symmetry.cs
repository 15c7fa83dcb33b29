using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>Checks the user's claim that some nodes are interchangeable. Each step and each judgement of a search is
/// repeated under every renaming, so a state that the search skips behaves like one that it has visited.</summary>
/// <remarks>Only fingerprints are renamed, so a run that the search finds is a real one. The first state needn't be
/// symmetric. Source: Ip and Dill, "Better verification through symmetry" (1996).</remarks>
internal sealed class Symmetry
{
    private const int MostNodes = 6;

    private readonly IHandlers _handlers;
    private readonly HashSet<Outcome> _checkedSteps = [];
    private readonly HashSet<ulong> _checkedStates = [];

    public Symmetry(IHandlers handlers)
    {
        _handlers = handlers;
        ImmutableArray<int> all = [.. Enumerable.Range(1, handlers.Nodes)], alike = [.. handlers.SymmetricNodes];
        if (alike.Length > MostNodes || alike.Intersect(all).Count() != alike.Length)
            throw new RefusalException($"SymmetricNodes is [{string.Join(", ", alike)}]. List at most {MostNodes} "
                + $"different nodes, from 1 to {handlers.Nodes}.");
        Renamings = [.. Orders(alike).Skip(1).Select(order => new Renaming(handlers,
            [.. all.Select(node => alike.Contains(node) ? order[alike.IndexOf(node)] : node)]))];
    }

    /// <summary>All but the one that changes nothing.</summary>
    public Renaming[] Renamings { get; }

    public void CheckStep(Handler handler, int node, Known state, int from, Known? message, Outcome outcome)
    {
        if (!_checkedSteps.Add(outcome)) return;
        foreach (var by in Renamings)
        {
            // Nobody renames the linearizable object's value, so its operations must stay as they are.
            var expected = new Outcome(by.State(outcome.State), Array.ConvertAll(outcome.Effects, e =>
                e.IsOperation ? e : e with { To = by.Node(e.To), Message = by.Message(e.Message) }));
            var (other, its, sender) = (by.Node(node), by.State(state), by.Node(from));
            var input = message is null ? null : by.Message(message);
            var actual = WithoutException(by, () => _handlers.Take(handler, other, its, sender, input));
            if (actual.State == expected.State && actual.HasEffectsOf(expected)) continue;
            throw Refusal(by, $"{Call(handler, node, state, from, message)} returns {outcome}, "
                + $"but {Call(handler, other, its, sender, input)} returns {actual} instead of {expected}");
        }
    }

    public void CheckProperties(Known[] nodes, Judgement judgement)
    {
        if (judgement.Broken is not null || !_checkedStates.Add(Known.HashOf(nodes))) return;
        foreach (var by in Renamings)
        {
            var renamed = new Known[nodes.Length];
            for (var node = 1; node <= nodes.Length; node++) renamed[by.Node(node) - 1] = by.State(nodes[node - 1]);

            // The search for progress uses no symmetry, so its properties may single out a node.
            var other = WithoutException(by, () => _handlers.Judge(renamed));
            other = other with { Met = judgement.Met, Begun = judgement.Begun };
            if (other != judgement)
                throw Refusal(by, $"{judgement.DifferenceTo(other, _handlers)} tells "
                    + $"[{string.Join<Known>("; ", nodes)}] from [{string.Join<Known>("; ", renamed)}]");
        }
    }

    private static string Call(Handler handler, int node, Known state, int from, Known? message) =>
        $"{handler}({node}, {state}{(message is null ? "" : $", {from}, {message}")})";

    private static T WithoutException<T>(Renaming by, Func<T> run)
    {
        try
        {
            return run();
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            throw Refusal(by, $"only with the new numbers, it throws {UserCode.Describe(e)}");
        }
    }

    private static RefusalException Refusal(Renaming by, string evidence) =>
        new($"the protocol isn't symmetric under renaming {by}: {evidence}.\nLet RenameState and RenameMessage rename "
            + "every number of a node, or list fewer SymmetricNodes.");

    private static IEnumerable<ImmutableArray<int>> Orders(ImmutableArray<int> nodes) => nodes.Length < 2 ? [nodes]
        : nodes.SelectMany(first => Orders(nodes.Remove(first)).Select(rest => rest.Insert(0, first)));
}
