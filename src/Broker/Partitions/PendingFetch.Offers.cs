using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Asks the replicas what each partition has for the client, without reading the logs.</summary>
public sealed partial class PendingFetch
{
    private const short FirstVersionWithRack = 11, FirstVersionWithLeader = 16;
    private const short FirstVersionWithStorageError = 6;

    /// <summary>
    /// Whether this consumer may have been redirected to a follower (KIP-392). Any other consumer that fetches from a
    /// follower has stale metadata.
    /// </summary>
    private bool MayReadFollower =>
        caller.Version >= FirstVersionWithRack && (request.RackId != "" || host.Settings.RackAwareFetch);

    /// <summary>
    /// Returns whether the client may read a partition. The check is repeated whenever the ACLs change, so that a
    /// revocation also applies to open fetch sessions and delayed fetches.
    /// </summary>
    [Rule("SEC-ACL-9")]
    private bool MayRead(FetchedPartition wanted, IFetchRights rights)
    {
        var acls = rights.Acls;
        if (IsFollower || wanted.ReadableUnder == acls) return true;
        var named = host.Lookup.FindFetched(wanted)?.Id ?? host.Lookup.NameOf(wanted);
        if (named is not { } id) return true;    // an unknown topic id
        if (!rights.MayRead(id.Topic)) return false;
        wanted.ReadableUnder = acls;
        return true;
    }

    private Offer OfferFor(FetchedPartition wanted)
    {
        if (_rights is not null && !MayRead(wanted, _rights))
            return new(null, new((ReplicaError)ErrorCode.TopicAuthorizationFailed, -1, -1, -1));
        if (host.Lookup.FindFetched(wanted) is not { } partition)
            return new(null, new(InCallersVersion((ReplicaError)host.Lookup.WhyNotFound(wanted)), -1, -1, -1));
        if (partition.HasLostRole) return new(null, new(ReplicaError.NotLeader, -1, -1, -1));
        if (partition.IsStalled) return OfferOfStalled(partition);
        var offer = IsFollower ? OfferToFollower(partition, wanted) : OfferToConsumer(partition, wanted);
        if (wanted.LastEpoch != LeaderEpoch.None) offer = CompareLogs(offer, wanted);
        if (partition.IsParked && wanted.Offset < offer.Fetchable.UpTo)
        {
            (offer, _awaitsJob) = (offer with { Fetchable = offer.Fetchable with { UpTo = wanted.Offset } }, true);
            partition.NoteHeldUpFetch();
        }
        return offer.Fetchable.Error == ReplicaError.None && FormatError(partition) is { } error
            ? offer with { Fetchable = offer.Fetchable with { Error = (ReplicaError)error } }
            : offer;
    }

    [Rule("LIMIT-DISK-4")]
    private Offer OfferOfStalled(HostedPartition partition) =>
        new(partition, new(InCallersVersion(ReplicaError.StorageError), -1, -1, -1)) { IsStalled = true };

    private ReplicaError InCallersVersion(ReplicaError error) =>
        error == ReplicaError.StorageError && caller.Version < FirstVersionWithStorageError
            ? ReplicaError.NotLeader
            : error;

    [Rule("REPL-THROTTLE-2"), Rule("REPL-READ-7")]
    private Offer OfferToFollower(HostedPartition partition, FetchedPartition wanted)
    {
        var fetchable = host.Replica.FetchableBy(partition.State, wanted.LeaderEpoch, wanted.Offset);
        if (fetchable.Error == ReplicaError.None) fetchable = fetchable with { Error = wanted.Refusal };
        var isSlowed = partition.Throttled.AsLeader && host.Replica.MaySlow(partition.State, new(ReplicaId));
        if (isSlowed && wanted.Offset < fetchable.UpTo && host.LeaderLimit.WaitMs() is > 0 and var waitMs)
            (fetchable, _throttledMs) = (fetchable with { UpTo = wanted.Offset }, waitMs);
        return new(partition, fetchable)
        {
            IsSlowed = isSlowed,
            // Without a fetch session, the leader doesn't know which high watermark it last sent.
            HasNewWatermark = host.Settings.RackAwareFetch && _session.Id != 0
                && fetchable.HighWatermark != wanted.SentHighWatermark,
        };
    }

    private Offer OfferToConsumer(HostedPartition partition, FetchedPartition wanted)
    {
        var (replica, state) = (host.Replica, partition.State);
        var (isDebugging, epoch) = (ReplicaId == HostedPartitions.DebuggingConsumer, wanted.LeaderEpoch);
        var readable = isDebugging ? replica.Inspectable(state, epoch, wanted.Offset)
            : state.Lead is null && MayReadFollower ? replica.ReadableOnFollower(state, epoch, wanted.Offset)
            : replica.Readable(state, epoch, wanted.Offset);
        if (readable.Error != ReplicaError.None) return new(partition, readable);
        if (host.Settings.RackAwareFetch && request.RackId != "" && !isDebugging && Nearest(state, wanted) is { } near)
            return new(partition, readable with { UpTo = wanted.Offset }) { Preferred = near };
        if (!IsReadCommitted) return new(partition, readable);

        wanted.Stable = _watched.Count > 0 && wanted.Stable is { } waiting && waiting.From == wanted.Offset
            ? replica.ResumeRead(state, partition.Transactions, waiting)
            : replica.BeginRead(state, partition.Transactions, wanted.Offset);
        return new(partition, readable with { UpTo = wanted.Stable.Value.UpTo });
    }

