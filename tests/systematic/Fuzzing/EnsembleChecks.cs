using Reference.Checking;
using Reference.Specifications.Ensembles;
using Reference.Worlds.Zoo;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Systematic.Specifications;

public class EnsembleChecksTests
{
    /// <summary>The ids of a sample of known bugs. The sample covers every phase of ZAB, and the loss of a
    /// disk.</summary>
    public static TheoryData<string> Bugs => ["A1", "A4", "A8", "A12", "A13", "B1", "B9", "B11", "C2", "C4", "G1"];

    [Theory, MemberData(nameof(Bugs)), Trait("Tier", "Full")]
    public void The_simulation_of_one_server_finds_a_known_bug(string id) => AssertFinds("spec-zab-server", id);

    [Theory, InlineData("A7"), InlineData("B2"), InlineData("G2")]
    public void The_simulation_of_an_ensemble_finds_a_known_bug(string id) => AssertFinds("spec-zab-ensemble", id);

    [Theory]
    [InlineData(typeof(BacksOffForEver), "ZAB-INV-27"), InlineData(typeof(CountsEveryDropout), "ZAB-INV-27")]
    [InlineData(typeof(NeverCatchesUp), "ZAB-TIME-4"), InlineData(typeof(AlwaysCatchesUp), "ZAB-INV-25")]
    public void Random_runs_find_a_planted_bug_in_ZAB_leader_election(Type wrong, string rule) => Assert.Equal(rule,
        EnsembleChecks.All.Single(world => world.Name == "spec-zab-server")
            .Unguarded(new(Rules.Correct.With(wrong), [])).Simulate(seed: 1, runs: 1000).Found?.Broken.Invariant);

    private static void AssertFinds(string simulation, string bug)
    {
        var rules = ZooBugs.Find(bug)!.AddTo(Rules.Correct);
        var stage = EnsembleChecks.All.Single(world => world.Name == simulation).Unguarded(new(rules, []));

        var found = stage.Simulate(seed: 1, runs: 2000).Found;

        Assert.NotNull(found);
        Assert.Null(found.Exception);
    }

    private sealed class BacksOffForEver(PeerSettings settings) : Peer(settings)
    {
        protected override Step OnBackoffEnds(NodeState s) => new(s with { Failures = 0, ResentVotes = 0 }, []);
    }

    private sealed class CountsEveryDropout(PeerSettings settings) : Peer(settings)
    {
        protected override NodeState WithDropout(NodeState s, NodeId peer) =>
            base.WithDropout(s with { ResentVotes = int.MaxValue }, peer) with { ResentVotes = s.ResentVotes };
    }

    private sealed class NeverCatchesUp(PeerSettings settings) : Peer(settings)
    {
        protected override bool MayCatchUpWith(NodeState s, NodeId follower) => false;
    }

    private sealed class AlwaysCatchesUp(PeerSettings settings) : Peer(settings)
    {
        protected override bool MayCatchUpWith(NodeState s, NodeId follower) => true;
    }
}
