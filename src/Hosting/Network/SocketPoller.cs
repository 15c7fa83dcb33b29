using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Reference.Hosting;

/// <summary>Waits for many sockets with Linux's epoll, and runs their readers on its own thread. .NET can do that too,
/// but then a reader that blocks on a disk stops all other sockets. Here, a new thread takes over.</summary>
internal sealed partial class SocketPoller
{
    private const int ReliefAfterMs = 100, MaxEvents = 256;
    private const int CloseOnExec = 0x80000, AddOperation = 1;
    private const uint In = 0x1, Out = 0x4, Failure = 0x8 | 0x10, PeerClosed = 0x2000, Edges = 1u << 31;

    // struct epoll_event is packed only on x86.
    private static readonly int IdAt = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86
        ? sizeof(uint) : sizeof(long);

    private readonly int _epoll = Create(CloseOnExec);
    private readonly ConcurrentDictionary<long, PolledSocket> _sockets = [];
    private readonly ConcurrentQueue<PolledSocket> _readable = [];
    private volatile Shift _shift = new();
    private long _lastId;

    public SocketPoller()
    {
        if (_epoll < 0) throw Failed("epoll_create1");
        Begin(_shift);
        new Thread(Supervise) { IsBackground = true, Name = "socket relief" }.UnsafeStart();
    }

    /// <summary>
    /// Registers a socket with epoll, and returns its id for <see cref="Forget"/>. Closing the socket removes it from
    /// epoll.
    /// </summary>
    public long Add(PolledSocket socket, SafeHandle handle)
    {
        var (id, wanted) = (Interlocked.Increment(ref _lastId), new byte[IdAt + sizeof(long)]);
        MemoryMarshal.Write(wanted, In | Out | PeerClosed | Edges);
        MemoryMarshal.Write(wanted.AsSpan(IdAt), id);
        _sockets[id] = socket;
        if (Control(_epoll, AddOperation, handle, wanted) == 0) return id;
        Forget(id);
        throw Failed("epoll_ctl");
    }

    public void Forget(long id) => _sockets.TryRemove(id, out _);

    private void Begin(Shift shift) =>
        new Thread(() => Serve(shift)) { IsBackground = true, Name = "sockets" }.UnsafeStart();

    private void Serve(Shift shift)
    {
        var size = IdAt + sizeof(long);
        var events = new byte[MaxEvents * size];
        while (true)
        {
            while (_readable.TryDequeue(out var socket))
            {
                shift.Turns++;
                socket.Reads.Raise();
                shift.Turns++;
            }
            if (_shift != shift) return;
            // If a signal interrupts epoll_wait, the count is negative, and the loop is skipped.
            for (var (at, count) = (0, Wait(_epoll, events, MaxEvents, Timeout.Infinite)); at < count; at++)
                Note(events.AsSpan(at * size, size));
        }
    }

    private void Note(ReadOnlySpan<byte> ready)
    {
        if (!_sockets.TryGetValue(MemoryMarshal.Read<long>(ready[IdAt..]), out var socket)) return;
        var kinds = MemoryMarshal.Read<uint>(ready);
        if ((kinds & (Out | Failure)) != 0) socket.Writes.Raise();
        if ((kinds & (In | PeerClosed | Failure)) != 0) _readable.Enqueue(socket);
    }

    /// <summary>
    /// Starts a new polling thread if the current one is stuck in one socket's reader, for example on a stalled disk.
    /// The old thread exits when that reader returns.
    /// </summary>
    private void Supervise()
    {
        for (var seen = 0; ; seen = _shift.Turns)
        {
            Thread.Sleep(ReliefAfterMs);
            if (int.IsOddInteger(seen) && _shift.Turns == seen) Begin(_shift = new());
        }
    }

    private static IOException Failed(string call) => new($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int epoll, int operation, SafeHandle socket, [In] byte[] wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait")]
    private static partial int Wait(int epoll, [Out] byte[] events, int count, int timeoutMs);

    /// <summary>The progress of one polling thread, by which the supervisor sees whether it is stuck.</summary>
    private sealed class Shift
    {
        /// <summary>Incremented before and after each reader, so it is odd while a reader runs.</summary>
        public volatile int Turns;
    }
}
