using Reference.Checking;
using Reference.Replication.Transactions;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Transactions;

/// <summary>Shows the simulation to a user, and lets the user choose its events.</summary>
internal sealed partial record ProducerIdWorld : IPlayable<ProducerIdWorld>, IComparableWorld<ProducerIdWorld>
{
    private const int Ensemble = Brokers + 1;

    ulong IComparableWorld<ProducerIdWorld>.StateHash => Fingerprint(0);

    public Picture Draw() => new(
    [
        .. _brokers.Select((broker, at) => new NodePicture($"broker {at + 1}", $"{at + 1}", NodeRole.Follower,
            $"has {Words.Count(broker.Block.End - broker.Block.Next, "id")} left")),
        new("the ensemble", "E", NodeRole.Store, $"has granted {Words.Count(_znode.LastId + 1, "id")}"),
    ], []);

    public string Dump() => string.Join('\n', _brokers.Select((broker, at) => $"broker {at + 1}: {broker}"));

    public IEnumerable<Move> Offer() => this.ListMoves();

    public ProducerIdWorld? Play(Move move) => After(move);

    public Choice Describe(Move move) => CauseOf(move).Choice;

    public IEnumerable<RunEvent> Tell(ProducerIdWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    public Verdict? Explain() => Broken is null ? null : new("A producer gets no id of its own.",
        new($"The ensemble has granted {Words.Count(_znode.LastId + 1, "id")}.", Node: Ensemble),
        new(Broken.Invariant == IdsAreUnique.Rule ? "Yet two producers get the same one."
            : "Yet a broker neither gives out one of its own, nor asks for the next block."));

    public Cause CauseOf(Move move) => Cause.At(move.Owner + 1, $"broker {move.Owner + 1}", move.Kind switch
    {
        Ask => "is asked for an id",
        Serve => _brokers[move.Owner].Request is WriteReservation ? "claims a block" : "reads the last block",
        LoseResponse => move.Detail == 1 ? "misses the response" : "loses its request",
        Restore => "restarts with the whole cluster, from an older backup",
        _ => "restarts",
    }, kind: move.Kind < LoseResponse ? ChoiceKind.Act : ChoiceKind.OtherFault);

    ProducerIdWorld IComparableWorld<ProducerIdWorld>.WithoutBugs() => this with { _allocator = new(BlockSize) };

    ProducerIdWorld? IComparableWorld<ProducerIdWorld>.Force(Move move) => After(move);

    IEnumerable<DiagramRow> IComparableWorld<ProducerIdWorld>.ChangesSince(ProducerIdWorld before) =>
        from id in _given.Except(before._given)
        from at in Enumerable.Range(0, Brokers)
        where _brokers[at] != before._brokers[at]
        select new DiagramRow(at + 1, $"gives out id {id}");
}
