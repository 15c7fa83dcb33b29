using System.Collections.Immutable;

namespace Reference.Schedules;

/// <summary>One statement. It gets the number of its task, and returns what it has seen.</summary>
internal sealed record Statement(
    string Name, Func<Shared, int, int>? Run, Func<Shared, int, Task<int>>? RunAsync = null)
{
    /// <summary>The test does this last, and so ends the statement's wait.</summary>
    public Statement? Release { get; init; }

    /// <summary>Whether it waits for longer than a short stall, which is too slow for real threads.</summary>
    public bool IsLong { get; init; }
}

internal static partial class Statements
{
    private static readonly Statement
        ReadX = new("read X", (s, _) => s.X),
        ReadY = new("read Y", (s, _) => Volatile.Read(ref s.Y)),
        AddToX = new("X += n", (s, n) => Fenced(s.X += n)),
        SetY = new("Y = n", (s, n) => Fenced(s.Y = n)),
        Cancel = new("Cancel", (s, _) => { s.Cancellation.Cancel(); return 0; }),
        Delay = Async("Delay 1 ms", async (s, _) => { await Task.Delay(1); return s.X; }),
        WakeAll = new("PulseAll", PulseAll),
        SetInline = new("TrySetResult", (s, n) => s.Inline.TrySetResult(n) ? 1 : 0),
        SetPosted = new("TrySetResult posted", (s, n) => s.Posted.TrySetResult(n) ? 1 : 0),
        SetBoth = new("set both", (s, _) => (s.Inline.TrySetResult(9) ? 1 : 0) + (s.Posted.TrySetResult(9) ? 2 : 0)),
        Set = new("Set", (s, _) => { s.Event.Set(); return 0; }),
        EndAdding = new("CompleteAdding", (s, _) => { s.Blocking.CompleteAdding(); return 0; }),
        Close = new("TryComplete", (s, _) => s.Channel.Writer.TryComplete() ? 1 : 0),
        CloseUnbounded = new("TryComplete unbounded", (s, _) => s.Unbounded.Writer.TryComplete() ? 1 : 0);

