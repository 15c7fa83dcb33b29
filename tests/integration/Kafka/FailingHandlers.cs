using System.Net;
using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests that a bug which one connection meets ends only that connection.</summary>
public sealed class FailingHandlers : IRequestHandler
{
    [Theory, InlineData("a read"), InlineData("a change"), InlineData("the end of the connection")]
    public async Task An_exception_ends_only_its_connection(string where)
    {
        var (log, clock) = (new WarningLog(), SystemClock.Instance);
        using var server = new KafkaServer(
            TcpNetwork.Instance, this, 1 << 20, -1, new(1 << 26, "queued.max.bytes", clock, log), clock, log);
        var port = server.Listen(new(IPAddress.Loopback, 0)).Port;
        var running = server.RunAsync();

        using (var client = await ClusterSteps.ConnectAsync(port))
        {
            if (where == "a read") await AssertClosed(client.Send(Apis.Metadata, new()));
            else if (where == "a change") await AssertClosed(client.Send(Apis.EndTxn, new()));
            else await client.Send(Apis.Heartbeat, new());
        }

        await log.NextWithAsync("closed");
        await Operating.Operator.Until(() => Task.FromResult(server.ConnectionCount == 0));
        using var next = await ClusterSteps.ConnectAsync(port);
        Assert.False(running.IsCompleted);

        static Task AssertClosed(Task request) =>
            Assert.ThrowsAsync<IOException>(() => request.WaitAsync(TimeSpan.FromSeconds(60)));
    }

    ValueTask<Message?> IRequestHandler.Handle(Api api, Message request, Caller caller)
    {
        if (request is ApiVersionsRequest) return new(ApiVersionsAnswer.All());
        if (request is not HeartbeatRequest) throw new InvalidOperationException("a bug");
        caller.Closed.Register(() => throw new InvalidOperationException("a bug"));
        return new(new HeartbeatResponse());
    }
}
