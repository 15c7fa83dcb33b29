// The heart of the proof, without messages and unfinished writes: disks, promises and acknowledgements. It shows that
// what a quorum has acknowledged is in the history of every later leader, even if disks are lost and members change.
include "Zab.Members.dfy"

module ZabQuorums {
  import opened Zab
  import opened ZabTree
  import opened ZabMembers

  // A history lies on the branch `source`, which is later than `current` while it is being copied.
  datatype Copy = Copy(current: nat, source: nat, last: Zxid)

  // `floor` is the latest epoch that the server has promised or copied, `counted` says whether it has ever promised or
  // acknowledged, and `stale` has the transactions that existed when it lost its disk.
  datatype Node = Node(copy: Copy, floor: nat, votes: bool, counted: bool, stale: set<Zxid>)

  datatype Acked = Acked(from: nat, epoch: nat, zxid: Zxid)

  datatype Promised = Promised(from: nat, to: Campaign)

  datatype Decision = Decision(epoch: nat, zxid: Zxid, quorum: set<nat>)

  // A campaign is `doomed` by a decision that it lacks, and from whose quorum it would need a promise. `sources` also
  // has the campaign that each promiser could have run itself, because its leader may copy that history.
  datatype Facts = Facts(
    tree: Tree, nodes: seq<Node>, acks: set<Acked>,
    sources: map<Campaign, nat>, promises: set<Promised>, doomed: map<Campaign, Decision>)

  // ---- Quorums

  // Whether a quorum of the members at a zxid has acknowledged it, together with the initial history of an epoch.
  ghost predicate Decides(f: Facts, d: Decision) {
    && d.epoch in f.tree && Exists(f.tree, d.zxid) && AtMost(Initial(f.tree, d.epoch), d.zxid)
    && IsQuorumOf(MembersOf(f.tree, d.zxid), d.quorum)
    && forall n {:trigger n in d.quorum} | n in d.quorum :: Acked(n, d.epoch, d.zxid) in f.acks
  }

  ghost predicate AllPromised(f: Facts, q: set<nat>, c: Campaign) {
    && c in f.sources && Exists(f.tree, c.last) && IsQuorumOf(MembersOf(f.tree, c.last), q)
    && forall n {:trigger n in q} | n in q :: Promised(n, c) in f.promises
  }

  opaque ghost predicate Established(f: Facts, e: nat) {
    exists d {:trigger Decides(f, d)} :: Decides(f, d) && d.epoch == e
  }

  opaque ghost predicate HasWon(f: Facts, c: Campaign) { exists q :: AllPromised(f, q, c) }

  // Whether a decision of the epoch e, or of an earlier one, includes z.
  ghost predicate Chooses(f: Facts, d: Decision, z: Zxid, e: nat) {
    Decides(f, d) && d.epoch <= e && Leads(f.tree, z, d.zxid)
  }

  opaque ghost predicate Chosen(f: Facts, z: Zxid, e: nat)
    ensures z == Zero ==> Chosen(f, z, e)
  {
    z == Zero || exists d :: Chooses(f, d, z, e)
  }

  // Whether the last change in a history is chosen by a decision within that history.
  opaque ghost predicate IsSettled(f: Facts, last: Zxid, e: nat) {
    var change := Latest(f.tree, last);
    && Exists(f.tree, last)
    && (change == Zero || exists d :: Chooses(f, d, change, e) && Leads(f.tree, d.zxid, last))
  }

  // ---- The invariant

  // Whether z is in the history of each leader from e up to u.
  opaque ghost predicate Kept(t: Tree, z: Zxid, e: nat, u: int) {
    forall k: nat {:trigger On(t, z, k)} | k in t && e <= k <= u :: On(t, z, k)
  }

  // A history loses a part of its current epoch's initial history only if a later leader, up to u, lacks it.
  ghost predicate IsSound(t: Tree, c: Copy, u: int) {
    && c.current <= c.source <= u && c.current in t && On(t, c.last, c.source)
    && forall z {:trigger Kept(t, z, c.current, u)} ::
         Leads(t, z, Initial(t, c.current)) && Kept(t, z, c.current, u) ==> AtMost(z, c.last)
  }

