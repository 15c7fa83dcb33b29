using System.Globalization;
using Reference.Hosting;
using Reference.Replication.Replicas;

namespace Reference.Broker.Storage;

/// <summary>Says why a log may have gaps, which its segments can't. Each mark is an empty file in the log's folder.
/// </summary>
/// <param name="IsCompacted">Whether the log is compacted, or has copied gaps from one that is.</param>
/// <param name="Lost">The committed records that the log may lack because a segment was lost.</param>
[Rule("LOG-COMPACT-10")]
internal readonly record struct GapMarks(bool IsCompacted, LostRange Lost)
{
    private const string CompactedSuffix = ".compacted", LostSuffix = ".lost";

    public static GapMarks In(IEnumerable<string> names) =>
        names.Select(MarkOf).Aggregate(default(GapMarks), (all, one) => all.And(one));

    public static bool IsMark(string name) => MarkOf(name) != default;

    public static void DeleteLost(IDisk disk, string folder)
    {
        foreach (var name in disk.List(folder).Where(name => !MarkOf(name).Lost.IsEmpty))
            disk.Delete($"{folder}/{name}");
        disk.FlushFolder(folder);
    }

    public GapMarks And(GapMarks other) => new(IsCompacted || other.IsCompacted, Lost.And(other.Lost));

    public void Create(IDisk disk, string folder)
    {
        if (IsCompacted) disk.Open(Segment.PathOf(folder, 0, CompactedSuffix), create: true).Dispose();
        var rest = string.Create(CultureInfo.InvariantCulture, $"-{Lost.Below:D20}{LostSuffix}");
        if (!Lost.IsEmpty) disk.Open(Segment.PathOf(folder, Lost.From, rest), create: true).Dispose();
        disk.FlushFolder(folder);
    }

    private static GapMarks MarkOf(string name) => LogFiles.OfSegment(name) switch
    {
        (0, CompactedSuffix) => new(IsCompacted: true, default),
        (var from, ['-', .. var rest]) when LogFiles.OfSegment(rest) is (var below, LostSuffix) && from < below =>
            new(IsCompacted: false, new(from, below)),
        _ => default,
    };
}
