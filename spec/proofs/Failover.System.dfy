// The ensemble about which Failover.Theorems.dfy speaks. Its definitions are all that those theorems assume.
//
// Some servers are *healthy*, and some links between them *work*. Each step of a healthy server does the duties of
// Failover.dfy. Before time 0 it can crash, lose its disk and links, have any voters, and be as slow as it likes. From
// then on it meets the times below. The other links can deliver anything, until they are closed for good.
include "Failover.dfy"

module FailoverSystem {
  import opened Failover

  datatype Event =
    | Tick
    | Break(a: nat, b: nat) | Reopen(a: nat, b: nat)
    // A received message is the one that is due at `due`. If it `repeats`, it will arrive once more.
    | Act(step: Step, due: int, repeats: bool)

  // The links that don't work are closed from `closing` on. The servers that aren't `voters` are observers.
  // The `voteless` servers may lack their vote, as after the loss of a disk, and may gain it at any time or never.
  datatype Run = Run(
    servers: nat, voters: set<nat>, healthy: set<nat>, voteless: set<nat>, links: set<(nat, nat)>,
    patience: nat, times: Times, start: int, closing: int, events: nat -> Event)

  // The link between two servers works.
  predicate IsPair(r: Run, i: nat, j: nat) {
    i in r.healthy && j in r.healthy && i != j && ((i, j) in r.links || (j, i) in r.links)
  }

  predicate IsMajority(r: Run, servers: set<nat>) { servers <= r.voters && 2 * |servers| > |r.voters| }

  predicate Votes(r: Run, i: nat) { i in r.voters && i !in r.voteless }

  function Reached(r: Run, i: nat): set<nat> { set p | p in r.voters && Votes(r, p) && (p == i || IsPair(r, p, i)) }

  // A *hub* is a voter with working links to a quorum, all of whom have their votes.
  predicate IsHub(r: Run, i: nat) { i in r.healthy && Votes(r, i) && IsMajority(r, Reached(r, i)) }

  function LengthOf(times: Times, alarm: Alarm): nat {
    match alarm
    case Resend => times.resend
    case Settles => times.settle
    case Heartbeat => times.heartbeat
    case Discovery | Synchronization => times.init
    case QuorumCheck | LeaderSilent => times.sync
  }

  // A deadline of something that begins now. Nothing is due before time 0.
  function Soon(now: int, time: nat): int { (if now < 0 then 0 else now) + time }

  // ---- The state before event k

  opaque function Now(r: Run, k: nat): int {
    if k == 0 then r.start else Now(r, k - 1) + (if r.events(k - 1).Tick? then 1 else 0)
  }

  datatype Due<T> = Due(it: T, due: int)

  function AllDue<T>(items: seq<T>, due: int): seq<Due<T>> {
    seq(|items|, k requires 0 <= k < |items| => Due(items[k], due))
  }

  // `alarms` has the earliest time of each alarm that is set, and `lacks` the deadline of each missing link.
  datatype Host = Host(server: Server, alarms: map<Alarm, int>, disk: seq<Due<Zxid>>, lacks: nat -> int)

  predicate IsBy(event: Event, i: nat) { event.Act? && event.step.after.self == i }

  function NextHost(times: Times, now: int, h: Host, e: Step): Host {
    var kept := if e.input.Started? then map[] else if e.input.Fired? then h.alarms - {e.input.alarm} else h.alarms;
    var left := if e.input.Started? || Finished(e) > |h.disk| then [] else h.disk[Finished(e)..];
    Host(e.after, kept + (map a | a in e.armed :: now + LengthOf(times, a)),
         left + AllDue(e.written, Soon(now, times.write)),
         (p: nat) => if PeerOf(h.server, p).linked then Soon(now, times.reopen) else h.lacks(p))
  }

  // A server that has never run.
  function Blank(r: Run, i: nat): Server {
    var own := Vote(0, 0, i);
    Server(i, r.voters, false, i !in r.voters, r.patience, seq(r.servers, _ => Stranger), Elects, 0, own, own, 0,
           false, false, false, false, 0, 0, 0, own, false, false, 0, 0)
  }

  function ForAll(deadline: int): nat -> int { _ => deadline }

