// What holds in every reachable state of Partition.System.dfy, with any number of brokers, epochs, records and crashes.
// `x.terms[e].committed` are the records that the leader of epoch `e` has committed, even after it was deposed.
include "Partition.Events.dfy"

module PartitionTheorems {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant
  import opened PartitionEvents

  // Each replica in the stored ISR or ELR has every committed record, unless it has lost records and is still barred.
  lemma ElectableReplicasHaveAllCommitted(x: Cluster, b: int, e: int)
    requires IsReachable(x) && b in x.store.now.electable && !x.At(b).isSuspect && e in x.terms
    ensures x.terms[e].committed <= x.At(b).log
  {
    InvariantHolds(x);
    NowIsLast(x);
    var n := NodeFacts(x, b);
    LaterLeadersHaveCommitted(x, e);
    assert e >= 0 by { reveal StoreOk; }
    assert IsElectable(x.store, b, e) ==> IsInSync(x.terms, x.receipts, b, e) by { reveal ListsOk; }
    reveal IsInSync;
    if x.terms[e].committed != [] { ElectableHas(x, b, x.store.now.epoch, e, x.terms[e].committed); }
  }

  // So has each leader, of what was committed up to its epoch. The end that it reports is never below those records.
  // Needs EndIsKnown.
  lemma LeadersHaveAllCommitted(x: Cluster, b: int, e: int, end: int)
    requires IsReachable(x) && x.At(b).r.role == Leading && e in x.terms && e <= x.At(b).r.epoch
    ensures x.terms[e].committed <= x.At(b).log
    ensures Judge(x.At(b).r, ReportEnd(end)) == Allowed ==> |x.terms[e].committed| <= end
  {
    InvariantHolds(x);
    var n, t := LeaderFacts(x, b);
    LaterLeadersHaveCommitted(x, e);
  }

  // Needs ShowsOnlyCommitted.
  lemma WhatClientsSeeIsCommitted(x: Cluster, b: int, offset: int) returns (e: int)
    requires IsReachable(x) && offset > 0 && Judge(x.At(b).r, Show(offset)) == Allowed
    ensures e in x.terms && Agree(x.At(b).log, x.terms[e].committed, offset)
  {
    InvariantHolds(x);
    var n := NodeFacts(x, b);
    reveal IsCommitted;
    e :| e in x.terms && Agree(n.log, x.terms[e].committed, n.r.hw);
    assert Agree(n.log, x.terms[e].committed, n.r.hw);
  }

  lemma CommittedStaysCommitted(x: Cluster, event: Event, e: int)
    requires IsReachable(x) && CanHappen(x, event) && e in x.terms
    ensures e in Then(x, event).terms && x.terms[e].committed <= Then(x, event).terms[e].committed
  {
    hide After, IsDelivered, JudgeController, Put, NodeOk;
    InvariantHolds(x);
    if event.Acts? && event.a.Commit? { var n, t := LeaderFacts(x, event.b); }
  }

  lemma LogsAgreeBelowTheHighWatermarks(x: Cluster, a: int, b: int)
    requires IsReachable(x)
    ensures Agree(x.At(a).log, x.At(b).log, Min(x.At(a).r.hw, x.At(b).r.hw))
  {
    var count := Min(x.At(a).r.hw, x.At(b).r.hw);
    if count > 0 {
      InvariantHolds(x);
      var first := WhatClientsSeeIsCommitted(x, a, count);
      var second := WhatClientsSeeIsCommitted(x, b, count);
      LaterLeadersHaveCommitted(x, Min(first, second));
      var t := TermFacts(x.terms, Max(first, second));
    }
  }

  // The replicas whose loss of records isn't made good: by their return, or by others that fill ISR and ELR again.
  function Losses(x: Cluster): set<int> {
    x.store.dropped + set b | b in x.store.now.electable && x.At(b).isSuspect
  }

  // While they are fewer than min.insync.replicas, an intact replica is electable, so the last resort isn't needed.
  lemma AnIntactReplicaIsElectable(x: Cluster, e: int) returns (b: int)
    requires IsReachable(x) && e in x.terms && x.terms[e].committed != [] && |Losses(x)| < x.copies
    ensures b in x.store.now.electable && !x.At(b).isSuspect
  {
    InvariantHolds(x);
    reveal Counted;
    var all := x.store.now.electable + x.store.dropped;
    if all <= Losses(x) { SubsetIsSmaller(all, Losses(x)); }
    b :| b in all && b !in Losses(x);
  }

  // The theorems aren't empty: two replicas commit a record.
  lemma ARunCommits() returns (x: Cluster)
    ensures IsReachable(x) && x.copies == 2 && x.TermOf(0).committed == [Record(0, 7)]
  {
    var s, response := Stored(0, 0, 1, {1, 2}, {1, 2}), Response(0, 0, true, 1, 0, 0);
    x := First(s, 2);
    assert IsReachable(x) by { reveal IsReachable; assert IsReachedIn(x, 0); }
    x := Goes(x, Decides(s, Command(s)));
    x := Goes(x, Acts(1, Obey(s), 0, 0));
    x := Goes(x, Acts(2, Obey(s), 0, 0));
    x := Goes(x, Acts(2, StartFetching(EpochEnd(-1, -1, -1, -1)), 0, 0));
    x := Goes(x, Acts(1, Append(0, 0, 1), 0, 7));
    x := Goes(x, Acts(1, Respond(response), 2, 0));
    x := Goes(x, Acts(2, Copy(response, Epoch(0, 0, NoEpoch), 0), 0, 0));
    x := Goes(x, Acts(2, Fetch(0, 1), 0, 0));
    x := Goes(x, Acts(1, Note(2, 0, Span(0, 1), true), 0, 0));
    x := Goes(x, Acts(1, Commit(1, 2), 0, 0));
  }

  lemma Goes(x: Cluster, e: Event) returns (y: Cluster)
    requires IsReachable(x) && CanHappen(x, e)
    ensures y == Then(x, e) && IsReachable(y)
  {
    hide CanHappen, Then, IsFirst;
    reveal IsReachable;
    y := Then(x, e);
    var steps: nat :| IsReachedIn(x, steps);
    assert IsReachedIn(y, steps + 1);
  }
}
