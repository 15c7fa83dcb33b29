// A reported log stays as it is while the partition has no leader, so a comparison of such logs keeps the invariant.
include "Partition.Replicas.dfy"

module PartitionComparison {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant
  import opened PartitionFrames
  import opened PartitionReplicas

  lemma ReporterFacts(x: Cluster, b: int) returns (n: Node)
    requires Inv(x) && ReportsOk(x) && x.store.now.leader < 0 && (b, x.store.now.epoch) in x.audit.reports
    ensures n == x.At(b) && NodeOk(x, b, n) && n.reached == x.store.now.epoch
    ensures !n.isSuspect ==> n.log == x.audit.reports[(b, n.reached)] && n.r.flushed == |n.log|
  {
    n := NodeFacts(x, b);
    NowIsLast(x);
    reveal ReportsOk, RoleOk;
  }

  lemma WritesOnLatest(x: Cluster, known: Stored, d: Decision)
    requires Shared(x) && CanHappen(x, Decides(known, d)) && d.Write?
    ensures known == x.store.now && d.next.epoch == known.epoch + 1
  {
    hide IsCompared, AcceptsLoss, Newcomers, HasReported;
    StoredFacts(x.store, known, x.copies);
  }

  lemma Compares(x: Cluster, known: Stored, d: Decision) returns (y: Cluster)
    requires Inv(x) && ReportsOk(x) && CanHappen(x, Decides(known, d))
    ensures y == Compared(x, known, d) && Inv(y) && y == x.(terms := y.terms, receipts := y.receipts)
    ensures Grows(x.terms, y.terms) && x.receipts <= y.receipts
    ensures IntactWitnesses(x, known, d) == {} ==> y == x
    ensures IntactWitnesses(x, known, d) != {} ==>
              exists w | w in IntactWitnesses(x, known, d) :: y == Vouched(x, known.epoch, x.At(w).log)
  {
    hide Inv, JudgeController, Vouched, Describes;
    y := Compared(x, known, d);
    if IntactWitnesses(x, known, d) == {} {
      reveal Grows;
    } else {
      var w :| w in IntactWitnesses(x, known, d) && y == Vouched(x, known.epoch, x.At(w).log);
      assert known == x.store.now by { reveal Inv, JudgeController; WritesOnLatest(x, known, d); }
      assert HasReported(x, w, known.epoch, d.logs[w]);
      Vouches(x, y, w);
    }
  }

  ghost predicate IsVouching(x: Cluster, y: Cluster, w: int) {
    var now := x.store.now;
    && Inv(x) && ReportsOk(x) && now.leader < 0 && (w, now.epoch) in x.audit.reports
    && w in now.electable && !x.At(w).isSuspect && !IsUntried(x, w, now.epoch)
    && y == Vouched(x, now.epoch, x.At(w).log)
  }

  lemma Vouches(x: Cluster, y: Cluster, w: int)
    requires IsVouching(x, y, w)
    ensures Inv(y) && y == x.(terms := y.terms, receipts := y.receipts)
    ensures Grows(x.terms, y.terms) && x.receipts <= y.receipts
  {
    hide NodeOk;
    var n := NodeFacts(x, w);
    var k := x.store.now.epoch;
    assert Grows(x.terms, y.terms) by { reveal Grows, ReportsOk; }
    assert TermsOk(y.terms) by {
      var reporter := ReporterFacts(x, w);
      reveal NodeOk;
      StaysGenuine(x.terms, y.terms, n.log, n.log, k, k);
      TermsStayOk(x.terms, k, y.terms[k]);
    }
    ReceiptsStayOk(x.terms, y.terms, x.receipts, x.requests);
    assert ReceiptsOk(y.terms, y.receipts, y.requests) by { reveal ReceiptsOk; }
    VouchedListsAreOk(x, y, w);
    WitnessIsComplete(x, y, w);
    forall b ensures NodeOk(y, b, y.At(b)) { VouchedNodeIsOk(x, y, w, b); }
    reveal Nodes;
  }

  lemma VouchedListsAreOk(x: Cluster, y: Cluster, w: int)
    requires IsVouching(x, y, w) && Grows(x.terms, y.terms)
    ensures ListsOk(x.store, y.terms, y.receipts, x.resorts) && JoinersOk(x.store, x.writes, y.terms, y.receipts)
    ensures Counted(x.store, y.terms, x.copies)
  {
    NowIsLast(x);
    StaysJoined(x.terms, y.terms, x.receipts, y.receipts);
    forall c, e | IsInSync(x.terms, x.receipts, c, e) ensures IsInSync(y.terms, y.receipts, c, e) { reveal IsInSync; }
    assert Counted(x.store, y.terms, x.copies) by { reveal Counted; }
    assert ListsOk(x.store, y.terms, y.receipts, x.resorts) by { reveal ListsOk; }
    reveal JoinersOk;
  }

  // Like a new leader, the witness acknowledges nothing more in earlier epochs, and has all that it has acknowledged.
  lemma WitnessIsComplete(x: Cluster, y: Cluster, w: int)
    requires IsVouching(x, y, w) && Grows(x.terms, y.terms)
    ensures Complete(y.store.last, y.terms, y.receipts, y.nodes)
  {
    var n := ReporterFacts(x, w);
    var k := x.store.now.epoch;
    NowIsLast(x);
    assert k !in x.terms by { reveal ReportsOk; }
    forall e, p | e in y.store.last && y.store.last[e].leader >= 0
                  && MayCommit(y.store.last[e].electable, y.receipts, y.nodes, e, p)
      ensures IsInherited(y.terms, e, p)
    {
      assert MayCommit(x.store.last[e].electable, x.receipts, x.nodes, e, p) by { reveal MayCommit; }
      assert IsInherited(x.terms, e, p) by { reveal Complete; }
      if LeadersHave(x.terms, e, k - 1, p) {
        assert e >= 0 by { reveal StoreOk; }
        assert IsElectable(x.store, w, e) ==> Acked(x.receipts, w, e, p) by { reveal MayCommit; }
        ElectableHas(x, w, k, e, k, p);
      }
      StaysInherited(x.terms, y.terms, e, p);
    }
    reveal Complete;
  }

