using Reference.Checking;

namespace Reference.Worlds.Ensembles;

/// <summary>Says how much an event helps a user to understand a step.</summary>
internal enum Importance
{
    /// <summary>Pictures never show the event.</summary>
    None,
    Low,
    Medium,
    High,

    /// <summary>An event that diagrams always show: the first event of a simulation step, or a violation of a protocol
    /// rule.</summary>
    Essential,
}

/// <summary>An event with its importance. A picture has room only for the most important events of a step.</summary>
internal sealed record RankedEvent(RunEvent Event, Importance Importance)
{
    private const int RowsOfAStep = 3;

    public static RankedEvent Of(RunEventKind kind, int node, string text, string? brief = null,
        Importance importance = Importance.None, int from = 0) =>
        new(new(0, kind, node, from, text, []) { Brief = brief }, brief is null ? Importance.None : importance);

    /// <summary>Sets the given step number on each event, and removes the diagram label from all but the most important
    /// events.</summary>
    public static IEnumerable<RunEvent> Numbered(IReadOnlyList<RankedEvent> events, int number)
    {
        var shown = Enumerable.Range(0, events.Count).Where(at => events[at].Importance != Importance.None)
            .OrderByDescending(at => (int)events[at].Importance)
            .Where((at, place) => place < RowsOfAStep || events[at].Importance == Importance.Essential).ToList();
        return events.Select((e, at) =>
            e.Event with { Move = number, Brief = shown.Contains(at) ? e.Event.Brief : null });
    }

    /// <summary>Returns a copy of the list that keeps only the first report of a violated protocol rule (an event of
    /// kind <c>Difference</c>). All other kinds of events are kept.</summary>
    public static List<RankedEvent> WithOneDifference(List<RankedEvent> events)
    {
        var first = events.FindIndex(e => e.Event.Kind == RunEventKind.Difference);
        return [.. events.Where((e, at) => at == first || e.Event.Kind != RunEventKind.Difference)];
    }
}
