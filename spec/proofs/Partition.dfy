// What one replica of a partition, or one controller, may do. This file is compiled, and judges the steps of the real
// cores. Partition.System.dfy builds a cluster from the same functions, and Partition.Theorems.dfy says what holds.
//
// Nothing here says when to act or whom to prefer, because that decides only progress. Nor does the model tell the ISR
// from the ELR: the controller may elect from both, so a commit must wait for both. Where a topic's settings ask for no
// flush, a record counts as flushed once it is appended, and a power failure is a loss like that of a disk.
module Partition {
  datatype Guard =
    | Allowed
    | CommandIsCurrent | DeletionIsCurrent | TrimsOnlyCommitted | ShowsOnlyCommitted
    | LogIsAccountedFor | EpochsDescribeTheLog | RoleIsAccountedFor
    | ActsAsLeader | AppendsAtTheEnd | FetchIsOfThisEpoch | FetchIsAuthentic
    | ElectableHaveIt | ProposedHaveIt | EnoughHaveIt | LeaderHasFlushed | FollowerHasFlushed
    | WritesOnKnownVersion | OneChangeAtATime | JoinerHasCommitted | JoinerIsComparable | LeaderKeepsEnough
    | LearnsOfOwnEpoch | QuestionIsOfThisEpoch | EpochEndIsTrue | ResponseIsTrue | EndIsKnown
    | CutsOnAnAnswer | CutsOnlyWhatDiffers | LogsAgree | AsksFromItsEnd | ResponseIsAwaited | FollowsTheWatermark
    | ListsAreNested | ReplacesKnownVersion | BeginsAnEpoch | AddsNobody | ControllerKeepsEnough | ComparesLogs
    | SendsOnlyStored | DismissesOnlyFormer | SuspectHasLeft

  // The partition's state in the ensemble. `electable` is the ISR together with the ELR, and the leader -1 is none.
  // The `restarted` replicas may have come back with older disks, so they don't lead before logs are compared.
  datatype Stored = Stored(
    version: int, epoch: int, leader: int, electable: set<int>, restarted: set<int>, replicas: set<int>)

  // A log's leader epochs, newest first. An entry covers all offsets from its start on that no newer one covers.
  datatype Epochs = NoEpoch | Epoch(epoch: int, start: int, earlier: Epochs)

  datatype Role = Offline | Truncating | Fetching | Leading

  // Where a follower's log started and ended when it sent a fetch.
  datatype Span = Span(start: int, end: int)

  // `proposed` are those that a write of unknown outcome may have made electable.
  datatype Lead = Lead(known: Stored, proposed: set<int>, epochStart: int, followers: map<int, Span>)

  // The log has the offsets from `start` up to `end`, those below `flushed` on disk. `hw` is its high watermark.
  datatype Replica = Replica(
    me: int, epoch: int, role: Role, lead: Lead, epochs: Epochs, start: int, hw: int, flushed: int, end: int)

  // The leader of `epoch` says that its records of the epochs up to `asked` end at `offset`, with one of `last`.
  datatype EpochEnd = EpochEnd(epoch: int, asked: int, last: int, offset: int)

  // The leader of `epoch` answers a fetch: with the records up to `upTo`, or that `from` is outside its log.
  datatype Response = Response(epoch: int, from: int, inRange: bool, upTo: int, hw: int, start: int)

  // A step of a real replica is a list of these, which ends with Become.
  datatype Action =
    // Any replica:
    | Obey(state: Stored)
    | Stop
    | Delete(epoch: int)
    | Trim(offset: int)                         // deletes the records below the offset
    | Flush(offset: int)                        // learns that they are on its disk
    | Show(offset: int)                         // tells a producer, a consumer or its disk that they are committed
    | Become(next: Replica)                     // may write its epochs in another way, and changes nothing else
    // A leader:
    | Append(epoch: int, from: int, upTo: int)
    | Note(follower: int, epoch: int, span: Span, isAuthentic: bool)
    | Commit(offset: int, minInSync: int)
    | Propose(epoch: int, version: int, electable: set<int>, restarted: set<int>, minInSync: int)
    | Learn(state: Stored)                      // hears what is stored, when none of its writes can land any more
    | Answer(answer: EpochEnd)
    | Respond(response: Response)
    | ReportEnd(offset: int)
    // A follower:
    | Cut(answer: EpochEnd, offset: int)
    | StartFetching(answer: EpochEnd)
    | Fetch(epoch: int, offset: int)
    | Copy(response: Response, epochs: Epochs, hw: int)
    | CompareAgain

