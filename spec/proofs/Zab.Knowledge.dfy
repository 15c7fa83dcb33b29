// The invariant of one server: its messages, its unfinished writes and all that it believes are backed by the facts of
// Zab.Quorums.dfy.
include "Zab.Disks.dfy"
include "Zab.System.dfy"

module ZabKnowledge {
  import opened Zab
  import opened ZabSystem
  import opened ZabTree
  import opened ZabMembers
  import opened ZabQuorums
  import opened ZabDisks

  // What a line was spent on: a leader's NewEpoch, or a follower's AckEpoch.
  datatype Purpose = Term(campaign: Campaign) | Report(last: Zxid)

  datatype Ghost = Ghost(f: Facts, spent: map<Line, Purpose>)

  // ---- Messages

  function Back(line: Line): Line { Line(line.link, line.to, line.from) }

  predicate IsTerm(g: Ghost, line: Line) {
    line in g.spent && g.spent[line].Term? && g.spent[line].campaign in g.f.sources && g.spent[line].campaign.epoch > 0
  }

  predicate HasEpoch(g: Ghost, line: Line, e: nat) { IsTerm(g, line) && g.spent[line].campaign.epoch == e }

  predicate IsReport(g: Ghost, line: Line) { line in g.spent && g.spent[line].Report? }

  predicate Reports(g: Ghost, line: Line, last: Zxid) { line in g.spent && g.spent[line] == Report(last) }

  // Where the history ends that these messages have sent.
  opaque function Cursor(messages: seq<Message>): Zxid
    decreases |messages|
  {
    if messages == [] then Zero else
    var m := messages[|messages| - 1];
    if m.Trunc? || m.Snap? || m.Propose? then m.zxid else Cursor(Front(messages))
  }

  lemma {:induction false} CursorMoves(messages: seq<Message>, m: Message)
    ensures Cursor(messages + [m]) == if m.Trunc? || m.Snap? || m.Propose? then m.zxid else Cursor(messages)
  {
    reveal Cursor;
    assert Front(messages + [m]) == messages;
  }

  // What a message means after the earlier ones of its line. `stale` belongs to the receiver.
  opaque ghost predicate IsTrue(g: Ghost, stale: set<Zxid>, line: Line, earlier: seq<Message>, m: Message) {
    var t := g.f.tree;
    if m.NeverAccepted? || m.HasVote? || (m.AckEpoch? && IsReport(g, Back(line))) then true
    else if m.AckEpoch? || m.AckNewLeader? || m.Ack? then
      && IsTerm(g, Back(line))
      && var c := g.spent[Back(line)].campaign;
      if m.AckEpoch? then
        && Reports(g, line, m.history.last) && Describes(t, m.history)
        && (m.promised ==> Campaign(line.from, c.epoch, m.current, m.history.last) in g.f.sources)
        && (m.promised && NoMoreRecent(m.current, m.history.last, c.current, c.last) ==>
              Promised(line.from, c) in g.f.promises)
      else m.Ack? || HasVote in earlier ==> Vouches(g.f, line.from, c.epoch, m.zxid)
    else if IsReport(g, line) then
      && IsTerm(g, Back(line)) && !m.NewEpoch?
      && (m.Snap? ==> Names(t, m.members, m.zxid) && Chosen(g.f, m.zxid, g.spent[Back(line)].campaign.epoch))
      && (m.Propose? ==> Carries(t, m.zxid, m.change))
    else
      && IsTerm(g, line)
      && var e := g.spent[line].campaign.epoch;
      && (m.NewEpoch? ==> m.epoch == e)
      && (m.Trunc? || m.Snap? ==>
            && IsReport(g, Back(line))
            && On(t, m.zxid, e) && Spares(t, g.spent[Back(line)].last, e, m.zxid)
            && if m.Snap? then Names(t, m.members, m.zxid) else Leads(t, m.zxid, g.spent[Back(line)].last))
      && (m.Snap? || m.Commit? ==> Chosen(g.f, m.zxid, e))
      && (m.Propose? ==> On(t, m.zxid, e) && IsNext(t, Cursor(earlier), m.zxid) && Carries(t, m.zxid, m.change))
      && (m.NewLeader? ==> e in t && AtMost(Initial(t, e), m.zxid) && IsFreshAfter(t, stale, e, m.zxid))
  }

  // ---- Writes

