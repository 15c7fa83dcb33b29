using Reference.Checking.Drawing;
using Reference.Checking.Playing;

namespace Reference.Systematic.Spec;

/// <summary>A generated page of the specification that shows one run, as a drawing and as a list of steps.</summary>
/// <param name="Name">The name of the page's file and of the drawing's file, without an extension.</param>
/// <param name="Title">The heading of the page.</param>
/// <param name="Introduction">The Markdown text above the drawing.</param>
/// <param name="Last">The last state of the run.</param>
public sealed record RunPage(string Name, string Title, string Introduction, Moment Last)
{
    /// <summary>The drawing of the run as SVG text. If the run breaks an invariant, the drawing collapses unimportant
    /// steps.</summary>
    public string Drawing => RunSvg.Of(Last, folds: Last.Broken is not null);

    public string Markdown => $"""
        # {Title}

        {SpecPages.Notice}
        {Introduction}

        ![{Last.Verdict?.Headline ?? Title}]({Name}.svg)

        In the drawing, time goes down. A server's line is hollow while some of the server's data isn't on disk yet.

        ## The steps

        {string.Join('\n', Last.Path()[1..].Select(ItemOf))}
        {Ending}
        """;

    private string Ending => Last is not { Broken: { } broken, Verdict: { } verdict } ? "" : $"""

        ## The broken invariant

        The invariant {broken.Invariant} says: {broken.Claim}.

        1. {verdict.First}
        2. {verdict.Second}

        """;

    private static string ItemOf(Moment step)
    {
        var rules = string.Join(", ", step.Events.Where(e => !e.Rules.IsDefault).SelectMany(e => e.Rules).Distinct());
        var wrong = RunRow.Of(step).FirstOrDefault(row => row.Kind == RowKind.RuleIgnored);
        return $"{step.Number}. {step.Sentence}{(wrong is null ? "" : $" **Against the rule: \"{wrong.Text}\".**")}"
            + (rules is "" ? "" : $" ({rules})");
    }
}
