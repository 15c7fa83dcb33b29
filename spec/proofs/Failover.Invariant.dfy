// What holds in every reachable state, whatever the faults: a healthy server's timers run, its peers know or will learn
// its ballot, and between a leader and a follower the next message is always under way.
include "Failover.Steps.dfy"

module FailoverInvariant {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps

  ghost predicate HasDeadlines(r: Run, now: int, h: Host) {
    && (forall alarm | alarm in h.alarms :: h.alarms[alarm] <= now + LengthOf(r.times, alarm))
    && (forall w | 0 <= w < |h.disk| :: h.disk[w].due <= Soon(now, r.times.write))
    && (forall p: nat :: h.lacks(p) <= Soon(now, r.times.reopen))
  }

  lemma {:induction false} DeadlinesHold(r: Run, k: nat, i: nat)
    ensures HasDeadlines(r, Now(r, k), HostAt(r, k, i))
  {
    reveal HostAt(), Now();
    if k > 0 { DeadlinesHold(r, k - 1, i); }
  }

  ghost predicate HostIsSound(r: Run, h: Host, i: nat) {
    var s := h.server;
    && IsShaped(r, s, i) && IsDone(s) && |h.disk| == s.writes
    && (if s.role.Elects? then Resend in h.alarms && (s.settling ==> Settles in h.alarms) else TimeoutOf(s) in h.alarms)
    && (IsEstablished(s) ==> Heartbeat in h.alarms)
    && (s.stalled ==> h.disk != [] && h.disk[0].due <= r.times.write)
  }

  // Needs SetsResend, SetsHeartbeat, Recovers and TracksItsWrites.
  lemma {:induction false} HostHolds(r: Run, k: nat, i: nat)
    requires IsPossible(r) && i in r.healthy
    ensures HostIsSound(r, HostAt(r, k, i), i)
  {
    if k == 0 {
      reveal HostAt();
      assert IsDone(Blank(r, i)) by { reveal IsDone(); }
    } else {
      HostHolds(r, k - 1, i);
      HostStep(r, k - 1, i);
      if Acts(r, k - 1, i) {
        var e := StepAt(r, k - 1);
        DeadlinesHold(r, k - 1, i); EndsDone(e); OfDisk(e); OfTimers(e); OfWait(e);
      }
    }
  }

  predicate IsFit(r: Run, s: Server) { s.voters == r.voters && !s.changing && !s.stalled }

  // All that a lemma needs to know of one server.
  lemma Sound(r: Run, k: nat, i: nat)
    requires IsPossible(r) && i in r.healthy
    ensures HostIsSound(r, HostAt(r, k, i), i) && HasDeadlines(r, Now(r, k), HostAt(r, k, i)) && IsPunctual(r, k, i)
    ensures i < r.servers && ServerAt(r, k, i) == HostAt(r, k, i).server
    ensures Now(r, k) >= r.times.write ==> IsFit(r, ServerAt(r, k, i))
  {
    HostHolds(r, k, i); DeadlinesHold(r, k, i); Punctual(r, k, i);
    assert i < r.servers by { reveal IsPossible(); }
    assert HostAt(r, k, i).disk != [] ==> HostAt(r, k, i).disk[0] in HostAt(r, k, i).disk;
  }

  lemma Shaped(r: Run, k: nat, i: nat)
    requires IsPossible(r) && i in r.healthy
    ensures IsShaped(r, ServerAt(r, k, i), i) && IsDone(ServerAt(r, k, i)) && i < r.servers
    ensures Now(r, k) >= r.times.write ==> IsFit(r, ServerAt(r, k, i))
    ensures Now(r, k) >= r.closing && i !in r.voteless ==> ServerAt(r, k, i).hasVote
  { Sound(r, k, i); }

  // The notifications of a channel, from the last that has arrived to the last that was sent.
  function Item(c: Channel, at: nat): Ballot
    requires c.Open? && at <= |c.notes|
  { if at == 0 then c.heard else c.notes[at - 1].it }

