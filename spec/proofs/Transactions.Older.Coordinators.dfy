// The coordinators' records and responses in Transactions.Older.System.dfy. The log takes the transactions in the order
// of their numbers, and each response is true of the transaction that its request is for, or of a later one.
include "Transactions.Older.System.dfy"

module OlderCoordinators {
  import opened Transactions
  import opened OlderSystem

  predicate IsUnderWay(r: Record) { r.value.phase.Ongoing? || r.value.phase.Prepared? }

  predicate Precedes(id: int, a: Record, b: Record) {
    var u, v := a.value, b.value;
    && a.number <= b.number
    && (a.number == b.number && u.phase.Prepared? ==> a == b)
    && (a.number == b.number && u.phase.Ongoing? ==>
          IsUnderWay(b) && u.partitions <= v.partitions && u.producer.id == v.producer.id)
    && (Names(u, id) && Names(v, id) ==>
          u.producer.epoch + (if u.phase.Ongoing? && MarkerOf(v).endsEarlierEpoch && v.phase.Prepared? then 1 else 0)
            <= v.producer.epoch)
  }

  ghost predicate IsOrdered(id: int, log: seq<Record>) {
    forall i, j | 0 <= i < j < |log| :: Precedes(id, log[i], log[j])
  }

  // What only grows. The last coordinator has seen `begun` transactions open, and `decided` of them decided.
  datatype Past = Past(id: nat, records: seq<Record>, calls: seq<Call>, begun: nat, decided: nat)

  function Begun(r: Record): nat { r.number + if IsUnderWay(r) then 1 else 0 }

  function PastOf(w: World): Past { Past(w.id, w.records, w.calls, Begun(Present(w)), Undecided(Present(w))) }

  ghost predicate Extends(f: Past, g: Past) {
    && f.id == g.id && f.calls <= g.calls && f.begun <= g.begun && f.decided <= g.decided
    && forall r | r in f.records :: r in g.records
  }

  predicate IsSeen(f: Past, r: Record) { Begun(r) <= f.begun && Undecided(r) <= f.decided }

  ghost predicate IsDecided(records: seq<Record>, number: int, commits: bool) {
    exists r | r in records :: r.number == number && r.value.phase == Prepared(commits)
  }

  ghost predicate IsAskedFor(calls: seq<Call>, number: nat, commits: bool) {
    exists c | c in calls :: c.number == number && c.request.End? && c.request.commits == commits
  }

  // A decision is the producer's, or an abort that raises the epoch. A completion has a committed decision.
  ghost predicate IsFounded(f: Past, r: Record) {
    var v := r.value;
    Names(v, f.id) ==>
      && (v.phase == Prepared(true) ==> IsAskedFor(f.calls, r.number, true))
      && (v.phase.Complete? ==> IsDecided(f.records, r.number - 1, v.phase.commits))
  }

  ghost predicate IsAdded(f: Past, producer: Producer, number: nat, p: Partition) {
    number < f.begun && exists r | r in f.records :: r.number >= number && Opens(r, producer, p)
  }

  opaque ghost predicate IsTrue(f: Past, reply: Reply) {
    && 0 <= reply.token < |f.calls|
    && var Call(r, number, isBegun) := f.calls[reply.token];
    && (r.Add? && r.producer.id == f.id ==> forall p | p in r.partitions :: IsAdded(f, r.producer, number, p))
    && (r.End? && r.producer.id == f.id && isBegun ==> number < f.decided && IsDecided(f.records, number, r.commits))
  }

  ghost predicate CallsOk(f: Past) {
    forall c | c in f.calls ::
      && !c.request.Timer? && (c.request.End? ==> !c.request.raisesEpoch) && c.number <= f.decided
      && (c.isBegun && c.request.producer.id == f.id ==> c.number < f.begun)
  }

  predicate Awaits(f: Past, r: Record, reply: Reply) {
    && 0 <= reply.token < |f.calls|
    && var c := f.calls[reply.token];
    && Fulfils(r.value, c.request) && c.number <= r.number
    && (c.request.End? && c.request.producer.id == f.id ==> r.value.phase.Prepared? && c.number == r.number)
  }

  predicate IsWritten(h: Host) { h.isLogged && h.committed == |h.log| }

