using System.Runtime.CompilerServices;

namespace Reference.Coyote.Replacements;

/// <summary>In a run, a recursive write lock stands for each mutex without a name. One with a name stays uncontrolled,
/// because another process may hold it.</summary>
[Replaces(typeof(Mutex))]
internal static class Mutexes
{
    private static readonly ConditionalWeakTable<WaitHandle, ReaderWriterLockSlim> Gates = [];

    public static Mutex New() => New(isOwned: false);

    public static Mutex New(bool isOwned) => New(isOwned, name: null);

    public static Mutex New(bool isOwned, string? name)
    {
        if (name is not null || Control.FullRun is null) Control.ReportConcurrency("System.Threading.Mutex..ctor");
        if (name is not null) return new(isOwned, name);
        var mutex = new Mutex();
        Gates.Add(mutex, new(LockRecursionPolicy.SupportsRecursion));
        if (isOwned) EventWaits.WaitOne(mutex);
        return mutex;
    }

    /// <summary>For a caller that doesn't hold the mutex, the original throws the right exception.</summary>
    public static void ReleaseMutex(this Mutex self)
    {
        if (GateOf(self) is { } gate && ReaderWriterLocks.get_IsWriteLockHeld(gate))
            ReaderWriterLocks.ExitWriteLock(gate);
        else self.ReleaseMutex();
    }

    internal static ReaderWriterLockSlim? GateOf(WaitHandle handle)
    {
        if (handle is not Mutex || Control.FullRun is null || !Gates.TryGetValue(handle, out var gate)) return null;
        ObjectDisposedException.ThrowIf(handle.SafeWaitHandle.IsClosed, handle);
        return gate;
    }
}
