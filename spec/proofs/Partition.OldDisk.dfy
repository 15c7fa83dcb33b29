// One broker's disk may be damaged, emptied or put back to an earlier state, as often as it likes and without a sign,
// while any brokers lose power. With min.insync.replicas of 2 or more, no leader is then a last resort. So the theorems
// of Partition.Theorems.dfy hold without their exception.
include "Partition.Theorems.dfy"

module PartitionOldDisk {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant
  import opened PartitionFrames
  import opened PartitionReplicas
  import opened PartitionComparison
  import opened PartitionEvents
  import opened PartitionTheorems

  // So far, only broker `o` has lost flushed records, and no controller has gambled.
  ghost predicate HarmsOnly(x: Cluster, o: int) { x.copies >= 2 && x.audit.harmed <= {o} && !x.audit.hasGambled }

  lemma OneOldDiskLosesNothing(x: Cluster, o: int, e: int, later: int)
    requires IsReachable(x) && HarmsOnly(x, o) && e in x.terms && later in x.terms
    ensures !x.terms[later].isResort && (e < later ==> x.terms[e].committed <= x.terms[later].base)
  {
    hide IsReachedIn, ChainOk;
    assert IsGuarded(x, o) by {
      reveal IsReachable;
      var steps: nat :| IsReachedIn(x, steps);
      GuardedAfter(x, o, steps);
    }
    if e < later && !(x.terms[e].committed <= x.terms[later].base) {
      var resort := OnlyTheLastResortLosesRecords(x, e, later, x.terms[e].committed);
    }
  }

  // Only `o` can be untried, and only while it isn't trusted.
  ghost predicate IsGuarded(x: Cluster, o: int) {
    && (forall e | e in x.terms :: !x.terms[e].isResort)
    && (forall b {:trigger x.At(b)} | x.At(b).isSuspect :: b in x.audit.harmed)
    && x.store.dropped <= x.audit.harmed && (exists k | k in x.store.ever :: |k.electable| >= x.copies)
    && (forall k | k in x.store.ever && k != x.store.now :: k.electable != {o})
    && (forall r | r in x.resorts :: r.0 in x.audit.harmed && !IsTrustedIn(x.store, o, r.1))
    && (x.resorts != {} ==> o in x.audit.harmed)
    && (forall e | e in x.store.last && e !in x.terms :: Leads(x.store, o, e) ==> o in Trusted(x.store.last[e]))
    && ChainOk(x, o)
  }

  opaque ghost predicate IsTrustedIn(s: Store, o: int, e: int) {
    forall k | k in s.ever && k.epoch == e :: o in Trusted(k)
  }

  // A trusted `o` has joined in that epoch, or owes its place to the epoch before.
  ghost predicate ChainOk(x: Cluster, o: int) {
    && (forall e {:trigger IsTrustedIn(x.store, o, e)}
          | e in x.store.last && o in Trusted(x.store.last[e]) && !Joined(x.terms, x.receipts, o, e) ::
          IsTrustedIn(x.store, o, e) && (e == 0 || WasSound(x, o, e - 1)))
    && forall w | w in x.writes && w.version == x.store.now.version && o in Trusted(w.next) ::
         o in Trusted(x.store.now) || Joined(x.terms, x.receipts, o, x.store.now.epoch)
  }

  ghost predicate WasSound(x: Cluster, o: int, e: int) {
    || (e in x.store.last && o in Trusted(x.store.last[e]))
    || Joined(x.terms, x.receipts, o, e)
    || (e <= x.At(o).reached && forall r | r in x.resorts :: r.1 > e)
  }

  lemma {:induction false} NoResortIsTried(x: Cluster, b: int, e: int)
    requires forall r | r in x.resorts :: r.0 != b || r.1 > e
    ensures !IsUntried(x, b, e)
    decreases e
  {
    reveal IsUntried;
    if e >= 0 { NoResortIsTried(x, b, e - 1); }
  }

  lemma {:induction false} SoundIsTried(x: Cluster, o: int, e: int)
    requires IsGuarded(x, o) && WasSound(x, o, e)
    ensures !IsUntried(x, o, e)
    decreases e
  {
    reveal IsUntried;
    if e < 0 || Joined(x.terms, x.receipts, o, e) {
    } else if e in x.store.last && o in Trusted(x.store.last[e]) {
      assert IsTrustedIn(x.store, o, e);
      if e > 0 { SoundIsTried(x, o, e - 1); }
    } else {
      NoResortIsTried(x, o, e);
    }
  }

