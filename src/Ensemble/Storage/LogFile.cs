using System.Buffers;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>The log file to which the server appends records. The file is filled with zeros in advance, because syncs
/// are faster if the file's length stays the same.</summary>
public sealed class LogFile : IDisposable
{
    private const int ZeroAhead = 1024 * 1024;

    // Linux caches a large write as one large page, and each later write and sync in it would visit all its blocks.
    private static readonly byte[] Zeros = new byte[16 * 1024];

    private readonly IFile _file;
    private readonly LogEnd _synced;
    private readonly ArrayBufferWriter<byte> _group = new();
    private long _end;          // offset after the last record
    private long _length;       // length of the file, including the zeros

    private LogFile(IFile file, LogEnd synced, string name, long sequence, Zxid first, long end)
    {
        (_file, _synced, Name, Sequence, First, _end) = (file, synced, name, sequence, first, end);
        _length = file.Length;
    }

    public string Name { get; }

    /// <summary>The number of this log file. The log's files are numbered in the order of their creation.</summary>
    public long Sequence { get; }

    /// <summary>The zxid at which this log file starts: the first zxid that was still unused when the file was
    /// created.</summary>
    public Zxid First { get; }

    /// <summary>The size of all records in this file, in bytes.</summary>
    public long Size => _end - LogFormat.FileHeader;

    /// <summary>Returns the path of a log file. The file's name contains the first zxid of the file.</summary>
    public static string NameOf(Zxid first) => $"{StorageNames.Folder}/log.{first.Value:x}";

    /// <summary>Creates an empty log file. If the server crashes meanwhile, the file is either complete or
    /// missing.</summary>
    public static LogFile Create(IDisk disk, long sequence, Zxid first)
    {
        var name = NameOf(first);
        var temporary = name + StorageNames.Temporary;
        using (var file = disk.Open(temporary, create: true))
        {
            Span<byte> header = stackalloc byte[LogFormat.FileHeader];
            LogFormat.WriteFileHeader(header, sequence, first);
            file.SetLength(0);
            file.Write(0, header);
            file.Preallocate(ZeroAhead);
            file.Flush();
        }
        disk.Rename(temporary, name);
        disk.FlushFolder(StorageNames.Folder);
        return new(disk.Open(name, create: false), new(disk), name, sequence, first, LogFormat.FileHeader);
    }

    /// <summary>Opens a log file, so that the server can append records at a given offset. Everything after this offset
    /// is replaced with zeros.</summary>
    public static LogFile Continue(IDisk disk, LogContent content, long end)
    {
        var file = disk.Open(content.Name, create: false);
        var synced = new LogEnd(disk);
        synced.Save(content.Sequence, end);
        synced.Flush();
        if (end < content.Used)
        {
            file.SetLength(end);
            file.Preallocate(content.Used);
            file.Flush();
        }
        return new(file, synced, content.Name, content.Sequence, content.First, end);
    }

    /// <summary>Adds a record, which the next call of <see cref="SyncAsync"/> writes to disk.</summary>
    public void Add(LogRecordKind kind, Zxid zxid, ReadOnlySpan<byte> payload)
    {
        var size = LogFormat.SizeOf(payload.Length);
        LogFormat.WriteRecord(_group.GetSpan(size), kind, zxid, payload, groupStart: _end);
        _group.Advance(size);
    }

    /// <summary>Writes all added records to disk together, and waits until they are durable.</summary>
    public async Task SyncAsync()
    {
        var end = _end + _group.WrittenCount;
        if (_length < end)
            for (var ahead = end + ZeroAhead; _length < ahead; _length += Zeros.Length) _file.Write(_length, Zeros);
        _file.Write(_end, _group.WrittenSpan);
        _group.ResetWrittenCount();
        await _file.FlushAsync().ConfigureAwait(false);
        _end = end;
    }

    /// <summary>Records the position up to which the log is on disk. The position goes into a separate file, which the
    /// server doesn't sync.</summary>
    public void SaveEnd() => _synced.Save(Sequence, _end);

    /// <summary>Saves the position like <see cref="SaveEnd"/>, and also syncs it.</summary>
    internal void SyncEnd()
    {
        SaveEnd();
        _synced.Flush();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _file.Dispose();
        _synced.Dispose();
    }
}