  function Judge(r: Replica, a: Action): Guard {
    // REPL-PRODUCE-1: only a leader appends, commits, changes the ISR and answers followers.
    if !(IsLeaders(a) ==> r.role == Leading) then ActsAsLeader else
    match a
    case Stop | Flush(_) | CompareAgain => Allowed
    case Obey(state) =>
      // REPL-ROLE-2: a replica obeys no command of an earlier leader epoch.
      if !(state.epoch >= r.epoch) then CommandIsCurrent else
      Allowed
    case Delete(epoch) =>
      // CTRL-FENCE-3: a replica deletes its log on no command of an earlier leader epoch.
      if !(epoch >= r.epoch) then DeletionIsCurrent else
      Allowed
    case Trim(offset) =>
      // REPL-READ-3: a log's start moves only forward, and only over committed records.
      if !(r.start <= offset <= r.hw) then TrimsOnlyCommitted else
      Allowed
    case Show(offset) =>
      // REPL-READ-1: only records below the high watermark are read, or acknowledged with acks=all.
      if !(offset <= r.hw) then ShowsOnlyCommitted else
      Allowed
    case Become(next) =>
      // REPL-HW-2: a log and its high watermark change only by appending, copying, committing and deleting.
      if !(next.start == r.start && next.hw == r.hw && next.flushed <= r.flushed && next.end == r.end)
      then LogIsAccountedFor else
      // REPL-EPOCH-3: the leader-epoch history names the epoch of each record.
      if !(SameEpochs(next.epochs, r.epochs, r.start, r.end)) then EpochsDescribeTheLog else
      // REPL-ROLE-1: a replica's role, and what a leader knows of ISR and followers, follow from what it was told.
      if !(next.epoch == r.epoch && next.role == r.role && next.lead == r.lead) then RoleIsAccountedFor else
      Allowed

    case Append(epoch, from, upTo) =>
      // REPL-PRODUCE-1: a leader appends at the end of its log, in its own epoch.
      if !(epoch == r.epoch && r.end == from <= upTo) then AppendsAtTheEnd else
      Allowed
    case Note(_, epoch, _, isAuthentic) =>
      // REPL-FENCE-1: a fetch counts only in the leader epoch that it names.
      if !(epoch == r.epoch) then FetchIsOfThisEpoch else
      // REPL-FENCE-4: a fetch counts only if it names the follower's registration.
      if !(isAuthentic) then FetchIsAuthentic else
      Allowed
    case Commit(offset, minInSync) =>
      // REPL-HW-1: the high watermark rises only over records that the leader and all of the ISR and ELR have.
      if !(r.hw < offset <= r.end && AllHave(r, r.lead.known.electable, offset)) then ElectableHaveIt else
      // REPL-HW-3: a commit also waits for those that a write in flight may add.
      if !(AllHave(r, r.lead.proposed, offset)) then ProposedHaveIt else
      // REPL-ACK-2: a commit needs min.insync.replicas copies, or one on every replica.
      if !(IsEnough(r.lead.known, minInSync)) then EnoughHaveIt else
      // REPL-ACK-4: a leader commits only records that it has flushed.
      if !(offset <= r.flushed) then LeaderHasFlushed else
      Allowed
    case Propose(epoch, version, electable, restarted, minInSync) =>
      var known := r.lead.known;
      var joiners := (electable - known.electable) + (electable - restarted - Trusted(known));
      // REPL-ISR-5: a leader writes in its own epoch, on the version that it knows.
      if !(epoch == r.epoch && version == known.version) then WritesOnKnownVersion else
      // REPL-ISR-7: a leader writes only when it knows the outcome of its last write.
      if !(r.lead.proposed == {}) then OneChangeAtATime else
      // REPL-ISR-2: only a replica that has reached the high watermark and the start of the leader's epoch joins.
      if !(joiners <= known.replicas && forall b | b in joiners :: SpanOf(r, b).end >= Max(r.hw, r.lead.epochStart))
      then JoinerHasCommitted else
      // REPL-ISR-8: a replica doesn't join while all of its records lie before the leader's log.
      if !(forall b | b in joiners :: SpanOf(r, b).end > r.start || SpanOf(r, b).start >= SpanOf(r, b).end)
      then JoinerIsComparable else
      // REPL-ISR-6: a leader drops a replica from both ISR and ELR only if enough others remain.
      if !(known.electable <= electable || IsEnough(known.(electable := electable), minInSync))
      then LeaderKeepsEnough else
      Allowed
    case Learn(state) =>
      // REPL-ISR-7: a leader adopts only a stored state of its own epoch.
      if !(state.epoch == r.epoch) then LearnsOfOwnEpoch else
      Allowed
    case Answer(m) =>
      // REPL-FENCE-2: a leader says where an epoch ends only to a follower in its own epoch.
      if !(m.epoch == r.epoch) then QuestionIsOfThisEpoch else
      // REPL-EPOCH-2: a leader names the offset at which its later epochs begin, and the epoch before that.
      if !(&& r.start <= m.offset <= r.end
           && (m.offset == r.end || EpochAt(r.epochs, m.offset) > m.asked)
           && (|| m.last == r.epoch
               || if m.offset == r.start then m.last >= m.asked else m.last == EpochAt(r.epochs, m.offset - 1)))
      then EpochEndIsTrue else
      Allowed
    case Respond(m) =>
      // REPL-FETCH-1: a response is of the leader's epoch, and true to its log and its high watermark.
      if !(&& m.epoch == r.epoch && m.start == r.start && m.hw <= r.hw
           && if m.inRange then r.start <= m.from <= m.upTo <= r.end else !(r.start <= m.from <= r.end))
      then ResponseIsTrue else
      Allowed
    case ReportEnd(offset) =>
      // REPL-READ-2: the end that a leader reports is below neither its high watermark nor the start of its epoch.
      if !(offset >= Max(r.hw, r.lead.epochStart)) then EndIsKnown else
      Allowed

    case Cut(m, offset) =>
      // REPL-TRUNC-1: a follower truncates only when its present leader has said where its last epoch ends.
      if !(r.role == Truncating && m.epoch == r.epoch && (r.start == r.end || EpochAt(r.epochs, r.end - 1) <= m.asked))
      then CutsOnAnAnswer else
      // REPL-TRUNC-2: a follower cuts only records beyond the answer's offset, or of a later epoch than the answer's.
      if !(offset < r.end && (offset >= m.offset || (offset >= r.start && EpochAt(r.epochs, offset) > m.last)))
      then CutsOnlyWhatDiffers else
      Allowed
    case StartFetching(m) =>
      // REPL-TRUNC-2: a follower starts to fetch only if its log is empty, or ends within the answer's epoch.
      if !(&& r.role == Truncating
           && (r.start == r.end || (m.epoch == r.epoch && r.end <= m.offset && EpochAt(r.epochs, r.end - 1) == m.last)))
      then LogsAgree else
      Allowed
    case Fetch(epoch, offset) =>
      // REPL-ROLE-3: a follower fetches only after truncating, in its own epoch and from the end of its log.
      if !(r.role == Fetching && epoch == r.epoch && offset == r.end) then AsksFromItsEnd else
      // REPL-ACK-4: a follower fetches only when it has flushed its log, because the fetch acknowledges it.
      if !(r.flushed == r.end) then FollowerHasFlushed else
      Allowed
    case Copy(m, _, hw) =>
      // REPL-FENCE-3: a follower uses only a response of its own epoch, to a fetch from the end of its log.
      if !(r.role == Fetching && m.epoch == r.epoch && m.from == r.end) then ResponseIsAwaited else
      // REPL-HW-4: a follower's high watermark rises neither beyond its leader's nor beyond its log.
      if !(m.inRange ==> hw <= Max(r.hw, m.hw) && hw <= m.upTo) then FollowsTheWatermark else
      Allowed
  }

