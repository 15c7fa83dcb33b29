// Synchronization ends: in a stable stretch with a leader, all its neighbours join it and begin to serve.
include "Failover.Quiet.dfy"

module FailoverJoining {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverQuiet

  // Needs JoinsALeader.
  lemma HasARole(r: Run, a: nat, z: nat, b: nat, i: nat, l: nat)
    requires IsStable(r, a, z) && b <= z && Now(r, b) >= Now(r, a) + r.times.message && IsPair(r, i, l)
    requires ServerAt(r, a, l).role.Leads?
    ensures !ServerAt(r, b, i).role.Elects?
  {
    var k, x := Knows(r, a, z, b, i, l, 0);
    LeadersStay(r, a, z, a, k - 1, l); LeadersStay(r, a, z, a, k, l); Stable(r, a, z, b, i);
    if ServerAt(r, b, i).role.Elects? { OfChoice(ServerAt(r, b, i)); }
  }

  lemma BackerFollows(r: Run, a: nat, z: nat, p: nat, l: nat)
    requires IsStable(r, a, z) && Now(r, z) >= Now(r, a) + 2 * r.times.message
    requires l in r.healthy && ServerAt(r, a, l).role.Leads? && IsIn(ServerAt(r, z, l), Backers, p)
    ensures ServerAt(r, z, p).vote.candidate == l
  {
    LeadersStay(r, a, z, a, z, l); Stable(r, a, z, z, l); IsKnown(r, z, l, p);
    if p == l { return; }
    if PeerOf(ServerAt(r, z, l), p).stage > 0 {
      Wired(r, a, z, z, p, l); Shaped(r, z, p); JoiningHolds(r, z, p, l);
    } else {
      var k, x := Knows(r, a, z, z, l, p, 0);
      HasARole(r, a, z, k, p, l); RoleStays(r, a, z, k, z, p);
    }
  }

  // A neighbour can't have another leader, because both would keep a quorum.
  lemma HasJoined(r: Run, a: nat, z: nat, b: nat, i: nat, l: nat)
    requires IsStable(r, a, z) && a <= b <= z && IsPair(r, i, l) && ServerAt(r, a, l).role.Leads?
    requires Now(r, a) + r.times.message <= Now(r, b) <= Now(r, z) - 2 * r.times.message
    ensures IsFollower(ServerAt(r, b, i), l)
  {
    var other := ServerAt(r, b, i).vote.candidate;
    HasARole(r, a, z, b, i, l); Stable(r, a, z, b, i);
    var ours := BackersOf(r, a, z, l);
    var theirs := BackersOf(r, b, z, other);
    var p := Meet(r, ours, theirs);
    BackerFollows(r, a, z, p, l); BackerFollows(r, b, z, p, other);
  }

  lemma BackersOf(r: Run, a: nat, z: nat, l: nat) returns (quorum: set<nat>)
    requires IsStable(r, a, z) && l in r.healthy && ServerAt(r, a, l).role.Leads?
    ensures IsHub(r, l) && IsMajority(r, quorum) && forall p | p in quorum :: IsIn(ServerAt(r, z, l), Backers, p)
  {
    LeadersStay(r, a, z, a, z, l); Stable(r, a, z, z, l); OfRole(ServerAt(r, z, l));
    ReachesAQuorum(r, a, z, z, l, Backers);
    quorum := QuorumOf(ServerAt(r, z, l), Backers);
  }

