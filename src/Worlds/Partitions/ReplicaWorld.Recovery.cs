using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Checks that a partition works again after its faults have stopped.</summary>
public sealed partial record ReplicaWorld
{
    /// <summary>The number of time steps that a recovery check waits for each expected result, such as all replicas
    /// catching up. One time step is a tenth of <c>replica.lag.time.max.ms</c>.</summary>
    private const int RecoveryRounds = 80;

    /// <summary>The number of time steps for which a producer keeps the leader busy.</summary>
    private const int LoadRounds = 2 * (int)ReplicaSetup.LagMs;

    private const int Nobody = -1;

    /// <summary>The state of the replica that ZooKeeper lists as the partition's leader. Null if that replica is down
    /// or hasn't begun to lead.</summary>
    private ReplicaState? CurrentLeader => Brokers.FirstOrDefault(
        b => b is { IsUp: true, State.Lead: not null } && b.State.Partition!.LeaderEpoch == Stored.LeaderEpoch)?.State;

    /// <summary>Returns this simulation with an added check that the partition recovers after faults. First, all
    /// replicas must catch up. Then one broker stops permanently, and a newly produced record must still be
    /// acknowledged.</summary>
    public Recovering<ReplicaWorld> WithRecovery() => new(this, Recover, variants: Brokers.Length);

    /// <summary>Adds a recovery check to this simulation of a partition. The check stops all faults and waits for the
    /// replicas to catch up. It then produces one record per time step, and expects every record to be
    /// acknowledged.</summary>
    public Recovering<ReplicaWorld> WithLoadAfterRecovery() => new(this, WriteConstantly, variants: 1);

    private static void Recover(RecoveryRun<ReplicaWorld> run)
    {
        CatchUp(run);
        WriteWithout(run, down: run.Variant);
    }

    private static void CatchUp(RecoveryRun<ReplicaWorld> run)
    {
        run.Change(w => w with
        {
            Elections = 0,
            Expiries = 0,
            Breaks = 0,
            Kills = 1,
            Records = 1,
            Setup = w.Setup with { Records = w.Setup.Records + 1 },
        });
        var caughtUp = ReplicaProgress.ReplicasCatchUp
            .Of<ReplicaWorld>(w => (w.CurrentLeader, [.. w.Brokers.Select(b => b.State)]));
        // Let time pass first: just after the faults, the leader may still shrink the ISR and then refuse records.
        run.Repeat(2 * (int)ReplicaSetup.LagMs, () => RecoveryRound(run, down: Nobody));
        run.Await(caughtUp, RecoveryRounds, () => RecoveryRound(run, down: Nobody), DescribeReplicas);
    }

    private static void WriteConstantly(RecoveryRun<ReplicaWorld> run)
    {
        CatchUp(run);
        var tokens = Enumerable.Range(run.World.Setup.Records + 1, LoadRounds).Select(number => 2 * number);
        run.Change(w => w with
        {
            Records = LoadRounds,
            Setup = w.Setup with { Records = w.Setup.Records + LoadRounds },
        });
        var acknowledged = ReplicaProgress.HealthyPartitionsTakeEveryWrite
            .Of<ReplicaWorld>(w => (tokens, w.Acknowledged.Select(promise => promise.Record.Value)));
        run.Await(acknowledged, RecoveryRounds, () => RoundWithProducer(run, down: Nobody), DescribeReplicas);
    }

    private static void WriteWithout(RecoveryRun<ReplicaWorld> run, int down)
    {
        run.Do(new(Kill, down));
        // Expire the killed broker's ZooKeeper session only if that broker was the leader.
        // If a follower was killed, the leader must shrink the ISR without the controller's help.
        if (run.World.Stored.Leader == Id(down)) run.Do(new(Expire, down));
        var acknowledged = ReplicaProgress.WritesAreAcknowledged
            .Of<ReplicaWorld>(w => (2 * w.Setup.Records, w.Acknowledged.Select(promise => promise.Record.Value)));
        run.Await(acknowledged, RecoveryRounds, () => RoundWithProducer(run, down), DescribeReplicas);
    }

    private static void RoundWithProducer(RecoveryRun<ReplicaWorld> run, int down)
    {
        if (run.World.CurrentLeader is not null) run.Do(new(Produce, run.World.Stored.Leader.Value - 1));
        RecoveryRound(run, down);
    }

    private static void RecoveryRound(RecoveryRun<ReplicaWorld> run, int down)
    {
        run.Change(w => w with { NowMs = w.NowMs + 1 });
        foreach (var i in Enumerable.Range(0, run.World.Brokers.Length).Where(run.IsTimerDue))
            run.Change(w => w.WithLostRequestTimedOut(i));
        run.DoAll(move => move.Kind switch
        {
            Deliver or Order or Store or StoreAnswer or Connect => true,
            FlushDone or Register or Elect or Unreachable => true,
            Restart => move.Owner != down,
            Fire => run.IsTimerDue(move.Owner),
            _ => false,
        });
    }

    /// <summary>Simulates a request timeout on follower <c>i</c>. The timeout happens only if the follower is waiting
    /// for its leader's response, and either the request or the response was lost.</summary>
    private ReplicaWorld WithLostRequestTimedOut(int i) =>
        Brokers[i].Awaiting is var (leader, epoch) && Links.Between(i, leader.Value - 1) is { To0: [], To1: [] }
            ? StopAwaiting(i, epoch).Step(i, new LeaderUnreachable(epoch), $"the request of {i + 1} times out") : this;

    private static string DescribeReplicas(ReplicaWorld w) => $"the ISR is {w.Stored.Isr}; " + string.Join("; ",
        w.Brokers.Select((b, i) => !b.IsUp ? $"broker {i + 1} is down"
            : $"broker {i + 1} has {Words.Count(b.State.Log.End, "record")}, {b.State.HighWatermark} committed"));
}
