using System.Globalization;
using Reference.Broker.Settings;
using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Manages a follower's fetch session with a leader. Each request contains only the partitions that have
/// changed since the last request.</summary>
public sealed class FollowerSession
{
    /// <summary>A response with so many bytes of records still fits into a pooled buffer of 8 MiB.</summary>
    private const int CatchUpBytes = 8_350_000;

    private readonly Dictionary<PartitionId, PartitionFetch> _known = [];
    private SessionTicket _ticket;
    private int _throttledMaxBytes;

    /// <summary>Whether the requests name topics by id. A change begins a new session.</summary>
    internal bool UsesIds
    {
        get;
        set
        {
            if (field != value) Reset();
            field = value;
        }
    }

    /// <summary>The most bytes to ask for in a throttled partition.</summary>
    internal int ThrottledMaxBytes { get; set; }

    /// <summary>Whether a long response would probably delay no partition that is in sync.</summary>
    internal bool IsQuiet { get; set; }

    /// <summary>Creates a fetch request for all partitions that the follower currently needs from the leader.</summary>
    public FetchRequest NextRequest(BrokerSettings settings, BrokerEpoch self,
        Dictionary<PartitionId, PartitionFetch> wanted, int maxWaitMs = int.MaxValue) =>
        NextRequest(settings, self, wanted, [.. wanted.Keys.Union(_known.Keys)], maxWaitMs);

    /// <summary>Creates the next request, and looks only at the partitions that were <paramref name="touched"/> since
    /// the last one, unless the session is new.</summary>
    internal FetchRequest NextRequest(BrokerSettings settings, BrokerEpoch self,
        Dictionary<PartitionId, PartitionFetch> wanted, HashSet<PartitionId> touched, int maxWaitMs)
    {
        List<PartitionFetch> changed = [], forgotten = [];
        var isFull = _ticket.Epoch == FetchRules.InitialEpoch;
        if (isFull) _known.Clear();
        foreach (var id in isFull ? wanted.Keys : touched.AsEnumerable())
        {
            var (wasKnown, isWanted) = (_known.Remove(id, out var known), wanted.TryGetValue(id, out var now));
            if (wasKnown && (!isWanted || now.TopicId != known.TopicId)) forgotten.Add(known);
            if (isWanted && !(wasKnown && IsSame(known, now))) changed.Add(now);
            if (isWanted) _known[id] = now;
        }
        var request = new FetchRequest
        {
            ReplicaId = settings.BrokerId,
            Replica = new() { ReplicaId = settings.BrokerId, BrokerEpoch = self.Value },
            MaxWaitMs = Math.Min(settings.ReplicaFetchWaitMaxMs, maxWaitMs),
            MinBytes = 1,
            MaxBytes = settings.ReplicaFetchResponseMaxBytes,
            SessionId = _ticket.Id,
            SessionEpoch = _ticket.Epoch,
            RackId = self.Value.ToString(CultureInfo.InvariantCulture),     // for the versions without Replica
            Topics = isFull ? TopicsInTurn(settings, changed) : TopicsOf(settings, changed),
            ForgottenTopics = forgotten.Count == 0 ? [] : ToWire(forgotten),
        };
        _throttledMaxBytes = ThrottledMaxBytes;
        return request;
    }

    /// <summary>Updates the fetch session after a response from the leader. Returns false if the leader refused the
    /// whole request.</summary>
    public bool Accept(FetchResponse response)
    {
        if (response.Error != ErrorCode.None)
        {
            Reset();
            return false;
        }
        _ticket = FetchRules.Standard.AfterResponse(_ticket, response.SessionId);
        return true;
    }

    /// <summary>Ends the fetch session, so that the next request starts a new session.</summary>
    public void Reset() => _ticket = FetchRules.Standard.AfterFailure(_ticket);

    /// <summary>Returns whether <c>known</c> and <c>wanted</c> result in the same fetch request. Their high watermarks
    /// may differ, because fetch requests don't contain a high watermark.</summary>
    private bool IsSame(PartitionFetch known, PartitionFetch wanted) =>
        known with { HighWatermark = wanted.HighWatermark } == wanted
        && (!wanted.MayPause || _throttledMaxBytes == ThrottledMaxBytes);

    /// <summary>A topic may appear several times, or its idle partitions would keep its busy ones in front.</summary>
    [Rule("FETCH-READ-3")]
    private FetchTopic[] TopicsInTurn(BrokerSettings settings, List<PartitionFetch> all)
    {
        List<List<PartitionFetch>> runs = [];
        foreach (var fetch in all.GroupBy(one => one.Topic).SelectMany(topic => topic).OrderBy(one => one.Place))
        {
            if (runs is [] || runs[^1][0].Topic != fetch.Topic) runs.Add([]);
            runs[^1].Add(fetch);
        }
        return [.. runs.Select(run => ToWire(run[0].Topic, [.. run.Select(fetch => ToWire(settings, fetch))]))];
    }

    private FetchTopic[] TopicsOf(BrokerSettings settings, List<PartitionFetch> changed) => changed is [var only]
        ? [ToWire(only.Topic, [ToWire(settings, only)])]
        : [.. changed.GroupBy(fetch => fetch.Topic)
            .Select(topic => ToWire(topic.Key, [.. topic.Select(fetch => ToWire(settings, fetch))]))];

    private static FetchTopic ToWire((string Name, Guid Id) topic, FetchPartition[] partitions) =>
        new() { Name = topic.Name, TopicId = topic.Id, Partitions = partitions };

    private static ForgottenTopic[] ToWire(List<PartitionFetch> forgotten) =>
    [
        .. forgotten.GroupBy(known => known.Topic).Select(topic => new ForgottenTopic
        {
            Name = topic.Key.Name,
            TopicId = topic.Key.Id,
            Partitions = [.. topic.Select(known => known.Partition.Id.Partition)],
        }),
    ];

    private FetchPartition ToWire(BrokerSettings settings, PartitionFetch request) => new()
    {
        Index = request.Partition.Id.Partition,
        CurrentLeaderEpoch = request.LeaderEpoch.Value,
        FetchOffset = request.From,
        LogStartOffset = request.LogStart,
        MaxBytes = request.MayPause ? ThrottledMaxBytes : MaxBytesOf(settings, request),
    };

    [Rule("FETCH-READ-4")]
    private int MaxBytesOf(BrokerSettings settings, PartitionFetch request) =>
        request.IsBehind && IsQuiet && settings.ReplicaFetchMaxBytes == ObeyedKeys.Defaults.ReplicaFetchMaxBytes
        && !settings.FileValues.ContainsKey("replica.fetch.max.bytes")
            ? CatchUpBytes
            : settings.ReplicaFetchMaxBytes;
}
