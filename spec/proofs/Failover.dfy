// What one server of ZAB must do, and what it must not give up. Failover.Theorems.dfy proves that a quorum of such
// servers gets a leader in time and keeps it, and the compiled form of this file judges each step of the real Peer.
//
// A duty looks at one step: the input, the states before and after it, and the effects. What keeps the data safe is in
// Zab.dfy, so this model knows no histories. The servers are numbered from 0 in the order of their ids.
module Failover {
  newtype {:nativeType "long"} Zxid = z: int | 0 <= z < 0x8000_0000_0000_0000

  datatype Vote = Vote(epoch: int, zxid: Zxid, candidate: nat, failures: nat := 0)

  const NoVote := Vote(0, 0, 0)

  datatype Standing = Unknown | Looking | Joining | Following | Leading

  // What a NOTIFICATION says.
  datatype Ballot = Ballot(standing: Standing, vote: Vote, canVote: bool := true)

  const NoBallot := Ballot(Unknown, NoVote)

  predicate IsAhead(a: Vote, b: Vote) { a.epoch > b.epoch || (a.epoch == b.epoch && a.zxid > b.zxid) }

  predicate IsBetter(a: Vote, b: Vote) {
    if IsBlank(a) != IsBlank(b) then IsBlank(b) else if a.failures != b.failures then a.failures < b.failures
    else IsAhead(a, b) || (!IsAhead(b, a) && a.candidate > b.candidate)
  }

  predicate IsLevel(a: Vote, b: Vote) { a.epoch == b.epoch && a.zxid == b.zxid }

  predicate IsBlank(v: Vote) { v.epoch < 0 }

  // With this ballot, server p says that it is a candidate.
  predicate Stands(b: Ballot, p: nat) { b.standing.Looking? && b.vote.candidate == p && !IsBlank(b.vote) }

  predicate HasNoLeader(b: Ballot) { b.standing.Looking? || b.standing.Joining? }

  // Data stands for DIFF, TRUNC and SNAP. Fetch is the ACKEPOCH of a leader that catches up, and a Copy is any message
  // of the answer.
  datatype Message =
    | CEpoch(accepted: int, counts: bool) | NewEpoch(epoch: int) | AckEpoch(promised: bool, history: Vote)
    | NewLeader | AckNewLeader | UpToDate
    | Data | Propose(zxid: Zxid) | Ack(zxid: Zxid) | Commit(zxid: Zxid) | Ping | Pong
    | Fetch | Copy(isLast: bool)

  predicate IsHistory(m: Message) { m.Data? || m.Propose? || m.NewLeader? }

  // A follower joins by six messages, of which it sends the odd ones. The *stage* of either side is the number of the
  // last one that it has sent or handled.
  function StageOf(m: Message): nat {
    if m.CEpoch? then 1 else if m.NewEpoch? then 2 else if m.AckEpoch? then 3
    else if m.NewLeader? then 4 else if m.AckNewLeader? then 5 else if m.UpToDate? then 6 else 0
  }

  predicate IsOdd(stage: nat) { stage == 1 || stage == 3 || stage == 5 }

  datatype Alarm = Resend | Settles | Discovery | Synchronization | Heartbeat | QuorumCheck | LeaderSilent

  // What a server knows of another. Only a leader uses the fields from `stage` on, and it has a `position` for itself.
  datatype Peer = Peer(
    linked: bool, ballot: Ballot,
    steady: bool,      // it has voted for this server since that began its wait
    stage: nat, counts: bool, alive: bool,
    refused: bool,     // it has answered NEWEPOCH, but not with a promise that counts
    position: Zxid,
    history: Vote := NoVote)  // what it has reported with its promise, if that is ahead of the leader

  const Stranger := Peer(false, NoBallot, false, 0, false, false, false, 0)

  datatype Role = Elects | Follows | Leads

  datatype Server = Server(
    self: nat,
    voters: set<nat>,  // by its own history
    changing: bool,    // it is in the middle of a reconfig, which suspends some duties
    observes: bool,    // it is no voter, and no reconfig makes it act as one
    patience: nat,     // the setting MaxUnansweredVotes
    peers: seq<Peer>, role: Role,
    stage: nat,        // a leader's is 1 once it has chosen its epoch, 2 in synchronization, and 3 when established
    vote: Vote,
    own: Vote,         // its vote for itself
    silence: nat,      // how often it has repeated its vote since it last heard from its candidate
    settling: bool, backsOff: bool, hasVote: bool, stalled: bool,
    writes: nat,       // how many writes are in flight
    awaited: nat,      // how many of them must finish before it can go on to its next stage
    epoch: int,        // its accepted epoch; for a leader the epoch that it has chosen, or the least that it can choose
    recent: Vote,      // the follower whose history a leader copies
    copies: bool,      // it has asked that follower for its history
    spent: bool,       // its epoch has no zxid left
    last: Zxid, committed: Zxid,
    gains: nat := 0)   // while it writes that it has its vote, how many writes must finish for that

  datatype Input =
    | Started | Connected(peer: nat) | Disconnected(peer: nat)
    | Told(peer: nat, ballot: Ballot) | Received(peer: nat, message: Message)
    | Persisted(count: nat, zxid: Zxid)    // with the last transaction among these writes, or 0
    | Overdue | Fired(alarm: Alarm) | Proposed | Other

