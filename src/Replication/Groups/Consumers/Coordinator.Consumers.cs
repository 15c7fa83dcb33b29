using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

/// <summary>The rules by which a coordinator stores groups of the consumer protocol, and changes a group's protocol.
/// </summary>
public partial class Coordinator
{
    /// <summary>The rules for groups of the consumer protocol.</summary>
    internal ConsumerGroups ConsumerGroups { private get; init; } = new();

    private Step OnConsumerHeartbeat(CoordinatorState s, ConsumerHeartbeatReceived i)
    {
        if (ConsumerGroups.Invalidity(i, s.Facts.Settings) is { } invalid)
            return new(s, [new Answer(i.Token, invalid)]);

        var group = s.Groups.GetValueOrDefault(i.Group) ?? Group.New(i.Group, i.NowMs);
        if (ConsumerGroups.BringsNewRegex(group.Kind, i))
            return new(s, [new MatchRegex(i.Group, i.Regex!, s.Facts, Waiting: i)]);

        return group.Kind is ConsumerGroup g ? Pass(s, g, i, i.NowMs) : UpgradeAndJoin(s, group, i);
    }

    /// <summary>A member that is refused leaves the classic group as it is.</summary>
    private Step UpgradeAndJoin(CoordinatorState s, Group group, ConsumerHeartbeatReceived i)
    {
        if (i.Epoch != MemberAssignment.Joining) return NotFound("There is no such group of the consumer protocol.");
        if (!group.Members.IsEmpty && !s.Facts.Settings.Upgrades)
            return NotFound("The group has classic members, and group.consumer.migration.policy allows no upgrade.");
        if (ConsumerGroups.Upgrade(group, s.Facts, i.NowMs) is not { } upgraded)
            return NotFound(
                "The group has classic members that aren't plain consumers, or that use a custom assignor.");
        if (ConsumerGroups.HeartbeatError(upgraded, i, s.Facts) is { } error) return Refuse(s, i, error);

        var started = ConsumerGroups.Take(upgraded, new LogRead(s.Epoch, i.NowMs), s.Facts);
        var joined = started.Then(after => ConsumerGroups.Take(after, i, s.Facts));
        var next = group.WithOnlyOffsets(i.NowMs) with
        {
            ProtocolType = ConsumerGroups.ProtocolType,
            Generation = group.Generation,
        };
        var waiting = group.Members.Values.SelectMany(m => RefuseWaiting(m, GroupError.RebalanceInProgress));
        return Save(s.With(next), joined.State, i.NowMs).Then([.. waiting, .. joined.Effects]);

        Step NotFound(string why) =>
            new(s, [new Answer(i.Token, ConsumerHeartbeatAnswer.Refused(GroupError.GroupIdNotFound, why))]);
    }

    /// <summary>An empty consumer group becomes whatever its next member is.</summary>
    private Step OnClassicRequest(CoordinatorState s, ConsumerGroup g, GroupRequest request) => request switch
    {
        JoinRequested i when !IsValidSessionTimeout(i.SessionTimeoutMs) =>
            Refuse(s, i, GroupError.InvalidSessionTimeout),
        JoinRequested i when s.Groups[g.Name].IsUnused => DowngradeAndJoin(s, g, i),
        JoinRequested i when g.Members.IsEmpty => Refuse(s, i, GroupError.LoadInProgress),
        _ => Pass(s, g, request, request.NowMs),
    };

    /// <summary>A member that is refused leaves the empty group as it is, and doesn't delay its expiry.</summary>
    private Step DowngradeAndJoin(CoordinatorState s, ConsumerGroup g, JoinRequested i)
    {
        var classic = s.With(Downgraded(s, g, i.NowMs));
        var step = OnJoinRequested(classic, i);
        return step.State == classic ? step with { State = s } : step;
    }

    private Step OnClusterMetadataChanged(CoordinatorState s, ClusterMetadataChanged i)
    {
        var step = new Step(s with { Facts = i.Facts }, []);
        if (s.Phase != CoordinatorPhase.Active) return step;
        return step.ThenEach(s.ConsumerGroups, (after, group) => Pass(after, group, i, i.NowMs));
    }

    private Step OnRegexMatched(CoordinatorState s, RegexMatched i) =>
        ConsumerGroupOf(s, i.Group) is { } group ? Pass(s, group, i, i.NowMs) : new(s, [], Ignored: "no such group");

    private static ConsumerGroup? ConsumerGroupOf(CoordinatorState s, string name) =>
        s.Phase == CoordinatorPhase.Active ? s.Groups.GetValueOrDefault(name)?.Kind as ConsumerGroup : null;

    private Step Pass(CoordinatorState s, ConsumerGroup g, GroupInput input, long nowMs)
    {
        var step = ConsumerGroups.Take(g, input, s.Facts);
        return new Step(s, step.Effects).Then(after => Save(after, step.State, nowMs)) with { Ignored = step.Ignored };
    }

    /// <summary>Writes all changes of a group as one batch, unless another is under way. So the log always holds a
    /// state that the group has had. The members are answered once it holds the state that they are told of.</summary>
    [Rule("GROUP-CONSUMER-11")]
    private Step Save(CoordinatorState s, ConsumerGroup g, long nowMs)
    {
        var group = s.Groups[g.Name];
        if (g.IsSaving) return new(s.With(group with { Kind = g }), []);

        var next = group with { Kind = g with { Unsaved = [], Replies = [], IsSaving = !g.Unsaved.IsEmpty } };
        if (!g.Unsaved.IsEmpty)
            return Append(s.With(next), new StoreConsumers(g.Name, g.Unsaved, g.Replies),
                RecordsOf(g.Name, g.Unsaved, g));

        var answered = new Step(s.With(next), [.. g.Replies.Select(reply => reply.ToAnswer())]);
        return MustDowngrade(g, s.Facts) ? answered.Then(after => Downgrade(after, g, nowMs)) : answered;
    }