  function Newest(c: Channel): Ballot requires c.Open? { Item(c, |c.notes|) }

  ghost predicate IsTimely(r: Run, now: int, c: Channel) {
    var due := Soon(now, r.times.message);
    && (forall m | m in c.mail :: m.due <= due + if MayLag(m.it) then r.times.transfer else 0)
    && if c.Closed? then c.until <= due else forall n | 0 <= n < |c.notes| :: c.notes[n].due <= due
  }

  ghost predicate IsInformed(from: Server, to: Server, c: Channel)
    requires c.Open?
  {
    && (if !PeerOf(from, to.self).linked then c.notes == [] && c.heard == NoBallot
        else if IsFollower(from, to.self) then HasNoLeader(Newest(c)) else Newest(c) == BallotOf(from))
    && PeerOf(to, from.self).ballot == c.heard
    && (IsFollower(to, from.self) ==> c.heard.standing.Leading?)
  }

  ghost predicate LinkIsSound(r: Run, k: nat, i: nat, j: nat) {
    var c, back := ChannelAt(r, k, i, j), ChannelAt(r, k, j, i);
    && IsTimely(r, Now(r, k), c)
    && c.Open? == back.Open? && (c.Open? ==> IsInformed(ServerAt(r, k, i), ServerAt(r, k, j), c))
  }

  // Needs AnnouncesChanges, ForgetsClosedLinks, KnowsItsLeader, KnowsItsLinks and LeavesAFormerLeader.
  // Needs RemembersBallots and FollowsOnlyLeaders.
  lemma {:induction false} LinkHolds(r: Run, k: nat, i: nat, j: nat)
    requires IsRun(r) && IsPair(r, i, j)
    ensures LinkIsSound(r, k, i, j)
  {
    if k == 0 { reveal ChannelAt(); return; }
    var m: nat := k - 1;
    LinkHolds(r, m, i, j); HostStep(r, m, i); HostStep(r, m, j); LinkStep(r, m, i, j); LinkStep(r, m, j, i);
    Shaped(r, m, i); Shaped(r, m, j);
    var e := StepAt(r, m);
    if !IsOpen(r, k, i, j) {
    } else if Acts(r, m, i) {
      OfLink(e, j); OfBallots(e, j); OfTerm(e); OfEntry(e.before, j); OfRole(e.before);
    } else if Acts(r, m, j) {
      EndsDone(e); OfLink(e, i); OfBallots(e, i); OfTerm(e); OfEntry(e.after, i); OfEntry(e.before, i);
    } else {
      OfEntry(ServerAt(r, m, j), i); OfRole(ServerAt(r, m, j));
    }
  }

  // The links that don't work.
  lemma {:induction false} Outside(r: Run, k: nat, i: nat, p: nat)
    requires IsRun(r) && i in r.healthy && !IsPair(r, i, p)
    ensures ChannelAt(r, k, p, i) == Closed(r.closing, {})
    ensures Now(r, k) >= r.closing ==> !HasLink(ServerAt(r, k, i), p)
  {
    Settings(r);
    if k == 0 { reveal ChannelAt(); } else { Outside(r, k - 1, i, p); HostStep(r, k - 1, i); LinkStep(r, k - 1, p, i); }
    if p == i { Shaped(r, k, i); } else { LinkPunctual(r, k, i, p); }
  }

  // Once those have closed, a server knows only of its neighbours.
  lemma IsKnown(r: Run, k: nat, i: nat, p: nat)
    requires IsRun(r) && i in r.healthy && Now(r, k) >= r.closing
    ensures var it := PeerOf(ServerAt(r, k, i), p);
            if it.linked then IsPair(r, i, p) else it.ballot == NoBallot && it.stage == 0
  {
    Shaped(r, k, i); OfEntry(ServerAt(r, k, i), p);
    if !IsPair(r, i, p) { Outside(r, k, i, p); }
  }

  ghost predicate Carries(c: Channel, stage: nat) requires c.Open? { exists m | m in c.mail :: StageOf(m.it) == stage }

