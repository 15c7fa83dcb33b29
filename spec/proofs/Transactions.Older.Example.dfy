// The theorems aren't empty: in one epoch, a producer commits a transaction and aborts the next. The first try of each
// marker is given up, and is still under way at the end.
include "Transactions.Older.System.dfy"

module OlderExample {
  import opened Transactions
  import opened ReplicatedLog
  import opened OlderSystem

  const Owner := Producer(7, 0)
  const NoStamp := Stamp(0, None)

  function BatchOf(number: nat): Item { Item(Batch(Owner, number, number + 1, 0), number, NoStamp) }

  function TryFor(number: nat, commits: bool, retries: int): Item {
    Item(Marker(Owner, commits, false), number, Stamp(0, Some(Fence(0, retries))))
  }

  lemma TwoTransactionsShareAnEpoch() returns (w: World)
    ensures Runs(w) && CommittedIn(w, 0) == [BatchOf(0), TryFor(0, true, 1), BatchOf(1), TryFor(1, false, 2)]
    ensures Post(0, TryFor(0, true, 0)) in w.markers - w.taken
  {
    w := First(7);
    assert Runs(w) by { reveal Runs; assert IsReachedIn(w, 0); }
    w := Goes(w, Leads(0, Leader(0, [], Defence(0, 0, 0, {}), map[])));
    w := Asks(w, Call(Init(0, Nobody), 0, false), Value(Empty, Owner, Nobody, {}));
    w := Transacts(w, 0, true);
    w := Transacts(w, 1, false);
  }

  // The one coordinator has nothing in flight.
  ghost predicate Rests(w: World) {
    && Runs(w) && w.id == 7 && w.term == 0 && 0 in w.hosts
    && var h := w.hosts[0];
    && h.c == Coordinator(0, true, h.known.value, None, {}, h.c.ready, h.c.unmarked, {}) && !h.isLogged
    && h.log == w.records && h.committed == |w.records| && forall r | r in w.records :: r.number <= h.known.number
  }

  // Each transaction so far has needed one retry, and the one leader has committed all of its log.
  ghost predicate IsAt(w: World, number: nat, phases: set<Phase>, writer: Writer) {
    && Rests(w) && 0 in w.leaders && Present(w).number == number && Present(w).value.phase in phases
    && Present(w).value.producer == Owner && Present(w).value.former == Nobody
    && w.hosts[0].retries == Retries(number, {}) && (0 in w.hosts[0].tries ==> LeaderEpochOf(w.hosts[0].tries[0]) == 0)
    && (forall m | m in w.taken :: m.item.number < number)
    && var l := w.leaders[0];
    && l == Leader(0, CommittedIn(w, 0), Defence(0, 0, number, l.defence.asked), l.questions)
    && WriterIn(l.log, 7) == writer
  }

  lemma Transacts(before: World, number: nat, commits: bool) returns (w: World)
    requires IsAt(before, number, {Empty, Complete(true)}, if number == 0 then Unknown else Closed(0))
    ensures IsAt(w, number + 1, {Complete(commits)}, Closed(0))
    ensures CommittedIn(w, 0) == CommittedIn(before, 0) + [BatchOf(number), TryFor(number, commits, number + 1)]
    ensures before.markers + {Post(0, TryFor(number, commits, number))} <= w.markers
    ensures w.taken == before.taken + {Post(0, TryFor(number, commits, number + 1))}
  {
    hide WriterIn;
    var token := |before.calls|;
    w := Asks(before, Call(Add(token, Owner, {0}), number, false), Value(Ongoing, Owner, Nobody, {0}));
    assert Reply(token, Owner) in w.replies;
    w := Sends(w, number);
    assert Reply(token, Owner) in w.replies && WasAdded(w, Owner, number, 0);
    var end := Call(End(|w.calls|, Owner, commits, false), number, true);
    w := Asks(w, end, Value(Prepared(commits), Owner, Nobody, {0}));
    w := Marks(w, number, commits);
  }

