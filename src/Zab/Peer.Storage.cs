namespace Reference.Zab;

/// <summary>This part of the class handles snapshots and writes to disk. A server waits until data is on its disk
/// before telling other servers that it has the data.</summary>
public partial class Peer
{
    private const long MostRetainedBytes = 32L << 20;

    /// <summary>Returns the server's state with one more disk write marked as in progress.</summary>
    private static NodeState WithPendingWrite(NodeState s, Write write) => s with
    {
        Durable = s.Durable.After(write),
        Outstanding = s.Outstanding with { Writes = s.Outstanding.Writes.Add(write) },
    };

    /// <summary>Starts a write to disk. This server doesn't tell other servers about the data until the write has
    /// finished.</summary>
    [Rule("ZAB-DISK-1")]
    protected static Step Write(NodeState s, Write write) => new(WithPendingWrite(s, write), [new Persist(write)]);

    /// <summary>Marks all unfinished disk writes as abandoned, because the server has stopped leading or following. The
    /// writes continue, but the server sends no message when they finish.</summary>
    [Rule("ZAB-DISK-2")]
    protected virtual NodeState AbandonWrites(NodeState s) =>
        s with { Outstanding = s.Outstanding with { Abandoned = s.Outstanding.Writes.Count } };

    /// <summary>Handles the completion of <c>count</c> disk writes, which finish in the order in which they were
    /// started. The server sends the messages that were waiting for those writes.</summary>
    /// <remarks>The server doesn't acknowledge writes that it started before it last stopped leading or following. If
    /// several transactions reached the disk together, one acknowledgement covers them all.</remarks>
    [Rule("ZAB-DISK-1"), Rule("ZAB-DISK-2")]
    protected virtual Step OnPersisted(NodeState s, int count)
    {
        var (writes, abandoned) = (s.Outstanding.Writes, s.Outstanding.Abandoned);
        var remaining = new Outstanding(writes.RemoveFirst(count), Math.Max(0, abandoned - count));
        var step = new Step(s with { Outstanding = remaining }, []);
        Zxid? appended = null;
        for (var i = 0; i < count; i++)
        {
            var write = writes[i];
            if (write is Append append) appended = i < abandoned ? null : append.Zxid;
            else if (write is AcceptEpoch or EnterEpoch)
            {
                appended = null;        // ACKEPOCH and ACKNEWLEADER also cover earlier appends
                step = OnEpochPersisted(step, write, isWaitedFor: i >= abandoned);
            }
            else if (write is GainVote) step = step.Then(OnVoteGained);
        }

        return appended is { } zxid ? step.Then(n => OnAppended(n, zxid)) : step;
    }

    private Step OnEpochPersisted(Step step, Write write, bool isWaitedFor) => write switch
    {
        AcceptEpoch w => new Step(step.State with { SyncedAcceptedEpoch = w.Epoch }, step.Effects)
            .Then(n => isWaitedFor ? OnEpochAccepted(n) : new(n, [])),
        EnterEpoch w => new Step(step.State with { SyncedCurrentEpoch = w.Epoch }, step.Effects)
            .Then(n => isWaitedFor ? OnEpochEntered(n) : new(n, [])),
        _ => step,
    };

    /// <summary>This server has finished writing its accepted epoch to disk. If the server is a follower, it confirms
    /// the epoch to its leader. If the server leads, it sends the epoch to its followers.</summary>
    [Rule("ZAB-DISC-4"), Rule("ZAB-DISC-5")]
    protected virtual Step OnEpochAccepted(NodeState s)
    {
        if (s.Following is { } following)
            return following.Stage == FollowerStage.Promising ? AnswerNewEpoch(s, promised: true) : new(s, []);
        return ProposeEpoch(s with { Leading = s.Leading! with { Promises = InsertSorted(s.Leading.Promises, Self) } })
            .Then(n => n.Phase == Phase.Discovery ? BeginSynchronization(n) : new(n, []));
    }

