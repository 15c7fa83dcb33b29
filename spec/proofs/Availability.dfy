// What a partition's replicas and its controller must do, and what they must not give up. Availability.Leader.dfy
// proves that the partition then gets a leader in time, and Availability.Commit.dfy that the leader commits. The
// compiled form of this file judges each step of the real Replica and Controller.
//
// What keeps the records safe is in Partition.dfy, so this model knows only where the logs end.
module Availability {
  datatype Guard =
    | Allowed
    | FollowsWhenTold | SendsItsRequest | RetriesItsRequest | ComparisonEnds | UsesTheResponse | KeepsItsPlace
    | LeadsWhenTold | KeepsLeading | SetsLagCheck | FlushesItsLog | NotesTheFetch | CommitsWhatAllHave
    | AsksZooKeeper | AdoptsTheOutcome | ChangesForAReason | KeepsThoseInSync | ClearsTheElr | AddsWhoCaughtUp
    | DropsWhoLags | AnswersWhenCommitted | ForgetsNoProducer
    | ElectsAtOnce | ElectsReachable | KeepsFitLeader | TracksZooKeeper | TellsTheReplicas
    | SendsWhenIdle | AwaitsWhatItBegan | KeepsTheCommand | WorksOffTheBacklog

  datatype Role = NoRole | Truncating | Fetching

  // `epochs` counts the leader epochs in its log. It may report the records below `stored` to its leader.
  datatype Follower = Follower(epoch: int, role: Role, asked: int, epochs: nat, end: int, stored: int)

  datatype Request = NoRequest | AskEpochEnd(epoch: int, asked: int) | Fetch(epoch: int, offset: int) | Flush(end: int)

  // Records are batches that continue the follower's log. OutOfRange says that the leader's log starts later.
  datatype Response = EpochEnd(last: int) | Records(end: int) | OutOfRange(end: int) | Flushed | Failure | Unusable

  datatype FollowerInput =
    | Follow(epoch: int) | Answered(request: Request, response: Response) | RetryDue
    | Interruption      // any other command, or new settings
    | Unrelated

  datatype FollowerStep = FollowerStep(
    before: Follower, input: FollowerInput, after: Follower, sent: Request, setsRetry: bool)

  // The request that takes a follower further.
  function NextOf(f: Follower): Request {
    if f.role.NoRole? then NoRequest
    else if f.role.Truncating? then AskEpochEnd(f.epoch, f.asked)
    else if f.stored < f.end then Flush(f.end) else Fetch(f.epoch, f.end)
  }

  function JudgeFollower(e: FollowerStep): Guard {
    var was, f, i := e.before, e.after, e.input;
    var isAwaited := i.Answered? && i.request == NextOf(was);
    var hasFailed := isAwaited && i.response.Failure?;
    // REPL-ROLE-3: a replica follows the leader of a later epoch.
    if !(i.Follow? && i.epoch > was.epoch ==> !f.role.NoRole? && f.epoch == i.epoch) then FollowsWhenTold else
    // REPL-FETCH-2: a follower sends its next request as soon as it has one, and no other.
    if !(|| f.role.NoRole? || e.sent == NextOf(f)
         || (e.sent.NoRequest? && NextOf(f) == NextOf(was) && !i.RetryDue? && (isAwaited ==> hasFailed)))
    then SendsItsRequest else
    // REPL-FETCH-3: a follower whose request has failed sets the alarm for a retry.
    if !(hasFailed ==> e.setsRetry) then RetriesItsRequest else
    // REPL-TRUNC-2: each answer about an epoch's end lets a follower fetch, or leaves it fewer epochs to ask about.
    if !(isAwaited && i.response.EpochEnd? && i.response.last <= was.asked ==>
           f.role.Fetching? || (f.role.Truncating? && f.epochs < was.epochs))
    then ComparisonEnds else
    // REPL-FETCH-2: a follower goes on after the records that it gets, at its leader's start, or after its flush.
    if !(isAwaited && (i.response.Records? || i.response.OutOfRange? || i.response.Flushed?) ==>
           && f.role.Fetching? && !e.setsRetry
           && if i.response.Flushed? then f.end == was.end <= f.stored else f.end == i.response.end)
    then UsesTheResponse else
    // REPL-FETCH-3: only a response or a command changes what a follower asks for, and only a failure makes it pause.
    if !(&& (e.setsRetry && !f.role.NoRole? ==> i.Answered? && (i.response.Failure? || !isAwaited))
         && (i.Unrelated? ==> e.sent.NoRequest? || f.role.NoRole?)
         && (i.Unrelated? || i.RetryDue? ==> was.role.NoRole? || (NextOf(f) == NextOf(was) && f.epochs <= was.epochs)))
    then KeepsItsPlace else
    Allowed
  }

