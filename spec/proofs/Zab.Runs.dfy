// The invariant of a whole ensemble, and that every run keeps it.
include "Zab.Events.dfy"

module ZabRuns {
  import opened Zab
  import opened ZabSystem
  import opened ZabTree
  import opened ZabMembers
  import opened ZabQuorums
  import opened ZabDisks
  import opened ZabKnowledge
  import opened ZabEvents

  ghost predicate HostsAreRight(g: Ghost, w: World) {
    && Holds(g.f) && |g.f.nodes| == |w.hosts| && MembersOf(g.f.tree, Zero) == w.founders
    && forall n: nat {:trigger w.hosts[n]} | n < |w.hosts| ::
         && w.hosts[n].server.self == n && IsRight(g, w.hosts[n])
         && w.hosts[n].taken <= w.links && w.hosts[n].service in w.past.services
  }

  ghost predicate KeepersRemember(w: World) {
    forall n: nat {:trigger Each(n)} | Each(n) && n < |w.hosts| && w.hosts[n].keeper.Some? ::
      w.hosts[n].keeper.value < |w.hosts| && w.hosts[w.hosts[n].keeper.value].disk.accepted > 0
  }

  predicate HoldsEnd(h: Host, peer: nat, link: nat) { peer in h.ports && h.ports[peer].link == link }

  opaque ghost predicate AreTrue(g: Ghost, stale: set<Zxid>, line: Line, messages: seq<Message>)
    decreases |messages|
    ensures messages == [] ==> AreTrue(g, stale, line, messages)
  {
    messages == [] ||
    var earlier := Front(messages);
    AreTrue(g, stale, line, earlier) && IsTrue(g, stale, line, earlier, messages[|messages| - 1])
  }

  // Whatever can still arrive is true.
  ghost predicate LineIsRight(g: Ghost, w: World, line: Line) {
    line.from < |w.hosts| && line.to < |w.hosts| ==>
      var from, to, sent := w.hosts[line.from], w.hosts[line.to], Sent(w, line);
      && (line.link !in from.taken ==> sent == [])
      && (HoldsEnd(from, line.to, line.link) ==> line.link in from.taken && from.ports[line.to].said == sent)
      && (line.link !in to.taken || HoldsEnd(to, line.from, line.link) ==>
            AreTrue(g, Stale(g, line.to), line, sent) && (to.keeper == Some(line.from) ==> NeverAccepted !in sent))
  }

  ghost predicate IsCommittedPath(f: Facts, service: seq<Zxid>) {
    IsPath(f.tree, service) && exists e: nat :: Chosen(f, LastOf(service), e)
  }

  ghost predicate ProposalIsRight(t: Tree, p: Proposal) {
    && p.zxid != Zero && Exists(t, p.zxid) && t[p.zxid.epoch].campaign.leader == p.leader
    && AtMost(Initial(t, p.zxid.epoch), LastOf(p.service)) && p.change == ChangeAt(MembersOf(t, p.zxid), p.zxid)
  }

  ghost predicate PastIsRight(f: Facts, past: Past) {
    && [] in past.services
    && (forall service {:trigger service in past.services} | service in past.services :: IsCommittedPath(f, service))
    && (forall s {:trigger s in past.snapshots} | s in past.snapshots ::
          s.service in past.services && LastOf(s.service) == s.zxid && Names(f.tree, s.members, s.zxid))
    && (forall p {:trigger p in past.proposals} | p in past.proposals ::
          ProposalIsRight(f.tree, p) && p.service in past.services)
    && (forall z {:trigger WasProposed(past, z)} | z != Zero && Exists(f.tree, z) :: WasProposed(past, z))
    && NumbersRise(past.proposals)
  }

  ghost predicate WasProposed(past: Past, z: Zxid) { exists p :: p in past.proposals && p.zxid == z }

  ghost predicate NumbersRise(proposals: seq<Proposal>) {
    forall i, j | 0 <= i < j < |proposals| && proposals[i].zxid.epoch == proposals[j].zxid.epoch ::
      proposals[i].zxid.counter < proposals[j].zxid.counter
  }

  ghost predicate Invariant(g: Ghost, w: World) {
    && HostsAreRight(g, w) && KeepersRemember(w) && PastIsRight(g.f, w.past)
    && forall line {:trigger LineIsRight(g, w, line)} :: LineIsRight(g, w, line)
  }

  // ---- Lines

