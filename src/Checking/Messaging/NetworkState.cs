namespace Reference.Checking.Messaging;

/// <summary>One state of a protocol's simulation: its nodes, the events to come, and what the properties say of it.
/// A subclass decides which event can be next.</summary>
/// <remarks>All states of one simulation share mutable tables, so only one thread may use them.</remarks>
internal abstract class NetworkState
{
    private readonly Symmetry? _symmetry;
    private readonly ImmutableStack<Move> _path = [];
    private readonly Known[] _nodes;
    private Linearizations? _history;

    /// <summary>A bit for each progress property. It is no part of the fingerprint, since no invariant sees it.
    /// </summary>
    private ulong _awaited;

    /// <param name="isReduced">Whether the simulation is for one search, which skips what no invariant can see.</param>
    protected NetworkState(IHandlers handlers, bool isReduced)
    {
        (Handlers, Numbers, _nodes, Pending) = (handlers, [], new Known[handlers.Nodes], []);
        _symmetry = isReduced && handlers.SymmetricNodes.Count > 0 ? new(handlers) : null;
        _history = handlers.FirstValue is { } value ? new(handlers, value) : null;
        foreach (var (at, (kind, _)) in handlers.Progress.Index())
            _awaited |= kind == ProgressKind.Eventually ? 1ul << at : 0;
    }

    protected NetworkState(NetworkState before, Move move)
    {
        (Handlers, Numbers, _symmetry, _history) = (before.Handlers, before.Numbers, before._symmetry, before._history);
        (_nodes, Pending, _path) = ([.. before._nodes], [.. before.Pending], before._path.Push(move));
        _awaited = before._awaited;
    }

    /// <summary>The names of <see cref="NetworkMove"/>.</summary>
    public static IReadOnlyList<string> Kinds { get; } = ["deliver", "timer", "restart", "!crash", "!lose", "!repeat"];

    public static IReadOnlyList<string> Goals => [];

    public IHandlers Handlers { get; }

    /// <summary>Numbers each node's state and each <see cref="Addressed"/> message, in the order in which the
    /// simulation has first seen them.</summary>
    public Dictionary<object, int> Numbers { get; }

    public IReadOnlyList<Known> Nodes => _nodes;

    public List<Pending> Pending { get; }

    /// <summary>The operations that the last step began or ended.</summary>
    public ImmutableArray<(int Node, Effect Effect, Known Operation)> Operations { get; private set; } = [];

    public Judgement Judgement { get; private set; }

    public Broken? Broken { get; private set; }

    /// <summary>What the user's code threw in the last step, which then changed nothing.</summary>
    public Exception? Exception { get; private set; }

    public ulong Reached => 0;

    /// <summary>Empty, because only a whole <see cref="NetworkRun"/> can be told.</summary>
    public IReadOnlyList<string> Trail => [];

    /// <summary>The moves that led here.</summary>
    public ImmutableArray<Move> Path => [.. _path.Reverse()];

    public virtual bool HasTime => false;

    public virtual double ClockDrift => 0;

    public IEnumerable<string> Facts => _history?.Contradiction is { } contradiction ? [contradiction] : NodeFacts;

    public IEnumerable<string> NodeFacts => _nodes.Select((state, index) =>
        $"{Handlers.NameOf(index + 1)} is {(IsDown(index + 1) ? "down, with " : "")}{state}");

    public int InFlight => Pending.Count(pending => pending.Kind == NetworkMove.Deliver);

    public IEnumerable<Known> Messages => Pending.Where(p => p.Kind == NetworkMove.Deliver).Select(p => p.Message!);

    public static bool IsFault(Move move) => move.Kind >= (int)NetworkMove.Crash;

    public bool IsDown(int node) => Pending.Exists(p => p.Kind == NetworkMove.Restart && p.Node == node);

    /// <summary>The operation that a node has begun and not ended, or null.</summary>
    public Known? OperationOf(int node) => _history?.OperationOf(node);

    /// <summary>Whether the run that led here is waiting for a progress property.</summary>
    public bool Awaits(int progress) => (_awaited >> progress & 1) != 0;

    public abstract void Moves(List<Move> moves);

