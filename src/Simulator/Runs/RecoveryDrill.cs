using Reference.Broker.Storage;
using Reference.Chaos;
using Reference.Clients.Kafka;
using Reference.Deterministic.Scheduling;
using Reference.Replication.Groups;
using Reference.Wire.Messages;

namespace Reference.Deterministic.Runs;

/// <summary>
/// Tests disaster recovery at the end of a simulated run, with an operator who follows the manual. After each disaster,
/// the cluster must serve again, and have every acknowledged write that the disaster hasn't destroyed.
/// </summary>
/// <remarks>A restore rolls history back, so the checks that compare servers are off. Each state machine still checks
/// its own invariants.</remarks>
internal sealed partial class RecoveryDrill(ClusterSimulation run, ClusterAccess access)
{
    private const int MaxPauseMs = 3000, TimeoutMs = 5000;
    private const sbyte DeleteSetting = 1;

    private readonly RecoveryDrillClients _clients = new(access, run.Scheduler.Random);

    private Random Random => run.Scheduler.Random;

    private SimulatedOperator Operator => run.Operator;

    private bool HasBrokers => run.Brokers.Any();

    public async Task RunAsync(IEnumerable<DisasterKind> disasters)
    {
        await PrepareAsync();
        foreach (var disaster in disasters)
        {
            run.Log(Plan.Clients, LogLine.OfFault, $"the operator begins {disaster}");
            await WriteAsync();
            await (disaster switch
            {
                DisasterKind.RestoreColdBackup => RestoreColdBackupAsync(),
                DisasterKind.RestoreHotBackup => RestoreHotBackupAsync(),
                DisasterKind.RestoreDifferentAges => RestoreDifferentAgesAsync(),
                DisasterKind.RestoreMetadata => RestoreMetadataAsync(),
                DisasterKind.RestoreOneBroker => RestoreOneBrokerAsync(),
                DisasterKind.RemoveSegments => RemoveSegmentsAsync(),
                DisasterKind.FillDisks => FillDisksAsync(),
                DisasterKind.FailFolder => FailFolderAsync(),
                DisasterKind.JumpClocks => JumpClocksAsync(),
                _ => throw new ArgumentOutOfRangeException(nameof(disasters)),
            });
            await AwaitHealthAsync();
            await WriteAsync();
            await ReadBackAsync();
            run.Log(Plan.Clients, LogLine.OfRepair, $"the cluster has recovered from {disaster}");
        }
    }

    private async Task PrepareAsync()
    {
        await StopAsync(run.Servers, "prepares a drill");
        foreach (var server in run.Servers) (server.IsWatched, server.Disk.HasLimitedSpace) = (false, true);
        Start(run.Servers);
        await AwaitHealthAsync();
        // Remove the connection limit that LeakCheck has set.
        foreach (var broker in run.Brokers)
            await AskAsync(admin => admin.AlterBrokerAsync(broker.Id,
                [new() { Name = "max.connections.per.ip", Operation = DeleteSetting }]));
        _withoutTopic = run.Brokers.ToDictionary(broker => broker, Backup.Snapshot);
        if (HasBrokers) await CreateTopicAsync(RecoveryDrillClients.Name, RecoveryDrillClients.Partitions);
    }

    private Task CreateTopicAsync(string name, int partitions, long retentionMs = -1) =>
        AskAsync(admin => admin.CreateTopicsAsync(new CreatableTopic
        {
            Name = name,
            PartitionCount = partitions,
            ReplicationFactor = Plan.PerKind,
            Configs = [new() { Name = "retention.ms", Value = $"{retentionMs}" }],
        }));

    /// <summary>
    /// Starts all writers, waits until each has had a write acknowledged, and lets them run a little longer.
    /// </summary>
    private async Task WriteAsync()
    {
        var beganUs = run.Scheduler.NowUs;
        _clients.Start();
        foreach (var kind in _clients.Running)
            await Operator.UntilAsync(() => _clients.Acknowledged.FindLast(w => w.Kind == kind)?.AtUs > beganUs,
                $"no {kind} is acknowledged");
        await PauseAsync();
    }

    private async Task ReadBackAsync()
    {
        await _clients.StopAsync();
        await AwaitHealthAsync();
        await new RecoveredDataCheck(run, access, _clients.Acknowledged).CheckAsync();
    }

    private Task AwaitHealthAsync() => Operator.UntilAsync(FindProblemAsync);

    private async Task<string?> FindProblemAsync()
    {
        if (await run.FindProblem() is { } problem) return problem;
        // Whether these records may be missing from their partitions is for ReadBackAsync to say.
        foreach (var disk in run.Brokers.Select(broker => broker.Disk))
            foreach (var path in disk.Files.Where(path => SetAsideRecords.NameAsSegment(path) is not null).ToList())
                disk.Delete(path);
        return run.Servers.Where(server => server.WhyNotHealthy is not null)
            .Select(server => $"{server.Name} isn't healthy: {server.WhyNotHealthy}").FirstOrDefault();
    }

    /// <summary>Retries an admin request until it succeeds.</summary>
    private Task AskAsync(Func<AdminClient, Task> ask) => Operator.UntilAsync(() => TryAskAsync(ask));

    /// <summary>Sends an admin request once. Returns its error message, or null on success.</summary>
    private async Task<string?> TryAskAsync(Func<AdminClient, Task> ask)
    {
        using var cluster = access.NewKafkaClient();
        try
        {
            await ask(new(cluster, TimeoutMs));
            return null;
        }
        catch (Exception e) when (e is IOException or KafkaException)
        {
            return e.Message;
        }
    }

    /// <summary>Kills servers or shuts them down, and keeps them down.</summary>
    private Task StopAsync(IEnumerable<ServerMachine> servers, string what)
    {
        var kills = Random.Next(2) == 0;
        return Substitutes.ForTask.WhenAll(servers.Select(server =>
        {
            if (kills) server.Kill();
            return SimulatedOperator.StopAsync(server, what);
        }));
    }

    private static void Start(IEnumerable<ServerMachine> servers)
    {
        foreach (var server in servers)
        {
            server.Outages--;
            server.Start();
        }
    }

    /// <summary>Starts servers in random order. In half of the runs it pauses between them, so that the first ones make
    /// progress without the others.</summary>
    private async Task StartInTurnAsync(IEnumerable<ServerMachine> servers)
    {
        var isSlow = Random.Next(2) == 0;
        foreach (var server in Operator.Shuffled(servers))
        {
            Start([server]);
            if (isSlow) await PauseAsync(2 * MaxPauseMs);
        }
    }

    private Task PauseAsync(int maxMs = MaxPauseMs) => Process.Running.Sleep(Random.Next(maxMs * 1000));

    private static IEnumerable<TopicPartition> OwnPartitions =>
        Enumerable.Range(0, RecoveryDrillClients.Partitions)
            .Select(index => new TopicPartition(RecoveryDrillClients.Name, index));
}