  lemma {:induction false} NextIsTrue(g: Ghost, stale: set<Zxid>, line: Line, heard: seq<Message>, m: Message,
                                      sent: seq<Message>)
    requires AreTrue(g, stale, line, sent) && heard + [m] <= sent
    ensures IsTrue(g, stale, line, heard, m) && m in sent
    decreases |sent|
  {
    reveal AreTrue;
    assert sent[|heard|] == (heard + [m])[|heard|];
    if |heard| + 1 == |sent| { assert Front(sent) == heard; }
    else { NextIsTrue(g, stale, line, heard, m, Front(sent)); }
  }

  lemma {:induction false} AllLast(g: Ghost, g2: Ghost, n: nat, stale: set<Zxid>, line: Line, sent: seq<Message>)
    requires Advances(g, g2, n)
    ensures AreTrue(g, stale, line, sent) ==> AreTrue(g2, stale, line, sent)
    decreases |sent|
  {
    hide Advances;
    reveal AreTrue;
    if sent != [] && AreTrue(g, stale, line, sent) {
      AllLast(g, g2, n, stale, line, Front(sent));
      TruthLasts(g, g2, n, stale, line, Front(sent), sent[|sent| - 1]);
    }
  }

  lemma {:induction false} OneMore(g: Ghost, stale: set<Zxid>, line: Line, sent: seq<Message>, m: Message)
    ensures AreTrue(g, stale, line, sent) && IsTrue(g, stale, line, sent, m) ==> AreTrue(g, stale, line, sent + [m])
  {
    reveal AreTrue;
    assert Front(sent + [m]) == sent;
  }

  // ---- The past

  lemma ServicesLast(f: Facts, f2: Facts, service: seq<Zxid>)
    requires Adds(f, f2) && IsCommittedPath(f, service)
    ensures IsCommittedPath(f2, service)
  {
    FactsLast(f, f2);
    var e: nat :| Chosen(f, LastOf(service), e);
    assert Chosen(f2, LastOf(service), e);
  }

  lemma PastLasts(f: Facts, f2: Facts, past: Past)
    requires Adds(f, f2) && f.tree == f2.tree && PastIsRight(f, past)
    ensures PastIsRight(f2, past)
  {
    hide IsCommittedPath, WasProposed, NumbersRise;
    forall service | service in past.services ensures IsCommittedPath(f2, service) { ServicesLast(f, f2, service); }
  }

  // What the past and the other servers see of an event.
  ghost predicate Shows(f: Facts, f2: Facts, h: Host, e: Event) {
    && (e.Deliver? ==> IsCommittedPath(f2, h.service + [e.zxid]))
    && (e.TakeSnapshot? ==> LastOf(h.service) == e.zxid && Names(f.tree, e.members, e.zxid))
    && (e.Send? && e.message.Snap? ==>
          LastOf(h.service) == e.message.zxid && Names(f.tree, e.message.members, e.message.zxid))
    && (e.Send? && e.message.NeverAccepted? ==> h.disk.accepted == 0)
    && (e.Persisted? ==> h.disk.accepted <= Apply(h.disk, e.write).accepted)
    && (Proposes(h.server, e) ==>
          ProposalIsRight(f2.tree, Proposal(e.write.zxid, e.write.change, h.server.self, h.service)))
  }

  // Needs AdmitsEpochs, SnapshotsMembers.
  lemma EventShows(g: Ghost, h: Host, e: Event, g2: Ghost, link: nat, loaded: seq<Zxid>)
    requires May(g, h, e) && Keeps(g, h, e, g2, HostAfter(h, e, link, loaded))
    requires e.Persisted? ==> h.pending != [] && h.pending[0] == e.write
    ensures Shows(g.f, g2.f, h, e)
  {
    hide KnowsPeer, Advances;
    if e.Persisted? { FirstWrite(g.f, Stale(g, h.server.self), h, e.write, true); }
    else if e.TakeSnapshot? { SnapshotNames(g.f, h, e.members); }
    else if e.Send? && e.message.Snap? { SnapshotNames(g.f, h, e.message.members); }
    reveal Carries;
  }

  lemma SelfStays(s: Server, e: Event)
    requires Fits(s, e)
    ensures Next(s, e).self == s.self
  { }

