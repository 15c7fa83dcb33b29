using System.Diagnostics;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Wire.Messages;

namespace Reference.Bench.HalfDead;

/// <summary>A cluster whose servers can be made sick, and the clients that notice it. Each broker leads one partition.
/// </summary>
internal sealed class Ward(LocalCluster cluster, Namespaces network) : IAsyncDisposable
{
    public const string Topic = "ward";
    private const int RestMs = 20, RequestMs = 1000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public LocalCluster Cluster => cluster;

    public Namespaces Network => network;

    public int NumberOf(ClusterProcess server) => cluster.Processes.ToList().IndexOf(server);

    public int[] PeersOf(ClusterProcess server) =>
        [.. cluster.Processes.Where(other => other != server && other.Kind == server.Kind).Select(NumberOf)];

    public async Task StartAsync()
    {
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, default);
        using var client = ClusterProbe.Client(cluster.Bootstrap);
        await new AdminClient(client).CreateTopicsAsync(
            new CreatableTopic { Name = Topic, PartitionCount = LocalCluster.Size, ReplicationFactor = 3 });
        await UntilInSync();
    }

    public async Task<ClusterProcess> LeaderAsync() => (await ClusterProbe.EnsembleLeader(cluster))!;

    /// <summary>Returns the broker with the highest id that isn't the controller, and the controller.</summary>
    public async Task<(ClusterProcess Plain, ClusterProcess Controller)> RolesAsync()
    {
        var id = (await ClusterProbe.Metadata(cluster.Brokers.First().Address, [], default))!.ControllerId;
        return (cluster.Brokers.Last(broker => broker.Id != id), cluster.Brokers.Single(broker => broker.Id == id));
    }

    /// <summary>Returns how long it takes until a broker's metadata is as wanted, or null after a minute.</summary>
    public static Task<TimeSpan?> Until(ClusterProcess asked, Func<MetadataPartition, bool> isWanted) =>
        Until(async () => await ClusterProbe.Metadata(asked.Address, [Topic], default)
            is { Topics: [{ Partitions: [_, ..] all }] } && all.All(isWanted));

    /// <summary>Asks the ensemble, because the metadata of a broker that was cut off may be old.</summary>
    public static Task<TimeSpan?> UntilStoredIsrsAreFull(ZooKeeperClient ensemble) => Until(async () =>
        (await Task.WhenAll(Enumerable.Range(0, LocalCluster.Size)
            .Select(partition => ensemble.GetDataAsync($"/brokers/topics/{Topic}/partitions/{partition}/state"))))
        .All(state => JsonNode.Parse(state.Data.Span)!["isr"]!.AsArray().Count == LocalCluster.Size));

    public Task<TimeSpan?> UntilInSync() =>
        Until(cluster.Brokers.First(), partition => partition.Isr.Length == LocalCluster.Size);

    /// <summary>Returns the longest time in which any one partition acknowledges no record.</summary>
    public async Task<TimeSpan> RecordPauseDuring(Func<Task> trouble) => (await RecordPausesDuring(trouble)).Max();

    /// <summary>Returns that time for each partition.</summary>
    public async Task<TimeSpan[]> RecordPausesDuring(Func<Task> trouble)
    {
        var clients = cluster.Brokers.Select(_ => ClusterProbe.Client(cluster.Bootstrap)).ToList();
        var producers = clients.ConvertAll(client => new Producer(client, new() { RequestTimeoutMs = RequestMs }));
        var pauses = await PausesDuring(trouble, [.. producers.Select((producer, partition) => (Func<Task<bool>>)
            (async () => (await producer.SendAsync(Topic, null, [1], partition)).Error == default))]);
        producers.ForEach(producer => producer.Dispose());
        clients.ForEach(client => client.Dispose());
        return pauses;
    }

    /// <summary>Returns the longest time in which a client of one server can't write.</summary>
    public static async Task<TimeSpan> ZnodePauseDuring(ClusterProcess server, Func<Task> trouble)
    {
        await using var client = await ConnectAsync(server);
        return (await PausesDuring(trouble, async () =>
        {
            try
            {
                await client.SetDataAsync("/", Blob.None);
                return true;
            }
            catch (ZooKeeperException)
            {
                return false;
            }
        }))[0];
    }

    public static async Task<ZooKeeperClient> ConnectAsync(ClusterProcess server)
    {
        var client = new ZooKeeperClient(new() { Connect = server.Address, SessionTimeoutMs = 40_000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync((int)Patience.TotalMilliseconds);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        network.Set(NetworkFault.None);
        foreach (var server in cluster.Processes) server.Kill();
        await Task.WhenAll(cluster.Processes.Select(server => server.Ended));
        await cluster.DisposeAsync();
    }

    private static async Task<TimeSpan?> Until(Func<Task<bool>> holds)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Patience; await Task.Delay(RestMs))
            if (await holds()) return clock.Elapsed;
        return null;
    }

    /// <summary>Writes until the trouble has ended and each writer has succeeded once more, for a minute at most.
    /// </summary>
    private static async Task<TimeSpan[]> PausesDuring(Func<Task> trouble, params Func<Task<bool>>[] writers)
    {
        await Task.WhenAll(writers.Select(write => write()));
        var troubling = Task.Run(trouble);
        var givingUp = troubling.ContinueWith(_ => Task.Delay(Patience), TaskScheduler.Default).Unwrap();
        var pauses = await Task.WhenAll(writers.Select(WriteAsync));
        await troubling;
        return pauses;

        async Task<TimeSpan> WriteAsync(Func<Task<bool>> write)
        {
            var (since, longest) = (Stopwatch.StartNew(), TimeSpan.Zero);
            for (var isDone = false; !isDone && !givingUp.IsCompleted; await Task.Delay(RestMs))
            {
                var (isLast, writing) = (troubling.IsCompleted, write());
                var hasWritten = await Task.WhenAny(writing, givingUp) == writing && await writing;
                longest = since.Elapsed > longest ? since.Elapsed : longest;
                if (hasWritten) since.Restart();
                isDone = isLast && hasWritten;
            }
            return longest;
        }
    }
}