  ghost predicate NodeHolds(t: Tree, n: Node) {
    IsSound(t, n.copy, n.floor) && forall z {:trigger z in n.stale} | z in n.stale :: Exists(t, z)
  }

  ghost predicate IsStale(t: Tree, stale: set<Zxid>, z: Zxid) {
    forall x {:trigger Leads(t, x, z)} | Leads(t, x, z) :: x in stale
  }

  // A voter still has what it has acknowledged, unless a later leader lacks it.
  ghost predicate AckHolds(f: Facts, a: Acked) {
    && a.from < |f.nodes| && On(f.tree, a.zxid, a.epoch)
    && var n := f.nodes[a.from];
    && n.counted
    && (forall x {:trigger Leads(f.tree, x, a.zxid)} {:trigger Leads(f.tree, x, Initial(f.tree, a.epoch))}
          | Leads(f.tree, x, a.zxid) || Leads(f.tree, x, Initial(f.tree, a.epoch)) ::
          Acked(a.from, a.epoch, x) in f.acks)
    && if !n.votes then a.zxid in n.stale
       else a.epoch <= n.copy.current && (Kept(f.tree, a.zxid, a.epoch, n.floor) ==> AtMost(a.zxid, n.copy.last))
  }

  ghost predicate Covers(t: Tree, c: Campaign, a: Acked) {
    a.epoch < c.epoch ==> a.epoch <= c.current && (Kept(t, a.zxid, a.epoch, c.epoch - 1) ==> Leads(t, a.zxid, c.last))
  }

  // A promise binds a voter, and the campaign has all that it had acknowledged. Or else the campaign is doomed.
  ghost predicate PromiseHolds(f: Facts, p: Promised) {
    && p.from < |f.nodes| && p.to in f.sources && Exists(f.tree, p.to.last)
    && var n := f.nodes[p.from];
    && n.counted
    && (p.to !in f.doomed ==>
          && (if n.votes then p.to.epoch <= n.floor else IsStale(f.tree, n.stale, p.to.last))
          && (forall a {:trigger Covers(f.tree, p.to, a)} | a in f.acks && a.from == p.from :: Covers(f.tree, p.to, a))
          && (forall o {:trigger o in f.promises} | o in f.promises && o.from == p.from && o.to !in f.doomed ::
                o.to.epoch == p.to.epoch ==> o == p))
  }

  // Whether a campaign has what was decided, from the leader that decided it or from a later one.
  predicate Respects(t: Tree, c: Campaign, d: Decision) {
    Leads(t, d.zxid, c.last) && (d.epoch <= c.current || d.epoch <= c.last.epoch)
  }

  ghost predicate Obstructs(f: Facts, d: Decision, c: Campaign) {
    && Decides(f, d) && d.epoch < c.epoch && !Respects(f.tree, c, d)
    && Overlap(MembersOf(f.tree, d.zxid), MembersOf(f.tree, c.last))
  }

  ghost predicate CampaignHolds(f: Facts, c: Campaign) {
    && (c in f.sources ==> IsSound(f.tree, Copy(c.current, f.sources[c], c.last), c.epoch - 1))
    && (c in f.doomed ==>
          var d := f.doomed[c];
          && c in f.sources && Obstructs(f, d, c)
          && forall n {:trigger n in d.quorum} | n in d.quorum :: Promised(n, c) !in f.promises)
  }

  ghost predicate EpochHolds(f: Facts, e: nat) {
    e in f.tree && e > 0 ==>
      && HasWon(f, f.tree[e].campaign) && Promised(f.tree[e].campaign.leader, f.tree[e].campaign) in f.promises
      && (f.tree[e].length > 0 ==> Established(f, e))
  }

  ghost predicate ChangeHolds(f: Facts, z: Zxid) {
    z != Zero && Exists(f.tree, z) && Latest(f.tree, z) == z ==> IsSettled(f, Before(f.tree, z), z.epoch)
  }

  datatype Topic =
    | OfNode(n: nat) | OfAck(a: Acked) | OfPromise(p: Promised) | OfCampaign(c: Campaign) | OfEpoch(e: nat)
    | OfChange(z: Zxid)

