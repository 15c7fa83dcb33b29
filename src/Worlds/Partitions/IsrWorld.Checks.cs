using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Records what a partition has told its clients: acknowledgements to producers, and records and end offsets
/// to consumers. Some invariants compare this history with the brokers' logs.</summary>
/// <param name="Acknowledged">The records that were acknowledged with acks=all.</param>
/// <param name="Consumed">The records that consumers have read, by offset.</param>
/// <param name="MaxEndOffset">The highest end offset that a consumer was told.</param>
public sealed partial record IsrHistory(Sequence<Promise> Acknowledged, Sequence<Promise> Consumed, long MaxEndOffset)
    : IFingerprinted;

/// <summary>Caches that speed up the exhaustive search of a simulated partition. They store each distinct state once,
/// and remember the results of simulation steps and invariant checks.</summary>
public sealed class IsrCaches(int brokers, ulong seed)
{
    /// <summary>All permutations of the broker ids.</summary>
    public ImmutableArray<Renaming> Renamings { get; } = Renaming.All(brokers);

    /// <summary>The seed of the fingerprints.</summary>
    public ulong Seed => seed;

    /// <summary>Stores equal states of a broker only once, to save memory.</summary>
    public Interned<IsrBroker> Brokers { get; } = new(seed);

    /// <summary>The partition states that the simulated ZooKeeper has held. Equal states share one object, to save
    /// memory.</summary>
    public Interned<PartitionState> Stored { get; } = new(seed);

    /// <summary>A pool of client histories. A client history lists the records that producers saw acknowledged and that
    /// consumers read. The pool stores equal histories only once, to save memory.</summary>
    public Interned<IsrHistory> Histories { get; } = new(seed);

    /// <summary>Caches the result of passing an input to a broker, so that each combination of broker state and input
    /// is computed only once.</summary>
    public SharedMemo<(IsrStep Step, Part<IsrBroker> Next)> Steps { get; } = new();

    /// <summary>Caches the results of invariant checks that look at one replica or at a pair of replicas.</summary>
    public SharedMemo<Breach?> Checks { get; } = new();

    /// <summary>Caches the outcome of letting a simulated consumer read from a leader. <c>Observed</c> is the updated
    /// list of everything that clients have seen. <c>Breach</c> is the invariant violation that the read revealed, or
    /// null.</summary>
    public SharedMemo<(Part<IsrHistory> Observed, Breach? Breach)> Reads { get; } = new();
}

/// <summary>Checks the invariants of the partition. Only replicas that the last event has changed are checked
/// again.</summary>
public sealed partial record IsrWorld
{
    /// <summary>Remembers that a leader has acknowledged a record, so that the invariant checks can detect the record's
    /// loss. Only records sent with acks=all are remembered.</summary>
    private IsrWorld Acknowledge(int i, AnswerProduce answer)
    {
        var broker = Broker(i);
        var record = broker.Records[(int)answer.BaseOffset];
        if (record.Value % 2 != 0) return this; // acks=1 promises nothing
        var wanted = Math.Min(Setup.MinInSync, Setup.Brokers);
        var promise = new Promise(answer.BaseOffset, record, broker.State.Partition!.LeaderEpoch,
            _brokers.Count(b => b.Value.HasOrLost(answer.BaseOffset, record)), wanted);
        var broken = Breach
            ?? Check(PartitionHistory.AcknowledgedRecordsAreReplicated, HistoryOf([], new([promise], [], 0)));
        var observed = Observed with { Acknowledged = Observed.Acknowledged.Add(promise with { Copies = wanted }) };
        return this with { _observed = _caches.Histories.Of(observed), Breach = broken, Reached = Reached | Committed };
    }

    /// <summary>Simulates a consumer that connects to the leader on broker <c>i</c> and reads all records that
    /// consumers may see. The consumer also asks where the leader's log ends.</summary>
    /// <remarks>If <see cref="IsrSetup.Reduced"/> is set, the consumer reads after every event instead.</remarks>
    private IsrWorld ConsumeFrom(int i)
    {
        var (observed, broken) = ReadAndCheck(i, Observed, EndOffsetOf(i));
        return this with
        {
            _observed = observed,
            Breach = Breach ?? broken,
            Trail = [$"consumer reads from {i + 1} up to {Setup.Replicas[i].ReadableUpTo(Broker(i).State)}"],
        };
    }

