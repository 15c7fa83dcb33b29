using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Integration.Storage;

/// <summary>Tests that a broker opens what Kafka 3.9 leaves in a log directory. The files have the names and sizes that
/// it gives them.</summary>
[Trait("Rule", "LOG-DIR-7")]
public sealed class KafkaFolders : LogOnDisk
{
    private const string Uuid = "0123456789abcdef0123456789abcdef";
    private static readonly PartitionId T = new("t", 0);

    [Theory, InlineData(true, ""), InlineData(false, ""), InlineData(true, "0\n")]
    public async Task Empty_files_and_folders_that_were_set_aside_do_no_harm(bool isClean, string checkpoint)
    {
        foreach (var folder in (string[])["t-0", $"u-0.{Uuid}-delete", $"v-0.{Uuid}-stray", $"t-0.{Uuid}-future"])
        {
            PutSegment(0, [], folder);
            Put($"{folder}/leader-epoch-checkpoint", checkpoint);
            Put($"{folder}/partition.metadata", "");
            Put(Segment.PathOf(folder, 0, ".snapshot"), "");
            Put(Segment.PathOf(folder, 0, ".index.swap"), "");
        }
        foreach (var name in (string[])[.. OffsetCheckpoint.All, "cleaner-offset-checkpoint"]) Put(name, checkpoint);
        Put("recovery-point-offset-checkpoint.tmp", "0\n7");
        PutSegment(0, [], "__cluster_metadata-0");
        if (isClean) MarkClean();

        await AssertHas([]);

        Assert.Equal(["__cluster_metadata-0", "t-0", $"v-0.{Uuid}-stray"],
            Directory.GetDirectories(Disk.Root).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Preallocated_segments_and_indexes_are_trimmed(bool isClean)
    {
        PutSegment(0, [.. Records(0, 1), .. new byte[3000]]);
        PutSegment(2, [.. Records(2), .. new byte[30]]);
        PutSegment(3, new byte[3000]);
        foreach (var baseOffset in (int[])[0, 2, 3])
        {
            Put(Segment.PathOf("t-0", baseOffset, ".index"), new byte[baseOffset == 0 ? 0 : 80_000]);
            Put(Segment.PathOf("t-0", baseOffset, ".timeindex"), new byte[120_000]);
        }
        if (isClean) MarkClean();

        await AssertHas([0, 1, 2]);
    }

    [Fact]
    public async Task A_time_index_that_was_not_trimmed_hides_no_timestamp()
    {
        var late = Batches.Of(0, 0, 9000, "late");
        PutSegment(0, [.. late, .. Records(1)]);
        Put(Segment.PathOf("t-0", 0, ".index"), [0, 0, 0, 1, 0, 0, 0, (byte)late.Length]);
        Put(Segment.PathOf("t-0", 0, ".timeindex"), [0, 0, 0, 0, 0, 0, 0x23, 0x28, .. new byte[4 + 120]]);
        Put("t-0/leader-epoch-checkpoint", "0\n1\n0 0\n");
        MarkClean();

        var folder = OpenFolder();

        Assert.Equal(9000, folder.Logs[T].Segments[0].MaxTimestamp);
        await folder.CloseAsync();
    }

    [Fact]
    public void Zeros_in_the_place_of_records_are_not_trimmed()
    {
        PutSegment(0, [.. Records(0), .. new byte[3000]]);
        PutSegment(2, Records(2));
        MarkClean();

        Assert.Throws<CorruptFileException>(() => OpenFolder());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_gaps_of_a_compaction_are_no_loss_even_beyond_the_recovery_point(bool isClean)
    {
        PutSegment(0, Records(1));
        PutSegment(4, []);
        PutSegment(8, Records(9));
        PutSegment(12, Records(12));
        if (isClean) MarkClean();

        await AssertHas([1, 9, 12], Small with { Compacts = true });
    }

    /// <summary>Kafka merges the segments 0 and 2, and keeps the records 1 and 3. Each row is a moment of that.
    /// </summary>
    [Theory]
    [InlineData("0.log 2.log", "0.log.cleaned 0.index.cleaned", false)]
    [InlineData("0.log 2.log", "0.log.swap 0.index.cleaned", false)]
    [InlineData("0.log 2.log", "0.log.swap 0.index.swap 0.timeindex.swap", true)]
    [InlineData("0.log.deleted 2.log", "0.log.swap 0.index.swap 0.txnindex.swap", true)]
    [InlineData("0.log.deleted 2.log.deleted", "0.log.swap 0.index.swap", true)]
    [InlineData("0.log.deleted 2.log.deleted", "0.log 0.index.swap 0.timeindex.swap", true)]
    public async Task An_interrupted_compaction_is_completed_or_undone(string old, string merged, bool isDecided)
    {
        foreach (var name in old.Split(' ')) PutFile(name, name[0] == '0' ? Records(0, 1) : Records(2, 3));
        foreach (var name in merged.Split(' ')) PutFile(name, name.Contains(".log") ? Records(1, 3) : []);
        PutSegment(4, Records(4));

        await AssertHas(isDecided ? [1, 3, 4] : [0, 1, 2, 3, 4], Small with { Compacts = true });

        Assert.DoesNotContain(Disk.List("t-0"), name => Path.GetExtension(name) is ".swap" or ".cleaned" or ".deleted");

        void PutFile(string name, byte[] bytes) => Put(Segment.PathOf("t-0", name[0] - '0', name[1..]), bytes);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task What_Kafka_has_deleted_since_our_last_run_is_no_loss(bool isClean)
    {
        PutSegment(0, Records(0));
        PutSegment(1, Records(1));
        PutSegment(0, [], "u-0");
        Put("cleaner-offset-checkpoint", "0\n1\nt 0 1\n");
        await OpenFolder().CloseAsync();
        Assert.False(Disk.Exists("cleaner-offset-checkpoint"));

        File.SetLastWriteTimeUtc(FullPath("log-ledger"), DateTime.UtcNow.AddHours(-1));
        Put("cleaner-offset-checkpoint", "");
        Disk.DeleteFolder("u-0");
        Disk.Delete(Segment.PathOf("t-0", 0, ".log"));
        Disk.Delete(".kafka_cleanshutdown");
        if (isClean) MarkClean();

        Assert.Equal(isClean, await AssertHas([1]));
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-5")]
    public async Task A_folder_on_which_Kafka_has_run_does_not_count_as_flushed()
    {
        PutSegment(0, Records(0));
        await OpenFolder().CloseAsync();
        Put(FlushMark.Name, "");
        File.SetLastWriteTimeUtc(FullPath("log-ledger"), DateTime.UtcNow.AddHours(-1));
        Put("cleaner-offset-checkpoint", "");
        Disk.Delete(".kafka_cleanshutdown");

        var folder = OpenFolder();

        Assert.False(folder.FlushMark.IsSet);
        await folder.CloseAsync();
    }

    [Fact, Trait("Rule", "LOG-DIR-8")]
    public void One_start_names_every_damaged_file()
    {
        string[] damaged =
        [
            "replication-offset-checkpoint", "log-start-offset-checkpoint", "t-0/leader-epoch-checkpoint",
            "t-1/leader-epoch-checkpoint", Segment.PathOf("t-2", 0, ".log"), Segment.PathOf("t-3", 0, ".log"),
        ];
        foreach (var path in damaged) Put(path, new string('x', 100));
        MarkClean();

        var message = Assert.Throws<CorruptFileException>(() => OpenFolder()).Message;

        Assert.All(damaged, path => Assert.Contains($"{FullPath(path)} is corrupt", message, StringComparison.Ordinal));
        Assert.True(Disk.Exists(".kafka_cleanshutdown"));
    }

    [Fact, Trait("Rule", "LOG-DIR-8")]
    public void One_start_names_everything_that_it_refuses()
    {
        string[] refused =
            ["log-start-offset-checkpoint", "t-0/leader-epoch-checkpoint", "t-1/leader-epoch-checkpoint"];
        foreach (var path in refused) Put(path, "1\n0\n");
        Put("photos-2024/holiday", "");

        var message = Assert.Throws<UserError>(() => OpenFolder()).Message;

        Assert.All([.. refused, "photos-2024"], path => Assert.Contains(FullPath(path), message));
    }

    /// <summary>Checks a first start, and another after a power failure. Returns whether the first has trusted the
    /// unflushed records.</summary>
    private async Task<bool> AssertHas(long[] offsets, LogSettings? settings = null)
    {
        var first = OpenFolder(settings);
        AssertWhole(first);
        first.Abandon();
        var second = OpenFolder(settings, bootId: "two");
        AssertWhole(second);
        await second.CloseAsync();
        return first.TailKept;

        void AssertWhole(LogFolder folder)
        {
            Assert.Equal([T], folder.Logs.Keys);
            Assert.Empty(folder.Lost.Partitions);
            Assert.Equal(Records(offsets), ReadAll(folder.Logs[T], folder.Logs[T].StartOffset));
        }
    }

    private LogFolder OpenFolder(LogSettings? settings = null, string bootId = "one") =>
        LogFolder.Open(Disk, Clock, _ => settings ?? Small, bootId, Logged);

    private static byte[] Records(params long[] offsets) =>
        [.. offsets.SelectMany(offset => Batches.Of(offset, 0, 1000 + offset, $"value {offset}"))];

    private void MarkClean() => Put(".kafka_cleanshutdown", """{"version":0,"brokerEpoch":-1}""");

    private void PutSegment(long baseOffset, byte[] log, string folder = "t-0")
    {
        Put(Segment.PathOf(folder, baseOffset, ".log"), log);
        Put(Segment.PathOf(folder, baseOffset, ".index"), []);
        Put(Segment.PathOf(folder, baseOffset, ".timeindex"), []);
    }

    private void Put(string path, string text) => Put(path, System.Text.Encoding.UTF8.GetBytes(text));

    private void Put(string path, byte[] bytes)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FullPath(path))!);
        File.WriteAllBytes(FullPath(path), bytes);
    }
}
