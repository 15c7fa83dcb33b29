using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>What a fetch request says besides its partitions, as far as it decides what they offer.</summary>
/// <param name="Acls">Stands for the ACLs that are in force, or null without an authorizer.</param>
internal readonly record struct FetchTerms(BrokerId Replica, BrokerEpoch BrokerEpoch, BrokerEpoch Registered,
    short Version, sbyte Isolation, string Rack, object? Acls);

/// <summary>Lets the partitions in which nothing happens <em>rest</em>, so that a fetch costs only as much as the
/// others. A resting partition wakes before anything can change what it offers.</summary>
public sealed partial class FetchSession
{
    private static readonly Comparison<FetchedPartition> ByPlace = (one, other) => one.Place.CompareTo(other.Place);

    private readonly List<FetchedPartition> _awake = [];
    private FetchTerms _terms;
    private long _fetchedMs;
    private bool _isInOrder = true, _isClosed;

    /// <summary>The partitions that don't rest, in the order in which a response reads them.</summary>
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

    /// <summary>Takes note of a request, after <see cref="Update"/>.</summary>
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

    /// <summary>Lets the partitions rest that had nothing more for the response that was just sent.</summary>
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

    /// <summary>Ends a partition's rest, and gives its replica the last of the fetches that it was spared.</summary>
    [Rule("FETCH-SESSION-4")]
    internal void Wake(FetchedPartition wanted)
    {
        if (wanted.RestsIn is not { } partition) return;
        (wanted.RestsIn, wanted.QuietIn) = (null, null);
        partition.RemoveResting(wanted);
        _isInOrder &= _awake.Count == 0 || _awake[^1].Place < wanted.Place;
        _awake.Add(wanted);
        foreach (var fetch in Waiting) fetch.Watch(partition);
        if (_terms.Replica.Value < 0) return;
        if (FetchOf(wanted) is var last && FetchRules.Standard.IsOwed(partition.State, last)) partition.Take(last);
    }

    /// <summary>Makes the partitions forget a session that has ended.</summary>
    internal void Close()
    {
        _isClosed = true;
        Partitions.ForEach(Wake);
    }
}
