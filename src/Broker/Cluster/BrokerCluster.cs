using Microsoft.Extensions.Logging;
using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>This broker's access to the rest of the cluster: the metadata from the controller, ZooKeeper, and
/// connections to other brokers.</summary>
public sealed partial class BrokerCluster : ICluster
{
    private const int ConnectMs = 2000;
    private const int MetadataWaitMs = 10_000;

    private readonly BrokerSettings _settings;
    private readonly EnsembleSession _session;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly CancellationToken _closing;
    private readonly object _gate = new();
    private readonly TaskCompletionSource _hasMetadata = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClusterView _view = ClusterView.Unknown;
    private long _selfEpoch = BrokerEpoch.Unknown.Value, _roleEpoch = BrokerEpoch.Unknown.Value;
    private string _clusterId = "";
    private FinalizedFeatures _features = FinalizedFeatures.None;

    public BrokerCluster(BrokerSettings settings, EnsembleSession session, INetwork network, IClock clock, ILogger log,
        CancellationToken closing)
    {
        (_settings, _session, _clock, _log, _closing) = (settings, session, clock, log, closing);
        Troubles = new(clock, log);
        _secondSession = NewFallbackSession();
        Entities = new(this);
        Entities.Changed += changed =>
        {
            foreach (var warning in GroupConfigs.Warnings(changed, this)) log.LogWarning("{Warning}", warning);
        };
        Configs = new(settings, ReadConfig)
        {
            Warn = (topic, warning) => log.LogWarning("topic {Topic}: {Warning}", topic, warning),
            WarnOfBroker = warning => log.LogWarning("{Warning}", warning),
        };
        Tls = new(settings, clock, log);
        Dialer = new(settings, network, Tls, clock, log);
        Configs.Changed += _ => Tls.Follow(() => Configs.Broker.Own);
    }

    internal IClock Clock => _clock;

    internal BrokerTls Tls { get; }

    internal BrokerDialer Dialer { get; }

    /// <summary>Raised with the metadata before and after each UpdateMetadata request, and with whether the broker
    /// may have missed a deletion. It confirms the request afterwards. A handler must not block.</summary>
    internal event Action<ClusterView, ClusterView, bool>? ViewChanged;

    /// <inheritdoc/>
    public BrokerId Self => new(_settings.BrokerId);

    /// <inheritdoc/>
    public BrokerEpoch SelfEpoch
    {
        get => new(Volatile.Read(ref _selfEpoch));
        set => AdoptEpoch(value, value);
    }

    /// <inheritdoc cref="Replication.Controllers.StoredRoster.UpToDate"/>
    internal BrokerSet UpToDate
    {
        get
        {
            lock (_gate) return field;
        }
        set
        {
            lock (_gate) field = value;
        }
    } = BrokerSet.Empty;

    bool ICluster.IsLegacy(BrokerId broker) => !UpToDate.Contains(broker);

    BrokerEpoch ICluster.RoleEpoch => new(Volatile.Read(ref _roleEpoch));

    /// <summary>The id of the cluster, or an empty string before the broker has joined the cluster.</summary>
    public string ClusterId
    {
        get => Volatile.Read(ref _clusterId);
        set => Volatile.Write(ref _clusterId, value);
    }

    /// <summary>The latest cluster metadata that this broker has received from the controller.</summary>
    public ClusterView View => Volatile.Read(ref _view);

    /// <summary>The feature levels that are in force. Any thread can read them.</summary>
    internal FinalizedFeatures Features
    {
        get => Volatile.Read(ref _features);
        set => Volatile.Write(ref _features, value);
    }

    /// <summary>This broker's current settings, and its cache of topic settings.</summary>
    public TopicConfigs Configs { get; }

    internal EntityConfigs Entities { get; }

    internal WritesInFlight Writes { get; } = new();

    internal BackgroundTasks Background { get; } = new();

    internal EnsembleTroubles Troubles { get; }

    internal FallbackZooKeeperSession NewFallbackSession() =>
        new(_session.NewClient, _settings.ZooKeeperSessionTimeoutMs / 2, _clock, _closing);

    /// <summary>The roles' epoch goes first, so that it is there for the first command that the new epoch admits.
    /// </summary>
    internal void AdoptEpoch(BrokerEpoch epoch, BrokerEpoch roleEpoch)
    {
        Volatile.Write(ref _roleEpoch, roleEpoch.Value);
        Volatile.Write(ref _selfEpoch, epoch.Value);
    }

