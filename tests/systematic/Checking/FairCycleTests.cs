using Reference.Checking;
using Reference.Checking.Fairness;

namespace Reference.Systematic.Checking;

/// <summary>Tests the search for livelocks on small graphs, which are written as lists of edges. The edge "0a1" means
/// that event "a" leads from state 0 to state 1. Event "!" is a fault. Runs begin in state 0, and must reach state
/// 9.</summary>
public class FairCycleTests
{
    [Theory, InlineData("0a1 1a9"), InlineData("0a9 9a0")]
    [InlineData("0a1 1a0 0b9 1b9")] // the cycle is unfair: event b is always possible, but never happens
    [InlineData("0!1 1!0 0a9 1b9")] // a cycle that contains faults doesn't count as a livelock
    public void A_graph_passes_if_every_fair_run_makes_progress(string steps) => Assert.True(Explore(steps).Fixpoint);

    [Theory]
    [InlineData("0a9 0b1", "b", 0), InlineData("0a1 1!9", "a", 0), InlineData("0a9 9!1 1a1", "a!a", 1)]
    [InlineData("0a1 1a0 0b9", "aa", 2)] // the cycle is fair, because event b is impossible in state 1
    [InlineData("0a0 0b1 1c0", "abc", 3)] // the loop "0a0" alone is unfair, because event b never happens
    public void A_dead_end_or_a_fair_cycle_is_reported_with_its_run(string steps, string run, int cycleLength)
    {
        var found = Explore(steps).Violation!;
        Assert.Equal(run, string.Concat(found.Moves.Select(move => found.Kinds[move.Kind])));
        Assert.Equal(cycleLength, found.CycleLength);
    }

    [Fact]
    public void A_state_at_a_bound_is_no_dead_end() => Assert.Null(Explore("0a1 1a2 2a9", new(MaxDepth: 1)).Violation);

    private static Exploration Explore(string steps, Bounds? bounds = null) =>
        FairCycles.Explore(new Graph(steps), new("LIVE", "state 9 is reached", state => state == '9'), bounds);

    private sealed class Graph(string steps) : IModel<char>
    {
        public IReadOnlyList<string> Kinds => ["a", "b", "c", "!"];

        public IEnumerable<char> Initial => "0";

        public ulong Fingerprint(in char state) => state;

        public void Expand(in char state, Successors<char> to)
        {
            foreach (var step in steps.Split(' '))
                if (step[0] == state) to.Add(new("abc!".IndexOf(step[1]), 0), step[2]);
        }
    }
}
