// An *upset* is a step in which a leader steps down, or a follower's time is up. Soon after the last upset, all working
// links are open and each follower has a leader that really leads. Such a stretch is *stable*.
include "Failover.Silence.dfy"

module FailoverQuiet {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverSilence

  predicate Fails(r: Run, k: nat, i: nat) {
    var e, s := StepAt(r, k), StepAt(r, k).before;
    && Acts(r, k, i)
    && if s.role.Leads? then !e.after.role.Leads?
       else s.role.Follows? && e.input == Fired(TimeoutOf(s)) && IsOpen(r, k, s.vote.candidate, i)
  }

  predicate IsUpset(r: Run, k: nat) { Fails(r, k, StepAt(r, k).after.self) }

  predicate LacksVote(s: Server) { !s.hasVote && s.gains == 0 }

  opaque predicate AllLackVotes(r: Run, k: nat) {
    Now(r, k) >= 0 ==> forall i | i in r.voteless :: LacksVote(ServerAt(r, k, i))
  }

  // No voteless server begins to gain its vote up to state z. Failover.Gains.dfy has the other case.
  ghost predicate NobodyGains(r: Run, z: nat) { forall k: nat | k <= z :: AllLackVotes(r, k) }

  lemma VoteIsFixed(r: Run, k: nat, i: nat)
    requires IsRun(r) && i in r.healthy && Now(r, k) >= r.closing >= 0 && (i in r.voteless ==> AllLackVotes(r, k))
    ensures ServerAt(r, k, i).gains == 0 && (ServerAt(r, k, i).hasVote <==> i !in r.voteless)
  { reveal AllLackVotes(); Shaped(r, k, i); }

  ghost predicate IsQuiet(r: Run, a: nat, z: nat) {
    && IsRun(r) && a <= z && Now(r, a) >= r.closing >= 0 && NobodyGains(r, z)
    && forall k: nat | a <= k < z :: !IsUpset(r, k)
  }

  lemma LeadersStay(r: Run, a: nat, z: nat, m: nat, b: nat, i: nat)
    requires IsQuiet(r, a, z) && a <= m <= b <= z
    ensures ServerAt(r, m, i).role.Leads? ==> ServerAt(r, b, i).role.Leads?
  {
    for k: nat := m to b invariant ServerAt(r, m, i).role.Leads? ==> ServerAt(r, k, i).role.Leads? {
      HostStep(r, k, i); Later(r, a, k);
      assert !IsUpset(r, k);
    }
  }

  // A resignation that is under way is from before the quiet stretch.
  lemma {:induction false} ResignationIsOld(r: Run, a: nat, z: nat, b: nat, i: nat, j: nat, at: nat)
    requires IsQuiet(r, a, z) && a <= b <= z && IsPair(r, i, j) && IsOpen(r, b, i, j)
    requires var c := ChannelAt(r, b, i, j);
             at < |c.notes| && Item(c, at).standing.Leading? && !c.notes[at].it.standing.Leading?
    ensures ChannelAt(r, b, i, j).notes[at].due <= Now(r, a) + r.times.message
  {
    if a == b { LinkHolds(r, a, i, j); return; }
    var k: nat := b - 1;
    HostStep(r, k, i); LinkStep(r, k, i, j);
    if IsTold(r, k, j, i) { ResignationIsOld(r, a, z, k, i, j, at + 1); }
    else if at < |ChannelAt(r, k, i, j).notes| { ResignationIsOld(r, a, z, k, i, j, at); }
    else {
      Settings(r); Later(r, a, k); Shaped(r, k, i); LinkHolds(r, k, i, j); LeadersStay(r, a, z, k, b, i);
      VoteIsFixed(r, k, i); OfBallots(StepAt(r, k), j); OfTerm(StepAt(r, k));
      assert false;
    }
  }

  lemma NobodyResigns(r: Run, a: nat, z: nat, b: nat, f: nat, l: nat)
    requires IsQuiet(r, a, z) && a <= b <= z && Now(r, b) >= Now(r, a) + r.times.message
    requires IsPair(r, f, l) && IsOpen(r, b, l, f) && IsFollower(ServerAt(r, b, f), l)
    ensures !HasResignation(ChannelAt(r, b, l, f))
  {
    var c := ChannelAt(r, b, l, f);
    assert c.heard.standing.Leading? by { LinkHolds(r, b, l, f); Shaped(r, b, l); }
    for at := 0 to |c.notes| invariant forall n | 0 <= n < at :: c.notes[n].it.standing.Leading? {
      assert Now(r, b) < c.notes[at].due by { LinkPunctual(r, b, f, l); assert c.notes[at] in c.notes; }
      if !c.notes[at].it.standing.Leading? { ResignationIsOld(r, a, z, b, l, f, at); }
    }
  }

