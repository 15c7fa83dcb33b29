// The election ends: in a stable stretch without a leader, all neighbours of the best hub vote for it, so it wins.
include "Failover.Quiet.dfy"

module FailoverElection {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverQuiet

  // Server p votes for l, follows it, or is that leader.
  predicate IsFor(r: Run, k: nat, p: nat, l: nat) { p in r.healthy && ServerAt(r, k, p).vote.candidate == l }

  ghost predicate IsBacked(r: Run, a: nat, b: nat, l: nat, quorum: set<nat>) {
    && IsRun(r) && a <= b && Now(r, a) >= r.closing >= 0 && IsMajority(r, quorum)
    && (quorum !! r.voteless || NobodyGains(r, b))
    && (forall k: nat, p: nat | a <= k <= b && p in quorum :: IsFor(r, k, p, l))
    && (forall k: nat | a <= k < b :: !Fails(r, k, l))
  }

  lemma BackerStep(r: Run, a: nat, b: nat, l: nat, quorum: set<nat>, k: nat, p: nat, j: nat, x: Ballot)
    requires IsBacked(r, a, b, l, quorum) && a <= k < b && p in quorum && Acts(r, k, p) && j != l && j < r.servers
    ensures !OutputTo(StepAt(r, k), j).closes && (IsPassing(StepAt(r, k), x) ==> x.vote.candidate == l)
  {
    var e := StepAt(r, k);
    assert IsFor(r, k, p, l) && IsFor(r, k + 1, p, l) && !Fails(r, k, l);
    Settings(r); Later(r, a, k); HostStep(r, k, p); Shaped(r, k, p); VoteIsFixed(r, k, p); EndsDone(e);
    OfRole(e.before); OfRole(e.after); OfLink(e, j);
  }

  lemma BackerKeepsLink(r: Run, a: nat, b: nat, l: nat, quorum: set<nat>, p: nat, j: nat)
    requires IsBacked(r, a, b, l, quorum) && Now(r, b) >= Now(r, a) + r.times.message
    requires p in quorum && IsPair(r, p, j) && j != l && HasLink(ServerAt(r, b, j), p)
    ensures IsOpen(r, b, p, j)
  {
    Settings(r);
    assert !IsOpen(r, a, p, j) ==> ChannelAt(r, a, p, j).until <= Now(r, b) by { LinkHolds(r, a, p, j); }
    for k: nat := a to b
      invariant !IsOpen(r, k, p, j) && HasLink(ServerAt(r, k, j), p) ==> ChannelAt(r, k, p, j).until <= Now(r, b)
    {
      HostStep(r, k, j); LinkStep(r, k, p, j); Later(r, a, k);
      if Acts(r, k, p) { BackerStep(r, a, b, l, quorum, k, p, j, NoBallot); }
      if Acts(r, k, j) { OfLink(StepAt(r, k), p); }
    }
    LinkPunctual(r, b, j, p);
  }

  // Once the same quorum has backed one server for a message's time, no other server leads.
  // Needs KeepsAQuorum.
  lemma NoRival(r: Run, a: nat, b: nat, l: nat, quorum: set<nat>, j: nat)
    requires IsBacked(r, a, b, l, quorum) && Now(r, b) >= Now(r, a) + r.times.message && j in r.healthy && j != l
    ensures !ServerAt(r, b, j).role.Leads?
  {
    var s := ServerAt(r, b, j);
    if !s.role.Leads? { return; }
    Settings(r); Shaped(r, b, j); OfRole(s);
    var theirs := QuorumOf(s, Backers);
    var p := Meet(r, quorum, theirs);
    assert IsFor(r, b, p, l);
    IsKnown(r, b, j, p); BackerKeepsLink(r, a, b, l, quorum, p, j);
    var x := ChannelAt(r, b, p, j).heard;
    assert Supports(x, s) by { LinkHolds(r, b, p, j); JoiningHolds(r, b, p, j); Shaped(r, b, p); }
    var k := Recent(r, b, p, j, 0);
    if k < a { Later(r, k, a); }
    assert IsFor(r, k, p, l);
    BackerStep(r, a, b, l, quorum, k, p, j, x);
  }

  function OwnAt(r: Run, k: nat, i: nat): Vote { ServerAt(r, k, i).own }