  // What holds for each coordinator. A deposed one can still learn that its write was committed in time.
  opaque ghost predicate HostOk(f: Past, h: Host, isLast: bool) {
    var c := h.c;
    && c.isLoaded && c.known == h.known.value && h.committed <= |h.log|
    && IsSeen(f, h.known) && (IsUnderWay(h.known) ==> h.known in f.records)
    && c.awaited <= c.unmarked <= Listed(c.known, c.known.phase.Prepared?)
    && (forall r | r in c.ready :: IsTrue(f, r))
    && (c.writing.None? ==> !h.isLogged)
    && (c.writing.Some? ==>
          && h.writing == Record(c.writing.value, h.known.number) && !c.known.phase.Prepared?
          && (isLast || IsWritten(h) ==> forall r | r in c.waiting :: Awaits(f, h.writing, r))
          && (IsWritten(h) ==> h.writing in f.records && (isLast || IsSeen(f, h.writing))))
  }

  // What holds for the last one.
  opaque ghost predicate LastOk(f: Past, h: Host) {
    && f.begun == Begun(h.known) && f.decided == Undecided(h.known)
    && f.records <= h.log && h.committed == |f.records| && IsOrdered(f.id, h.log)
    && f.begun <= Begun(Last(f.records)) && f.decided <= Undecided(Last(f.records))
    && IsFounded(f, h.known) && (forall r | r in h.log :: IsFounded(f, r))
    && (if h.isLogged then h.log != [] && Last(h.log) == h.writing
        else forall r | r in h.log :: Precedes(f.id, r, h.known))
    && (h.c.writing.Some? ==>
          && IsFounded(f, h.writing) && Precedes(f.id, h.known, h.writing)
          && forall r | r in h.log :: Precedes(f.id, r, h.writing))
  }

  ghost predicate CoordinatorsOk(w: World) {
    var f := PastOf(w);
    && w.term in w.hosts && CallsOk(f) && LastOk(f, w.hosts[w.term])
    && (forall t | t in w.hosts :: t <= w.term && w.hosts[t].c.term == t && HostOk(f, w.hosts[t], t == w.term))
    && forall r | r in w.replies :: IsTrue(f, r)
  }

  ghost predicate Happens(w: World, e: Event) { CanHappen(w, e) && !IsLate(w, e) && !IsStale(w, e) }

  // All that the other files need to know of the committed records.
  ghost predicate RecordsOk(w: World) {
    && (forall a, b | a in w.records && b in w.records :: Precedes(w.id, a, b) || Precedes(w.id, b, a))
    && forall r | r in w.records :: r.number <= Present(w).number && IsFounded(PastOf(w), r)
  }

  lemma RecordsAreOk(w: World)
    requires CoordinatorsOk(w)
    ensures RecordsOk(w) && forall r | r in w.records :: Precedes(w.id, r, Last(w.records))
  {
    hide IsFounded, CallsOk;
    reveal LastOk, HostOk;
    var h := w.hosts[w.term];
    assert forall r | r in w.records :: r in h.log;
    assert IsOrdered(w.id, w.records) by { assert forall i | 0 <= i < |w.records| :: w.records[i] == h.log[i]; }
  }

  lemma TruthStays(f: Past, g: Past)
    requires Extends(f, g)
    ensures forall r | IsTrue(f, r) :: IsTrue(g, r)
    ensures forall r | IsFounded(f, r) :: IsFounded(g, r)
  {
    reveal IsTrue;
    assert forall c | c in f.calls :: c in g.calls;
    forall t, n: nat, p | IsAdded(f, t, n, p) ensures IsAdded(g, t, n, p) {}
  }

  lemma HostStays(f: Past, g: Past, h: Host, isLast: bool)
    requires HostOk(f, h, isLast) && Extends(f, g)
    ensures HostOk(g, h, isLast)
  {
    hide Fulfils, IsFounded;
    reveal HostOk;
    TruthStays(f, g);
  }

  lemma AReplyComesTrue(f: Past, r: Record, reply: Reply)
    requires CallsOk(f) && r in f.records && IsSeen(f, r) && Awaits(f, r, reply)
    ensures IsTrue(f, reply)
  {
    reveal IsTrue;
    assert f.calls[reply.token] in f.calls;
  }

  ghost predicate Sees(w: World, e: Event) {
    && e.Acts? && Happens(w, e) && CallsOk(PastOf(w)) && HostOk(PastOf(w), w.hosts[e.term], e.term == w.term)
    && (e.term == w.term ==> LastOk(PastOf(w), w.hosts[e.term]))
  }

  ghost predicate GoesOn(w: World, e: Event)
    requires e.Acts? && e.term in w.hosts
  {
    var h, g := Then(w, e).hosts[e.term], PastOf(Then(w, e));
    && Extends(PastOf(w), g) && h.c.term == w.hosts[e.term].c.term
    && HostOk(g, h, e.term == w.term) && (e.term == w.term ==> LastOk(g, h))
    && (e.a.Answer? ==> IsTrue(g, e.a.reply))
  }

