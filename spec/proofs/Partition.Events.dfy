// Crashes, writes and the controllers' decisions keep the invariant too, so it holds in every reachable state.
include "Partition.Comparison.dfy"

module PartitionEvents {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant
  import opened PartitionFrames
  import opened PartitionReplicas
  import opened PartitionComparison

  lemma InvariantHolds(x: Cluster)
    requires IsReachable(x)
    ensures Inv(x) && ReportsOk(x)
  {
    hide Inv, IsReachedIn;
    reveal IsReachable;
    var steps: nat :| IsReachedIn(x, steps);
    HoldsAfter(x, steps);
  }

  lemma {:induction false} HoldsAfter(x: Cluster, steps: nat)
    requires IsReachedIn(x, steps)
    ensures Inv(x) && ReportsOk(x)
    decreases steps
  {
    hide Inv, CanHappen, Then, IsFirst;
    if steps == 0 {
      HoldsAtFirst(x);
    } else {
      var before, e :| IsReachedIn(before, steps - 1) && CanHappen(before, e) && x == Then(before, e);
      HoldsAfter(before, steps - 1);
      EventKeepsInv(before, e);
      EventKeepsReports(before, e);
    }
  }

  // Needs ListsAreNested.
  lemma HoldsAtFirst(x: Cluster)
    requires IsFirst(x)
    ensures Inv(x) && ReportsOk(x)
  {
    assert x.store.now.electable + {} == x.store.now.electable;
    assert Nodes(x) by { reveal Nodes, IsGenuine, IsCommitted, RoleOk, FollowOk, Keeps; }
    reveal StoreOk, WritesOk, SentOk, Counted, TermsOk, ReceiptsOk, ListsOk, JoinersOk, Complete, IsInSync;
    reveal IsInherited, ReportsOk;
  }

  lemma EventKeepsInv(x: Cluster, e: Event)
    requires Inv(x) && ReportsOk(x) && CanHappen(x, e)
    ensures Inv(Then(x, e))
  {
    hide Inv, Judge, IsDelivered, Acted, After, JudgeController, Put, Decided, Compared, Audited, ResortIn, MayHaveHad;
    match e
    case Acts(b, a, to, value) => ActionKeepsInv(x, Then(x, e), b, a, to, value);
    case Restarts(_, _, _) | LosesPower(_, _) => Crashes(x, e);
    case Loses(_, _, _) => LosesRecords(x, e);
    case Reports(_) => Notes(x, x.resorts, Then(x, e).audit);
    case Lands(w) => LeaderWrites(x, w);
    case Decides(known, d) =>
      var z := Compares(x, known, d);
      var y := z.(resorts := x.resorts + ResortIn(z, known, d), audit := Audited(x, known, d));
      Notes(z, y.resorts, y.audit);
      assert ResortIn(y, known, d) <= y.resorts by { reveal ResortIn; }
      if d.Write? { ControllerWrites(y, known, d); } else if d.Readmit? { Readmits(y, known, d); }
      else { Sends(y, known, d); }
  }

  lemma Notes(x: Cluster, resorts: Resorts, audit: Audit)
    requires Inv(x) && x.resorts <= resorts
    ensures Inv(x.(resorts := resorts, audit := audit))
  {
    var y := x.(resorts := resorts, audit := audit);
    forall b ensures NodeOk(y, b, y.At(b)) { var n := NodeFacts(x, b); }
    reveal ListsOk, Nodes;
  }

  lemma Crashes(x: Cluster, e: Event)
    requires Inv(x) && CanHappen(x, e) && (e.Restarts? || e.LosesPower?)
    ensures Inv(Then(x, e))
  {
    hide Judge, IsDelivered, Acted, Decided, Compared, Audited, ResortIn, MayHaveHad, JudgeController;
    var n := NodeFacts(x, e.b);
    var next := Then(x, e).At(e.b);
    StaysGenuine(x.terms, x.terms, n.log, next.log, n.reached, n.reached);
    StaysCommitted(x.terms, x.terms, n.log, n.r.hw, n.reached, next.log, next.r.hw, n.reached);
    assert NodeOk(x, e.b, next) by { reveal RoleOk, FollowOk, Keeps; }
    LocalStep(x, e.b, next);
  }

