using Reference.Checking;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Transactions;

/// <summary>Describes each event in a sentence, and lets a user choose the next one.</summary>
internal sealed partial record TransactionWorld : IPlayable<TransactionWorld>, IComparableWorld<TransactionWorld>
{
    // A token has four bits for the coordinator epoch.
    private const int LastCoordinatorEpoch = 15;

    ulong IComparableWorld<TransactionWorld>.StateHash => Fingerprint(0);

    public IEnumerable<Move> Offer() => Unlimited().ListMoves();

    public TransactionWorld? Play(Move move) => Unlimited().After(move) is not { } after ? null : after with
    {
        _setup = _setup,
        _faults = this.ListMoves().Contains(move) ? Spent(move.Kind) : _faults,
    };

    public Choice Describe(Move move) => CauseOf(move).Choice;

    public Verdict? Explain() => Breach?.Verdict;

    public IEnumerable<RunEvent> Tell(TransactionWorld before, Move move, int number)
    {
        var narrating = before with { _rows = [] };
        return StepComparison.Describe(narrating, move, narrating.Play(move)!, number);
    }

    TransactionWorld IComparableWorld<TransactionWorld>.WithoutBugs() =>
        this with { _cores = TransactionCores.Of(Rules.Correct, _setup) };

    TransactionWorld? IComparableWorld<TransactionWorld>.Force(Move move) => Play(move);

    IEnumerable<DiagramRow> IComparableWorld<TransactionWorld>.ChangesSince(TransactionWorld before) =>
    [
        .. _rows ?? [],
        .. _inFlight.Except(before._inFlight).Where(m => !m.IsLate)
            .Select(m => new DiagramRow(SenderOf(m), $"sends “{Describe(m)}”", IsMinor: true)).Distinct(),
    ];

    public Cause CauseOf(Move move) => move.Kind switch
    {
        Send => Arrival(Deciding(move.Owner, move.Detail).Request(move.Owner, _setup)),
        Deliver => Arrival(InFlight(move)),
        Commit => AtCoordinator($"logs {Describe(move.Other, _logs[move.Other].Latest)}"),
        Retry => AtCoordinator("tries again"),
        Copy => AtPartition(move, "replicates its next entry"),
        TimeOutAtRest => AtCoordinator("finds a timed-out transaction"),
        TimeOut => AtCoordinator("finds a timed-out transaction", ChoiceKind.OtherFault),
        FailOver => Cause.At(CoordinatorNode, "the coordinator", "is replaced", SurvivorsOf(move),
            ChoiceKind.OtherFault),
        Delay => Delayed(Deciding(move.Owner, move.Detail).Request(move.Owner, _setup),
            _clients[move.Owner].Stage == ClientStage.Writing && move.Detail == Aborts ? "gives up" : "will repeat it"),
        DelayMarker => Delayed(InFlight(move), "will repeat it"),
        FailWrite => Cause.At(CoordinatorNode, "the coordinator", $"sees its write{OfProducer(move.Other)} fail",
            move.Detail == 1 ? ", although the log has the record" : "", ChoiceKind.OtherFault),
        EndHolding => AtCoordinator("stops holding a request", ChoiceKind.OtherFault),
        FailLeader => AtPartition(move,
            move.Detail == 0 ? "gets a new leader" : $"gets a leader that lacks {move.Detail} of its entries", true),
        Restart => Cause.At(move.Owner + 1, NameOfClient(move.Owner), "starts", ", while the old one goes on",
            ChoiceKind.OtherFault),
        ExpireIds => AtCoordinator("forgets unused ids", ChoiceKind.OtherFault),
        ExpireProducers => AtPartition(move, "looks for idle producers", true),
        Clean => AtPartition(move,
            $"removes {Describe(move.Other, _partitions[move.Other].Log[move.Detail])}, "
            + $"its entry {move.Detail + 1}, by compaction", true),
        Rebalance => AtPartition(move, "gives its input to producer 2", true),
        _ => AtPartition(move, $"gets offset {PlainOffset} outside a transaction", true),
    };

    /// <summary>Allows one more of each fault that can be repeated, for any producer.</summary>
    private TransactionWorld Unlimited() => this with
    {
        _setup = _setup with { IsPlayed = true },
        _faults = _faults with
        {
            Failovers = _coordinator.Epoch < LastCoordinatorEpoch ? 1 : 0,
            LateMessages = Math.Max(_faults.LateMessages, _inFlight.Any(m => m.IsLate) ? 0 : 1),
            Timeouts = 1,
            Stalls = 1,
            LeaderFailovers = 1,
        },
    };

    private Cause Arrival(Message m) =>
        Cause.Of(ArrowOf(m) with { Text = m.IsLate ? $"{Describe(m)} (late)" : Describe(m) },
            $"{Words.Capital(NameOfNode(ReceiverOf(m)))} receives “{Describe(m)}” from {NameOfNode(SenderOf(m))}"
            + (m.IsLate ? ", late" : "")
            + (m.Kind == MessageKind.Marker && m.CoordinatorEpoch < _coordinator.Epoch ? " that was replaced" : ""));

    private Cause Delayed(Message m, string reaction) => Cause.At(SenderOf(m), NameOfNode(SenderOf(m)),
        $"times out on “{Describe(m)}”",
        $", which is still on its way to {NameOfNode(ReceiverOf(m))}, and {reaction}", ChoiceKind.OtherFault);

    private string SurvivorsOf(Move move)
    {
        var (kept, text) = (move.Detail, "");
        foreach (var (id, log) in _logs.Index())
        {
            (kept, var writes) = Math.DivRem(kept, log.Uncommitted.Length + 1);
            if (writes == log.Uncommitted.Length) continue;
            text += $", and without {Words.Count(log.Uncommitted.Length - writes, "write")} the log says "
                + Describe(id, log.Keeping(writes).Committed);
        }
        return text;
    }

    private Cause AtCoordinator(string does, ChoiceKind kind = ChoiceKind.Act) =>
        Cause.At(CoordinatorNode, "the coordinator", does, kind: kind);

    private Cause AtPartition(Move move, string does, bool isFault = false) =>
        Cause.At(move.Owner + 1, NameOfNode(move.Owner + 1), does,
            kind: isFault ? ChoiceKind.OtherFault : ChoiceKind.Act);
}
