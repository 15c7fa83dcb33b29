using Reference.Replication.Groups;

namespace Reference.Chaos;

/// <summary>Checks that the cluster loses no offset commit that it has acknowledged. This class is
/// thread-safe.</summary>
public sealed class OffsetChecker(Findings findings)
{
    private readonly object _gate = new();
    private readonly SortedDictionary<TopicPartition, long> _committed = [];
    private long _commits;

    /// <summary>The number of offset commits that were acknowledged.</summary>
    public long Commits => Interlocked.Read(ref _commits);

    /// <summary>Remembers an offset that a consumer group has committed. Call this method only after the group's
    /// coordinator has acknowledged the commit.</summary>
    public void Acknowledge(TopicPartition partition, long offset)
    {
        lock (_gate) _committed[partition] = Math.Max(offset, _committed.GetValueOrDefault(partition));
        Interlocked.Increment(ref _commits);
    }

    /// <summary>Checks the committed offsets after the cluster has recovered. Each offset must be at least as high as
    /// the highest acknowledged offset of its partition.</summary>
    /// <param name="offsets">The offsets that the coordinator reports. Partitions without a committed offset are
    /// missing.</param>
    public void Read(IReadOnlyDictionary<TopicPartition, long> offsets)
    {
        lock (_gate)
            foreach (var (partition, committed) in _committed)
                if (offsets.GetValueOrDefault(partition, -1) is var now && now < committed)
                    findings.Add(ProblemKind.WentBack,
                        $"the committed offset of {partition} was acknowledged as {committed}, "
                        + $"and is {(now < 0 ? "gone" : $"{now} now")}");
    }
}
