// The partitions in Transactions.Older.System.dfy. In each log that can still be committed, a batch is followed by
// batches of its own transaction, and then by that transaction's marker.
include "Transactions.Older.Markers.dfy"

module OlderPartitions {
  import opened Transactions
  import opened ReplicatedLog
  import opened OlderSystem
  import opened OlderCoordinators
  import opened OlderMarkers

  ghost predicate IsAfterMarkers(log: seq<Item>, id: int, number: nat) {
    forall x | x in log && IsMarkerOf(x.entry, id) :: x.number < number
  }

  ghost predicate Fits(log: seq<Item>, id: int, x: Item) {
    && (WriterIn(log, id).Open? ==> LastItem(log, id).value.number == x.number)
    && (x.entry.Batch? ==> IsAfterMarkers(log, id, x.number))
  }

  ghost predicate IsOrderly(log: seq<Item>, id: int) {
    log == [] ||
    var first, x := log[..|log| - 1], log[|log| - 1];
    IsOrderly(first, id) && (IsOf(x.entry, id) ==> Fits(first, id, x))
  }

  ghost predicate IsGenuine(w: World, p: Partition, x: Item) {
    IsOf(x.entry, w.id) ==>
      if x.entry.Batch? then exists r | r in w.records :: r.number == x.number && Opens(r, x.entry.producer, p)
      else Post(p, x) in w.markers && Post(p, x) in w.taken
  }

  ghost predicate TermsRise(log: seq<Item>, id: int) {
    var last := LastMarker(log, id);
    forall x | x in log && IsMarkerOf(x.entry, id) :: last.Some? && x.stamp.term <= last.value.stamp.term
  }

  ghost predicate LogOk(w: World, p: Partition, l: Log<Item>) {
    && l.committed in l.held
    && (forall log, x | log in l.held && x in log :: IsGenuine(w, p, x))
    && forall log {:trigger log in l.held} | log in l.held ::
         TermsRise(log, w.id) && (l.committed <= log ==> IsOrderly(log, w.id))
  }

  // The leader refuses each try that this marker outranks.
  predicate Remembers(d: Defence, x: Item) {
    && x.stamp.term <= d.term
    && (x.stamp.fence.Some? ==>
          && LeaderEpochOf(x) <= d.leaderEpoch
          && (LeaderEpochOf(x) == d.leaderEpoch && x.stamp.term == d.term ==> x.stamp.fence.value.retries <= d.retries))
  }

  ghost predicate LeaderOk(id: nat, calls: seq<Call>, l: Leader) {
    && (forall x | x in l.log && IsMarkerOf(x.entry, id) :: Remembers(l.defence, x))
    && forall epoch | epoch in l.defence.asked ::
         && epoch in l.questions && l.questions[epoch] < |calls|
         && var call := calls[l.questions[epoch]];
         && call.request == Add(l.questions[epoch], Producer(id, epoch), {l.partition})
         && IsAfterMarkers(l.log, id, call.number)
  }

  ghost predicate LogsOk(w: World) { forall p {:trigger LogIn(w, p)} :: LogOk(w, p, LogIn(w, p)) }

  ghost predicate LeadersOk(w: World) {
    forall leader | leader in w.leaders ::
      var l := w.leaders[leader]; l.log in LogIn(w, l.partition).held && LeaderOk(w.id, w.calls, l)
  }

  ghost predicate BatchesOk(w: World) {
    forall b | b in w.batches && IsOf(b.item.entry, w.id) ::
      IsAdded(PastOf(w), b.item.entry.producer, b.item.number, b.to)
  }

  ghost predicate Inv(w: World) {
    CoordinatorsOk(w) && MarkersOk(w) && ExcusesOk(w) && LogsOk(w) && LeadersOk(w) && BatchesOk(w)
  }

  lemma {:induction false} AnOpenTransactionHasNoMarker(log: seq<Item>, id: int)
    requires IsOrderly(log, id) && WriterIn(log, id).Open?
    ensures IsAfterMarkers(log, id, LastItem(log, id).value.number)
  {
    assert log == log[..|log| - 1] + [log[|log| - 1]];
    if !IsOf(log[|log| - 1].entry, id) { AnOpenTransactionHasNoMarker(log[..|log| - 1], id); }
  }

  // Returns the committed record that has let an item into a partition.
  lemma RecordOf(w: World, p: Partition, x: Item) returns (r: Record)
    requires SentOk(w) && IsOf(x.entry, w.id) && if x.entry.Batch? then IsGenuine(w, p, x) else Post(p, x) in w.markers
    ensures r in w.records && r.number == x.number && Lists(w.id, r, p) && r.value.producer == x.entry.producer
    ensures if x.entry.Batch? then r.value.phase.Ongoing? else Announces(r, Post(p, x)) && MarkerOk(w, Post(p, x))
  {
    if x.entry.Batch? { r :| r in w.records && r.number == x.number && Opens(r, x.entry.producer, p); }
    else { r :| r in w.records && Announces(r, Post(p, x)); }
  }

