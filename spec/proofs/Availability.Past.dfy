// Whatever happens before the faults end, a replica that has been given its role never waits for something that isn't
// under way. So the theorems of Availability.Commit.dfy can begin at any moment of a leader epoch.
include "Availability.System.dfy"

module AvailabilityPast {
  import opened Availability
  import opened AvailabilitySystem

  // Needs FollowsWhenTold.
  lemma CommandWakesFollower(wait: Wait, e: FollowerStep)
    requires JudgeFollower(e) == Allowed && e.input.Follow? && e.input.epoch > e.before.epoch
    requires e.before.role.NoRole? || FollowerIsAwake(e.before, wait)
    ensures FollowerIsAwake(e.after, WaitAfter(wait, e))
  {
  }

  // Needs RetriesItsRequest.
  lemma FollowerStaysAwake(wait: Wait, e: FollowerStep)
    requires JudgeFollower(e) == Allowed && FollowerIsAwake(e.before, wait) && !e.after.role.NoRole?
    ensures FollowerIsAwake(e.after, WaitAfter(wait, e))
  {
  }

  // Needs LeadsWhenTold.
  lemma CommandWakesLeader(c: Setting, host: Host, now: int, e: LeaderStep)
    requires JudgeLeader(e) == Allowed && e.input.Lead? && e.input.epoch > e.before.epoch
    requires !e.before.leads || LeaderIsAwake(e.before, host)
    ensures LeaderIsAwake(e.after, HostAfter(c, host, now, e))
  {
  }

  lemma LeaderStaysAwake(c: Setting, host: Host, now: int, e: LeaderStep)
    requires JudgeLeader(e) == Allowed && LeaderIsAwake(e.before, host) && e.after.leads
    ensures LeaderIsAwake(e.after, HostAfter(c, host, now, e))
  {
  }
}
