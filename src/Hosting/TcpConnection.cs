using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;

namespace Reference.Hosting;

/// <param name="polled">Does the reads and writes, or null if the socket does them itself.</param>
internal sealed class TcpConnection(Socket socket, IPEndPoint remote, PolledSocket? polled) : IConnection, ISendsFiles
{
    public IPEndPoint Remote { get; } = Unmapped(remote);

    public bool IsPolled => polled is not null;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            return await (polled?.ReceiveAsync(buffer, cancellation) ?? socket.ReceiveAsync(buffer, cancellation))
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new IOException($"the connection with {Remote} broke: {e.Message}", e);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        try
        {
            while (bytes.Length > 0)
            {
                var sent = await (polled?.SendAsync(bytes, cancellation) ?? socket.SendAsync(bytes, cancellation))
                    .ConfigureAwait(false);
                bytes = bytes[sent..];
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new IOException($"the connection with {Remote} broke: {e.Message}", e);
        }
    }

    public ValueTask<int> TrySendAsync(SafeFileHandle file, long offset, int length) =>
        polled?.TrySendAsync(file, offset, length) ?? default;

    public void KeepAlive(int seconds)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, seconds);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Setting a socket option can fail if the connection is broken. The next read then reports the error.
        }
    }

    public void Abort()
    {
        socket.Close(timeout: 0);
        polled?.Dispose();
    }

    public void Dispose()
    {
        socket.Dispose();
        polled?.Dispose();
    }

    private static IPEndPoint Unmapped(IPEndPoint endpoint) =>
        endpoint.Address.IsIPv4MappedToIPv6 ? new(endpoint.Address.MapToIPv4(), endpoint.Port) : endpoint;
}
