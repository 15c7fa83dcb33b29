using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>
/// Tracks which leaders this broker can't fetch from, and when each follower last fetched from it. Thread-safe.
/// </summary>
internal sealed class Contacts(IClock clock)
{
    private readonly object _gate = new();
    private readonly Dictionary<BrokerId, long> _fetchedMs = [];
    private BrokerSet _unreached = BrokerSet.Empty;

    public int[] UnreachedLeaders
    {
        get
        {
            lock (_gate) return [.. _unreached.Select(leader => leader.Value)];
        }
    }

    public void NoteLeader(BrokerId leader, bool isReached)
    {
        lock (_gate) _unreached = isReached ? _unreached.Remove(leader) : _unreached.Add(leader);
    }

    public void NoteFetch(BrokerId follower)
    {
        lock (_gate) _fetchedMs[follower] = clock.NowMs;
    }

    /// <summary>
    /// Returns the brokers that have fetched any partition in the last <paramref name="ms"/> milliseconds.
    /// </summary>
    public BrokerSet FetchingWithin(long ms)
    {
        lock (_gate) return BrokerSet.Of(_fetchedMs.Where(one => clock.NowMs - one.Value <= ms).Select(one => one.Key));
    }
}
