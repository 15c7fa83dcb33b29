// What holds in every reachable state of Transactions.Older.System.dfy. A transaction is named by its number, and a
// batch has that of the transaction in which its producer has sent it.
include "Transactions.Older.Partitions.dfy"
include "Transactions.Reads.dfy"

module OlderTheorems {
  import opened Transactions
  import opened OlderSystem
  import opened OlderCoordinators
  import opened OlderMarkers
  import opened OlderPartitions
  import Reads = TransactionsReads
  import Logs = TransactionsPartitions

  // All or nothing: whichever leader serves a read, in whichever partition, the consumer keeps a batch if its
  // transaction is decided to commit, and drops it if it is decided to abort. It gets no batch of an undecided one.
  lemma ConsumersSeeTheDecision(w: World, steps: nat, p: Partition, log: seq<Entry>, hw: nat, r: Fetched, at: nat)
    requires IsReachedIn(w, steps) && hw <= |log| && log[..hw] <= Entries(CommittedIn(w, p))
    requires JudgeRead(log, hw, r) == Allowed && r.from <= at < r.upTo
    ensures at < hw && log[at] == CommittedIn(w, p)[at].entry
    ensures log[at].Batch? && log[at].producer.id == w.id ==>
              IsDecided(w.records, CommittedIn(w, p)[at].number, !Reads.Drops(log, r, at))
  {
    hide IsReachedIn, JudgeRead, Reads.Drops, IsDecided;
    Reads.TheCommittedMarkerDecides(log, hw, r, at);
    assert log[at] == log[..hw][at];
    if log[at].Batch? && log[at].producer.id == w.id {
      Logs.NextMarkerStays(log[..hw], Entries(CommittedIn(w, p)), w.id, at);
      EachMarkerIsTheDecision(w, steps, p, at);
    }
  }

  lemma EachMarkerIsTheDecision(w: World, steps: nat, p: Partition, at: nat)
    requires IsReachedIn(w, steps) && Fate(Entries(CommittedIn(w, p)), at).Some?
    requires IsOf(CommittedIn(w, p)[at].entry, w.id)
    ensures IsDecided(w.records, CommittedIn(w, p)[at].number, Fate(Entries(CommittedIn(w, p)), at).value)
  {
    hide IsReachedIn, CoordinatorsOk, SealsOk, TriesOk, SentOk, LeadersOk, BatchesOk, IsOrderly, TermsRise, MarkerFrom;
    InvariantHolds(w, steps);
    var log := CommittedIn(w, p);
    assert LogOk(w, p, LogIn(w, p));
    WhatFollowsABatch(log, w.id, at);
    var marker := log[MarkerFrom(Entries(log), w.id, at)];
    assert marker in log && IsGenuine(w, p, marker);
    var decision := RecordOf(w, p, marker);
  }

  // So all partitions agree, and for good: no event removes a committed record.
  lemma ATransactionHasOneDecision(w: World, steps: nat, number: nat)
    requires IsReachedIn(w, steps)
    ensures !(IsDecided(w.records, number, true) && IsDecided(w.records, number, false))
  {
    hide IsReachedIn, CoordinatorsOk, MarkersOk, LogsOk, LeadersOk, BatchesOk, IsFounded;
    InvariantHolds(w, steps);
    RecordsAreOk(w);
  }

  // The response to an EndTxn tells the decision, and the producer's next transaction gets a higher number.
  lemma AcknowledgedIsDecided(w: World, steps: nat, reply: Reply, call: Call)
    requires IsReachedIn(w, steps) && reply in w.replies && 0 <= reply.token < |w.calls| && call == w.calls[reply.token]
    requires call.request.End? && call.request.producer.id == w.id && call.isBegun
    ensures IsDecided(w.records, call.number, call.request.commits) && call.number < Undecided(Present(w))
  {
    hide IsReachedIn, MarkersOk, LogsOk, LeadersOk, BatchesOk;
    InvariantHolds(w, steps);
    reveal IsTrue;
  }

  // A transaction commits only on an EndTxn that was sent for it, and not for another one of its epoch.
  lemma OnlyItsOwnRequestCommits(w: World, steps: nat, r: Record)
    requires IsReachedIn(w, steps) && r in w.records && Names(r.value, w.id) && r.value.phase == Prepared(true)
    ensures IsAskedFor(w.calls, r.number, true)
  {
    hide IsReachedIn, CoordinatorsOk, MarkersOk, LogsOk, LeadersOk, BatchesOk, Precedes;
    InvariantHolds(w, steps);
    RecordsAreOk(w);
  }

  // A batch without a marker is of the transaction in the last record, which lists its partition. So each later
  // coordinator knows of it.
  lemma NoTransactionHangs(w: World, steps: nat, p: Partition, at: nat)
    requires IsReachedIn(w, steps) && at < |CommittedIn(w, p)| && Fate(Entries(CommittedIn(w, p)), at).None?
    requires CommittedIn(w, p)[at].entry.Batch? && IsOf(CommittedIn(w, p)[at].entry, w.id)
    ensures Last(w.records).number == CommittedIn(w, p)[at].number && Lists(w.id, Last(w.records), p)
  {
    hide IsReachedIn, CoordinatorsOk, SealsOk, TriesOk, SentOk, LeadersOk, BatchesOk, IsOrderly, TermsRise, MarkerFrom;
    hide RecordsOk, LastItem;
    InvariantHolds(w, steps);
    var log := CommittedIn(w, p);
    assert LogOk(w, p, LogIn(w, p));
    WhatFollowsABatch(log, w.id, at);
    AnOpenTransactionHasNoMarker(log, w.id);
    RecordsAreOk(w);
    var own := RecordOf(w, p, log[at]);
    if own.number < Last(w.records).number { var seal := EarlierOnesAreSealed(w, own, Last(w.records), p); }
  }

  function Entries(log: seq<Item>): (entries: seq<Entry>)
    ensures |entries| == |log| && forall i | 0 <= i < |log| :: entries[i] == log[i].entry
  {
    if log == [] then [] else Entries(log[..|log| - 1]) + [log[|log| - 1].entry]
  }

  lemma {:induction false} WhatFollowsABatch(log: seq<Item>, id: int, at: nat)
    requires IsOrderly(log, id) && at < |log| && log[at].entry.Batch? && IsOf(log[at].entry, id)
    ensures var end := MarkerFrom(Entries(log), id, at);
            if end < |log| then IsMarkerOf(log[end].entry, id) && log[end].number == log[at].number
            else WriterIn(log, id).Open? && LastItem(log, id).value.number == log[at].number
    decreases |log|
  {
    hide IsAfterMarkers;
    var first := log[..|log| - 1];
    if at < |first| { WhatFollowsABatch(first, id, at); }
    Logs.NextMarkerStays(Entries(first), Entries(log), id, at);
  }
}
