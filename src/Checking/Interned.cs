using System.Collections.Concurrent;

namespace Reference.Checking;

/// <summary>A part of a simulation's state, such as one server. Equal parts share a single object, which saves memory
/// and time.</summary>
public sealed class Part<T>(T value, int number, ulong hash) where T : IFingerprinted
{
    private ulong[]? _renamedHashes;

    public T Value => value;

    /// <summary>A number that identifies <c>Value</c>. An <see cref="Interned{T}"/> table assigns a new number to each
    /// distinct value that it stores.</summary>
    /// <remarks>The numbers depend on the order in which parts were first seen.</remarks>
    public int Number => number;

    /// <summary>The fingerprint of the value.</summary>
    public ulong Hash => hash;

    /// <summary>Applies each of the given renamings to a copy of this value, and returns the hashes of the copies. A
    /// renaming is a permutation of the node ids.</summary>
    /// <remarks>The first result is cached, so all calls must pass the same renamings.</remarks>
    public ulong[] RenamedHashes<TRenaming>(
        ImmutableArray<TRenaming> renamings, Func<TRenaming, T, T> rename, ulong seed) =>
        Volatile.Read(ref _renamedHashes)
            ?? (_renamedHashes = [.. renamings.Select(r => Fingerprint.Of(rename(r, value), seed))]);
}

/// <summary>Stores equal values only once, to save memory. Many threads may use this table at the same time.</summary>
/// <remarks>The table tells values apart by their fingerprints.</remarks>
public sealed class Interned<T>(ulong seed) where T : IFingerprinted
{
    private readonly ConcurrentDictionary<ulong, Part<T>> _parts = new();
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Returns the shared object that represents all values equal to the given one. Creates this object if it
    /// doesn't exist yet.</summary>
    public Part<T> Of(T value)
    {
        var hash = Fingerprint.Of(value, seed);
        if (_parts.TryGetValue(hash, out var part)) return part;
        return _parts.GetOrAdd(
            hash, static (h, at) => new(at.value, Interlocked.Increment(ref at.Item2._count), h), (value, this));
    }
}

/// <summary>A thread-safe cache of computed results. The caller identifies each result by a key of three
/// numbers.</summary>
public sealed class SharedMemo<T>
{
    private readonly ConcurrentDictionary<Key, T> _known = new();

    /// <summary>Returns the cached value for a key of three numbers. If the value is missing, computes it with
    /// <c>make</c> and caches it.</summary>
    public T Of<TArgument>(int one, int other, long extra, Func<TArgument, T> make, TArgument argument)
    {
        var key = new Key((long)one << 32 | (uint)other, extra);
        return _known.TryGetValue(key, out var known) ? known : _known.GetOrAdd(key, make(argument));
    }

    private readonly record struct Key(long Numbers, long Extra)
    {
        public override int GetHashCode() =>
            (int)(((ulong)Numbers * 0x9E3779B97F4A7C15 ^ (ulong)Extra * 0xD1342543DE82EF95) >> 32);
    }
}