  lemma PastAfterEvent(g: Ghost, h: Host, e: Event, g2: Ghost, h2: Host, past: Past)
    requires Keeps(g, h, e, g2, h2) && Shows(g.f, g2.f, h, e) && PastIsRight(g.f, past) && h.service in past.services
    ensures PastIsRight(g2.f, PastAfter(past, h, e))
  {
    hide IsRight, IsCommittedPath, Holds;
    reveal Names;
    var next := PastAfter(past, h, e);
    forall service | service in past.services ensures IsCommittedPath(g2.f, service) {
      ServicesLast(g.f, g2.f, service);
    }
    forall z | z != Zero && Exists(g2.f.tree, z) ensures WasProposed(next, z) {
      var p: Proposal;
      if Exists(g.f.tree, z) { assert WasProposed(past, z); p :| p in past.proposals && p.zxid == z; }
      else { p := Proposal(z, e.write.change, h.server.self, h.service); }
      assert p in next.proposals;
    }
    assert NumbersRise(next.proposals) by {
      assert forall i {:trigger past.proposals[i]} | 0 <= i < |past.proposals| :: past.proposals[i] in past.proposals;
    }
  }

  // ---- Moves

  lemma StepKeepsHost(g: Ghost, w: World, m: Move) returns (g2: Ghost)
    requires Invariant(g, w) && IsPossible(w, m) && m.Step?
    ensures Keeps(g, w.hosts[m.n], m.event, g2, HostAfter(w.hosts[m.n], m.event, m.link, m.loaded))
    ensures Shows(g.f, g2.f, w.hosts[m.n], m.event)
  {
    hide Knows, Judge, Keeps, HostAfter, Shows, Holds;
    var h, e := w.hosts[m.n], m.event;
    if e.Received? {
      var line := Back(LineTo(h, e.peer));
      assert LineIsRight(g, w, line);
      NextIsTrue(g, Stale(g, m.n), line, h.ports[e.peer].heard, e.message, Sent(w, line));
    }
    g2 := OnEvent(g, h, e, m.link, m.loaded);
    EventShows(g, h, e, g2, m.link, m.loaded);
  }

  lemma StepKeepsLine(g: Ghost, w: World, m: Move, g2: Ghost, h2: Host, line: Line)
    requires IsPossible(w, m) && m.Step? && w.hosts[m.n].server.self == m.n
    requires LineIsRight(g, w, line) && KeepersRemember(w)
    requires Keeps(g, w.hosts[m.n], m.event, g2, h2) && Shows(g.f, g2.f, w.hosts[m.n], m.event)
    ensures LineIsRight(g2, After(w, m), line)
  {
    hide IsRight, Judge, Next, Holds, PastAfter, Extends, Apply, IsCommittedPath, ProposalIsRight;
    assert Each(line.to) && Stale(g2, line.to) == Stale(g, line.to);
    AllLast(g, g2, m.n, Stale(g, line.to), line, Sent(w, line));
    if m.event.Send? { OneMore(g2, Stale(g, line.to), line, Sent(w, line), m.event.message); }
  }

  lemma StepKeeps(g: Ghost, w: World, m: Move) returns (g2: Ghost)
    requires Invariant(g, w) && IsPossible(w, m) && m.Step?
    ensures Invariant(g2, After(w, m))
  {
    hide IsRight, Judge, Next, Holds, Extends, Apply, LineIsRight, IsCommittedPath, ProposalIsRight, NumbersRise;
    var h := w.hosts[m.n];
    var h2 := HostAfter(h, m.event, m.link, m.loaded);
    g2 := StepKeepsHost(g, w, m);
    SelfStays(h.server, m.event);
    assert MembersOf(g2.f.tree, Zero) == w.founders by { reveal Extends; }
    PastAfterEvent(g, h, m.event, g2, h2, w.past);
    forall n: nat | n < |w.hosts| && n != m.n ensures IsRight(g2, w.hosts[n]) {
      OthersStayRight(g, g2, m.n, w.hosts[n]);
    }
    forall line ensures LineIsRight(g2, After(w, m), line) { StepKeepsLine(g, w, m, g2, h2, line); }
  }

  lemma EmptyChain(f: Facts, stale: set<Zxid>, isClear: bool, d: Disk)
    ensures Chain(f, stale, isClear, d, [], d, false)
  {
    reveal Chain;
  }

  lemma StartsBlank(w: World, m: Move)
    requires IsPossible(w, m) && !m.Step?
    ensures var h := After(w, m).hosts[m.n];
            (forall g, stale :: KnowsRole(g, stale, h)) && forall g, p: nat | p < |h.server.links| :: KnowsPeer(g, h, p)
  { }

