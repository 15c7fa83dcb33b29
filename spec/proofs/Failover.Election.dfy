// The election ends: a stable stretch can't be without a leader for long. Rounds stop rising, the best vote spreads,
// and its candidate's wait ends.
include "Failover.Quiet.dfy"

module FailoverElection {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverSilence
  import opened FailoverQuiet

  ghost predicate IsLeaderless(r: Run, a: nat, z: nat) {
    IsStable(r, a, z) && forall i: nat {:trigger ServerAt(r, a, i)} | i in r.healthy :: !ServerAt(r, a, i).role.Leads?
  }

  function BallotAt(r: Run, k: nat, i: nat): Ballot { BallotOf(ServerAt(r, k, i)) }

  lemma Looks(r: Run, a: nat, z: nat, k: nat, i: nat)
    requires IsLeaderless(r, a, z) && a <= k <= z && i in r.healthy
    ensures var s := ServerAt(r, k, i);
            && s.role.Elects? && IsFit(s) && s.self == i == s.own.candidate && Now(r, k) >= Now(r, a)
            && s.vote.candidate in r.healthy && !IsBetter(s.own, s.vote) && (s.vote.candidate == i ==> s.vote == s.own)
  {
    var s := ServerAt(r, k, i);
    Settings(r); Later(r, a, k); LeadersStay(r, a, z, k, i); Shaped(r, k, i); OfRole(s); OfElector(s);
    IsKnown(r, k, i, s.vote.candidate);
    if s.role.Follows? { Wired(r, a, z, k, i, s.vote.candidate); LeadersStay(r, a, z, k, s.vote.candidate); }
  }

  // Needs NeverVotesLower and KeepsItsHistory.
  lemma Rises(r: Run, a: nat, z: nat, m: nat, b: nat, i: nat)
    requires IsLeaderless(r, a, z) && a <= m <= b <= z && i in r.healthy
    ensures !Beats(BallotAt(r, m, i), BallotAt(r, b, i)) && ServerAt(r, b, i).own == ServerAt(r, m, i).own
  {
    for k: nat := m to b
      invariant !Beats(BallotAt(r, m, i), BallotAt(r, k, i)) && ServerAt(r, k, i).own == ServerAt(r, m, i).own
    {
      Looks(r, a, z, k, i); Looks(r, a, z, k + 1, i); HostStep(r, k, i);
      if Acts(r, k, i) { OfVote(StepAt(r, k)); }
    }
  }

  lemma WasVoted(r: Run, a: nat, z: nat, b: nat, i: nat, j: nat, at: nat) returns (k: nat)
    requires IsLeaderless(r, a, z) && b <= z && Now(r, b) >= Now(r, a) + r.times.message
    requires IsPair(r, i, j) && IsOpen(r, b, i, j) && at <= |ChannelAt(r, b, i, j).notes|
    ensures a < k <= b && Now(r, k) > Now(r, b) - r.times.message
    ensures Item(ChannelAt(r, b, i, j), at) == BallotAt(r, k, i) && BallotAt(r, k, i).standing.Looking?
  {
    Settings(r);
    k := Recent(r, b, i, j, at);
    if k <= a { Later(r, k, a); }
    Looks(r, a, z, k, i); Wired(r, a, z, k, i, j);
    if k < b { Looks(r, a, z, k + 1, i); }
  }

  // The notification of step b is the ballot that server p had in state k.
  lemma Teller(r: Run, a: nat, z: nat, b: nat, i: nat) returns (k: nat, p: nat)
    requires IsLeaderless(r, a, z) && a <= b < z && Now(r, b) >= Now(r, a) + r.times.message
    requires i in r.healthy && Acts(r, b, i) && StepAt(r, b).input.Told?
    ensures a < k <= b && Now(r, k) > Now(r, b) - r.times.message && IsPair(r, p, i)
    ensures StepAt(r, b).input == Told(p, BallotAt(r, k, p)) && BallotAt(r, k, p).standing.Looking?
  {
    p := StepAt(r, b).input.peer;
    HostStep(r, b, i); IsKnown(r, b, i, p); Wired(r, a, z, b, i, p);
    k := WasVoted(r, a, z, b, p, i, 1);
  }

