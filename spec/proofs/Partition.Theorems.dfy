// What holds in every reachable state of Partition.System.dfy, with any number of brokers, epochs, records and crashes.
// `x.terms[e].committed` are the records that the leader of epoch `e` has committed, even after it was deposed.
// "The last resort" includes unclean elections, and that of an old disk which no intact witness has outvoted. A power
// failure needs none, even if it hits all replicas. Partition.OldDisk.dfy shows that one harmed disk needs none either.
include "Partition.Events.dfy"

module PartitionTheorems {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant
  import opened PartitionFrames
  import opened PartitionComparison
  import opened PartitionEvents

  // A leader that lacks committed records has come by the last resort, or follows one that lacked them. So such an
  // election loses only what the elected replica lacks, and nothing that is committed in its epoch or later.
  lemma OnlyTheLastResortLosesRecords(x: Cluster, e: int, later: int, p: Log) returns (resort: int)
    requires IsReachable(x) && e in x.terms && p <= x.terms[e].committed
    requires later in x.terms && e < later && !(p <= x.terms[later].base)
    ensures resort in x.terms && e < resort <= later && x.terms[resort].isResort && !(p <= x.terms[resort].base)
  {
    InvariantHolds(x);
    if ResortsHave(x.terms, e, later, p) { LaterLeadersHaveCommitted(x, e, later, p); }
    resort :| resort in x.terms && e < resort <= later && x.terms[resort].isResort && !(p <= x.terms[resort].base);
  }

  // The first records `p` were committed in epoch `e`, and no last resort since has lost them.
  ghost predicate Stands(x: Cluster, e: int, p: Log) {
    e in x.terms && p <= x.terms[e].committed && ResortsHave(x.terms, e, x.store.now.epoch, p)
  }

  // Each replica in the stored ISR or ELR has every committed record, unless it has lost records and is still barred,
  // or is untried. It has them on its disk.
  lemma ElectableReplicasHaveAllCommitted(x: Cluster, b: int, e: int, p: Log)
    requires IsReachable(x) && Stands(x, e, p)
    requires b in x.store.now.electable && !x.At(b).isSuspect && !IsUntried(x, b, x.store.now.epoch)
    ensures p <= x.At(b).log && |p| <= x.At(b).r.flushed
  {
    InvariantHolds(x);
    NowIsLast(x);
    var n := NodeFacts(x, b);
    var now := x.store.now.epoch;
    LaterLeadersHaveCommitted(x, e, now, p);
    assert e >= 0 && n.reached <= now by { reveal StoreOk, RoleOk; }
    if p != [] {
      assert x.store.last[e].leader >= 0 by { reveal ListsOk; }
      if IsElectable(x.store, b, e) { ElectableHasAcked(x, b, e, p); }
      ElectableHas(x, b, now, e, now, p);
    }
  }

  // So has each leader, of what was committed up to its epoch. The end that it reports is never below those records.
  // Needs EndIsKnown.
  lemma LeadersHaveAllCommitted(x: Cluster, b: int, e: int, p: Log, end: int)
    requires IsReachable(x) && x.At(b).r.role == Leading && e in x.terms && e <= x.At(b).r.epoch
    requires p <= x.terms[e].committed && ResortsHave(x.terms, e, x.At(b).r.epoch, p)
    ensures p <= x.At(b).log
    ensures Judge(x.At(b).r, ReportEnd(end)) == Allowed ==> |p| <= end
  {
    InvariantHolds(x);
    var n, t := LeaderFacts(x, b);
    LaterLeadersHaveCommitted(x, e, n.reached, p);
  }

  // The commit is no older than the last record, so an earlier last resort doesn't touch it.
  // Needs ShowsOnlyCommitted.
  lemma WhatClientsSeeIsCommitted(x: Cluster, b: int, offset: int) returns (e: int)
    requires IsReachable(x) && offset > 0 && Judge(x.At(b).r, Show(offset)) == Allowed
    ensures e in x.terms && Agree(x.At(b).log, x.terms[e].committed, offset) && x.At(b).log[offset - 1].epoch <= e
  {
    InvariantHolds(x);
    var n := NodeFacts(x, b);
    reveal IsCommitted;
    e :| e in x.terms && Agree(n.log, x.terms[e].committed, n.r.hw);
    assert Agree(n.log, x.terms[e].committed, n.r.hw);
    var t := TermFacts(x.terms, e);
    EpochsRise(x.terms, t.log, e, offset - 1, offset - 1);
  }

  lemma CommittedStaysCommitted(x: Cluster, event: Event, e: int)
    requires IsReachable(x) && CanHappen(x, event) && e in x.terms
    ensures e in Then(x, event).terms && x.terms[e].committed <= Then(x, event).terms[e].committed
  {
    hide After, IsDelivered, JudgeController, Put, NodeOk, Compared, Audited, ResortIn;
    InvariantHolds(x);
    if event.Decides? {
      var y := Compares(x, event.known, event.d);
      reveal Grows;
    }
    if event.Acts? && event.a.Commit? { var n, t := LeaderFacts(x, event.b); }
  }

  // The records were committed, and a later leader that came by the last resort began without them.
  ghost predicate IsLost(x: Cluster, p: Log) {
    exists e | e in x.terms :: p <= x.terms[e].committed && !Stands(x, e, p)
  }

  // A replica can have lost records until it has compared its log with that of a later leader.
  lemma LogsAgreeBelowTheHighWatermarks(x: Cluster, a: int, b: int, count: int)
    requires IsReachable(x) && count <= Min(x.At(a).r.hw, x.At(b).r.hw)
    requires !IsLost(x, Take(x.At(a).log, count)) && !IsLost(x, Take(x.At(b).log, count))
    ensures Agree(x.At(a).log, x.At(b).log, count)
  {
    if count > 0 {
      InvariantHolds(x);
      var first := WhatClientsSeeIsCommitted(x, a, count);
      var second := WhatClientsSeeIsCommitted(x, b, count);
      var p := Take(x.At(if first < second then a else b).log, count);
      assert p <= x.terms[Min(first, second)].committed;
      assert Stands(x, Min(first, second), p);
      LaterLeadersHaveCommitted(x, Min(first, second), x.store.now.epoch, p);
      NowIsLast(x);
      var t := TermFacts(x.terms, Max(first, second));
      assert p <= t.log;
    }
  }

  // The replicas whose loss of records isn't made good: by their return, or by others that fill ISR and ELR again.
  ghost function Losses(x: Cluster): set<int> {
    x.store.dropped + set b | b in x.store.now.electable && (x.At(b).isSuspect || IsUntried(x, b, x.store.now.epoch))
  }

  // While they are fewer than min.insync.replicas, an intact replica is electable, so the last resort isn't needed.
  lemma AnIntactReplicaIsElectable(x: Cluster, e: int) returns (b: int)
    requires IsReachable(x) && e in x.terms && x.terms[e].committed != [] && |Losses(x)| < x.copies
    ensures b in x.store.now.electable && !x.At(b).isSuspect && !IsUntried(x, b, x.store.now.epoch)
  {
    InvariantHolds(x);
    reveal Counted;
    var all := x.store.now.electable + x.store.dropped;
    if all <= Losses(x) { SubsetIsSmaller(all, Losses(x)); }
    b :| b in all && b !in Losses(x);
  }
}