  opaque function HostAt(r: Run, k: nat, i: nat): Host {
    if k == 0 then Host(Blank(r, i), map[Resend := r.start], [], ForAll(r.times.reopen))
    else if IsBy(r.events(k - 1), i) then NextHost(r.times, Now(r, k - 1), HostAt(r, k - 1, i), r.events(k - 1).step)
    else HostAt(r, k - 1, i)
  }

  function ServerAt(r: Run, k: nat, i: nat): Server { HostAt(r, k, i).server }

  // One direction of a link. Notifications keep their order, and `heard` is the last that has arrived. Other messages
  // may overtake. A closed link can still deliver `until` both ends have noticed: before `closing` anything, and then
  // any notification, but only the `mail` that was under way.
  datatype Channel =
    | Closed(until: int, mail: set<Due<Message>>)
    | Open(heard: Ballot, notes: seq<Due<Ballot>>, mail: set<Due<Message>>)

  // A host reports the bytes of a long message as heartbeats (ZAB-LINK-3), so these can come unsent.
  predicate IsSignOfLife(m: Message) { m.Ping? || m.Pong? }

  predicate MayLag(m: Message) { IsHistory(m) || m.Copy? || IsSignOfLife(m) }

  // A history is under way while a leader awaits ACKNEWLEADER, and may be while a follower awaits NEWLEADER.
  function Lag(times: Times, sender: Server, to: nat, m: Message): nat {
    if MayLag(m) && (PeerOf(sender, to).stage == 4 || StageUnder(sender, to) == 3) then times.transfer else 0
  }

  function NextChannel(times: Times, now: int, c: Channel, event: Event, from: nat, to: nat): Channel {
    var due := Soon(now, times.message);
    if event.Tick? then c
    else if !event.Act? then
      if !((event.a == from && event.b == to) || (event.a == to && event.b == from)) then c
      else if event.Break? then Closed(due, c.mail) else Open(NoBallot, [], {})
    else
      var e := event.step;
      if c.Closed? then c
      else if (IsBy(event, from) && OutputTo(e, to).closes) || (IsBy(event, to) && OutputTo(e, from).closes)
      then Closed(due, c.mail)
      else if IsBy(event, from) && PeerOf(e.after, to).linked then
        Open(c.heard, c.notes + AllDue(OutputTo(e, to).told, due),
             c.mail + set m | m in OutputTo(e, to).sent :: Due(m, due + Lag(times, e.after, to, m)))
      else if !IsBy(event, to) || !IsFrom(e.input, from) then c
      else if e.input.Told? then (if c.notes == [] then c else Open(c.notes[0].it, c.notes[1..], c.mail))
      else if event.repeats then c else c.(mail := c.mail - {Due(e.input.message, event.due)})
  }

  opaque function ChannelAt(r: Run, k: nat, from: nat, to: nat): Channel {
    if k > 0 then NextChannel(r.times, Now(r, k - 1), ChannelAt(r, k - 1, from, to), r.events(k - 1), from, to)
    else Closed(if IsPair(r, from, to) then r.times.message else r.closing, {})
  }

  // ---- What can happen

  // What the mapping from a real server gives by its construction.
  ghost predicate IsShaped(r: Run, s: Server, i: nat) {
    && s.self == i && s.own.candidate == i && !IsBlank(s.own) && |s.peers| == r.servers && s.patience == r.patience
    && s.awaited <= s.writes && !PeerOf(s, i).linked && (s.copies ==> s.role.Leads?)
    && s.gains <= (if s.hasVote then 0 else s.writes)
    && (s.changing || s.observes == (i !in s.voters))
    && (match s.role
        case Elects => s.stage == 0 == s.awaited
        case Follows => 1 <= s.stage <= 6
        case Leads => s.stage <= 3)
    && forall p: nat :: && PeerOf(s, p).stage <= (if s.role.Leads? then 6 else 0)
                        && (PeerOf(s, p).refused ==> PeerOf(s, p).stage == 3)
  }

  opaque ghost predicate DoesItsDuties(e: Step) {
    JudgeServer(e).Allowed? && forall p: nat | p < |e.after.peers| :: JudgePeer(e, p).Allowed?
  }

