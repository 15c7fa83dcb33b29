using Reference.Models;
using Reference.Replication.Groups;
using Reference.Replication.Transactions;
using Reference.Worlds.Nodes;
using AnswerProduce = Reference.Replication.Replicas.AnswerProduce;
using BatchKind = Reference.Replication.Replicas.BatchKind;

namespace Reference.Worlds.Transactions;

/// <summary>The host of the group coordinator, whose log is the last partition. The group reads one input
/// partition.</summary>
internal sealed partial record TransactionWorld
{
    private const string GroupName = "g";
    private const int PlainOffset = 9, SessionMs = 10_000, MembershipToken = -1;

    private static readonly TopicPartition InputPartition = new("input", 0);

    private int Owner => _setup.Faults.Rebalances > _faults.Rebalances ? 1 : 0;

    private static ImmutableSortedDictionary<TopicPartition, CommittedOffset> OffsetsOf(int offset) =>
        ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty.Add(InputPartition, new(offset, -1, "", 0));

    private static OffsetsRequested OffsetFetch(bool requiresStable) =>
        new(0, GroupName, [InputPartition], 0) { RequiresStable = requiresStable };

    private int? FetchOffset(bool requiresStable) => FetchOffset(_group, requiresStable);

    /// <summary>Returns the group's offset, 0 if it has none, or null if the consumer must ask again.</summary>
    private int? FetchOffset(CoordinatorState group, bool requiresStable) =>
        AnswerFetch(group, requiresStable).Step.Effects
            is [Answer { Body: OffsetsAnswer { Unstable.IsEmpty: true, Offsets: [var found] } }]
            ? (int)(found.Offset?.Offset ?? 0)
            : null;

    /// <summary>Returns the stable offset from the deposed coordinator, or null if it gives none. Nothing that it
    /// writes is committed.</summary>
    private long? FetchFromDeposed() => _deposedGroup is not null
        && _cores.Groups.Take(_deposedGroup, OffsetFetch(requiresStable: true)).Effects
            is [Answer { Body: OffsetsAnswer { Unstable.IsEmpty: true, Offsets: [var found] } }]
            ? found.Offset?.Offset ?? 0
            : null;

    /// <summary>Returns the step that answers an OffsetFetch. A write that confirms the coordinator's leadership is
    /// committed at once, because it changes nothing.</summary>
    private (CoordinatorState Before, GroupInput Input, Step<CoordinatorState, GroupEffect> Step) AnswerFetch(
        CoordinatorState group, bool requiresStable)
    {
        var fetch = OffsetFetch(requiresStable);
        var step = _cores.Groups.Take(group, fetch);
        if (step.Effects is not [Append write]) return (group, fetch, step);
        var confirmed = new Appended(write.Number, 0);
        return (step.State, confirmed, _cores.Groups.Take(step.State, confirmed));
    }

    private TransactionWorld AskGroup(Message m)
    {
        var client = _clients[m.Client];
        if (m.Kind == MessageKind.FetchOffset)
        {
            var (input, fetch) = (FetchOffset(requiresStable: true)!.Value, AnswerFetch(_group, requiresStable: true));
            return Objecting(JudgeGroupStep(fetch.Before, fetch.Input, fetch.Step))
                .With(m.Client, client with { Stage = ClientStage.Adding, IsWaiting = false, Input = input })
                .Says(m.Client + 1, () => $"offset {input}", from: NodeOf(m.Partition));
        }
        return Group(m, m.Kind switch
        {
            MessageKind.Marker => new MarkerRequested(
                m.Token, new(m.Producer, m.Commit, m.CoordinatorEpoch, m.EndsEarlierEpoch) { Fence = m.Fence }),
            MessageKind.PlainCommit => new CommitRequested(
                m.Token, GroupName, client.Generation, NameOfId(client.Id), null, OffsetsOf(m.Value), 0),
            _ => new TransactionalCommitRequested(m.Token, GroupName, client.Generation, NameOfId(client.Id), null,
                NameOfId(client.Id), m.Producer, OffsetsOf(m.Value), 0),
        });
    }

