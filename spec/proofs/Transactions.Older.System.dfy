// One producer id whose producers use the older protocol, so that an epoch spans many transactions. Its coordinators,
// partitions and leaders are unbounded, do whatever Transactions.dfy allows, and are never stopped. `CanHappen` has
// what the theorems take for granted, and `IsLate` and `IsStale` have the events that they exclude.
//
// For the proof, the transactions of a transactional id are numbered from 0. A producer's requests and batches carry
// the number of the transaction for which it sends them. No guard sees a number.
include "Transactions.dfy"
include "Transactions.Log.dfy"

module OlderSystem {
  import opened Transactions
  import opened ReplicatedLog

  // The token of a call is its place among all. `isBegun` says that the producer knew its transaction to be open.
  datatype Call = Call(request: Request, number: nat, isBegun: bool)

  // `number` is that of the open or prepared transaction, or else of the next one.
  datatype Record = Record(value: Value, number: nat)

  const Blank := Record(NoValue, 0)

  // An entry of a partition. Only a marker's stamp has a meaning.
  datatype Item = Item(entry: Entry, number: nat, stamp: Stamp)

  datatype Post = Post(to: Partition, item: Item)

  // A broker's term as the coordinator. The first `committed` records of its own log are committed.
  datatype Host = Host(
    c: Coordinator, retries: Retries, log: seq<Record>, committed: nat, known: Record, writing: Record,
    isLogged: bool,               // whether an attempt to write has reached that log
    tries: map<Partition, Item>)  // the last marker that it has sent to each partition

  // `questions` has the token of the last verification for each producer epoch.
  datatype Leader = Leader(partition: Partition, log: seq<Item>, defence: Defence, questions: map<int, nat>)

  // `term` is that of the last coordinator that has loaded the log, and `records` are the log's committed records.
  datatype World = World(
    id: nat, term: int, hosts: map<int, Host>, records: seq<Record>,
    leaders: map<int, Leader>, partitions: map<Partition, Log<Item>>,
    calls: seq<Call>, replies: set<Reply>, batches: set<Post>, markers: set<Post>,
    taken: set<Post>,             // the markers that a leader has appended
    excused: set<Post>)           // those that a leader has called done without appending them

  datatype Event =
    | Calls(call: Call)
    | Produces(batch: Post)
    | Loads(term: int)
    | Acts(term: int, a: Action, reachesLog: bool, stamp: Stamp)          // for a write, and for a marker
    | Recounts(term: int, retries: Retries)
    | Stores(term: int)                                                   // commits that coordinator's next record
    | Leads(leader: int, l: Leader)
    | Verifies(leader: int, epoch: int)
    | Serves(leader: int, s: Step, number: nat, stamp: Stamp)
    | Retains(leader: int, defence: Defence)
    | Commits(partition: Partition, item: Item)

  // The two kinds of late request, which look like those of the producer's next transaction.
  ghost predicate IsLate(w: World, e: Event) {
    match e
    // A leader appends a batch after a later transaction of the same epoch has added the partition.
    case Serves(leader, s, number, _) =>
      && leader in w.leaders && s.Append? && s.entry.Batch? && IsOf(s.entry, w.id)
      && exists r | r in w.records :: r.number > number && Opens(r, s.entry.producer, w.leaders[leader].partition)
    // A coordinator obeys an EndTxn although it knows a later transaction.
    case Acts(term, a, _, _) =>
      && term in w.hosts && (a.Write? || a.Accept?)
      && var r, known := if a.Write? then a.cause else a.request, w.hosts[term].known;
      && r.End? && IsSent(w.calls, r)
      && known.number > w.calls[r.token].number + if known.value.phase.Complete? then 1 else 0
    case _ => false
  }

  // Two things that can still come from a coordinator after a later coordinator has loaded the log.
  predicate IsStale(w: World, e: Event) {
    match e
    // It answers an AddPartitionsToTxn, a verification or an EndTxn from memory.
    case Acts(term, a, _, _) => term != w.term && a.Accept? && !a.request.Init?
    // One of its records is committed, which the later coordinator hasn't read.
    case Stores(term) => term != w.term
    case _ => false
  }

