// What one server of ZAB may do. Zab.Theorems.dfy proves that any ensemble of such servers is safe, and the compiled
// form of this file judges each step of the real Peer.
//
// A step is a row of events: its input, its effects, and last its new state. Judge says whether an event is allowed,
// and Next what the server knows afterwards. There are no elections and no timers, because they decide only progress.
module Zab {
  datatype Option<T> = None | Some(value: T)

  datatype Zxid = Zxid(epoch: nat, counter: nat)

  const Zero := Zxid(0, 0)

  predicate AtMost(a: Zxid, b: Zxid) { a.epoch < b.epoch || (a.epoch == b.epoch && a.counter <= b.counter) }

  function Max(a: Zxid, b: Zxid): Zxid { if AtMost(a, b) then b else a }

  // The last zxid of each epoch identifies a history. A snapshot hides the epochs before the oldest.
  datatype History = Oldest(last: Zxid) | Later(last: Zxid, earlier: History)

  predicate Has(h: History, z: Zxid) {
    if z.epoch == h.last.epoch then z == h.last || 0 < z.counter < h.last.counter else h.Later? && Has(h.earlier, z)
  }

  function Successor(h: History, z: Zxid): Option<Zxid> {
    if z.epoch == h.last.epoch then (if z.counter < h.last.counter then Some(Zxid(z.epoch, z.counter + 1)) else None)
    else if h.Oldest? then None
    else if z == h.earlier.last then Some(Zxid(h.last.epoch, 1))
    else Successor(h.earlier, z)
  }

  function CutAt(h: History, z: Zxid): History {
    if z.epoch == h.last.epoch then h.(last := z) else if h.Later? then CutAt(h.earlier, z) else Oldest(z)
  }

  predicate IsEndOf(part: History, h: History) {
    part.last == h.last && (part.Later? ==> h.Later? && IsEndOf(part.earlier, h.earlier))
  }

  // The members from the transaction `at` on, or the founders at Zero. A quorum has a majority of both lists, which
  // differ only during a change.
  datatype Members = Members(at: Zxid, former: seq<nat>, voters: seq<nat>)

  // The members that a history has had, the last first. A snapshot hides those before its own.
  datatype Roster = Hidden | Roster(members: Members, earlier: Roster)

  function UpTo(r: Roster, z: Zxid): Roster { if r.Hidden? || AtMost(r.members.at, z) then r else UpTo(r.earlier, z) }

  predicate IsTopOf(part: Roster, r: Roster) {
    part.Roster? ==> r.Roster? && part.members == r.members && IsTopOf(part.earlier, r.earlier)
  }

  function ChangeAt(m: Members, z: Zxid): Option<Members> { if m.at == z then Some(m) else None }

  datatype Disk = Disk(accepted: nat, current: nat, history: History, roster: Roster, votes: bool)

  datatype Write =
    | AcceptEpoch(epoch: nat) | EnterEpoch(epoch: nat) | GainVote
    | Append(zxid: Zxid, change: Option<Members>) | Truncate(zxid: Zxid) | InstallSnapshot(zxid: Zxid, members: Members)

  function Apply(d: Disk, w: Write): Disk {
    match w
    case AcceptEpoch(e) => d.(accepted := e)
    case EnterEpoch(e) => d.(current := e)
    case GainVote => d.(votes := true)
    case Append(z, change) =>
      d.(history := if z.epoch == d.history.last.epoch then d.history.(last := z) else Later(z, d.history),
         roster := if change.Some? then Roster(change.value, d.roster) else d.roster)
    case Truncate(z) => d.(history := CutAt(d.history, z), roster := UpTo(d.roster, z))
    case InstallSnapshot(z, members) => d.(history := Oldest(z), roster := Roster(members, Hidden))
  }

  // DIFF is a Trunc that removes nothing, and UPTODATE is a Commit. NeverAccepted is a NOTIFICATION of a server without
  // an epoch, and HasVote the CEPOCH of a voter. No other message matters.
  datatype Message =
    | NeverAccepted | HasVote | NewEpoch(epoch: nat) | AckEpoch(promised: bool, current: nat, history: History)
    | Trunc(zxid: Zxid) | Snap(zxid: Zxid, members: Members) | NewLeader(zxid: Zxid) | AckNewLeader(zxid: Zxid)
    | Propose(zxid: Zxid, change: Option<Members>) | Ack(zxid: Zxid) | Commit(zxid: Zxid)