    /// <summary>The records about members are committed at once. All others go through the partition.</summary>
    private TransactionWorld Group(Message cause, GroupInput input)
    {
        var step = new CoordinatorNode(_cores.Groups, KeptAlarms.None) { State = _group }.Take(input);
        var world = Objecting(JudgeGroupStep(_group, input, step.Step)) with { _group = step.Next.State };
        foreach (var write in step.Writes)
            world = write.Records is [GenerationRecord members]
                ? (world with { _membership = members }).Group(cause, new Appended(write.Number, 0))
                : world.Produce(cause);
        foreach (var answer in step.Answers)
            if (answer.Token != MembershipToken)
                world = world.Respond(answer.Token, (short)answer.Body.Error, ProducerIdentity.None);
        return world;
    }

    private Objection? JudgeGroupStep(
        CoordinatorState before, GroupInput input, Step<CoordinatorState, GroupEffect> step) => Objection.Of(
        ProvedModels.Refuses(_cores.Groups, before, input, step, _setup.CheckedIds), "The group's coordinator",
        NodeOf(_setup.Partitions));

    private TransactionWorld OnGroupAppended(AnswerProduce e)
    {
        var number = _group.Appends.FirstOrDefault(append => e.Token == append.Value switch
        {
            StorePendingOffsets p => p.Token,
            StoreMarker p => p.Token,
            StoreOffsets p => p.Token,
            _ => MembershipToken,
        }).Key;
        return Group(default,
            e.Error == 0 ? new Appended(number, 0) : new AppendFailed(number, (GroupError)e.Error, 0));
    }

    private TransactionWorld OnCommitPlainly() =>
        AskGroup(new(MessageKind.PlainCommit, Owner, 0, _setup.Partitions, ProducerIdentity.None)
        {
            Value = PlainOffset,
        });

    /// <summary>The consumer of producer 1 is removed without noticing it, and that of producer 2 joins.</summary>
    private TransactionWorld OnRebalance() =>
        Group(default, new LeaveRequested(MembershipToken, GroupName, [(NameOfId(0), null)], 0)).Join(1);

    private TransactionWorld Join(int client)
    {
        var member = NameOfId(client);
        var joined = Group(default, new JoinRequested(MembershipToken, GroupName, "", member, null, "", "", SessionMs,
            SessionMs, "consumer", [new("range", default)], MustKnowId: false, 0));
        var generation = joined._group.Groups.GetValueOrDefault(GroupName)?.Generation ?? -1;
        return joined
            .Group(default, new SyncRequested(MembershipToken, GroupName, generation, member, null,
                Replication.Groups.Group.ByName<Opaque>(), 0))
            .With(client, _clients[client].Begin(0, _setup) with { Generation = generation });
    }

    private TransactionWorld LoadGroup() =>
        Loading(_group.Epoch + 1).Aggregate(this, (world, input) => world.Group(default, input));

    private GroupInput[] Loading(int epoch)
    {
        var offsets = _partitions[_setup.Partitions].Log.Select(GroupRecord (entry) => entry switch
        {
            { IsPlain: true } => new OffsetRecord(GroupName, InputPartition, new(entry.Value, -1, "", 0)),
            { IsRecord: true } =>
                new PendingOffsetRecord(GroupName, InputPartition, new(entry.Value, -1, "", 0), entry.Batch.ProducerId),
            _ => new MarkerRecord(entry.Batch.ProducerId, entry.Batch.Kind == BatchKind.Commit),
        });
        var records = _membership is null ? offsets : offsets.Prepend(_membership);
        return [new Elected(epoch), new RecordsRead(epoch, [.. records]), new LogRead(epoch, 0)];
    }
}
