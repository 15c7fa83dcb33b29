using Microsoft.Coyote.Runtime;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote has no model of a <see cref="SpinLock"/>. So while a task holds one, no other may run and wait
/// for it. That would hide races in the code of projects.</summary>
[Replaces(typeof(SpinLock), OnlyInPackages = true)]
internal static class SpinLocks
{
    public static void Enter(this ref SpinLock self, ref bool isTaken)
    {
        self.Enter(ref isTaken);
        if (Control.IsOn) SchedulingPoint.Suppress();
    }

    public static void Exit(this ref SpinLock self) => Exit(ref self, useMemoryBarrier: true);

    public static void Exit(this ref SpinLock self, bool useMemoryBarrier)
    {
        self.Exit(useMemoryBarrier);
        if (Control.IsOn) SchedulingPoint.Resume();
    }
}
