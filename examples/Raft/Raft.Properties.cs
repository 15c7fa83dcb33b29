using System.Collections.Immutable;
using Reference.Checking.Messaging;
using Reference.Kernel;

namespace Examples.Consensus;

public partial class Raft
{
    public override IReadOnlyList<Invariant<IReadOnlyList<Node>>> Invariants { get; } =
    [
        new("ELECTION-SAFETY", "a term has at most one leader",
            nodes => Leaders(nodes).CountBy(leader => leader.Term).All(term => term.Value == 1)),
        new("LEADER-COMPLETENESS", "a leader has all that was committed up to its term",
            nodes => Leaders(nodes).All(leader => nodes.OfType<Server>()
                .All(s => s.Term > leader.Term || StartsWith(leader.Log, s.Log[..s.Commit])))),
    ];

    public override IReadOnlyList<ProgressProperty<IReadOnlyList<Node>>> Eventually { get; } =
        [new("ELECTED", "a leader is elected", nodes => Leaders(nodes).Any())];

    public override IReadOnlyList<Reachable<IReadOnlyList<Node>>> Sometimes { get; } =
    [
        new("two servers lead at once", nodes => Leaders(nodes).Count() == 2),
        new("the client has written and read", nodes => nodes[TheClient - 1] is Client(null)),
    ];

    public override SequentialObject<Message> Linearizable { get; } = SequentialObject<Message>.Of(Empty,
        (value, operation) =>
        {
            var (number, written) = (Command)operation;
            return (written ?? value, new Reply(number, written ?? value));
        });

    public override IReadOnlyList<int> SymmetricNodes => [1, 2];

    public override Node RenameState(Node state, Func<int, int> rename) => state is not Server s ? state : s with
    {
        VotedFor = rename(s.VotedFor),
        Votes = [.. s.Votes.Select(rename)],
        Match = s.Match.ToImmutableSortedDictionary(match => rename(match.Key), match => match.Value),
    };

    private static IEnumerable<Server> Leaders(IReadOnlyList<Node> nodes) =>
        nodes.OfType<Server>().Where(server => server.Role == Role.Leader);
}
