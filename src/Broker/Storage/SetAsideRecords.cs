using System.Globalization;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;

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
    public long MissingBytes(PartitionLog log, SetAside range)
    {
        if (WatchedDisk.Beneath(FilePool.Beneath(disk)).Space is not var (total, usable)) return 0;
        var copied = PiecesOf(log, range).Sum(piece => (long)piece.End - piece.Start);
        return copied == 0 ? 0 : Math.Max(0, copied + DiskReserve.SizeOn(total) - usable);
    }

    /// <summary>Copies a range of a log's records, and returns the paths once the files are on disk.</summary>
    public List<string> Add(PartitionId partition, PartitionLog log, SetAside range)
    {
        List<string> names = [.. PiecesOf(log, range).Select(piece => Copy(partition, piece, range.From))];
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

    private static IEnumerable<Piece> PiecesOf(PartitionLog log, SetAside range) => log.Segments
        .Select(segment => new Piece(segment, PositionIn(segment, range.From), PositionIn(segment, range.Below)))
        .Where(piece => piece.Start < piece.End);

    private static int PositionIn(Segment segment, long offset) =>
        offset >= segment.NextOffset ? segment.Size : offset > segment.BaseOffset ? segment.Find(offset).Position : 0;

    private string Copy(PartitionId partition, Piece piece, long from)
    {
        var first = Math.Max(from, piece.Segment.BaseOffset);
        var name = LogFiles.NameAside(partition, $".{first.ToString(CultureInfo.InvariantCulture)}{Suffix}");
        var unfinished = Path.ChangeExtension(name, Unfinished);
        Write(unfinished, piece);
        disk.Rename(unfinished, name);
        return name;
    }

    private void Write(string name, Piece piece)
    {
        var (segment, start, end) = piece;
        var buffer = new byte[Math.Min(CopyBytes, end - start)];
        using var file = disk.Open(name, create: true);
        for (long at = start; at < end; at += buffer.Length)
        {
            var bytes = buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - at));
            if (segment.Log.Read(at, bytes) < bytes.Length)
                throw SegmentRecovery.Corrupt(segment, at, SegmentRecovery.Shortened);
            file.Write(at - start, bytes);
        }
        file.Flush();
    }

    private readonly record struct Piece(Segment Segment, int Start, int End);
}