  // What a leader knows of a follower: the offset and the time of its last fetch, the leader's end at that time, and
  // when the follower last had all records.
  datatype Note = Note(end: int, fetchedAt: int, leaderEnd: int, caughtUpAt: int)

  // A change of the ISR. The leader reads the stored state if it doesn't know the outcome of its write.
  datatype Change = NoChange | Writing(isr: set<int>, hasElr: bool) | Reading(isr: set<int>)

  // `waiting` has the offset that each request with acks=all needs. `minInSync` is at most the number of replicas.
  datatype Leader = Leader(
    leads: bool, me: int, epoch: int, minInSync: int, lagTime: int, isr: set<int>, hasElr: bool, change: Change,
    notes: map<int, Note>, start: int, epochStart: int, hw: int, stored: int, end: int, waiting: map<int, int>)

  datatype LeaderInput =
    | Lead(epoch: int)
    | FetchReceived(follower: int, start: int, offset: int, now: int)     // authentic, and within the epoch and the log
    | LagCheck(now: int)
    | Outcome(succeeds: bool)       // of the write or read that the leader waits for
    | LogFlushed(offset: int)
    | Upheaval                      // any other command, new settings, or retention
    | Routine                       // such as a producer's batch

  // `served` is the end of the records for a follower, and `flushes` the end of a new flush. Both are -1 for none.
  datatype LeaderStep = LeaderStep(
    before: Leader, input: LeaderInput, after: Leader, served: int, flushes: int, setsLagCheck: bool,
    writes: bool, rereads: bool, answered: set<int>)

  function NextIsr(l: Leader): set<int> { if l.change.NoChange? then l.isr else l.change.isr }

  function EndOf(l: Leader, b: int): int { if b == l.me then l.stored else if b in l.notes then l.notes[b].end else -1 }

  predicate Lags(l: Leader, b: int, now: int) {
    b in l.notes && l.notes[b].end != l.end && now - l.notes[b].caughtUpAt > l.lagTime
  }

  // Nothing is committed while there are eligible leader replicas.
  predicate HasNeedlessElr(l: Leader) { l.hasElr && |l.isr| >= l.minInSync }

  predicate WritesNeedlessElr(l: Leader) { l.change.Writing? && l.change.hasElr && |l.change.isr| >= l.minInSync }

  predicate IsElected(e: LeaderStep) { !e.before.leads || e.before.epoch != e.after.epoch }

  predicate BeginsRequest(e: LeaderStep) {
    !e.after.change.NoChange? && (IsElected(e) || e.before.change != e.after.change || e.input.Outcome?)
  }