    /// <inheritdoc/>
    public BrokerEpoch BrokerEpochOf(BrokerId broker) =>
        View.Brokers.TryGetValue(broker.Value, out var address) ? address.Epoch : BrokerEpoch.Unknown;

    /// <inheritdoc/>
    public TopicSettings ConfigOf(string topic) => Configs.Of(topic);

    /// <summary>This broker's settings, including those that an operator has changed while it runs.</summary>
    public BrokerSettings Settings => Configs.Broker.Settings;

    /// <summary>Returns the name of the topic with the given id, or null if the metadata has no such topic.</summary>
    public string? TopicNameOf(Guid id) => View.NameOf(id);

    /// <summary>Returns a live broker's rack, or null if it has none.</summary>
    public string? RackOf(BrokerId broker) => View.Brokers.GetValueOrDefault(broker.Value).Rack;

    /// <summary>Returns where the clients of a listener reach a broker, or null if they can't.</summary>
    public (string Host, int Port, string? Rack)? EndpointOf(BrokerId broker, string? listener)
    {
        if (!View.Brokers.TryGetValue(broker.Value, out var view)) return null;
        if (listener is null) return (view.Host, view.Port, view.Rack);
        return view.Listeners is { } all && all.TryGetValue(listener, out var address)
            ? (address.Host, address.Port, view.Rack)
            : null;
    }

    /// <summary>Updates the cluster metadata after an UpdateMetadata request. The request contains either all
    /// partitions or only the changed ones.</summary>
    public void UpdateView(UpdateMetadataRequest request, bool replacesAll) =>
        UpdateView(request, isFirst: replacesAll, replacesAll);

    /// <summary>
    /// Applies an UpdateMetadata request. Before a controller's first one (<paramref name="isFirst"/>), the broker may
    /// have missed changes, even if that request doesn't replace all metadata.
    /// </summary>
    internal void UpdateView(UpdateMetadataRequest request, bool isFirst, bool replacesAll)
    {
        lock (_gate)
        {
            var before = _view;
            Volatile.Write(ref _view, _view.After(request, replacesAll));
            var mayHaveMissedDeletion = isFirst || request.Topics.Any(t => before.HasOtherIdFor(t.Name, t.TopicId));
            if (mayHaveMissedDeletion) Configs.DoubtAll();
            foreach (var topic in replacesAll ? Configs.CachedTopics : request.Topics.Select(t => t.Name))
                if (!_view.Topics.ContainsKey(topic)) Configs.Forget(topic);
            ViewChanged?.Invoke(before, _view, mayHaveMissedDeletion);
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
        if (request.Topics.Any(topic => View.HasOtherIdFor(topic.Name, topic.TopicId))) Configs.DoubtAll();
        lock (_gate) Volatile.Write(ref _view, _view.After(request));
    }

    /// <inheritdoc/>
    public Task<KafkaConnection> Connect(BrokerId broker, CancellationToken cancellation) =>
        ConnectAs($"broker-{Self}", broker, cancellation);

    internal async Task<KafkaConnection> ConnectAs(string clientId, BrokerId broker, CancellationToken cancellation)
    {
        if (!View.Brokers.TryGetValue(broker.Value, out var address))
            throw new IOException($"broker {broker} isn't registered");
        // While the brokers move to another listener, the other's first address may have another protocol.
        if (address.Listeners?.TryGetValue(Dialer.Listener, out var ours) == true)
            address = address with { Host = ours.Host, Port = ours.Port };
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _closing);
        var late = _clock.Delay(ConnectMs, giveUp.Token);
        var connecting = Dialer.ConnectAsync(Dialer.Listener, address.Host, address.Port, clientId, giveUp.Token);
        try
        {
            // A stopping broker cancels the attempt before it has told the caller to end.
            if (await Task.WhenAny([connecting, late]).ConfigureAwait(false) == connecting && !connecting.IsCanceled)
                return await connecting.ConfigureAwait(false);
            _ = connecting.ContinueWith(Discard, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
            cancellation.ThrowIfCancellationRequested();
            throw new IOException(_closing.IsCancellationRequested ? "this broker is stopping"
                : $"broker {broker} at {address.Host}:{address.Port} can't be reached within {ConnectMs} ms");
        }
        finally
        {
            await giveUp.CancelAsync().ConfigureAwait(false);
        }
    }

    private static void Discard(Task<KafkaConnection> late)
    {
        if (late.IsCompletedSuccessfully) late.Result.Dispose();
        else _ = late.Exception;
    }
}
