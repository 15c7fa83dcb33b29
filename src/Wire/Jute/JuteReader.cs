using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Wire.Jute;

/// <summary>Reads records of ZooKeeper's protocol from one frame. A length that exceeds the frame is rejected before
/// memory is reserved.</summary>
/// <exception cref="MalformedFrameException">The frame ends too early, or contains an impossible length.</exception>
public ref struct JuteReader(ReadOnlySpan<byte> frame) : IJute
{
    private readonly ReadOnlySpan<byte> _frame = frame;
    private int _position;

    /// <summary>The number of bytes in the frame that haven't been read yet.</summary>
    public readonly int Remaining => _frame.Length - _position;

    public T Read<T>() where T : struct, IRecord
    {
        var value = default(T);
        value.VisitFields(ref this);
        return value;
    }

    /// <summary>Reads all remaining bytes.</summary>
    public ReadOnlySpan<byte> Rest() => Take(Remaining, "rest");

    public void Int(ref int value) => value = BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int), "int"));

    public void Long(ref long value) => value = BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long), "long"));

    public void Bool(ref bool value) => value = Take(1, "boolean")[0] != 0;

    public void TrailingBool(ref bool? value) => value = Remaining == 0 ? null : Take(1, "boolean")[0] != 0;

    public void String(ref string? value)
    {
        var length = ReadLength("string", 1);
        value = length < 0 ? null : Encoding.UTF8.GetString(Take(length, "string"));
    }

    public void Buffer(ref Blob value)
    {
        var length = ReadLength("buffer", 1);
        value = length < 0 ? Blob.None : Blob.Of(Take(length, "buffer"));
    }

    public void Strings(ref string?[]? values)
    {
        var count = ReadLength("vector", sizeof(int));
        if (count < 0)
        {
            values = null;
            return;
        }

        values = count == 0 ? [] : new string?[count];
        for (var i = 0; i < count; i++) String(ref values[i]);
    }

    public void Vector<T>(ref T[]? values) where T : struct, IRecord
    {
        var count = ReadLength("vector", JuteSize.MinBytes<T>());
        if (count < 0)
        {
            values = null;
            return;
        }

        values = count == 0 ? [] : new T[count];
        for (var i = 0; i < count; i++) values[i].VisitFields(ref this);
    }

    public void Record<T>(ref T value) where T : struct, IRecord => value.VisitFields(ref this);

    public void MultiItems<T>(ref T[]? items) where T : struct, IMultiItem
    {
        var found = new List<T>();
        while (true)
        {
            var item = Read<T>();
            if (item.Done) break;
            found.Add(item);
        }

        items = [.. found];
    }

    /// <summary>Reads a length or a count, or −1 for null. Throws if the rest of the frame is too short for this many
    /// elements.</summary>
    private int ReadLength(string what, int elementBytes)
    {
        var length = 0;
        Int(ref length);
        if (length < -1) throw new MalformedFrameException($"a {what} can't have the length {length}");
        if ((long)length * elementBytes > Remaining)
            throw new MalformedFrameException(
                $"a {what} of length {length} doesn't fit into the last {Remaining} bytes");
        return length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Take(int count, string what)
    {
        if (count > Remaining) ThrowTruncated(count, what, Remaining);
        var taken = _frame.Slice(_position, count);
        _position += count;
        return taken;
    }

    private static void ThrowTruncated(int count, string what, int left) =>
        throw new MalformedFrameException($"the frame ends too early: {what} needs {count} bytes, but {left} are left");
}