  function JudgeLeader(e: LeaderStep): Guard {
    var was, l, i := e.before, e.after, e.input;
    // REPL-ROLE-1: an intact replica leads in a later epoch if it is told to.
    if !(i.Lead? && i.epoch > was.epoch ==> l.leads && l.epoch == i.epoch) then LeadsWhenTold else
    // REPL-ACK-5: a producer stops waiting only with a response.
    if !(forall k | k in was.waiting :: k in e.answered || (k in l.waiting && l.waiting[k] == was.waiting[k]))
    then ForgetsNoProducer else
    // REPL-ROLE-1: a leader keeps its role, its log, and what it knows of ISR and followers, until it has news of them.
    if !(was.leads && !i.Lead? && !i.Upheaval? ==> Continues(was, i, l)) then KeepsLeading else
    if !l.leads then Allowed else
    // REPL-ISR-3: a leader sets the alarm for a lag check when it takes over and after each check, and never delays it.
    if !(e.setsLagCheck == (!was.leads || i.LagCheck?)) then SetsLagCheck else
    // REPL-ACK-4: a leader flushes the records that count only when they are on disk, and then counts them.
    if !(&& (l.stored < l.end && (IsElected(e) || was.end < l.end || was.stored >= was.end) ==> e.flushes >= l.end)
         && (i.LogFlushed? ==> l.stored >= i.offset || l.stored >= l.end))
    then FlushesItsLog else
    // REPL-ISR-4: a leader serves a fetch, and counts a follower as caught up with all that its last fetch was offered.
    if !(i.FetchReceived? ==> e.served == l.end && IsNoted(was, i, l)) then NotesTheFetch else
    // REPL-HW-2: a leader commits what its whole ISR has, if the ISR is large enough.
    if !(HasCommittedAll(l)) then CommitsWhatAllHave else
    // REPL-ACK-3: no producer waits for records that are committed.
    if !(forall k | k in l.waiting :: l.waiting[k] > l.hw) then AnswersWhenCommitted else
    JudgeIsr(e)
  }

  function JudgeIsr(e: LeaderStep): Guard {
    var was, l, i := e.before, e.after, e.input;
    var isFree := !IsElected(e) && was.change.NoChange?;
    var proposes := BeginsRequest(e) && l.change.Writing?;
    // REPL-ISR-7: a leader that waits for ZooKeeper has asked it.
    if !(BeginsRequest(e) ==> if l.change.Writing? then e.writes else e.rereads) then AsksZooKeeper else
    // REPL-ISR-5: a leader adopts the ISR that it has written, and reads the stored one only if it doesn't know it.
    if !(&& (i == Outcome(true) && was.change.Writing? ==> l.isr == was.change.isr && l.hasElr == was.change.hasElr)
         && (BeginsRequest(e) && l.change.Reading? ==> IsElected(e) || i == Outcome(false)))
    then AdoptsTheOutcome else
    // REPL-ISR-1: a leader writes only to add a follower that has just fetched, to drop some, or to clear the ELR.
    if !(proposes ==> && (l.change.isr != l.isr || HasNeedlessElr(l))
                      && forall b | b in l.change.isr :: b in l.isr || (i.FetchReceived? && b == i.follower))
    then ChangesForAReason else
    // REPL-ISR-3: a leader drops only followers that have lagged for longer than replica.lag.time.max.ms.
    if !(proposes ==> forall b | b in l.isr :: b in l.change.isr || (i.LagCheck? && Lags(l, b, i.now)))
    then KeepsThoseInSync else
    // REPL-ISR-6: a leader clears the ELR as soon as the ISR is large enough.
    if !((l.change.NoChange? ==> !HasNeedlessElr(l)) && (proposes ==> !WritesNeedlessElr(l))) then ClearsTheElr else
    // REPL-ISR-1: a follower that has all committed records joins the ISR, unless another change is under way.
    if !(isFree && HasCaughtUp(l, i) ==> i.follower in NextIsr(l)) then AddsWhoCaughtUp else
    // REPL-ISR-3: a lag check drops all followers that lag, unless another change is under way.
    if !(isFree && i.LagCheck? ==> forall b | b in NextIsr(l) :: !Lags(l, b, i.now)) then DropsWhoLags else
    Allowed
  }