  // Few messages name their epoch, so a link serves only one. It is spent by NewEpoch or AckEpoch, or when it closes.
  datatype Use = Fresh | Invited(epoch: nat) | Spent

  datatype Link = Link(use: Use, neverAccepted: bool, hasVote: bool)

  // `current` is the learner's current epoch, if its answer was a promise.
  datatype Stage = Absent | Asked | Answered(history: History, current: Option<nat>) | SentUpTo(zxid: Zxid)

  datatype Learner = Learner(stage: Stage, promised: bool, stores: Option<Zxid>)

  datatype Phase = Discovery | Synchronization | Broadcast

  // A role belongs to the accepted epoch. A follower is `copying` from Trunc or Snap on. It has yet to issue the write
  // that is `due`, may load the `snapshot`, and knows its `target` from NewLeader. A leader that is catching up has
  // given up its epoch. It copies what its `donor` has reported, of which one part `came` in this step.
  datatype Role =
    | Looking
    | Follower(leader: nat, copying: bool, due: Option<Write>, snapshot: Option<Zxid>, target: Option<Zxid>)
    | Leader(phase: Phase, learners: seq<Learner>)
    | CatchingUp(donor: nat, current: nat, history: History, came: Option<Write>)

  // Servers are numbered from 0. Any of them may lead, promise and acknowledge, but counts only where the leader's
  // members name it.
  datatype Server = Server(
    self: nat,
    listed: seq<nat>,    // the voters according to its settings, whom it asks whether the ensemble is new
    written: Disk,       // the disk once all issued writes have finished
    synced: Disk,        // what is on the disk at least
    mayPromise: bool,    // it has raised its accepted epoch, and has done nothing in that epoch yet
    committed: Zxid, delivered: Zxid, links: seq<Link>, role: Role)

  datatype Event =
    // Inputs
    | Connected(peer: nat) | Received(peer: nat, message: Message) | Persisted(write: Write) | Recalled(zxid: Zxid)
    // Effects
    | Send(peer: nat, message: Message) | Persist(write: Write)
    | Deliver(zxid: Zxid) | Restore(zxid: Zxid) | TakeSnapshot(zxid: Zxid, members: Members)
    // Decisions that show only in the state: a leader promises its epoch to itself, or commits; any server forgets.
    | Stand | Decide(zxid: Zxid) | Become(state: Server)

  predicate IsShaped(s: Server) { s.role.Leader? ==> |s.role.learners| == |s.links| }

  predicate Fits(s: Server, e: Event) {
    && IsShaped(s)
    && (e.Connected? || e.Received? || e.Send? ==> e.peer < |s.links|)
    && (e.Become? ==>
          IsShaped(e.state) && e.state.self == s.self && e.state.listed == s.listed && |e.state.links| == |s.links|)
  }

  function Start(self: nat, listed: seq<nat>, servers: nat, disk: Disk, snapshot: Zxid): Server {
    Server(self, listed, disk, disk, false, Zero, snapshot, seq(servers, _ => Link(Spent, false, false)), Looking)
  }

  // ---- What a server may do

  datatype Guard =
    | Allowed
    | StandsOnce | StandsOnDisk | StandsAsVoter | CommitsAsLeader | CommitsByQuorum
    | DeliversInOrder | DeliversCommitted | RestoresWhatItGot | SnapshotsDelivered
    | AcceptsUpwards | EntersAccepted | BeginsByQuorum | EntersAfterHistory | EarnsVote
    | CopiesLeader | ProposesEstablished | ProposesNext | ProposesAfterDelivering
    | AdmitsEpochs | AdmitsLoss | AnnouncesOwnEpoch | LeadsOnFreshLink
    | AnswersAccepted | ReportsHistory | PromisesOnce | PromisesOnDisk | PromisesAsVoter
    | SynchronizesAfterPromises | TruncatesAtCommonPoint | SnapshotLosesNothing | SendsWithoutGap | NamesWholeHistory
    | AcksOwnLeader | AcksOnDisk | AcksAsVoter | AnnouncesCommitted
    | RemembersWrites | AwaitsDisk | RemembersPromise | RemembersDeliveries | RemembersLinks | FollowsWhatCame
    | CountsWhatCame
    | CommitsLastChange | ChangesFromVoters | ChangesOneAtATime
    | SnapshotsMembers | SendsMembers | SendsChange | RemembersMembers
    | DonatesOwnSnapshot | DonatesOwnHistory | CatchesUpForwards | AdoptsEpochLast | CutsAtCommonPoint | KeepsDelivered
    | CopiesDonor | CopiesWithoutGap | CopiesLaterSnapshot | RemembersDonor

