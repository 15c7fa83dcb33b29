using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Assemblies;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>A struct has no identity, so a task tries the real lock again after each release of any such lock.
/// </summary>
[Replaces(typeof(SpinLock))]
internal static class SpinLocks
{
    private const string Name = "System.Threading.SpinLock.Enter";
    private const int LongestForeignHoldMs = 10_000;

    private static readonly ConditionalWeakTable<Run, Counts> OfRun = [];

    public static void Enter(this ref SpinLock self, ref bool isTaken) => TryEnter(ref self, -1, ref isTaken);

    public static void TryEnter(this ref SpinLock self, ref bool isTaken) => TryEnter(ref self, 0, ref isTaken);

    public static void TryEnter(this ref SpinLock self, TimeSpan timeout, ref bool isTaken) =>
        TryEnter(ref self, Deadline.Ms(timeout), ref isTaken);

    public static void TryEnter(this ref SpinLock self, int timeout, ref bool isTaken)
    {
        if (Control.FullRun is not { } run)
        {
            // No other task runs while the lock is held. That would hide races in the code of projects.
            if (Control.IsOn && !RewrittenPackageAttribute.IsOnCaller) Control.ReportConcurrency(Name);
            self.TryEnter(timeout, ref isTaken);
            if (isTaken && Control.IsOn) SchedulingPoint.Suppress();
            return;
        }
        var counts = OfRun.GetOrCreateValue(run);
        if (Control.SwitchesAtLocks) Operation.ScheduleNext();
        using var deadline = new Deadline(timeout);
        while (true)
        {
            // A thread of the last run may still be unwinding.
            var (exits, holdsNone) = (counts.Exits, counts.Entries == counts.Exits);
            self.TryEnter(holdsNone ? LongestForeignHoldMs : 0, ref isTaken);
            if (isTaken) break;
            if (holdsNone) Control.ReportConcurrency(Name);
            Notes.Wants("a SpinLock");
            if (timeout == 0 || !deadline.Await(() => counts.Exits != exits)) return;
        }
        counts.Entries++;
    }

    public static void Exit(this ref SpinLock self) => Exit(ref self, useMemoryBarrier: true);

    public static void Exit(this ref SpinLock self, bool useMemoryBarrier)
    {
        self.Exit(useMemoryBarrier);
        if (Control.FullRun is { } run) OfRun.GetOrCreateValue(run).Exits++;
        else if (Control.IsOn) SchedulingPoint.Resume();
    }

    private sealed class Counts
    {
        public int Entries, Exits;
    }
}
