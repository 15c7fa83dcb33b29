using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Servers;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Faults;

/// <summary>Tests servers that can't write to their disk. Such a server must stop with exit code 5, and print what the
/// operator can do.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class DiskTrouble
{
    private const int DiskExitCode = 5;
    private const int RecordBytes = 100_000;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [SmallDiskFact, Trait("Rule", "LIMIT-DISK-1"), Trait("Rule", "LOG-RECOVER-1")]
    public async Task A_broker_whose_disk_was_full_has_all_acknowledged_records()
    {
        using var disk = new SmallDisk(megabytes: 64);
        await using var all = await OneBroker.StartEnsembleAsync([]);
        all.LogDir = Path.Combine(disk.Path, "logs");
        await all.StartBrokerAsync();
        var acknowledged = 0;
        using (var client = all.Client())
        {
            await OneBroker.CreateTopicAsync(client, "t");
            disk.Fill(40);
            using var producer = new Producer(client, new() { DeliveryTimeoutMs = 2000, RequestTimeoutMs = 1000 });
            while ((await producer.SendAsync("t", null, Record(acknowledged))).Error == ErrorCode.None) acknowledged++;
        }
        await AssertDiskErrorAsync(all.Broker, all.LogDir, "the disk is full");

        disk.Free();
        await all.StartBrokerAsync();
        using var later = all.Client();
        var consumer = new Consumer(later, new());
        consumer.Assign("t", 0, 0);
        using var timeout = new CancellationTokenSource(Limit);
        for (var read = 0; read < acknowledged;)
        {
            foreach (var record in await consumer.PollAsync().WaitAsync(timeout.Token))
            {
                if (read < acknowledged) Assert.Equal(Record(read), record.Value);
                read++;
            }
        }
    }

    [SmallDiskFact, Trait("Rule", "LIMIT-DISK-1"), Trait("Rule", "LOG-RECOVER-1")]
    public async Task An_ensemble_server_whose_disk_was_full_has_all_acknowledged_writes()
    {
        using var disk = new SmallDisk(megabytes: 64);
        using var folder = new TemporaryFolder();
        var (data, port, acknowledged) = (Path.Combine(disk.Path, "data"), Ports.Free(), 0);
        Directory.CreateDirectory(data);
        File.WriteAllText(Path.Combine(data, "myid"), "1\n");
        await using (var server = ServerProcess.Start("ensemble", folder, ServerProcess.EnsembleConfig(data, port)))
        {
            await FourLetters.WaitUntilServingAsync(port);
            disk.Fill(40);
            await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{port}");
            try
            {
                while (true)
                {
                    var record = Blob.Wrap(Record(acknowledged));
                    await session.Client.CreateAsync($"/{acknowledged}", record).WaitAsync(Limit);
                    acknowledged++;
                }
            }
            catch (ZooKeeperException)
            {
                // The server has ended.
            }
            await AssertDiskErrorAsync(server, data, "the disk is full");
        }

        disk.Free();
        await using var again = ServerProcess.Start("ensemble", folder, ServerProcess.EnsembleConfig(data, port));
        await FourLetters.WaitUntilServingAsync(port);
        await using var later = await ClientSession.ConnectAsync($"127.0.0.1:{port}");
        Assert.NotEqual(0, acknowledged);
        for (var i = 0; i < acknowledged; i++)
            Assert.Equal(Record(i), (await later.Client.GetDataAsync($"/{i}")).Data.Span.ToArray());
    }

    [Theory, Trait("Rule", "LIMIT-DISK-1")]
    [InlineData("broker")]
    [InlineData("ensemble")]
    public async Task A_server_ends_when_a_file_reaches_its_size_limit(string command)
    {
        await using var all = await OneBroker.StartAsync();
        var (server, data) = command == "broker" ? (all.Broker, all.LogDir) : (all.Ensemble, all.Folder.At("ensemble"));
        using (var limiting = Process.Start("prlimit", ["--pid", $"{server.Pid}", "--fsize=2000000:2000000"]))
            await limiting.WaitForExitAsync();
        if (command == "broker")
        {
            using var client = all.Client();
            await OneBroker.CreateTopicAsync(client, "t");
            using var producer = new Producer(client, new() { DeliveryTimeoutMs = 2000, RequestTimeoutMs = 1000 });
            while ((await producer.SendAsync("t", null, Record(0))).Error == ErrorCode.None) { }
        }
        else
        {
            await using var session = await ClientSession.ConnectAsync(all.EnsembleAddress);
            await session.Client.CreateAsync("/x", default);
            await Assert.ThrowsAsync<ZooKeeperException>(async () =>
            {
                while (true) await session.Client.SetDataAsync("/x", Blob.Wrap(Record(0))).WaitAsync(Limit);
            });
        }
        await AssertDiskErrorAsync(server, data, "ulimit -f");
    }

    [SmallDiskTheory, Trait("Rule", "LIMIT-DISK-1")]
    [InlineData("broker")]
    [InlineData("ensemble")]
    public async Task A_server_does_not_start_on_a_read_only_disk(string command)
    {
        using var disk = new SmallDisk(megabytes: 1);
        disk.MakeReadOnly();
        await AssertStartFailsAsync(command, disk.Path, "read-only");
    }

    /// <summary>Tests that a server refuses to start if it isn't allowed to create its data folder. The folder's path
    /// is below <c>/sys</c>, where not even the root user can create folders.</summary>
    [Theory, Trait("Rule", "LIMIT-DISK-1")]
    [InlineData("broker")]
    [InlineData("ensemble")]
    public Task A_server_does_not_start_without_permission_to_create_its_folder(string command) =>
        AssertStartFailsAsync(command, "/sys/reference", "no permission");

    [Theory, Trait("Rule", "LIMIT-DISK-1")]
    [InlineData("broker")]
    [InlineData("ensemble")]
    public async Task A_server_does_not_start_if_its_folder_is_a_file(string command)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("data"), "a file");
        await AssertStartFailsAsync(command, folder.At("data"), "a file is where a folder must be");
        await AssertStartFailsAsync(
            command, folder.At("data/below"), $"{folder.At("data")}: a file is where a folder must be");
    }

    [Theory, Trait("Rule", "LIMIT-DISK-1")]
    [InlineData("broker")]
    [InlineData("ensemble")]
    public Task A_server_does_not_start_if_its_folder_cannot_be_created(string command) =>
        AssertStartFailsAsync(command, "/proc/none/data", "can't be made");

    private static async Task AssertStartFailsAsync(string command, string data, string reason)
    {
        using var folder = new TemporaryFolder();
        string[] lines = command == "broker"
            ? ServerProcess.BrokerConfig(1, data, Ports.Free(), "127.0.0.1:1")
            : ServerProcess.EnsembleConfig(data, Ports.Free());
        string[] arguments = command == "broker" ? [command] : [command, "--id", "1"];
        await using var server = ServerProcess.Start(arguments, folder, lines);
        await AssertDiskErrorAsync(server, Path.GetDirectoryName(data)!, reason);
    }

    private static async Task AssertDiskErrorAsync(ServerProcess server, string path, string reason)
    {
        var code = await server.WaitForExitAsync();
        Assert.True(code == DiskExitCode, $"exit code {code}: {server.Errors}{server.Output}");
        Assert.InRange(server.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length, 1, 2);
        Assert.Contains(path, server.Errors, StringComparison.Ordinal);
        Assert.Contains(reason, server.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", server.Output, StringComparison.Ordinal);
    }

    private static byte[] Record(int number)
    {
        var record = new byte[RecordBytes];
        BitConverter.TryWriteBytes(record, number);
        return record;
    }
}
