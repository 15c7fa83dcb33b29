namespace Reference.Checking.Messaging;

/// <summary>Simulates the nodes of a protocol with their messages, timers and crashes.</summary>
/// <remarks>The passing of time isn't a move. A state stands for every timing of the moves that led to it, and its
/// <see cref="Zone"/> says which event can be next. The pending events are in the order of their age.</remarks>
internal sealed class TimedNetwork<TState, TMessage> : NetworkState, IWorld<TimedNetwork<TState, TMessage>>
    where TState : notnull where TMessage : notnull
{
    private readonly TimedProtocol<TState, TMessage> _protocol;
    private readonly int _crashes;
    private readonly VisitedZones? _visited;
    private Zone _zone;

    /// <summary>Starts a single run, in which the protocol may decide at random.</summary>
    public TimedNetwork(TimedProtocol<TState, TMessage> protocol)
        : this(new Handlers<TState, TMessage>(protocol) { IsForOneRun = true })
    {
    }

    public TimedNetwork(Handlers<TState, TMessage> handlers, bool isReduced = false) : base(handlers, isReduced)
    {
        _protocol = (TimedProtocol<TState, TMessage>)handlers.Protocol;
        (_visited, _zone) = (isReduced ? new() : null, Zone.Empty);
        for (var node = 1; node <= Nodes.Count; node++) Apply(node, Take(Handler.Start, node));
        Judge();
    }

    private TimedNetwork(TimedNetwork<TState, TMessage> before, Move move) : base(before, move)
    {
        (_protocol, _crashes, _zone, _visited) = (before._protocol, before._crashes, before._zone, before._visited);
        switch ((NetworkMove)move.Kind)
        {
            case NetworkMove.Crash:
                _crashes++;
                Crash(move.Owner + 1);
                break;
            case NetworkMove.Lose:
                Drop(IndexOf(move));
                break;
            default:
                Happen(IndexOf(move), leavesCopy: move.Kind == (int)NetworkMove.Repeat);
                break;
        }
        Judge(before);
    }

    public override bool HasTime => true;

    public override double ClockDrift => _protocol.ClockDrift;

    public override void Moves(List<Move> moves)
    {
        for (var index = 0; index < Pending.Count; index++)
        {
            var move = MoveOf(index);
            if (_zone.CanBeNext(index)) moves.Add(move);
            if (CanLose(index)) moves.Add(move with { Kind = (int)NetworkMove.Lose });
            if (CanRepeat(index)) moves.Add(move with { Kind = (int)NetworkMove.Repeat });
        }
        for (var node = 1; node <= Nodes.Count; node++)
            if (CanCrash(node)) moves.Add(new((int)NetworkMove.Crash, node - 1));
    }

    public override TimedNetwork<TState, TMessage>? After(Move move) => IsPossible(move) ? new(this, move) : null;

    public override int IndexOf(Move move)
    {
        var kind = (NetworkMove)move.Kind;
        if (kind is NetworkMove.Lose or NetworkMove.Repeat) kind = NetworkMove.Deliver;
        for (int index = 0, older = 0; index < Pending.Count; index++)
            if (IsAt(index, kind, move.Owner + 1, move.Other + 1) && older++ == move.Detail) return index;
        return -1;
    }

    public override ulong Fingerprint(ulong seed)
    {
        var (least, renaming) = LeastHash(seed);
        var hash = new Fingerprint(least);
        hash.Add(_crashes);
        int[] order = [.. Enumerable.Range(0, Pending.Count).OrderBy(index => Pending[index].HashUnder(renaming))];
        var (untimed, bounds) = (hash.Value, _zone.Bounds(order));
        foreach (var bound in bounds) hash.Add(bound);
        return _visited?.Visit(untimed, bounds, hash.Value) ?? hash.Value;
    }

    /// <summary>Names an event by the number of older ones of its kind between the same nodes. Unlike a serial number,
    /// that name stays valid when a whole round is cut out of a run.</summary>
    private Move MoveOf(int index)
    {
        var (pending, older) = (Pending[index], 0);
        for (var other = 0; other < index; other++)
            if (IsAt(other, pending.Kind, pending.Node, pending.From)) older++;
        return new((int)pending.Kind, pending.Node - 1, pending.From - 1, older);
    }

    private bool IsAt(int index, NetworkMove kind, int node, int from) =>
        Pending[index].Kind == kind && Pending[index].Node == node && Pending[index].From == from;

    private bool IsPossible(Move move) => (NetworkMove)move.Kind switch
    {
        NetworkMove.Crash => CanCrash(move.Owner + 1),
        NetworkMove.Lose => IndexOf(move) is >= 0 and var index && CanLose(index),
        NetworkMove.Repeat => IndexOf(move) is >= 0 and var index && CanRepeat(index),
        _ => IndexOf(move) is >= 0 and var index && _zone.CanBeNext(index),
    };

    private bool CanLose(int index) => _protocol.LosesMessages && Pending[index].Kind == NetworkMove.Deliver;

    private bool CanRepeat(int index) => _protocol.RepeatsMessages && _zone.CanBeNext(index)
        && Pending[index] is { Kind: NetworkMove.Deliver, IsCopy: false } message && message.From != message.Node;

    private bool CanCrash(int node) =>
        _crashes < _protocol.MaxCrashes && node >= 1 && node <= Nodes.Count && !IsDown(node);

    private void Happen(int index, bool leavesCopy)
    {
        var (pending, node) = (Pending[index], Pending[index].Node);
        _zone = _zone.After(index);
        Pending.RemoveAt(index);
        if (leavesCopy) Send(pending.From, node, pending.Message!, isCopy: true);
        if (pending.Kind == NetworkMove.Restart) Apply(node, Take(Handler.Restart, node));
        else if (!IsDown(node)) Apply(node, Take(Handler.Receive, node, pending.From, pending.Message));
    }

    private void Crash(int node)
    {
        // The crash is an event without a deadline, so any time can pass that the pending events allow.
        _zone = _zone.With(Interval.Any).After(Pending.Count);
        for (var index = Pending.Count - 1; index >= 0; index--)
            if (IsAt(index, NetworkMove.Timer, node, node)) Drop(index);
        Take(Handler.AfterCrash, node);
        Add(new(NetworkMove.Restart, node, node, null, Interval.Any) { Number = -node });
    }

    private void Apply(int node, Effect[] effects)
    {
        List<Pending> timers = [];
        foreach (var effect in effects)
        {
            if (effect.Kind == EffectKind.Timer) ReplaceTimer(node, effect, timers);
            else if (effect.Kind == EffectKind.Message) Send(node, effect.To, effect.Message);
        }
        var firstOfStep = Pending.Count;
        foreach (var timer in timers.OrderBy(timer => timer.Duration))
        {
            Add(timer);
            for (var older = 0; older < Pending.Count - 1; older++)
                if (timer.GapAfter(Pending[older], older >= firstOfStep, ClockDrift) is { } gap)
                    _zone = _zone.Where(older, Pending.Count - 1, gap);
        }
    }

    private void Send(int node, int to, Known message, bool isCopy = false)
    {
        var due = new Interval(0, _protocol.MaxDelay?.Ticks ?? Interval.Forever);
        var number = NumberOf(new Addressed(node, to, message));
        Add(new(NetworkMove.Deliver, to, node, message, due) { Number = number, IsCopy = isCopy });
    }

    private void ReplaceTimer(int node, Effect effect, List<Pending> newTimers)
    {
        var number = NumberOf(new Addressed(node, node, effect.Message));
        if (Pending.FindIndex(IsReplaced) is >= 0 and var running) Drop(running);
        newTimers.RemoveAll(IsReplaced);
        if (effect.Duration is not { } duration) return;

        var due = Interval.Of(duration, ClockDrift);
        newTimers.Add(new(NetworkMove.Timer, node, node, effect.Message, due) { Duration = duration, Number = number });

        // A message's own Equals may leave out a field, so that all timers of its type replace each other.
        bool IsReplaced(Pending timer) => timer.Kind == NetworkMove.Timer && timer.Node == node
            && (timer.Number == number || timer.Message!.Value.Equals(effect.Message.Value));
    }

    private void Add(Pending pending)
    {
        _zone = _zone.With(pending.Due);
        Pending.Add(pending);
    }

    private void Drop(int index)
    {
        _zone = _zone.Without(index);
        Pending.RemoveAt(index);
    }
}
