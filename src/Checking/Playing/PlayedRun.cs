namespace Reference.Checking.Playing;

/// <summary>A simulated run that a user steps through: the sequence of states from the start to the given last
/// state.</summary>
public sealed class PlayedRun(Moment last)
{
    public Moment Last => last;

    /// <summary>All states of the run. The index of a state is the number of its step.</summary>
    public IReadOnlyList<Moment> Path => field ??= last.Path();

    /// <summary>For each invariant that the run breaks, the first state in which this invariant is false.</summary>
    public IReadOnlyList<Moment> Findings =>
        field ??= [.. Path.Where(step => step.Broken is not null).DistinctBy(step => step.Broken!.Invariant)];

    /// <summary>The steps in which an injected bug made a node deviate from the correct protocol.</summary>
    public IReadOnlyList<Moment> DeviatingSteps => field ??= [.. Path.Where(step => step.IgnoresRule)];

    /// <summary>The first step that breaks an invariant, or the last step if the run breaks none.</summary>
    public int DecisiveStep => (Findings is [var first, ..] ? first : last).Number;

    /// <summary>Returns the latest invariant violation at or before the given step. If all violations come after that
    /// step, returns the first of them. Returns null if the run has no violations.</summary>
    public Moment? FindingAt(int step) =>
        Findings.LastOrDefault(finding => finding.Number <= step) ?? (Findings is [var first, ..] ? first : null);

    public IEnumerable<Move> Moves => Path.Skip(1).Select(step => step.Move);

    /// <summary>Lets the user go back to an earlier step and choose the next event, <c>move</c>. Returns the resulting
    /// run. If the user has made the same choice before, the run also contains the events that followed last
    /// time.</summary>
    public PlayedRun Choose(int step, Move move)
    {
        if (step < last.Number && Path[step + 1].Move == move) return this;
        var end = Path[step].After(move) ?? throw new ArgumentException("this event can't happen now", nameof(move));
        while (end.Branches is [.., var latest]) end = latest;
        return new(end);
    }

    /// <summary>Replays this run with one slow connection, and returns the new run. After the given step, the messages
    /// from node <c>from</c> to node <c>to</c> wait while other events happen first. The method adds no new faults to
    /// the run. Returns null if there is no other event that could happen first.</summary>
    public PlayedRun? Delay(int step, int from, int to)
    {
        var (start, end) = (Path[step], Path[step]);
        List<Move> postponed = [];
        foreach (var later in Path.Skip(step + 1))
        {
            if (!Delivers(later.Cause!) && end.After(later.Move) is { } next) end = next;
            else postponed.Add(later.Move);
        }
        if (end == start)
            end = start.After(
                start.Choices.Where(c => !c.Choice.IsFault && !Delivers(c.Choice)).Take(1).Select(c => c.Move));
        return end == start ? null : new(end.After(postponed));

        bool Delivers(Choice choice) => choice.Kind == ChoiceKind.Deliver && (choice.From, choice.Node) == (from, to);
    }
}