  function Judge(s: Server, e: Event): Guard
    requires Fits(s, e)
  {
    match e
    case Connected(_) | Received(_, _) | Persisted(_) | Recalled(_) => Allowed
    case Send(p, m) => if Donates(s, p, m) then JudgeDonation(s, m) else JudgeSend(s, p, m)
    case Persist(w) => if s.role.CatchingUp? && Copies(w) then JudgeCatchUp(s, w) else JudgeWrite(s, w)
    case Become(t) => JudgeState(s, t)
    case Stand =>
      // ZAB-DISC-2: a leader's epoch is later than any that it had accepted.
      if !(s.mayPromise) then StandsOnce else
      // ZAB-DISC-4: a leader counts its own promise only when the epoch is on its disk.
      if !(s.synced.accepted == s.written.accepted) then StandsOnDisk else
      // ZAB-VOTE-1: a server that may have lost data doesn't lead.
      if !(s.synced.votes) then StandsAsVoter else
      Allowed
    case Decide(z) =>
      // ZAB-BCAST-6: only a leader with the promises of a quorum commits, and only its own history.
      if !(HasBegun(s) && Has(s.written.history, z)) then CommitsAsLeader else
      // ZAB-BCAST-5: a leader commits only what a quorum has on disk together with its epoch.
      if !(HasQuorum(s, Holders(s, z))) then CommitsByQuorum else
      // ZAB-RECONF-5: a leader's commit includes the last change of members in its history.
      if !(AtMost(LastChange(s), z)) then CommitsLastChange else
      Allowed
    case Deliver(z) =>
      // ZAB-BCAST-7: a server delivers the transactions of its history in order, and each once.
      if !(Successor(s.written.history, s.delivered) == Some(z)) then DeliversInOrder else
      // ZAB-SYNC-13: a server delivers only what it knows to be committed.
      if !(IsCommitted(s, z)) then DeliversCommitted else
      Allowed
    case Restore(z) =>
      // ZAB-SYNC-7: a server loads only the snapshot of the history that it copies, and writes it too.
      if !(HasGotSnapshot(s.role, z) && AtMost(z, Last(s))) then RestoresWhatItGot else
      Allowed
    case TakeSnapshot(z, members) =>
      // ZAB-DISK-4: a snapshot is named after the last commit that the server has delivered.
      if !(z == s.delivered && AtMost(z, s.committed)) then SnapshotsDelivered else
      // ZAB-RECONF-1: a snapshot has the members that are in force at its zxid.
      if !(AreInForce(s, members, z)) then SnapshotsMembers else
      Allowed
  }