  datatype Output = Output(told: seq<Ballot>, sent: seq<Message>, closes: bool)

  // `written` has the zxid of each new write, or 0 if it isn't a transaction.
  datatype Step = Step(
    before: Server, input: Input, after: Server, outputs: seq<Output>, armed: seq<Alarm>, written: seq<Zxid>)

  function PeerOf(s: Server, p: nat): Peer {
    if p < |s.peers| then s.peers[p] else Stranger
  }

  function OutputTo(e: Step, p: nat): Output { if p < |e.outputs| then e.outputs[p] else Output([], [], false) }

  predicate MayVote(s: Server) { s.hasVote && !s.stalled && !s.observes }

  function BallotOf(s: Server): Ballot {
    var standing := if s.role.Leads? then Leading else if s.role.Follows? then Following
                    else if MayVote(s) then Looking else Joining;
    Ballot(standing, s.vote, s.hasVote && !(s.stalled && s.role.Elects?))
  }

  predicate IsFollower(s: Server, leader: nat) { s.role.Follows? && s.vote.candidate == leader }

  predicate IsEstablished(s: Server) { s.role.Leads? && s.stage == 3 }

  predicate IsWaiting(s: Server) { s.role.Elects? && s.settling }

  predicate CopiesFrom(s: Server, p: nat) { s.copies && s.recent.candidate == p }

  predicate Synchronizes(s: Server) { s.role.Leads? && s.stage >= 2 }

  // The alarm at which a leader or follower gives up.
  function TimeoutOf(s: Server): Alarm {
    if s.role.Leads? then (if s.stage < 2 then Discovery else if s.stage == 3 then QuorumCheck else Synchronization)
    else if s.stage < 3 then Discovery else if s.stage < 6 then Synchronization else LeaderSilent
  }

  predicate Supports(b: Ballot, s: Server) { b == Ballot(Looking, s.vote) }

  // The servers that a server counts, by what it knows.
  datatype Group =
    | Hopeful | Able | Supporters | Steady | Backers | Willing | Covered | AtStage(stage: nat) | Alive | Uncommitted

  predicate IsIn(s: Server, g: Group, p: nat) {
    var it := PeerOf(s, p);
    match g
    case Hopeful => p == s.self || (it.linked && it.ballot.canVote)
    case Able => p == s.self || (it.linked && it.ballot.canVote && it.ballot.standing !in {Unknown, Joining})
    case Supporters => p == s.self || Supports(it.ballot, s)
    case Steady => p == s.self || (it.steady && Supports(it.ballot, s))
    case Backers => p == s.self || (it.stage > 0 && it.counts) || Supports(it.ballot, s)
    case Willing => p == s.self || (it.stage > 0 && it.counts && !it.refused)
    case Covered => p == s.self || (it.stage >= 3 && it.counts && !IsAhead(it.history, s.recent))
    case AtStage(least) => p == s.self || (it.stage >= least && it.counts)
    case Alive => p == s.self || (it.stage > 0 && it.counts && it.alive)
    case Uncommitted => (p == s.self || it.stage >= 5) && it.position > s.committed
  }

  function Count(s: Server, g: Group, n: nat): nat {
    if n == 0 then 0 else Count(s, g, n - 1) + (if IsIn(s, g, n - 1) && n - 1 in s.voters then 1 else 0)
  }

  opaque predicate IsQuorum(s: Server, g: Group) { 2 * Count(s, g, |s.peers|) > |s.voters| }

  predicate IsMissing(s: Server, p: nat) { PeerOf(s, p).linked && PeerOf(s, p).stage == 0 }

  predicate OwesPromise(s: Server, p: nat) { 0 < PeerOf(s, p).stage < 3 && PeerOf(s, p).counts && p in s.voters }

  predicate IsRefused(s: Server) { exists p | 0 <= p < |s.peers| :: PeerOf(s, p).refused }

  predicate Breaks(e: Step, p: nat) { e.input == Disconnected(p) || OutputTo(e, p).closes }

  predicate Stays(e: Step, role: Role) { e.before.role == role && e.after.role == role }

  // The server gives up its role. It can take another in the same step.
  predicate Leaves(e: Step) {
    !e.before.role.Elects? && (e.after.role != e.before.role || e.after.vote.candidate != e.before.vote.candidate)
  }

  predicate Wins(e: Step) { !e.before.role.Leads? && e.after.role.Leads? }

  predicate IsFrom(input: Input, p: nat) { (input.Told? || input.Received?) && input.peer == p }

  predicate Gets(e: Step, p: nat, stage: nat) {
    e.input.Received? && e.input.peer == p && StageOf(e.input.message) == stage
  }

  // The last notification from a peer that the server knows, this step's included.
  function Latest(e: Step, p: nat): Ballot {
    if e.input.Told? && e.input.peer == p then e.input.ballot else PeerOf(e.before, p).ballot
  }

  function Finished(e: Step): nat { if e.input.Persisted? then e.input.count else 0 }

