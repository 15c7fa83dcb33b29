using Reference.Replication.Groups.Membership;
using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

public partial class Coordinator
{
    /// <summary>Called when this broker becomes a group coordinator. The coordinator discards any state in memory, and
    /// starts to load the consumer groups from the topic <c>__consumer_offsets</c>.</summary>
    [Rule("GROUP-LOAD-2")]
    protected virtual Step OnElected(CoordinatorState s, Elected i)
    {
        if (i.Epoch <= s.Epoch) return new(s, [], Ignored: "the election is not later than the latest term");

        return Unload(s)
            .Then(after => new(after with { Phase = CoordinatorPhase.Loading, Epoch = i.Epoch }, [new Load(i.Epoch)]));
    }

    /// <summary>The coordinator restores its groups from the records in its log. If several records have the same key,
    /// only the last one counts.</summary>
    [Rule("GROUP-LOAD-2")]
    protected virtual Step OnRecordsRead(CoordinatorState s, RecordsRead i)
    {
        if (s.Phase != CoordinatorPhase.Loading || i.Epoch != s.Epoch) return new(s, [], Ignored: "for another term");

        for (var (start, end) = (0, 0); start < i.Records.Length; start = end)
        {
            while (end < i.Records.Length && i.Records[end] is PendingOffsetRecord) end++;
            s = end == start ? ApplyRecord(s, i.Records[end++]) : WithPending(s,
                from PendingOffsetRecord r in i.Records[start..end]
                select new PendingOffset(r.Group, r.Partition, r.Value, r.ProducerId));
        }
        return new(s, []);
    }

    private CoordinatorState ApplyRecord(CoordinatorState s, GroupRecord record) => record switch
    {
        MarkerRecord r => EndTransaction(s, r.ProducerId, r.Commit, 0),
        OffsetRecord r => ApplyToGroup(Supersede(s, r.Group, [r.Partition]), r),
        ConsumerRecord r => ApplyToConsumers(s, r),
        _ => ApplyToGroup(s, record),
    };

    private static CoordinatorState ApplyToGroup(CoordinatorState s, GroupRecord record)
    {
        var group = s.Groups.GetValueOrDefault(record.Group) ?? Group.New(record.Group, 0);
        var folded = record switch
        {
            OffsetRecord { Value: { } value } r => group with { Offsets = group.Offsets.SetItem(r.Partition, value) },
            OffsetRecord r => group with { Offsets = group.Offsets.Remove(r.Partition) },
            GenerationRecord { Value: { } value } => Restored(group, value),
            GenerationRecord => group.WithOnlyOffsets(0) with { Kind = group.Kind },
            _ => throw new ArgumentException($"A coordinator can't handle the record {record}.", nameof(record)),
        };
        return Kept(s, folded);
    }

    /// <summary>Forgets a group of which the log holds nothing.</summary>
    private static CoordinatorState Kept(CoordinatorState s, Group group) =>
        group is { Generation: 0, ProtocolType: null, Offsets.IsEmpty: true, Kind: ClassicGroup }
            ? s with { Groups = s.Groups.Remove(group.Name) }
            : s.With(group);

    private static Group Restored(Group group, StoredGeneration stored) => group with
    {
        Phase = stored.Members.IsEmpty ? GroupPhase.Empty : GroupPhase.Stable,
        ProtocolType = stored.ProtocolType,
        Generation = stored.Generation,
        Protocol = stored.Protocol,
        Leader = stored.Leader,
        SinceMs = stored.SinceMs,
        Members = Group.ByName<Member>().AddRange(stored.Members.Select(m => KeyValuePair.Create(
            m.Id,
            new Member(m.Id, m.Instance, m.ClientId, m.ClientHost, m.SessionTimeoutMs, m.RebalanceTimeoutMs,
                [new(stored.Protocol ?? "", m.Subscription)], m.Assignment, null, null, 0)))),
    };

    /// <summary>Called when a new coordinator has read its whole log. The coordinator starts to serve its groups, and
    /// gives each member one session timeout to reconnect.</summary>
    [Rule("GROUP-LOAD-3")]
    protected virtual Step OnLogRead(CoordinatorState s, LogRead i)
    {
        if (s.Phase != CoordinatorPhase.Loading || i.Epoch != s.Epoch) return new(s, [], Ignored: "for another term");

        var step = new Step(s with { Phase = CoordinatorPhase.Active, DeletedTopics = s.DeletedTopics.Clear() }, []);
        step = step.ThenEach(s.ConsumerGroups, (after, group) => StartConsumers(after, group, i));
        if (!s.DeletedTopics.IsEmpty) step = step.Then(after => OnTopicsDeleted(after, new(s.DeletedTopics)));
        var members = s.Groups.Values.Where(group => group.Kind is ClassicGroup)
            .SelectMany(group => group.Members.Keys, (group, id) => (Group: group.Name, Id: id));
        return step.ThenEach(members, (after, member) => ExtendSession(after, member.Group, member.Id, i.NowMs));
    }

    /// <summary>This broker is no longer the coordinator, so it forgets all its groups. The broker responds to all
    /// waiting requests with NOT_COORDINATOR.</summary>
    [Rule("GROUP-LOAD-4")]
    protected virtual Step OnResigned(CoordinatorState s, Resigned i)
    {
        if (i.Epoch < s.Epoch) return new(s, [], Ignored: "a later term has already started");

        return Unload(s).Then(after => new(after with { Epoch = i.Epoch }, []));
    }

    private static Step Unload(CoordinatorState s)
    {
        var answers = ImmutableArray.CreateBuilder<GroupEffect>();
        foreach (var member in s.Groups.Values.SelectMany(g => g.Members.Values))
        {
            if (member.JoinToken is { } join)
                answers.Add(new Answer(join, JoinAnswer.Refused(GroupError.NotCoordinator, member.Id)));
            if (member.SyncToken is { } sync)
                answers.Add(new Answer(sync, new SyncAnswer(GroupError.NotCoordinator, default)));
        }
        var replies = s.Appends.Values.OfType<StoreConsumers>().SelectMany(pending => pending.Replies)
            .Concat(s.ConsumerGroups.SelectMany(group => group.Replies));
        answers.AddRange(replies.Select(reply => reply.Refused(GroupError.NotCoordinator)));
        foreach (var pending in s.Appends.Values)
        {
            if (pending is StoreOffsets offsets) answers.Add(new Answer(offsets.Token, new(GroupError.NotCoordinator)));
            if (pending is StorePendingOffsets undecided)
                answers.Add(new Answer(undecided.Token, new(GroupError.NotCoordinator)));
            if (pending is StoreMarker marker) answers.Add(new Answer(marker.Token, new(GroupError.NotCoordinator)));
            if (pending is ConfirmLeadership fetch)
                answers.Add(new Answer(fetch.Token, new OffsetsAnswer(GroupError.NotCoordinator, [])));
            if (pending is StoreReplacement replacement)
                answers.Add(new Answer(
                    replacement.Join.Token, JoinAnswer.Refused(GroupError.NotCoordinator, replacement.Join.Member)));
            if (pending is StoreOffsetDeletion some)
                answers.Add(new Answer(some.Token, new(GroupError.NotCoordinator)));
            if (pending is StoreDeletion deletion)
                answers.Add(new Answer(deletion.Token, new(GroupError.NotCoordinator)));
        }
        return new(CoordinatorState.Start with { LastAppend = s.LastAppend, Facts = s.Facts }, answers.ToImmutable());
    }
}
