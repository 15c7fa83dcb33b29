// What the servers may do in a transaction: its coordinator, the leader of a partition, and the coordinator of a group
// whose offsets it commits. This file is compiled, and judges the real cores.
//
// Timers aren't here, because a transaction may time out at any moment. `JudgeSending` and `JudgeDefence` matter only
// to the older protocol: once each transaction has an epoch of its own, all markers of that epoch say the same.
module Transactions {
  datatype Guard =
    | Allowed
    | ServesOnlyLoaded | OneChangeAtATime | AnswersWhatHolds | AnswersOnlyStored | TracksItsLog
    | WaitsForMarkers | ObeysOnlyOwner | OpensOnRequest | KeepsPartitions | EndsByDecision | CommitsOnRequest
    | DecisionRaisesEpoch | DecidesOnlyOpen | GrantsNewEpoch | RenewsOnlyTheId
    | MarkerIsTheDecision | OneMarkerAtATime | CompletesWhenMarked
    | MarkerIsAsSent | ResponseIsAsSent | ConfirmationIsAsSent
    | RefusesOldEpochs | RefusesLateMarkers | OpensOnlyConfirmed | AppendsOnce | AcksOnlyEnded | RefusesOnlyOutdated
    | ForgetsOnlyExpired | TracksProducers
    | NamesItsTerm | CountsRetries | TracksRetries
    | AsksAfterMarker | AppendsEachMarker | RefusesOldTerms | RefusesOtherLeaders | RefusesEarlierTries | TracksMarkers
    | ReadsOnlyEnded | ListsAllAborted | ListsOnlyAborted | RemovesMarkersLast
    | FencesFormerOwners | TellsOnlyStable | TracksOffsets

  datatype Option<T> = None | Some(value: T)

  type Partition = int

  // A producer id with an epoch. In the second step of KIP-890, this also names one transaction.
  datatype Producer = Producer(id: int, epoch: int)

  const Nobody := Producer(-1, -1)

  // The coordinator of one transactional id.

  datatype Phase = Absent | Empty | Ongoing | Prepared(commits: bool) | Complete(commits: bool)

  // A record of `__transaction_state`. `former` may ask again for the epoch of `producer`, if it has missed it.
  datatype Value = Value(phase: Phase, producer: Producer, former: Producer, partitions: set<Partition>)

  const NoValue := Value(Absent, Nobody, Nobody, {})

  // A leader's verification counts as an `Add`. A producer that has just started sends `Init` as `Nobody`.
  datatype Request =
    | Timer
    | Init(token: int, producer: Producer)
    | Add(token: int, producer: Producer, partitions: set<Partition>)
    | End(token: int, producer: Producer, commits: bool, raisesEpoch: bool)

  // Only responses without an error matter.
  datatype Reply = Reply(token: int, producer: Producer)

  // `waiting` may be sent once `writing` is committed. `awaited` are those of `unmarked` with a marker in flight.
  datatype Coordinator = Coordinator(
    term: int, isLoaded: bool, known: Value, writing: Option<Value>, waiting: set<Reply>, ready: set<Reply>,
    unmarked: set<Partition>, awaited: set<Partition>)

  datatype Action =
    | Read(value: Value)
    | Loaded
    | Write(value: Value, cause: Request, answers: bool)
    | Stored
    | Rejected                                  // the write is too large, so it will never be in the log
    | Accept(request: Request)                  // finds that the request needs no write
    | Answer(reply: Reply)
    | Mark(parcel: Parcel)
    | Hear(term: int, partition: Partition, isDone: bool)
    | Finish(value: Value)                      // completes the transaction, and doesn't wait for that record
    | Become(next: Coordinator)

  function Elected(term: int): Coordinator { Coordinator(term, false, NoValue, None, {}, {}, {}, {}) }