  function After(r: Replica, a: Action): Replica {
    match a
    case Obey(state) =>
      if r.role != Offline && state.epoch == r.epoch then
        if r.role == Leading then r.(lead := Refreshed(r.lead, state)) else r
      else if state.leader != r.me then r.(epoch := state.epoch, role := Truncating, lead := NoLead)
      else
        // A leader that resumes its epoch has forgotten its writes, so any replica may be electable (REPL-LEAD-3).
        var proposed := if state.epoch == r.epoch then state.replicas else {};
        r.(epoch := state.epoch, role := Leading, lead := Lead(state, proposed, r.end, map[]))
    case Stop => r.(role := Offline, lead := NoLead)
    case Delete(_) => NewReplica(r.me)
    case Trim(offset) => r.(start := offset)
    case Flush(offset) => r.(flushed := Max(r.flushed, Min(offset, r.end)))
    case Become(next) => next.(me := r.me, flushed := r.flushed)
    case Append(epoch, from, upTo) => r.(epochs := Epoch(epoch, from, r.epochs), end := upTo)
    case Note(b, _, span, _) => r.(lead := r.lead.(followers := r.lead.followers[b := span]))
    case Commit(offset, _) => r.(hw := offset)
    case Propose(_, _, electable, _, _) => r.(lead := r.lead.(proposed := electable))
    case Learn(state) => r.(lead := r.lead.(known := state, proposed := {}))
    case Cut(_, offset) => CutAt(r, offset)
    case StartFetching(_) => r.(role := Fetching)
    case Copy(m, epochs, hw) =>
      // Records that all lie before the leader's log were never compared with it, so they go.
      var start := if m.start >= r.end then m.start else r.start;
      if m.inRange
      then r.(epochs := Spliced(r.epochs, r.end, epochs), start := start, hw := Max(start, hw), end := m.upTo)
      else r.(start := m.start, hw := m.start, flushed := m.start, end := m.start)
    case CompareAgain => if r.role == Fetching then r.(role := Truncating) else r
    case _ => r
  }