  ghost predicate MayGet(r: Run, k: nat, i: nat, event: Event)
    requires event.Act?
  {
    var now, h, input := Now(r, k), HostAt(r, k, i), event.step.input;
    match input
    case Started => now < 0 && forall p: nat :: ChannelAt(r, k, i, p).Closed?
    case Overdue => now < 0
    case Fired(alarm) => now < 0 || (alarm in h.alarms && h.alarms[alarm] <= now)
    case Persisted(count, zxid) => 0 < count <= |h.disk| && forall w | 0 <= w < count :: h.disk[w].it <= zxid
    case Proposed | Other => true
    case _ =>
      var c := ChannelAt(r, k, input.peer, i);
      && input.peer < r.servers && input.peer != i && PeerOf(h.server, input.peer).linked == !input.Connected?
      && (c.Closed? ==> now < c.until)
      && if c.Closed? && now < r.closing then true
         else if input.Told? then c.Closed? || (c.notes != [] && c.notes[0].it == input.ballot)
         else if !input.Received? then input.Connected? == c.Open?
         else (Due(input.message, event.due) in c.mail && now < event.due) || IsSignOfLife(input.message)
  }

  ghost predicate MayHappen(r: Run, k: nat) {
    var now, event := Now(r, k), r.events(k);
    match event
    case Tick => true
    case Break(a, b) => now < 0 && IsPair(r, a, b)
    case Reopen(a, b) =>
      && IsPair(r, a, b) && ChannelAt(r, k, a, b).Closed?
      && !PeerOf(ServerAt(r, k, a), b).linked && !PeerOf(ServerAt(r, k, b), a).linked
    case Act(e, _, _) =>
      var i := e.after.self;
      && i in r.healthy && IsShaped(r, e.before, i) && IsShaped(r, e.after, i) && |e.outputs| == r.servers
      && DoesItsDuties(e) && MayGet(r, k, i, event) && (now >= 0 ==> !e.before.spent)
      && if e.input.Started? then e.before.role.Elects? && e.before.peers == Blank(r, i).peers && e.before.writes == 0
                                  && !e.before.stalled
         else e.before == ServerAt(r, k, i)
  }

  ghost predicate IsPunctual(r: Run, k: nat, i: nat) {
    var now, h := Now(r, k), HostAt(r, k, i);
    && (now >= 0 ==> h.server.voters == r.voters && !h.server.changing)
    && (now >= r.closing - r.times.sync && i !in r.voteless ==> h.server.hasVote)
    && (forall alarm | alarm in h.alarms :: now < Soon(h.alarms[alarm], r.times.message))
    && (forall w | w in h.disk :: now < w.due)
  }

  ghost predicate IsLinkPunctual(r: Run, k: nat, i: nat, p: nat) {
    var now, h, c := Now(r, k), HostAt(r, k, i), ChannelAt(r, k, p, i);
    && (if PeerOf(h.server, p).linked then c.Closed? ==> now < c.until else IsPair(r, i, p) ==> now < h.lacks(p))
    && (c.Open? ==> (forall n | n in c.notes :: now < n.due) && forall m | m in c.mail :: now < m.due)
  }

  ghost predicate Reaches(r: Run, time: int) { exists k: nat :: Now(r, k) >= time }

  // Any servers can be the healthy ones here, and the links that don't work can stay open as long as they like.
  opaque ghost predicate IsPossible(r: Run) {
    && (forall i | i in r.healthy :: i < r.servers) && r.start < 0
    && (forall k: nat :: MayHappen(r, k))
    && (forall k: nat, i: nat | i in r.healthy :: IsPunctual(r, k, i))
    && (forall k: nat, i: nat, p: nat | i in r.healthy && p != i :: IsLinkPunctual(r, k, i, p))
    && (forall time :: Reaches(r, time))
  }

  opaque ghost predicate IsFavourable(r: Run) {
    && (exists i: nat :: IsHub(r, i)) && r.voteless <= r.healthy
    && r.closing >= r.times.sync && AreRoomy(r.times, r.patience, |r.voters|, r.servers)
  }

  ghost predicate IsRun(r: Run) { IsPossible(r) && IsFavourable(r) }
}