  predicate Continues(was: Leader, i: LeaderInput, l: Leader) {
    && l.leads && l.me == was.me && l.epoch == was.epoch && l.minInSync == was.minInSync && l.lagTime == was.lagTime
    && l.start == was.start && l.epochStart == was.epochStart
    && l.hw >= was.hw && l.stored >= was.stored && l.end >= was.end
    && (i.Outcome? || (l.isr == was.isr && l.hasElr == was.hasElr && (was.change.NoChange? || l.change == was.change)))
    && l.notes == if i.FetchReceived? && i.follower in l.notes then was.notes[i.follower := l.notes[i.follower]]
                  else was.notes
  }

  predicate IsNoted(was: Leader, i: LeaderInput, l: Leader)
    requires i.FetchReceived?
  {
    && i.follower in was.notes && i.follower in l.notes
    && var last, note := was.notes[i.follower], l.notes[i.follower];
    && note == Note(i.offset, i.now, l.end, note.caughtUpAt)
    && (i.offset >= last.leaderEnd ==> note.caughtUpAt >= last.fetchedAt || note.caughtUpAt >= i.now)
  }

  // The follower's log must also be empty, or overlap the leader's.
  predicate HasCaughtUp(l: Leader, i: LeaderInput) {
    i.FetchReceived? && i.offset >= l.hw && i.offset >= l.epochStart && (i.offset > l.start || i.offset <= i.start)
  }

  predicate HasCommittedAll(l: Leader) {
    || l.hasElr || |l.isr| < l.minInSync || l.stored <= l.hw
    || (exists b | b in l.isr :: EndOf(l, b) <= l.hw) || (exists b | b in NextIsr(l) :: EndOf(l, b) <= l.hw)
  }

  // A partition's state in ZooKeeper. `electable` are the replicas that are known to have all committed records.
  datatype State = State(version: int, epoch: int, leader: int, electable: set<int>)

  datatype Pending = Idle | Stores(state: State) | Rereads

  // What the active controller knows of a partition. Its `live` replicas are registered and accept connections, and the
  // `silent` ones have missed three probes. The `fit` ones are live, not silent, not stopping, and report no loss.
  // `mayMove` says that an operator or the followers have asked for another leader.
  datatype Partition = Partition(
    known: State, pending: Pending, live: set<int>, silent: set<int>, fit: set<int>, minInSync: int, mayMove: bool)

  // Conflict means that this partition's state was out of date, and Rollback that another in the same write was.
  datatype ControllerInput = Stored | Conflict | Rollback | Found(state: State) | Bystander

  // `told` are the replicas for which a command with the known state is queued or sent after the step.
  datatype ControllerStep = ControllerStep(
    before: Partition, input: ControllerInput, after: Partition, writes: bool, rereads: bool, told: set<int>)

  // A silent broker counts as dead only if the others can commit without it.
  predicate IsReachable(p: Partition, b: int) { b in p.live && (b in p.silent ==> |p.fit| < p.minInSync) }

  predicate HasCandidate(p: Partition) { exists b | b in p.fit :: b in p.known.electable }

  function JudgePartition(p: Partition): Guard {
    // CTRL-LEAD-10: the controller doesn't put off the election for a partition that has a candidate and no leader.
    if !(p.pending.Idle? && HasCandidate(p) ==> IsReachable(p, p.known.leader)) then ElectsAtOnce else
    Allowed
  }

  predicate BeginsWrite(e: ControllerStep) {
    e.after.pending.Stores? && (!e.before.pending.Stores? || e.input.Stored? || e.input.Rollback?)
  }

