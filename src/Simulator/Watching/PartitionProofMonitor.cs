using Reference.Checking;
using Reference.Hosting;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Deterministic.Watching;

/// <summary>Tracks a partition's history as Partition.System.dfy models it, and notes the first violated assumption.
/// Until then, the theorem <c>OnlyTheLastResortLosesRecords</c> must hold.</summary>
internal sealed class PartitionProofMonitor(PartitionId id, Action<Broken> report) : InvariantMonitor(report)
{
    private readonly Dictionary<BrokerId, ReplicaHistory> _copies = [];
    private readonly Dictionary<int, PartitionState> _stored = [];
    private readonly HashSet<(BrokerId Broker, int Epoch)> _resorts = [];
    private readonly SortedList<int, LeaderTerm> _terms = [];
    private PartitionState? _now;
    private Assumption? _broken;
    private long _inside, _outside, _afterResort, _lost, _lostFrom = long.MaxValue;
    private int _elections;

    /// <summary>Why the partition isn't the log that the proof of transactions assumes, or null if it is.</summary>
    public Assumption? WhyNoReplicatedLog =>
        _broken ?? (_lostFrom < long.MaxValue ? Assumption.LastResortLosesNothing : null);

    public IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect> Open(BrokerId broker, ReplicaState first)
    {
        Assume(Assumption.RecordsHaveEpochs, first.Log.IsEmpty || EntryAt(first.Log, first.Log.Start) is not null);
        if (!_copies.TryGetValue(broker, out var copy)) return _copies[broker] = new(this, broker) { Last = first };
        var (last, isSuspect) = (copy.Last, copy.IsSuspect || first.MayLackRecords);
        Assume(Assumption.RestartKeepsLogStart,
            first.IsIncomplete || first.Log.Start >= Math.Min(last.Log.Start, first.Log.End));
        Assume(Assumption.RestartKeepsCommitted, isSuspect || first.Log.End >= last.HighWatermark);
        Assume(Assumption.RestartKeepsLeaderEpoch,
            isSuspect || last.Lead is null || first.EnteredEpoch == last.EnteredEpoch);
        Assume(Assumption.RestartRaisesNoWatermark, first.IsIncomplete || first.HighWatermark <= last.HighWatermark);
        copy.Last = first;
        return copy;
    }

    /// <summary>Records the partition's new state in ZooKeeper, or null if the topic is deleted.</summary>
    public void Store(PartitionState? state)
    {
        Assume(Assumption.NoDeletedTopic, state is not null);
        if (state is null)
        {
            _stored.Clear();
            _resorts.Clear();
            _terms.Clear();
        }
        else
        {
            _stored[state.LeaderEpoch.Value] = state;
            if (_now is not null && IsAlone(state, state.Leader) && !IsElectable(_now, state.Leader))
                _resorts.Add((state.Leader, state.LeaderEpoch.Value));
        }
        _now = state;
    }

    /// <summary>Notes that a broker has reported a possible loss of this partition's records.</summary>
    public void Suspect(BrokerId broker) => _copies.GetValueOrDefault(broker)?.IsSuspect = true;

    /// <summary>Notes that a controller has cleared that report.</summary>
    public void Readmit(BrokerId broker)
    {
        if (_now is not null && IsAlone(_now, broker)) _resorts.Add((broker, _now.LeaderEpoch.Value));
    }

    public TheoremCoverage Conclude()
    {
        if (_broken is null) Judge();
        return new(CommitCounts.None, CommitCounts.Of(_inside, _broken, _outside), _elections, _afterResort, _lost);
    }

    private static bool IsElectable(PartitionState s, BrokerId broker) => s.Isr.Union(s.Elr).Contains(broker);

    private static bool IsAlone(PartitionState s, BrokerId broker) => s.Isr.Union(s.Elr).Equals([broker]);

    private static EpochStart? EntryAt(ReplicaLog log, long offset)
    {
        for (var i = log.Epochs.Entries.Length - 1; i >= 0; i--)
            if (log.Epochs.Entries[i].StartOffset <= offset) return log.Epochs.Entries[i];
        return null;
    }

    /// <summary>Returns how many of the first <paramref name="count"/> records of one log the other has. A record is
    /// known by its offset and its epoch, and one that either log has deleted counts as shared.</summary>
    private static long Shared(ReplicaLog log, long count, ReplicaLog other)
    {
        var (end, start) = (Math.Min(count, other.End), Math.Max(log.Start, other.Start));
        while (end > start && (EntryAt(log, end - 1), EntryAt(other, end - 1)) is ({ } a, { } b) && a.Epoch != b.Epoch)
            end = Math.Max(a.StartOffset, b.StartOffset);
        return end;
    }