    /// <summary>Returns the offset that broker <c>i</c> would report if a consumer asked where the log ends. Returns −1
    /// if the broker isn't allowed to answer.</summary>
    /// <remarks>Only the leader of the leader epoch that is stored in the ensemble may answer.</remarks>
    private long EndOffsetOf(int i) =>
        Broker(i).State is { Lead: not null, Partition: { } partition } state
        && partition.LeaderEpoch == Stored.LeaderEpoch
        && Setup.Replicas[i].LatestOffset(state, LeaderEpoch.None) is { Error: ReplicaError.None } answer
            ? answer.Offset : -1;

    /// <summary>Runs after a simulated event. Drops delayed fetch requests that no longer matter, checks the
    /// invariants, and notes which coverage goals the run has reached.</summary>
    private IsrWorld FinishMove(IsrWorld before)
    {
        var world = Setup.Reduced ? DeliverFirstOrders().DropUselessFetches() : DropUselessFetches();
        var (broken, observed, reached) = (world.Breach, world._observed, world.Reached);
        if (!ReferenceEquals(before._stored, world._stored) && broken is null) broken = CheckStored(before.Stored);
        for (var i = 0; i < _brokers.Length; i++)
        {
            var isChanged = !ReferenceEquals(before._brokers[i], world._brokers[i]);
            if (!isChanged && ReferenceEquals(before._observed, observed) && ReferenceEquals(before._stored, _stored))
                continue;
            if (Setup.Reduced && world.Broker(i) is { IsUp: true, State.Lead: not null })
            {
                var at = observed;
                (observed, var seen) = _caches.Reads.Of(world._brokers[i].Number, at.Number, world.EndOffsetOf(i),
                    static v => v.world.ReadAndCheck(v.i, v.at.Value, v.world.EndOffsetOf(v.i)), (world, i, at));
                broken ??= seen;
            }
            if (!isChanged) continue;
            for (var j = 0; j < _brokers.Length; j++)
            {
                if (j == i) continue;
                var (a, b) = i < j ? (world._brokers[i], world._brokers[j]) : (world._brokers[j], world._brokers[i]);
                broken ??= _caches.Checks.Of(a.Number, b.Number, 0,
                    static p => p.world.CheckPair(p.a.Value, p.b.Value), (world, a, b));
            }
        }
        for (var i = 0; i < _brokers.Length && broken is null; i++)
            if (world.Broker(i) is { IsUp: true, State.Lead: not null }
                && (!ReferenceEquals(before._brokers[i], world._brokers[i])
                    || !ReferenceEquals(before._observed, observed)))
                broken = _caches.Checks.Of(world._brokers[i].Number, observed.Number, 1,
                    static p => p.world.CheckLeader(p.world.Broker(p.i), p.observed.Value), (world, i, observed));
        if (observed.Value.Consumed.Count > before.Observed.Consumed.Count) reached |= ConsumedGoal;
        if (observed.Value.Acknowledged.Count > 0 && world.HasLeaderOfLaterEpoch()) reached |= FailedOver;
        return world with { Breach = broken, _observed = observed, Reached = reached };
    }

    private bool HasLeaderOfLaterEpoch()
    {
        foreach (var part in _brokers)
            if (part.Value is { IsUp: true, State: { Lead: not null, Partition: { } partition } }
                && partition.LeaderEpoch > Observed.Acknowledged[0].Epoch) return true;
        return false;
    }

    /// <summary>Drops delayed fetch requests that would have no effect if they reached the leader.</summary>
    private IsrWorld DropUselessFetches()
    {
        var world = this;
        for (var i = 0; i < _brokers.Length; i++)
        {
            var broker = Broker(i);
            if (broker.LateFetches.IsEmpty) continue;
            var rest = broker.LateFetches.RemoveAll(l => IsUseless(i, l));
            if (rest.Length == broker.LateFetches.Length) continue;
            var next = _caches.Brokers.Of(broker with { LateFetches = rest });
            world = world with { _brokers = world._brokers.SetItem(i, next) };
        }
        return world;
    }

    /// <summary>Returns whether delivering a delayed fetch request would have no effect, for example because the
    /// receiving broker is down or would reject it.</summary>
    private bool IsUseless(int i, LateFetch late)
    {
        var receiver = Broker(late.To.Value - 1);
        if (!receiver.IsUp) return true;
        var fetchable = Setup.Replicas[receiver.Index].FetchableBy(receiver.State, late.Fetch.Epoch, late.Fetch.From);
        if (fetchable.Error == ReplicaError.FencedLeaderEpoch) return true;
        return Setup.Reduced && Stored.LeaderEpoch > late.Fetch.Epoch
            && receiver.State is { Lead: { } lead, Partition: { } partition }
            && partition.LeaderEpoch == late.Fetch.Epoch
            && lead.Followers.Any(
                f => f.Broker == Id(i) && f.EndOffset == late.Fetch.From && f.BrokerEpoch == late.Fetch.BrokerEpoch);
    }