  datatype Guard =
    | Allowed
    | JoinsALeader | VotesForACandidate | StandsWithAQuorum | VotesForTheBest
    | AwaitsLateVotes | WaitsWithAQuorum
    | KnowsItsLeader | KeepsAQuorum | GoesOnWithAQuorum | CopiesFromAFollower | AnswersItsLeader | CommitsAtOnce
    | ForgetsClosedLinks | AnswersFollowers
    | KnowsItsLinks | ClosesForAReason | ClosesWhenItLeaves
    | AnnouncesChanges | AnnouncesTheTruth | RepeatsItsVote | RemembersBallots
    | BacksOff | KeepsBackingOff | LeadsAfterItsWait | RestartsItsWait | KeepsItsWait | EndsTheWait
    | KeepsItsRole | FollowsOnlyLeaders | KeepsItsHistory | LeaderStays | FollowerStays | LeavesAFormerLeader
    | FollowerMovesOn | LeaderMovesOn | SendsTheNextMessage | AwaitsItsPeers | ReportsItsPast | ChoosesALaterEpoch
    | CountsVoters | AnnouncesItsVote | ClaimsNoVote | GainsItsVote | KeepsItsRank
    | CountsPromises | NotesHistories | CopiesForAReason | AsksForHistory | SendsItsHistory | FinishesTheCopy
    | TracksItsWrites | Recovers | Withdraws
    | SetsResend | CountsSilence | DropsSilentCandidate | SetsTimeout | PostponesForAReason | GivesUp | SetsHeartbeat
    | Pings | AnswersPings | NotesLife
    | Proposes | LogsProposals | Acknowledges | CountsAcks | AnnouncesCommits | AppliesCommits

  // ---- What must not be left undone at the end of a step

  // For a server without a leader, and for one that has just won.
  function JudgeChoice(s: Server): Guard {
    var chosen := PeerOf(s, s.vote.candidate).ballot;
    if s.changing then Allowed else
    // ZAB-ELECT-6: a server without a leader joins a peer that says that it leads.
    if !(s.stalled || s.gains > 0 || forall p | 0 <= p < |s.peers| :: !PeerOf(s, p).ballot.standing.Leading?)
    then JoinsALeader else
    // ZAB-ELECT-7: a server votes for a peer that votes for itself, for itself if it reaches a quorum, or for nobody.
    if !(if s.vote.candidate != s.self then Supports(chosen, s) && !IsBlank(s.vote)
         else MayVote(s) && !IsBlank(s.vote) ==> s.vote == s.own && IsQuorum(s, Hopeful))
    then VotesForACandidate else
    if !MayVote(s) then Allowed else
    // ZAB-ELECT-7: a server that reaches a quorum votes for itself, or for a better candidate.
    if !(IsBetter(s.own, s.vote) ==> !IsQuorum(s, Able)) then StandsWithAQuorum else
    // ZAB-ELECT-2: a server votes for the best candidate among its peers.
    if !(forall p | 0 <= p < |s.peers| ::
           Stands(PeerOf(s, p).ballot, p) ==> !IsBetter(PeerOf(s, p).ballot.vote, s.vote))
    then VotesForTheBest else
    Allowed
  }

  function JudgeElector(s: Server): Guard {
    if !s.role.Elects? || s.changing then Allowed else
    // ZAB-ELECT-5: a candidate with enough votes leads, or begins its last wait.
    if !(MayVote(s) && s.vote == s.own && IsQuorum(s, Supporters) ==> s.settling) then AwaitsLateVotes else
    // ZAB-ELECT-5: a candidate waits only as long as the same quorum votes for it.
    if !(s.settling ==> s.vote == s.own && IsQuorum(s, Steady)) then WaitsWithAQuorum else
    Allowed
  }

  predicate MayWait(s: Server) {
    || s.awaited > 0 || s.copies || !IsQuorum(s, AtStage(2 * s.stage + 1))
    || (s.stage == 0 && s.settling && exists p | 0 <= p < |s.peers| :: IsMissing(s, p))
    || (s.stage == 1 && IsRefused(s) && exists p | 0 <= p < |s.peers| :: OwesPromise(s, p))
  }

  function JudgeRole(s: Server): Guard {
    if s.role.Elects? then Allowed else
    // ZAB-BEAT-1: a leader votes for itself, and a follower has a link to its leader.
    if !(if s.role.Leads? then s.vote.candidate == s.self else PeerOf(s, s.vote.candidate).linked)
    then KnowsItsLeader else
    // ZAB-DISC-10: a leader copies only in discovery, from a follower that has answered and is ahead of it.
    if !(s.copies ==> s.stage == 1 && PeerOf(s, s.recent.candidate).stage == 3 && IsAhead(s.recent, s.vote))
    then CopiesFromAFollower else
    if s.changing then Allowed else
    // ZAB-ELECT-9: a leader is a voter, and steps down once its supporters and followers are no quorum.
    if !(s.role.Leads? ==> s.self in s.voters && s.hasVote && IsQuorum(s, Backers)) then KeepsAQuorum else
    // ZAB-DISC-8: a new leader goes on, or steps down, once a quorum has answered and its own write has finished.
    if !(s.role.Leads? && s.stage < 3 ==> MayWait(s)) then GoesOnWithAQuorum else
    // ZAB-SYNC-9: a follower answers NEWEPOCH and NEWLEADER as soon as its write has finished.
    if !(s.role.Follows? && (s.stage == 2 || s.stage == 4) ==> s.awaited > 0) then AnswersItsLeader else
    // ZAB-BCAST-5: an established leader commits what a quorum has on disk.
    if !(IsEstablished(s) ==> !IsQuorum(s, Uncommitted)) then CommitsAtOnce else
    Allowed
  }

