using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.Deadline;
using static Reference.Coyote.Runs.DotNetInternals;
using Gate = System.Threading.ReaderWriterLockSlim;

namespace Reference.Coyote.Replacements;

/// <summary>A task tries the lock without blocking, and retries after each release. Each run uses its own copy of the
/// lock, so a deadlocked run leaves no static lock held for the next.</summary>
[Replaces(typeof(Gate))]
internal static class ReaderWriterLocks
{
    private static readonly ConditionalWeakTable<Run, ConditionalWeakTable<Gate, Twin>> Twins = [];

    private enum Mode { Read, Upgrade, Write }

    public static void EnterReadLock(this Gate self) => TryEnterReadLock(self, -1);

    public static bool TryEnterReadLock(this Gate self, TimeSpan timeout) => TryEnterReadLock(self, Ms(timeout));

    public static bool TryEnterReadLock(this Gate self, int timeout) =>
        Enter(self, Mode.Read, timeout, static (gate, timeout) => gate.TryEnterReadLock(timeout));

    public static void ExitReadLock(this Gate self) => Exit(self, static gate => gate.ExitReadLock());

    public static void EnterUpgradeableReadLock(this Gate self) => TryEnterUpgradeableReadLock(self, -1);

    public static bool TryEnterUpgradeableReadLock(this Gate self, TimeSpan timeout) =>
        TryEnterUpgradeableReadLock(self, Ms(timeout));

    public static bool TryEnterUpgradeableReadLock(this Gate self, int timeout) =>
        Enter(self, Mode.Upgrade, timeout, static (gate, timeout) => gate.TryEnterUpgradeableReadLock(timeout));

    public static void ExitUpgradeableReadLock(this Gate self) =>
        Exit(self, static gate => gate.ExitUpgradeableReadLock());

    public static void EnterWriteLock(this Gate self) => TryEnterWriteLock(self, -1);

    public static bool TryEnterWriteLock(this Gate self, TimeSpan timeout) => TryEnterWriteLock(self, Ms(timeout));

    public static bool TryEnterWriteLock(this Gate self, int timeout) =>
        Enter(self, Mode.Write, timeout, static (gate, timeout) => gate.TryEnterWriteLock(timeout));

    public static void ExitWriteLock(this Gate self) => Exit(self, static gate => gate.ExitWriteLock());

    public static bool get_IsReadLockHeld(this Gate self) => Of(self).IsReadLockHeld;

    public static bool get_IsUpgradeableReadLockHeld(this Gate self) => Of(self).IsUpgradeableReadLockHeld;

    public static bool get_IsWriteLockHeld(this Gate self) => Of(self).IsWriteLockHeld;

    public static int get_CurrentReadCount(this Gate self) => Of(self).CurrentReadCount;

    public static int get_RecursiveReadCount(this Gate self) => Of(self).RecursiveReadCount;

    public static int get_RecursiveUpgradeCount(this Gate self) => Of(self).RecursiveUpgradeCount;

    public static int get_RecursiveWriteCount(this Gate self) => Of(self).RecursiveWriteCount;

    public static int get_WaitingReadCount(this Gate self) => Waiting(self, Mode.Read) ?? self.WaitingReadCount;

    public static int get_WaitingUpgradeCount(this Gate self) =>
        Waiting(self, Mode.Upgrade) ?? self.WaitingUpgradeCount;

    public static int get_WaitingWriteCount(this Gate self) => Waiting(self, Mode.Write) ?? self.WaitingWriteCount;

    public static void Dispose(this Gate self)
    {
        if (Control.FullRun is { } run && Of(self) is Twin twin && Internals.IsRunning(run.Runtime)
            && (twin.IsMine || twin.Waiting.Count > 0))
            throw new SynchronizationLockException("The lock is disposed of while it is in use.");
        self.Dispose();
    }

    private static int? Waiting(Gate self, Mode mode) => (Of(self) as Twin)?.Waiting.Count(it => it == mode);

    private static bool Enter(Gate self, Mode mode, int timeout, Func<Gate, int, bool> tryEnter)
    {
        if (!Control.Controls("System.Threading.ReaderWriterLockSlim.Enter") || Of(self) is not Twin twin)
            return tryEnter(self, timeout);
        Notes.Intends("takes the lock");
        if (Control.SwitchesAtLocks) Operation.ScheduleNext();
        Notes.Wants(twin);
        using var deadline = new Deadline(timeout);
        while (IsBehindWriter() || !tryEnter(twin, 0))
        {
            if (timeout == 0 && !Run.Current!.IsFirstEdition) return false;
            var (exits, wasBehindWriter) = (twin.Exits, IsBehindWriter());
            twin.Waiting.Add(mode);
            var mayBeFree = deadline.Await(() => wasBehindWriter ? !twin.HasWaitingWriter : twin.Exits != exits);
            twin.Waiting.Remove(mode);
            if (!mayBeFree) return false;
        }
        Notes.Takes(twin);
        return true;

        bool IsBehindWriter() =>
            mode != Mode.Write && twin is { HasWaitingWriter: true, IsMine: false } && !Run.Current!.IsFirstEdition;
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

    private sealed class Twin(LockRecursionPolicy policy) : Gate(policy)
    {
        public int Exits { get; set; }

        public List<Mode> Waiting { get; } = [];

        public bool HasWaitingWriter => Waiting.Contains(Mode.Write);

        public bool IsMine => IsReadLockHeld || IsUpgradeableReadLockHeld || IsWriteLockHeld;
    }
}
