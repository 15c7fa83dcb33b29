namespace Reference.Worlds.Services;

/// <summary>Looks for an order of up to 64 calls in which a sequential object gives the results that they got. The
/// package for Coyote compiles this file too, so it uses nothing else of ours.</summary>
/// <remarks>It tries all orders (Wing and Gong, "Testing and verifying concurrent objects", 1993), but skips one if the
/// same calls have already led to the same state (Lowe, "Testing for linearizability", 2017).</remarks>
internal static class LinearizationSearch
{
    /// <param name="calls">A call that ends at <see cref="int.MaxValue"/> needn't take effect.</param>
    /// <param name="apply">Returns the state after the call with an index, and whether its result fits.</param>
    /// <param name="keyOf">Tells states apart.</param>
    public static bool Succeeds<TState, TKey>(TState first, IReadOnlyList<(int Begin, int End)> calls,
        Func<TState, int, (TState After, bool Fits)> apply, Func<TState, TKey> keyOf)
    {
        HashSet<(ulong, TKey)> seen = [];
        return Search(first, done: 0);

        bool Search(TState now, ulong done)
        {
            // A call that began after the end of another can't come before that one.
            var horizon = int.MaxValue;
            for (var i = 0; i < calls.Count; i++)
                if ((done >> i & 1) == 0) horizon = Math.Min(horizon, calls[i].End);
            if (horizon == int.MaxValue) return true;
            if (!seen.Add((done, keyOf(now)))) return false;
            for (var i = 0; i < calls.Count; i++)
            {
                if ((done >> i & 1) != 0 || calls[i].Begin > horizon) continue;
                var (after, fits) = apply(now, i);
                if (fits && Search(after, done | 1ul << i)) return true;
            }
            return false;
        }
    }
}
