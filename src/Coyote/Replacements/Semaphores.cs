using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.Deadline;
using CoyoteSemaphore = Microsoft.Coyote.Rewriting.Types.Threading.SemaphoreSlim;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote's semaphore ignores timeouts and tokens, and doesn't know its holders.</summary>
[Replaces(typeof(SemaphoreSlim))]
internal static class Semaphores
{
    public static void Wait(this SemaphoreSlim self) => Wait(self, -1, default);

    public static void Wait(this SemaphoreSlim self, CancellationToken cancellation) => Wait(self, -1, cancellation);

    public static bool Wait(this SemaphoreSlim self, int timeout) => Wait(self, timeout, default);

    public static bool Wait(this SemaphoreSlim self, TimeSpan timeout) => Wait(self, Ms(timeout), default);

    public static bool Wait(this SemaphoreSlim self, TimeSpan timeout, CancellationToken cancellation) =>
        Wait(self, Ms(timeout), cancellation);

    public static bool Wait(this SemaphoreSlim self, int timeout, CancellationToken cancellation)
    {
        Notes.Wants(self);
        var isTaken = NeedsOwnWait(self, timeout, cancellation)
            ? Take(self, new(timeout), hasBegun: false, cancellation)
            : CoyoteSemaphore.Wait(self, timeout, cancellation);
        if (isTaken) Notes.Takes(self);
        return isTaken;
    }

    public static Task WaitAsync(this SemaphoreSlim self) => WaitAsync(self, -1, default);

    public static Task WaitAsync(this SemaphoreSlim self, CancellationToken cancellation) =>
        WaitAsync(self, -1, cancellation);

    public static Task<bool> WaitAsync(this SemaphoreSlim self, int timeout) => WaitAsync(self, timeout, default);

    public static Task<bool> WaitAsync(this SemaphoreSlim self, TimeSpan timeout) =>
        WaitAsync(self, Ms(timeout), default);

    public static Task<bool> WaitAsync(this SemaphoreSlim self, TimeSpan timeout, CancellationToken cancellation) =>
        WaitAsync(self, Ms(timeout), cancellation);

    public static Task<bool> WaitAsync(this SemaphoreSlim self, int timeout, CancellationToken cancellation)
    {
        var taking = NeedsOwnWait(self, timeout, cancellation)
            ? TakeAsync(self, timeout, cancellation)
            : CoyoteSemaphore.WaitAsync(self, timeout, cancellation);
        Notes.Promises(taking, self);
        Notes.Takes(self, taking);
        return taking;
    }

    public static int Release(this SemaphoreSlim self) => Release(self, 1);

    public static int Release(this SemaphoreSlim self, int count)
    {
        var before = CoyoteSemaphore.Release(self, count);
        Notes.Releases(self, count);
        return before;
    }

    /// <summary>Coyote would really block on a semaphore that it hasn't made.</summary>
    private static bool NeedsOwnWait(SemaphoreSlim semaphore, int timeout, CancellationToken cancellation) =>
        MayEndEarly(timeout, cancellation) || (timeout == Timeout.Infinite && semaphore.CurrentCount == 0
            && semaphore.GetType() == typeof(SemaphoreSlim) && Clock.Use() is not null);

    private static bool MayEndEarly(int timeout, CancellationToken cancellation) =>
        timeout == Timeout.Infinite ? cancellation.CanBeCanceled && Control.IsOn : timeout > 0 && Applies(timeout);

    private static Task<bool> TakeAsync(SemaphoreSlim semaphore, int timeout, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested) return Task.FromCanceled<bool>(cancellation);
        if (CoyoteSemaphore.Wait(semaphore, 0)) return Task.FromResult(true);
        var (deadline, taken) = (new Deadline(timeout), new TaskCompletionSource<bool>());
        CoyoteTask.Run(() =>
        {
            try
            {
                taken.SetResult(Take(semaphore, deadline, hasBegun: true, cancellation));
            }
            catch (OperationCanceledException)
            {
                taken.SetCanceled(cancellation);
            }
            catch (ObjectDisposedException error)
            {
                taken.SetException(error);
            }
        }, CancellationToken.None);
        return Internals.Adopt(taken.Task);
    }

    /// <summary>Once a wait has begun, a free slot wins against a cancellation.</summary>
    private static bool Take(SemaphoreSlim semaphore, Deadline deadline, bool hasBegun, CancellationToken cancellation)
    {
        using var _ = deadline;
        if (!hasBegun) cancellation.ThrowIfCancellationRequested();
        do
        {
            if (CoyoteSemaphore.get_CurrentCount(semaphore) == 0) cancellation.ThrowIfCancellationRequested();
            if (CoyoteSemaphore.Wait(semaphore, 0)) return true;
        }
        while (deadline.Await(() => CoyoteSemaphore.get_CurrentCount(semaphore) > 0, cancellation));
        return false;
    }
}