  lemma {:induction false} GuardedAfter(x: Cluster, o: int, steps: nat)
    requires IsReachedIn(x, steps) && HarmsOnly(x, o)
    ensures IsGuarded(x, o)
    decreases steps
  {
    hide Inv, CanHappen, Then, IsFirst, IsGuarded;
    if steps == 0 {
      reveal IsFirst, IsGuarded, IsTrustedIn;
    } else {
      var before, e :| IsReachedIn(before, steps - 1) && CanHappen(before, e) && x == Then(before, e);
      HoldsAfter(before, steps - 1);
      HarmStays(before, e, o);
      GuardedAfter(before, o, steps - 1);
      EventKeepsGuard(before, e, o);
    }
  }

  lemma HarmStays(x: Cluster, e: Event, o: int)
    requires HarmsOnly(Then(x, e), o)
    ensures HarmsOnly(x, o)
  {
    hide After, Put, IsGamble, ResortIn, IntactWitnesses, Lacking;
  }

  lemma EventKeepsGuard(x: Cluster, e: Event, o: int)
    requires Inv(x) && ReportsOk(x) && IsGuarded(x, o) && CanHappen(x, e) && HarmsOnly(x, o) && HarmsOnly(Then(x, e), o)
    ensures IsGuarded(Then(x, e), o)
  {
    hide Inv, Judge, IsDelivered, Acted, After, JudgeController, Put, Decided, Compared, Audited, ResortIn, MayHaveHad;
    hide IsGuarded, HasReported;
    var y := Then(x, e);
    match e
    case Acts(b, a, to, value) => ActionKeepsGuard(x, y, b, a, to, value, o);
    case Restarts(_, _, _) | LosesPower(_, _) | Loses(_, _, _) | Reports(_) =>
      reveal IsGuarded;
      assert forall b {:trigger y.At(b)} :: y.At(b).isSuspect ==> x.At(b).isSuspect || b in y.audit.harmed;
      assert forall k | WasSound(x, o, k) :: WasSound(y, o, k);
      NodesKeepGuard(x, y, o);
    case Lands(w) => LandingKeepsGuard(x, w, o);
    case Decides(known, d) =>
      if d.Write? { WriteKeepsGuard(x, y, known, d, o); } else { OrderKeepsGuard(x, y, known, d, o); }
  }

  // A step that leaves the store and the history as they are.
  lemma NodesKeepGuard(x: Cluster, y: Cluster, o: int)
    requires IsGuarded(x, o) && x.audit.harmed <= y.audit.harmed && y.copies == x.copies
    requires y.store == x.store && y.terms == x.terms && y.receipts == x.receipts && y.writes == x.writes
    requires forall b {:trigger y.At(b)} :: y.At(b).isSuspect ==> x.At(b).isSuspect || b in y.audit.harmed
    requires forall r | r in y.resorts && r !in x.resorts ::
               r.0 == o && o in y.audit.harmed && !IsTrustedIn(x.store, o, r.1)
    requires forall e {:trigger WasSound(x, o, e)} | WasSound(x, o, e) :: WasSound(y, o, e)
    ensures IsGuarded(y, o)
  {
    hide WasSound, Joined, Trusted, Leads;
    var k :| k in x.store.ever && |k.electable| >= x.copies;
    assert k in y.store.ever && |k.electable| >= y.copies;
    ChainStays(x, y, o);
    if y.resorts != {} {
      var r :| r in y.resorts;
      assert r in x.resorts ==> x.resorts != {};
    }
  }

  lemma ChainStays(x: Cluster, y: Cluster, o: int)
    requires ChainOk(x, o) && y.store == x.store
    requires forall e | Joined(x.terms, x.receipts, o, e) :: Joined(y.terms, y.receipts, o, e)
    requires forall e {:trigger WasSound(x, o, e)} | WasSound(x, o, e) :: WasSound(y, o, e)
    requires forall w | w in y.writes && w !in x.writes && w.version == x.store.now.version && o in Trusted(w.next) ::
               o in Trusted(x.store.now) || Joined(x.terms, x.receipts, o, x.store.now.epoch)
    ensures ChainOk(y, o)
  {
    hide WasSound, Joined, Trusted;
    forall e | e in y.store.last && o in Trusted(y.store.last[e]) && !Joined(y.terms, y.receipts, o, e)
      ensures IsTrustedIn(y.store, o, e) && (e == 0 || WasSound(y, o, e - 1))
    {
      assert IsTrustedIn(x.store, o, e);
    }
  }

