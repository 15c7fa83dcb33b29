using System.Net;
using Reference.Broker.Connections;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests the setting <c>connections.max.idle.ms</c>. The test moves the broker's clock.</summary>
public sealed class IdleConnections : IDisposable, IRequestHandler
{
    private const int MaxIdleMs = 600_000, StepMs = MaxIdleMs / 10;

    private readonly ManualClock _clock = new();
    private readonly WarningLog _warnings = new();
    private readonly KafkaServer _server;
    private readonly int _port;
    private readonly TaskCompletionSource<Message?> _late = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _joining = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IdleConnections()
    {
        var memory = new ClientMemory(16 * 1024 * 1024, "the limit", _clock, _warnings);
        _server = new(TcpNetwork.Instance, this, 100_000, MaxIdleMs, memory, _clock, _warnings);
        _port = _server.Listen(new(IPAddress.Loopback, 0)).Port;
        _ = _server.RunAsync();
    }

    public void Dispose() => _server.Dispose();

    ValueTask<Message?> IRequestHandler.Handle(Api api, Message request, Caller caller) => request switch
    {
        ApiVersionsRequest => new(ApiVersionsAnswer.All()),
        JoinGroupRequest => new(AnswerLate()),
        _ => new(new MetadataResponse()),
    };

    [Fact, Trait("Rule", "LIMIT-CONNECT-2")]
    public async Task A_broker_closes_a_connection_that_was_idle_for_too_long()
    {
        using var idle = await ConnectAsync();
        using var busy = await ConnectAsync();
        using var waiting = await ConnectAsync();
        var response = waiting.Send(Apis.JoinGroup, new());
        await _joining.Task;
        var began = _clock.NowMs;
        while (!idle.Closed.IsCompleted)
        {
            Assert.InRange(_clock.NowMs - began, 0, 100 * MaxIdleMs);
            await busy.Send(Apis.Metadata, new());
            _clock.Advance(StepMs);
        }
        Assert.True(_clock.NowMs - began >= MaxIdleMs, $"the broker closed it after {_clock.NowMs - began} ms");

        for (var passed = 0; passed < 2 * MaxIdleMs; passed += StepMs)
        {
            await busy.Send(Apis.Metadata, new());
            _clock.Advance(StepMs);
        }
        _late.SetResult(new JoinGroupResponse { MemberId = "late" });
        Assert.Equal("late", (await response).MemberId);
    }

    [Fact, Trait("Rule", "LIMIT-CONNECT-2")]
    public async Task A_request_that_waits_behind_a_JoinGroup_does_not_keep_a_silent_connection_open()
    {
        using var silent = await ConnectAsync();
        var sent = Task.WhenAll(silent.Send(Apis.JoinGroup, new()), silent.Send(Apis.Heartbeat, new()));

        await Operating.Operator.Until(() =>
        {
            _clock.Advance(MaxIdleMs);
            return Task.FromResult(sent.IsCompleted);
        });

        await Assert.ThrowsAsync<IOException>(() => sent);
    }

    private Task<Message?> AnswerLate()
    {
        _joining.TrySetResult();
        return _late.Task;
    }

    private Task<KafkaConnection> ConnectAsync() =>
        KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", _port, "test", default);
}
