using Reference.Checking;
using Reference.Checking.Examples;

namespace Reference.Systematic.Checking;

/// <summary>Tests the explorer, a program that visits every state of a model. The tests use small models for which the
/// correct results are known.</summary>
public class ExplorerTests
{
    [Theory, InlineData(3, 288), InlineData(5, 8_832)]
    public void The_explorer_finds_the_published_number_of_states_of_two_phase_commit(int managers, long states)
    {
        var found = Explorer.Run(new TwoPhaseCommit(managers));
        Assert.True(found.Fixpoint, found.ToString());
        Assert.Equal(states, found.States);
        Assert.All(found.Reached, goal => Assert.True(goal.Value > 0, goal.Key));
    }

    [Fact]
    public void An_exploration_with_short_fingerprints_misses_states() =>
        Assert.True(Explorer.Run(new TwoPhaseCommit(5), new() { FingerprintBits = 16 }).States < 8_832);

    [Fact]
    public void The_state_hashes_depend_on_the_seed_but_not_on_the_number_of_workers()
    {
        var chains = Enumerable.Range(0, 10)
            .Select(run => Explorer.Run(new TwoPhaseCommit(5), new() { Workers = 1 + run % 3 }).Chain).Distinct();
        Assert.Single(chains);
        Assert.NotEqual(chains.Single(), Explorer.Run(new TwoPhaseCommit(5, seed: 1)).Chain);
    }

    [Fact]
    public void The_explorer_finds_a_shortest_run_that_breaks_an_invariant()
    {
        var found = Explorer.Run(new Counter(Limit: 7), new() { Workers = 1 });
        Assert.Equal([0, 1, 1], found.Violation!.Moves.Select(m => m.Kind)); // the number becomes 2, 4 and 8
        Assert.Equal("TEST-2", found.Violation.Broken.Invariant);
        Assert.False(found.Fixpoint);
    }

    [Fact]
    public void The_documented_model_of_a_lock_is_correct_and_its_broken_form_is_not()
    {
        var found = Explorer.Run(new Peterson());
        Assert.True(found is { Fixpoint: true, Violation: null } && found.Reached["entered"] > 0, found.ToString());
        Assert.Equal("LOCK-1", Explorer.Run(new Peterson(isPolite: false)).Violation?.Broken.Invariant);
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public void Two_phase_commit_with_nine_managers_has_the_published_number_of_states()
    {
        var found = Explorer.Run(new TwoPhaseCommit(9));
        Assert.True(found.Fixpoint, found.ToString());
        Assert.Equal(10_340_352, found.States);
    }

    [Fact]
    public void An_exploration_that_stops_early_names_its_bound()
    {
        var found = Explorer.Run(new TwoPhaseCommit(9), new() { MaxStates = 10_000 });
        Assert.False(found.Fixpoint);
        Assert.StartsWith("bound reached at depth", found.Stopped);
        Assert.StartsWith("bound reached at depth 3",
            Explorer.Run(new TwoPhaseCommit(9), new() { MaxDepth = 3 }).Stopped);
    }

    /// <summary>A simple model for tests. Its state is a number that can grow by one or double.</summary>
    private sealed record Counter(int Limit) : IModel<int>
    {
        public IReadOnlyList<string> Kinds => ["grow", "double"];
        public IEnumerable<int> Initial => [1];

        public ulong Fingerprint(in int state)
        {
            var f = new Fingerprint();
            f.Add(state);
            return f.Value;
        }

        public void Expand(in int state, Successors<int> to)
        {
            to.Add(new(0, 0), state + 1);
            to.Add(new(1, 0), 2 * state);
        }

        public Broken? Judge(in int state) => state > Limit ? new("TEST-2", "the number stays low", $"{state}") : null;
    }
}
