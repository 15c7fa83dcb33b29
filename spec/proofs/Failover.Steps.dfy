// What holds before and after each step of a run, taken apart so that a lemma sees only the duties that it needs.
include "Failover.System.dfy"

module FailoverSteps {
  import opened Failover
  import opened FailoverSystem

  predicate Acts(r: Run, k: nat, i: nat) { IsBy(r.events(k), i) }

  predicate HasLink(s: Server, p: nat) { PeerOf(s, p).linked }

  predicate IsOpen(r: Run, k: nat, i: nat, p: nat) { ChannelAt(r, k, i, p).Open? }

  // The step of event k. It means something only if a server acts.
  function StepAt(r: Run, k: nat): Step {
    if r.events(k).Act? then r.events(k).step else Step(Blank(r, 0), Other, Blank(r, 0), [], [], [])
  }

  lemma ProductGrows(m: nat, n: nat, x: nat)
    requires m <= n
    ensures Product(m, x) <= Product(n, x)
  {}

  lemma Settings(r: Run)
    requires IsRun(r)
    ensures (forall i | i in r.healthy :: i < r.servers) && r.closing >= r.times.sync
    ensures AreRoomy(r.times, r.patience, |r.voters|, r.servers) && Attempt(r.times) <= r.times.init
  { reveal IsPossible(), IsFavourable(); }

  lemma Clock(r: Run, k: nat)
    ensures Now(r, k + 1) == Now(r, k) + (if r.events(k).Tick? then 1 else 0)
  { reveal Now(); }

  lemma {:induction false} Later(r: Run, a: nat, b: nat)
    requires a <= b
    ensures Now(r, a) <= Now(r, b)
  { if a < b { Later(r, a, b - 1); Clock(r, b - 1); } }

  // The first state at a time.
  lemma When(r: Run, time: int) returns (first: nat)
    requires IsPossible(r) && time >= 0
    ensures Now(r, first) == time && forall k: nat :: k >= first <==> Now(r, k) >= time
  {
    assert Reaches(r, time) && Now(r, 0) < 0 by { reveal IsPossible(), Now(); }
    first :| Now(r, first) >= time;
    while Now(r, first - 1) >= time invariant first > 0 && Now(r, first) >= time decreases first { first := first - 1; }
    Clock(r, first - 1);
    forall k: nat ensures k >= first <==> Now(r, k) >= time {
      if k >= first { Later(r, first, k); } else { Later(r, k, first - 1); }
    }
  }

  lemma HostStep(r: Run, k: nat, i: nat)
    requires IsPossible(r)
    ensures MayHappen(r, k) && Now(r, k + 1) == Now(r, k) + (if r.events(k).Tick? then 1 else 0)
    ensures HostAt(r, k + 1, i) == if Acts(r, k, i) then NextHost(r.times, Now(r, k), HostAt(r, k, i), StepAt(r, k))
                                   else HostAt(r, k, i)
    ensures ServerAt(r, k + 1, i) == if Acts(r, k, i) then StepAt(r, k).after else ServerAt(r, k, i)
  {
    assert MayHappen(r, k) by { reveal IsPossible(); }
    Clock(r, k);
    reveal HostAt();
  }

  lemma LinkStep(r: Run, k: nat, i: nat, j: nat)
    ensures ChannelAt(r, k + 1, i, j) == NextChannel(r.times, Now(r, k), ChannelAt(r, k, i, j), r.events(k), i, j)
  { reveal ChannelAt(); }

  lemma Punctual(r: Run, k: nat, i: nat)
    requires IsPossible(r) && i in r.healthy
    ensures IsPunctual(r, k, i)
  { reveal IsPossible(); }

  lemma LinkPunctual(r: Run, k: nat, i: nat, p: nat)
    requires IsPossible(r) && i in r.healthy && p != i
    ensures IsLinkPunctual(r, k, i, p) && ServerAt(r, k, i) == HostAt(r, k, i).server
  { reveal IsPossible(); }

  // ---- The duties of a step, by topic

  lemma OfWin(e: Step) requires DoesItsDuties(e) && Wins(e) ensures JudgeChoice(e.after).Allowed? { Split(e, 0); }

  lemma OfWait(e: Step) requires DoesItsDuties(e) ensures JudgeWait(e).Allowed? { Split(e, 0); }

  lemma OfTerm(e: Step) requires DoesItsDuties(e) ensures JudgeTerm(e).Allowed? { Split(e, 0); }

  lemma OfDisk(e: Step) requires DoesItsDuties(e) ensures JudgeDisk(e).Allowed? { Split(e, 0); }

