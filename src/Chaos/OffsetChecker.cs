using Reference.Checking.Observed;
using Reference.Replication.Groups;

namespace Reference.Chaos;

/// <summary>Checks that the cluster loses no offset commit that it has acknowledged. This class is
/// thread-safe.</summary>
public sealed class OffsetChecker(Findings findings)
{
    private readonly Shared<SeenGroup> _seen = new(SeenGroup.None, findings);
    private long _commits;

    /// <summary>The number of offset commits that were acknowledged.</summary>
    public long Commits => Interlocked.Read(ref _commits);

    /// <summary>Remembers an offset that a consumer group has committed. Call this method only after the group's
    /// coordinator has acknowledged the commit.</summary>
    public void Acknowledge(TopicPartition partition, long offset)
    {
        _seen.Change(seen => seen.Commit($"{partition}", offset));
        Interlocked.Increment(ref _commits);
    }

    /// <summary>Checks the committed offsets after the cluster has recovered. Each offset must be at least as high as
    /// the highest acknowledged offset of its partition.</summary>
    /// <param name="offsets">The offsets that the coordinator reports. Partitions without a committed offset are
    /// missing.</param>
    public void Read(IReadOnlyDictionary<TopicPartition, long> offsets)
    {
        var (seen, named) = (_seen.Value, offsets.ToDictionary(entry => $"{entry.Key}", entry => entry.Value));
        foreach (var partition in seen.Committed.Keys)
            findings.Add(seen.Fetch(partition, named.GetValueOrDefault(partition, -1)));
    }
}