  function Judge(c: Coordinator, a: Action): Guard {
    // TXN-LOAD-1: a coordinator reads its whole log before it does anything else, and not afterwards.
    if !(a.Become? || a.Hear? || c.isLoaded != (a.Read? || a.Loaded?)) then ServesOnlyLoaded else
    match a
    case Read(_) | Loaded | Stored | Rejected | Hear(_, _, _) => Allowed
    case Write(value, cause, answers) =>
      // TXN-LOG-2: while a write may still be committed, the coordinator writes nothing else for that id.
      if !(c.writing.None? || (c.writing.value == value && !answers)) then OneChangeAtATime else
      if c.writing.Some? then Allowed
      else if answers && JudgeAnswer(value, cause, true) != Allowed then JudgeAnswer(value, cause, true)
      else JudgeChange(c.known, value, cause)
    case Accept(request) => JudgeAnswer(c.known, request, false)
    case Answer(reply) =>
      // TXN-LOG-1: a request succeeds only when the record that fulfils it is committed, and learns that epoch.
      if !(reply in c.ready) then AnswersOnlyStored else
      Allowed
    case Mark(parcel) =>
      // TXN-MARK-1: a marker has the committed decision and its epoch, and says whether a producer may get that epoch.
      if !(parcel.to in c.unmarked && parcel.entry == MarkerOf(c.known)) then MarkerIsTheDecision else
      // TXN-MARK-1: a marker is repeated only after its response, which could otherwise count for the next transaction.
      if !(parcel.to !in c.awaited) then OneMarkerAtATime else
      Allowed
    case Finish(value) =>
      // TXN-MARK-2: only a prepared transaction is completed, once each of its partitions has confirmed the marker.
      if !(c.known.phase.Prepared? && c.unmarked == {} && value == Completed(c.known)) then CompletesWhenMarked else
      Allowed
    case Become(next) =>
      // TXN-LOG-1: what a coordinator knows of an id follows from its log, its writes and the responses to its markers.
      if !(next == c.(waiting := next.waiting, ready := next.ready) && next.waiting <= c.waiting && next.ready == {})
      then TracksItsLog else
      Allowed
  }

  function JudgeAnswer(v: Value, r: Request, isWrittenForIt: bool): Guard {
    // TXN-FENCE-1: a request succeeds only if the id's record names its producer, and has what it asks for.
    if !(Fulfils(v, r) && (isWrittenForIt || r.producer != Nobody)) then AnswersWhatHolds else
    Allowed
  }

  predicate Fulfils(v: Value, r: Request) {
    match r
    case Timer => false
    case Init(_, producer) => v.phase.Empty? && v.former == producer
    case Add(_, producer, partitions) => v.producer == producer && partitions <= Listed(v, v.phase.Ongoing?)
    case End(_, producer, commits, raisesEpoch) =>
      v.phase in {Prepared(commits), Complete(commits)} && producer == if raisesEpoch then v.former else v.producer
  }

  function JudgeChange(was: Value, next: Value, cause: Request): Guard {
    var isOwn := !cause.Timer? && cause.producer == was.producer != Nobody;
    var isRepeated := !cause.Timer? && cause.producer == was.former != Nobody;
    var isNew := cause.Init? && (cause.producer == Nobody || was.phase.Absent?);
    var isLater := next.producer.id != was.producer.id || next.producer.epoch > was.producer.epoch;
    // TXN-HOLD-1: a prepared transaction stays as it is until it is complete.
    if !(!was.phase.Prepared?) then WaitsForMarkers else
    // TXN-FENCE-1: only a timer, a new instance or the id's producer changes it, and an older epoch ends nothing.
    if !(cause.Timer? || isNew || isOwn || (isRepeated && !next.phase.Prepared?)) then ObeysOnlyOwner else
    match next.phase
    case Ongoing =>
      // TXN-ADD-1: only the id's producer opens a transaction, which has that producer's epoch.
      if !(next.producer == was.producer && next.former in {Nobody, was.former} && (was.phase.Ongoing? || isOwn))
      then OpensOnRequest else
      JudgePartitions(was, next)
    case Prepared(commits) =>
      // TXN-END-1: a transaction commits only if its producer has asked for that.
      if !(commits ==> cause.End? && cause.commits) then CommitsOnRequest else
      // TXN-END-2: a decision raises the epoch by one, unless it answers an EndTxn of the older protocol.
      if !(&& was.producer != Nobody && next.former in {Nobody, was.producer}
           && next.producer == if cause.End? && !cause.raisesEpoch then was.producer else Raised(was.producer))
      then DecisionRaisesEpoch else
      // TXN-END-1: an EndTxn of the older protocol decides only an open transaction, whose markers end its own epoch.
      if !(cause.End? && !cause.raisesEpoch ==> was.phase.Ongoing? && next.former == Nobody) then DecidesOnlyOpen else
      JudgePartitions(was, next)
    case _ =>
      // TXN-PHASE-1: an open transaction ends only by a decision, so that its partitions get markers.
      if !(!was.phase.Ongoing? && (next.phase.Absent? ==> next == NoValue)) then EndsByDecision else
      // TXN-INIT-1: InitProducerId gets an epoch that nobody has had, or the one that was raised for the same producer.
      if !(next.phase.Empty? ==>
             cause.Init? && next.former == cause.producer && (isLater || (isRepeated && next.producer == was.producer)))
      then GrantsNewEpoch else
      // TXN-END-2: a complete transaction is logged again only to give its producer a new id.
      if !(next.phase.Complete? ==> next == was.(producer := next.producer) && next.producer.id != was.producer.id)
      then RenewsOnlyTheId else
      Allowed
  }

