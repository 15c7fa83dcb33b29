using System.Threading.Channels;
using Microsoft.Coyote.Runtime;
using static Reference.Coyote.Replacements.Control;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>The overloads that Coyote doesn't know, and those that it gets wrong for a task that
/// <see cref="NotifiesOnPool"/>.</summary>
[Replaces(typeof(Task))]
internal static class Tasks
{
    public static Task WhenAll(ReadOnlySpan<Task> tasks) => WhenAll(tasks.ToArray());

    public static Task WhenAll(Task[] tasks) => WhenAll(tasks.AsEnumerable());

    public static Task WhenAll(IEnumerable<Task> tasks) =>
        CoyoteTask.WhenAll(IsOn ? tasks?.Select(OffPool) : tasks);

    public static Task<T[]> WhenAll<T>(ReadOnlySpan<Task<T>> tasks) => WhenAll(tasks.ToArray());

    public static Task<T[]> WhenAll<T>(Task<T>[] tasks) => WhenAll(tasks.AsEnumerable());

    public static Task<T[]> WhenAll<T>(IEnumerable<Task<T>> tasks) =>
        CoyoteTask.WhenAll(IsOn ? tasks?.Select(OffPool) : tasks);

    public static Task<Task> WhenAny(Task task1, Task task2) => WhenAny(new[] { task1, task2 });

    public static Task<Task> WhenAny(ReadOnlySpan<Task> tasks) => WhenAny(tasks.ToArray());

    public static Task<Task> WhenAny(IEnumerable<Task> tasks) => WhenAny(tasks?.ToArray()!);

    public static Task<Task> WhenAny(Task[] tasks) => NeedsOwnWait(tasks) ? First(tasks) : CoyoteTask.WhenAny(tasks);

    public static Task<Task<T>> WhenAny<T>(Task<T> task1, Task<T> task2) => WhenAny(new[] { task1, task2 });

    public static Task<Task<T>> WhenAny<T>(ReadOnlySpan<Task<T>> tasks) => WhenAny(tasks.ToArray());

    public static Task<Task<T>> WhenAny<T>(IEnumerable<Task<T>> tasks) => WhenAny(tasks?.ToArray()!);

    public static Task<Task<T>> WhenAny<T>(Task<T>[] tasks) =>
        NeedsOwnWait(tasks) ? First(tasks) : CoyoteTask.WhenAny(tasks);

    public static IAsyncEnumerable<Task> WhenEach(ReadOnlySpan<Task> tasks) => WhenEach(tasks.ToArray());

    public static IAsyncEnumerable<Task> WhenEach(IEnumerable<Task> tasks) => WhenEach(tasks?.ToArray()!);

    public static IAsyncEnumerable<Task> WhenEach(Task[] tasks) =>
        IsOn && AreValid(tasks) ? InOrderOfCompletion(tasks) : Task.WhenEach(tasks);

    public static IAsyncEnumerable<Task<T>> WhenEach<T>(ReadOnlySpan<Task<T>> tasks) => WhenEach(tasks.ToArray());

    public static IAsyncEnumerable<Task<T>> WhenEach<T>(IEnumerable<Task<T>> tasks) => WhenEach(tasks?.ToArray()!);

    public static IAsyncEnumerable<Task<T>> WhenEach<T>(Task<T>[] tasks) =>
        IsOn && AreValid(tasks) ? InOrderOfCompletion(tasks) : Task.WhenEach(tasks);

    public static void WaitAll(ReadOnlySpan<Task> tasks) => CoyoteTask.WaitAll(tasks.ToArray());

    public static void WaitAll(IEnumerable<Task> tasks, CancellationToken cancellation) =>
        WaitAll(tasks?.ToArray()!, cancellation);

    public static void WaitAll(Task[] tasks, CancellationToken cancellation)
    {
        if (AreValid(tasks))
            Operation.PauseUntil(() => cancellation.IsCancellationRequested || tasks.All(task => task.IsCompleted));
        Task.WaitAll(tasks, cancellation);
    }

    public static Task Run(Func<Task> function) => Run(function, default);

    public static Task Run(Func<Task> function, CancellationToken cancellation) =>
        CoyoteTask.Run(IsOn && function is not null ? () => OffPool(function()) : function, cancellation);

    public static Task<T> Run<T>(Func<Task<T>> function) => Run(function, default);

    public static Task<T> Run<T>(Func<Task<T>> function, CancellationToken cancellation) =>
        CoyoteTask.Run(IsOn && function is not null ? () => OffPool(function()) : function, cancellation);

    public static Task WaitAsync(this Task self, CancellationToken cancellation) =>
        IsOn && cancellation.CanBeCanceled && !self.IsCompleted
            ? Adopt(OffPool(self).WaitAsync(cancellation))
            : self.WaitAsync(cancellation);