  function JudgeController(e: ControllerStep): Guard {
    var was, p := e.before, e.after;
    // CTRL-LEAD-6: the controller waits for its write, believes its outcome, and rereads the state after a conflict.
    if !(&& (BeginsWrite(e) ==> e.writes && p.pending.state.version == p.known.version + 1)
         && match e.input
            case Stored => was.pending == Stores(p.known) && !p.pending.Rereads?
            case Conflict => p.known == was.known && p.pending.Rereads? && e.rereads
            case Rollback => p.known == was.known && !p.pending.Rereads?
            case Found(state) =>
              p.known == state && if was.pending.Stores? then p.pending == was.pending else !p.pending.Rereads?
            case Bystander =>
              p.known == was.known && if was.pending.Idle? then !p.pending.Rereads? else p.pending == was.pending)
    then TracksZooKeeper else
    // CTRL-LEAD-4: the controller elects a leader that it reaches, if there is a candidate.
    if !(BeginsWrite(e) && HasCandidate(p) ==> IsReachable(p, p.pending.state.leader)) then ElectsReachable else
    // CTRL-LEAD-3: a fit leader stays, unless somebody asks for another.
    if !(BeginsWrite(e) && p.known.leader in p.fit && !p.mayMove ==> p.pending.state.leader == p.known.leader)
    then KeepsFitLeader else
    // CTRL-SEND-1: the controller tells all fit replicas of a new leader or epoch as soon as that is stored.
    if !(e.input.Stored? && (p.known.leader != was.known.leader || p.known.epoch != was.known.epoch) ==>
           p.fit <= e.told)
    then TellsTheReplicas else
    JudgePartition(p)
  }

  datatype Command = NoCommand | Queued | InFlight

  datatype Link = Free | Busy | Pausing

  // What is queued for a broker: how many commands stop a replica, and how many give one a role. A request takes up to
  // `batch` of either kind. `urgent` says which requests are due that may pass such commands although they aren't full.
  datatype Backlog = Backlog(stops: nat, orders: nat, batch: nat, urgent: Urgent)

  // The metadata without which a broker can't work (CTRL-META-2, CTRL-MIX-7). And while very many commands wait, this
  // controller's own decisions, and very much metadata (CTRL-SEND-5).
  datatype Urgent = Urgent(firstMetadata: bool, ownOrders: bool, bulkMetadata: bool)

  function OneIf(b: bool): nat { if b then 1 else 0 }

  // The most requests that may go before a queued command.
  opaque function RequestsAhead(b: Backlog): nat {
    OneIf(b.urgent.firstMetadata) + OneIf(b.urgent.ownOrders) + OneIf(b.urgent.bulkMetadata)
    + if b.batch == 0 then 0 else (b.stops + b.batch - 1) / b.batch + b.orders / b.batch
  }

  // The controller's requests to a broker, and its command about one partition. A broker that reports a loss of records
  // isn't `admitted`, and gets no commands yet.
  datatype Outbox = Outbox(command: Command, link: Link, admitted: bool, backlog: Backlog)

  datatype OutboxInput = Accepted | Failed | PauseEnds | Elsewhere

  // `unsent` is the backlog that the step would have left if it had sent nothing.
  datatype OutboxStep = OutboxStep(
    before: Outbox, input: OutboxInput, after: Outbox, sends: bool, setsRetry: bool, unsent: Backlog)

  function JudgeOutbox(e: OutboxStep): Guard {
    var was, o := e.before, e.after;
    var waits := e.input.Elsewhere? && !was.link.Free?;
    // CTRL-SEND-2: the controller sends a broker something whenever a command waits for it.
    if !(!o.command.NoCommand? && o.admitted ==> !o.link.Free?) then SendsWhenIdle else
    // CTRL-SEND-2: the controller waits only for a request that it has sent, or after a failure for its retry alarm.
    if !(if waits then o.link == was.link
         else (o.link.Busy? ==> e.sends) && (o.link.Pausing? ==> e.input.Failed? && e.setsRetry))
    then AwaitsWhatItBegan else
    // CTRL-SEND-2: the controller keeps a command until the broker has accepted it or a later one.
    if !(&& (was.command.Queued? || (was.command.InFlight? && !e.input.Accepted?) ==> !o.command.NoCommand?)
         && (waits && was.command.InFlight? ==> o.command.InFlight?))
    then KeepsTheCommand else
    // CTRL-SEND-2: a request that passes a queued command leaves fewer that may do so.
    if !(e.sends && o.command.Queued? && o.admitted ==> RequestsAhead(o.backlog) < RequestsAhead(e.unsent))
    then WorksOffTheBacklog else
    Allowed
  }
}
