using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using static Reference.Replication.Groups.GroupInvariants;

namespace Reference.Worlds.Groups;

internal sealed partial class GroupMove
{
    public const string Assigned = "assigned", Committed = "committed", Refused = "a stale commit refused",
        Rebalanced = "rebalanced", SlowButAlive = "silent for a session and polled in time",
        LeftOverdue = "left for want of polls", SessionEnded = "session ended";

    public ulong Reached { get; set; }

    public Broken? Broken { get; set; }

    public Verdict? Verdict { get; private set; }

    public GroupVerdicts Verdicts => new(Members.Length + 1);

    public GroupMove Reach(string goal, bool isReached = true)
    {
        for (var bit = 0; isReached && bit < goals.Count; bit++)
            if (goals[bit] == goal) Reached |= 1ul << bit;
        return this;
    }

    /// <summary>Records a violation if it is the run's first, and its invariant is checked.</summary>
    public void Fail<T>(Invariant<T> invariant, Verdict verdict)
    {
        if (Broken is not null || !(checkedIds.IsEmpty || checkedIds.Contains(invariant.Rule))) return;
        Broken = new(invariant.Rule, invariant.Claim, $"{verdict.First.Text} {verdict.Second.Text}");
        Verdict = verdict;
    }

    public GroupMove CheckState()
    {
        foreach (var invariant in Cache?[Coordinator].IsSound == true ? [] : CoordinatorState.Invariants)
            if (!invariant.Holds(Coordinator.State)) Fail(invariant, Verdicts.Of(invariant, Group!));
        if (Members.Count(member => !member.State.Owned.IsEmpty) < 2) return this;
        if (GroupVerdicts.OfOwners(Members.Length, Owner) is { } verdict) Fail(OneOwnerPerPartition, verdict);
        return this;
    }

    /// <summary>A cooperative member carries its old partitions into a generation until it has its new ones.</summary>
    private ConsumerState? Owner(int m) => Members[m] is { IsUp: true, State: var state } member
        && (state.Phase == ConsumerPhase.Stable || !member.Setup.Settings.IsCooperative) ? state : null;

    private void CheckWrite(Append write)
    {
        foreach (var record in write.Records)
            if (record is OffsetRecord { Value.Offset: var after, Partition: var partition }
                && Coordinator.StoredOffset(partition) is { Offset: var before }
                && !CommittedOffsetsNeverGoBack.Holds((before, after)))
                Fail(CommittedOffsetsNeverGoBack, Verdicts.OffsetWentBack(partition, before, after));
    }

    private void CheckOffsets(int m, OffsetsAnswer answer)
    {
        foreach (var (partition, offset) in answer.Offsets)
            if (Seen.Fetch($"{partition}", offset?.Offset ?? -1) is not null)
                Fail(CommittedOffsetsAreReturned,
                    Verdicts.OffsetForgotten(m, partition, Seen.Committed[$"{partition}"], offset?.Offset ?? 0));
    }

    private void CheckHeartbeat(int m, GroupError error)
    {
        Reach(SlowButAlive, error == GroupError.None && -Members[m].State.PolledMs > TimedGroupSetup.SessionMs);
        var (sent, current) = (Members[m].State.Generation, Group?.Generation ?? -1);
        if (!HeartbeatsNeedTheCurrentGeneration.Holds((error, sent, current)))
            Fail(HeartbeatsNeedTheCurrentGeneration, Verdicts.StaleHeartbeat(m, sent, current));
    }

    private void CheckRemovals(Group before)
    {
        foreach (var (id, _) in before.Members)
        {
            if (Group?.Members.ContainsKey(id) ?? false) continue;
            var holder = Members.LastOrDefault(m => m.IsUp && m.State.SendsHeartbeats && m.State.Member == id);
            if (holder is not { State: var state, Setup.Settings: var settings }) Reach(SessionEnded);
            else if (!PollingMembersStay.Holds((-state.PolledMs, settings.MaxPollMs, settings.HeartbeatMs)))
                Fail(PollingMembersStay, Verdicts.HealthyMemberRemoved(holder.Setup.Index, state));
        }
    }
}
