using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

internal sealed partial class GroupModel
{
    private ImmutableArray<Write> _writes = [];

    public bool IsWriting(long append) => _writes.Any(write => write.Append.Number == append);

    /// <summary>Restores a group from the coordinator's log (GROUP-LOAD-2, GROUP-LOAD-3). If several records have the
    /// same key, only the last one counts.</summary>
    public void Restore(IEnumerable<GroupRecord> log)
    {
        var records = log.Where(record => record.Group == name).ToList();
        ApplyOffsets(records);
        if (records.OfType<GenerationRecord>().LastOrDefault()?.Value is not { } stored) return;
        (ProtocolType, Generation, _protocol, _leader, _sinceMs, _) = stored;
        _members = [.. stored.Members.Select(member => MemberModel.Restored(member, _protocol!, NowMs))];
        Phase = _members.Count == 0 ? GroupPhase.Empty : GroupPhase.Stable;
        Exists |= Generation > 0 || ProtocolType is not null;
        Reach(CoordinatorGoals.Restored, _members.Count > 0);
    }

    /// <summary>Responds to all waiting requests with an error when the broker stops being the group's coordinator
    /// (GROUP-LOAD-4).</summary>
    public void EndTerm()
    {
        foreach (var member in _members) Reject(member, GroupError.NotCoordinator);
        foreach (var request in Writing<GroupRequest>().Where(request => request is not SyncRequested))
            _expect.Respond(request, GroupError.NotCoordinator);
    }

    /// <summary>Returns the inputs of type <c>T</c>, such as JoinGroup requests, whose writes to the coordinator's log
    /// are still pending.</summary>
    private IEnumerable<T> Writing<T>() => _writes.Select(write => write.Cause).OfType<T>();

    private void Store(GroupInput? cause, IEnumerable<GroupRecord> records, string? formerId = null) =>
        _writes = _writes.Add(new(_expect.Append(records), cause, formerId));

    /// <summary>Applies the given change to a copy of this group, and returns the copy's state as a record for the
    /// coordinator's log.</summary>
    private GenerationRecord RecordAfter(Action<GroupModel> change)
    {
        var future = Copy(new(NowMs, 0));
        change(future);
        return new(name, future.Snapshot());
    }

    /// <summary>A consumer with static membership gets a new member id when it restarts. This method saves the new id
    /// by writing the group's whole member list to the coordinator's log. If several consumers restart at about the
    /// same time, the list also contains the new ids that aren't committed yet.</summary>
    private void StoreNewId(MemberModel member, JoinRequested join)
    {
        List<JoinRequested> restarts = [.. Writing<JoinRequested>(), join];
        Store(join, [RecordAfter(group => restarts.ForEach(group.GiveNewId))], member.Id);
        Reach(CoordinatorGoals.RestartsOverlap, restarts.Any(other => other.Instance != join.Instance));
    }

    private void StoreEmptyGroup() => Store(null, [new GenerationRecord(name, Snapshot())]);

    /// <summary>Retries writing the log record that marks the group as empty. The retry is postponed while the group is
    /// being deleted, since writing the record would bring the group back.</summary>
    private void StoreEmptyGroupAgain()
    {
        _dueMs = IsBeingDeleted ? NowMs + settings.StoreRetryMs : null;
        if (!IsBeingDeleted) StoreEmptyGroup();
        Reach(IsBeingDeleted ? CoordinatorGoals.DeletedInRetry : CoordinatorGoals.Retried);
    }

    private Write RemoveWrite(long append)
    {
        var finished = _writes.Single(write => write.Append.Number == append);
        _writes = _writes.Remove(finished);
        return finished;
    }

    /// <summary>Applies a change to the group after the change has been committed to the coordinator's log
    /// (GROUP-APPEND-1).</summary>
    private void OnCommitted(Write write)
    {
        ApplyOffsets(write.Append.Records);
        switch (write.Cause)
        {
            case CommitRequested commit: _expect.Respond(commit, GroupError.None); break;
            case ExpiryDue when IsUnused && _offsets.IsEmpty && _writes.IsEmpty: Disappear(); break;
            case DeleteRequested delete:
                Disappear();
                _expect.Respond(delete, GroupError.None);
                Reach(CoordinatorGoals.Deleted);
                break;
            case SyncRequested sync when NeedsAssignment(sync):
                Assign(sync);
                Enter(GroupPhase.Stable);
                Reach(CoordinatorGoals.Assigned, _members.Count > 1);
                break;
            case JoinRequested join when Phase == GroupPhase.Stable && FindMember(write.FormerId) is not null:
                GiveNewId(join);
                Reach(CoordinatorGoals.Restarted);
                break;
            case JoinRequested join:
                Take(join);
                Reach(IsBeingDeleted ? CoordinatorGoals.DeletedInRestart : CoordinatorGoals.RestartOvertaken);
                break;
        }
    }

    /// <summary>Handles a failed write to the coordinator's log. The change in this write isn't applied to the group
    /// (GROUP-APPEND-2).</summary>
    private void OnWriteFailed(Write write, GroupError error)
    {
        switch (write.Cause)
        {
            case GroupRequest request and not SyncRequested: _expect.Respond(request, error); break;
            case null when Phase == GroupPhase.Empty: _dueMs = NowMs + settings.StoreRetryMs; break;
            case SyncRequested sync when NeedsAssignment(sync):
                Rebalance();
                Reach(CoordinatorGoals.AssignmentFailed);
                break;
        }
    }

    /// <summary>An unfinished write to the group coordinator's log.</summary>
    /// <param name="Append">The number and the records of the append.</param>
    /// <param name="Cause">The input that caused the append, or null if the append stores an empty group.</param>
    /// <param name="FormerId">The old id of a restarted static member, if the append stores the new id.</param>
    private sealed record Write(Append Append, GroupInput? Cause, string? FormerId);
}