  // What a replica reports of its log while the partition has no leader. `hasLost` says that it may lack records.
  datatype Extent = Extent(epochs: Epochs, start: int, end: int, hasLost: bool)

  // What a controller does about a partition. `suspects` are the replicas that have reported a loss of records.
  datatype Decision =
    | Write(version: int, next: Stored, suspects: set<int>, logs: map<int, Extent>, minInSync: int, mayBeUnclean: bool)
    | Command(state: Stored)                    // to a broker, or to its own later steps
    | Dismiss(broker: int, epoch: int)          // tells a broker to delete its log
    | Readmit(broker: int, hasLost: bool)       // clears the report of a loss or a restart, so that the broker serves

  // `known` is the last state that the controller has read or stored. It may be long out of date.
  function JudgeController(known: Stored, d: Decision): Guard {
    match d
    case Write(version, next, suspects, _, minInSync, _) =>
      // CTRL-LEAD-6: the controller writes on the version that it knows.
      if !(version == known.version) then ReplacesKnownVersion else
      // CTRL-LEAD-7: each write of the controller begins the next leader epoch.
      if !(next.epoch == known.epoch + 1) then BeginsAnEpoch else
      // CTRL-LEAD-5: the controller makes nobody electable but a new leader.
      if !(forall b | b in next.electable :: b in known.electable || b == next.leader >= 0) then AddsNobody else
      // CTRL-LEAD-4: only a comparison of logs, the last resort or an unclean election trusts one more replica.
      if !(Newcomers(known, d) == {} || IsCompared(known, d) || AcceptsLoss(known, d)) then ComparesLogs else
      // CTRL-ELR-1: the controller drops an intact replica from both ISR and ELR only if enough others remain.
      if !(known.electable - suspects <= next.electable || IsEnough(next, minInSync) || AcceptsLoss(known, d))
      then ControllerKeepsEnough else
      JudgeState(next)
    case Command(state) =>
      // CTRL-SEND-1: the controller believes and sends a state only after it is stored.
      if !(state == known) then SendsOnlyStored else
      Allowed
    case Dismiss(b, epoch) =>
      // CTRL-MOVE-6: only a broker that is no replica in the command's epoch is told to delete its log.
      if !(b !in known.replicas && epoch == known.epoch) then DismissesOnlyFormer else
      Allowed
    case Readmit(b, hasLost) =>
      // CTRL-REBOOT-2: a broker that has restarted serves only once it can't lead unseen, or is the only candidate.
      if !(b !in (if hasLost then known.electable else Trusted(known)) || AcceptsLoss(known, d))
      then SuspectHasLeft else
      Allowed
  }

  // Judges a partition's first state, and each later one of a controller.
  function JudgeState(s: Stored): Guard {
    // CTRL-LEAD-5: the leader is a trusted member of the ISR or ELR, and their members are replicas.
    if !((s.leader < 0 || s.leader in Trusted(s)) && s.electable <= s.replicas) then ListsAreNested else
    Allowed
  }

