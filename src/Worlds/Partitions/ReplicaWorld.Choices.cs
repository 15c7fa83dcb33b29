using Reference.Checking;

namespace Reference.Worlds.Partitions;

/// <summary>Lets a user choose the simulation's next event, even an event that exceeds a configured limit such as the
/// number of faults.</summary>
public sealed partial record ReplicaWorld : IPlayable<ReplicaWorld>, IComparableWorld<ReplicaWorld>
{
    private static readonly ImmutableArray<int> OfferedOrder =
    [
        Order, Deliver, Store, StoreAnswer, Connect, Restart, Register, FlushDone, Produce, Consume, Elect, Unreachable,
        Expire, Fire, BatchArrival, Kill, PowerLoss, Lag, Break, Renew,
    ];

    /// <inheritdoc/>
    public IEnumerable<Move> Offer() =>
        WithRaisedLimits(Produce).ListMoves().Union(ManualMoves()).OrderBy(move => OfferedOrder.IndexOf(move.Kind));

    /// <inheritdoc/>
    public ReplicaWorld? Play(Move move) => Offer().Contains(move) ? Comparable.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Comparable.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(ReplicaWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => Breach?.Verdict;

    internal IComparableWorld<ReplicaWorld> Comparable => this;

    ulong IComparableWorld<ReplicaWorld>.StateHash => Fingerprint(0);

    ReplicaWorld IComparableWorld<ReplicaWorld>.WithoutBugs() =>
        this with { Setup = Setup with { Replicas = ReplicaSetup.WithoutBugs(Setup.Replicas) } };

    ReplicaWorld? IComparableWorld<ReplicaWorld>.Force(Move move)
    {
        if ((WithRaisedLimits(move.Kind) with { Breach = null }).After(move) is not { } after) return null;
        return (Breach is null ? after : after.CheckInvariants(this)) with
        {
            Kills = Math.Min(Kills, after.Kills),
            Expiries = Math.Min(Expiries, after.Expiries),
            Elections = Math.Min(Elections, after.Elections),
            Breaks = Math.Min(Breaks, after.Breaks),
        };
    }

    /// <summary>A simulated run allows only a limited number of writes, crashes and other events. Returns a copy of the
    /// simulation with higher limits, so that one more event of the given kind can happen.</summary>
    private ReplicaWorld WithRaisedLimits(int kind)
    {
        var extra = kind == Produce && Records == 0 && Setup.Records < PartitionText.MaxRecords ? 1 : 0;
        return this with
        {
            Setup = Setup with { Records = Setup.Records + extra },
            Records = Records + extra,
            Kills = Math.Max(1, Kills),
            Expiries = Math.Max(1, Expiries),
            Elections = Math.Max(1, Elections),
            Breaks = Math.Max(1, Breaks),
            PowerLosses = Math.Max(kind == PowerLoss ? 1 : 0, PowerLosses),
        };
    }

    private IEnumerable<Move> ManualMoves()
    {
        var toleratesLoss =
            PowerLosses == 0 && Brokers.All(broker => broker.KeptTail) && Observed().IsFullyReplicated();
        foreach (var (i, broker) in Brokers.Index().Where(broker => broker.Item.IsUp))
        {
            if (broker.State.Lead is not null) yield return new(Consume, i);
            if (toleratesLoss) yield return new(PowerLoss, i, 0, broker.State.MinRecordsKept());
        }
    }
}
