using System.Buffers;
using System.Runtime.InteropServices;

namespace Reference.Ensemble.Storage;

/// <summary>Carries a snapshot that is too large for one array through ZAB, which never looks into it. Its memory shows
/// only the first part, so whoever needs the content must call <see cref="PartsOf"/>.</summary>
internal sealed class SplitSnapshot : MemoryManager<byte>
{
    private readonly byte[][] _parts;

    private SplitSnapshot(byte[][] parts) => _parts = parts;

    /// <summary>Makes the content of a snapshot, as one array if it has at most <paramref name="maxWhole"/> bytes.
    /// </summary>
    public static ReadOnlyMemory<byte> Of(List<byte[]> parts, long maxWhole)
    {
        var length = parts.Sum(part => (long)part.Length);
        if (length > maxWhole) return new SplitSnapshot([.. parts]).Memory;
        var (whole, at) = (new byte[length], 0);
        foreach (var part in parts)
        {
            part.CopyTo(whole, at);
            at += part.Length;
        }
        return whole;
    }

    public static bool Is(ReadOnlyMemory<byte> content) => Find(content) is not null;

    public static IEnumerable<ReadOnlyMemory<byte>> PartsOf(ReadOnlyMemory<byte> content) =>
        Find(content)?._parts.Select(part => new ReadOnlyMemory<byte>(part)) ?? [content];

    public static long LengthOf(ReadOnlyMemory<byte> content) => PartsOf(content).Sum(part => (long)part.Length);

    public override Span<byte> GetSpan() => _parts[0];

    public override MemoryHandle Pin(int elementIndex = 0) => _parts[0].AsMemory(elementIndex).Pin();

    public override void Unpin()
    {
        // The handle from Pin belongs to the array.
    }

    protected override void Dispose(bool disposing)
    {
        // The garbage collector frees the parts.
    }

    private static SplitSnapshot? Find(ReadOnlyMemory<byte> content) =>
        MemoryMarshal.TryGetMemoryManager<byte, SplitSnapshot>(content, out var split) ? split : null;
}
