// Transactions.System.dfy has whole logs, of which real replicas keep only a part. Here such a log is the history of a
// cluster of Compaction.System.dfy, whose replicas compact it, delete its beginning, stay away and copy each other.
include "Compaction.Example.dfy"
include "Compaction.Theorems.dfy"
include "Transactions.Theorems.dfy"

module TransactionsCompacted {
  import opened Transactions
  import opened TransactionsSystem
  import opened TransactionsCoordinators
  import opened TransactionsPartitions
  import opened TransactionsReads
  import opened TransactionsTheorems
  import C = Compaction
  import CS = CompactionSystem
  import CT = CompactionTheorems
  import CompactionExample

  // The records may have any keys and values.
  predicate Matches(c: C.Entry, e: Entry) {
    match e
    case Plain => c.Record? && c.producer < 0
    case Batch(producer, _, _, _) => c.Record? && c.producer == producer.id
    case Marker(producer, commits, _) => c == C.Marker(producer.id, commits)
  }

  predicate IsHistoryOf(history: seq<C.Entry>, log: seq<Entry>) {
    |history| == |log| && forall i | 0 <= i < |log| :: Matches(history[i], log[i])
  }

  // Whatever a replica has removed or missed, the markers that it has give each of its batches the fate that the
  // coordinator has decided. If it is current, a batch without a marker is one that the coordinator will end.
  lemma ACompactedLogShowsTheDecision(w: World, steps: nat, p: Partition, x: CS.Cluster, b: nat, at: nat)
    requires IsReachedIn(w, steps) && CS.IsReachable(x) && IsHistoryOf(x.committed, CommittedIn(w, p))
    requires b < |x.nodes| && C.Has(x.nodes[b].log, at) && at < |x.committed| && CommittedIn(w, p)[at].Batch?
    ensures var t, own := CommittedIn(w, p)[at].producer, x.nodes[b].log;
      && (C.IsCommitted(x.committed, own, at) ==> IsDecided(w.past, t, true))
      && (C.IsAborted(x.committed, own, at) ==> IsDecided(w.past, t, false))
      && (C.IsOpen(x.committed, own, at) && CT.IsCurrent(x, b) ==> Lists(LastRecordOf(w, t).value, Part(t, p)))
  {
    hide IsReachedIn, CS.IsReachable, IsHistoryOf, C.IsCommitted, C.IsAborted, Fate, Lists, LastRecordOf;
    var log := CommittedIn(w, p);
    assert at < |log| by { reveal IsHistoryOf; }
    ABatchHasAProducerId(w, steps, p, at);
    BothModelsSeeOneFate(x.committed, log, at);
    CT.NoReplicaInventsAFate(x, b, at);
    if CT.IsCurrent(x, b) { CT.OpenTransactionsAreTheTrueOnes(x, b, at); }
    if Fate(log, at).Some? { EachMarkerIsTheDecision(w, steps, p, at); } else { NoTransactionHangs(w, steps, p, at); }
  }

  lemma ABatchHasAProducerId(w: World, steps: nat, p: Partition, at: nat)
    requires IsReachedIn(w, steps) && at < |CommittedIn(w, p)| && CommittedIn(w, p)[at].Batch?
    ensures CommittedIn(w, p)[at].producer.id >= 0
  {
    hide IsReachedIn;
    InvariantHolds(w, steps);
    assert LogOk(w, p, LogIn(w.partitions, p)) && CommittedIn(w, p)[at] in CommittedIn(w, p);
  }

