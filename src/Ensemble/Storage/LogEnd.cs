using System.Buffers.Binary;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>Keeps a file that records how far the transaction log has been synced. If the log ends before that position
/// after a restart, the disk has lost data.</summary>
/// <remarks>The file is written after each sync of the log, but is synced only at a start and after a snapshot is
/// installed. So it may be out of date, but it never names an offset that wasn't synced. Its format is big-endian: the
/// log file's sequence number int64, the offset after its last synced record int64, and the CRC-32C of both.</remarks>
public sealed class LogEnd(IDisk disk) : IDisposable
{
    private const int Numbers = 16, Length = Numbers + 4;

    private readonly IFile _file = disk.Open(StorageNames.LogEnd, create: true);
    private readonly byte[] _bytes = new byte[Length];

    /// <summary>Saves the position up to which the log is on disk. A position consists of the number of a log file and
    /// an offset in this file.</summary>
    public void Save(long sequence, long offset)
    {
        BinaryPrimitives.WriteInt64BigEndian(_bytes, sequence);
        BinaryPrimitives.WriteInt64BigEndian(_bytes.AsSpan(8), offset);
        BinaryPrimitives.WriteUInt32BigEndian(_bytes.AsSpan(Numbers), Crc32C.Of(_bytes.AsSpan(0, Numbers)));
        _file.Write(0, _bytes);
    }

    /// <summary>Forces the saved end position of the transaction log to disk. Before recovery truncates the log, the
    /// new end position must be on disk. With the old position, the next restart would mistake the shorter log for data
    /// loss.</summary>
    public void Flush() => _file.Flush();

    /// <summary>Reads the file <c>logEnd</c>, and returns the position up to which the transaction log is on disk.
    /// Returns null if no valid position was saved.</summary>
    public static (long Sequence, long Offset)? Read(IDisk disk)
    {
        if (!disk.Exists(StorageNames.LogEnd)) return null;
        using var file = disk.Open(StorageNames.LogEnd, create: false);
        var bytes = new byte[Length];
        if (file.Read(0, bytes) < Length) return null;
        var checksum = BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(Numbers));
        if (checksum != Crc32C.Of(bytes.AsSpan(0, Numbers))) return null;
        return (BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(8)));
    }

    /// <summary>Removes the position of a log that is gone, beside which a new log would look too short.</summary>
    internal static void Forget(IDisk disk)
    {
        if (!disk.Exists(StorageNames.LogEnd)) return;
        disk.Delete(StorageNames.LogEnd);
        disk.FlushFolder(StorageNames.Folder);
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();
}