  lemma LosesRecords(x: Cluster, e: Event)
    requires Inv(x) && CanHappen(x, e) && e.Loses?
    ensures Inv(Then(x, e))
  {
    hide Judge, IsDelivered, Acted, Decided, Compared, Audited, ResortIn, JudgeController;
    var n := NodeFacts(x, e.b);
    var next := Then(x, e).At(e.b);
    if k :| k in x.terms && k <= n.reached && e.log <= x.terms[k].log {
      var t := TermFacts(x.terms, k);
      StaysGenuine(x.terms, x.terms, t.log, e.log, k, n.reached);
    } else {
      StaysGenuine(x.terms, x.terms, n.log, [], n.reached, n.reached);
    }
    assert IsCommitted(x.terms, e.log, e.disk.hw, n.reached) by {
      reveal IsCommitted;
      if k :| k in x.terms && k <= n.reached && e.log[..e.disk.hw] <= x.terms[k].committed {
        assert Agree(e.log, x.terms[k].committed, e.disk.hw);
      }
    }
    assert NodeOk(x, e.b, next) by { reveal RoleOk, FollowOk, Keeps; }
    LocalStep(x, e.b, next);
    Notes(x.With(e.b, next), x.resorts, Then(x, e).audit);
  }

  lemma Readmits(x: Cluster, known: Stored, d: Decision)
    requires Inv(x) && known in x.store.ever && d.Readmit? && ResortIn(x, known, d) <= x.resorts
    requires x.At(d.broker).isSuspect && known.epoch > x.At(d.broker).reached
    ensures Inv(Decided(x, known, d))
  {
    var b := d.broker;
    var n := NodeFacts(x, b);
    StoredFacts(x.store, known, x.copies);
    var next := Decided(x, known, d).At(b);
    assert Rejoined(x.store, x.terms, x.receipts, x.resorts, b, known.epoch) by { reveal ListsOk; }
    assert NodeOk(x, b, next) by { reveal RoleOk, FollowOk, Keeps; }
    LocalStep(x, b, next);
  }

  // Needs SendsOnlyStored, DismissesOnlyFormer.
  lemma Sends(x: Cluster, known: Stored, d: Decision)
    requires Inv(x) && known in x.store.ever && JudgeController(known, d) == Allowed && (d.Command? || d.Dismiss?)
    ensures Inv(Decided(x, known, d))
  {
    var y := Decided(x, known, d);
    StoredFacts(x.store, known, x.copies);
    forall b ensures NodeOk(y, b, y.At(b)) { var n := NodeFacts(x, b); }
    reveal SentOk, Nodes;
  }

  lemma LeaderWrites(x: Cluster, w: IsrWrite)
    requires Inv(x) && w in x.writes && Matches(w.version, x.store)
    ensures Inv(x.(store := Put(x.store, w.next, {}, x.copies)))
  {
    reveal WritesOk, StoreOk;
    StoreStep(x, Put(x.store, w.next, {}, x.copies), w.next, {});
  }

  // Needs ReplacesKnownVersion, BeginsAnEpoch, AddsNobody, ControllerKeepsEnough.
  lemma ControllerWrites(x: Cluster, known: Stored, d: Decision)
    requires Inv(x) && known in x.store.ever && JudgeController(known, d) == Allowed && d.Write?
    requires Matches(d.version, x.store) && d.minInSync >= x.copies && |d.next.replicas| >= x.copies
    requires ResortIn(x, known, d) <= x.resorts
    ensures Inv(Decided(x, known, d))
  {
    hide IsCompared, Newcomers;
    StoredFacts(x.store, known, x.copies);
    NowIsLast(x);
    var leaving := if AcceptsLoss(known, d) then known.electable else d.suspects;
    StoreStep(x, Decided(x, known, d).store, d.next, leaving);
  }

