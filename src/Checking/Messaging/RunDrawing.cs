using Reference.Checking.Serving;

namespace Reference.Checking.Messaging;

/// <summary>Draws the nodes of a user's protocol after one step, and the whole run below them, for play.css.</summary>
internal sealed class RunDrawing(NetworkRun run, int now)
{
    private IEnumerable<int> Nodes => Enumerable.Range(1, run.End.Nodes.Count);

    public Html Cards() => $"""<div class="cards">{Nodes.Select(Card)}</div>""";

    public Html Steps() => $"""
        <ol class="run many" aria-label="The steps of the run">{Enumerable.Range(0, run.States.Count).Select(Step)}</ol>
        """;

    private Html Card(int node)
    {
        var (title, isDown) = (run.States[now].Nodes[node - 1].Read().Title, run.States[now].IsDown(node));
        if (run.NameOf(node).Split(' ').Contains(title, StringComparer.OrdinalIgnoreCase)) title = "";
        var fields = run.PartsOf(now, node).Select(field => Html.Of($"""
            <li class="{(field.IsChanged ? "changed" : "")}"><small>{field.Name}</small> <span>{field.Now}</span></li>
            """));
        return $"""
            <div class="card {(isDown ? "Down" : "")}" data-thing="{node}"><span class="who"><b>{node}</b>
            <span><small>{run.NameOf(node)}</small> {(isDown ? "is down" : title)}</span></span>
            <ul class="fields">{fields}</ul></div>
            """;
    }

    private Html Step(int step)
    {
        var (before, after) = (run.States[Math.Max(0, step - 1)], run.States[step]);
        var lines = Nodes.Select(node =>
            Html.Of($"""<i data-before="{Look(before, node)}" data-after="{Look(after, node)}"></i>"""));
        var isStuck = run is { Broken: not null, End.Broken: null } && step == run.Moves.Length - run.CycleLength;
        var end = run.CycleLength > 0 ? "from here on, the same steps repeat for ever" : "dead end";
        return $"""
            <li class="step" data-step="{step}" data-when="{(step < now ? "past" : step == now ? "now" : "later")}">
            <span class="lifelines">{lines}</span><span class="number">{step}</span>{run.RowsOf(step).Select(Row)}
            {Html.If(isStuck, $"""<span class="row RuleIgnored across"><span>{end}</span></span>""")}</li>
            """;

        static string Look(NetworkState state, int node) => state.IsDown(node) ? "gap" : "thin";
    }

    private Html Row(RunEvent e)
    {
        var shape = e.From > e.Node ? "arrow left" : e.From > 0 ? "arrow right"
            : e.Node > 1 && e.Node == run.End.Nodes.Count ? "dot last" : "dot";
        var (left, span) = e.From == 0 ? (e.Node, 0) : (Math.Min(e.Node, e.From), Math.Abs(e.Node - e.From));
        var kind = e.Kind == RunEventKind.Difference ? "RuleIgnored" : $"{e.Kind}";
        return $"""
            <span class="row {kind} {shape}" style="--at:{left - 1};--span:{span}"><span>{e.Text}</span></span>
            """;
    }
}