  // Needs ChangesVoteForAReason.
  lemma Cause(r: Run, a: nat, z: nat, b: nat, i: nat) returns (k: nat, p: nat)
    requires IsLeaderless(r, a, z) && a <= b < z && Now(r, b) >= Now(r, a) + r.times.message
    requires i in r.healthy && BallotAt(r, b + 1, i) != BallotAt(r, b, i)
    ensures a < k <= b && Now(r, k) > Now(r, b) - r.times.message && p in r.healthy
    ensures ExplainsVote(BallotAt(r, k, p), ServerAt(r, b, i), ServerAt(r, b + 1, i))
  {
    Looks(r, a, z, b, i); Looks(r, a, z, b + 1, i); HostStep(r, b, i); OfVote(StepAt(r, b));
    var chosen := ServerAt(r, b, i).vote.candidate;
    assert !Breaks(StepAt(r, b), chosen) by {
      if chosen != i { Wired(r, a, z, b, i, chosen); BreaksNothing(r, a, z, b, i, chosen); }
      else { Shaped(r, b, i); OfLink(StepAt(r, b), i); }
    }
    k, p := Teller(r, a, z, b, i);
  }

  // Each ballot reaches all servers within a message's time.
  lemma Spreads(r: Run, a: nat, z: nat, m: nat, b: nat, p: nat, i: nat)
    requires IsLeaderless(r, a, z) && a <= m <= b <= z && p in r.healthy && i in r.healthy
    requires Now(r, b) >= Now(r, a) + Informing(r) && Now(r, b) >= Now(r, m) + r.times.message
    ensures !Beats(BallotAt(r, m, p), BallotAt(r, b, i))
  {
    if p == i { Rises(r, a, z, m, b, i); return; }
    Looks(r, a, z, b, i);
    var told := WasTold(r, a, z, b, i, p);
    for k: nat := told to b
      invariant k > told ==> IsOpen(r, k, p, i) && !Beats(ChannelAt(r, k, p, i).heard, BallotAt(r, k, i))
    {
      Wired(r, a, z, k, i, p); Wired(r, a, z, k + 1, i, p); Later(r, told, k); Rises(r, a, z, k, k + 1, i);
      if IsTold(r, k, i, p) { Adopts(r, a, z, k, i); }
      HostStep(r, k, i); LinkStep(r, k, p, i);
    }
    var said := WasVoted(r, a, z, b, p, i, 0);
    if said < m { Later(r, said, m); }
    Rises(r, a, z, m, said, p);
  }

  // Needs AdoptsBetterVotes.
  lemma Adopts(r: Run, a: nat, z: nat, b: nat, i: nat)
    requires IsLeaderless(r, a, z) && a <= b < z && Now(r, b) >= Now(r, a) + r.times.message
    requires i in r.healthy && Acts(r, b, i) && StepAt(r, b).input.Told?
    ensures !Beats(StepAt(r, b).input.ballot, BallotAt(r, b + 1, i))
  {
    var k, p := Teller(r, a, z, b, i);
    var chosen := BallotAt(r, k, p).vote.candidate;
    Looks(r, a, z, k, p); Looks(r, a, z, b, i); Looks(r, a, z, b + 1, i);
    assert MayVoteFor(ServerAt(r, b, i), chosen) by {
      if chosen != i {
        Wired(r, a, z, b, i, chosen); LinkHolds(r, b, chosen, i); Shaped(r, b, chosen);
        var _ := WasVoted(r, a, z, b, chosen, i, 0);
      }
    }
    HostStep(r, b, i); OfVote(StepAt(r, b));
  }

  lemma Best(r: Run, k: nat, servers: set<nat>) returns (best: nat)
    requires servers != {}
    ensures best in servers && forall i | i in servers :: !Beats(BallotAt(r, k, i), BallotAt(r, k, best))
  {
    var one :| one in servers;
    if servers == {one} { return one; }
    assert servers - {one} != {} by { assert servers == (servers - {one}) + {one}; }
    best := Best(r, k, servers - {one});
    if Beats(BallotAt(r, k, one), BallotAt(r, k, best)) { best := one; }
  }

  ghost predicate RoundsAre(r: Run, k: nat, low: int, high: int) {
    forall i: nat {:trigger ServerAt(r, k, i)} | i in r.healthy :: low <= ServerAt(r, k, i).round <= high
  }

  // Only a vote that overrates its candidate starts a round, and in a new round no vote does.
  lemma {:induction false} Ceiling(r: Run, a: nat, z: nat, m: nat, top: int, b: nat, i: nat)
    requires IsLeaderless(r, a, z) && a <= m <= z && a <= b <= z && Now(r, m) >= Now(r, a) + r.times.message
    requires i in r.healthy && forall p: nat {:trigger ServerAt(r, m, p)} | p in r.healthy ::
               ServerAt(r, m, p).round <= top
    ensures var s := ServerAt(r, b, i);
            s.round <= top || (s.round == top + 1 && s.vote == ServerAt(r, a, s.vote.candidate).own)
    decreases b
  {
    if b <= m { Rises(r, a, z, b, m, i); return; }
    var last: nat := b - 1;
    Ceiling(r, a, z, m, top, last, i); Later(r, m, last); Looks(r, a, z, last, i); Rises(r, a, z, a, last, i);
    if BallotAt(r, b, i) != BallotAt(r, last, i) {
      var k, p := Cause(r, a, z, last, i);
      Ceiling(r, a, z, m, top, k, p);
    }
  }

