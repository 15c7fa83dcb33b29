namespace Reference.Checking.Messaging;

/// <summary>Simulates the nodes of a protocol, and the messages that are in flight between them.</summary>
/// <remarks>The simulation never drops a message, because nodes can't tell a lost message from a delayed one. All
/// states of one simulation share a mutable dictionary, so only one thread may use these states.</remarks>
internal sealed class Network<TState, TMessage>
    : IWorld<Network<TState, TMessage>>, INarrator<Network<TState, TMessage>>, INetwork
    where TState : notnull where TMessage : notnull
{
    private readonly Handlers<TState, TMessage> _handlers;
    private readonly Dictionary<object, int> _numbers;
    private readonly Known[] _nodes;
    private readonly List<Envelope> _inFlight;
    private readonly Envelope? _delivered;

    /// <summary>The number of messages that each node has sent to each other node. These counts give each message a
    /// sequence number that stays the same when a saved run is replayed.</summary>
    [NotInFingerprint("it only gives names to events")]
    private readonly int[,] _sent;

    /// <summary>A message that has been sent but not yet delivered. <c>Arrival</c> is the simulation event that will
    /// deliver it. Two envelopes have the same <c>Number</c> if their sender, receiver and content are equal.</summary>
    private sealed record Envelope(Move Arrival, int From, int To, Known Message, int Number);

    public Network(Protocol<TState, TMessage> protocol) : this(new Handlers<TState, TMessage>(protocol))
    {
    }

    public Network(Handlers<TState, TMessage> handlers)
    {
        (_handlers, _numbers, _nodes, _inFlight) = (handlers, [], new Known[handlers.Protocol.Nodes], []);
        _sent = new int[_nodes.Length, _nodes.Length];
        for (var node = 1; node <= _nodes.Length; node++) Apply(node, handlers.Take(Handler.Start, node));
        Broken = Judge();
    }

    private Network(Network<TState, TMessage> before, Envelope delivered)
    {
        (_handlers, _numbers, _delivered) = (before._handlers, before._numbers, delivered);
        (_nodes, _inFlight) = ([.. before._nodes], [.. before._inFlight]);
        _sent = (int[,])before._sent.Clone();
        _inFlight.Remove(delivered);
        var (_, from, to, message, _) = delivered;
        Apply(to, _handlers.Take(Handler.Receive, to, _nodes[to - 1], from, message));
        Broken = Judge();
    }

    public static IReadOnlyList<string> Kinds { get; } = ["deliver"];

    public static IReadOnlyList<string> Goals => [];

    public Broken? Broken { get; }

    public ulong Reached => 0;

    public IReadOnlyList<string> Trail => _delivered is not var (_, from, to, message, _) ? []
        : [from == to ? $"to itself: {message}" : $"{from}→{to} {message}"];

    public ImmutableArray<string> Facts => [.. _nodes.Select((state, index) => $"node {index + 1} is {state}")];

    Dictionary<object, int> INetwork.Numbers => _numbers;

    int INetwork.InFlight => _inFlight.Count;

    IEnumerable<Known> INetwork.Messages => _inFlight.Select(envelope => envelope.Message);

    public void Moves(List<Move> moves) => moves.AddRange(_inFlight.Select(envelope => envelope.Arrival));

    public Network<TState, TMessage>? After(Move move) =>
        _inFlight.Find(envelope => envelope.Arrival == move) is { } found ? new(this, found) : null;

    public IEnumerable<RunEvent> Tell(Network<TState, TMessage> before, Move move, int number) =>
        RunEvent.OfTrail(Trail, move.Owner + 1, number);

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        foreach (var state in _nodes) f.Add(NumberOf(state));
        foreach (var envelope in _inFlight) f.Add(envelope.Number);
        return f.Value;
    }

    private void Apply(int node, Outcome step)
    {
        _nodes[node - 1] = step.State;
        foreach (var (to, message, _, _) in step.Effects)
        {
            if (to < 1 || to > _nodes.Length)
                throw new InvalidOperationException($"node {node} sends {message} to node {to}, which doesn't exist");
            var arrival = new Move(0, to - 1, node - 1, _sent[node - 1, to - 1]++);
            _inFlight.Add(new(arrival, node, to, message, NumberOf(new Addressed(node, to, message))));
        }
        _inFlight.Sort((a, b) => a.Number - b.Number);
    }

    private Broken? Judge() => _handlers.Judge(_nodes) is { } broken
        ? new(broken.Rule, broken.Claim, string.Join("; ", Facts))
        : null;

    private int NumberOf(object value) =>
        _numbers.TryGetValue(value, out var number) ? number : _numbers[value] = _numbers.Count;
}
