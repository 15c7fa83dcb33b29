using System.Numerics;
using Reference.Replication;
using Reference.Replication.Replicas;
using M = Reference.Models.Compiled.Partition;

namespace Reference.Models;

/// <summary>Converts the states of a replica and its partition for the model in spec/proofs/Partition.dfy.</summary>
internal static class ReplicaView
{
    private const int SmallIds = 8;

    /// <summary>The leader state of a replica that isn't the leader. It is cached, because Dafny's generated code
    /// rebuilds a constant at each use.</summary>
    public static readonly M._ILead NoLead = M.__default.NoLead;

    /// <summary>All sets of small broker ids, indexed by bit mask. They are cached, because Dafny's sets are slow to
    /// build and to compare.</summary>
    private static readonly Dafny.ISet<BigInteger>[] SmallSets = [.. Enumerable.Range(0, 1 << SmallIds)
        .Select(bits => SetOf(Enumerable.Range(0, SmallIds).Where(id => (bits >> id & 1) != 0)))];

    /// <summary>Converts a replica's state. If the log has lost records (<c>isLost</c>), the model sees an empty log
    /// (REPL-DISK-1).</summary>
    public static M._IReplica ViewOf(BrokerId me, ReplicaState s, bool isLost)
    {
        var log = isLost ? ReplicaLog.Empty : s.Log;
        var role = s.Phase switch
        {
            ReplicaPhase.Offline => M.Role.create_Offline(),
            ReplicaPhase.Fetching => M.Role.create_Fetching(),
            ReplicaPhase.Leading => M.Role.create_Leading(),
            _ => M.Role.create_Truncating(),
        };
        var lead = s.Lead is not { } l ? NoLead : M.Lead.create(
            ViewOf(s.Partition!, s.Replicas), Set(l.Change?.Isr.Union(l.Change.Elr) ?? []), l.EpochStart,
            SpansOf(l.Followers));
        return M.Replica.create(me.Value, s.EnteredEpoch.Value, role, lead, ViewOf(log.Epochs), log.Start,
            isLost ? 0 : s.HighWatermark, Flushes(s) ? log.Flushed : log.End, log.End);
    }

    /// <summary>Returns whether a follower deletes its log at a gap (REPL-FORGET-1).</summary>
    public static bool CopiesAnew(ReplicaInput input, Step<ReplicaState, ReplicaEffect> step) =>
        input is FetchAnswered i && i.FirstGap < i.Horizon.Offset && step.State.Log.IsEmpty
        && step.Effects.Any(e => e is TruncateFully);

    public static bool Flushes(ReplicaState s) => s.Settings.Acknowledges == AcknowledgementPoint.Flushed;

    public static M._IEpochs ViewOf(LeaderEpochs log)
    {
        var epochs = M.Epochs.create_NoEpoch();
        foreach (var (epoch, start) in log.Entries) epochs = M.Epochs.create_Epoch(epoch.Value, start, epochs);
        return epochs;
    }

    /// <summary>Returns the replica's new state as its disk has it: with the log that this step's writes produce and,
    /// for a leader, the leader epoch that it would recover after a restart. Returns null if the model can't tell that
    /// state from the state in memory.</summary>
    public static ReplicaState? OnDisk(ReplicaState was, Step<ReplicaState, ReplicaEffect> step)
    {
        var (epochs, end, now) = (was.Log.Epochs, was.Log.End, step.State);
        var watermark = Math.Min(was.Log.CheckpointedHighWatermark, was.HighWatermark);
        foreach (var effect in step.Effects)
            (epochs, end, watermark) = effect switch
            {
                WriteEpoch e => (epochs.Enter(e.Epoch, e.StartOffset), end, watermark),
                Append e => (epochs, e.Batch.LastOffset + 1, watermark),
                AppendFetched e => (epochs, e.End, watermark),
                Truncate e => (epochs.TruncateTo(e.End), e.End, watermark),
                TruncateFully e => (LeaderEpochs.Empty, e.Start, watermark),
                CheckpointHighWatermark e => (epochs, end, e.Offset),
                DeleteLog => (LeaderEpochs.Empty, 0, 0),
                _ => (epochs, end, watermark),
            };
        var entered = now.Lead is null ? now.EnteredEpoch : epochs.Last;
        var isSame = epochs.Equals(now.Log.Epochs) && end == now.Log.End && entered == now.EnteredEpoch;
        return isSame && watermark <= now.HighWatermark ? null : now with
        {
            Log = now.Log with { Epochs = epochs, End = end, CheckpointedHighWatermark = watermark },
            EnteredEpoch = entered,
        };
    }

    public static M._ISpan Span(long start, long end) => M.Span.create(Math.Max(0, start), end);

    /// <summary>The model trusts a leader, even one that is to be compared again (CTRL-LEAD-13).</summary>
    public static M._IStored ViewOf(PartitionState s, BrokerSet replicas) =>
        M.Stored.create(s.Version, s.LeaderEpoch.Value, s.Leader.Value, Set(s.Isr.Union(s.Elr)),
            Set(s.Leader == BrokerId.None ? s.Restarted : s.Restarted.Intersection(s.Elr)), Set(replicas));

    public static Dafny.ISet<BigInteger> Set(BrokerSet brokers)
    {
        var bits = 0;
        foreach (var broker in brokers)
        {
            if (broker.Value is < 0 or >= SmallIds) return SetOf(brokers.Select(one => one.Value));
            bits |= 1 << broker.Value;
        }
        return SmallSets[bits];
    }

    private static Dafny.IMap<BigInteger, M._ISpan> SpansOf(ImmutableArray<Follower> followers)
    {
        Dafny.IMap<BigInteger, M._ISpan> spans = Dafny.Map<BigInteger, M._ISpan>.Empty;
        foreach (var f in followers)
            if (f.EndOffset >= 0)
                spans = Dafny.Map<BigInteger, M._ISpan>.Update(spans, f.Broker.Value, Span(f.LogStart, f.EndOffset));
        return spans;
    }

    private static Dafny.Set<BigInteger> SetOf(IEnumerable<int> ids) =>
        Dafny.Set<BigInteger>.FromCollection(ids.Select(id => new BigInteger(id)));
}
