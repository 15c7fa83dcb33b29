using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;

namespace Reference.Labs.Judging;

/// <summary>Tells a bad run to a student. Its marks are the student's own answers, each between its cause and its
/// effects.</summary>
internal static class Retelling
{
    private const int RowsOfAMove = 30;

    public static Counterexample Of<T>(Stage<T> stage, Finding found, Examiner examiner) where T : class, IWorld<T>
    {
        var run = Counterexample.Of(stage, found, "lab");
        var world = (Guarded<T>)null!;
        var answers = examiner.AnswersIn(() => world = new(stage.Start()));
        var isPartition = world.World is IsrWorld;
        var columns = Math.Min(run.Nodes, stage.Nodes + 1);
        var told = (isPartition ? run.Events.Select(Unmarked).OfType<RunEvent>() : run.Events)
            .Select(row => Within(columns, row)).ToLookup(row => row.Move);
        List<RunEvent> rows =
        [
            .. Cast(world.World).Index().Take(columns).Where(node => node.Item != "")
                .Select(node => new RunEvent(0, RunEventKind.Note, node.Index + 1, 0, node.Item, [])),
            .. answers.Select(answer => Mark(0, answer)),
        ];
        foreach (var (at, move) in found.Moves.Index())
        {
            List<RunEvent> step = [.. told[at + 1]];
            answers = examiner.AnswersIn(() => world = world.After(move) ?? world);

            // An ensemble tells the answers itself, unless its step has thrown.
            if (isPartition || world.Broken?.Invariant == Thrown.InvariantId)
                foreach (var ofNode in answers.GroupBy(answer => answer.Node))
                    Insert(step, [.. ofNode.Select(answer => Mark(at + 1, answer))], rows);
            rows.AddRange(Shortened(step, rows));
        }
        return run with
        {
            Nodes = columns,
            Names = [.. Enumerable.Range(1, columns).Select(node =>
                !isPartition ? $"server {node}" : node <= stage.Nodes ? $"broker {node}" : "ZooKeeper")],
            Events = [.. Handshakes.Folded(rows)],
        };
    }

    private static RunEvent Mark(int move, (int Node, string Line) answer) =>
        new(move, RunEventKind.Difference, answer.Node, 0, answer.Line, []);

    /// <summary>Puts one node's answers behind the row that makes this node act.</summary>
    private static void Insert(List<RunEvent> step, List<RunEvent> answers, List<RunEvent> earlier)
    {
        var first = step.FindIndex(row => row.Node == answers[0].Node);

        // The invariants also ask a broker that takes no part in the move.
        if (first < 0) step.AddRange(answers.Where(answer => IsNew(answer, earlier)));
        else step.InsertRange(first == 0 || step[first].From > 0 ? first + 1 : first, answers);
    }

    private static bool IsNew(RunEvent answer, List<RunEvent> earlier) =>
        !earlier.Exists(row => (row.Node, row.Text) == (answer.Node, answer.Text));

    /// <summary>Introduces each column.</summary>
    private static IEnumerable<string> Cast(object start) => start switch
    {
        ZabWorld zab => zab.Servers.Select(s => s.State is null ? "" : $"on its disk: {ZabText.Describe(s.Disk)}"),
        TimedZab timed => timed.Ensemble.Servers.Select(s => s.State!.IsEstablished ? "leads" : "follows"),
        IsrWorld isr => ["leads epoch 0", .. Enumerable.Repeat("follows", isr.Setup.Brokers - 1)],
        _ => [],
    };

    /// <summary>A partition marks where a core differs from ours, which would give the solution away.</summary>
    private static RunEvent? Unmarked(RunEvent row) => row switch
    {
        { Kind: not RunEventKind.Difference } => row,
        { Brief: { } deed } when row.Text == $"{deed}  (bug)" && deed.Split(' ')[0] is not ("doesn't" or "ignores") =>
            row with { Kind = row.From > 0 ? RunEventKind.Message : RunEventKind.Note, Text = deed },
        _ => null,
    };

    /// <summary>A terminal has no room for the clients' column.</summary>
    private static RunEvent Within(int columns, RunEvent row) => Math.Max(row.Node, row.From) <= columns ? row
        : new(row.Move, RunEventKind.Note, Math.Max(1, Math.Min(row.Node, row.From)), 0,
            $"{(row.From > columns ? "from" : "to")} a client: {row.Text}", []);

    /// <summary>A recovery that fails is one move, with hundreds of events. Of its middle, only new answers stay.
    /// </summary>
    private static List<RunEvent> Shortened(List<RunEvent> step, List<RunEvent> earlier)
    {
        if (step.Count <= 2 * RowsOfAMove) return step;
        var (start, middle) = (step[..RowsOfAMove], step[RowsOfAMove..^RowsOfAMove]);
        var answers = middle.Where(row => row.Kind == RunEventKind.Difference).DistinctBy(row => (row.Node, row.Text))
            .Where(answer => IsNew(answer, earlier) && IsNew(answer, start)).ToList();
        var gap = Words.Count(middle.Count, "event") + (answers is [] ? "" : ", with these new answers");
        return [.. start, new(step[0].Move, RunEventKind.Note, 0, 0, gap, []), .. answers, .. step[^RowsOfAMove..]];
    }
}
