using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Broker;
using Reference.Broker.Connections;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Clients.Kafka;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Configuration;

/// <summary>The base of tests that start brokers from the lines of a file, in the process of the tests.</summary>
public abstract class ConfiguredCluster : IAsyncLifetime
{
    /// <summary>How long a test waits. A test proves that a short time applies by waiting for more than the default
    /// time would allow within this limit.</summary>
    private protected static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly Dictionary<int, (KafkaBroker Broker, FileDisk Disk)> _brokers = [];
    private readonly List<IDisposable> _open = [];
    private EnsembleServer? _ensemble;
    private Task _ensembleRuns = Task.CompletedTask;

    private protected TemporaryFolder Folder { get; } = new();

    private protected int EnsemblePort => _ensemble!.ClientAddress.Port;

    private protected INetwork Network { get; set; } = TcpNetwork.Instance;

    private protected IClock Clock { get; set; } = SystemClock.Instance;

    private protected BrokerObservers Observers { get; set; } = BrokerObservers.None;

    private protected StorageLimits Limits { get; set; } = new();

    private protected ILoggerFactory Loggers { get; set; } = new ServerLogs("the brokers");

    private protected Func<IRequestHandler, IRequestHandler> Intercept { get; set; } = handler => handler;

    /// <summary>Gets a broker's id and its first log folder, and returns the disk that the broker uses.</summary>
    private protected Func<int, IDisk, IDisk> DiskOf { get; set; } = (_, disk) => disk;

    public ValueTask InitializeAsync()
    {
        StartEnsemble();
        return ValueTask.CompletedTask;
    }

    /// <summary>The ensemble gets a new port, so no broker may be running.</summary>
    private protected async Task RestartEnsemble(Action whileStopped)
    {
        _ensemble!.Stop();
        await _ensembleRuns;
        _ensemble.Dispose();
        _open.Remove(_ensemble);
        whileStopped();
        StartEnsemble();
    }

    private void StartEnsemble()
    {
        var settings = new EnsembleSettings
        {
            MyId = 1,
            DataDir = Folder.At("ensemble"),
            Servers = ImmutableSortedDictionary<int, (string, int)>.Empty.Add(1, ("127.0.0.1", 0)),
            ClientAddress = new(IPAddress.Loopback, 0),
            Whitelist = ["*"],
        };
        var disk = new FileDisk(settings.DataDir);
        _ensemble = EnsembleServer.Open(settings, Network, disk, Clock, new ServerLogs("the ensemble"));
        _open.AddRange([_ensemble, disk]);
        _ensembleRuns = _ensemble.RunAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var id in _brokers.Keys.ToList()) await Stop(id);
        _ensemble!.Stop();
        await _ensembleRuns;
        foreach (var open in _open) open.Dispose();
        Folder.Dispose();
    }

    private protected virtual string[] FileOf(int id) =>
    [
        $"broker.id={id}", "listeners=PLAINTEXT://127.0.0.1:0", $"log.dirs={Folder.At($"{id}")}",
        $"zookeeper.connect=127.0.0.1:{EnsemblePort}", "offsets.topic.num.partitions=1",
        "offsets.topic.replication.factor=1", "controlled.shutdown.enable=false",
    ];

    /// <summary>Starts a broker, and returns a connection as soon as the broker knows all that run.</summary>
    private protected async Task<KafkaConnection> Start(int id, params string[] lines)
    {
        await Register(id, lines);
        await Until(async () =>
        {
            using var asking = await Connect(id);
            var metadata = await asking.Send(Apis.Metadata, new MetadataRequest());
            return metadata.ControllerId >= 0 && metadata.Brokers.Length == _brokers.Count;
        });
        return await Connect(id);
    }

    /// <summary>Starts a broker, but doesn't wait until a controller has reached it.</summary>
    private protected async Task Register(int id, params string[] lines)
    {
        var settings = BrokerSettings.From(TestSettings.Parse("server.properties", [.. FileOf(id), .. lines]));
        var disk = new FileDisk(settings.LogDir);
        var broker = new KafkaBroker(settings, Network, DiskOf(id, disk), Clock, Loggers, Observers)
        {
            Storage = Limits,
            Intercept = Intercept,
        };
        _brokers[id] = (broker, disk);
        await broker.StartAsync().WaitAsync(Limit);
    }

    private protected async Task Stop(int id)
    {
        _brokers.Remove(id, out var running);
        await running.Broker.StopAsync();
        running.Disk.Dispose();
    }

    private protected BrokerParts PartsOf(int id) => _brokers[id].Broker.Parts;

    private protected bool HasFailed(int id) => _brokers[id].Broker.Failed.IsFaulted;

    private protected string? WhyNotHealthy(int id) => _brokers[id].Broker.Monitored.WhyNotHealthy;

    /// <summary>Returns the port of a listener. A broker without one of that name gives its first.</summary>
    private protected int PortOf(int id, string listener = "PLAINTEXT") =>
        (_brokers[id].Broker.Endpoints.GetValueOrDefault(listener) ?? _brokers[id].Broker.Endpoint!).Port;

    private protected async Task<KafkaConnection> Connect(int id)
    {
        var connection = await KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", PortOf(id), "t", default);
        _open.Add(connection);
        return connection;
    }

    /// <summary>Creates a topic with one partition, whose settings have the form <c>key=value</c>.</summary>
    private protected static async Task Create(
        KafkaConnection controller, string topic, int[] replicas, params string[] settings)
    {
        var result = await TryCreate(controller, new()
        {
            Name = topic,
            Assignments = [new() { BrokerIds = replicas }],
            Configs = [.. settings.Select(s => s.Split('='))
                .Select(s => new TopicSetting { Name = s[0], Value = s[1] })],
        });
        Assert.Equal((ErrorCode.None, null), (result.Error, result.ErrorMessage));
        await UntilLeader(controller, topic, replicas[0]);
    }

    private protected static async Task<CreatableTopicResult> TryCreate(
        KafkaConnection controller, CreatableTopic topic) =>
        (await controller.Send(Apis.CreateTopics, new CreateTopicsRequest { Topics = [topic] })).Topics[0];

    private protected static async Task<MetadataTopic> Describe(
        KafkaConnection broker, string topic, bool create = false) =>
        (await broker.Send(Apis.Metadata,
            new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = create })).Topics[0];

    private protected static Task UntilLeader(KafkaConnection broker, string topic, int leader) =>
        Until(async () => (await Describe(broker, topic)).Partitions is [var first, ..] && first.LeaderId == leader);

    private protected static async Task<ProducePartitionResult> Produce(
        KafkaConnection leader, string topic, byte[] batch, short acks = -1)
    {
        var request = new ProduceRequest
        {
            Acks = acks,
            TimeoutMs = (int)Limit.TotalMilliseconds,
            Topics = [new() { Name = topic, Partitions = [new() { Records = new(batch) }] }],
        };
        return (await leader.Send(Apis.Produce, request)).Topics[0].Partitions[0];
    }

    private protected static FetchRequest FetchOf(string topic, long offset = 0) => new()
    {
        Topics = [new() { Name = topic, Partitions = [new() { FetchOffset = offset, MaxBytes = 1_000_000 }] }],
    };

    private protected static async Task<(ErrorCode Error, byte[] Batches)> Fetch(KafkaConnection leader, string topic)
    {
        using var response = await leader.Send(Apis.Fetch, FetchOf(topic));
        var partition = response.Topics[0].Partitions[0];
        return (partition.Error, partition.Records.Memory.ToArray());
    }

    private protected static async Task Until(Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!await holds().WaitAsync(limit.Token)) await Task.Delay(5, limit.Token);
    }
}
