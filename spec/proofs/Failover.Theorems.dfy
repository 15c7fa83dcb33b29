// The theorems of progress for ZAB, about the runs of Failover.System.dfy.
//
// Each server has two upsets to spend while its old timers run: its timeout as a follower, and the end of a term that
// it didn't win patiently. At least every second upset is one of those.
include "Failover.Backoff.dfy"
include "Failover.Gains.dfy"
include "Failover.Serving.dfy"

module FailoverTheorems {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverSilence
  import opened FailoverQuiet
  import opened FailoverElection
  import opened FailoverJoining
  import opened FailoverBackoff
  import opened FailoverGains
  import opened FailoverServing

  // The bound if no server gains its vote.
  function Horizon(r: Run): int { r.closing + Round(r) }

  function Round(r: Run): nat { r.times.settle + AllAttempts(r.times, |r.voters|, r.servers) }

  function Bound(r: Run): int { Horizon(r) + Product(|r.voteless|, r.times.write + r.times.sync + Round(r)) }

  // Failover ends: from the bound on, a voter with links to a quorum is established and the only leader, and all its
  // neighbours serve under it. They all commit each of its proposals within three messages and a write.
  lemma FailoverEnds(r: Run) returns (l: nat)
    requires IsRun(r)
    ensures IsHub(r.(voteless := {}), l)
    ensures forall k: nat | Now(r, k) >= Bound(r) :: IsEstablished(ServerAt(r, k, l)) && HasNoRival(r, k, l)
    ensures forall k: nat, f: nat | Now(r, k) >= Bound(r) && IsPair(r, f, l) :: ServesUnder(r, k, f, l)
    ensures forall k: nat, b: nat, i: nat {:trigger StepAt(r, k), ServerAt(r, b, i)} |
              && Now(r, k) >= Bound(r) && Takes(r, k, l, Proposed) && (i == l || IsPair(r, i, l))
              && Now(r, b) >= Now(r, k) + 3 * r.times.message + r.times.write ::
              ServerAt(r, b, i).committed >= StepAt(r, k).after.last
  {
    var q, z;
    q, z, l := SomeRoundSucceeds(r);
    Fewer(Reached(q, l), Reached(r.(voteless := {}), l));
    forall k: nat {:trigger Now(r, k)} | Now(r, k) >= Bound(r)
      ensures AllServe(q, k, l) && IsEstablished(ServerAt(r, k, l)) && HasNoRival(r, k, l)
    {
      SameHost(r, q, k, l);
      if k < z { Later(q, k, z); }
      KeepServing(q, z, k, l); LeadsAlone(q, z, k, l);
      forall i: nat ensures ServerAt(r, k, i) == ServerAt(q, k, i) { SameHost(r, q, k, i); }
    }
    forall k: nat, f: nat | Now(r, k) >= Bound(r) && IsPair(r, f, l) ensures ServesUnder(r, k, f, l) {
      IsServing(q, k, f, l); SameHost(r, q, k, f);
    }
    forall k: nat, b: nat, i: nat {:trigger StepAt(r, k), ServerAt(r, b, i)} |
      && Now(r, k) >= Bound(r) && Takes(r, k, l, Proposed) && (i == l || IsPair(r, i, l))
      && Now(r, b) >= Now(r, k) + 3 * r.times.message + r.times.write
      ensures ServerAt(r, b, i).committed >= StepAt(r, k).after.last
    { SameHost(r, q, k, l); SameHost(r, q, b, i); AllCommit(q, k, b, i, l); }
  }

  lemma {:induction false} SomeRoundSucceeds(r: Run) returns (q: Run, end: nat, l: nat)
    requires IsRun(r)
    ensures IsRetold(r, q) && IsRun(q) && Succeeds(q, end, l, Bound(r))
    decreases |r.voteless|
  {
    hide AllServe;
    Settings(r);
    var last := When(r, Horizon(r));
    if NobodyGains(r, last) {
      q := r;
      end, l := SomeAttemptSucceeds(r, last);
    } else {
      q := AfterAGain(r, last);
      q, end, l := SomeRoundSucceeds(q);
    }
  }

