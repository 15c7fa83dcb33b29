using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Groups;

/// <summary>One move of a consumer group whose messages arrive at once. A world hands in its nodes, gives the first
/// input, and takes them back when all that follows has happened.</summary>
/// <param name="checkedIds">The invariants to check, or none for all.</param>
/// <param name="goals">The world's goals, which number the bits of <see cref="Reached"/>.</param>
internal sealed partial class GroupMove(ImmutableArray<string> checkedIds, IReadOnlyList<string> goals, bool narrates)
{
    public required CoordinatorNode Coordinator { get; set; }

    public required ImmutableArray<MemberNode> Members { get; set; }

    public SeenGroup Seen { get; set; } = SeenGroup.None;

    public IReadOnlyList<string> Trail { get; set; } = [];

    public GroupNarrator? Narrator { get; init; }

    /// <summary>Only the explorer has one, since it keeps nothing for a narrator.</summary>
    public GroupCache? Cache { get; init; }

    /// <summary>The member whose heartbeats are lost.</summary>
    public int? CutOff { get; init; }

    public Group? Group => Coordinator.State.Groups.GetValueOrDefault(MemberNode.GroupName);

    /// <summary>With a clock, writes are committed at once. Without one, all times are 0.</summary>
    private bool HasClock => Coordinator.Keeps != KeptAlarms.None;

    public GroupMove Log(FormattableString line)
    {
        if (narrates) Trail = Trail.And(line);
        return this;
    }

    public GroupMove Put(MemberNode member)
    {
        Members = Members.SetItem(member.Setup.Index, Cache?[member].Node ?? member);
        return this;
    }

    public GroupMove Put(CoordinatorNode coordinator)
    {
        Coordinator = Cache?[coordinator].Node ?? coordinator;
        return this;
    }

    public GroupMove Kill(int m) =>
        Put(Members[m] with { IsUp = false, PendingCommit = null }).Log($"{m + 1} is killed");

    public GroupMove Restart(int m) => Put(Members[m].Restarted())
        .Put(Coordinator with { State = Coordinator.State.Abandon(token => MemberNode.SenderOf(token) == m) });

    public GroupMove Disconnect(int m) => !Members[m].IsUp ? this : Put(Members[m] with { PendingCommit = null })
        .Log($"{m + 1} loses its coordinator").Give(m, new CoordinatorLost(0));

    public GroupMove Give(int m, ConsumerInput input)
    {
        var (next, step, errands) = Cache?.Take(Members[m], input) ?? Members[m].Take(input);
        Narrator?.Add(Members[m], input, step);
        Put(next).Reach(Assigned, step.Effects.Any(effect => effect is Assign));
        if (narrates)
            foreach (var notice in step.Effects.OfType<NotifyUser>()) Log($"{m + 1}: {notice.Text}");
        foreach (var errand in errands)
            if (errand.Request is { } request) Send(request);
            else Give(m, errand.Result!);
        return this;
    }

    public GroupMove Send(GroupRequest request)
    {
        var m = MemberNode.SenderOf(request.Token);
        if (request is HeartbeatReceived && m == CutOff) return Log($"a heartbeat of {m + 1} is lost");
        if (narrates) Log($"→coordinator {MemberNode.KindOf(request.Token)} of {m + 1}");
        Reach(LeftOverdue, request is LeaveRequested).Give(request);
        return request is JoinRequested { NewMember: not "" and var id } && Group is { } group
            && (group.Members.ContainsKey(id) || group.Pending.ContainsKey(id))
            ? Put(Members[m] with { IdCount = Members[m].IdCount + 1 }) : this;
    }

    public GroupMove Give(GroupInput input)
    {
        var (before, (next, step, _, answers)) = (Group, Cache?.Take(Coordinator, input) ?? Take(Coordinator, input));
        Narrator?.Add(Coordinator, input, step);
        Coordinator = next;
        Reach(Rebalanced, before is { Generation: > 0 } && Group?.Generation > before.Generation);
        if (HasClock && before is not null) CheckRemovals(before);
        foreach (var answer in answers) Deliver(answer);
        return HasClock && !Coordinator.Writes.IsEmpty ? Commit() : this;
    }

    /// <summary>Commits the oldest write.</summary>
    public GroupMove Commit()
    {
        Store(Coordinator.Writes[0]).Log($"the log has committed the append");
        return Give(new Appended(Coordinator.Writes[0].Number, 0));
    }

    /// <summary>Elects another broker, whose log has the first <paramref name="kept"/> unfinished writes.</summary>
    public GroupMove FailOver(int kept)
    {
        var old = Coordinator;
        Log($"another broker becomes coordinator, with {kept} of {old.Writes.Length} appends");
        foreach (var write in old.Writes[..kept]) Store(write);
        Put(Coordinator.Restarted()).Give(new Elected(old.State.Epoch + 1));
        for (var m = 0; m < Members.Length; m++) Disconnect(m);
        return this;
    }

    public GroupMove Load()
    {
        foreach (var input in Coordinator.Reading(Coordinator.State.Epoch, 0)) Give(input);
        return Log($"the coordinator has read its log");
    }

    public static CoordinatorStep Take(CoordinatorNode node, GroupInput input)
    {
        var step = node.Take(input);
        return node.Keeps != KeptAlarms.None || ReferenceEquals(step.Next.State, node.State) ? step
            : step with { Next = step.Next with { State = step.Next.State.WithTimes(_ => 0) } };
    }

    /// <summary>The log stays compacted and sorted, so that logs with the same content are one state.</summary>
    public static CoordinatorNode Stored(CoordinatorNode node, Append write) => node with
    {
        Log = [.. node.Storing(write.Records).Compacted().Log.OrderBy(record => (record as OffsetRecord)?.Partition)],
    };

    private GroupMove Store(Append write)
    {
        CheckWrite(write);
        return Put(Cache?.Store(Coordinator, write) ?? Stored(Coordinator, write));
    }

    private void Deliver(Answer answer)
    {
        var (m, kind, error) = (MemberNode.SenderOf(answer.Token), MemberNode.KindOf(answer.Token), answer.Body.Error);
        if (m < 0 || Members[m] is not { IsUp: true } member) return;
        if (kind == MemberRequest.Heartbeat) CheckHeartbeat(m, error);
        if (member.InputFor(answer, 0) is { } input) Give(m, input);
        else if (kind == MemberRequest.Commit && member.PendingCommit is var (partition, offset))
        {
            if (error == GroupError.None) Seen = Seen.Commit($"{partition}", offset);
            Put(member with { PendingCommit = null }).Reach(Committed, error == GroupError.None)
                .Reach(Refused, error is GroupError.IllegalGeneration or GroupError.UnknownMemberId);
        }
        else if (answer.Body is OffsetsAnswer { Error: GroupError.None } fetched)
        {
            var positions = fetched.Offsets.Select(o => KeyValuePair.Create(o.Partition, o.Offset?.Offset ?? 0));
            Put(member with { Positions = member.Positions.SetItems(positions) }).CheckOffsets(m, fetched);
        }
    }
}
