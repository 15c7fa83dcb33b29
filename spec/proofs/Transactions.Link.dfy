// The logs of Transactions.Log.dfy aren't an assumption: until a last resort loses records, the partition of
// Partition.System.dfy behaves like one. `__transaction_state` is such a partition too, of which each transactional id
// has some records.
include "Partition.Theorems.dfy"
include "Transactions.Log.dfy"

module TransactionsLink {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant
  import opened PartitionComparison
  import opened PartitionEvents
  import opened PartitionTheorems
  import R = ReplicatedLog

  // Each leader of the last resort began with all that earlier leaders have committed, even after they were deposed.
  ghost predicate ResortsLoseNothing(x: Cluster) {
    forall e, later {:trigger x.terms[e], x.terms[later].isResort} |
      e in x.terms && later in x.terms && e < later && x.terms[later].isResort ::
      x.terms[e].committed <= x.terms[later].base
  }

  ghost predicate IsHeld(x: Cluster, log: Log) { log == [] || exists e | e in x.terms :: log <= x.terms[e].log }

  // The log has all beginnings of the leaders' logs, and the most that any leader has committed.
  ghost predicate IsViewOf(l: R.Log<Record>, x: Cluster) {
    && (forall log {:trigger log in l.held} {:trigger IsHeld(x, log)} :: log in l.held <==> IsHeld(x, log))
    && IsLongestCommit(l.committed, x.terms)
  }

  ghost predicate IsLongestCommit(log: Log, terms: Terms) {
    && (forall e | e in terms :: terms[e].committed <= log)
    && (log == [] || exists e | e in terms :: terms[e].committed == log)
  }

  // The log gets to `next` by the two steps of Transactions.Log.dfy.
  ghost predicate Becomes<T(!new)>(l: R.Log<T>, next: R.Log<T>, steps: nat)
    decreases steps
  {
    if steps == 0 then next == l
    else exists before {:trigger IsStep(before, next)} :: Becomes(l, before, steps - 1) && IsStep(before, next)
  }

  ghost predicate IsStep<T(!new)>(l: R.Log<T>, next: R.Log<T>) {
    || next == l
    || (exists own, entry {:trigger R.Appended(l, own, entry)} ::
          R.MayLead(l, own) && next == R.Appended(l, own, entry))
    || (exists entry {:trigger R.Committed(l, entry)} :: R.MayCommit(l, entry) && next == R.Committed(l, entry))
  }

  lemma APartitionBeginsAsAReplicatedLog(x: Cluster)
    requires IsFirst(x)
    ensures IsViewOf(R.NewLog(), x)
  {}

  // A leader appends to its own log, which is one of `l.held`. No other event adds to those.
  lemma APartitionIsAReplicatedLog(x: Cluster, e: Event, l: R.Log<Record>) returns (next: R.Log<Record>, steps: nat)
    requires IsReachable(x) && CanHappen(x, e) && ResortsLoseNothing(Then(x, e)) && IsViewOf(l, x)
    ensures IsViewOf(next, Then(x, e)) && Becomes(l, next, steps)
    ensures next.held != l.held ==> e.Acts? && e.a.Append? && R.MayLead(l, x.At(e.b).log)
  {
    hide CanHappen, Then, IsViewOf;
    if e.Acts? && e.a.Append? { next, steps := AnAppend(x, e, l); }
    else if e.Acts? && e.a.Commit? { next, steps := ACommit(x, e, l); }
    else { AnotherEvent(x, e, l); next, steps := l, 0; }
  }

  // What a leader acknowledges, or shows to a consumer or a loading coordinator, is committed in that log.
  lemma WhatIsShownIsCommitted(x: Cluster, l: R.Log<Record>, b: int, offset: int)
    requires IsReachable(x) && IsViewOf(l, x) && offset > 0 && Judge(x.At(b).r, Show(offset)) == Allowed
    ensures offset <= |x.At(b).log| && x.At(b).log[..offset] <= l.committed
  {
    var e := WhatClientsSeeIsCommitted(x, b, offset);
  }

