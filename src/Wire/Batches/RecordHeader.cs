using System.Text;

namespace Reference.Wire.Batches;

/// <summary>A name and a value that a record carries beside its key and its value. Names can repeat.</summary>
public readonly record struct RecordHeader(string Name, byte[]? Value)
{
    private const int MaxLengthsBytes = 10;

    /// <summary>Returns the largest number of bytes that headers add to a record.</summary>
    public static int MaxSizeOf(IReadOnlyList<RecordHeader> headers) =>
        headers.Sum(h => MaxLengthsBytes + Encoding.UTF8.GetByteCount(h.Name) + (h.Value?.Length ?? 0));
}
