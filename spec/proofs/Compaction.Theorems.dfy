// What holds in every reachable state of Compaction.System.dfy, with any number of replicas, keys, transactions,
// compactions, leaders and restarts. `Whole(x.committed)` is the history as it was written. A replica that has reached
// its end tells the same story, whatever it has missed and whatever has been removed anywhere. A leader is such a
// replica, and so is each in the ISR or ELR (Partition.Theorems.dfy).
include "Compaction.Invariant.dfy"

module CompactionTheorems {
  import opened Compaction
  import opened CompactionSystem
  import opened CompactionInvariant

  ghost predicate IsCurrent(x: Cluster, b: nat) { b < |x.nodes| && x.nodes[b].log.end >= |x.committed| }

  // Even a replica that is behind shows no aborted record, and drops no committed one.
  lemma NoReplicaInventsAFate(x: Cluster, b: nat, i: int)
    requires IsReachable(x) && b < |x.nodes| && Has(x.nodes[b].log, i)
    ensures IsCommitted(x.committed, x.nodes[b].log, i) ==> IsCommitted(x.committed, Whole(x.committed), i)
    ensures IsAborted(x.committed, x.nodes[b].log, i) ==> IsAborted(x.committed, Whole(x.committed), i)
  {
    var log := LogIsSound(x, b);
    SeesTheTrueFate(x.committed, log, i);
  }

  // From its start on, a current replica has exactly the open records of the history.
  lemma OpenTransactionsAreTheTrueOnes(x: Cluster, b: nat, i: int)
    requires IsReachable(x) && IsCurrent(x, b) && i >= x.nodes[b].log.start
    ensures var log := x.nodes[b].log;
      Has(log, i) && IsOpen(x.committed, log, i) <==> IsOpen(x.committed, Whole(x.committed), i)
  {
    hide IsReachable, IsCommitted, IsAborted, Spares;
    var log := LogIsSound(x, b);
    if Has(log, i) { SeesTheTrueFate(x.committed, log, i); } else { reveal IsSettled; }
  }

  // A current replica has the last committed value of each key, unless that lies below its start. Then it has none.
  lemma EachKeyHasItsLastValue(x: Cluster, b: nat, key: int)
    requires IsReachable(x) && IsCurrent(x, b)
    ensures var c, log := x.committed, x.nodes[b].log;
      ValueOf(c, log, key) == if LastOf(c, Whole(c), key, |c|) < log.start then -1 else ValueOf(c, Whole(c), key)
  {
    hide IsReachable, LastOf, Ends;
    var c := x.committed;
    var log := LogIsSound(x, b);
    var last := LastIsLast(c, Whole(c), key, |c|);
    var own := LastIsLast(c, log, key, |c|);
    if own >= 0 {
      SeesTheTrueFate(c, log, own);
      assert Shows(c, Whole(c), key, own) && own <= last;
    }
    if Has(log, last) {
      SeesTheTrueFate(c, log, last);
      assert Shows(c, log, key, last) && own == last;
    } else if last >= log.start {
      LastIsNotSpent(c, key, last);
      assert own >= 0 ==> Needs(c, own, last) by { reveal Needs; }
    }
  }

  lemma LastIsNotSpent(c: seq<Entry>, key: int, last: int)
    requires Shows(c, Whole(c), key, last) && forall i | last < i < |c| :: !Shows(c, Whole(c), key, i)
    ensures !IsSpent(c, last)
  {
    reveal IsSpent;
    assert forall j | Follows(c, last, j) :: !Shows(c, Whole(c), key, j);
  }

  // Two replicas differ only in what lies below the start of one of them, as after retention.
  lemma ReplicasTellOneStory(x: Cluster, a: nat, b: nat, key: int, i: int)
    requires IsReachable(x) && IsCurrent(x, a) && IsCurrent(x, b)
    ensures var c, one, other := x.committed, x.nodes[a].log, x.nodes[b].log;
      var last := LastOf(c, Whole(c), key, |c|);
      (last < one.start <==> last < other.start) ==> ValueOf(c, one, key) == ValueOf(c, other, key)
    ensures var c, one, other := x.committed, x.nodes[a].log, x.nodes[b].log;
      Has(one, i) && Has(other, i) ==>
        IsCommitted(c, one, i) == IsCommitted(c, other, i) && IsAborted(c, one, i) == IsAborted(c, other, i)
  {
    hide IsReachable, ValueOf, IsCommitted, IsAborted, Spares;
    EachKeyHasItsLastValue(x, a, key);
    EachKeyHasItsLastValue(x, b, key);
    var one := LogIsSound(x, a);
    var other := LogIsSound(x, b);
    if Has(one, i) && Has(other, i) {
      SeesTheTrueFate(x.committed, one, i);
      SeesTheTrueFate(x.committed, other, i);
    }
  }
}
