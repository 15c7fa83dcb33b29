using Reference.Deterministic.Runs;
using Reference.Deterministic.SpecialClients;
using static Reference.Systematic.Deterministic.SimulatorTests;
using Plan = Reference.Deterministic.Runs.Plan;

namespace Reference.Systematic.Deterministic;

/// <summary>Tests that <c>simulate</c> detects bugs planted in the servers' I/O code. Each plan has just the clients or
/// the fault that its bug needs, so nearly any seed finds it.</summary>
public class ServerIoPropertiesTests
{
    private static readonly SwarmConfig Ensemble =
        new(FaultFocus.Ensemble, 0, ZnodeMs: 80, SnapCount: 300, 0) { Shape = ClusterShape.NoBrokers };

    internal static Plan PlanWith(ClientKinds kinds, string? bug) => new(1, Minutes: 0, BrokersFlush: false, [])
    {
        Bug = bug,
        Mix = new(FaultFocus.Brokers, (int)kinds, ZnodeMs: 500, SnapCount: 300, 0)
        {
            Shape = ClusterShape.OneEnsembleServer,
            HasRacks = true,
            Leisure = 4,
        },
    };

    [Theory, Trait("Rule", "LIMIT-INV-3"), InlineData("unfair-session"), InlineData("unfair-fetcher")]
    [Trait("Tier", "Full")]
    public void Simulate_detects_a_partition_that_is_starved_in_Fetch_responses(string bug) =>
        Assert.StartsWith("LIMIT-INV-3", FirstFinding(PlanWith(ClientKinds.FloodingProducer, bug)));

    [Fact, Trait("Rule", "LIMIT-INV-4"), Trait("Tier", "Full")]
    public void Simulate_detects_a_flush_that_is_later_than_flush_ms() =>
        Assert.Contains("a flush was due", FirstFinding(PlanWith(ClientKinds.FloodingProducer, "no-flush-deadline")));

    [Fact, Trait("Rule", "LIMIT-INV-4"), Trait("Tier", "Full")]
    public void Simulate_detects_a_disk_stall_timeout_that_keeps_being_postponed() => Assert.Contains(
        "WriteOverdue was due",
        FirstFinding(new(1, 1, BrokersFlush: false, [new(0, 5000, FaultKind.StalledDisk, 1)])
        {
            Bug = "renewed-deadline",
            Mix = Ensemble,
        }));

    [Fact, Trait("Rule", "LIMIT-INV-4"), Trait("Tier", "Full")]
    public void Simulate_detects_a_broker_that_stays_registered_while_its_flushes_stall() => Assert.Contains(
        "withdrawal was due",
        FirstFinding(new(1, 1, BrokersFlush: true, [new(0, 0, FaultKind.StalledDisk, 4)])
        {
            Bug = "unwatched-flush",
            Mix = new(FaultFocus.HalfDead, 0, ZnodeMs: 500, SnapCount: 300, 0)
            {
                Shape = ClusterShape.OneEnsembleServer,
            },
        }));

    [Theory, Trait("Rule", "LIMIT-INV-5"), Trait("Tier", "Full")]
    [InlineData("unstored-epoch", "leader-epoch-checkpoint"), InlineData("unstored-rack", "/brokers/ids")]
    [InlineData("stale-checkpoint", "replication-offset-checkpoint"), InlineData("unstored-regex", "ConsumerRecord")]
    public void Simulate_detects_a_broker_that_fails_to_persist_a_state_change(string bug, string where) =>
        Assert.Matches($"^LIMIT-INV-5.*{where}", FirstFinding(PlanWith(ClientKinds.FaultyMembers, bug)));

    [Fact, Trait("Rule", "LIMIT-INV-5"), Trait("Tier", "Full")]
    public void Simulate_detects_a_reconfig_that_is_logged_without_its_members() => Assert.Matches(
        "^LIMIT-INV-5.*members",
        FirstFinding(new(1, 1, BrokersFlush: false, [])
        {
            Bug = "unstored-members",
            Mix = Ensemble with { Fourth = FourthServerRole.Voter, ChangesMembers = true },
        }));

    [Fact, Trait("Rule", "LIMIT-INV-6"), Trait("Tier", "Full")]
    public void Simulate_detects_a_broker_registration_that_hides_a_power_failure() => Assert.StartsWith("LIMIT-INV-6",
        FirstFinding(new(1, 1, BrokersFlush: true, [new(0, 100, FaultKind.PowerLoss, 4)]) { Bug = "concealed-loss" }));

    [Fact, Trait("Rule", "LIMIT-INV-7"), Trait("Tier", "Full")]
    public void Simulate_detects_a_broker_that_misses_a_topic_config_change() =>
        Assert.Contains("obey a topic's new setting", FirstFinding(PlanWith(ClientKinds.None, "unwatched-settings")));

