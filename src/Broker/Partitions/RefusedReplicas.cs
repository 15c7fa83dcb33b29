using System.Text.Json;
using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Partitions;

/// <summary>A leader's refusal of a follower's request, as one of the two brokers sees it.</summary>
/// <param name="IsOwn">True if this broker is the refusing leader, and false if it is the follower.</param>
/// <param name="Other">The other broker.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Error">The leader's answer.</param>
internal readonly record struct ReplicaRefusal(bool IsOwn, BrokerId Other, PartitionId Partition, ErrorCode Error)
{
    /// <summary>Whether the refusal keeps a replica of the partition out of sync.</summary>
    public bool DoesHarm { get; init; } = true;

    /// <summary>The broker epoch in the request, and the one that the leader expects. Null if unknown.</summary>
    public (BrokerEpoch Named, BrokerEpoch Registered)? Epochs { get; init; }

    /// <summary>Whether retries can't help, because the follower's fetches contain no broker epoch.</summary>
    public bool IsHopeless => Error == ErrorCode.StaleBrokerEpoch && Epochs?.Named == BrokerEpoch.Unknown;

    public override string ToString() =>
        (IsOwn ? $"this broker refuses the fetches of broker {Other}" : $"broker {Other} refuses this broker's fetches")
        + $" for {(Partition.Topic is "" ? "an unknown topic" : Properties.Shown($"{Partition}"))} "
        + $"with {JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{Error}")}: "
        + Reason;

    private string Reason => Error switch
    {
        ErrorCode.StaleBrokerEpoch when IsHopeless =>
            "they name no broker epoch. Apache Kafka's brokers need inter.broker.protocol.version 3.5 or later",
        ErrorCode.StaleBrokerEpoch when Epochs?.Registered == BrokerEpoch.Unknown =>
            "the controller hasn't reported the follower's broker epoch. See that the controller reaches this broker",
        ErrorCode.StaleBrokerEpoch => "they name another broker epoch than the controller has reported to the leader. "
            + "See that the controller reaches the leader, and that no two brokers have one id",
        ErrorCode.ClusterAuthorizationFailed or ErrorCode.TopicAuthorizationFailed =>
            "the follower's principal lacks ClusterAction. Name it in super.users, or give it that ACL",
        ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownTopicOrPartition or ErrorCode.FencedLeaderEpoch
            or ErrorCode.UnknownLeaderEpoch or ErrorCode.UnknownTopicId or ErrorCode.InconsistentTopicId =>
            "the two have different commands for the partition. See that a controller is active and reaches both",
        _ => "look for the cause in the logs of both brokers",
    };
}

/// <summary>Tells the operator, in the log and on the page <c>/health</c>, of followers that their leaders keep
/// refusing. Any thread may use this class.</summary>
/// <remarks>Each change of leader brings some refusals, so only those that last are reported.</remarks>
[Rule("REPL-FETCH-6")]
internal sealed class RefusedReplicas(IClock clock, ILogger log)
{
    private const int LastingMs = 3000, OverAfterMs = 5000, BetweenLinesMs = 60_000;

    // Caps on memory and log lines, because any client can invent replica ids and topic names.
    private const int MaxKnown = 1000, MaxLines = 100;

    private readonly object _gate = new();
    private readonly Dictionary<(bool IsOwn, BrokerId Other, PartitionId Partition), Streak> _streaks = [];
    private readonly Dictionary<(bool IsOwn, BrokerId Other, ErrorCode Error), long> _loggedMs = [];
    private long _nextSweepMs;
    private volatile bool _hasAny;

    /// <summary>A lasting refusal that keeps a replica out of sync, or null if there is none.</summary>
    public string? Trouble
    {
        get
        {
            var now = clock.NowMs;
            lock (_gate)
                return _streaks.Values.Where(s => s is { IsLasting: true, Last.DoesHarm: true } && !s.IsOver(now))
                    .Select(s => $"{s.Last}").FirstOrDefault();
        }
    }

    public void Note(ReplicaRefusal refusal)
    {
        if (refusal.Partition.Topic.Length > TopicRules.MaxNameLength) return;
        var (key, now) = ((refusal.IsOwn, refusal.Other, refusal.Partition), clock.NowMs);
        lock (_gate)
        {
            Sweep(now);
            var isKnown = _streaks.TryGetValue(key, out var before);
            if (!isKnown && _streaks.Count >= MaxKnown) return;
            var streak = _streaks[key] = new(refusal, isKnown && !before.IsOver(now) ? before.SinceMs : now, now);
            _hasAny = true;
            if (!(streak.IsLasting || refusal.IsHopeless) || _loggedMs.Count >= MaxLines) return;
            if (!_loggedMs.TryAdd((refusal.IsOwn, refusal.Other, refusal.Error), now)) return;
        }
        log.LogWarning("{Refusal}", $"{refusal}");
    }

    /// <summary>Notes that a leader has accepted a fetch.</summary>
    public void End(bool isOwn, BrokerId other, PartitionId partition)
    {
        if (!_hasAny) return;
        lock (_gate)
        {
            Sweep(clock.NowMs);
            _streaks.Remove((isOwn, other, partition));
            _hasAny = _streaks.Count > 0;
        }
    }

    private void Sweep(long now)
    {
        if (now < _nextSweepMs) return;
        _nextSweepMs = now + OverAfterMs;
        foreach (var (key, streak) in _streaks) if (streak.IsOver(now)) _streaks.Remove(key);
        foreach (var (key, atMs) in _loggedMs) if (now - atMs >= BetweenLinesMs) _loggedMs.Remove(key);
    }

    private readonly record struct Streak(ReplicaRefusal Last, long SinceMs, long LastMs)
    {
        public bool IsLasting => LastMs - SinceMs >= LastingMs;

        public bool IsOver(long now) => now - LastMs >= OverAfterMs;
    }
}
