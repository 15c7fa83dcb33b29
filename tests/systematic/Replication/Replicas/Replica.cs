using Reference.Replication.Replicas;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaTests
{
    private const int Seeds = 600, Steps = 500;

    [Theory, Trait("Rule", "REPL-INV-10")]
    [InlineData(AcknowledgementPoint.Appended)]
    [InlineData(AcknowledgementPoint.Flushed)]
    public void Simulated_runs_keep_every_invariant_and_reach_every_goal(AcknowledgementPoint acknowledges)
    {
        var reached = new SortedDictionary<string, int>();
        for (var seed = 0; seed < Seeds; seed++)
        {
            var world = new SmallWorld(seed, minInSync: 2, acknowledges, me => new Replica(me, 50));
            var broken = world.Run(Steps);
            Assert.True(broken is null, $"seed {seed}: {broken}\n{world.Trace}");
            foreach (var (goal, count) in world.Reached) reached[goal] = reached.GetValueOrDefault(goal) + count;
            Assert.True(world.TryHeal(), $"seed {seed}: the replicas are not in sync again\n{world.Trace}");
        }
        Assert.All(PartitionHistory.Goals,
            goal => Assert.True(reached.ContainsKey(goal.Name), $"no run reached the goal {goal.Name}"));
    }

    [Fact, Trait("Rule", "REPL-INV-10")]
    public void The_same_seed_gives_the_same_run()
    {
        SmallWorld first = new(7, 2, AcknowledgementPoint.Appended, me => new Replica(me, 50)),
            second = new(7, 2, AcknowledgementPoint.Appended, me => new Replica(me, 50));
        for (var n = 0; n < 50; n++)
        {
            first.Run(10);
            second.Run(10);
            Assert.Equal(first.Fingerprint, second.Fingerprint);
        }
        Assert.Equal(first.Trace, second.Trace);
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
}
