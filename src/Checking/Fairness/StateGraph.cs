namespace Reference.Checking.Fairness;

/// <summary>A step from one explored state to another.</summary>
internal sealed record Edge(Move Move, Vertex To);

/// <summary>Represents one state in the graph of explored states. A vertex stores the state's transitions, but not the
/// state's data.</summary>
/// <param name="number">The position of this state in the order in which the search has found the states.</param>
internal sealed class Vertex(int number)
{
    public int Number => number;

    /// <summary>The index of this state in the model's list of initial states. The value is meaningful only if this is
    /// an initial state.</summary>
    public int Initial { get; init; }

    /// <summary>Records how the search first reached this state: from which state, and by which event. Null for an
    /// initial state.</summary>
    public (Vertex From, Move Move)? Origin { get; init; }

    /// <summary>The transitions that leave this state, except for those that inject a fault.</summary>
    public List<Edge> Edges { get; } = [];

    /// <summary>Whether the desired result, such as the election of a leader, is missing in this state.</summary>
    public bool IsWaiting { get; set; }

    public bool Allows(Move move) => Edges.Exists(edge => edge.Move == move);

    /// <summary>Returns a shortest run that leads to this state.</summary>
    public (int Initial, IEnumerable<Move> Moves) PathFromStart()
    {
        var (moves, at) = (new Stack<Move>(), this);
        for (; at.Origin is var (from, move); at = from) moves.Push(move);
        return (at.Initial, moves);
    }
}

/// <summary>Wraps a model, and records the graph of its states and transitions during a search. This class isn't
/// thread-safe.</summary>
internal sealed class StateGraph<TState>(IModel<TState> model, Func<TState, bool> hasArrived)
    : Successors<TState>, IModel<StateGraph<TState>.Visit>
{
    private readonly Dictionary<ulong, Vertex> _vertices = [];
    private Vertex _from = null!;
    private Successors<Visit> _explorer = null!;
    private bool _isLimited;

    internal sealed record Visit(TState State, ulong Fingerprint);

    /// <summary>The states whose events are all known. A state is missing if a limit, such as a maximum number of
    /// crashes, forbade one of its events, because that event might have brought the desired result.</summary>
    public List<Vertex> Expanded { get; } = [];

    public IReadOnlyList<string> Kinds => model.Kinds;

    public IReadOnlyList<string> Goals => model.Goals;

    public IReadOnlyList<string> Limits => model.Limits;

    public IEnumerable<Visit> Initial => model.Initial.Select((state, index) => Enter(state, null, index));

    public ulong Fingerprint(in Visit visit) => visit.Fingerprint;

    public Broken? Judge(in Visit visit) => model.Judge(visit.State);

    public void Expand(in Visit visit, Successors<Visit> to)
    {
        (_from, _explorer, _isLimited) = (_vertices[visit.Fingerprint], to, false);
        model.Expand(visit.State, this);
        if (_isLimited) return;
        _from.IsWaiting = !hasArrived(visit.State);
        Expanded.Add(_from);
    }

    public override void Add(Move move, in TState next, Broken? broken = null, ulong reached = 0)
    {
        var visit = Enter(next, (_from, move));
        if (Kinds[move.Kind][0] != '!') _from.Edges.Add(new(move, _vertices[visit.Fingerprint]));
        _explorer.Add(move, visit, broken, reached);
    }

    public override void Pass(Move move, in TState next, ulong reached = 0) => throw new NotSupportedException(
        "a check of progress needs all events of each state, so the model must not have intermediate states");

    public override void Limited(int limit)
    {
        _isLimited = true;
        _explorer.Limited(limit);
    }

    private Visit Enter(TState state, (Vertex, Move)? origin, int initial = 0)
    {
        var hash = model.Fingerprint(state);
        if (!_vertices.ContainsKey(hash)) _vertices[hash] = new(_vertices.Count) { Origin = origin, Initial = initial };
        return new(state, hash);
    }
}