  function JudgePartitions(was: Value, next: Value): Guard {
    var listed := Listed(was, was.phase.Ongoing?);
    // TXN-ADD-1: a transaction keeps each of its partitions, and gets no other with its decision.
    if !(listed <= next.partitions && (next.phase.Prepared? ==> next.partitions == listed)) then KeepsPartitions else
    Allowed
  }

  function After(c: Coordinator, a: Action): Coordinator {
    match a
    case Read(value) => c.(known := value)
    case Loaded => Knowing(c.(isLoaded := true), c.known)
    case Write(value, cause, answers) =>
      if c.writing.Some? then c
      else c.(writing := Some(value), waiting := if answers && !cause.Timer? then {ReplyTo(cause, value)} else {})
    case Stored =>
      if c.writing.None? then c
      else Knowing(c.(writing := None, waiting := {}, ready := c.ready + c.waiting), c.writing.value)
    case Rejected =>
      if c.writing.Some? && c.writing.value.phase.Ongoing? then c.(writing := None, waiting := {}) else c
    case Accept(request) => if request.Timer? then c else c.(ready := c.ready + {ReplyTo(request, c.known)})
    case Answer(_) => c
    case Mark(parcel) => c.(awaited := c.awaited + {parcel.to})
    case Hear(term, partition, isDone) =>
      if term != c.term then c
      else c.(awaited := c.awaited - {partition}, unmarked := if isDone then c.unmarked - {partition} else c.unmarked)
    case Finish(value) => c.(known := value)
    case Become(next) => next
  }

  function Knowing(c: Coordinator, v: Value): Coordinator { c.(known := v, unmarked := Listed(v, v.phase.Prepared?)) }

  function Listed(v: Value, counts: bool): set<Partition> { if counts then v.partitions else {} }

  function ReplyTo(r: Request, v: Value): Reply requires !r.Timer? { Reply(r.token, v.producer) }

  function Raised(p: Producer): Producer { p.(epoch := p.epoch + 1) }

  function Completed(v: Value): Value { v.(phase := Complete(v.phase == Prepared(true)), partitions := {}) }

  function MarkerOf(v: Value): Entry { Marker(v.producer, v.phase == Prepared(true), v.former != Nobody) }

  // The way from a coordinator to a partition, through the code of two brokers.

  // `next` is the sequence number that follows the batch. A batch of offsets has the sequence number -1.
  datatype Entry =
    | Plain
    | Batch(producer: Producer, sequence: int, next: int, content: int)
    | Marker(producer: Producer, commits: bool, endsEarlierEpoch: bool)

  datatype Parcel = Parcel(to: Partition, entry: Entry)

  // The part of a transaction that lies in one partition.
  datatype Part = Part(producer: Producer, partition: Partition)

  function JudgeMarker(sent: set<Parcel>, arrived: Parcel): Guard {
    // REPL-TXN-5: a partition gets a marker with all the fields that a coordinator has sent.
    if !(arrived in sent) then MarkerIsAsSent else
    Allowed
  }

  function JudgeResponse(ended: set<Part>, arrived: Part): Guard {
    // TXN-MARK-1: a coordinator hears that a marker is done only if a leader has committed it, or found it outdated.
    if !(arrived in ended) then ResponseIsAsSent else
    Allowed
  }

