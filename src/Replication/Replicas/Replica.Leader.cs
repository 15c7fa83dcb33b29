using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>The leader's rules for its log. The leader appends records, lets followers fetch them, and decides when
/// they are committed.</summary>
public partial class Replica
{
    /// <summary>A producer has sent a batch, and the leader appends it to its log. If the ISR is too small, the leader
    /// refuses a batch with acks=all.</summary>
    [Rule("REPL-PRODUCE-1")]
    protected virtual Step OnProduceReceived(ReplicaState s, ProduceReceived i)
    {
        if (s.Lead is null) return RefuseProduce(s, i, ReplicaError.NotLeader);
        if (i.Acks == Acks.All && !MayAppend(s)) return RefuseProduce(s, i, ReplicaError.NotEnoughReplicas);

        return i.Idempotent is { } batch ? OnIdempotentBatch(s, i, batch) : AppendBatch(s, i);
    }

    private Step AppendBatch(ReplicaState s, ProduceReceived i)
    {
        var epoch = s.Partition!.LeaderEpoch;
        var batch = new Batch(epoch, s.Log.End, s.Log.End + i.Records - 1);
        var next = s with
        {
            Log = s.Log with { End = batch.LastOffset + 1, Epochs = s.Log.Epochs.Enter(epoch, batch.BaseOffset) },
            Lead = WithWaiter(s.Lead!, i, batch.BaseOffset, batch.LastOffset),
        };
        var step = new Step(next, next.Log.Epochs.Last == s.Log.Epochs.Last
            ? [new Append(i.Token, batch)]
            : [new WriteEpoch(epoch, batch.BaseOffset), new Append(i.Token, batch)]);
        if (AcknowledgedEnd(next) < next.Log.End) step = step.Then(new Flush(next.Log.End));
        return step.Then(Advance);
    }

    /// <summary>Returns whether the ISR has enough members for a batch with acks=all.</summary>
    [Rule("REPL-ACK-1")]
    protected virtual bool MayAppend(ReplicaState s) => s.Partition!.Isr.Count >= EffectiveMinInSync(s);

    /// <summary>A follower's fetch tells the leader which records the follower has. The leader then checks whether more
    /// records are committed, and whether the follower can join the ISR.</summary>
    [Rule("REPL-FETCH-1")]
    protected virtual Step OnFetchReceived(ReplicaState s, FetchReceived i)
    {
        var fetchable = FetchableBy(s, i.LeaderEpoch, i.Offset);
        if (fetchable.Error != ReplicaError.None)
            return new(s, [AnswerTo(s, i, fetchable)], Ignored: "the follower gets an error");

        var lead = s.Lead!;
        var at = IndexOf(lead.Followers, i.Replica);
        if (at < 0)
            return new(s, [AnswerTo(s, i, fetchable with { Error = ReplicaError.UnknownTopicOrPartition })],
                Ignored: "the sender has no replica of this partition");
        if (!HasCurrentBrokerEpoch(i))
            return new(s, [AnswerTo(s, i, fetchable with { Error = ReplicaError.StaleBrokerEpoch })],
                Ignored: "the fetch does not name the broker's current registration");
        var before = lead.Followers[at];
        if (i.BrokerEpoch < before.BrokerEpoch) return new(s, [], Ignored: "the broker has registered again since");
        if (DivergenceOf(s, i.LastEpoch, i.Offset) is not null)
            return new(s, [AnswerTo(s, i, fetchable with { UpTo = i.Offset })], Ignored: "the logs differ");

        var after = new Follower(i.Replica, i.BrokerEpoch, i.Offset, CaughtUpMs(s, before, i), i.NowMs, s.Log.End)
        {
            LogStart = i.LogStart,
            UnreachedEnd = UnreachedEnd(before, i.Offset),
        };
        var step = Advance(s with { Lead = lead with { Followers = lead.Followers.SetItem(at, after) } });
        step = step.Then(AnswerTo(step.State, i, FetchableBy(step.State, i.LeaderEpoch, i.Offset)));
        return MayJoin(step.State, after)
            ? step.Then(next => ChangeIsr(next, next.Partition!.Isr.Add(i.Replica), after))
            : step;
    }

    /// <summary>Returns whether a fetch request contains the follower's current broker epoch. Without this check, any
    /// client could pretend to be the follower.</summary>
    [Rule("REPL-FENCE-4")]
    protected virtual bool HasCurrentBrokerEpoch(FetchReceived i) =>
        i.BrokerEpoch != BrokerEpoch.Unknown && i.BrokerEpoch == i.Registered;