  function JudgeWrite(s: Server, w: Write): Guard {
    if w.AcceptEpoch? then
      // ZAB-DISC-5: the accepted epoch never decreases.
      if !(w.epoch >= s.written.accepted) then AcceptsUpwards else
      Allowed
    else if w.EnterEpoch? then
      // ZAB-SYNC-8: a server enters only the epoch that it has accepted.
      if !(w.epoch == s.written.accepted) then EntersAccepted else
      // ZAB-DISC-8: an epoch begins with the promises of a quorum whose histories are no more recent than the leader's.
      if !(s.role.Leader? ==> HasBegun(s) || HasQuorum(s, Promisers(s))) then BeginsByQuorum else
      // ZAB-SYNC-8: a follower enters an epoch only after the leader's whole history.
      if !(s.role.Leader? || (s.role.Follower? && s.role.target.Some?)) then EntersAfterHistory else
      Allowed
    else if w.GainVote? then
      // ZAB-VOTE-4: a server gains its vote by a commit beyond NEWLEADER, or if all others are new (ZAB-VOTE-2).
      if !(HasSeenFreshCommit(s) || AllOthersAreNew(s)) then EarnsVote else
      Allowed
    else if !s.role.Leader? then
      // ZAB-SYNC-5: a follower changes its history only as its leader has just said.
      if !(s.role.Follower? && s.role.due == Some(w)) then CopiesLeader else
      Allowed
    else
      var epoch, roster := s.written.accepted, s.written.roster;
      // ZAB-BCAST-1: only an established leader proposes.
      if !(s.role.phase.Broadcast?) then ProposesEstablished else
      // ZAB-BCAST-2: a leader only appends, with the next number of its epoch.
      if !(w.Append? && w.zxid == Zxid(epoch, if Last(s).epoch == epoch then Last(s).counter + 1 else 1))
      then ProposesNext else
      // ZAB-SYNC-11: a leader delivers its initial history before it proposes.
      if !(Last(s).epoch == epoch || s.delivered == Last(s)) then ProposesAfterDelivering else
      if !w.Append? || w.change.None? then Allowed else
      // ZAB-RECONF-4: the quorums of new members include a majority of the voters before them.
      if !(w.change.value.at == w.zxid && roster.Roster? && w.change.value.former == roster.members.voters)
      then ChangesFromVoters else
      // ZAB-RECONF-3: a leader changes the members only when their last change is delivered, or on a quorum's disks.
      if !(AtMost(LastChange(s), s.delivered) || HasQuorum(s, Holders(s, LastChange(s)))) then ChangesOneAtATime else
      Allowed
  }

  function JudgeSend(s: Server, p: nat, m: Message): Guard
    requires p < |s.links|
  {
    var stage := LearnerOf(s, p).stage;
    match m
    case NeverAccepted =>
      // ZAB-VOTE-2: a server that has accepted an epoch says so.
      if !(s.synced.accepted == 0) then AdmitsEpochs else
      Allowed
    case HasVote =>
      // ZAB-VOTE-1: a server that may have lost data says so.
      if !(s.synced.votes) then AdmitsLoss else
      Allowed
    case NewEpoch(epoch) =>
      // ZAB-DISC-4: a leader sends NEWEPOCH only for the epoch that it has accepted on its own disk.
      if !(s.role.Leader? && epoch == s.written.accepted) then AnnouncesOwnEpoch else
      // ZAB-BEAT-5: a link carries only one NEWEPOCH.
      if !(!s.links[p].use.Spent?) then LeadsOnFreshLink else
      Allowed
    case AckEpoch(promised, current, history) =>
      if AsksForHistory(s, p, m) then Allowed else
      // ZAB-DISC-5: a server answers NEWEPOCH once, and only if that is its accepted epoch.
      if !(s.links[p].use == Invited(s.written.accepted)) then AnswersAccepted else
      // ZAB-DISC-6: ACKEPOCH reports the history that the disk will have.
      if !(current == s.written.current && IsEndOf(history, s.written.history)) then ReportsHistory else
      // ZAB-DISC-5: a server promises each epoch once.
      if !(promised ==> s.mayPromise) then PromisesOnce else
      // ZAB-DISC-5: a server promises an epoch only when that is on its disk.
      if !(promised ==> s.synced.accepted == s.written.accepted) then PromisesOnDisk else
      // ZAB-VOTE-1: a server that may have lost data promises nothing.
      if !(promised ==> s.synced.votes) then PromisesAsVoter else
      Allowed
    case Trunc(_) | Snap(_, _) =>
      // ZAB-SYNC-1: a leader sends its history only after a quorum has promised.
      if !(HasBegun(s)) then SynchronizesAfterPromises else
      // ZAB-SYNC-2: DIFF and TRUNC name the last transaction that leader and follower share.
      if !(m.Trunc? ==> stage.Answered? && PartAt(s.written.history, stage.history, m.zxid))
      then TruncatesAtCommonPoint else
      // ZAB-SYNC-6: SNAP holds what the leader has delivered, and reaches at least as far as the follower's history.
      if !(m.Snap? ==> stage.Answered? && m.zxid == s.delivered && AtMost(stage.history.last, m.zxid))
      then SnapshotLosesNothing else
      // ZAB-RECONF-1: SNAP has the members that are in force at its zxid.
      if !(m.Snap? ==> AreInForce(s, m.members, m.zxid)) then SendsMembers else
      Allowed
    case Propose(z, change) =>
      // ZAB-SYNC-3: a leader sends its history to each follower without a gap.
      if !(stage.SentUpTo? && Successor(s.written.history, stage.zxid) == Some(z)) then SendsWithoutGap else
      // ZAB-RECONF-1: PROPOSE changes the members just as that transaction does in the leader's history.
      if !(IsChangeAt(s, change, z)) then SendsChange else
      Allowed
    case NewLeader(z) =>
      // ZAB-SYNC-1: NEWLEADER names the end of the leader's history.
      if !(stage.SentUpTo? && z == Last(s)) then NamesWholeHistory else
      Allowed
    case AckNewLeader(_) | Ack(_) =>
      // ZAB-DISK-2: a server acknowledges only to the leader of its accepted epoch.
      if !(Follows(s, p)) then AcksOwnLeader else
      // ZAB-SYNC-9: a follower acknowledges only what is on its disk together with the leader's epoch (ZAB-BCAST-4).
      if !(Stores(s, m.zxid)) then AcksOnDisk else
      // ZAB-BCAST-4: a server that may have lost data sends no ACK.
      if !(m.Ack? ==> s.synced.votes) then AcksAsVoter else
      Allowed
    case Commit(z) =>
      // ZAB-SYNC-12: a leader announces only commits, and only to its followers.
      if !(!stage.Absent? && (z == s.delivered || IsCommitted(s, z))) then AnnouncesCommitted else
      Allowed
  }