  function JudgeEntry(s: Server, p: nat): Guard {
    var it := PeerOf(s, p);
    var isDue := IsOdd(it.stage) && it.stage < 2 * s.stage && !s.copies && (s.stage == 3 || p in s.voters);
    // ZAB-BEAT-1: a server doesn't count a vote or a follower whose link has closed.
    if !(it.linked || (it.ballot == NoBallot && it.stage == 0)) then ForgetsClosedLinks else
    // ZAB-SYNC-12: a leader answers each follower as soon as it has got that far itself, and no sooner.
    if !(it.stage <= 2 * s.stage + 1 && (isDue ==> it.stage == 2 * s.stage - 1 && s.awaited > 0))
    then AnswersFollowers else
    Allowed
  }

  // ---- Links and notifications

  function JudgeLink(e: Step, p: nat): Guard {
    var s, t := e.before, e.after;
    var isOutOfPatience := e.input == Fired(Resend) && 0 < s.patience <= s.silence;
    // ZAB-BEAT-1: a server uses a link from when it opens until it breaks or the server closes it.
    if !(PeerOf(t, p).linked == ((PeerOf(s, p).linked || e.input == Connected(p)) && !Breaks(e, p)))
    then KnowsItsLinks else
    // ZAB-BEAT-5: a server closes a link only when it gives up a role, or a candidate that has long been silent.
    if !(OutputTo(e, p).closes ==>
           if s.role.Elects? then p == s.vote.candidate != s.self && isOutOfPatience
           else Leaves(e) && (s.role.Leads? || p == s.vote.candidate))
    then ClosesForAReason else
    // ZAB-BEAT-5: a server that gives up a leader or a follower closes the link to it.
    if !((IsFollower(s, p) && Leaves(e)) || (PeerOf(s, p).stage > 0 && PeerOf(t, p).stage == 0) ==> Breaks(e, p))
    then ClosesWhenItLeaves else
    Allowed
  }

  // A ballot that the server held only in the middle of the step.
  predicate IsPassing(e: Step, b: Ballot) {
    var s, t := e.before, e.after;
    && HasNoLeader(b)
    && (|| s.stalled || s.changing || s.gains > 0 || (Leaves(e) && !t.role.Elects?)
        || (s.role.Elects? && t.role.Leads? && Supports(b, t)))
  }

  function JudgeBallots(e: Step, p: nat): Guard {
    var s, t, told, kept := e.before, e.after, OutputTo(e, p).told, PeerOf(e.after, p).ballot;
    if !PeerOf(t, p).linked then Allowed else
    // ZAB-ELECT-4: a server tells its peers each change of its vote or role, and tells a new link where it stands.
    if !(if IsFollower(t, p) then Leaves(e) ==> told != []
         else if told == [] then BallotOf(t) == BallotOf(s) && e.input != Connected(p)
         else told[|told| - 1] == BallotOf(t))
    then AnnouncesChanges else
    // ZAB-ELECT-4: a server announces only a vote and a role that it has.
    if !(forall k | 0 <= k < |told| ::
           || (told[k] == BallotOf(t) && !IsFollower(t, p))
           || (IsPassing(e, told[k]) && forall l | 0 <= l < k :: !told[l].standing.Leading?))
    then AnnouncesTheTruth else
    // ZAB-ELECT-4: a server sends its vote to all peers whenever it sets the alarm for repeating it.
    if !(Resend in e.armed ==> told != []) then RepeatsItsVote else
    // ZAB-VOTE-1: a server without a vote neither votes nor acknowledges.
    if !(t.hasVote || ((forall k | 0 <= k < |told| :: !told[k].standing.Looking?)
                       && forall m | m in OutputTo(e, p).sent :: !m.Ack?))
    then ClaimsNoVote else
    // ZAB-ELECT-4: a server keeps each peer's last notification.
    if !(kept == Latest(e, p)) then RemembersBallots else
    Allowed
  }

  // ---- A candidate's wait

  predicate MayLoseAVote(e: Step) {
    || e.input.Disconnected? || e.input.Started? || e.before.changing
    || (e.input.Told? && e.input.peer in e.before.voters && !Supports(e.input.ballot, e.before)
        && Supports(PeerOf(e.before, e.input.peer).ballot, e.before))
  }

  function JudgeWait(e: Step): Guard {
    var s, t := e.before, e.after;
    // ZAB-ELECT-10: a leader that steps down backs off.
    if !(s.role.Leads? && !t.role.Leads? ==> t.backsOff) then BacksOff else
    // ZAB-ELECT-10: a server backs off at least until it synchronizes its followers, or has followed for initLimit.
    if !(s.backsOff && !t.backsOff ==> Synchronizes(t) || (s.stage == 6 && e.input == Fired(Synchronization)))
    then KeepsBackingOff else
    // ZAB-ELECT-10: a server that backs off begins to lead only at the end of its wait.
    if !(Wins(e) && s.backsOff ==> IsWaiting(s) && e.input == Fired(Settles)) then LeadsAfterItsWait else
    // ZAB-ELECT-5: a candidate sets the alarm when it begins its wait, and whenever it counts on a new vote.
    if !(IsWaiting(t) && Settles !in e.armed ==>
           && IsWaiting(s) && !e.input.Started?
           && forall p | 0 <= p < |t.peers| :: IsIn(t, Steady, p) ==> IsIn(s, Steady, p))
    then RestartsItsWait else
    // ZAB-ELECT-5: a candidate prolongs its wait only if it loses a vote.
    if !(IsWaiting(s) && IsWaiting(t) && Settles in e.armed ==> MayLoseAVote(e)) then KeepsItsWait else
    // ZAB-ELECT-5: a candidate leads at the end of its wait.
    if !(IsWaiting(s) && e.input == Fired(Settles) ==> t.role.Leads?) then EndsTheWait else
    Allowed
  }