  lemma OfTimers(e: Step) requires DoesItsDuties(e) ensures JudgeTimers(e).Allowed? { Split(e, 0); }

  lemma OfLink(e: Step, p: nat)
    requires DoesItsDuties(e) && p < |e.after.peers|
    ensures JudgeLink(e, p).Allowed?
  { Split(e, p); }

  lemma OfBallots(e: Step, p: nat)
    requires DoesItsDuties(e) && p < |e.after.peers|
    ensures JudgeBallots(e, p).Allowed?
  { Split(e, p); }

  lemma OfJoining(e: Step, p: nat)
    requires DoesItsDuties(e) && p < |e.after.peers|
    ensures JudgeJoining(e, p).Allowed?
  { Split(e, p); }

  lemma OfEpochs(e: Step, p: nat)
    requires DoesItsDuties(e) && p < |e.after.peers|
    ensures JudgeEpochs(e, p).Allowed?
  { Split(e, p); }

  lemma OfCatchUp(e: Step, p: nat)
    requires DoesItsDuties(e) && p < |e.after.peers|
    ensures JudgeCatchUp(e, p).Allowed?
  { Split(e, p); }

  lemma OfHeartbeats(e: Step, p: nat)
    requires DoesItsDuties(e) && p < |e.after.peers|
    ensures JudgeHeartbeats(e, p).Allowed?
  { Split(e, p); }

  lemma OfBroadcast(e: Step, p: nat)
    requires DoesItsDuties(e) && p < |e.after.peers|
    ensures JudgeBroadcast(e, p).Allowed?
  { Split(e, p); }

  lemma Split(e: Step, p: nat)
    requires DoesItsDuties(e)
    ensures JudgeServer(e).Allowed? && (p < |e.after.peers| ==> JudgePeer(e, p).Allowed?)
  { reveal DoesItsDuties(); }

  // The server has left nothing undone.
  opaque ghost predicate IsDone(s: Server) {
    && (s.role.Elects? ==> JudgeChoice(s).Allowed?) && JudgeElector(s).Allowed? && JudgeRole(s).Allowed?
    && forall p: nat | p < |s.peers| :: JudgeEntry(s, p).Allowed?
  }

  lemma EndsDone(e: Step)
    requires DoesItsDuties(e)
    ensures IsDone(e.after)
  {
    reveal IsDone();
    Split(e, 0);
    forall p: nat | p < |e.after.peers| ensures JudgeEntry(e.after, p).Allowed? { Split(e, p); }
  }

  lemma OfChoice(s: Server) requires IsDone(s) && s.role.Elects? ensures JudgeChoice(s).Allowed? { reveal IsDone(); }

  lemma OfElector(s: Server) requires IsDone(s) ensures JudgeElector(s).Allowed? { reveal IsDone(); }

  lemma OfRole(s: Server) requires IsDone(s) ensures JudgeRole(s).Allowed? { reveal IsDone(); }

  lemma OfEntry(s: Server, p: nat) requires IsDone(s) ensures JudgeEntry(s, p).Allowed? { reveal IsDone(); }

  // ---- Quorums

  function Members(s: Server, g: Group, n: nat): (members: set<nat>)
    ensures |members| == Count(s, g, n) && forall p: nat :: p in members <==> p < n && p in s.voters && IsIn(s, g, p)
  {
    if n == 0 then {} else Members(s, g, n - 1) + (if IsIn(s, g, n - 1) && n - 1 in s.voters then {n - 1} else {})
  }

  lemma Includes(s: Server, g: Group, quorum: set<nat>)
    requires quorum <= s.voters && 2 * |quorum| > |s.voters| && forall p | p in quorum :: p < |s.peers| && IsIn(s, g, p)
    ensures IsQuorum(s, g)
  {
    reveal IsQuorum();
    Fewer(quorum, Members(s, g, |s.peers|));
  }

  lemma QuorumOf(s: Server, g: Group) returns (quorum: set<nat>)
    requires IsQuorum(s, g)
    ensures quorum <= s.voters && 2 * |quorum| > |s.voters| && forall p | p in quorum :: p < |s.peers| && IsIn(s, g, p)
  {
    reveal IsQuorum();
    quorum := Members(s, g, |s.peers|);
  }

  lemma Fewer(a: set<nat>, b: set<nat>)
    requires a <= b
    ensures |a| <= |b|
  { assert b == a + (b - a) && a !! b - a; }

  lemma Meet(r: Run, a: set<nat>, b: set<nat>) returns (p: nat)
    requires IsMajority(r, a) && IsMajority(r, b)
    ensures p in a && p in b
  {
    Fewer(a + b, r.voters);
    assert |a * b| > 0;
    p :| p in a * b;
  }
}