  lemma BothModelsSeeOneFate(history: seq<C.Entry>, log: seq<Entry>, at: nat)
    requires IsHistoryOf(history, log) && at < |log| && log[at].Batch? && log[at].producer.id >= 0
    ensures C.IsCommitted(history, CS.Whole(history), at) <==> Fate(log, at) == Some(true)
    ensures C.IsAborted(history, CS.Whole(history), at) <==> Fate(log, at) == Some(false)
  {
    hide MarkerFrom;
    var id, whole := log[at].producer.id, CS.Whole(history);
    var end := MarkerFrom(log, id, at);
    NoMarkerBetween(log, id, at);
    assert Matches(history[at], log[at]);
    forall m | at < m < |log| ensures C.IsLaterMarker(history, at, m) <==> IsMarkerOf(log[m], id) {
      assert Matches(history[m], log[m]);
    }
    forall m | at < m < |log| ensures C.Ends(history, whole, at, m) <==> m == end {
      if end < m { assert C.IsLaterMarker(history, at, end) && C.Has(whole, end); }
    }
    if end < |log| { assert C.Ends(history, whole, at, end) && Matches(history[end], log[end]); }
  }

  // The values that a history has for a key below an offset, oldest first.
  function ValuesOf(history: seq<C.Entry>, key: int, below: nat): seq<int>
    requires below <= |history|
  {
    if below == 0 then [] else
    var e := history[below - 1];
    ValuesOf(history, key, below - 1) + if e.Record? && e.key == key then [e.value] else []
  }

  // `__transaction_state` has no transactions of its own, and a transactional id is a key. A tombstone expires it.
  ghost predicate HasRecordsOf(history: seq<C.Entry>, id: int, records: seq<Record>, encode: Value -> int) {
    && (forall e | e in history :: e.Record? && e.producer < 0)
    && encode(NoValue) == -1 && (forall v :: encode(v) >= -1)
    && var values := ValuesOf(history, id, |history|);
    |values| == |records| && forall i | 0 <= i < |records| :: values[i] == encode(records[i].value)
  }

  // A coordinator that reads a compacted log finds what `IsDelivered` assumes of `Loaded`: the id's last record.
  lemma ACoordinatorLoadsTheLastRecord(records: seq<Record>, id: int, encode: Value -> int, x: CS.Cluster, b: nat)
    requires CS.IsReachable(x) && CT.IsCurrent(x, b) && x.nodes[b].log.start == 0
    requires HasRecordsOf(x.committed, id, records, encode)
    ensures CS.ValueOf(x.committed, x.nodes[b].log, id) == encode(Last(records).value)
  {
    hide CS.IsReachable, CS.LastOf, ValuesOf;
    CT.EachKeyHasItsLastValue(x, b, id);
    TheLastValueIsLast(x.committed, id, |x.committed|);
  }

  lemma {:induction false} TheLastValueIsLast(history: seq<C.Entry>, key: int, below: nat)
    requires below <= |history| && forall e | e in history :: e.Record? && e.producer < 0
    ensures var values, last := ValuesOf(history, key, below), CS.LastOf(history, CS.Whole(history), key, below);
      if values == [] then last < 0 else last >= 0 && history[last].value == values[|values| - 1]
  {
    if below > 0 {
      assert history[below - 1] in history;
      TheLastValueIsLast(history, key, below - 1);
    }
  }

  // The theorems aren't empty: a cluster can have any history, and a current replica that starts at 0.
  lemma {:induction false} AnyLogIsAHistory(history: seq<C.Entry>) returns (x: CS.Cluster, steps: nat)
    ensures CS.IsReachedIn(x, steps) && x.committed == history && |x.nodes| == 1
    ensures x.nodes[0].log == CS.Whole(history) && x.nodes[0].source.leader == 0
  {
    hide CS.IsReachedIn, C.JudgeCompaction;
    if history == [] {
      assert CS.IsReachedIn(CS.First(1), 0) by { reveal CS.IsReachedIn; }
      x := CompactionExample.Goes(CS.First(1), 0, CS.Acts(0, CS.Obey(C.Source(0, 0))));
      steps := 1;
    } else {
      x, steps := AnyLogIsAHistory(history[..|history| - 1]);
      x := CompactionExample.Goes(x, steps, CS.Acts(0, CS.Action.Append));
      x := CompactionExample.Goes(x, steps + 1, CS.Event.Commits(history[|history| - 1]));
      steps := steps + 2;
    }
  }
}
