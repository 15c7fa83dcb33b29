using Reference.Checking.Playing;
using Reference.Checking.Serving;

namespace Reference.Checking.Messaging;

/// <summary>Shows one step of a run of a user's protocol, in the layout of our own page. Every control is a link.
/// </summary>
internal sealed class RunPage(NetworkRun run, int step)
{
    private readonly RunDrawing _drawing = new(run, step);

    /// <summary>Whether the address has more steps than were possible.</summary>
    public bool IsCutShort { get; init; }

    private NetworkState Now => run.States[step];

    private int Last => run.Moves.Length;

    private string Culprit => Last == 0 ? "The first state" : Words.Capital(run.NameOf(run.Moves[^1].Owner + 1));

    private string Sentence =>
        step == 0 ? "The nodes start" : Words.Capital(NetworkRun.Sentence(run.States[step - 1], run.Moves[step - 1]));

    public static string Link(IEnumerable<Move> moves, int step) =>
        MoveText.Write(moves) is [_, ..] text ? $"/?run={text}&step={step}" : "/";

    public Html Draw(Html search) => $"""
        <main class="play"><div class="side">
        <section>{Html.If(IsCutShort, $"""
            <p class="note" role="status">Step {Last + 1} of this address isn't possible, so the run ends before it.</p>
            """)}{Verdict()}</section>
        {(Last == 0 ? search : Changes())}{Choices()}{Html.If(Last > 0, search)}</div>
        <section class="stage" style="--n:{Now.Nodes.Count}" tabindex="0" aria-label="The nodes and the run">
        {_drawing.Cards()}{_drawing.Steps()}</section></main>
        <footer class="bar"><div class="controls">
        {Control("Home", "To the start", 0, "M3 3h2v14H3zM17 3v14L7 10z")}
        {Control("ArrowLeft", "Back one step", step - 1, "M14 3v14L4 10z")}
        {Control("ArrowRight", "Forward one step", step + 1, "M6 3v14l10-7z")}
        {Control("End", "To the end", Last, "M15 3h2v14h-2zM3 3v14l10-7z")}
        <p><b>Step {step} of {Last}</b> <span>{Sentence}.</span></p></div></footer>
        """;

    private Html Verdict()
    {
        if (run.Broken is not { } broken)
            return Last > 0 ? Html.Of($"<h1>Nothing goes wrong in this run.</h1>") : Html.Of($"""
                <h1>Step through your protocol.</h1>
                <p class="soft">Choose what happens next, or follow a run that the search has found.</p>
                """);

        var headline = run.End.Exception is not null ? "A step throws an exception."
            : run.End.Broken is null ? $"This run gets stuck, and breaks “{broken.Claim}”."
            : broken.Claim == Linearizations.Property.Claim ? $"{Culprit} gets an impossible result."
            : $"{Culprit} breaks “{broken.Claim}”.";

        // The cards show the nodes' states already.
        var facts = run.Facts.Except(run.End.NodeFacts)
            .Select((fact, at) => Html.Of($"""<li data-fact="{at + 1}"><p>{Words.Capital(fact)}</p></li>"""));
        return $"""
            <p class="kick bad">{(step < Last ? "Breaks" : "Broken")} in step {Last} · {broken.Invariant}</p>
            <h1>{headline}</h1><ol class="facts {(step < Last ? "coming" : "")}">{facts}</ol>
            """;
    }

    private Html Changes()
    {
        if (step == 0) return Html.None;
        var node = run.Moves[step - 1].Owner + 1;
        List<Html> changes =
        [
            .. run.PartsOf(step, node).Where(field => field.IsChanged).Select(field => Html.Of($"""
                <li>{field.Name} {Html.If(field.Old is not null, $"<del>{field.Old}</del> →")}
                <ins>{field.Now}</ins></li>
                """)),
            .. run.CausedBy(step).Where(sent => sent is { Kind: NetworkMove.Deliver, IsCopy: false })
                .GroupBy(sent => sent.Message, sent => sent.Node)
                .Select(sent => Html.Of($"<li>sends {sent.Key} to {Words.List(sent.Order().Select(run.NameOf))}</li>")),
            .. run.ResultsOf(step).Select(note => Html.Of($"<li>{note.Text}</li>")),
        ];
        return $"""
            <section class="changes"><h2>What step {step} changed at {run.NameOf(node)}</h2>
            <ul>{changes.DefaultIfEmpty(Html.Of($"<li>nothing</li>"))}</ul></section>
            """;
    }

    private Html Choices()
    {
        if (Now.Broken is not null) return Html.None;
        var events = Now.Moves().GroupBy(move => Now.SubjectOf(move) ?? (object)move).ToList();
        return $"""
            <section><h2>{(events is [] ? "Nothing more can happen." : "What happens next?")}</h2>
            {events.Select((moves, at) => Html.Of($"""
                <div class="event"><a class="choice {(IsNext(moves.First()) ? "taken" : "")}" data-key="{at + 1}"
                href="{LinkAfter(moves.First())}"><kbd>{(at < 9 ? at + 1 : "·")}</kbd>
                <span>{Words.Capital(NetworkRun.Sentence(Now, moves.First()))}</span></a>
                {moves.Skip(1).Select(Fault)}</div>
                """))}</section>
            """;
    }

    private Html Fault(Move move) => $"""
        <a class="more {(IsNext(move) ? "taken" : "")}" title="{NetworkRun.Sentence(Now, move)}"
        href="{LinkAfter(move)}">{NetworkState.Kinds[move.Kind][1..]}</a>
        """;

    private bool IsNext(Move move) => step < Last && run.Moves[step] == move;

    private string LinkAfter(Move move) => Link(IsNext(move) ? run.Moves : run.Moves[..step].Add(move), step + 1);

    private Html Control(string key, string label, int to, string icon) => $"""
        <a data-key="{key}" aria-label="{label}" class="{(Math.Clamp(to, 0, Last) == step ? "idle" : "")}"
        href="{Link(run.Moves, Math.Clamp(to, 0, Last))}"><svg viewBox="0 0 20 20"><path d="{icon}"/></svg></a>
        """;
}
