using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Microsoft.Win32.SafeHandles;

namespace Reference.Hosting;

/// <summary>A socket that waits in a <see cref="SocketPoller"/>. Its reader continues on the poller's thread, and its
/// writer in the thread pool.</summary>
/// <remarks>No asynchronous method of the socket may ever have had to wait. Otherwise .NET polls it too, and wakes a
/// second thread for each packet.</remarks>
internal sealed class PolledSocket
{
    private readonly Socket _socket;
    private readonly SocketPoller _poller;
    private readonly long _id;

    public PolledSocket(Socket socket, SocketPoller poller)
    {
        socket.Blocking = false;
        (_socket, _poller) = (socket, poller);
        _id = poller.Add(this, socket.SafeHandle);
    }

    public Readiness Reads { get; } = new(runsInline: true);

    public Readiness Writes { get; } = new(runsInline: false);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (true)
        {
            Reads.Lower();
            var count = _socket.Receive(buffer.Span, SocketFlags.None, out var error);
            if (HasEnded(error)) return count;
            using (Reads.RaiseOn(cancellation)) await Reads.WaitAsync().ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Returns how many of the bytes were sent.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        while (true)
        {
            Writes.Lower();
            var count = _socket.Send(bytes.Span, SocketFlags.None, out var error);
            if (HasEnded(error) || count > 0) return count;
            using (Writes.RaiseOn(cancellation)) await Writes.WaitAsync().ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Returns how many bytes were sent. The caller must copy the rest.</summary>
    public async ValueTask<int> SendFileAsync(SafeFileHandle file, long offset, int length)
    {
        var sent = 0;
        while (sent < length)
        {
            Writes.Lower();
            var count = Posix.SendFile(_socket.SafeHandle, file, offset + sent, length - sent);
            if (count == 0) break;
            if (count > 0) sent += count;
            else await Writes.WaitAsync().ConfigureAwait(false);
        }
        return sent;
    }

    /// <summary>Lets a waiting reader and writer find out that the socket has been closed.</summary>
    public void OnClosed()
    {
        _poller.Forget(_id);
        Reads.RaiseLater();
        Writes.Raise();
    }

    private static bool HasEnded(SocketError error) => error switch
    {
        SocketError.Success => true,
        SocketError.WouldBlock => false,
        _ => throw new SocketException((int)error),
    };

    /// <summary>
    /// Signals that a socket may be ready. The reader or writer resets it before each attempt, so that it can't miss an
    /// event between a failed attempt and its wait.
    /// </summary>
    internal sealed class Readiness(bool runsInline) : IValueTaskSource
    {
        private const int Lowered = 0, Awaited = 1, Raised = 2;

        private ManualResetValueTaskSourceCore<bool> _wait = new() { RunContinuationsAsynchronously = !runsInline };
        private int _state;

        public bool IsAwaited => Volatile.Read(ref _state) == Awaited;

        public void Lower() => Interlocked.Exchange(ref _state, Lowered);

        public void Raise()
        {
            if (Interlocked.Exchange(ref _state, Raised) == Awaited) _wait.SetResult(true);
        }

        /// <summary>Signals from the thread pool, for a caller that may hold a lock.</summary>
        public void RaiseLater() => ThreadPool.UnsafeQueueUserWorkItem(self => self.Raise(), this, preferLocal: false);

        public CancellationTokenRegistration RaiseOn(CancellationToken cancellation) =>
            cancellation.UnsafeRegister(self => ((Readiness)self!).RaiseLater(), this);

        public ValueTask WaitAsync()
        {
            _wait.Reset();
            return Interlocked.CompareExchange(ref _state, Awaited, Lowered) == Lowered
                ? new(this, _wait.Version)
                : ValueTask.CompletedTask;
        }

        void IValueTaskSource.GetResult(short token) => _wait.GetResult(token);

        ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _wait.GetStatus(token);

        void IValueTaskSource.OnCompleted(
            Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _wait.OnCompleted(continuation, state, token, flags);
    }
}
