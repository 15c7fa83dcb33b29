using System.Text.Json.Nodes;
using Reference.Broker.Access;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Nodes;
using Reference.Broker.Partitions;
using Reference.Broker.Quotas;
using Reference.Broker.Transactions;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Replication;
using Reference.Replication.Groups;

namespace Reference.Broker.Monitoring;

/// <summary>Collects the metrics and the state of a running broker for the admin port.</summary>
public sealed class BrokerMonitor(BrokerCluster cluster, EnsembleSession session, HostedPartitions partitions,
    GroupHost groups, ControllerHost controller, ElectionCounter elections, RegistrarHost registrar, KafkaServer server)
    : IMonitored
{
    private const int LeaderTimeoutMs = 500;

    internal TransactionHost? Transactions { get; init; }

    internal AuditLog? Audit { get; init; }

    internal DiskWatch? Disks { get; init; }

    internal Storage.FolderStates? FolderStates { get; init; }

    internal Func<string?>? ControllerTrouble { get; init; }

    internal AclWatch? Acls { get; init; }

    internal AuthorizationWatch? Authorization { get; init; }

    internal QuotaAccounts? Quotas { get; init; }

    /// <inheritdoc/>
    /// <remarks>A broker is ready only after its replicas have caught up. If a rolling restart waits until each broker
    /// is ready, no ISR loses two replicas at once.</remarks>
    public string? WhyNotReady
    {
        get
        {
            var (view, me) = (cluster.View, cluster.Self.Value);
            if (session.Client.State != ClientState.Connected) return "this broker isn't connected to the ensemble";
            if (cluster.SelfEpoch == BrokerEpoch.Unknown) return "this broker isn't registered in the ensemble";
            if (view.Controller < 0) return "no controller has sent the cluster's metadata to this broker";
            var behind = view.Topics.Values.SelectMany(topic => topic.Values)
                .Count(p => p.Leader >= 0 && p.Replicas.Contains(me) && !p.Isr.Contains(me));
            return behind > 0 ? $"{behind} replicas of this broker aren't in sync with their leaders" : null;
        }
    }

    /// <inheritdoc/>
    public string? WhyNotHealthy => Disks?.Trouble ?? FolderStates?.Trouble
        ?? registrar.Trouble ?? cluster.Troubles.Current ?? controller.Trouble ?? controller.WhoLacks(cluster.Features)
        ?? partitions.Statistics.RefusedReplicas.Trouble ?? partitions.Statistics.RejectedLeaderships.Trouble
        ?? Authorization?.Mismatch ?? partitions.SetAsideTrouble ?? ControllerTrouble?.Invoke();

    /// <inheritdoc/>
    public Task PingAsync() =>
        Task.WhenAll(partitions.Do(() => { }), controller.StateAsync(), registrar.StateAsync(), groups.GroupsAsync());

    /// <inheritdoc/>
    public async Task<IEnumerable<Metric>> MetricsAsync()
    {
        // The other metrics come from the event loops, which may be waiting for the disk.
        if (Disks is { Blocks: true })
            return [.. BrokerMetrics.OfRequests(server), .. Disks.Metrics, .. ProcessMetrics.Read()];
        var coordinated = await groups.GroupsAsync().ConfigureAwait(false);
        return
        [
            .. BrokerMetrics.OfRequests(server),
            .. BrokerMetrics.OfReplicas(await partitions.SnapshotAsync().ConfigureAwait(false)),
            .. BrokerMetrics.OfController(await controller.StateAsync().ConfigureAwait(false), elections),
            .. BrokerMetrics.OfGroups(coordinated, await HighWatermarksAsync(coordinated).ConfigureAwait(false)),
            .. Transactions is null
                ? []
                : TransactionViews.Metrics(await Transactions.ReportAsync().ConfigureAwait(false)),
            .. Audit is null ? [] : (Metric[])[Audit.Refusals],
            .. Disks?.Metrics ?? [],
            .. FolderStates?.Metrics ?? [],
            .. Acls?.Metrics ?? [],
            .. Quotas is null ? [] : (Metric[])[Quotas.Waits],
            .. ProcessMetrics.Read(),
        ];
    }

    /// <inheritdoc/>
    public async Task<JsonObject> StateAsync() =>
        await StateAsync(await partitions.SnapshotAsync().ConfigureAwait(false)).ConfigureAwait(false);

    private async Task<JsonObject> StateAsync(PartitionsReport replicas) => new()
    {
        ["kind"] = "broker",
        ["id"] = cluster.Self.Value,
        ["controllerId"] = cluster.View.Controller,
        ["registration"] = StateJson.Of(Veiled(await registrar.StateAsync().ConfigureAwait(false))),
        ["controller"] = StateJson.Of(await controller.StateAsync().ConfigureAwait(false)),
        ["replicas"] = replicas.Partitions.OrderBy(p => p.Id).ToJson(StateJson.Of),
        ["traffic"] = StateJson.Of(replicas.Traffic, server.Times.SummarizeProduce()),
        ["groups"] = (await groups.GroupsAsync().ConfigureAwait(false)).ToJson(StateJson.Of),
    };

    /// <summary>Where clients must log in, they learn the cluster's id only afterwards.</summary>
    private Replication.Controllers.RegistrarState Veiled(Replication.Controllers.RegistrarState state) =>
        cluster.Settings.Logins.Listeners.IsEmpty ? state : state with { Cluster = null };

    /// <summary>Asks the leaders for the high watermarks of all partitions that the given groups read. If a leader
    /// doesn't respond in time, its partitions are missing from the result.</summary>
    private async Task<Dictionary<TopicPartition, long>> HighWatermarksAsync(Group[] readers)
    {
        var topics = cluster.View.Topics;
        var byLeader = readers.SelectMany(group => group.Offsets.Keys).Distinct()
            .GroupBy(p => topics.GetValueOrDefault(p.Topic)?.GetValueOrDefault(p.Partition)?.Leader ?? -1);
        return (await Task.WhenAll(byLeader.Select(AskLeader)).ConfigureAwait(false)).SelectMany(e => e).ToDictionary();
    }

    private async Task<Dictionary<TopicPartition, long>> AskLeader(IGrouping<int, TopicPartition> led)
    {
        using var timeout = new CancellationTokenSource(LeaderTimeoutMs);
        try
        {
            using var connection = await cluster.Connect(new(led.Key), timeout.Token).ConfigureAwait(false);
            return await EndOffsets.AskAsync(connection, led, EndOffsets.ConsumerReplicaId).WaitAsync(timeout.Token)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return [];
        }
    }
}
