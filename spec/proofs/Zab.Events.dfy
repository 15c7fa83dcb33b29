// Each event that the model allows keeps its server's invariant. Here the guards are used.
include "Zab.Knowledge.dfy"

module ZabEvents {
  import opened Zab
  import opened ZabSystem
  import opened ZabTree
  import opened ZabMembers
  import opened ZabQuorums
  import opened ZabDisks
  import opened ZabKnowledge

  ghost predicate May(g: Ghost, h: Host, e: Event) {
    Holds(g.f) && IsRight(g, h) && Fits(h.server, e) && Judge(h.server, e) == Allowed
  }

  predicate Proposes(s: Server, e: Event) { e.Persist? && e.write.Append? && s.role.Leader? }

  // Whether the server is right again after the event, with the new facts g2.
  ghost predicate Keeps(g: Ghost, h: Host, e: Event, g2: Ghost, h2: Host) {
    var n := h.server.self;
    && Advances(g, g2, n) && Stale(g2, n) == Stale(g, n) && IsRight(g2, h2)
    && (e.Send? && e.peer in h.ports ==>
          IsTrue(g2, Stale(g, e.peer), LineTo(h, e.peer), h.ports[e.peer].said, e.message))
    && (Proposes(h.server, e) ==> Carries(g2.f.tree, e.write.zxid, e.write.change))
    && (forall z {:trigger Exists(g2.f.tree, z)} ::
          Exists(g2.f.tree, z) && !Exists(g.f.tree, z) <==> Proposes(h.server, e) && z == e.write.zxid)
  }

  function Then(h: Host, e: Event): Host requires Fits(h.server, e) { HostAfter(h, e, 0, []) }

  lemma Relax(f: Facts, stale: set<Zxid>, h: Host, written: Disk, mayPromise: bool)
    requires KnowsDisk(f, stale, h) && Alike(h.server.written, written) && (mayPromise ==> h.server.mayPromise)
    ensures Chain(f, stale, IsClear(h), h.disk, h.pending, written, mayPromise)
  {
    ChainLasts(f, f, stale, IsClear(h), IsClear(h), h.disk, h.pending, h.server.written, written, h.server.mayPromise,
               mayPromise);
  }

  lemma CommittedIsChosen(f: Facts, h: Host, z: Zxid)
    requires Holds(f) && KnowsCommits(f, h) && Describes(f.tree, h.server.written.history) && IsCommitted(h.server, z)
    ensures Chosen(f, z, h.disk.accepted)
  {
    var s := h.server;
    ChosenIsOn(f, s.committed, h.disk.accepted, h.disk.accepted);
    if z == s.delivered {
      ChosenLeads(f, z, s.written.accepted, s.committed);
    } else {
      HasLeads(f.tree, s.written.history, z);
      if AtMost(s.committed, Last(s)) {
        ChosenLeads(f, s.committed, h.disk.accepted, Last(s));
        Matching(f.tree, z, s.committed, Last(s));
      } else {
        Matching(f.tree, z, Last(s), s.committed);
      }
    }
    PrefixIsChosen(f, z, s.committed, h.disk.accepted);
  }

  // ---- Inputs

  lemma OnConnected(g: Ghost, h: Host, e: Event, link: nat)
    requires May(g, h, e) && e.Connected? && link !in h.taken
    ensures Keeps(g, h, e, g, HostAfter(h, e, link, []))
  { }

  ghost predicate Hears(g: Ghost, h: Host, e: Event) {
    && May(g, h, e) && e.Received? && e.peer in h.ports && Each(e.peer)
    && IsTrue(g, Stale(g, h.server.self), Back(LineTo(h, e.peer)), h.ports[e.peer].heard, e.message)
    && (e.message.NeverAccepted? ==> h.keeper != Some(e.peer))
  }

  predicate Greets(m: Message) { m.NeverAccepted? || m.HasVote? || m.NewEpoch? }

