using System.Buffers.Binary;
using System.IO.Hashing;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Integration.Storage;

/// <summary>Tests that a broker harms nothing that users, Kafka or a later release have put into its folder.</summary>
public sealed class OtherPeoplesFiles : LogOnDisk
{
    private const string FirstLog = "t-0/00000000000000000000.log";
    private static readonly PartitionId T = new("t", 0);

    private LogFolder OpenFolder(IDisk? disk = null) => LogFolder.Open(disk ?? Disk, Clock, _ => Small, "one", Logged);

    private void Put(string path, string text = "mine") => Put(path, System.Text.Encoding.UTF8.GetBytes(text));

    private void Put(string path, byte[] bytes)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FullPath(path))!);
        File.WriteAllBytes(FullPath(path), bytes);
    }

    private async Task WriteLogAsync()
    {
        var folder = OpenFolder();
        var log = folder.Create(T, Small);
        log.Epochs.Assign(0, 0);
        log.Append(OneBatch);
        await folder.CloseAsync();
    }

    private static byte[] OneBatch => Batches.Of(0, 0, 1, "a value");

    private string AssertRefusedUntouched()
    {
        var before = Everything();
        var error = Assert.Throws<UserError>(() => OpenFolder());
        Assert.Equal(before, Everything());
        return error.Message;

        string[] Everything() =>
        [
            .. Directory.GetFileSystemEntries(Disk.Root, "*", SearchOption.AllDirectories).Order()
                .Select(path => File.Exists(path) ? $"{path} {Convert.ToHexString(File.ReadAllBytes(path))}" : path),
        ];
    }

    [Theory, Trait("Rule", "LOG-DIR-3")]
    [InlineData("photos-to-delete")]
    [InlineData("t-0.old-delete")]
    [InlineData("photos.0123456789abcdef0123456789abcdef-delete")]
    [InlineData("photos-2024")]
    [InlineData("version-2")]
    public void A_folder_that_only_looks_like_a_brokers_stops_the_start(string name)
    {
        Put($"{name}/holiday.tmp");
        Assert.Contains(FullPath(name), AssertRefusedUntouched(), StringComparison.Ordinal);
    }

    [Theory, Trait("Rule", "LOG-DIR-3")]
    [InlineData("backup/t-0/00000000000000000000.log")]
    [InlineData("t-00/00000000000000000000.log")]
    [InlineData("copy of t-0/00000000000000000000.log")]
    [InlineData("lost+found/17")]
    [InlineData("notes-1")]
    [InlineData("notes-to-delete")]
    [InlineData("t-0/notes.tmp")]
    [InlineData("t-0/mail.deleted")]
    [InlineData("t-0/table.cleaned")]
    [InlineData("t-0/index")]
    [InlineData("t-0/book.index")]
    [InlineData("t-0/2024.log")]
    [InlineData("t-0/00000000000000000000.log.bak")]
    [InlineData("u-0.0123456789abcdef0123456789abcdef-delete/notes")]
    public async Task Other_files_survive_a_start_and_the_deletion_of_a_partition(string path)
    {
        await WriteLogAsync();
        Put(path);

        var folder = OpenFolder();
        Assert.Equal([T], folder.Logs.Keys);
        Assert.Equal((1, 0), (folder.Logs[T].EndOffset, folder.Lost.Partitions.Length));
        Assert.Equal("mine", File.ReadAllText(FullPath(path)));
        folder.Delete(T);
        await folder.CloseAsync();
        await OpenFolder().CloseAsync();

        var kept = Directory.GetFiles(Disk.Root, Path.GetFileName(path), SearchOption.AllDirectories);
        Assert.Equal("mine", File.ReadAllText(Assert.Single(kept)));
    }

    [Fact, Trait("Rule", "LOG-DIR-4")]
    public async Task Topics_that_differ_only_in_case_never_share_a_folder()
    {
        var disk = new CaseFoldingDisk(Disk);
        var folder = OpenFolder(disk);
        folder.Create(new("Orders", 0), Small).Append(Batches.Of(0, 0, 1, "kept"));

        var error = Assert.Throws<UserError>(() => folder.Create(new("orders", 0), Small));
        folder.Delete(new("orders", 0));
        await folder.CloseAsync();

        Assert.Contains("ignores case, so orders-0 would share its folder with Orders-0", error.Message,
            StringComparison.Ordinal);
        folder = OpenFolder(disk);
        Assert.Equal(Batches.Of(0, 0, 1, "kept"), ReadAll(Assert.Single(folder.Logs).Value, 0));
        folder.Abandon();
    }

    [Theory, Trait("Rule", "LOG-DIR-4"), InlineData("t-0"), InlineData("t-0/holiday.tmp")]
    public void A_new_log_is_refused_if_foreign_files_occupy_its_folder(string path)
    {
        var folder = OpenFolder();
        Put(path);
        Assert.Contains(FullPath("t-0"), Assert.Throws<UserError>(() => folder.Create(T, Small)).Message,
            StringComparison.Ordinal);
        Assert.Equal("mine", File.ReadAllText(FullPath(path)));
        folder.Abandon();
    }

    [Fact, Trait("Rule", "LOG-DIR-5")]
    public async Task A_damaged_result_of_Kafkas_compaction_is_refused()
    {
        await WriteLogAsync();
        Put(Segment.PathOf("t-0", 0, ".log.swap"), new byte[34]);
        Assert.Contains("in the middle of a compaction", AssertRefusedUntouched(), StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "LOG-DIR-5")]
    public void Messages_of_an_old_format_are_not_cut_off_as_a_torn_tail()
    {
        var message = new byte[40];
        (message[11], message[16]) = (28, 1);
        BinaryPrimitives.WriteUInt32BigEndian(message.AsSpan(12), Crc32.HashToUInt32(message.AsSpan(16)));
        Put(FirstLog, message);
        Assert.Contains("messages of format 1", AssertRefusedUntouched(), StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "LOG-DIR-5")]
    public async Task A_log_of_Kafkas_opens()
    {
        Put(FirstLog, OneBatch);
        Put("t-0/partition.metadata", "version: 0\n");
        Put("t-0/00000000000000000000.txnindex", "");
        var folder = OpenFolder();
        Assert.Equal(OneBatch, ReadAll(folder.Logs[T], 0));
        folder.Delete(T);
        await folder.CloseAsync();
        Assert.Empty(Directory.GetDirectories(Disk.Root));
    }

    [Theory, Trait("Rule", "LOG-DIR-6")]
    [InlineData("log-ledger", "version=1\nanything")]
    [InlineData("replication-offset-checkpoint", "1\n0\n")]
    [InlineData("recovery-point-offset-checkpoint", "2\nanything")]
    [InlineData("log-start-offset-checkpoint", "10\n")]
    [InlineData("t-0/leader-epoch-checkpoint", "1\n0\n")]
    public async Task A_newer_format_is_refused_by_name(string path, string text)
    {
        await WriteLogAsync();
        Put("s-0.0123456789abcdef0123456789abcdef-delete/00000000000000000000.log");
        Put(path, text);
        var file = System.Text.RegularExpressions.Regex.Escape(FullPath(path));
        Assert.Matches($"^{file} has format version \\d+, which is newer", AssertRefusedUntouched());
    }

    [Fact]
    public void A_garbled_ledger_that_begins_with_a_number_counts_as_corrupt_and_not_as_a_newer_format()
    {
        Put(LogLedger.Name, "1\nrubbish");

        Assert.False(LogLedger.IsIntact(Disk));
    }

    [Theory, Trait("Rule", "LOG-DIR-6"), InlineData(1), InlineData(2)]
    public void A_newer_meta_properties_is_refused_as_newer(int version)
    {
        Put("meta.properties", $"version={version}\nnode.id=1\n");
        Assert.Contains("newer", Assert.Throws<UserError>(() => MetaProperties.Read(Disk)).Message,
            StringComparison.Ordinal);
    }
}
