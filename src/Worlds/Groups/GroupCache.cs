using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Groups;

/// <summary>Remembers the steps of a group's nodes during one exploration.</summary>
internal sealed class GroupCache(ulong seed, int members)
{
    private static readonly ImmutableSortedDictionary<TopicPartition, CommittedOffset> NoOffsets =
        ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty;

    private readonly KnownNodes<CoordinatorNode> _coordinators = new(seed,
        (node, isLate) => isLate ? node with { Log = node.Log.RemoveAll(record => record is GenerationRecord) } : node,
        node => CoordinatorState.Invariants.All(invariant => invariant.Holds(node.State)));

    private readonly ImmutableArray<KnownNodes<MemberNode>> _members =
        [.. Enumerable.Range(0, members).Select(_ => new KnownNodes<MemberNode>(seed, LivePart, _ => true))];

    public KnownNodes<CoordinatorNode>.Known this[CoordinatorNode node] => _coordinators[node];

    public KnownNodes<MemberNode>.Known this[MemberNode node] => _members[node.Setup.Index][node];

    public CoordinatorStep Take(CoordinatorNode node, GroupInput input) => _coordinators.Once(node, KeyOf(input), input,
        static CoordinatorStep (known, node, input) =>
        {
            var step = GroupMove.Take(node, input);
            return new(known[step.Next].Node, default, [], step.Answers);
        });

    public CoordinatorNode Store(CoordinatorNode node, Append write) => _coordinators.Once(node, write, write,
        static (known, node, write) => known[GroupMove.Stored(node, write)].Node);

    public MemberStep Take(MemberNode node, ConsumerInput input) => _members[node.Setup.Index].Once(node, input, input,
        static (known, node, input) =>
        {
            var step = node.Take(input);
            return step with { Next = known[step.Next].Node };
        });

    /// <summary>Records compare their collections by reference, so these requests would never repeat.</summary>
    private object KeyOf(GroupInput input)
    {
        var f = new Fingerprint(seed);
        switch (input)
        {
            case JoinRequested join: return Fingerprint.Of(join, seed);
            case OffsetsRequested { Partitions: { } partitions } fetch:
                foreach (var partition in partitions) f.Add(partition);
                return (fetch with { Partitions = null }, f.Value);
            case CommitRequested { Offsets.Count: 1 } commit when commit.Offsets.First() is var (only, offset):
                return (commit with { Offsets = NoOffsets }, only, offset);
            default: return input;
        }
    }

    private static MemberNode LivePart(MemberNode m, bool isLate) => m with
    {
        State = m.State.Phase == ConsumerPhase.Outside ? m.State with { KnowsCoordinator = true } : m.State,
        Positions = m.Positions.RemoveRange(m.Positions.Where(p => isLate && p.Value >= 0).Select(p => p.Key)),
    };
}
