// A healthy server is never silent for long, so no healthy server gives up on it.
include "Failover.Time.dfy"

module FailoverSilence {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime

  predicate IsTold(r: Run, k: nat, i: nat, p: nat) {
    Acts(r, k, i) && StepAt(r, k).input.Told? && StepAt(r, k).input.peer == p
  }

  predicate VotesFor(s: Server, p: nat) { s.role.Elects? && s.vote.candidate == p }

  // A server that gives up its candidate in step b has heard nothing from it since a.
  // Needs CountsSilence.
  lemma WasSilent(r: Run, a: nat, b: nat, i: nat, p: nat)
    requires IsRun(r) && i in r.healthy && a <= b && VotesFor(ServerAt(r, b, i), p) && Takes(r, b, i, Fired(Resend))
    requires ServerAt(r, b, i).silence >= r.patience && Now(r, a) >= r.times.message
    requires Now(r, b) - Now(r, a) + r.times.message <= r.times.sync
    ensures forall k: nat {:trigger ServerAt(r, k, i)} | a <= k <= b :: VotesFor(ServerAt(r, k, i), p)
    ensures forall k: nat | a <= k < b :: !IsTold(r, k, i, p)
  {
    Settings(r); Later(r, a, b); HostStep(r, b, i); ProductGrows(r.patience, ServerAt(r, b, i).silence, r.times.resend);
    for m: nat := b downto a
      invariant forall k: nat {:trigger ServerAt(r, k, i)} | m <= k <= b :: VotesFor(ServerAt(r, k, i), p)
      invariant forall k: nat | m <= k < b :: !IsTold(r, k, i, p)
      invariant Resend in HostAt(r, m, i).alarms
      invariant Product(ServerAt(r, m, i).silence, r.times.resend) + Now(r, b) - HostAt(r, m, i).alarms[Resend]
                >= r.times.sync
    {
      HostStep(r, m, i); Later(r, a, m); Sound(r, m, i); Punctual(r, m + 1, i);
      var s, t := ServerAt(r, m, i), ServerAt(r, m + 1, i);
      assert t.silence > 0 by { Clock(r, m); }
      if Acts(r, m, i) {
        OfTimers(StepAt(r, m));
        ProductGrows(t.silence, s.silence + (if StepAt(r, m).input == Fired(Resend) then 1 else 0), r.times.resend);
      }
    }
  }

  // Needs RepeatsItsVote.
  lemma Repeats(r: Run, a: nat, b: nat, i: nat, j: nat) returns (k: nat)
    requires IsRun(r) && IsPair(r, i, j) && a <= b && IsOpenDuring(r, a, b, i, j)
    requires Now(r, b) >= Now(r, a) + r.times.resend + r.times.message && Now(r, a) >= 0
    ensures a <= k <= b
    ensures ServerAt(r, k, i).role.Elects? && HasLink(ServerAt(r, k, i), j) ==> ChannelAt(r, k, i, j).notes != []
  {
    if !ServerAt(r, a, i).role.Elects? { return a; }
    assert Resend in HostAt(r, a, i).alarms by { Sound(r, a, i); }
    k := AlarmRings(r, a, b, i, Resend);
    HostStep(r, k, i); LinkStep(r, k, i, j); Shaped(r, k, j); OfTimers(StepAt(r, k)); OfBallots(StepAt(r, k), j);
    k := k + 1;
  }

  // No server closes an open link to its candidate.
  // Needs ClosesForAReason.
  lemma KeepsCandidate(r: Run, b: nat, i: nat, p: nat)
    requires IsRun(r) && IsPair(r, i, p) && Acts(r, b, i) && ServerAt(r, b, i).role.Elects? && IsOpen(r, b, p, i)
    requires Now(r, b) >= r.closing
    ensures !OutputTo(StepAt(r, b), p).closes
  {
    if !OutputTo(StepAt(r, b), p).closes { return; }
    Settings(r);
    assert VotesFor(ServerAt(r, b, i), p) && Takes(r, b, i, Fired(Resend))
           && ServerAt(r, b, i).silence >= r.patience by {
      HostStep(r, b, i); OfLink(StepAt(r, b), p);
    }
    var a := When(r, Now(r, b) - r.times.resend - 3 * r.times.message);
    var first := When(r, Now(r, a) + r.times.message);
    var last := When(r, Now(r, b) - r.times.message);
    WasSilent(r, a, b, i, p);
    forall k: nat {:trigger ServerAt(r, k, i)} | a <= k <= b
      ensures HasLink(ServerAt(r, k, i), p) && PeerOf(ServerAt(r, k, i), p).ballot.standing.Looking?
    { Shaped(r, k, i); OfChoice(ServerAt(r, k, i)); OfEntry(ServerAt(r, k, i), p); }
    WasOpen(r, a, b, i, p);
    var k := Repeats(r, first, last, p, i);
    Later(r, k, last);
    if ChannelAt(r, k, p, i).notes != [] { var m := NoteArrives(r, k, b, p, i); assert IsTold(r, m, i, p); }
    assert IsFollower(ServerAt(r, k, p), i) by { LinkHolds(r, k, p, i); Shaped(r, k, p); Shaped(r, k, i); }
    var led := HasLed(r, k, p, i);
  }

