using Reference.Checking;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Compacting;

/// <summary>Shows the simulation to a user, and lets the user choose its events.</summary>
internal sealed partial record CompactionWorld : IPlayable<CompactionWorld>, IComparableWorld<CompactionWorld>
{
    ulong IComparableWorld<CompactionWorld>.StateHash => Fingerprint(0);

    public Picture Draw() => new(
    [
        .. _brokers.Select((broker, at) => new NodePicture($"broker {at + 1}", $"{at + 1}",
            at == _leader ? NodeRole.Leader : NodeRole.Follower,
            $"{(InSync.Contains(at) ? "in sync" : "out of sync")}, with {OffsetsOf(broker.Log.Entries)}")),
    ], []);

    public string Dump() => string.Join('\n', _brokers.Select((broker, at) =>
        $"broker {at + 1}: {broker.State}, {broker.Horizon}: {string.Join("; ", broker.Log.Entries)}"));

    public IEnumerable<Move> Offer() => this.ListMoves();

    public CompactionWorld? Play(Move move) => After(move);

    public Choice Describe(Move move) => CauseOf(move).Choice;

    public IEnumerable<RunEvent> Tell(CompactionWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    public Verdict? Explain() => _objection?.Verdict ?? (Fault is not var (_, at, what) ? null
        : new("The replicas tell different stories.",
            new($"The leader has committed {Words.Count(_written, "offset")}.", Node: _leader + 1),
            new($"Yet {what}, and may lead.", Node: at + 1)));

    public Cause CauseOf(Move move) => Cause.At(move.Owner + 1, $"broker {move.Owner + 1}", move.Kind switch
    {
        Write => $"replicates {_setup.Writes[_written]}",
        Fetch => "fetches",
        Compact => move.Detail == 1 ? "compacts, after delete.retention.ms" : "compacts",
        Leave => "falls out of the ISR",
        Elect => "becomes the leader",
        _ => "restarts",
    }, kind: move.Kind < Leave ? ChoiceKind.Act : ChoiceKind.OtherFault);

    CompactionWorld IComparableWorld<CompactionWorld>.WithoutBugs() =>
        this with { _cores = CoresOf(_setup, Rules.Correct) };

    CompactionWorld? IComparableWorld<CompactionWorld>.Force(Move move) => After(move);

    IEnumerable<DiagramRow> IComparableWorld<CompactionWorld>.ChangesSince(CompactionWorld before)
    {
        foreach (var (at, broker) in _brokers.Index())
        {
            var (was, now) = (before._brokers[at].Log.Entries, broker.Log.Entries);
            foreach (var gone in was.Except(now)) yield return new(at + 1, $"removes {gone.Offset}: {gone}");
            foreach (var added in now.Except(was)) yield return new(at + 1, $"appends {added.Offset}: {added}");
        }
        if (before._isAbsent && !_isAbsent) yield return new(Absentee + 1, "joins the ISR");
    }

    private static string OffsetsOf(ImmutableArray<Written> entries) =>
        entries.IsEmpty ? "no record" : $"offsets {string.Join(' ', entries.Select(entry => entry.Offset))}";
}
