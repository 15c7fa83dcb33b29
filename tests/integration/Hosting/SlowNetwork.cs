using System.Collections.Concurrent;
using System.Net;
using Reference.Hosting;

namespace Reference.Integration.Hosting;

/// <summary>A network on which each connection carries at most 250 kB/s in each direction.</summary>
internal sealed class SlowNetwork : INetwork
{
    private const int PieceBytes = 5000, BytesPerMs = 250, ManyBytes = 50_000;

    /// <summary>Completes when a long message has begun to arrive.</summary>
    public TaskCompletionSource Busy { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>How many bytes each closed connection had received, if it was more than a few.</summary>
    public ConcurrentQueue<long> ClosedAfterBytes { get; } = new();

    /// <summary>If this is set, connections to the other listeners of this network are fast.</summary>
    public int? OnlySlowPort { get; init; }

    public IListener Listen(IPEndPoint endpoint) => (OnlySlowPort ?? endpoint.Port) == endpoint.Port
        ? new Listener(this, TcpNetwork.Instance.Listen(endpoint))
        : TcpNetwork.Instance.Listen(endpoint);

    public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        new Connection(this, await TcpNetwork.Instance.ConnectAsync(host, port, cancellation));

    private sealed class Listener(SlowNetwork network, IListener inner) : IListener
    {
        public IPEndPoint Local => inner.Local;

        public async Task<IConnection?> AcceptAsync(CancellationToken cancellation) =>
            await inner.AcceptAsync(cancellation) is { } accepted ? new Connection(network, accepted) : null;

        public void Dispose() => inner.Dispose();
    }

    private sealed class Connection(SlowNetwork network, IConnection inner) : IConnection
    {
        private long _received;

        public IPEndPoint Remote => inner.Remote;

        public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            var count = await inner.ReadAsync(buffer[..Math.Min(buffer.Length, PieceBytes)], cancellation);
            await Task.Delay(count / BytesPerMs, cancellation);
            if (Interlocked.Add(ref _received, count) > ManyBytes) network.Busy.TrySetResult();
            return count;
        }

        public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
        {
            for (int piece; !bytes.IsEmpty; bytes = bytes[piece..])
            {
                await Task.Delay((piece = Math.Min(bytes.Length, PieceBytes)) / BytesPerMs, cancellation);
                await inner.WriteAsync(bytes[..piece], cancellation);
            }
        }

        public void Abort()
        {
            NoteClosed();
            inner.Abort();
        }

        public void Dispose()
        {
            NoteClosed();
            inner.Dispose();
        }

        private void NoteClosed()
        {
            if (Interlocked.Read(ref _received) is > ManyBytes and var bytes) network.ClosedAfterBytes.Enqueue(bytes);
        }
    }
}