    public List<Move> Moves()
    {
        List<Move> moves = new(Pending.Count);
        Moves(moves);
        return moves;
    }

    public abstract NetworkState? After(Move move);

    /// <summary>Like <see cref="After"/>, but an exception in the user's code leads to a broken state.</summary>
    public NetworkState? Try(Move move)
    {
        try
        {
            return After(move);
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            var failed = (NetworkState)MemberwiseClone();
            (failed.Broken, failed.Exception, failed.Operations) = (Thrown.Of(e), e, []);
            return failed;
        }
    }

    /// <summary>Returns the position of the pending event that a move is about, or -1.</summary>
    public abstract int IndexOf(Move move);

    public Pending? SubjectOf(Move move) => Pending.ElementAtOrDefault(IndexOf(move));

    /// <summary>Takes the needless repetitions out of a run that a reduced search has found.</summary>
    public virtual ImmutableArray<Move> Simplified(ImmutableArray<Move> run) => run;

    public virtual ulong Fingerprint(ulong seed) => LeastHash(seed).Hash;

    /// <summary>Hashes the nodes and the pending events under the renaming that gives the least hash.</summary>
    protected (ulong Hash, Renaming By) LeastHash(ulong seed)
    {
        var least = (Hash: HashUnder(Renaming.None, seed), By: Renaming.None);
        foreach (var renaming in _symmetry?.Renamings ?? [])
            if (HashUnder(renaming, seed) is var hash && hash < least.Hash) least = (hash, renaming);
        return least;
    }

    /// <summary>Lets a node take a step, and returns its effects. The messages and timers are left to the caller.
    /// </summary>
    protected Effect[] Take(Handler handler, int node, int from = 0, Known? message = null)
    {
        var step = Handlers.Take(handler, node, _nodes[node - 1], from, message);
        if (handler != Handler.Start) _symmetry?.CheckStep(handler, node, _nodes[node - 1], from, message, step);
        if (handler == Handler.AfterCrash) _history = _history?.AfterCrash(node);
        NumberOf(_nodes[node - 1] = step.State);
        foreach (var effect in step.Effects)
        {
            if (effect.IsOperation)
            {
                Operations = Operations.Add((node, effect, _history!.OperationOf(node) is { } open
                    && effect.Kind == EffectKind.EndOperation ? open : effect.Message));
                _history = _history.After(node, effect);
            }
            else if (effect.Kind == EffectKind.Message && (effect.To < 1 || effect.To > _nodes.Length))
                throw new InvalidOperationException($"{Handlers.NameOf(node)} sends {effect.Message} to node "
                    + $"{effect.To}, which doesn't exist. Nodes count from 1 to {_nodes.Length}.");
        }
        return step.Effects;
    }

    /// <summary>Evaluates the properties, which is the last thing that a constructor does.</summary>
    protected void Judge(NetworkState? before = null)
    {
        if (before is not null && _nodes.SequenceEqual(before._nodes)) Judgement = before.Judgement;
        else
        {
            Judgement = Handlers.Judge(_nodes);
            _symmetry?.CheckProperties(_nodes, Judgement);
        }
        _awaited = (_awaited | Judgement.Begun) & ~Judgement.Met;
        if ((_history?.Contradiction is null ? Judgement.Broken : Linearizations.Property) is { } broken)
            Broken = broken with { Facts = string.Join("; ", Facts) };
    }

    protected int NumberOf(object value) =>
        Numbers.TryGetValue(value, out var number) ? number : Numbers[value] = Numbers.Count;

    /// <summary>A sum doesn't depend on the order of its terms.</summary>
    private ulong HashUnder(Renaming renaming, ulong seed)
    {
        var sum = _history?.HashUnder(renaming) ?? 0;
        for (var node = 1; node <= _nodes.Length; node++)
        {
            var hash = new Fingerprint(seed);
            hash.Add(-renaming.Node(node));
            hash.Add(renaming.State(_nodes[node - 1]).Hash);
            sum += hash.Value;
        }
        foreach (var pending in Pending) sum += pending.HashUnder(renaming);
        return sum;
    }
}

internal sealed record Addressed(int From, int To, Known Message);