  // ---- When a role may end

  function WithNews(s: Server, input: Input): Server {
    if !(input.Told? || input.Disconnected?) || input.peer >= |s.peers| then s else
    var it := s.peers[input.peer];
    var known := if input.Told? then it.(ballot := input.ballot) else it.(ballot := NoBallot, stage := 0);
    s.(peers := s.peers[input.peer := known])
  }

  // A copy may not help if this follower didn't vote for the leader, or has refused without being ahead.
  predicate Dissents(s: Server, p: nat) {
    var it := PeerOf(s, p);
    && p in s.voters && it.stage > 0 && it.counts
    && (!Supports(it.ballot, s) || (it.refused && !IsAhead(it.history, s.vote)))
  }

  predicate MayStepDown(s: Server, input: Input) {
    match input
    case Told(_, _) => !IsQuorum(WithNews(s, input), Backers)
    case Disconnected(_) => !IsQuorum(WithNews(s, input), AtStage(5))
    case Received(p, CEpoch(accepted, _)) => PeerOf(s, p).stage == 0 && s.stage > 0 && accepted > s.epoch
    case Received(p, AckEpoch(promised, history)) =>
      && PeerOf(s, p).stage == 2
      && if s.stage > 1 then history.epoch >= s.epoch && IsAhead(history, s.own)
         else || (p in s.voters && PeerOf(s, p).counts && (!promised || (!s.backsOff && IsAhead(history, s.own))))
              || exists q | 0 <= q < |s.peers| :: Dissents(s, q)
    case Received(p, Copy(isLast)) => isLast && CopiesFrom(s, p)
    case Fired(alarm) => alarm == TimeoutOf(s) && !(alarm.QuorumCheck? && IsQuorum(s, Alive))
    case Overdue => true
    case _ => false
  }

  predicate HearsResignation(e: Step) {
    e.input.Told? && IsFollower(e.before, e.input.peer) && !e.input.ballot.standing.Leading?
  }

  // A candidate loses a link, or a leader steps down for another reason than that it has caught up.
  predicate MayFail(e: Step) {
    if e.before.role.Leads? then Leaves(e) && !(e.input.Received? && e.input.message == Copy(true))
    else e.input.Disconnected?
  }

  function JudgeTerm(e: Step): Guard {
    var s, t := e.before, e.after;
    // ZAB-BEAT-5: within a role, a server keeps its vote and never goes back a stage.
    if !(!s.role.Elects? && (!Leaves(e) || Stays(e, Leads)) ==> t.vote == s.vote && s.stage <= t.stage)
    then KeepsItsRole else
    // ZAB-ELECT-6: a server follows only a server that has said that it leads.
    if !(t.role.Follows? && !IsFollower(s, t.vote.candidate) ==> Latest(e, t.vote.candidate).standing.Leading?)
    then FollowsOnlyLeaders else
    // ZAB-ELECT-1: unless a server leads, its history changes only by what it gets after it has answered NEWEPOCH.
    if !(s.role.Leads? || (s.stage >= 3 && e.input.Received? && IsHistory(e.input.message)) || IsLevel(t.own, s.own))
    then KeepsItsHistory else
    // ZAB-ELECT-12: a server's failures rise only when it fails, and fall only when it has served for initLimit.
    if !(if t.own.failures > s.own.failures then MayFail(e)
         else t.own.failures < s.own.failures ==>
           (s.stage == 6 || IsEstablished(s)) && e.input == Fired(Synchronization))
    then KeepsItsRank else
    // ZAB-BEAT-3: a leader steps down only for want of a quorum, for a follower's later past, or for its own trouble.
    if !(s.role.Leads? && !t.role.Leads? ==> s.spent || s.changing || MayStepDown(s, e.input)) then LeaderStays else
    // ZAB-BEAT-2: a follower leaves only if its leader resigns, their link breaks, its time is up, or its disk hangs.
    if !(s.role.Follows? && Leaves(e) ==>
           || HearsResignation(e) || e.input == Disconnected(s.vote.candidate)
           || e.input == Fired(TimeoutOf(s)) || e.input.Overdue?)
    then FollowerStays else
    // ZAB-ELECT-6: a follower leaves a server that says that it no longer leads.
    if !(HearsResignation(e) ==> Leaves(e)) then LeavesAFormerLeader else
    Allowed
  }

  // ---- How a follower joins

  // The stage of a server with a peer as its leader.
  function StageUnder(s: Server, p: nat): nat { if IsFollower(s, p) then s.stage else 0 }

  // The message that the server owes a peer, because it has just reached that stage.
  function Owed(e: Step, p: nat): nat {
    var mine, theirs := StageUnder(e.after, p), PeerOf(e.after, p).stage;
    if IsOdd(mine) && mine > StageUnder(e.before, p) then mine
    else if !IsOdd(theirs) && theirs > PeerOf(e.before, p).stage then theirs else 0
  }

