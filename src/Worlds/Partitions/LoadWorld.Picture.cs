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
        new("the follower", "2", NodeRole.Follower, $"fetched at time {_fetched}")
        {
            Memory = DrawLog(_has),
            IsInIsr = !IsExpelled,
        },
        new("the producer", "P", NodeRole.Client, "sends records"),
    ], [])
    {
        Caption = $"The time is {_now}. The leader last counted the follower as caught up at time {CaughtUp}. "
            + $"A follower may lag for {LagTicks} ticks.",
    };

    /// <inheritdoc/>
    public string Dump() => $"leader: {_leader}";

    /// <inheritdoc/>
    public IEnumerable<Move> Offer() => Unlimited(Tick).Listed();

    /// <inheritdoc/>
    public LoadWorld? Play(Move move) => Offer().Contains(move) ? Compared.Force(move) : null;

    /// <inheritdoc/>
    public Choice Describe(Move move) => Compared.CauseOf(move).Choice;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(LoadWorld before, Move move, int number) =>
        StepComparison.Tell(before, move, this, number);

    /// <inheritdoc/>
    public Verdict? Explain() => Breach?.Verdict;

    internal IComparableWorld<LoadWorld> Compared => this;

    ulong IComparableWorld<LoadWorld>.Outcome => Fingerprint(0);

    LoadWorld IComparableWorld<LoadWorld>.Corrected() => this with { _rules = new Replica(_rules.Me, LagTicks) };

    LoadWorld? IComparableWorld<LoadWorld>.Force(Move move) => Unlimited(move.Kind).After(move);

    Cause IComparableWorld<LoadWorld>.CauseOf(Move move) => move.Kind switch
    {
        Tick => new Cause(new(ChoiceKind.Act, Leader, $"The clock advances to time {_now + 1}"),
            new Happening(Leader, "checks for lag")).Routine(),
        Produce => Cause.Of(new(Producer, Leader, $"write record {_leader.Log.End}"),
            $"The producer sends record {_leader.Log.End}", ChoiceKind.Act).Routine(),
        _ => Cause.Of(new(Follower, Leader, $"FETCH from offset {_has}"), "The follower fetches all new records",
            ChoiceKind.Act),
    };

    IEnumerable<Happening> IComparableWorld<LoadWorld>.ChangesSince(LoadWorld before)
    {
        if (CaughtUp != before.CaughtUp) yield return new(Leader, "counts 2 as caught up");
        if (IsExpelled && !before.IsExpelled) yield return new(Leader, "removes 2 from the ISR");
    }

    private bool IsExpelled => _leader.Lead?.Change is { } change && !change.Isr.Contains(new(Follower));

    private long CaughtUp => _leader.Lead?.Followers is [var follower] ? follower.CaughtUpMs : 0;

    private LoadWorld Unlimited(int kind) => kind == Tick && _ticks == 0 ? this with { _ticks = 1 } : this;

    private ImmutableArray<Block> DrawLog(long end)
    {
        var start = (int)Math.Max(0, _leader.Log.End - RecordsShown);
        var offsets = Enumerable.Range(0, (int)end).Skip(start);
        return PartitionCast.DrawLog(offsets.Select(offset => $"{offset}"), _leader.HighWatermark, start);
    }

    private Verdict WrongOffsets(ReplicaState leader) => new("The leader's log end or high watermark is wrong.",
        new($"The log must end at offset {_model.Produced}, with high watermark {_model.Confirmed}.",
            "The log end counts the produced records, and the high watermark counts those that the follower confirmed.",
            Follower),
        new($"Yet the log ends at offset {leader.Log.End}, with high watermark {leader.HighWatermark}.", "", Leader));

    private Verdict Expulsion() => new("A healthy follower is removed from the ISR.",
        new("The follower keeps up with the leader.",
            $"At time {_fetched}, it fetched every record that the leader had.", Follower),
        new($"Yet the leader removes it from the ISR at time {_now}.",
            $"The leader believes that the follower has lagged since time {CaughtUp}.", Leader));
}