  function JudgeConfirmation(confirmed: set<Part>, arrived: Part): Guard {
    // TXN-VERIFY-1: a leader hears that its partition belongs to a transaction only if a coordinator has said so.
    if !(arrived in confirmed) then ConfirmationIsAsSent else
    Allowed
  }

  // What a partition's leader does about one producer id.

  datatype Writer = Unknown | Closed(epoch: int) | Open(epoch: int, next: int)

  datatype Step =
    | Append(entry: Entry, isConfirmed: bool)
    | Skip(entry: Entry)                        // acknowledges a marker without appending it
    | Outdate(entry: Entry)                     // refuses a marker for good
    | Forget(isExpired: bool)
    | Remember(writer: Writer)

  function JudgeLeader(w: Writer, s: Step): Guard {
    match s
    case Append(e, isConfirmed) =>
      if e.Plain? then Allowed else
      var continues := w.Open? && w.epoch == e.producer.epoch;
      // REPL-TXN-2: a partition takes no batch or marker of an older producer epoch than it knows.
      if !(w.Unknown? || w.epoch <= e.producer.epoch) then RefusesOldEpochs else
      // REPL-TXN-5: a marker that ends an earlier epoch doesn't end the transaction of its own.
      if !(e.Marker? && e.endsEarlierEpoch ==> !continues) then RefusesLateMarkers else
      // REPL-TXN-3: a batch opens a transaction only if the coordinator has confirmed the partition for that epoch.
      if !(e.Batch? ==> continues || isConfirmed) then OpensOnlyConfirmed else
      // REPL-IDEM-1: the batches of an open transaction continue each other's sequence numbers.
      if !(e.Batch? && e.sequence >= 0 && continues ==> e.sequence == w.next) then AppendsOnce else
      Allowed
    case Skip(e) =>
      // REPL-TXN-5: a leader acknowledges a marker only if its log has that marker, or a later one.
      if !(e.Marker? && w.Closed? && w.epoch >= e.producer.epoch) then AcksOnlyEnded else
      Allowed
    case Outdate(e) =>
      // TXN-MARK-1: a marker gets INVALID_PRODUCER_EPOCH, which stops its retries, only if its transaction has ended.
      if !(e.Marker? && !w.Unknown? && w.epoch >= e.producer.epoch + if w.Open? && e.endsEarlierEpoch then 0 else 1)
      then RefusesOnlyOutdated else
      Allowed
    case Forget(isExpired) =>
      // REPL-IDEM-9: a producer is forgotten only without an open transaction, and only after its expiration time.
      if !(!w.Open? && isExpired) then ForgetsOnlyExpired else
      Allowed
    case Remember(next) =>
      // REPL-TXN-1: what a leader knows of a producer follows from that producer's last batch or marker.
      if !(next == w) then TracksProducers else
      Allowed
  }

  function AfterLeader(w: Writer, s: Step): Writer {
    match s
    case Append(e, _) => if e.Plain? then w else WriterAfter(e)
    case Skip(_) | Outdate(_) => w
    case Forget(_) => Unknown
    case Remember(next) => next
  }

  function WriterAfter(e: Entry): Writer {
    match e
    case Plain => Unknown
    case Batch(producer, _, next, _) => Open(producer.epoch, next)
    case Marker(producer, _, _) => Closed(producer.epoch)
  }

  // What keeps a late marker or confirmation out of the next transaction, where transactions share a producer epoch.

  datatype Fence = Fence(leaderEpoch: int, retries: int)

  // A marker's coordinator epoch. It has a fence unless it ends an earlier producer epoch.
  datatype Stamp = Stamp(term: int, fence: Option<Fence>)

  // A coordinator's count for one transactional id. `failed` has the partitions whose try has failed since it rose.
  datatype Retries = Retries(count: int, failed: set<Partition>)

  datatype Sending = Try(to: Partition, term: int, retries: int) | Failure(to: Partition) | Recount(next: Retries)

  function JudgeSending(c: Coordinator, r: Retries, s: Sending): Guard {
    var counts := c.known.phase.Prepared? && c.known.former == Nobody;
    match s
    case Try(to, term, retries) =>
      // TXN-MARK-1: a marker has the epoch of the coordinator that sends it.
      if !(term == c.term) then NamesItsTerm else
      // TXN-MARK-3: a marker without a raised epoch names more retries than each try of it that has failed.
      if !(counts ==> retries >= r.count + if to in r.failed then 1 else 0) then CountsRetries else
      Allowed
    case Failure(_) => Allowed
    case Recount(next) =>
      // TXN-MARK-3: until a transaction is complete, its coordinator remembers the retries, and which tries failed.
      if !(counts ==> next.count > r.count || (next.count == r.count && r.failed <= next.failed))
      then TracksRetries else
      Allowed
  }

