using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Shows the simulation to a user, and lets the user choose its events.</summary>
public sealed partial record LoadWorld : IPlayable<LoadWorld>, IComparableWorld<LoadWorld>
{
    private const int Leader = 1, Follower = 2, Producer = 3, RecordsShown = 5;

    /// <inheritdoc/>
    public Picture Draw() => new(
    [
        new("the leader", "1", NodeRole.Leader, "leads epoch 0")
        {
            Memory = DrawLog(_leader.Log.End),
            IsInIsr = true,
        },
        new("the follower", "2", NodeRole.Follower, $"fetched at time {_fetchedAt}")
        {
            Memory = DrawLog(_followerEnd),
            IsInIsr = !IsOutOfIsr,
        },
        new("the producer", "P", NodeRole.Client, "sends records"),
    ], [])
    {
        Caption = $"The time is {_now}. The leader last counted the follower as caught up at time {CaughtUpAt}. "
            + $"A follower may lag for {LagTicks} ticks.",
    };

    /// <inheritdoc/>
    public string Dump() => $"leader: {_leader}";

    /// <inheritdoc/>
    public IEnumerable<Move> Offer() => WithRaisedLimits(Tick).ListMoves();

    /// <inheritdoc/>
    public LoadWorld? Play(Move move) => Offer().Contains(move) ? Comparable.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Comparable.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(LoadWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => Breach?.Verdict;

    internal IComparableWorld<LoadWorld> Comparable => this;

    ulong IComparableWorld<LoadWorld>.StateHash => Fingerprint(0);

    LoadWorld IComparableWorld<LoadWorld>.WithoutBugs() => this with { _rules = new Replica(_rules.Me, LagTicks) };

    LoadWorld? IComparableWorld<LoadWorld>.Force(Move move) => WithRaisedLimits(move.Kind).After(move);

    Cause IComparableWorld<LoadWorld>.CauseOf(Move move) => move.Kind switch
    {
        Tick => new Cause(new(ChoiceKind.Act, Leader, $"The clock advances to time {_now + 1}"),
            new DiagramRow(Leader, "checks for lag")).AsRoutine(),
        Produce => Cause.Of(new(Producer, Leader, $"write record {_leader.Log.End}"),
            $"The producer sends record {_leader.Log.End}", ChoiceKind.Act).AsRoutine(),
        _ => Cause.Of(new(Follower, Leader, $"FETCH from offset {_followerEnd}"),
            "The follower fetches all new records", ChoiceKind.Act),
    };

    IEnumerable<DiagramRow> IComparableWorld<LoadWorld>.ChangesSince(LoadWorld before)
    {
        if (CaughtUpAt != before.CaughtUpAt) yield return new(Leader, "counts 2 as caught up");
        if (IsOutOfIsr && !before.IsOutOfIsr) yield return new(Leader, "removes 2 from the ISR");
    }

    private bool IsOutOfIsr => _leader.Lead?.Change is { } change && !change.Isr.Contains(new(Follower));

    private long CaughtUpAt => _leader.Lead?.Followers is [var follower] ? follower.CaughtUpMs : 0;

    private LoadWorld WithRaisedLimits(int kind) =>
        kind == Tick && _ticksLeft == 0 ? this with { _ticksLeft = 1 } : this;

    private ImmutableArray<Block> DrawLog(long end)
    {
        var start = (int)Math.Max(0, _leader.Log.End - RecordsShown);
        var offsets = Enumerable.Range(0, (int)end).Skip(start);
        return PartitionDiagram.DrawLog(offsets.Select(offset => $"{offset}"), _leader.HighWatermark, start);
    }

    private Verdict WrongOffsets(ReplicaState leader) => new("The leader's log end or high watermark is wrong.",
        new($"The log must end at offset {_model.Produced}, with high watermark {_model.Confirmed}.",
            "The log end counts the produced records, and the high watermark counts those that the follower confirmed.",
            Follower),
        new($"Yet the log ends at offset {leader.Log.End}, with high watermark {leader.HighWatermark}.", "", Leader));

    private Verdict HealthyFollowerRemoved() => new("A healthy follower is removed from the ISR.",
        new("The follower keeps up with the leader.",
            $"At time {_fetchedAt}, it fetched every record that the leader had.", Follower),
        new($"Yet the leader removes it from the ISR at time {_now}.",
            $"The leader believes that the follower has lagged since time {CaughtUpAt}.", Leader));
}
