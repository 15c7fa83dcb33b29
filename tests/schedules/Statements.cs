using System.Collections.Concurrent;
using System.Threading.Channels;

namespace Reference.Schedules;

/// <summary>What the tasks of a generated program share.</summary>
internal sealed class Shared
{
    public readonly object Monitor = new();
    public readonly Lock Lock = new();
    public readonly SemaphoreSlim Mutex = new(1), Signal = new(0, 1);
    public readonly TaskCompletionSource<int> Inline = new();
    public readonly TaskCompletionSource<int> Posted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    public readonly CancellationTokenSource Cancellation = new();
    public readonly Channel<int> Channel = System.Threading.Channels.Channel.CreateBounded<int>(1);
    public readonly ConcurrentQueue<int> Queue = new();
    public readonly ConcurrentStack<int> Stack = new();
    public readonly ConcurrentDictionary<int, int> Map = new();
    public readonly List<int> Guarded = [];
    public readonly int[] Array = new int[2];
    public readonly Lazy<int> Lazy;
    public int X, Y;
    public bool IsPulsed;

    public Shared() => Lazy = new(() => Interlocked.Increment(ref X));
}

/// <summary>One statement. It gets the number of its task, and returns what it has seen.</summary>
internal sealed record Statement(
    string Name, Func<Shared, int, int>? Run, Func<Shared, int, Task<int>>? RunAsync = null);

/// <summary>Statements that use the same objects, and so can tell orders apart.</summary>
/// <param name="Release">The program does this last, and so ends every wait of these statements.</param>
internal sealed record Family(Statement[] Statements, Statement? Release = null);