  ghost predicate CanHappen(w: World, e: Event) {
    match e
    // A producer's transaction has the number that was next when the producer began it.
    case Calls(Call(r, number, isBegun)) =>
      && !r.Timer? && r.token == |w.calls| && (r.End? ==> !r.raisesEpoch) && number <= Undecided(Present(w))
      && (isBegun ==> exists p :: WasAdded(w, r.producer, number, p))
    case Produces(Post(to, b)) => b.entry.Batch? && WasAdded(w, b.entry.producer, b.number, to)
    // A coordinator that finishes loading after its successor counts as one that has loaded before it, and waited.
    case Loads(term) => term > w.term
    case Acts(term, a, _, stamp) =>
      && term in w.hosts && Judge(w.hosts[term].c, a) == Allowed && IsDelivered(w, w.hosts[term], a)
      && (a.Mark? ==> IsStamped(w.hosts[term], a.parcel, stamp))
    case Recounts(term, next) =>
      term in w.hosts && JudgeSending(w.hosts[term].c, w.hosts[term].retries, Recount(next)) == Allowed
    case Stores(term) => term in w.hosts && w.hosts[term].committed == |w.records| < |w.hosts[term].log|
    case Leads(_, l) => MayLead(LogIn(w, l.partition), l.log) && IsElected(w, l)
    case Verifies(leader, _) => leader in w.leaders
    case Serves(leader, s, number, stamp) =>
      && leader in w.leaders && (s.Append? || s.Skip? || s.Outdate?)
      && (IsOf(s.entry, w.id) ==> Obeys(w.leaders[leader], w.id, s, stamp))
      && (IsOf(s.entry, w.id) ==> Arrives(w, w.leaders[leader], s, Item(s.entry, number, stamp)))
    case Retains(leader, next) =>
      leader in w.leaders && JudgeDefence(w.leaders[leader].defence, Retain(next)) == Allowed
    case Commits(p, item) => MayCommit(LogIn(w, p), item)
  }

  // The producer has heard that the partition belongs to its transaction.
  ghost predicate WasAdded(w: World, producer: Producer, number: nat, p: Partition) {
    exists reply | reply in w.replies && 0 <= reply.token < |w.calls| ::
      var call := w.calls[reply.token];
      call.number == number && call.request.Add? && call.request.producer == producer && p in call.request.partitions
  }

  // What a coordinator's inputs can be.
  ghost predicate IsDelivered(w: World, h: Host, a: Action) {
    match a
    case Write(value, cause, _) =>
      && (cause.Timer? || IsSent(w.calls, cause))
      // InitProducerId gives out the producer id once (TXN-INV-14).
      && (h.c.writing.None? && Names(value, w.id) && !Names(h.c.known, w.id) ==>
            value.phase.Empty? && forall r | r in h.log :: !Names(r.value, w.id))
    case Stored => h.isLogged && h.committed == |h.log|
    case Rejected => !h.isLogged
    case Accept(request) => IsSent(w.calls, request)
    // Each try has one outcome.
    case Hear(term, p, isDone) =>
      term == h.c.term ==>
        && p in h.c.awaited && p in h.tries
        && (isDone && Names(h.c.known, w.id) ==> h.tries[p] in CommittedIn(w, p) || Post(p, h.tries[p]) in w.excused)
    case _ => true
  }

  // The broker adds the leader epoch, and never one that is earlier than that of the marker's last try.
  predicate IsStamped(h: Host, m: Parcel, stamp: Stamp) {
    && JudgeSending(h.c, h.retries, TryOf(m.to, stamp)) == Allowed
    && m.entry.Marker? && stamp.fence.None? == m.entry.endsEarlierEpoch
    && (stamp.fence.Some? && m.to in h.tries && h.tries[m.to].number == h.known.number ==>
          LeaderEpochOf(h.tries[m.to]) <= stamp.fence.value.leaderEpoch)
  }

  // A new leader takes the coordinator epoch from its log, all of which earlier leader epochs have appended. If its
  // broker has led until now, its verifications go on.
  ghost predicate IsElected(w: World, l: Leader) {
    && (forall x | x in l.log && IsMarkerOf(x.entry, w.id) && x.stamp.fence.Some? ::
          LeaderEpochOf(x) < l.defence.leaderEpoch)
    && var last := LastMarker(l.log, w.id);
    && (last.Some? ==> l.defence.term == last.value.stamp.term)
    && (l.defence.asked == {} || exists was | was in w.leaders ::
          l == w.leaders[was].(defence := l.defence) && l.defence.asked == w.leaders[was].defence.asked)
  }