  ghost predicate HoldsFor(f: Facts, topic: Topic) {
    match topic
    case OfNode(n) => n < |f.nodes| ==> NodeHolds(f.tree, f.nodes[n])
    case OfAck(a) => a in f.acks ==> AckHolds(f, a)
    case OfPromise(p) => p in f.promises ==> PromiseHolds(f, p)
    case OfCampaign(c) => CampaignHolds(f, c)
    case OfEpoch(e) => EpochHolds(f, e)
    case OfChange(z) => ChangeHolds(f, z)
  }

  ghost predicate Holds(f: Facts) {
    IsTree(f.tree) && AllInherit(f.tree) && forall topic {:trigger HoldsFor(f, topic)} :: HoldsFor(f, topic)
  }

  lemma Know(f: Facts, topic: Topic)
    requires Holds(f)
    ensures HoldsFor(f, topic)
  { }

  // ---- What follows from it

  lemma NotDoomed(f: Facts, q: set<nat>, c: Campaign)
    requires Holds(f) && AllPromised(f, q, c)
    ensures c !in f.doomed
  {
    Know(f, OfCampaign(c));
    if c in f.doomed {
      var n := Meet(MembersOf(f.tree, f.doomed[c].zxid), f.doomed[c].quorum, MembersOf(f.tree, c.last), q);
    }
  }

  lemma CampaignIsLater(f: Facts, c: Campaign)
    requires Holds(f) && c in f.sources
    ensures On(f.tree, c.last, f.sources[c]) && c.last.epoch <= f.sources[c] && c.current <= f.sources[c] < c.epoch
  {
    Know(f, OfCampaign(c));
    assert IsBranch(f.tree, f.sources[c]);
  }

  lemma DecisionIsOn(f: Facts, d: Decision)
    requires Holds(f) && Decides(f, d)
    ensures On(f.tree, d.zxid, d.epoch) && Leads(f.tree, Initial(f.tree, d.epoch), d.zxid) && d.zxid.epoch <= d.epoch
  {
    var any := Meet(MembersOf(f.tree, d.zxid), d.quorum, MembersOf(f.tree, d.zxid), d.quorum);
    Know(f, OfAck(Acked(any, d.epoch, d.zxid)));
    OnBranch(f.tree, d.zxid, d.epoch);
    Matching(f.tree, Initial(f.tree, d.epoch), d.zxid, Tip(f.tree, d.epoch));
  }

  // Only the last change in a history can be undecided.
  lemma PreviousIsDecided(f: Facts, z: Zxid) returns (d: Decision)
    requires Holds(f) && Exists(f.tree, z) && Previous(f.tree, z) != Zero
    ensures Chooses(f, d, Previous(f.tree, z), z.epoch) && Leads(f.tree, d.zxid, z) && d.zxid != z
  {
    var t, change := f.tree, Latest(f.tree, z);
    SinceLatest(t, z, z);
    Know(f, OfChange(change));
    reveal IsSettled;
    d :| Chooses(f, d, Previous(t, z), change.epoch) && Leads(t, d.zxid, Before(t, change));
    StepBack(t, d.zxid, change);
    Matching(t, d.zxid, change, z);
  }

  lemma PromisersOf(f: Facts, e: nat) returns (q: set<nat>, c: Campaign)
    requires Holds(f) && e in f.tree && e > 0
    ensures c == f.tree[e].campaign && c.epoch == e && AllPromised(f, q, c) && c !in f.doomed
  {
    Know(f, OfEpoch(e));
    assert IsBranch(f.tree, e);
    c := f.tree[e].campaign;
    reveal HasWon;
    q :| AllPromised(f, q, c);
    NotDoomed(f, q, c);
  }

