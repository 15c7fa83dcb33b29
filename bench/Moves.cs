using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Hosting;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Bench;

/// <summary>Moves a partition with one replica from broker to broker, and compares that with copying its files.
/// </summary>
internal sealed class Moves(LocalCluster cluster, KafkaConnection controller)
{
    private const string Topic = "moved";
    private const int RecordBytes = 1024, RecordsPerBatch = 1000;

    public static async Task<int> RunAsync(string? dir, int megabytes, int times)
    {
        var folder = dir ?? Directory.CreateTempSubdirectory("reference-moves-").FullName;
        try
        {
            await using var cluster = await DiskLosses.StartAsync(Path.Combine(folder, "moves"));
            using var first = await Connect(cluster, 1);
            var id = (await first.Send(Apis.Metadata, new MetadataRequest())).ControllerId;
            using var controller = await Connect(cluster, id);
            var moves = new Moves(cluster, controller);
            await moves.FillAsync(first, megabytes);
            var ratios = new List<double>();
            for (var round = 0; round < times; round++) ratios.Add(await moves.RoundAsync(round % 2 + 1, folder));
            Console.WriteLine($"median: a move has {ratios.Order().ElementAt(times / 2):F2} of a copy's speed");
            return 0;
        }
        finally
        {
            if (dir is null) Directory.Delete(folder, recursive: true);
        }
    }

    private static Task<KafkaConnection> Connect(LocalCluster cluster, int broker) => KafkaConnection.ConnectAsync(
        TcpNetwork.Instance, "127.0.0.1", cluster.Brokers.Single(one => one.Id == broker).Port, "bench", default);

    private async Task FillAsync(KafkaConnection leader, int megabytes)
    {
        CreatableTopic topic = new() { Name = Topic, Assignments = [new() { BrokerIds = [1] }] };
        var creation = new CreateTopicsRequest { Topics = [topic], TimeoutMs = 60_000 };
        Check((await controller.Send(Apis.CreateTopics, creation)).Topics[0].Error);
        using var builder = new BatchBuilder(RecordsPerBatch * RecordBytes);
        var value = new byte[RecordBytes];
        for (var i = 0; i < RecordsPerBatch; i++) builder.Add(false, [], true, value, SystemClock.Instance.WallMs);
        var batch = builder.Seal(Compression.None);
        var request = new ProduceRequest
        {
            Acks = 1,
            TimeoutMs = 60_000,
            Topics = [new() { Name = Topic, Partitions = [new() { Records = new(batch) }] }],
        };
        for (var written = 0L; written < megabytes * 1_000_000L;)
        {
            var error = (await leader.Send(Apis.Produce, request)).Topics[0].Partitions[0].Error;
            // The broker learns of a new topic a moment after the controller.
            if (written == 0 && error is ErrorCode.UnknownTopicOrPartition or ErrorCode.NotLeaderOrFollower) continue;
            Check(error);
            written += batch.Length;
        }
    }

    /// <summary>Copies the files on one of the brokers 1 and 2, and then moves the partition to the other. The move
    /// ends when the other broker leads.</summary>
    private async Task<double> RoundAsync(int from, string scratch)
    {
        var home = cluster.Brokers.Single(broker => broker.Id == from).Folder;
        var files = Directory.GetFiles(home, "0*.log", SearchOption.AllDirectories)
            .Where(path => Path.GetFileName(Path.GetDirectoryName(path)) == $"{Topic}-0").ToList();
        var megabytes = files.Sum(path => new FileInfo(path).Length) / 1e6;
        var copies = files.Select(path => Path.Combine(scratch, Path.GetFileName(path))).ToList();
        var (clock, own) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
        foreach (var (file, copy) in files.Zip(copies)) File.Copy(file, copy);
        var (copied, copyCpu) = (clock.Elapsed.TotalSeconds, (Environment.CpuUsage.TotalTime - own).TotalSeconds);
        copies.ForEach(File.Delete);

        var (to, cpu) = (3 - from, Measurement.CpuSeconds(cluster.Brokers));
        clock.Restart();
        var move = new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = Topic, Partitions = [new() { Replicas = [to] }] }],
        };
        var response = await controller.Send(Apis.AlterPartitionReassignments, move);
        Check(response.Error == ErrorCode.None ? response.Topics[0].Partitions[0].Error : response.Error);
        await Until(partition => partition.LeaderId == to);
        var moved = clock.Elapsed.TotalSeconds;
        Console.WriteLine($"{megabytes:F0} MB: copied in {copied:F2} s with {copyCpu:F2} s of CPU time, "
            + $"moved in {moved:F2} s with {Measurement.CpuSeconds(cluster.Brokers) - cpu:F2} s");
        // The deletion would slow down the next copy.
        var logs = Path.GetDirectoryName(Path.GetDirectoryName(files[0]))!;
        await Until(partition => partition.Replicas.Length == 1 && Directory.GetDirectories(logs, $"{Topic}-*") is []);
        return copied / moved;
    }

    private async Task Until(Func<MetadataPartition, bool> holds)
    {
        var request = new MetadataRequest { Topics = [new() { Name = Topic }] };
        while (!holds((await controller.Send(Apis.Metadata, request)).Topics[0].Partitions[0])) await Task.Delay(10);
    }

    private static void Check(ErrorCode error)
    {
        if (error != ErrorCode.None) throw new InvalidOperationException($"the cluster answers {error}");
    }
}