  // A snapshot that is ahead of the log takes its place.
  lemma CrashKeepsHost(g: Ghost, w: World, m: Move) returns (g2: Ghost)
    requires HostsAreRight(g, w) && IsPossible(w, m) && m.Crash?
    requires IsPath(g.f.tree, m.snapshot.service) && LastOf(m.snapshot.service) == m.snapshot.zxid
    requires Names(g.f.tree, m.snapshot.members, m.snapshot.zxid)
    ensures Advances(g, g2, m.n) && g2.f.tree == g.f.tree && Stale(g2, m.n) == Stale(g, m.n)
    ensures IsRight(g2, After(w, m).hosts[m.n])
  {
    hide Judge, HostAfter, PastAfter, Fits, KnowsRole, KnowsPeer;
    reveal IsWatched;
    StartsBlank(w, m);
    var h, f, z, copy := w.hosts[m.n], g.f, m.snapshot.zxid, g.f.nodes[m.n].copy;
    if !AtMost(z, copy.last) {
      var d := DecisionOf(f, z, h.disk.accepted);
      var source := if d.epoch < copy.source then copy.source else d.epoch;
      Know(f, OfNode(m.n));
      ChosenIsOn(f, z, d.epoch, source);
      SnapshotLists(f.tree, m.snapshot.members, z);
      f := Copying(f, m.n, copy.current, source, z);
    }
    g2 := g.(f := f);
    KnowledgeLasts(g, g2, m.n, Stale(g, m.n), h);
    EmptyChain(f, Stale(g, m.n), IsClear(h), After(w, m).hosts[m.n].disk);
  }

  lemma LossKeepsHost(g: Ghost, w: World, m: Move) returns (g2: Ghost)
    requires HostsAreRight(g, w) && IsPossible(w, m) && m.LoseDisk?
    ensures Advances(g, g2, m.n) && g2.f.tree == g.f.tree && IsRight(g2, After(w, m).hosts[m.n])
  {
    hide Judge, HostAfter, PastAfter, Fits, KnowsRole, KnowsPeer;
    reveal IsWatched;
    StartsBlank(w, m);
    assert Mirrors(g, w.hosts[m.n]);
    var f, stale := Losing(g.f, m.n);
    g2 := g.(f := f);
    EmptyChain(f, stale, IsClear(After(w, m).hosts[m.n]), EmptyDisk(w.founders, false));
    SnapshotLists(f.tree, w.founders, Zero) by { reveal Names; }
  }

  lemma RestartKeeps(g: Ghost, w: World, m: Move) returns (g2: Ghost)
    requires Invariant(g, w) && IsPossible(w, m) && !m.Step?
    ensures Invariant(g2, After(w, m))
  {
    hide IsRight, Judge, HostAfter, Holds, Extends, ProposalIsRight, NumbersRise;
    if m.Crash? { g2 := CrashKeepsHost(g, w, m); } else { g2 := LossKeepsHost(g, w, m); }
    PastLasts(g.f, g2.f, w.past);
    forall n: nat | n < |w.hosts| && n != m.n ensures IsRight(g2, w.hosts[n]) {
      OthersStayRight(g, g2, m.n, w.hosts[n]);
    }
    forall line ensures LineIsRight(g2, After(w, m), line) {
      assert LineIsRight(g, w, line);
      AllLast(g, g2, m.n, Stale(g, line.to), line, Sent(w, line));
    }
  }

  lemma FirstIsRight(voters: seq<nat>, votes: seq<bool>) returns (g: Ghost)
    ensures Invariant(g, First(voters, votes))
  {
    var w := First(voters, votes);
    var nodes := seq(|votes|, n requires 0 <= n < |votes| => Node(Copy(0, 0, Zero), 0, votes[n], false, {}));
    var tree := map[0 := Branch(Campaign(0, 0, 0, Zero), 0, map[0 := w.founders])];
    g := Ghost(Facts(tree, nodes, {}, map[], {}, map[]), map[]);
    reveal MembersOf, AllInherit, Names;
    SnapshotLists(tree, w.founders, Zero);
    forall n: nat | n < |votes| ensures IsRight(g, w.hosts[n]) {
      EmptyChain(g.f, {}, IsClear(w.hosts[n]), EmptyDisk(w.founders, votes[n]));
    }
    assert Chosen(g.f, LastOf([]), 0);
  }

  lemma {:induction false} InvariantHolds(w: World, moves: nat) returns (g: Ghost)
    requires IsReached(w, moves)
    ensures Invariant(g, w)
    decreases moves
  {
    hide Invariant, After, IsPossible, First;
    if moves == 0 {
      var voters: seq<nat>, votes :| w == First(voters, votes);
      g := FirstIsRight(voters, votes);
    } else {
      var before, m :| IsReached(before, moves - 1) && IsPossible(before, m) && w == After(before, m);
      g := InvariantHolds(before, moves - 1);
      if m.Step? { g := StepKeeps(g, before, m); } else { g := RestartKeeps(g, before, m); }
    }
  }
}