internal static class Statements
{
    /// <summary>A fence follows each plain write, because the search assumes that nothing is reordered.</summary>
    public static Family[] Families { get; } =
    [
        new([
            new("read X", (s, _) => s.X),
            new("read Y", (s, _) => Volatile.Read(ref s.Y)),
            new("X = n", (s, n) => Fenced(s.X = n)),
            new("X += n", (s, n) => Fenced(s.X += n)),
            new("Y = X", (s, _) => Fenced(s.Y = s.X)),
            new("Increment Y", (s, _) => Interlocked.Increment(ref s.Y)),
            new("CompareExchange X", (s, n) => Interlocked.CompareExchange(ref s.X, n, 0)),
            new("Lazy", (s, _) => s.Lazy.Value),
            Async("Yield", async (_, _) => { await Task.Yield(); return 0; }),
            Async("Run X = n", (s, n) => Task.Run(() => Fenced(s.X = n))),
            Async("WhenAny", async (s, n) => await await Task.WhenAny(Task.Run(() => s.X), Task.Run(() => -1))),
            new("IsCompleted", (s, n) => Task.Run(() => Fenced(s.Y = n)).IsCompleted ? 1 : 0),
        ]),
        new([
            new("read [0]", (s, _) => s.Array[0]),
            new("[n % 2] += n", (s, n) => Fenced(s.Array[n % 2] += n)),
            new("span [1] = n", (s, n) => Fenced(s.Array.AsSpan()[1] = n)),
            new("Exchange [0]", (s, n) => Interlocked.Exchange(ref s.Array[0], n)),
            new("IndexOf", (s, _) => Array.IndexOf(s.Array, 0, 1)),
        ]),
        new([
            new("lock X += n", (s, n) => { lock (s.Monitor) return s.X += n; }),
            new("Lock X += n", (s, n) => { lock (s.Lock) return s.X += n; }),
            new("both locks", (s, n) => { lock (s.Monitor) lock (s.Lock) return s.Y += n; }),
            new("lock Add", (s, n) => { lock (s.Lock) { s.Guarded.Add(n); return s.Guarded.Count; } }),
            new("lock Sum", (s, _) => { lock (s.Lock) return s.Guarded.Sum(); }),
            new("TryEnter", (s, n) => TryLocked(s, n, 0)),
            new("TryEnter 1 ms", (s, n) => TryLocked(s, n, 1)),
            new("Wait", (s, _) => { lock (s.Monitor) return s.IsPulsed || !Monitor.Wait(s.Monitor) ? -1 : s.X; }),
            new("Wait 1 ms", (s, _) => { lock (s.Monitor) return Monitor.Wait(s.Monitor, 1) ? 1 : 0; }),
            new("Pulse", (s, _) => { lock (s.Monitor) Monitor.Pulse(s.Monitor); return 0; }),
        ], new("PulseAll", PulseAll)),
        new([
            new("CurrentCount", (s, _) => s.Signal.CurrentCount + 2 * s.Mutex.CurrentCount),
            new("Release", (s, _) => s.Signal.Release()),
            new("Wait 0", (s, _) => s.Signal.Wait(0) ? 1 : 0),
            new("Wait 1 ms", (s, _) => s.Signal.Wait(1) ? 1 : 0),
            new("Wait, X += n", (s, n) => { s.Mutex.Wait(); return Released(s, s.X += n); }),
            Async("WaitAsync, X += n", async (s, n) => { await s.Mutex.WaitAsync(); return Released(s, s.X += n); }),
            Async("WaitAsync token", async (s, _) => { await s.Signal.WaitAsync(s.Cancellation.Token); return 1; }),
        ], new("Cancel", Cancel)),
        new([
            new("TrySetResult", (s, n) => s.Inline.TrySetResult(n) ? 1 : 0),
            new("SetResult posted", (s, n) => { s.Posted.SetResult(n); return 0; }),
            new("IsCompleted", (s, _) => (s.Inline.Task.IsCompleted ? 1 : 0) + (s.Posted.Task.IsCompleted ? 2 : 0)),
            new("X += n", (s, n) => Fenced(s.X += n)),
            Async("await", (s, _) => s.Inline.Task),
            Async("await posted", (s, _) => s.Posted.Task),
            Async("WhenAll", async (s, _) => (await Task.WhenAll(s.Inline.Task, s.Posted.Task))[1]),
            Async("WhenAny", async (s, _) => await Task.WhenAny(s.Inline.Task, s.Posted.Task) == s.Inline.Task ? 1 : 0),
        ], new("complete", (s, _) => (s.Inline.TrySetResult(9) ? 1 : 0) + (s.Posted.TrySetResult(9) ? 2 : 0))),
        new([
            new("Cancel", Cancel),
            new("IsCancellationRequested", (s, _) => s.Cancellation.IsCancellationRequested ? 1 : 0),
            new("Register", Register),
            new("read Y", (s, _) => s.Y),
            Async("Delay", async (s, _) => { await Task.Delay(1, s.Cancellation.Token); return s.Y; }),
            Async("Run token", (s, _) => Task.Run(() => s.Y, s.Cancellation.Token)),
        ]),
        new([
            new("TryWrite", (s, n) => s.Channel.Writer.TryWrite(n) ? 1 : 0),
            new("TryRead", (s, _) => s.Channel.Reader.TryRead(out var item) ? item : -1),
            new("Count", (s, _) => s.Channel.Reader.Count),
            Async("ReadAsync", async (s, _) => await s.Channel.Reader.ReadAsync()),
            Async("WaitToReadAsync", async (s, _) => await s.Channel.Reader.WaitToReadAsync() ? 1 : 0),
            Async("WriteAsync", async (s, n) => { await s.Channel.Writer.WriteAsync(n); return 0; }),
        ], new("TryComplete", (s, _) => s.Channel.Writer.TryComplete() ? 1 : 0)),
        new([
            new("Enqueue", (s, n) => { s.Queue.Enqueue(n); return 0; }),
            new("TryDequeue", (s, _) => s.Queue.TryDequeue(out var item) ? item : -1),
            new("Count", (s, _) => s.Queue.Count),
            new("Sum", (s, _) => s.Queue.Sum()),
            new("Push", (s, n) => { s.Stack.Push(n); return 0; }),
            new("TryPop to X", (s, _) => s.Stack.TryPop(out var item) ? Fenced(s.X = item) : -1),
            new("TryAdd", (s, n) => s.Map.TryAdd(0, n) ? 1 : 0),
            new("TryRemove", (s, _) => s.Map.TryRemove(0, out var item) ? item : -1),
            new("GetOrAdd", (s, _) => s.Map.GetOrAdd(0, _ => Interlocked.Increment(ref s.Y))),
            new("AddOrUpdate", (s, n) => s.Map.AddOrUpdate(0, n, (_, old) => old + n)),
        ]),
    ];

    private static Statement Async(string name, Func<Shared, int, Task<int>> run) => new(name, null, run);

    private static int Fenced(int value)
    {
        Interlocked.MemoryBarrier();
        return value;
    }

    private static int Released(Shared s, int value)
    {
        s.Mutex.Release();
        return value;
    }

    private static int Cancel(Shared s, int task)
    {
        s.Cancellation.Cancel();
        return 0;
    }

    private static int Register(Shared s, int task)
    {
        s.Cancellation.Token.Register(() => Interlocked.Increment(ref s.Y));
        return 0;
    }

    private static int PulseAll(Shared s, int task)
    {
        lock (s.Monitor)
        {
            s.IsPulsed = true;
            Monitor.PulseAll(s.Monitor);
        }
        return 0;
    }

    private static int TryLocked(Shared s, int task, int timeoutMs)
    {
        if (!Monitor.TryEnter(s.Monitor, timeoutMs)) return -1;
        var seen = s.X += task;
        Monitor.Exit(s.Monitor);
        return seen;
    }
}
