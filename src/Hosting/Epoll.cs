using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Reference.Hosting;

/// <summary>Threads that wait for Linux's sockets, and run the code that awaits each on the thread that woke up.
/// </summary>
/// <remarks>.NET hands each event to the thread pool, which wakes two more threads, and for a small request that costs
/// more than the request. It can skip the pool (<see cref="TcpNetwork.CompleteInline"/>), but then a slow disk stalls
/// all sockets that share the thread. Here the kernel gives each event to any one thread that is free.</remarks>
internal static partial class Epoll
{
    public const uint Readable = 0x1, Writable = 0x4, Broken = 0x8 | 0x10, Ended = Broken | 0x2000;

    private const uint OnChange = 1u << 31;
    private const int CloseOnExec = 0x80000, Add = 1, Interrupted = 4, EventBytes = 16;

    // The kernel's struct is packed on Intel's processors only.
    private static readonly int KeyAt =
        RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 4 : 8;

    private static readonly object Gate = new();
    private static readonly Dictionary<long, Action<uint>> Watched = [];
    private static int _descriptor = -1;
    private static long _lastKey;

    /// <summary>Whether the current thread is one of those that wait for sockets.</summary>
    [field: ThreadStatic]
    public static bool IsCurrentThread { get; private set; }

    /// <summary>Reports each change of a socket until it is closed. Returns a key for <see cref="Forget"/>.</summary>
    /// <exception cref="SocketException">The kernel has no room to watch it.</exception>
    public static long Watch(SafeHandle socket, Action<uint> changed)
    {
        Span<byte> wanted = stackalloc byte[EventBytes];
        lock (Gate)
        {
            if (_descriptor < 0) Start();
            MemoryMarshal.Write(wanted, Readable | Writable | Ended | OnChange);
            MemoryMarshal.Write(wanted[KeyAt..], ++_lastKey);
            if (Control(_descriptor, Add, socket, wanted) != 0) throw new SocketException();
            Watched[_lastKey] = changed;
            return _lastKey;
        }
    }

    public static void Forget(long key)
    {
        lock (Gate) Watched.Remove(key);
    }

    private static void Start()
    {
        if ((_descriptor = Create(CloseOnExec)) < 0) throw new SocketException();
        // The spare threads stand in for event loops that wait for a disk.
        for (var left = Math.Min(Environment.ProcessorCount, 32) + 2; left > 0; left--)
            new Thread(Run) { IsBackground = true, Name = "sockets" }.UnsafeStart();
    }

    private static void Run()
    {
        IsCurrentThread = true;
        Span<byte> happened = stackalloc byte[EventBytes];
        while (true)
        {
            // A second event would have to wait for the code of the first.
            if (Wait(_descriptor, happened, count: 1, timeout: -1) == 1) Report(happened);
            else if (Marshal.GetLastPInvokeError() != Interrupted) throw new SocketException();
        }
    }

    private static void Report(ReadOnlySpan<byte> happened)
    {
        Action<uint>? changed;
        lock (Gate) Watched.TryGetValue(MemoryMarshal.Read<long>(happened[KeyAt..]), out changed);
        changed?.Invoke(MemoryMarshal.Read<uint>(happened));
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int epoll, int operation, SafeHandle socket, Span<byte> wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(int epoll, Span<byte> happened, int count, int timeout);
}
