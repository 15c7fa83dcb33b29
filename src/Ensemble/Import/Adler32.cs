namespace Reference.Ensemble.Import;

/// <summary>The checksum of RFC 1950, which Apache ZooKeeper's files use.</summary>
internal static class Adler32
{
    public const uint Start = 1;

    private const uint Modulus = 65521;

    /// <summary>The sums of this many bytes can't overflow.</summary>
    private const int Run = 5552;

    public static uint Of(uint before, ReadOnlySpan<byte> bytes)
    {
        var (low, high) = (before & 0xffff, before >> 16);
        for (; !bytes.IsEmpty; bytes = bytes[Math.Min(Run, bytes.Length)..])
        {
            foreach (var next in bytes[..Math.Min(Run, bytes.Length)]) high += low += next;
            (low, high) = (low % Modulus, high % Modulus);
        }
        return high << 16 | low;
    }
}
