namespace Reference.Checking.Playing;

public enum RowKind
{
    /// <summary>An event at a single node, drawn as a dot on the node's vertical line.</summary>
    Note,

    /// <summary>A delivered message, drawn as an arrow between two nodes.</summary>
    Message,

    /// <summary>A lost message, drawn as an arrow that ends in a cross.</summary>
    LostMessage,

    /// <summary>A fault at a node, drawn as a gap in the node's vertical line.</summary>
    Fault,

    /// <summary>A highlighted row in the diagram. It shows that a node has ignored a protocol rule because of an
    /// injected bug.</summary>
    RuleIgnored,
}

/// <summary>One row in the drawing of a run. Time goes down, and each node has a vertical line.</summary>
/// <param name="Kind">How the row looks.</param>
/// <param name="Node">The node where the event happened, counted from 1.</param>
/// <param name="From">The node at which the row's arrow begins, or 0 if the row has no arrow.</param>
/// <param name="Text">The label of the row.</param>
public sealed record RunRow(RowKind Kind, int Node, int From, string Text)
{
    /// <summary>Converts one step of a simulated run into one or more rows of a sequence diagram.</summary>
    public static IReadOnlyList<RunRow> Of(Moment step)
    {
        List<RunRow> rows = [.. step.Events.Where(e => e.Brief is not null).Select(Of)];
        if (rows.Count == 0 && step.Cause is { } cause)
            rows.Add(new(cause.IsFault ? RowKind.Fault : RowKind.Note, Math.Max(1, cause.Node), 0, cause.Text));
        return rows;
    }

    /// <summary>Divides the steps of a run into groups for drawing. Consecutive unimportant steps form one group, and
    /// every other step is a group of its own.</summary>
    public static IEnumerable<Moment[]> Fold(Moment last)
    {
        var path = last.Path();
        for (int from = 1, to; from < path.Length; from = to)
        {
            to = from + 1;
            while (to < path.Length && IsRoutine(path[from]) && IsRoutine(path[to])) to++;
            yield return path[from..to];
        }
    }

    /// <summary>Returns a short label for several consecutive steps of a simulated run. The label says what changed
    /// during these steps.</summary>
    public static string Summary(Moment[] group)
    {
        var (before, after) = (group[0].Before!.Picture.Nodes, group[^1].Picture.Nodes);
        var changed = after.Where((node, i) => node.Status != before[i].Status).MinBy(node => node.Role);
        return changed is null ? Words.Count(group.Length, "routine step") : $"{changed.Name} {changed.Status}";
    }

    private static bool IsRoutine(Moment step) =>
        step.Cause!.IsRoutine && !step.IgnoresRule
        && (step.Broken is null || step.Broken.Invariant == step.Before!.Broken?.Invariant);

    private static RunRow Of(RunEvent e)
    {
        var from = e.From == e.Node ? 0 : e.From;
        var kind = e.Kind switch
        {
            RunEventKind.Difference => RowKind.RuleIgnored,
            RunEventKind.Fault => from > 0 ? RowKind.LostMessage : RowKind.Fault,
            _ => from > 0 ? RowKind.Message : RowKind.Note,
        };
        return new(kind, e.Node, from, e.Brief!);
    }
}
