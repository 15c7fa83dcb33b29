using Reference.Coordination;

namespace Reference.Wire.Jute;

/// <summary>Measures the smallest possible size of a record. In a record of this size, all strings, buffers and vectors
/// are null.</summary>
public ref struct JuteSize : IJute
{
    private int _bytes;

    /// <summary>Returns the smallest possible size of a record in bytes. <see cref="JuteReader"/> uses this size to
    /// reject a list that claims to have more records than the frame can hold.</summary>
    public static int MinBytes<T>() where T : struct, IRecord => Of<T>.MinBytes;

    public void Int(ref int value) => _bytes += sizeof(int);

    public void Long(ref long value) => _bytes += sizeof(long);

    public void Bool(ref bool value) => _bytes += 1;

    public void TrailingBool(ref bool? value)
    {
    }

    public void String(ref string? value) => _bytes += sizeof(int);

    public void Buffer(ref Blob value) => _bytes += sizeof(int);

    public void Strings(ref string?[]? values) => _bytes += sizeof(int);

    public void Vector<T>(ref T[]? values) where T : struct, IRecord => _bytes += sizeof(int);

    public void Record<T>(ref T value) where T : struct, IRecord => value.VisitFields(ref this);

    public void MultiItems<T>(ref T[]? items) where T : struct, IMultiItem
    {
        var end = default(T);
        end.MarkAsEnd();
        end.VisitFields(ref this);
    }

    private static class Of<T> where T : struct, IRecord
    {
        public static readonly int MinBytes = Measure();

        private static int Measure()
        {
            var size = default(JuteSize);
            default(T).VisitFields(ref size);
            return size._bytes;
        }
    }
}
