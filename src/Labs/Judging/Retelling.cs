using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;

namespace Reference.Labs.Judging;

/// <summary>Tells a bad run to a student. The worlds mark where a core differs from ours, which would give the solution
/// away and blame harmless differences. So the marks show the student's own answers instead.</summary>
internal static class Retelling
{
    private const int RowsOfAMove = 30, AnswersOfAMove = 4;

    public static Counterexample Of<T>(Stage<T> stage, Finding found, Examiner examiner) where T : class, IWorld<T>
    {
        var run = Counterexample.Of(stage, found, "lab");
        run = run with { Nodes = Math.Min(run.Nodes, stage.Nodes + 1) };
        var told = run.Events.Select(Unmarked).OfType<RunEvent>().Select(row => Within(run.Nodes, row))
            .ToLookup(row => row.Move);
        var minutes = examiner.Minutes = [];
        var world = new Guarded<T>(stage.Start());
        List<RunEvent> rows = [.. Cast(world.World).Index().Take(run.Nodes).Where(node => node.Item != "")
            .Select(node => new RunEvent(0, RunEventKind.Note, node.Index + 1, 0, node.Item, []))];
        HashSet<(int Node, string Line)> shown = [];
        AddAnswers(0);
        foreach (var (at, move) in found.Moves.Index())
        {
            world = world.After(move) ?? world;
            rows.AddRange(Shortened([.. told[at + 1]]));
            AddAnswers(at + 1);
        }
        examiner.Minutes = null;
        return run with { Events = [.. rows] };

        void AddAnswers(int move)
        {
            foreach (var answer in minutes.Except(shown).TakeLast(AnswersOfAMove).ToList().Where(shown.Add))
                rows.Add(new(move, RunEventKind.Difference, answer.Node, 0, answer.Line, []));
            minutes.Clear();
        }
    }

    /// <summary>Introduces each column.</summary>
    private static IEnumerable<string> Cast(object start) => start switch
    {
        ZabWorld zab => zab.Servers.Select(s => s.State is null ? "" : $"on its disk: {ZabText.Describe(s.Disk)}"),
        TimedZab timed => timed.Ensemble.Servers.Select(s => s.State!.IsEstablished ? "leads" : "follows"),
        IsrWorld isr => ["leads epoch 0", .. Enumerable.Repeat("follows", isr.Setup.Brokers - 1), "ZooKeeper"],
        _ => [],
    };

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

    /// <summary>A recovery that fails is one move, with hundreds of events.</summary>
    private static List<RunEvent> Shortened(List<RunEvent> rows) => rows.Count <= 2 * RowsOfAMove ? rows :
    [
        .. rows[..RowsOfAMove],
        new(rows[0].Move, RunEventKind.Note, 1, 0, $"… {Words.Count(rows.Count - 2 * RowsOfAMove, "event")} …", []),
        .. rows[^RowsOfAMove..],
    ];
}
