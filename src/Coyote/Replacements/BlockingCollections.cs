using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Reference.Coyote.Runs;
using Reference.Coyote.Steps;
using static Reference.Coyote.Runs.Deadline;

namespace Reference.Coyote.Replacements;

/// <summary>Replaces each blocking call by a non-blocking attempt, which is retried once it can succeed.</summary>
[Replaces(typeof(BlockingCollection<>))]
internal static class BlockingCollections
{
    private const string Name = "System.Collections.Concurrent.BlockingCollection";

    public static void Add<T>(this BlockingCollection<T> self, T item) => TryAdd(self, item, -1, default);

    public static void Add<T>(this BlockingCollection<T> self, T item, CancellationToken token) =>
        TryAdd(self, item, -1, token);

    public static bool TryAdd<T>(this BlockingCollection<T> self, T item, TimeSpan timeout) =>
        TryAdd(self, item, Ms(timeout), default);

    public static bool TryAdd<T>(this BlockingCollection<T> self, T item, int timeout) =>
        TryAdd(self, item, timeout, default);

    public static bool TryAdd<T>(this BlockingCollection<T> self, T item, int timeout, CancellationToken token)
    {
        if (!Control.Controls($"{Name}.Add")) return self.TryAdd(item, timeout, token);
        Notes.Wants("room in a full collection");
        using var deadline = new Deadline(timeout);
        while (!self.TryAdd(item, 0, token))
            if (!deadline.Await(() => HasRoomOrEnded(self), token)) return false;
        return true;
    }

    public static T Take<T>(this BlockingCollection<T> self) => Take(self, default);

    /// <summary>If the collection is completed, the original throws the right exception.</summary>
    public static T Take<T>(this BlockingCollection<T> self, CancellationToken token) =>
        TryTake(self, out var item, -1, token) ? item : self.Take(token);

    public static bool TryTake<T>(this BlockingCollection<T> self, out T? item, TimeSpan timeout) =>
        TryTake(self, out item, Ms(timeout), default);

    public static bool TryTake<T>(this BlockingCollection<T> self, out T? item, int timeout) =>
        TryTake(self, out item, timeout, default);

    public static bool TryTake<T>(
        this BlockingCollection<T> self, [MaybeNullWhen(false)] out T item, int timeout, CancellationToken token)
    {
        if (!Control.Controls($"{Name}.Take")) return self.TryTake(out item, timeout, token);
        Notes.Wants("an item from an empty collection");
        using var deadline = new Deadline(timeout);
        do
        {
            // Record a write, because the search would otherwise treat a consuming enumerator's MoveNext as a read.
            ExploredThread.Current?.Execution.Touch(Location.Library, Use.Write);
            if (self.TryTake(out item, 0, token)) return true;
        }
        while (!self.IsCompleted && deadline.Await(() => HasItemOrEnded(self), token));
        return false;
    }

    public static IEnumerable<T> GetConsumingEnumerable<T>(this BlockingCollection<T> self) =>
        GetConsumingEnumerable(self, default);

    public static IEnumerable<T> GetConsumingEnumerable<T>(this BlockingCollection<T> self, CancellationToken token)
    {
        while (!self.IsCompleted)
            if (TryTake(self, out var item, -1, token)) yield return item;
    }

    private static bool HasRoomOrEnded<T>(BlockingCollection<T> self) =>
        HoldsOrIsDisposed(() => self.Count < self.BoundedCapacity || self.IsAddingCompleted);

    private static bool HasItemOrEnded<T>(BlockingCollection<T> self) =>
        HoldsOrIsDisposed(() => self.Count > 0 || self.IsAddingCompleted);

    /// <summary>Coyote evaluates the condition in other tasks, where it must not throw.</summary>
    private static bool HoldsOrIsDisposed(Func<bool> condition)
    {
        try
        {
            return condition();
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
