using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>The content of a log file, which a server reads when it starts.</summary>
/// <param name="Name">The path of the file.</param>
/// <param name="Sequence">The number of the file in the log, in the order of creation.</param>
/// <param name="First">The next zxid at the time when the file was created.</param>
/// <param name="Records">The records, each with the offset at which it ends.</param>
/// <param name="End">The offset at which the last record ends.</param>
/// <param name="Used">The offset after the last byte that isn't zero. It is greater than <paramref name="End"/> if the
/// last write is incomplete.</param>
public sealed record LogContent(string Name, long Sequence, Zxid First,
    IReadOnlyList<(LogRecord Record, long End)> Records, long End, long Used)
{
    internal const string Remedy =
        "If the other servers are healthy, move the folder version-2 out of dataDir and dataLogDir: this server then "
            + "copies everything from its leader. Otherwise restore it from a backup, and create the empty file "
            + ".restored in dataDir, so that it doesn't vote with old data";

    /// <summary>Backup tools read a file in multiples of this.</summary>
    private const int SectorBytes = 512;

    /// <summary>Whether the records end where the server has overtaken a backup tool, which had read preallocated
    /// zeros there.</summary>
    internal bool EndsAtGap { get; private init; }

    /// <summary>The length of the incomplete write at the end of the file, in bytes. A crash can leave such a
    /// write.</summary>
    public long TornBytes => Used - End;

    /// <summary>Reads the number and the first zxid of a log file from the file's header.</summary>
    public static (long Sequence, Zxid First) HeaderOf(IDisk disk, string name)
    {
        using var file = disk.Open(name, create: false);
        var header = new byte[LogFormat.FileHeader];
        var read = file.Read(0, header);
        if (read < header.Length) throw new MissingDataException($"{name} has only {read} bytes");
        if (!LogFormat.TryReadFileHeader(header.AsSpan(0, read), out var sequence, out var first))
            throw Corrupt(disk, name, 0, "the header fails its checksum");
        return (sequence, first);
    }

    /// <summary>Reads all records of a log file, and syncs the file. Only the last file of the log is allowed to end
    /// with an incomplete write.</summary>
    /// <remarks>A killed process may have left writes in the page cache. Without the sync, a power failure would remove
    /// them.</remarks>
    /// <exception cref="CorruptFileException">Data that was synced before has changed.</exception>
    public static LogContent Read(IDisk disk, string name, bool isLast) => Read(disk, name, isLast, logEndOfCopy: null);

    /// <param name="disk">The server's folders.</param>
    /// <param name="name">The path of the file.</param>
    /// <param name="isLast">Whether the log ends with this file.</param>
    /// <param name="logEndOfCopy">Null unless this is the last file and comes from a backup. Then it is the position in
    /// that backup's <c>logEnd</c>, or zero if there is none.</param>
    internal static LogContent Read(IDisk disk, string name, bool isLast, (long Sequence, long Offset)? logEndOfCopy)
    {
        var (sequence, first) = HeaderOf(disk, name);
        byte[] bytes;
        using (var file = disk.Open(name, create: false))
        {
            bytes = new byte[file.Length];
            file.Read(0, bytes);
            file.Flush();
        }

        var used = Math.Max(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1, LogFormat.FileHeader);
        List<(LogRecord, long)> records = [];
        var at = LogFormat.FileHeader;
        while (at < used && LogFormat.TryReadRecord(bytes, at, out var record, out _, out var size))
        {
            at += size;
            records.Add((record, at));
        }

        var endsAtGap = at < used && logEndOfCopy is { } logEnd && IsGap(bytes, sequence, at, logEnd);
        if (at < used && !endsAtGap && (!isLast || HasLaterSync(bytes, at, used)))
            throw Corrupt(disk, name, at, "a record fails its checksum");
        return new(name, sequence, first, records, at, Math.Max(used, at)) { EndsAtGap = endsAtGap };
    }

    /// <summary>Returns an exception that reports a damaged file and gives advice to the operator.</summary>
    public static CorruptFileException Corrupt(IDisk disk, string name, long offset, string what) =>
        new(SplitDisk.FullPath(disk, name), offset, what, Remedy);

    /// <summary>Returns whether a backup has read this place before the server had finished writing it: it lies beyond
    /// <c>logEnd</c>, or the rest of its sector is zeros.</summary>
    [Rule("ZAB-DISK-12")]
    private static bool IsGap(byte[] bytes, long sequence, int at, (long Sequence, long Offset) logEnd) =>
        (logEnd != default && logEnd.CompareTo((sequence, at)) <= 0)
        || !bytes.AsSpan(at, Math.Min(SectorBytes - at % SectorBytes, bytes.Length - at)).ContainsAnyExcept((byte)0);

    /// <summary>Returns whether invalid bytes in a log file are corruption, rather than a write that a crash
    /// interrupted. They are corruption if a later flush has written a valid record after them.</summary>
    private static bool HasLaterSync(byte[] bytes, int at, int used)
    {
        for (var offset = at + LogFormat.Alignment; offset < used; offset += LogFormat.Alignment)
            if (LogFormat.TryReadRecord(bytes, offset, out _, out var groupStart, out _) && groupStart > at)
                return true;
        return false;
    }
}
