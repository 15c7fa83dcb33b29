// The markers in Transactions.Older.System.dfy. The heart is `Seals`: before a coordinator goes on to the next
// transaction, each partition has committed a marker that outranks every other try, whether sent or still to be sent.
include "Transactions.Older.Coordinators.dfy"

module OlderMarkers {
  import opened Transactions
  import opened OlderSystem
  import opened OlderCoordinators

  predicate Outranks(x: Item, y: Item) {
    || x.stamp.term > y.stamp.term
    || (&& x.stamp.term == y.stamp.term && x.stamp.fence.Some? && y.stamp.fence.Some?
        && x.stamp.fence.value.retries > y.stamp.fence.value.retries && LeaderEpochOf(x) >= LeaderEpochOf(y))
  }

  predicate IsBehind(y: Item, x: Item) { y.stamp.fence.None? || y == x || Outranks(x, y) }

  // The coordinator will send no further marker of that transaction to the partition.
  predicate HasMarked(h: Host, number: nat, p: Partition) {
    number < h.known.number || (number == h.known.number && h.c.known.phase.Prepared? && p !in h.c.unmarked)
  }

  ghost predicate Seals(w: World, x: Item, number: nat, p: Partition) {
    && x in CommittedIn(w, p) && IsMarkerOf(x.entry, w.id) && x.number == number && x.stamp.term <= w.term
    && (forall m | m in w.markers && m.to == p && m.item.number == number :: IsBehind(m.item, x))
    && forall t | t in w.hosts && t >= x.stamp.term :: HasMarked(w.hosts[t], number, p)
  }

  ghost predicate IsSealed(w: World, number: nat, p: Partition) { exists x :: Seals(w, x, number, p) }

  predicate Lists(id: int, r: Record, p: Partition) { IsUnderWay(r) && Names(r.value, id) && p in r.value.partitions }

  ghost predicate SealsOk(w: World)
    requires w.term in w.hosts
  {
    forall r, p | r in w.hosts[w.term].log && Lists(w.id, r, p) && HasMarked(w.hosts[w.term], r.number, p) ::
      IsSealed(w, r.number, p)
  }

  predicate Announces(r: Record, m: Post) {
    && r.value.phase.Prepared? && r.number == m.item.number
    && m.item.entry == MarkerOf(r.value) && m.to in r.value.partitions
  }

  ghost predicate MarkerOk(w: World, m: Post) {
    && (exists r | r in w.records :: Announces(r, m))
    && m.item.number < Undecided(Present(w)) && m.item.stamp.term <= w.term
    && m.item.stamp.fence.None? == m.item.entry.endsEarlierEpoch
  }

  // The last coordinator's latest try outranks its others, and its next one will outrank that.
  ghost predicate TriesOk(markers: set<Post>, h: Host) {
    var number := h.known.number;
    && (forall m | m in markers && m.item.stamp.term == h.c.term && m.item.number == number ::
          m.to in h.tries && h.tries[m.to].number == number && IsBehind(m.item, h.tries[m.to]))
    && (forall p | p in h.c.awaited :: p in h.tries && h.tries[p].number == number)
    && (forall p | p in h.tries :: h.tries[p].number <= number)
    && forall p | p in h.tries && h.tries[p].number == number ::
         var x := h.tries[p];
         && h.c.known.phase.Prepared? && x.entry == MarkerOf(h.c.known) && x.stamp.term == h.c.term
         && x.stamp.fence.None? == x.entry.endsEarlierEpoch
         && (x.stamp.fence.Some? ==>
               x.stamp.fence.value.retries < h.retries.count ||
               (x.stamp.fence.value.retries == h.retries.count
                && (p in h.c.unmarked && p !in h.c.awaited ==> p in h.retries.failed)))
  }

  ghost predicate SentOk(w: World) { forall m | m in w.markers :: MarkerOk(w, m) }

  ghost predicate MarkersOk(w: World) {
    w.term in w.hosts && SentOk(w) && TriesOk(w.markers, w.hosts[w.term]) && SealsOk(w)
  }

  // A leader excuses only markers that the last coordinator is done with.
  ghost predicate ExcusesOk(w: World) {
    forall m | m in w.excused :: exists r | r in w.records :: r.number > m.item.number
  }

  // Needs NamesItsTerm.
  lemma SentStaysOk(w: World, e: Event)
    requires CoordinatorsOk(w) && SentOk(w) && Happens(w, e)
    ensures SentOk(Then(w, e))
  {
    hide IsLate, IsDelivered, JudgeChange, Obeys, Arrives, IsElected, WasAdded, CallsOk, After, AfterSending;
    var x := Then(w, e);
    EventKeepsCoordinatorsOk(w, e);
    if e.Acts? && e.a.Mark? {
      var h := w.hosts[e.term];
      assert h.known in w.records && IsSeen(PastOf(w), h.known)
          && Announces(h.known, Post(e.a.parcel.to, x.hosts[e.term].tries[e.a.parcel.to])) by { reveal HostOk; }
    }
  }

  // The part of `HostOk` that markers depend on.
  predicate IsPlausible(h: Host) {
    && h.c.known == h.known.value && h.c.isLoaded
    && h.c.awaited <= h.c.unmarked <= Listed(h.c.known, h.c.known.phase.Prepared?)
    && (h.c.writing.Some? ==> h.writing == Record(h.c.writing.value, h.known.number) && !h.c.known.phase.Prepared?)
  }

