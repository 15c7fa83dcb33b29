using Reference.Checking;

namespace Reference.Worlds.Ensembles;

/// <summary>How important it is to show an event in the diagram of a simulated run.</summary>
internal enum Importance
{
    /// <summary>Pictures never show the event.</summary>
    None,
    Low,
    Medium,
    High,

    /// <summary>The highest importance: the diagram of a simulated run always shows the event. An example is an event
    /// in which a server violates a protocol rule.</summary>
    Essential,
}

/// <summary>A simulation event, ranked by importance. Diagrams have limited room, so they label only the most important
/// events of each step.</summary>
internal sealed record RankedEvent(RunEvent Event, Importance Importance)
{
    private const int RowsPerStep = 3;

    public static RankedEvent Of(RunEventKind kind, int node, string text, string? brief = null,
        Importance importance = Importance.None, int from = 0) =>
        new(new(0, kind, node, from, text, []) { Brief = brief }, brief is null ? Importance.None : importance);

    /// <summary>Prepares the events of one simulation step for a diagram. All events get the given step number, but
    /// only the most important ones keep their labels.</summary>
    public static IEnumerable<RunEvent> Numbered(IReadOnlyList<RankedEvent> events, int number)
    {
        var shown = Enumerable.Range(0, events.Count)
            .Where(at => events[at].Importance != Importance.None)
            .OrderByDescending(at => (int)events[at].Importance)
            .Where((at, place) => place < RowsPerStep || events[at].Importance == Importance.Essential)
            .ToList();
        return events.Select((e, at) =>
            e.Event with { Move = number, Brief = shown.Contains(at) ? e.Event.Brief : null });
    }

    /// <summary>Returns a copy of the list that keeps only the first event of the kind <c>Difference</c>, and all
    /// events of other kinds. A <c>Difference</c> marks a step in which faulty code behaved differently from correct
    /// code. A lab's answers have that kind too, but no importance, and they all stay.</summary>
    public static List<RankedEvent> WithOneDifference(List<RankedEvent> events)
    {
        var first = events.FindIndex(IsDeviation);
        return [.. events.Where((e, at) => at == first || !IsDeviation(e))];

        static bool IsDeviation(RankedEvent e) => e is { Event.Kind: RunEventKind.Difference, Importance: > 0 };
    }
}
