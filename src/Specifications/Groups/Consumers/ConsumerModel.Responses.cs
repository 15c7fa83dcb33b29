using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Specifications.Groups.Assignments;

namespace Reference.Specifications.Groups.Consumers;

internal sealed partial class ConsumerModel
{
    private void OnJoin(JoinAnswer response)
    {
        switch (response.Error)
        {
            case GroupError.None:
                (Id, Generation) = (response.Member, response.Generation);
                ExtendSession();
                // Several assignments can be correct, so the simulation checks the assignment separately.
                Await(new SendSync(++_requests, Generation, Id, ImmutableSortedDictionary<string, Opaque>.Empty));
                break;
            case GroupError.MemberIdRequired:
                Id = response.Member;
                Join();
                break;
            default: OnError(response.Error); break;
        }
    }

    private void OnSync(SyncAnswer response)
    {
        if (response.Error != GroupError.None) OnError(response.Error);
        else if (WireFormat.DecodeAssignment(response.Assignment) is { } partitions) ApplyAssignment(partitions);
        else Stop(GroupError.InconsistentProtocol);
    }

    /// <summary>Applies the member's new partition assignment, and tells the application which partitions were added or
    /// removed (GROUP-MEMBER-7).</summary>
    private void ApplyAssignment(ImmutableSortedSet<TopicPartition> partitions)
    {
        (_awaited, _isAssigned, _knowsOfRebalance) = (null, true, false);
        (_awaitsHeartbeat, _heartbeatDueMs) = (false, _nowMs + settings.HeartbeatMs);
        ExtendSession();
        if (!Owned.IsSubsetOf(partitions)) Await(new Revoke(Owned.Except(partitions)));
        _effects.Add(new Assign(partitions.Except(Owned)));
        Owned = partitions;
    }

    private void OnHeartbeat(GroupError error)
    {
        _knowsOfRebalance |= error == GroupError.RebalanceInProgress;
        if (error is GroupError.None or GroupError.RebalanceInProgress) ExtendSession();
        else OnError(error);
    }

    /// <summary>Handles an error from the coordinator (GROUP-MEMBER-4). The member always abandons its current attempt
    /// to join the group. Some errors also make it lose its id, lose its partitions, or stop permanently.</summary>
    private void OnError(GroupError error)
    {
        if (error is GroupError.NotCoordinator or GroupError.NotAvailable) LoseCoordinator();
        else if (error is GroupError.UnknownMemberId or GroupError.IllegalGeneration)
            DropOut(new NotifyUser($"{error}"));
        else if (error is not (GroupError.LoadInProgress or GroupError.RebalanceInProgress)) Stop(error);
        if (error == GroupError.UnknownMemberId) Id = "";
        if (IsJoining) _awaited = null;
    }

    /// <summary>Specifies what a consumer does when it can't reach its group coordinator (GROUP-MEMBER-8). A consumer
    /// that is joining its group tries again at the application's next poll. A consumer that isn't joining looks for
    /// the new coordinator immediately. If the consumer had already lost its coordinator, it doesn't start a second
    /// search.</summary>
    private void LoseCoordinator()
    {
        if (IsJoining) _awaited = null;
        else if (_knowsCoordinator) _effects.Add(new FindCoordinator());
        (_knowsCoordinator, _awaitsHeartbeat) = (false, false);
    }

    private void Stop(GroupError error) => DropOut(new Fail(error, ""));

    private void ExtendSession() => _sessionEndMs = _nowMs + settings.SessionTimeoutMs;
}
