using System.Collections.Concurrent;

namespace Reference.Checking;

/// <summary>Gives each distinct value a number, so that a state can be stored as a few numbers. Many threads may use
/// the table at the same time.</summary>
/// <remarks>The table tells values apart by their fingerprints.</remarks>
public sealed class Table<T>(ulong seed) where T : class, IFingerprinted
{
    private const int ChunkBits = 13, Chunks = 1 << 15;
    private readonly ConcurrentDictionary<ulong, int> _numbers = new();
    private readonly T[]?[] _values = new T[Chunks][];
    private readonly ulong[]?[] _hashes = new ulong[Chunks][];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Returns the value that the table stores under the given number.</summary>
    public T this[int number] => _values[number >> ChunkBits]![number & ((1 << ChunkBits) - 1)];

    /// <summary>Looks up a value by the number that this table has assigned to it, and returns the value's
    /// hash.</summary>
    /// <remarks>Hashes don't depend on the order in which values were added.</remarks>
    public ulong HashOf(int number) => _hashes[number >> ChunkBits]![number & ((1 << ChunkBits) - 1)];

    /// <summary>Returns the number under which this table stores a value. If the value isn't in the table yet, it is
    /// added under the next free number.</summary>
    public int Of(T value)
    {
        var hash = Fingerprint.Of(value, seed);
        if (_numbers.TryGetValue(hash, out var number)) return number;
        lock (_numbers)
        {
            if (_numbers.TryGetValue(hash, out number)) return number;
            number = _count;
            (_values[number >> ChunkBits] ??= new T[1 << ChunkBits])[number & ((1 << ChunkBits) - 1)] = value;
            (_hashes[number >> ChunkBits] ??= new ulong[1 << ChunkBits])[number & ((1 << ChunkBits) - 1)] = hash;
            Volatile.Write(ref _count, number + 1);
            _numbers[hash] = number;
            return number;
        }
    }
}

/// <summary>A cache of computed results for a single thread. The key of a result is a number other than 0.</summary>
public sealed class Memo<T>
{
    private ulong[] _keys = new ulong[1 << 12];
    private T[] _values = new T[1 << 12];
    private int _count;

    public int Count => _count;

    /// <summary>Looks up the result for a key. Returns false if the cache doesn't contain the result.</summary>
    public bool TryGet(ulong key, out T value)
    {
        var mask = _keys.Length - 1;
        for (var at = SlotOf(key, mask); ; at = (at + 1) & mask)
        {
            var there = _keys[at];
            if (there == key)
            {
                value = _values[at];
                return true;
            }
            if (there != 0) continue;
            value = default!;
            return false;
        }
    }

    /// <summary>Stores the result for a key. The cache must not contain a result for this key yet.</summary>
    public void Add(ulong key, T value)
    {
        if (2 * ++_count > _keys.Length) Grow();
        Put(key, value);
    }

    private void Grow()
    {
        var (keys, values) = (_keys, _values);
        (_keys, _values) = (new ulong[2 * keys.Length], new T[2 * keys.Length]);
        for (var i = 0; i < keys.Length; i++)
            if (keys[i] != 0) Put(keys[i], values[i]);
    }

    private void Put(ulong key, T value)
    {
        var mask = _keys.Length - 1;
        var at = SlotOf(key, mask);
        while (_keys[at] != 0) at = (at + 1) & mask;
        (_keys[at], _values[at]) = (key, value);
    }

    private static int SlotOf(ulong key, int mask) => (int)((key * 0x9E3779B97F4A7C15) >> 32) & mask;
}
