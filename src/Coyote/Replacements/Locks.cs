using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.DotNetInternals;

namespace Reference.Coyote.Replacements;

/// <summary>Under Coyote a <see cref="Lock"/> is never really taken. Each run notes for itself who holds it, so a run
/// that ends in a deadlock leaves no static lock held for the next.</summary>
[Replaces(typeof(Lock))]
internal static class Locks
{
    private static readonly ConditionalWeakTable<ICoyoteRuntime, ConditionalWeakTable<object, Holding>> Runs = [];

    public static void Enter(this Lock self)
    {
        if (Control.IsOn) HoldingOf(self).TryEnter(Timeout.Infinite);
        else self.Enter();
    }

    public static bool TryEnter(this Lock self) => TryEnter(self, 0);

    public static bool TryEnter(this Lock self, int millisecondsTimeout) => Control.IsOn && millisecondsTimeout >= -1
        ? HoldingOf(self).TryEnter(millisecondsTimeout)
        : self.TryEnter(millisecondsTimeout);

    public static bool TryEnter(this Lock self, TimeSpan timeout) => TryEnter(self, Deadline.Ms(timeout));

    public static void Exit(this Lock self)
    {
        if (Control.IsOn) HoldingOf(self).Exit();
        else self.Exit();
    }

    public static bool get_IsHeldByCurrentThread(this Lock self) =>
        Control.IsOn ? HoldingOf(self).IsMine : self.IsHeldByCurrentThread;

    public static Lock.Scope EnterScope(this Lock self)
    {
        if (!Control.IsOn) return self.EnterScope();
        Enter(self);
        var scope = default(Lock.Scope);
        LockOf(ref scope) = self;
        return scope;
    }

    public static void Dispose(this ref Lock.Scope self)
    {
        if (Control.IsOn && LockOf(ref self) is { } held)
        {
            LockOf(ref self) = null;
            Exit(held);
        }
        else self.Dispose();
    }

    internal static Holding HoldingOf<T>(T self) where T : class =>
        Runs.GetOrCreateValue(RuntimeProvider.Current).GetOrCreateValue(self);

    internal sealed class Holding
    {
        private Thread? _holder;
        private int _depth;

        public bool IsMine => _holder == Thread.CurrentThread;

        private bool IsAvailable => _holder is null || IsMine;

        public bool TryEnter(int timeoutMs)
        {
            if (!IsMine && ExploredThread.Current?.Take(this, () => _holder is null, timeoutMs) == false) return false;
            Notes.Intends("takes the lock");
            if (Control.SwitchesAtLocks) Operation.ScheduleNext();
            if (timeoutMs > 0 && !IsAvailable)
            {
                Notes.Wants(this);
                if (Deadline.Applies(timeoutMs))
                    Deadline.Await(IsAvailableTo(Thread.CurrentThread), timeoutMs, Purpose.Delay);
                else SchedulingPoint.Yield();
            }
            if (timeoutMs != Timeout.Infinite && !IsAvailable) return false;
            Take();
            return true;
        }

        /// <summary>Waits for the lock, and switches tasks only if it must.</summary>
        public void Take()
        {
            Notes.Wants(this);
            Internals.PauseUntil(IsAvailableTo(Thread.CurrentThread));
            _holder = Thread.CurrentThread;
            _depth++;
            Notes.Takes(this);
        }

        public void Release()
        {
            Notes.Releases(this);
            if (--_depth == 0) _holder = null;
        }

        public void Exit()
        {
            if (!IsMine) throw new SynchronizationLockException("The calling thread does not hold the lock.");
            if (_depth == 1) ExploredThread.Current?.Release(this);
            Notes.Intends("releases the lock");

            // Without a switch while the lock is held, no TryEnter would ever fail.
            if (Control.SwitchesAtLocks) Operation.ScheduleNext();
            Release();
        }

        /// <summary>Coyote evaluates the condition on other threads.</summary>
        private Func<bool> IsAvailableTo(Thread thread) => () => _holder is null || _holder == thread;
    }
}
