using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using AbortedTransaction = Reference.Wire.Messages.AbortedTransaction;

namespace Reference.Broker.Partitions;

/// <summary>The producers and transactions of a partition.</summary>
public sealed partial class HostedPartition
{
    // The transactional batches that may wait for their verification, by token.
    private readonly Dictionary<long, (ReadOnlyMemory<byte> Bytes, TransactionClaim Claim)> _held = [];
    // The log end offsets at earlier checks for expired producers, oldest first.
    private readonly List<(long AtMs, long End)> _ends = [];

    internal long LastStableOffset => host.Replica.LastStableOffset(State, Transactions);

    /// <summary>Returns the aborted transactions for a response that holds these batches.</summary>
    internal AbortedTransaction[] AbortedIn(StableRead read, RecordSlice sent, TransactionIndex transactions) =>
        host.Replica.AbortedIn(transactions, read with { UpTo = sent.NextOffset }) is { IsEmpty: false } aborted
            ? [.. aborted.Select(ToWire)]
            : [];

    internal ActiveProducer[] DescribeProducers() =>
    [
        .. log.Producers.Known.States.Select(one => new ActiveProducer
        {
            ProducerId = one.Key,
            ProducerEpoch = one.Value.Epoch,
            LastSequence = one.Value.LastSequence,
            LastTimestamp = log.Producers.TimestampOf(one.Key),
            CoordinatorEpoch = one.Value.CoordinatorEpoch,
            CurrentTxnStartOffset = one.Value.TransactionStart,
        }),
    ];

    /// <summary>Returns the transactions that are open here, if this replica leads.</summary>
    internal IEnumerable<OpenPart> OpenTransactions() =>
        IsDeleted ? [] : HangingTransactions.OpenIn(id, State, log.Producers.Known, Transactions);

    /// <summary>Forgets the producers that have been idle for too long. Their age comes from the broker's clock,
    /// because a producer may give its records any time. A file may have been written before or after a jump of that
    /// clock, so it gets the lower age.</summary>
    [Rule("REPL-IDEM-9")]
    internal void ExpireProducers(long idempotentMs, long transactionalMs)
    {
        if (IsDeleted || log.Producers.IsEmpty) return;
        var (nowMs, offsetMs) = (host.Steady.NowMs, Math.Min(0, host.Steady.WallOffsetMs));
        _ends.RemoveAll(earlier => earlier.End > log.EndOffset);
        if (_ends is [] || _ends[^1].End < log.EndOffset) _ends.Add((nowMs, log.EndOffset));
        var idle = new ProducersIdle(EndBefore(nowMs - idempotentMs), EndBefore(nowMs - transactionalMs));
        _ends.RemoveAll(earlier => earlier.End < Math.Min(idle.IdempotentBelow, idle.TransactionalBelow));
        log.Producers.Known = host.Replica.WithoutIdle(log.Producers.Known, idle);
        Take(idle);

        long EndBefore(long ms) =>
            Math.Max(log.WrittenBefore(ms + offsetMs), _ends.FindLast(earlier => earlier.AtMs < ms).End);
    }

    private static AbortedTransaction ToWire(Replication.Replicas.AbortedTransaction aborted) =>
        new() { ProducerId = aborted.ProducerId, FirstOffset = aborted.FirstOffset };

    private void ReleaseHeld()
    {
        var waiting = core.State.Lead?.Verifications ?? [];
        if (_held.Count == waiting.Sum(one => one.Waiting.Length)) return;
        var needed = waiting.SelectMany(one => one.Waiting, (_, request) => request.Token);
        foreach (var token in _held.Keys.Except(needed)) _held.Remove(token);
    }
}
