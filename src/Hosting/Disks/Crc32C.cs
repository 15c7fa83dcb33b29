using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Reference.Hosting;

/// <summary>Computes CRC-32C (Castagnoli) checksums. It uses the processor's CRC-32C instruction if the processor has
/// one.</summary>
/// <remarks>A processor can work on three independent checksums at once. So this class cuts long data into stripes,
/// computes the checksums of three stripes side by side, and then combines them.</remarks>
public static class Crc32C
{
    private const int StripeWords = 64;

    private static readonly uint[] ShiftTable = MakeShiftTable();

    public static uint Of(ReadOnlySpan<byte> bytes) => Of(0, bytes);

    /// <summary>Adds more bytes to a checksum, and returns the new checksum.</summary>
    /// <param name="before">The checksum of the bytes so far.</param>
    /// <param name="bytes">The bytes that follow.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]      // Inlined into a large caller, the loops can be slower.
    public static uint Of(uint before, ReadOnlySpan<byte> bytes)
    {
        var sum = ~before;
        var words = BitConverter.IsLittleEndian ? MemoryMarshal.Cast<byte, ulong>(bytes) : [];
        var tail = bytes[(words.Length * sizeof(ulong))..];
        for (; words.Length >= 3 * StripeWords; words = words[(3 * StripeWords)..]) sum = AddThreeStripes(sum, words);
        foreach (var word in words) sum = BitOperations.Crc32C(sum, word);
        foreach (var b in tail) sum = BitOperations.Crc32C(sum, b);
        return ~sum;
    }

    private static uint AddThreeStripes(uint first, ReadOnlySpan<ulong> words)
    {
        if (Sse42.X64.IsSupported) return AddThreeStripesOnX64(first, words);
        uint second = 0, third = 0;
        words = words[..(3 * StripeWords)];
        for (var i = 0; i < StripeWords; i++)
        {
            first = BitOperations.Crc32C(first, words[i]);
            second = BitOperations.Crc32C(second, words[i + StripeWords]);
            third = BitOperations.Crc32C(third, words[i + 2 * StripeWords]);
        }
        return Shift(Shift(first) ^ second) ^ third;
    }

    /// <summary>In a native executable, <see cref="BitOperations"/> asks for the instruction again for each word.
    /// </summary>
    private static uint AddThreeStripesOnX64(ulong first, ReadOnlySpan<ulong> words)
    {
        ulong second = 0, third = 0;
        words = words[..(3 * StripeWords)];
        for (var i = 0; i < StripeWords; i++)
        {
            first = Sse42.X64.Crc32(first, words[i]);
            second = Sse42.X64.Crc32(second, words[i + StripeWords]);
            third = Sse42.X64.Crc32(third, words[i + 2 * StripeWords]);
        }
        return Shift(Shift((uint)first) ^ (uint)second) ^ (uint)third;
    }

    /// <summary>Given the checksum <c>sum</c> of some data, returns the checksum of that data followed by 512 zero
    /// bytes. The method needs only one table lookup for each byte of <c>sum</c>, because a CRC is a linear
    /// function.</summary>
    private static uint Shift(uint sum) => ShiftTable[(byte)sum] ^ ShiftTable[256 + (byte)(sum >> 8)]
        ^ ShiftTable[512 + (byte)(sum >> 16)] ^ ShiftTable[768 + (sum >> 24)];

    private static uint[] MakeShiftTable()
    {
        var table = new uint[4 * 256];
        for (var i = 0; i < table.Length; i++)
        {
            table[i] = (uint)(i % 256) << (8 * (i / 256));
            for (var word = 0; word < StripeWords; word++) table[i] = BitOperations.Crc32C(table[i], 0UL);
        }
        return table;
    }
}