  // The coordinator gets a request, commits a record for it, and answers.
  lemma Asks(before: World, call: Call, v: Value) returns (w: World)
    requires Rests(before) && CanHappen(before, Calls(call)) && call.number == Present(before).number
    requires Fulfils(v, call.request) && JudgeChange(Present(before).value, v, call.request) == Allowed
    requires Names(Present(before).value, 7) || (v.phase.Empty? && before.records == [])
    ensures Rests(w) && Present(w) == Record(v, call.number) && w.hosts[0].c.unmarked == Listed(v, v.phase.Prepared?)
    ensures w.hosts[0].retries == before.hosts[0].retries && w.hosts[0].tries == before.hosts[0].tries
    ensures w == before.(hosts := w.hosts, records := w.records, calls := before.calls + [call],
                         replies := before.replies + {Reply(|before.calls|, v.producer)})
  {
    hide JudgeChange, Fulfils, WasAdded;
    w := Goes(before, Calls(call));
    w := Goes(w, Acts(0, Write(v, call.request, true), true, NoStamp));
    w := Goes(w, Stores(0));
    w := Goes(w, Acts(0, Stored, true, NoStamp));
    w := Goes(w, Acts(0, Answer(Reply(|before.calls|, v.producer)), true, NoStamp));
  }

  // The leader verifies a batch, and commits it.
  lemma Sends(before: World, number: nat) returns (w: World)
    requires IsAt(before, number, {Ongoing}, if number == 0 then Unknown else Closed(0))
    requires Present(before).value.partitions == {0} && WasAdded(before, Owner, number, 0)
    ensures IsAt(w, number, {Ongoing}, Open(0, number + 1)) && Present(w) == Present(before)
    ensures CommittedIn(w, 0) == CommittedIn(before, 0) + [BatchOf(number)]
    ensures before.calls <= w.calls && before.replies <= w.replies && w.markers == before.markers
    ensures w.taken == before.taken
  {
    hide WasAdded, JudgeChange;
    w := Goes(before, Produces(Post(0, BatchOf(number))));
    w := Goes(w, Verifies(0, 0));
    w := Goes(w, Acts(0, Accept(Add(|before.calls|, Owner, {0})), false, NoStamp));
    w := Goes(w, Acts(0, Answer(Reply(|before.calls|, Owner)), false, NoStamp));
    w := Goes(w, Serves(0, Append(BatchOf(number).entry, true), number, NoStamp));
    w := Goes(w, Commits(0, BatchOf(number)));
  }

  // The coordinator gives up a try, repeats it, and completes the transaction.
  lemma Marks(before: World, number: nat, commits: bool) returns (w: World)
    requires IsAt(before, number, {Prepared(commits)}, Open(0, number + 1)) && before.hosts[0].c.unmarked == {0}
    ensures IsAt(w, number + 1, {Complete(commits)}, Closed(0))
    ensures CommittedIn(w, 0) == CommittedIn(before, 0) + [TryFor(number, commits, number + 1)]
    ensures before.markers + {Post(0, TryFor(number, commits, number))} <= w.markers
    ensures w.taken == before.taken + {Post(0, TryFor(number, commits, number + 1))}
  {
    hide WasAdded, JudgeChange;
    var retry := TryFor(number, commits, number + 1);
    w := Goes(before, Acts(0, Mark(Parcel(0, retry.entry)), false, TryFor(number, commits, number).stamp));
    w := Goes(w, Acts(0, Hear(0, 0, false), false, NoStamp));
    w := Goes(w, Acts(0, Mark(Parcel(0, retry.entry)), false, retry.stamp));
    w := Goes(w, Serves(0, Append(retry.entry, false), number, retry.stamp));
    w := Goes(w, Commits(0, retry));
    w := Goes(w, Acts(0, Hear(0, 0, true), false, NoStamp));
    w := Goes(w, Acts(0, Finish(Completed(Present(w).value)), false, NoStamp));
  }

  opaque ghost predicate Runs(w: World) { exists steps: nat :: IsReachedIn(w, steps) }

  lemma Goes(before: World, e: Event) returns (w: World)
    requires Runs(before) && CanHappen(before, e) && !IsLate(before, e) && !IsStale(before, e)
    ensures Runs(w) && w == Then(before, e)
  {
    hide CanHappen, IsLate, Then;
    reveal Runs;
    w := Then(before, e);
    var steps: nat :| IsReachedIn(before, steps);
    assert IsReachedIn(w, steps + 1);
  }
}