  // Needs DecidesOnlyOpen.
  lemma AChangeComesLast(f: Past, log: seq<Record>, known: Record, value: Value, cause: Request)
    requires JudgeChange(known.value, value, cause) == Allowed && (cause.End? ==> !cause.raisesEpoch)
    requires forall r | r in log :: Precedes(f.id, r, known)
    requires Names(value, f.id) && !Names(known.value, f.id) ==>
               value.phase.Empty? && forall r | r in log :: !Names(r.value, f.id)
    ensures forall r | r in log + [known] :: Precedes(f.id, r, Record(value, known.number))
    ensures !known.value.phase.Prepared? && (Names(value, f.id) ==> !value.phase.Complete?)
    ensures value.phase == Prepared(true) ==> cause.End? && cause.commits
    ensures value.phase.Prepared? && cause.End? ==> known.value.phase.Ongoing?
  {}

  lemma Extending(id: int, log: seq<Record>, r: Record)
    requires IsOrdered(id, log) && forall a | a in log :: Precedes(id, a, r)
    ensures IsOrdered(id, log + [r]) && Last(log + [r]) == r && Precedes(id, r, r)
  {}

  lemma WriteGoesOn(w: World, e: Event)
    requires Sees(w, e) && e.a.Write?
    ensures GoesOn(w, e)
  {
    hide JudgeChange, Precedes, IsOrdered;
    reveal HostOk, LastOk;
    var f, h, value, cause := PastOf(w), w.hosts[e.term], e.a.value, e.a.cause;
    var record := Record(value, h.known.number);
    assert PastOf(Then(w, e)) == f;
    if h.c.writing.None? {
      assert cause.Timer? || f.calls[cause.token] in f.calls;
      AChangeComesLast(f, if e.term == w.term then h.log else [], h.known, value, cause);
    }
    if e.term == w.term { Extending(w.id, h.log, record); }
  }

  lemma StoredGoesOn(w: World, e: Event)
    requires Sees(w, e) && e.a.Stored?
    ensures GoesOn(w, e)
  {
    hide JudgeChange, IsOrdered, IsFounded, CallsOk, Awaits;
    reveal HostOk, LastOk;
    var f, g, h := PastOf(w), PastOf(Then(w, e)), w.hosts[e.term];
    TruthStays(f, g);
    assert CallsOk(g) by { reveal CallsOk; }
    forall r | r in h.c.waiting ensures IsTrue(g, r) {
      assert Awaits(g, h.writing, r) by { reveal Awaits; }
      AReplyComesTrue(g, h.writing, r);
    }
    assert e.term == w.term ==> f.records == h.log;
  }

  lemma AcceptGoesOn(w: World, e: Event)
    requires Sees(w, e) && e.a.Accept?
    ensures GoesOn(w, e)
  {
    hide JudgeChange, IsOrdered, Precedes;
    reveal HostOk, LastOk;
    var f, r := PastOf(w), e.a.request;
    assert PastOf(Then(w, e)) == f && f.calls[r.token] in f.calls;
    assert IsTrue(f, ReplyTo(r, w.hosts[e.term].c.known)) by { reveal IsTrue; }
  }

  lemma FinishGoesOn(w: World, e: Event)
    requires Sees(w, e) && e.a.Finish?
    ensures GoesOn(w, e)
  {
    hide JudgeChange, IsOrdered, CallsOk, Awaits;
    reveal HostOk, LastOk;
    var h := w.hosts[e.term];
    assert PastOf(Then(w, e)) == PastOf(w);
    if e.term == w.term { Extending(w.id, h.log, Record(e.a.value, h.known.number + 1)); }
  }

  lemma OthersGoOn(w: World, e: Event)
    requires Sees(w, e) && !(e.a.Write? || e.a.Stored? || e.a.Accept? || e.a.Finish?)
    ensures GoesOn(w, e)
  {
    hide JudgeChange, IsOrdered, CallsOk, Awaits, Precedes, IsFounded, IsStamped, AfterSending;
    reveal HostOk, LastOk;
    assert PastOf(Then(w, e)) == PastOf(w);
  }