  // Needs FollowerStays.
  lemma ClosesNoLink(r: Run, a: nat, z: nat, k: nat, i: nat, j: nat)
    requires IsQuiet(r, a, z) && k < z && Now(r, k) >= Now(r, a) + r.times.message
    requires IsPair(r, i, j) && IsOpen(r, k, j, i) && Acts(r, k, i)
    ensures !OutputTo(StepAt(r, k), j).closes
  {
    Settings(r); HostStep(r, k, i); Shaped(r, k, j);
    if k < a { Later(r, k, a); }
    assert !IsUpset(r, k);
    if ServerAt(r, k, i).role.Elects? { KeepsCandidate(r, k, i, j); return; }
    OfLink(StepAt(r, k), j); OfTerm(StepAt(r, k));
    if ChannelAt(r, k, j, i).notes != [] && IsFollower(ServerAt(r, k, i), j) {
      NobodyResigns(r, a, z, k, i, j);
      assert ChannelAt(r, k, j, i).notes[0] in ChannelAt(r, k, j, i).notes;
    }
  }

  predicate IsWired(r: Run, k: nat, i: nat, j: nat) { IsOpen(r, k, j, i) && HasLink(ServerAt(r, k, i), j) }

  lemma GetsWired(r: Run, a: nat, z: nat, b: nat, i: nat, j: nat)
    requires IsQuiet(r, a, z) && b <= z && IsPair(r, i, j)
    requires Now(r, b) >= Now(r, a) + 2 * r.times.message + r.times.reopen
    ensures IsWired(r, b, i, j)
  {
    Settings(r);
    var noticed := Now(r, a) + 2 * r.times.message;
    var first := When(r, Now(r, a) + r.times.message);
    assert HostAt(r, first, i).lacks(j) <= noticed + r.times.reopen by { Sound(r, first, i); }
    assert !IsOpen(r, first, j, i) ==> ChannelAt(r, first, j, i).until <= noticed by { LinkHolds(r, first, j, i); }
    for k: nat := first to b
      invariant !IsOpen(r, k, j, i) ==> ChannelAt(r, k, j, i).until <= noticed
      invariant !HasLink(ServerAt(r, k, i), j) ==> HostAt(r, k, i).lacks(j) <= noticed + r.times.reopen
    {
      HostStep(r, k, i); LinkStep(r, k, j, i); LinkPunctual(r, k, i, j);
      if IsOpen(r, k, j, i) && Acts(r, k, i) {
        ClosesNoLink(r, a, z, k, i, j); Shaped(r, k, j); OfLink(StepAt(r, k), j);
      }
      if IsOpen(r, k, j, i) && Acts(r, k, j) { LinkHolds(r, k, j, i); ClosesNoLink(r, a, z, k, j, i); }
    }
    LinkPunctual(r, b, i, j);
  }

  opaque ghost predicate IsSettled(r: Run, k: nat) {
    forall i: nat, j: nat | IsPair(r, i, j) ::
      IsWired(r, k, i, j) && (IsFollower(ServerAt(r, k, i), j) ==> !HasResignation(ChannelAt(r, k, j, i)))
  }

  ghost predicate IsStable(r: Run, a: nat, z: nat) {
    IsQuiet(r, a, z) && forall k: nat | a <= k <= z :: IsSettled(r, k)
  }

  lemma GetsStable(r: Run, a: nat, z: nat) returns (b: nat)
    requires IsQuiet(r, a, z) && Now(r, z) >= Now(r, a) + 2 * r.times.message + r.times.reopen
    ensures a <= b && IsStable(r, b, z) && Now(r, b) == Now(r, a) + 2 * r.times.message + r.times.reopen
  {
    Settings(r);
    b := When(r, Now(r, a) + 2 * r.times.message + r.times.reopen);
    forall k: nat | b <= k <= z ensures IsSettled(r, k) {
      reveal IsSettled();
      forall i: nat, j: nat | IsPair(r, i, j)
        ensures IsWired(r, k, i, j) && (IsFollower(ServerAt(r, k, i), j) ==> !HasResignation(ChannelAt(r, k, j, i)))
      {
        GetsWired(r, a, z, k, i, j);
        if IsFollower(ServerAt(r, k, i), j) { NobodyResigns(r, a, z, k, i, j); }
      }
    }
  }