  // A leader that copies steps down soon.
  lemma CopyEnds(r: Run, a: nat, z: nat, l: nat)
    requires IsStable(r, a, z) && l in r.healthy && Now(r, z) >= Now(r, a) + 2 * r.times.message + r.times.transfer
    ensures !ServerAt(r, a, l).copies
  {
    if !ServerAt(r, a, l).copies { return; }
    var f, k := ServerAt(r, a, l).recent.candidate, a;
    assert IsPair(r, f, l) && ServerAt(r, a, l).role.Leads? by {
      Shaped(r, a, l); OfRole(ServerAt(r, a, l)); IsKnown(r, a, l, f);
    }
    Settings(r); WiredDuring(r, a, z, f, l);
    var due := CopyIsUnderWay(r, a, f, l);
    if Due(Fetch, due) in ChannelAt(r, a, l, f).mail {
      var b := When(r, Now(r, a) + r.times.message);
      k := MailArrives(r, a, b, l, f, Due(Fetch, due));
      assert Copy(true) in OutputTo(StepAt(r, k), l).sent && HasLink(StepAt(r, k).after, l) by {
        RoleStays(r, a, z, a, k, l); Source(r, k, f, l); StableStep(r, a, z, k, f); OfCatchUp(StepAt(r, k), l);
      }
      Later(r, a, k);
      k := SentArrives(r, k, z, f, l, Copy(true));
    } else {
      k := MailArrives(r, a, z, f, l, Due(Copy(true), due));
    }
    RoleStays(r, a, z, a, k, l); LeadersStay(r, a, z, a, k + 1, l); StableStep(r, a, z, k, l);
    OfCatchUp(StepAt(r, k), f);
  }

  ghost predicate IsGathered(r: Run, a: nat, z: nat, l: nat) {
    && IsStable(r, a, z) && IsHub(r, l) && ServerAt(r, a, l).role.Leads?
    && forall i: nat {:trigger ServerAt(r, a, i)} | IsPair(r, i, l) :: IsFollower(ServerAt(r, a, i), l)
  }

  lemma Gather(r: Run, a: nat, z: nat, l: nat) returns (b: nat)
    requires IsStable(r, a, z) && l in r.healthy && ServerAt(r, a, l).role.Leads?
    requires Now(r, z) >= Now(r, a) + 3 * r.times.message
    ensures IsGathered(r, b, z, l) && Now(r, b) == Now(r, a) + r.times.message
  {
    Settings(r);
    b := When(r, Now(r, a) + r.times.message);
    var _ := BackersOf(r, a, z, l);
    LeadersStay(r, a, z, a, b, l);
    forall i: nat {:trigger ServerAt(r, b, i)} | IsPair(r, i, l) ensures IsFollower(ServerAt(r, b, i), l) {
      HasJoined(r, a, z, b, i, l);
    }
  }

  // A write that a server waits for finishes.
  lemma WriteEnds(r: Run, a: nat, z: nat, m: nat, b: nat, i: nat)
    requires IsStable(r, a, z) && a <= m <= b <= z && i in r.healthy && !ServerAt(r, m, i).role.Elects?
    requires Now(r, b) >= Now(r, m) + r.times.write
    ensures Rank(ServerAt(r, b, i)) > 2 * ServerAt(r, m, i).stage
  {
    var stage := ServerAt(r, m, i).stage;
    Later(r, a, m); Sound(r, m, i);
    for k: nat := m to b
      invariant var h := HostAt(r, k, i);
                Rank(h.server) > 2 * stage || (0 < h.server.awaited <= |h.disk|
                                               && forall w | 0 <= w < h.server.awaited :: h.disk[w].due <= Now(r, b))
    {
      RoleStays(r, a, z, m, k, i); RoleStays(r, a, z, k, k + 1, i); HostStep(r, k, i); Later(r, m, k);
      if Acts(r, k, i) { OfDisk(StepAt(r, k)); }
    }
    Punctual(r, b, i);
    assert HostAt(r, b, i).disk != [] ==> HostAt(r, b, i).disk[0] in HostAt(r, b, i).disk;
  }

  function KnownStage(r: Run, k: nat, f: nat, l: nat): nat { PeerOf(ServerAt(r, k, l), f).stage }

  lemma FollowerIsKept(r: Run, a: nat, z: nat, m: nat, b: nat, f: nat, l: nat)
    requires IsGathered(r, a, z, l) && a <= m <= b <= z && IsPair(r, f, l)
    ensures KnownStage(r, m, f, l) <= KnownStage(r, b, f, l)
  {
    for k: nat := m to b invariant KnownStage(r, m, f, l) <= KnownStage(r, k, f, l) {
      RoleStays(r, a, z, a, k + 1, l); Wired(r, a, z, k + 1, l, f); StableStep(r, a, z, k, l);
      if Acts(r, k, l) { OfJoining(StepAt(r, k), f); }
    }
  }