  function AfterSending(c: Coordinator, r: Retries, s: Sending): Retries {
    match s
    case Try(_, _, retries) => if retries > r.count then Retries(retries, {}) else r
    case Failure(to) => if to in c.awaited then r.(failed := r.failed + {to}) else r
    case Recount(next) => next
  }

  // What a leader knows of a producer id's last marker. `asked` has the epochs whose verification began after it.
  datatype Defence = Defence(leaderEpoch: int, term: int, retries: int, asked: set<int>)

  datatype Defending =
    | Question(epoch: int)                      // asks the coordinator to confirm the partition
    | Opening(epoch: int)                       // appends the first batch of a transaction
    | Ending(stamp: Stamp, isAppended: bool)    // accepts a marker
    | Retain(next: Defence)

  function JudgeDefence(d: Defence, a: Defending): Guard {
    match a
    case Question(_) => Allowed
    case Opening(epoch) =>
      // REPL-TXN-4: a batch opens a transaction only if the leader has asked about it since the producer's last marker.
      if !(epoch in d.asked) then AsksAfterMarker else
      Allowed
    case Ending(Stamp(term, fence), isAppended) =>
      // REPL-TXN-5: a leader appends each marker that it accepts, so that it and its successors refuse earlier ones.
      if !(isAppended) then AppendsEachMarker else
      // REPL-TXN-5: a partition takes no marker of an older coordinator epoch than the producer's last one.
      if !(term >= d.term) then RefusesOldTerms else
      // REPL-TXN-11: a leader takes no marker that names another leader epoch.
      if !(fence.Some? ==> fence.value.leaderEpoch == d.leaderEpoch) then RefusesOtherLeaders else
      // REPL-TXN-11: a leader takes no marker with fewer retries than an earlier one of the same coordinator epoch.
      if !(fence.Some? && term == d.term ==> fence.value.retries >= d.retries) then RefusesEarlierTries else
      Allowed
    case Retain(next) =>
      // REPL-TXN-11: a leader remembers a marker's coordinator epoch and retries, and which verifications it overtook.
      if !(&& next.leaderEpoch == d.leaderEpoch && next.asked <= d.asked
           && (next.term > d.term || (next.term == d.term && next.retries >= d.retries)))
      then TracksMarkers else
      Allowed
  }

  function AfterDefence(d: Defence, a: Defending): Defence {
    match a
    case Question(epoch) => d.(asked := d.asked + {epoch})
    case Opening(_) => d
    case Ending(Stamp(term, fence), _) =>
      d.(term := term, asked := {},
         retries := if fence.Some? then fence.value.retries else if term == d.term then d.retries else 0)
    case Retain(next) => next
  }

  // What a partition shows of its log, in which an entry's index is its offset.

  datatype Aborted = Aborted(id: int, first: nat)

  // The response to a read_committed consumer.
  datatype Fetched = Fetched(from: nat, upTo: nat, aborted: set<Aborted>)

  function JudgeRead(log: seq<Entry>, highWatermark: nat, r: Fetched): Guard {
    var committed := Below(log, highWatermark);
    // REPL-TXN-6: a read_committed consumer gets a batch only if the marker of its transaction is committed.
    if !(forall i | r.from <= i < r.upTo :: i < |committed| && (committed[i].Batch? ==> Fate(committed, i).Some?))
    then ReadsOnlyEnded else
    // REPL-TXN-7: a response lists each aborted transaction of which it has a batch.
    if !(forall i | r.from <= i < r.upTo && i < |log| && Fate(log, i) == Some(false) :: IsListed(log, r.aborted, i))
    then ListsAllAborted else
    // REPL-TXN-7: a response lists only aborted transactions, and none that has ended before its first record.
    if !(forall a | a in r.aborted :: var end := MarkerFrom(log, a.id, a.first); IsAbort(log, end) && end >= r.from)
    then ListsOnlyAborted else
    Allowed
  }