    private Step OnConsumersStored(CoordinatorState s, ConsumerGroup g, StoreConsumers p, long nowMs) =>
        new Step(s, [.. p.Replies.Select(reply => reply.ToAnswer())])
            .Then(after => Save(after, g with { IsSaving = false }, nowMs));

    /// <summary>The batch may be in the log or not, so the next one has its keys too.</summary>
    [Rule("GROUP-CONSUMER-12")]
    private Step OnConsumersNotStored(CoordinatorState s, Group group, StoreConsumers p, AppendFailed i)
    {
        var g = (ConsumerGroup)group.Kind;
        var unsaved = g with { Unsaved = g.Unsaved.Union(p.Keys), IsSaving = false, Replies = [] };
        return new(s.With(group with { Kind = unsaved }),
        [
            .. p.Replies.Concat(g.Replies).Select(reply => reply.Refused(i.Error)),
            new SetRebalanceAlarm(group.Name, i.NowMs + settings.StoreRetryMs),
        ]);
    }

    /// <summary>A consumer group has no rebalance that could time out, so its timer only retries a write.</summary>
    [Rule("GROUP-CONSUMER-12")]
    private Step RetrySave(CoordinatorState s, ConsumerGroup g, long nowMs) => Save(s, g, nowMs);

    /// <summary>Kafka's coordinators expect the deletions first, and those of a group's parts before the group's.
    /// </summary>
    /// <param name="g">Null deletes all the keys.</param>
    private static ImmutableArray<GroupRecord> RecordsOf(string name, ImmutableSortedSet<ConsumerKey> keys,
        ConsumerGroup? g)
    {
        var records = keys.Select(key => new ConsumerRecord(name, key, g?.ValueOf(key))).ToList();
        return
        [
            .. records.Where(record => record.Value is null).Reverse().Select(GroupRecord (record) =>
                record.Key == ConsumerKey.ClassicGroup ? new GenerationRecord(name, null) : record),
            .. records.Where(record => record.Value is not null),
        ];
    }

    /// <summary>A record that stores or deletes a classic group also deletes the consumer group that it was.</summary>
    private static ImmutableArray<GroupRecord> WithDeletions(
        CoordinatorState s, PendingAppend purpose, ImmutableArray<GroupRecord> records) =>
        purpose is not StoreConsumers && records is [.., GenerationRecord last]
        && s.Groups.GetValueOrDefault(last.Group) is { } group
            ? [.. RecordsOf(group.Name, [.. group.Kind.Keys], null), .. records]
            : records;

    private static CoordinatorState ApplyToConsumers(CoordinatorState s, ConsumerRecord record)
    {
        var group = s.Groups.GetValueOrDefault(record.Group) ?? Group.New(record.Group, 0);
        if (record.Value is null && group.Kind is ClassicGroup) return s;

        var isDeleted = record.Value is null && record.Key == ConsumerKey.Epoch;
        var g = group.Kind as ConsumerGroup ?? new(record.Group);
        return Kept(s, group with { Kind = isDeleted ? ClassicGroup.Plain : g.After(record.Key, record.Value) });
    }

    /// <summary>Only a damaged log has a classic group's record beside those of a consumer group.</summary>
    private Step StartConsumers(CoordinatorState s, ConsumerGroup g, LogRead i)
    {
        var group = s.Groups[g.Name].WithOnlyOffsets(0) with { ProtocolType = ConsumerGroups.ProtocolType };
        return Pass(s.With(group), g, i, i.NowMs);
    }

    private bool MustDowngrade(ConsumerGroup g, ClusterFacts facts) =>
        facts.Settings.Downgrades && g.Members.Count > 0 && g.Members.Count <= settings.MaxSize
        && g.Members.Values.All(member => member.Classic is not null)
        && ConsumerGroups.HaveCommonProtocol([.. g.Members.Values.Select(member => member.Classic!)]);

    /// <summary>The last member of the consumer protocol has gone, so the others choose a leader again. The log learns
    /// of this with the leader's first assignment, and until then the next coordinator would do the same.</summary>
    [Rule("GROUP-MIGRATE-4")]
    private Step Downgrade(CoordinatorState s, ConsumerGroup g, long nowMs) =>
        PrepareRebalance(s, Downgraded(s, g, nowMs) with { Phase = GroupPhase.Stable }, nowMs);

    private static Group Downgraded(CoordinatorState s, ConsumerGroup g, long nowMs)
    {
        var members = g.Members.ToImmutableSortedDictionary(m => m.Key, m => new Member(
            m.Key, m.Value.Instance, m.Value.ClientId, m.Value.ClientHost, m.Value.Classic!.SessionTimeoutMs,
            m.Value.RebalanceTimeoutMs, m.Value.Classic.Protocols, ConsumerGroups.ClassicAssignment(g, m.Key, s.Facts),
            JoinToken: null, SyncToken: null, g.Deadlines[m.Key].SessionMs), StringComparer.Ordinal);
        return s.Groups[g.Name] with
        {
            Kind = new ClassicGroup(Superseded: [.. g.Keys]),
            Generation = g.AssignmentEpoch,
            Members = members,
            SinceMs = nowMs,
        };
    }
}
