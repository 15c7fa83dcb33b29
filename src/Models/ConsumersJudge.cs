using System.Numerics;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using static Reference.Models.Compiled.Consumers.Action;
using M = Reference.Models.Compiled.Consumers;
using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Models;

/// <summary>Checks a coordinator's step against the model in spec/proofs/Consumers.dfy, for each group that uses the
/// consumer protocol before and after it.</summary>
[Rule("GROUP-INV-30")]
internal sealed class ConsumersJudge(CoordinatorState was, GroupInput input, Step step, ConsumerGroup before,
    ConsumerGroup after)
{
    public const string Invariant = "GROUP-INV-30";
    public const string Claim = "the proved model of consumer groups allows each step of a coordinator";

    /// <summary>The model knows members and partitions by numbers, which have a meaning only within one step.</summary>
    private readonly Dictionary<object, BigInteger> _numbers = [];

    public static Refusal? Refuses(CoordinatorState was, GroupInput input, Step step)
    {
        if (was.Phase != CoordinatorPhase.Active || step.State.Phase != CoordinatorPhase.Active) return null;
        foreach (var name in input is GroupRequest request ? [request.Group] : was.Groups.Keys)
            if (was.Groups.GetValueOrDefault(name)?.Kind is ConsumerGroup before
                && step.State.Groups.GetValueOrDefault(name)?.Kind is ConsumerGroup after
                && (input is GroupRequest || !ReferenceEquals(before, after))
                && new ConsumersJudge(was, input, step, before, after).Judge() is { } refusal) return refusal;
        return null;
    }

    private Refusal? Judge()
    {
        var coordinator = ViewOf(before, was);
        foreach (var (action, what) in Outcome().Concat(Changes()).Concat(Effects())
            .Append((create_Become(ViewOf(after, step.State)), "its new state")))
        {
            if (M.__default.Judge(coordinator, action) is { is_Allowed: false } guard)
                return Guards.Describe(guard) with { What = $"{what} in the group {before.Name}" };
            coordinator = M.__default.After(coordinator, action);
        }
        return null;
    }

    private IEnumerable<(M._IAction, string)> Outcome()
    {
        if (input is Appended stored && IsOwn(was.Appends.GetValueOrDefault(stored.Append)))
            yield return (create_Stored(), "a write");
        if (input is AppendFailed failed && IsOwn(was.Appends.GetValueOrDefault(failed.Append)))
            yield return (create_NotStored(), "a write");
    }

    private IEnumerable<(M._IAction, string)> Changes()
    {
        var gone = before.Members.Keys.Where(id => !after.Members.ContainsKey(id)).ToList();
        foreach (var (id, member) in after.Members.Where(member => !before.Members.ContainsKey(member.Key)))
        {
            // A member whose id the coordinator has just chosen owns nothing under it.
            var listed = SetOf(input is JoinRequested { Member: "" } ? [] : ListedBy(id));
            yield return (before.IdOfInstance(member.Instance) is { } former && gone.Remove(former)
                ? create_TakeOver(NumberOf(former), NumberOf(id), listed)
                : create_Join(NumberOf(id), listed), $"the admission of {id}");
        }
        foreach (var id in gone) yield return (create_Remove(NumberOf(id)), $"the removal of {id}");
        yield return (create_Raise(after.Epoch), $"the epoch {after.Epoch}");
        foreach (var id in after.Members.Keys.Where(id =>
            !ReferenceEquals(before.AssignmentOf(id), after.AssignmentOf(id))))
            yield return (create_Move(NumberOf(id), ViewOf(after.AssignmentOf(id)), SetOf(ListedBy(id))),
                $"the assignment of {id}");
    }

    /// <summary>A member that lists no partitions in this step may own all that it holds.</summary>
    private IEnumerable<TopicIdPartition> ListedBy(string id) => input switch
    {
        ConsumerHeartbeatReceived { Epoch: MemberAssignment.Away } i when i.Member == id => [],
        ConsumerHeartbeatReceived { Owned: { } owned } i when i.Member == id => owned,
        JoinRequested i when (i.Member.Length == 0 ? i.NewMember : i.Member) == id
            && ConsumerProtocol.ReadSubscription(i.Protocols[0].Metadata) is { } wanted => was.Facts.Find(wanted.Owned),
        _ => before.AssignmentOf(id).Assigned.Keys.Concat(before.AssignmentOf(id).Revoking.Keys),
    };

    private IEnumerable<(M._IAction, string)> Effects()
    {
        var answers = step.Effects.OfType<Answer>().Select(ViewOf).OfType<M._IReply>();
        var replies = ViewOf([.. after.Replies, .. BatchOf(step.State)?.Replies ?? []]).Elements.Concat(answers);
        foreach (var reply in replies.Where(reply => reply.dtor_token == (input as GroupRequest)?.Token))
            yield return (create_Prepare(reply), "a response");
        foreach (var effect in step.Effects)
            if (effect is Answer answer && ViewOf(answer) is { } reply)
                yield return (create_Answer(reply), "a response");
            else if (effect is Append append && IsOwn(step.State.Appends.GetValueOrDefault(append.Number)))
                yield return (WriteOf([.. append.Records.OfType<ConsumerRecord>()]), "a write");
            else if (effect is Append or AppendInTransaction && Commit() is var (id, epoch, partitions))
                foreach (var named in partitions)
                    yield return (create_AcceptCommit(NumberOf(id), epoch, NumberOf(was.Facts.Find(named) ?? default)),
                        $"the commit of {id} for {named}");
    }

    /// <summary>Returns null for a commit that needs no member: one to an empty group, or that of a transaction that
    /// names none.</summary>
    private (string Id, int Epoch, IEnumerable<TopicPartition> Partitions)? Commit() => input switch
    {
        CommitRequested { Generation: < 0 } or TransactionalCommitRequested { Generation: < 0 }
            when before.Members.IsEmpty => null,
        TransactionalCommitRequested { Generation: < 0, Member: "", Instance: null } => null,
        CommitRequested i => (i.Member, i.Generation, i.Offsets.Keys),
        TransactionalCommitRequested i => (i.Member, i.Generation, i.Offsets.Keys),
        _ => null,
    };

    private M._IAction WriteOf(List<ConsumerRecord> records)
    {
        var values =
            records.Aggregate(new ConsumerGroup(before.Name), (g, record) => g.After(record.Key, record.Value));
        return create_Write(ViewOf(records.Select(record => record.Key)), ViewOf(values, values.Assignments.Keys));
    }

    private bool IsOwn(PendingAppend? pending) => pending is StoreConsumers && pending.Group == before.Name;

    private StoreConsumers? BatchOf(CoordinatorState s) => (StoreConsumers?)s.Appends.Values.LastOrDefault(IsOwn);

    private M._ICoordinator ViewOf(ConsumerGroup g, CoordinatorState s) => M.Coordinator.create(
        ViewOf(g, g.Members.Keys), ViewOf(g.Unsaved), ViewOf(g.Replies),
        BatchOf(s) is { } batch
            ? M.Batch.create_Batch(ViewOf(batch.Keys), ViewOf(batch.Replies))
            : M.Batch.create_NoBatch(),
        Dafny.Set<M._IReply>.Empty);

    private M._IGroup ViewOf(ConsumerGroup g, IEnumerable<string> members) => M.Group.create(g.Epoch,
        Dafny.Map<BigInteger, M._IMember>.FromCollection(
            members.Select(id => new Dafny.Pair<BigInteger, M._IMember>(NumberOf(id), ViewOf(g.AssignmentOf(id))))));

    private M._IMember ViewOf(MemberAssignment a) => M.Member.create(a.Epoch > 0 ? a.Epoch : M.__default.NoEpoch,
        Dafny.Map<BigInteger, BigInteger>.FromCollection(a.Assigned.Concat(a.Revoking)
            .Select(held => new Dafny.Pair<BigInteger, BigInteger>(NumberOf(held.Key), held.Value))));

    private Dafny.ISet<M._IKey> ViewOf(IEnumerable<ConsumerKey> keys) => Dafny.Set<M._IKey>.FromCollection(keys
        .Where(key => key.Kind is ConsumerKeyKind.Epoch or ConsumerKeyKind.Assignment)
        .Select(key =>
        key == ConsumerKey.Epoch ? M.Key.create_EpochKey() : M.Key.create_MemberKey(NumberOf(key.Name))));

    private Dafny.ISet<M._IReply> ViewOf(ImmutableArray<MemberReply> replies) =>
        Dafny.Set<M._IReply>.FromCollection(replies.Select(reply => ViewOf(reply.ToAnswer())).OfType<M._IReply>());

    /// <summary>Only a response that lists partitions matters.</summary>
    private M._IReply? ViewOf(Answer answer) =>
        answer.Body is ConsumerHeartbeatAnswer { Member: { } id, Assigned: { IsEmpty: false } assigned }
            ? M.Reply.create(answer.Token, NumberOf(id), SetOf(assigned))
            : null;

    private Dafny.ISet<BigInteger> SetOf(IEnumerable<TopicIdPartition> partitions) =>
        Dafny.Set<BigInteger>.FromCollection(partitions.Select(partition => NumberOf(partition)));

    private BigInteger NumberOf(object name) =>
        _numbers.TryGetValue(name, out var number) ? number : _numbers[name] = _numbers.Count;
}
