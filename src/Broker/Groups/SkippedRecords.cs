using Microsoft.Extensions.Logging;
using Reference.Replication;

namespace Reference.Broker.Groups;

/// <summary>Counts the records that a coordinator passes over while it loads its log, for a few lines at the end.
/// </summary>
internal sealed class SkippedRecords
{
    private const int MostReasons = 10;

    private readonly Dictionary<string, (long Count, long First, string File)> _unknown = [];
    private (long Count, long First, string File, string Why) _malformed;

    public void AddUnknown(long offset, string why, string file)
    {
        if (_unknown.Count >= MostReasons && !_unknown.ContainsKey(why)) why = "further types";
        var (count, first, firstFile) = _unknown.GetValueOrDefault(why, (0, offset, file));
        _unknown[why] = (count + 1, first, firstFile);
    }

    public void AddMalformed(long offset, string why, string file)
    {
        if (_malformed.Count++ == 0) _malformed = (1, offset, file, why);
    }

    public void Report(ILogger log, PartitionId partition)
    {
        foreach (var (why, (count, first, file)) in _unknown)
            log.LogWarning("{Partition}: skipped {Count} records of an unknown type ({Why}). "
                + "The first one is at offset {Offset} of {File}", partition, count, why, first, file);
        if (_malformed.Count > 0)
            log.LogError("{Partition}: skipped {Count} malformed records, which no coordinator has written. The first "
                + "one is at offset {Offset} of {File} ({Why}). All other records apply",
                partition, _malformed.Count, _malformed.First, _malformed.File, _malformed.Why);
    }
}
