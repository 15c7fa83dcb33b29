using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Checks retention, compaction, watermarks and throttles on small random logs with random
/// settings.
/// Each step of the simulation generates a new log.</summary>
internal sealed class CleanupWorld : RandomWorld<CleanupWorld>, IWorld<CleanupWorld>
{
    /// <summary>The upper bound for most random numbers in this simulation. Small numbers often coincide, which makes
    /// boundary cases common, such as a log whose size exactly equals the configured maximum.</summary>
    private const int Small = 6;

    private const string Deleted = "a segment is deleted", Compacted = "a segment is compacted",
        TombstoneRemoved = "a tombstone is removed";

    private static readonly Requirement
        TombstonesExpire = new("LOG-COMPACT-3", "a tombstone stays for delete.retention.ms after its first compaction"),
        LatestValuesStay = new("LOG-COMPACT", "compaction removes exactly the replaced records and old tombstones"),
        LowestStartCounts = new("REPL-READ-4", "DeleteRecords reports the lowest log start in the ISR"),
        LowestEndCounts = new("REPL-HW-1", "the high watermark is the lowest log end in the ISR");

    private enum Event { Start, Retain, ChooseSegments, CompactRecords, FindWatermarks, Throttle }

    public static IReadOnlyList<string> Kinds { get; } =
        ["start", "retain", "choose segments", "compact records", "find watermarks", "throttle"];

    public static IReadOnlyList<string> Goals { get; } = [Deleted, Compacted, TombstoneRemoved];

    protected override void Start() => Note(() => "each event makes up a new log");

    protected override void AddMoves(List<Move> moves)
    {
        for (var kind = 1; kind < Kinds.Count; kind++) moves.Add(new(kind, 0));
    }

    protected override void Take(Move move)
    {
        var (nowMs, committed) = (Dice.Below(Small), Dice.Below(2 * Small));
        Note(() => $"the time is {nowMs} ms, and the high watermark is {committed}");
        switch ((Event)move.Kind)
        {
            case Event.Retain: Retain(AnySegments(), committed, nowMs); break;
            case Event.ChooseSegments: ChooseSegments(AnySegments(), committed, nowMs); break;
            case Event.CompactRecords: CompactRecords(nowMs); break;
            case Event.FindWatermarks: FindWatermarks(); break;
            case Event.Throttle: SendAtFullSpeed(); break;
        }
    }

    private ImmutableArray<SegmentShape> AnySegments()
    {
        var (segments, end) = (new List<SegmentShape>(), 0);
        for (var left = Dice.Below(Small); left > 0; left--)
        {
            end += 1 + Dice.Below(2);
            segments.Add(new(end, Bytes: 1 + Dice.Below(3), AppendedMs: Dice.Below(Small)));
        }
        if (segments.Count == 0 || Dice.OneIn(3)) segments.Add(new(end + Dice.Below(2), Bytes: 0, -1));
        Note(() => string.Join(", ", segments));
        return [.. segments];
    }

    private void Retain(ImmutableArray<SegmentShape> segments, long committed, long nowMs)
    {
        var (settings, start) = (new RetentionSettings(AnyLimit(), AnyLimit()),
            Dice.Below((int)segments[0].EndOffset + 1) / 2);
        var after = Retention.StartAfter(segments, start, settings, nowMs, committed);
        Note(() => $"with {settings}, the log's start moves from {start} to {after}");
        var gone = segments.Count(segment => segment.Bytes > 0 && segment.EndOffset <= after);
        Require("LOG-RETAIN-1", "retention deletes whole segments that are committed, and too old or too many",
            after == (gone == 0 ? start : segments[gone - 1].EndOffset) && Enumerable.Range(0, gone).All(MayGo));
        Require("LOG-RETAIN-1", "the oldest segment that stays has a reason to",
            gone == segments.Length || !MayGo(gone));
        Reach(Deleted, gone > 0);

        bool MayGo(int at) => segments[at].Bytes > 0 && segments[at].EndOffset <= committed
            && ((settings.Ms >= 0 && nowMs - segments[at].AppendedMs > settings.Ms)
                || (settings.Bytes >= 0 && segments.Skip(at + 1).Sum(segment => segment.Bytes) >= settings.Bytes));
    }

    private long AnyLimit() => Dice.OneIn(3) ? -1 : Dice.Below(Small);

    private void ChooseSegments(ImmutableArray<SegmentShape> segments, long committed, long nowMs)
    {
        var settings = new CompactionSettings(Dice.AnyOf(0, 0.25, 0.5, 0.75, 1), Dice.Below(3), Dice.Below(Small));
        var dirtyFrom = Dice.Below(Small);
        var count = Compaction.Cleanable(segments, dirtyFrom, settings, nowMs, committed);
        Note(() => $"the log is compacted below {dirtyFrom}; with {settings}, compaction takes {count} segments");
        var ready = segments.SkipLast(1).TakeWhile(segment => segment.EndOffset <= committed
            && (segment.EndOffset <= dirtyFrom
            || Math.Max(0, nowMs - segment.AppendedMs) >= settings.MinLagMs)).ToList();
        var dirty = ready.Where(segment => segment.EndOffset > dirtyFrom).Sum(segment => segment.Bytes);
        Require("LOG-COMPACT-1",
            "compaction takes the closed, committed and old segments, once enough of them is dirty",
            count == (dirty > 0 && dirty >= settings.MinDirtyRatio * ready.Sum(s => s.Bytes) ? ready.Count : 0));
        Reach(Compacted, count > 0);
    }