  // A donor answers only for the content of what it sends. The order is judged where it is written.
  function JudgeDonation(s: Server, m: Message): Guard {
    // ZAB-DISC-10: a follower's SNAP holds what it has delivered, with the members that are in force there.
    if !(m.Snap? ==> m.zxid == s.delivered && AreInForce(s, m.members, m.zxid)) then DonatesOwnSnapshot else
    // ZAB-DISC-10: a follower's PROPOSE is a transaction of its history, with the same change of members.
    if !(m.Propose? ==> Has(s.written.history, m.zxid) && IsChangeAt(s, m.change, m.zxid)) then DonatesOwnHistory else
    Allowed
  }

  function JudgeCatchUp(s: Server, w: Write): Guard
    requires s.role.CatchingUp?
  {
    var r := s.role;
    // ZAB-DISC-10: a leader copies only a history that is at least as recent as its own.
    if !(NoMoreRecent(s.written.current, Last(s), r.current, r.history.last)) then CatchesUpForwards else
    // ZAB-DISC-11: a leader that catches up enters only the follower's current epoch, and only after its whole history.
    if !(w.EnterEpoch? ==> w.epoch == r.current && Last(s) == r.history.last) then AdoptsEpochLast else
    // ZAB-DISC-11: a leader cuts its history at the last transaction that it shares with the follower.
    if !(w.Truncate? ==> PartAt(r.history, s.written.history, w.zxid)) then CutsAtCommonPoint else
    // ZAB-DISC-11: a leader removes nothing that it has delivered.
    if !(w.Truncate? ==> AtMost(s.delivered, w.zxid)) then KeepsDelivered else
    // ZAB-DISC-11: a leader that catches up adds only what the follower has just sent.
    if !(w.Append? || w.InstallSnapshot? ==> r.came == Some(w)) then CopiesDonor else
    // ZAB-DISC-11: a leader copies the history that the follower has reported, without a gap.
    if !(w.Append? ==> Successor(r.history, Last(s)) == Some(w.zxid)) then CopiesWithoutGap else
    // ZAB-DISC-11: a leader installs only a snapshot between the end of its own history and that of the follower's.
    if !(w.InstallSnapshot? ==> AtMost(Last(s), w.zxid) && AtMost(w.zxid, r.history.last)) then CopiesLaterSnapshot else
    Allowed
  }

