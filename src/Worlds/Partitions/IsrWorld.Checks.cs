using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>What the producers and consumers of a partition have learned so far. Some invariants compare the logs with
/// this history.</summary>
/// <param name="Acknowledged">The records that were acknowledged with acks=all.</param>
/// <param name="Consumed">The records that consumers have read, by offset.</param>
/// <param name="FarthestEnd">The highest end offset that a consumer was told.</param>
public sealed partial record IsrHistory(Sequence<Promise> Acknowledged, Sequence<Promise> Consumed, long FarthestEnd)
    : IFingerprinted;

/// <summary>Caches that speed up the exhaustive search of a simulated partition. They store each distinct state once,
/// and remember the results of simulation steps and invariant checks.</summary>
public sealed class IsrMemory(int brokers, ulong seed)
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

    /// <summary>The histories of the simulated runs. Equal histories are stored only once, to save memory.</summary>
    public Interned<IsrHistory> Histories { get; } = new(seed);

    /// <summary>Remembers the results of a broker's steps, so that equal steps are computed only once.</summary>
    public Remembered<(IsrStep Step, Part<IsrBroker> Next)> Steps { get; } = new();

    /// <summary>Caches the results of invariant checks that look at one replica or at a pair of replicas.</summary>
    public Remembered<Breach?> Pairs { get; } = new();

    /// <summary>Caches the results of <c>IsrWorld.View</c>, which checks what consumers can read. Each result holds the
    /// updated history of the run, and the violated invariant, if any.</summary>
    public Remembered<(Part<IsrHistory> Observed, Breach? Breach)> Views { get; } = new();
}

/// <summary>Checks the invariants of the partition. Only replicas that the last event has changed are checked
/// again.</summary>
public sealed partial record IsrWorld
{
    /// <summary>Adds an acknowledged record to the history of the run. Such a record must never be lost.</summary>
    private IsrWorld Promised(int i, AnswerProduce answer)
    {
        var broker = Broker(i);
        var record = broker.Records[(int)answer.BaseOffset];
        if (record.Value % 2 != 0) return this; // acks=1 promises nothing
        var wanted = Math.Min(Setup.MinInSync, Setup.Brokers);
        var promise = new Promise(answer.BaseOffset, record, broker.State.Partition!.LeaderEpoch,
            _brokers.Count(b => b.Value.Held(answer.BaseOffset, record)), wanted);
        var broken = Breach
            ?? Judge(PartitionHistory.AcknowledgedRecordsAreReplicated, Of([], new([promise], [], 0)));
        return this
            with { _observed = _memory.Histories.Of(Observed
                with { Acknowledged = Observed.Acknowledged.Add(promise with { Copies = wanted }) }), Breach = broken,
                Reached = Reached | Committed };
    }

    /// <summary>A consumer reads all records that are visible to consumers at the given leader. The consumer also asks
    /// where the leader's log ends.</summary>
    /// <remarks>With simplifications, this is no separate event.</remarks>
    private IsrWorld Consumes(int i)
    {
        var (observed, broken) = View(i, Observed, EndToTell(i));
        return this
            with { _observed = observed, Breach = Breach ?? broken,
                Trail = [$"consumer reads from {i + 1} up to {Setup.Replicas[i].ReadableUpTo(Broker(i).State)}"] };
    }

    /// <summary>Returns the offset that broker <c>i</c> would report if a consumer asked where the log ends. Returns −1
    /// if the broker isn't allowed to answer.</summary>
    /// <remarks>Only the leader that is named in the ensemble reports an end.</remarks>
    private long EndToTell(int i) =>
        Broker(i).State is { Lead: not null, Partition: { } partition } state
            && partition.LeaderEpoch == Stored.LeaderEpoch
        && Setup.Replicas[i].LatestOffset(state, LeaderEpoch.None) is { Error: ReplicaError.None } answer
            ? answer.Offset : -1;