  // Once the coordinator's log has a later transaction, an earlier one has a committed marker in each partition.
  lemma EarlierOnesAreSealed(w: World, r: Record, later: Record, p: Partition) returns (x: Item)
    requires CoordinatorsOk(w) && MarkersOk(w) && r in w.records && later in w.records
    requires Lists(w.id, r, p) && r.number < later.number
    ensures x in CommittedIn(w, p) && IsMarkerOf(x.entry, w.id) && x.number == r.number
    ensures forall m | m in w.markers && m.to == p && m.item.number == r.number :: IsBehind(m.item, x)
  {
    hide SentOk, TriesOk, Precedes, IsFounded, CallsOk, IsOrdered;
    RecordsAreOk(w);
    assert r in w.hosts[w.term].log by { reveal LastOk; }
    assert HasMarked(w.hosts[w.term], r.number, p);
    x :| Seals(w, x, r.number, p);
  }

  ghost predicate IsServing(w: World, e: Event, l: Leader, x: Item) {
    && Inv(w) && Happens(w, e) && e.Serves? && l == w.leaders[e.leader]
    && x == Item(e.s.entry, e.number, e.stamp) && IsOf(x.entry, w.id)
  }

  // Needs AsksAfterMarker.
  lemma ABatchIsInTime(w: World, e: Event, l: Leader, x: Item)
    requires IsServing(w, e, l, x) && e.s.Append? && x.entry.Batch?
    ensures IsGenuine(w, l.partition, x) && (IsOrderly(l.log, w.id) ==> IsAfterMarkers(l.log, w.id, x.number))
  {
    hide MarkersOk, ExcusesOk, CallsOk, IsOrderly, TermsRise, Remembers, LastItem;
    var p, producer, writer := l.partition, x.entry.producer, WriterIn(l.log, w.id);
    assert LogOk(w, p, LogIn(w, p)) && IsAdded(PastOf(w), producer, x.number, p);
    if writer.Open? && writer.epoch == producer.epoch {
      assert IsGenuine(w, p, LastItem(l.log, w.id).value);
      if IsOrderly(l.log, w.id) { AnOpenTransactionHasNoMarker(l.log, w.id); }
    } else {
      assert IsAdded(PastOf(w), producer, w.calls[l.questions[producer.epoch]].number, p) by { reveal IsTrue; }
    }
  }

  // Needs RefusesOldTerms, RefusesOtherLeaders, RefusesEarlierTries.
  lemma AppendedFits(w: World, e: Event, l: Leader, x: Item)
    requires IsServing(w, e, l, x) && e.s.Append? && CommittedIn(w, l.partition) <= l.log
    ensures Fits(l.log, w.id, x)
  {
    hide CoordinatorsOk, SealsOk, TriesOk, SentOk, ExcusesOk, BatchesOk, IsLate, IsOrderly, TermsRise;
    hide LastItem, IsFounded;
    var p := l.partition;
    assert LogOk(w, p, LogIn(w, p)) && LeaderOk(w.id, w.calls, l);
    if x.entry.Batch? { ABatchIsInTime(w, e, l, x); }
    if WriterIn(l.log, w.id).Open? {
      var last := LastItem(l.log, w.id).value;
      var open := RecordOf(w, p, last);
      var own := RecordOf(w, p, x);
      AnOpenTransactionHasNoMarker(l.log, w.id);
      if open.number < own.number {
        var seal := EarlierOnesAreSealed(w, open, own, p);
        assert seal in l.log;
      } else if own.number < open.number {
        var seal := EarlierOnesAreSealed(w, own, open, p);
        assert seal in l.log && IsGenuine(w, p, seal) && Remembers(l.defence, seal);
        RecordsAreOk(w);
        assert Precedes(w.id, own, open);
      }
    }
  }

  // Needs AppendsEachMarker.
  lemma ExcusedIsOutdated(w: World, e: Event, l: Leader, x: Item)
    requires IsServing(w, e, l, x) && !e.s.Append?
    ensures exists r | r in w.records :: r.number > x.number
  {
    hide CoordinatorsOk, SealsOk, TriesOk, SentOk, ExcusesOk, BatchesOk, IsLate, IsOrderly, TermsRise;
    hide LastItem, IsFounded;
    assert LogOk(w, l.partition, LogIn(w, l.partition));
    RecordsAreOk(w);
    var own := RecordOf(w, l.partition, x);
    var later := RecordOf(w, l.partition, LastItem(l.log, w.id).value);
    assert later.number > own.number;
  }

  lemma Appending(log: seq<Item>, id: int, x: Item)
    ensures LastMarker(log + [x], id) == if IsMarkerOf(x.entry, id) then Some(x) else LastMarker(log, id)
    ensures IsOrderly(log + [x], id) <==> IsOrderly(log, id) && (IsOf(x.entry, id) ==> Fits(log, id, x))
  {
    assert (log + [x])[..|log + [x]| - 1] == log;
  }

