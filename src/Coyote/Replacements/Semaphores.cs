using System.Runtime.CompilerServices;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.Deadline;
using CoyoteSemaphore = Microsoft.Coyote.Rewriting.Types.Threading.SemaphoreSlim;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote's semaphore ignores timeouts and tokens, and doesn't know its holders.</summary>
[Replaces(typeof(SemaphoreSlim))]
internal static class Semaphores
{
    public static SemaphoreSlim New(int count) => New(count, int.MaxValue);

    public static SemaphoreSlim New(int count, int most) => RunSemaphore.Create(count, most);

    public static int get_CurrentCount(this SemaphoreSlim self) =>
        RunSemaphore.Of(self) is { } model ? CoyoteSemaphore.get_CurrentCount(model) : self.CurrentCount;

    public static void Wait(this SemaphoreSlim self) => Wait(self, -1, default);

    public static void Wait(this SemaphoreSlim self, CancellationToken cancellation) => Wait(self, -1, cancellation);

    public static bool Wait(this SemaphoreSlim self, int timeout) => Wait(self, timeout, default);

    public static bool Wait(this SemaphoreSlim self, TimeSpan timeout) => Wait(self, Ms(timeout), default);

    public static bool Wait(this SemaphoreSlim self, TimeSpan timeout, CancellationToken cancellation) =>
        Wait(self, Ms(timeout), cancellation);

    public static bool Wait(this SemaphoreSlim self, int timeout, CancellationToken cancellation)
    {
        if (ModelFor(self, timeout < -1 || cancellation.IsCancellationRequested) is not { } model)
            return self.Wait(timeout, cancellation);
        Notes.Wants(self);
        var isTaken = NeedsOwnWait(model, timeout, cancellation)
            ? Take(model, new(timeout), hasBegun: false, cancellation)
            : CoyoteSemaphore.Wait(model, timeout, cancellation);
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
        if (ModelFor(self, timeout < -1 || cancellation.IsCancellationRequested) is not { } model)
            return self.WaitAsync(timeout, cancellation);
        var taking = NeedsOwnWait(model, timeout, cancellation)
            ? TakeAsync(model, timeout, cancellation)
            : CoyoteSemaphore.WaitAsync(model, timeout, cancellation);
        Notes.Promises(taking, self);
        Notes.Takes(self, taking);
        return taking;
    }

    public static int Release(this SemaphoreSlim self) => Release(self, 1);

    public static int Release(this SemaphoreSlim self, int count)
    {
        if (ModelFor(self, count < 1) is not { } model) return self.Release(count);
        var before = CoyoteSemaphore.Release(model, count);
        Notes.Releases(self, count);
        return before;
    }

    /// <summary>A call that must fail goes to the real semaphore, which has the right exception.</summary>
    private static SemaphoreSlim? ModelFor(SemaphoreSlim self, bool mustFail) =>
        (mustFail || IsDisposed(self).Value) && Run.Current is { IsFirstEdition: false } ? null : RunSemaphore.Of(self);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_lockObjAndDisposed")]
    private static extern ref StrongBox<bool> IsDisposed(SemaphoreSlim semaphore);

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
