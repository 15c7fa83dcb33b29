using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Reference.Kernel;

/// <summary>A value that has a hash of its content. Equal values must have equal hashes.</summary>
/// <remarks>The build generates <c>AddTo</c> for each partial type that lacks it (eng/Fingerprints). Write the method
/// by hand only if the hash must differ from a hash of all fields.</remarks>
public interface IFingerprinted
{
    /// <summary>Adds all fields of this value to the fingerprint, always in the same order.</summary>
    void AddTo(ref Fingerprint fingerprint);
}

/// <summary>A 64-bit hash of a state. Equal states have the same hash in every process, if the seed is the
/// same.</summary>
/// <remarks>The hash isn't cryptographic. Among n different states, two have the same hash with a probability of about
/// n² / 2⁶⁵. A second run with another seed finds what such a collision has hidden. The mixing step comes from
/// splitmix64 (Steele, Lea, Flood: "Fast splittable pseudorandom number generators", OOPSLA 2014).</remarks>
public struct Fingerprint(ulong seed = 0)
{
    private ulong _value = Mix(seed ^ 0x9E3779B97F4A7C15);

    /// <summary>The hash of everything that was added so far.</summary>
    public readonly ulong Value => _value;

    public void Add(ulong word) => _value = Mix(_value ^ word) + 0x9E3779B97F4A7C15;

    public void Add(long word) => Add((ulong)word);

    public void Add(int word) => Add((ulong)(long)word);

    public void Add(bool word) => Add(word ? 1ul : 0ul);

    /// <summary>Adds the bytes and their count to the fingerprint. Without the count, <c>[1]</c> and <c>[1, 0]</c>
    /// would have the same hash.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        Add(bytes.Length);
        for (; bytes.Length >= 8; bytes = bytes[8..]) Add(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        ulong rest = 0;
        for (var i = 0; i < bytes.Length; i++) rest |= (ulong)bytes[i] << (8 * i);
        if (bytes.Length > 0) Add(rest);
    }

    /// <summary>Adds a text to the fingerprint. A null text and an empty text have different hashes.</summary>
    public void Add(string? text)
    {
        if (text is null) Add(-1L);
        else Add(MemoryMarshal.AsBytes(text.AsSpan()));
    }

    /// <summary>Adds a value with all its fields to the fingerprint. A null value changes the hash, too.</summary>
    public void Add<T>(T? value) where T : IFingerprinted
    {
        if (value is null) Add(-1L);
        else value.AddTo(ref this);
    }

    /// <summary>Adds the values and their count to the fingerprint. The hash depends on the order of the values, so
    /// this order must be the same in every run.</summary>
    public void AddAll<T>(IEnumerable<T> values) where T : IFingerprinted
    {
        var count = 0;
        foreach (var value in values)
        {
            Add(value);
            count++;
        }
        Add(count);
    }

    /// <summary>Returns the hash of one value.</summary>
    public static ulong Of<T>(T value, ulong seed = 0) where T : IFingerprinted
    {
        var f = new Fingerprint(seed);
        value.AddTo(ref f);
        return f.Value;
    }

    private static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }
}