  lemma ActionKeepsGuard(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int, o: int)
    requires Step(x, y, b, a, to, value) && IsGuarded(x, o) && HarmsOnly(x, o)
    ensures IsGuarded(y, o)
  {
    hide Step;
    ActionIsLocal(x, y, b, a, to, value);
    ActionAddsToHistory(x, y, b, a, to, value, o);
    forall e | e in y.terms && e !in x.terms ensures !IsUntried(x, b, e) {
      if b == o { SoundIsTried(x, o, e); } else { NoResortIsTried(x, b, e); }
    }
    StaysJoined(x.terms, y.terms, x.receipts, y.receipts);
    assert forall e | e in x.terms :: e in y.terms && y.terms[e].isResort == x.terms[e].isResort by { reveal Grows; }
    assert x.At(o).reached <= y.At(o).reached;
    ChainStays(x, y, o);
  }

  lemma {:isolate_assertions} ActionAddsToHistory(
    x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int, o: int)
    requires Step(x, y, b, a, to, value)
    ensures Grows(x.terms, y.terms) && x.receipts <= y.receipts
    ensures forall w | w in y.writes && w !in x.writes && w.version == x.store.now.version && o in Trusted(w.next) ::
              o in Trusted(x.store.now) || Joined(x.terms, x.receipts, o, x.store.now.epoch)
  {
    reveal Grows;
    if x.At(b).r.role == Leading {
      var n, t := LeaderFacts(x, b);
      var known := n.r.lead.known;
      if a.Propose? && o in a.electable - a.restarted - Trusted(known) {
        assert o in (a.electable - known.electable) + (a.electable - a.restarted - Trusted(known));
        JoinerIsReady(x, b, o);
      }
      assert known in x.store.ever && known.epoch == n.reached by { reveal LeadOk; }
      StoredFacts(x.store, known, x.copies);
    }
  }

  lemma LandingKeepsGuard(x: Cluster, w: IsrWrite, o: int)
    requires Inv(x) && IsGuarded(x, o) && HarmsOnly(x, o) && w in x.writes && Matches(w.version, x.store)
    ensures IsGuarded(x.(store := Put(x.store, w.next, {}, x.copies)), o)
  {
    var y, now := x.(store := Put(x.store, w.next, {}, x.copies)), x.store.now;
    NowIsLast(x);
    var other := AnotherIsElectable(x, o);
    assert w.next.epoch == now.epoch && now.epoch in x.terms by { reveal WritesOk, JoinersOk; }
    TrustOutlastsWrite(x.store, y.store, o);
    assert forall b :: y.At(b) == x.At(b);
    forall e | e in y.store.last && o in Trusted(y.store.last[e]) && !Joined(y.terms, y.receipts, o, e)
      ensures IsTrustedIn(y.store, o, e) && (e == 0 || WasSound(y, o, e - 1))
    {
      assert IsTrustedIn(x.store, o, e);
    }
  }

  lemma TrustOutlastsWrite(was: Store, s: Store, o: int)
    requires s.ever == was.ever + {s.now}
    ensures forall e {:trigger IsTrustedIn(s, o, e)} {:trigger IsTrustedIn(was, o, e)} ::
              IsTrustedIn(s, o, e) <==> IsTrustedIn(was, o, e) && (e == s.now.epoch ==> o in Trusted(s.now))
  {
    reveal IsTrustedIn;
  }

  // Another replica is electable beside `o`, so `o` is never the last resort.
  lemma AnotherIsElectable(x: Cluster, o: int) returns (b: int)
    requires Inv(x) && IsGuarded(x, o) && HarmsOnly(x, o)
    ensures b in x.store.now.electable && b != o
  {
    reveal Counted;
    var all := x.store.now.electable + x.store.dropped;
    if all <= {o} { SubsetIsSmaller(all, {o}); }
    b :| b in all && b != o;
  }

  // Needs SuspectHasLeft.
  lemma OrderKeepsGuard(x: Cluster, y: Cluster, known: Stored, d: Decision, o: int)
    requires Inv(x) && IsGuarded(x, o) && HarmsOnly(x, o)
    requires CanHappen(x, Decides(known, d)) && !d.Write? && y == Then(x, Decides(known, d))
    ensures IsGuarded(y, o)
  {
    hide Inv, Judge, IsDelivered, Acted, Witnesses, Put, MayHaveHad, Vouched;
    var other := AnotherIsElectable(x, o);
    assert Compared(x, known, d) == x;
    if d.Readmit? {
      assert x.At(d.broker).isSuspect && d.broker == o && o !in Trusted(known);
      assert !IsTrustedIn(x.store, o, known.epoch) by { reveal IsTrustedIn; }
    }
    assert forall b {:trigger y.At(b)} :: y.At(b).isSuspect ==> x.At(b).isSuspect;
    assert forall e | WasSound(x, o, e) :: WasSound(y, o, e);
    NodesKeepGuard(x, y, o);
  }

