using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Generates random inputs for a replica. Most inputs fit the replica's state, and the others are stale or
/// slightly wrong.</summary>
internal sealed partial class ReplicaInputs(Dice dice, ReplicaModel model, long nowMs)
{
    private const int MaxRecords = 3;

    private static readonly ImmutableArray<BrokerId> OtherBrokers = [new(0), new(2), new(3)];

    private static BrokerId Me => ReplicaModel.Me;

    private LogModel Log => model.Log;

    private int Version => model.Partition?.Version ?? 0;

    public static ReplicaSettings Settings(Dice dice) =>
        new(dice.AnyOf(1, 1, 2, 2, 3), dice.OneIn(3) ? AcknowledgementPoint.Flushed : AcknowledgementPoint.Appended);

    /// <summary>Generates a controller command that tells the replica about a new leader epoch.</summary>
    public LeaderAndIsrReceived Election() =>
        Command(AnyLeader(), new(model.Epoch.Value + dice.AnyOf(1, 1, 2)), AnyReplicas(), Version + 1);

    /// <summary>Returns a random command from the controller. In most cases, the command carries the replica's current
    /// leader epoch.</summary>
    public LeaderAndIsrReceived Update()
    {
        var leader = Usually(model.Partition?.Leader ?? Me, AnyLeader());
        var replicas = model.Replicas.IsEmpty || dice.OneIn(2) ? AnyReplicas() : model.Replicas;
        var version = model.Phase == ReplicaPhase.Offline ? Version + 1 : (int)dice.Near(Version);
        return Command(leader, new(Math.Max(0, Epoch().Value)), replicas, version);
    }

    public StopReplicaReceived Stop() => new(AnyEpoch(), Delete: dice.OneIn(4));

    /// <summary>Generates a random response that the metadata store might send for the given request.</summary>
    public ReplicaInput StoreResponse(ReplicaEffect? request)
    {
        if (request is ReadState || (request is null && dice.OneIn(3))) return new StateRead(Epoch(), StoredState());
        var version = (request as WriteIsr)?.ExpectedVersion ?? Version;
        return dice.OneIn(3) ? new IsrWriteFailed(Epoch()) : new IsrWritten(Epoch(), version + 1);
    }

    /// <summary>Picks a random leader epoch to put into a test request. Most calls return the replica's current
    /// epoch.</summary>
    public LeaderEpoch Epoch() => Usually(model.Epoch, AnyEpoch());

    /// <summary>Returns a random leader epoch that is in the replica's log, or differs by 1 from an epoch in the
    /// log.</summary>
    public LeaderEpoch EpochInLog() =>
        Near(Log.Records.IsEmpty || dice.OneIn(4) ? Log.LastEpoch : dice.AnyIn(Log.Records));

    /// <summary>Returns a random offset near one of four boundaries: the log's start, the log's end, the high
    /// watermark, or the start of the leader's epoch.</summary>
    public long Offset() => dice.Near(dice.AnyOf(Log.Start, model.Committed, model.EndAtElection, Log.End));

    private PartitionState? StoredState()
    {
        var state = Command(Me, Epoch(), model.Replicas, (int)dice.Near(Version)).State;
        return Usually(state.Version == Version ? model.Partition : state, null);
    }

    private LeaderAndIsrReceived Command(BrokerId leader, LeaderEpoch epoch, BrokerSet replicas, int version)
    {
        BrokerSet isr = [.. replicas.Where(broker => broker == leader || dice.OneIn(2))];
        BrokerSet eligible = dice.OneIn(3) ? [.. dice.SomeOf(replicas.Except(isr))] : [];
        return new(new(leader, epoch, isr, eligible, ControllerEpoch: dice.Below(3), version), replicas, nowMs);
    }

    private BrokerId AnyLeader() => Usually(dice.OneIn(3) ? dice.AnyIn(OtherBrokers) : Me, BrokerId.None);

    private BrokerSet AnyReplicas() => [Me, .. OtherBrokers.Where(_ => !dice.OneIn(3))];

    private LeaderEpoch AnyEpoch() => dice.OneIn(4) ? LeaderEpoch.None : Near(model.Epoch);

    private LeaderEpoch Near(LeaderEpoch epoch) => new((int)Math.Max(Absent.Number, dice.Near(epoch.Value)));

    private T Usually<T>(T usual, T rare) => dice.OneIn(8) ? rare : usual;
}
