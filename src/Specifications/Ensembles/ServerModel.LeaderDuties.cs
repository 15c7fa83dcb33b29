using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies how a leader chooses its epoch, synchronizes its followers and commits transactions.</summary>
internal sealed partial class ServerModel
{
    /// <summary>Moves the leader forward as far as it can go now. The leader first chooses an epoch, then synchronizes
    /// its followers, and finally commits transactions.</summary>
    private void DoLeaderDuties()
    {
        if (Term.Epoch == 0 && IsQuorum([self, .. Followers(MayVote)])) ChooseEpoch();
        if (!Term.FinishedWrites.Has<AcceptEpoch>()) return;
        foreach (var follower in FollowersBetween<CEpoch, NewEpoch>()) Send(follower, new NewEpoch(Term.Epoch));

        if (!IsQuorum([self, .. Term.Promised])) return;
        if (Phase == Phase.Discovery) BeginSynchronization();
        foreach (var follower in FollowersBetween<AckEpoch, NewLeader>()) SendHistory(follower);

        var synchronized = Term.FinishedWrites.Has<EnterEpoch>() ? Term.Synchronized.Add(self) : Term.Synchronized;
        if (IsQuorum(synchronized)) DoBroadcastDuties();
    }

    /// <summary>The leader commits transactions and tells its followers to serve clients (ZAB-SYNC-11, ZAB-SYNC-12,
    /// ZAB-BCAST-5). This method runs only after a quorum has stored the leader's transaction history on
    /// disk.</summary>
    private void DoBroadcastDuties()
    {
        if (!Term.ServesClients) ApplyUpTo(Log.Last);
        var newcomers = FollowersBetween<AckNewLeader, UpToDate>().ToList();
        foreach (var follower in newcomers) Send(follower, new UpToDate(new(Applied)));
        if (!Term.ServesClients) ServeClients();
        CommitWhatAQuorumHas();
        if (!newcomers.Select(DialogWith).All(MayVote)) Broadcast(new Payload(default));    // ZAB-VOTE-3
    }

    private IEnumerable<int> FollowersBetween<TFirst, TSecond>() where TFirst : Message where TSecond : Message =>
        Followers(dialog => dialog.IsBetween<TFirst, TSecond>());

    private void ChooseEpoch()
    {
        Term = Term with { Epoch = Term.ReportedEpochs.Add(Memory.AcceptedEpoch).Max() + 1 };
        Store(new AcceptEpoch(Term.Epoch));
    }

    private void BeginSynchronization()
    {
        Store(new EnterEpoch(Term.Epoch));
        Require(new SetAlarm(Alarm.Synchronization));
    }

    /// <summary>Sends the messages that turn a follower's log into a copy of the leader's log (ZAB-SYNC-2).</summary>
    private void SendHistory(int follower)
    {
        var report = DialogWith(follower).Latest<AckEpoch>()!;
        var shared = Log.LastSharedWith(report.EpochEnds);
        if (shared is null) Require(new SendSnapshot(new(follower)));
        else if (shared == report.LastZxid.Value) Send(follower, new Diff(report.LastZxid));
        else Send(follower, new Trunc(new(shared.Value)));
        foreach (var entry in Log.After(shared ?? Applied).Entries) Send(follower, new Propose(entry.Zxid, entry.Txn));
        Send(follower, new NewLeader(Term.Epoch, new(Log.Last)));
    }

    /// <summary>Makes the leader propose a transaction to its followers (ZAB-BCAST-1). If the transaction counter in
    /// the zxid has reached its maximum, the leader steps down instead (ZAB-BCAST-2).</summary>
    private void Broadcast(Payload transaction)
    {
        var zxid = new Zxid(Zxids.Next(Log.Last, Term.Epoch));
        if (Zxids.CounterOf(zxid.Value) > setup.LastCounter)
        {
            EndTerm();
            return;
        }
        Store(new Append(zxid, transaction));
        foreach (var follower in Followers(dialog => dialog.Has<NewLeader>()))
            Send(follower, new Propose(zxid, transaction));
    }

    private void CommitWhatAQuorumHas()
    {
        var committed = Log.AllZxids.TakeWhile(zxid => zxid <= Applied || IsQuorum(HoldersOf(zxid))).Last();
        if (committed == Applied) return;
        foreach (var follower in Followers(dialog => dialog.Has<UpToDate>()))
            Send(follower, new Commit(new(committed)));
        ApplyUpTo(committed);
    }

    /// <summary>Returns the servers that are known to have the given transaction on disk.</summary>
    private IEnumerable<int> HoldersOf(long zxid)
    {
        var followers = Followers(dialog => Acknowledged(dialog) >= zxid);
        return Term.LastAppended >= zxid ? followers.Append(self) : followers;
    }
}