  lemma ActKeepsOk(w: World, e: Event)
    requires CoordinatorsOk(w) && Happens(w, e) && e.Acts?
    ensures CoordinatorsOk(Then(w, e)) && Extends(PastOf(w), PastOf(Then(w, e)))
  {
    hide Judge, IsDelivered, HostAfter, IsLate, IsStamped, IsFounded, Begun, Undecided;
    var x := Then(w, e);
    match e.a {
      case Write(_, _, _) => WriteGoesOn(w, e);
      case Stored => StoredGoesOn(w, e);
      case Accept(_) => AcceptGoesOn(w, e);
      case Finish(_) => FinishGoesOn(w, e);
      case _ => OthersGoOn(w, e);
    }
    TruthStays(PastOf(w), PastOf(x));
    forall t | t in w.hosts ensures HostOk(PastOf(x), w.hosts[t], t == w.term) {
      HostStays(PastOf(w), PastOf(x), w.hosts[t], t == w.term);
    }
  }

  lemma LoadKeepsOk(w: World, e: Event)
    requires CoordinatorsOk(w) && CanHappen(w, e) && e.Loads?
    ensures CoordinatorsOk(Then(w, e)) && Extends(PastOf(w), PastOf(Then(w, e)))
  {
    hide IsFounded, Awaits;
    var f, x := PastOf(w), Then(w, e);
    RecordsAreOk(w);
    assert Extends(f, PastOf(x)) by { reveal LastOk; }
    TruthStays(f, PastOf(x));
    forall t | t in w.hosts ensures HostOk(PastOf(x), w.hosts[t], false) {
      HostStays(f, PastOf(x), w.hosts[t], t == w.term);
      reveal HostOk;
    }
    assert HostOk(PastOf(x), x.hosts[e.term], true) by { reveal HostOk; }
    assert LastOk(PastOf(x), x.hosts[e.term]) by { reveal LastOk, IsFounded; }
  }

  lemma StoreKeepsOk(w: World, e: Event)
    requires CoordinatorsOk(w) && Happens(w, e) && e.Stores?
    ensures CoordinatorsOk(Then(w, e)) && Extends(PastOf(w), PastOf(Then(w, e)))
  {
    hide IsFounded, Awaits;
    var f, x, h := PastOf(w), Then(w, e), w.hosts[w.term];
    TruthStays(f, PastOf(x));
    forall t | t in w.hosts ensures HostOk(PastOf(x), x.hosts[t], t == w.term) {
      HostStays(f, PastOf(x), w.hosts[t], t == w.term);
      reveal HostOk, LastOk;
    }
    assert LastOk(PastOf(x), x.hosts[w.term]) by {
      reveal LastOk;
      if w.records != [] { assert Precedes(w.id, h.log[h.committed - 1], h.log[h.committed]); }
    }
  }

  lemma AddedWasLogged(w: World, producer: Producer, number: nat, p: Partition)
    requires CoordinatorsOk(w) && WasAdded(w, producer, number, p) && producer.id == w.id
    ensures IsAdded(PastOf(w), producer, number, p)
  {
    hide IsAdded;
    reveal IsTrue;
  }

  lemma OthersKeepOk(w: World, e: Event)
    requires CoordinatorsOk(w) && CanHappen(w, e) && !(e.Acts? || e.Loads? || e.Stores?)
    ensures CoordinatorsOk(Then(w, e)) && Extends(PastOf(w), PastOf(Then(w, e)))
  {
    hide IsFounded, Awaits, Precedes, IsOrdered, Obeys, Arrives, IsElected, WasAdded, JudgeSending, JudgeDefence;
    var f, x := PastOf(w), Then(w, e);
    if e.Calls? && e.call.isBegun && e.call.request.producer.id == w.id {
      var p :| WasAdded(w, e.call.request.producer, e.call.number, p);
      AddedWasLogged(w, e.call.request.producer, e.call.number, p);
    }
    TruthStays(f, PastOf(x));
    forall t | t in w.hosts ensures HostOk(PastOf(x), x.hosts[t], t == w.term) {
      HostStays(f, PastOf(x), w.hosts[t], t == w.term);
      if e.Recounts? { reveal HostOk; }
    }
    assert LastOk(PastOf(x), x.hosts[w.term]) by { reveal LastOk; }
  }

  lemma EventKeepsCoordinatorsOk(w: World, e: Event)
    requires CoordinatorsOk(w) && Happens(w, e)
    ensures CoordinatorsOk(Then(w, e)) && Extends(PastOf(w), PastOf(Then(w, e)))
  {
    hide CoordinatorsOk, CanHappen, IsLate, Then, Extends;
    if e.Acts? { ActKeepsOk(w, e); } else if e.Loads? { LoadKeepsOk(w, e); }
    else if e.Stores? { StoreKeepsOk(w, e); } else { OthersKeepOk(w, e); }
  }
}
