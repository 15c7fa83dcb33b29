// The theorems about a server whose peers fall silent although their links stay open, or whose own disk hangs. They
// need nothing of the other servers, and show that it gives up in time.
include "Failover.Time.dfy"

module FailoverTimeouts {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime

  ghost predicate HearsNothingFrom(r: Run, a: nat, b: nat, i: nat, p: nat) {
    forall k: nat {:trigger Acts(r, k, i)} | a <= k < b && Acts(r, k, i) :: !IsFrom(StepAt(r, k).input, p)
  }

  // Server i has one role, under one leader, and is in one phase.
  ghost predicate KeepsPhase(r: Run, a: nat, b: nat, i: nat) {
    && IsPossible(r) && i in r.healthy && a <= b && Now(r, a) >= 0 && !ServerAt(r, a, i).role.Elects?
    && forall k: nat {:trigger ServerAt(r, k, i)} | a <= k <= b ::
         var s, t := ServerAt(r, a, i), ServerAt(r, k, i);
         t.role == s.role && t.vote == s.vote && TimeoutOf(t) == TimeoutOf(s)
  }

  // A follower of a silent leader, and a leader that isn't established, stay in a phase no longer than its timeout.
  // Needs PostponesForAReason and GivesUp.
  lemma PhaseEnds(r: Run, a: nat, b: nat, i: nat)
    requires KeepsPhase(r, a, b, i) && !IsEstablished(ServerAt(r, a, i))
    requires HearsNothingFrom(r, a, b, i, ServerAt(r, a, i).vote.candidate)
    ensures Now(r, b) < Now(r, a) + LengthOf(r.times, TimeoutOf(ServerAt(r, a, i))) + r.times.message
  {
    var alarm := TimeoutOf(ServerAt(r, a, i));
    Shaped(r, a, i);
    if Now(r, b) < Now(r, a) + LengthOf(r.times, alarm) + r.times.message { return; }
    assert alarm in HostAt(r, a, i).alarms by { Sound(r, a, i); }
    var k := AlarmRings(r, a, b, i, alarm);
    HostStep(r, k, i); Later(r, a, k); OfTimers(StepAt(r, k));
    assert !IsFrom(StepAt(r, k).input, ServerAt(r, k + 1, i).vote.candidate);
    assert !IsNewTimeout(StepAt(r, k)) && !IsEstablished(ServerAt(r, k, i));
  }

  // An established leader steps down within two checks once the voters that it hears from are no quorum.
  lemma LonelyLeaderStepsDown(r: Run, a: nat, b: nat, i: nat, heard: set<nat>)
    requires KeepsPhase(r, a, b, i) && IsEstablished(ServerAt(r, a, i)) && i in heard && 2 * |heard| <= |r.voters|
    requires forall p: nat | p in r.voters - heard :: HearsNothingFrom(r, a, b, i, p)
    ensures Now(r, b) < Now(r, a) + 2 * (r.times.sync + r.times.message)
  {
    if Now(r, b) >= Now(r, a) + 2 * (r.times.sync + r.times.message) {
      var first := Check(r, a, a, b, i);
      var second := Check(r, a, first + 1, b, i);
      var s := ServerAt(r, second, i);
      var alive := QuorumOf(s, Alive);
      Shaped(r, second, i); Later(r, a, second); Punctual(r, second, i);
      assert |alive - heard| > 0;
      var p :| p in alive - heard;
      assert HearsNothingFrom(r, a, b, i, p);
      for k: nat := first to second invariant k > first ==> !IsAlive(ServerAt(r, k, i), p) {
        HostStep(r, k, i); Later(r, a, k);
        if Acts(r, k, i) {
          OfHeartbeats(StepAt(r, k), p); OfJoining(StepAt(r, k), p); EndsDone(StepAt(r, k));
          OfEntry(StepAt(r, k).after, p);
        }
      }
    }
  }

  predicate IsAlive(s: Server, p: nat) { PeerOf(s, p).stage > 0 && PeerOf(s, p).alive }

  lemma Check(r: Run, a: nat, m: nat, b: nat, i: nat) returns (k: nat)
    requires KeepsPhase(r, a, b, i) && IsEstablished(ServerAt(r, a, i)) && a <= m <= b
    requires Now(r, b) >= Now(r, m) + r.times.sync + r.times.message
    ensures m <= k < b && Now(r, k + 1) < Now(r, m) + r.times.sync + r.times.message
    ensures Acts(r, k, i) && QuorumCheck in StepAt(r, k).armed && IsQuorum(ServerAt(r, k, i), Alive)
  {
    Later(r, a, m);
    assert QuorumCheck in HostAt(r, m, i).alarms by { Sound(r, m, i); }
    k := AlarmRings(r, m, b, i, QuorumCheck);
    HostStep(r, k, i); Later(r, a, k); OfTimers(StepAt(r, k));
  }

  // A server doesn't vote for a silent candidate for longer than its patience.
  // Needs DropsSilentCandidate.
  lemma SilentCandidateIsDropped(r: Run, a: nat, b: nat, i: nat, x: Ballot, left: nat)
    requires IsPossible(r) && i in r.healthy && a <= b && Now(r, a) >= 0 && HasNoLeader(x) && x.vote.candidate != i
    requires r.patience > 0
    requires forall k: nat {:trigger ServerAt(r, k, i)} | a <= k <= b :: BallotOf(ServerAt(r, k, i)) == x
    requires HearsNothingFrom(r, a, b, i, x.vote.candidate) && ServerAt(r, a, i).silence + left >= r.patience
    ensures Now(r, b) < Now(r, a) + Product(left + 1, r.times.resend + r.times.message)
    decreases left
  {
    if Now(r, b) < Now(r, a) + r.times.resend + r.times.message { return; }
    assert Resend in HostAt(r, a, i).alarms by { Sound(r, a, i); }
    var k := AlarmRings(r, a, b, i, Resend);
    for m: nat := a to k + 1
      invariant ServerAt(r, m, i).silence >= ServerAt(r, a, i).silence + (if m > k then 1 else 0)
      invariant m > k ==> left > 0
    {
      HostStep(r, m, i); Later(r, a, m);
      if Acts(r, m, i) { OfTimers(StepAt(r, m)); }
    }
    Clock(r, k); Later(r, a, k);
    SilentCandidateIsDropped(r, k + 1, b, i, x, left - 1);
  }

  // The steps of one server, whose disk finishes no write.
  ghost predicate Hangs(steps: seq<Step>) {
    && (forall k | 0 <= k < |steps| ::
         DoesItsDuties(steps[k]) && !steps[k].input.Persisted? && steps[k].before.writes > 0)
    && (forall k, l | 0 <= k && l == k + 1 < |steps| :: steps[l].before == steps[k].after)
  }

  // From the second warning on, a server with a hung disk has no role, and tells its peers that it can't lead.
  // Needs Withdraws.
  lemma HungServerWithdraws(steps: seq<Step>, second: nat, last: nat)
    requires Hangs(steps) && 0 < second <= last < |steps| && steps[0].input.Overdue? && steps[second].input.Overdue?
    requires IsSpare(steps[second].before)
    ensures BallotOf(steps[last].after).standing.Joining?
  {
    OfDisk(steps[0]);
    for k := 0 to last invariant steps[k].after.stalled && (k >= second ==> steps[k].after.role.Elects?) {
      OfDisk(steps[k + 1]);
    }
  }
}
