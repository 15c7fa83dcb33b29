using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Connections;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests a <c>GroupReader</c>. The test plays the part of the coordinator.</summary>
public sealed class OwnGroupReader : IDisposable, IRequestHandler
{
    private const string Host = "127.0.0.1", Topic = "topic", Range = "range";
    private const int BrokerId = 1, MemoryBytes = 16 * 1024 * 1024;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly IClock Clock = SystemClock.Instance;

    private readonly KafkaServer _server;
    private readonly int _port;
    private volatile bool _isEvicted, _isSynced;
    private Api? _ignoredOnce;

    public OwnGroupReader()
    {
        var memory = new ClientMemory(MemoryBytes, "the limit", Clock, NullLogger.Instance);
        _server = new(TcpNetwork.Instance, this, MemoryBytes, maxIdleMs: -1, memory, Clock, NullLogger.Instance);
        _port = _server.Listen(new(IPAddress.Loopback, 0)).Port;
        _ = _server.RunAsync();
    }

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task A_poll_returns_if_the_member_loses_its_partitions_while_it_asks_for_their_offsets()
    {
        ConcurrentBag<string> messages = [];
        using var cluster = Connect();
        await using var reader =
            new GroupReader(cluster, Connect(), "group", new([Topic], [Range], HeartbeatMs: 10), new(), messages.Add);

        using var timeout = new CancellationTokenSource(Limit);
        while (!_isEvicted) await reader.PollAsync().WaitAsync(timeout.Token);

        Assert.Contains($"this member lost {new TopicPartition(Topic, 0)}", messages);
    }

    [Theory, InlineData(ApiKey.JoinGroup), InlineData(ApiKey.SyncGroup), Trait("Tier", "Full")]
    public async Task A_member_joins_again_if_its_coordinator_never_responds(ApiKey key)
    {
        _ignoredOnce = key == ApiKey.JoinGroup ? Apis.JoinGroup : Apis.SyncGroup;
        using var cluster = Connect();
        await using var reader = new GroupReader(cluster, Connect(), "group",
            new([Topic], [Range], SessionTimeoutMs: 500, HeartbeatMs: 10, MaxPollMs: 500), new(), _ => { });

        using var timeout = new CancellationTokenSource(Limit);
        while (!_isSynced && !timeout.IsCancellationRequested) await reader.PollAsync();

        Assert.True(_isSynced);
    }

    ValueTask<Message?> IRequestHandler.Handle(Api api, Message request, Caller caller)
    {
        if (Interlocked.CompareExchange(ref _ignoredOnce, null, api) == api)
            return new(new TaskCompletionSource<Message?>().Task);
        if (request is SyncGroupRequest) _isSynced = true;
        if (request is OffsetFetchRequest) _isEvicted = true;
        return new(Answer(request));
    }

    private Message Answer(Message request) => request switch
    {
        ApiVersionsRequest => ApiVersionsAnswer.All(),
        MetadataRequest => new MetadataResponse { Brokers = [new() { NodeId = BrokerId, Host = Host, Port = _port }] },
        FindCoordinatorRequest => new FindCoordinatorResponse { NodeId = BrokerId, Host = Host, Port = _port },
        JoinGroupRequest => new JoinGroupResponse { GenerationId = 1, ProtocolName = Range, MemberId = "member" },
        SyncGroupRequest => Assignment(_isEvicted ? [] : [new(Topic, 0)]),
        OffsetFetchRequest => new OffsetFetchResponse { Error = ErrorCode.CoordinatorLoadInProgress },
        HeartbeatRequest => new HeartbeatResponse { Error = _isEvicted ? ErrorCode.UnknownMemberId : ErrorCode.None },
        _ => throw new NotSupportedException($"the test doesn't expect {request}"),
    };

    private static SyncGroupResponse Assignment(ImmutableSortedSet<TopicPartition> partitions) =>
        new() { Assignment = OffsetsRecords.Unwrap(ConsumerProtocol.Write(partitions)) };

    private ClusterClient Connect() => new(TcpNetwork.Instance, Clock, [(Host, _port)], "test");
}
