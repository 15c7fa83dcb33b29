using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.Deadline;
using Gate = System.Threading.ReaderWriterLockSlim;

namespace Reference.Coyote.Replacements;

/// <summary>A task tries the lock without blocking, and retries after each release. Each run uses its own copy of the
/// lock, so a deadlocked run leaves no static lock held for the next.</summary>
[Replaces(typeof(Gate))]
internal static class ReaderWriterLocks
{
    private static readonly ConditionalWeakTable<Run, ConditionalWeakTable<Gate, Twin>> Twins = [];

    public static void EnterReadLock(this Gate self) => TryEnterReadLock(self, -1);

    public static bool TryEnterReadLock(this Gate self, TimeSpan timeout) => TryEnterReadLock(self, Ms(timeout));

    public static bool TryEnterReadLock(this Gate self, int timeout) =>
        Enter(self, timeout, static (gate, timeout) => gate.TryEnterReadLock(timeout));

    public static void ExitReadLock(this Gate self) => Exit(self, static gate => gate.ExitReadLock());

    public static void EnterUpgradeableReadLock(this Gate self) => TryEnterUpgradeableReadLock(self, -1);

    public static bool TryEnterUpgradeableReadLock(this Gate self, TimeSpan timeout) =>
        TryEnterUpgradeableReadLock(self, Ms(timeout));

    public static bool TryEnterUpgradeableReadLock(this Gate self, int timeout) =>
        Enter(self, timeout, static (gate, timeout) => gate.TryEnterUpgradeableReadLock(timeout));

    public static void ExitUpgradeableReadLock(this Gate self) =>
        Exit(self, static gate => gate.ExitUpgradeableReadLock());

    public static void EnterWriteLock(this Gate self) => TryEnterWriteLock(self, -1);

    public static bool TryEnterWriteLock(this Gate self, TimeSpan timeout) => TryEnterWriteLock(self, Ms(timeout));

    public static bool TryEnterWriteLock(this Gate self, int timeout) =>
        Enter(self, timeout, static (gate, timeout) => gate.TryEnterWriteLock(timeout));

    public static void ExitWriteLock(this Gate self) => Exit(self, static gate => gate.ExitWriteLock());

    public static bool get_IsReadLockHeld(this Gate self) => Of(self).IsReadLockHeld;

    public static bool get_IsUpgradeableReadLockHeld(this Gate self) => Of(self).IsUpgradeableReadLockHeld;

    public static bool get_IsWriteLockHeld(this Gate self) => Of(self).IsWriteLockHeld;

    public static int get_CurrentReadCount(this Gate self) => Of(self).CurrentReadCount;

    public static int get_RecursiveReadCount(this Gate self) => Of(self).RecursiveReadCount;

    public static int get_RecursiveUpgradeCount(this Gate self) => Of(self).RecursiveUpgradeCount;

    public static int get_RecursiveWriteCount(this Gate self) => Of(self).RecursiveWriteCount;

    private static bool Enter(Gate self, int timeout, Func<Gate, int, bool> tryEnter)
    {
        if (!Control.Controls("System.Threading.ReaderWriterLockSlim.Enter") || Of(self) is not Twin twin)
            return tryEnter(self, timeout);
        Notes.Intends("takes the lock");
        if (Control.SwitchesAtLocks) Operation.ScheduleNext();
        Notes.Wants(twin);
        using var deadline = new Deadline(timeout);
        for (var exits = twin.Exits; !tryEnter(twin, 0); exits = twin.Exits)
            if (!deadline.Await(() => twin.Exits != exits)) return false;
        Notes.Takes(twin);
        return true;
    }

    private static void Exit(Gate self, Action<Gate> exit)
    {
        var gate = Of(self);
        exit(gate);
        if (gate is not Twin twin) return;
        twin.Exits++;
        Notes.Releases(twin);
    }

    /// <summary>Returns this run's copy of a lock. A disposed lock is returned as it is, so that it throws.</summary>
    private static Gate Of(Gate self) => Run.Current is { Clock: not null } run && !IsDisposed(self)
        ? Twins.GetOrCreateValue(run).GetValue(self, static gate => new(gate.RecursionPolicy))
        : self;

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_fDisposed")]
    private static extern ref bool IsDisposed(Gate gate);

    private sealed class Twin(LockRecursionPolicy policy) : Gate(policy)
    {
        public int Exits { get; set; }
    }
}
