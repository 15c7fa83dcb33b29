using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>Reports that a Kafka cluster couldn't carry out a request.</summary>
public sealed class KafkaException(ErrorCode error, string message) : Exception($"{message}: {error}")
{
    public ErrorCode Error { get; } = error;
}

/// <summary>Knows the brokers of a Kafka cluster and the leader of each partition, and keeps connections to the
/// brokers. This class is thread-safe.</summary>
/// <param name="network">The network that connects to the brokers.</param>
/// <param name="clock">The clock for timeouts.</param>
/// <param name="bootstrap">The addresses to try when no known broker responds.</param>
/// <param name="clientId">The name of this client in the brokers' logs.</param>
public sealed class ClusterClient(INetwork network, IClock clock, IReadOnlyList<(string Host, int Port)> bootstrap,
    string clientId) : IDisposable
{
    private const int ConnectTimeoutMs = 3000;
    private const int MetadataTimeoutMs = 3000;

    private readonly object _gate = new();
    private readonly Dictionary<(string Host, int Port), Task<KafkaConnection>> _connections = [];
    private ImmutableDictionary<int, (string Host, int Port)> _brokers = ImmutableDictionary<int, (string, int)>.Empty;
    private ImmutableDictionary<string, MetadataTopic> _topics = ImmutableDictionary<string, MetadataTopic>.Empty;
    private int _controller = -1;
    private int _rotation;
    private bool _disposed;

    public IClock Clock => clock;

    /// <summary>Whether the addresses are those of controllers, which then take the brokers' place.</summary>
    internal bool AsksControllers { get; init; }

    /// <summary>The ids of all brokers in the latest metadata, each with the broker's address.</summary>
    public ImmutableDictionary<int, (string Host, int Port)> Brokers => Volatile.Read(ref _brokers);

    /// <summary>The id of the broker that is the controller, according to the latest metadata. −1 means that no
    /// controller is known.</summary>
    public int Controller => Volatile.Read(ref _controller);

    /// <summary>Returns a topic from the latest metadata, or null if the topic is unknown or has an error.</summary>
    public MetadataTopic? Topic(string name) =>
        Volatile.Read(ref _topics).GetValueOrDefault(name) is { Error: ErrorCode.None } topic ? topic : null;

    /// <summary>Returns the id of the broker that leads a partition, according to the latest metadata. Returns −1 if no
    /// leader is known.</summary>
    public int LeaderOf(string topic, int partition)
    {
        foreach (var one in Topic(topic)?.Partitions ?? [])
            if (one.Index == partition)
                return one.Error is ErrorCode.None or ErrorCode.ReplicaNotAvailable ? one.LeaderId : -1;
        return -1;
    }

    /// <summary>Asks a broker for new metadata, and stores the metadata in this client. If the broker doesn't respond,
    /// the client asks another broker.</summary>
    /// <param name="topics">The topics to ask for. Null stands for all topics.</param>
    /// <param name="create">Whether the broker may create topics that don't exist.</param>
    /// <param name="askLast">The id of a broker to ask last, because it seems not to respond. −1 stands for
    /// none.</param>
    /// <exception cref="IOException">No broker responds.</exception>
    public async Task<MetadataResponse> RefreshAsync(IReadOnlyCollection<string>? topics, bool create = false,
        int askLast = -1)
    {
        var request = new MetadataRequest
        {
            Topics = topics?.Select(name => new MetadataTopicName { Name = name }).ToArray(),
            AllowAutoTopicCreation = create,
        };
        IOException? last = null;
        var silent = Brokers.GetValueOrDefault(askLast);
        foreach (var address in Candidates().OrderBy(a => a == silent))
        {
            try
            {
                var connection = await ConnectionTo(address).ConfigureAwait(false);
                var sent = AsksControllers ? ListControllersAsync(connection) : connection.Send(Apis.Metadata, request);
                var response = await WithTimeout(sent, MetadataTimeoutMs, connection).ConfigureAwait(false);
                StoreMetadata(response, all: topics is null);
                return response;
            }
            catch (IOException e) when (e is not LoginRefusedException)
            {
                Disconnect(address);
                last = e;
            }
        }
        var at = string.Join(", ", bootstrap.Select(b => $"{b.Host}:{b.Port}"));
        var failure = AsksControllers ? $"no controller at {at} responds" : $"no broker responds at {at}";
        throw new IOException($"{failure}: {last?.Message}", last);
    }

    /// <summary>Returns a connection to a broker. Opens a new connection if there is none or if the old one is
    /// broken.</summary>
    /// <exception cref="IOException">The metadata doesn't list the broker, or the broker can't be reached.</exception>
    public Task<KafkaConnection> ConnectionTo(int broker) =>
        Brokers.TryGetValue(broker, out var address)
            ? ConnectionTo(address)
            : throw new IOException($"the cluster's metadata doesn't list broker {broker}");

    /// <summary>Returns another client that already knows the brokers.</summary>
    internal ClusterClient WithOwnConnections() => new(network, clock, bootstrap, clientId) { _brokers = Brokers };

    /// <summary>Returns a connection to the cluster's controller.</summary>
    /// <exception cref="IOException">No controller is known, or the controller can't be reached.</exception>
    public async Task<KafkaConnection> ConnectionToController()
    {
        if (Controller < 0) await RefreshAsync([]).ConfigureAwait(false);
        return await ConnectionTo(Controller).ConfigureAwait(false);
    }

    /// <summary>Returns a connection to any broker that can be reached.</summary>
    /// <exception cref="IOException">No broker can be reached.</exception>
    public async Task<KafkaConnection> AnyConnection()
    {
        IOException? last = null;
        foreach (var address in Candidates())
        {
            try { return await ConnectionTo(address).ConfigureAwait(false); }
            catch (IOException e) when (e is not LoginRefusedException) { last = e; }
        }
        throw new IOException($"no broker responds: {last?.Message}", last);
    }

    /// <summary>Closes the connection to a broker. Requests that still wait for this broker's response fail.</summary>
    public void Disconnect(int broker)
    {
        if (Brokers.TryGetValue(broker, out var address)) Disconnect(address);
    }

    /// <summary>Waits for a task and returns its result. Throws an <see cref="IOException"/> if the task takes too
    /// long.</summary>
    public Task<T> WithTimeout<T>(Task<T> task, long ms) => WithTimeout(task, ms, from: null);

    /// <summary>Waits for a response. The timeout begins again as long as a response is arriving.</summary>
    [Rule("LIMIT-SLOW-2")]
    internal async Task<T> WithTimeout<T>(Task<T> task, long ms, KafkaConnection? from)
    {
        if (task.IsCompleted) return await task.ConfigureAwait(false);
        using var timer = new CancellationTokenSource();
        var reads = from?.Reads;
        while (await Task.WhenAny([task, clock.Delay(ms, timer.Token)]).ConfigureAwait(false) != task)
        {
            if (from is { IsReceiving: true } && reads != (reads = from.Reads)) continue;
            _ = task.ContinueWith(late => _ = late.Exception, CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            throw new IOException($"no response within {ms} ms");
        }
        await timer.CancelAsync().ConfigureAwait(false);
        return await task.ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Task<KafkaConnection>[] open;
        lock (_gate)
        {
            _disposed = true;
            open = [.. _connections.Values];
            _connections.Clear();
        }
        foreach (var connection in open) Close(connection);
    }

    /// <summary>Returns the addresses at which this client tries to reach the cluster. The known brokers come first,
    /// and each call begins with a different broker. The bootstrap addresses follow.</summary>
    private List<(string Host, int Port)> Candidates()
    {
        var known = Brokers.OrderBy(b => b.Key).Select(b => b.Value).ToList();
        var rotation = (uint)Interlocked.Increment(ref _rotation);
        List<(string, int)> all = [];
        for (var i = 0; i < known.Count; i++) all.Add(known[(int)((rotation + (uint)i) % (uint)known.Count)]);
        for (var i = 0; i < bootstrap.Count; i++)
            if (bootstrap[(int)((rotation + (uint)i) % (uint)bootstrap.Count)] is var address && !all.Contains(address))
                all.Add(address);
        return all;
    }

    private Task<KafkaConnection> ConnectionTo((string Host, int Port) address)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (_connections.TryGetValue(address, out var existing)
                && !(existing.IsFaulted || existing.IsCanceled
                    || (existing.IsCompletedSuccessfully && existing.Result.IsBroken)))
                return existing;
            if (existing is not null) Close(existing);
            return _connections[address] = ConnectAsync(address);
        }
    }

    private async Task<KafkaConnection> ConnectAsync((string Host, int Port) address)
    {
        using var giveUp = new CancellationTokenSource();
        var connecting = KafkaConnection.ConnectAsync(network, address.Host, address.Port, clientId, giveUp.Token);
        try
        {
            return await WithTimeout(connecting, ConnectTimeoutMs).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            throw new IOException($"{address.Host}:{address.Port} can't be reached", e);
        }
        finally
        {
            await giveUp.CancelAsync().ConfigureAwait(false);
        }
    }

    private void Disconnect((string Host, int Port) address)
    {
        Task<KafkaConnection>? connection;
        lock (_gate) _connections.Remove(address, out connection);
        if (connection is not null) Close(connection);
    }

    private static void Close(Task<KafkaConnection> connection) =>
        _ = connection.ContinueWith(done =>
        {
            if (done.IsCompletedSuccessfully) done.Result.Dispose();
            else _ = done.Exception;
        }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private static async Task<MetadataResponse> ListControllersAsync(KafkaConnection controller)
    {
        var cluster = await controller.Send(Apis.DescribeCluster, new() { EndpointType = 2 }).ConfigureAwait(false);
        if (cluster.Error != ErrorCode.None) throw new KafkaException(cluster.Error, "the controllers");
        return new()
        {
            ClusterId = cluster.ClusterId,
            ControllerId = cluster.ControllerId,
            Brokers = [.. cluster.Brokers.Select(b =>
                new MetadataBroker { NodeId = b.NodeId, Host = b.Host, Port = b.Port })],
        };
    }

    private void StoreMetadata(MetadataResponse response, bool all)
    {
        lock (_gate)
        {
            if (response.Brokers.Length > 0)
                _brokers = response.Brokers.ToImmutableDictionary(b => b.NodeId, b => (b.Host, b.Port));
            _controller = response.ControllerId;
            _topics = all
                ? response.Topics.ToImmutableDictionary(t => t.Name)
                : _topics.SetItems(response.Topics.Select(t => KeyValuePair.Create(t.Name, t)));
        }
    }
}
