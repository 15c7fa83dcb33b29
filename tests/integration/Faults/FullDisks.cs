using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Faults;

/// <summary>Tests that a full or read-only disk affects only its own partitions, and that they recover
/// afterwards.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class FullDisks
{
    private static readonly byte[] Value = new byte[100_000];

    [SmallDiskTheory, InlineData(true), InlineData(false), Trait("Rule", "LIMIT-DISK-11")]
    public async Task A_node_starts_on_a_full_disk_and_takes_records_again_once_there_is_room(bool deletesTopic)
    {
        using var disk = new SmallDisk(megabytes: 32);
        using var folder = new TemporaryFolder();
        var (port, quorum) = (Ports.Free(), Ports.Free());
        string[] lines =
        [
            "process.roles=broker,controller", "node.id=1", $"controller.quorum.voters=1@127.0.0.1:{quorum}",
            "controller.listener.names=CONTROLLER", $"log.dirs={disk.Path}/data",
            $"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{quorum}",
        ];
        File.WriteAllLines(folder.At("node"), lines);
        await Run($"kafka-storage format -t MkU3OEVBNTcwNTJENDM2Qg -c {folder.At("node")}");
        using var client = ClusterProbe.Client($"127.0.0.1:{port}");
        long acknowledged;
        await using (var first = ServerProcess.Start("broker", folder, lines))
        {
            await first.WaitForBrokerAsync(port);
            await OneBroker.CreateTopicAsync(client, "big");
            await OneBroker.CreateTopicAsync(client, "small");
            acknowledged = await Fill(client, "big");
            Assert.Equal(5, await first.WaitForExitAsync());
        }

        await using var node = ServerProcess.Start("broker", folder, lines);

        await node.WaitForOutputAsync("is full, so its partitions take no records");
        await Operator.Until(async () => await ProduceAt(port, "small") == ErrorCode.KafkaStorageError);
        Assert.True(await EndOf(port, "big") >= acknowledged);
        await Run(deletesTopic
            ? $"kafka-topics --delete --topic big --bootstrap-server 127.0.0.1:{port}"
            : $"kafka-configs --alter --topic big --add-config retention.ms=1 --bootstrap-server 127.0.0.1:{port}");
        await Operator.Until(async () => await ProduceAt(port, "small") == ErrorCode.None);
    }

    [SmallDiskTheory, InlineData(0), InlineData(65534), Trait("Rule", "LIMIT-DISK-11")]
    public void The_reserved_blocks_of_ext4_count_as_free_if_the_broker_can_write_them(int reservedFor)
    {
        using var folder = new TemporaryFolder();
        using var disk = new SmallDisk(megabytes: 128, folder.At("image"), reservedFor);
        var files = Reference.Hosting.FileDisk.At(disk.Path);
        disk.Fill((int)(new DriveInfo(disk.Path).AvailableFreeSpace >> 20) - 1);

        var isFull = new Broker.Storage.DiskReserve(files).IsFull;

        var failure = Record.Exception(() => File.WriteAllBytes($"{disk.Path}/more", new byte[40 << 20]));
        Assert.Equal(failure is not null, isFull);
        Assert.True(new Broker.Storage.DiskReserve(files).IsFull);
    }

    [SmallDiskFact, Trait("Rule", "LIMIT-DISK-12")]
    public async Task A_broker_serves_its_other_log_folder_while_one_is_full()
    {
        using var disk = new SmallDisk(megabytes: 32);
        await using var all = await WithTwoFolders(disk);
        using var client = all.Client();
        disk.Fill(16);

        var acknowledged = await Fill(client, "on-small");

        await all.Broker.WaitForOutputAsync("is full, so its partitions take no records");
        await Operator.Until(async () => await ProduceAt(all.Port, "on-large") == ErrorCode.None);
        Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAt(all.Port, "on-small"));
        Assert.True(await EndOf(all.Port, "on-small") > acknowledged);
        disk.Free();
        await Operator.Until(async () => await ProduceAt(all.Port, "on-small") == ErrorCode.None);
    }

    [SmallDiskFact, Trait("Rule", "LIMIT-DISK-12")]
    public async Task A_broker_starts_without_a_read_only_log_folder_and_takes_it_back_later()
    {
        using var disk = new SmallDisk(megabytes: 32);
        await using var all = await WithTwoFolders(disk);
        await all.Broker.KillAsync();
        disk.MakeReadOnly();

        await all.StartBrokerAsync();

        await Operator.Until(async () => await ProduceAt(all.Port, "on-large") == ErrorCode.None);
        Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAt(all.Port, "on-small"));
        using (var broker = await Connect(all.Port))
        {
            var dirs = (await broker.Send(Apis.DescribeLogDirs, new DescribeLogDirsRequest())).Dirs;
            Assert.Equal([$"{disk.Path}/data"],
                dirs.Where(dir => dir.Error == ErrorCode.KafkaStorageError).Select(dir => dir.Path));
            FetchRequest fetch = new() { Topics = [new() { Name = "on-small", Partitions = [new()] }] };
            using var old = await broker.Send(Apis.Fetch, fetch, 5);
            using var later = await broker.Send(Apis.Fetch, fetch, 6);
            Assert.Equal(ErrorCode.NotLeaderOrFollower, old.Topics[0].Partitions[0].Error);
            Assert.Equal(ErrorCode.KafkaStorageError, later.Topics[0].Partitions[0].Error);
        }

        await all.Broker.KillAsync();
        disk.MakeWritable();
        await all.StartBrokerAsync();

        await Operator.Until(async () => await ProduceAt(all.Port, "on-small") == ErrorCode.None);
        Assert.Equal(2, await EndOf(all.Port, "on-small"));
    }

    [SmallDiskFact, Trait("Rule", "LIMIT-DISK-11")]
    public async Task A_follower_on_a_full_disk_stays_out_of_the_ISR_until_its_own_retention_has_made_room()
    {
        using var disk = new SmallDisk(megabytes: 32);
        await using var all = await OneBroker.StartAsync("log.retention.check.interval.ms=100");
        var port = Ports.Free();
        var lines = ServerProcess.BrokerConfig(2, $"{disk.Path}/data", port, all.EnsembleAddress)
            .Append("replica.high.watermark.checkpoint.interval.ms=10").ToList();
        var tool = $"--topic t --bootstrap-server 127.0.0.1:{all.Port}";
        await using (var first = ServerProcess.Start("broker", all.Folder, lines))
        {
            await first.WaitForBrokerAsync(port);
            await Run($"kafka-topics --create --replica-assignment 1:2 --config segment.bytes=1048576 {tool}");
            while (await EndOf(all.Port, "t") < 400) await ProduceAt(all.Port, "t");
            Assert.Equal(5, await first.WaitForExitAsync());
        }

        await using var follower = ServerProcess.Start("broker", all.Folder, lines);

        await follower.WaitForOutputAsync("is full, so its partitions take no records");
        Assert.Equal(ErrorCode.None, await ProduceAt(all.Port, "t"));
        await Operator.Until(async () => await IsrOf(all.Port) is [1]);
        await Run($"kafka-configs --alter --add-config retention.bytes=1000000 {tool}");
        await follower.WaitForOutputAsync("has room again");
        await Operator.Until(async () => (await IsrOf(all.Port)).Length == 2);
    }

    [SmallDiskFact, Trait("Rule", "CTRL-DISK-4")]
    public async Task A_leader_on_a_full_disk_gives_up_leadership_once_a_follower_has_free_space()
    {
        using SmallDisk one = new(megabytes: 32), two = new(megabytes: 32);
        await using var all = await OneBroker.StartEnsembleAsync([]);
        one.Fill(27);
        two.Fill(27);
        int[] ports = [Ports.Free(), Ports.Free()];
        await using ServerProcess first = Start(1, one), second = Start(2, two);
        await first.WaitForBrokerAsync(ports[0]);
        await second.WaitForBrokerAsync(ports[1]);
        await Run($"kafka-topics --create --topic t --replica-assignment 1:2 --bootstrap-server 127.0.0.1:{ports[0]}");
        await Operator.Until(async () => (await IsrOf(ports[0])).Length == 1);
        var follower = 3 - (await IsrOf(ports[0]))[0];

        (follower == 1 ? one : two).Free();

        await Operator.Until(async () => await ProduceAt(ports[follower - 1], "t") == ErrorCode.None);

        ServerProcess Start(int id, SmallDisk disk) => ServerProcess.Start(["broker", "--check-invariants"], all.Folder,
            ServerProcess.BrokerConfig(id, Directory.CreateDirectory($"{disk.Path}/data").FullName, ports[id - 1],
                all.EnsembleAddress));
    }

    /// <summary>Starts a broker with one topic in each of its folders, and one record in each topic.</summary>
    private static async Task<OneBroker> WithTwoFolders(SmallDisk disk)
    {
        var all = await OneBroker.StartEnsembleAsync([]);
        all.LogDir = $"{disk.Path}/data,{all.LogDir}";
        await all.StartBrokerAsync();
        using var client = all.Client();
        foreach (var topic in (string[])["on-small", "on-large"])
        {
            await OneBroker.CreateTopicAsync(client, topic);
            await Operator.Until(async () => await ProduceAt(all.Port, topic) == ErrorCode.None);
        }
        Assert.True(Directory.Exists($"{disk.Path}/data/on-small-0"));
        return all;
    }

    /// <summary>Produces until that fails, and returns how many records were acknowledged.</summary>
    private static async Task<long> Fill(ClusterClient client, string topic)
    {
        using var producer = new Producer(client, new() { DeliveryTimeoutMs = 2000, RequestTimeoutMs = 1000 });
        var count = 0;
        while ((await producer.SendAsync(topic, null, Value)).Error == ErrorCode.None) count++;
        return count;
    }

    private static async Task<ErrorCode> ProduceAt(int port, string topic)
    {
        using var broker = await Connect(port);
        var batch = Storage.Batches.Of(0, 0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), new string('x', 100_000));
        var response = await broker.Send(Apis.Produce, new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 60_000,
            Topics = [new() { Name = topic, Partitions = [new() { Records = new(batch) }] }],
        });
        return response.Topics[0].Partitions[0].Error;
    }

    private static async Task<long> EndOf(int port, string topic)
    {
        using var broker = await Connect(port);
        var response = await broker.Send(Apis.ListOffsets,
            new ListOffsetsRequest { Topics = [new() { Name = topic, Partitions = [new() { Timestamp = -1 }] }] });
        return response.Topics[0].Partitions[0].Offset;
    }

    private static async Task<int[]> IsrOf(int port) =>
        (await ClusterProbe.Metadata($"127.0.0.1:{port}", ["t"], default))?.Topics[0].Partitions is [var first]
            ? first.Isr
            : [];

    private static Task<KafkaConnection> Connect(int port) =>
        KafkaConnection.ConnectAsync(Reference.Hosting.TcpNetwork.Instance, "127.0.0.1", port, "test", default);

    private static async Task Run(string command) =>
        Operator.AssertSuccess(await Installed.Run(ClusterProcess.OwnProgram, "", command.Split(' ')));
}
