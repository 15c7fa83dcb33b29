using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Jute;

namespace Reference.Integration.ZooKeeper.Server;

/// <summary>Tests how a server handles clients that never finish their connect request, or never read their
/// responses.</summary>
public sealed class SilentClients : IClientPortBackend, IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly Channel<Input> _inputs = Channel.CreateUnbounded<Input>();
    private ClientPort? _port;

    IEnumerable<Metric> IClientPortBackend.Metrics() => [];

    private ClientPort Open(int connectTimeoutMs)
    {
        var ensemble = new EnsembleSettings
        {
            MyId = 1,
            DataDir = "",
            Servers = ImmutableSortedDictionary<int, (string, int)>.Empty,
            ClientAddress = new(IPAddress.Loopback, 0),
        };
        var settings =
            new ClientPortSettings { Ensemble = ensemble, ConnectTimeoutMs = connectTimeoutMs, CloseTimeoutMs = 1 };
        _port = new(settings, TcpNetwork.Instance, SystemClock.Instance, this, () => 1, NullLogger.Instance);
        _ = _port.RunAsync();
        return _port;
    }

    ServerStatus IClientPortBackend.Status => throw new NotSupportedException();

    void IClientPortBackend.Add(Input input) => _inputs.Writer.TryWrite(input);

    void IClientPortBackend.Wake()
    {
        // The test reads each input from the channel, so it needs no signal.
    }

    ValueTask IClientPortBackend.RoomAsync() => ValueTask.CompletedTask;

    void IClientPortBackend.AssertInside()
    {
        // The test plays the server's loop.
    }

    public void Dispose() => _port?.Dispose();

    [Theory, Trait("Rule", "LIMIT-CONNECT-1")]
    [InlineData("")]
    [InlineData("0000")]                // half of a length
    [InlineData("0000002c00000000")]    // half of a connect request
    public async Task A_connection_without_a_connect_request_is_closed(string hex)
    {
        using var raw = await RawClient.ConnectAsync(Open(connectTimeoutMs: 200).Local.ToString());
        try
        {
            await raw.SendBytesAsync(Convert.FromHexString(hex));
        }
        catch (IOException)
        {
            // On a busy machine the port has closed the connection already.
        }
        Assert.Null(await raw.ReceiveAsync().WaitAsync(Limit));
    }

    [Fact, Trait("Rule", "LIMIT-CONNECT-1")]
    public async Task The_server_can_close_the_connection_of_a_client_that_does_not_read()
    {
        var port = Open(connectTimeoutMs: 60_000);
        using var raw = await RawClient.ConnectAsync(port.Local.ToString());
        await raw.SendAsync(new ConnectRequest { TimeOutMs = 4000, Password = Blob.Wrap(new byte[16]) });
        var connection = Assert.IsType<ConnectRequested>(await _inputs.Reader.ReadAsync()).Connection;
        port.Run(new AnswerConnect(connection, new(7), 4000, Blob.Wrap(new byte[16])));
        var large = new DataResult(Blob.Wrap(new byte[1_000_000]), new Stat());
        for (var xid = 1; xid <= 50; xid++) port.Run(new Reply(connection, xid, 1, large));
        port.Run(new Close(connection, "the session has ended"));
        port.Flush();
        Assert.Equal(new ConnectionClosed(connection), await _inputs.Reader.ReadAsync().AsTask().WaitAsync(Limit));
    }
}
