using System.Numerics;
using Reference.Broker.Storage;
using Reference.Models;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using M = Reference.Models.Compiled.Compaction;

namespace Reference.Integration.Storage;

/// <summary>Lets the proved model of compaction judge what the real log cleaner removes.</summary>
[Trait("Rule", "LOG-COMPACT-2"), Trait("Rule", "LOG-COMPACT-3"), Trait("Rule", "LOG-TXN-2")]
[Trait("Rule", "REPL-FORGET-1")]
public class CompactionModelTests : LogOnDisk
{
    private const int NoProducer = -1, Tombstone = -1, Keys = 12;

    private static readonly LogSettings Tiny =
        new() { SegmentBytes = 400, IndexIntervalBytes = 100, Compacts = true, Compaction = new(0, 0, 100) };

    private static readonly Replica Rules = new(new(1), 1000);

    private readonly List<M._IEntry> _entries = [];
    private readonly List<M._IEntry> _forgotten = [];
    private readonly int[] _sequences = new int[2];

    [Theory, InlineData(1, OffsetMap.DefaultBytes), InlineData(2, OffsetMap.DefaultBytes), InlineData(3, 100)]
    [Trait("Tier", "Full")]
    public async Task The_log_cleaner_removes_only_what_the_Dafny_model_allows(int seed, long bufferBytes)
    {
        var (random, log) = (new Random(seed), Open(Tiny));
        for (var nowMs = 0; nowMs < 2000; nowMs += 50)
        {
            for (var n = random.Next(12); n > 0; n--) Append(log, random);
            await CompactAndJudge(log, nowMs, bufferBytes, mayForget: random.Next(5) > 0);
            if (random.Next(8) > 0) continue;
            log.Seal();
            log.Dispose();
            log = Open(Tiny);
            Assert.Equal(log.EndOffset, log.Horizon.Offset);
        }
        log.Dispose();

        Assert.Contains(_forgotten, entry => entry.is_Marker);
        Assert.Contains(_forgotten, entry => entry.is_Record);
    }

    private void Append(PartitionLog log, Random random)
    {
        var producer = random.Next(NoProducer, _sequences.Length);
        var entry = producer != NoProducer && random.Next(3) == 0
            ? M.Entry.create_Marker(producer, random.Next(3) > 0)
            : M.Entry.create_Record(random.Next(Keys), random.Next(2) == 0 ? Tombstone : _entries.Count, producer);
        var batch = BatchOf(entry, producer);
        RecordBatch.SetOffsetAndEpoch(batch, log.EndOffset, 0);
        log.Append(batch);
        _entries.Add(entry);
    }

    private byte[] BatchOf(M._IEntry entry, int producer)
    {
        if (entry.is_Marker) return ControlBatch.Of(ProducerBatch.Marker(producer, 0, entry.dtor_commits, 5), 1000);
        using var builder = new BatchBuilder(100);
        builder.Add(hasKey: true, [(byte)entry.dtor_key], hasValue: entry.dtor_value != Tombstone, "v"u8, 1000);
        return (producer == NoProducer
            ? builder.Seal(Compression.None)
            : builder.SealTransactional(Compression.None, new(producer, 0, _sequences[producer]++))).ToArray();
    }

    private async Task CompactAndJudge(PartitionLog log, long nowMs, long bufferBytes, bool mayForget)
    {
        log.Flush();
        var (before, horizon) = (GoneFrom(log), HorizonOf(log));
        var upTo = Math.Min(log.EndOffset, log.Transactions.FirstUnstable(log.EndOffset));
        if (log.BeginCompaction(upTo, nowMs, Rules, bufferBytes, mayForget) is not { } compaction) return;
        log.Replace((await compaction)!, nowMs);

        var entries = Dafny.Sequence<M._IEntry>.FromArray([.. _entries]);
        var view = M.Log.create(0, log.EndOffset, before);
        var removed = Dafny.Set<BigInteger>.Difference(GoneFrom(log), before);
        var guard = M.__default.JudgeCompaction(entries, view, horizon, removed, HorizonOf(log));
        Assert.True(guard.is_Allowed, guard.is_Allowed ? "" : $"at {nowMs} ms, {Guards.Describe(guard)}");
        _forgotten.AddRange(M.__default.Forgotten(entries, view, removed).Elements.Select(at => _entries[(int)at]));
    }

    /// <summary>Each batch has one offset, and is gone if it is missing or empty.</summary>
    private static Dafny.Set<BigInteger> GoneFrom(PartitionLog log)
    {
        var gone = Enumerable.Range(0, (int)log.EndOffset).Select(offset => new BigInteger(offset)).ToHashSet();
        for (var rest = ReadAll(log, 0).AsSpan(); !rest.IsEmpty; rest = rest[new RecordBatch(rest).Size..])
            if (new RecordBatch(rest) is { Count: > 0 } batch) gone.Remove(batch.BaseOffset);
        return Dafny.Set<BigInteger>.FromCollection(gone);
    }

    private static M._IHorizon HorizonOf(PartitionLog log) => M.Horizon.create(log.Horizon.Offset, log.Horizon.Version);
}
