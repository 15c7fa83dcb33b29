using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Wire.Batches;

namespace Reference.Integration.Storage;

/// <summary>Tests what a topic's settings do to its batches and its files.</summary>
public sealed class TopicSettingEffects : LogOnDisk
{
    private const long NowMs = 1_700_000_000_000;

    private static LogSettings Topic(params string[] settings) => LogSettings.Of(TopicSettings.Of(
        new() { BrokerId = 1, Listener = default, Advertised = default, LogDir = "", ZooKeeperConnect = "" },
        settings.Select(line => line.Split('=')).ToImmutableSortedDictionary(pair => pair[0], pair => pair[1])));

    private long[] SizesOf(string pattern) =>
        [.. Directory.GetFiles(FullPath("t-0"), pattern).Order().Select(path => new FileInfo(path).Length)];

    [Fact, Trait("Rule", "LOG-ROLL-1"), Trait("Setting", "segment.jitter.ms")]
    public void Jitter_gives_each_segment_its_own_age()
    {
        using var log = Open(Topic("segment.ms=20", "segment.jitter.ms=10"));
        for (var i = 0; i < 420; i++) log.Append(Batches.Of(i, 0, NowMs + i, "x"));
        long[] batches = [.. SizesOf("*.log").SkipLast(1).Select(size => size / Batches.Of(0, 0, 0, "x").Length)];
        Assert.All(batches, count => Assert.InRange(count, 11, 21));
        Assert.NotEqual(batches.Min(), batches.Max());
    }

    [Theory, Trait("Rule", "LOG-ROLL-1"), Trait("Setting", "segment.index.bytes"), InlineData(0), InlineData(1)]
    public void A_full_index_ends_its_segment(int msPerBatch)
    {
        using var log = Open(Topic("segment.index.bytes=48", "index.interval.bytes=0"));
        for (var i = 0; i < 20; i++) log.Append(Batches.Of(i, 0, NowMs + i * msPerBatch, "x"));
        Assert.InRange(log.SegmentCount, 3, 5);
        Assert.InRange(SizesOf("*index").Max(), 36, 48);
    }

    [Theory, Trait("Rule", "LOG-ROLL-2"), Trait("Setting", "preallocate"), InlineData(true), InlineData(false)]
    public async Task A_preallocated_file_is_cut_to_its_batches(bool stopsCleanly)
    {
        var topic = Topic("preallocate=true", "segment.bytes=1000");
        var folder = LogFolder.Open(Disk, Clock, _ => topic, "one", Logged);
        var log = folder.Create(new("t", 0), topic);
        Assert.Equal([1000], SizesOf("*.log"));
        byte[][] batches = [.. Enumerable.Range(0, 20).Select(i => Batches.Of(i, 0, NowMs + i, "x"))];
        foreach (var batch in batches) log.Append(batch);
        log.TruncateTo(19);
        log.Append(batches[19]);
        log.UpdateLedger();
        Assert.Equal([14 * batches[0].Length, 1000], SizesOf("*.log"));
        Assert.Empty(log.IdempotentBatches());      // This reads each segment to its end.
        if (stopsCleanly) await folder.CloseAsync();
        else folder.Abandon();

        folder = LogFolder.Open(Disk, Clock, _ => topic, "one", Logged);
        Assert.Empty(folder.Lost.Partitions);
        Assert.Equal(batches.SelectMany(batch => batch), ReadAll(folder.Logs[new("t", 0)], 0));
        Assert.DoesNotContain(Logged, line => line.Contains("torn", StringComparison.Ordinal));
        folder.Abandon();
    }

    [Theory, Trait("Rule", "LOG-ROLL-2"), InlineData("one", 1), InlineData("two", 0)]
    public void Only_a_power_failure_explains_a_hole_in_a_preallocated_file(string bootId, int lost)
    {
        var topic = Topic("preallocate=true", "segment.bytes=1000");
        var folder = LogFolder.Open(Disk, Clock, _ => topic, "one", Logged);
        var log = folder.Create(new("t", 0), topic);
        for (var i = 0; i < 3; i++) log.Append(Batches.Of(i, 0, NowMs, "x"));
        log.UpdateLedger();
        folder.Abandon();
        var size = Batches.Of(0, 0, NowMs, "x").Length;
        using (var file = Disk.Open(Segment.PathOf("t-0", 0, ".log"), create: false)) file.Write(size, new byte[size]);

        folder = LogFolder.Open(Disk, Clock, _ => topic, bootId, Logged);
        Assert.Equal((1, lost), (folder.Logs[new("t", 0)].EndOffset, folder.Lost.Partitions.Length));
        folder.Abandon();
    }

    [Theory, Trait("Rule", "LOG-BATCH-2")]
    [Trait("Setting", "message.timestamp.before.max.ms"), Trait("Setting", "message.timestamp.after.max.ms")]
    [InlineData("before", -100, -101, 1000)]
    [InlineData("after", 100, 101, -1000)]
    public void Timestamps_in_the_past_and_in_the_future_have_separate_limits(
        string side, int last, int tooFar, int otherSide)
    {
        var topic = Topic($"message.timestamp.{side}.max.ms=100", "message.timestamp.difference.max.ms=1000");
        Assert.Equal((BatchFault.None, BatchFault.None), (Check(last).Fault, Check(otherSide).Fault));
        Assert.Equal(BatchFault.InvalidTimestamp, Check(2 * otherSide).Fault);
        Assert.Contains($"message.timestamp.{side}.max.ms", Check(tooFar).Why, StringComparison.Ordinal);

        BatchVerdict Check(int ms) => BatchCheck.Validate(Batches.Of(0, -1, NowMs + ms, "x"), topic, NowMs);
    }
}
