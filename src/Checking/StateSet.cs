namespace Reference.Checking;

/// <summary>The set of all states that the explorer has visited. For each state, the set stores only a hash of 64
/// bits.</summary>
/// <remarks>Many threads may add hashes at once, because the table has no locks. The table uses open addressing, with 8
/// bytes for each slot. The hash 0 is stored as 1, because 0 marks an empty slot.</remarks>
public sealed class StateSet(int capacityBits)
{
    private ulong[] _slots = new ulong[1L << capacityBits];
    private int _bits = capacityBits;

    public long Capacity => _slots.LongLength;

    internal IEnumerable<ulong> All => _slots.Where(slot => slot != 0);

    /// <summary>Adds the hash of a state. Returns false if the set already contains this hash.</summary>
    public bool Add(ulong fingerprint)
    {
        var slots = _slots;
        var mask = (ulong)slots.LongLength - 1;
        if (fingerprint == 0) fingerprint = 1;
        for (var at = SlotOf(fingerprint, _bits); ; at = (at + 1) & mask)
        {
            var there = Volatile.Read(ref slots[at]);
            if (there == fingerprint) return false;
            if (there != 0) continue;
            there = Interlocked.CompareExchange(ref slots[at], fingerprint, 0);
            if (there == 0) return true;
            if (there == fingerprint) return false;
        }
    }

    /// <summary>Makes the internal hash table four times as large. While this method runs, no other thread may use the
    /// set.</summary>
    public void Grow()
    {
        var old = _slots;
        _bits += 2;
        _slots = new ulong[1L << _bits];
        var part = Math.Max(1, old.LongLength / Environment.ProcessorCount);
        Parallel.For(0, (int)Math.Min((old.LongLength + part - 1) / part, int.MaxValue), p =>
        {
            for (var at = p * part; at < Math.Min(old.LongLength, (p + 1) * part); at++)
                if (old[at] != 0) Add(old[at]);
        });
    }

    private static ulong SlotOf(ulong fingerprint, int bits) => (fingerprint * 0x9E3779B97F4A7C15) >> (64 - bits);
}
