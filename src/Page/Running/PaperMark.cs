using System.Net;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Rendering;
using Reference.Worlds.Playground;
using Reference.Worlds.Running;

namespace Reference.Page.Running;

/// <summary>Draws an arrow, a note or a stretch on the <see cref="Paper"/>.</summary>
/// <remarks>The paper is rendered several times a second, so a mark is rendered again only when it changes.</remarks>
public sealed class PaperMark : IComponent
{
    /// <summary>The part of its way after which a lost message ends in a cross.</summary>
    public const double LostAt = 0.6;

    private RenderHandle _handle;

    [Parameter] public Mark Mark { get; set; } = null!;

    [Parameter] public long Origin { get; set; }

    /// <summary>The time up to which a stretch without an end is drawn.</summary>
    [Parameter] public long Horizon { get; set; }

    public void Attach(RenderHandle renderHandle) => _handle = renderHandle;

    public Task SetParametersAsync(ParameterView parameters)
    {
        var drawn = (Mark, Origin, Horizon);
        foreach (var parameter in parameters)
        {
            if (parameter.Value is Mark mark) Mark = mark;
            else if (parameter.Name == nameof(Origin)) Origin = (long)parameter.Value;
            else Horizon = (long)parameter.Value;
        }
        if (!ReferenceEquals(drawn.Mark, Mark) || (drawn.Origin, drawn.Horizon) != (Origin, Horizon))
            _handle.Render(Draw);
        return Task.CompletedTask;
    }

    private void Draw(RenderTreeBuilder builder) => builder.AddMarkupContent(0, Mark switch
    {
        { From: > 0 } => Arrow(),
        { Kind: MarkKind.Down or MarkKind.CutOff } => Stretch(),
        _ => $"<div class='spot {Mark.Kind}' style='--a:{Mark.Node - 1};--t:{Mark.AtMs - Origin}'>{Label()}</div>",
    });

    private string Arrow()
    {
        var (isLeft, end) = (Mark.Node < Mark.From, Mark.IsLost ? 100 * LostAt : 100);
        var line = isLeft ? $"x1='100%' x2='{100 - end}%'" : $"x2='{end}%'";
        return $"<div class='way {Mark.Kind}{(isLeft ? " back" : "")}{(Mark.IsLost ? " lost" : "")}' "
            + $"style='--a:{Math.Min(Mark.From, Mark.Node) - 1};--w:{Math.Abs(Mark.From - Mark.Node)};"
            + $"--t:{Mark.AtMs - Origin};--h:{Mark.EndMs - Mark.AtMs}' data-sent='{Mark.From} {Mark.AtMs}'>"
            + $"<svg><line {line} y2='{end}%'/></svg>{Label(MessageNames.Explain(Mark.Text))}</div>";
    }

    private string Stretch()
    {
        var start = Math.Max(Mark.AtMs, Origin - Recording.PastMs);
        var length = (Mark.EndMs == Mark.Open ? Horizon : Mark.EndMs) - start;
        return $"<div class='stretch {Mark.Kind}' style='--a:{Mark.Node - 1};--t:{start - Origin};--h:{length}'></div>";
    }

    private string Label(string? tip = null) =>
        $"<span{(tip is null ? "" : $" data-tip=\"{WebUtility.HtmlEncode(tip)}\"")}>"
        + $"{WebUtility.HtmlEncode(Mark.Text)}</span>";
}
