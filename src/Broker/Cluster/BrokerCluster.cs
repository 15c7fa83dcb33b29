using System.Globalization;
using Microsoft.Extensions.Logging;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>This broker's access to the rest of the cluster: the metadata from the controller, ZooKeeper, and
/// connections to other brokers.</summary>
public sealed class BrokerCluster : ICluster
{
    private const int RetryMs = 20;
    private const int ConnectMs = 2000;
    private const int MetadataWaitMs = 10_000;

    private readonly BrokerSettings _settings;
    private readonly EnsembleSession _session;
    private readonly INetwork _network;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly CancellationToken _closing;
    private readonly object _gate = new();
    private readonly TaskCompletionSource _hasMetadata = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClusterView _view = ClusterView.Unknown;
    private long _selfEpoch = BrokerEpoch.Unknown.Value;
    private string _clusterId = "";

    public BrokerCluster(BrokerSettings settings, EnsembleSession session, INetwork network, IClock clock, ILogger log,
        CancellationToken closing)
    {
        (_settings, _session, _network, _clock, _log, _closing) = (settings, session, network, clock, log, closing);
        Configs = new(settings, ReadConfig);
    }

    /// <summary>Raised with the metadata before and after each UpdateMetadata request, and with whether the request
    /// replaced all metadata. The broker confirms the request afterwards. A handler must not block.</summary>
    internal event Action<ClusterView, ClusterView, bool>? ViewChanged;

    /// <inheritdoc/>
    public BrokerId Self => new(_settings.BrokerId);

    /// <inheritdoc/>
    public BrokerEpoch SelfEpoch
    {
        get => new(Volatile.Read(ref _selfEpoch));
        set => Volatile.Write(ref _selfEpoch, value.Value);
    }

    /// <summary>The id of the cluster, or an empty string before the broker has joined the cluster.</summary>
    public string ClusterId
    {
        get => Volatile.Read(ref _clusterId);
        set => Volatile.Write(ref _clusterId, value);
    }

    /// <summary>The latest cluster metadata that this broker has received from the controller.</summary>
    public ClusterView View => Volatile.Read(ref _view);

    /// <summary>This broker's current settings, and its cache of topic settings.</summary>
    public TopicConfigs Configs { get; }

    internal WritesInFlight Writes { get; } = new();

    /// <inheritdoc/>
    public BrokerEpoch BrokerEpochOf(BrokerId broker) =>
        View.Brokers.TryGetValue(broker.Value, out var address) ? address.Epoch : BrokerEpoch.Unknown;

    /// <inheritdoc/>
    public TopicSettings ConfigOf(string topic) => Configs.Of(topic);

    /// <summary>Updates the cluster metadata after an UpdateMetadata request. The request contains either all
    /// partitions or only the changed ones.</summary>
    public void UpdateView(UpdateMetadataRequest request, bool replacesAll)
    {
        lock (_gate)
        {
            var before = _view;
            Volatile.Write(ref _view, _view.After(request, replacesAll));
            foreach (var topic in before.Topics.Keys)
                if (!_view.Topics.ContainsKey(topic)) Configs.Forget(topic);
            ViewChanged?.Invoke(before, _view, replacesAll);
        }
        _hasMetadata.TrySetResult();
    }