    [Theory, Trait("Rule", "LIMIT-INV-8"), Trait("Tier", "Nightly")]
    [InlineData("lost-response", "owes the result of DeleteRecords"), InlineData("kept-slot", "closed connections")]
    public void Simulate_detects_unanswered_requests_and_leaked_connection_slots(string bug, string finding) =>
        Assert.Contains(finding,
            FirstFinding(PlanWith(ClientKinds.FaultyProducer, bug) with { Minutes = 1, HasTwoLogDirs = true }));

    [Fact, Trait("Rule", "LIMIT-INV-10"), Trait("Rule", "LIMIT-RESPONSE-1"), Trait("Tier", "Full")]
    public void Simulate_detects_an_EndTxn_that_overtakes_Produce_on_the_same_connection() =>
        Assert.Matches("^LIMIT-INV-10.*EndTxn",
            FirstFinding(PlanWith(ClientKinds.FaultyProducer, "overtaken-request")));

    [Fact, Trait("Rule", "LIMIT-INV-12"), Trait("Tier", "Full")]
    public void Simulate_detects_a_health_check_that_passes_after_the_controller_has_failed() => Assert.StartsWith(
        "LIMIT-INV-12",
        FirstFinding(new(1, 1, BrokersFlush: true, [new(0, 20_000, FaultKind.FullDisk, 4) { Folder = "zab-metadata" }])
        {
            Bug = "unwatched-role",
            Mix = new(FaultFocus.Ensemble, 0, ZnodeMs: 40, SnapCount: 10, 0) { Nodes = RoleLayout.Combined },
        }));

    [Fact, Trait("Rule", "CTRL-CONFIG-3"), Trait("Tier", "Nightly")]
    public void Simulate_detects_a_lost_update_between_concurrent_IncrementalAlterConfigs() => Assert.Contains(
        "was acknowledged, but is gone",
        FirstFinding(PlanWith(ClientKinds.DisruptiveAdmin, "lost-setting") with { Minutes = 1 }));

    [Theory, Trait("Rule", "CTRL-REACH-10"), Trait("Tier", "Nightly"), InlineData(4), InlineData(5), InlineData(6)]
    public void Writes_resume_although_a_combined_node_has_a_wrong_MTU(int machine) =>
        Assert.Empty(Correct.Run(WrongMtu(machine, bug: null)).Findings);

    [Theory, Trait("Rule", "CTRL-REACH-10"), Trait("Tier", "Nightly")]
    [InlineData("stalled-controller", "CTRL-TIME-1"), InlineData("stalled-leader", "CTRL-TIME-1")]
    [InlineData("stalled-reads", "keeps acknowledging")]
    public void Simulate_detects_a_broker_that_ignores_its_stalled_ZooKeeper_connection(string bug, string finding) =>
        Assert.Contains(finding, FirstFindingAmong(Enumerable.Range(1, 100).Select(seed =>
            WrongMtu(4 + seed % 3, bug) with { Seed = seed })));

    private static Plan WrongMtu(int machine, string? bug) =>
        new(1, 1, BrokersFlush: false, [new(0, 0, FaultKind.WrongMtu, machine)])
        {
            Bug = bug,
            Mix = new(FaultFocus.HalfDead, 0, ZnodeMs: 1000, SnapCount: 300, 0)
            {
                Nodes = RoleLayout.Combined,
                Leisure = 3,
            },
        };

    [Fact, Trait("Rule", "TXN-INV-30"), Trait("Tier", "Full")]
    public void Simulate_detects_a_WriteTxnMarkers_request_without_its_transaction_version() => Assert.Contains(
        "the guard MarkerIsAsSent refuses", FirstFinding(PlanWith(ClientKinds.None, "unversioned-marker")));

    [Fact, Trait("Rule", "LIMIT-INV-9"), Trait("Rule", "TXN-ADD-2"), Trait("Tier", "Nightly")]
    public void Simulate_detects_a_retry_storm_of_AddPartitionsToTxn()
    {
        var plan = PlanWith(ClientKinds.None, "repeated-add");

        Assert.StartsWith("LIMIT-INV-9", FirstFinding(plan with { Mix = plan.Mix! with { EndsInOverload = true } }));
    }

    [Theory, Trait("Rule", "LIMIT-INV-9"), Trait("Rule", "LIMIT-LOOP-5"), InlineData(1), InlineData(3)]
    [Trait("Tier", "Nightly")]
    public void Followers_that_flush_each_batch_stay_in_the_ISR_during_a_burst_of_Produce_requests(int seed) =>
        Assert.Empty(Correct.Run(new(seed, Minutes: 0, BrokersFlush: true, [])
        {
            HasTwoLogDirs = true,
            Mix = new(FaultFocus.HalfDead, 0, ZnodeMs: 1000, SnapCount: 50, 0)
            {
                Nodes = RoleLayout.Apart,
                EndsInOverload = true,
                Leisure = 3,
            },
        }).Findings);
}
