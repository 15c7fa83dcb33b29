using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.DotNetInternals;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>One run's copy of a <see cref="SemaphoreSlim"/>. As in the original, blocked threads compete for a slot,
/// while asynchronous waits are handed theirs in order.</summary>
/// <remarks>Slots beyond the initial count are signals, and outlast the run. Slots that it still holds at its end are
/// free again.</remarks>
internal sealed class RunSemaphore(SemaphoreSlim original, int count) : SemaphoreSlim(count, MostOf(original))
{
    private static readonly ConditionalWeakTable<SemaphoreSlim, object> InitialCounts = [];
    private static readonly ConditionalWeakTable<Run, ConditionalWeakTable<SemaphoreSlim, RunSemaphore>> Copies = [];

    private readonly List<TaskCompletionSource<bool>> _queue = [];
    private readonly StrongBox<bool> _isDisposed = IsDisposed(original);
    private int _blocked;

    public static SemaphoreSlim Create(int count, int most)
    {
        var made = Control.FullRun is null ? FallbackSemaphores.Create(count, most) : new(count, most);
        InitialCounts.Add(made, count);
        return made;
    }

    public static RunSemaphore? Of(SemaphoreSlim real) =>
        Control.FullRun is { } run ? Copies.GetOrCreateValue(run).GetOrAdd(real, Copy, run) : null;

    public bool Take(int timeout, CancellationToken token)
    {
        if (TryTake()) return true;
        if (timeout == 0) return false;
        using var deadline = new Deadline(timeout);
        if (_queue.Count > 0) return AwaitTurn(Enqueue(), deadline, token);
        _blocked++;
        try
        {
            return deadline.Await(() => CurrentCount > 0, token) && Wait(0, CancellationToken.None);
        }
        finally
        {
            _blocked--;
        }
    }

    public Task<bool> TakeAsync(int timeout, CancellationToken token)
    {
        if (TryTake()) return Task.FromResult(true);
        if (timeout == 0) return Task.FromResult(false);
        var waiter = Enqueue();
        if (timeout == Timeout.Infinite && !token.CanBeCanceled) return Internals.Adopt(waiter.Task);
        var (deadline, taken) = (new Deadline(timeout), new TaskCompletionSource<bool>());
        CoyoteTask.Run(() => taken.SetFromTask(Control.OrCancelled(() =>
        {
            using (deadline) return Task.FromResult(AwaitTurn(waiter, deadline, token));
        })), CancellationToken.None);
        return Internals.Adopt(taken.Task);
    }

    public int Give(int slots)
    {
        // Threads that unwind do so all at once.
        if (!Internals.IsRunning(RuntimeProvider.Current)) return CurrentCount;
        var before = Release(slots);
        var served = _queue[..Math.Clamp(CurrentCount - _blocked, 0, _queue.Count)];
        _queue.RemoveRange(0, served.Count);
        foreach (var _ in served) Wait(0);

        // Tasks may switch from here on.
        foreach (var waiter in served) waiter.SetResult(true);
        return before;
    }

    private bool TryTake()
    {
        if (Control.SwitchesAtLocks) Operation.ScheduleNext();
        return Wait(0);
    }

    private TaskCompletionSource<bool> Enqueue()
    {
        _queue.Add(new(TaskCreationOptions.RunContinuationsAsynchronously));
        return _queue[^1];
    }

    /// <summary>Until the waiter has left the queue, a slot wins against its token and its timeout.</summary>
    private bool AwaitTurn(TaskCompletionSource<bool> waiter, Deadline deadline, CancellationToken token)
    {
        Internals.PauseUntil(() => waiter.Task.IsCompleted || deadline.HasPassed || token.IsCancellationRequested);
        var wasFirst = _queue.IndexOf(waiter) == 0;
        if (!_queue.Remove(waiter)) return true;

        // Dispose drops the head of the original's queue, so that waiter believes that it is being handed a slot.
        if (wasFirst && _isDisposed.Value) Internals.PauseUntil(() => false);
        token.ThrowIfCancellationRequested();
        return false;
    }

    private static RunSemaphore Copy(SemaphoreSlim real, Run run)
    {
        var initial = (int)InitialCounts.GetOrAdd(real, real.CurrentCount);
        var atStart = Math.Max(initial, real.CurrentCount);
        var copy = new RunSemaphore(real, atStart);
        run.Ended += () =>
        {
            var added = Math.Max(initial, copy.CurrentCount) - atStart;
            try
            {
                if (added > 0) real.Release(added);
                while (added < 0 && real.Wait(0)) added++;
            }
            catch (Exception error) when (error is ObjectDisposedException or SemaphoreFullException)
            {
                // Nobody needs the signals, or a test that runs in parallel has sent them too.
            }
        };
        return copy;
    }
}
