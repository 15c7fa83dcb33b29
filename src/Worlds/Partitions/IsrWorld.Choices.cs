using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Lets a user choose the simulation's next event, even an event that exceeds a configured limit such as the
/// number of faults.</summary>
public sealed partial record IsrWorld : IPlayable<IsrWorld>, IComparableWorld<IsrWorld>
{
    /// <summary>A flag for fetch events, stored in <c>Move.Other</c>. It lets the follower join the ISR even if the run
    /// has reached its limit on ISR expansions.</summary>
    private const int MayJoin = 1;

    private static readonly ImmutableArray<int> OfferedOrder =
    [
        Order, Answer, Store, Ask, Hear, Arrive, Return, Register, Produce, Fetch, Late, Consume, Expire, Again, Elect,
        Lag, Crash,
    ];

    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        var listed = this.Listed();
        return listed.Union(Unlimited(new(Produce, 0)).Listed()).Union(CrashesByHand())
            .Concat(listed.Where(move => move.Detail == 0 && IsHeldBack(move)).Select(m => m with { Other = MayJoin }))
            .OrderBy(move => IsHeldBack(move) ? OfferedOrder.Length : OfferedOrder.IndexOf(move.Kind));
    }

    /// <inheritdoc/>
    public IsrWorld? Play(Move move) => Offer().Contains(move) ? Compared.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Compared.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(IsrWorld before, Move move, int number) =>
        StepComparison.Tell(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => Breach?.Verdict;

    internal IComparableWorld<IsrWorld> Compared => this;

    /// <summary>Whether the user can make a broker lose records now without exceeding the protocol's fault tolerance.
    /// Faults that the simulation may inject later count towards this limit too.</summary>
    internal bool ToleratesLoss =>
        (Crashes == 0 || Setup.OnlyKills) && _brokers.All(b => b.Value.KeptTail) && History.IsComplete();

    internal static bool IsPowerLoss(Move move) => move is { Kind: Crash, Detail: >= 0 };

    // The hash omits delayed fetch requests, because the simulation drops a request once its receiver would refuse it.
    ulong IComparableWorld<IsrWorld>.Outcome => _brokers.Aggregate(_stored.Hash ^ _observed.Hash,
        (hash, broker) => Kernel.Fingerprint.Of(broker.Value with { Late = [] }, hash));

    IsrWorld? IComparableWorld<IsrWorld>.Force(Move move) =>
        (this.Listed().Contains(move) ? this : Unlimited(move)).Unbroken().After(move)?.Continuing(this, move);

    IsrWorld IComparableWorld<IsrWorld>.Corrected()
    {
        var memory = new IsrMemory(Setup.Brokers, Setup.Seed);
        return this with
        {
            Setup = Setup with { Replicas = ReplicaSetup.Corrected(Setup.Replicas), Oracle = new() },
            _memory = memory,
            _brokers = [.. _brokers.Select(broker => memory.Brokers.Of(broker.Value))],
            _stored = memory.Stored.Of(Stored),
            _observed = memory.Histories.Of(Observed),
        };
    }

    internal IsrWorld Unbroken() => this with { Breach = null };

    /// <summary>Returns a copy of the simulation with higher limits on writes, faults and elections, so that the given
    /// event can happen.</summary>
    internal IsrWorld Unlimited(Move move)
    {
        var more = move.Kind == Produce && Records == 0 && Setup.Records < PartitionWords.Letters ? 1 : 0;
        var onlyKills = move.Kind == Crash ? !IsPowerLoss(move) : Setup.OnlyKills;
        return this with
        {
            Setup = Setup with { Epochs = int.MaxValue, Records = Setup.Records + more, OnlyKills = onlyKills },
            Records = Records + more,
            Shrinks = Shrinks + 1,
            Expands = Expands + 1,
            LostAnswers = LostAnswers + 1,
            Crashes = move.Kind == Crash ? Crashes + 1 : Crashes,
        };
    }

    /// <summary>Returns a copy of the simulation with its normal limits on faults and elections.
    /// <see cref="Unlimited"/> had raised these limits to allow the user's <c>move</c>. If the state <c>before</c>
    /// violated an invariant, this method also rechecks all invariants.</summary>
    internal IsrWorld Continuing(IsrWorld before, Move move) => WithEarlierLoss(before, move) with
    {
        Setup = before.Setup with { Records = Setup.Records },
        Shrinks = Math.Min(Shrinks, before.Shrinks),
        Expands = Math.Min(Expands, before.Expands),
        LostAnswers = Math.Min(LostAnswers, before.LostAnswers),
        Breach = Breach ?? (before.Breach is null ? null : JudgeAll()),
    };

    /// <summary>Makes sure that killing a simulated broker doesn't clear the list of records that it lost in an earlier
    /// power failure. The partition's leader may still believe that the broker has these records.</summary>
    private IsrWorld WithEarlierLoss(IsrWorld before, Move move)
    {
        if (move.Kind != Crash || IsPowerLoss(move) || Crashes < before.Crashes) return this;
        var was = before.Broker(move.Owner);
        return With(move.Owner, Broker(move.Owner) with { Lost = was.Lost, LostFrom = was.LostFrom }, "");
    }

    private Breach? JudgeAll()
    {
        var all = History with { FarthestEndTold = -1 };
        return PartitionHistory.Invariants
            .Select(invariant => Judge(invariant, all, [.. Setup.All.Select(b => b.Value)]))
            .FirstOrDefault(breach => breach is not null);
    }

    private IEnumerable<Move> CrashesByHand()
    {
        var toleratesLoss = ToleratesLoss;
        foreach (var broker in _brokers.Select(part => part.Value).Where(broker => broker.IsUp))
        {
            yield return new(Crash, broker.Place, 0, -1);
            if (toleratesLoss) yield return new(Crash, broker.Place, 0, broker.State.MustKeep());
        }
    }

    /// <summary>Returns whether the simulation must block a follower's fetch request to stay within the configured
    /// limit on ISR expansions.</summary>
    private bool IsHeldBack(Move move)
    {
        if (move is not { Kind: Fetch or Arrive, Other: not MayJoin }) return false;
        var follower = Broker(move.Owner);
        return follower.State.Phase == ReplicaPhase.Fetching
            && PreviewFetch(move.Owner, follower.Leader) is { } step && IsOneTooMany(follower.Leader, step);
    }
}