  function JudgeRemoval(log: seq<Entry>, at: nat): Guard {
    // REPL-TXN-8: compaction removes a marker only after all batches of its transaction.
    if !(forall i | 0 <= i < |log| && log[i].Batch? :: MarkerFrom(log, log[i].producer.id, i) != at)
    then RemovesMarkersLast else
    Allowed
  }

  function Below(log: seq<Entry>, offset: nat): seq<Entry> { if offset < |log| then log[..offset] else log }

  // Returns the offset of a producer's next marker, or the log's end.
  function MarkerFrom(log: seq<Entry>, id: int, from: nat): nat
    decreases |log| - from
  {
    if from >= |log| then |log| else if IsMarkerOf(log[from], id) then from else MarkerFrom(log, id, from + 1)
  }

  predicate IsMarkerOf(e: Entry, id: int) { e.Marker? && e.producer.id == id }

  predicate IsAbort(log: seq<Entry>, at: nat) { at < |log| && log[at].Marker? && !log[at].commits }

  // Returns whether the batch at an offset commits, if the log has its marker.
  function Fate(log: seq<Entry>, at: nat): Option<bool> {
    if at >= |log| || !log[at].Batch? then None else
    var end := MarkerFrom(log, log[at].producer.id, at);
    if end < |log| then Some(!IsAbort(log, end)) else None
  }

  predicate IsListed(log: seq<Entry>, aborted: set<Aborted>, at: nat) {
    at < |log| && log[at].Batch? && exists a | a in aborted ::
      a.id == log[at].producer.id && a.first <= at && MarkerFrom(log, a.id, a.first) == MarkerFrom(log, a.id, at)
  }

  // What a group's coordinator does about the offset of one of the group's partitions.

  datatype Pending = Pending(id: int, offset: int)

  // `pending` is in the order of the log.
  datatype Offsets = Offsets(committed: int, pending: seq<Pending>)

  datatype GroupAction =
    | Admit(isMember: bool, named: int, generation: int)      // begins to write the offset of a transaction
    | Hold(offset: Pending)                                   // that write is committed
    | Settle(id: int, commits: bool)                          // so is a marker
    | Overwrite(value: int)                                   // or an offset outside any transaction
    | Tell(value: int, isWriting: bool)                       // answers an OffsetFetch that requires a stable offset
    | Keep(next: Offsets)

  function JudgeGroup(o: Offsets, a: GroupAction): Guard {
    match a
    case Admit(isMember, named, generation) =>
      // TXN-OFFSETS-1: a transaction commits offsets only for a member of the group's present generation.
      if !(isMember && named == generation) then FencesFormerOwners else
      Allowed
    case Hold(_) | Settle(_, _) | Overwrite(_) => Allowed
    case Tell(value, isWriting) =>
      // TXN-OFFSETS-4: a stable offset is the committed one, while no transaction has another or is writing one.
      if !(value == o.committed && o.pending == [] && !isWriting) then TellsOnlyStable else
      Allowed
    case Keep(next) =>
      // TXN-OFFSETS-2: a group's offset is the last one in its log that is committed, and the later ones are pending.
      if !(next == o) then TracksOffsets else
      Allowed
  }

  function AfterGroup(o: Offsets, a: GroupAction): Offsets {
    match a
    case Admit(_, _, _) | Tell(_, _) => o
    case Hold(p) => o.(pending := Without(o.pending, p.id) + [p])
    case Settle(id, commits) =>
      var rest := From(o.pending, id);
      if commits && rest != [] then Offsets(rest[0].offset, Without(rest, id))
      else o.(pending := Without(o.pending, id))
    case Overwrite(value) => Offsets(value, [])
    case Keep(next) => next
  }

  function Without(pending: seq<Pending>, id: int): (rest: seq<Pending>)
    ensures forall p :: p in rest <==> p in pending && p.id != id
  {
    if pending == [] then [] else (if pending[0].id == id then [] else pending[..1]) + Without(pending[1..], id)
  }

  function From(pending: seq<Pending>, id: int): (rest: seq<Pending>)
    ensures forall p | p in rest :: p in pending
    ensures if rest == [] then forall p | p in pending :: p.id != id else rest[0].id == id
  {
    if pending == [] || pending[0].id == id then pending else From(pending[1..], id)
  }
}
