using System.Globalization;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Deletes consecutive segments so that no crash leaves a gap between those that remain.</summary>
[Rule("LOG-RECOVER-9")]
internal static class SegmentRemoval
{
    /// <summary>The flushes that a removal with an intent costs.</summary>
    private const int FlushesOfIntent = 3;

    /// <summary>An intent is an empty file, whose name has the first and the last base offset that go. Kafka takes it
    /// for a leftover.</summary>
    private const string Suffix = ".segments" + LogFiles.DeletedSuffix;

    /// <param name="segments">In an order in which each leaves a whole log.</param>
    public static void Run(IDisk disk, string folder, List<Segment> segments, Action<Segment> delete)
    {
        var intent = segments.Count > FlushesOfIntent ? TryAnnounce(disk, folder, segments) : null;
        foreach (var segment in segments)
        {
            delete(segment);
            if (intent is null) disk.FlushFolder(folder);
        }
        if (intent is not null) End(disk, folder, intent);
    }

    /// <summary>Finishes the removals that a crash has interrupted, and returns the folder's files.</summary>
    public static IReadOnlyList<string> Finish(IDisk disk, string folder)
    {
        var names = disk.List(folder);
        foreach (var intent in names)
        {
            if (RangeOf(intent) is not var (first, last)) continue;
            foreach (var name in names)
                if (LogFiles.OfSegment(name) is (var offset, Segment.LogSuffix) && offset >= first && offset <= last)
                    disk.Delete($"{folder}/{name}");
            End(disk, folder, $"{folder}/{intent}");
        }
        return names.Any(IsIntent) ? disk.List(folder) : names;
    }

    public static bool IsIntent(string name) => RangeOf(name) is not null;

    private static (long First, long Last)? RangeOf(string name) =>
        LogFiles.OfSegment(name) is (var first, ['-', .. var rest]) && LogFiles.OfSegment(rest) is (var last, Suffix)
            ? (first, last)
            : null;

    private static string? TryAnnounce(IDisk disk, string folder, List<Segment> segments)
    {
        var path = Segment.PathOf(folder, segments.Min(one => one.BaseOffset),
            string.Create(CultureInfo.InvariantCulture, $"-{segments.Max(one => one.BaseOffset):D20}{Suffix}"));
        try
        {
            disk.Open(path, create: true).Dispose();
        }
        catch (DiskException e) when (e.IsFull)
        {
            return null;        // Deleting is what makes room.
        }
        disk.FlushFolder(folder);
        return path;
    }

    /// <summary>The intent must be gone for good before a new segment can get one of its offsets.</summary>
    private static void End(IDisk disk, string folder, string intent)
    {
        disk.FlushFolder(folder);
        disk.Delete(intent);
        disk.FlushFolder(folder);
    }
}
