using System.Text.RegularExpressions;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Faults;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Operating;

/// <summary>Runs the commands of docs/run/backups.md.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class BackupDocsTests : IAsyncLifetime
{
    private const int Tar = 0, Rsync = 1, Restore = 2, Election = 4, Before = 50;

    private static readonly string[] Blocks =
    [
        .. Regex.Matches(File.ReadAllText(Installed.InRepository("docs/run/backups.md")), "(?s)```sh\n(.*?)```")
            .Select(match => match.Groups[1].Value),
    ];

    private readonly TemporaryFolder _folder = new();
    private readonly List<ServerProcess> _servers = [];
    private readonly int _port = Ports.Free(), _ensemblePort = Ports.Free();

    private string[] NodeLines =>
    [
        "process.roles=broker,controller", "node.id=1", $"controller.quorum.voters=1@127.0.0.1:{_ensemblePort}",
        "controller.listener.names=CONTROLLER", $"log.dirs={_folder.At("records")}",
        $"listeners=PLAINTEXT://127.0.0.1:{_port},CONTROLLER://127.0.0.1:{_ensemblePort}",
    ];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Stop();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(true, Tar, true)]
    [InlineData(true, Rsync, false)]
    [InlineData(false, Tar, false)]
    [InlineData(false, Rsync, true)]
    public async Task A_restored_cluster_has_the_records_from_before_its_backup_and_takes_new_ones(
        bool isNode, int tool, bool isRunning)
    {
        File.WriteAllLines(_folder.At("node"), NodeLines);
        if (isNode)
            await Run($"reference kafka-storage format -t MkU3OEVBNTcwNTJENDM2Qg -c {_folder.At("node")}", true);
        await Start(isNode);
        using (var client = ClusterProbe.Client($"127.0.0.1:{_port}"))
        {
            await OneBroker.CreateTopicAsync(client, "t");
            using var producer = new Producer(client, new());
            for (var n = 0; n < Before; n++) await Send(producer, n);
            if (!isRunning) await Stop();
            var copying = Run(Blocks[tool], isNode);
            for (var n = Before; isRunning && !copying.IsCompleted; n++) await Send(producer, n);
            await copying;
        }
        await Stop();

        await Run("mv $METADATA $BACKUP/old-metadata; mv $RECORDS $BACKUP/old-records", isNode);
        await Run(Blocks[Restore + tool] + "test -s $METADATA/version-2/logEnd", isNode);
        await Start(isNode);
        await Run(Blocks[Election], isNode);

        using var later = ClusterProbe.Client($"127.0.0.1:{_port}");
        using var again = new Producer(later, new());
        var end = await Send(again, -1);
        Assert.InRange(end, Before, isRunning ? int.MaxValue : Before);
        var (consumer, read) = (new Consumer(later, new()), new List<int>());
        consumer.Assign("t", 0, 0);
        while (read.Count <= end)
            read.AddRange((await consumer.PollAsync()).Select(r => BitConverter.ToInt32(r.Value)));
        Assert.Equal(Enumerable.Range(0, (int)end).Append(-1), read);
    }

    [Fact]
    public Task Rsync_copies_metadata_that_changed_in_the_second_of_the_previous_backup_and_kept_its_size() => Run($"""
        mkdir -p $RECORDS $METADATA/version-2
        cd $METADATA/version-2
        for tenths in 1 2; do
            echo $tenths | tee log.1 > logEnd
            touch -d @1700000000.$tenths log.1 logEnd
            {Blocks[Rsync]}
        done
        diff -r $METADATA $BACKUP/metadata
        """, isNode: false);

    private static async Task<long> Send(Producer producer, int number)
    {
        var delivery = await producer.SendAsync("t", null, BitConverter.GetBytes(number));
        Assert.Equal(ErrorCode.None, delivery.Error);
        return delivery.Offset;
    }

    private async Task Start(bool isNode)
    {
        if (!isNode)
            _servers.Add(ServerProcess.Start(
                "ensemble", _folder, ServerProcess.EnsembleConfig(_folder.At("metadata"), _ensemblePort)));
        _servers.Add(ServerProcess.Start("broker", _folder, isNode
            ? NodeLines
            : ServerProcess.BrokerConfig(1, _folder.At("records"), _port, $"127.0.0.1:{_ensemblePort}")));
        await _servers[^1].WaitForBrokerAsync(_port);
    }

    private async Task Stop()
    {
        foreach (var server in _servers) await server.DisposeAsync();
        _servers.Clear();
    }

    private async Task Run(string commands, bool isNode) => Operator.AssertSuccess(await Installed.Run("bash", $$"""
        set -e
        reference() { '{{ClusterProcess.OwnProgram}}' "$@"; }
        RECORDS='{{_folder.At("records")}}' METADATA='{{_folder.At(isNode ? "records/zab-metadata" : "metadata")}}'
        BACKUP='{{Directory.CreateDirectory(_folder.At("backup")).FullName}}' BROKERS=127.0.0.1:{{_port}}
        {{commands}}
        """));
}
