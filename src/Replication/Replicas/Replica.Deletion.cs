using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>
/// The leader's rules for DeleteRecords. It deletes the records at once, and responds when the in-sync followers have
/// deleted them too.
/// </summary>
public partial class Replica
{
    /// <summary>The leader deletes committed records below an offset, if the topic allows that.</summary>
    [Rule("REPL-READ-3")]
    protected virtual Step OnDeleteRecords(ReplicaState s, DeleteRecordsReceived i)
    {
        var offset = i.Offset == DeleteRecordsReceived.AllCommitted ? DeletableUpTo(s) : i.Offset;
        if (s.Lead is not { } lead) return RefuseDeletion(s, i, ReplicaError.NotLeader);
        if (!i.IsAllowed) return RefuseDeletion(s, i, ReplicaError.PolicyViolation);
        if (offset < 0 || offset > DeletableUpTo(s)) return RefuseDeletion(s, i, ReplicaError.OffsetOutOfRange);

        var next = s with { Lead = lead with { Deletions = lead.Deletions.Add(new(i.Token, offset)) } };
        return AcknowledgeDeleted(
            offset > s.Log.Start ? new(StartLogAt(next, offset), [new MoveLogStart(offset)]) : new(next, []));
    }

    /// <summary>
    /// Returns the low watermark: the lowest log start offset in the ISR, or −1 if a member hasn't reported its log
    /// start offset yet.
    /// </summary>
    [Rule("REPL-READ-4")]
    public virtual long LowWatermarkOf(ReplicaState s) => Retention.LowWatermark(
        s.Log.Start, me, MaximalIsr(s), s.Lead!.Followers.ToImmutableSortedDictionary(f => f.Broker, f => f.LogStart));

    /// <summary>A DeleteRecords request has timed out. The records stay deleted on the leader.</summary>
    [Rule("REPL-READ-4")]
    protected virtual Step OnDeleteExpired(ReplicaState s, DeleteExpired i)
    {
        if (s.Lead is not { } lead || lead.Deletions.All(one => one.Token != i.Token))
            return new(s, [], Ignored: "the client already has its response");

        return new(s with { Lead = lead with { Deletions = lead.Deletions.RemoveAll(one => one.Token == i.Token) } },
            [new AnswerDelete(i.Token, ReplicaError.RequestTimedOut, -1)]);
    }

    private Step AcknowledgeDeleted(Step step) => step.State.Lead!.Deletions.IsEmpty ? step : step.Then(AnswerDeleted);

    private Step AnswerDeleted(ReplicaState s)
    {
        var (waiting, low) = (s.Lead!.Deletions, LowWatermarkOf(s));
        return new(s with { Lead = s.Lead with { Deletions = waiting.RemoveAll(one => one.Offset <= low) } },
            [.. from one in waiting where one.Offset <= low select new AnswerDelete(one.Token, default, low)]);
    }

    private static Step RefuseDeletion(ReplicaState s, DeleteRecordsReceived i, ReplicaError error) =>
        new(s, [new AnswerDelete(i.Token, error, -1)], Ignored: $"refused: {error}");
}