  function JudgeJoining(e: Step, p: nat): Guard {
    var s, t, sent := e.before, e.after, OutputTo(e, p).sent;
    var was, now := StageUnder(s, p), StageUnder(t, p);
    var had, has := PeerOf(s, p).stage, PeerOf(t, p).stage;
    if !PeerOf(t, p).linked then Allowed else
    // ZAB-DISC-5: a follower handles its leader's next message, and moves on only by that or by answering.
    if !(now > 0 ==> if was == 0 then now == 1 else if !IsOdd(was) then was <= now <= was + 1
                     else if Gets(e, p, was + 1) then was < now <= was + 2 else now == was)
    then FollowerMovesOn else
    // ZAB-DISC-2: a leader handles a follower's next message, and moves it on only by that or by answering.
    if !(t.role.Leads? ==> if IsOdd(had) then had <= has <= had + 1 else if had == 2 && s.copies then has == had
                           else if s.role.Leads? && Gets(e, p, had + 1) then had < has <= had + 2 else has == had)
    then LeaderMovesOn else
    // ZAB-SYNC-3: a server sends the message of each stage that it reaches, and no other of the six.
    if !((Owed(e, p) > 0 ==> exists m | m in sent :: StageOf(m) == Owed(e, p))
         && forall m | m in sent :: StageOf(m) == 0 || StageOf(m) == Owed(e, p))
    then SendsTheNextMessage else
    Allowed
  }

  predicate IsHonest(e: Step, m: Message) {
    match m
    case CEpoch(accepted, counts) => accepted == e.after.epoch >= e.after.own.epoch && counts == e.after.hasVote
    case AckEpoch(promised, history) =>
      var s := e.before;
      var isOld := s.stage == 1 && Gets(e, s.vote.candidate, 2) && e.input.message.epoch <= s.epoch;
      IsLevel(history, e.after.own) && (promised || isOld || !e.after.hasVote)
    case NewEpoch(epoch) => epoch == e.after.epoch
    case _ => IsHistory(m) ==> Synchronizes(e.after)
  }

  function JudgeEpochs(e: Step, p: nat): Guard {
    var s, t, was, it := e.before, e.after, PeerOf(e.before, p), PeerOf(e.after, p);
    var joins := Gets(e, p, 1) && was.stage == 0 && it.stage > 0;
    var acks := e.input.Received? && e.input.peer == p && e.input.message.Ack? && was.stage >= 5;
    if !it.linked then Allowed else
    // ZAB-ELECT-10: a leader that has backed off chooses its epoch only when all peers have joined, or after a wait.
    if !(t.role.Leads? && it.stage == 0 && (if Wins(e) then s.backsOff else s.settling && e.input != Fired(Settles)) ==>
           t.stage == 0 && t.settling && (Wins(e) ==> Settles in e.armed))
    then AwaitsItsPeers else
    // ZAB-DISC-5: a server reports its past as it is, promises a later epoch, and imposes no history in discovery.
    if !((forall m | m in OutputTo(e, p).sent :: IsHonest(e, m) && (IsHistory(m) ==> it.stage > 0))
         && (StageUnder(s, p) == 1 == StageUnder(t, p) ==> t.epoch == s.epoch))
    then ReportsItsPast else
    // ZAB-DISC-2: a leader's epoch is later than that of each follower that has joined before it chose.
    if !((Stays(e, Leads) ==> t.epoch >= s.epoch) && (joins && s.stage == 0 ==> t.epoch > e.input.message.accepted))
    then ChoosesALaterEpoch else
    // ZAB-VOTE-4: a leader counts exactly the followers that have joined with a vote, or have sent an ACK.
    if !(it.stage > 0 ==> it.counts == (acks || (joins && e.input.message.counts) || (was.stage > 0 && was.counts)))
    then CountsVoters else
    // ZAB-VOTE-4: a follower that regains its vote serves, and sends an ACK.
    if !(IsFollower(s, p) && !s.hasVote && t.hasVote ==> s.stage == 6 && exists m | m in OutputTo(e, p).sent :: m.Ack?)
    then AnnouncesItsVote else
    Allowed
  }

  // ---- How a leader catches up

  function JudgeCatchUp(e: Step, p: nat): Guard {
    var s, t, was, it, sent := e.before, e.after, PeerOf(e.before, p), PeerOf(e.after, p), OutputTo(e, p).sent;
    var promises := was.stage == 2 && it.stage == 3 && Gets(e, p, 3) && e.input.message.promised;
    // ZAB-DISC-7: a leader counts each promise of a follower that isn't ahead of it.
    if !(it.refused && !was.refused ==> was.stage == 2 && (promises ==> IsAhead(e.input.message.history, s.vote)))
    then CountsPromises else
    // ZAB-DISC-10: a new leader remembers the history of each follower that has promised and is ahead of it.
    if !(t.stage == 1 && it.stage == 3 ==>
           if was.stage == 3 then IsLevel(it.history, was.history)
           else promises && IsAhead(e.input.message.history, s.vote) ==> IsLevel(it.history, e.input.message.history))
    then NotesHistories else
    // ZAB-DISC-9: a leader gives up its epoch only if too few can promise, for a history that a quorum isn't ahead of.
    if !(t.copies && !s.copies && !t.changing ==> IsQuorum(t, Covered) && !IsQuorum(t, Willing))
    then CopiesForAReason else
    // ZAB-DISC-10: a leader that gives up its epoch asks that follower for its history.
    if !(CopiesFrom(t, p) && !s.copies ==> Fetch in sent) then AsksForHistory else
    // ZAB-DISC-10: a follower sends its whole history to a leader that asks for it.
    if !(StageUnder(s, p) == 3 && e.input == Received(p, Fetch) ==> Copy(true) in sent) then SendsItsHistory else
    // ZAB-DISC-11: a leader copies until it has that history, and then steps down.
    if !(CopiesFrom(s, p) ==> if e.input == Received(p, Copy(true)) then !t.role.Leads? && IsLevel(t.own, s.recent)
                              else t.role.Leads? ==> t.copies && t.recent == s.recent)
    then FinishesTheCopy else
    Allowed
  }