    /// <summary>
    /// Returns whether the fetch session may skip a partition until it changes. Rack-aware consumers are never skipped,
    /// because their preferred read replica depends on the followers.
    /// </summary>
    [Rule("FETCH-SESSION-4")]
    private bool IsQuiet(FetchedPartition wanted, in Offer offer) =>
        !offer.IsUrgent && !offer.Partition!.IsParked
        && (IsFollower || !host.Settings.RackAwareFetch || request.RackId == "")
        && FetchRules.Standard.MayRest(offer.Partition!.State, new(ReplicaId), wanted.Offset, offer.Fetchable.UpTo);

    private BrokerId? Nearest(ReplicaState state, FetchedPartition wanted)
    {
        var near = host.Replica.PreferredReplica(state, wanted.Offset,
            broker => host.Cluster.RackOf(broker) == request.RackId);
        return near == BrokerId.None ? null : near;
    }

    /// <summary>
    /// Adds the diverging epoch if the client's log differs from the leader's, so that the client truncates. This also
    /// applies if its fetch offset is beyond the leader's log end.
    /// </summary>
    [Rule("REPL-FETCH-4")]
    private Offer CompareLogs(Offer offer, FetchedPartition wanted)
    {
        var fetchable = offer.Fetchable;
        var isComparable = fetchable.Error is ReplicaError.None or ReplicaError.OffsetOutOfRange
            && wanted.Offset >= fetchable.LogStart;
        var state = offer.Partition!.State;
        if (!isComparable || host.Replica.DivergenceOf(state, wanted.LastEpoch, wanted.Offset) is not { } end)
            return offer;
        return end == EpochEnd.Undefined
            ? offer with { Fetchable = fetchable with { Error = ReplicaError.OffsetOutOfRange } }
            : offer with { Fetchable = fetchable with { Error = default, UpTo = wanted.Offset }, Divergence = end };
    }

    /// <summary>Returns an error if the topic's records can't be given to a client of this version.</summary>
    [Rule("FETCH-READ-2"), Rule("LOG-OLD-2")]
    private ErrorCode? FormatError(HostedPartition partition)
    {
        if (Old is null) return null;
        if (partition.Settings.Codec == Compression.Zstd) return ErrorCode.UnsupportedCompressionType;
        return partition.Settings.DownConversion ? null : ErrorCode.UnsupportedVersion;
    }

    private FetchPartitionResult ResultOf(FetchedPartition wanted, in Offer offer, FetchResponse response)
    {
        var (partition, fetchable) = offer;
        var result = new FetchPartitionResult { Index = wanted.Id.Partition, Error = (ErrorCode)fetchable.Error };
        if (fetchable.Error is ReplicaError.None or ReplicaError.OffsetOutOfRange)
            (result.HighWatermark, result.LastStableOffset, result.LogStartOffset) =
                (fetchable.HighWatermark, partition!.LastStableOffset, fetchable.LogStart);
        else if (caller.Version >= FirstVersionWithLeader && (partition?.Id ?? host.Lookup.NameOf(wanted)) is { } id)
            result.CurrentLeader = host.Lookup.LeaderAfter(
                result.Error, id, partition?.State.Partition, caller, ref response.NodeEndpoints);
        if (fetchable.Error == ReplicaError.None && IsReadCommitted) result.AbortedTransactions = [];
        if (offer.Preferred is { } near) result.PreferredReadReplica = near.Value;
        if (offer.Divergence is { } end)
            result.DivergingEpoch = new() { Epoch = end.Epoch.Value, EndOffset = end.EndOffset };
        return result;
    }

    /// <summary>
    /// What a fetch may return for one partition. <c>Partition</c> is null if this broker has no replica of it.
    /// </summary>
    private readonly record struct Offer(HostedPartition? Partition, Fetchable Fetchable)
    {
        /// <summary>Whether the partition can't be served, because its disk has stalled.</summary>
        public bool IsStalled { get; init; }

        public bool IsSlowed { get; init; }

        public bool HasNewWatermark { get; init; }

        public BrokerId? Preferred { get; init; }

        public EpochEnd? Divergence { get; init; }

        /// <summary>
        /// Whether the response must be sent at once, even if it has fewer than the requested minimum bytes.
        /// </summary>
        public bool IsUrgent => !IsStalled
            && (Fetchable.Error != ReplicaError.None || HasNewWatermark || Preferred.HasValue || Divergence.HasValue);
    }
}
