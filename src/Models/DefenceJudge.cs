using System.Numerics;
using Reference.Replication.Replicas;
using static Reference.Models.Compiled.Transactions.Defending;
using static Reference.Models.TransactionsView;
using M = Reference.Models.Compiled.Transactions;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Models;

/// <summary>Checks how a partition's leader keeps late markers and verifications out of a producer's next transaction,
/// against <c>JudgeDefence</c> in spec/proofs/Transactions.dfy.</summary>
[Rule("TXN-INV-30")]
internal static class DefenceJudge
{
    public static Refusal? Refuses(ReplicaState was, ReplicaInput input, Step step)
    {
        // ProducersJudge checks the expiry of producers.
        if (was.Lead is not { } lead || step.State.Lead is not { } next || input is ProducersIdle) return null;
        var received = (input as ProducersRead)?.Waiting ?? input as ProduceReceived;
        var isOfTransaction = received?.Idempotent is { Kind: not BatchKind.Idempotent };
        if (!isOfTransaction && lead.Verifications == next.Verifications
            && ReferenceEquals(lead.MarkerRetries, next.MarkerRetries)) return null;

        var known = (input as ProducersRead)?.Producers ?? lead.Producers;
        var requests = lead.Verifications.SelectMany(one => one.Waiting).Concat(isOfTransaction ? [received!] : []);
        var ids = next.Verifications.Select(one => one.ProducerId)
            .Union(requests.Select(request => request.Idempotent!.Value.ProducerId))
            .Union(ReferenceEquals(lead.MarkerRetries, next.MarkerRetries) ? [] : lead.MarkerRetries.Keys);
        // In a new leader epoch, the count of retries starts again.
        var start = was.Partition!.LeaderEpoch == step.State.Partition!.LeaderEpoch
            ? lead
            : lead with { MarkerRetries = lead.MarkerRetries.Clear() };
        foreach (var id in ids)
        {
            var defence = ViewOf(step.State, start, known, id);
            var own = requests.Where(request => request.Idempotent!.Value.ProducerId == id);
            foreach (var (action, what) in Actions(id, own, known?.States.GetValueOrDefault(id), step)
                .Append((create_Retain(ViewOf(step.State, next, next.Producers ?? known, id)), "its new state")))
            {
                if (Refused(M.__default.JudgeDefence(defence, action), what) is { } refusal) return refusal;
                defence = M.__default.AfterDefence(defence, action);
            }
        }
        return null;
    }

    private static IEnumerable<(M._IDefending, object)> Actions(
        long id, IEnumerable<ProduceReceived> requests, ProducerState? state, Step step)
    {
        foreach (var request in requests)
        {
            var batch = request.Idempotent!.Value;
            var isAppended = step.Effects.Any(e => (e as Append)?.Token == request.Token);
            if (batch.IsMarker && (isAppended || IsAccepted(request, step)))
                yield return (create_Ending(StampOf(request, batch), isAppended), batch);
            else if (isAppended && !(state is { IsInTransaction: true } && state.Epoch == batch.Epoch))
                yield return (create_Opening(batch.Epoch), batch);
        }
        foreach (var question in step.Effects.OfType<VerifyTransaction>().Where(e => e.ProducerId == id))
            yield return (create_Question(question.Epoch), question);
    }

    private static bool IsAccepted(ProduceReceived marker, Step step) =>
        step.Effects.OfType<AnswerProduce>().FirstOrDefault(e => e.Token == marker.Token) is { } answer
            ? answer.Error == ReplicaError.None
            : step.State.Lead!.CommitWaiters.Any(waiter => waiter.Token == marker.Token);

    /// <summary>The abort of a hanging transaction is no coordinator's try, so it has no fence in the model.</summary>
    private static M._IStamp StampOf(ProduceReceived request, ProducerBatch marker) => M.Stamp.create(
        marker.CoordinatorEpoch,
        request.Fence is { LastOffset: null } fence
            ? M.Option<M._IFence>.create_Some(M.Fence.create(fence.LeaderEpoch.Value, fence.Retries))
            : M.Option<M._IFence>.create_None());

    private static M._IDefence ViewOf(ReplicaState s, Leadership lead, Producers? known, long id) => M.Defence.create(
        s.Partition!.LeaderEpoch.Value, known?.States.GetValueOrDefault(id)?.CoordinatorEpoch ?? int.MinValue,
        lead.MarkerRetries.GetValueOrDefault(id),
        Dafny.Set<BigInteger>.FromCollection(
            from one in lead.Verifications where one.ProducerId == id && !one.SawMarker select (BigInteger)one.Epoch));
}