  // An unclean election, or the last resort when no other replica that may be intact is electable.
  predicate AcceptsLoss(known: Stored, d: Decision) {
    match d
    case Write(_, next, suspects, _, _, mayBeUnclean) =>
      && next.electable == {next.leader} && next.leader !in Trusted(known) - suspects
      && (mayBeUnclean || known.electable <= suspects || known.electable == next.electable)
    case Readmit(b, _) => known.electable == {b}
    case _ => false
  }

  // The replicas that may lead without showing their logs.
  function Trusted(s: Stored): set<int> { s.electable - s.restarted }

  function Newcomers(known: Stored, d: Decision): set<int> {
    if d.Write? then Trusted(d.next) - Trusted(known) else {}
  }

  // The newcomers' logs are no shorter than that of a trusted leader, or than enough others to outvote one old disk. A
  // replica that is known to lack records counts too, because the other disks are then the good ones.
  predicate IsCompared(known: Stored, d: Decision) {
    && d.Write? && known.leader < 0 && Newcomers(known, d) <= d.logs.Keys
    && var witnesses := Witnesses(known, d);
    || d.next.leader in witnesses * Trusted(known)
    || (witnesses != {} && |witnesses + Lacking(d.logs)| >= Min(d.minInSync, |known.electable - d.suspects|))
  }

  // The electable replicas whose logs are no longer than any newcomer's. Length says nothing about logs that fork.
  function Witnesses(known: Stored, d: Decision): set<int>
    requires d.Write?
  {
    set w | w in d.logs && w in known.electable - d.suspects
            && forall b | b in Newcomers(known, d) && b in d.logs :: !IsBehind(d.logs[b], d.logs[w])
  }

  predicate IsBehind(a: Extent, b: Extent) {
    a.end < b.end && (a.end <= Max(a.start, b.start) || EpochAt(a.epochs, a.end - 1) == EpochAt(b.epochs, a.end - 1))
  }

  function Lacking(logs: map<int, Extent>): set<int> { set b | b in logs && logs[b].hasLost }

  const NoLead := Lead(Stored(-1, -1, -1, {}, {}, {}), {}, 0, map[])

  function NewReplica(me: int): Replica { Replica(me, -1, Offline, NoLead, NoEpoch, 0, 0, 0, 0) }

  function CutAt(r: Replica, end: int): Replica {
    r.(start := Min(r.start, end), hw := Min(r.hw, end), flushed := Min(r.flushed, end), end := end)
  }

  predicate IsLeaders(a: Action) {
    a.Append? || a.Note? || a.Commit? || a.Propose? || a.Learn? || a.Answer? || a.Respond? || a.ReportEnd?
  }

  predicate IsEnough(s: Stored, minInSync: int) { |s.electable| >= Min(minInSync, |s.replicas|) }

  function SpanOf(r: Replica, b: int): Span { if b in r.lead.followers then r.lead.followers[b] else Span(-1, -1) }

  predicate AllHave(r: Replica, brokers: set<int>, offset: int) {
    forall b | b in brokers :: b == r.me || SpanOf(r, b).end >= offset
  }

  function Refreshed(lead: Lead, state: Stored): Lead {
    lead.(known := if state.version > lead.known.version then state else lead.known.(replicas := state.replicas),
          followers := map b | b in lead.followers && b in state.replicas :: lead.followers[b])
  }

  function EpochAt(e: Epochs, offset: int): int {
    if e.NoEpoch? then -1 else if e.start <= offset then e.epoch else EpochAt(e.earlier, offset)
  }

  // The epochs of `low` below the offset, and those of `high` from there on.
  function Spliced(low: Epochs, offset: int, high: Epochs): Epochs {
    if high.Epoch? && high.start > offset then high.(earlier := Spliced(low, offset, high.earlier))
    else Epoch(EpochAt(high, offset), offset, low)
  }

  predicate SameEpochs(a: Epochs, b: Epochs, from: int, upTo: int)
    decreases a, b, upTo - from
  {
    if upTo <= from then true
    else if a.NoEpoch? || b.NoEpoch? then false
    else if a.start >= upTo then SameEpochs(a.earlier, b, from, upTo)
    else if b.start >= upTo then SameEpochs(a, b.earlier, from, upTo)
    else if a.epoch != b.epoch then false
    else SameEpochs(a, b, from, Max(a.start, b.start))
  }

  function Min(a: int, b: int): int { if a < b then a else b }

  function Max(a: int, b: int): int { if a < b then b else a }
}