  // A write that the controller may make, without a gamble.
  ghost predicate IsCareful(x: Cluster, d: Decision, o: int) {
    && Inv(x) && ReportsOk(x) && IsGuarded(x, o) && HarmsOnly(x, o)
    && d.Write? && CanHappen(x, Decides(x.store.now, d))
    && d.suspects + Lacking(d.logs) <= {o} && !IsGamble(x, x.store.now, d)
  }

  lemma WriteKeepsGuard(x: Cluster, y: Cluster, known: Stored, d: Decision, o: int)
    requires Inv(x) && ReportsOk(x) && IsGuarded(x, o) && HarmsOnly(x, o) && HarmsOnly(y, o)
    requires CanHappen(x, Decides(known, d)) && d.Write? && y == Then(x, Decides(known, d))
    ensures IsGuarded(y, o)
  {
    hide CanHappen, Acted, IsGamble, Lacking, IntactWitnesses, Compared, ResortIn, AcceptsLoss, NodeOk, IsGuarded;
    WritesOnLatest(x, known, d);
    var z := Compares(x, known, d);
    assert IsCareful(x, d, o);
    NewcomersAreSound(x, z, d, o);
    assert y == z.(store := y.store, audit := y.audit);
    VouchingKeepsGuard(x, z, o);
    EpochKeepsGuard(z, y, d.next, o);
  }

  lemma VouchingKeepsGuard(x: Cluster, z: Cluster, o: int)
    requires IsGuarded(x, o) && z == x.(terms := z.terms, receipts := z.receipts)
    requires Grows(x.terms, z.terms) && x.receipts <= z.receipts
    requires forall e | e in z.terms && e !in x.terms :: !z.terms[e].isResort
    ensures IsGuarded(z, o)
  {
    StaysJoined(x.terms, z.terms, x.receipts, z.receipts);
    assert forall e | e in x.terms :: e in z.terms && z.terms[e].isResort == x.terms[e].isResort by { reveal Grows; }
    assert forall b {:trigger z.At(b)} :: z.At(b) == x.At(b);
    assert forall e | WasSound(x, o, e) :: WasSound(z, o, e);
    ChainStays(x, z, o);
  }

  lemma EpochKeepsGuard(x: Cluster, y: Cluster, k: Stored, o: int)
    requires Inv(x) && IsGuarded(x, o) && HarmsOnly(x, o) && y == x.(store := y.store, audit := y.audit)
    requires x.audit.harmed <= y.audit.harmed && y.store.dropped <= y.audit.harmed
    requires y.store.now == k.(version := x.store.now.version + 1) && k.epoch == x.store.now.epoch + 1
    requires y.store.ever == x.store.ever + {y.store.now} && y.store.last == x.store.last[k.epoch := y.store.now]
    requires (k.leader < 0 || k.leader in Trusted(k)) && (o in Trusted(k) ==> WasSound(x, o, x.store.now.epoch))
    ensures IsGuarded(y, o)
  {
    hide NodeOk;
    NowIsLast(x);
    var other := AnotherIsElectable(x, o);
    TrustOutlastsWrite(x.store, y.store, o);
    assert IsTrustedIn(x.store, o, k.epoch) by { reveal IsTrustedIn; }
    assert forall b {:trigger y.At(b)} :: y.At(b) == x.At(b);
    assert forall e | e <= x.store.now.epoch && WasSound(x, o, e) :: WasSound(y, o, e);
    assert forall r | r in x.resorts :: !IsTrustedIn(y.store, o, r.1);
    assert k.epoch !in x.store.last && y.store.now in y.store.ever;
    forall e | e in y.store.last && o in Trusted(y.store.last[e]) && !Joined(y.terms, y.receipts, o, e)
      ensures IsTrustedIn(y.store, o, e) && (e == 0 || WasSound(y, o, e - 1))
    {
      assert IsTrustedIn(x.store, o, e);
    }
    assert ChainOk(y, o);
  }