  ghost predicate NobodyLeads(r: Run, k: nat) {
    forall i: nat {:trigger ServerAt(r, k, i)} | i in r.healthy :: !ServerAt(r, k, i).role.Leads?
  }

  ghost predicate IsBest(r: Run, k: nat, l: nat) {
    IsHub(r, l) && forall i: nat {:trigger IsHub(r, i)} | IsHub(r, i) :: !IsBetter(OwnAt(r, k, i), OwnAt(r, k, l))
  }

  lemma Best(r: Run, k: nat) returns (l: nat)
    requires IsRun(r)
    ensures IsBest(r, k, l)
  {
    Settings(r);
    reveal IsFavourable();
    l :| IsHub(r, l);
    for n: nat := 0 to r.servers
      invariant IsHub(r, l) && forall i: nat | i < n && IsHub(r, i) :: !IsBetter(OwnAt(r, k, i), OwnAt(r, k, l))
    {
      if IsHub(r, n) && IsBetter(OwnAt(r, k, n), OwnAt(r, k, l)) { l := n; }
    }
  }

  // Nobody leads until state u, and l is the best hub.
  ghost predicate IsElection(r: Run, a: nat, z: nat, u: nat, l: nat) {
    && IsStable(r, a, z) && a <= u <= z && Now(r, u) >= Now(r, a) + 4 * r.times.message > Now(r, a)
    && NobodyLeads(r, u) && IsBest(r, u, l)
  }

  lemma Looks(r: Run, a: nat, z: nat, u: nat, l: nat, k: nat, i: nat)
    requires IsElection(r, a, z, u, l) && a <= k <= u && i in r.healthy
    ensures ServerAt(r, k, i).role.Elects? && OwnAt(r, k, i) == OwnAt(r, u, i)
    ensures OwnAt(r, u, i).candidate == i && !IsBlank(OwnAt(r, u, i))
  { Stable(r, a, z, u, i); RoleStays(r, a, z, k, u, i); }

  lemma Choice(r: Run, a: nat, z: nat, u: nat, l: nat, k: nat, i: nat)
    requires IsElection(r, a, z, u, l) && a < k <= z && i in r.healthy && Chooses(r, k, i)
    ensures JudgeChoice(ServerAt(r, k, i)).Allowed? && OwnAt(r, k, i) == OwnAt(r, u, i)
  {
    Looks(r, a, z, u, l, a, i); RoleStays(r, a, z, a, k - 1, i); Stable(r, a, z, k - 1, i); Stable(r, a, z, k, i);
    StableStep(r, a, z, k - 1, i);
    if Acts(r, k - 1, i) { OfTerm(StepAt(r, k - 1)); }
    if ServerAt(r, k, i).role.Elects? { OfChoice(ServerAt(r, k, i)); } else { OfWin(StepAt(r, k - 1)); }
  }

  // Each vote is blank or for a hub.
  // Needs VotesForACandidate.
  lemma NoBetter(r: Run, a: nat, z: nat, u: nat, l: nat, b: nat, i: nat)
    requires IsElection(r, a, z, u, l) && a < b <= z && Now(r, b) >= Now(r, a) + 2 * r.times.message
    requires i in r.healthy && Votes(r, i) && Chooses(r, b, i)
    ensures !IsBetter(ServerAt(r, b, i).vote, OwnAt(r, u, l))
  {
    var k, vote := b, ServerAt(r, b, i).vote;
    var c := vote.candidate;
    Looks(r, a, z, u, l, u, l);
    if IsBlank(vote) { return; }
    if c != i {
      var x := PeerOf(ServerAt(r, b, i), c).ballot;
      assert x == Ballot(Looking, vote) by { Choice(r, a, z, u, l, b, i); Stable(r, a, z, b, i); }
      IsKnown(r, b, i, c);
      k, x := Knows(r, a, z, b, i, c, 0);
    }
    Choice(r, a, z, u, l, k, c); Stable(r, a, z, k, c); ReachesAQuorum(r, a, z, k, c, Hopeful);
  }