  // A campaign that lacks a decision may have quite other members. But then it also lacks an earlier decision, whose
  // members are neighbours of its own.
  lemma {:induction false} Obstacle(f: Facts, d: Decision, c: Campaign) returns (first: Decision)
    requires Holds(f) && Decides(f, d) && c in f.sources && d.epoch < c.epoch && !Respects(f.tree, c, d)
    ensures Obstructs(f, first, c)
    decreases c.epoch, 0, d.zxid.epoch, d.zxid.counter
  {
    var t := f.tree;
    CampaignIsLater(f, c);
    DecisionIsOn(f, d);
    if !Leads(t, Previous(t, d.zxid), c.last) {
      Rooted(t, c.last);
      var earlier := PreviousIsDecided(f, d.zxid);
      if Leads(t, earlier.zxid, c.last) { Matching(t, Previous(t, d.zxid), earlier.zxid, c.last); }
      first := Obstacle(f, earlier, c);
      return;
    }
    if d.epoch < c.last.epoch {
      CommitsSurvive(f, d, c.last.epoch);
      Unfold(t, d.zxid, c.last);
      assert false;
    } else if d.epoch == c.last.epoch {
      Matching(t, d.zxid, c.last, Tip(t, d.epoch)) by { OnBranch(t, c.last, d.epoch); }
      SincePrevious(t, Zero, c.last);
      Matching(t, Previous(t, c.last), c.last, d.zxid);
    } else if Previous(t, c.last) != Zero {
      var theirs := PreviousIsDecided(f, c.last);
      CommitsSurvive(f, theirs, d.epoch);
      Matching(t, theirs.zxid, Initial(t, d.epoch), d.zxid);
      Matching(t, Previous(t, c.last), theirs.zxid, d.zxid);
    } else {
      Rooted(t, d.zxid);
    }
    Neighbours(t, d.zxid, c.last);
    first := d;
  }

  // Whoever has a part in a decision promises nothing to a campaign that lacks it.
  lemma {:induction false} DecidersRefuse(f: Facts, d: Decision, c: Campaign, n: nat)
    requires Holds(f) && Obstructs(f, d, c) && n in d.quorum && c !in f.doomed
    ensures Promised(n, c) !in f.promises
    decreases c.epoch, 0
  {
    Know(f, OfPromise(Promised(n, c)));
    CommitsAreKept(f, d, c.epoch - 1);
    assert !Covers(f.tree, c, Acked(n, d.epoch, d.zxid));
  }

  lemma {:induction false} WinnersRespect(f: Facts, d: Decision, q: set<nat>, c: Campaign)
    requires Holds(f) && Decides(f, d) && AllPromised(f, q, c) && d.epoch < c.epoch
    ensures Respects(f.tree, c, d)
    decreases c.epoch, 1
  {
    if !Respects(f.tree, c, d) {
      var first := Obstacle(f, d, c);
      var n := Meet(MembersOf(f.tree, first.zxid), first.quorum, MembersOf(f.tree, c.last), q);
      NotDoomed(f, q, c);
      DecidersRefuse(f, first, c, n);
    }
  }

  lemma {:induction false} CommitsSurvive(f: Facts, d: Decision, e: nat)
    requires Holds(f) && Decides(f, d) && d.epoch <= e && e in f.tree
    ensures On(f.tree, d.zxid, e) && (d.epoch < e ==> Respects(f.tree, f.tree[e].campaign, d))
    decreases e, 2
  {
    DecisionIsOn(f, d);
    if d.epoch < e {
      var q, c := PromisersOf(f, e);
      WinnersRespect(f, d, q, c);
      OnBranch(f.tree, d.zxid, e);
    }
  }

  lemma {:induction false} CommitsAreKept(f: Facts, d: Decision, u: nat)
    requires Holds(f) && Decides(f, d)
    ensures Kept(f.tree, d.zxid, d.epoch, u)
    decreases u, 3
  {
    forall e: nat | e in f.tree && d.epoch <= e <= u ensures On(f.tree, d.zxid, e) { CommitsSurvive(f, d, e); }
    reveal Kept;
  }

  lemma WinnersHavePrevious(f: Facts, q: set<nat>, c: Campaign, rival: Campaign)
    requires Holds(f) && AllPromised(f, q, c) && rival in f.sources && rival.epoch == c.epoch
    ensures Leads(f.tree, Previous(f.tree, rival.last), c.last)
  {
    CampaignIsLater(f, rival);
    Rooted(f.tree, c.last);
    if Previous(f.tree, rival.last) != Zero {
      var d := PreviousIsDecided(f, rival.last);
      WinnersRespect(f, d, q, c);
      Matching(f.tree, Previous(f.tree, rival.last), d.zxid, c.last);
    }
  }

