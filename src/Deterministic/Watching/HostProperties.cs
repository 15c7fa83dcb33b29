using Reference.Checking.Observed;

namespace Reference.Deterministic.Watching;

/// <summary>What only a host decides, so that no check of a core can see it go wrong.</summary>
internal static class HostProperties
{
    [Rule("LIMIT-INV-3")]
    public static readonly Property PartitionsTakeTurns =
        new("LIMIT-INV-3", "partitions with records take turns in fetch responses that can't hold them all");

    [Rule("LIMIT-INV-4")]
    public static readonly Property DeadlinesAreKept =
        new("LIMIT-INV-4", "a host keeps each deadline, and counts it from the oldest thing that waits");

    [Rule("LIMIT-INV-5")]
    public static readonly Property StoredIsWhatWasAsked =
        new("LIMIT-INV-5", "files and znodes say what a core has asked its host to store");
}
