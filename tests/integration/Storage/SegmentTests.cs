using System.Diagnostics;
using Reference.Broker.Storage;
using Reference.Integration.ZooKeeper.OtherClients;

namespace Reference.Integration.Storage;

/// <summary>Tests what appends do to the files of a segment.</summary>
public sealed class SegmentTests : LogOnDisk
{
    private const int Megabyte = 1 << 20;

    [Fact]
    public void Batches_get_the_same_indexes_whether_they_come_together_or_alone_or_are_recovered()
    {
        var settings = new LogSettings { IndexIntervalBytes = 0 };
        byte[][] batches = [.. Enumerable.Range(0, 1500).Select(i => Batches.Of(i, 0, 1000 + i - i % 3, "x"))];
        using var alone = Open(settings, folder: "alone-0");
        foreach (var batch in batches) alone.Append(batch);

        using (var together = Open(settings, folder: "together-0"))
        {
            foreach (var some in batches.Chunk(1100)) together.Append([.. some.SelectMany(batch => batch)]);
            Assert.Equal(IndexesIn("alone-0"), IndexesIn("together-0"));
        }
        using var recovered = Open(settings, stoppedCleanly: false, folder: "together-0");

        Assert.Equal(IndexesIn("alone-0"), IndexesIn("together-0"));
        Assert.Equal([1499 * 8, 500 * 12], IndexesIn("alone-0").Select(index => index.Length));
    }

    [Fact]
    public void An_index_forgets_its_last_entry_when_the_log_is_truncated()
    {
        using var log = Open(new() { IndexIntervalBytes = 0 });
        for (var i = 0; i < 3; i++) log.Append(Batches.Of(i, 0, 1000 * (i + 1), "x"));

        log.TruncateTo(2);
        log.Append(Batches.Of(2, 0, 2500, "x"));

        Assert.Equal(2 * 12, IndexesIn("t-0")[1].Length);
    }

    [Clients.InstalledTheory(Clients.Installed.Linux)]
    [Trait("Rule", "LOG-ROLL-3"), InlineData(1000, 2), InlineData(19, 1), Trait("Tier", "Full")]
    public void A_large_segment_reserves_space_until_it_is_closed(int segmentMegabytes, int spareMegabytes)
    {
        using var log = Open(new() { SegmentBytes = segmentMegabytes * Megabyte });
        var value = new string('x', Megabyte - 1000);
        for (var i = 0; i < 15; i++) log.Append(Batches.Of(i, 0, 0, value));
        Assert.InRange(Spare(), 0, Megabyte / 2);

        for (var i = 15; i < 18; i++) log.Append(Batches.Of(i, 0, 0, value));
        Assert.Equal(spareMegabytes, Spare() / Megabyte);

        log.Seal();
        Assert.InRange(Spare(), 0, Megabyte / 2);

        long Spare()
        {
            var path = FullPath(Segment.PathOf("t-0", 0, ".log"));
            Assert.Equal(log.Size, new FileInfo(path).Length);
            using var du = Process.Start(new ProcessStartInfo("du", ["-k", path]) { RedirectStandardOutput = true })!;
            return 1024 * long.Parse(du.StandardOutput.ReadToEnd().Split('\t')[0]) - log.Size;
        }
    }

    private byte[][] IndexesIn(string folder) =>
        [.. Directory.GetFiles(FullPath(folder), "*index").Order().Select(File.ReadAllBytes)];
}
