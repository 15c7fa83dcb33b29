using Reference.Labs.Judging;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;
using static Reference.Labs.Judging.Examiner;

namespace Reference.Labs;

/// <summary>The lab <c>watermark</c>: what a partition's leader commits, and what it shows to clients.</summary>
public interface IWatermark : ISolution
{
    /// <summary>Returns the offset below which the leader commits.</summary>
    long HighWatermark(Copies copies);

    /// <summary>Returns whether a producer with acks=all is told that its record at this offset is safe.</summary>
    bool MayAcknowledge(long offset, LeaderLog log);

    /// <summary>Returns the offset below which consumers may read.</summary>
    long ReadableUpTo(LeaderLog log);

    /// <summary>Returns whether a consumer is told that offset as the partition's end.</summary>
    bool MayReportEnd(LeaderLog log);

    /// <summary>Returns whether the leader proposes to add a follower to the ISR.</summary>
    bool MayJoin(long followerEnd, LeaderLog log);
}

/// <summary>What a leader knows of the replicas, among which it is itself.</summary>
/// <param name="Ends">Where each broker's log ends, or 0 until it has fetched from this leader.</param>
/// <param name="ProposedIsr">The ISR that the leader is writing. While it writes none, this is the same ISR.</param>
public sealed record Copies(
    IReadOnlyDictionary<int, long> Ends, IReadOnlyList<int> Isr, IReadOnlyList<int> ProposedIsr, int MinInSync)
{
    public override string ToString() => $"Ends {Text(Ends.Select(end => $"{end.Key}: {end.Value}"))}, "
        + $"Isr {Text(Isr)}, ProposedIsr {Text(ProposedIsr)}, MinInSync {MinInSync}";
}

/// <summary>The offsets of a leader's own log.</summary>
/// <param name="EpochStart">Where the log ended when this leader was elected.</param>
public sealed record LeaderLog(long HighWatermark, long EpochStart, long End)
{
    public override string ToString() => $"HighWatermark {HighWatermark}, EpochStart {EpochStart}, End {End}";
}

internal sealed class WatermarkLab(BrokerId me, IWatermark solution, Asker asker) : Replica(me, ReplicaSetup.LagMs)
{
    private const string WithinLog = "the leader's log ends before that";

    public static Trials Of(IWatermark solution) => (examiner, checks) =>
    {
        var searches = new PartitionSearches(me => new WatermarkLab(me, solution, new(examiner, me.Value)), checks);
        return
        [
            searches.Of(3, minInSync: 2, epochs: 2, records: 1, changes: 1),
            searches.Of(3, minInSync: 3, epochs: 1, records: 1, changes: 1),
            searches.Of(2, minInSync: 1, epochs: 2, records: 2, changes: 1),
            searches.Of(3, minInSync: 2, epochs: 4, records: 3, changes: 3, runs: 60),
            // This one is slow, and only shows the harm of steps that the model has refused.
            .. checks.IsEmpty ? [] : (Trial[])[searches.Of(3, minInSync: 2, epochs: 3, records: 1, changes: 1)],
        ];
    };

    public override long ReadableUpTo(ReplicaState s) => s.Lead is null ? s.HighWatermark : asker.Ask(
        $"ReadableUpTo({LogOf(s)})", () => solution.ReadableUpTo(LogOf(s)), end => end <= s.Log.End, WithinLog);

    protected override Step<ReplicaState, ReplicaEffect> Commit(ReplicaState s)
    {
        var ends = s.Lead!.Followers.ToImmutableSortedDictionary(f => f.Broker.Value, f => Math.Max(0, f.EndOffset));
        var copies = new Copies(ends.Add(Me.Value, s.Log.End), [.. s.Partition!.Isr.Select(id => id.Value)],
            [.. (s.Lead.Change?.Isr ?? s.Partition.Isr).Select(id => id.Value)], s.Settings.MinInSync);
        var offset = asker.Ask(
            $"HighWatermark({copies})", () => solution.HighWatermark(copies), end => end <= s.Log.End, WithinLog);
        return offset <= s.HighWatermark ? new(s, [])
            : new(s with { HighWatermark = offset }, [new HighWatermarkAdvanced(offset)]);
    }

    protected override bool IsCommitted(ReplicaState s, Waiter waiter) => asker.Ask(
        $"MayAcknowledge({waiter.BaseOffset}, {LogOf(s)})", () => solution.MayAcknowledge(waiter.BaseOffset, LogOf(s)));

    protected override bool EndIsKnown(ReplicaState s) =>
        asker.Ask($"MayReportEnd({LogOf(s)})", () => solution.MayReportEnd(LogOf(s)));

    protected override bool HasAllCommitted(ReplicaState s, Follower follower) =>
        asker.Ask($"MayJoin({follower.EndOffset}, {LogOf(s)})", () => solution.MayJoin(follower.EndOffset, LogOf(s)));

    private static LeaderLog LogOf(ReplicaState s) => new(s.HighWatermark, s.Lead!.EpochStart, s.Log.End);
}