    public static Task<T> WaitAsync<T>(this Task<T> self, CancellationToken cancellation) =>
        IsOn && cancellation.CanBeCanceled && !self.IsCompleted
            ? Adopt(OffPool(self).WaitAsync(cancellation))
            : self.WaitAsync(cancellation);

    public static Task Delay(int milliseconds) => Delay(milliseconds, default);

    public static Task Delay(int milliseconds, CancellationToken cancellation) =>
        IsOn ? Delay(TimeSpan.FromMilliseconds(milliseconds), cancellation) : Task.Delay(milliseconds, cancellation);

    public static Task Delay(TimeSpan delay) => Delay(delay, CancellationToken.None);

    /// <summary>Coyote's own delay may end at any step, even if it is infinite or was cancelled before.</summary>
    public static Task Delay(TimeSpan delay, CancellationToken cancellation) =>
        IsOn && (delay == Timeout.InfiniteTimeSpan || cancellation.IsCancellationRequested)
            ? Adopt(new TaskCompletionSource().Task.WaitAsync(cancellation))
            : CoyoteTask.Delay(delay, cancellation);

    public static Task Delay(TimeSpan delay, TimeProvider clock) => Delay(delay, clock, default);

    /// <summary>The original reports a cancellation on the thread pool.</summary>
    public static Task Delay(TimeSpan delay, TimeProvider clock, CancellationToken cancellation)
    {
        if (!IsOn) return Task.Delay(delay, clock, cancellation);
        CheckClock(clock, "System.Threading.Tasks.Task.Delay");
        return Adopt(cancellation.IsCancellationRequested
            ? Task.FromCanceled(cancellation)
            : Task.Delay(delay, clock).WaitAsync(cancellation));
    }

    public static Task WaitAsync(this Task self, TimeSpan timeout, TimeProvider clock) =>
        WaitAsync(self, timeout, clock, default);

    public static Task WaitAsync(this Task self, TimeSpan timeout, TimeProvider clock, CancellationToken cancellation)
    {
        if (!IsOn || self.IsCompleted) return self.WaitAsync(timeout, clock, cancellation);
        CheckClock(clock, "System.Threading.Tasks.Task.WaitAsync");
        return Adopt(OffPool(self).WaitAsync(timeout, clock, cancellation));
    }

    public static Task<T> WaitAsync<T>(this Task<T> self, TimeSpan timeout, TimeProvider clock) =>
        WaitAsync(self, timeout, clock, default);

    public static Task<T> WaitAsync<T>(
        this Task<T> self, TimeSpan timeout, TimeProvider clock, CancellationToken cancellation)
    {
        if (!IsOn || self.IsCompleted) return self.WaitAsync(timeout, clock, cancellation);
        CheckClock(clock, "System.Threading.Tasks.Task.WaitAsync");
        return Adopt(OffPool(self).WaitAsync(timeout, clock, cancellation));
    }

    /// <summary>The original runs the callbacks on the thread pool.</summary>
    public static Task CancelAsync(this CancellationTokenSource self)
    {
        if (!IsOn) return self.CancelAsync();
        try
        {
            self.Cancel();
            return Task.CompletedTask;
        }
        catch (Exception error) when (error is AggregateException or ObjectDisposedException)
        {
            return Task.FromException(error);
        }
    }

    /// <summary>Invalid arguments go to the original method, which throws the right exception.</summary>
    private static bool AreValid(Task[] tasks) => tasks is not null && tasks.All(task => task is not null);

    private static bool NeedsOwnWait(Task[] tasks) =>
        IsOn && AreValid(tasks) && tasks.Any(NotifiesOnPool) && !tasks.Any(task => task.IsCompleted);

    private static Task<TTask> First<TTask>(TTask[] tasks) where TTask : Task
    {
        var first = new TaskCompletionSource<TTask>();
        var decided = new CancellationTokenSource();
        foreach (var task in tasks) WhenDone(task, () => Decide(task), decided.Token);
        return Adopt(first.Task);

        void Decide(TTask task)
        {
            decided.Cancel();
            first.TrySetResult(task);
        }
    }

    private static IAsyncEnumerable<TTask> InOrderOfCompletion<TTask>(TTask[] tasks) where TTask : Task
    {
        var completed = new ControlledChannel<TTask>(Channel.CreateUnbounded<TTask>());
        var left = tasks.Length;
        if (left == 0) completed.Writer.Complete();
        foreach (var task in tasks) WhenDone(task, () => Add(task));
        return completed.Reader.ReadAllAsync();

        void Add(TTask task)
        {
            completed.Writer.TryWrite(task);
            if (--left == 0) completed.Writer.Complete();
        }
    }
}