  lemma AnAppend(x: Cluster, e: Event, l: R.Log<Record>) returns (next: R.Log<Record>, steps: nat)
    requires IsReachable(x) && CanHappen(x, e) && IsViewOf(l, x) && e.Acts? && e.a.Append?
    ensures IsViewOf(next, Then(x, e)) && Becomes(l, next, steps) && R.MayLead(l, x.At(e.b).log)
  {
    hide After, IsDelivered, Inv, Shared, NodeOk, IsViewOf, Becomes;
    var epoch, y := x.At(e.b).r.epoch, Then(x, e);
    ALeaderOwnsItsTerm(x, e.b);
    next, steps := ATermGrows(x, y, epoch, y.terms[epoch].log, l);
  }

  lemma ATermGrows(x: Cluster, y: Cluster, epoch: int, log: Log, l: R.Log<Record>)
    returns (next: R.Log<Record>, steps: nat)
    requires IsViewOf(l, x) && epoch in x.terms && x.terms[epoch].log <= log
    requires y.terms == x.terms[epoch := x.terms[epoch].(log := log)]
    ensures IsViewOf(next, y) && Becomes(l, next, steps) && R.MayLead(l, x.terms[epoch].log)
  {
    hide Becomes, IsHeld, IsLongestCommit;
    var own := x.terms[epoch].log;
    assert IsHeld(x, own) by { reveal IsHeld; }
    next := AppendsAll(l, own, log);
    steps := |log| - |own|;
    forall other ensures other in next.held <==> IsHeld(y, other) { WhatAnAppendAdds(x, y, epoch, log, other); }
    CommitsStay(l.committed, x.terms, epoch, log);
  }

  lemma CommitsStay(committed: Log, terms: Terms, epoch: int, log: Log)
    requires IsLongestCommit(committed, terms) && epoch in terms
    ensures IsLongestCommit(committed, terms[epoch := terms[epoch].(log := log)])
  {
    if k :| k in terms && terms[k].committed == committed {
      assert terms[epoch := terms[epoch].(log := log)][k].committed == committed;
    }
  }

  lemma WhatAnAppendAdds(x: Cluster, y: Cluster, epoch: int, log: Log, other: Log)
    requires epoch in x.terms && x.terms[epoch].log <= log && y.terms == x.terms[epoch := x.terms[epoch].(log := log)]
    ensures IsHeld(y, other) <==> IsHeld(x, other) || (|x.terms[epoch].log| < |other| && other <= log)
  {
    if k :| k in x.terms && other <= x.terms[k].log {
      assert other <= y.terms[k].log;
    } else if other <= log {
      assert other <= y.terms[epoch].log && (|other| <= |x.terms[epoch].log| ==> other <= x.terms[epoch].log);
    }
  }

  lemma {:induction false} AppendsAll<T(!new)>(l: R.Log<T>, own: seq<T>, log: seq<T>) returns (next: R.Log<T>)
    requires own in l.held && own <= log
    ensures Becomes(l, next, |log| - |own|) && next.committed == l.committed && log in next.held
    ensures forall other {:trigger other in next.held} ::
              other in next.held <==> other in l.held || (|own| < |other| && other <= log)
  {
    if |own| == |log| { assert own == log; next := l; } else {
      var first := log[..|log| - 1];
      var before := AppendsAll(l, own, first);
      next := R.Appended(before, first, log[|log| - 1]);
      assert first + [log[|log| - 1]] == log && IsStep(before, next);
      forall other {:trigger other in next.held}
        ensures other in next.held <==> other in l.held || (|own| < |other| && other <= log)
      {
        assert other <= log <==> other == log || other <= first;
      }
    }
  }

