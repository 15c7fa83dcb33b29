using System.Runtime.CompilerServices;
using Reference.Coyote.Races;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.DotNetInternals;

namespace Reference.Coyote.Replacements;

/// <summary>These hold a real lock while their factory runs. So callers first wait where Coyote sees it, and then find
/// the real lock free.</summary>
[Replaces(typeof(LazyInitializer))]
internal static class Lazies
{
    private const int Site = -1, LongestUnwindingMs = 10_000;

    /// <remarks><see cref="RealLocks"/> looks for this method on the stack.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static T get_Value<T>(this Lazy<T> self)
    {
        if (self.IsValueCreated || !Control.IsOn) return self.Value;
        var mode = Generic<T>.ModeOf(self);
        if (mode is LazyThreadSafetyMode.None && Accesses.Current is { Checks.Collections: true } run)
            Overlaps.Enter(run, self, "Lazy.Value", writes: true, Site);
        else Accesses.Before(Site);

        var holding = mode is LazyThreadSafetyMode.ExecutionAndPublication ? Locks.HoldingOf(self) : null;
        holding?.Take();
        try
        {
            return Create(self, isExclusive: holding is not null);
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

    /// <summary>If the run ends inside the factory, a <c>Lazy</c> would keep the interrupt as its outcome.</summary>
    private static T Create<T>(Lazy<T> self, bool isExclusive)
    {
        var saved = Generic<T>.FactoryAndState.Select(field => (Field: field, Value: field.GetValue(self))).ToList();
        if (Run.Current is not { } run || saved is not [{ Value: not null }, { Value: { } state }]) return self.Value;

        // Other threads wait for the lock of the state, and the next run waits here.
        var gate = isExclusive ? state : new();
        run.Ended += () =>
        {
            if (Monitor.TryEnter(gate, LongestUnwindingMs)) Monitor.Exit(gate);
        };
        lock (gate)
        {
            try
            {
                return self.Value;
            }
            catch (Exception error) when (error.GetBaseException() is ThreadInterruptedException)
            {
                foreach (var (field, value) in saved) field.SetValue(self, value);
                throw;
            }
        }
    }
}