  lemma GenuineStays(w: World, e: Event)
    requires CoordinatorsOk(w) && Happens(w, e)
    ensures Then(w, e).id == w.id && forall p, x | IsGenuine(w, p, x) :: IsGenuine(Then(w, e), p, x)
  {
    hide CoordinatorsOk, Happens, HostAfter, Loading, Opens;
  }

  lemma AppendKeepsLogsOk(w: World, e: Event)
    requires Inv(w) && Happens(w, e) && e.Serves? && e.s.Append?
    ensures LogsOk(Then(w, e))
  {
    hide CoordinatorsOk, MarkersOk, ExcusesOk, BatchesOk, IsLate, IsOrderly, Fits, LastMarker, JudgeLeader, IsGenuine;
    hide WriterIn, IsAfterMarkers;
    var l, x, next := w.leaders[e.leader], Item(e.s.entry, e.number, e.stamp), Then(w, e);
    GenuineStays(w, e);
    forall p ensures LogOk(next, p, LogIn(next, p)) {
      assert LogOk(w, p, LogIn(w, p));
      if p == l.partition {
        var committed := CommittedIn(w, p);
        if IsOf(x.entry, w.id) && x.entry.Batch? { ABatchIsInTime(w, e, l, x); }
        else { assert IsGenuine(next, p, x) by { reveal IsGenuine; } }
        Appending(l.log, w.id, x);
        assert LeaderOk(w.id, w.calls, l) && TermsRise(l.log + [x], w.id);
        if committed <= l.log + [x] && committed != l.log + [x] {
          assert committed <= l.log;
          if IsOf(x.entry, w.id) { AppendedFits(w, e, l, x); }
        }
      }
    }
  }

  lemma OthersKeepLogsOk(w: World, e: Event)
    requires CoordinatorsOk(w) && LogsOk(w) && Happens(w, e) && !(e.Serves? && e.s.Append?)
    ensures LogsOk(Then(w, e))
  {
    hide CoordinatorsOk, IsLate, IsOrderly, TermsRise, IsGenuine, HostAfter, Loading, Judge, IsDelivered;
    hide Obeys, Arrives;
    var next := Then(w, e);
    GenuineStays(w, e);
    forall p ensures LogOk(next, p, LogIn(next, p)) { assert LogOk(w, p, LogIn(w, p)); }
  }

  // Needs TracksMarkers.
  lemma LeadersStayOk(w: World, e: Event)
    requires SentOk(w) && LogsOk(w) && LeadersOk(w) && CanHappen(w, e)
    ensures LeadersOk(Then(w, e))
  {
    hide IsOrderly, HostAfter, Loading, Judge, IsDelivered, Arrives, JudgeLeader, WriterIn, LastMarker, WasAdded;
    hide IsStamped, JudgeSending, Announces, Opens;
    var next := Then(w, e);
    forall leader | leader in next.leaders
      ensures var l := next.leaders[leader]; l.log in LogIn(next, l.partition).held && LeaderOk(w.id, next.calls, l)
    {
      var l := next.leaders[leader];
      assert LogOk(w, l.partition, LogIn(w, l.partition));
      if e.Leads? && leader == e.leader {
        assert TermsRise(l.log, w.id);
      } else if e.Verifies? && leader == e.leader {
        forall x | x in l.log && IsMarkerOf(x.entry, w.id) ensures x.number < Undecided(Present(w)) {
          assert IsGenuine(w, l.partition, x) && MarkerOk(w, Post(l.partition, x));
        }
      }
      assert LeaderOk(w.id, next.calls, l);
    }
  }

  lemma EventKeepsInv(w: World, e: Event)
    requires Inv(w) && Happens(w, e)
    ensures Inv(Then(w, e)) && Extends(PastOf(w), PastOf(Then(w, e)))
  {
    hide CoordinatorsOk, SealsOk, TriesOk, SentOk, LogsOk, LeadersOk, IsLate, HostAfter, Loading;
    hide Judge, IsDelivered, Obeys, Arrives, IsElected, WasAdded, Opens;
    EventKeepsCoordinatorsOk(w, e);
    EventKeepsMarkersOk(w, e);
    LeadersStayOk(w, e);
    if e.Serves? && e.s.Append? { AppendKeepsLogsOk(w, e); } else { OthersKeepLogsOk(w, e); }
    if e.Serves? && !e.s.Append? && IsOf(e.s.entry, w.id) {
      ExcusedIsOutdated(w, e, w.leaders[e.leader], Item(e.s.entry, e.number, e.stamp));
    } else if e.Produces? && IsOf(e.batch.item.entry, w.id) {
      AddedWasLogged(w, e.batch.item.entry.producer, e.batch.item.number, e.batch.to);
    }
  }

  lemma {:induction false} InvariantHolds(w: World, steps: nat)
    requires IsReachedIn(w, steps)
    ensures Inv(w)
    decreases steps
  {
    if steps == 0 { reveal HostOk, LastOk; } else {
      hide Inv, CanHappen, IsLate, Then;
      var before, e :| IsReachedIn(before, steps - 1) && Happens(before, e) && w == Then(before, e);
      InvariantHolds(before, steps - 1);
      EventKeepsInv(before, e);
    }
  }
}
