using System.Numerics;
using Reference.Zab;
using M = Reference.Models.Compiled.Zab;

namespace Reference.Models;

/// <summary>Converts a ZAB server's state into a state of the model in spec/proofs/Zab.dfy. After each step, the model
/// compares the converted state with the state that it has computed itself. So a bug in <see cref="Of"/> can raise a
/// false alarm, but can't hide a wrong step.</summary>
internal sealed class ZabView
{
    private static readonly M._IUse Fresh = new M.Use_Fresh(), Spent = new M.Use_Spent();
    private static readonly M._IOption<M._IZxid> NoZxid = new M.Option_None<M._IZxid>();
    private static readonly M._IOption<M._IMembers> NoChange = new M.Option_None<M._IMembers>();
    private static readonly M._IOption<M._IWrite> NoWrite = new M.Option_None<M._IWrite>();
    private static readonly M._IOption<BigInteger> NoEpoch = new M.Option_None<BigInteger>();
    private static readonly M._IRoster Hidden = new M.Roster_Hidden();

    private readonly PeerSettings _settings;
    private readonly NodeId[] _servers;
    private readonly Dafny.ISequence<BigInteger> _listed;
    private readonly M.Roster_Roster _founders;

    // Most steps change little, and begin in the state that the last step ended in. Threads may race for these.
    private Memo<NodeState, M._IServer>? _server;
    private Memo<Durable, M.Disk>? _disk;
    private Memo<ImmutableSortedSet<NodeId>, Dafny.ISequence<BigInteger>>? _numbers;
    private Memo<(Sequence<MemberConfig>, ImmutableSortedSet<NodeId>?, bool), M._IRoster>? _roster;
    private Memo<NodeId, ZabView>? _wider;

    /// <summary>The model identifies each server by its index in <paramref name="servers"/>.</summary>
    public ZabView(PeerSettings settings, NodeId[] servers)
    {
        (_settings, _servers) = (settings, servers);
        _listed = NumbersOf(settings.Members);
        _founders = new(new M.Members(ZxidOf(Zxid.Zero), _listed, _listed), Hidden);
    }

    private int Self => Array.IndexOf(_servers, _settings.Self);

    /// <summary>Returns a converter that also has an index for each peer that the server is connected to, or whose
    /// acknowledgement it has counted. After a reconfig, such peers can be missing from the settings.</summary>
    public ZabView Including(NodeState s)
    {
        var view = Including(_settings.Self);
        foreach (var peer in s.Connected) view = view.Including(peer);
        foreach (var peer in s.Leading?.Promises ?? []) view = view.Including(peer);
        foreach (var peer in s.Leading?.Acks ?? []) view = view.Including(peer);
        return view;
    }

    public static M._IZxid ZxidOf(Zxid zxid) => new M.Zxid(zxid.Epoch, zxid.Counter);

    public static M._IHistory HistoryOf(ImmutableArray<Zxid> epochEnds)
    {
        M._IHistory history = new M.History_Oldest(ZxidOf(epochEnds.FirstOrDefault()));
        for (var i = 1; i < epochEnds.Length; i++) history = new M.History_Later(ZxidOf(epochEnds[i]), history);
        return history;
    }

    public int? NumberOf(NodeId id) => Array.IndexOf(_servers, id) is >= 0 and var number ? number : null;

    public bool HasStood(NodeState s) => s.Leading?.Promises.Contains(_settings.Self) == true;

    public M._IServer AtStart(Durable disk) =>
        M.__default.Start(Self, _listed, _servers.Length, DiskOf(disk), ZxidOf(disk.History.Base));

    public M._IServer Of(NodeState s) =>
        (_server is { } last && ReferenceEquals(last.Key, s) ? last : _server = new(s, Convert(s))).Value;