  lemma Wired(r: Run, a: nat, z: nat, k: nat, i: nat, j: nat)
    requires IsStable(r, a, z) && a <= k <= z && IsPair(r, i, j)
    ensures IsWired(r, k, i, j) && IsWired(r, k, j, i) && Now(r, k) >= Now(r, a)
    ensures IsFollower(ServerAt(r, k, i), j) ==> ServerAt(r, k, j).role.Leads? && !HasResignation(ChannelAt(r, k, j, i))
  {
    assert IsSettled(r, k) && IsPair(r, j, i);
    reveal IsSettled();
    Later(r, a, k);
    if IsFollower(ServerAt(r, k, i), j) && !ServerAt(r, k, j).role.Leads? { Resigned(r, k, i, j); }
  }

  lemma WiredDuring(r: Run, a: nat, z: nat, i: nat, j: nat)
    requires IsStable(r, a, z) && IsPair(r, i, j)
    ensures IsOpenDuring(r, a, z, i, j) && HasLinkDuring(r, a, z, i, j) && HasLinkDuring(r, a, z, j, i)
  {
    forall k: nat | a <= k <= z
      ensures ChannelAt(r, k, i, j).Open? && ChannelAt(r, k, j, i).Open?
      ensures HasLink(ServerAt(r, k, i), j) && HasLink(ServerAt(r, k, j), i)
    { Wired(r, a, z, k, i, j); }
  }

  // What a lemma needs to know of a server in a stable stretch.
  lemma Stable(r: Run, a: nat, z: nat, k: nat, i: nat)
    requires IsStable(r, a, z) && a <= k <= z && i in r.healthy
    ensures var s, l := ServerAt(r, k, i), ServerAt(r, k, i).vote.candidate;
            && IsShaped(r, s, i) && IsDone(s) && IsFit(r, s) && i < r.servers && Now(r, k) >= Now(r, a)
            && (s.role.Leads? ==> l == i && Votes(r, i)) && s.gains == 0 && (s.hasVote <==> i !in r.voteless)
            && (s.role.Follows? ==> IsPair(r, i, l) && ServerAt(r, k, l).role.Leads?)
  {
    var s := ServerAt(r, k, i);
    Settings(r); Later(r, a, k); Shaped(r, k, i); OfRole(s); VoteIsFixed(r, k, i);
    if s.role.Follows? { IsKnown(r, k, i, s.vote.candidate); Wired(r, a, z, k, i, s.vote.candidate); }
  }

  // And of its step.
  lemma StableStep(r: Run, a: nat, z: nat, k: nat, i: nat)
    requires IsStable(r, a, z) && a <= k <= z
    ensures var e, input := StepAt(r, k), StepAt(r, k).input;
            if !Acts(r, k, i) then ServerAt(r, k + 1, i) == ServerAt(r, k, i) else
            && e.before == ServerAt(r, k, i) && e.after == ServerAt(r, k + 1, i) && DoesItsDuties(e)
            && |e.after.peers| == r.servers && i in r.healthy && !e.before.spent
            && !input.Started? && !input.Overdue? && !input.Disconnected?
            && (input.Told? || input.Received? ==>
                  var c := ChannelAt(r, k, input.peer, i);
                  && IsPair(r, input.peer, i) && c.Open?
                  && if input.Told? then c.notes != [] && c.notes[0].it == input.ballot
                     else Due(input.message, r.events(k).due) in c.mail || IsSignOfLife(input.message))
  {
    var input := StepAt(r, k).input;
    HostStep(r, k, i); Later(r, a, k);
    if Acts(r, k, i) && (input.Told? || input.Received? || input.Disconnected?) {
      IsKnown(r, k, i, input.peer); Wired(r, a, z, k, i, input.peer);
    }
  }

  // How far a leader or follower has got.
  function Rank(s: Server): nat { 2 * s.stage + (if s.awaited == 0 then 1 else 0) }

  predicate GoesOn(s: Server, t: Server) {
    && (!s.role.Elects? ==> t.role == s.role && t.vote == s.vote && Rank(s) <= Rank(t))
    && (!t.role.Leads? && t.stage < 3 ==> t.own == s.own)
    && (s.copies ==> t.copies && t.recent == s.recent)
  }

  // Needs KeepsItsRole and KeepsItsHistory.
  lemma {:induction false} RoleStays(r: Run, a: nat, z: nat, m: nat, b: nat, i: nat)
    requires IsStable(r, a, z) && a <= m <= b <= z && i in r.healthy
    ensures GoesOn(ServerAt(r, m, i), ServerAt(r, b, i))
  {
    if m == b { return; }
    var k: nat := b - 1;
    RoleStays(r, a, z, m, k, i); StableStep(r, a, z, k, i);
    if Acts(r, k, i) {
      var e, l := StepAt(r, k), ServerAt(r, k, i).vote.candidate;
      Stable(r, a, z, k, i); Shaped(r, b, i); LeadersStay(r, a, z, k, b, i); OfTerm(e); OfDisk(e); KeepsCopying(e);
      if e.before.role.Follows? { Wired(r, a, z, b, i, l); OfLink(e, l); }
    }
  }