  // ---- Disks and timers

  predicate IsSpare(s: Server) { |s.voters| > 2 && !s.changing }

  function JudgeDisk(e: Step): Guard {
    var s, t := e.before, e.after;
    var hangs := if s.stalled then !e.input.Persisted? else e.input.Overdue? && s.writes > 0;
    // ZAB-DISK-1: a server knows how many writes are in flight, and waits for no new write within a stage.
    if !(t.writes + Finished(e) == s.writes + |e.written|
         && (t.role == s.role && t.stage == s.stage && t.awaited > 0 ==> t.awaited + Finished(e) <= s.awaited))
    then TracksItsWrites else
    // ZAB-STALL-1: a server keeps its vote, and is stalled only from an overdue write until a write finishes.
    if !((s.hasVote ==> t.hasVote) && (t.stalled ==> hangs)) then Recovers else
    // ZAB-VOTE-4: a server has its vote as soon as that is on its disk.
    if !(s.gains > 0 ==> t.hasVote || 0 < t.gains <= s.gains - Finished(e)) then GainsItsVote else
    // ZAB-STALL-2: a server whose disk hangs takes no new role, and at the second warning gives up one that it has.
    if !(hangs ==> t.stalled && (s.role.Elects? || (s.stalled && e.input.Overdue? && IsSpare(s)) ==> t.role.Elects?))
    then Withdraws else
    Allowed
  }

  predicate HearsNothing(e: Step) {
    Stays(e, Elects) && e.after.vote.candidate == e.before.vote.candidate
    && !(e.input.Told? && e.input.peer == e.before.vote.candidate)
  }

  predicate IsNewTimeout(e: Step) { e.before.role.Elects? || Leaves(e) || TimeoutOf(e.after) != TimeoutOf(e.before) }

  function JudgeTimers(e: Step): Guard {
    var s, t, ticks := e.before, e.after, if e.input == Fired(Resend) then 1 else 0;
    var isPinged := t.role.Follows? && t.stage == 6 && e.input == Received(t.vote.candidate, Ping);
    // ZAB-ELECT-4: a server without a leader always has the alarm for repeating its vote set.
    if !(t.role.Elects? && (!s.role.Elects? || e.input.Started? || ticks == 1) ==> Resend in e.armed)
    then SetsResend else
    // ZAB-ELECT-7: a server counts only the repeated votes that its candidate has left unanswered.
    if !(t.role.Elects? ==> t.silence <= if HearsNothing(e) then s.silence + ticks else 0) then CountsSilence else
    // ZAB-ELECT-7: a server counts each such vote, and gives up a candidate that has left too many unanswered.
    if !(HearsNothing(e) && s.vote.candidate != s.self && s.patience > 0 ==>
           t.silence == s.silence + ticks <= s.patience && (Resend in e.armed ==> ticks == 1))
    then DropsSilentCandidate else
    // ZAB-BEAT-4: a leader or follower sets the timeout of each phase, and a follower sets it again at each ping.
    if !(!t.role.Elects? && (IsNewTimeout(e) || e.input == Fired(TimeoutOf(t)) || isPinged) ==> TimeoutOf(t) in e.armed)
    then SetsTimeout else
    // ZAB-BEAT-2: only its leader's message postpones a follower's timeout, and only a check a leader's.
    if !(!t.role.Elects? && TimeoutOf(t) in e.armed ==>
           || IsNewTimeout(e)
           || if t.role.Follows? then IsFrom(e.input, t.vote.candidate) else e.input == Fired(TimeoutOf(t)))
    then PostponesForAReason else
    // ZAB-BEAT-3: a server gives up its role at its timeout, unless it leads and has heard from a quorum.
    if !(!s.role.Elects? && e.input == Fired(TimeoutOf(s)) ==> Leaves(e) || (IsEstablished(s) && IsQuorum(s, Alive)))
    then GivesUp else
    // ZAB-BEAT-2: an established leader always has the alarm for its pings set.
    if !(IsEstablished(t) && (!IsEstablished(s) || e.input == Fired(Heartbeat)) ==> Heartbeat in e.armed)
    then SetsHeartbeat else
    Allowed
  }

