using System.Reflection;
using System.Runtime.CompilerServices;
using Reference.Coyote.Races;

namespace Reference.Coyote.Replacements;

/// <summary>These hold a real lock while their factory runs. So callers first wait where Coyote sees it, and then find
/// the real lock free.</summary>
[Replaces(typeof(LazyInitializer))]
internal static class Lazies
{
    private const int Site = -1;

    /// <remarks><see cref="Runs.RealLocks"/> looks for this method on the stack.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static T get_Value<T>(this Lazy<T> self)
    {
        if (self.IsValueCreated || !Control.IsOn) return self.Value;
        var mode = typeof(Lazy<T>).GetProperty("Mode", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(self);
        if (mode is LazyThreadSafetyMode.None && Accesses.Current is { Checks.Collections: true } run)
            Overlaps.Enter(run, self, "Lazy.Value", writes: true, Site);
        else Accesses.Before(Site);

        var holding = mode is LazyThreadSafetyMode.ExecutionAndPublication ? Locks.HoldingOf(self) : null;
        holding?.Take();
        try
        {
            return self.Value;
        }
        finally
        {
            holding?.Release();
        }
    }

    public static T EnsureInitialized<T>(ref T target, ref bool initialized, ref object? syncLock) => Control.IsOn
        ? EnsureInitialized(ref target, ref initialized, ref syncLock, Activator.CreateInstance<T>)
        : LazyInitializer.EnsureInitialized(ref target, ref initialized, ref syncLock);

    public static T EnsureInitialized<T>(ref T target, ref bool initialized, ref object? syncLock, Func<T> factory)
    {
        if (initialized || !Control.IsOn)
            return LazyInitializer.EnsureInitialized(ref target, ref initialized, ref syncLock, factory);
        using var held = Monitors.Hold(syncLock ??= new());
        if (!initialized) (target, initialized) = (factory(), true);
        return target;
    }

    public static T EnsureInitialized<T>(ref T? target, ref object? syncLock, Func<T> factory) where T : class
    {
        if (target is not null || !Control.IsOn)
            return LazyInitializer.EnsureInitialized(ref target, ref syncLock, factory);
        using var held = Monitors.Hold(syncLock ??= new());
        return LazyInitializer.EnsureInitialized(ref target, factory);
    }
}