    /// <summary>Called when this server has stored the new epoch and the leader's history on disk. A follower confirms
    /// this by acknowledging the leader's NEWLEADER message. The leader needs such confirmations from a quorum, and now
    /// counts itself towards that quorum.</summary>
    [Rule("ZAB-SYNC-9"), Rule("ZAB-SYNC-10")]
    protected virtual Step OnEpochEntered(NodeState s)
    {
        if (s.Following is { } following)
            return following.Stage == FollowerStage.Entering ? AnswerNewLeader(s) : new(s, []);
        var counted = s with { Leading = s.Leading! with { Position = s.Leading.Initial } };
        return s.IsEstablished
            ? AdvanceCommit(counted)
            : Establish(counted with { Leading = counted.Leading with { Acks = InsertSorted(s.Leading.Acks, Self) } });
    }

    /// <summary>New transactions are on disk. A follower acknowledges them, and a leader checks whether a quorum now
    /// has them.</summary>
    [Rule("ZAB-BCAST-4"), Rule("ZAB-BCAST-5")]
    protected virtual Step OnAppended(NodeState s, Zxid zxid) =>
        s.Leading is { } term
            ? AdvanceCommit(s with { Leading = term with { Position = zxid } })
            : AnswerPropose(s, zxid);

    /// <summary>After a restart, a server applies its log up to the last commit that it noted on disk, without waiting
    /// for a leader. If the log ends before that zxid, the server applies the log only if its last transaction has the
    /// same epoch.</summary>
    [Rule("ZAB-DISK-10")]
    protected virtual Step OnCommitRecalled(NodeState s, Zxid zxid)
    {
        var last = s.Durable.History.TruncatedTo(zxid).Last;
        return last.Epoch == zxid.Epoch && last > s.Committed
            ? DeliverCommitted(s with { Committed = last })
            : Ignore(s, "the history has nothing more that is known to be committed");
    }

    /// <summary>Handles a request to take a snapshot. A snapshot lets the server drop applied transactions from memory.
    /// If no applied transactions are left in memory, the server ignores the request.</summary>
    [Rule("ZAB-DISK-4")]
    protected virtual Step OnSnapshotWanted(NodeState s) =>
        s.Delivered > s.Durable.History.Base
            ? new(s, [new TakeSnapshot(SnapshotPoint(s)) { Members = SnapshotMembers(s, SnapshotPoint(s)) }])
            : Ignore(s, "the last snapshot already contains everything");

    /// <summary>Returns the zxid of the last transaction that a new snapshot contains.</summary>
    [Rule("ZAB-DISK-4")]
    protected virtual Zxid SnapshotPoint(NodeState s) => s.Delivered;

    [Rule("ZAB-RECONF-1")]
    protected virtual MemberConfig? SnapshotMembers(NodeState s, Zxid zxid) => s.Durable.History.MembersAt(zxid);

    /// <summary>Frees memory after a snapshot has reached the disk. The server drops the transactions that the snapshot
    /// covers, but keeps the last few for slow followers.</summary>
    [Rule("ZAB-DISK-5")]
    protected virtual Step OnSnapshotTaken(NodeState s, Zxid zxid)
    {
        var history = s.Durable.History;
        if (zxid > s.Delivered) return Ignore(s, "this server hasn't delivered everything in the snapshot");
        var (surplus, bytes) = (history.IndexAfter(zxid), 0L);
        var oldest = Math.Max(0, surplus - settings.RetainedTransactions);
        while (surplus > oldest && (bytes += history.Entries[surplus - 1].Txn.Bytes.Length) <= MostRetainedBytes)
            surplus--;
        if (surplus <= 0) return Ignore(s, "there is nothing to remove from memory");
        var trimmed = history.TrimmedTo(history.Entries[surplus - 1].Zxid);
        return new(s with { Durable = s.Durable with { History = trimmed } }, []);
    }
}
