// Each thing that can happen to a disk, a promise or an epoch keeps the invariant of Zab.Quorums.dfy.
include "Zab.Quorums.dfy"

module ZabDisks {
  import opened Zab
  import opened ZabTree
  import opened ZabMembers
  import opened ZabQuorums

  function WithNode(f: Facts, n: nat, node: Node): Facts {
    if n < |f.nodes| then f.(nodes := f.nodes[n := node]) else f
  }

  lemma QuorumsStay(f: Facts, g: Facts)
    requires Adds(f, g)
    ensures forall e: nat {:trigger Established(g, e)} :: Established(f, e) ==> Established(g, e)
    ensures forall c {:trigger HasWon(g, c)} :: HasWon(f, c) ==> HasWon(g, c)
    ensures forall z, e: nat {:trigger IsSettled(g, z, e)} :: IsSettled(f, z, e) ==> IsSettled(g, z, e)
  {
    reveal Established, HasWon, IsSettled;
    forall e: nat | Established(f, e) ensures Established(g, e) {
      var d :| Decides(f, d) && d.epoch == e;
      assert Decides(g, d);
    }
    forall c | HasWon(f, c) ensures HasWon(g, c) { var q :| AllPromised(f, q, c); assert AllPromised(g, q, c); }
    forall z, e: nat | IsSettled(f, z, e) && Latest(f.tree, z) != Zero ensures IsSettled(g, z, e) {
      var d :| Chooses(f, d, Latest(f.tree, z), e) && Leads(f.tree, d.zxid, z);
      GrowthPreserves(f.tree, g.tree);
      assert Chooses(g, d, Latest(f.tree, z), e);
    }
  }

  lemma KeptWithin(t: Tree, z: Zxid, e: nat, u: int, from: nat, to: nat)
    requires Kept(t, z, e, u) && e <= from <= to <= u
    ensures Kept(t, z, from, to) && (from in t ==> On(t, z, from)) && (to in t ==> On(t, z, to))
  {
    reveal Kept;
  }

  lemma KeptUpTo(t: Tree, to: int, u: int)
    requires to <= u
    ensures forall z, e: nat {:trigger Kept(t, z, e, u)} | Kept(t, z, e, u) :: Kept(t, z, e, to)
  {
    reveal Kept;
  }