  // In state k, server i has no leader or has only just won.
  predicate Chooses(r: Run, k: nat, i: nat) {
    k > 0 && ServerAt(r, k - 1, i).role.Elects? && !ServerAt(r, k, i).role.Follows?
  }

  lemma LedBefore(r: Run, a: nat, z: nat, k: nat, f: nat)
    requires IsStable(r, a, z) && a < k <= z && f in r.healthy && ServerAt(r, k, f).role.Follows?
    ensures ServerAt(r, k - 1, ServerAt(r, k, f).vote.candidate).role.Leads?
  {
    Stable(r, a, z, k, f); Stable(r, a, z, k - 1, f);
    StableStep(r, a, z, k - 1, f); StableStep(r, a, z, k - 1, ServerAt(r, k, f).vote.candidate);
  }

  // A notification x from p to i shows a recent state k of p. With `at` 0, it is the one that i has kept.
  lemma Knows(r: Run, a: nat, z: nat, b: nat, i: nat, p: nat, at: nat) returns (k: nat, x: Ballot)
    requires IsStable(r, a, z) && b <= z && IsPair(r, i, p) && Now(r, b) >= Now(r, a) + r.times.message
    requires at == 0 || (IsOpen(r, b, p, i) && at <= |ChannelAt(r, b, p, i).notes|)
    ensures a < k <= b && Now(r, k) > Now(r, b) - r.times.message && IsWired(r, b, i, p)
    ensures x == Item(ChannelAt(r, b, p, i), at) && (at == 0 ==> x == PeerOf(ServerAt(r, b, i), p).ballot)
    ensures var s := ServerAt(r, k, p);
            if IsFollower(s, i) then HasNoLeader(x) && ServerAt(r, b - 1, i).role.Leads?
            else if x.standing.Looking? then x == Ballot(Looking, s.vote) && Chooses(r, k, p) && Votes(r, p)
            else x == BallotOf(s) && (x.standing.Joining? ==> !Votes(r, p)) && x.canVote == (p !in r.voteless)
  {
    Settings(r);
    if b < a { Later(r, b, a); }
    Wired(r, a, z, b, i, p);
    k := Recent(r, b, p, i, at);
    x := Item(ChannelAt(r, b, p, i), at);
    assert at == 0 ==> x == PeerOf(ServerAt(r, b, i), p).ballot by { LinkHolds(r, b, p, i); Shaped(r, b, p); }
    if k <= a { Later(r, k, a); }
    Wired(r, a, z, k, p, i); VoteIsFixed(r, k, p);
    if k < b && Acts(r, k, p) && IsPassing(StepAt(r, k), x) { StableStep(r, a, z, k, p); Clock(r, k); k := k + 1; }
    Stable(r, a, z, k, p); RoleStays(r, a, z, k - 1, k, p);
    if IsFollower(ServerAt(r, k, p), i) { LedBefore(r, a, z, k, p); LeadersStay(r, a, z, k - 1, b - 1, i); }
  }

  lemma BackerHasVote(r: Run, a: nat, z: nat, k: nat, p: nat, l: nat)
    requires IsStable(r, a, z) && a <= k <= z && IsPair(r, p, l) && IsIn(ServerAt(r, k, l), Backers, p)
    ensures p !in r.voteless
  {
    Wired(r, a, z, k, p, l); VoteIsFixed(r, k, p); VotelessIsUncounted(r, k, p, l); LinkHolds(r, k, p, l);
    Shaped(r, k, p); Shaped(r, k, l);
  }

  lemma ReachesAQuorum(r: Run, a: nat, z: nat, k: nat, i: nat, g: Group)
    requires IsStable(r, a, z) && a <= k <= z && i in r.healthy && Votes(r, i) && IsQuorum(ServerAt(r, k, i), g)
    requires g.Backers? || (g.Hopeful? && Chooses(r, k, i) && Now(r, k) >= Now(r, a) + r.times.message)
    ensures IsHub(r, i)
  {
    Stable(r, a, z, k, i);
    var quorum := QuorumOf(ServerAt(r, k, i), g);
    forall p | p in quorum && p != i ensures p in Reached(r, i) {
      IsKnown(r, k, i, p);
      if g.Backers? { BackerHasVote(r, a, z, k, p, i); } else { var _, _ := Knows(r, a, z, k, i, p, 0); }
    }
    Fewer(quorum, Reached(r, i));
  }
}
