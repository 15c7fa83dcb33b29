using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>This part of the simulation lets a user choose the next event. The user has more freedom than a random run,
/// and may for example crash a broker after the run has reached its maximum number of crashes.</summary>
public sealed partial record IsrWorld : IPlayable<IsrWorld>, IComparableWorld<IsrWorld>
{
    /// <summary>A simulated run lets followers join the ISR only a limited number of times. A user can choose a special
    /// fetch event that ignores this limit. The special event has this constant in its field
    /// <c>Move.Other</c>.</summary>
    private const int MayJoin = 1;

    private static readonly ImmutableArray<int> OfferedOrder =
    [
        Order, StoreAnswer, Store, AskEpoch, ResponseArrival, RequestArrival, Restart, Register, Produce, Fetch,
        LateArrival, Consume, Expire, Retry, Elect, Lag, Crash,
    ];

    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        var listed = this.ListMoves();
        return listed.Union(WithRaisedLimits(new(Produce, 0)).ListMoves()).Union(ManualCrashes())
            .Concat(listed.Where(move => move.Detail == 0 && IsHeldBack(move)).Select(m => m with { Other = MayJoin }))
            .OrderBy(move => IsHeldBack(move) ? OfferedOrder.Length : OfferedOrder.IndexOf(move.Kind));
    }

    /// <inheritdoc/>
    public IsrWorld? Play(Move move) => Offer().Contains(move) ? Comparable.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Comparable.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(IsrWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => Breach?.Verdict;

    internal IComparableWorld<IsrWorld> Comparable => this;

    /// <summary>Whether the user may now make one broker lose records, for example by cutting its power. True only if
    /// three conditions hold. All replicas are in the ISR. No replica is still recovering from data loss. The
    /// simulation has no power failures of its own left to inject.</summary>
    internal bool ToleratesLoss =>
        (CrashesLeft == 0 || Setup.OnlyKills) && _brokers.All(b => b.Value.KeptTail) && History.IsFullyReplicated();

    internal static bool IsPowerLoss(Move move) => move is { Kind: Crash, Detail: >= 0 };

    // The hash omits delayed fetch requests, because the simulation drops a request once its receiver would refuse it.
    ulong IComparableWorld<IsrWorld>.StateHash => _brokers.Aggregate(_stored.Hash ^ _observed.Hash,
        (hash, broker) => Kernel.Fingerprint.Of(broker.Value with { LateFetches = [] }, hash));

    IsrWorld? IComparableWorld<IsrWorld>.Force(Move move) =>
        (this.ListMoves().Contains(move) ? this : WithRaisedLimits(move))
            .WithoutBreach().After(move)?.RestoreLimits(this);

    IsrWorld IComparableWorld<IsrWorld>.WithoutBugs()
    {
        var caches = new IsrCaches(Setup.Brokers, Setup.Seed);
        return this with
        {
            Setup = Setup with { Replicas = ReplicaSetup.WithoutBugs(Setup.Replicas), Oracle = new() },
            _caches = caches,
            _brokers = [.. _brokers.Select(broker => caches.Brokers.Of(broker.Value))],
            _stored = caches.Stored.Of(Stored),
            _observed = caches.Histories.Of(Observed),
        };
    }

    internal IsrWorld WithoutBreach() => this with { Breach = null };

    /// <summary>Returns a copy of the simulation in which the given event can happen. A run normally allows only a
    /// certain number of writes, faults and elections, so the copy has higher limits.</summary>
    internal IsrWorld WithRaisedLimits(Move move)
    {
        var extra = move.Kind == Produce && RecordsLeft == 0 && Setup.Records < PartitionText.MaxRecords ? 1 : 0;
        var onlyKills = move.Kind == Crash ? !IsPowerLoss(move) : Setup.OnlyKills;
        return this with
        {
            Setup = Setup with { Epochs = int.MaxValue, Records = Setup.Records + extra, OnlyKills = onlyKills },
            RecordsLeft = RecordsLeft + extra,
            ShrinksLeft = ShrinksLeft + 1,
            ExpandsLeft = ExpandsLeft + 1,
            LostAnswersLeft = LostAnswersLeft + 1,
            CrashesLeft = move.Kind == Crash ? CrashesLeft + 1 : CrashesLeft,
        };
    }

    /// <summary>A simulated run allows only a certain number of faults and elections. When a user chooses the next
    /// event by hand, the simulation raises these limits temporarily. This method lowers the limits again after the
    /// event. It takes the old limits from the previous state (<c>before</c>).</summary>
    internal IsrWorld RestoreLimits(IsrWorld before) => this with
    {
        Setup = before.Setup with { Records = Setup.Records },
        ShrinksLeft = Math.Min(ShrinksLeft, before.ShrinksLeft),
        ExpandsLeft = Math.Min(ExpandsLeft, before.ExpandsLeft),
        LostAnswersLeft = Math.Min(LostAnswersLeft, before.LostAnswersLeft),
        Breach = Breach ?? (before.Breach is null ? null : CheckAll()),
    };

    private Breach? CheckAll()
    {
        var all = History with { MaxReportedEnd = -1 };
        return PartitionHistory.Invariants
            .Select(invariant => Check(invariant, all, [.. Setup.AllBrokers.Select(b => b.Value)]))
            .FirstOrDefault(breach => breach is not null);
    }

    private IEnumerable<Move> ManualCrashes()
    {
        var toleratesLoss = ToleratesLoss;
        foreach (var broker in _brokers.Select(part => part.Value).Where(broker => broker.IsUp))
        {
            yield return new(Crash, broker.Index, 0, -1);
            if (toleratesLoss) yield return new(Crash, broker.Index, 0, broker.State.MinRecordsKept());
        }
    }

    /// <summary>A simulated run allows only a limited number of ISR expansions. Returns whether a follower's fetch
    /// request must be held back because it would cause one expansion too many.</summary>
    private bool IsHeldBack(Move move)
    {
        if (move is not { Kind: Fetch or RequestArrival, Other: not MayJoin }) return false;
        var follower = Broker(move.Owner);
        return follower.State.Phase == ReplicaPhase.Fetching
            && PreviewFetch(move.Owner, follower.Leader) is { } step && ExceedsExpandLimit(follower.Leader, step);
    }
}