  function JudgeHeartbeats(e: Step, p: nat): Guard {
    var s, t, was, it := e.before, e.after, PeerOf(e.before, p), PeerOf(e.after, p);
    var checks := IsEstablished(s) && QuorumCheck in e.armed;
    // ZAB-BEAT-2: a leader pings all its followers whenever it sets that alarm again.
    if !(IsEstablished(s) && Heartbeat in e.armed && it.stage > 0 && !s.changing ==> Ping in OutputTo(e, p).sent)
    then Pings else
    // ZAB-BEAT-2: a follower answers its leader's ping.
    if !(IsFollower(s, p) && e.input == Received(p, Ping) ==> Pong in OutputTo(e, p).sent) then AnswersPings else
    // ZAB-BEAT-3: a leader counts a follower as alive from its joining or its answer until the next check.
    if !(it.stage > 0 ==> if checks then !it.alive
                          else if was.stage == 0 || was.stage < 5 <= it.stage || was.alive
                                  || e.input == Received(p, Pong) then it.alive
                          else it.alive ==> IsFrom(e.input, p))
    then NotesLife else
    Allowed
  }

  // ---- Broadcast

  function JudgeBroadcast(e: Step, p: nat): Guard {
    var s, t, was, it, sent := e.before, e.after, PeerOf(e.before, p), PeerOf(e.after, p), OutputTo(e, p).sent;
    var leads, follows := IsEstablished(s) && t.role.Leads?, IsFollower(s, p) && IsFollower(t, p);
    var gets := e.input.Received? && e.input.peer == p;
    // ZAB-BCAST-1: an established leader writes a new transaction, and sends it to each follower that has its history.
    if !(leads && e.input.Proposed? ==>
           t.last > t.committed && t.last in e.written && (it.stage >= 4 ==> Propose(t.last) in sent))
    then Proposes else
    // ZAB-BCAST-3: a follower writes each proposal of its leader.
    if !(follows && s.stage >= 3 && gets && e.input.message.Propose? ==> e.input.message.zxid in e.written)
    then LogsProposals else
    // ZAB-BCAST-4: a follower acknowledges each proposal that has reached its disk.
    if !(follows && s.stage >= 5 && s.hasVote && e.input.Persisted? && e.input.zxid > 0 ==>
           exists m | m in sent :: m.Ack? && m.zxid >= e.input.zxid)
    then Acknowledges else
    // ZAB-BCAST-5: a leader notes what its followers have acknowledged, and what its own disk has stored.
    if !(leads && (p == s.self || it.stage > 0) ==>
           && it.position >= was.position
           && (gets && e.input.message.Ack? && was.stage >= 5 ==> it.position >= e.input.message.zxid)
           && (p == s.self && e.input.Persisted? && s.awaited == 0 ==> it.position >= e.input.zxid))
    then CountsAcks else
    // ZAB-BCAST-5: a leader sends each commit to the followers that serve.
    if !(leads && t.committed > s.committed && was.stage == 6 == it.stage ==> Commit(t.committed) in sent)
    then AnnouncesCommits else
    // ZAB-BCAST-7: a server that serves takes up each commit of its leader, and takes none back.
    if !(leads || (follows && s.stage == 6) ==>
           && t.committed >= s.committed
           && (follows && gets && e.input.message.Commit? ==> t.committed >= e.input.message.zxid))
    then AppliesCommits else
    Allowed
  }

  // ---- All duties of a step

  function First(a: Guard, b: Guard, c: Guard): Guard { if !a.Allowed? then a else if !b.Allowed? then b else c }

  function JudgeServer(e: Step): Guard {
    var choice := if e.after.role.Elects? || Wins(e) then JudgeChoice(e.after) else Allowed;
    First(First(JudgeTerm(e), choice, JudgeWait(e)), First(JudgeDisk(e), JudgeTimers(e), JudgeElector(e.after)),
          JudgeRole(e.after))
  }

  function JudgePeer(e: Step, p: nat): Guard {
    First(First(JudgeLink(e, p), JudgeBallots(e, p), JudgeJoining(e, p)),
          First(JudgeEpochs(e, p), JudgeHeartbeats(e, p), JudgeBroadcast(e, p)),
          First(JudgeCatchUp(e, p), JudgeEntry(e.after, p), Allowed))
  }

  // ---- The settings for which failover is proved to end

  // In any unit of time, such as microseconds.
  datatype Times = Times(
    message: nat,      // A message arrives in less than this. So does the news of a closed link, and a due alarm.
    write: nat,        // A write reaches the disk in less than this.
    reopen: nat,       // A server has a working link back in less than this.
    resend: nat, settle: nat, heartbeat: nat,
    init: nat,         // initLimit
    sync: nat,         // syncLimit
    transfer: nat)     // A snapshot or a history, and what waits behind it, takes up to this much longer.

  function Product(n: nat, x: nat): nat { if n == 0 then 0 else Product(n - 1, x) + x }

  // The time for one undisturbed election, with the synchronization after it.
  function Attempt(t: Times): nat { t.reopen + t.settle + 22 * t.message + 10 * t.write + 3 * t.transfer }

  // The time for all attempts that a failover can need. The servers include the voters.
  function AllAttempts(t: Times, voters: nat, servers: nat): nat { Product(voters + servers + 1, 2 * Attempt(t)) }

  predicate AreRoomy(t: Times, patience: nat, voters: nat, servers: nat) {
    && t.message > 0 && t.write > 0 && t.reopen > 0
    && t.reopen + 10 * t.message < t.settle
    && t.heartbeat + 3 * t.message < t.sync && t.resend + 5 * t.message + t.write <= t.sync
    && Attempt(t) <= t.sync <= Product(patience, t.resend)
    && AllAttempts(t, voters, servers) <= t.init
  }
}
