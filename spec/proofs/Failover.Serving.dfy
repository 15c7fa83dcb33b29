// Once all its neighbours serve under a leader, they do so for ever, and commit each proposal.
include "Failover.Joining.dfy"

module FailoverServing {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverSilence
  import opened FailoverQuiet
  import opened FailoverJoining

  lemma IsServing(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && AllServe(r, k, l) && IsPair(r, f, l)
    ensures IsServedBy(r, k, f, l) && IsWired(r, k, f, l) && IsWired(r, k, l, f)
    ensures KnownStage(r, k, f, l) == 6 && (Votes(r, f) ==> PeerOf(ServerAt(r, k, l), f).counts)
  {
    assert IsServedBy(r, k, f, l);
    LinkHolds(r, k, l, f); JoiningHolds(r, k, f, l); Shaped(r, k, f); Shaped(r, k, l);
    if Votes(r, f) { Counts(r, k, f, l); }
    OfRole(ServerAt(r, k, f)); OfEntry(ServerAt(r, k, l), f);
  }

  lemma LeaderKeepsServing(r: Run, k: nat, l: nat)
    requires IsRun(r) && AllServe(r, k, l)
    ensures IsEstablished(ServerAt(r, k + 1, l)) && ServerAt(r, k + 1, l).awaited == 0
  {
    Settings(r); HostStep(r, k, l); Shaped(r, k, l); OfRole(ServerAt(r, k, l));
    if !Acts(r, k, l) { return; }
    var e := StepAt(r, k);
    if e.input.Told? || e.input.Received? || e.input.Disconnected? {
      IsKnown(r, k, l, e.input.peer); IsServing(r, k, e.input.peer, l);
    }
    if e.input.Told? || e.input == Fired(QuorumCheck) {
      var known, group := WithNews(e.before, e.input), if e.input.Told? then Backers else Alive;
      forall p | p in Reached(r, l) ensures IsIn(known, group, p) {
        if p != l { IsServing(r, k, p, l); }
        if p != l && !e.input.Told? { LeaderHearsFollower(r, k, p, l); }
      }
      Includes(known, group, Reached(r, l));
    }
    OfTerm(e); OfDisk(e);
  }

  lemma FollowerKeepsServing(r: Run, k: nat, f: nat, l: nat)
    requires IsRun(r) && AllServe(r, k, l) && IsPair(r, f, l)
    ensures IsServedBy(r, k + 1, f, l)
  {
    var e, c := StepAt(r, k), ChannelAt(r, k, l, f);
    Settings(r); IsServing(r, k, f, l); HostStep(r, k, f); HostStep(r, k, l); LinkStep(r, k, l, f);
    if Acts(r, k, f) {
      assert c.notes != [] ==> c.notes[0] in c.notes;
      FollowerHearsLeader(r, k, f, l); OfTerm(e); OfLink(e, l);
    } else if Acts(r, k, l) {
      LeaderKeepsServing(r, k, l); Shaped(r, k, l); OfTerm(e); OfLink(e, f); OfBallots(e, f);
    }
  }

  lemma {:induction false} KeepServing(r: Run, a: nat, b: nat, l: nat)
    requires IsRun(r) && AllServe(r, a, l) && a <= b
    ensures AllServe(r, b, l)
  {
    if a == b { return; }
    var k: nat := b - 1;
    KeepServing(r, a, k, l); LeaderKeepsServing(r, k, l); Clock(r, k);
    forall f: nat | IsPair(r, f, l) ensures IsServedBy(r, k + 1, f, l) { FollowerKeepsServing(r, k, f, l); }
  }

  // What a lemma about step k needs to know of server i.
  lemma ServingStep(r: Run, a: nat, k: nat, i: nat, l: nat)
    requires IsRun(r) && AllServe(r, a, l) && a <= k && (i == l || IsPair(r, i, l))
    ensures var s, t := ServerAt(r, k, i), ServerAt(r, k + 1, i);
            && (if Acts(r, k, i) then StepAt(r, k).before == s && StepAt(r, k).after == t && DoesItsDuties(StepAt(r, k))
                else s == t)
            && s.self == i && |t.peers| == r.servers && i < r.servers && l < r.servers && IsFit(r, s) && Now(r, k) >= 0
            && (i !in r.voteless ==> s.hasVote)
            && if i == l then IsEstablished(s) && IsEstablished(t) && s.awaited == 0
               else && StageUnder(s, l) == 6 == StageUnder(t, l)
                    && HasLink(ServerAt(r, k + 1, i), l) && HasLink(ServerAt(r, k + 1, l), i)
                    && KnownStage(r, k, i, l) == 6 == KnownStage(r, k + 1, i, l)
  {
    Settings(r); KeepServing(r, a, k, l); KeepServing(r, a, k + 1, l); HostStep(r, k, i); Shaped(r, k, i);
    if i != l { IsServing(r, k, i, l); IsServing(r, k + 1, i, l); }
  }

  lemma Arrives(r: Run, a: nat, k: nat, i: nat, j: nat, l: nat, m: Message) returns (next: nat)
    requires IsRun(r) && AllServe(r, a, l) && a <= k && IsPair(r, i, j) && (i == l || j == l)
    requires Acts(r, k, i) && m in OutputTo(StepAt(r, k), j).sent
    ensures k < next && Takes(r, next, j, Received(i, m)) && Now(r, next) < Now(r, k) + r.times.message
  {
    Settings(r); ServingStep(r, a, k, i, l); ServingStep(r, a, k, j, l);
    var b := When(r, Now(r, k) + r.times.message);
    forall n: nat | k <= n <= b ensures ChannelAt(r, n, i, j).Open? && ChannelAt(r, n, j, i).Open? {
      KeepServing(r, a, n, l); IsServing(r, n, if i == l then j else i, l);
    }
    assert Lag(r.times, StepAt(r, k).after, j, m) == 0 by { Shaped(r, k + 1, i); }
    next := SentArrives(r, k, b, i, j, m);
  }

  lemma IsStored(r: Run, a: nat, i: nat, zxid: Zxid) returns (k: nat)
    requires IsRun(r) && i in r.healthy && Acts(r, a, i) && zxid in StepAt(r, a).written && Now(r, a) >= 0
    ensures a < k && Acts(r, k, i) && StepAt(r, k).input.Persisted? && StepAt(r, k).input.zxid >= zxid
    ensures Now(r, k) < Now(r, a) + r.times.write
  {
    var write, written := Due(zxid, Now(r, a) + r.times.write), StepAt(r, a).written;
    var b := When(r, write.due);
    HostStep(r, a, i);
    var at :| 0 <= at < |written| && written[at] == zxid;
    k, at := a + 1, |HostAt(r, a + 1, i).disk| - |written| + at;
    while true
      invariant a < k && 0 <= at < |HostAt(r, k, i).disk| && HostAt(r, k, i).disk[at] == write
      decreases b - k
    {
      assert Now(r, k) < write.due by { Punctual(r, k, i); assert write in HostAt(r, k, i).disk; }
      HostStep(r, k, i); Later(r, a, k);
      if Acts(r, k, i) {
        if Finished(StepAt(r, k)) > at { return; }
        at := at - Finished(StepAt(r, k));
      }
      k := k + 1;
    }
  }

  function Position(r: Run, k: nat, i: nat, l: nat): Zxid { PeerOf(ServerAt(r, k, l), i).position }

  // Needs Proposes, LogsProposals, Acknowledges and CountsAcks.
  lemma IsAcknowledged(r: Run, a: nat, b: nat, i: nat, l: nat)
    requires IsRun(r) && AllServe(r, a, l) && Takes(r, a, l, Proposed) && i in Reached(r, l)
    requires Now(r, b) >= Now(r, a) + 2 * r.times.message + r.times.write
    ensures Position(r, b, i, l) >= StepAt(r, a).after.last > StepAt(r, a).after.committed
  {
    var zxid, k := StepAt(r, a).after.last, a;
    assert zxid > StepAt(r, a).after.committed && zxid in StepAt(r, a).written
           && (i != l ==> Propose(zxid) in OutputTo(StepAt(r, a), i).sent) by {
      ServingStep(r, a, a, l, l); ServingStep(r, a, a, i, l); OfBroadcast(StepAt(r, a), i);
    }
    if i != l {
      k := Arrives(r, a, a, l, i, l, Propose(zxid));
      assert zxid in StepAt(r, k).written by { ServingStep(r, a, k, i, l); OfBroadcast(StepAt(r, k), l); }
    }
    Settings(r); Later(r, a, k);
    k := IsStored(r, k, i, zxid);
    if i != l {
      assert exists m | m in OutputTo(StepAt(r, k), l).sent :: m.Ack? && m.zxid >= zxid by {
        ServingStep(r, a, k, i, l); OfBroadcast(StepAt(r, k), l);
      }
      var ack :| ack in OutputTo(StepAt(r, k), l).sent && ack.Ack? && ack.zxid >= zxid;
      k := Arrives(r, a, k, i, l, l, ack);
    }
    if b <= k { Later(r, b, k); }
    for m: nat := k to b invariant m > k ==> Position(r, m, i, l) >= zxid {
      ServingStep(r, a, m, l, l); ServingStep(r, a, m, i, l);
      if Acts(r, m, l) { OfBroadcast(StepAt(r, m), i); }
    }
  }

  // Needs AppliesCommits.
  lemma StaysCommitted(r: Run, a: nat, k: nat, b: nat, i: nat, l: nat)
    requires IsRun(r) && AllServe(r, a, l) && a <= k <= b && (i == l || IsPair(r, i, l))
    ensures ServerAt(r, k, i).committed <= ServerAt(r, b, i).committed
  {
    for m: nat := k to b invariant ServerAt(r, k, i).committed <= ServerAt(r, m, i).committed {
      ServingStep(r, a, m, i, l);
      if Acts(r, m, i) { OfBroadcast(StepAt(r, m), l); }
    }
  }

  // The step in which the leader commits a proposal.
  // Needs CommitsAtOnce.
  lemma LeaderCommits(r: Run, a: nat, l: nat) returns (k: nat)
    requires IsRun(r) && AllServe(r, a, l) && Takes(r, a, l, Proposed)
    ensures a < k && Now(r, k) < Now(r, a) + 2 * r.times.message + r.times.write
    ensures ServerAt(r, k, l).committed < StepAt(r, a).after.last <= ServerAt(r, k + 1, l).committed
  {
    Settings(r);
    var zxid := StepAt(r, a).after.last;
    var b := When(r, Now(r, a) + 2 * r.times.message + r.times.write);
    var s := ServerAt(r, b, l);
    IsAcknowledged(r, a, b, l, l); ServingStep(r, a, a, l, l);
    if s.committed < zxid {
      ServingStep(r, a, b, l, l); Shaped(r, b, l);
      forall p | p in Reached(r, l) ensures IsIn(s, Uncommitted, p) {
        IsAcknowledged(r, a, b, p, l); ServingStep(r, a, b, p, l);
      }
      Includes(s, Uncommitted, Reached(r, l)); OfRole(s);
    }
    k := a + 1;
    while ServerAt(r, k + 1, l).committed < zxid
      invariant a < k < b && ServerAt(r, k, l).committed < zxid
      decreases b - k
    {
      k := k + 1;
    }
  }

  // Needs AnnouncesCommits.
  lemma AllCommit(r: Run, a: nat, b: nat, i: nat, l: nat)
    requires IsRun(r) && AllServe(r, a, l) && Takes(r, a, l, Proposed) && (i == l || IsPair(r, i, l))
    requires Now(r, b) >= Now(r, a) + 3 * r.times.message + r.times.write
    ensures ServerAt(r, b, i).committed >= StepAt(r, a).after.last
  {
    var k := LeaderCommits(r, a, l);
    if i != l {
      var commit := Commit(ServerAt(r, k + 1, l).committed);
      assert Acts(r, k, l) && commit in OutputTo(StepAt(r, k), i).sent by {
        ServingStep(r, a, k, l, l); ServingStep(r, a, k, i, l); OfBroadcast(StepAt(r, k), i);
      }
      k := Arrives(r, a, k, l, i, l, commit);
      ServingStep(r, a, k, i, l); OfBroadcast(StepAt(r, k), l);
    }
    if b <= k { Later(r, b, k); }
    StaysCommitted(r, a, k + 1, b, i, l);
  }
}