  lemma ACommit(x: Cluster, e: Event, l: R.Log<Record>) returns (next: R.Log<Record>, steps: nat)
    requires IsReachable(x) && CanHappen(x, e) && ResortsLoseNothing(Then(x, e)) && IsViewOf(l, x)
    requires e.Acts? && e.a.Commit?
    ensures IsViewOf(next, Then(x, e)) && Becomes(l, next, steps) && next.held == l.held
  {
    hide After, IsDelivered, Inv, Shared, NodeOk;
    var epoch, y := x.At(e.b).r.epoch, Then(x, e);
    ALeaderOwnsItsTerm(x, e.b);
    var committed := y.terms[epoch].committed;
    assert y.terms == x.terms[epoch := x.terms[epoch].(committed := committed)];
    assert x.terms[epoch].committed <= committed <= x.terms[epoch].log;
    assert IsReachable(y) by { StaysReachable(x, e); }
    assert forall k | k in x.terms :: y.terms[k].log == x.terms[k].log;
    assert forall log :: IsHeld(x, log) <==> IsHeld(y, log);
    if l.committed != [] {
      var k :| k in x.terms && x.terms[k].committed == l.committed;
      if k != epoch { CommitsFormOneLine(y, k, epoch); }
    }
    if l.committed <= committed {
      assert forall log | log <= committed :: IsHeld(x, log);
      next, steps := l.(committed := committed), |committed| - |l.committed|;
      CommitsAll(l, committed);
    } else {
      next, steps := l, 0;
      var k :| k in x.terms && x.terms[k].committed == l.committed;
      assert y.terms[k].committed == l.committed;
    }
  }

  lemma {:induction false} CommitsAll<T(!new)>(l: R.Log<T>, log: seq<T>)
    requires l.committed <= log && forall first | first <= log :: first in l.held
    ensures Becomes(l, l.(committed := log), |log| - |l.committed|)
  {
    if |l.committed| == |log| { assert l.committed == log; } else {
      var before := l.(committed := log[..|log| - 1]);
      CommitsAll(l, before.committed);
      assert before.committed + [log[|log| - 1]] == log;
      assert IsStep(before, R.Committed(before, log[|log| - 1]));
    }
  }

  lemma CommitsFormOneLine(x: Cluster, a: int, b: int)
    requires IsReachable(x) && ResortsLoseNothing(x) && a in x.terms && b in x.terms
    ensures x.terms[a].committed <= x.terms[b].committed || x.terms[b].committed <= x.terms[a].committed
  {
    var earlier, later := Min(a, b), Max(a, b);
    if earlier < later && !(x.terms[earlier].committed <= x.terms[later].base) {
      var resort := OnlyTheLastResortLosesRecords(x, earlier, later, x.terms[earlier].committed);
    }
    InvariantHolds(x);
    var t := TermFacts(x.terms, later);
  }

  lemma AnotherEvent(x: Cluster, e: Event, l: R.Log<Record>)
    requires IsReachable(x) && CanHappen(x, e) && IsViewOf(l, x) && !(e.Acts? && (e.a.Append? || e.a.Commit?))
    ensures IsViewOf(l, Then(x, e))
  {
    hide After, IsDelivered, JudgeController, Put, Inv, Shared, NodeOk, Compared, Audited, ResortIn, MayHaveHad;
    var y := Then(x, e);
    if e.Decides? { AComparison(x, e.known, e.d); }
    if e.Acts? && e.a.Answer? { ALeaderOwnsItsTerm(x, e.b); }
    if e.Acts? && e.a.Obey? { EachLogIsHeld(x, e.b); }
    assert forall k | k in x.terms ::
      k in y.terms && y.terms[k].log == x.terms[k].log && y.terms[k].committed == x.terms[k].committed;
    assert forall k | k in y.terms && k !in x.terms :: IsHeld(x, y.terms[k].log) && y.terms[k].committed == [];
    assert forall log :: IsHeld(x, log) <==> IsHeld(y, log);
  }