  // At the end of a step, a server may know less than its events have told it, but nothing else.
  function JudgeState(s: Server, t: Server): Guard
    requires Fits(s, Become(t))
  {
    // ZAB-DISK-2: a server's memory has what its writes will leave on the disk.
    if !(SameEpochs(t.written, s.written) && IsEndOf(t.written.history, s.written.history)
         && t.written.votes == s.written.votes) then RemembersWrites else
    // ZAB-RECONF-1: a server's members are those of its history.
    if !(IsTopOf(t.written.roster, s.written.roster)) then RemembersMembers else
    // ZAB-DISK-1: a server counts on a write only when that has finished.
    if !(SameEpochs(t.synced, s.synced) && AtMost(t.synced.history.last, s.synced.history.last)
         && (t.synced.votes ==> s.synced.votes)) then AwaitsDisk else
    // ZAB-DISC-5: a server prepares a promise only for an epoch that is new to it.
    if !(t.mayPromise ==> s.mayPromise) then RemembersPromise else
    // ZAB-BCAST-7: a server knows what it has delivered, and makes up no commit.
    if !(t.delivered == s.delivered
         && (t.committed == Zero || t.committed == s.committed || IsCommitted(s, t.committed)))
    then RemembersDeliveries else
    // ZAB-BEAT-5: a server closes the links of a role that it gives up, and makes up nothing that a link has carried.
    if !(forall p | 0 <= p < |s.links| :: LinkWithin(t.links[p], s.links[p])) then RemembersLinks else
    // ZAB-SYNC-5: a follower writes all that its leader sends, or else leaves it (ZAB-BCAST-3).
    if !(t.role.Follower? ==> s.role.Follower? && t.role == s.role.(snapshot := None)) then FollowsWhatCame else
    // ZAB-DISC-10: a leader catches up only with the follower that it has asked, and with what that has reported.
    if !(t.role.CatchingUp? ==> s.role.CatchingUp? && t.role == s.role.(came := None)) then RemembersDonor else
    // ZAB-SYNC-10: a leader counts only what it has sent, and the valid promises and acknowledgements that have come.
    if !(t.role.Leader? ==>
           && s.role.Leader? && t.role.phase == s.role.phase
           && forall p | 0 <= p < |s.links| :: LearnerWithin(t.role.learners[p], s.role.learners[p]))
    then CountsWhatCame else
    Allowed
  }

  // ---- What a server knows

  function Next(s: Server, e: Event): Server
    requires Fits(s, e)
  {
    match e
    case Connected(p) =>
      var left := if Follows(s, p) || HasDonor(s, p) then s.(role := Looking) else WithStage(s, p, Absent);
      left.(links := s.links[p := Link(Fresh, false, false)])
    case Received(p, m) => Hear(s, p, m)
    case Persisted(w) => s.(synced := Apply(s.synced, w))
    case Recalled(z) => s.(committed := Max(s.committed, z))
    case Send(p, m) => Say(s, p, m)
    case Persist(w) => Issue(s, w)
    case Deliver(_) | Restore(_) => s.(delivered := e.zxid)
    case TakeSnapshot(_, _) => s
    case Stand =>
      s.(mayPromise := false, role := Leader(Discovery, seq(|s.links|, p => Learner(Absent, p == s.self, None))))
    case Decide(z) =>
      s.(committed := Max(s.committed, z), role := if s.role.Leader? then s.role.(phase := Broadcast) else s.role)
    case Become(t) => t
  }

  function Issue(s: Server, w: Write): Server {
    var t := s.(written := Apply(s.written, w));
    if w.AcceptEpoch? && w.epoch > s.written.accepted then t.(mayPromise := true, role := Looking)
    else if w.EnterEpoch? && s.role.Leader? && !HasBegun(s) then t.(role := s.role.(phase := Synchronization))
    else if s.role.Follower? && s.role.due == Some(w) then t.(role := s.role.(due := None))
    else t
  }

  function Say(s: Server, p: nat, m: Message): Server
    requires p < |s.links|
  {
    var stage := LearnerOf(s, p).stage;
    if m.NewEpoch? then WithStage(WithUse(s, p, Spent), p, Asked)
    else if AsksForHistory(s, p, m) then s.(role := CatchingUp(p, stage.current.value, stage.history, None))
    else if m.AckEpoch? then WithUse(s, p, Spent).(mayPromise := false, role := Follower(p, false, None, None, None))
    else if m.Trunc? || m.Snap? || m.Propose? then WithStage(s, p, SentUpTo(m.zxid))
    else s
  }