  lemma LeaderHears(r: Run, a: nat, z: nat, m: nat, b: nat, f: nat, l: nat, stage: nat)
    requires IsGathered(r, a, z, l) && a <= m <= b <= z && IsPair(r, f, l) && (stage == 1 || !ServerAt(r, z, l).copies)
    requires Now(r, b) >= Now(r, m) + r.times.message && ServerAt(r, m, f).stage >= stage
    ensures KnownStage(r, b, f, l) >= stage
  {
    RoleStays(r, a, z, a, m, f); Wired(r, a, z, m, f, l); FollowerIsKept(r, a, z, m, b, f, l);
    if KnownStage(r, m, f, l) >= stage { return; }
    assert Carries(ChannelAt(r, m, f, l), stage) && IsOdd(stage) && KnownStage(r, m, f, l) + 1 == stage by {
      RoleStays(r, a, z, m, z, l); JoiningHolds(r, m, f, l); Shaped(r, m, f); Shaped(r, m, l);
    }
    var message :| message in ChannelAt(r, m, f, l).mail && StageOf(message.it) == stage;
    WiredDuring(r, a, z, f, l);
    var k := MailArrives(r, m, b, f, l, message);
    FollowerIsKept(r, a, z, m, k, f, l); FollowerIsKept(r, a, z, k + 1, b, f, l);
    FollowerIsKept(r, a, z, k, k + 1, f, l);
    RoleStays(r, a, z, a, k, l); RoleStays(r, a, z, a, k + 1, l); Wired(r, a, z, k + 1, l, f);
    RoleStays(r, a, z, k, z, l); StableStep(r, a, z, k, l); OfJoining(StepAt(r, k), f);
  }

  function TransferIf(r: Run, carriesHistory: bool): nat { if carriesHistory then r.times.transfer else 0 }

  lemma FollowerHears(r: Run, a: nat, z: nat, m: nat, b: nat, f: nat, l: nat, stage: nat)
    requires IsGathered(r, a, z, l) && a <= m <= b <= z && IsPair(r, f, l)
    requires Now(r, b) >= Now(r, m) + r.times.message + TransferIf(r, stage == 4) && KnownStage(r, m, f, l) >= stage
    ensures ServerAt(r, b, f).stage >= stage
  {
    RoleStays(r, a, z, a, m, f); Wired(r, a, z, m, f, l); RoleStays(r, a, z, m, b, f);
    if ServerAt(r, m, f).stage >= stage { return; }
    assert Carries(ChannelAt(r, m, l, f), stage) && IsOdd(stage - 1) && ServerAt(r, m, f).stage + 1 == stage by {
      JoiningHolds(r, m, f, l); Shaped(r, m, f); Shaped(r, m, l);
    }
    var message :| message in ChannelAt(r, m, l, f).mail && StageOf(message.it) == stage;
    WiredDuring(r, a, z, l, f);
    var k := MailArrives(r, m, b, l, f, message);
    RoleStays(r, a, z, m, k, f); RoleStays(r, a, z, k, k + 1, f); RoleStays(r, a, z, k + 1, b, f);
    Wired(r, a, z, k + 1, l, f); StableStep(r, a, z, k, f); OfJoining(StepAt(r, k), l);
  }

