// The ensembles that the theorems speak of: servers that obey Zab.dfy, with their disks, links and services. All that
// the proof takes for granted about hosts and faults stands here.
include "Zab.dfy"

module ZabSystem {
  import opened Zab

  // One direction of a link, and the end that a process holds.
  datatype Line = Line(link: nat, from: nat, to: nat)

  datatype Port = Port(link: nat, said: seq<Message>, heard: seq<Message>)

  datatype Host = Host(
    server: Server,
    disk: Disk, pending: seq<Write>,
    service: seq<Zxid>,        // the transactions that its service consists of
    noted: set<Zxid>,          // the snapshots and notes of commits that may be on its disk, even ahead of the log
    ports: map<nat, Port>,     // its latest link to each peer
    taken: set<nat>,           // the links that it can't get any more
    forgot: bool,              // it has lost a disk with an accepted epoch, and has no vote since
    keeper: Option<nat>)       // see MayStart

  datatype Snapshot = Snapshot(zxid: Zxid, members: Members, service: seq<Zxid>)

  // A new transaction, and what the leader's service consisted of at that moment.
  datatype Proposal = Proposal(zxid: Zxid, change: Option<Members>, leader: nat, service: seq<Zxid>)

  // All that has ever happened. The theorems are about this.
  datatype Past = Past(proposals: seq<Proposal>, services: set<seq<Zxid>>, snapshots: set<Snapshot>)

  datatype World = World(
    founders: Members, hosts: seq<Host>, links: set<nat>, sent: map<Line, seq<Message>>, past: Past)

  datatype Move =
    | Step(n: nat, event: Event, link: nat, loaded: seq<Zxid>)    // `link` is for Connected, `loaded` for Restore
    | Crash(n: nat, snapshot: Snapshot, listed: seq<nat>, keeper: Option<nat>)
    | LoseDisk(n: nat, listed: seq<nat>, keeper: Option<nat>)

  function EmptyDisk(founders: Members, votes: bool): Disk { Disk(0, 0, Oldest(Zero), Roster(founders, Hidden), votes) }

  // Each server that will ever take part has an empty disk, with or without a vote. All know the same founders.
  function First(voters: seq<nat>, votes: seq<bool>): World {
    var founders := Members(Zero, voters, voters);
    var hosts := seq(|votes|, n requires 0 <= n < |votes| =>
      var disk := EmptyDisk(founders, votes[n]);
      Host(Start(n, voters, |votes|, disk, Zero), disk, [], [], {Zero}, map[], {}, false, None));
    World(founders, hosts, {}, map[], Past([], {[]}, {Snapshot(Zero, founders, [])}))
  }

  function Sent(w: World, line: Line): seq<Message> { if line in w.sent then w.sent[line] else [] }

  ghost predicate IsPossible(w: World, m: Move) {
    && m.n < |w.hosts|
    && var h := w.hosts[m.n];
    match m
    case Crash(_, snapshot, _, _) => MayStart(w, m) && snapshot in w.past.snapshots && snapshot.zxid in h.noted
    case LoseDisk(n, _, _) => MayStart(w, m) && forall i | 0 <= i < |w.hosts| :: w.hosts[i].keeper != Some(n)
    case Step(n, e, link, loaded) =>
      && Fits(h.server, e) && Judge(h.server, e) == Allowed
      // A link joins two processes. Each end gets it at its own time, and only once.
      && (e.Connected? ==> e.peer != n && link !in h.taken)
      // A link delivers in order and without gaps, however late, until it stops for good.
      && (e.Received? ==>
            && e.peer in h.ports
            && h.ports[e.peer].heard + [e.message] <= Sent(w, Line(h.ports[e.peer].link, e.peer, n)))
      // Writes reach the disk in order, each whole or not at all.
      && (e.Persisted? ==> h.pending != [] && h.pending[0] == e.write)
      && (e.Recalled? ==> e.zxid in h.noted)
      && (e.Restore? ==> exists members :: Snapshot(e.zxid, members, loaded) in w.past.snapshots)
  }

  predicate Forgets(h: Host, m: Move) { h.forgot || (m.LoseDisk? && h.disk.accepted > 0) }