    /// <summary>Waits until a controller has sent the cluster metadata to this broker. Without the metadata, the broker
    /// would tell clients that their topics don't exist.</summary>
    /// <exception cref="MalformedRequestException">No controller has sent the metadata in time. The broker closes the
    /// client's connection, so that the client tries another broker.</exception>
    [Rule("CTRL-META-1")]
    public async Task WaitForMetadataAsync()
    {
        if (_hasMetadata.Task.IsCompleted) return;
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(_closing);
        var late = _clock.Delay(MetadataWaitMs, timer.Token);
        if (await Task.WhenAny([_hasMetadata.Task, late]).ConfigureAwait(false) == late)
        {
            await late.ConfigureAwait(false);
            throw new MalformedRequestException(
                $"no controller has sent the cluster's metadata to this broker within {MetadataWaitMs} ms");
        }
        await timer.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>Stores the broker addresses and broker epochs that a LeaderAndIsr request contains.</summary>
    public void UpdateView(LeaderAndIsrRequest request)
    {
        lock (_gate) Volatile.Write(ref _view, _view.After(request));
    }

    /// <inheritdoc/>
    public async Task<KafkaConnection> Connect(BrokerId broker, CancellationToken cancellation)
    {
        if (!View.Brokers.TryGetValue(broker.Value, out var address))
            throw new IOException($"broker {broker} isn't registered");
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _closing);
        var late = _clock.Delay(ConnectMs, giveUp.Token);
        var connecting =
            KafkaConnection.ConnectAsync(_network, address.Host, address.Port, $"broker-{Self}", giveUp.Token);
        try
        {
            if (await Task.WhenAny([connecting, late]).ConfigureAwait(false) == connecting)
                return await connecting.ConfigureAwait(false);
            _ = connecting.ContinueWith(Discard, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
            cancellation.ThrowIfCancellationRequested();
            throw new IOException(
                $"broker {broker} at {address.Host}:{address.Port} can't be reached within {ConnectMs} ms");
        }
        finally
        {
            await giveUp.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async Task<int?> WriteIsr(PartitionId partition, WriteIsr order)
    {
        using var write = Writes.Begin();
        var client = _session.Client;
        var state = new PartitionState(Self, order.LeaderEpoch, order.Isr, order.Elr, order.ControllerEpoch,
            order.ExpectedVersion);
        try
        {
            if (order.Joiner != BrokerId.None)
            {
                var joiner = await client.ExistsAsync(MetadataKey.Broker(order.Joiner).Path).ConfigureAwait(false);
                if (joiner?.Czxid != order.JoinerEpoch.Value) return null;
            }
            var path = MetadataKey.Partition(partition).Path;
            var data = ZnodeDataOf(new PartitionEntry(state));
            var stat = await client.SetDataAsync(path, data, order.ExpectedVersion).ConfigureAwait(false);
            _ = NotifyIsrChange(partition);
            return stat.Version;
        }
        catch (ZooKeeperException e) when (IsConnectionLost(e))
        {
            // ZooKeeper may still have carried out the write.
            _ = NotifyIsrChange(partition);
            return null;
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.BadVersion or ZooKeeperError.NoNode)
        {
            return null;
        }
    }

    /// <summary>Waits until ZooKeeper has applied or dropped all of this broker's pending changes to ISRs and
    /// settings.</summary>
    public async Task FinishWrites()
    {
        await Writes.WaitForAllAsync().ConfigureAwait(false);
        // ZooKeeper can still apply a write whose connection broke, but not after it has responded to a later sync.
        await Retry(async client =>
        {
            await client.SyncAsync().ConfigureAwait(false);
            return true;
        }).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<PartitionState?> ReadState(PartitionId partition) => Retry(async client =>
    {
        // ZooKeeper completes earlier writes of this session before it responds to the sync.
        await client.SyncAsync().ConfigureAwait(false);
        var key = MetadataKey.Partition(partition);
        try
        {
            var (data, stat) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
            return ((PartitionEntry)ZnodeJson.Read(key, data.Memory, stat.Version)).State;
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return null;
        }
    });

    /// <summary>Reads the current controller epoch from ZooKeeper. Returns 0 if the epoch doesn't exist yet or can't be
    /// read.</summary>
    public async Task<int> ReadControllerEpoch()
    {
        try
        {
            // The ZooKeeper server may not have the latest data yet, so the broker must sync first.
            var (client, key) = (_session.Client, MetadataKey.ControllerEpoch);
            var (sync, read) = (client.SyncAsync(), client.GetDataAsync(key.Path));
            await sync.ConfigureAwait(false);
            var (data, stat) = await read.ConfigureAwait(false);
            return ((ControllerEpochZnode)ZnodeJson.Read(key, data.Memory, stat.Version)).Epoch;
        }
        catch (Exception e) when (e is ZooKeeperException or InvalidDataException)
        {
            _log.LogInformation("the controller epoch can't be read from the ensemble: {Reason}", e.Message);
            return 0;
        }
    }

    /// <summary>Reads from ZooKeeper which partitions this broker must store.</summary>
    public async Task<IReadOnlyCollection<PartitionId>> ReadAssigned()
    {
        var topics = await Retry(client => client.GetChildrenAsync(MetadataKey.Topics.Path)).ConfigureAwait(false);
        var assigned = await Task.WhenAll([.. topics.Select(ReadAssigned)]).ConfigureAwait(false);
        return [.. assigned.SelectMany(partitions => partitions)];
    }

    private Task<PartitionId[]> ReadAssigned(string topic) => Retry(async client =>
    {
        var key = MetadataKey.Topic(topic);
        try
        {
            var (data, stat) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
            var replicas = ((TopicAssignment)ZnodeJson.Read(key, data.Memory, stat.Version)).Partitions;
            return Enumerable.Range(0, replicas.Length).Where(p => replicas[p].Contains(Self))
                .Select(p => new PartitionId(topic, p)).ToArray();
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return [];      // deleted in the meantime
        }
    });

    /// <summary>Repeats a request to ZooKeeper until a response arrives, if necessary with a new connection or
    /// session.</summary>
    /// <exception cref="OperationCanceledException">The broker is closing.</exception>
    public async Task<T> Retry<T>(Func<ZooKeeperClient, Task<T>> ask)
    {
        while (true)
        {
            _closing.ThrowIfCancellationRequested();
            try
            {
                return await ask(_session.Client).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (IsConnectionLost(e))
            {
                await _clock.Delay(RetryMs, _closing).ConfigureAwait(false);
            }
        }
    }

    private static bool IsConnectionLost(ZooKeeperException e) =>
        e.Error is ZooKeeperError.ConnectionLoss or ZooKeeperError.SessionExpired or ZooKeeperError.SessionMoved;

    private static void Discard(Task<KafkaConnection> late)
    {
        if (late.IsCompletedSuccessfully) late.Result.Dispose();
        else _ = late.Exception;
    }

    /// <summary>Notifies the controller of a partition's new ISR by creating a znode. Retries until ZooKeeper has
    /// created the znode.</summary>
    /// <remarks>If this notification got lost, the metadata would show the old ISR until the partition's next
    /// change.</remarks>
    private async Task NotifyIsrChange(PartitionId partition)
    {
        try
        {
            await Retry(async client =>
            {
                // If the response to the ISR write got lost, the sync waits until this write is complete. So the
                // controller reads the new ISR.
                await client.SyncAsync().ConfigureAwait(false);
                var note = ZnodeDataOf(new PartitionList([partition]));
                var path = $"{MetadataKey.IsrChanges.Path}/isr_change_";
                return await client.CreateAsync(path, note, CreateMode.PersistentSequential).ConfigureAwait(false);
            }).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            _log.LogDebug("the controller can't be notified of the changed ISR of {Partition}: {Reason}", partition,
                e.Message);
        }
    }

    /// <summary>Reads the settings of a topic or of brokers from ZooKeeper. Returns null if the znode's data is
    /// invalid. In this case, the broker keeps the earlier settings.</summary>
    private Task<ImmutableSortedDictionary<string, string>?> ReadConfig(ConfigKind kind, string name) =>
        Retry<ImmutableSortedDictionary<string, string>?>(async client =>
        {
            var path = ConfigPath(kind, name);
            try
            {
                var (data, stat) = await client.GetDataAsync(path).ConfigureAwait(false);
                var stored = ZnodeJson.Read(MetadataKey.TopicSettings(name), data.Memory, stat.Version);
                return ((TopicOverrides)stored).Values;
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
            {
                return TopicOverrides.None.Values;
            }
            catch (InvalidDataException e)
            {
                _log.LogError("the znode {Path} doesn't contain settings in JSON ({Reason}). "
                    + "The broker keeps the earlier settings. Write the znode in this form: {Example}",
                    path, e.InnerException?.Message, """{"version":1,"config":{"name":"value"}}""");
                return null;
            }
        });

    /// <summary>Returns the path of the znode that contains the settings of a topic, of one broker or of all
    /// brokers.</summary>
    public static string ConfigPath(ConfigKind kind, string name) =>
        kind == ConfigKind.Topic ? MetadataKey.TopicSettings(name).Path : $"/config/brokers/{name}";

    private Blob ZnodeDataOf(MetadataValue value) => Blob.Wrap(ZnodeJson.Write(value, _clock.WallMs));
}