  lemma AComparison(x: Cluster, known: Stored, d: Decision)
    requires IsReachable(x) && CanHappen(x, Decides(known, d))
    ensures var terms := Compared(x, known, d).terms;
      && (forall k | k in x.terms :: k in terms && terms[k] == x.terms[k])
      && forall k | k in terms && k !in x.terms :: IsHeld(x, terms[k].log) && terms[k].committed == []
  {
    hide CanHappen, Compared, Witnesses, NodeOk, IsHeld;
    InvariantHolds(x);
    var y := Compares(x, known, d);
    if w :| w in IntactWitnesses(x, known, d) && y == Vouched(x, known.epoch, x.At(w).log) {
      WritesOnLatest(x, known, d);
      EachLogIsHeld(x, w);
      reveal ReportsOk;
    }
  }

  lemma ALeaderOwnsItsTerm(x: Cluster, b: int)
    requires IsReachable(x) && x.At(b).r.role == Leading
    ensures var n := x.At(b);
            n.r.epoch in x.terms && x.terms[n.r.epoch].committed <= x.terms[n.r.epoch].log == n.log
  {
    InvariantHolds(x);
    var n, t := LeaderFacts(x, b);
  }

  lemma EachLogIsHeld(x: Cluster, b: int)
    requires IsReachable(x)
    ensures IsHeld(x, x.At(b).log)
  {
    InvariantHolds(x);
    var n := NodeFacts(x, b);
    reveal IsGenuine;
    if n.log != [] {
      assert IsGenuineAt(x.terms, n.log, |n.log| - 1, n.reached);
      assert n.log <= x.terms[n.log[|n.log| - 1].epoch].log;
    }
  }

  lemma StaysReachable(x: Cluster, e: Event)
    requires IsReachable(x) && CanHappen(x, e)
    ensures IsReachable(Then(x, e))
  {
    hide CanHappen, Then;
    reveal IsReachable;
    var steps: nat :| IsReachedIn(x, steps);
    assert IsReachedIn(Then(x, e), steps + 1);
  }

  // Reads a log's records as entries, and leaves out those that mean nothing, such as another transactional id's.
  function Decoded<T, U>(log: seq<T>, decode: T -> seq<U>): seq<U> {
    if log == [] then [] else Decoded(log[..|log| - 1], decode) + decode(log[|log| - 1])
  }

  ghost function DecodedLog<T, U>(l: R.Log<T>, decode: T -> seq<U>): R.Log<U> {
    R.Log(set log | log in l.held :: Decoded(log, decode), Decoded(l.committed, decode))
  }

  lemma SomeOfTheRecordsAreAReplicatedLogToo<T(!new), U(!new)>(l: R.Log<T>, next: R.Log<T>, decode: T -> seq<U>)
    requires IsStep(l, next) && forall record :: |decode(record)| <= 1
    ensures IsStep(DecodedLog(l, decode), DecodedLog(next, decode))
  {
    var a, b := DecodedLog(l, decode), DecodedLog(next, decode);
    if own, record {:trigger R.Appended(l, own, record)} :| R.MayLead(l, own) && next == R.Appended(l, own, record) {
      assert (own + [record])[..|own|] == own;
      var log := Decoded(own, decode);
      assert Decoded(own + [record], decode) == log + decode(record) && log in a.held;
      assert b.held == a.held + {log + decode(record)};
      if decode(record) == [] { assert log + [] == log; assert b == a; }
      else { assert decode(record) == [decode(record)[0]]; assert b == R.Appended(a, log, decode(record)[0]); }
    } else if record {:trigger R.Committed(l, record)} :| R.MayCommit(l, record) && next == R.Committed(l, record) {
      assert next.committed[..|l.committed|] == l.committed;
      assert b.committed == a.committed + decode(record) && b.committed in a.held;
      if decode(record) == [] { assert b.committed == a.committed; }
      else { assert decode(record) == [decode(record)[0]]; assert b == R.Committed(a, decode(record)[0]); }
    }
  }
}
