// What is proved of ZAB, for every world that Zab.System.dfy can reach: with any number of voters, observers, epochs,
// transactions, changes of members, crashes and lost disks.
include "Zab.Runs.dfy"

module ZabTheorems {
  import opened Zab
  import opened ZabSystem
  import opened ZabTree
  import opened ZabMembers
  import opened ZabQuorums
  import opened ZabKnowledge
  import opened ZabRuns

  // Of any two states that services have ever had, on any servers, one continues the other.
  lemma AllDeliverOneOrder(w: World, moves: nat, a: seq<Zxid>, b: seq<Zxid>)
    requires IsReached(w, moves) && a in w.past.services && b in w.past.services
    ensures a <= b || b <= a
    ensures forall n | 0 <= n < |w.hosts| :: w.hosts[n].service in w.past.services
  {
    hide IsReached, IsRight;
    var g := InvariantHolds(w, moves);
    var short, long := if AtMost(LastOf(a), LastOf(b)) then a else b, if AtMost(LastOf(a), LastOf(b)) then b else a;
    var e: nat :| Chosen(g.f, LastOf(short), e);
    ChosenLeads(g.f, LastOf(short), e, LastOf(long));
    PathsNest(g.f.tree, short, long);
  }

  // Whether z is in a history, or in the snapshot with which it begins.
  predicate Includes(h: History, z: Zxid) {
    if z.epoch >= h.last.epoch then AtMost(z, h.last) else h.Oldest? || Includes(h.earlier, z)
  }

  // Whether m are the founders or members that were ever proposed, and a service has got no later change.
  ghost predicate AreUnreplaced(w: World, m: Members, service: seq<Zxid>) {
    && (m == w.founders || exists p :: p in w.past.proposals && p.change == Some(m))
    && forall p | p in w.past.proposals && p.change.Some? && p.zxid in service :: AtMost(p.zxid, m.at)
  }

  // What any server has ever delivered is on a disk of each quorum whose servers have their votes. That holds for the
  // members of that time, and for all later ones, committed or not.
  lemma DeliveredIsNeverLost(w: World, moves: nat, service: seq<Zxid>, z: Zxid, m: Members, quorum: nat -> bool)
    returns (n: nat)
    requires IsReached(w, moves) && service in w.past.services && z in service && AreUnreplaced(w, m, service)
    requires IsQuorum(m, quorum) && forall n: nat | quorum(n) :: n < |w.hosts| && w.hosts[n].disk.votes
    ensures quorum(n) && Includes(w.hosts[n].disk.history, z)
  {
    hide IsReached, KnowsRole, KnowsPeer, KnowsCommits, AreUnreplaced, IsQuorum;
    var g := InvariantHolds(w, moves);
    var e := DeliveredIsChosen(g.f, service, z);
    var d := DecisionOf(g.f, z, e);
    UnreplacedComeLater(g.f, w, m, service, z);
    d := HandedOn(g.f, d, z, m.at);
    var q := QuorumOf(m, quorum);
    n := Meet(MembersOf(g.f.tree, d.zxid), d.quorum, m, q);
    Know(g.f, OfAck(Acked(n, d.epoch, d.zxid)));
    CommitsAreKept(g.f, d, g.f.nodes[n].floor);
    ChosenLeads(g.f, z, e, w.hosts[n].disk.history.last);
    LeadsIsIncluded(g.f.tree, w.hosts[n].disk.history, z);
  }

  // An epoch has one leader, which numbers its transactions in the order in which it proposes them. So a zxid names one
  // transaction.
  lemma EachEpochHasOneLeader(w: World, moves: nat, i: nat, j: nat)
    requires IsReached(w, moves) && i < j < |w.past.proposals|
    ensures var a, b := w.past.proposals[i], w.past.proposals[j];
            a.zxid.epoch == b.zxid.epoch ==> a.leader == b.leader && a.zxid.counter < b.zxid.counter
  {
    hide IsReached, HostsAreRight;
    var g := InvariantHolds(w, moves);
    assert w.past.proposals[i] in w.past.proposals && w.past.proposals[j] in w.past.proposals;
  }