  lemma LeadsAlone(r: Run, a: nat, b: nat, l: nat)
    requires IsRun(r) && AllServe(r, a, l) && a <= b && Now(r, b) >= Now(r, a) + r.times.message
    ensures HasNoRival(r, b, l)
  {
    Settings(r);
    forall k: nat, p: nat | a <= k && p in Reached(r, l) ensures IsFor(r, k, p, l) {
      ServingStep(r, a, k, p, l); Shaped(r, k, p); OfRole(ServerAt(r, k, p));
    }
    forall k: nat | a <= k ensures !Fails(r, k, l) { ServingStep(r, a, k, l, l); }
    forall j: nat | j in r.healthy && j != l ensures !ServerAt(r, b, j).role.Leads? {
      NoRival(r, a, b, l, Reached(r, l), j);
    }
  }

  ghost predicate Succeeds(r: Run, k: nat, l: nat, time: int) {
    AllServe(r, k, l) && Now(r, k) + r.times.message < time
  }

  lemma QuietAttemptSucceeds(r: Run, a: nat, z: nat) returns (end: nat, l: nat)
    requires IsQuiet(r, a, z) && Now(r, z) == Now(r, a) + Attempt(r.times)
    ensures Succeeds(r, end, l, Now(r, z))
  {
    Settings(r);
    var stable := GetsStable(r, a, z);
    var elected := When(r, Now(r, stable) + r.times.settle + 5 * r.times.message);
    ElectionEnds(r, stable, elected);
    l :| l in r.healthy && ServerAt(r, elected, l).role.Leads?;
    var joined := Gather(r, elected, z, l);
    end := When(r, Now(r, z) - 2 * r.times.message - r.times.transfer);
    CopyEnds(r, end, z, l); SynchronizationEnds(r, joined, end, l);
  }

  predicate RingsBefore(h: Host, alarm: Alarm, horizon: int) { alarm in h.alarms && h.alarms[alarm] < horizon }

  // How often a server can still upset the others before the horizon, unless it wins patiently.
  function UpsetsOf(r: Run, k: nat, horizon: int, i: nat): nat {
    var h, s := HostAt(r, k, i), ServerAt(r, k, i);
    var mayStepDown := s.role.Leads? || !s.backsOff || (s.stage >= 3 && RingsBefore(h, Synchronization, horizon));
    var mayTimeOut := s.role.Follows? && s.stage < 6 && RingsBefore(h, TimeoutOf(s), horizon);
    One(mayStepDown && i in r.voters) + One(mayTimeOut)
  }

  function One(holds: bool): nat { if holds then 1 else 0 }

  function UpsetsLeft(r: Run, k: nat, horizon: int, n: nat): nat {
    if n == 0 then 0 else UpsetsLeft(r, k, horizon, n - 1) + UpsetsOf(r, k, horizon, n - 1)
  }

  lemma {:induction false} FewUpsets(r: Run, k: nat, horizon: int, n: nat, voters: set<nat>)
    requires forall i | i in r.voters && i < n :: i in voters
    ensures UpsetsLeft(r, k, horizon, n) <= n + |voters|
  { if n > 0 { FewUpsets(r, k, horizon, n - 1, voters - {n - 1}); } }

  // Needs BacksOff and KeepsBackingOff.
  lemma UsesAnUpset(r: Run, k: nat, horizon: int, i: nat)
    requires IsRun(r) && r.closing <= Now(r, k) < horizon <= Now(r, k) + r.times.init
    ensures UpsetsOf(r, k + 1, horizon, i) + One(Fails(r, k, i))
         <= UpsetsOf(r, k, horizon, i) + One(WinsPatiently(r, k, i) && !Fails(r, k, i))
  {
    Settings(r); HostStep(r, k, i);
    if !Acts(r, k, i) { return; }
    var e, s, t := StepAt(r, k), ServerAt(r, k, i), ServerAt(r, k + 1, i);
    assert Fails(r, k, i) ==> s.stage < 6 && (s.role.Leads? ==> i in r.voters) by {
      Shaped(r, k, i); OfRole(s); IsKnown(r, k, i, s.vote.candidate);
      if Fails(r, k, i) && s.stage == 6 { FollowerHearsLeader(r, k, i, s.vote.candidate); }
    }
    assert t.role.Follows? ==> t.stage <= StageUnder(s, t.vote.candidate) + 2 by {
      if t.role.Follows? { EndsDone(e); OfRole(t); OfJoining(e, t.vote.candidate); }
    }
    OfWait(e); OfTimers(e);
  }

