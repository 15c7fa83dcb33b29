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

    /// <summary>Returns the latest invariant violation at or before the given step. If there is none yet, returns the
    /// run's first violation. Returns null if the run has no violations.</summary>
    public Moment? FindingAt(int step) =>
        Findings.LastOrDefault(finding => finding.Number <= step) ?? (Findings is [var first, ..] ? first : null);

    public IEnumerable<Move> Moves => Path.Skip(1).Select(step => step.Move);

    /// <summary>Returns a run that branches off from this one after <c>step</c>, with <c>move</c> as the next event. If
    /// the user has made the same choice before, the steps that followed it are restored too.</summary>
    public PlayedRun Choose(int step, Move move)
    {
        if (step < last.Number && Path[step + 1].Move == move) return this;
        var end = Path[step].After(move) ?? throw new ArgumentException("this event can't happen now", nameof(move));
        while (end.Branches is [.., var latest]) end = latest;
        return new(end);
    }

    /// <summary>Returns a copy of this run that postpones the messages between two nodes, in one direction, from the
    /// given step on. Returns null if only faults could happen before these messages arrive.</summary>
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
