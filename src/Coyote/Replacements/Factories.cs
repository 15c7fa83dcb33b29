using System.Collections.Concurrent;
using Reference.Coyote.Races;
using Controlled = Microsoft.Coyote.Rewriting.Types.Collections.Concurrent;

namespace Reference.Coyote.Replacements;

/// <summary>A concurrent dictionary calls its factories outside its locks, so other tasks can get in between a factory
/// and the change that it causes.</summary>
[Replaces(typeof(ConcurrentDictionary<,>))]
internal static class Factories
{
    private const int Site = -2;

    public static TValue GetOrAdd<TKey, TValue>(
        this ConcurrentDictionary<TKey, TValue> self, TKey key, Func<TKey, TValue> add) where TKey : notnull =>
        Entered(self).GetOrAdd(key, Interruptible(add));

    public static TValue GetOrAdd<TKey, TValue, TArg>(
        this ConcurrentDictionary<TKey, TValue> self, TKey key, Func<TKey, TArg, TValue> add, TArg argument)
        where TKey : notnull where TArg : allows ref struct =>
        Entered(self).GetOrAdd(key, Interruptible(add), argument);

    public static TValue AddOrUpdate<TKey, TValue>(
        this ConcurrentDictionary<TKey, TValue> self, TKey key, TValue added, Func<TKey, TValue, TValue> update)
        where TKey : notnull => Entered(self).AddOrUpdate(key, added, Interruptible(update));

    public static TValue AddOrUpdate<TKey, TValue>(this ConcurrentDictionary<TKey, TValue> self, TKey key,
        Func<TKey, TValue> add, Func<TKey, TValue, TValue> update) where TKey : notnull =>
        Entered(self).AddOrUpdate(key, Interruptible(add), Interruptible(update));

    public static TValue AddOrUpdate<TKey, TValue, TArg>(this ConcurrentDictionary<TKey, TValue> self, TKey key,
        Func<TKey, TArg, TValue> add, Func<TKey, TValue, TArg, TValue> update, TArg argument)
        where TKey : notnull where TArg : allows ref struct => Entered(self).AddOrUpdate(key, Interruptible(add),
            IsLeftAlone(update) ? update : (k, old, a) => Switched(update(k, old, a)), argument);

    /// <summary>Switches as Coyote does before each method of the dictionary.</summary>
    private static ConcurrentDictionary<TKey, TValue> Entered<TKey, TValue>(ConcurrentDictionary<TKey, TValue> self)
        where TKey : notnull
    {
        if (Control.IsOn) _ = Controlled.ConcurrentDictionary<TKey, TValue>.get_IsEmpty(self);
        return self;
    }

    private static Func<T, TValue> Interruptible<T, TValue>(Func<T, TValue> factory) =>
        IsLeftAlone(factory) ? factory : key => Switched(factory(key));

    private static Func<T, TArg, TValue> Interruptible<T, TArg, TValue>(Func<T, TArg, TValue> factory)
        where TArg : allows ref struct =>
        IsLeftAlone(factory) ? factory : (key, argument) => Switched(factory(key, argument));

    private static bool IsLeftAlone(Delegate? factory) => factory is null || Accesses.Current is null;

    private static T Switched<T>(T value)
    {
        Accesses.Before(Site);
        return value;
    }
}
