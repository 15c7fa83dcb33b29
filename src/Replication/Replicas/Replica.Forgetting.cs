using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>Says what a log may have forgotten: tombstones, markers, and the last batches of producers.</summary>
/// <param name="Offset">The log has forgotten nothing at this offset or later.</param>
/// <param name="Version">Changes whenever the log may have forgotten more.</param>
internal readonly partial record struct Horizon(long Offset, long Version) : IFingerprinted
{
    /// <summary>The horizon of a compacted log whose leader names none, such as Kafka's.</summary>
    public static readonly Horizon Unknown = new(long.MaxValue, -1);
}

/// <summary>The offsets among which a log may have lost committed records.</summary>
internal readonly partial record struct LostRange(long From, long Below) : IFingerprinted
{
    public bool IsEmpty => From >= Below;

    /// <summary>Returns the shortest range that contains both.</summary>
    public LostRange And(LostRange other) =>
        other.IsEmpty ? this : IsEmpty ? other : new(Math.Min(From, other.From), Math.Max(Below, other.Below));
}

/// <summary>The rules that keep replicas alike, although each compacts its own log. A replica that had a value and
/// missed its tombstone would keep the value for ever, and one that missed a marker would give a transaction's records
/// the fate of the next transaction.</summary>
public partial class Replica
{
    /// <summary>Returns whether a response has a gap in which the leader may have forgotten something about this
    /// follower's records. That can't be if it has forgotten nothing since the follower's log was empty.</summary>
    [Rule("REPL-FORGET-1")]
    protected virtual bool MayHaveMissedForgotten(ReplicaState s, FetchAnswered i) =>
        !s.Log.IsEmpty && i.FirstGap < i.Horizon.Offset && i.Horizon.Version != s.CopiedUnder;

    /// <summary>Only committed records are compacted, so a follower that meets a gap is outside the ISR and the ELR,
    /// and no promise rests on its log.</summary>
    [Rule("REPL-FORGET-1")]
    private Step CopyAnew(ReplicaState s, FetchAnswered i) =>
        SpareLost(s, i).Then(s => ResetLog(s, i.LogStart)).Then(FetchNext);

    /// <summary>The log that is about to go may be the only one with records that its leader has lost.</summary>
    [Rule("REPL-TRUNC-7")]
    private static Step SpareLost(ReplicaState s, FetchAnswered i)
    {
        var from = Math.Max(i.Lost.From, Math.Max(s.Log.Start, i.LogStart));
        return new(s, from < Math.Min(s.Log.End, i.Lost.Below) ? [new SetAside(from) { Below = i.Lost.Below }] : []);
    }

    /// <summary>Notes under which horizon a copy begins, and when it has reached the leader's present.</summary>
    [Rule("REPL-FORGET-1")]
    private static ReplicaState NoteCopying(ReplicaState s, FetchAnswered i)
    {
        var isComplete = i.Batches is not [.., var last]
            ? s.Log.End >= i.HighWatermark
            : last.LastOffset + 1 >= i.HighWatermark && last.Epoch == i.LeaderEpoch;
        var version = isComplete ? 0 : s.Log.IsEmpty ? i.Horizon.Version : s.CopiedUnder;
        return version == s.CopiedUnder ? s : s with { CopiedUnder = version };
    }

    /// <summary>Returns whether a compaction below an offset may forget anything.</summary>
    /// <param name="s">The replica's state.</param>
    /// <param name="upTo">The end of the records that it may compact.</param>
    /// <param name="legacy">The brokers that may not know REPL-FORGET-1.</param>
    /// <param name="nowMs">The broker's clock, in milliseconds.</param>
    [Rule("REPL-FORGET-2")]
    public virtual bool MayForgetBelow(ReplicaState s, long upTo, BrokerSet legacy, long nowMs) =>
        s.Lead is { } lead
            ? lead.Followers.All(f => f.EndOffset >= upTo
                || !(legacy.Contains(f.Broker) || (f.EndOffset >= 0 && nowMs - f.FetchedMs <= lagTimeMaxMs)))
            : s.Replicas.Remove(me).Intersection(legacy).IsEmpty;
}