    private bool IsUntried(BrokerId broker, int epoch) =>
        _stored.TryGetValue(epoch, out var state) && IsElectable(state, broker)
        && !(state.Leader == broker && _terms.ContainsKey(epoch))
        && (_resorts.Contains((broker, epoch)) || IsUntried(broker, epoch - 1));

    private void Assume(Assumption assumption, bool holds)
    {
        if (holds || _broken is not null) return;
        Judge();
        _broken = assumption;
    }

    /// <summary>Checks that each leader has all records committed in earlier epochs, unless it was elected uncleanly or
    /// as a last resort.</summary>
    private void Judge()
    {
        List<(int Epoch, ReplicaLog Log, long Count)> standing = [];
        _lost = 0;
        foreach (var (epoch, term) in _terms)
        {
            var lacked = 0L;
            for (var i = 0; i < standing.Count; i++)
            {
                var (committed, kept) = (standing[i], Shared(standing[i].Log, standing[i].Count, term.Base));
                if (kept == committed.Count) continue;
                if (!term.IsResort)
                    Report(PartitionHistory.CommittedIsNeverLost, $"{id}: offset {kept} was committed in leader epoch "
                        + $"{committed.Epoch}, but broker {term.Leader} began epoch {epoch} without it, and wasn't the "
                        + "last resort");
                (lacked, _lostFrom) = (Math.Max(lacked, committed.Count - kept), Math.Min(_lostFrom, kept));
                standing[i] = committed with { Count = kept };
            }
            _lost += lacked;
            if (term.Committer is { } leader) standing.Add((epoch, leader.Log, leader.HighWatermark));
        }
    }

    private void Add(ReplicaHistory copy, ReplicaState before, ReplicaInput input,
        Step<ReplicaState, ReplicaEffect> step)
    {
        var now = copy.Last = step.State;
        if (now.Partition is null) return;
        var (epoch, log) = (now.EnteredEpoch.Value, now.Log);
        Assume(Assumption.CommandsAreCurrent, epoch >= copy.Reached && now.Replicas.Contains(copy.Broker));
        if (ReplicaView.CopiesAnew(input, step) && _stored.TryGetValue(epoch, out var stored))
            Assume(Assumption.ElectableKeepsItsLog, !IsElectable(stored, copy.Broker));
        if (input is EpochEndAnswered answered && before.Log.IsEmpty && log.End < before.Log.End)
            Assume(Assumption.EmptyFollowerAsksForItsEpoch, answered.Asked.Value >= copy.GrewIn);
        Assume(Assumption.EmptyLogsFit, now.Phase != ReplicaPhase.Fetching || !log.IsEmpty || log.End <= _lostFrom);
        (copy.Reached, copy.IsSuspect) = (epoch, false);
        if (log.End > before.Log.End) copy.GrewIn = epoch;
        if (now.Lead is null) return;
        if (before.Lead is null || before.EnteredEpoch != now.EnteredEpoch) Begin(copy.Broker, epoch, log);
        if (now.HighWatermark > before.HighWatermark) Commit(epoch, now);
    }

    private void Begin(BrokerId leader, int epoch, ReplicaLog log)
    {
        var term = new LeaderTerm(leader, log, IsUntried(leader, epoch));
        if (!_terms.TryAdd(epoch, term) || !term.IsResort || _terms.Count == 1) return;
        _elections++;
        if (_broken is null) Judge();
    }

    private void Commit(int epoch, ReplicaState leader)
    {
        (_broken is null ? ref _inside : ref _outside)++;
        if (_broken is not null) return;
        if (_elections > 0) _afterResort++;
        var term = _terms[epoch];
        if (leader.HighWatermark > (term.Committer?.HighWatermark ?? 0)) term.Committer = leader;
    }

    /// <summary>A leader epoch whose leader has begun to lead, with its log at that moment.</summary>
    private sealed record LeaderTerm(BrokerId Leader, ReplicaLog Base, bool IsResort)
    {
        /// <summary>The leader's state at its highest commit.</summary>
        public ReplicaState? Committer { get; set; }
    }

    /// <summary>A broker's replica, across all its processes.</summary>
    private sealed class ReplicaHistory(PartitionProofMonitor terms, BrokerId broker)
        : IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>
    {
        public BrokerId Broker => broker;

        public required ReplicaState Last { get; set; }

        public bool IsSuspect { get; set; }

        public int Reached { get; set; }

        /// <summary>The epoch in which the log last grew. None of its records is of a later one.</summary>
        public int GrewIn { get; set; }

        public void Stepped(ReplicaState before, ReplicaInput input, in Step<ReplicaState, ReplicaEffect> step) =>
            terms.Add(this, before, input, step);
    }
}