  // What a leader knows of the producer follows from its log (TracksProducers), and doesn't expire.
  predicate Obeys(l: Leader, id: int, s: Step, stamp: Stamp)
    requires (s.Append? || s.Skip? || s.Outdate?) && IsOf(s.entry, id)
  {
    var writer := WriterIn(l.log, id);
    && JudgeLeader(writer, s) == Allowed
    && (s.Append? && s.entry.Batch? && !(writer.Open? && writer.epoch == s.entry.producer.epoch) ==>
          JudgeDefence(l.defence, Opening(s.entry.producer.epoch)) == Allowed)
    && (s.entry.Marker? && !s.Outdate? ==> JudgeDefence(l.defence, Ending(stamp, s.Append?)) == Allowed)
  }

  // What a leader's inputs can be. A marker may be as late as it likes, but a try with a fence isn't duplicated. A
  // confirmation is the response to the leader's last question.
  predicate Arrives(w: World, l: Leader, s: Step, x: Item)
    requires IsOf(x.entry, w.id)
  {
    var post, producer := Post(l.partition, x), x.entry.producer;
    if x.entry.Marker? then post in w.markers && (x.stamp.fence.Some? && s.Append? ==> post !in w.taken)
    else
      && post in w.batches
      && (s.Append? && s.isConfirmed ==>
            producer.epoch in l.questions && Reply(l.questions[producer.epoch], producer) in w.replies)
  }

  function First(id: nat): World {
    World(id, 0, map[0 := Loading(0, [])], [], map[], map[], [], {}, {}, {}, {}, {})
  }

  function Then(w: World, e: Event): World {
    match e
    case Calls(call) => w.(calls := w.calls + [call])
    case Produces(batch) => w.(batches := w.batches + {batch})
    case Loads(term) => w.(term := term, hosts := w.hosts[term := Loading(term, w.records)])
    case Acts(term, a, reachesLog, stamp) =>
      if term !in w.hosts then w else
      var h := HostAfter(w.hosts[term], a, reachesLog, stamp);
      w.(hosts := w.hosts[term := h], replies := if a.Answer? then w.replies + {a.reply} else w.replies,
         markers := if a.Mark? then w.markers + {Post(a.parcel.to, h.tries[a.parcel.to])} else w.markers)
    case Recounts(term, next) =>
      if term !in w.hosts then w else w.(hosts := w.hosts[term := w.hosts[term].(retries := next)])
    case Stores(term) =>
      if term !in w.hosts || w.hosts[term].committed >= |w.hosts[term].log| then w else
      var h := w.hosts[term];
      w.(records := w.records + [h.log[h.committed]], hosts := w.hosts[term := h.(committed := h.committed + 1)])
    case Leads(leader, l) => w.(leaders := w.leaders[leader := l])
    case Verifies(leader, epoch) =>
      if leader !in w.leaders then w else
      var l := w.leaders[leader];
      w.(calls := w.calls + [Call(Add(|w.calls|, Producer(w.id, epoch), {l.partition}), Undecided(Present(w)), false)],
         leaders := w.leaders[leader := l.(defence := AfterDefence(l.defence, Question(epoch)),
                                           questions := l.questions[epoch := |w.calls|])])
    case Serves(leader, s, number, stamp) =>
      if leader !in w.leaders then w
      else if s.Append? then Appends(w, leader, Item(s.entry, number, stamp))
      else if (s.Skip? || s.Outdate?) && IsOf(s.entry, w.id)
      then w.(excused := w.excused + {Post(w.leaders[leader].partition, Item(s.entry, number, stamp))})
      else w
    case Retains(leader, next) =>
      if leader !in w.leaders then w else w.(leaders := w.leaders[leader := w.leaders[leader].(defence := next)])
    case Commits(p, item) => w.(partitions := w.partitions[p := Committed(LogIn(w, p), item)])
  }

  function Loading(term: int, log: seq<Record>): Host {
    var c := After(After(Elected(term), Read(Last(log).value)), Loaded);
    Host(c, Retries(0, {}), log, |log|, Last(log), Blank, false, map[])
  }

