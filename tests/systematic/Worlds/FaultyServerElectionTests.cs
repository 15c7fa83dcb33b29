using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Systematic.Worlds;

[Trait("Rule", "ZAB-LIVE-5")]
public class FaultyServerElectionTests
{
    [Fact, Trait("Rule", "ZAB-ELECT-12")]
    public void Two_followers_replace_a_leader_whose_links_lose_large_packets()
    {
        Move[] scenario =
        [
            new(DegradedEnsembleWorld.Size, 2, 0, 3), Sick(2, Symptom.LosesLargePackets),
            new(DegradedEnsembleWorld.Link, 0, 1, 20),
        ];

        Assert.Null(BrokenBy(s => new(s), scenario));
        Assert.Equal("ZAB-LIVE-5", BrokenBy(s => new KeepsItsRank(s), scenario));
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void Five_servers_elect_a_leader_although_one_has_a_new_disk_and_a_link_is_cut()
    {
        Move[] scenario =
        [
            new(DegradedEnsembleWorld.Size, 4, 0, 5), Sick(4, Symptom.Dead), Sick(1, Symptom.NewDisk),
            new(DegradedEnsembleWorld.Link, 0, 3, DegradedEnsembleWorld.Cut), new(DegradedEnsembleWorld.Link, 2, 3, 20),
            new(DegradedEnsembleWorld.Event, 0, 0, DegradedEnsembleWorld.Restart),
        ];

        Assert.Null(BrokenBy(s => new(s), scenario));
        Assert.Equal("ZAB-LIVE-5", BrokenBy(s => new CountsOnAnyFollower(s), scenario));
    }

    [Fact, Trait("Rule", "ZAB-ELECT-14")]
    public void Two_servers_with_a_slow_link_replace_a_leader_in_a_crash_loop()
    {
        Move[] scenario =
        [
            new(DegradedEnsembleWorld.Size, 1, 0, 3),
            new(DegradedEnsembleWorld.Sicken, 1, (int)Symptom.KeepsCrashing, 2000),
            Sick(1, Symptom.LosesLargePackets), new(DegradedEnsembleWorld.Link, 0, 2, DegradedEnsembleWorld.Far),
            new(DegradedEnsembleWorld.Lag, 0, 0, 1), new(DegradedEnsembleWorld.Lag, 1, 0, 1),
        ];

        Assert.Null(BrokenBy(s => new(s), scenario));
        Assert.Equal("ZAB-LIVE-5", BrokenBy(s => new ForgetsCrashes(s), scenario));
    }

    /// <summary>
    /// Each reconnect to server 4 briefly makes server 3 a candidate, until server 3 remembers that server 4 can't
    /// vote.
    /// </summary>
    [Fact, Trait("Rule", "ZAB-ELECT-13"), Trait("Tier", "Full")]
    public void Three_servers_elect_a_leader_although_the_fourth_has_a_hung_disk_and_links_that_keep_breaking() =>
        Assert.Null(BrokenBy(s => new(s),
            new(DegradedEnsembleWorld.Size, 3, 0, 4), Sick(3, Symptom.HungDisk), Sick(3, Symptom.LinksFlap),
            new(DegradedEnsembleWorld.Link, 0, 1, 5), Cut(0, 2),
            new(DegradedEnsembleWorld.Link, 1, 2, DegradedEnsembleWorld.Far),
            new(DegradedEnsembleWorld.Link, 2, 3, DegradedEnsembleWorld.Far),
            new(DegradedEnsembleWorld.Lag, 1, 0, 1),
            new(DegradedEnsembleWorld.Event, 0, 0, DegradedEnsembleWorld.Snapshot)));

    [Fact, Trait("Rule", "ZAB-DISC-10")]
    public void A_leader_catches_up_although_two_of_the_followers_that_are_ahead_lose_large_packets() =>
        Assert.Null(BrokenBy(s => new(s),
            new(DegradedEnsembleWorld.Size, 0, 0, 5), Sick(0, Symptom.ResetsOnLargePackets),
            Sick(3, Symptom.LosesLargePackets),
            Cut(0, 2), new(DegradedEnsembleWorld.Link, 2, 3, DegradedEnsembleWorld.Far), Cut(0, 4), Cut(2, 4),
            Cut(3, 4),
            new(DegradedEnsembleWorld.Lag, 1, 0, 1),
            new(DegradedEnsembleWorld.Event, 0, 0, DegradedEnsembleWorld.Snapshot | DegradedEnsembleWorld.Restart)));

    [Fact, Trait("Rule", "ZAB-INV-15")]
    public void The_invariants_detect_a_reelection_that_ignores_zxids() => Assert.Equal("ZAB-INV-15",
        BrokenBy(s => new IgnoresZxids(s),
            new(DegradedEnsembleWorld.Size, 0, 0, 3), Sick(0, Symptom.Dead), new(DegradedEnsembleWorld.Lag, 2, 0, 1)));

    [Fact, Trait("Tier", "Nightly")]
    public void Ensemble_writes_resume_despite_partially_failed_servers() =>
        Assert.Null(Search(s => new(s), runs: 100).Found);

    [Fact, Trait("Tier", "Nightly")]
    public void Ensemble_writes_resume_in_20_000_random_partial_failures()
    {
        var result = Search(s => new(s), runs: 20_000, "ZAB-LIVE-5");

        Assert.Null(result.Found);
        Assert.DoesNotContain(0, result.Reached.Values);
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData(typeof(KeepsItsRank)), InlineData(typeof(CountsOnAnyFollower)), InlineData(typeof(ForgetsDropouts))]
    public void Random_partial_failures_expose_each_disabled_election_safeguard(Type wrong) =>
        Assert.NotNull(Search(s => (Peer)Activator.CreateInstance(wrong, s)!, runs: 20_000, "ZAB-LIVE-5").Found);

    private static Move Sick(int server, Symptom symptom) =>
        new(DegradedEnsembleWorld.Sicken, server, (int)symptom, Sickness.TimesMs[0]);

    private static Move Cut(int a, int b) => new(DegradedEnsembleWorld.Link, a, b, DegradedEnsembleWorld.Cut);

    private static string? BrokenBy(Func<PeerSettings, Peer> peers, params Move[] scenario) => scenario
        .Append(new(DegradedEnsembleWorld.Run, 0))
        .Aggregate(new DegradedEnsembleWorld(peers, []), (world, move) => world.After(move)!)
        .Broken?.Invariant;

    private static SimulationResult Search(Func<PeerSettings, Peer> peers, int runs, params string[] invariants) =>
        SimulatedRuns.Run("failover-sick", () => new DegradedEnsembleWorld(peers, [.. invariants]), seed: 1, runs);

    private sealed class KeepsItsRank(PeerSettings settings) : Peer(settings)
    {
        protected override NodeState AfterFailure(NodeState s) => base.AfterFailure(s) with { Failures = 0 };
    }

    private sealed class ForgetsCrashes(PeerSettings settings) : Peer(settings), IModelExempt
    {
        protected override Step StartRound(NodeState s, int round) =>
            base.StartRound(s.Round == 0 ? s with { Failures = 0, IsBackingOff = false } : s, round);
    }

    private sealed class ForgetsDropouts(PeerSettings settings) : Peer(settings)
    {
        protected override NodeState WithDropout(NodeState s, NodeId peer) => s;
    }

    private sealed class CountsOnAnyFollower(PeerSettings settings) : Peer(settings)
    {
        protected override Step OnNotification(NodeState s, NodeId from, Notification m) =>
            base.OnNotification(s, from, m with { CanVote = true });
    }

    private sealed class IgnoresZxids(PeerSettings settings) : Peer(settings)
    {
        protected override bool IsBetter(Vote vote, Vote other) =>
            base.IsBetter(vote with { LastZxid = other.LastZxid }, other);
    }
}
