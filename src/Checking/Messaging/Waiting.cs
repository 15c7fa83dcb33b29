using Reference.Checking.Fairness;

namespace Reference.Checking.Messaging;

/// <summary>The runs of a protocol, in which each state also says whether the run waits for one progress property. For
/// <c>Eventually</c>, a run ends at the first state that meets the property.</summary>
/// <remarks>Fairness follows one event through a cycle. So this model names events by their content, where a simulation
/// counts them, and it uses no reduction: under symmetry, a cycle could serve another node's event.</remarks>
internal sealed class Waiting(NetworkState start, int property, ulong seed = 0, Action<NetworkState>? visit = null)
    : IModel<NetworkState>
{
    private readonly ProgressKind _kind = start.Handlers.Progress[property].Kind;

    public IReadOnlyList<string> Kinds => NetworkState.Kinds;

    public IEnumerable<NetworkState> Initial => [start];

    /// <summary>The words before a property's claim.</summary>
    public static string Label(ProgressKind kind) => kind switch
    {
        ProgressKind.Eventually => "eventually",
        ProgressKind.LeadsTo => "each time",
        _ => "eventually always",
    };

    public ulong Fingerprint(in NetworkState state) => state.Fingerprint(seed) + (state.Awaits(property) ? 0ul : 1);

    public void Expand(in NetworkState state, Successors<NetworkState> to)
    {
        visit?.Invoke(state);
        foreach (var (name, _, next) in StepsFrom(state)) to.Add(name, next, next.Broken);
    }

    /// <summary>Searches for a fair run that waits for ever, or for <c>EventuallyAlways</c> again and again.
    /// </summary>
    public Exploration Explore(Bounds bounds)
    {
        var (rule, claim, _) = start.Handlers.Progress[property].Property;
        var goal = new ProgressProperty<NetworkState>(rule, claim, state => !state.Awaits(property));
        var explored = FairCycles.Search(this, goal, goal.Holds, bounds, _kind == ProgressKind.EventuallyAlways);
        return explored with { Violation = explored.Violation is { } run ? run with { Moves = MovesOf(run) } : null };
    }

    /// <summary>Returns how many of its last steps a run can repeat fairly and for ever, and so break the property.
    /// That is 0 at a dead end. Returns null if the run isn't stuck.</summary>
    public int? CycleOf(List<NetworkState> states, ImmutableArray<Move> moves)
    {
        if (!states[^1].Awaits(property)) return null;
        var (due, end) = (DueIn(states[^1]).ToHashSet(), Fingerprint(states[^1]));
        if (due.Count == 0) return 0;
        for (var at = moves.Length - 1; at >= 0 && !NetworkState.IsFault(moves[at]) && MayRecur(states[at]); at--)
        {
            if (due.Count > 0) due.IntersectWith(DueIn(states[at]));
            due.ExceptWith(NamesOf(states[at], moves[at], states[at + 1]));
            if (due.Count == 0 && Fingerprint(states[at]) == end) return moves.Length - at;
        }
        return null;
    }

    /// <summary>Whether a cycle through this state can break the property.</summary>
    private bool MayRecur(NetworkState state) => _kind == ProgressKind.EventuallyAlways || state.Awaits(property);

    private IEnumerable<Move> DueIn(NetworkState state) =>
        StepsFrom(state).Select(step => step.Name).Where(name => !NetworkState.IsFault(name));

    private IEnumerable<(Move Name, Move Move, NetworkState Next)> StepsFrom(NetworkState state)
    {
        if ((_kind == ProgressKind.Eventually && !state.Awaits(property)) || state.Broken is not null) yield break;
        foreach (var move in state.Moves())
        {
            var next = state.Try(move)!;
            foreach (var name in NamesOf(state, move, next)) yield return (name, move, next);
        }
    }

    /// <summary>A step also stands for each timer that it stops or sets anew, because no fairness makes that one fire.
    /// </summary>
    private static IEnumerable<Move> NamesOf(NetworkState state, Move move, NetworkState next)
    {
        var subject = state.SubjectOf(move);
        yield return move with { Detail = subject?.Number ?? 0 };
        if (NetworkState.IsFault(move)) yield break;
        foreach (var timer in state.Pending)
            if (timer.Kind == NetworkMove.Timer && timer != subject && !next.Pending.Contains(timer))
                yield return new((int)timer.Kind, timer.Node - 1, timer.From - 1, timer.Number);
    }

    /// <summary>Several moves can have one name, so this follows them all, and returns a run that fails.</summary>
    private ImmutableArray<Move> MovesOf(Violation named)
    {
        List<(List<NetworkState> States, ImmutableArray<Move> Moves)> runs = [([start], [])];
        var entry = named.Moves.Length - named.CycleLength;
        foreach (var name in named.Moves)
        {
            var longer = runs.SelectMany(run => StepsFrom(run.States[^1]).Where(step => step.Name == name)
                .Select(step => (States: run.States.Append(step.Next).ToList(), Moves: run.Moves.Add(step.Move))));
            runs = [.. longer.DistinctBy(run => (Summary(run.States), run.States.Skip(entry).All(MayRecur)))];
        }
        return runs.MaxBy(run =>
        {
            var (first, last, broken) = Summary(run.States);
            return (broken == named.Broken.Invariant || CycleOf(run.States, run.Moves) is not null, first == last);
        }).Moves;

        (ulong Entry, ulong End, string? Broken) Summary(List<NetworkState> states) => (
            entry < states.Count ? Fingerprint(states[entry]) : 0, Fingerprint(states[^1]),
            states[^1].Broken?.Invariant);
    }
}
