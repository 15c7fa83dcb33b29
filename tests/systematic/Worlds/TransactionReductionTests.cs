using Reference.Checking;
using Reference.Worlds.Partitions;
using Reference.Worlds.Transactions;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

/// <summary>Checks the argument for each reduction of the transactions' worlds, in every state of a small one.
/// </summary>
public sealed class TransactionReductionTests
{
    [Theory, Trait("Tier", "Full")]
    [InlineData(1, 2, true, 1), InlineData(1, 2, false, 1), InlineData(2, 1, true, 0)]
    public void States_with_the_same_reduced_hash_have_the_same_successors(
        int producers, int transactions, bool raisesEpoch, int leaderFailovers)
    {
        var setup = new TransactionSetup(producers, 1, transactions, raisesEpoch)
        {
            Faults = new() { Failovers = 1, LateMessages = 1, LeaderFailovers = leaderFailovers },
        };
        Dictionary<ulong, (Move, ulong, string?)[]> futures = [];
        var states = 0;

        foreach (var (state, steps) in Visit(setup, pair => pair.Plain.Fingerprint(0)))
        {
            states++;
            (Move, ulong, string?)[] future = [.. steps.Select(s => (s.Key, s.Value.Hash, s.Value.Broken))];
            if (!futures.TryAdd(state.Hash, future)) Assert.Equal(futures[state.Hash], future);
            Assert.All(steps.Values, next => Assert.Equal(next.Plain.Broken?.Invariant, next.Broken));
        }

        Assert.InRange(futures.Count, 1000, states - 1000);
    }

    [Theory, Trait("Tier", "Full"), InlineData(1, 1, 1), InlineData(2, 1, 0), InlineData(2, 0, 1)]
    public void An_event_that_goes_first_commutes_with_those_that_it_overtakes(
        int transactions, int failovers, int late)
    {
        var (overtaken, dead) = (0, 0);

        foreach (var (state, steps) in Visit(TwoProducers(transactions, failovers, late), pair => pair.Hash))
        {
            var kept = state.Reduced.ListMoves().ToList();
            foreach (var (first, other) in kept.SelectMany(_ => steps.Keys.Except(kept), ValueTuple.Create))
            {
                overtaken++;
                Assert.Equal(steps[first].Reduced.After(other)!.Fingerprint(0),
                    steps[other].Reduced.After(first)!.Fingerprint(0));
                if (!state.Reduced.IsDead(first)) continue;
                dead++;
                Assert.True(steps[other].Reduced.IsDead(first));
            }
        }

        Assert.InRange(dead, 1000, overtaken - 1000);
    }

    /// <summary>The worlds judge progress where a run ends.</summary>
    [Theory, Trait("Tier", "Full"), InlineData(1, 1, 1), InlineData(2, 1, 0)]
    public void Every_run_ends_and_the_reduced_search_finds_every_end(int transactions, int failovers, int late)
    {
        var setup = TwoProducers(transactions, failovers, late);
        var all = Visit(setup, pair => pair.Hash).ToDictionary(
            visit => visit.State.Hash, visit => visit.Steps.Values.Select(next => next.Hash).ToList());
        HashSet<ulong> found = [], ending = [], path = [];

        var reduced = Explorer.Run(
            new WorldModel<TransactionWorld>(() => TransactionWorld.Start(setup, Rules.Correct), judge: world =>
            {
                found.Add(world.Fingerprint(0));
                return null;
            }), new(Workers: 1));

        Assert.True(reduced.Fixpoint && reduced.States < all.Count, $"{reduced}");
        Assert.Subset(found, all.Keys.Where(state => all[state].Count == 0).ToHashSet());
        Assert.True(all.Keys.All(Ends));

        bool Ends(ulong state) =>
            ending.Contains(state) || (path.Add(state) && all[state].TrueForAll(Ends) && ending.Add(state));
    }

    /// <summary>The other bugs of family F need another fault, or a group.</summary>
    [Theory, Trait("Tier", "Nightly")]
    [InlineData(null, 1, 1, 1), InlineData("F1", 2, 0, 1), InlineData("F2", 1, 1, 1), InlineData("F3", 2, 0, 1)]
    [InlineData("F5", 1, 1, 0), InlineData("F6", 1, 1, 1), InlineData("F8", 2, 1, 1), InlineData("F9", 1, 1, 1)]
    [InlineData("F11", 1, 1, 1), InlineData("F12", 1, 1, 1)]
    public void The_reductions_change_no_verdict(string? bug, int transactions, int failovers, int late)
    {
        var rules = bug is null ? Rules.Correct : ZooBugs.Find(bug)!.AddTo(Rules.Correct);
        var setup = TwoProducers(transactions, failovers, late) with { RaisesEpoch = bug is "F1" or "F3" };

        Assert.All([true, false], reduced => Assert.Equal(bug is null, Explorer.Run(
            new WorldModel<TransactionWorld>(() => TransactionWorld.Start(setup with { Reduced = reduced }, rules)),
            new(Workers: 1)).Violation is null));
    }

    private static TransactionSetup TwoProducers(int transactions, int failovers, int late) =>
        new(2, 1, transactions, RaisesEpoch: true) { Faults = new() { Failovers = failovers, LateMessages = late } };

    /// <summary>Tries every event of the plain world, also in the reduced one, but gives only the first producer a late
    /// message. States with the same key count as one.</summary>
    private static IEnumerable<(Pair State, OrderedDictionary<Move, Pair> Steps)> Visit(
        TransactionSetup setup, Func<Pair, ulong> key)
    {
        Pair start = new(TransactionWorld.Start(setup with { Reduced = false }, Rules.Correct),
            TransactionWorld.Start(setup, Rules.Correct));
        HashSet<ulong> seen = [key(start)];
        for (Queue<Pair> open = new([start]); open.TryDequeue(out var state);)
        {
            OrderedDictionary<Move, Pair> steps = [];
            foreach (var move in state.Plain.ListMoves())
                if (state.Reduced.After(move) is { } reduced) steps[move] = new(state.Plain.After(move)!, reduced);
            yield return (state, steps);
            foreach (var next in steps.Values)
                if (next.Broken is null && seen.Add(key(next))) open.Enqueue(next);
        }
    }

    /// <summary>The same run in a world without and with reductions.</summary>
    private sealed record Pair(TransactionWorld Plain, TransactionWorld Reduced)
    {
        public ulong Hash { get; } = Reduced.Fingerprint(0);

        public string? Broken => Reduced.Broken?.Invariant;
    }
}