  // Needs StandsWithAQuorum.
  lemma BestStands(r: Run, a: nat, z: nat, u: nat, l: nat, b: nat)
    requires IsElection(r, a, z, u, l) && a < b <= z && Now(r, b) >= Now(r, a) + 2 * r.times.message
    requires Chooses(r, b, l)
    ensures ServerAt(r, b, l).vote == OwnAt(r, u, l)
  {
    var s := ServerAt(r, b, l);
    Settings(r); Stable(r, a, z, b, l);
    forall p | p in Reached(r, l) ensures IsIn(s, Able, p) { if p != l { var k, x := Knows(r, a, z, b, l, p, 0); } }
    Includes(s, Able, Reached(r, l)); Choice(r, a, z, u, l, b, l); NoBetter(r, a, z, u, l, b, l);
  }

  // Needs VotesForTheBest.
  lemma VotesForBest(r: Run, a: nat, z: nat, u: nat, l: nat, b: nat, i: nat)
    requires IsElection(r, a, z, u, l) && a < b <= z && Now(r, b) >= Now(r, a) + 3 * r.times.message
    requires i in Reached(r, l) && Chooses(r, b, i) && !ServerAt(r, b, l).role.Follows?
    ensures ServerAt(r, b, i).vote == OwnAt(r, u, l)
  {
    if i == l { BestStands(r, a, z, u, l, b); return; }
    var k, x := Knows(r, a, z, b, i, l, 0);
    RoleStays(r, a, z, k, b, l); Stable(r, a, z, b, i); Choice(r, a, z, u, l, b, i); Looks(r, a, z, u, l, u, l);
    BestStands(r, a, z, u, l, k); NoBetter(r, a, z, u, l, b, i);
  }

  ghost predicate HasNoRival(r: Run, k: nat, l: nat) {
    forall i: nat {:trigger ServerAt(r, k, i)} | i in r.healthy && i != l :: !ServerAt(r, k, i).role.Leads?
  }

  lemma BacksBest(r: Run, a: nat, z: nat, u: nat, l: nat, k: nat, b: nat, i: nat)
    requires IsElection(r, a, z, u, l) && a < k <= z && Now(r, k) >= Now(r, a) + 3 * r.times.message
    requires i in Reached(r, l) && k - 1 <= b <= z && HasNoRival(r, b, l)
    ensures IsFor(r, k, i, l)
  {
    forall p | p in {i, l} && !Chooses(r, k, p) ensures IsFor(r, k, p, l) {
      Stable(r, a, z, k, p); RoleStays(r, a, z, k - 1, k, p);
      if ServerAt(r, k, p).role.Follows? { LedBefore(r, a, z, k, p); }
      LeadersStay(r, a, z, k - 1, b, ServerAt(r, k, p).vote.candidate);
    }
    assert Chooses(r, k, l) || IsFor(r, k, l, l);
    if Chooses(r, k, i) { Stable(r, a, z, k, l); VotesForBest(r, a, z, u, l, k, i); Looks(r, a, z, u, l, u, l); }
  }

  lemma {:induction false} OnlyBestLeads(r: Run, a: nat, z: nat, u: nat, l: nat, b: nat)
    requires IsElection(r, a, z, u, l) && u <= b <= z
    ensures HasNoRival(r, b, l)
  {
    if b == u { return; }
    OnlyBestLeads(r, a, z, u, l, b - 1); Later(r, u, b);
    var first := When(r, Now(r, a) + 3 * r.times.message);
    forall k: nat, p: nat | first <= k <= b && p in Reached(r, l) ensures IsFor(r, k, p, l) {
      BacksBest(r, a, z, u, l, k, b - 1, p);
    }
    forall k: nat | first <= k < b ensures !Fails(r, k, l) { assert !IsUpset(r, k); }
    forall j: nat | j in r.healthy && j != l ensures !ServerAt(r, b, j).role.Leads? {
      NoRival(r, first, b, l, Reached(r, l), j);
    }
  }

