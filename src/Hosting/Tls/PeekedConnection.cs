using System.Net;

namespace Reference.Hosting.Tls;

/// <summary>A connection whose first byte has been looked at. The first read returns that byte again.</summary>
internal sealed class PeekedConnection(IConnection connection, byte first) : IConnection
{
    /// <summary>The type of the record with which each TLS client begins. As the start of a frame's length, it would
    /// announce more than 350 MB.</summary>
    private const byte HandshakeRecord = 0x16;

    private bool _isFirstRead;

    public IConnection Inner => connection;

    public bool IsTls => first == HandshakeRecord;

    public IPEndPoint Remote => connection.Remote;

    /// <exception cref="IOException">The connection ended before its first byte.</exception>
    public static async Task<PeekedConnection> OfAsync(IConnection connection)
    {
        var first = new byte[1];
        return await connection.ReadAsync(first, default).ConfigureAwait(false) > 0
            ? new(connection, first[0])
            : throw new IOException($"{connection.Remote} closed the connection");
    }

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (_isFirstRead || buffer.IsEmpty) return connection.ReadAsync(buffer, cancellation);
        (buffer.Span[0], _isFirstRead) = (first, true);
        return new(1);
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        connection.WriteAsync(bytes, cancellation);

    public void SetPartialFrameBytes(long bytes) => connection.SetPartialFrameBytes(bytes);

    public void KeepAlive(int seconds) => connection.KeepAlive(seconds);

    public void Abort() => connection.Abort();

    public void Dispose() => connection.Dispose();
}
