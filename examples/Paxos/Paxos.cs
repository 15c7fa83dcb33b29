using Reference.Checking.Messaging;
using Reference.Kernel;

namespace Examples;

public abstract record Message;
public sealed record Prepare(int Ballot) : Message;
public sealed record Promise(Proposal Accepted) : Message;
public sealed record Accept(Proposal Proposal) : Message;
public sealed record Accepted(string Value) : Message;

public readonly record struct Proposal(int Ballot, string Value)
{
    public override string ToString() => Ballot == 0 ? "none" : $"{Value}#{Ballot}";
}

/// <summary>The state of one Paxos node. The node uses <c>Promised</c> and <c>Accepted</c> as an acceptor, and the
/// other fields as a proposer.</summary>
public readonly record struct Node(
    int Promised, Proposal Accepted, int Promises, Proposal Latest, int Votes, string? Chosen);

/// <summary>Three nodes agree on one value (Lamport, "Paxos Made Simple", 2001). All nodes are acceptors.
/// Node 1 proposes tea in ballot 1, and node 2 proposes coffee in ballot 2.</summary>
public class Paxos() : Protocol<Node, Message>(nodes: 3)
{
    private const int Majority = 2;

    public override IReadOnlyList<Invariant<IReadOnlyList<Node>>> Invariants { get; } =
        [new("AGREEMENT", "at most one value is chosen",
            nodes => nodes.Select(n => n.Chosen).OfType<string>().Distinct().Count() <= 1)];

    public override Step<Node, Send> Start(int node) => new(new(), node <= 2 ? ToAll(new Prepare(node)) : []);

    public override Step<Node, Send> Receive(int node, Node s, int from, Message message) => message switch
    {
        Prepare(var ballot) when ballot > s.Promised =>
            new(s with { Promised = ballot }, [new(from, new Promise(s.Accepted))]),
        Promise(var accepted) when s.Promises < Majority => OnPromise(node, s, accepted),
        Accept(var p) when p.Ballot >= s.Promised =>
            new(s with { Promised = p.Ballot, Accepted = p }, [new(from, new Accepted(p.Value))]),
        Accepted(var value) => new(s with { Votes = s.Votes + 1, Chosen = s.Votes + 1 >= Majority ? value : null }, []),
        _ => new(s, []),
    };

    private Step<Node, Send> OnPromise(int node, Node s, Proposal accepted)
    {
        s = s with { Promises = s.Promises + 1, Latest = accepted.Ballot > s.Latest.Ballot ? accepted : s.Latest };
        var value = ValueToPropose(s.Latest, own: node == 1 ? "tea" : "coffee");
        return new(s, s.Promises == Majority ? ToAll(new Accept(new(node, value))) : []);
    }

    /// <summary>Returns the value to propose. If acceptors have already accepted values, the proposer must use the
    /// latest one, which a quorum may have chosen. If they have accepted nothing, the proposer uses its own
    /// value.</summary>
    protected virtual string ValueToPropose(Proposal latest, string own) => latest.Ballot > 0 ? latest.Value : own;
}

/// <summary>Paxos with a bug: each proposer insists on its own value.</summary>
public sealed class StubbornPaxos : Paxos
{
    protected override string ValueToPropose(Proposal latest, string own) => own;
}
