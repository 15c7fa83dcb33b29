using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Blob = Reference.Coordination.Blob;

namespace Reference.Integration.Kafka;

/// <summary>
/// Imitates an Apache Kafka 3.9 broker (id 2) next to our broker 1, for the single partition t-0. It acknowledges every
/// controller request. As a leader, it has an empty log that starts at <see cref="LogStart"/>.
/// </summary>
internal sealed class KafkaStandIn : IRequestHandler, IAsyncDisposable
{
    public const long LogStart = 40;
    public const string StatePath = "/brokers/topics/t/partitions/0/state";

    private static readonly Guid TopicId = Guid.NewGuid();

    private readonly TaskCompletionSource _followed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ClientSession _session;
    private readonly KafkaServer _server;
    private readonly int _port;
    private KafkaConnection? _channel;
    private int _controllerEpoch;

    private KafkaStandIn(ClientSession session)
    {
        var (clock, silent) = (SystemClock.Instance, NullLogger.Instance);
        _server = new(TcpNetwork.Instance, this, 1 << 20, -1, new(1 << 24, "memory", clock, silent), clock, silent);
        (_session, _port) = (session, _server.Listen(new(IPAddress.Loopback, 0)).Port);
        _ = _server.RunAsync();
    }

    public ZooKeeperClient Ensemble => _session.Client;

    /// <summary>Completes when a follower fetches from the start of the log.</summary>
    public Task Followed => _followed.Task;

    /// <summary>The controller's connection to our broker.</summary>
    public KafkaConnection Channel => _channel!;

    public static async Task<KafkaStandIn> StartAsync(TestEnsemble ensemble)
    {
        var kafka = new KafkaStandIn(await ClusterSteps.OperatorOf(ensemble));
        await EnsembleFolders.CreateAsync(kafka.Ensemble);
        await kafka.PutAsync("/brokers/ids/2",
            $$"""{"features":{},"endpoints":["PLAINTEXT://127.0.0.1:{{kafka._port}}"],"version":5}""");
        return kafka;
    }

    public async Task<long> EpochAsync(int id) => (await Ensemble.ExistsAsync($"/brokers/ids/{id}"))?.Czxid ?? -1;

    public async Task<string> ReadAsync(string path)
    {
        await Ensemble.SyncAsync();
        return Encoding.UTF8.GetString((await Ensemble.GetDataAsync(path)).Data.Span);
    }

    public async Task PutAsync(string path, string text)
    {
        var data = Blob.Wrap(Encoding.UTF8.GetBytes(text));
        if (await Ensemble.ExistsAsync(path) is null) await Ensemble.CreateAsync(path, data);
        else await Ensemble.SetDataAsync(path, data);
    }

    public async Task BecomeControllerAsync()
    {
        await PutAsync("/controller", """{"version":2,"brokerid":2,"kraftControllerEpoch":-1}""");
        await PutAsync("/controller_epoch", $"{++_controllerEpoch}");
    }

    public async Task CreateTopicAsync()
    {
        await PutAsync("/brokers/topics/t",
            $$"""{"partitions":{"0":[1,2]},"topic_id":"{{TopicId.ToTopicUuid()}}","version":3}""");
        await PutAsync("/brokers/topics/t/partitions", "");
        await PutAsync("/brokers/topics/t/partitions/0", "");
    }

    /// <summary>
    /// Acts as a new Kafka controller: opens a connection with fresh correlation ids, and sends an UpdateMetadata
    /// without topics.
    /// </summary>
    public async Task GreetAsync(TestBroker ours)
    {
        _channel?.Dispose();
        _channel = await KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", ours.Port, "2", default);
        await Ensemble.SyncAsync();
        var response = await Channel.Send(Apis.UpdateMetadata, new()
        {
            ControllerId = 2,
            ControllerEpoch = _controllerEpoch,
            BrokerEpoch = await EpochAsync(1),
            LiveBrokers = [At(1, ours.Port), At(2, _port)],
        });
        Assert.Equal(ErrorCode.None, response.Error);

        static UpdateMetadataBroker At(int id, int port) =>
            new() { Id = id, Endpoints = [new() { Host = "127.0.0.1", Port = port, Listener = "PLAINTEXT" }] };
    }

    /// <summary>
    /// Writes a partition state to ZooKeeper, and sends it in a LeaderAndIsr that omits the ELR, as Kafka does.
    /// </summary>
    public async Task ElectAsync(int leader, int epoch, int[] isr, string elr = "")
    {
        await PutAsync(StatePath, $$"""
            {"controller_epoch":1,"leader":{{leader}},"leader_epoch":{{epoch}},
             "isr":[{{string.Join(',', isr)}}],"elr":[{{elr}}]}
            """);
        LeaderAndIsrPartition order = new() { Leader = leader, LeaderEpoch = epoch, Isr = isr, Replicas = [1, 2] };
        order.ZkVersion = (await Ensemble.ExistsAsync(StatePath))!.Value.Version;
        var response = await Channel.Send(Apis.LeaderAndIsr, new()
        {
            ControllerId = 2,
            ControllerEpoch = _controllerEpoch,
            BrokerEpoch = await EpochAsync(1),
            Topics = [new() { Name = "t", TopicId = TopicId, Partitions = [order] }],
            LiveLeaders = [new() { BrokerId = 2, Host = "127.0.0.1", Port = _port }],
        }, version: 7);
        Assert.Equal(ErrorCode.None, response.Topics[0].Partitions[0].Error);
    }

    /// <summary>Fetches as a follower with an empty log, in leader epoch 0.</summary>
    public async Task<ErrorCode> FetchAsync(long brokerEpoch)
    {
        using var response = await Channel.Send(Apis.Fetch, new()
        {
            Replica = new() { ReplicaId = 2, BrokerEpoch = brokerEpoch },
            Topics = [new() { TopicId = TopicId, Partitions = [new() { CurrentLeaderEpoch = 0, MaxBytes = 100 }] }],
        }, version: 17);
        return response.Topics[0].Partitions[0].Error;
    }

    public ValueTask<Message?> Handle(Api api, Message request, Caller caller) => new(request switch
    {
        ApiVersionsRequest => ApiVersionsAnswer.All(),
        UpdateMetadataRequest => new UpdateMetadataResponse(),
        LeaderAndIsrRequest => new LeaderAndIsrResponse(),
        ListOffsetsRequest { Topics: [{ Partitions: [{ Timestamp: -2 }] }] } =>
            new ListOffsetsResponse { Topics = [new() { Name = "t", Partitions = [new() { Offset = LogStart }] }] },
        OffsetForLeaderEpochRequest => new OffsetForLeaderEpochResponse
        {
            Topics = [new() { Name = "t", Partitions = [new() { LeaderEpoch = -1, EndOffset = -1 }] }],
        },
        FetchRequest { Topics: [var topic] } => Refuse(topic),
        _ => (Message?)null,
    });

    public async ValueTask DisposeAsync()
    {
        _channel?.Dispose();
        _server.Dispose();
        await _session.DisposeAsync();
    }

    /// <summary>
    /// A fetch from the log start offset gets no response. Any other gets OFFSET_OUT_OF_RANGE without offsets, as from
    /// Kafka.
    /// </summary>
    private FetchResponse? Refuse(FetchTopic topic)
    {
        FetchPartitionResult refusal = new() { Error = ErrorCode.OffsetOutOfRange };
        if (topic.Partitions[0].FetchOffset != LogStart)
            return new() { Topics = [new() { TopicId = topic.TopicId, Partitions = [refusal] }] };
        _followed.TrySetResult();
        return null;
    }
}
