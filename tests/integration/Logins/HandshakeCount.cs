using System.Net;
using Reference.Hosting;

namespace Reference.Integration.Logins;

/// <summary>A network that counts how often a client has named SCRAM-SHA-512 on one connection without TLS.</summary>
internal sealed class HandshakeCount : INetwork
{
    private int _most;

    /// <summary>The most handshakes on one connection, since the last <see cref="Reset"/>.</summary>
    public int Most => Volatile.Read(ref _most);

    public void Reset() => Volatile.Write(ref _most, 0);

    public IListener Listen(IPEndPoint endpoint) => new Listener(this, TcpNetwork.Instance.Listen(endpoint));

    public Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        TcpNetwork.Instance.ConnectAsync(host, port, cancellation);

    private sealed class Listener(HandshakeCount count, IListener inner) : IListener
    {
        public IPEndPoint Local => inner.Local;

        public async Task<IConnection?> AcceptAsync(CancellationToken cancellation) =>
            await inner.AcceptAsync(cancellation) is { } accepted ? new Connection(count, accepted) : null;

        public void Dispose() => inner.Dispose();
    }

    private sealed class Connection(HandshakeCount count, IConnection inner) : IConnection
    {
        private int _handshakes;

        public IPEndPoint Remote => inner.Remote;

        public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            var read = await inner.ReadAsync(buffer, cancellation);
            if (buffer.Span[..read].IndexOf("SCRAM-SHA-512"u8) < 0) return read;
            lock (count) count._most = Math.Max(count._most, ++_handshakes);
            return read;
        }

        public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
            inner.WriteAsync(bytes, cancellation);

        public void Abort() => inner.Abort();

        public void Dispose() => inner.Dispose();
    }
}