  lemma OneLeaderPerEpoch(f: Facts, q: set<nat>, c: Campaign)
    requires Holds(f) && AllPromised(f, q, c) && c.epoch in f.tree
    ensures f.tree[c.epoch].campaign == c
  {
    NotDoomed(f, q, c);
    CampaignIsLater(f, c);
    var others, rival := PromisersOf(f, c.epoch);
    WinnersHavePrevious(f, q, c, rival);
    WinnersHavePrevious(f, others, rival, c);
    Neighbours(f.tree, c.last, rival.last);
    var n := Meet(MembersOf(f.tree, c.last), q, MembersOf(f.tree, rival.last), others);
    Know(f, OfPromise(Promised(n, c)));
  }

  // Once an epoch is established, no later leader has a transaction of an earlier epoch that its leader lacked.
  lemma {:induction false} EarlierEpochsAreClosed(f: Facts, d: Decision, x: Zxid, k: nat)
    requires Holds(f) && Decides(f, d) && d.epoch <= k && On(f.tree, x, k) && x.epoch < d.epoch
    ensures Leads(f.tree, x, Initial(f.tree, d.epoch))
    decreases k
  {
    OnBranch(f.tree, x, k);
    if d.epoch < k {
      CommitsSurvive(f, d, k);
      var _, c := PromisersOf(f, k);
      CampaignIsLater(f, c);
      Matching(f.tree, x, c.last, Tip(f.tree, f.sources[c]));
      EarlierEpochsAreClosed(f, d, x, f.sources[c]);
    }
  }

  lemma DecisionOf(f: Facts, z: Zxid, e: nat) returns (d: Decision)
    requires Chosen(f, z, e) && z != Zero
    ensures Chooses(f, d, z, e) && Chosen(f, z, d.epoch)
  {
    reveal Chosen;
    d :| Chooses(f, d, z, e);
    assert Chooses(f, d, z, d.epoch);
  }

  lemma Choose(f: Facts, d: Decision, z: Zxid, e: nat)
    requires Chooses(f, d, z, e)
    ensures Chosen(f, z, e) && Established(f, d.epoch)
  {
    reveal Chosen, Established;
  }

  lemma ChosenIsOn(f: Facts, z: Zxid, e: nat, later: nat)
    requires Holds(f) && Chosen(f, z, e) && e <= later
    ensures Exists(f.tree, z) && Chosen(f, z, later) && (later in f.tree ==> On(f.tree, z, later))
  {
    if z != Zero {
      var d := DecisionOf(f, z, e);
      Choose(f, d, z, later);
      if later in f.tree { CommitsSurvive(f, d, later); Matching(f.tree, z, d.zxid, Tip(f.tree, later)); }
    } else if later in f.tree {
      OnBranch(f.tree, z, later);
      Rooted(f.tree, Tip(f.tree, later));
    }
  }

  // A committed transaction is in every history that ends with a later zxid.
  lemma ChosenLeads(f: Facts, b: Zxid, e: nat, z: Zxid)
    requires Holds(f) && Chosen(f, b, e) && Exists(f.tree, z) && AtMost(b, z)
    ensures Leads(f.tree, b, z)
  {
    Rooted(f.tree, z);
    if b != Zero {
      var d := DecisionOf(f, b, e);
      var later := if d.epoch < z.epoch then z.epoch else d.epoch;
      ChosenIsOn(f, b, d.epoch, later);
      if b.epoch != z.epoch {
        Know(f, OfEpoch(z.epoch));
        reveal Established;
        var entered :| Decides(f, entered) && entered.epoch == z.epoch;
        EarlierEpochsAreClosed(f, entered, b, later);
        Unfold(f.tree, b, z);
      }
    }
  }

  lemma PrefixIsChosen(f: Facts, x: Zxid, z: Zxid, e: nat)
    requires Holds(f) && Chosen(f, z, e) && Leads(f.tree, x, z)
    ensures Chosen(f, x, e)
  {
    if z != Zero { var d := DecisionOf(f, z, e); Matching(f.tree, x, z, d.zxid); Choose(f, d, x, e); }
  }

