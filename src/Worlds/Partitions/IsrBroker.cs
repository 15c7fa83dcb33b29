using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Partitions;

/// <summary>A fetch request that is still in flight, although its follower has crashed or entered another leader
/// epoch.</summary>
public sealed partial record LateFetch(BrokerId To, FollowerFetch Fetch) : IFingerprinted;

/// <summary>A simulated broker with its replica, and with all messages that are in flight to and from this
/// broker.</summary>
/// <param name="Index">The index of the broker, counted from 0.</param>
/// <param name="State">The state of the broker's replica. While the broker is down, this is the state after its next
/// start.</param>
/// <param name="Records">The records in the broker's log.</param>
/// <param name="Lost">The records that the broker last lost, with those that it had lost behind them.</param>
/// <param name="LostFrom">The offset of the first record in <paramref name="Lost"/>.</param>
/// <param name="IsUp">Whether the broker is running.</param>
/// <param name="IsRegistered">Whether the broker is registered in the ensemble.</param>
/// <param name="KeptTail">Whether the broker certainly has every record that it had before it went down.</param>
/// <param name="BrokerEpoch">The broker epoch of the last registration.</param>
/// <param name="Orders">The controller's commands that are in flight to this broker, in the order of their
/// arrival.</param>
/// <param name="ToStore">The broker's requests that are in flight to the ensemble, in the order of their
/// arrival.</param>
/// <param name="FromStore">The ensemble's responses that are in flight to this broker, in the order of their
/// arrival.</param>
/// <param name="LateFetches">The fetch requests still in flight that the broker sent before a crash or in an earlier
/// leader epoch.</param>
/// <param name="Request">The request that is in flight to the leader. Always null if <see cref="IsrSetup.Reduced"/> is
/// set.</param>
/// <param name="Response">The response that is in flight from the leader. Always null if <see cref="IsrSetup.Reduced"/>
/// is set.</param>
public sealed partial record IsrBroker(
    int Index, ReplicaState State, Sequence<HistoryRecord> Records, Sequence<HistoryRecord> Lost, long LostFrom,
    bool IsUp, bool IsRegistered, bool KeptTail, long BrokerEpoch,
    Sequence<PartitionState> Orders, Sequence<ReplicaEffect> ToStore, Sequence<ReplicaInput> FromStore,
    ImmutableArray<LateFetch> LateFetches, ReplicaMessage? Request, ReplicaMessage? Response) : IFingerprinted
{
    /// <summary>The index of the broker from which this broker replicates, or −1 if this broker isn't a
    /// follower.</summary>
    public int Leader => State.Phase is ReplicaPhase.Fetching or ReplicaPhase.Truncating
        ? State.Partition!.Leader.Value - 1 : -1;

    /// <summary>The fetch request that the broker would send to its leader now.</summary>
    public FollowerFetch Fetch => new(State.Partition!.LeaderEpoch, State.Log.End, new(BrokerEpoch))
    {
        LastEpoch = IsKafka ? State.Log.Epochs.Last : LeaderEpoch.None,
    };

    /// <summary>
    /// Whether the replica is a <see cref="KafkaReplica"/>. It is part of the state, so that the explorer doesn't treat
    /// this broker as interchangeable with ours.
    /// </summary>
    internal bool IsKafka { get; init; }

    /// <summary>Returns true if the broker's log has the given record at the given offset. Also returns true if the
    /// record stood at that offset among the lost ones.</summary>
    public bool HasOrLost(long offset, HistoryRecord record) =>
        At(Records, offset) == record || At(Lost, offset - LostFrom) == record;

    /// <summary>Cuts the log, and still remembers what it lost right behind that, since a fetch that has vouched for
    /// those records can outlive several crashes.</summary>
    internal IsrBroker Keeping(int kept) => kept == Records.Count ? this : this with
    {
        Records = Records.RemoveLast(Records.Count - kept),
        Lost = [.. Records.Skip(kept), .. LostFrom == Records.Count ? Lost : []],
        LostFrom = kept,
    };

    private static HistoryRecord? At(Sequence<HistoryRecord> records, long at) =>
        at >= 0 && at < records.Count ? records[(int)at] : null;
}