  function Hear(s: Server, p: nat, m: Message): Server
    requires p < |s.links|
  {
    if m.NeverAccepted? then s.(links := s.links[p := s.links[p].(neverAccepted := true)])
    else if m.HasVote? then s.(links := s.links[p := s.links[p].(hasVote := true)])
    else if m.NewEpoch? && s.links[p].use.Fresh? then WithUse(s, p, Invited(m.epoch))
    else if Follows(s, p) then HearLeader(s, m)
    else if HasDonor(s, p) && m.Snap? then s.(role := s.role.(came := Some(InstallSnapshot(m.zxid, m.members))))
    else if HasDonor(s, p) && m.Propose? then s.(role := s.role.(came := Some(Append(m.zxid, m.change))))
    else if !LearnerOf(s, p).stage.Absent? then WithLearner(s, p, HearLearner(s, p, m))
    else s
  }

  function HearLeader(s: Server, m: Message): Server
    requires s.role.Follower?
  {
    var r := s.role;
    if m.Commit? && s.synced.accepted == s.written.accepted then s.(committed := Max(s.committed, m.zxid))
    else if m.Trunc? && !r.copying then
      s.(role := r.(copying := true, due := if m.zxid == Last(s) then None else Some(Truncate(m.zxid))))
    else if m.Snap? && !r.copying then
      s.(role := r.(copying := true, due := Some(InstallSnapshot(m.zxid, m.members)), snapshot := Some(m.zxid)))
    else if m.Propose? && r.copying && r.due.None? then s.(role := r.(due := Some(Append(m.zxid, m.change))))
    else if m == NewLeader(Last(s)) && r.copying && r.due.None? then s.(role := r.(target := Some(m.zxid)))
    else if m.Trunc? || m.Snap? || m.Propose? then s.(role := Looking)
    else s
  }

  // A promise counts only if the history behind it is no more recent than the leader's (ZAB-DISC-7).
  function HearLearner(s: Server, p: nat, m: Message): Learner
    requires p < |s.links|
  {
    var l := LearnerOf(s, p);
    if m.AckEpoch? then
      var counts := m.promised && NoMoreRecent(m.current, m.history.last, s.written.current, Last(s));
      l.(stage := Answered(m.history, if m.promised then Some(m.current) else None), promised := l.promised || counts)
    else if m.Ack? || (m.AckNewLeader? && s.links[p].hasVote) then
      l.(stores := Some(if l.stores.Some? then Max(l.stores.value, m.zxid) else m.zxid))
    else l
  }

  // ---- The words of the guards

  function Last(s: Server): Zxid { s.written.history.last }

  predicate Follows(s: Server, p: nat) { s.role.Follower? && s.role.leader == p }

  predicate HasDonor(s: Server, p: nat) { s.role.CatchingUp? && s.role.donor == p }

  // A leader may ask any server that has promised its epoch, and needs no quorum for that (ZAB-DISC-10).
  predicate AsksForHistory(s: Server, p: nat, m: Message) {
    m.AckEpoch? && LearnerOf(s, p).stage.Answered? && LearnerOf(s, p).stage.current.Some?
  }

  predicate Donates(s: Server, p: nat, m: Message) {
    Follows(s, p) && !s.role.copying && (m.Trunc? || m.Snap? || m.Propose? || m.NewLeader?)
  }

  predicate Copies(w: Write) { !w.AcceptEpoch? && !w.GainVote? }

  predicate HasGotSnapshot(r: Role, z: Zxid) {
    || (r.Follower? && r.snapshot == Some(z))
    || (r.CatchingUp? && r.came.Some? && r.came.value.InstallSnapshot? && r.came.value.zxid == z)
  }

  predicate HasBegun(s: Server) { s.role.Leader? && !s.role.phase.Discovery? }

  predicate NoMoreRecent(current: nat, last: Zxid, thanCurrent: nat, thanLast: Zxid) {
    current < thanCurrent || (current == thanCurrent && AtMost(last, thanLast))
  }

  function LastChange(s: Server): Zxid { if s.written.roster.Roster? then s.written.roster.members.at else Zero }