  // A follower will learn that its leader has resigned.
  ghost predicate HasResignation(c: Channel) requires c.Open? { exists n | n in c.notes :: !n.it.standing.Leading? }

  // Between server f and server l, which f may follow.
  ghost predicate IsInStep(f: Server, l: Server, up: Channel, down: Channel)
    requires up.Open? && down.Open?
  {
    var mine, known := StageUnder(f, l.self), PeerOf(l, f.self).stage;
    && known <= mine + (if IsOdd(mine) then 1 else 0) && mine <= known + (if IsOdd(known) then 0 else 1)
    && (forall m | m in up.mail && IsOdd(StageOf(m.it)) :: StageOf(m.it) <= mine)
    && (forall m | m in down.mail && !IsOdd(StageOf(m.it)) :: StageOf(m.it) <= known)
    && (known < mine ==> Carries(up, mine) || (mine == 1 && HasResignation(down)) || (mine == 3 && l.copies))
    && (mine < known ==> Carries(down, known))
  }

  ghost predicate Joins(r: Run, k: nat, f: nat, l: nat) {
    var up, down := ChannelAt(r, k, f, l), ChannelAt(r, k, l, f);
    up.Open? && down.Open? ==> IsInStep(ServerAt(r, k, f), ServerAt(r, k, l), up, down)
  }