    /// <summary>Checks all invariants after an event.</summary>
    private IsrWorld Judged(IsrWorld before)
    {
        var world = Setup.Reduced ? OfflineTakeOrders().WithoutVainFetches() : WithoutVainFetches();
        var (broken, observed, reached) = (world.Breach, world._observed, world.Reached);
        if (!ReferenceEquals(before._stored, world._stored) && broken is null)
            broken = JudgeStored(before.Stored);
        for (var i = 0; i < _brokers.Length; i++)
        {
            var isChanged = !ReferenceEquals(before._brokers[i], world._brokers[i]);
            if (!isChanged && ReferenceEquals(before._observed, observed) && ReferenceEquals(before._stored, _stored))
                continue;
            if (Setup.Reduced && world.Broker(i) is { IsUp: true, State.Lead: not null })
            {
                var at = observed;
                (observed, var seen) = _memory.Views.Of(world._brokers[i].Number, at.Number, world.EndToTell(i),
                    static v => v.world.View(v.i, v.at.Value, v.world.EndToTell(v.i)), (world, i, at));
                broken ??= seen;
            }
            if (!isChanged) continue;
            for (var j = 0; j < _brokers.Length; j++)
            {
                if (j == i) continue;
                var (a, b) = i < j ? (world._brokers[i], world._brokers[j]) : (world._brokers[j], world._brokers[i]);
                broken ??= _memory.Pairs.Of(a.Number, b.Number, 0, static p => p.world.JudgePair(p.a.Value, p.b.Value),
                    (world, a, b));
            }
        }
        for (var i = 0; i < _brokers.Length && broken is null; i++)
            if (world.Broker(i) is { IsUp: true, State.Lead: not null }
                && (!ReferenceEquals(before._brokers[i], world._brokers[i])
                    || !ReferenceEquals(before._observed, observed)))
                broken = _memory.Pairs.Of(world._brokers[i].Number, observed.Number, 1,
                    static p => p.world.JudgeOne(p.world.Broker(p.i), p.observed.Value), (world, i, observed));
        if (observed.Value.Consumed.Count > before.Observed.Consumed.Count) reached |= ConsumedGoal;
        if (observed.Value.Acknowledged.Count > 0 && world.IsLedAnew()) reached |= FailedOver;
        return world with { Breach = broken, _observed = observed, Reached = reached };
    }

    private bool IsLedAnew()
    {
        foreach (var part in _brokers)
            if (part.Value is { IsUp: true, State: { Lead: not null, Partition: { } partition } }
                && partition.LeaderEpoch > Observed.Acknowledged[0].Epoch) return true;
        return false;
    }

    /// <summary>Drops delayed fetch requests that would have no effect if they reached the leader.</summary>
    private IsrWorld WithoutVainFetches()
    {
        var world = this;
        for (var i = 0; i < _brokers.Length; i++)
        {
            var broker = Broker(i);
            if (broker.Late.IsEmpty) continue;
            var rest = broker.Late.RemoveAll(l => IsVain(i, l));
            if (rest.Length < broker.Late.Length)
                world = world
                    with { _brokers = world._brokers.SetItem(i, _memory.Brokers.Of(broker with { Late = rest })) };
        }
        return world;
    }

    /// <summary>Returns whether delivering a delayed fetch request would have no effect, for example because the
    /// receiving broker is down or would reject it.</summary>
    private bool IsVain(int i, LateFetch late)
    {
        var receiver = Broker(late.To.Value - 1);
        if (!receiver.IsUp || Setup.Replicas[receiver.Place]
            .FetchableBy(receiver.State, late.Fetch.Epoch,
                late.Fetch.From).Error == ReplicaError.FencedLeaderEpoch) return true;
        return Setup.Reduced && Stored.LeaderEpoch > late.Fetch.Epoch
            && receiver.State is { Lead: { } lead, Partition: { } partition }
            && partition.LeaderEpoch == late.Fetch.Epoch
            && lead.Followers.Any(f => f.Broker == Id(i) && f.EndOffset == late.Fetch.From
                && f.BrokerEpoch == late.Fetch.Life);
    }