  predicate AreInForce(s: Server, m: Members, z: Zxid) { IsTopOf(Roster(m, Hidden), UpTo(s.written.roster, z)) }

  predicate IsChangeAt(s: Server, change: Option<Members>, z: Zxid) {
    var roster := UpTo(s.written.roster, z);
    roster.Roster? && change == ChangeAt(roster.members, z)
  }

  // The last members of a history decide, whether or not they are committed (ZAB-RECONF-1).
  predicate HasQuorum(s: Server, counts: nat -> bool) {
    s.written.roster.Roster? && IsQuorum(s.written.roster.members, counts)
  }

  predicate IsQuorum(m: Members, counts: nat -> bool) {
    IsMajority(m.voters, counts) && (m.former == m.voters || IsMajority(m.former, counts))
  }

  predicate IsMajority(voters: seq<nat>, counts: nat -> bool) { 2 * Count(voters, |voters|, counts) > |voters| }

  function Count(voters: seq<nat>, below: nat, counts: nat -> bool): nat
    requires below <= |voters|
  {
    if below == 0 then 0 else Count(voters, below - 1, counts) + (if counts(voters[below - 1]) then 1 else 0)
  }

  function Promisers(s: Server): nat -> bool { (p: nat) => LearnerOf(s, p).promised }

  function Holders(s: Server, z: Zxid): nat -> bool {
    (p: nat) => if p == s.self then Stores(s, z) else Reaches(LearnerOf(s, p).stores, z)
  }

  predicate Reaches(stores: Option<Zxid>, z: Zxid) { stores.Some? && AtMost(z, stores.value) }

  // What is delivered is committed already, so it may be acknowledged before it is in the log.
  predicate Stores(s: Server, z: Zxid) {
    s.synced.current == s.written.accepted && (AtMost(z, s.synced.history.last) || AtMost(z, s.delivered))
  }

  // A commit beyond the history vouches for it only if the history has reached the commit's epoch (ZAB-DISK-10).
  predicate IsCommitted(s: Server, z: Zxid) {
    AtMost(z, s.committed) && (z == s.delivered || (Has(s.written.history, z) && s.committed.epoch <= Last(s).epoch))
  }

  predicate PartAt(own: History, other: History, z: Zxid) {
    Has(own, z) && Has(other, z) && (Successor(own, z).None? || Successor(own, z) != Successor(other, z))
  }

  predicate HasSeenFreshCommit(s: Server) {
    && s.role.Follower? && s.role.target.Some? && !AtMost(s.delivered, s.role.target.value)
    && s.written.current == s.written.accepted
  }

  predicate AllOthersAreNew(s: Server) {
    s.self in s.listed && forall p | 0 <= p < |s.links| :: p in s.listed && p != s.self ==> s.links[p].neverAccepted
  }

  predicate SameEpochs(a: Disk, b: Disk) { a.accepted == b.accepted && a.current == b.current }

  predicate LinkWithin(a: Link, b: Link) {
    && (a.use == b.use || a.use.Spent? || (a.use.Fresh? && b.use.Invited?))
    && (a.neverAccepted ==> b.neverAccepted) && (a.hasVote ==> b.hasVote)
  }

  predicate LearnerWithin(a: Learner, b: Learner) {
    && (a.stage == b.stage || a.stage.Absent? || (b.stage.Answered? && a.stage == b.stage.(current := None)))
    && (a.promised ==> b.promised) && (a.stores.Some? ==> Reaches(b.stores, a.stores.value))
  }

  function LearnerOf(s: Server, p: nat): Learner {
    if s.role.Leader? && p < |s.role.learners| then s.role.learners[p] else Learner(Absent, false, None)
  }

  function WithLearner(s: Server, p: nat, l: Learner): Server {
    if s.role.Leader? && p < |s.role.learners| then s.(role := s.role.(learners := s.role.learners[p := l])) else s
  }

  function WithStage(s: Server, p: nat, stage: Stage): Server { WithLearner(s, p, LearnerOf(s, p).(stage := stage)) }

  function WithUse(s: Server, p: nat, use: Use): Server
    requires p < |s.links|
  {
    s.(links := s.links[p := s.links[p].(use := use)])
  }
}
