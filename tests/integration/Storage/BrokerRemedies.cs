using System.Text;
using Reference.Broker.Storage;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Configuration;
using Reference.Integration.Ensemble;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Blob = Reference.Coordination.Blob;

namespace Reference.Integration.Storage;

/// <summary>Each test causes a fault, does what the broker's message says, and reads the records again.</summary>
public sealed class BrokerRemedies : ConfiguredCluster
{
    private const string Segment = "1/t-0/00000000000000000000.log";

    private readonly Warnings _warnings = new();
    private byte[] _records = [];

    [Fact]
    public async Task Damaged_checkpoints_can_be_deleted()
    {
        await FillAndStop();
        string[] files =
            [.. OffsetCheckpoint.All.Append("t-0/leader-epoch-checkpoint").Select(n => Path.Join(Folder.At("1"), n))];
        var epochs = File.ReadAllText(files[^1]);
        foreach (var file in files) File.WriteAllText(file, "damaged");

        var message = await Refusal<CorruptFileException>("Delete the file");
        foreach (var file in files.Where(message.Contains)) File.Delete(file);

        await AssertServed();
        Assert.StartsWith(epochs[4..], File.ReadAllText(files[^1])[4..], StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_damaged_partition_is_copied_again_once_its_folder_is_gone(bool inCompactionOfKafka)
    {
        await FillAndStop(replicas: [1, 2]);
        if (inCompactionOfKafka) File.WriteAllBytes(Folder.At($"{Segment}.swap"), _records[..^1]);
        else Damage(Folder.At(Segment));

        const string Advice = "the folder of this partition";
        await (inCompactionOfKafka ? Refusal<UserError>(Advice) : Refusal<CorruptFileException>(Advice));
        Directory.Move(Folder.At("1/t-0"), Folder.At("aside"));

        await Start(2);
        var broker = await Start(1);
        await Until(async () => (await Describe(broker, "t")).Partitions is [{ LeaderId: 2, Isr.Length: 2 }]);
        await Stop(2);
        await UntilLeader(broker, "t", 1);
        await Until(async () => (await Fetch(broker, "t")).Batches.SequenceEqual(_records));
    }

    [Fact]
    public async Task The_only_replica_of_a_damaged_partition_can_be_cut_at_the_damage()
    {
        await FillAndStop();
        Damage(Folder.At(Segment));
        var message = await Refusal<CorruptFileException>("cut the file");

        var offset = int.Parse(message.Split("corrupt at offset ")[1].Split(':')[0]);
        _records = _records[..offset];
        // A refused start leaves the file open until the process ends, which Windows notices.
        using (var file = File.Open(Folder.At(Segment), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            file.SetLength(offset);

        Assert.NotEmpty(_records);
        await AssertServedAndWritable();
    }

    [Fact, Trait("Rule", "LOG-ID-1")]
    public async Task A_damaged_topic_id_is_repaired_and_costs_no_records()
    {
        await FillAndStop();
        var path = Folder.At("1/t-0/partition.metadata");
        var text = File.ReadAllText(path);
        File.WriteAllText(path, $"{text[..^5]}{(text[^5] == 'C' ? 'A' : 'C')}{text[^4..]}");

        await AssertServed();

        await UntilWarned("partition.metadata");
        Assert.Equal(text, File.ReadAllText(path));
    }

    [Fact]
    public async Task A_lost_partition_can_be_restored()
    {
        await FillAndStop();
        Directory.Move(Folder.At("1/t-0"), Folder.At("backup"));
        await Start(1);
        await UntilWarned("copy the folder t-0 back");

        await Stop(1);
        CopyFiles(Folder.At("backup"), Folder.At("1/t-0"));

        await AssertServedAndWritable();
    }

    [Fact]
    public async Task What_does_not_belong_into_the_log_folders_can_be_moved_out()
    {
        await FillAndStop();
        var both = $"log.dirs={Folder.At("1")},{Folder.At("second")}";
        Directory.CreateDirectory(Folder.At("1/photos-2024/holiday"));
        await Refusal<UserError>("Move it out of log.dirs");
        Directory.Move(Folder.At("1/photos-2024"), Folder.At("photos"));

        CopyFiles(Folder.At("1/t-0"), Folder.At("second/t-0"));
        await Refusal<UserError>("move the other out of log.dirs", both);
        Directory.Move(Folder.At("second/t-0"), Folder.At("aside"));

        await AssertServed(both);
    }

    [Fact]
    public async Task A_folder_is_used_with_the_id_and_the_file_that_belong_to_it()
    {
        await FillAndStop();
        var meta = File.ReadAllText(Folder.At("1/meta.properties"));
        File.WriteAllText(Folder.At("1/meta.properties"), "damaged");
        await Refusal<UserError>("restore the file");
        File.WriteAllText(Folder.At("1/meta.properties"), meta);
        await Refusal<UserError>("set broker.id=1", "broker.id=7");

        Directory.CreateDirectory(Folder.At("other"));
        File.WriteAllText(Folder.At("other/meta.properties"), meta.Replace("broker.id=1", "broker.id=2"));
        await Refusal<UserError>("Remove the other broker's folder", $"log.dirs={Folder.At("1")},{Folder.At("other")}");

        await AssertServed();
    }

    [Fact]
    public async Task A_broker_whose_ensemble_is_lost_starts_with_an_empty_folder()
    {
        await FillAndStop();
        var empty = $"zookeeper.connect=127.0.0.1:{EnsemblePort}/empty";
        await Refusal<UserError>("start the broker with an empty log.dirs", empty);

        await Create(await Start(1, empty, $"log.dirs={Folder.At("new")}"), "t", [1]);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Settings_that_are_written_in_the_form_of_the_message_apply()
    {
        await FillAndStop();
        await using var ensemble = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        await ensemble.Client.SetDataAsync("/config/topics/t", Utf8("damaged"));
        var broker = await AssertServed();
        var form = (await UntilWarned("Write the znode in this form: ")).Split("in this form: ")[1];

        await ensemble.Client.SetDataAsync("/config/topics/t",
            Utf8(form.Replace("name", "max.message.bytes").Replace("value", "10")));

        await Until(async () => (await Produce(broker, "t", Batch)).Error == ErrorCode.MessageTooLarge);
    }

    [Fact]
    public async Task A_restart_brings_back_a_missing_folder_of_znodes()
    {
        var broker = await Start(1);
        await using var ensemble = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        await ensemble.Client.DeleteAsync("/config/topics");
        var refused = await TryCreate(broker, new() { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });
        Assert.Contains("or restart the broker", refused.ErrorMessage);

        await Stop(1);

        await Create(await Start(1), "t", [1]);
    }

    [Fact]
    public async Task A_damaged_secret_of_the_brokers_can_be_deleted()
    {
        const string Secret = "/config/brokers.secret";
        string[] guarding =
            ["authorizer.class.name=kafka.security.authorizer.AclAuthorizer", "super.users=User:ANONYMOUS"];
        await FillAndStop();
        await using var ensemble = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        await ensemble.Client.CreateAsync(Secret, Utf8("damaged"));
        await Refusal<UserError>($"{Secret} is damaged. Delete it", guarding);

        await ensemble.Client.DeleteAsync(Secret);

        await AssertServed(guarding);
    }

    private byte[] Batch => Batches.Of(0, 0, Clock.WallMs, "a value");

    private async Task FillAndStop(int[]? replicas = null)
    {
        (Loggers, replicas) = (_warnings, replicas ?? [1]);
        var broker = await Start(1);
        if (replicas.Length > 1) await Start(2);
        await Create(broker, "t", replicas);
        for (var count = 0; count < 3; count++)
            await Until(async () => (await Produce(broker, "t", Batch)).Error == ErrorCode.None);
        _records = (await Fetch(broker, "t")).Batches;
        foreach (var id in replicas) await Stop(id);
    }

    private async Task<string> Refusal<TError>(string advice, params string[] lines) where TError : Exception
    {
        var message = (await Assert.ThrowsAsync<TError>(() => Register(1, lines))).Message;
        await Stop(1);
        Assert.Contains(advice, message, StringComparison.Ordinal);
        return message;
    }

    private async Task<KafkaConnection> AssertServed(params string[] lines)
    {
        var broker = await Start(1, lines);
        await Until(async () => (await Fetch(broker, "t")).Batches.SequenceEqual(_records));
        return broker;
    }

    private async Task AssertServedAndWritable() =>
        Assert.Equal(ErrorCode.None, (await Produce(await AssertServed(), "t", Batch)).Error);

    private async Task<string> UntilWarned(string text)
    {
        await Until(() => Task.FromResult(_warnings.Any(line => line.Contains(text, StringComparison.Ordinal))));
        return _warnings.First(line => line.Contains(text, StringComparison.Ordinal));
    }

    private static void Damage(string file)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 2 + 30] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    private static void CopyFiles(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from)) File.Copy(file, Path.Combine(to, Path.GetFileName(file)), true);
    }

    private static Blob Utf8(string text) => Blob.Wrap(Encoding.UTF8.GetBytes(text));
}