  // The next state is a leader's write, or begins an epoch. Then it adds only a log that has matched a witness's, or
  // the last resort.
  ghost predicate Succeeds(x: Cluster, s: Store, k: Stored) {
    var now := x.store.now;
    && s.now == k.(version := now.version + 1) && s.ever == x.store.ever + {s.now}
    && s.last == x.store.last[k.epoch := s.now] && k.electable <= k.replicas && |k.replicas| >= x.copies
    && (|| (k == now.(electable := k.electable, restarted := k.restarted) && IsrWrite(now.version, k) in x.writes)
        || (&& k.epoch == now.epoch + 1 && (k.leader < 0 || k.leader in k.electable)
            && forall b | b in k.electable ::
                 || b in now.electable || (b, k.epoch) in x.resorts
                 || HasMatched(x.store, x.terms, x.receipts, b, now.epoch)))
  }

  lemma StoreStep(x: Cluster, s: Store, k: Stored, suspects: set<int>)
    requires Inv(x) && s == Put(x.store, k, suspects, x.copies) && Succeeds(x, s, k)
    requires x.store.now.electable - suspects <= k.electable || |k.electable| >= x.copies
    ensures Inv(x.(store := s))
  {
    hide NodeOk, Succeeds, Put;
    var y := x.(store := s);
    StaysCounted(x.store, s, k, suspects, x.terms, x.copies);
    StaysOneLine(x, s, k);
    StoredListsAreOk(x, s, k);
    forall b ensures NodeOk(y, b, y.At(b)) {
      var n := NodeFacts(x, b);
      NodeOutlastsWrite(x, s, k, b, n);
    }
    reveal Nodes;
  }

  lemma StaysCounted(was: Store, s: Store, k: Stored, suspects: set<int>, terms: Terms, copies: int)
    requires Counted(was, terms, copies) && s == Put(was, k, suspects, copies)
    requires was.now.electable - suspects <= k.electable || |k.electable| >= copies
    ensures Counted(s, terms, copies)
  {
    reveal Counted;
    var kept := if |k.electable| >= copies then k.electable else was.now.electable + was.dropped;
    SubsetIsSmaller(kept, k.electable + s.dropped);
  }

  lemma StaysOneLine(x: Cluster, s: Store, k: Stored)
    requires Shared(x) && Succeeds(x, s, k)
    ensures StoreOk(s, x.copies) && WritesOk(s, x.writes, x.copies) && SentOk(s, x.commands, x.dismissals)
  {
    NowIsLast(x);
    assert StoreOk(s, x.copies) by { reveal StoreOk; }
    reveal WritesOk, SentOk;
  }

  lemma StoredListsAreOk(x: Cluster, s: Store, k: Stored)
    requires Shared(x) && Succeeds(x, s, k)
    ensures ListsOk(s, x.terms, x.receipts, x.resorts) && JoinersOk(s, x.writes, x.terms, x.receipts)
    ensures Complete(s.last, x.terms, x.receipts, x.nodes)
  {
    NowIsLast(x);
    assert Complete(s.last, x.terms, x.receipts, x.nodes) by { reveal Complete, IsInherited; }
    assert forall b | k.epoch !in x.terms :: IsInSync(x.terms, x.receipts, b, k.epoch) by { reveal IsInSync; }
    reveal ListsOk, JoinersOk;
  }

  lemma NodeOutlastsWrite(x: Cluster, s: Store, k: Stored, b: int, n: Node)
    requires Shared(x) && Succeeds(x, s, k) && NodeOk(x, b, n)
    ensures NodeOk(x.(store := s), b, n)
  {
    NowIsLast(x);
    StoredFacts(x.store, x.store.now, x.copies);
    reveal RoleOk, LeadOk, JoinersOk;
  }
}
