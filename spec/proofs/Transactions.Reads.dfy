// What a read_committed consumer makes of a response, and what compaction may do to a log. These lemmas hold for any
// log.
include "Transactions.Partitions.dfy"

module TransactionsReads {
  import opened Transactions
  import opened TransactionsPartitions

  // Kafka's consumers drop a producer's batches from the start of a listed transaction to the next ABORT marker.
  ghost predicate Drops(log: seq<Entry>, r: Fetched, at: nat)
    requires at < |log| && log[at].Batch?
  {
    exists a | a in r.aborted :: a.id == log[at].producer.id && a.first <= at
      && forall i: nat | r.from <= i < at && a.first <= i :: !(IsMarkerOf(log[i], a.id) && IsAbort(log, i))
  }

  // Needs ReadsOnlyEnded, ListsAllAborted, ListsOnlyAborted.
  lemma TheCommittedMarkerDecides(log: seq<Entry>, highWatermark: nat, r: Fetched, at: nat)
    requires highWatermark <= |log| && JudgeRead(log, highWatermark, r) == Allowed && r.from <= at < r.upTo
    ensures at < highWatermark
    ensures log[at].Batch? ==> Fate(log[..highWatermark], at) == Some(!Drops(log, r, at))
  {
    hide MarkerFrom;
    var committed := Below(log, highWatermark);
    assert committed == log[..highWatermark];
    var fate := Fate(committed, at);
    assert fate.None? ==> at < |committed| && !committed[at].Batch?;
    if log[at].Batch? {
      var id := log[at].producer.id;
      NextMarkerStays(committed, log, id, at);
      NoMarkerBetween(committed, id, at);
      assert Fate(log, at) == Fate(committed, at);
      NoMarkerBetween(log, id, at);
      if Fate(log, at) == Some(false) {
        assert IsListed(log, r.aborted, at);
        var a :| a in r.aborted && a.id == id && a.first <= at
          && MarkerFrom(log, id, a.first) == MarkerFrom(log, id, at);
        NoMarkerBetween(log, id, a.first);
        assert Drops(log, r, at);
      } else if Drops(log, r, at) {
        var a :| a in r.aborted && a.id == id && a.first <= at
          && forall i: nat | r.from <= i < at && a.first <= i :: !(IsMarkerOf(log[i], a.id) && IsAbort(log, i));
        var end := MarkerFrom(log, id, a.first);
        NoMarkerBetween(log, id, a.first);
        assert IsAbort(log, end) && end >= r.from && IsMarkerOf(log[end], id);
        assert end >= at && IsMarkerOf(log[MarkerFrom(log, id, at)], id);
        assert end == MarkerFrom(log, id, at);
      }
    }
  }

  lemma {:induction false} NoMarkerBetween(log: seq<Entry>, id: int, from: nat)
    requires from <= |log|
    ensures var end := MarkerFrom(log, id, from);
            && from <= end <= |log| && (end < |log| ==> IsMarkerOf(log[end], id))
            && forall i | from <= i < end :: !IsMarkerOf(log[i], id)
    decreases |log| - from
  {
    if from < |log| { NoMarkerBetween(log, id, from + 1); }
  }

  // Needs RemovesMarkersLast.
  lemma CompactionKeepsEachFate(log: seq<Entry>, removed: nat, at: nat)
    requires removed < |log| && JudgeRemoval(log, removed) == Allowed && at < |log| && at != removed
    ensures Fate(log[removed := Plain], at) == Fate(log, at)
  {
    hide MarkerFrom;
    if log[at].Batch? {
      var id, compacted := log[at].producer.id, log[removed := Plain];
      NoMarkerBetween(log, id, at);
      NoMarkerBetween(compacted, id, at);
      var end, next := MarkerFrom(log, id, at), MarkerFrom(compacted, id, at);
      assert end != removed;
      assert end < |log| ==> IsMarkerOf(compacted[end], id);
      assert next < |log| ==> IsMarkerOf(log[next], id);
    }
  }
}
