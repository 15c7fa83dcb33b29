using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The properties of what <c>read_committed</c> consumers get from a random log with transactions.</summary>
internal sealed partial class OneReplicaWorld
{
    private const int TransactionalRecords = 12;

    private void ReadTransactions(long committed)
    {
        var log = Enumerable.Range(0, TransactionalRecords)
            .Select(offset => new ProducerBatch(Dice.Below(3), 0, 0, 1, offset)
            {
                Kind = Dice.AnyOf(BatchKind.Transactional, (BatchKind)Dice.Below(4)),
            }).ToList();
        var start = Dice.Below((int)committed + 1);
        var s = replica.Recover(new(LeaderEpochs.Of(new EpochStart(new(0), start)), start, log.Count, 0, committed),
            new(1), cleanly: true);
        var (index, from) = (TransactionIndex.Of(log).Trim(start, committed - Dice.Below(2)), start + Dice.Below(3));
        var read = replica.ResumeRead(s, index, new(from, 0, 0, HasWaited: false));
        Note(() => $"a consumer reads {read} from a log that starts at {start}: {string.Join(", ", log)}");

        var stable = log.FindIndex(b => b.BaseOffset >= committed
            || (MarkerOf(b) is { } marker && marker.BaseOffset >= committed));
        Require("REPL-TXN-6",
            "consumers and compaction get all records before the first transaction without a committed marker",
            read == new StableRead(from, Math.Max(start, stable), committed, HasWaited: true)
                && replica.CompactableUpTo(s, index) == read.UpTo);
        var (hasBatches, isExpired) = (Dice.OneIn(2), Dice.OneIn(2));
        Require("REPL-TXN-8", "a marker stays while a consumer may have read one of its batches, and no longer",
            replica.MayRemoveMarker(hasBatches, isExpired) == (!hasBatches && isExpired));
        read = read with { UpTo = read.UpTo - Dice.Below(3) };
        var aborted = replica.AbortedIn(index, read);
        Require("REPL-TXN-7", "a consumer drops exactly the records of aborted transactions",
            aborted.All(a => Math.Max(from, a.FirstOffset) < read.UpTo && from <= a.LastOffset)
                && log.Where(b => from <= b.BaseOffset && b.BaseOffset < read.UpTo && !b.IsMarker).All(b =>
                index.IsAborted(b) == (MarkerOf(b)?.Kind == BatchKind.Abort)
                    && (b.Kind == BatchKind.Idempotent || index.IsAborted(b)
                    == aborted.Any(a => a.ProducerId == b.ProducerId && a.FirstOffset <= b.BaseOffset
                        && b.BaseOffset < a.LastOffset))));

        ProducerBatch? MarkerOf(ProducerBatch batch) => batch.Kind != BatchKind.Transactional ? null
            : log.Skip((int)batch.BaseOffset).FirstOrDefault(b => b.IsMarker && b.ProducerId == batch.ProducerId,
                batch with { BaseOffset = long.MaxValue });
    }
}