  // A disk may change in any way that keeps what all leaders since its current epoch have.
  lemma Rewriting(f: Facts, n: nat, copy: Copy, floor: nat) returns (g: Facts)
    requires Holds(f) && n < |f.nodes| && f.nodes[n].floor <= floor && On(f.tree, copy.last, copy.source)
    requires f.nodes[n].copy.current <= copy.current <= copy.source <= floor
    requires copy.current == f.nodes[n].copy.current || IsSound(f.tree, copy, floor)
    requires var c := f.nodes[n].copy;
             forall z | Kept(f.tree, z, c.current, floor) && Leads(f.tree, z, c.last) :: AtMost(z, copy.last)
    ensures g == WithNode(f, n, f.nodes[n].(copy := copy, floor := floor)) && Holds(g)
  {
    var t, c := f.tree, f.nodes[n].copy;
    g := WithNode(f, n, f.nodes[n].(copy := copy, floor := floor));
    Know(f, OfNode(n));
    KeptUpTo(t, f.nodes[n].floor, floor);
    forall z, k: nat {:trigger Kept(t, z, k, floor)} | k <= c.current && Kept(t, z, k, floor) && AtMost(z, c.last)
      ensures AtMost(z, copy.last)
    {
      KeptWithin(t, z, k, floor, k, c.source);
      KeptWithin(t, z, k, floor, c.current, floor);
      Matching(t, z, c.last, Tip(t, c.source));
    }
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) { Know(f, topic); }
  }

  function Copied(node: Node, current: nat, e: nat, last: Zxid): Node {
    node.(copy := Copy(current, e, last), floor := if node.floor < e then e else node.floor)
  }

  // A disk changes its history for a part of that of the leader of e, or enters e.
  lemma Copying(f: Facts, n: nat, current: nat, e: nat, last: Zxid) returns (g: Facts)
    requires Holds(f) && n < |f.nodes| && f.nodes[n].copy.source <= e && On(f.tree, last, e)
    requires AtMost(f.nodes[n].copy.last, last) || Spares(f.tree, f.nodes[n].copy.last, e, last)
    requires current == f.nodes[n].copy.current || (current == e && AtMost(Initial(f.tree, e), last))
    ensures g == WithNode(f, n, Copied(f.nodes[n], current, e, last)) && Holds(g)
  {
    var t, c, floor := f.tree, f.nodes[n].copy, Copied(f.nodes[n], current, e, last).floor;
    Know(f, OfNode(n));
    forall z | Kept(t, z, c.current, floor) && Leads(t, z, c.last) ensures AtMost(z, last) {
      KeptWithin(t, z, c.current, floor, e, e);
      reveal Spares;
    }
    g := Rewriting(f, n, Copy(current, e, last), floor);
  }

  // A more recent history has each transaction of another that all leaders since the other's current epoch have.
  lemma MoreRecentHas(f: Facts, c: Campaign, copy: Copy, z: Zxid)
    requires Holds(f) && c in f.sources && NoMoreRecent(copy.current, copy.last, c.current, c.last)
    requires copy.current in f.tree && Kept(f.tree, z, copy.current, c.epoch - 1) && AtMost(z, copy.last)
    ensures Leads(f.tree, z, c.last)
  {
    var t, source := f.tree, f.sources[c];
    Know(f, OfCampaign(c));
    KeptWithin(t, z, copy.current, c.epoch - 1, copy.current, source);
    KeptWithin(t, z, copy.current, c.epoch - 1, c.current, c.epoch - 1);
    OnBranch(t, z, copy.current);
    OnBranch(t, z, c.current);
    Matching(t, z, c.last, Tip(t, source));
  }

  datatype Recency = Recency(current: nat, last: Zxid)

  // Whether a history becomes a part of the more recent one of c, and keeps all that the two share.
  ghost predicate Nears(t: Tree, c: Campaign, from: Recency, to: Recency) {
    && NoMoreRecent(from.current, from.last, c.current, c.last) && Exists(t, from.last) && Leads(t, to.last, c.last)
    && (to.current == from.current || to == Recency(c.current, c.last))
    && forall x | Leads(t, x, from.last) && Leads(t, x, c.last) :: AtMost(x, to.last)
  }

  opaque ghost predicate CatchesUp(f: Facts, e: nat, from: Recency, to: Recency)
    ensures CatchesUp(f, e, from, to) ==> Exists(f.tree, to.last)
  {
    exists c {:trigger Nears(f.tree, c, from, to)} :: c in f.sources && c.epoch == e && Nears(f.tree, c, from, to)
  }

  // A disk copies from a server that has promised e. That may take it back to an earlier branch.
  lemma CatchUpLosesNothing(f: Facts, n: nat, e: nat, to: Recency) returns (g: Facts, source: nat)
    requires Holds(f) && n < |f.nodes| && f.nodes[n].floor <= e
    requires CatchesUp(f, e, Recency(f.nodes[n].copy.current, f.nodes[n].copy.last), to)
    ensures g == WithNode(f, n, f.nodes[n].(copy := Copy(to.current, source, to.last), floor := e)) && Holds(g)
  {
    var t, own := f.tree, f.nodes[n].copy;
    reveal CatchesUp;
    var c :| c in f.sources && c.epoch == e && Nears(t, c, Recency(own.current, own.last), to);
    source := f.sources[c];
    Know(f, OfNode(n));
    Know(f, OfCampaign(c));
    KeptUpTo(t, c.epoch - 1, e);
    Matching(t, to.last, c.last, Tip(t, source));
    forall z | Kept(t, z, own.current, e) && Leads(t, z, own.last) ensures AtMost(z, to.last) {
      MoreRecentHas(f, c, own, z);
    }
    g := Rewriting(f, n, Copy(to.current, source, to.last), e);
  }

  // A voter acknowledges all that is on its disk.
  lemma Acknowledging(f: Facts, n: nat) returns (g: Facts)
    requires Holds(f) && n < |f.nodes| && f.nodes[n].votes && f.nodes[n].floor <= f.nodes[n].copy.current
    ensures g == WithNode(f, n, f.nodes[n].(counted := true)).(acks := g.acks) && f.acks <= g.acks && Holds(g)
    ensures var c := f.nodes[n].copy; Acked(n, c.current, c.last) in g.acks && Acked(n, c.current, Zero) in g.acks
  {
    var t, e, last := f.tree, f.nodes[n].copy.current, f.nodes[n].copy.last;
    Know(f, OfNode(n));
    OnBranch(t, last, e);
    assert Kept(t, Initial(t, e), e, e) by { reveal Kept; }
    Matching(t, Initial(t, e), last, Tip(t, e));
    Rooted(t, last);
    var all := Transactions(t);
    var acks := set z | z in all && Leads(t, z, last) :: Acked(n, e, z);
    g := WithNode(f, n, f.nodes[n].(counted := true)).(acks := f.acks + acks);
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) {
      Know(f, topic);
      if topic.OfAck? && topic.a in acks {
        var z := topic.a.zxid;
        Matching(t, z, last, Tip(t, e));
        forall x | Leads(t, x, z) || Leads(t, x, Initial(t, e)) ensures Acked(n, e, x) in acks {
          Matching(t, x, z, last);
          Matching(t, x, Initial(t, e), last);
        }
      }
    }
  }

  lemma Transactions(t: Tree) returns (all: set<Zxid>)
    ensures forall z {:trigger z in all} :: z in all <==> Exists(t, z)
  {
    all := {Zero} + set e: nat, counter: nat | e in t && e > 0 && 0 < counter <= t[e].length :: Zxid(e, counter);
    forall z | Exists(t, z) ensures z in all { assert z == Zxid(z.epoch, z.counter); }
  }

  lemma Campaigning(f: Facts, n: nat, c: Campaign) returns (g: Facts)
    requires Holds(f) && n < |f.nodes| && f.nodes[n].floor < c.epoch
    requires c.current == f.nodes[n].copy.current && c.last == f.nodes[n].copy.last
    ensures g == f.(sources := f.sources[c := f.nodes[n].copy.source]) && Holds(g)
  {
    g := f.(sources := f.sources[c := f.nodes[n].copy.source]);
    Know(f, OfNode(n));
    KeptUpTo(f.tree, f.nodes[n].floor, c.epoch - 1);
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) { Know(f, topic); }
  }

  ghost predicate MayPromise(f: Facts, n: nat, c: Campaign) {
    && n < |f.nodes| && c in f.sources && f.nodes[n].votes && f.nodes[n].floor < c.epoch
    && NoMoreRecent(f.nodes[n].copy.current, f.nodes[n].copy.last, c.current, c.last)
  }

  // Why the more recent history wins: it has all that the other has acknowledged, as far as that can be committed.
  lemma RecencyCovers(f: Facts, c: Campaign, a: Acked)
    requires Holds(f) && a in f.acks && MayPromise(f, a.from, c)
    ensures Covers(f.tree, c, a)
  {
    var t, z, node := f.tree, a.zxid, f.nodes[a.from];
    Know(f, OfAck(a));
    Know(f, OfNode(a.from));
    if Kept(t, z, a.epoch, c.epoch - 1) {
      KeptWithin(t, z, a.epoch, c.epoch - 1, a.epoch, node.floor);
      KeptWithin(t, z, a.epoch, c.epoch - 1, node.copy.current, c.epoch - 1);
      MoreRecentHas(f, c, node.copy, z);
    }
  }

  lemma Promising(f: Facts, n: nat, c: Campaign) returns (g: Facts)
    requires Holds(f) && MayPromise(f, n, c)
    ensures g == WithNode(f, n, f.nodes[n].(floor := c.epoch, counted := true))
                 .(promises := f.promises + {Promised(n, c)})
    ensures Holds(g)
  {
    g := WithNode(f, n, f.nodes[n].(floor := c.epoch, counted := true)).(promises := f.promises + {Promised(n, c)});
    KeptUpTo(f.tree, f.nodes[n].floor, c.epoch);
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) {
      Know(f, topic);
      if topic == OfPromise(Promised(n, c)) {
        assert Exists(f.tree, c.last) by { Know(f, OfCampaign(c)); }
        forall a | a in f.acks && a.from == n ensures Covers(f.tree, c, a) { RecencyCovers(f, c, a); }
        forall o | o in f.promises && o.from == n && o.to !in f.doomed ensures o.to.epoch < c.epoch {
          Know(f, OfPromise(o));
        }
      } else if topic == OfCampaign(c) && c in f.doomed && n in f.doomed[c].quorum {
        var d := f.doomed[c];
        RecencyCovers(f, c, Acked(n, d.epoch, d.zxid));
        CommitsAreKept(f, d, c.epoch - 1);
        assert false;
      }
    }
  }

  lemma KeptBefore(t: Tree, u: Tree)
    requires Preserves(t, u)
    ensures forall z, e: nat, to {:trigger Kept(u, z, e, to)} | Exists(t, z) && Kept(u, z, e, to) :: Kept(t, z, e, to)
  {
    forall z, e: nat, to | Exists(t, z) && Kept(u, z, e, to) ensures Kept(t, z, e, to) {
      forall k: nat | k in t && e <= k <= to ensures On(t, z, k) { KeptWithin(u, z, e, to, k, k); }
      reveal Kept;
    }
  }

  lemma GrowthKeeps(f: Facts, u: Tree, topic: Topic)
    requires Holds(f) && Extends(f.tree, u) && !topic.OfEpoch? && !topic.OfChange?
    ensures HoldsFor(f.(tree := u), topic)
  {
    GrowthPreserves(f.tree, u);
    KeptBefore(f.tree, u);
    Know(f, topic);
    match topic
    case OfNode(n) => assert n < |f.nodes| ==> IsBranch(f.tree, f.nodes[n].copy.current);
    case OfAck(a) => assert IsBranch(f.tree, a.epoch);
    case OfCampaign(c) => assert IsBranch(f.tree, c.current);
    case OfPromise(p) =>
      forall a | a in f.acks && Exists(f.tree, p.to.last) && Covers(f.tree, p.to, a) ensures Covers(u, p.to, a) {
        Know(f, OfAck(a));
      }
  }

  lemma Beginning(f: Facts, q: set<nat>, c: Campaign) returns (g: Facts)
    requires Holds(f) && AllPromised(f, q, c) && Promised(c.leader, c) in f.promises && c.epoch !in f.tree
    ensures g == f.(tree := Sprouted(f.tree, c)) && Holds(g) && Extends(f.tree, g.tree)
  {
    hide NodeHolds, AckHolds, PromiseHolds, CampaignHolds;
    CampaignIsLater(f, c);
    var u := Sprouting(f.tree, c);
    g := f.(tree := u);
    assert HasWon(f, c) by { reveal HasWon; }
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) {
      if topic.OfEpoch? || topic.OfChange? { Know(f, topic); } else { GrowthKeeps(f, u, topic); }
    }
  }

  lemma Settling(f: Facts, e: nat)
    requires Holds(f) && e in f.tree && Chosen(f, Latest(f.tree, Tip(f.tree, e)), e)
    ensures IsSettled(f, Tip(f.tree, e), e)
  {
    var change := Latest(f.tree, Tip(f.tree, e));
    assert IsBranch(f.tree, e);
    if change != Zero { var d := DecisionOf(f, change, e); CommitsSurvive(f, d, e); }
    reveal IsSettled;
  }

  lemma Proposing(f: Facts, e: nat, change: Option<Members>) returns (g: Facts)
    requires Holds(f) && e in f.tree && e > 0 && Established(f, e)
    requires change.Some? ==> MayFollow(f.tree, e, change.value) && IsSettled(f, Tip(f.tree, e), e)
    ensures g == f.(tree := Appended(f.tree, e, change))
    ensures Holds(g) && Extends(f.tree, g.tree) && Carries(g.tree, Tip(g.tree, e), change)
  {
    hide NodeHolds, AckHolds, PromiseHolds, CampaignHolds;
    var u := Appending(f.tree, e, change);
    g := f.(tree := u);
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) {
      if topic.OfEpoch? || topic.OfChange? { Know(f, topic); reveal Carries; } else { GrowthKeeps(f, u, topic); }
    }
  }

  lemma Losing(f: Facts, n: nat) returns (g: Facts, stale: set<Zxid>)
    requires Holds(f) && n < |f.nodes|
    ensures g == WithNode(f, n, Node(Copy(0, 0, Zero), 0, false, f.nodes[n].counted, stale)) && Holds(g)
  {
    stale := Transactions(f.tree);
    g := WithNode(f, n, Node(Copy(0, 0, Zero), 0, false, f.nodes[n].counted, stale));
    assert IsBranch(f.tree, 0);
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) { Know(f, topic); }
  }

  lemma Founding(f: Facts, n: nat) returns (g: Facts)
    requires Holds(f) && n < |f.nodes| && (f.nodes[n].votes || !f.nodes[n].counted)
    ensures g == WithNode(f, n, f.nodes[n].(votes := true)) && Holds(g)
  {
    g := WithNode(f, n, f.nodes[n].(votes := true));
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) { Know(f, topic); }
  }

  // A server that has a fresh commit again has all that it acknowledged before it lost its disk.
  lemma FreshCommitRestoresAcks(f: Facts, d: Decision, k: nat, z: Zxid, a: Acked)
    requires Holds(f) && Chooses(f, d, z, k) && a in f.acks
    requires a.from < |f.nodes| && !f.nodes[a.from].votes && z !in f.nodes[a.from].stale
    ensures a.epoch <= k && AtMost(a.zxid, z)
  {
    Know(f, OfAck(a));
    assert Acked(a.from, a.epoch, z) !in f.acks by { Know(f, OfAck(Acked(a.from, a.epoch, z))); }
    if k < a.epoch { CommitsSurvive(f, d, a.epoch); Matching(f.tree, z, d.zxid, Initial(f.tree, a.epoch)); }
    if AtMost(z, a.zxid) { Choose(f, d, z, k); ChosenLeads(f, z, k, a.zxid); }
  }

  // A campaign that lacks a commit needs a promise that it will never get, so a forgotten promise can't help it.
  lemma FreshCommitDooms(f: Facts, d: Decision, k: nat, z: Zxid) returns (g: Facts)
    requires Holds(f) && Chooses(f, d, z, k)
    ensures g == f.(doomed := g.doomed) && Holds(g)
    ensures forall c {:trigger c in g.doomed} | c in f.sources && k < c.epoch ::
              c in g.doomed || Leads(f.tree, z, c.last)
  {
    var lacking := set c | c in f.sources && c !in f.doomed && k < c.epoch && !Leads(f.tree, z, c.last);
    forall c | c in lacking ensures exists first :: Obstructs(f, first, c) {
      if Leads(f.tree, d.zxid, c.last) { Matching(f.tree, z, d.zxid, c.last); }
      var first := Obstacle(f, d, c);
    }
    var doomed := map c | c in lacking :: var first :| Obstructs(f, first, c); first;
    g := f.(doomed := f.doomed + doomed);
    QuorumsStay(f, g);
    forall topic ensures HoldsFor(g, topic) {
      Know(f, topic);
      if topic.OfCampaign? && topic.c in lacking {
        var c := topic.c;
        forall n | n in doomed[c].quorum ensures Promised(n, c) !in f.promises { DecidersRefuse(f, doomed[c], c, n); }
      }
    }
  }

  lemma Regaining(f: Facts, n: nat) returns (g: Facts)
    requires Holds(f) && n < |f.nodes| && !f.nodes[n].votes
    requires HasRecovered(f, f.nodes[n].stale, f.nodes[n].copy.current, f.nodes[n].copy.last)
    ensures g == WithNode(f, n, f.nodes[n].(votes := true)).(doomed := g.doomed) && Holds(g)
  {
    var node := f.nodes[n];
    reveal HasRecovered;
    var z :| Chosen(f, z, node.copy.current) && z != Zero && z !in node.stale && AtMost(z, node.copy.last);
    var k := node.copy.current;
    var d := DecisionOf(f, z, k);
    assert k <= node.floor by { Know(f, OfNode(n)); }
    var safe := FreshCommitDooms(f, d, k, z);
    g := WithNode(safe, n, node.(votes := true));
    QuorumsStay(safe, g);
    forall topic ensures HoldsFor(g, topic) {
      Know(safe, topic);
      if topic.OfAck? && topic.a in f.acks && topic.a.from == n { FreshCommitRestoresAcks(f, d, k, z, topic.a); }
    }
  }

  // What a server has learnt stays true.
  ghost predicate Lasts(f: Facts, g: Facts) {
    && Preserves(f.tree, g.tree)
    && (forall r, z {:trigger Lists(g.tree, r, z)} :: Lists(f.tree, r, z) ==> Lists(g.tree, r, z))
    && (forall m, z {:trigger Names(g.tree, m, z)} :: Names(f.tree, m, z) ==> Names(g.tree, m, z))
    && (forall z, c {:trigger Carries(g.tree, z, c)} :: Carries(f.tree, z, c) ==> Carries(g.tree, z, c))
    && (forall e: nat {:trigger Established(g, e)} :: Established(f, e) ==> Established(g, e))
    && (forall z, e: nat {:trigger Chosen(g, z, e)} :: Chosen(f, z, e) ==> Chosen(g, z, e))
    && (forall n: nat, e: nat, z {:trigger Vouches(g, n, e, z)} :: Vouches(f, n, e, z) ==> Vouches(g, n, e, z))
    && (forall stale, e: nat, z {:trigger HasRecovered(g, stale, e, z)} ::
          HasRecovered(f, stale, e, z) ==> HasRecovered(g, stale, e, z))
    && (forall e: nat, a, b {:trigger CatchesUp(g, e, a, b)} :: CatchesUp(f, e, a, b) ==> CatchesUp(g, e, a, b))
  }

  ghost predicate Adds(f: Facts, g: Facts) {
    && Extends(f.tree, g.tree) && f.promises <= g.promises && f.sources.Keys <= g.sources.Keys
    && AllInherit(f.tree) && |f.nodes| == |g.nodes| && f.acks <= g.acks
  }

  lemma CatchUpLasts(f: Facts, g: Facts, e: nat, from: Recency, to: Recency)
    requires Adds(f, g) && CatchesUp(f, e, from, to)
    ensures CatchesUp(g, e, from, to)
  {
    reveal CatchesUp;
    var c :| c in f.sources && c.epoch == e && Nears(f.tree, c, from, to);
    GrowthPreserves(f.tree, g.tree);
    assert Nears(g.tree, c, from, to);
  }

  lemma FactsLast(f: Facts, g: Facts)
    requires Adds(f, g)
    ensures Lasts(f, g)
  {
    forall z, e: nat | Chosen(f, z, e) ensures Chosen(g, z, e) {
      if z != Zero { var d := DecisionOf(f, z, e); LeadsStays(f.tree, g.tree, z, d.zxid); Choose(g, d, z, e); }
    }
    forall r, z | Lists(f.tree, r, z) ensures Lists(g.tree, r, z) { ListsStays(f.tree, g.tree, r, z); }
    reveal Names, Carries;
    forall n: nat, e: nat, z | Vouches(f, n, e, z) ensures Vouches(g, n, e, z) { reveal Vouches; }
    forall stale, e: nat, z | HasRecovered(f, stale, e, z) ensures HasRecovered(g, stale, e, z) { reveal HasRecovered; }
    forall e: nat, a, b | CatchesUp(f, e, a, b) ensures CatchesUp(g, e, a, b) { CatchUpLasts(f, g, e, a, b); }
    QuorumsStay(f, g);
    GrowthPreserves(f.tree, g.tree);
  }
}
