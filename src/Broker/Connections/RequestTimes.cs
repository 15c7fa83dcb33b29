using System.Collections.Concurrent;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

/// <summary>Measures how long the broker takes for each type of request.</summary>
public sealed class RequestTimes(IClock clock)
{
    private readonly ConcurrentDictionary<string, Durations> _byType = new();

    public long NowUs => clock.NowUs;

    /// <summary>Records how long the broker took to prepare the response to a request. As in Kafka, the fetches of
    /// followers and of consumers are counted separately.</summary>
    public void Record(ApiKey key, Message? request, long receivedUs)
    {
        var type = request switch
        {
            FetchRequest { ReplicaId: >= 0 } or FetchRequest { Replica.ReplicaId: >= 0 } => "FetchFollower",
            FetchRequest => "FetchConsumer",
            _ => Enum.GetName(key)!,
        };
        _byType.GetOrAdd(type, _ => new()).Record(receivedUs, NowUs);
    }

    /// <summary>Summarizes how long the produce requests took. Returns null if there were no produce
    /// requests.</summary>
    public DurationSummary? SummarizeProduce() => _byType.GetValueOrDefault(nameof(ApiKey.Produce))?.Summarize(NowUs);

    public IEnumerable<(string Type, DurationSummary Times)> Summarize() =>
        _byType.Select(entry => (entry.Key, entry.Value.Summarize(NowUs)));
}
