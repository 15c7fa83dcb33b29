using Microsoft.Extensions.Logging;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Carries out the replicas' effects that ask the ensemble or a transaction coordinator, and brings the
/// results back to the event loop.</summary>
internal sealed class RemoteEffects(HostedPartitions host, ICluster cluster, ILogger log)
{
    private readonly Queue<Work> _results = [];

    public void WriteIsr(HostedPartition partition, WriteIsr order)
    {
        // Flush the leader epoch first, so that a restarted leader knows that it may have changed the ISR
        // (REPL-LEAD-3).
        partition.Worker.Run(partition.Worker.Folder.FlushJournal);
        partition.WhenReady(() => host.Watch(WriteIsrAsync(partition, order)));
    }

    public void ReadState(HostedPartition partition, ReadState order) => host.Watch(ReadStateAsync(partition, order));

    public async Task<PartitionState?> ReadStateAsync(HostedPartition partition)
    {
        try
        {
            return await cluster.ReadState(partition.Id, partition.TopicId).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return null;        // The broker is closing, and its partitions are next.
        }
    }

    /// <summary>Asks the ensemble whether this broker still leads a partition, as it has since a leader epoch. Returns
    /// null if that stays open. Any thread can call this method.</summary>
    [Rule("TXN-OFFSETS-5")]
    public async Task<bool?> StillLeadsAsync(PartitionId id, LeaderEpoch term)
    {
        if (await cluster.TryReadState(id).ConfigureAwait(false) is not { } stored) return null;
        if (stored.Leader != cluster.Self) return false;
        var isOfTerm = stored.LeaderEpoch == term || await host.Ask(() => host.Find(id) is { } partition
            && partition.Term == term && partition.State.EnteredEpoch == stored.LeaderEpoch).ConfigureAwait(false);
        return isOfTerm ? true : null;
    }

    /// <summary>Brings a partition's leader epoch from the ensemble into the broker's metadata, and returns it.
    /// </summary>
    [Rule("TXN-MARK-3")]
    public async Task<int?> LearnLeaderAsync(PartitionId id)
    {
        if (await cluster.TryReadState(id).ConfigureAwait(false) is not { } stored) return null;
        (cluster as ILearnsLeaders)?.Learn(id, stored);
        return stored.LeaderEpoch.Value;
    }

    public void NoteSuccessor(PartitionId id, PartitionState stored)
    {
        host.LogInfo($"{id}: the ensemble shows that this leader has been replaced: {stored}");
        (cluster as ILearnsLeaders)?.Learn(id, stored);
    }

    public void Verify(HostedPartition partition, VerifyTransaction order, TransactionClaim claim) =>
        host.Watch(VerifyAsync(partition, order, claim));

    private async Task WriteIsrAsync(HostedPartition partition, WriteIsr order)
    {
        int? version = null;
        try
        {
            version = await cluster.WriteIsr(partition.Id, order, partition.TopicId).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            log.LogWarning("{Partition}: the ISR change failed ({Order}): {Why}", partition.Id, order, e.Message);
        }
        Report(partition,
            version is { } v ? new IsrWritten(order.LeaderEpoch, v) : new IsrWriteFailed(order.LeaderEpoch));
    }

    private async Task ReadStateAsync(HostedPartition partition, ReadState order)
    {
        try
        {
            var state = await cluster.ReadState(partition.Id, partition.TopicId).ConfigureAwait(false);
            Report(partition, new StateRead(order.LeaderEpoch, state));
        }
        catch (OperationCanceledException)
        {
            // The broker is closing, and its partitions are next.
        }
    }

    [Rule("REPL-TXN-10")]
    private async Task VerifyAsync(HostedPartition partition, VerifyTransaction order, TransactionClaim claim)
    {
        var mustAsk = claim.AddsPartition || host.Live.TransactionPartitionVerificationEnable;
        var leaderEpoch = partition.State.EnteredEpoch;
        if (order.IsInherited) claim = claim with { AddsPartition = false, IsInherited = true };
        var error = mustAsk && host.Verifier is { } verify
            ? await verify(claim, order.ProducerId, order.Epoch, partition.Id).ConfigureAwait(false)
            : ErrorCode.None;
        // A deposed leader has missed its transaction's marker, which is no reason to fail the producer's next one.
        if (order.IsInherited && error == ErrorCode.InvalidTxnState
            && await StillLeadsAsync(partition.Id, leaderEpoch).ConfigureAwait(false) is not true)
            error = ErrorCode.NotLeaderOrFollower;
        Report(partition, new TransactionVerified(order.Token, (ReplicaError)error));
    }

    /// <summary>One response can have the results of thousands of partitions, so they take turns with other work.
    /// </summary>
    [Rule("LIMIT-LOOP-3")]
    private void Report(HostedPartition partition, ReplicaInput result)
    {
        lock (_results)
        {
            _results.Enqueue(Work.Of(() => partition.Take(result)));
            if (_results.Count > 1) return;
        }
        host.Post(Work.Of(DeliverSome));
    }

    private void DeliverSome()
    {
        for (var slice = new EventLoopBudget(host.Clock); slice.TryExtend();)
        {
            Work next;
            lock (_results) next = _results.Peek();
            next.Run();
            lock (_results)
            {
                _results.Dequeue();
                if (_results.Count == 0) return;
            }
        }
        host.ContinueLater(DeliverSome);
    }
}
