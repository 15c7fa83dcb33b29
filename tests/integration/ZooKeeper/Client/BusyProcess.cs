using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Integration.ZooKeeper.Client;

/// <summary>Tests that a client keeps its session even if all threads of the thread pool are blocked.</summary>
[Collection(OwnProcesses.Name)]
public sealed class BusyProcess
{
    [Fact]
    public async Task A_session_is_kept_alive_while_every_thread_of_the_pool_is_blocked()
    {
        using var server = new PingedServer();
        var settings = new ZooKeeperClientSettings { Connect = $"127.0.0.1:{server.Port}", SessionTimeoutMs = 600 };
        await using var client =
            new ZooKeeperClient(settings, TcpNetwork.Instance, new SystemClock(), NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(60_000);

        // The blocked threads may still use this object after the test has ended, so the test must not dispose it.
        var release = new TaskCompletionSource();
        for (var i = 0; i < 1000; i++) ThreadPool.UnsafeQueueUserWorkItem(_ => release.Task.Wait(), null);
        var isPinged = server.WaitForPings(times: 10);
        release.SetResult();
        Assert.True(isPinged, "the client sends no pings while all threads of the pool are blocked");
        Assert.Null(await client.ExistsAsync("/anything"));
        // The client read the server's responses late, but must not have reconnected because of that.
        Assert.Equal(1, server.Connections);
    }

    /// <summary>A minimal ZooKeeper server with its own thread. It opens sessions and responds to pings, but has no
    /// znodes.</summary>
    private sealed class PingedServer : IDisposable
    {
        private const int PingXid = -2, NoNode = -101, SessionTimeoutMs = 600;

        private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        private readonly SemaphoreSlim _pings = new(0);

        public PingedServer()
        {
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
                    Serve(socket);
                }
            }
            catch (SocketException)
            {
                // The test has ended and closed the socket.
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
                Write(socket, reply);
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
