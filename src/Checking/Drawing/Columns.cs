namespace Reference.Checking.Drawing;

/// <summary>The horizontal positions in the drawing of a run, in pixels. Each node has one column, and the nodes are
/// counted from 1.</summary>
internal sealed record Columns(int Count)
{
    /// <summary>The empty space around the drawing.</summary>
    public const int Margin = 20;

    /// <summary>The width of the diagram's left margin, where the step numbers appear.</summary>
    public const int Gutter = 68;

    private const int Gap = 14;

    /// <summary>The distance between the vertical lines of two neighbouring nodes in a sequence diagram.</summary>
    public int Distance => Count > 5 ? 170 : Math.Max(200, 750 / Count);

    public int CardWidth => Distance - Gap;

    public int TotalWidth => LeftOf(Count) + CardWidth + Margin;

    public int LeftOf(int node) => Gutter + (node - 1) * Distance;

    /// <summary>Returns the x coordinate at which the diagram draws a node's circle and vertical line.</summary>
    public int LineOf(int node) => LeftOf(node) + 14;
}