  // `isClear` says that the server has forgotten nothing that another could count on.
  ghost predicate IsJust(f: Facts, stale: set<Zxid>, isClear: bool, d: Disk, w: Write) {
    var t, last := f.tree, d.history.last;
    if w.AcceptEpoch? then w.epoch >= d.accepted
    else if w.EnterEpoch? then w.epoch == d.accepted && On(t, last, w.epoch) && AtMost(Initial(t, w.epoch), last)
    else if w.GainVote? then isClear || (d.accepted > 0 && HasRecovered(f, stale, d.current, last))
    else && On(t, w.zxid, d.accepted) && KeepsRoster(t, last, w)
         && (if w.Append? then AtMost(last, w.zxid) else Spares(t, last, d.accepted, w.zxid))
         && (w.InstallSnapshot? ==> Chosen(f, w.zxid, d.accepted))
  }

  function RecencyOf(d: Disk): Recency { Recency(d.current, d.history.last) }

  function RecencyAfter(d: Disk, w: Write): Recency {
    Recency(if w.EnterEpoch? then w.epoch else d.current, if ChangesHistory(w) then w.zxid else d.history.last)
  }

  ghost predicate IsDonated(f: Facts, d: Disk, w: Write) {
    && Copies(w) && CatchesUp(f, d.accepted, RecencyOf(d), RecencyAfter(d, w)) && KeepsRoster(f.tree, d.history.last, w)
    && (w.InstallSnapshot? ==> Chosen(f, w.zxid, d.accepted))
  }

  ghost predicate IsSafe(f: Facts, stale: set<Zxid>, isClear: bool, d: Disk, w: Write) {
    IsJust(f, stale, isClear, d, w) || IsDonated(f, d, w)
  }

  predicate Alike(a: Disk, b: Disk) { SameEpochs(a, b) && a.history.last == b.history.last }

  // Whether safe writes lead from one disk to another. If `isQuiet`, none of them copies in the last accepted epoch.
  opaque ghost predicate Chain(f: Facts, stale: set<Zxid>, isClear: bool, from: Disk, writes: seq<Write>, to: Disk,
                               isQuiet: bool)
    decreases writes
    ensures Chain(f, stale, isClear, from, writes, to, isQuiet) ==>
              from.accepted <= to.accepted && (isQuiet && from.accepted == to.accepted ==> Alike(from, to))
  {
    if writes == [] then Alike(from, to) else
    && IsSafe(f, stale, isClear, from, writes[0]) && (isQuiet && Copies(writes[0]) ==> from.accepted < to.accepted)
    && Chain(f, stale, isClear, Apply(from, writes[0]), writes[1..], to, isQuiet)
  }

  lemma {:induction false} ChainLasts(f: Facts, f2: Facts, stale: set<Zxid>, isClear: bool, isClear2: bool, from: Disk,
                                      writes: seq<Write>, to: Disk, to2: Disk, isQuiet: bool, isQuiet2: bool)
    requires Chain(f, stale, isClear, from, writes, to, isQuiet)
    requires (f == f2 || Adds(f, f2)) && (isClear ==> isClear2) && Alike(to, to2) && (isQuiet2 ==> isQuiet)
    ensures Chain(f2, stale, isClear2, from, writes, to2, isQuiet2)
    decreases writes
  {
    reveal Chain;
    if writes != [] {
      assert IsSafe(f2, stale, isClear2, from, writes[0]) by { if f != f2 { FactsLast(f, f2); } }
      ChainLasts(f, f2, stale, isClear, isClear2, Apply(from, writes[0]), writes[1..], to, to2, isQuiet, isQuiet2);
    }
  }

  lemma {:induction false} ChainGrows(f: Facts, stale: set<Zxid>, isClear: bool, from: Disk, writes: seq<Write>,
                                      to: Disk, w: Write, isQuiet: bool, isQuiet2: bool)
    requires Chain(f, stale, isClear, from, writes, to, isQuiet) && IsSafe(f, stale, isClear, to, w)
    requires isQuiet2 ==> !Copies(w) && (isQuiet || to.accepted < Apply(to, w).accepted)
    ensures Chain(f, stale, isClear, from, writes + [w], Apply(to, w), isQuiet2)
    decreases writes
  {
    reveal Chain;
    if writes == [] {
      if w.Truncate? { CutDescribes(f.tree, from.history, w.zxid); CutDescribes(f.tree, to.history, w.zxid); }
      assert Chain(f, stale, isClear, Apply(from, w), [], Apply(to, w), isQuiet2);
      assert (writes + [w])[1..] == [];
    } else {
      ChainGrows(f, stale, isClear, Apply(from, writes[0]), writes[1..], to, w, isQuiet, isQuiet2);
      assert (writes + [w])[1..] == writes[1..] + [w];
    }
  }

  // ---- Beliefs

  predicate IsClear(h: Host) { !h.forgot }

  opaque predicate IsWatched(self: nat, servers: nat, listed: seq<nat>, keeper: Option<nat>) {
    self in listed ==> keeper.Some? && keeper.value != self && keeper.value in listed && keeper.value < servers
  }

