using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>Lets a partition wait for its disk without holding the event loop. The lambdas of the busy paths have
/// methods of their own, so that a broker with one directory doesn't allocate them.</summary>
public sealed partial class HostedPartition
{
    /// <summary>The worker of the log's directory, or null if that is the broker's only one.</summary>
    internal FolderWorker? Worker { get; set; }

    /// <summary>Whether the log belongs to the worker. The replica's state may then be ahead of the log, so no fetch
    /// may report its offsets.</summary>
    internal bool IsParked => Worker is { IsParked: true };

    /// <summary>No worker changes this, so it can be read while the partition is parked.</summary>
    internal TopicUuid TopicId => log.TopicId;

    /// <inheritdoc cref="TopicId"/>
    internal LogSettings Settings => log.Settings;

    /// <inheritdoc cref="FolderWorker.WhenReady"/>
    internal void WhenReady(Action act)
    {
        if (Worker is null) act();
        else Worker.WhenReady(act);
    }

    /// <inheritdoc cref="FolderWorker.Run"/>
    internal void OnDisk(Action work)
    {
        if (Worker is null) work();
        else Worker.Run(work);
    }

    /// <summary>Runs work on the log, and passes its result to the event loop, at once or after a stall.</summary>
    internal void OnDisk<T>(Func<PartitionLog, T> work, Action<T> then)
    {
        T result = default!;
        OnDisk(() => result = work(log));
        WhenReady(() => then(result));
    }

    private void TakeLater(ReplicaInput input) => WhenReady(() => Take(input));

    /// <summary>Lets the rest of a step, with its acknowledgements, wait for the effect that has stalled.</summary>
    [Rule("LIMIT-DISK-4")]
    private void RunLater(ImmutableArray<ReplicaEffect> effects, ReplicaInput input, ReadOnlyMemory<byte> bytes) =>
        WhenReady(() =>
        {
            _bytes = bytes;
            Run(effects, input);
            _bytes = default;
        });

    /// <summary>The ledger can't wait for the end of the loop's batch, whose responses leave even if that stalls.
    /// </summary>
    [Rule("LOG-LEDGER-1")]
    private void AppendByWorker(ReadOnlyMemory<byte> batches, long records)
    {
        OnDisk(() =>
        {
            log.Append(batches.Span);
            log.UpdateLedger();
        });
        WhenReady(() => OnAppended(records));
    }

    private void UpdateLedgerByWorker()
    {
        if (log.IsAheadOfLedger) Worker?.Run(log.UpdateLedger);
    }
}
