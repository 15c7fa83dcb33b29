namespace Reference.Checking.Messaging;

/// <summary>Simulates a protocol without time, in which any message in flight can arrive next.</summary>
/// <remarks>Nodes can't tell a lost message from one that is still in flight. So a reduced search loses none, and keeps
/// each in flight that can be repeated.</remarks>
internal sealed class Network<TState, TMessage> : NetworkState, IWorld<Network<TState, TMessage>>
    where TState : notnull where TMessage : notnull
{
    private readonly bool _isReduced;

    /// <summary>The number of messages that each node has sent to each other node. These counts give each message a
    /// sequence number that stays the same when a saved run is replayed.</summary>
    [NotInFingerprint("it only gives names to events")]
    private readonly int[] _sent;

    public Network(Protocol<TState, TMessage> protocol) : this(new Handlers<TState, TMessage>(protocol))
    {
    }

    public Network(Handlers<TState, TMessage> handlers, bool isReduced = false) : base(handlers, isReduced)
    {
        (_isReduced, _sent) = (isReduced, new int[Nodes.Count * Nodes.Count]);
        for (var node = 1; node <= Nodes.Count; node++) Send(node, Take(Handler.Start, node));
        Judge();
    }

    private Network(Network<TState, TMessage> before, Move move, int index) : base(before, move)
    {
        (_isReduced, _sent) = (before._isReduced, [.. before._sent]);
        var subject = Pending[index];
        if (move.Kind != (int)NetworkMove.Repeat) Pending.RemoveAt(index);
        if (move.Kind != (int)NetworkMove.Lose)
            Send(subject.Node, Take(Handler.Receive, subject.Node, subject.From, subject.Message));
        Judge(before);
    }

    public override void Moves(List<Move> moves)
    {
        foreach (var message in Pending)
            foreach (var kind in (ReadOnlySpan<NetworkMove>)[NetworkMove.Deliver, NetworkMove.Lose, NetworkMove.Repeat])
                if (Allows(kind, message)) moves.Add(MoveOf((int)kind, message));
    }

    public override Network<TState, TMessage>? After(Move move) =>
        IndexOf(move) is >= 0 and var at && Allows((NetworkMove)move.Kind, Pending[at]) ? new(this, move, at) : null;

    public override int IndexOf(Move move) => Pending.FindIndex(message => MoveOf(move.Kind, message) == move);

    public override ImmutableArray<Move> Simplified(ImmutableArray<Move> run) => [.. run.Select((move, at) =>
        !_isReduced || run.LastIndexOf(move) > at ? move : move with { Kind = (int)NetworkMove.Deliver })];

    private static Move MoveOf(int kind, Pending message) =>
        new(kind, message.Node - 1, message.From - 1, message.Serial);

    private bool Allows(NetworkMove kind, Pending message) => kind switch
    {
        NetworkMove.Deliver => !_isReduced || !Allows(NetworkMove.Repeat, message),
        NetworkMove.Lose => Handlers.LosesMessages && message.From != message.Node && !_isReduced,
        NetworkMove.Repeat => Handlers.RepeatsMessages && message.From != message.Node,
        _ => false,
    };

    private void Send(int node, Effect[] effects)
    {
        foreach (var (kind, to, message, _) in effects)
        {
            if (kind != EffectKind.Message) continue;
            var sent = new Pending(NetworkMove.Deliver, to, node, message, Interval.Any)
            {
                Number = NumberOf(new Addressed(node, to, message)),
                Serial = _sent[(node - 1) * Nodes.Count + to - 1]++,
            };
            var last = Pending.FindLastIndex(other => other.Number <= sent.Number);

            // A message that can arrive any number of times stands for all equal ones.
            var hasEqual = last >= 0 && Pending[last].Number == sent.Number;
            if (hasEqual && Allows(NetworkMove.Repeat, sent)) Pending[last] = sent;
            else Pending.Insert(last + 1, sent);
        }
    }
}