  lemma VouchedNodeIsOk(x: Cluster, y: Cluster, w: int, b: int)
    requires IsVouching(x, y, w) && Grows(x.terms, y.terms)
    ensures NodeOk(y, b, y.At(b))
  {
    var n := NodeFacts(x, b);
    NowIsLast(x);
    if (b, x.store.now.epoch) in x.audit.reports { var reporter := ReporterFacts(x, b); }
    StaysGenuine(x.terms, y.terms, n.log, n.log, n.reached, n.reached);
    StaysCommitted(x.terms, y.terms, n.log, n.r.hw, n.reached, n.log, n.r.hw, n.reached);
    StaysJoined(x.terms, y.terms, x.receipts, y.receipts);
    StillFollows(x.terms, y.terms, n);
    StillKeeps(x.terms, y.terms, x.receipts, y.receipts, b, n, n);
    reveal RoleOk;
  }

  lemma EventKeepsReports(x: Cluster, e: Event)
    requires Inv(x) && ReportsOk(x) && CanHappen(x, e)
    ensures ReportsOk(Then(x, e))
  {
    hide Judge, IsDelivered, Acted, Compared, JudgeController, MayHaveHad, HasReported, IsGamble, ResortIn;
    var y := Then(x, e);
    NowIsLast(x);
    match e
    case Acts(b, a, to, value) => ActionKeepsReports(x, y, b, a, to, value);
    case Restarts(_, _, _) | LosesPower(_, _) | Loses(_, _, _) | Reports(_) =>
      var n := NodeFacts(x, e.b);
      assert Take(n.log, |n.log|) == n.log;
      reveal ReportsOk;
    case Lands(w) => reveal ReportsOk, WritesOk;
    case Decides(known, d) => DecisionKeepsReports(x, known, d);
  }

  lemma DecisionKeepsReports(x: Cluster, known: Stored, d: Decision)
    requires Inv(x) && ReportsOk(x) && CanHappen(x, Decides(known, d))
    ensures ReportsOk(Then(x, Decides(known, d)))
  {
    hide Judge, IsDelivered, Acted, JudgeController, HasReported, IsGamble, ResortIn, AcceptsLoss, Witnesses;
    var z := Compares(x, known, d);
    NowIsLast(z);
    StoredFacts(x.store, known, x.copies);
    if d.Write? { WritesOnLatest(x, known, d); }
    forall k | k in x.audit.reports ensures x.At(k.0).reached <= x.store.now.epoch {
      var n := NodeFacts(x, k.0);
      reveal RoleOk, StoreOk;
    }
    reveal ReportsOk;
  }

  // Without a leader, nobody appends or answers.
  lemma {:isolate_assertions} ActionKeepsReports(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && ReportsOk(x)
    ensures ReportsOk(y)
  {
    var now := x.store.now;
    NowIsLast(x);
    ActionIsLocal(x, y, b, a, to, value);
    assert now.leader < 0 ==> now.epoch !in x.terms by { reveal ReportsOk; }
    if now.leader < 0 && (b, now.epoch) in x.audit.reports { var n := ReporterFacts(x, b); }
    hide Step;
    forall k | k in x.audit.reports ensures ReportOk(now, k.1, x.audit.reports[k], y.At(k.0)) {
      assert ReportOk(now, k.1, x.audit.reports[k], x.At(k.0)) by { reveal ReportsOk; }
      assert k == (k.0, k.1);
    }
    reveal ReportsOk;
  }

  // An action changes no other broker's log, and begins only a term that its broker leads.
  lemma {:isolate_assertions} ActionIsLocal(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value)
    ensures y.store == x.store && y.audit == x.audit && y.resorts == x.resorts && y.copies == x.copies
    ensures forall c {:trigger y.At(c)} | c != b :: y.At(c) == x.At(c).(reply := y.At(c).reply)
    ensures x.At(b).reached <= y.At(b).reached && x.At(b).isSuspect == y.At(b).isSuspect
    ensures forall e | e in y.terms && e !in x.terms ::
              Leads(x.store, b, e) && y.terms[e].isResort == IsUntried(x, b, e)
    ensures var n, now := x.At(b), x.store.now;
      now.leader < 0 && now.epoch !in x.terms && n.reached == now.epoch && n.r.flushed == n.r.end
      ==> y.At(b).log == n.log && y.At(b).r.flushed == n.r.flushed
  {
    var n := NodeFacts(x, b);
    NowIsLast(x);
    if n.r.role == Leading { var leader, t := LeaderFacts(x, b); }
    match a
    case Obey(state) =>
      assert state in x.store.ever by { reveal SentOk; }
      StoredFacts(x.store, state, x.copies);
    case Delete(_) => reveal SentOk, RoleOk, StoreOk;
    case Cut(_, _) | Copy(_, _, _) => reveal FollowOk;
    case Become(_) | Stop | CompareAgain | Trim(_) | Flush(_) | Show(_) | StartFetching(_) | Fetch(_, _) =>
    case _ => assert IsLeaders(a);
  }
}