  function CampaignOf(s: Server): Campaign { Campaign(s.self, s.written.accepted, s.written.current, Last(s)) }

  function LineTo(h: Host, p: nat): Line { Line(if p in h.ports then h.ports[p].link else 0, h.server.self, p) }

  // Says nothing. The solver applies a statement about all servers to those for which it meets this.
  opaque predicate Each(p: nat) ensures Each(p) { true }

  ghost predicate KnowsDisk(f: Facts, stale: set<Zxid>, h: Host) {
    var s := h.server;
    && Chain(f, stale, IsClear(h), h.disk, h.pending, s.written, s.mayPromise)
    && Describes(f.tree, h.disk.history) && Describes(f.tree, s.written.history)
    && Lists(f.tree, h.disk.roster, h.disk.history.last) && Lists(f.tree, s.written.roster, Last(s))
    && SameEpochs(s.synced, h.disk) && AtMost(s.synced.history.last, h.disk.history.last)
    && (s.synced.votes ==> h.disk.votes) && (s.mayPromise ==> s.role.Looking?)
  }

  ghost predicate KnowsCommits(f: Facts, h: Host) {
    var s := h.server;
    && IsPath(f.tree, h.service) && LastOf(h.service) == s.delivered && AtMost(s.delivered, Last(s))
    && Chosen(f, s.delivered, s.written.accepted) && Chosen(f, s.committed, h.disk.accepted)
    && forall z {:trigger z in h.noted} | z in h.noted :: Chosen(f, z, h.disk.accepted)
  }

  ghost predicate KnowsPeer(g: Ghost, h: Host, p: nat)
    requires p < |h.server.links|
  {
    var s, link, learner, line := h.server, h.server.links[p], LearnerOf(h.server, p), LineTo(h, p);
    && (link.neverAccepted ==> h.keeper != Some(p))
    && (learner.promised && !HasBegun(s) ==> Promised(p, CampaignOf(s)) in g.f.promises)
    && (learner.stores.Some? ==> Vouches(g.f, p, s.written.accepted, learner.stores.value))
    && (p !in h.ports ==> link.use.Spent? && learner.stage.Absent?)
    && (p in h.ports ==>
          (link.hasVote ==> HasVote in h.ports[p].heard) && (HasVote in h.ports[p].said ==> h.disk.votes))
    && (link.use.Invited? ==> HasEpoch(g, Back(line), link.use.epoch))
    && (!learner.stage.Absent? ==>
          HasEpoch(g, line, s.written.accepted) && (HasBegun(s) || g.spent[line].campaign == CampaignOf(s)))
    && (learner.stage.Answered? ==>
          var Answered(history, current) := learner.stage;
          && Reports(g, Back(line), history.last) && Describes(g.f.tree, history)
          && (current.Some? ==> Campaign(p, s.written.accepted, current.value, history.last) in g.f.sources))
    && (learner.stage.SentUpTo? ==>
          HasBegun(s) && Cursor(h.ports[p].said) == learner.stage.zxid && Exists(g.f.tree, learner.stage.zxid))
  }

  ghost predicate KnowsRole(g: Ghost, stale: set<Zxid>, h: Host) {
    var s, r, t, e := h.server, h.server.role, g.f.tree, h.server.written.accepted;
    && (r.Leader? ==>
          && h.disk.votes && h.disk.accepted == e > 0
          && (HasBegun(s) || (CampaignOf(s) in g.f.sources && Promised(s.self, CampaignOf(s)) in g.f.promises))
          && (r.phase.Broadcast? ==> Established(g.f, e))
          && (HasBegun(s) ==> e in t && (Last(s).epoch == e ==> AtMost(Initial(t, e), s.delivered))))
    && (r.Follower? ==>
          && r.leader in h.ports && HasEpoch(g, Back(LineTo(h, r.leader)), e)
          && (!r.copying ==> Reports(g, LineTo(h, r.leader), Last(s)) && r.due.None? && r.target.None?)
          && (r.due.Some? ==> ChangesHistory(r.due.value) && IsJust(g.f, stale, false, s.written, r.due.value))
          && (r.copying ==> Cursor(h.ports[r.leader].heard) == if r.due.Some? then r.due.value.zxid else Last(s))
          && (r.copying && (r.due.None? || r.target.Some?) ==> On(t, Last(s), e))
          && (r.snapshot.Some? ==> Chosen(g.f, r.snapshot.value, e))
          && (r.target.Some? ==>
                && AtMost(Initial(t, e), Last(s)) && IsFreshAfter(t, stale, e, r.target.value)
                && (r.due.Some? ==> r.due.value.Append?)))
    && (r.CatchingUp? ==>
          && r.donor in h.ports && HasEpoch(g, LineTo(h, r.donor), e) && IsReport(g, Back(LineTo(h, r.donor)))
          && Campaign(r.donor, e, r.current, r.history.last) in g.f.sources && Describes(t, r.history)
          && (r.came.Some? ==>
                var w := r.came.value;
                && (w.Append? ==> Carries(t, w.zxid, w.change))
                && (w.InstallSnapshot? ==> Names(t, w.members, w.zxid) && Chosen(g.f, w.zxid, e))))
  }

