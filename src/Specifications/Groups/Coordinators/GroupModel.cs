using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>A model of how a correct coordinator manages one consumer group.</summary>
/// <remarks>An input first changes simple facts, such as who is a member. Afterwards, <see cref="AdvanceRebalance"/>
/// derives from these facts whether a generation starts, and which waiting requests get a response.</remarks>
internal sealed partial class GroupModel(string name, GroupSettings settings)
{
    private Expectation _expect = new(0, 0);
    private List<MemberModel> _members = [];
    private string? _protocol, _leader;
    private long _sinceMs;

    /// <summary>The time at which the group's timer must fire, or null if the group needs no timer.</summary>
    private long? _dueMs;

    public string Name => name;

    public bool Exists { get; private set; }

    public GroupPhase Phase { get; private set; }

    public string? ProtocolType { get; private set; }

    public int Generation { get; private set; }

    public IReadOnlyList<MemberModel> Members => _members;

    /// <summary>The consumers that have received a member id but haven't joined the group yet, each with its deadline
    /// for joining.</summary>
    public ImmutableSortedDictionary<string, long> Pending { get; private set; } =
        ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal);

    private long NowMs => _expect.NowMs;

    private IEnumerable<MemberModel> MembersById => _members.OrderBy(m => m.Id, StringComparer.Ordinal);

    /// <summary>Returns a copy of this consumer group model. When the copy handles an input, it records in
    /// <c>expect</c> which responses and log writes the coordinator must produce.</summary>
    public GroupModel Copy(Expectation expect)
    {
        var copy = (GroupModel)MemberwiseClone();
        (copy._expect, copy._members) = (expect, _members.ConvertAll(member => member with { }));
        return copy;
    }

    public StoredGeneration Snapshot() =>
        new(ProtocolType, Generation, _protocol, _leader, _sinceMs, [.. MembersById.Select(m => m.Stored(_protocol))]);

    /// <summary>Returns the timers that must be running now.</summary>
    public IEnumerable<GroupTimer> Timers()
    {
        if (_dueMs is { } dueMs) yield return new(name, null, dueMs);
        foreach (var member in _members) yield return new(name, member.Id, member.SessionEndMs);
        foreach (var (id, deadlineMs) in Pending) yield return new(name, id, deadlineMs);
    }

    public void Take(GroupInput input)
    {
        switch (input)
        {
            case GroupRequest request when ErrorFor(request) is { } error: _expect.Respond(request, error); break;
            case JoinRequested join: Join(join); break;
            case SyncRequested sync: Sync(sync); break;
            case HeartbeatReceived heartbeat: Heartbeat(heartbeat); break;
            case LeaveRequested leave: Leave(leave); break;
            case CommitRequested commit: Commit(commit); break;
            case OffsetsRequested fetch: Fetch(fetch); break;
            case DeleteRequested delete: Delete(delete); break;
            case DescribeRequested describe: _expect.Respond(describe, GroupError.None); break;
            case SessionDue timer: CheckSession(timer.Member); break;
            case RebalanceDue: CheckDeadline(); break;
            case ExpiryDue expiry: Expire(expiry); break;
            case Appended result: OnCommitted(RemoveWrite(result.Append)); break;
            case AppendFailed result: OnWriteFailed(RemoveWrite(result.Append), result.Error); break;
        }
        AdvanceRebalance();
    }

    /// <summary>Starts the next generation if all members have joined (GROUP-REBALANCE-2). Then responds to the
    /// JoinGroup and SyncGroup requests that no longer need to wait (GROUP-REBALANCE-4, GROUP-SYNC-2).</summary>
    private void AdvanceRebalance()
    {
        if (IsPreparing && _initialDelay is null && Pending.IsEmpty && _members.All(m => m.HasJoined))
            StartGeneration();
        foreach (var member in _members)
        {
            switch (member.Waiting)
            {
                case JoinRequested when !IsPreparing: Respond(member, JoinAnswerFor(member)); break;
                case SyncRequested when IsPreparing:
                    Reject(member, GroupError.RebalanceInProgress);
                    member.SeenMs = NowMs;
                    break;
                case SyncRequested when Phase == GroupPhase.Stable:
                    Respond(member, new SyncAnswer(GroupError.None, member.Assignment));
                    break;
            }
        }
    }

    private JoinAnswer JoinAnswerFor(MemberModel member)
    {
        var everybody = _members.Select(m => new JoinedMember(m.Id, m.Instance, m.Subscription(_protocol)));
        return new(GroupError.None, Generation, _protocol, _leader, member.Id,
            member.Id == _leader ? [.. everybody] : []);
    }

    private void Respond(MemberModel member, GroupAnswer response)
    {
        _expect.Respond(member.Waiting!, response);
        (member.Waiting, member.SeenMs) = (null, NowMs);
    }

    private void Reject(MemberModel member, GroupError error)
    {
        if (member.Waiting is { } request) _expect.Respond(request, error);
        member.Waiting = null;
    }

    private MemberModel? FindMember(string? id) => _members.Find(m => m.Id == id);

    private MemberModel? FindStatic(string? instance) =>
        _members.Find(m => m.Instance is not null && m.Instance == instance);

    private void Reach(string goal, bool isReached = true)
    {
        if (isReached) _expect.Goals.Add(goal);
    }
}

/// <summary>A running timer of a coordinator. <c>Member</c> is null if the timer belongs to the whole group.</summary>
internal sealed record GroupTimer(string Group, string? Member, long AtMs);