  // Each change hands a commit on. So whichever members come after z, neighbours of theirs have decided it.
  lemma {:induction false} HandedOn(f: Facts, d: Decision, z: Zxid, x: Zxid) returns (near: Decision)
    requires Holds(f) && Decides(f, d) && Leads(f.tree, z, d.zxid) && Leads(f.tree, Latest(f.tree, z), x)
    ensures Decides(f, near) && AtMost(z, near.zxid) && Overlap(MembersOf(f.tree, near.zxid), MembersOf(f.tree, x))
    decreases d.zxid.epoch, d.zxid.counter
  {
    var t, previous := f.tree, Previous(f.tree, d.zxid);
    if !Leads(t, previous, x) {
      assert AtMost(z, previous) by {
        SincePrevious(t, z, d.zxid);
        Matching(t, previous, z, d.zxid);
        SinceLatest(t, previous, z);
        Matching(t, previous, Latest(t, z), z);
        Matching(t, previous, Latest(t, z), x);
      }
      Rooted(t, x);
      var earlier := PreviousIsDecided(f, d.zxid);
      Matching(t, z, earlier.zxid, d.zxid);
      near := HandedOn(f, earlier, z, x);
      return;
    }
    near := d;
    if !Leads(t, Previous(t, x), d.zxid) {
      Rooted(t, d.zxid);
      near := PreviousIsDecided(f, x);
      Choose(f, near, Previous(t, x), x.epoch);
      if AtMost(Previous(t, x), d.zxid) { ChosenLeads(f, Previous(t, x), x.epoch, d.zxid); }
      SincePrevious(t, z, near.zxid);
      Matching(t, Previous(t, near.zxid), near.zxid, x);
    }
    Neighbours(t, near.zxid, x);
  }

  // What an acknowledgement of z in the epoch e tells a leader.
  opaque ghost predicate Vouches(f: Facts, n: nat, e: nat, z: Zxid) {
    Acked(n, e, Zero) in f.acks && exists b :: AtMost(z, b) && (Acked(n, e, b) in f.acks || Chosen(f, b, e))
  }

  lemma VouchesForLess(f: Facts, n: nat, e: nat, x: Zxid, z: Zxid)
    requires Vouches(f, n, e, z) && AtMost(x, z)
    ensures Vouches(f, n, e, x)
  {
    reveal Vouches;
  }

  lemma VouchersAck(f: Facts, n: nat, e: nat, z: Zxid)
    requires Holds(f) && On(f.tree, z, e) && Vouches(f, n, e, z)
    ensures Acked(n, e, Initial(f.tree, e)) in f.acks && (Acked(n, e, z) in f.acks || Chosen(f, z, e))
  {
    reveal Vouches;
    Know(f, OfAck(Acked(n, e, Zero)));
    assert IsBranch(f.tree, e) && Leads(f.tree, Initial(f.tree, e), Initial(f.tree, e));
    var b :| AtMost(z, b) && (Acked(n, e, b) in f.acks || Chosen(f, b, e));
    if Chosen(f, b, e) { ChosenIsOn(f, b, e, e); } else { Know(f, OfAck(Acked(n, e, b))); }
    Matching(f.tree, z, b, Tip(f.tree, e));
    if Chosen(f, b, e) { PrefixIsChosen(f, z, b, e); }
  }

  lemma QuorumChooses(f: Facts, q: set<nat>, e: nat, z: Zxid)
    requires Holds(f) && On(f.tree, z, e) && AtMost(Latest(f.tree, Tip(f.tree, e)), z)
    requires IsQuorumOf(MembersOf(f.tree, Tip(f.tree, e)), q)
    requires forall n {:trigger n in q} | n in q :: Vouches(f, n, e, z)
    ensures Chosen(f, z, e) && Established(f, e)
  {
    var t, end := f.tree, Max(z, Initial(f.tree, e));
    OnBranch(t, z, e);
    if end != Initial(t, e) && Chosen(f, z, e) { Know(f, OfEpoch(e)); return; }
    forall n | n in q ensures Acked(n, e, end) in f.acks { VouchersAck(f, n, e, z); }
    SinceLatest(t, end, Tip(t, e));
    Choose(f, Decision(e, end, q), z, e);
  }

  // Whether a server has a commit that is newer than the loss of its disk.
  opaque ghost predicate HasRecovered(f: Facts, stale: set<Zxid>, current: nat, last: Zxid) {
    exists z :: Chosen(f, z, current) && z != Zero && z !in stale && AtMost(z, last)
  }
}
