using Reference.Hosting.Monitoring;
using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class collects statistics about the broker's replicas.</summary>
public sealed partial class HostedPartitions
{
    private Traffic _trafficOfDeleted;
    private long _isrShrinks, _isrExpansions;

    internal Durations Flushes { get; } = new();

    /// <summary>Takes a snapshot of all replicas. Any thread can call this method.</summary>
    public Task<PartitionsReport> SnapshotAsync()
    {
        var (work, report) = Work.WithResult(() =>
        {
            ImmutableArray<PartitionReport> all = [.. _partitions.Values.Select(partition => partition.Snapshot())];
            var traffic = all.Aggregate(_trafficOfDeleted, (sum, partition) => sum + partition.Traffic);
            return new PartitionsReport(all, traffic, _isrShrinks, _isrExpansions, Flushes.Summarize(Clock.NowUs));
        });
        Post(work);
        return report;
    }

    internal void CountIsrChange(PartitionState? before, PartitionState after)
    {
        if (before is null || ReferenceEquals(before, after)) return;
        if (!before.Isr.Except(after.Isr).IsEmpty) _isrShrinks++;
        if (!after.Isr.Except(before.Isr).IsEmpty) _isrExpansions++;
    }
}
