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

    private ImmutableList<string> _names =
        [.. disk.List("").Where(name => name.EndsWith(Suffix, StringComparison.Ordinal))];

    /// <summary>A message for the operator, or null if there is no such file.</summary>
    public string? Trouble => Volatile.Read(ref _names).Find(disk.Exists) is { } name
        ? $"{LogFiles.Shown(disk, name)} has committed records that the leader of their partition lacks. Read it with "
            + "dump-log, and move it out of log.dirs"
        : null;

    /// <summary>Returns the name that such a file would have as a segment, or null for any other file.</summary>
    public static string? NameAsSegment(string path) => path.EndsWith(Suffix, StringComparison.Ordinal)
        ? Path.GetExtension(path[..^Suffix.Length]).TrimStart('.') + Segment.LogSuffix
        : null;

    /// <summary>Copies a log's records from an offset on, and returns the paths once the files are on disk.</summary>
    public List<string> Add(PartitionId partition, IEnumerable<Segment> segments, long from)
    {
        List<string> names =
            [.. segments.Where(one => one.NextOffset > from && one.Size > 0).Select(one => Copy(partition, one, from))];
        disk.FlushFolder("");
        ImmutableInterlocked.Update(ref _names, all => all.AddRange(names));
        return names.ConvertAll(name => LogFiles.Shown(disk, name));
    }

    private string Copy(PartitionId partition, Segment segment, long from)
    {
        var first = Math.Max(from, segment.BaseOffset);
        var name = LogFiles.NameAside(partition, string.Create(CultureInfo.InvariantCulture, $".{first}{Suffix}"));
        var (start, buffer) = (segment.Find(first).Position, new byte[Math.Min(CopyBytes, segment.Size)]);
        using var file = disk.Open(name, create: true);
        for (long at = start; at < segment.Size; at += buffer.Length)
        {
            var piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, segment.Size - at));
            if (segment.Log.Read(at, piece) < piece.Length)
                throw SegmentRecovery.Corrupt(segment, at, SegmentRecovery.Shortened);
            file.Write(at - start, piece);
        }
        file.Flush();
        return name;
    }
}