  ghost predicate AllVote(r: Run, k: nat, x: Ballot) {
    forall i: nat {:trigger BallotAt(r, k, i)} | i in r.healthy :: BallotAt(r, k, i) == x
  }

  // While all servers stay in one round, no better vote appears.
  lemma {:induction false} NoBetter(r: Run, a: nat, z: nat, m: nat, end: nat, x: Ballot, b: nat, i: nat)
    requires IsLeaderless(r, a, z) && a <= m <= b <= end <= z && Now(r, m) >= Now(r, a) + r.times.message
    requires RoundsAre(r, m, x.round, x.round) && RoundsAre(r, end, x.round, x.round) && i in r.healthy
    requires forall p: nat {:trigger BallotAt(r, m, p)} | p in r.healthy :: !Beats(BallotAt(r, m, p), x)
    ensures !Beats(BallotAt(r, b, i), x)
    decreases b
  {
    if b == m { return; }
    var last: nat := b - 1;
    NoBetter(r, a, z, m, end, x, last, i); Later(r, m, last); Rises(r, a, z, m, last, i); Rises(r, a, z, b, end, i);
    if BallotAt(r, b, i) != BallotAt(r, last, i) {
      var k, p := Cause(r, a, z, last, i);
      NoBetter(r, a, z, m, end, x, last, p); Rises(r, a, z, k, last, p); Rises(r, a, z, last, b, i);
    }
  }

  // If all servers stay in one round for twice a message's time, they agree on a vote for good.
  lemma {:induction false} Agreement(r: Run, a: nat, z: nat, m: nat, end: nat, best: nat, b: nat, i: nat)
    requires IsLeaderless(r, a, z) && a <= m <= end <= z && m <= b <= z && i in r.healthy && best in r.healthy
    requires Now(r, m) >= Now(r, a) + Informing(r)
    requires Now(r, end) >= Now(r, m) + 2 * r.times.message && Now(r, b) >= Now(r, m) + r.times.message
    requires var x := BallotAt(r, m, best);
             && RoundsAre(r, m, x.round, x.round) && RoundsAre(r, end, x.round, x.round)
             && forall p: nat {:trigger BallotAt(r, m, p)} | p in r.healthy :: !Beats(BallotAt(r, m, p), x)
    ensures BallotAt(r, b, i) == BallotAt(r, m, best)
    decreases b
  {
    Looks(r, a, z, b, i); Looks(r, a, z, m, best);
    if b <= end {
      Spreads(r, a, z, m, b, best, i); NoBetter(r, a, z, m, end, BallotAt(r, m, best), b, i);
      return;
    }
    var last: nat := b - 1;
    Later(r, end, last); Agreement(r, a, z, m, end, best, last, i); Looks(r, a, z, last, i);
    if BallotAt(r, b, i) != BallotAt(r, last, i) {
      var k, p := Cause(r, a, z, last, i);
      if k < m { Later(r, k, m); }
      Agreement(r, a, z, m, end, best, k, p);
    }
  }

  // Within three times a message's time, the rounds stay equal for twice that time.
  lemma OneRound(r: Run, a: nat, z: nat) returns (m: nat, end: nat, round: int)
    requires IsLeaderless(r, a, z) && Now(r, z) >= Now(r, a) + Informing(r) + 6 * r.times.message
    ensures a <= m <= end <= z && RoundsAre(r, m, round, round) && RoundsAre(r, end, round, round)
    ensures Now(r, a) + Informing(r) <= Now(r, m) <= Now(r, a) + Informing(r) + 4 * r.times.message
    ensures Now(r, end) == Now(r, m) + 2 * r.times.message
  {
    Settings(r);
    var time, d := Now(r, a) + Informing(r), r.times.message;
    var first := When(r, time);
    var best := Best(r, first, r.healthy);
    var top := ServerAt(r, first, best).round;
    forall p: nat {:trigger ServerAt(r, first, p)} | p in r.healthy ensures ServerAt(r, first, p).round <= top {
      assert !Beats(BallotAt(r, first, p), BallotAt(r, first, best));
    }
    m := When(r, time + d);
    end := When(r, time + 3 * d);
    round := top;
    if late: nat :| late in r.healthy && ServerAt(r, end, late).round > top {
      round := top + 1;
      var raised := end;
      m := When(r, time + 4 * d);
      end := When(r, time + 6 * d);
      forall k: nat, i: nat {:trigger ServerAt(r, k, i)} | (k == m || k == end) && i in r.healthy
        ensures ServerAt(r, k, i).round == round
      { Spreads(r, a, z, raised, k, late, i); Ceiling(r, a, z, first, top, k, i); }
    } else {
      forall k: nat, i: nat {:trigger ServerAt(r, k, i)} | (k == m || k == end) && i in r.healthy
        ensures ServerAt(r, k, i).round == round
      { Spreads(r, a, z, first, k, best, i); Rises(r, a, z, k, end, i); }
    }
  }