    private M.Server Convert(NodeState s) => new(Self, _listed,
        written: DiskOf(s.Durable),
        synced: new M.Disk(s.SyncedAcceptedEpoch, s.SyncedCurrentEpoch, new M.History_Oldest(ZxidOf(LastSynced(s))),
            Hidden, s.HasVote),
        mayPromise: s.Following?.Stage == FollowerStage.Promising || (s.Leading?.Epoch > 0 && !HasStood(s)),
        // A snapshot from the leader doesn't count as a commit in the model, because it can arrive before the follower
        // has written the new epoch to disk.
        committed: ZxidOf(s.Committed > s.Durable.History.Base ? s.Committed : Zxid.Zero),
        ZxidOf(s.Delivered), ForEachServer(s, LinkTo), RoleOf(s));

    public M._IOption<M._IMembers> ChangeIn(Payload txn) =>
        txn.Members is { } members ? new M.Option_Some<M._IMembers>(MembersOf(members)) : NoChange;

    /// <summary>Converts the membership that a snapshot stores. If it stores none, the ensemble's initial members
    /// apply.</summary>
    public M._IMembers MembersOf(MemberConfig? snapshot, Durable disk) =>
        snapshot is null ? FoundersOf(disk).dtor_members : MembersOf(snapshot);

    private ZabView Including(NodeId id) => NumberOf(id) is not null ? this
        : (_wider is { } last && last.Key == id ? last : _wider = new(id, new(_settings, [.. _servers, id]))).Value;

    private M.Members MembersOf(MemberConfig c) =>
        new(ZxidOf(c.At), NumbersOf(c.IsJoint ? c.Former : c.Voters), NumbersOf(c.Voters));

    /// <summary>Converts voters to the model's indexes. A voter that has no index, because it plays no part in this
    /// step, gets a unique number above all indexes.</summary>
    private Dafny.ISequence<BigInteger> NumbersOf(ImmutableSortedSet<NodeId> voters) =>
        (_numbers is { } last && last.Key == voters ? last : _numbers = new(voters, Dafny.Sequence<BigInteger>
            .FromArray([.. voters.Select(id => NumberOf(id) ?? _servers.Length + (uint)id.Value)]))).Value;

    private M.Roster_Roster FoundersOf(Durable d) =>
        d.Founders is null ? _founders : new(MembersOf(new(d.Founders)), Hidden);

    private M.Disk DiskOf(Durable d) => (_disk is { } last && ReferenceEquals(last.Key, d) ? last : _disk = new(d,
        new(d.AcceptedEpoch, d.CurrentEpoch, HistoryUpTo(d.History, d.History.Last), RosterOf(d), d.HasVote))).Value;

    private M._IRoster RosterOf(Durable d)
    {
        var (changes, hasFounders) = (d.History.Configurations, d.History.MembersAt(d.History.Base) is null);
        if (_roster is { Key: var (known, founders, had) } last
            && ReferenceEquals(known, changes) && founders == d.Founders && had == hasFounders) return last.Value;
        var roster = hasFounders ? FoundersOf(d) : Hidden;
        for (var i = 0; i < changes.Count; i++) roster = new M.Roster_Roster(MembersOf(changes[i]), roster);
        _roster = new((changes, d.Founders, hasFounders), roster);
        return roster;
    }

    /// <summary>Converts a history to the last zxid of each epoch. Unlike <see cref="History.EpochEnds"/>, this method
    /// terminates even if a buggy server has logged zxids out of order.</summary>
    private static M._IHistory HistoryUpTo(History history, Zxid end) =>
        EndBefore(history, end.Epoch) is var earlier && earlier.Epoch < end.Epoch
            ? new M.History_Later(ZxidOf(end), HistoryUpTo(history, earlier))
            : new M.History_Oldest(ZxidOf(end));

    private static Zxid EndBefore(History history, int epoch) =>
        epoch > history.Base.Epoch && history.IndexAfter(Zxid.Of(epoch, 0)) is > 0 and var count
            ? history.Entries[count - 1].Zxid
            : history.Base;

