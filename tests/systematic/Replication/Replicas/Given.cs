using Reference.Replication;
using Reference.Replication.Replicas;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Systematic.Replication.Replicas;

/// <summary>Creates the states in which tests of a replica begin. The replica is on broker 1, and its partition is also
/// on brokers 2 and 3.</summary>
internal static class Given
{
    public static readonly Replica Rules = new(new(1), lagTimeMaxMs: 50);
    public static readonly BrokerSet All = [new(1), new(2), new(3)];
    public static readonly ReplicaSettings MinTwo = new(2);

    public static PartitionState State(int leader, int epoch, BrokerSet isr, BrokerSet? elr = null, int version = 7) =>
        new(new(leader), new(epoch), isr, elr ?? [], 1, version);

    public static ReplicaLog Log(long end, params ReadOnlySpan<EpochStart> epochs) =>
        new(LeaderEpochs.Of(epochs), 0, end, end, 0);

    public static EpochStart At(int epoch, long start) => new(new(epoch), start);

    public static ReplicaState Recovered(ReplicaLog log, ReplicaSettings? settings = null, bool cleanly = true) =>
        Rules.Recover(log, settings ?? MinTwo, cleanly);

    /// <summary>Creates a test state in which the replica is the leader in epoch 3. Its log has five records, all from
    /// epoch 1.</summary>
    public static ReplicaState Leader(BrokerSet? isr = null, BrokerSet? elr = null, long highWatermark = 0,
        ReplicaSettings? settings = null) =>
        Rules.Take(Recovered(Log(5, At(1, 0)) with { CheckpointedHighWatermark = highWatermark }, settings),
            new LeaderAndIsrReceived(State(1, 3, isr ?? All, elr), All, 1000)).State;

    /// <summary>Returns the state of a follower that fetches records from broker 2, the leader of epoch 3.</summary>
    public static ReplicaState Follower(ReplicaSettings? settings = null) =>
        Truncating(settings).After(new EpochEndAnswered(new(3), new(1), ReplicaError.None, new(new(1), 9)));

    /// <summary>Builds the state of a follower that is waiting to learn whether it must truncate its log. The follower
    /// has sent the last epoch of its own log to the leader, and has asked where this epoch ends in the leader's
    /// log.</summary>
    public static ReplicaState Truncating(ReplicaSettings? settings = null, ReplicaLog? log = null) =>
        Recovered(log ?? Log(5, At(1, 0)), settings).After(new LeaderAndIsrReceived(State(2, 3, All), All, 1000));

    public static Step Take(this ReplicaState s, ReplicaInput input) => Rules.Take(s, input);

    public static ReplicaState After(this ReplicaState s, params ReadOnlySpan<ReplicaInput> inputs)
    {
        foreach (var input in inputs) s = Rules.Take(s, input).State;
        return s;
    }

    public static FetchReceived Fetch(
        int broker, long offset, int epoch = 3, long brokerEpoch = 1, long nowMs = 1000) =>
        new(new(broker), new(brokerEpoch), new(epoch), offset, nowMs);

    public static FetchAnswered Fetched(long offset, long highWatermark, params ReadOnlySpan<Batch> batches) =>
        new(new(3), offset, ReplicaError.None, highWatermark, 0, [.. batches]);
}
