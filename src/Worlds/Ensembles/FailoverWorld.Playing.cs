using Reference.Checking;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Shows a failover to a user, and lets the user choose its events.</summary>
internal sealed partial record FailoverWorld : IPlayable<FailoverWorld>
{
    public Picture Draw()
    {
        var picture = Ensemble.Draw();
        return picture with
        {
            Nodes = [.. picture.Nodes.Select((node, i) =>
                UnseenAt(i) == Failure.None ? node : node with { Status = TextOf(UnseenAt(i)) })],
        };

        Failure UnseenAt(int i) => Clocks.FaultsOf(i) & (Failure.Freeze | Failure.CutOff | Failure.HungDisk);
    }

    public IEnumerable<Move> Offer() => this.ListMoves();

    public FailoverWorld? Play(Move move) => After(move);

    public Choice Describe(Move move) => move.Kind < Failover.Tick
        ? Ensemble.Describe(move)
        : new(move.Kind == Failover.Strike ? ChoiceKind.OtherFault : ChoiceKind.Act, move.Owner + 1,
            $"Server {move.Owner + 1} {TextOf(move)}{LossesOf(move)}");

    public IEnumerable<RunEvent> Tell(FailoverWorld before, Move move, int number)
    {
        if (move.Kind < Failover.Tick) return Ensemble.Tell(before.Ensemble, move, number);
        var kind = move.Kind == Failover.Strike ? RunEventKind.Fault : RunEventKind.Note;
        var cause = new RunEvent(number, kind, move.Owner + 1, 0, TextOf(move) + LossesOf(move), []);
        if (move.Kind == Failover.Begin) return [cause with { Brief = TextOf(move) }];
        return Ensemble.Tell(before.Ensemble, move, number).Select(e => e with { Brief = null })
            .Prepend(cause with { Brief = TextOf(move) });
    }

    public Verdict? Explain() => Ensemble.Explain() ?? (Broken is null ? null : new("The failover doesn't end.",
        new("A server reaches a healthy majority.",
            $"So they must commit a write within {Words.Count(Rules.Deadline, "tick")} of the last fault or repair."),
        new($"Yet {Broken.Facts}.")));

    public string Dump() => Ensemble.Dump();

    private static string TextOf(Move move) => move.Kind == Failover.Tick ? "and the others wait for a tick"
        : move.Kind == Failover.Mend ? "and the others are free of faults"
        : move.Kind == Failover.Stall ? "has an overdue write"
        : move.Kind == Failover.Begin ? "leads epoch 1"
        : move.Kind == Failover.Close ? $"and server {move.Other + 1} close their silent link"
        : move.Kind == Failover.Fate ? $"{FateOf(move.Detail)} server {move.Other + 1}"
        : TextOf((Failure)move.Other);

    private static string FateOf(int fate) => fate switch
    {
        Failover.DropsUpwards => "can't send to",
        Failover.DropsDownwards => "hears nothing from",
        Failover.DropsBoth => "is cut off from",
        _ => "still reaches",
    };

    private static string TextOf(Failure fault) => fault switch
    {
        Failure.Crash => "crashes",
        Failure.Restart => "restarts",
        Failure.Freeze => "is frozen",
        Failure.CutOff => "is cut off",
        Failure.HungDisk => "has a hung disk",
        Failure.CutLink => "is the only one that reaches both others",
        Failure.PartialNetwork => "and the others lose some links",
        _ => "and the others have slow disks",
    };

    private string LossesOf(Move move)
    {
        if (move.Kind != Failover.Strike || (Failure)move.Other is not (Failure.Crash or Failure.Restart)) return "";
        var reached = Enumerable.Range(1, 2).Where(next => (move.Detail & next) != 0)
            .Select(next => $"{(move.Owner + next) % Rules.Servers + 1}").Order(StringComparer.Ordinal);
        return $", keeps {Words.Count(move.Detail >> 2, "unfinished write")}, and its last messages reach "
            + (reached.Any() ? string.Join(" and ", reached) : "nobody");
    }
}