    /// <summary>The statements of a family use the same objects, and so can tell orders apart. A fence follows each
    /// plain write, because the search assumes that nothing is reordered.</summary>
    public static Statement[][] Families { get; } =
    [
        [
            ReadX, ReadY, AddToX,
            new("X = n", (s, n) => Fenced(s.X = n)),
            new("Y = X", (s, _) => Fenced(s.Y = s.X)),
            new("Increment Y", (s, _) => Interlocked.Increment(ref s.Y)),
            new("CompareExchange X", (s, n) => Interlocked.CompareExchange(ref s.X, n, 0)),
            new("Lazy", (s, _) => s.Lazy.Value),
            new("EnsureInitialized", (s, n) =>
                (int)LazyInitializer.EnsureInitialized(ref s.Initialized, ref s.InitializerLock, () => s.X + n)),
            new("Exchange byte", (s, n) => Interlocked.Exchange(ref s.Small, (byte)n)),
            new("NewGuid, Random", (s, _) => Guid.NewGuid().Version + Random.Shared.Next(1) + s.X),
            new("Thread X = n", OnThread),
            Async("Yield", async (_, _) => { await Task.Yield(); return 0; }),
            Async("Run X = n", (s, n) => Task.Run(() => Fenced(s.X = n))),
            Async("WhenAny Run", async (s, n) => await await Task.WhenAny(Task.Run(() => s.X), Task.Run(() => -1))),
            new("Run IsCompleted", (s, n) => Task.Run(() => Fenced(s.Y = n)).IsCompleted ? 1 : 0),
        ],
        [
            new("read [0]", (s, _) => s.Array[0]),
            new("read [1]", (s, _) => s.Array[1]),
            new("[n % 2] += n", (s, n) => Fenced(s.Array[n % 2] += n)),
            new("span [1] = n", (s, n) => Fenced(s.Array.AsSpan()[1] = n)),
            new("Exchange [0]", (s, n) => Interlocked.Exchange(ref s.Array[0], n)),
            new("IndexOf", (s, _) => Array.IndexOf(s.Array, 0, 1)),
            new("Fill", (s, n) => { Array.Fill(s.Array, n, 0, 1); return Fenced(0); }),
        ],
        [
            new("lock X += n", (s, n) => { lock (s.Monitor) return s.X += n; }),
            new("Lock Y += n", (s, n) => { lock (s.Lock) return s.Y += n; }),
            new("both locks", (s, n) => { lock (s.Monitor) lock (s.Lock) return s.Y += s.X; }),
            new("lock Add", (s, n) => { lock (s.Lock) { s.Guarded.Add(n); return s.Guarded.Count; } }),
            new("lock Sum", (s, _) => { lock (s.Lock) return s.Guarded.Sum(); }),
            new("TryEnter", (s, n) => TryLocked(s, n, 0)),
            new("TryEnter 1 ms", (s, n) => TryLocked(s, n, 1)),
            new("Monitor.Wait", AwaitPulse) { Release = WakeAll },
            new("Monitor.Wait 1 ms", (s, _) => { lock (s.Monitor) return Monitor.Wait(s.Monitor, 1) ? 1 : 0; }),
            new("Pulse", (s, _) => { lock (s.Monitor) Monitor.Pulse(s.Monitor); return 0; }),
        ],
        [
            new("CurrentCount", (s, _) => s.Signal.CurrentCount),
            new("mutex CurrentCount", (s, _) => s.Mutex.CurrentCount),
            new("Release", (s, _) => s.Signal.Release()),
            new("Wait 0", (s, _) => s.Signal.Wait(0) ? 1 : 0),
            new("Wait 1 ms", (s, _) => s.Signal.Wait(1) ? 1 : 0),
            new("Wait, X += n", (s, n) => { s.Mutex.Wait(); return Released(s, s.X += n); }),
            Async("WaitAsync 1 ms", async (s, _) => await s.Signal.WaitAsync(1) ? 1 : 0),
            Async("WaitAsync, X += n", async (s, n) => { await s.Mutex.WaitAsync(); return Released(s, s.X += n); }),
            new("WaitAsync IsCompleted", (s, _) => s.Signal.WaitAsync().IsCompleted ? 1 : 0),
            new("Cancel, Release", (s, _) => { s.Cancellation.Cancel(); return s.Signal.Release(); }),
            Async("WaitAsync token", async (s, _) => { await s.Signal.WaitAsync(s.Cancellation.Token); return 1; },
                Cancel),
        ],
        [
            SetInline, SetPosted, AddToX,
            new("SetResult", (s, n) => { s.Posted.SetResult(n); return 0; }),
            new("TrySetCanceled", (s, _) => s.Inline.TrySetCanceled() ? 1 : 0),
            new("IsCompleted", (s, _) => (s.Inline.Task.IsCompleted ? 1 : 0) + (s.Posted.Task.IsCompleted ? 2 : 0)),
            new("Task.Wait 1 ms", (s, _) => s.Posted.Task.Wait(1) ? 1 : 0),
            Async("await", (s, _) => s.Inline.Task, SetInline),
            Async("await posted", (s, _) => s.Posted.Task, SetPosted),
            Async("await ValueTask", async (s, _) => await new ValueTask<int>(s.Inline.Task) + s.X, SetInline),
            Async("CopyToAsync", async (s, _) => { await new GatedStream(s).CopyToAsync(Stream.Null); return s.X; },
                SetInline),
            Async("HttpClient", SendAsync, SetInline),
            Async("FromAsync", (s, _) => Task.Factory.FromAsync(
                TaskToAsyncResult.Begin, TaskToAsyncResult.End<int>, (Task)s.Inline.Task, null), SetInline),
            Async("WhenEach", FirstOfEach, SetBoth),
            new("Task.WaitAny", (s, _) => Task.WaitAny(s.Inline.Task, s.Posted.Task)) { Release = SetInline },
            Async("ContinueWith", (s, _) => s.Posted.Task.ContinueWith(_ => s.X), SetPosted),
            Async("WhenAll", async (s, _) => (await Task.WhenAll(s.Inline.Task, s.Posted.Task))[1], SetBoth),
            Async("WhenAny", async (s, _) => await Task.WhenAny(s.Inline.Task, s.Posted.Task) == s.Inline.Task ? 1 : 0,
                SetPosted),
        ],
        [
            Cancel, ReadY,
            new("IsCancellationRequested", (s, _) => s.Cancellation.IsCancellationRequested ? 1 : 0),
            new("Register", Register),
            new("linked source", LinkAndDispose),
            Async("Run Cancel", async (s, _) => { await Task.Run(s.Cancellation.Cancel); return 0; }),
            Async("CancelAsync", async (s, _) => { await s.Cancellation.CancelAsync(); return 0; }),
            new("CancelAsync, read Y", (s, _) => s.Cancellation.CancelAsync().IsCompleted ? -1 : s.Y),
            Async("Register, DisposeAsync", RegisterAndDisposeAsync),
            Async("factory token", (s, _) => new TaskFactory(s.Cancellation.Token).StartNew(() => s.Y)),
            Async("Delay token", async (s, _) => { await Task.Delay(1, s.Cancellation.Token); return s.Y; }),
            Async("Run token", (s, _) => Task.Run(() => s.Y, s.Cancellation.Token)),
            Async("Task.WaitAsync", (s, _) => s.Inline.Task.WaitAsync(s.Cancellation.Token), Cancel),
            Async("WhenAll token",
                async (s, _) => (await Task.WhenAll(s.Posted.Task).WaitAsync(s.Cancellation.Token))[0], SetPosted),
            Async("Delay for ever", async (s, _) => { await Task.Delay(-1, s.Cancellation.Token); return 0; }, Cancel),
            Async("ReadAsync token", async (s, _) => await s.Unbounded.Reader.ReadAsync(s.Cancellation.Token), Cancel),
            new("TryWrite unbounded", (s, n) => s.Unbounded.Writer.TryWrite(n) ? 1 : 0),
        ],
        [
            ReadX, AddToX, Delay,
            new("Sleep 1 ms", (s, _) => { Thread.Sleep(1); return s.X; }),
            Async("Delay 2 ms, X = n", async (s, n) => { await Task.Delay(2); return Fenced(s.X = n); }),
            new("Delay, Wait", DelayAndWait) { Release = SetPosted, IsLong = true },
            Async("Delay 200 ms", async (s, _) => { await Task.Delay(200); return s.X; }) with { IsLong = true },
            Async("Delay 2 s", async (s, n) => { await Task.Delay(2000); return s.X = n; }) with { IsLong = true },
        ],
        [
            Set,
            new("IsSet", (s, _) => s.Event.IsSet ? 1 : 0),
            new("event Wait", (s, _) => { s.Event.Wait(); return s.Y; }) { Release = Set },
            new("Signal", (s, _) => s.Countdown.Signal() ? 1 : 0),
            new("TryAddCount", (s, _) => s.Countdown.TryAddCount() ? 1 : 0),
            new("read lock", (s, _) => { s.Readers.EnterReadLock(); return LeaveReaders(s, s.X); }),
            new("write lock", (s, n) => { s.Readers.EnterWriteLock(); return LeaveReaders(s, s.X += n); }),
            new("blocking TryAdd", (s, n) => s.Blocking.TryAdd(n) ? 1 : 0),
            new("Take", (s, _) => s.Blocking.Take()) { Release = EndAdding },
        ],
        [
            Close,
            new("TryWrite", (s, n) => s.Channel.Writer.TryWrite(n) ? 1 : 0),
            new("TryRead", (s, _) => s.Channel.Reader.TryRead(out var item) ? item : -1),
            new("TryPeek", (s, _) => s.Channel.Reader.TryPeek(out var item) ? item : -1),
            new("channel Count", (s, _) => s.Channel.Reader.Count),
            new("Completion", (s, _) => s.Channel.Reader.Completion.IsCompleted ? 1 : 0),
            new("forward", (s, _) => s.Unbounded.Writer.TryWrite(s.Channel.Reader.Count) ? 1 : 0),
            Async("ReadAsync", async (s, _) => await s.Channel.Reader.ReadAsync(), Close),
            Async("WaitToReadAsync", async (s, _) => await s.Channel.Reader.WaitToReadAsync() ? 1 : 0, Close),
            Async("WriteAsync", async (s, n) => { await s.Channel.Writer.WriteAsync(n); return 0; }, Close),
            Async("ReadAllAsync", ReadAllAsync, CloseUnbounded),
        ],
        [
            new("handle Set", (s, _) => s.Turn.Set() ? 1 : 0),
            new("handle Reset", (s, _) => s.Turn.Reset() ? 1 : 0),
            new("handle Release", (s, _) => s.Slots.Release()),
            new("WaitOne 0", (s, _) => s.Turn.WaitOne(0) ? 1 : 0),
            new("WaitOne 1 ms", (s, _) => s.Turn.WaitOne(1) ? 1 : 0),
            new("WaitAny 0", (s, _) => WaitHandle.WaitAny([s.Turn, s.Slots], 0)),
            new("WaitAll 1 ms", (s, _) => WaitHandle.WaitAll([s.Turn, s.Slots], 1) ? 1 : 0),
            Async("RegisterWait 1 ms", RegisterWait),
            new("SignalAndWait 1 ms", (s, _) => s.Barrier.SignalAndWait(1) ? 1 : 0),
        ],
        [
            new("Enqueue", (s, n) => { s.Queue.Enqueue(n); return 0; }),
            new("TryDequeue", (s, _) => s.Queue.TryDequeue(out var item) ? item : -1),
            new("queue Count", (s, _) => s.Queue.Count),
            new("Sum", (s, _) => s.Queue.Sum()),
            new("Push", (s, n) => { s.Stack.Push(n); return 0; }),
            new("TryPop to X", (s, _) => s.Stack.TryPop(out var item) ? Fenced(s.X = item) : -1),
            new("bag Add", (s, _) => { s.Bag.Add(1); return 0; }),
            new("TryTake", (s, _) => s.Bag.TryTake(out var item) ? item : -1),
        ],
        [
            ReadY,
            new("TryAdd", (s, n) => s.Map.TryAdd(0, n) ? 1 : 0),
            new("TryRemove", (s, _) => s.Map.TryRemove(0, out var item) ? item : -1),
            new("TryUpdate", (s, n) => s.Map.TryUpdate(0, n, 3 - n) ? 1 : 0),
            new("TryGetValue", (s, _) => s.Map.TryGetValue(0, out var item) ? item : -1),
            new("[0] = n", (s, n) => s.Map[0] = n),
            new("Values", (s, _) => s.Map.Values.Count),
            new("GetOrAdd", (s, _) => s.Map.GetOrAdd(0, _ => Interlocked.Increment(ref s.Y))),
            new("AddOrUpdate", (s, n) => s.Map.AddOrUpdate(0, n, (_, old) => old + n)),
            new("Update", (s, n) => ImmutableInterlocked.Update(ref s.Immutable, list => list.Add(s.Y + n)) ? 1 : 0),
            new("immutable Count", (s, _) => s.Immutable.Count),
        ],
        [
            ReadX, Set,
            new("Mutex", (s, n) => UnderMutex(s, n, Timeout.Infinite)),
            new("Mutex 0", (s, n) => UnderMutex(s, n, 0)),
            new("SpinLock", (s, n) => UnderSpinLock(s, n, Timeout.Infinite)),
            new("SpinLock 0", (s, n) => UnderSpinLock(s, n, 0)),
            new("SpinUntil", (s, _) => { SpinWait.SpinUntil(() => s.Event.IsSet); return s.X; }) { Release = Set },
            new("SpinUntil 1 ms", (s, _) => SpinWait.SpinUntil(() => s.X != 0, 1) ? 1 : 0),
        ],
        [
            ReadX, ReadY, AddToX, SetY,
            new("Parallel.For", (s, n) => Parallel.For(0, 2, at => Fenced(s.Y = at)).IsCompleted ? 1 : 0),
            Async("ForAsync", async (s, n) => { await Parallel.ForAsync(0, 1, async (_, _) => s.Y = n); return 0; }),
            Async("work item", (s, _) => ReadXIn(s, read => ThreadPool.QueueUserWorkItem(_ => read()))),
            Async("Post", (s, _) => ReadXIn(s, read => new SynchronizationContext().Post(_ => read(), null))),
            Async("Task.Start", (s, _) => ReadXIn(s, read => new Task(read).Start())),
            Async("scheduler pair", (s, _) =>
                new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler).StartNew(() => s.X)),
            Async("Unwrap", (s, _) => Task.Factory.StartNew(() => Task.FromResult(s.X)).Unwrap()),
            Async("ForceYielding", async (s, _) =>
                await Task.FromResult(s.X).ConfigureAwait(ConfigureAwaitOptions.ForceYielding) + s.Y),
        ],
        [
            ReadX, ReadY, AddToX, SetY,
            Async("Timer, DisposeAsync", SetTimerAndDispose),
            Async("Elapsed", AwaitElapsed),
            Async("PeriodicTimer", AwaitTick) with { IsLong = true },
            new("CancelAfter", (s, _) => { s.Cancellation.CancelAfter(1); return s.X; }),
            new("token WaitOne 0", (s, _) => s.Cancellation.Token.WaitHandle.WaitOne(0) ? 1 : 0),
            new("UtcNow", (_, _) => DateTime.UtcNow.Millisecond) { IsLong = true },
        ],
    ];

    private static Statement Async(string name, Func<Shared, int, Task<int>> run, Statement? release = null) =>
        new(name, null, run) { Release = release };
}