  // The paper's integrity, and its local and global primary order: a service gets only what was proposed, each leader's
  // transactions from the first and without a gap, and those of earlier leaders before those of later ones.
  lemma PrimaryOrder(w: World, moves: nat, service: seq<Zxid>, i: nat)
    requires IsReached(w, moves) && service in w.past.services && i < |service|
    ensures exists p :: p in w.past.proposals && p.zxid == service[i]
    ensures var before, z := if i == 0 then Zero else service[i - 1], service[i];
            z == Zxid(before.epoch, before.counter + 1) || (z.counter == 1 && z.epoch > before.epoch)
  {
    hide IsReached, IsRight;
    var g := InvariantHolds(w, moves);
    EachIsNext(g.f.tree, service, i);
    assert IsBranch(g.f.tree, service[i].epoch) && WasProposed(w.past, service[i]);
  }

  // The paper's primary integrity: when a leader proposes, it has delivered each transaction of an earlier epoch that
  // any server has delivered or ever will.
  lemma PrimaryIntegrity(w: World, moves: nat, p: Proposal, service: seq<Zxid>, z: Zxid)
    requires IsReached(w, moves) && p in w.past.proposals && service in w.past.services && z in service
    requires z.epoch < p.zxid.epoch
    ensures z in p.service
  {
    hide IsReached, IsRight;
    var g := InvariantHolds(w, moves);
    var e := DeliveredIsChosen(g.f, service, z);
    ChosenLeads(g.f, z, e, p.zxid);
    Unfold(g.f.tree, z, p.zxid);
    ChosenLeads(g.f, z, e, LastOf(p.service));
    PathHas(g.f.tree, p.service, z);
  }

  // ---- Last steps of their proofs

  lemma DeliveredIsChosen(f: Facts, service: seq<Zxid>, z: Zxid) returns (e: nat)
    requires Holds(f) && IsCommittedPath(f, service) && z in service
    ensures z != Zero && Chosen(f, z, e)
  {
    e :| Chosen(f, LastOf(service), e);
    PathHas(f.tree, service, z);
    PrefixIsChosen(f, z, LastOf(service), e);
  }

  lemma UnreplacedComeLater(f: Facts, w: World, m: Members, service: seq<Zxid>, z: Zxid)
    requires Holds(f) && PastIsRight(f, w.past) && MembersOf(f.tree, Zero) == w.founders
    requires service in w.past.services && z in service && AreUnreplaced(w, m, service)
    ensures MembersOf(f.tree, m.at) == m && Leads(f.tree, Latest(f.tree, z), m.at)
  {
    var t, change := f.tree, Latest(f.tree, z);
    SinceLatest(t, Zero, Zero);
    Rooted(t, m.at);
    if change != Zero {
      PathHas(t, service, z);
      SinceLatest(t, z, z);
      Matching(t, change, z, LastOf(service));
      PathHas(t, service, change);
      assert WasProposed(w.past, change);
      var e := DeliveredIsChosen(f, service, change);
      ChosenLeads(f, change, e, m.at);
    }
  }

  lemma {:induction false} LeadsIsIncluded(t: Tree, h: History, z: Zxid)
    requires IsTree(t) && Describes(t, h) && Leads(t, z, h.last)
    ensures Includes(h, z)
  {
    if h.Later? && z.epoch < h.last.epoch { Earlier(t, h); Unfold(t, z, h.last); LeadsIsIncluded(t, h.earlier, z); }
  }

  lemma {:induction false} EachIsNext(t: Tree, path: seq<Zxid>, i: nat)
    requires IsPath(t, path) && i < |path|
    ensures IsNext(t, if i == 0 then Zero else path[i - 1], path[i])
    decreases |path|
  {
    var rest := Shorten(t, path);
    if i < |rest| { EachIsNext(t, rest, i); }
  }
}