  // The best hub hears nothing but votes for itself, also once it leads.
  lemma {:induction false} HearsSupport(r: Run, a: nat, z: nat, u: nat, l: nat, b: nat, p: nat, at: nat)
    requires IsElection(r, a, z, u, l) && a <= b <= z && Now(r, b) >= Now(r, a) + 4 * r.times.message
    requires IsPair(r, p, l) && Votes(r, p) && IsOpen(r, b, p, l) && at <= |ChannelAt(r, b, p, l).notes|
    ensures Item(ChannelAt(r, b, p, l), at) == Ballot(Looking, OwnAt(r, u, l))
  {
    if b <= u {
      var k, x := Knows(r, a, z, b, l, p, at);
      Looks(r, a, z, u, l, k, p); Looks(r, a, z, u, l, k, l); VotesForBest(r, a, z, u, l, k, p);
      return;
    }
    var k: nat := b - 1;
    Later(r, u, k); HostStep(r, k, p); LinkStep(r, k, p, l); Wired(r, a, z, k, l, p);
    var known := |ChannelAt(r, k, p, l).notes|;
    if Acts(r, k, l) && StepAt(r, k).input.Told? && StepAt(r, k).input.peer == p {
      HearsSupport(r, a, z, u, l, k, p, at + 1);
    } else if at <= known { HearsSupport(r, a, z, u, l, k, p, at); }
    else { TellsSupport(r, a, z, u, l, k, p, at - known - 1); }
  }

  lemma TellsSupport(r: Run, a: nat, z: nat, u: nat, l: nat, k: nat, p: nat, n: nat)
    requires IsElection(r, a, z, u, l) && u <= k < z && IsPair(r, p, l) && Votes(r, p)
    requires Acts(r, k, p) && n < |OutputTo(StepAt(r, k), l).told|
    ensures OutputTo(StepAt(r, k), l).told[n] == Ballot(Looking, OwnAt(r, u, l))
  {
    OnlyBestLeads(r, a, z, u, l, k + 1); Stable(r, a, z, k + 1, l); Stable(r, a, z, k + 1, p); Stable(r, a, z, k, p);
    StableStep(r, a, z, k, p); RoleStays(r, a, z, k, k + 1, p); Wired(r, a, z, k + 1, p, l); Later(r, u, k + 1);
    OfBallots(StepAt(r, k), l);
    assert OutputTo(StepAt(r, k), l).told[n] == BallotOf(ServerAt(r, k + 1, p));
    VotesForBest(r, a, z, u, l, k + 1, p);
  }

  lemma HasSupport(r: Run, a: nat, z: nat, u: nat, l: nat, b: nat, p: nat)
    requires IsElection(r, a, z, u, l) && a <= b <= z && Now(r, b) >= Now(r, a) + 4 * r.times.message
    requires IsPair(r, p, l) && Votes(r, p)
    ensures PeerOf(ServerAt(r, b, l), p).ballot == Ballot(Looking, OwnAt(r, u, l))
  {
    var k, x := Knows(r, a, z, b, l, p, 0);
    HearsSupport(r, a, z, u, l, b, p, 0);
  }

  // Needs AwaitsLateVotes.
  lemma IsWinning(r: Run, a: nat, z: nat, l: nat, b: nat)
    requires IsElection(r, a, z, z, l) && a < b <= z && Now(r, b) >= Now(r, a) + 4 * r.times.message
    ensures IsWaiting(ServerAt(r, b, l)) && ServerAt(r, b, l).vote == OwnAt(r, z, l)
  {
    var s := ServerAt(r, b, l);
    Settings(r); Looks(r, a, z, z, l, b, l); Looks(r, a, z, z, l, b - 1, l); Stable(r, a, z, b, l);
    BestStands(r, a, z, z, l, b);
    forall p | p in Reached(r, l) ensures IsIn(s, Supporters, p) { if p != l { HasSupport(r, a, z, z, l, b, p); } }
    Includes(s, Supporters, Reached(r, l)); OfElector(s);
  }

  // Needs KeepsItsWait and EndsTheWait.
  lemma ElectionEnds(r: Run, a: nat, z: nat)
    requires IsStable(r, a, z) && Now(r, z) >= Now(r, a) + r.times.settle + 5 * r.times.message
    ensures !NobodyLeads(r, z)
  {
    if !NobodyLeads(r, z) { return; }
    Settings(r);
    var l := Best(r, z);
    var b := When(r, Now(r, a) + 4 * r.times.message);
    assert Settles in HostAt(r, b, l).alarms by { IsWinning(r, a, z, l, b); Sound(r, b, l); }
    var k := AlarmRings(r, b, z, l, Settles);
    IsWinning(r, a, z, l, k); IsWinning(r, a, z, l, k + 1); StableStep(r, a, z, k, l); Stable(r, a, z, k, l);
    OfWait(StepAt(r, k));
    var p := StepAt(r, k).input.peer;
    BackerHasVote(r, a, z, k, p, l); HearsSupport(r, a, z, z, l, k, p, 1);
  }
}
