namespace Reference.Checking.Messaging;

/// <summary>Simulates the nodes of a protocol with their messages, timers and crashes.</summary>
/// <remarks>The passing of time isn't a move. A state stands for every timing of the moves that led to it, and its
/// <see cref="Zone"/> says which event can be next. All states of one simulation share a mutable dictionary, so only
/// one thread may use these states.</remarks>
internal sealed class TimedNetwork<TState, TMessage> : IWorld<TimedNetwork<TState, TMessage>>, INetwork
    where TState : notnull where TMessage : notnull
{
    private readonly TimedProtocol<TState, TMessage> _protocol;
    private readonly Handlers<TState, TMessage> _handlers;
    private readonly Known[] _nodes;
    private readonly List<Pending> _pending;
    private readonly int _crashes;
    private readonly VisitedZones? _visited;
    private Zone _zone;

    /// <summary>Starts a single run, in which the protocol may decide at random.</summary>
    public TimedNetwork(TimedProtocol<TState, TMessage> protocol)
        : this(new Handlers<TState, TMessage>(protocol) { IsForOneRun = true })
    {
    }

    /// <param name="handlers">Those of a timed protocol.</param>
    /// <param name="visited">An empty set if this simulation is for one search, which then skips what it can.</param>
    public TimedNetwork(Handlers<TState, TMessage> handlers, VisitedZones? visited = null)
    {
        (_handlers, _protocol, _visited) = (handlers, (TimedProtocol<TState, TMessage>)handlers.Protocol, visited);
        (Numbers, _nodes, _pending, _zone) = ([], new Known[_protocol.Nodes], [], Zone.Empty);
        for (var node = 1; node <= _nodes.Length; node++) Apply(node, handlers.Take(Handler.Start, node));
        Broken = Judge();
    }

    private TimedNetwork(TimedNetwork<TState, TMessage> before, Move move)
    {
        (_protocol, Numbers, _crashes, _zone) = (before._protocol, before.Numbers, before._crashes, before._zone);
        (_nodes, _pending) = ([.. before._nodes], [.. before._pending]);
        (_handlers, _visited) = (before._handlers, before._visited);
        switch ((TimedMove)move.Kind)
        {
            case TimedMove.Crash:
                _crashes++;
                Crash(move.Owner + 1);
                break;
            case TimedMove.Lose:
                Drop(IndexOf(move));
                break;
            default:
                Happen(IndexOf(move));
                break;
        }
        Broken = Judge();
    }

    /// <summary>The names of <see cref="TimedMove"/>.</summary>
    public static IReadOnlyList<string> Kinds { get; } = ["deliver", "timer", "restart", "!crash", "!lose"];

    public static IReadOnlyList<string> Goals => [];

    public Broken? Broken { get; }

    public ulong Reached => 0;

    /// <summary>Empty, because the time of an event depends on the rest of the run. See <c>TimedStage</c>.</summary>
    public IReadOnlyList<string> Trail => [];

    public IEnumerable<string> Facts =>
        _nodes.Select((state, index) => $"node {index + 1} is {(IsDown(index + 1) ? "down, with " : "")}{state}");

    public IReadOnlyList<Known> Nodes => _nodes;

    /// <summary>The events to come, the oldest first.</summary>
    public IReadOnlyList<Pending> Pending => _pending;

    public double ClockDrift => _protocol.ClockDrift;

    public Dictionary<object, int> Numbers { get; }

    public int InFlight => _pending.Count(pending => pending.Kind == TimedMove.Deliver);

    public IEnumerable<Known> Messages => _pending.Where(p => p.Kind == TimedMove.Deliver).Select(p => p.Message!);

    public void Moves(List<Move> moves)
    {
        for (var index = 0; index < _pending.Count; index++)
        {
            var move = MoveOf(index);
            if (_zone.CanBeNext(index)) moves.Add(move);
            if (CanLose(index)) moves.Add(move with { Kind = (int)TimedMove.Lose });
        }
        for (var node = 1; node <= _nodes.Length; node++)
            if (CanCrash(node)) moves.Add(new((int)TimedMove.Crash, node - 1));
    }

    public TimedNetwork<TState, TMessage>? After(Move move) => IsPossible(move) ? new(this, move) : null;

    /// <summary>Returns the position of the pending event that a move carries out or loses, or -1.</summary>
    public int IndexOf(Move move)
    {
        var kind = move.Kind == (int)TimedMove.Lose ? TimedMove.Deliver : (TimedMove)move.Kind;
        for (int index = 0, older = 0; index < _pending.Count; index++)
            if (IsAt(index, kind, move.Owner + 1, move.Other + 1) && older++ == move.Detail) return index;
        return -1;
    }

    public bool IsDown(int node) => _pending.Exists(p => p.Kind == TimedMove.Restart && p.Node == node);

    public ulong Fingerprint(ulong seed)
    {
        var hash = new Fingerprint(seed);
        hash.Add(_crashes);
        foreach (var state in _nodes) hash.Add(NumberOf(state));
        var order = new int[_pending.Count];
        for (var index = 0; index < order.Length; index++) order[index] = index;
        Array.Sort(order, (a, b) => (_pending[a].Number, a).CompareTo((_pending[b].Number, b)));
        foreach (var index in order)
        {
            hash.Add(_pending[index].Number);
            hash.Add((int)_pending[index].Kind);
            hash.Add(_pending[index].Duration.Ticks);
        }
        var (untimed, bounds) = (hash.Value, _zone.Bounds(order));
        foreach (var bound in bounds) hash.Add(bound);
        return _visited?.Visit(untimed, bounds, hash.Value) ?? hash.Value;
    }

    /// <summary>Names an event by the number of older ones of its kind between the same nodes. Unlike a serial number,
    /// that name stays valid when a whole round is cut out of a run.</summary>
    private Move MoveOf(int index)
    {
        var (pending, older) = (_pending[index], 0);
        for (var other = 0; other < index; other++)
            if (IsAt(other, pending.Kind, pending.Node, pending.From)) older++;
        return new((int)pending.Kind, pending.Node - 1, pending.From - 1, older);
    }

    private bool IsAt(int index, TimedMove kind, int node, int from) =>
        _pending[index].Kind == kind && _pending[index].Node == node && _pending[index].From == from;

    private bool IsPossible(Move move) => (TimedMove)move.Kind switch
    {
        TimedMove.Crash => CanCrash(move.Owner + 1),
        TimedMove.Lose => IndexOf(move) is >= 0 and var index && CanLose(index),
        _ => IndexOf(move) is >= 0 and var index && _zone.CanBeNext(index),
    };

    private bool CanLose(int index) => _protocol.LosesMessages && _pending[index].Kind == TimedMove.Deliver;

    private bool CanCrash(int node) =>
        _crashes < _protocol.MaxCrashes && node >= 1 && node <= _nodes.Length && !IsDown(node);

    private void Happen(int index)
    {
        var (pending, node) = (_pending[index], _pending[index].Node);
        _zone = _zone.After(index);
        _pending.RemoveAt(index);
        if (pending.Kind == TimedMove.Restart) Apply(node, _handlers.Take(Handler.Restart, node, _nodes[node - 1]));
        else if (!IsDown(node))
            Apply(node, _handlers.Take(Handler.Receive, node, _nodes[node - 1], pending.From, pending.Message));
    }

    private void Crash(int node)
    {
        // The crash is an event without a deadline, so any time can pass that the pending events allow.
        _zone = _zone.With(Interval.Any).After(_pending.Count);
        for (var index = _pending.Count - 1; index >= 0; index--)
            if (IsAt(index, TimedMove.Timer, node, node)) Drop(index);
        _nodes[node - 1] = _handlers.Take(Handler.AfterCrash, node, _nodes[node - 1]).State;
        Add(new(TimedMove.Restart, node, node, null, Interval.Any) { Number = -node });
    }

    private void Apply(int node, Outcome step)
    {
        _nodes[node - 1] = step.State;
        List<Pending> timers = [];
        foreach (var effect in step.Effects)
        {
            if (effect.IsForTimer) ReplaceTimer(node, effect, timers);
            else Send(node, effect.To, effect.Message);
        }
        var firstOfStep = _pending.Count;
        foreach (var timer in timers.OrderBy(timer => timer.Duration))
        {
            Add(timer);
            for (var older = 0; older < _pending.Count - 1; older++)
                if (timer.GapAfter(_pending[older], older >= firstOfStep, ClockDrift) is { } gap)
                    _zone = _zone.Where(older, _pending.Count - 1, gap);
        }
    }

    private void Send(int node, int to, Known message)
    {
        if (to < 1 || to > _nodes.Length)
            throw new InvalidOperationException($"node {node} sends {message} to node {to}, which doesn't exist");
        var due = new Interval(0, _protocol.MaxDelay?.Ticks ?? Interval.Forever);
        var number = NumberOf(new Addressed(node, to, message));
        Add(new(TimedMove.Deliver, to, node, message, due) { Number = number });
    }

    private void ReplaceTimer(int node, Effect effect, List<Pending> newTimers)
    {
        var number = NumberOf(new Addressed(node, node, effect.Message));
        if (_pending.FindIndex(IsReplaced) is >= 0 and var running) Drop(running);
        newTimers.RemoveAll(IsReplaced);
        if (effect.Duration is not { } duration) return;

        var due = Interval.Of(duration, ClockDrift);
        newTimers.Add(new(TimedMove.Timer, node, node, effect.Message, due) { Duration = duration, Number = number });

        // A message's own Equals may leave out a field, so that all timers of its type replace each other.
        bool IsReplaced(Pending timer) => timer.Kind == TimedMove.Timer && timer.Node == node
            && (timer.Number == number || timer.Message!.Value.Equals(effect.Message.Value));
    }

    private void Add(Pending pending)
    {
        _zone = _zone.With(pending.Due);
        _pending.Add(pending);
    }

    private void Drop(int index)
    {
        _zone = _zone.Without(index);
        _pending.RemoveAt(index);
    }

    private Broken? Judge() => _handlers.Judge(_nodes) is { } broken
        ? new(broken.Rule, broken.Claim, string.Join("; ", Facts))
        : null;

    private int NumberOf(object value) =>
        Numbers.TryGetValue(value, out var number) ? number : Numbers[value] = Numbers.Count;
}
