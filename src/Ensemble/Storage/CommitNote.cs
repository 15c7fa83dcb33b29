using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Keeps a file with a zxid that is known to be committed. The log doesn't say which of its transactions are,
/// so a server that restarts into read-only mode could otherwise show only its snapshot.</summary>
/// <remarks>The file is never synced, because an older or a missing zxid is true as well. Its format is big-endian:
/// the zxid int64, and its CRC-32C.</remarks>
[Rule("ZAB-DISK-10")]
internal sealed class CommitNote : IDisposable
{
    private readonly IFile _file;
    private readonly byte[] _bytes = new byte[sizeof(long) + sizeof(uint)];

    public CommitNote(IDisk disk)
    {
        _file = disk.Open(StorageNames.Committed, create: true);
        if (_file.Read(0, _bytes) == _bytes.Length && BinaryPrimitives.ReadUInt32BigEndian(Tail) == Checksum)
            Zxid = new(BinaryPrimitives.ReadInt64BigEndian(_bytes));
    }

    public Zxid Zxid { get; private set; }

    private Span<byte> Tail => _bytes.AsSpan(sizeof(long));

    private uint Checksum => Crc32C.Of(_bytes.AsSpan(0, sizeof(long)));

    public void Advance(Zxid committed)
    {
        if (committed <= Zxid) return;
        Zxid = committed;
        BinaryPrimitives.WriteInt64BigEndian(_bytes, committed.Value);
        BinaryPrimitives.WriteUInt32BigEndian(Tail, Checksum);
        _file.Write(0, _bytes);
    }

    public void Dispose() => _file.Dispose();
}
