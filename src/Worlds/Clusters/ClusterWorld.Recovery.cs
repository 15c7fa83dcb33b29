using Reference.Checking.Fairness;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Clusters;

/// <summary>Checks that a cluster works again after its faults have stopped.</summary>
public sealed partial record ClusterWorld
{
    /// <summary>How many time steps the cluster may take to recover. In one time step, ZooKeeper handles one request of
    /// each broker.</summary>
    private const int RecoveryRounds = 40;

    /// <summary>The number of time steps for which the simulation holds back one broker's requests to
    /// ZooKeeper.</summary>
    private const int DelayRounds = 20;

    /// <summary>Each broker's view of the partition's state.</summary>
    private IEnumerable<PartitionState?> KnownStates =>
        Enumerable.Range(0, _brokers.Length).Select(i => Replicas.Broker(i).State.Partition);

    /// <summary>Returns a version of this simulation that also tests whether the cluster recovers from faults. The test
    /// restarts all stopped brokers, and delays one broker's requests to ZooKeeper for a while. In the end, all brokers
    /// must agree on the partition's leader.</summary>
    public Recovering<ClusterWorld> WithRecovery() => new(this, Recover, variants: _brokers.Length);

    private static void Recover(RecoveryRun<ClusterWorld> run)
    {
        run.Repeat(DelayRounds, () => RecoveryRound(run, delayed: run.Variant));
        // Let time pass first: the brokers may still agree only because they haven't noticed the last fault.
        run.Repeat(RecoveryRounds, () => RecoveryRound(run));
        var agreed = ClusterProgress.ReplicasAgreeOnALeader.Of<ClusterWorld>(w => (StateOf(w.Stored), w.KnownStates));
        run.Await(agreed, RecoveryRounds, () => RecoveryRound(run), DescribeLeaders);
    }

    private static void RecoveryRound(RecoveryRun<ClusterWorld> run, int? delayed = null) =>
        run.DoAll(move => move.Kind is NoticeExpiry or Retry or ExpireOrphan or Arrive or Restart
            || (move.Kind is Serve or Store && move.Owner != delayed));

    private static string DescribeLeaders(ClusterWorld w) => $"ZooKeeper has {LeaderIn(StateOf(w.Stored))}; "
        + string.Join("; ", w.KnownStates.Select((known, i) => $"broker {i + 1} knows {LeaderIn(known)}"));

    private static string LeaderIn(PartitionState? state) => state is null || state.Leader == BrokerId.None
        ? "no leader" : $"leader {state.Leader} of epoch {state.LeaderEpoch}";
}