    private void CompactRecords(long nowMs)
    {
        var keys = Some(() => Dice.AnyOf("a", "b", null));
        var passes = Some(() => new Compacted(UpTo: Dice.Below(Small), AtMs: Dice.Below(Small)));
        var keptMs = Dice.Below(Small);
        Note(() => $"keys [{string.Join(',', keys)}]; tombstones stay {keptMs} ms; {string.Join(", ", passes)}");
        var tombstonesBelow = Compaction.TombstonesBelow(passes, keptMs, nowMs);
        Report(TombstonesExpire.Same(Enumerable.Range(0, Small).Count(WasCompactedLongAgo), tombstonesBelow));
        foreach (var (offset, key) in keys.Index())
        {
            var isTombstone = key is not null && Dice.OneIn(2);
            var isReplaced = key is not null && keys.Skip(offset + 1).Contains(key);
            var hasExpired = isTombstone && WasCompactedLongAgo(offset);
            var latest = key is null ? -1 : keys.LastIndexOf(key);
            var isKept = Compaction.Keeps(offset, latest, isTombstone, tombstonesBelow);
            Report(LatestValuesStay.Check(isKept != (isReplaced || hasExpired),
                () => $"the {(isTombstone ? "tombstone" : "value")} at {offset} is {(isKept ? "kept" : "removed")}"));
            Reach(TombstoneRemoved, hasExpired);
        }

        bool WasCompactedLongAgo(int offset) => passes.Any(pass => offset < pass.UpTo && pass.AtMs + keptMs <= nowMs);
    }

    /// <summary>Gives the replicas random offsets, and checks the partition's two watermarks. The low watermark must be
    /// the smallest log start offset in the ISR, and the high watermark the smallest log end offset.</summary>
    private void FindWatermarks()
    {
        BrokerId[] followers = [new(0), new(2), new(3)];
        var (leader, inSync, own) = (PartitionChecks.Me, Dice.SomeOf(followers), Dice.Below(Small));
        var reported = Dice.SomeOf(followers).ToDictionary(broker => broker, _ => (long)Dice.Below(Small));
        Note(() => $"the leader has the offset {own}; followers in sync: {string.Join(',', inSync)}; "
            + $"reported offsets: {string.Join(' ', reported)}");
        var specified = inSync.All(reported.ContainsKey) ? inSync.Select(b => reported[b]).Append(own).Min()
            : -1;

        BrokerSet isr = [leader, .. inSync];
        var known = reported.Select(report => new Follower(report.Key, default, report.Value, 0, 0, 0));
        Report(LowestStartCounts.Same(specified, Retention.LowWatermark(own, leader, isr, reported)));
        Report(LowestEndCounts.Same(specified, HighWatermark.Of(own, leader, isr, [.. known])));
    }

    /// <summary>Sends as fast as a throttle allows, after a pause or after a burst that it couldn't slow.</summary>
    private void SendAtFullSpeed()
    {
        var (rate, pauseMs, burst) = (Dice.AnyOf(1, 700, 100_000), Dice.AnyOf(0, 100, 60_000),
            Dice.AnyOf(0, 0, 5, 1000));
        var (throttle, nowMs, sent) = (default(Throttle).After(burst * rate, canBeSlowed: false, rate, 0),
            (long)pauseMs, 0L);
        for (var left = 1 + Dice.Below(Small); left > 0; left--)
        {
            var bytes = Throttle.Portion(Dice.AnyOf(1, 300, 1 << 20), rate);
            (throttle, sent) = (throttle.After(bytes, canBeSlowed: true, rate, nowMs += throttle.WaitMs(rate, nowMs)),
                sent + bytes);
            Require("REPL-THROTTLE-1", "one transfer takes at most a second", bytes > 0 && bytes <= rate);
        }
        Require("REPL-THROTTLE-1", "a rate of 0 stops everything, and no limit stops nothing",
            throttle.WaitMs(0, nowMs + pauseMs) == int.MaxValue && throttle.WaitMs(Throttle.Unlimited, nowMs) == 0
            && throttle.After(sent, canBeSlowed: true, Throttle.Unlimited, nowMs).WaitMs(rate, nowMs) == 0);
        var dueMs = Math.Max(Math.Min(burst, 11) * 1000, pauseMs - 250) + (sent * 1000.0 / rate);
        Require("REPL-THROTTLE-1",
            "bytes flow at the rate, with at most 250 ms of credit and 11 s of debt for other traffic",
            Math.Abs(nowMs + throttle.WaitMs(rate, nowMs) - Math.Max(nowMs, dueMs)) <= 1.001,
            () => $"{sent} bytes at {rate} a second leave {throttle}, "
                + $"after a burst of {burst} s and a pause of {pauseMs} ms");
    }

    private List<T> Some<T>(Func<T> make) => [.. Enumerable.Range(0, Dice.Below(Small)).Select(_ => make())];
}
