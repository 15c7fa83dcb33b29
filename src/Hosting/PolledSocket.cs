using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Reference.Hosting;

/// <summary>Connects, reads and writes a socket with the threads of <see cref="Epoll"/>.</summary>
/// <remarks>No asynchronous method of the socket itself may be used, or .NET would wake its threads too. Failures are a
/// <see cref="SocketException"/> or an <see cref="ObjectDisposedException"/>, as the socket's own.</remarks>
internal sealed partial class PolledSocket : IDisposable
{
    private const int WouldBlock = 11, InProgress = 115, NoSignal = 0x4000;

    /// <summary>After so many reads without a wait, a connection continues in the thread pool. Otherwise a few fast
    /// senders could keep all threads from the other sockets.</summary>
    private const int MaxReadsInARow = 8;

    private readonly Socket _socket;
    private readonly Readiness _readable = new(), _writable = new();
    private long _key;
    private int _readsInARow;
    private bool _mayHaveBytes, _mayHaveRoom = true;

    private PolledSocket(Socket socket) => (_socket, socket.Blocking) = (socket, false);

    public static PolledSocket Accepted(Socket socket)
    {
        var polled = new PolledSocket(socket);
        polled._key = Epoll.Watch(socket.SafeHandle, polled.OnChange);
        return polled;
    }

    /// <summary>Tries the host's addresses in turn, and fails with the last one's error.</summary>
    public static async Task<TcpConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var addresses = IPAddress.TryParse(host, out var only)
            ? [only]
            : await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false);
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (var address in addresses)
        {
            try
            {
                return await ConnectAsync(new(address, port), cancellation).ConfigureAwait(false);
            }
            catch (SocketException e)
            {
                failure = e;
            }
        }
        throw failure;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (++_readsInARow > MaxReadsInARow && Epoll.IsCurrentThread) await Task.Yield();
        while (true)
        {
            if (!_mayHaveBytes)
            {
                var ready = WaitAsync(_readable, cancellation);
                if (!ready.IsCompleted) _readsInARow = 0;
                await ready.ConfigureAwait(false);
            }
            var read = Checked(Receive(_socket.SafeHandle, buffer.Span, buffer.Length, 0));
            _mayHaveBytes = read == buffer.Length;
            if (read >= 0) return read;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        while (true)
        {
            if (!_mayHaveRoom) await WaitAsync(_writable, cancellation).ConfigureAwait(false);
            var sent = Checked(Send(_socket.SafeHandle, bytes.Span, bytes.Length, NoSignal));
            _mayHaveRoom = sent >= 0;
            if (sent >= 0) return sent;
        }
    }

    /// <inheritdoc cref="ISendsFiles.TrySendAsync"/>
    public async ValueTask<int> TrySendAsync(SafeHandle file, long offset, int length)
    {
        while (Environment.Is64BitProcess)
        {
            if (!_mayHaveRoom) await _writable.TakeAsync().ConfigureAwait(false);
            _mayHaveRoom = true;
            if (Epoll.IsCurrentThread) await Task.Yield();      // The bytes may have to come from the disk.
            try
            {
                if (Checked(SendFile(_socket.SafeHandle, file, ref offset, length)) is >= 0 and var sent) return sent;
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                break;
            }
            _mayHaveRoom = false;
        }
        return 0;
    }

    /// <summary>Ends the waits. Call it after closing the socket.</summary>
    public void Dispose()
    {
        Epoll.Forget(_key);
        _readable.Set(inline: false, forGood: true);
        _writable.Set(inline: false, forGood: true);
    }

    private static async Task<TcpConnection> ConnectAsync(IPEndPoint remote, CancellationToken cancellation)
    {
        var socket = new Socket(remote.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (remote.Address.IsIPv4MappedToIPv6) socket.DualMode = true;
        var (polled, address) = (new PolledSocket(socket), remote.Serialize());
        var connection = new TcpConnection(socket, remote, polled);
        try
        {
            if (Connect(socket.SafeHandle, address.Buffer.Span, address.Size) != 0
                && Marshal.GetLastPInvokeError() != InProgress) throw new SocketException();
            polled._key = Epoll.Watch(socket.SafeHandle, polled.OnChange);
            await WaitAsync(polled._writable, cancellation).ConfigureAwait(false);
            var error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            return error == 0 ? connection : throw new SocketException(error);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private static ValueTask WaitAsync(Readiness readiness, CancellationToken cancellation)
    {
        return cancellation.CanBeCanceled ? Cancellable() : readiness.TakeAsync();

        async ValueTask Cancellable()
        {
            using (cancellation.UnsafeRegister(_ => readiness.Set(inline: false), null))
                await readiness.TakeAsync().ConfigureAwait(false);
            if (!cancellation.IsCancellationRequested) return;
            readiness.Set(inline: false);       // The socket may be ready as well, and won't say so again.
            throw new OperationCanceledException(cancellation);
        }
    }

    private void OnChange(uint events)
    {
        var hasEnded = (events & Epoll.Ended) != 0;
        var wakesReader = hasEnded || (events & Epoll.Readable) != 0;
        if ((events & (Epoll.Writable | Epoll.Broken)) != 0) _writable.Set(inline: !wakesReader);
        if (wakesReader) _readable.Set(inline: true, hasEnded);
    }

    /// <summary>Returns −1 if the call would have had to wait.</summary>
    private static int Checked(nint result) =>
        result >= 0 || Marshal.GetLastPInvokeError() == WouldBlock ? (int)result : throw new SocketException();

    [LibraryImport("libc", EntryPoint = "connect", SetLastError = true)]
    private static partial int Connect(SafeHandle socket, ReadOnlySpan<byte> address, int length);

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(SafeHandle socket, Span<byte> buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static partial nint Send(SafeHandle socket, ReadOnlySpan<byte> bytes, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "sendfile", SetLastError = true)]
    private static partial nint SendFile(SafeHandle socket, SafeHandle file, ref long offset, nint length);
}
