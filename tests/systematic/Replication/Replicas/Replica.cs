using Reference.Checking;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaTests
{
    internal const int Runs = 600, Steps = 500;

    [Theory, Trait("Tier", "Full"), Trait("Rule", "REPL-INV-10")]
    [InlineData(AcknowledgementPoint.Appended)]
    [InlineData(AcknowledgementPoint.Flushed)]
    public void Long_random_runs_break_no_invariant_and_recover_once_faults_stop(AcknowledgementPoint acknowledges)
    {
        var result = SimulatedRuns.Run("long", () => LongRun(Rules.Correct, acknowledges), 1, Runs / 2,
            stepsPerRun: Steps);
        var healed = SimulatedRuns.Run("long", () => LongRun(Rules.Correct, acknowledges).WithRecovery(), 1, Runs / 6,
            stepsPerRun: Steps);

        Assert.Null(result.Found?.Broken);
        Assert.All(PartitionHistory.Goals, goal => Assert.NotEqual(0, result.Reached[goal.Name]));
        Assert.Null(healed.Found?.Broken);
        Assert.NotEqual(0, healed.Reached["recovered"]);
    }

    [Fact, Trait("Rule", "REPL-INV-10")]
    public void The_same_seed_gives_the_same_run()
    {
        Assert.Equal(Chain(7), Chain(7));
        Assert.NotEqual(Chain(7), Chain(8));

        static ulong Chain(ulong seed) =>
            SimulatedRuns.Run("long", () => LongRun(Rules.Correct), seed, runs: 2, chain: true).Chain;
    }

    [Fact, Trait("Rule", "REPL-HW-5")]
    public void A_replica_writes_a_changed_high_watermark_to_disk()
    {
        var leader = Given.Leader().After(Given.Fetch(2, 5), Given.Fetch(3, 5));
        var step = leader.Take(new AlarmFired(ReplicaAlarm.Checkpoint, 2000));
        Assert.Equal([new CheckpointHighWatermark(5), new SetAlarm(ReplicaAlarm.Checkpoint)], step.Effects.ToArray());
        Assert.Equal([new SetAlarm(ReplicaAlarm.Checkpoint)],
            step.State.Take(new AlarmFired(ReplicaAlarm.Checkpoint, 2000)).Effects.ToArray());
        Assert.Equal(5, Given.Recovered(step.State.Log).HighWatermark);
    }

    /// <summary>Three replicas with many more records, elections and faults than the world <c>partition3</c>.</summary>
    internal static ReplicaWorld LongRun(
        Rules rules, AcknowledgementPoint acknowledges = AcknowledgementPoint.Appended) =>
        ReplicaWorld.Start(new(3, MinInSync: 2, Kills: 6, PowerLosses: 3, Expiries: 4, Elections: 12, Breaks: 8,
            Records: 40, me => rules.New<Replica>(me, ReplicaSetup.LagMs))
        { Acknowledges = acknowledges });
}
