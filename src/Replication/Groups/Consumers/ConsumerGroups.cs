using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.ConsumerGroup, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

/// <summary>The state machine of one group of the consumer protocol (KIP-848). A <see cref="Coordinator"/> runs it,
/// writes its changes to the log, and then sends its <see cref="ConsumerGroup.Replies"/>.</summary>
internal partial class ConsumerGroups
{
    public Step Take(ConsumerGroup g, GroupInput input, ClusterFacts facts) => input switch
    {
        ConsumerHeartbeatReceived i => OnHeartbeat(g, i, facts),
        SessionDue i => OnDeadline(g, i),
        RegexMatched i => new(OnRegexMatched(g, i), []),
        ClusterMetadataChanged => new(NoticeTopics(g, facts), []),
        LogRead i => OnLoaded(g, facts, i.NowMs),
        JoinRequested i => OnClassicJoin(g, i, facts),
        SyncRequested i => OnClassicSync(g, i, facts),
        HeartbeatReceived i => OnClassicHeartbeat(g, i, facts),
        LeaveRequested i => OnClassicLeave(g, i),
        _ => throw new ArgumentException($"A consumer group can't handle the input {input}.", nameof(input)),
    };

    /// <summary>Returns the response to a request that makes no sense in any group, or else null.</summary>
    [Rule("GROUP-CONSUMER-1")]
    public static ConsumerHeartbeatAnswer? Invalidity(ConsumerHeartbeatReceived i, ConsumerProtocolSettings settings)
    {
        if (i.RegexError is { } error)
            return ConsumerHeartbeatAnswer.Refused(ConsumerHeartbeatAnswer.InvalidRegex, error);

        var why = i switch
        {
            _ when string.IsNullOrWhiteSpace(i.Group) => "GroupId can't be empty.",
            _ when string.IsNullOrWhiteSpace(i.Member) => "MemberId can't be empty.",
            _ when i.Instance?.Trim() is "" => "InstanceId can't be empty.",
            _ when i.Rack?.Trim() is "" => "RackId can't be empty.",
            { Epoch: < MemberAssignment.Away } => "MemberEpoch can't be below -2.",
            { Epoch: MemberAssignment.Away, Instance: null } =>
                "Only a member with an InstanceId can leave for a while.",
            { RebalanceTimeoutMs: < 0 } => "RebalanceTimeoutMs can't be negative.",
            { Epoch: not MemberAssignment.Joining } => null,
            { RebalanceTimeoutMs: null } => "A member that joins must send RebalanceTimeoutMs.",
            { Owned: not [] } => "A member that joins must send an empty list of TopicPartitions.",
            { Topics: null, Regex: null } => "A member that joins must send its subscription.",
            _ => null,
        };
        if (why is not null) return ConsumerHeartbeatAnswer.Refused(GroupError.InvalidRequest, why);
        return i.Assignor is null || settings.Assignors.Contains(i.Assignor) ? null : ConsumerHeartbeatAnswer.Refused(
            GroupError.UnsupportedAssignor, $"Set group.remote.assignor to {string.Join(" or ", settings.Assignors)}.");
    }

    private Step OnHeartbeat(ConsumerGroup g, ConsumerHeartbeatReceived i, ClusterFacts facts)
    {
        if (HeartbeatError(g, i, facts) is { } error) return Refuse(g, i, error);
        if (i.Epoch < 0) return new(Reply(OnLeave(g, i), new(i.Token, i.Member, i.Epoch)), []);

        return Serve(i.Epoch == MemberAssignment.Joining ? Admit(g, i.Member, i.Instance) : g, i, facts);
    }

    /// <summary>Returns why the group refuses a heartbeat, or null. A refusal changes nothing, so it is sent at once,
    /// while a success waits for the log.</summary>
    public GroupError? HeartbeatError(ConsumerGroup g, ConsumerHeartbeatReceived i, ClusterFacts facts)
    {
        if (i.Epoch == MemberAssignment.Joining)
            return AdmissionError(g, i.Member, i.Instance, facts, takesOver: false);
        if (Fence(g, i.Member, i.Instance) is { } unknown) return unknown;

        return i.Epoch < 0 || IsCurrent(g.AssignmentOf(i.Member), i) ? null : GroupError.FencedMemberEpoch;
    }

    /// <summary>Returns why a member can't join, or null.</summary>
    /// <param name="takesOver">Whether a static member may take the place of one that hasn't left.</param>
    [Rule("GROUP-CONSUMER-2")]
    protected virtual GroupError? AdmissionError(
        ConsumerGroup g, string id, string? instance, ClusterFacts facts, bool takesOver)
    {
        if (g.IdOfInstance(instance) is not { } holder)
            return g.Members.Count < facts.Settings.MaxSize || g.Members.ContainsKey(id)
                ? null
                : GroupError.GroupMaxSizeReached;
        if (holder == id) return null;
        if (g.Members.ContainsKey(id)) return GroupError.FencedInstanceId;

        var isReleased = g.Members[holder].Classic is not null || g.AssignmentOf(holder).Epoch == MemberAssignment.Away;
        return isReleased || takesOver ? null : GroupError.UnreleasedInstanceId;
    }

