using Reference.Broker.Storage;
using Reference.Hosting;

namespace Reference.Integration.Storage;

public class LogFolderTests : LogOnDisk
{
    private string BootId { get; set; } = "one";

    private LogFolder OpenFolder() => LogFolder.Open(Disk, Clock, _ => Small, BootId, Logged);

    [Fact, Trait("Rule", "LOG-RECOVER-4")]
    public async Task The_clean_shutdown_mark_exists_only_after_a_clean_shutdown()
    {
        var first = OpenFolder();
        Assert.True(first.StoppedCleanly);
        first.Create(new("a-b", 7), Small).Append(Batches.Of(0, 0, 1, "x"));
        await first.CloseAsync();
        Assert.True(Disk.Exists(".kafka_cleanshutdown"));

        var second = OpenFolder();
        Assert.True(second.StoppedCleanly);
        Assert.False(Disk.Exists(".kafka_cleanshutdown"));
        Assert.Equal(1, second.Logs[new("a-b", 7)].EndOffset);
        second.Logs[new("a-b", 7)].Dispose();

        var third = OpenFolder();
        Assert.False(third.StoppedCleanly);
        Assert.True(third.TailKept);
        third.Logs[new("a-b", 7)].Dispose();

        BootId = "two";
        var fourth = OpenFolder();
        Assert.False(fourth.TailKept);
        fourth.Logs[new("a-b", 7)].Dispose();
        var fifth = OpenFolder();
        Assert.False(fifth.TailKept);
        fifth.MarkTailKept();
        fifth.Logs[new("a-b", 7)].Dispose();
        third = OpenFolder();
        Assert.True(third.TailKept);
        await third.CloseAsync();
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-2")]
    public async Task A_clean_shutdown_does_not_hide_an_earlier_power_failure()
    {
        var beforeFailure = OpenFolder();
        beforeFailure.Create(new("t", 0), Small);
        beforeFailure.Abandon();
        BootId = "two";

        await OpenFolder().CloseAsync();

        var later = OpenFolder();
        Assert.False(later.TailKept);
        await later.CloseAsync();
    }

    [Fact]
    public async Task Checkpoint_files_have_Kafkas_format()
    {
        var folder = OpenFolder();
        folder.Create(new("t", 1), Small).Append(Batches.Of(0, 0, 1, "x", "y"));
        folder.Create(new("t", 0), Small);
        folder.NoteHighWatermark(new("t", 1), 1);
        folder.NoteHighWatermark(new("t", 0), 0);
        await folder.CloseAsync();
        Assert.Equal("0\n2\nt 0 0\nt 1 1\n", File.ReadAllText(FullPath("replication-offset-checkpoint")));
        Assert.Equal("0\n2\nt 0 0\nt 1 2\n", File.ReadAllText(FullPath("recovery-point-offset-checkpoint")));
        Assert.Equal("0\n0\n", File.ReadAllText(FullPath("log-start-offset-checkpoint")));

        var again = OpenFolder();
        Assert.Equal(1, again.HighWatermarkOf(new("t", 1)));
        await again.CloseAsync();
    }

    [Fact, Trait("Rule", "LOG-RECOVER-5")]
    public async Task A_late_checkpoint_of_a_deleted_log_does_not_apply_to_a_new_log_with_the_same_name()
    {
        var flushes = new TaskCompletionSource();
        var disk = new FaultyDisk(Disk) { BackgroundFlushesWaitFor = flushes.Task };
        var folder = LogFolder.Open(disk, Clock, _ => Small, BootId, Logged);
        folder.Create(new("t", 0), Small).Append(Batches.Of(0, 0, 1, "committed"));
        folder.NoteHighWatermark(new("t", 0), 1);
        var late = folder.CheckpointHighWatermarksAsync();

        folder.Delete(new("t", 0));
        folder.Create(new("t", 0), Small).Append(Batches.Of(0, 0, 1, "not committed"));
        flushes.SetResult();
        await late;
        folder.Abandon();

        var again = OpenFolder();
        Assert.Equal(0, again.HighWatermarkOf(new("t", 0)));
        await again.CloseAsync();
    }

    [Theory]
    [InlineData("x\n0\n")]
    [InlineData("0\n2\nt 0 0\n")]
    [InlineData("0\n1\nt 0\n")]
    [InlineData("0\n1\nt 0 zero\n")]
    [InlineData("0\n1\nt 0 1")]
    public void The_error_for_a_damaged_checkpoint_names_the_file(string text)
    {
        File.WriteAllText(FullPath("replication-offset-checkpoint"), text);
        var error = Assert.Throws<CorruptFileException>(OpenFolder);
        Assert.Equal(FullPath("replication-offset-checkpoint"), error.File);
    }

    [Fact]
    public async Task The_next_start_removes_what_is_left_of_a_deleted_partition()
    {
        var folder = OpenFolder();
        folder.Create(new("t", 0), Small).Append(Batches.Of(0, 0, 1, "x"));
        folder.Delete(new("t", 0));
        Assert.DoesNotContain(Disk.List(""), name => name.StartsWith("t-0", StringComparison.Ordinal));
        Disk.CreateFolder("t-0.0123456789abcdef0123456789abcdef-delete");
        await folder.CloseAsync();
        var again = OpenFolder();
        Assert.Empty(again.Logs);
        Assert.DoesNotContain(Disk.List(""), name => name.StartsWith("t-0", StringComparison.Ordinal));
        await again.CloseAsync();
    }

    [Fact]
    public void A_broker_refuses_the_log_directory_of_another_broker_or_cluster()
    {
        new MetaProperties(1, "aaa").CheckAndWrite(Disk);
        new MetaProperties(1, "aaa").CheckAndWrite(Disk);
        Assert.Equal(new(1, "aaa"), MetaProperties.Read(Disk));
        Assert.Throws<UserError>(() => new MetaProperties(2, "aaa").CheckAndWrite(Disk));
        Assert.Throws<UserError>(() => new MetaProperties(1, "bbb").CheckAndWrite(Disk));
    }

    [Fact]
    public void A_meta_properties_file_from_Kafka_can_be_read()
    {
        File.WriteAllText(FullPath("meta.properties"),
            "#\n#Mon Nov 23 10:00:00 UTC 2020\ncluster.id=tN7Q-xyz\nversion=0\nbroker.id=3\n");
        Assert.Equal(new(3, "tN7Q-xyz"), MetaProperties.Read(Disk));
    }
}
