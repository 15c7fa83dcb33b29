using Reference.Checking.Serving;

namespace Reference.Checking.Messaging;

/// <summary>Draws the nodes of a user's protocol after one step, and the whole run below them, for play.css.</summary>
internal sealed class RunDrawing(NetworkRun run, int now)
{
    /// <summary>A part of a node's state. <c>Old</c> is null if the state had no such part before the step.</summary>
    public sealed record Field(string Name, string? Old, string Now, bool IsChanged);

    private IEnumerable<int> Nodes => Enumerable.Range(1, run.End.Nodes.Count);

    public IEnumerable<Field> FieldsOf(int node)
    {
        var before = run.States[Math.Max(0, now - 1)].Nodes[node - 1].Read();
        var after = run.States[now].Nodes[node - 1].Read();
        if (before.Title != after.Title) yield return new("", before.Title, after.Title, IsChanged: true);
        foreach (var (name, value) in after.Parts)
        {
            var old = before.Parts.FirstOrDefault(part => part.Name == name).Value;
            yield return new(name, old is null ? null : TextOf(old), TextOf(value), old?.Hash != value.Hash);
        }

        static string TextOf(object value) => $"{value}" is [_, ..] text ? text : "“”";
    }

    public Html Cards() => $"""<div class="cards">{Nodes.Select(Card)}</div>""";

    public Html Steps() => $"""
        <ol class="run many" aria-label="The steps of the run">{Enumerable.Range(0, run.States.Count).Select(Step)}</ol>
        """;

    private Html Card(int node)
    {
        var (state, isDown) = (run.States[now].Nodes[node - 1], run.States[now].IsDown(node));
        var fields = FieldsOf(node).Select(field => Html.Of($"""
            <li class="{(field.IsChanged ? "changed" : "")}"><small>{field.Name}</small> <span>{field.Now}</span></li>
            """));
        return $"""
            <div class="card {(isDown ? "Down" : "")}" data-thing="{node}"><span class="who"><b>{node}</b>
            <span><small>node {node}</small> {(isDown ? "is down" : state.Read().Title)}</span></span>
            <ul class="fields">{fields}</ul></div>
            """;
    }

    private Html Step(int step)
    {
        var (before, after) = (run.States[Math.Max(0, step - 1)], run.States[step]);
        var lines = Nodes.Select(node =>
            Html.Of($"""<i data-before="{Look(before, node)}" data-after="{Look(after, node)}"></i>"""));
        var mark = step != run.Moves.Length - run.CycleLength || run.Broken is null ? null
            : run.CycleLength > 0 ? "from here on, the same steps repeat for ever"
            : $"breaks {run.Broken.Invariant}";
        return $"""
            <li class="step" data-step="{step}" data-when="{(step < now ? "past" : step == now ? "now" : "later")}">
            <span class="lifelines">{lines}</span><span class="number">{step}</span>{run.EventsOf(step).Select(Row)}
            {Html.If(mark is not null, $"""<span class="row RuleIgnored"><span>{mark}</span></span>""")}</li>
            """;

        static string Look(NetworkState state, int node) => state.IsDown(node) ? "gap" : "thin";
    }

    private Html Row(RunEvent e)
    {
        var shape = e.From > e.Node ? "arrow left" : e.From > 0 ? "arrow right"
            : e.Node > 1 && e.Node == run.End.Nodes.Count ? "dot last" : "dot";
        var (left, span) = e.From == 0 ? (e.Node, 0) : (Math.Min(e.Node, e.From), Math.Abs(e.Node - e.From));
        return $"""
            <span class="row {e.Kind} {shape}" style="--at:{left - 1};--span:{span}"><span>{e.Text}</span></span>
            """;
    }
}