    /// <summary>A restarted static member gets all that it had under its former id.</summary>
    [Rule("GROUP-CONSUMER-3")]
    protected virtual ConsumerGroup Admit(ConsumerGroup g, string id, string? instance) =>
        g.IdOfInstance(instance) is { } former && former != id
            ? g.Without(former).With(id, g.Members[former]).With(id, new TargetAssignment(g.TargetOf(former)))
                .With(id, g.AssignmentOf(former) with { Epoch = MemberAssignment.Joining })
            : g;

    /// <summary>Returns an error unless the group has the member, with the group.instance.id that it names.</summary>
    [Rule("GROUP-CONSUMER-4")]
    protected virtual GroupError? Fence(ConsumerGroup g, string id, string? instance) =>
        g.Members.TryGetValue(id, out var member) && (instance is null || instance == member.Instance) ? null
        : g.IdOfInstance(instance) is null ? GroupError.UnknownMemberId
        : GroupError.FencedInstanceId;

    /// <summary>A member that has missed responses names its previous epoch, and says what it owns.</summary>
    [Rule("GROUP-CONSUMER-5")]
    protected virtual bool IsCurrent(MemberAssignment current, ConsumerHeartbeatReceived i) =>
        i.Epoch == current.Epoch
        || (i.Epoch == current.PreviousEpoch && i.Epoch < current.Epoch && i.Owned?.All(current.Holds) == true);

    private Step Serve(ConsumerGroup g, ConsumerHeartbeatReceived i, ClusterFacts facts)
    {
        var (known, before) = (g.Members.GetValueOrDefault(i.Member, ConsumerMember.New), g.AssignmentOf(i.Member));

        // A member that joins sends all that it wants, so a restarted one doesn't inherit a subscription.
        if (i.Epoch == MemberAssignment.Joining) known = ConsumerMember.New with { Instance = known.Instance };
        var member = new ConsumerMember(i.Instance ?? known.Instance, i.Rack ?? known.Rack, i.ClientId, i.ClientHost,
            i.Topics ?? known.Topics, i.Regex is "" ? null : i.Regex ?? known.Regex,
            i.RebalanceTimeoutMs ?? known.RebalanceTimeoutMs, i.Assignor ?? known.Assignor, Classic: null);
        g = Subscribe(g, i.Member, member);
        if (member.Regex is { } regex && i.Matched is { } matched && !g.Matches.ContainsKey(regex))
            g = OnRegexMatched(g, new(g.Name, regex, matched, i.NowMs));
        g = Advance(g, i.Member, i.Epoch, i.Owned, facts, i.NowMs);

        var after = g.AssignmentOf(i.Member);
        var served = ExtendSession(Reply(g, new(i.Token, i.Member, after.Epoch)
        {
            HeartbeatIntervalMs = facts.TimeoutsOf(g.Name).HeartbeatIntervalMs,
            Assigned = MustTellPartitions(before, after, i) ? [.. after.Assigned.Keys] : null,
        }), i.Member, facts, i.NowMs);

        // The response doesn't wait for a refresh, or the member's session could end behind other clients' searches.
        return member.Regex is { } own && IsStale(g.Matches.GetValueOrDefault(own), facts, i.NowMs)
            ? served.Then(new MatchRegex(g.Name, own, facts, Waiting: null))
            : served;
    }

    /// <summary>After an error or a timeout, a member sends all its fields, and may have missed a change.</summary>
    [Rule("GROUP-CONSUMER-6")]
    protected virtual bool MustTellPartitions(
        MemberAssignment before, MemberAssignment after, ConsumerHeartbeatReceived i) =>
        i is { RebalanceTimeoutMs: not null, Owned: not null } || i.Epoch != before.Epoch
        || (before.Assigned != after.Assigned && !before.Assigned.Keys.SequenceEqual(after.Assigned.Keys));

    /// <summary>A static member that will be back keeps its partitions, but has given up those that it had to.
    /// </summary>
    [Rule("GROUP-CONSUMER-7")]
    protected virtual ConsumerGroup OnLeave(ConsumerGroup g, ConsumerHeartbeatReceived i)
    {
        if (i.Epoch == MemberAssignment.Leaving) return Remove(g, i.Member, i.NowMs);

        var current = g.AssignmentOf(i.Member);
        return WithRebalanceDeadline(
            g.With(i.Member, current with { Epoch = i.Epoch, Revoking = current.Revoking.Clear() }), i.Member, null);
    }

