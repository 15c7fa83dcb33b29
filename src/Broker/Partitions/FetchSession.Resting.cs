using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>The fields of a fetch request, other than its partitions, that affect the response.</summary>
/// <param name="Acls">Identifies the current version of the ACLs. Null without an authorizer.</param>
internal readonly record struct FetchTerms(BrokerId Replica, BrokerEpoch BrokerEpoch, BrokerEpoch Registered,
    short Version, sbyte Isolation, string Rack, object? Acls);

/// <summary>
/// Skips the idle partitions of a fetch session (they <em>rest</em>), so that a fetch costs time only for the active
/// ones. A resting partition is woken before anything can change its response.
/// </summary>
public sealed partial class FetchSession
{
    private static readonly Comparison<FetchedPartition> ByPlace = (one, other) => one.Place.CompareTo(other.Place);

    private readonly List<FetchedPartition> _awake = [];
    private FetchTerms _terms;
    private long _fetchedMs;
    private bool _isInOrder = true, _isClosed;

    /// <summary>
    /// The partitions that the session doesn't skip as idle, in the order in which a response reads them.
    /// </summary>
    internal List<FetchedPartition> Awake
    {
        get
        {
            if (!_isInOrder) _awake.Sort(ByPlace);
            _isInOrder = true;
            return _awake;
        }
    }

    /// <summary>The requests of this session that wait for records.</summary>
    internal List<PendingFetch> Waiting { get; } = [];

    /// <summary>
    /// Records a new request, after <see cref="Update"/>. If its terms have changed, all partitions wake.
    /// </summary>
    [Rule("FETCH-SESSION-4")]
    internal void Begin(FetchTerms terms, long nowMs)
    {
        if (terms != _terms) Partitions.ForEach(Wake);
        (_terms, _fetchedMs) = (terms, nowMs);
    }

    /// <summary>Returns a follower's latest request for a partition, as an input for its replica.</summary>
    internal FetchReceived FetchOf(FetchedPartition wanted) =>
        new(_terms.Replica, _terms.BrokerEpoch, wanted.LeaderEpoch, wanted.Offset, _fetchedMs)
        {
            Registered = _terms.Registered,
            LogStart = wanted.LogStart,
            LastEpoch = wanted.LastEpoch,
        };

    /// <summary>Starts to skip the partitions that had no more data for the response that was just sent.</summary>
    [Rule("FETCH-SESSION-4")]
    internal void Rest()
    {
        if (id == 0 || _isClosed) return;
        foreach (var wanted in _awake)
        {
            wanted.RestsIn = wanted.QuietIn;
            wanted.RestsIn?.AddResting(this, wanted);
        }
        _awake.RemoveAll(wanted => wanted.RestsIn is not null);
    }

    /// <summary>
    /// Stops skipping an idle partition, and passes the follower's latest skipped fetch to the replica.
    /// </summary>
    [Rule("FETCH-SESSION-4")]
    internal void Wake(FetchedPartition wanted)
    {
        if (wanted.RestsIn is not { } partition) return;
        (wanted.RestsIn, wanted.QuietIn) = (null, null);
        partition.RemoveResting(wanted);
        _isInOrder &= _awake.Count == 0 || _awake[^1].Place < wanted.Place;
        _awake.Add(wanted);
        foreach (var fetch in Waiting) fetch.Watch(partition, wanted);
        if (_terms.Replica.Value < 0) return;
        if (FetchOf(wanted) is var last && FetchRules.Standard.IsOwed(partition.State, last))
            partition.HearSkippedFetch(last);
    }

    /// <summary>Unregisters a closed session from its idle partitions.</summary>
    internal void Close()
    {
        _isClosed = true;
        Partitions.ForEach(Wake);
    }
}