/// <summary>Everything that changes when a broker's replica receives one input.</summary>
/// <param name="Next">The broker after the input.</param>
/// <param name="Response">The response to a fetch, if the input was a fetch.</param>
/// <param name="ProduceAnswers">The successful responses to producers.</param>
/// <param name="Write">The change of the ISR that the broker has requested, or null.</param>
/// <param name="Error">Why the broker refused a command of the controller, if it did.</param>
/// <param name="IsDeleted">Whether the broker has deleted its log.</param>
/// <param name="Breach">The invariant that the step broke, or null.</param>
/// <param name="Line">Describes the step in one line.</param>
public sealed record IsrStep(IsrBroker Next, FetchReply? Response, ImmutableArray<AnswerProduce> ProduceAnswers,
    WriteIsr? Write, ReplicaError Error, bool IsDeleted, Breach? Breach, string Line)
{
    /// <summary>Passes an input to the state machine of a broker's replica. Then applies the resulting effects to the
    /// simulated broker.</summary>
    public static IsrStep Of(IsrSetup setup, int i, IsrBroker broker, ReplicaInput input,
        Sequence<HistoryRecord>? fetched)
    {
        var step = ReplicaNode.Of(broker.State, broker.Records).Take(setup.Replicas[i], input, fetched);
        var next = broker with
        {
            State = WithoutTimestamps(step.Node.State),
            Records = step.Node.Disk.Records!,
            ToStore = [.. broker.ToStore, .. step.ToStore],
        };
        if (next.State.EnteredEpoch != broker.State.EnteredEpoch) next = LeaveEpoch(setup, broker, next);
        if (!setup.Reduced && step.Node.Request is { } request)
            next = next with
            {
                Request = next.IsKafka ? next.Fetch : ReplicaMessage.Of(request, broker.BrokerEpoch).Message,
            };

        var line = !setup.Narrates ? "" : step.Taken.Ignored is { } why ? $"{input} (ignored: {why})" : $"{input}";
        return new(next, step.ToFollower is { } answer ? FetchReply.Of(step.Node.Disk, answer) : null,
            step.ToProducers.RemoveAll(one => one.Error != ReplicaError.None),
            step.ToStore.OfType<WriteIsr>().LastOrDefault(), step.ToController, step.IsDeleted,
            Breach.Of(step.Judge(setup.CheckedIds)), line);
    }

    /// <summary>Makes a simulated follower stop waiting for its old leader when a new leader epoch begins. A fetch
    /// request that is already in the network can still reach the old leader, but the follower won't get a
    /// response.</summary>
    private static IsrBroker LeaveEpoch(IsrSetup setup, IsrBroker before, IsrBroker next) =>
        next with { LateFetches = LateFetchesOf(setup, before), Request = null, Response = null };

    /// <summary>Returns the fetch requests that a broker has sent and that may still be in the network. Called when the
    /// broker crashes or enters a new leader epoch, because its old requests can still reach a leader
    /// afterwards.</summary>
    public static ImmutableArray<LateFetch> LateFetchesOf(IsrSetup setup, IsrBroker broker)
    {
        var fetch = broker.Request as FollowerFetch;
        if (setup.Reduced) fetch = broker.State.Phase == ReplicaPhase.Fetching ? broker.Fetch : null;
        return fetch is null ? broker.LateFetches : broker.LateFetches.Add(new(broker.State.Partition!.Leader, fetch));
    }

    /// <summary>Clears the timestamps in a replica's state. The simulation has no clock, so timestamps would only
    /// increase the number of states to explore.</summary>
    private static ReplicaState WithoutTimestamps(ReplicaState s)
    {
        if (s.Lead is not { } lead) return s;
        foreach (var follower in lead.Followers)
        {
            if (follower.CaughtUpMs == 0 && follower.FetchedMs == 0 && follower.LeaderEndAtFetch == 0) continue;
            var cleared = lead.Followers.Select(f => f with { CaughtUpMs = 0, FetchedMs = 0, LeaderEndAtFetch = 0 });
            return s with { Lead = lead with { Followers = [.. cleared] } };
        }
        return s;
    }
}
