using Reference.Coyote.Runs;
using static Reference.Coyote.Replacements.Control;
using static Reference.Coyote.Runs.Internals;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>The tasks that end with a timer or a token.</summary>
[Replaces(typeof(Task))]
internal static class Delays
{
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

    public static Task Delay(int milliseconds) => Delay(milliseconds, default);

    public static Task Delay(int milliseconds, CancellationToken cancellation) =>
        IsOn ? Delay(TimeSpan.FromMilliseconds(milliseconds), cancellation) : Task.Delay(milliseconds, cancellation);

    public static Task Delay(TimeSpan delay) => Delay(delay, CancellationToken.None);

    /// <summary>Coyote's own delay may end at any step, even if it is infinite or was cancelled before.</summary>
    public static Task Delay(TimeSpan delay, CancellationToken cancellation) =>
        IsOn && (VirtualTimer.Checked(delay, nameof(delay)) == Never || cancellation.IsCancellationRequested)
            ? Until(new TaskCompletionSource().Task, cancellation)
            : Clock.Use() is { } clock ? Start(delay, clock, Purpose.Delay, cancellation)
            : CoyoteTask.Delay(delay, cancellation);

    public static Task Delay(TimeSpan delay, TimeProvider clock) => Delay(delay, clock, default);

    public static Task Delay(TimeSpan delay, TimeProvider clock, CancellationToken cancellation)
    {
        if (!IsOn) return Task.Delay(delay, clock, cancellation);
        clock = TimersOf(clock, "System.Threading.Tasks.Task.Delay");
        if (cancellation.IsCancellationRequested) return Task.Delay(delay, clock, cancellation);
        return clock is Clock own
            ? Start(delay, own, Purpose.Timer, cancellation)
            : Until(Task.Delay(delay, clock), cancellation);
    }

    /// <summary>The original reports a cancellation on the thread pool, and not inside <c>Cancel</c>.</summary>
    private static Task Until(Task delay, CancellationToken cancellation)
    {
        var done = new TaskCompletionSource();
        cancellation.UnsafeRegister(_ => WithoutInlining(() => done.TrySetCanceled(cancellation)), null);
        WhenDone(delay, () => done.TrySetResult());
        return Registered(Adopt(done.Task), cancellation);
    }

    private static Task Start(TimeSpan delay, Clock clock, Purpose purpose, CancellationToken cancellation)
    {
        if (VirtualTimer.Checked(delay, nameof(delay)) == TimeSpan.Zero) return Task.CompletedTask;

        var done = new TaskCompletionSource();
        var timer = new VirtualTimer(clock, () => done.TrySetResult(), purpose);
        timer.Change(delay, Never);
        cancellation.UnsafeRegister(_ =>
        {
            timer.Dispose();
            WithoutInlining(() => done.TrySetCanceled(cancellation));
        }, null);
        return Registered(Adopt(done.Task), cancellation);
    }

    public static bool get_IsCompleted(this Task self)
    {
        Clock.Current?.Poll();
        return self.IsCompleted;
    }

    public static Task WaitAsync(this Task self, CancellationToken cancellation) =>
        WaitAsync(self, Never, cancellation);

    public static Task WaitAsync(this Task self, TimeSpan timeout) =>
        WaitAsync(self, timeout, TimeProvider.System);

    public static Task WaitAsync(this Task self, TimeSpan timeout, CancellationToken cancellation) =>
        WaitAsync(self, timeout, TimeProvider.System, cancellation);

    public static Task WaitAsync(this Task self, TimeSpan timeout, TimeProvider clock) =>
        WaitAsync(self, timeout, clock, default);

    public static Task WaitAsync(
        this Task self, TimeSpan timeout, TimeProvider clock, CancellationToken cancellation) =>
        MayEndEarly(self, timeout, cancellation)
            ? Notes.Combines(Adopt(Registered(
                Racing(OffPool(self)).WaitAsync(timeout, For(timeout, clock), cancellation), cancellation)), [self])
            : self.WaitAsync(timeout, clock, cancellation);

    public static Task<T> WaitAsync<T>(this Task<T> self, CancellationToken cancellation) =>
        WaitAsync(self, Never, cancellation);

    public static Task<T> WaitAsync<T>(this Task<T> self, TimeSpan timeout) =>
        WaitAsync(self, timeout, TimeProvider.System);

    public static Task<T> WaitAsync<T>(this Task<T> self, TimeSpan timeout, CancellationToken cancellation) =>
        WaitAsync(self, timeout, TimeProvider.System, cancellation);

    public static Task<T> WaitAsync<T>(this Task<T> self, TimeSpan timeout, TimeProvider clock) =>
        WaitAsync(self, timeout, clock, default);

    public static Task<T> WaitAsync<T>(
        this Task<T> self, TimeSpan timeout, TimeProvider clock, CancellationToken cancellation) =>
        MayEndEarly(self, timeout, cancellation)
            ? Notes.Combines(Adopt(Registered(
                Racing(OffPool(self)).WaitAsync(timeout, For(timeout, clock), cancellation), cancellation)), [self])
            : self.WaitAsync(timeout, clock, cancellation);

    private static TTask Racing<TTask>(TTask task) where TTask : Task
    {
        if (ExploredThread.Current?.Execution is { } run) run.Tasks.Race(run, task);
        return task;
    }

    private static bool MayEndEarly(Task task, TimeSpan timeout, CancellationToken cancellation) =>
        IsOn && !task.IsCompleted && (timeout != Never || cancellation.CanBeCanceled);

    private static TimeProvider For(TimeSpan timeout, TimeProvider clock) =>
        timeout > TimeSpan.Zero ? TimersOf(clock, "System.Threading.Tasks.Task.WaitAsync") : clock;
}
