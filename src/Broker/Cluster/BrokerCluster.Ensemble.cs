using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Broker.Cluster.EnsembleTroubles;

namespace Reference.Broker.Cluster;

/// <summary>The reads and writes that every broker sends to the ensemble, whether or not it is the
/// controller.</summary>
public sealed partial class BrokerCluster
{
    private const int ReconnectMs = 20, WhileAwayMs = 1000, SmallZnodeBytes = 1000, SoonMs = 500;

    private readonly SharedSync _sync = new();
    private readonly FallbackZooKeeperSession _secondSession;
    private readonly HashSet<(ConfigKind, string)> _unread = [];

    /// <inheritdoc cref="ZooKeeperClient.IsStalling"/>
    internal bool IsEnsembleStalling => _session.IsStalling;

    /// <summary>
    /// Returns whether the topic in ZooKeeper has the given id. If the broker knows no id, the result is true. It is
    /// false if the answer is in a znode with more than <paramref name="maxBytes"/>.
    /// </summary>
    private static async Task<bool> HasId(ZooKeeperClient client, string topic, TopicUuid id,
        int maxBytes = int.MaxValue)
    {
        if (id == TopicUuid.None) return true;
        var key = MetadataKey.Topic(topic);
        if (await client.ExistsAsync(key.Path).ConfigureAwait(false) is not { } stat) return false;
        if (TopicUuid.Derive(topic, stat.Czxid, stat.CtimeMs) == id) return true;
        if (stat.DataLength > maxBytes) return false;
        // The id may have been assigned by Apache Kafka, or the znode copied from another ensemble. If the znode has no
        // id, a controller of an older release may have dropped it.
        var (data, _) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
        var stored = ZnodeJson.TopicIdIn(data.Memory);
        return stored == id || (stored == TopicUuid.None && !id.IsDerived);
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
    public Task<PartitionState?> ReadState(PartitionId partition) => ReadState(partition, TopicUuid.None);

    /// <summary>Like <see cref="ReadState(PartitionId)"/>, but returns null if the topic no longer has the given
    /// id.</summary>
    [Rule("CTRL-ID-2")]
    public Task<PartitionState?> ReadState(PartitionId partition, TopicUuid id) => Insist("read an ISR", async client =>
    {
        // On a stalling link, thousands of ISR writes take minutes to fail.
        var written = EarlierIsrWrites;
        do
        {
            _closing.ThrowIfCancellationRequested();
            if (_session.IsStalling && await ReadSuccessor(partition, id).ConfigureAwait(false) is { } replaced)
                return replaced;
        }
        while (!written.IsCompleted
            && await Task.WhenAny([written, _clock.Delay(RetryMs, _closing)]).ConfigureAwait(false) != written);
        // ZooKeeper completes earlier writes of this session before it responds to the sync.
        await written.ConfigureAwait(false);
        await _sync.CatchUpAsync(client).ConfigureAwait(false);
        return await ReadState(client, partition, id).ConfigureAwait(false);
    });

    async Task<PartitionState?> Partitions.ICluster.TryReadState(PartitionId partition)
    {
        if (_session.IsAway || _session.IsStalling) return null;
        var reading = ReadAsync(_session.Client);
        return await _clock.IsDoneWithin(reading, SoonMs).ConfigureAwait(false)
            ? await reading.ConfigureAwait(false)
            : null;

        async Task<PartitionState?> ReadAsync(ZooKeeperClient client)
        {
            try
            {
                await _sync.CatchUpAsync(client).ConfigureAwait(false);
                return await ReadState(client, partition, TopicUuid.None).ConfigureAwait(false);
            }
            catch (Exception e) when (e is ZooKeeperException or InvalidDataException)
            {
                return null;
            }
        }
    }

    /// <summary>Returns the partition's state if it names another leader. Only then is a read through another session
    /// final, because this broker's unanswered ISR writes can no longer succeed.</summary>
    [Rule("CTRL-REACH-10")]
    private Task<PartitionState?> ReadSuccessor(PartitionId partition, TopicUuid id) =>
        _secondSession.TryAsync(async client =>
        {
            if (!_session.IsStalling) return null;      // the link has recovered while this read has waited
            await client.SyncAsync().ConfigureAwait(false);
            var state = await ReadState(client, partition, TopicUuid.None).ConfigureAwait(false);
            if (state is null || state.Leader == Self) return null;
            return await HasId(client, partition.Topic, id, SmallZnodeBytes).ConfigureAwait(false) ? state : null;
        });

    private static async Task<PartitionState?> ReadState(ZooKeeperClient client, PartitionId partition, TopicUuid id)
    {
        var key = MetadataKey.Partition(partition);
        try
        {
            var (data, stat) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
            if (!await HasId(client, partition.Topic, id).ConfigureAwait(false)) return null;
            return ((PartitionEntry)ZnodeJson.Read(key, data.Memory, stat.Version)).State;
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return null;
        }
    }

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
            if (e is ZooKeeperException { Error: not ZooKeeperError.NoNode } && IsDenial(e))
                Troubles.Report("check the orders of a controller", e);
            else _log.LogInformation("the controller epoch can't be read from the ensemble: {Reason}", e.Message);
            return 0;
        }
    }

    /// <summary>Reads from ZooKeeper which partitions this broker must store.</summary>
    public async Task<IReadOnlyCollection<PartitionId>> ReadAssigned()
    {
        var topics =
            await ReadLatest(client => client.GetChildrenAsync(MetadataKey.Topics.Path)).ConfigureAwait(false);
        var assigned = await Task.WhenAll([.. topics.Select(ReadAssigned)]).ConfigureAwait(false);
        return [.. assigned.SelectMany(partitions => partitions)];
    }

    private Task<PartitionId[]> ReadAssigned(string topic) => ReadLatest(async client =>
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
                await _clock.Delay(_session.IsAway ? WhileAwayMs : ReconnectMs, _closing).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Like <see cref="Retry"/>, but the read shows all changes from before this call. Otherwise a server that
    /// lags behind could report a znode as missing although it exists.</summary>
    [Rule("CTRL-CONFIG-4")]
    internal Task<T> ReadLatest<T>(Func<ZooKeeperClient, Task<T>> read) => Retry(async client =>
    {
        await _sync.CatchUpAsync(client).ConfigureAwait(false);
        return await read(client).ConfigureAwait(false);
    });

    /// <summary>Like <see cref="Retry"/>, but also repeats a request that the ensemble denies, after it has told the
    /// operator.</summary>
    /// <param name="task">What the request is for, such as "read an ISR".</param>
    /// <param name="ask">Sends the request.</param>
    internal async Task<T> Insist<T>(string task, Func<ZooKeeperClient, Task<T>> ask)
    {
        while (true)
        {
            try
            {
                return await Retry(ask).ConfigureAwait(false);
            }
            catch (Exception e) when (IsDenial(e))
            {
                Troubles.Report(task, e);
                await _clock.Delay(RetryMs, _closing).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns a new set of ZooKeeper watches, whose background task runs until the broker closes.</summary>
    internal GuardedWatches NewWatches()
    {
        var watches = new GuardedWatches(_clock);
        Background.Run(watches.RunAsync(_closing));
        return watches;
    }

    /// <summary>Reads the settings of a topic or of brokers from ZooKeeper. Returns null if the topic doesn't exist, or
    /// if the settings can't be read. In the second case, the broker tries again later.</summary>
    private async Task<ImmutableSortedDictionary<string, string>?> ReadConfig(ConfigKind kind, string name)
    {
        try
        {
            return await ReadLatest(client => ReadConfig(client, kind, name)).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            Troubles.Log($"the znode {ConfigPath(kind, name)} doesn't contain settings in JSON "
                + $"({e.InnerException?.Message}). The broker keeps the earlier settings, and deletes no records if it "
                + """has none. Write the znode in this form: {"version":1,"config":{"name":"value"}}""");
        }
        catch (ZooKeeperException e)
        {
            Troubles.Report($"read the settings of {(kind == ConfigKind.Topic ? "a topic" : "brokers")}", e);
        }
        Background.Run(ReadConfigLater(kind, name));
        return null;
    }

    private static async Task<ImmutableSortedDictionary<string, string>?> ReadConfig(ZooKeeperClient client,
        ConfigKind kind, string name)
    {
        // Missing settings mean "none" only if the topic existed before they were read.
        var topic = kind == ConfigKind.Topic ? client.ExistsAsync(MetadataKey.Topic(name).Path) : null;
        try
        {
            var (data, stat) = await client.GetDataAsync(ConfigPath(kind, name)).ConfigureAwait(false);
            return ((TopicOverrides)ZnodeJson.Read(MetadataKey.TopicSettings(name), data.Memory, stat.Version)).Values;
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return topic is null || await topic.ConfigureAwait(false) is not null ? TopicOverrides.None.Values : null;
        }
    }

    private async Task ReadConfigLater(ConfigKind kind, string name)
    {
        lock (_unread) if (!_unread.Add((kind, name))) return;
        await _clock.Delay(RetryMs, _closing).ConfigureAwait(false);
        lock (_unread) _unread.Remove((kind, name));
        await (kind == ConfigKind.Topic ? Configs.ReadAgain(name) : Configs.ReadBroker()).ConfigureAwait(false);
    }

    /// <summary>Returns the path of the znode that contains the settings of a topic, of one broker or of all
    /// brokers.</summary>
    public static string ConfigPath(ConfigKind kind, string name) =>
        kind == ConfigKind.Topic ? MetadataKey.TopicSettings(name).Path : $"/config/brokers/{name}";

    private Blob ZnodeDataOf(MetadataValue value) => Blob.Wrap(ZnodeJson.Write(value, _clock.WallMs));
}
