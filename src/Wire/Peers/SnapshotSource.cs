using MessagePack;

namespace Reference.Wire.Peers;

/// <summary>Reads the items of a snapshot that arrives in parts, so that the whole of it is never in memory. A part
/// can end in the middle of an item.</summary>
/// <param name="start">The bytes that come before the parts.</param>
/// <param name="parts">Each part needs to be valid only until the next one is asked for.</param>
internal sealed class SnapshotSource(ReadOnlyMemory<byte> start, IEnumerator<ReadOnlyMemory<byte>> parts)
{
    /// <summary>So many bytes are kept ahead, which spares all but large items a failed attempt.</summary>
    private const int AheadBytes = 16 * 1024;

    private ReadOnlyMemory<byte> _rest = start;
    private byte[] _buffer = [];

    public delegate T Reading<out T>(ref MessagePackReader reader);

    /// <exception cref="EndOfStreamException">The snapshot ends before the item does.</exception>
    public T Next<T>(Reading<T> read)
    {
        if (_rest.Length < AheadBytes) TakePart();
        while (true)
        {
            try
            {
                var reader = new MessagePackReader(_rest);
                var item = read(ref reader);
                _rest = _rest[(int)reader.Consumed..];
                return item;
            }
            catch (EndOfStreamException)
            {
                if (!TakePart()) throw;
            }
        }
    }

    private bool TakePart()
    {
        if (!parts.MoveNext()) return false;
        var length = _rest.Length + parts.Current.Length;
        if (length > _buffer.Length) _buffer = new byte[length + length / 2];
        _rest.CopyTo(_buffer);
        parts.Current.CopyTo(_buffer.AsMemory(_rest.Length));
        _rest = _buffer.AsMemory(0, length);
        return true;
    }
}