  // Needs CountsRetries.
  lemma OwnTriesStayOk(markers: set<Post>, h: Host, a: Action, reachesLog: bool, stamp: Stamp)
    requires IsPlausible(h) && TriesOk(markers, h) && forall m | m in markers :: m.item.number <= h.known.number
    requires Judge(h.c, a) == Allowed && (a.Mark? ==> IsStamped(h, a.parcel, stamp))
    ensures var next := HostAfter(h, a, reachesLog, stamp);
            TriesOk(if a.Mark? then markers + {Post(a.parcel.to, next.tries[a.parcel.to])} else markers, next)
  {
    hide JudgeChange, JudgeAnswer;
  }

  // Needs TracksRetries.
  lemma TriesStayOk(w: World, e: Event)
    requires CoordinatorsOk(w) && SentOk(w) && TriesOk(w.markers, w.hosts[w.term]) && CanHappen(w, e)
    requires e.Acts? || e.Recounts? || e.Loads?
    ensures var x := Then(w, e); TriesOk(x.markers, x.hosts[x.term])
  {
    hide CallsOk, Announces, TriesOk, Judge, IsDelivered, IsStamped, JudgeSending, HostAfter;
    var h := w.hosts[w.term];
    if e.Acts? && e.term == w.term {
      assert IsPlausible(h) by { reveal HostOk; }
      OwnTriesStayOk(w.markers, h, e.a, e.reachesLog, e.stamp);
    } else if e.Acts? {
      assert e.a.Mark? ==> e.stamp.term == e.term by { reveal IsStamped, JudgeSending; }
      reveal TriesOk, HostAfter;
    } else {
      assert IsPlausible(h) by { reveal HostOk; }
      reveal TriesOk, JudgeSending;
    }
  }

  lemma ASealStays(w: World, e: Event, number: nat, p: Partition)
    requires CoordinatorsOk(w) && CanHappen(w, e) && IsSealed(w, number, p)
    requires e.Loads? ==> HasMarked(Loading(e.term, w.records), number, p)
    ensures IsSealed(Then(w, e), number, p)
  {
    hide IsDelivered, JudgeChange, JudgeAnswer, Obeys, Arrives, IsElected, WasAdded, CallsOk, AfterSending, Awaits;
    var x :| Seals(w, x, number, p);
    if e.Acts? { assert IsPlausible(w.hosts[e.term]) by { reveal HostOk; } }
    assert Seals(Then(w, e), x, number, p);
  }

  lemma AResponseSeals(w: World, e: Event)
    requires CoordinatorsOk(w) && MarkersOk(w) && ExcusesOk(w) && CanHappen(w, e)
    requires e.Acts? && e.term == w.term && e.a.Hear? && e.a.term == w.term && e.a.isDone
    requires Names(w.hosts[w.term].c.known, w.id)
    ensures IsSealed(Then(w, e), Present(w).number, e.a.partition)
  {
    hide SealsOk, JudgeChange, CallsOk, Precedes, IsFounded, Announces;
    RecordsAreOk(w);
    assert Seals(Then(w, e), w.hosts[w.term].tries[e.a.partition], Present(w).number, e.a.partition);
  }

  // No other event lets the last coordinator be done with a partition.
  lemma OnlyAResponseMarks(w: World, e: Event, r: Record, p: Partition)
    requires CoordinatorsOk(w) && Happens(w, e) && (e.Acts? || e.Loads?)
    requires var h := Then(w, e).hosts[Then(w, e).term]; r in h.log && Lists(w.id, r, p) && HasMarked(h, r.number, p)
    ensures r in w.hosts[w.term].log
    ensures HasMarked(w.hosts[w.term], r.number, p) ||
            (&& e.Acts? && e.term == w.term && e.a == Hear(w.term, p, true)
             && r.number == Present(w).number && Names(w.hosts[w.term].c.known, w.id))
  {
    hide IsLate, IsDelivered, JudgeAnswer, CallsOk, IsFounded, Awaits, IsStamped, AfterSending, IsOrdered;
    var h := w.hosts[w.term];
    assert HostOk(PastOf(w), h, true);
    if e.Loads? { RecordsAreOk(w); }
    reveal HostOk, LastOk;
  }

  lemma EventKeepsMarkersOk(w: World, e: Event)
    requires CoordinatorsOk(w) && MarkersOk(w) && ExcusesOk(w) && Happens(w, e)
    ensures MarkersOk(Then(w, e))
  {
    hide CanHappen, IsLate, CallsOk, MarkerOk, IsSealed, HostAfter, Loading, Lists, ExcusesOk;
    var x := Then(w, e);
    SentStaysOk(w, e);
    if e.Acts? || e.Recounts? || e.Loads? { TriesStayOk(w, e); }
    forall r, p | r in x.hosts[x.term].log && Lists(w.id, r, p) && HasMarked(x.hosts[x.term], r.number, p)
      ensures IsSealed(x, r.number, p)
    {
      if e.Acts? || e.Loads? { OnlyAResponseMarks(w, e, r, p); }
      if HasMarked(w.hosts[w.term], r.number, p) { ASealStays(w, e, r.number, p); } else { AResponseSeals(w, e); }
    }
  }
}