  // The only limit on faults. At each start, a server's settings may list any voters. If it has forgotten an epoch and
  // is among them, then so is its keeper: another server that has accepted an epoch, and keeps its disk
  // until the first has its vote back or starts again. Without one, it couldn't tell the ensemble from a new one.
  ghost predicate MayStart(w: World, m: Move)
    requires m.n < |w.hosts| && !m.Step?
  {
    match m.keeper
    case Some(k) => k != m.n && k in m.listed && k < |w.hosts| && w.hosts[k].disk.accepted > 0
    case None => m.n !in m.listed || !Forgets(w.hosts[m.n], m)
  }

  ghost function After(w: World, m: Move): World
    requires IsPossible(w, m)
  {
    var h := w.hosts[m.n];
    match m
    case Crash(_, snapshot, _, _) =>
      var isAhead := !AtMost(snapshot.zxid, h.disk.history.last);
      var install := InstallSnapshot(snapshot.zxid, snapshot.members);
      Restart(w, m, if isAhead then Apply(h.disk, install) else h.disk, snapshot, h.noted)
    case LoseDisk(_, _, _) => Restart(w, m, EmptyDisk(w.founders, false), Snapshot(Zero, w.founders, []), {Zero})
    case Step(n, e, link, loaded) =>
      w.(hosts := w.hosts[n := HostAfter(h, e, link, loaded)],
         links := w.links + {link},
         sent := if e.Send? && e.peer in h.ports
                 then var line := Line(h.ports[e.peer].link, n, e.peer); w.sent[line := Sent(w, line) + [e.message]]
                 else w.sent,
         past := PastAfter(w.past, h, e))
  }

  // A new process has none of the old one's unfinished writes, and none of the links that are older than it is.
  function Restart(w: World, m: Move, disk: Disk, snapshot: Snapshot, noted: set<Zxid>): World
    requires m.n < |w.hosts| && !m.Step?
  {
    var server, forgot := Start(m.n, m.listed, |w.hosts|, disk, snapshot.zxid), Forgets(w.hosts[m.n], m);
    w.(hosts := w.hosts[m.n := Host(server, disk, [], snapshot.service, noted, map[], w.links, forgot, m.keeper)])
  }

  function HostAfter(before: Host, e: Event, link: nat, loaded: seq<Zxid>): Host
    requires Fits(before.server, e)
  {
    var h := before.(server := Next(before.server, e));
    if e.Connected? then h.(ports := h.ports[e.peer := Port(link, [], [])], taken := h.taken + {link})
    else if e.Received? && e.peer in h.ports then
      h.(ports := h.ports[e.peer := h.ports[e.peer].(heard := h.ports[e.peer].heard + [e.message])])
    else if e.Send? && e.peer in h.ports then
      h.(ports := h.ports[e.peer := h.ports[e.peer].(said := h.ports[e.peer].said + [e.message])])
    else if e.Persist? then h.(pending := h.pending + [e.write])
    else if e.Persisted? && h.pending != [] then
      h.(disk := Apply(h.disk, e.write), pending := h.pending[1..],
         noted := if e.write.InstallSnapshot? then h.noted + {e.write.zxid} else h.noted,
         forgot := h.forgot && !e.write.GainVote?, keeper := if e.write.GainVote? then None else h.keeper)
    else if e.Deliver? then h.(service := h.service + [e.zxid], noted := h.noted + {e.zxid})
    else if e.Restore? then h.(service := loaded)
    else if e.TakeSnapshot? then h.(noted := h.noted + {e.zxid})
    else h
  }

  function PastAfter(past: Past, h: Host, e: Event): Past {
    if e.Persist? && e.write.Append? && h.server.role.Leader? then
      past.(proposals := past.proposals + [Proposal(e.write.zxid, e.write.change, h.server.self, h.service)])
    else if e.Deliver? then past.(services := past.services + {h.service + [e.zxid]})
    else if e.TakeSnapshot? then past.(snapshots := past.snapshots + {Snapshot(e.zxid, e.members, h.service)})
    else if e.Send? && e.message.Snap? then
      past.(snapshots := past.snapshots + {Snapshot(e.message.zxid, e.message.members, h.service)})
    else past
  }

  // Whether some run of that many moves leads from a new ensemble to this world.
  ghost predicate IsReached(w: World, moves: nat)
    decreases moves
  {
    if moves == 0 then exists voters: seq<nat>, votes: seq<bool> :: w == First(voters, votes)
    else exists before, m {:trigger After(before, m)} ::
           IsReached(before, moves - 1) && IsPossible(before, m) && w == After(before, m)
  }
}