  function HostAfter(was: Host, a: Action, reachesLog: bool, stamp: Stamp): (h: Host)
    ensures a.Mark? ==> a.parcel.to in h.tries
  {
    var h := was.(c := After(was.c, a));
    match a
    case Write(value, _, _) =>
      var record := Record(value, h.known.number);
      h.(writing := record, isLogged := h.isLogged || reachesLog, log := if reachesLog then h.log + [record] else h.log)
    case Stored => if was.c.writing.None? then h else h.(known := h.writing, isLogged := false)
    case Mark(Parcel(to, entry)) =>
      h.(tries := h.tries[to := Item(entry, h.known.number, stamp)],
         retries := AfterSending(was.c, h.retries, TryOf(to, stamp)))
    case Hear(term, p, isDone) =>
      if term == h.c.term && !isDone then h.(retries := AfterSending(was.c, h.retries, Failure(p))) else h
    case Finish(value) =>
      var record := Record(value, h.known.number + 1);
      h.(known := record, log := if reachesLog then h.log + [record] else h.log)
    case _ => h
  }

  function Appends(w: World, leader: int, x: Item): World
    requires leader in w.leaders
  {
    var l, isMarker := w.leaders[leader], IsMarkerOf(x.entry, w.id);
    var defence := if isMarker then AfterDefence(l.defence, Ending(x.stamp, true)) else l.defence;
    w.(leaders := w.leaders[leader := l.(log := l.log + [x], defence := defence)],
       partitions := w.partitions[l.partition := Appended(LogIn(w, l.partition), l.log, x)],
       taken := if isMarker then w.taken + {Post(l.partition, x)} else w.taken)
  }

  ghost predicate IsReachedIn(w: World, steps: nat)
    decreases steps
  {
    if steps == 0 then w == First(w.id)
    else exists before, e {:trigger Then(before, e)} ::
      && IsReachedIn(before, steps - 1) && CanHappen(before, e) && !IsLate(before, e) && !IsStale(before, e)
      && w == Then(before, e)
  }

  function LogIn(w: World, p: Partition): Log<Item> { if p in w.partitions then w.partitions[p] else NewLog() }

  function CommittedIn(w: World, p: Partition): seq<Item> { LogIn(w, p).committed }

  function Last(log: seq<Record>): Record { if log == [] then Blank else log[|log| - 1] }

  // What the last coordinator knows.
  function Present(w: World): Record { if w.term in w.hosts then w.hosts[w.term].known else Blank }

  // The number of the first transaction without a decision.
  function Undecided(r: Record): nat { r.number + if r.value.phase.Prepared? then 1 else 0 }

  predicate Names(v: Value, id: int) { !v.phase.Absent? && v.producer.id == id }

  predicate Opens(r: Record, producer: Producer, p: Partition) {
    r.value.phase.Ongoing? && r.value.producer == producer && p in r.value.partitions
  }

  predicate IsSent(calls: seq<Call>, r: Request) { !r.Timer? && 0 <= r.token < |calls| && calls[r.token].request == r }

  function TryOf(to: Partition, stamp: Stamp): Sending {
    Try(to, stamp.term, if stamp.fence.Some? then stamp.fence.value.retries else 0)
  }

  function LeaderEpochOf(x: Item): int { if x.stamp.fence.Some? then x.stamp.fence.value.leaderEpoch else 0 }

  predicate IsOf(e: Entry, id: int) { !e.Plain? && e.producer.id == id }

  function LastItem(log: seq<Item>, id: int): (x: Option<Item>)
    ensures x.Some? ==> x.value in log && IsOf(x.value.entry, id)
  {
    if log == [] then None
    else if IsOf(log[|log| - 1].entry, id) then Some(log[|log| - 1]) else LastItem(log[..|log| - 1], id)
  }

  function LastMarker(log: seq<Item>, id: int): Option<Item> {
    if log == [] then None
    else if IsMarkerOf(log[|log| - 1].entry, id) then Some(log[|log| - 1]) else LastMarker(log[..|log| - 1], id)
  }

  function WriterIn(log: seq<Item>, id: int): Writer {
    var last := LastItem(log, id);
    if last.None? then Unknown else WriterAfter(last.value.entry)
  }
}
