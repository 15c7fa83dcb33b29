using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Keeps a file with a zxid that is known to be committed, and to be in the log on disk. The log doesn't say
/// which of its transactions are committed, so a server that restarts would otherwise know that only of its snapshot.
/// </summary>
/// <remarks>The file is never synced, because an older or a missing zxid is true as well. Its format is big-endian:
/// the zxid int64, and its CRC-32C.</remarks>
[Rule("ZAB-DISK-10")]
internal sealed class CommitNote : IDisposable
{
    private const int Length = sizeof(long) + sizeof(uint);

    private readonly IFile _file;
    private readonly byte[] _bytes = new byte[Length];

    public CommitNote(IDisk disk)
    {
        var noted = Read(disk);
        _file = disk.Open(StorageNames.Committed, create: true);
        Save(noted);        // The file takes its room at the start, because the disk may be full later.
    }

    public Zxid Zxid { get; private set; }

    /// <summary>Returns zero if the file is missing or damaged.</summary>
    public static Zxid Read(IDisk disk) =>
        ForeignFiles.StartOf(disk, StorageNames.Committed) is { Length: >= Length } bytes
        && BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(sizeof(long))) == ChecksumOf(bytes)
            ? new(BinaryPrimitives.ReadInt64BigEndian(bytes))
            : Zxid.Zero;

    public void Save(Zxid committed)
    {
        Zxid = committed;
        BinaryPrimitives.WriteInt64BigEndian(_bytes, committed.Value);
        BinaryPrimitives.WriteUInt32BigEndian(_bytes.AsSpan(sizeof(long)), ChecksumOf(_bytes));
        _file.Write(0, _bytes);
    }

    public void Dispose() => _file.Dispose();

    private static uint ChecksumOf(byte[] bytes) => Crc32C.Of(bytes.AsSpan(0, sizeof(long)));
}
