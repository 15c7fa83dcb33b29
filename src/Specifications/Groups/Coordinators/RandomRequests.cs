using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>Generates random requests to the coordinator of a group. Most requests are valid, but any field can
/// occasionally have a wrong value.</summary>
internal sealed class RandomRequests(Dice dice, GroupSettings settings, GroupModel group, long token, long nowMs)
{
    /// <summary>Each field of a request gets a wrong or unusual value with a probability of about 1 in
    /// <c>Rarely</c>.</summary>
    private const int Rarely = 16;

    private const int MaxRebalanceMs = 40;

    private static readonly ImmutableArray<TopicPartition> Partitions = [new("t", 0), new("t", 1), new("u", 0)];
    private static readonly ImmutableArray<string> ProtocolNames = ["range", "roundrobin", "sticky"];

    /// <summary>Picks a group member that isn't waiting for a response, and returns the member's next JoinGroup or
    /// SyncGroup request. If the group has no such member, returns a random heartbeat request instead.</summary>
    public GroupRequest NextInProtocol()
    {
        if (!group.Pending.IsEmpty && dice.OneIn(2)) return Join(dice.AnyIn(group.Pending).Key, null, AnyProtocols());
        var idle = group.Members.Where(member => member.Waiting is null).ToList();
        if (idle.Count == 0) return Heartbeat();
        var sender = dice.AnyIn(idle);
        return group.Phase == GroupPhase.PreparingRebalance ? Join(sender.Id, sender.Instance, sender.Protocols)
            : Sync((sender.Id, sender.Instance));
    }

    public JoinRequested FirstJoin(bool isStatic) => Join("", isStatic ? AnyInstance() : null, AnyProtocols());

    public JoinRequested Restart(MemberModel member) =>
        Join("", member.Instance, dice.OneIn(4) ? AnyProtocols() : member.Protocols);

    public JoinRequested Rejoin()
    {
        var (id, instance) = AnySender();
        var member = group.Members.FirstOrDefault(m => m.Id == id);
        return Join(id, instance, member is null || dice.OneIn(3) ? AnyProtocols() : member.Protocols);
    }

    /// <summary>Generates a random request that doesn't change the group's membership, such as a heartbeat.</summary>
    public GroupInput Routine() => dice.AnyOf<Func<GroupInput>>(
        Heartbeat,
        () => Sync(AnySender()),
        () => new OffsetsRequested(token, group.Name, dice.OneIn(2) ? null : dice.SomeOf(Partitions.Reverse()), nowMs),
        () => new DescribeRequested(token, group.Name, nowMs),
        () => new ListRequested(token))();

    public CommitRequested Commit()
    {
        var (id, instance) = AnySender();
        var generation = group.Members.Count == 0 && !dice.OneIn(4) ? -1 : AnyGeneration();
        var offsets = dice.SomeOf(Partitions).ToImmutableSortedDictionary(partition => partition, _ => AnyOffset());
        return new(token, group.Name, generation, id, instance, offsets, nowMs);
    }

    public LeaveRequested Leave()
    {
        var leaving = Enumerable.Range(0, dice.Below(4)).Select(_ => AnySender())
            .Select(sender => dice.OneIn(4) ? ("", sender.Instance) : sender);
        return new(token, group.Name, [.. leaving], nowMs);
    }

    public DeleteRequested Delete() => new(token, group.Name, nowMs);

    /// <summary>Returns a random record for the coordinator's log. It simulates a record that another broker wrote
    /// while that broker was the coordinator.</summary>
    public GroupRecord ForeignRecord() => dice.AnyOf<GroupRecord>(
        new OffsetRecord(group.Name, dice.AnyIn(Partitions), dice.OneIn(2) ? null : AnyOffset()),
        new GenerationRecord(group.Name, null),
        new GenerationRecord(group.Name, new(dice.AnyOf("consumer", null), dice.Below(2), null, null, nowMs, [])));

    private JoinRequested Join(string id, string? instance, ImmutableArray<GroupProtocol> protocols)
    {
        var limitMs = dice.AnyOf(settings.MinSessionTimeoutMs, settings.MaxSessionTimeoutMs);
        var sessionMs = dice.OneIn(Rarely) ? (int)dice.Near(limitMs) : limitMs;
        var type = dice.OneIn(Rarely) ? dice.AnyOf("", "connect", "consumer") : group.ProtocolType ?? "consumer";
        var newId = $"{dice.AnyOf('a', 'b', 'C')}{token}";
        return new(token, group.Name, id, newId, instance, $"client{token}", $"host{token}", sessionMs,
            dice.Below(MaxRebalanceMs), type, protocols, MustKnowId: dice.OneIn(2), nowMs);
    }

    private SyncRequested Sync((string Id, string? Instance) sender)
    {
        var assignments = group.Members.Select(m => m.Id).Append("stranger").Where(_ => !dice.OneIn(4))
            .ToImmutableSortedDictionary(id => id, _ => AnyByte(byte.MaxValue), StringComparer.Ordinal);
        return new(token, group.Name, AnyGeneration(), sender.Id, sender.Instance, assignments, nowMs);
    }

    private HeartbeatReceived Heartbeat()
    {
        var (id, instance) = AnySender();
        return new(token, group.Name, AnyGeneration(), id, instance, nowMs);
    }

    private (string Id, string? Instance) AnySender()
    {
        List<(string, string?)> known =
            [.. group.Members.Select(m => (m.Id, m.Instance)), .. group.Pending.Keys.Select(id => (id, (string?)null))];
        var (id, instance) = known.Count > 0 ? dice.AnyIn(known) : ("stranger", null);
        return (dice.OneIn(Rarely) ? dice.AnyOf("", "stranger") : id,
            dice.OneIn(Rarely / 2) ? dice.AnyOf(AnyInstance(), null) : instance);
    }

    private int AnyGeneration() =>
        dice.OneIn(Rarely) ? dice.AnyOf(-1, 0, group.Generation - 1, group.Generation + 1) : group.Generation;

    private string AnyInstance() => dice.AnyOf("i", "j", "k");

    private ImmutableArray<GroupProtocol> AnyProtocols() =>
    [
        .. ProtocolNames.Where(_ => !dice.OneIn(3)).OrderBy(_ => dice.Below(byte.MaxValue))
            .Select(name => new GroupProtocol(name, dice.OneIn(3) ? default : AnyByte(2))),
    ];

    private Opaque AnyByte(int bound) => new([(byte)dice.Below(bound)]);

    private CommittedOffset AnyOffset() => new(dice.Below(byte.MaxValue), dice.Below(3), $"note{token}", nowMs);
}