    /// <summary>Returns the last zxid that is safely on disk, which is the zxid before the oldest pending log write.
    /// Returns zero if the state doesn't tell.</summary>
    private static Zxid LastSynced(NodeState s)
    {
        var (writes, history) = (s.Outstanding.Writes, s.Durable.History);
        for (var i = 0; i < writes.Count; i++)
            switch (writes[i])
            {
                case Append { Zxid.Counter: > 1 } next: return new(next.Zxid.Value - 1);
                case Append next when i >= s.Outstanding.Abandoned && next.Zxid > history.Base:
                    return EndBefore(history, next.Zxid.Epoch);
                case Append or Truncate or InstallSnapshot: return Zxid.Zero;
            }
        return history.Last;
    }

    private static M._ILink LinkTo(NodeState s, NodeId peer)
    {
        var (learner, stage) = (Find(s, peer), s.Leader == peer ? s.Following?.Stage : null);
        var isSpent = !s.Connected.Contains(peer) || stage >= FollowerStage.Awaiting
            || learner?.Stage >= LearnerStage.Asked;
        return new M.Link(isSpent ? Spent : stage == FollowerStage.Promising ? new M.Use_Invited(s.Epoch) : Fresh,
            neverAccepted: s.Ballots.TryGetValue(peer, out var ballot) && !ballot.HasAcceptedEpoch,
            hasVote: learner is { HasVote: true, Stage: < LearnerStage.Synchronized });
    }

    private M._IRole RoleOf(NodeState s)
    {
        if (s.Following is { Stage: >= FollowerStage.Awaiting } f && NumberOf(s.Vote.Candidate) is { } leader)
            return new M.Role_Follower(leader, copying: f.Stage >= FollowerStage.Receiving,
                due: NoWrite, snapshot: NoZxid, target: f.Stage >= FollowerStage.Entering ? Some(f.Target) : NoZxid);
        if (!HasStood(s)) return new M.Role_Looking();
        if (s.Leading is { CatchUp: not null, MostRecent: { } best }
            && (NumberOf(best.Candidate), Find(s, best.Candidate)) is ({ } donor, { } learner))
            return new M.Role_CatchingUp(donor, best.CurrentEpoch, HistoryOf(learner.EpochEnds), came: NoWrite);
        M._IPhase phase = s.Phase == Phase.Broadcast ? new M.Phase_Broadcast()
            : s.Phase == Phase.Synchronization ? new M.Phase_Synchronization() : new M.Phase_Discovery();
        return new M.Role_Leader(phase, ForEachServer(s, LearnerOf));
    }

    private M._ILearner LearnerOf(NodeState s, NodeId peer)
    {
        var (term, learner) = (s.Leading!, Find(s, peer));
        M._IStage stage = learner?.Stage switch
        {
            null or LearnerStage.Joined => new M.Stage_Absent(),
            LearnerStage.Asked => new M.Stage_Asked(),
            LearnerStage.Promised => new M.Stage_Answered(HistoryOf(learner.EpochEnds),
                term.Ahead.Where(v => v.Candidate == peer).Select(v => Some<BigInteger>(v.CurrentEpoch))
                    .FirstOrDefault(NoEpoch)),
            _ => new M.Stage_SentUpTo(ZxidOf(s.LastZxid)),
        };
        var stores = learner is { HasVote: true, Stage: >= LearnerStage.Synchronized } ? Some(learner.Position)
            : peer != _settings.Self && term.Acks.Contains(peer) ? Some(term.Initial) : NoZxid;
        return new M.Learner(stage, term.Promises.Contains(peer), stores);
    }

    private static Learner? Find(NodeState s, NodeId peer)
    {
        foreach (var learner in s.Leading?.Learners ?? [])
            if (learner.Id == peer) return learner;
        return null;
    }

    private static M.Option_Some<M._IZxid> Some(Zxid zxid) => new(ZxidOf(zxid));

    private static M.Option_Some<T> Some<T>(T value) => new(value);

    private Dafny.ISequence<T> ForEachServer<T>(NodeState s, Func<NodeState, NodeId, T> itemOf)
    {
        var items = new T[_servers.Length];
        for (var i = 0; i < items.Length; i++) items[i] = itemOf(s, _servers[i]);
        return Dafny.Sequence<T>.FromArray(items);
    }

    private sealed record Memo<TKey, TValue>(TKey Key, TValue Value);
}