  lemma Counts(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && IsOpen(r, k, f, l) && KnownStage(r, k, f, l) > 0
    requires Now(r, k) >= r.closing && Votes(r, f)
    ensures PeerOf(ServerAt(r, k, l), f).counts
  {
    Settings(r); CountingHolds(r, k, f, l); JoiningHolds(r, k, f, l); LinkHolds(r, k, f, l); LinkPunctual(r, k, l, f);
    Shaped(r, k, f); Shaped(r, k, l);
  }

  ghost predicate AllAt(r: Run, k: nat, l: nat, stage: nat) {
    forall i: nat {:trigger ServerAt(r, k, i)} | IsPair(r, i, l) && i in r.voters :: ServerAt(r, k, i).stage >= stage
  }

  // Needs GoesOnWithAQuorum.
  lemma LeaderGoesOn(r: Run, a: nat, z: nat, m: nat, b: nat, l: nat, stage: nat)
    requires IsGathered(r, a, z, l) && a <= m <= b <= z && !ServerAt(r, z, l).copies && stage < 3
    requires Now(r, b) >= Now(r, m) + r.times.message && AllAt(r, m, l, 2 * stage + 1)
    requires Rank(ServerAt(r, m, l)) > 2 * stage
    ensures ServerAt(r, b, l).stage > stage
  {
    var s := ServerAt(r, b, l);
    Settings(r); RoleStays(r, a, z, a, m, l); RoleStays(r, a, z, m, b, l); RoleStays(r, a, z, b, z, l);
    Stable(r, a, z, b, l);
    forall p: nat {:trigger PeerOf(s, p)}
      ensures (p in Reached(r, l) ==> IsIn(s, AtStage(2 * stage + 1), p)) && !IsMissing(s, p)
      ensures (stage == 1 ==> !OwesPromise(s, p))
    {
      IsKnown(r, b, l, p);
      if IsPair(r, p, l) { Shaped(r, a, p); Later(r, a, m); LeaderHears(r, a, z, a, b, p, l, 1); }
      if IsPair(r, p, l) && p in r.voters { LeaderHears(r, a, z, m, b, p, l, 2 * stage + 1); }
      if IsPair(r, p, l) && Votes(r, p) { Wired(r, a, z, b, p, l); Counts(r, b, p, l); }
    }
    Includes(s, AtStage(2 * stage + 1), Reached(r, l)); OfRole(s);
  }

  // A follower has asked in state m, and by state k its leader can answer.
  // Needs AnswersFollowers and AnswersItsLeader.
  lemma FollowerGoesOn(r: Run, a: nat, z: nat, m: nat, k: nat, b: nat, f: nat, l: nat, stage: nat)
    requires IsGathered(r, a, z, l) && a <= m <= k <= b <= z && !ServerAt(r, z, l).copies && stage < 3
    requires Now(r, m) + r.times.message <= Now(r, k)
    requires Now(r, k) + r.times.message + r.times.write + TransferIf(r, stage == 1) <= Now(r, b)
    requires IsPair(r, f, l) && ServerAt(r, m, f).stage > 2 * stage
    requires Rank(ServerAt(r, k, l)) > if f in r.voters then 2 * stage + 2 else 6
    ensures ServerAt(r, b, f).stage >= if stage == 2 then 6 else 2 * stage + 3
  {
    Settings(r); Later(r, a, k);
    assert KnownStage(r, k, f, l) >= 2 * stage + 2 by {
      LeaderHears(r, a, z, m, k, f, l, 2 * stage + 1); Stable(r, a, z, k, l); RoleStays(r, a, z, k, z, l);
      OfEntry(ServerAt(r, k, l), f);
    }
    var answered := When(r, Now(r, k) + r.times.message + TransferIf(r, stage == 1));
    FollowerHears(r, a, z, k, answered, f, l, 2 * stage + 2);
    RoleStays(r, a, z, a, answered, f); RoleStays(r, a, z, answered, b, f); WriteEnds(r, a, z, answered, b, f);
    Shaped(r, b, f); OfRole(ServerAt(r, b, f));
  }

  // One of the three exchanges between the leader and its voters.
  lemma Exchange(r: Run, a: nat, z: nat, m: nat, l: nat, stage: nat) returns (b: nat)
    requires IsGathered(r, a, z, l) && a <= m <= z && !ServerAt(r, z, l).copies && stage < 3
    requires Now(r, z) >= Now(r, m) + 2 * r.times.message + 2 * r.times.write + TransferIf(r, stage == 1)
    requires AllAt(r, m, l, 2 * stage + 1) && Rank(ServerAt(r, m, l)) > 2 * stage
    ensures m <= b <= z && Now(r, b) == Now(r, m) + 2 * r.times.message + 2 * r.times.write + TransferIf(r, stage == 1)
    ensures AllAt(r, b, l, if stage == 2 then 6 else 2 * stage + 3) && Rank(ServerAt(r, b, l)) > 2 * stage + 2
  {
    Settings(r); Later(r, a, m);
    var heard := When(r, Now(r, m) + r.times.message);
    var written := When(r, Now(r, heard) + r.times.write);
    b := When(r, Now(r, written) + r.times.message + r.times.write + TransferIf(r, stage == 1));
    LeaderGoesOn(r, a, z, m, heard, l, stage); RoleStays(r, a, z, a, heard, l); WriteEnds(r, a, z, heard, written, l);
    RoleStays(r, a, z, heard, written, l); RoleStays(r, a, z, written, b, l);
    forall i: nat {:trigger ServerAt(r, b, i)} | IsPair(r, i, l) && i in r.voters
      ensures ServerAt(r, b, i).stage >= if stage == 2 then 6 else 2 * stage + 3
    { FollowerGoesOn(r, a, z, m, written, b, i, l, stage); }
  }

  // An observer has its exchanges only with an established leader.
  lemma {:induction false} JoinsLate(r: Run, a: nat, z: nat, m: nat, f: nat, l: nat, left: nat)
    requires IsGathered(r, a, z, l) && a <= m <= z && !ServerAt(r, z, l).copies && IsPair(r, f, l) && 0 < left <= 3
    requires Now(r, z) >= Now(r, m) + Product(left, 2 * r.times.message + r.times.write) + TransferIf(r, left >= 2)
    requires Rank(ServerAt(r, m, l)) > 6 && ServerAt(r, m, f).stage > 6 - 2 * left
    ensures ServerAt(r, z, f).stage >= 6
    decreases left
  {
    Settings(r); Later(r, a, m);
    var k := When(r, Now(r, m) + r.times.message);
    var b := When(r, Now(r, k) + r.times.message + r.times.write + TransferIf(r, left == 2));
    LeadersStay(r, a, z, a, m, l); RoleStays(r, a, z, m, k, l); RoleStays(r, a, z, m, b, l);
    FollowerGoesOn(r, a, z, m, k, if left == 1 then z else b, f, l, 3 - left);
    if left > 1 { JoinsLate(r, a, z, b, f, l, left - 1); }
  }

  predicate ServesUnder(r: Run, k: nat, f: nat, l: nat) { StageUnder(ServerAt(r, k, f), l) == 6 }

  ghost predicate IsServedBy(r: Run, k: nat, f: nat, l: nat) {
    ServesUnder(r, k, f, l) && IsOpen(r, k, l, f) && !HasResignation(ChannelAt(r, k, l, f))
  }

  // Server l is the established leader, all its neighbours serve under it, and none is about to leave.
  ghost predicate AllServe(r: Run, k: nat, l: nat) {
    && IsHub(r, l) && IsEstablished(ServerAt(r, k, l)) && ServerAt(r, k, l).awaited == 0 && Now(r, k) >= r.closing
    && forall f: nat {:trigger IsServedBy(r, k, f, l)} | IsPair(r, f, l) :: IsServedBy(r, k, f, l)
  }

  lemma SynchronizationEnds(r: Run, a: nat, z: nat, l: nat)
    requires IsGathered(r, a, z, l) && !ServerAt(r, z, l).copies
    requires Now(r, z) >= Now(r, a) + 12 * r.times.message + 10 * r.times.write + 2 * r.times.transfer
    ensures AllServe(r, z, l)
  {
    Settings(r);
    var m := When(r, Now(r, a) + r.times.write);
    WriteEnds(r, a, z, a, m, l);
    forall i: nat {:trigger ServerAt(r, m, i)} | IsPair(r, i, l) ensures ServerAt(r, m, i).stage >= 1 {
      RoleStays(r, a, z, a, m, i); Shaped(r, m, i);
    }
    m := Exchange(r, a, z, m, l, 0);
    m := Exchange(r, a, z, m, l, 1);
    m := Exchange(r, a, z, m, l, 2);
    RoleStays(r, a, z, a, m, l); RoleStays(r, a, z, m, z, l); Shaped(r, z, l);
    var each := 2 * r.times.message + r.times.write;
    assert Product(3, each) == Product(1, each) + 2 * each == 3 * each;
    forall f: nat | IsPair(r, f, l) ensures IsServedBy(r, z, f, l) {
      RoleStays(r, a, z, a, m, f); Shaped(r, m, f); JoinsLate(r, a, z, m, f, l, 3);
      RoleStays(r, a, z, a, z, f); Shaped(r, z, f); Wired(r, a, z, z, f, l);
    }
  }
}