  // Needs AddsNobody, ComparesLogs.
  lemma {:isolate_assertions} NewcomersAreSound(x: Cluster, z: Cluster, d: Decision, o: int)
    requires IsCareful(x, d, o) && z == Compared(x, x.store.now, d)
    ensures var now := x.store.now;
      && ResortIn(z, now, d) == {} && (forall e | e in z.terms && e !in x.terms :: !z.terms[e].isResort)
      && (d.next.leader < 0 || d.next.leader in Trusted(d.next))
      && (o in Trusted(d.next) ==> WasSound(z, o, now.epoch))
      && (AcceptsLoss(now, d) ==> d.next.electable == now.electable)
  {
    hide NodeOk, Witnesses, HasReported, Judge, IsDelivered, ChainOk;
    var now := x.store.now;
    NowIsLast(x);
    var other := AnotherIsElectable(x, o);
    if AcceptsLoss(now, d) {
      assert now.electable == {d.next.leader} == {other};
    } else {
      forall b | b in Newcomers(now, d) && (b in x.audit.harmed || b !in now.electable)
        ensures now.leader < 0 && Joined(z.terms, z.receipts, b, now.epoch)
      {
        NewcomerHasMatched(x, z, d, o, b);
      }
      assert d.next.leader >= 0 && d.next.leader !in now.electable ==> d.next.leader in Newcomers(now, d);
      if o in Newcomers(now, d) {
        assert HasReported(x, o, now.epoch, d.logs[o]);
        reveal HasReported;
        var n := ReporterFacts(x, o);
        assert z.At(o) == n;
      }
    }
  }

  lemma NewcomerHasMatched(x: Cluster, z: Cluster, d: Decision, o: int, b: int)
    requires IsCareful(x, d, o) && z == Compared(x, x.store.now, d) && IsCompared(x.store.now, d)
    requires !AcceptsLoss(x.store.now, d)
    requires b in Newcomers(x.store.now, d) && (b in x.audit.harmed || b !in x.store.now.electable)
    ensures Joined(z.terms, z.receipts, b, x.store.now.epoch)
  {
    hide NodeOk, Shared, IsGuarded, JudgeController, Judge, IsDelivered, AcceptsLoss, Compared, IsCompared;
    var now := x.store.now;
    var intact := AWitnessIsIntact(x, d, o, b);
    var compared := Compares(x, now, d);
    var w :| w in IntactWitnesses(x, now, d) && z == Vouched(x, now.epoch, x.At(w).log);
    assert now.leader < 0 && b in d.logs && w in Witnesses(now, d) by { reveal IsCompared; }
    assert HasReported(x, w, now.epoch, d.logs[w]) && HasReported(x, b, now.epoch, d.logs[b]);
    var reporter := ReporterFacts(x, w);
    assert !Forks(x.audit.reports, (b, now.epoch), (w, now.epoch)) && !IsBehind(d.logs[b], d.logs[w]);
    NotBehindContains(d.logs[b], d.logs[w], x.audit.reports[(b, now.epoch)], x.At(w).log);
    assert Receipt(b, now.epoch, x.At(w).log) in z.receipts;
    reveal Joined;
  }

  lemma NotBehindContains(a: Extent, b: Extent, log: Log, other: Log)
    requires a.end == |log| && Describes(a.epochs, log, a.start, a.end) && a.start >= 0
    requires b.end == |other| && Describes(b.epochs, other, b.start, b.end)
    requires (log <= other || other <= log) && !IsBehind(a, b)
    ensures other <= log
  {
    if Max(a.start, b.start) < a.end < b.end { assert EpochAt(a.epochs, a.end - 1) == log[a.end - 1].epoch; }
  }

  lemma AWitnessIsIntact(x: Cluster, d: Decision, o: int, b: int) returns (w: int)
    requires IsCareful(x, d, o) && IsCompared(x.store.now, d) && !AcceptsLoss(x.store.now, d)
    requires b in Newcomers(x.store.now, d) && (b in x.audit.harmed || b !in x.store.now.electable)
    ensures w in IntactWitnesses(x, x.store.now, d)
  {
    hide NodeOk, Shared, ChainOk, IsGamble, HasReported, IsBehind, Judge, IsDelivered, AcceptsLoss;
    var now := x.store.now;
    var other := AnotherIsElectable(x, o);
    var counted := Witnesses(now, d) + Lacking(d.logs);
    if d.next.leader in Witnesses(now, d) * Trusted(now) {
      w := d.next.leader;
    } else if counted <= {o} {
      assert o in Witnesses(now, d);
      SubsetIsSmaller(counted, {o});
      SubsetIsSmaller({o, other}, now.electable - d.suspects);
      assert false;
    } else {
      w :| w in counted && w != o;
    }
    NoResortIsTried(x, w, now.epoch);
  }
}
