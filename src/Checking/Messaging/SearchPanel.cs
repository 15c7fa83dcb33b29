using Reference.Checking.Serving;

namespace Reference.Checking.Messaging;

/// <summary>The part of a protocol's page that says what the search knows of each property.</summary>
internal sealed record SearchPanel(IHandlers Protocol)
{
    public long States { get; init; }

    public (NetworkSearch Search, Exploration Explored)? Result { get; init; }

    public string? Refusal { get; init; }

    public Html Draw()
    {
        var always = Protocol.FirstValue is null ? Protocol.Always : Protocol.Always.Append(Linearizations.Property);
        return $"""
            <section id="search" aria-busy="{(Result is null && Refusal is null ? "true" : "false")}">
            <h2>In all runs</h2>{Summary()}<ul class="properties">{Rows("Always", always)}
            {Protocol.Progress.Select(each => Row(Words.Capital(Waiting.Label(each.Kind)), each.Property))}
            {Rows("Sometimes", Protocol.Sometimes)}</ul></section>
            """;
    }

    private Html Summary() => Result?.Explored switch
    {
        null when Refusal is not null => Html.Of($"""<pre class="note" role="alert">{Refusal}</pre>"""),
        null => Html.Of($"<p>The search has visited {Words.Count(States, "state")} …</p>"),
        { Violation: { Moves: [] } found } => Html.Of($"""<p class="bad">{found.Broken}</p>"""),
        { Violation: { } found } => Html.Of($"""
            <p class="bad">A run of {Words.Count(found.Moves.Length, "step")}
            {(found.Broken.Invariant == Thrown.InvariantId ? "throws" : $"breaks {found.Broken.Invariant}")}.</p>
            <a class="pill main" href="{RunPage.Link(found.Moves, 0)}">Follow the counterexample</a>
            """),
        { Stopped: { } why } => Html.Of($"<p>The search found nothing wrong, but didn't finish: {why}.</p>"),
        var all => Html.Of($"<p>Every property holds, in all {Words.Count(all.States, "state")}.</p>"),
    };

    private IEnumerable<Html> Rows(string when, IEnumerable<Broken> properties) =>
        properties.Select(property => Row(when, property));

    private Html Row(string when, Broken property) =>
        $"<li><span><b>{when}</b> {property.Claim}</span> {Status(property)}</li>";

    private Html Status(Broken property)
    {
        if (Result is not var (search, explored)) return Html.None;
        if (explored.Violation?.Broken is { } broken && broken with { Facts = "" } == property)
            return $"""<b class="bad">broken</b>""";
        if (search.Examples.TryGetValue(property, out var run))
            return $"""<a href="{RunPage.Link(run, run.Length)}">example</a>""";
        return $"""<span class="soft">{(search.Proved.Contains(property) ? "holds" : "undecided")}</span>""";
    }
}