  // Needs AwaitsLateVotes.
  lemma IsWinning(r: Run, a: nat, z: nat, m: nat, x: Ballot, b: nat)
    requires IsLeaderless(r, a, z) && a <= m <= b <= z && Now(r, m) >= Now(r, a) + Informing(r)
    requires Now(r, b) >= Now(r, m) + r.times.message && x.vote.candidate in r.healthy
    requires forall k: nat | m <= k <= z :: AllVote(r, k, x)
    ensures var s := ServerAt(r, b, x.vote.candidate);
            IsCandidate(s) && IsFit(s) && s.settling && IsQuorum(s, Voters) && BallotOf(s) == x
  {
    var c := x.vote.candidate;
    var s := ServerAt(r, b, c);
    Settings(r); Looks(r, a, z, b, c); Shaped(r, b, c);
    assert AllVote(r, b, x) && BallotAt(r, b, c) == x;
    forall p: nat {:trigger PeerOf(s, p)} ensures Agrees(s, p) && (p in r.healthy ==> IsIn(s, Voters, p)) {
      IsKnown(r, b, c, p);
      if IsPair(r, c, p) {
        var k := Knows(r, a, z, b, c, p);
        if k < m { Later(r, k, m); }
        assert AllVote(r, k, x) && BallotAt(r, k, p) == x;
        if k < b { Looks(r, a, z, k + 1, p); }
        Looks(r, a, z, k, p);
      }
    }
    Includes(s, Voters, r.healthy); OfElector(s);
  }

  lemma ElectionEnds(r: Run, a: nat, z: nat)
    requires IsLeaderless(r, a, z)
    ensures Now(r, z) < Now(r, a) + r.times.resend + r.times.settle + 11 * r.times.message
  {
    if Now(r, z) < Now(r, a) + r.times.resend + r.times.settle + 11 * r.times.message { return; }
    Settings(r);
    var m, end, round := OneRound(r, a, z);
    var best := Best(r, m, r.healthy);
    var x := BallotAt(r, m, best);
    var c := x.vote.candidate;
    Looks(r, a, z, m, best);
    var agreed := When(r, Now(r, m) + r.times.message);
    forall p: nat {:trigger BallotAt(r, m, p)} | p in r.healthy ensures !Beats(BallotAt(r, m, p), x) {}
    forall k: nat | agreed <= k <= z ensures AllVote(r, k, x) {
      forall i: nat {:trigger BallotAt(r, k, i)} | i in r.healthy ensures BallotAt(r, k, i) == x {
        Agreement(r, a, z, m, end, best, k, i);
      }
    }
    IsWinning(r, a, z, agreed, x, end);
    assert Settles in HostAt(r, end, c).alarms by { Sound(r, end, c); }
    var k := AlarmRings(r, end, z, c, Settles);
    Later(r, end, k); Later(r, end, k + 1); IsWinning(r, a, z, agreed, x, k); IsWinning(r, a, z, agreed, x, k + 1);
    KeepsWaiting(r, a, z, k, c);
  }

  // Needs SetsTheWait and EndsTheWait.
  lemma KeepsWaiting(r: Run, a: nat, z: nat, k: nat, c: nat)
    requires IsStable(r, a, z) && a <= k < z && c in r.healthy && Acts(r, k, c)
    requires var s, t := ServerAt(r, k, c), ServerAt(r, k + 1, c);
             IsCandidate(s) && IsFit(s) && s.settling && IsQuorum(s, Voters) && t.settling && BallotOf(t) == BallotOf(s)
    ensures StepAt(r, k).input != Fired(Settles) && Settles !in StepAt(r, k).armed
  {
    var e := StepAt(r, k);
    HostStep(r, k, c); Later(r, a, k); OfWait(e);
    if e.input.Connected? || e.input.Disconnected? {
      if e.input.peer in r.healthy { Wired(r, a, z, k, c, e.input.peer); } else { Outside(r, k, c, e.input.peer); }
    }
  }
}