  // The part of the invariant that no new fact can break.
  ghost predicate Knows(g: Ghost, stale: set<Zxid>, h: Host) {
    && IsShaped(h.server) && KnowsDisk(g.f, stale, h) && KnowsCommits(g.f, h) && KnowsRole(g, stale, h)
    && forall p: nat {:trigger Each(p)} | Each(p) && p < |h.server.links| :: KnowsPeer(g, h, p)
  }

  // The part about the facts that only this server changes.
  ghost predicate Mirrors(g: Ghost, h: Host) {
    var s, t, e := h.server, g.f.tree, h.server.written.accepted;
    && s.self < |g.f.nodes| == |s.links|
    && var node := g.f.nodes[s.self];
    && node.copy.current == h.disk.current && node.copy.last == h.disk.history.last && node.votes == h.disk.votes
    && node.floor <= h.disk.accepted && (s.mayPromise ==> node.floor < e)
    && (node.counted && IsClear(h) ==> h.disk.votes && h.disk.accepted > 0)
    && (h.forgot ==> IsWatched(s.self, |s.links|, s.listed, h.keeper))
    && (HasBegun(s) ==> e in t && t[e].campaign.leader == s.self && Tip(t, e) == Last(s))
    && (s.role.Leader? && !HasBegun(s) && e in t ==> t[e].campaign != CampaignOf(s))
    && (forall line {:trigger line in g.spent} | line in g.spent && line.from == s.self :: line.link in h.taken)
    && (forall p: nat {:trigger Each(p)} | Each(p) && p in h.ports ::
          p < |s.links| && h.ports[p].link in h.taken && (s.links[p].use.Spent? || LineTo(h, p) !in g.spent))
  }

  function Stale(g: Ghost, n: nat): set<Zxid> { if n < |g.f.nodes| then g.f.nodes[n].stale else {} }

  ghost predicate IsRight(g: Ghost, h: Host) { Mirrors(g, h) && Knows(g, Stale(g, h.server.self), h) }

  // ---- New facts

  // Whether server n has added facts, and has changed none that belong to others.
  ghost predicate Advances(g: Ghost, g2: Ghost, n: nat) {
    && Holds(g2.f) && Adds(g.f, g2.f) && n < |g.f.nodes|
    && (forall m: nat {:trigger g2.f.nodes[m]} | m < |g.f.nodes| && m != n :: g2.f.nodes[m] == g.f.nodes[m])
    && (forall e {:trigger g2.f.tree[e]} | e in g2.f.tree && g2.f.tree[e].campaign.leader != n ::
          e in g.f.tree && g2.f.tree[e] == g.f.tree[e])
    && (forall line {:trigger line in g.spent} | line in g.spent :: line in g2.spent && g2.spent[line] == g.spent[line])
    && (forall line {:trigger line in g2.spent} | line in g2.spent :: line in g.spent || line.from == n)
  }

  lemma KnowledgeLasts(g: Ghost, g2: Ghost, n: nat, stale: set<Zxid>, h: Host)
    requires Advances(g, g2, n) && Knows(g, stale, h)
    ensures Knows(g2, stale, h)
  {
    var s := h.server;
    FactsLast(g.f, g2.f);
    assert KnowsRole(g2, stale, h);
    forall p: nat {:trigger Each(p)} | Each(p) && p < |s.links| ensures KnowsPeer(g2, h, p) { }
    ChainLasts(g.f, g2.f, stale, IsClear(h), IsClear(h), h.disk, h.pending, s.written, s.written, s.mayPromise,
               s.mayPromise);
  }

  lemma TruthLasts(g: Ghost, g2: Ghost, n: nat, stale: set<Zxid>, line: Line, earlier: seq<Message>, m: Message)
    requires Advances(g, g2, n) && IsTrue(g, stale, line, earlier, m)
    ensures IsTrue(g2, stale, line, earlier, m)
  {
    reveal IsTrue;
    FactsLast(g.f, g2.f);
  }

  lemma OthersStayRight(g: Ghost, g2: Ghost, n: nat, h: Host)
    requires Advances(g, g2, n) && IsRight(g, h) && h.server.self != n
    ensures IsRight(g2, h)
  {
    hide Knows;
    KnowledgeLasts(g, g2, n, Stale(g, h.server.self), h);
  }
}