  // Needs FollowerMovesOn, SendsTheNextMessage and ClosesWhenItLeaves.
  lemma FollowerKeepsStep(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && Acts(r, k, f) && Joins(r, k, f, l)
    ensures Joins(r, k + 1, f, l)
  {
    HostStep(r, k, f); HostStep(r, k, l); LinkStep(r, k, f, l); LinkStep(r, k, l, f); Shaped(r, k, l);
    if !IsOpen(r, k + 1, f, l) || !IsOpen(r, k + 1, l, f) { return; }
    var e, up, down := StepAt(r, k), ChannelAt(r, k + 1, f, l), ChannelAt(r, k + 1, l, f);
    EndsDone(e); OfLink(e, l); OfJoining(e, l); OfTerm(e); OfRole(e.after);
    if IsOdd(Owed(e, l)) && PeerOf(e.after, l).linked {
      var m :| m in OutputTo(e, l).sent && StageOf(m) == Owed(e, l);
      assert Due(m, Soon(Now(r, k), r.times.message)) in up.mail;
    }
    if HasResignation(ChannelAt(r, k, l, f)) && IsFollower(e.before, l) {
      var n :| n in ChannelAt(r, k, l, f).notes && !n.it.standing.Leading?;
      assert n in down.notes;
    }
  }

  // Needs CopiesFromAFollower and FinishesTheCopy.
  lemma KeepsCopying(e: Step)
    requires DoesItsDuties(e) && IsDone(e.before) && |e.before.peers| == |e.after.peers|
    ensures e.before.copies && Stays(e, Leads) ==> e.after.copies && e.after.recent == e.before.recent
  { if e.before.copies && Stays(e, Leads) { OfRole(e.before); OfCatchUp(e, e.before.recent.candidate); } }

  // Needs LeaderMovesOn.
  lemma LeaderKeepsStep(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && Acts(r, k, l) && Joins(r, k, f, l)
    ensures Joins(r, k + 1, f, l)
  {
    HostStep(r, k, f); HostStep(r, k, l); LinkStep(r, k, f, l); LinkStep(r, k, l, f); Shaped(r, k, f);
    if !IsOpen(r, k + 1, f, l) || !IsOpen(r, k + 1, l, f) { return; }
    var e, down := StepAt(r, k), ChannelAt(r, k + 1, l, f);
    Shaped(r, k, l); EndsDone(e); OfLink(e, f); OfJoining(e, f); OfEntry(e.after, f); OfEntry(e.before, f);
    KeepsCopying(e);
    assert forall n | n in ChannelAt(r, k, l, f).notes :: n in down.notes;
    if Owed(e, f) > 0 && PeerOf(e.after, f).linked {
      var m :| m in OutputTo(e, f).sent && StageOf(m) == Owed(e, f);
      assert Due(m, Soon(Now(r, k), r.times.message) + Lag(r.times, e.after, f, m)) in down.mail;
    }
    if IsFollower(ServerAt(r, k, f), l) && !Stays(e, Leads) {
      var m := if e.before.role.Leads? then k + 1 else k;
      Resigned(r, m, f, l);
    }
  }

  lemma Resigned(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && IsOpen(r, k, l, f)
    requires IsFollower(ServerAt(r, k, f), l) && !ServerAt(r, k, l).role.Leads?
    ensures HasResignation(ChannelAt(r, k, l, f))
  {
    LinkHolds(r, k, l, f); Shaped(r, k, f); Shaped(r, k, l);
    var notes := ChannelAt(r, k, l, f).notes;
    assert notes[|notes| - 1] in notes;
  }

  lemma {:induction false} JoiningHolds(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l)
    ensures Joins(r, k, f, l)
  {
    if k == 0 { reveal ChannelAt(); return; }
    var m: nat := k - 1;
    JoiningHolds(r, m, f, l);
    if Acts(r, m, f) { FollowerKeepsStep(r, m, f, l); }
    else if Acts(r, m, l) { LeaderKeepsStep(r, m, f, l); }
    else {
      HostStep(r, m, f); HostStep(r, m, l); LinkStep(r, m, f, l); LinkStep(r, m, l, f); Shaped(r, m, f);
      Shaped(r, m, l);
      OfRole(ServerAt(r, m, f)); OfEntry(ServerAt(r, m, l), f);
    }
  }

  // While a leader copies, its request or the end of the answer is under way.
  // Needs AsksForHistory and SendsItsHistory.
  lemma {:induction false} CopyIsUnderWay(r: Run, k: nat, f: nat, l: nat) returns (due: int)
    requires IsRun(r) && IsPair(r, f, l) && IsOpen(r, k, f, l) && CopiesFrom(ServerAt(r, k, l), f)
    ensures Due(Fetch, due) in ChannelAt(r, k, l, f).mail || Due(Copy(true), due) in ChannelAt(r, k, f, l).mail
  {
    assert k > 0 by { reveal ChannelAt(); }
    var m: nat := k - 1;
    var e := StepAt(r, m);
    Source(r, k, f, l); HostStep(r, m, f); HostStep(r, m, l); LinkStep(r, m, f, l); LinkStep(r, m, l, f);
    if Acts(r, m, l) { Shaped(r, m, l); KeepsCopying(e); OfCatchUp(e, f); }
    due := Soon(Now(r, m), r.times.message);
    if !ServerAt(r, m, l).copies { return; }
    if Acts(r, m, f) && e.input == Received(l, Fetch) {
      Source(r, m, f, l); OfCatchUp(e, l);
      return due + Lag(r.times, e.after, l, Copy(true));
    }
    due := CopyIsUnderWay(r, m, f, l);
  }

  lemma Source(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && IsOpen(r, k, f, l) && CopiesFrom(ServerAt(r, k, l), f)
    ensures StageUnder(ServerAt(r, k, f), l) == 3 && IsOpen(r, k, l, f)
    ensures HasLink(ServerAt(r, k, f), l) && HasLink(ServerAt(r, k, l), f)
  {
    Shaped(r, k, f); Shaped(r, k, l); LinkHolds(r, k, f, l); JoiningHolds(r, k, f, l);
    OfRole(ServerAt(r, k, f)); OfRole(ServerAt(r, k, l)); OfEntry(ServerAt(r, k, l), f);
  }

  // A leader counts a follower that has its vote, or will before the cut links have closed.
  ghost predicate IsCounted(r: Run, k: nat, f: nat, l: nat) {
    var s, it, up := ServerAt(r, k, f), PeerOf(ServerAt(r, k, l), f), ChannelAt(r, k, f, l);
    up.Open? && s.hasVote && IsFollower(s, l) ==>
      || (if it.stage > 0 then it.counts else forall m | m in up.mail && m.it.CEpoch? :: m.it.counts)
      || (s.stage == 6 && exists m | m in up.mail :: m.it.Ack? && m.due <= r.closing)
  }

  // Needs CountsVoters and AnnouncesItsVote.
  lemma {:induction false} CountingHolds(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l) && Votes(r, f)
    ensures IsCounted(r, k, f, l)
  {
    if k == 0 { reveal ChannelAt(); return; }
    var m: nat := k - 1;
    CountingHolds(r, m, f, l); JoiningHolds(r, m, f, l); LinkHolds(r, m, f, l);
    HostStep(r, m, f); HostStep(r, m, l); LinkStep(r, m, f, l); Shaped(r, m, f); Shaped(r, m, l);
    var e := StepAt(r, m);
    if !IsOpen(r, k, f, l) {
    } else if Acts(r, m, f) {
      EndsDone(e); OfRole(e.after); OfEpochs(e, l); OfTerm(e); Punctual(r, m, f);
      if IsFollower(e.before, l) && IsFollower(e.after, l) && !e.before.hasVote && e.after.hasVote {
        var ack :| ack in OutputTo(e, l).sent && ack.Ack?;
        Settings(r);
        assert Due(ack, Soon(Now(r, m), r.times.message)) in ChannelAt(r, k, f, l).mail;
      }
    } else if Acts(r, m, l) {
      EndsDone(e); OfLink(e, f); OfJoining(e, f); OfEpochs(e, f); OfEntry(e.after, f);
    } else {
      OfRole(ServerAt(r, m, f));
    }
  }

  // Nobody counts a server that lacks its vote, or is about to.
  ghost predicate IsUncounted(r: Run, k: nat, f: nat, l: nat) {
    var it, up := PeerOf(ServerAt(r, k, l), f), ChannelAt(r, k, f, l);
    up.Open? && !ServerAt(r, k, f).hasVote ==>
      && !(it.stage > 0 && it.counts) && !up.heard.standing.Looking?
      && (forall n | 0 <= n < |up.notes| :: !up.notes[n].it.standing.Looking?)
      && (forall m | m in up.mail :: !m.it.Ack? && !(m.it.CEpoch? && m.it.counts))
  }

  // Needs ClaimsNoVote.
  lemma {:induction false} VotelessIsUncounted(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && IsPair(r, f, l)
    ensures IsUncounted(r, k, f, l)
  {
    if k == 0 { reveal ChannelAt(); return; }
    var m: nat, e := k - 1, StepAt(r, k - 1);
    VotelessIsUncounted(r, m, f, l); HostStep(r, m, f); HostStep(r, m, l); LinkStep(r, m, f, l); Settings(r);
    if !IsOpen(r, k, f, l) {
    } else if Acts(r, m, f) {
      OfDisk(e); OfBallots(e, l); OfEpochs(e, l);
    } else if Acts(r, m, l) {
      EndsDone(e); OfEpochs(e, f); OfEntry(e.after, f);
    } else {
      Shaped(r, m, l); OfEntry(ServerAt(r, m, l), f);
    }
  }

  // An open link carries a history only from a leader to its follower.
  lemma {:induction false} HistoryIsOfLeader(r: Run, k: nat, l: nat, f: nat, m: Due<Message>)
    requires IsRun(r) && IsPair(r, l, f) && IsOpen(r, k, l, f) && m in ChannelAt(r, k, l, f).mail && IsHistory(m.it)
    ensures PeerOf(ServerAt(r, k, l), f).stage > 0
  {
    assert k > 0 by { reveal ChannelAt(); }
    Settings(r); HostStep(r, k - 1, l); LinkStep(r, k - 1, l, f);
    assert IsOpen(r, k - 1, f, l) by { LinkHolds(r, k - 1, l, f); }
    if m !in ChannelAt(r, k - 1, l, f).mail { OfEpochs(StepAt(r, k - 1), f); return; }
    HistoryIsOfLeader(r, k - 1, l, f, m);
    if Acts(r, k - 1, l) { OfLink(StepAt(r, k - 1), f); }
  }
}