    /// <summary>The member's partitions are free at once.</summary>
    [Rule("GROUP-CONSUMER-7")]
    protected virtual ConsumerGroup Remove(ConsumerGroup g, string id, long nowMs)
    {
        var next = NextEpoch(ForgetUnused(g.Without(id), g.Members[id].Regex));

        // The retention of an empty group's offsets counts from this record.
        return next.Members.IsEmpty ? next.With(ConsumerKey.AssignmentEpoch, new TargetEpoch(next.Epoch, nowMs)) : next;
    }

    [Rule("GROUP-CONSUMER-8")]
    protected virtual Step OnDeadline(ConsumerGroup g, SessionDue i)
    {
        if (!g.Deadlines.TryGetValue(i.Member, out var due)) return new(g, [], Ignored: "no such member");
        if (i.NowMs >= due.FirstMs) return new(Remove(g, i.Member, i.NowMs), []);

        return new(g, [new SetSessionAlarm(g.Name, i.Member, due.FirstMs)], Ignored: "the deadline has moved");
    }

    [Rule("GROUP-CONSUMER-8")]
    protected virtual Step ExtendSession(ConsumerGroup g, string id, ClusterFacts facts, long nowMs)
    {
        var timeoutMs = g.Members[id].Classic?.SessionTimeoutMs ?? facts.TimeoutsOf(g.Name).SessionMs;
        var due = g.Deadlines.GetValueOrDefault(id) with { SessionMs = nowMs + timeoutMs };
        return new(g with { Deadlines = g.Deadlines.SetItem(id, due) }, [new SetSessionAlarm(g.Name, id, due.FirstMs)]);
    }

    /// <summary>A new coordinator starts both timeouts afresh, and looks for topics that have changed.</summary>
    [Rule("GROUP-CONSUMER-9")]
    protected virtual Step OnLoaded(ConsumerGroup g, ClusterFacts facts, long nowMs) =>
        new Step(NoticeTopics(g, facts), []).ThenEach(g.Members, (after, one) =>
        {
            var (id, member) = one;
            var revokesByMs = g.AssignmentOf(id).Revoking.IsEmpty ? (long?)null : nowMs + member.RebalanceTimeoutMs;
            return ExtendSession(WithRebalanceDeadline(after, id, revokesByMs), id, facts, nowMs);
        });

    /// <summary>Returns why a client can't commit offsets of some partitions, or null. An earlier epoch of a member is
    /// good for the partitions that it has held ever since (KIP-1251).</summary>
    [Rule("GROUP-CONSUMER-10")]
    public virtual GroupError? CommitError(
        ConsumerGroup g, string id, int epoch, IEnumerable<TopicPartition> partitions, ClusterFacts facts)
    {
        if (epoch < 0 && g.Members.IsEmpty) return null;
        if (!g.Members.TryGetValue(id, out var member)) return GroupError.UnknownMemberId;

        var current = g.AssignmentOf(id);

        // A classic member may have given up partitions in its generation, before the group was converted.
        var isLatest = epoch == current.Epoch && (member.Classic is null || epoch == g.AssignmentEpoch);
        if (epoch >= 0 && (isLatest || (epoch <= current.Epoch && partitions.All(IsHeldSince)))) return null;
        return member.Classic is null ? GroupError.StaleMemberEpoch : GroupError.IllegalGeneration;

        bool IsHeldSince(TopicPartition named) => facts.Find(named) is { } partition
            && (current.Assigned.TryGetValue(partition, out var since)
                || current.Revoking.TryGetValue(partition, out since))
            && since <= epoch;
    }

    /// <summary>Returns why a member can't read the group's offsets, or null.</summary>
    [Rule("GROUP-CONSUMER-10")]
    public virtual GroupError? FetchError(ConsumerGroup g, string id, int epoch) =>
        !g.Members.TryGetValue(id, out var member) ? GroupError.UnknownMemberId
        : epoch == g.AssignmentOf(id).Epoch ? null
        : member.Classic is null ? GroupError.StaleMemberEpoch
        : GroupError.IllegalGeneration;

    private static ConsumerGroup WithRebalanceDeadline(ConsumerGroup g, string id, long? atMs) =>
        g with { Deadlines = g.Deadlines.SetItem(id, g.Deadlines.GetValueOrDefault(id) with { RebalanceMs = atMs }) };

    private static ConsumerGroup Reply(ConsumerGroup g, MemberReply reply) => g with { Replies = g.Replies.Add(reply) };

    private static Step Refuse(ConsumerGroup g, GroupRequest request, GroupError error) =>
        new(g, [new Answer(request.Token, request.Refused(error))]);
}