    /// <summary>Simulates a consumer that reads all committed records from broker <c>i</c>, the leader. Reports a
    /// violation if an earlier read found a different record at the same offset. Also reports a violation if the
    /// leader's end offset (<c>end</c>) is lower than one that consumers were told before.</summary>
    private (Part<IsrHistory> Observed, Breach? Breach) ReadAndCheck(int i, IsrHistory observed, long end)
    {
        var state = Broker(i).State;
        Breach? broken = null;
        for (var offset = 0; offset < Setup.Replicas[i].ReadableUpTo(state); offset++)
        {
            var record = Broker(i).Records[offset];
            if (offset == observed.Consumed.Count)
                observed = observed with
                {
                    Consumed = observed.Consumed.Add(new(offset, record, state.Partition!.LeaderEpoch, 1, 1)),
                };
            else if (Setup.Checks(PartitionHistory.ReadersSeeOneLog.Rule)
                && !PartitionHistory.ReadersSeeOneLog.Holds((observed.Consumed[offset], record)))
                broken ??= new(PartitionHistory.ReadersSeeOneLog.Rule, PartitionHistory.ReadersSeeOneLog.Claim,
                    PartitionVerdicts.ReadDifferently(Diagram, observed.Consumed[offset], i + 1, record));
        }
        if (end >= 0)
        {
            broken ??= Check(PartitionHistory.ReportedEndNeverGoesBack,
                HistoryOf([], observed) with { LastReportedEnd = end });
            observed = observed with { MaxEndOffset = Math.Max(end, observed.MaxEndOffset) };
        }
        return (_caches.Histories.Of(observed), broken);
    }

    private Breach? CheckPair(IsrBroker a, IsrBroker b)
    {
        var both = HistoryOf([a, b], new([], [], 0));
        foreach (var invariant in PartitionHistory.Invariants)
            if (Check(invariant, both, a.Index + 1, b.Index + 1) is { } broken) return broken;
        return null;
    }

    private Breach? CheckLeader(IsrBroker one, IsrHistory observed)
    {
        var partition = HistoryOf([one], observed with { MaxEndOffset = 0 });
        foreach (var invariant in PartitionHistory.Invariants)
            if (Check(invariant, partition, one.Index + 1) is { } broken) return broken;
        return null;
    }

    /// <summary>Checks an invariant for the replicas in <c>partition</c>. The parameter <c>brokers</c> lists the broker
    /// id of each replica.</summary>
    private Breach? Check(Invariant<PartitionHistory> invariant, PartitionHistory partition,
        params ReadOnlySpan<int> brokers) =>
        !Setup.Checks(invariant.Rule) || invariant.Holds(partition) ? null
            : new(invariant.Rule, invariant.Claim,
                new PartitionVerdicts(Diagram, partition) { Brokers = [.. brokers] }.Of(invariant.Rule));

    private Breach? CheckStored(PartitionState before)
    {
        var (invariant, nothing) = (PartitionHistory.StoredEpochNeverGoesBack, new IsrHistory([], [], 0));
        if (!Setup.Checks(invariant.Rule)) return null;
        if (invariant.Holds((HistoryOf([], nothing, before), HistoryOf([], nothing)))) return null;
        return new(invariant.Rule, invariant.Claim, PartitionVerdicts.Overwritten(Diagram, before, Stored));
    }

    private PartitionHistory HistoryOf(
        ReadOnlySpan<IsrBroker> brokers, IsrHistory observed, PartitionState? stored = null)
    {
        var replicas = ImmutableArray.CreateBuilder<HistoryReplica>(brokers.Length);
        var leaders = ImmutableSortedDictionary<LeaderEpoch, BrokerSet>.Empty;
        foreach (var b in brokers)
        {
            replicas.Add(new(b.State, b.Records, b.IsUp));
            if (b is { IsUp: true, State: { Lead: not null, Partition: { } partition } })
                leaders = leaders.SetItem(partition.LeaderEpoch,
                    leaders.GetValueOrDefault(partition.LeaderEpoch, BrokerSet.Empty).Add(Id(b.Index)));
        }
        return new(replicas.MoveToImmutable(), stored ?? Stored, leaders,
            observed.Acknowledged, observed.Consumed, observed.MaxEndOffset, observed.MaxEndOffset);
    }
}
