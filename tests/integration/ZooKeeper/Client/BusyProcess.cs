using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.ZooKeeper.Client;

/// <summary>Tests that a client keeps its session even if all threads of the thread pool are blocked.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class BusyProcess
{
    private const int SessionTimeoutMs = 1800, PingMs = SessionTimeoutMs / 3, SilenceMs = 2 * PingMs;

    [Fact]
    public async Task A_session_is_kept_alive_while_every_thread_of_the_pool_is_blocked()
    {
        using var server = new PingedServer();
        await using var client = StartClient(server, new SystemClock());
        await client.WaitConnectedAsync(60_000);
        // On a busy machine, the client may have needed several attempts to connect.
        var connections = server.Connections;

        // The blocked threads may still use this object after the test has ended, so the test must not dispose it.
        var release = new TaskCompletionSource();
        for (var i = 0; i < 1000; i++) ThreadPool.UnsafeQueueUserWorkItem(_ => release.Task.Wait(), null);
        var isPinged = server.WaitForPings(times: 5);
        release.SetResult();
        Assert.True(isPinged, "the client sends no pings while all threads of the pool are blocked");
        Assert.Null(await client.ExistsAsync("/anything"));
        // The client read the server's responses late, but must not have reconnected because of that.
        Assert.Equal(connections, server.Connections);
    }

    [Theory(Timeout = 60_000), InlineData(0, 10), InlineData(200, 200), InlineData(30_000, PingMs)]
    public async Task A_client_that_was_stalled_waits_longer_before_it_leaves_a_silent_server(int stalledMs, int waitMs)
    {
        using var server = new PingedServer(answersPings: false);
        var clock = new ObservedClock();
        var client = StartClient(server, clock);
        try
        {
            await clock.Delays.Reader.ReadAsync();      // This delay is the timeout for connecting.
            await clock.PunctualDelays.Reader.ReadAsync();
            var left = new TaskCompletionSource<ClientState>();
            client.StateChanged += state => left.TrySetResult(state);

            clock.Time.Advance(SilenceMs + stalledMs);
            Assert.Equal(waitMs, await clock.Delays.Reader.ReadAsync());
            Assert.Equal(ClientState.Connected, client.State);

            clock.Time.Advance(waitMs);
            Assert.Equal(ClientState.Disconnected, await left.Task);
        }
        finally
        {
            client.Abandon();
        }
    }

    private static ZooKeeperClient StartClient(PingedServer server, IClock clock)
    {
        ZooKeeperClientSettings settings =
            new() { Connect = $"127.0.0.1:{server.Port}", SessionTimeoutMs = SessionTimeoutMs };
        var client = new ZooKeeperClient(settings, TcpNetwork.Instance, clock, NullLogger.Instance);
        client.Start();
        return client;
    }

    /// <summary>A manual clock that tells the test the length of each delay that the client starts.</summary>
    private sealed class ObservedClock : IClock
    {
        public ManualClock Time { get; } = new();

        public Channel<long> Delays { get; } = Channel.CreateUnbounded<long>();

        public Channel<long> PunctualDelays { get; } = Channel.CreateUnbounded<long>();

        public long NowMs => Time.NowMs;

        public long NowUs => Time.NowUs;

        public long WallMs => Time.WallMs;

        public Task Delay(long ms, CancellationToken cancellation) => Start(ms, Delays, cancellation);

        public Task DelayPunctually(long ms, CancellationToken cancellation) => Start(ms, PunctualDelays, cancellation);

        private Task Start(long ms, Channel<long> started, CancellationToken cancellation)
        {
            var delay = Time.Delay(ms, cancellation);
            started.Writer.TryWrite(ms);
            return delay;
        }
    }

    /// <summary>A minimal ZooKeeper server with its own thread. It opens sessions, but has no znodes. A test can make
    /// the server ignore pings.</summary>
    private sealed class PingedServer : IDisposable
    {
        private const int PingXid = -2, NoNode = -101;

        private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        private readonly SemaphoreSlim _pings = new(0);
        private readonly bool _answersPings;

        public PingedServer(bool answersPings = true)
        {
            _answersPings = answersPings;
            _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            _listener.Listen();
            new Thread(Run) { IsBackground = true }.Start();
        }

        public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

        public int Connections { get; private set; }

        /// <summary>Waits until the client has sent the given number of pings. Returns false if a ping doesn't arrive
        /// in time.</summary>
        public bool WaitForPings(int times)
        {
            for (; times > 0; times--)
                if (!_pings.Wait(TimeSpan.FromSeconds(20))) return false;
            return true;
        }

        public void Dispose() => _listener.Dispose();

        private void Run()
        {
            try
            {
                while (true)
                {
                    using var socket = _listener.Accept();
                    Connections++;
                    ServeUntilBroken(socket);
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The test has ended and closed the socket.
            }
        }

        private void ServeUntilBroken(Socket socket)
        {
            try
            {
                Serve(socket);
            }
            catch (SocketException)
            {
                // The client has given up this connection, and may open another one.
            }
        }

        private void Serve(Socket socket)
        {
            if (Read(socket) is null) return;
            var granted = new byte[37];
            BinaryPrimitives.WriteInt32BigEndian(granted.AsSpan(4), SessionTimeoutMs);
            BinaryPrimitives.WriteInt64BigEndian(granted.AsSpan(8), 1);
            BinaryPrimitives.WriteInt32BigEndian(granted.AsSpan(16), 16);       // The length of the password.
            Write(socket, granted);
            while (Read(socket) is { } request)
            {
                var xid = BinaryPrimitives.ReadInt32BigEndian(request);
                var reply = new byte[16];
                BinaryPrimitives.WriteInt32BigEndian(reply, xid);
                if (xid == PingXid) _pings.Release();
                else BinaryPrimitives.WriteInt32BigEndian(reply.AsSpan(12), NoNode);
                if (xid != PingXid || _answersPings) Write(socket, reply);
            }
        }

        private static void Write(Socket socket, byte[] body)
        {
            var frame = new byte[4 + body.Length];
            BinaryPrimitives.WriteInt32BigEndian(frame, body.Length);
            body.CopyTo(frame, 4);
            socket.Send(frame);
        }

        private static byte[]? Read(Socket socket) => ReadExactly(socket, 4) is { } length
            ? ReadExactly(socket, BinaryPrimitives.ReadInt32BigEndian(length))
            : null;

        private static byte[]? ReadExactly(Socket socket, int count)
        {
            var bytes = new byte[count];
            for (var at = 0; at < count;)
            {
                var read = socket.Receive(bytes, at, count - at, SocketFlags.None);
                if (read == 0) return null;
                at += read;
            }
            return bytes;
        }
    }
}
