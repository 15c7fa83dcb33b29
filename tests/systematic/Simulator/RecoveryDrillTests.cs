using Reference.Deterministic.Runs;
using static Reference.Systematic.Deterministic.SimulatorTests;
using Plan = Reference.Deterministic.Runs.Plan;

namespace Reference.Systematic.Deterministic;

/// <summary>
/// Tests the disaster recovery at the end of simulated runs, without the random faults that usually precede it.
/// </summary>
[Trait("Rule", "LIMIT-INV-11")]
public class RecoveryDrillTests
{
    private static IEnumerable<Plan> Plans(int seed) => Plan.Draw(seed, minutes: 10_000)
        .Where(plan => plan.Disasters is not null).Select(plan => plan with { Minutes = 0, Faults = [] });

    private static IEnumerable<Plan> WithBrokers =>
        Plans(seed: 1).Where(plan => plan is { Mix.Shape: ClusterShape.OneEnsembleServer, HasTwoLogDirs: true });

    [Fact, Trait("Tier", "Full")]
    public void A_cluster_recovers_from_restores_full_disks_and_clock_jumps_and_the_run_repeats_exactly()
    {
        var runs = Correct.RunAll(Enumerable.Repeat(
            WithBrokers.First() with { Disasters = Enum.GetValues<DisasterKind>() }, 2));

        Assert.Empty(runs[^1].Findings);
        Assert.Single(runs.DistinctBy(run => (run.Digest, run.Steps)));
        Assert.Empty(new[] { "LOG-DIR-9", "LIMIT-DISK-11", "LIMIT-DISK-12", "CTRL-DISK-4" }.Except(runs[0].Covered));
    }

    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "ZAB-VOTE-6")]
    public void An_ensemble_of_several_voters_recovers_from_hot_backups() => Assert.Empty(Correct.RunAll(Plans(seed: 1)
        .Where(plan => plan.Mix!.Shape != ClusterShape.OneEnsembleServer).Take(4)
        .Select(plan => plan with { Disasters = [DisasterKind.RestoreHotBackup] }))[^1].Findings);

    /// <summary>In this run, each of the controllers' snapshots takes more than half of the reserve.</summary>
    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "LIMIT-DISK-13")]
    public void Nodes_with_large_metadata_keep_running_on_full_disks()
    {
        var run = Assert.Single(Correct.RunAll([Plan.Draw(seed: 73874619, minutes: 200).Last()]));

        Assert.Empty(run.Findings);
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("reused-producer-id", "RestoreMetadata", "lacks the record")]
    [InlineData("unreported-log", "RestoreHotBackup", "has leader -1")]
    [InlineData("trusted-backup", "RestoreMetadata", "lacks the")]
    [InlineData("stale-date", "JumpClocks", "although it has committed")]
    [InlineData("own-date", "JumpClocks", "retention has deleted new records")]
    public void Simulated_restores_and_clock_jumps_find_each_planted_bug(
        string bug, string disaster, string finding) =>
        Assert.Contains(finding, FirstFindingAmong(WithBrokers.Where(plan => !plan.Mix!.Preallocates)
            .Select(plan => plan with { Bug = bug, Disasters = [Enum.Parse<DisasterKind>(disaster)] })));

    [Theory, Trait("Tier", "Nightly"), Trait("Rule", "CTRL-LEAD-11"), Trait("Rule", "CTRL-REBOOT-5")]
    [InlineData("E37", "FlushedPart", false), InlineData("trusted-backup", "Copy", true)]
    [InlineData("trusted-backup", "SnapshotWithoutTopic", true)]
    public void An_old_disk_loses_records_if_elections_compare_no_logs(string bug, string disk, bool flushes) =>
        Assert.Contains("lacks the", FirstFindingAmong(OldDisks(seed: 1)
            .Where(plan => RecoveryDrill.OldDiskOf(plan) == Enum.Parse<OldDisk>(disk))
            .Select(plan => plan with { Bug = bug, BrokersFlush = flushes })));

    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "CTRL-LEAD-11")]
    public void Power_failures_and_one_old_or_empty_disk_lose_nothing_by_default() =>
        Assert.Empty(Correct.RunAll(OldDisks(seed: 3).Take(100))[^1].Findings);

    private static IEnumerable<Plan> OldDisks(int seed) => Plans(seed)
        .Where(plan => plan.Mix!.Shape != ClusterShape.NoBrokers)
        .Select(plan => plan with { BrokersFlush = true, Disasters = [DisasterKind.RestoreOneBroker] });

    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "ZAB-DISK-12")]
    public void A_hundred_runs_with_restores_full_disks_and_clock_jumps_end_with_a_serving_cluster() =>
        Assert.Empty(Correct.RunAll(Plans(seed: 2).Take(100))[^1].Findings);
}