  // An established leader pings a follower in time.
  // Needs Pings.
  lemma IsPinged(r: Run, a: nat, b: nat, f: nat, l: nat) returns (k: nat)
    requires IsRun(r) && IsPair(r, f, l) && a <= b && IsOpenDuring(r, a, b, l, f) && Now(r, a) >= 0
    requires forall m: nat {:trigger ServerAt(r, m, l)} | a <= m <= b ::
               IsEstablished(ServerAt(r, m, l)) && PeerOf(ServerAt(r, m, l), f).stage > 4
    requires Now(r, b) >= Now(r, a) + r.times.heartbeat + 2 * r.times.message
    ensures a <= k < b && Takes(r, k, f, Received(l, Ping))
  {
    assert Heartbeat in HostAt(r, a, l).alarms by { Sound(r, a, l); }
    var m := AlarmRings(r, a, b, l, Heartbeat);
    var e := StepAt(r, m);
    assert Ping in OutputTo(e, f).sent && PeerOf(e.after, f).linked && Lag(r.times, e.after, f, Ping) == 0 by {
      HostStep(r, m, l); Later(r, a, m); Punctual(r, m, l);
      OfTimers(e); OfHeartbeats(e, f); EndsDone(e); OfEntry(e.after, f);
    }
    Later(r, a, m);
    k := SentArrives(r, m, b, l, f, Ping);
  }

  // Needs SetsTimeout.
  lemma FollowerHearsLeader(r: Run, b: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && StageUnder(ServerAt(r, b, f), l) == 6 && IsOpen(r, b, l, f)
    requires Now(r, b) >= r.closing
    ensures !Takes(r, b, f, Fired(LeaderSilent))
  {
    if !Takes(r, b, f, Fired(LeaderSilent)) { return; }
    Settings(r); HostStep(r, b, f);
    var a := When(r, Now(r, b) - r.times.heartbeat - 2 * r.times.message);
    for m: nat := b downto a
      invariant forall k: nat {:trigger ServerAt(r, k, f)} | m <= k <= b :: StageUnder(ServerAt(r, k, f), l) == 6
      invariant forall k: nat | m <= k < b :: !Takes(r, k, f, Received(l, Ping))
      invariant LeaderSilent in HostAt(r, m, f).alarms && HostAt(r, m, f).alarms[LeaderSilent] <= Now(r, b)
    {
      HostStep(r, m, f);
      if Acts(r, m, f) { OfTimers(StepAt(r, m)); OfTerm(StepAt(r, m)); }
    }
    forall k: nat {:trigger ServerAt(r, k, f)} | a <= k <= b ensures HasLink(ServerAt(r, k, f), l) {
      Shaped(r, k, f); OfRole(ServerAt(r, k, f));
    }
    WasOpen(r, a, b, f, l);
    forall k: nat {:trigger ServerAt(r, k, l)} | a <= k <= b
      ensures IsEstablished(ServerAt(r, k, l)) && PeerOf(ServerAt(r, k, l), f).stage > 4
    {
      JoiningHolds(r, k, f, l); Shaped(r, k, f); Shaped(r, k, l); OfEntry(ServerAt(r, k, l), f);
    }
    var k := IsPinged(r, a, b, f, l);
  }

  predicate IsUnheard(s: Server, f: nat) { IsEstablished(s) && PeerOf(s, f).stage > 4 && !PeerOf(s, f).alive }

  // Needs NotesLife and AnswersPings.
  lemma LeaderHearsFollower(r: Run, b: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && IsOpen(r, b, f, l) && Now(r, b) >= r.closing
    requires Takes(r, b, l, Fired(QuorumCheck))
    ensures !IsUnheard(ServerAt(r, b, l), f)
  {
    if !IsUnheard(ServerAt(r, b, l), f) { return; }
    Settings(r); HostStep(r, b, l);
    var pinged := When(r, Now(r, b) - r.times.message);
    var a := When(r, Now(r, pinged) - r.times.heartbeat - 2 * r.times.message);
    for m: nat := b downto a
      invariant forall k: nat {:trigger ServerAt(r, k, l)} | m <= k <= b :: IsUnheard(ServerAt(r, k, l), f)
      invariant forall k: nat | m <= k < b :: !Takes(r, k, l, Received(f, Pong))
      invariant QuorumCheck in HostAt(r, m, l).alarms && HostAt(r, m, l).alarms[QuorumCheck] <= Now(r, b)
    {
      HostStep(r, m, l);
      if Acts(r, m, l) { OfTimers(StepAt(r, m)); OfTerm(StepAt(r, m)); OfHeartbeats(StepAt(r, m), f); }
    }
    forall k: nat {:trigger ServerAt(r, k, l)} | a <= k <= b ensures HasLink(ServerAt(r, k, l), f) {
      Shaped(r, k, l); OfEntry(ServerAt(r, k, l), f);
    }
    WasOpen(r, a, b, l, f);
    var m := IsPinged(r, a, pinged, f, l);
    var e := StepAt(r, m);
    assert Pong in OutputTo(e, l).sent && PeerOf(e.after, l).linked && Lag(r.times, e.after, l, Pong) == 0 by {
      HostStep(r, m, f); LinkStep(r, m, f, l); JoiningHolds(r, m, f, l); Shaped(r, m, l); OfHeartbeats(e, l);
      OfLink(e, l); OfTerm(e);
    }
    var k := SentArrives(r, m, b, f, l, Pong);
  }
}
