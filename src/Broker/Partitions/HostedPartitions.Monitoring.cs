using Reference.Hosting.Monitoring;
using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class collects statistics about the broker's replicas.</summary>
public sealed partial class HostedPartitions
{
    private Traffic _trafficOfDeleted;
    private long _isrShrinks, _isrExpansions;

    internal Durations Flushes { get; } = new();

    internal RefusedReplicas RefusedReplicas { get; }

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

    /// <summary>Notes that this broker has refused a follower. Anybody may claim to be one, so that counts as harm only
    /// if this broker leads and lacks that replica in its ISR.</summary>
    internal void NoteRefusal(ReplicaRefusal refusal) => RefusedReplicas.Note(refusal with
    {
        DoesHarm = Find(refusal.Partition)?.State is { Lead: { } lead, Partition: { } state }
            && !state.Isr.Contains(refusal.Other) && lead.Followers.Any(follower => follower.Broker == refusal.Other),
    });

    internal void CountIsrChange(PartitionState? before, PartitionState after)
    {
        if (before is null || ReferenceEquals(before, after)) return;
        if (!before.Isr.Except(after.Isr).IsEmpty) _isrShrinks++;
        if (!after.Isr.Except(before.Isr).IsEmpty) _isrExpansions++;
    }
}
