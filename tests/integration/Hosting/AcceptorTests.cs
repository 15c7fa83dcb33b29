using System.Net;
using System.Net.Sockets;
using Reference.Hosting;
using Reference.Integration.Kafka;

namespace Reference.Integration.Hosting;

/// <summary>Tests what a server does while its port can't accept new connections.</summary>
public sealed class AcceptorTests : IClock, IListener
{
    private readonly Queue<Func<IConnection?>> _accepts = [];
    private readonly WarningLog _warnings = new();

    public long NowMs { get; private set; } = 1_000_000;

    public long NowUs => NowMs * 1000;

    public long WallMs => NowMs;

    public IPEndPoint Local { get; } = new(IPAddress.Loopback, 1);

    Task IClock.Delay(long ms, CancellationToken cancellation)
    {
        NowMs += ms;
        return Task.CompletedTask;
    }

    Task<IConnection?> IListener.AcceptAsync(CancellationToken cancellation) => Task.FromResult(_accepts.Dequeue()());

    public void Dispose() => _warnings.Dispose();

    [Fact, Trait("Rule", "LIMIT-ACCEPT-1")]
    public async Task A_port_that_cannot_accept_connections_tries_again_and_logs_the_reason_once_a_minute()
    {
        var pair = await Frames.Pair.ConnectAsync();
        for (var i = 0; i < 1000; i++)
            _accepts.Enqueue(() => throw new AcceptException("too few descriptors", isRefusal: false));
        _accepts.Enqueue(() => pair.Near);
        _accepts.Enqueue(() => throw new AcceptException("the last", isRefusal: true));
        _accepts.Enqueue(() => null);
        var acceptor = new Acceptor(this, this, _warnings);
        Assert.Same(pair.Near, await acceptor.AcceptAsync());
        Assert.Null(await acceptor.AcceptAsync());

        // 1000 attempts take 100 s, so the log has one line at the start and one after a minute.
        Assert.Contains("too few descriptors", await _warnings.NextAsync(), StringComparison.Ordinal);
        Assert.Contains("too few descriptors", await _warnings.NextAsync(), StringComparison.Ordinal);
        Assert.True(_warnings.IsEmpty);
        pair.Dispose();
    }

    [Fact, Trait("Rule", "LIMIT-ACCEPT-1")]
    public async Task A_client_that_resets_its_connection_does_not_disturb_other_clients()
    {
        using var listener = TcpNetwork.Instance.ListenForClients(new(IPAddress.Loopback, 0));
        for (var i = 0; i < 200; i++)
        {
            using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
            client.LingerState = new(enable: true, seconds: 0);     // closing the socket resets the connection
            await client.ConnectAsync(listener.Local);
        }
        using var last = new TcpClient();
        await last.ConnectAsync(listener.Local);
        var port = ((IPEndPoint)last.Client.LocalEndPoint!).Port;
        while (true)
        {
            using var accepted = await listener.AcceptAsync(default);
            if (accepted!.Remote.Port == port) return;
        }
    }
}
