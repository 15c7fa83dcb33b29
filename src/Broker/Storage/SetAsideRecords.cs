using System.Globalization;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>The files of one log directory that hold committed records which a replica has had to cut. Each is a piece
/// of a segment, and only an operator removes it. Any thread may use this class.</summary>
[Rule("REPL-TRUNC-7")]
internal sealed class SetAsideRecords(IDisk disk)
{
    public const string Suffix = ".set-aside";

    private const int CopyBytes = 1 << 20;

    private const string Unfinished = ".set-part";

    private ImmutableList<string> _names = Survey(disk);

    /// <summary>A message for the operator, or null if there is no such file.</summary>
    public string? Trouble => Volatile.Read(ref _names).Find(disk.Exists) is { } name
        ? $"{LogFiles.Shown(disk, name)} has committed records that the leader of their partition lacks. Read it with "
            + "dump-log, and move it out of log.dirs"
        : null;

    /// <summary>Returns the name that such a file would have as a segment, or null for any other file.</summary>
    public static string? NameAsSegment(string path) => path.EndsWith(Suffix, StringComparison.Ordinal)
        ? Path.GetExtension(path[..^Suffix.Length]).TrimStart('.') + Segment.LogSuffix
        : null;

    /// <summary>Returns how many more bytes must be free before <see cref="Add"/>. The other logs keep some room.
    /// </summary>
    public long MissingBytes(PartitionLog log, long from)
    {
        if (WatchedDisk.Beneath(FilePool.Beneath(disk)).Space is not var (total, usable)) return 0;
        var copied = SegmentsFrom(log, from).Sum(segment => (long)segment.Size - StartIn(segment, from));
        return Math.Max(0, copied + DiskReserve.SizeOn(total) - usable);
    }

    /// <summary>Copies a log's records from an offset on, and returns the paths once the files are on disk.</summary>
    public List<string> Add(PartitionId partition, PartitionLog log, long from)
    {
        List<string> names = [.. SegmentsFrom(log, from).Select(segment => Copy(partition, segment, from))];
        disk.FlushFolder("");
        ImmutableInterlocked.Update(ref _names, all => all.AddRange(names));
        return names.ConvertAll(name => LogFiles.Shown(disk, name));
    }

    /// <summary>Lists the files. An interrupted copy goes, because its records are still in their log.</summary>
    private static ImmutableList<string> Survey(IDisk disk)
    {
        var names = disk.List("").ToLookup(Path.GetExtension);
        foreach (var name in names[Unfinished]) disk.Delete(name);
        return [.. names[Suffix]];
    }

    private static IEnumerable<Segment> SegmentsFrom(PartitionLog log, long from) =>
        log.Segments.Where(segment => segment.NextOffset > from && segment.Size > 0);

    private static int StartIn(Segment segment, long from) =>
        from > segment.BaseOffset ? segment.Find(from).Position : 0;

    private string Copy(PartitionId partition, Segment segment, long from)
    {
        var first = Math.Max(from, segment.BaseOffset);
        var name = LogFiles.NameAside(partition, $".{first.ToString(CultureInfo.InvariantCulture)}{Suffix}");
        var unfinished = Path.ChangeExtension(name, Unfinished);
        Write(unfinished, segment, StartIn(segment, from));
        disk.Rename(unfinished, name);
        return name;
    }

    private void Write(string name, Segment segment, int start)
    {
        var buffer = new byte[Math.Min(CopyBytes, segment.Size)];
        using var file = disk.Open(name, create: true);
        for (long at = start; at < segment.Size; at += buffer.Length)
        {
            var piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, segment.Size - at));
            if (segment.Log.Read(at, piece) < piece.Length)
                throw SegmentRecovery.Corrupt(segment, at, SegmentRecovery.Shortened);
            file.Write(at - start, piece);
        }
        file.Flush();
    }
}