  lemma {:induction false} UpsetsFall(r: Run, k: nat, horizon: int, n: nat)
    requires IsRun(r) && r.closing <= Now(r, k) < horizon <= Now(r, k) + r.times.init
    ensures var i := StepAt(r, k).after.self;
            UpsetsLeft(r, k + 1, horizon, n) + One(i < n && IsUpset(r, k))
            <= UpsetsLeft(r, k, horizon, n) + One(i < n && WinsPatiently(r, k, i) && !IsUpset(r, k))
  {
    hide UpsetsOf;
    if n > 0 { UpsetsFall(r, k, horizon, n - 1); UsesAnUpset(r, k, horizon, n - 1); }
  }

  // Within the time of an attempt all serve, or step z uses up an upset, or it ends a term that began patiently at b.
  lemma Try(r: Run, a: nat, horizon: int, last: nat) returns (z: nat, b: nat, l: nat)
    requires IsRun(r) && Now(r, a) >= r.closing + r.times.settle && NobodyGains(r, last) && Now(r, last) == horizon
    requires Now(r, a) + Attempt(r.times) <= horizon <= Now(r, a) + r.times.init
    ensures || Succeeds(r, z, l, Now(r, a) + Attempt(r.times))
            || (&& Now(r, a) <= Now(r, z + 1) <= Now(r, a) + Attempt(r.times)
                && UpsetsLeft(r, z + 1, horizon, r.servers) <= UpsetsLeft(r, a, horizon, r.servers)
                && (|| UpsetsLeft(r, z + 1, horizon, r.servers) < UpsetsLeft(r, a, horizon, r.servers)
                    || (IsQuiet(r, a, b) && FailsPatiently(r, b, z))))
  {
    hide UpsetsLeft, AllServe;
    Settings(r);
    var end := When(r, Now(r, a) + Attempt(r.times));
    b, l := end, 0;
    for k: nat := a to end
      invariant IsQuiet(r, a, k) && (b == end || (a <= b < k && WinsPatiently(r, b, l)))
      invariant UpsetsLeft(r, k, horizon, r.servers) <= UpsetsLeft(r, a, horizon, r.servers) + One(b < end)
    {
      var i := StepAt(r, k).after.self;
      Later(r, a, k); Later(r, a, b); Clock(r, k); UpsetsFall(r, k, horizon, r.servers);
      assert Acts(r, k, i) ==> i in r.healthy by { HostStep(r, k, i); }
      if IsUpset(r, k) { return k, b, l; }
      if WinsPatiently(r, k, i) {
        assert b == end by {
          var _ := WinsAlone(r, k, i);
          if b < end { HostStep(r, b, l); LeadersStay(r, a, k, b + 1, k, l); }
        }
        b, l := k, i;
      }
    }
    z, l := QuietAttemptSucceeds(r, a, end);
  }

  lemma SomeAttemptSucceeds(r: Run, last: nat) returns (end: nat, l: nat)
    requires IsRun(r) && NobodyGains(r, last) && Now(r, last) == Horizon(r)
    ensures Succeeds(r, end, l, Horizon(r))
  {
    Settings(r);
    var first, horizon := r.closing + r.times.settle, Horizon(r);
    var a: nat := When(r, first);
    var tries: nat := |r.voters| + r.servers + 1;
    FewUpsets(r, a, horizon, r.servers, r.voters);
    while true
      invariant first <= Now(r, a) <= horizon - Product(tries, 2 * Attempt(r.times))
      invariant 0 <= UpsetsLeft(r, a, horizon, r.servers) < tries
      decreases tries
    {
      var z, b, leader := Try(r, a, horizon, last);
      if Succeeds(r, z, leader, horizon) { return z, leader; }
      var next;
      end, next, l := Try(r, z + 1, horizon, last);
      if Succeeds(r, end, l, horizon) { return; }
      if UpsetsLeft(r, end + 1, horizon, r.servers) == UpsetsLeft(r, a, horizon, r.servers) {
        NotTwice(r, b, z, next, end);
      }
      a, tries := end + 1, tries - 1;
    }
  }
}