    /// <summary>Checks that the leader on broker <c>i</c> offers consumers the same record at each offset that they
    /// have read before.</summary>
    private (Part<IsrHistory> Observed, Breach? Breach) View(int i, IsrHistory observed, long end)
    {
        var state = Broker(i).State;
        Breach? broken = null;
        for (var offset = 0; offset < Setup.Replicas[i].ReadableUpTo(state); offset++)
        {
            var record = Broker(i).Records[offset];
            if (offset == observed.Consumed.Count)
                observed = observed
                    with { Consumed = observed.Consumed.Add(new(offset, record, state.Partition!.LeaderEpoch, 1, 1)) };
            else if (Setup.Judges(PartitionHistory.ReadersSeeOneLog.Rule)
                && !PartitionHistory.ReadersSeeOneLog.Holds((observed.Consumed[offset], record)))
                broken ??= new(PartitionHistory.ReadersSeeOneLog.Rule, PartitionHistory.ReadersSeeOneLog.Claim,
                    PartitionVerdicts.ReadDifferently(Cast, observed.Consumed[offset], i + 1, record));
        }
        if (end >= 0)
        {
            broken ??= Judge(PartitionHistory.ReportedEndNeverGoesBack, Of([], observed) with { LastEndTold = end });
            observed = observed with { FarthestEnd = Math.Max(end, observed.FarthestEnd) };
        }
        return (_memory.Histories.Of(observed), broken);
    }

    private Breach? JudgePair(IsrBroker a, IsrBroker b)
    {
        var both = Of([a, b], new([], [], 0));
        foreach (var invariant in PartitionHistory.Invariants)
            if (Judge(invariant, both, a.Place + 1, b.Place + 1) is { } broken) return broken;
        return null;
    }

    private Breach? JudgeOne(IsrBroker one, IsrHistory observed)
    {
        var partition = Of([one], observed with { FarthestEnd = 0 });
        foreach (var invariant in PartitionHistory.Invariants)
            if (Judge(invariant, partition, one.Place + 1) is { } broken) return broken;
        return null;
    }

    /// <summary>Checks an invariant for the replicas in <c>partition</c>. The parameter <c>brokers</c> lists the broker
    /// id of each replica.</summary>
    private Breach? Judge(Invariant<PartitionHistory> invariant, PartitionHistory partition,
        params ReadOnlySpan<int> brokers) =>
        !Setup.Judges(invariant.Rule) || invariant.Holds(partition) ? null
            : new(invariant.Rule, invariant.Claim,
                new PartitionVerdicts(Cast, partition) { Brokers = [.. brokers] }.Of(invariant.Rule));

    private Breach? JudgeStored(PartitionState before)
    {
        var (invariant, nothing) = (PartitionHistory.StoredEpochNeverGoesBack, new IsrHistory([], [], 0));
        return !Setup.Judges(invariant.Rule) || invariant.Holds((Of([], nothing, before), Of([], nothing))) ? null
            : new(invariant.Rule, invariant.Claim, PartitionVerdicts.Overwritten(Cast, before, Stored));
    }

    private PartitionHistory Of(ReadOnlySpan<IsrBroker> brokers, IsrHistory observed, PartitionState? stored = null)
    {
        var replicas = ImmutableArray.CreateBuilder<HistoryReplica>(brokers.Length);
        var leaders = ImmutableSortedDictionary<LeaderEpoch, BrokerSet>.Empty;
        foreach (var b in brokers)
        {
            replicas.Add(new(b.State, b.Records, b.IsUp));
            if (b is { IsUp: true, State: { Lead: not null, Partition: { } partition } })
                leaders =
                    leaders.SetItem(partition.LeaderEpoch,
                        leaders.GetValueOrDefault(partition.LeaderEpoch, BrokerSet.Empty).Add(Id(b.Place)));
        }
        return new(replicas.MoveToImmutable(), stored
            ?? Stored, leaders, observed.Acknowledged, observed.Consumed, observed.FarthestEnd, observed.FarthestEnd);
    }
}