  lemma OnGreeting(g: Ghost, h: Host, e: Event)
    requires Hears(g, h, e) && Greets(e.message)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    hide Judge, IsJust;
    assert e.message.NewEpoch? ==> HasEpoch(g, Back(LineTo(h, e.peer)), e.message.epoch) by { reveal IsTrue; }
    CursorMoves(h.ports[e.peer].heard, e.message);
  }

  lemma OnLeadersMessage(g: Ghost, h: Host, e: Event)
    requires Hears(g, h, e) && !Greets(e.message) && Follows(h.server, e.peer)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    hide Judge, HearLearner;
    reveal IsTrue;
    CursorMoves(h.ports[e.peer].heard, e.message);
    assert e.message.Propose? ==> IsBranch(g.f.tree, e.message.zxid.epoch);
  }

  lemma OnLearnersMessage(g: Ghost, h: Host, e: Event)
    requires Hears(g, h, e) && !Greets(e.message) && !Follows(h.server, e.peer)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    hide Judge, IsJust;
    reveal IsTrue;
  }

  lemma FirstWrite(f: Facts, stale: set<Zxid>, h: Host, w: Write, isClear: bool)
    requires IsTree(f.tree) && KnowsDisk(f, stale, h) && h.pending != [] && w == h.pending[0]
    requires IsClear(h) ==> isClear
    ensures IsSafe(f, stale, IsClear(h), h.disk, w)
    ensures h.server.mayPromise && Copies(w) ==> h.disk.accepted < h.server.written.accepted
    ensures Chain(f, stale, isClear, Apply(h.disk, w), h.pending[1..], h.server.written, h.server.mayPromise)
  {
    var s := h.server;
    reveal Chain;
    ChainLasts(f, f, stale, IsClear(h), isClear, Apply(h.disk, w), h.pending[1..], s.written, s.written, s.mayPromise,
               s.mayPromise);
  }

  lemma KnowsPersisted(g: Ghost, stale: set<Zxid>, h: Host, w: Write)
    requires Holds(g.f) && Knows(g, stale, h) && h.pending != [] && w == h.pending[0]
    ensures Knows(g, stale, Then(h, Persisted(w)))
  {
    var h2 := Then(h, Persisted(w));
    FirstWrite(g.f, stale, h, w, IsClear(h2));
    WriteDescribes(g.f.tree, h.disk, w);
    WriteLists(g.f.tree, h.disk, w);
    WriteDescribes(g.f.tree, h.server.synced, w);
    forall z | Chosen(g.f, z, h.disk.accepted) ensures Chosen(g.f, z, h2.disk.accepted) {
      ChosenIsOn(g.f, z, h.disk.accepted, h2.disk.accepted);
    }
  }

  lemma OnPersisted(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires May(g, h, e) && e.Persisted? && h.pending != [] && h.pending[0] == e.write
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    hide KnowsRole, KnowsPeer, KnowsCommits, Judge, KeepsRoster, CutAt, UpTo;
    var n, w, f, disk := h.server.self, e.write, g.f, Apply(h.disk, e.write);
    FirstWrite(f, Stale(g, n), h, w, true);
    WriteDescribes(f.tree, h.disk, w);
    Know(f, OfNode(n));
    if IsDonated(f, h.disk, w) { var source; f, source := CatchUpLosesNothing(f, n, disk.accepted, RecencyOf(disk)); }
    else if Copies(w) { f := Copying(f, n, disk.current, disk.accepted, disk.history.last); }
    else if w.GainVote? && (h.disk.votes || IsClear(h)) { f := Founding(f, n); }
    else if w.GainVote? { f := Regaining(f, n); }
    g2 := g.(f := f);
    KnowsPersisted(g, Stale(g, n), h, w);
    KnowledgeLasts(g, g2, n, Stale(g, n), Then(h, e));
  }

  lemma OnRecalled(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.Recalled? && e.zxid in h.noted
    ensures Keeps(g, h, e, g, Then(h, e))
  { }

  // ---- Decisions

  // A server that has promised a campaign which then began its epoch can't promise it again.
  lemma NotBegunYet(f: Facts, n: nat, c: Campaign)
    requires Holds(f) && n < |f.nodes| && f.nodes[n].votes && f.nodes[n].floor < c.epoch && c.leader == n
    ensures c.epoch in f.tree ==> f.tree[c.epoch].campaign != c
  {
    if c.epoch in f.tree {
      var _, begun := PromisersOf(f, c.epoch);
      Know(f, OfEpoch(c.epoch));
      Know(f, OfPromise(Promised(n, begun)));
    }
  }

  // Needs StandsOnce, StandsOnDisk, StandsAsVoter.
  lemma OnStand(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires May(g, h, e) && e.Stand?
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    var n, c := h.server.self, CampaignOf(h.server);
    NotBegunYet(g.f, n, c);
    var f := Campaigning(g.f, n, c);
    f := Promising(f, n, c);
    g2 := g.(f := f);
    KnowledgeLasts(g, g2, n, Stale(g, n), h);
    Relax(f, Stale(g, n), h, h.server.written, false);
  }

  lemma Vouch(g: Ghost, h: Host, z: Zxid) returns (g2: Ghost)
    requires Holds(g.f) && IsRight(g, h) && h.server.written.accepted > 0
    ensures Advances(g, g2, h.server.self) && Stale(g2, h.server.self) == Stale(g, h.server.self)
    ensures IsRight(g2, h) && g2.f.tree == g.f.tree
    ensures h.disk.votes && Stores(h.server, z) ==> Vouches(g2.f, h.server.self, h.server.written.accepted, z)
  {
    hide KnowsRole, KnowsPeer;
    var n := h.server.self;
    if !h.disk.votes || !Stores(h.server, z) { return g; }
    Know(g.f, OfNode(n));
    var f := Acknowledging(g.f, n);
    g2 := g.(f := f);
    KnowledgeLasts(g, g2, n, Stale(g, n), h);
    assert Vouches(f, n, h.server.written.accepted, z) by { reveal Vouches; }
  }

  lemma HoldersChoose(g: Ghost, h: Host, z: Zxid)
    requires Holds(g.f) && IsRight(g, h) && HasBegun(h.server) && Leads(g.f.tree, z, Last(h.server))
    requires HasQuorum(h.server, Holders(h.server, z)) && AtMost(LastChange(h.server), z)
    requires Stores(h.server, z) ==> Vouches(g.f, h.server.self, h.server.written.accepted, z)
    ensures Chosen(g.f, z, h.server.written.accepted) && Established(g.f, h.server.written.accepted)
  {
    var s := h.server;
    var q := QuorumOf(s.written.roster.members, Holders(s, z));
    forall p | p in q ensures Vouches(g.f, p, s.written.accepted, z) {
      if p != s.self { assert Each(p); VouchesForLess(g.f, p, s.written.accepted, z, LearnerOf(s, p).stores.value); }
    }
    CutLists(g.f.tree, s.written.roster, Last(s), z);
    QuorumChooses(g.f, q, s.written.accepted, z);
  }

  // Needs CommitsAsLeader, CommitsByQuorum, CommitsLastChange.
  lemma OnDecide(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires May(g, h, e) && e.Decide?
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    g2 := Vouch(g, h, e.zxid);
    HasLeads(g.f.tree, h.server.written.history, e.zxid);
    HoldersChoose(g2, h, e.zxid);
  }

  // Needs RemembersWrites, AwaitsDisk, RemembersPromise, RemembersDeliveries.
  // Needs RemembersLinks, FollowsWhatCame, CountsWhatCame, RemembersMembers, RemembersDonor.
  lemma OnBecome(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.Become?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    var s, t := h.server, e.state;
    EndDescribes(g.f.tree, t.written.history, s.written.history);
    TopLists(g.f.tree, t.written.roster, s.written.roster, Last(s));
    Relax(g.f, Stale(g, s.self), h, t.written, t.mayPromise);
    if IsCommitted(s, t.committed) { CommittedIsChosen(g.f, h, t.committed); }
    forall p: nat {:trigger Each(p)} | Each(p) && p < |s.links| ensures KnowsPeer(g, Then(h, e), p) {
      if LearnerOf(t, p).stores.Some? {
        VouchesForLess(g.f, p, s.written.accepted, LearnerOf(t, p).stores.value, LearnerOf(s, p).stores.value);
      }
    }
  }

  // ---- The service

  // Needs DeliversInOrder, DeliversCommitted.
  lemma OnDeliver(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.Deliver?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    var s, t := h.server, g.f.tree;
    SuccessorIsNext(t, s.written.history, s.delivered, e.zxid);
    assert IsBranch(t, e.zxid.epoch);
    Lengthen(t, h.service, e.zxid);
    CommittedIsChosen(g.f, h, e.zxid);
    ChosenIsOn(g.f, e.zxid, h.disk.accepted, s.written.accepted);
  }

  // Needs RestoresWhatItGot.
  lemma OnRestore(g: Ghost, h: Host, e: Event, loaded: seq<Zxid>)
    requires May(g, h, e) && e.Restore? && IsPath(g.f.tree, loaded) && LastOf(loaded) == e.zxid
    ensures Keeps(g, h, e, g, HostAfter(h, e, 0, loaded))
  { }

  lemma SnapshotNames(f: Facts, h: Host, m: Members)
    requires Holds(f) && KnowsCommits(f, h) && Lists(f.tree, h.server.written.roster, Last(h.server))
    requires Exists(f.tree, Last(h.server)) && AreInForce(h.server, m, h.server.delivered)
    ensures Names(f.tree, m, h.server.delivered)
  {
    var s := h.server;
    ChosenLeads(f, s.delivered, s.written.accepted, Last(s));
    CutLists(f.tree, s.written.roster, Last(s), s.delivered);
  }

  // Needs SnapshotsDelivered.
  lemma OnTakeSnapshot(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.TakeSnapshot?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    CommittedIsChosen(g.f, h, e.zxid);
  }

  // ---- Writes

  lemma Issuing(f: Facts, stale: set<Zxid>, h: Host, w: Write)
    requires Holds(f) && IsShaped(h.server) && KnowsDisk(f, stale, h)
    requires IsSafe(f, stale, IsClear(h), h.server.written, w) && (Copies(w) ==> !h.server.role.Looking?)
    ensures KnowsDisk(f, stale, Then(h, Persist(w)))
    ensures ChangesHistory(w) ==> Last(Issue(h.server, w)) == w.zxid
  {
    var s := h.server;
    ChainGrows(f, stale, IsClear(h), h.disk, h.pending, s.written, w, s.mayPromise, Issue(s, w).mayPromise);
    WriteDescribes(f.tree, s.written, w);
    WriteLists(f.tree, s.written, w);
  }

  // Needs AcceptsUpwards.
  lemma OnAccept(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.Persist? && e.write.AcceptEpoch?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    Issuing(g.f, Stale(g, h.server.self), h, e.write);
    ChosenIsOn(g.f, h.server.delivered, h.server.written.accepted, e.write.epoch);
  }

  lemma PromisersBegin(g: Ghost, h: Host) returns (f: Facts)
    requires Holds(g.f) && IsRight(g, h) && h.server.role.Leader? && !HasBegun(h.server)
    requires HasQuorum(h.server, Promisers(h.server))
    ensures var c := CampaignOf(h.server); c.epoch !in g.f.tree && f == g.f.(tree := Sprouted(g.f.tree, c))
    ensures Advances(g, g.(f := f), h.server.self)
  {
    var c := CampaignOf(h.server);
    CutLists(g.f.tree, h.server.written.roster, c.last, c.last);
    var q := QuorumOf(h.server.written.roster.members, Promisers(h.server));
    forall p | p in q ensures Promised(p, c) in g.f.promises { assert Each(p); }
    if c.epoch in g.f.tree { OneLeaderPerEpoch(g.f, q, c); }
    f := Beginning(g.f, q, c);
  }

  // Needs BeginsByQuorum.
  lemma OnBegin(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires May(g, h, e) && e.Persist? && e.write.EnterEpoch? && h.server.role.Leader? && !HasBegun(h.server)
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    var n := h.server.self;
    var f := PromisersBegin(g, h);
    g2 := g.(f := f);
    KnowledgeLasts(g, g2, n, Stale(g, n), h);
    Issuing(f, Stale(g, n), h, e.write);
  }

  // Needs EntersAccepted, EntersAfterHistory.
  lemma OnEnter(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.Persist? && e.write.EnterEpoch? && (h.server.role.Leader? ==> HasBegun(h.server))
    requires !h.server.role.CatchingUp?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    assert IsBranch(g.f.tree, e.write.epoch);
    Issuing(g.f, Stale(g, h.server.self), h, e.write);
  }

  // Needs EarnsVote.
  lemma OnGainVote(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e == Persist(GainVote)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    var s := h.server;
    assert IsJust(g.f, Stale(g, s.self), IsClear(h), s.written, GainVote) by {
      ChosenIsOn(g.f, s.delivered, s.written.accepted, s.written.accepted);
      reveal HasRecovered, IsFreshAfter, IsWatched;
      assert h.keeper.Some? ==> Each(h.keeper.value);
    }
    Issuing(g.f, Stale(g, s.self), h, e.write);
  }

  // Needs CopiesLeader.
  lemma OnCopy(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.Persist? && ChangesHistory(e.write) && !h.server.role.Leader?
    requires !h.server.role.CatchingUp?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    var s := h.server;
    assert AtMost(s.delivered, e.write.zxid) by {
      ChosenIsOn(g.f, s.delivered, s.written.accepted, s.written.accepted);
      ChosenLeads(g.f, s.delivered, s.written.accepted, Last(s));
      reveal Spares;
    }
    Issuing(g.f, Stale(g, s.self), h, e.write);
  }

  // Needs CatchesUpForwards, AdoptsEpochLast, CutsAtCommonPoint, KeepsDelivered.
  // Needs CopiesDonor, CopiesWithoutGap, CopiesLaterSnapshot.
  lemma CopyIsDonated(g: Ghost, stale: set<Zxid>, h: Host, w: Write)
    requires Holds(g.f) && KnowsRole(g, stale, h) && Describes(g.f.tree, h.server.written.history)
    requires h.server.role.CatchingUp? && Copies(w) && JudgeCatchUp(h.server, w) == Allowed
    requires AtMost(h.server.delivered, Last(h.server))
    ensures IsDonated(g.f, h.server.written, w) && (ChangesHistory(w) ==> AtMost(h.server.delivered, w.zxid))
  {
    var d, r, t := h.server.written, h.server.role, g.f.tree;
    if w.Truncate? { CommonPoint(t, r.history, d.history, w.zxid); }
    else if w.InstallSnapshot? { ChosenLeads(g.f, w.zxid, d.accepted, r.history.last); }
    else if w.Append? { SuccessorIsNext(t, r.history, d.history.last, w.zxid); assert IsBranch(t, w.zxid.epoch); }
    assert Nears(t, Campaign(r.donor, d.accepted, r.current, r.history.last), RecencyOf(d), RecencyAfter(d, w));
    reveal CatchesUp;
  }

  lemma OnCatchUp(g: Ghost, h: Host, e: Event)
    requires May(g, h, e) && e.Persist? && Copies(e.write) && h.server.role.CatchingUp?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    hide JudgeCatchUp, IsDonated, IsJust;
    CopyIsDonated(g, Stale(g, h.server.self), h, e.write);
    Issuing(g.f, Stale(g, h.server.self), h, e.write);
  }

  // Needs ChangesFromVoters, ChangesOneAtATime.
  lemma ChangeIsDue(g: Ghost, h: Host, w: Write)
    requires May(g, h, Persist(w)) && w.Append? && w.change.Some? && h.server.role.Leader?
    requires var s := h.server; Stores(s, LastChange(s)) ==> Vouches(g.f, s.self, s.written.accepted, LastChange(s))
    ensures var e := h.server.written.accepted;
            MayFollow(g.f.tree, e, w.change.value) && IsSettled(g.f, Last(h.server), e)
  {
    hide KnowsPeer;
    var s, t, e, z := h.server, g.f.tree, h.server.written.accepted, LastChange(h.server);
    assert IsBranch(t, e);
    CutLists(t, s.written.roster, Last(s), Last(s));
    SinceLatest(t, z, Last(s));
    if AtMost(z, s.delivered) {
      ChosenLeads(g.f, s.delivered, e, Last(s));
      Matching(t, z, s.delivered, Last(s));
      PrefixIsChosen(g.f, z, s.delivered, e);
    } else {
      HoldersChoose(g, h, z);
    }
    Settling(g.f, e);
  }

  // Needs ProposesEstablished, ProposesNext, ProposesAfterDelivering.
  lemma OnPropose(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires May(g, h, e) && e.Persist? && ChangesHistory(e.write) && h.server.role.Leader?
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    hide HasQuorum, Holders;
    var n := h.server.self;
    assert IsBranch(g.f.tree, h.server.written.accepted);
    var vouched := Vouch(g, h, LastChange(h.server));
    if e.write.change.Some? { ChangeIsDue(vouched, h, e.write); }
    var f := Proposing(vouched.f, h.server.written.accepted, e.write.change);
    g2 := vouched.(f := f);
    KnowledgeLasts(vouched, g2, n, Stale(g, n), h);
    Issuing(f, Stale(g, n), h, e.write);
  }

  // ---- Messages

  ghost predicate Says(g: Ghost, h: Host, e: Event) {
    && May(g, h, e) && e.Send? && Each(e.peer)
    && (e.peer in h.ports ==>
          var said, m := h.ports[e.peer].said, e.message;
          Cursor(said + [m]) == if m.Trunc? || m.Snap? || m.Propose? then m.zxid else Cursor(said))
  }

  // Needs AdmitsLoss.
  lemma OnSendGreeting(g: Ghost, h: Host, e: Event)
    requires Says(g, h, e) && (e.message.NeverAccepted? || e.message.HasVote?)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    reveal IsTrue;
  }

  // Needs AnnouncesOwnEpoch, LeadsOnFreshLink.
  lemma OnSendNewEpoch(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires Says(g, h, e) && e.message.NewEpoch?
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    var s, c := h.server, CampaignOf(h.server);
    if HasBegun(s) { var q; q, c := PromisersOf(g.f, s.written.accepted); }
    g2 := g.(spent := g.spent[LineTo(h, e.peer) := Term(c)]);
    reveal IsTrue;
  }

  // Needs AnswersAccepted, ReportsHistory, PromisesOnce, PromisesOnDisk, PromisesAsVoter.
  lemma OnSendAckEpoch(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires Says(g, h, e) && e.message.AckEpoch? && !AsksForHistory(h.server, e.peer, e.message)
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    var s, f, c := h.server, g.f, g.spent[Back(LineTo(h, e.peer))].campaign;
    EndDescribes(f.tree, e.message.history, s.written.history);
    if e.message.promised { f := Campaigning(f, s.self, CampaignOf(s)); }
    if e.message.promised && NoMoreRecent(s.written.current, Last(s), c.current, c.last) {
      f := Promising(f, s.self, c);
    }
    g2 := Ghost(f, g.spent[LineTo(h, e.peer) := Report(Last(s))]);
    KnowledgeLasts(g, g2, s.self, Stale(g, s.self), h);
    Relax(f, Stale(g, s.self), h, s.written, false);
    reveal IsTrue;
  }

  lemma OnAskForHistory(g: Ghost, h: Host, e: Event)
    requires Says(g, h, e) && AsksForHistory(h.server, e.peer, e.message)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    hide Judge, IsJust;
    reveal IsTrue;
  }

  // Needs DonatesOwnSnapshot, DonatesOwnHistory.
  lemma OnDonate(g: Ghost, h: Host, e: Event)
    requires Says(g, h, e) && Donates(h.server, e.peer, e.message)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    hide JudgeSend, IsJust;
    var s, t, m := h.server, g.f.tree, e.message;
    if m.Snap? { SnapshotNames(g.f, h, m.members); }
    if m.Propose? { HasLeads(t, s.written.history, m.zxid); CutLists(t, s.written.roster, Last(s), m.zxid); }
    reveal IsTrue;
  }

  // Needs SynchronizesAfterPromises, TruncatesAtCommonPoint, SnapshotLosesNothing, SendsMembers.
  lemma OnSendSync(g: Ghost, h: Host, e: Event)
    requires Says(g, h, e) && (e.message.Trunc? || e.message.Snap?) && !Donates(h.server, e.peer, e.message)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    var s, z, theirs := h.server, e.message.zxid, LearnerOf(h.server, e.peer).stage.history;
    if e.message.Snap? { SnapshotNames(g.f, h, e.message.members); } else { HasLeads(g.f.tree, theirs, z); }
    assert On(g.f.tree, z, s.written.accepted) && Spares(g.f.tree, theirs.last, s.written.accepted, z) by {
      if e.message.Trunc? { CommonPoint(g.f.tree, s.written.history, theirs, z); }
      else { ChosenIsOn(g.f, z, s.written.accepted, s.written.accepted); }
      reveal Spares;
    }
    reveal IsTrue;
  }

  // Needs SendsWithoutGap, SendsChange.
  lemma OnSendPropose(g: Ghost, h: Host, e: Event)
    requires Says(g, h, e) && e.message.Propose? && !Donates(h.server, e.peer, e.message)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    SuccessorIsNext(g.f.tree, h.server.written.history, LearnerOf(h.server, e.peer).stage.zxid, e.message.zxid);
    CutLists(g.f.tree, h.server.written.roster, Last(h.server), e.message.zxid);
    reveal IsTrue;
  }

  // Needs NamesWholeHistory.
  lemma OnSendNewLeader(g: Ghost, h: Host, e: Event)
    requires Says(g, h, e) && e.message.NewLeader? && !Donates(h.server, e.peer, e.message)
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    assert IsBranch(g.f.tree, h.server.written.accepted);
    Know(g.f, OfNode(e.peer));
    reveal IsTrue, IsFreshAfter;
  }

  // Needs AcksOwnLeader, AcksOnDisk, AcksAsVoter.
  lemma OnSendAck(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires Says(g, h, e) && (e.message.AckNewLeader? || e.message.Ack?)
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    g2 := Vouch(g, h, e.message.zxid);
    reveal IsTrue;
  }

  // Needs AnnouncesCommitted.
  lemma OnSendCommit(g: Ghost, h: Host, e: Event)
    requires Says(g, h, e) && e.message.Commit?
    ensures Keeps(g, h, e, g, Then(h, e))
  {
    if e.message.zxid != h.server.delivered { CommittedIsChosen(g.f, h, e.message.zxid); }
    reveal IsTrue;
  }

  // ---- All events

  lemma OnSend(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires Fits(h.server, e) && May(g, h, e) && e.Send?
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    hide May, Keeps, Then;
    if e.peer in h.ports { CursorMoves(h.ports[e.peer].said, e.message); }
    g2 := g;
    if AsksForHistory(h.server, e.peer, e.message) { OnAskForHistory(g, h, e); return; }
    if Donates(h.server, e.peer, e.message) { OnDonate(g, h, e); return; }
    match e.message
    case NeverAccepted | HasVote => OnSendGreeting(g, h, e);
    case NewEpoch(_) => g2 := OnSendNewEpoch(g, h, e);
    case AckEpoch(_, _, _) => g2 := OnSendAckEpoch(g, h, e);
    case Trunc(_) | Snap(_, _) => OnSendSync(g, h, e);
    case Propose(_, _) => OnSendPropose(g, h, e);
    case NewLeader(_) => OnSendNewLeader(g, h, e);
    case AckNewLeader(_) | Ack(_) => g2 := OnSendAck(g, h, e);
    case Commit(_) => OnSendCommit(g, h, e);
  }

  lemma OnPersist(g: Ghost, h: Host, e: Event) returns (g2: Ghost)
    requires Fits(h.server, e) && May(g, h, e) && e.Persist?
    ensures Keeps(g, h, e, g2, Then(h, e))
  {
    hide May, Keeps, Then;
    g2 := g;
    if e.write.AcceptEpoch? { OnAccept(g, h, e); }
    else if e.write.GainVote? { OnGainVote(g, h, e); }
    else if h.server.role.CatchingUp? { OnCatchUp(g, h, e); }
    else if e.write.EnterEpoch? && h.server.role.Leader? && !HasBegun(h.server) { g2 := OnBegin(g, h, e); }
    else if e.write.EnterEpoch? { OnEnter(g, h, e); }
    else if h.server.role.Leader? { g2 := OnPropose(g, h, e); }
    else { OnCopy(g, h, e); }
  }

  lemma OnEvent(g: Ghost, h: Host, e: Event, link: nat, loaded: seq<Zxid>) returns (g2: Ghost)
    requires Fits(h.server, e) && May(g, h, e)
    requires e.Connected? ==> link !in h.taken
    requires e.Received? ==> Hears(g, h, e)
    requires e.Persisted? ==> h.pending != [] && h.pending[0] == e.write
    requires e.Recalled? ==> e.zxid in h.noted
    requires e.Restore? ==> IsPath(g.f.tree, loaded) && LastOf(loaded) == e.zxid
    ensures Keeps(g, h, e, g2, HostAfter(h, e, link, loaded))
  {
    hide May, Keeps, Hears, Next;
    g2 := g;
    match e
    case Connected(_) => OnConnected(g, h, e, link);
    case Received(p, m) =>
      if Greets(m) { OnGreeting(g, h, e); }
      else if Follows(h.server, p) { OnLeadersMessage(g, h, e); }
      else { OnLearnersMessage(g, h, e); }
    case Persisted(_) => g2 := OnPersisted(g, h, e);
    case Recalled(_) => OnRecalled(g, h, e);
    case Send(_, _) => g2 := OnSend(g, h, e);
    case Persist(_) => g2 := OnPersist(g, h, e);
    case Deliver(_) => OnDeliver(g, h, e);
    case Restore(_) => OnRestore(g, h, e, loaded);
    case TakeSnapshot(_, _) => OnTakeSnapshot(g, h, e);
    case Stand => g2 := OnStand(g, h, e);
    case Decide(_) => g2 := OnDecide(g, h, e);
    case Become(_) => OnBecome(g, h, e);
  }
}