    /// <summary>Returns the time at which the follower last had every record of the leader. The time is in milliseconds
    /// of the leader's clock.</summary>
    /// <remarks>Under constant load, a follower never reaches the current end of the leader's log. So the leader also
    /// remembers where its log ended at the follower's previous fetch. A follower that has now reached this offset had
    /// caught up at that time.</remarks>
    [Rule("REPL-ISR-4")]
    protected virtual long CaughtUpMs(ReplicaState s, Follower before, FetchReceived i)
    {
        if (i.Offset >= s.Log.End) return i.NowMs;
        if (i.Offset >= before.LeaderEndAtFetch) return Math.Max(before.CaughtUpMs, before.FetchedMs);
        return before.UnreachedEnd is var (end, atMs) && i.Offset >= end ? atMs : before.CaughtUpMs;
    }

    /// <summary>Keeps one earlier log end until the follower has reached it. Otherwise a follower that stays more than
    /// one response behind would never count as caught up, however soon it gets each record.</summary>
    private static (long Offset, long AtMs)? UnreachedEnd(Follower before, long offset)
    {
        if (offset < before.UnreachedEnd?.Offset) return before.UnreachedEnd;
        var gotOnlySome = before.EndOffset >= 0 && before.EndOffset < offset && offset < before.LeaderEndAtFetch;
        return gotOnlySome ? (before.LeaderEndAtFetch, before.FetchedMs) : null;
    }

    /// <summary>Commits as many records as possible, and responds to producers whose requests have succeeded or failed.
    /// The leader calls this method after its state changes.</summary>
    protected Step Advance(ReplicaState s)
    {
        var step = Commit(s);
        step = AcknowledgeStored(step);
        step = AcknowledgeCommitted(step);
        step = AcknowledgeDeleted(step);
        return FailWaiting(step);
    }

    /// <summary>The leader moves its high watermark forward, as far as the in-sync replicas allow. All records below
    /// the high watermark are committed.</summary>
    [Rule("REPL-HW-2")]
    protected virtual Step Commit(ReplicaState s)
    {
        var highWatermark = HasMinInSync(s) ? HighWatermarkOf(s) : s.HighWatermark;
        return highWatermark <= s.HighWatermark
            ? new(s, [])
            : new(s with { HighWatermark = highWatermark }, [new HighWatermarkAdvanced(highWatermark)]);
    }

    /// <summary>Returns the lowest log end offset in the ISR, including the leader's. While the ISR is changing, both
    /// its old and its new members count.</summary>
    [Rule("REPL-HW-1")]
    protected virtual long HighWatermarkOf(ReplicaState s) =>
        HighWatermark.Of(AcknowledgedEnd(s), me, MaximalIsr(s), s.Lead!.Followers);

    /// <summary>Returns every replica that may be in the ISR. While an ISR change is in flight, these are all members
    /// of the old ISR and all members of the new ISR.</summary>
    [Rule("REPL-HW-3")]
    protected virtual BrokerSet MaximalIsr(ReplicaState s) =>
        s.Lead!.Change is { } change ? s.Partition!.Isr.Union(change.Isr) : s.Partition!.Isr;

    /// <summary>Returns whether the leader is allowed to commit records. The ISR must have its minimum size. In
    /// addition, every replica that is eligible to become leader must be in the ISR, or the next leader could lack
    /// committed records.</summary>
    [Rule("REPL-ACK-2")]
    protected virtual bool HasMinInSync(ReplicaState s) =>
        s.Partition!.Isr.Count >= EffectiveMinInSync(s) && s.Partition.Elr.IsEmpty;

    /// <summary>Returns the value of min.insync.replicas. If the partition has fewer replicas than this value, returns
    /// the number of replicas instead.</summary>
    protected static int EffectiveMinInSync(ReplicaState s) => Math.Min(s.MinInSync, s.Replicas.Count);

    private static AnswerFetch AnswerTo(ReplicaState s, FetchReceived i, Fetchable f) =>
        new(i.Replica, i.LeaderEpoch, f.Error, i.Offset, f.UpTo, f.HighWatermark, f.LogStart);

    private static int IndexOf(ImmutableArray<Follower> followers, BrokerId broker)
    {
        for (var at = 0; at < followers.Length; at++) if (followers[at].Broker == broker) return at;
        return -1;
    }
}
