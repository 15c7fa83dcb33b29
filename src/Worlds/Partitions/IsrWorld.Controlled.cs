using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>This part of the class lets a simulated partition run inside the larger simulation of a whole cluster. For
/// example, the cluster simulation calls it to deliver a controller's command to a replica.</summary>
public sealed partial record IsrWorld
{
    /// <summary>Passes a command of the controller to a replica. Returns the replica's error, and whether the replica
    /// deleted its log.</summary>
    internal (IsrWorld World, (ReplicaError Refused, bool IsDeleted) Answer) HandleOrder(int i, ReplicaInput order)
    {
        var taken = StepOn(i, order);
        var world = (this with { Trail = [] }).Apply(i, taken, Setup.Narrates ? $"{i + 1}:" : "");
        return (world, (taken.Step.Error, taken.Step.IsDeleted));
    }

    /// <summary>A client sends a forged fetch request in the name of a follower. The broker epoch in this request is
    /// wrong.</summary>
    /// <remarks>The client pretends that the follower has all records of the leader.</remarks>
    internal IsrWorld SendForgedFetch(int leader, int follower)
    {
        var state = Broker(leader).State;
        var fetch = new FetchReceived(Id(follower), new(long.MaxValue), state.Partition!.LeaderEpoch, state.Log.End, 0)
        {
            Registered = new(Broker(follower).BrokerEpoch),
        };
        var taken = StepOn(leader, fetch);
        return (this with { Trail = [] }).Apply(leader, taken, Setup.Narrates ? $"client→{leader + 1}" : "");
    }

    /// <summary>Answers the oldest request that broker <c>i</c> has sent to ZooKeeper. The request leaves the queue,
    /// and <c>answer</c> starts on its way to the broker. If the broker is down, the answer is lost.</summary>
    internal IsrWorld QueueStoreAnswer(int i, ReplicaInput answer)
    {
        var broker = Broker(i);
        return With(i, broker with
        {
            ToStore = broker.ToStore.RemoveFirst(1),
            FromStore = broker.IsUp ? broker.FromStore.Add(answer) : broker.FromStore,
        }, "");
    }

    /// <summary>Starts the process of a stopped broker.</summary>
    internal IsrWorld StartProcess(int i) =>
        With(i, Broker(i) with { IsUp = true, IsRegistered = false, BrokerEpoch = BrokerEpoch.Unknown.Value }, "");

    /// <summary>The disk of a stopped broker loses all records except the first <c>kept</c> ones.</summary>
    /// <param name="i">The broker's index.</param>
    /// <param name="kept">The number of records that stay.</param>
    /// <param name="isNoticed">If false, the disk is as it was when it had only these records.</param>
    internal IsrWorld LoseRecords(int i, int kept, bool isNoticed)
    {
        var broker = Broker(i);
        var log = broker.State.Log with
        {
            Epochs = isNoticed ? broker.State.Log.Epochs : broker.State.Log.Epochs.TruncateTo(kept),
            UnlistedEpoch = isNoticed ? broker.State.Log.UnlistedEpoch : LeaderEpoch.None,
            End = kept,
            Flushed = Math.Min(kept, broker.State.Log.Flushed),
            CheckpointedHighWatermark = Math.Min(kept, broker.State.HighWatermark),
        };
        var state = Setup.Replicas[i].Recover(log, broker.State.Settings, broker.KeptTail, isIncomplete: isNoticed);
        return With(i, broker.Keeping(kept) with
        {
            State = state with { Log = state.Log with { CheckpointedHighWatermark = 0 } },
        }, "");
    }

    /// <summary>Returns a copy of the simulation in which broker <c>i</c> has its "may have lost records" flag cleared.
    /// A power failure sets this flag, because it can destroy the tail of the broker's log.</summary>
    /// <remarks>The broker stays trusted if its process is killed later, because a kill loses no records.</remarks>
    internal IsrWorld WithTailKept(int i) =>
        Broker(i).KeptTail ? this : With(i, Broker(i) with { KeptTail = true }, "");

    /// <summary>Takes over the partition's state from the simulated ensemble.</summary>
    internal IsrWorld WithState(PartitionState? stored) =>
        stored is null || stored == Stored ? this : WithStored(stored);

    /// <summary>Takes over a broker's registration from the simulated ensemble.</summary>
    internal IsrWorld WithRegistration(int i, bool isRegistered, long epoch)
    {
        if (Broker(i).IsRegistered == isRegistered && Broker(i).BrokerEpoch == epoch) return this;
        var next = _caches.Brokers.Of(Broker(i) with { IsRegistered = isRegistered, BrokerEpoch = epoch });
        return this with { _brokers = _brokers.SetItem(i, next) };
    }

    /// <summary>Checks the invariants after a simulated event, unless the event changed nothing. The parameter
    /// <c>before</c> is the previous state of the simulation.</summary>
    internal IsrWorld FinishMoveIfChanged(IsrWorld before) => ReferenceEquals(before, this) ? this : FinishMove(before);

    /// <summary>Returns a copy of this state from which a new simulated run can start. The copy has no record of the
    /// current run's coverage or latest events.</summary>
    internal IsrWorld AsInitialState() => this with { Reached = 0, Trail = [], Breach = null };

    /// <summary>Creates a simulation whose partition doesn't exist yet. No broker has a replica, and no message is in
    /// flight.</summary>
    internal static IsrWorld StartWithoutPartition(IsrSetup setup)
    {
        var stored = new PartitionState(BrokerId.None, LeaderEpoch.None, BrokerSet.Empty, BrokerSet.Empty, 0, -1);
        var caches = new IsrCaches(setup.Brokers, setup.Seed);
        var parts = setup.Replicas.Select((r, i) => caches.Brokers.Of(
            new(i, r.Recover(ReplicaLog.Empty, new(setup.MinInSync), cleanly: true), [], [], 0,
                true, false, true, BrokerEpoch.Unknown.Value, [], [], [], [], null, null)));
        return new IsrWorld(setup, caches, [.. parts], caches.Stored.Of(stored), caches.Histories.Of(new([], [], 0)));
    }
}
