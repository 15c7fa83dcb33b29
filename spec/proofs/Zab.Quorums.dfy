// The heart of the proof, without messages and unfinished writes: disks, promises and acknowledgements. It shows that
// what a quorum has acknowledged is in the history of every later leader, even if disks are lost.
include "Zab.Tree.dfy"

module ZabQuorums {
  import opened Zab
  import opened ZabTree

  // A history lies on the branch `source`, which is later than `current` while it is being copied.
  datatype Copy = Copy(current: nat, source: nat, last: Zxid)

  // `floor` is the latest epoch that the server has promised or copied, `counted` says whether it has ever promised or
  // acknowledged, and `stale` has the transactions that existed when it lost its disk.
  datatype Node = Node(copy: Copy, floor: nat, votes: bool, counted: bool, stale: set<Zxid>)

  datatype Acked = Acked(from: nat, epoch: nat, zxid: Zxid)

  datatype Promised = Promised(from: nat, to: Campaign)

  // A commit that a campaign lacks, and that nobody in the commit's quorum will let it ignore.
  datatype Doom = Doom(epoch: nat, zxid: Zxid, quorum: set<nat>)

  datatype Facts = Facts(
    voters: nat, tree: Tree, nodes: seq<Node>, acks: set<Acked>,
    sources: map<Campaign, nat>, promises: set<Promised>, doomed: map<Campaign, Doom>)

  // ---- Quorums

  function Members(q: set<nat>, below: nat): nat {
    if below == 0 then 0 else Members(q, below - 1) + (if below - 1 in q then 1 else 0)
  }

  opaque predicate IsMajority(voters: nat, q: set<nat>) { 2 * Members(q, voters) > voters }

  lemma Meet(voters: nat, a: set<nat>, b: set<nat>) returns (n: nat)
    requires IsMajority(voters, a) && IsMajority(voters, b)
    ensures n in a && n in b
  {
    reveal IsMajority;
    n := voters - 1;
    while n !in a || n !in b
      invariant Members(a, n + 1) + Members(b, n + 1) > n + 1
      decreases n
    {
      n := n - 1;
    }
  }

  lemma QuorumOf(voters: nat, counts: nat -> bool) returns (q: set<nat>)
    requires IsQuorum(voters, counts)
    ensures IsMajority(voters, q) && forall n {:trigger n in q} | n in q :: counts(n)
  {
    q := set n: nat | n < voters && counts(n);
    for n := 0 to voters invariant Members(q, n) == Count(n, counts) { }
    reveal IsMajority;
  }

  ghost predicate AllAcked(f: Facts, q: set<nat>, e: nat, z: Zxid) {
    IsMajority(f.voters, q) && forall n {:trigger n in q} | n in q :: Acked(n, e, z) in f.acks
  }

  ghost predicate AllPromised(f: Facts, q: set<nat>, c: Campaign) {
    IsMajority(f.voters, q) && forall n {:trigger n in q} | n in q :: Promised(n, c) in f.promises
  }

  opaque ghost predicate Established(f: Facts, e: nat) { exists q :: AllAcked(f, q, e, Zero) }

  opaque ghost predicate HasWon(f: Facts, c: Campaign) { exists q :: AllPromised(f, q, c) }

  // Whether a quorum has acknowledged z in the epoch e or an earlier one.
  opaque ghost predicate Chosen(f: Facts, z: Zxid, e: nat)
    ensures z == Zero ==> Chosen(f, z, e)
  {
    z == Zero || exists q, k: nat :: k <= e && AllAcked(f, q, k, z)
  }

  // ---- The invariant

  // Whether z is in the history of each leader from e up to u.
  opaque ghost predicate Kept(t: Tree, z: Zxid, e: nat, u: int) {
    forall k: nat {:trigger On(t, z, k)} | k in t && e <= k <= u :: On(t, z, k)
  }

  // A history loses a part of its current epoch's initial history only to a later leader that lacks it.
  ghost predicate IsSound(t: Tree, c: Copy) {
    && c.current <= c.source && c.current in t && On(t, c.last, c.source)
    && forall z {:trigger Kept(t, z, c.current, c.source)} ::
         Leads(t, z, Initial(t, c.current)) && Kept(t, z, c.current, c.source) ==> AtMost(z, c.last)
  }

  ghost predicate NodeHolds(t: Tree, n: Node) {
    IsSound(t, n.copy) && n.copy.source <= n.floor && forall z {:trigger z in n.stale} | z in n.stale :: Exists(t, z)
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
       else a.epoch <= n.copy.current && (Kept(f.tree, a.zxid, a.epoch, n.copy.source) ==> AtMost(a.zxid, n.copy.last))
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

  ghost predicate CampaignHolds(f: Facts, c: Campaign) {
    && (c in f.sources ==> f.sources[c] < c.epoch && IsSound(f.tree, Copy(c.current, f.sources[c], c.last)))
    && (c in f.doomed ==>
          var d := f.doomed[c];
          && c in f.sources && d.epoch < c.epoch && AllAcked(f, d.quorum, d.epoch, d.zxid)
          && !Leads(f.tree, d.zxid, c.last)
          && forall n {:trigger n in d.quorum} | n in d.quorum :: Promised(n, c) !in f.promises)
  }

  ghost predicate EpochHolds(f: Facts, e: nat) {
    e in f.tree && e > 0 ==>
      && HasWon(f, f.tree[e].campaign) && Promised(f.tree[e].campaign.leader, f.tree[e].campaign) in f.promises
      && (f.tree[e].length > 0 ==> Established(f, e))
  }

  datatype Topic = OfNode(n: nat) | OfAck(a: Acked) | OfPromise(p: Promised) | OfCampaign(c: Campaign) | OfEpoch(e: nat)

  ghost predicate HoldsFor(f: Facts, topic: Topic) {
    match topic
    case OfNode(n) => n < |f.nodes| ==> NodeHolds(f.tree, f.nodes[n])
    case OfAck(a) => a in f.acks ==> AckHolds(f, a)
    case OfPromise(p) => p in f.promises ==> PromiseHolds(f, p)
    case OfCampaign(c) => CampaignHolds(f, c)
    case OfEpoch(e) => EpochHolds(f, e)
  }

  ghost predicate Holds(f: Facts) { IsTree(f.tree) && forall topic {:trigger HoldsFor(f, topic)} :: HoldsFor(f, topic) }

  lemma Know(f: Facts, topic: Topic)
    requires Holds(f)
    ensures HoldsFor(f, topic)
  { }

  // ---- What follows from it

  lemma NotDoomed(f: Facts, q: set<nat>, c: Campaign)
    requires Holds(f) && AllPromised(f, q, c)
    ensures c !in f.doomed && c in f.sources
  {
    Know(f, OfCampaign(c));
    var n := Meet(f.voters, q, if c in f.doomed then f.doomed[c].quorum else q);
    Know(f, OfPromise(Promised(n, c)));
  }

  lemma PromisersOf(f: Facts, e: nat) returns (q: set<nat>, c: Campaign)
    requires Holds(f) && e in f.tree && e > 0
    ensures c == f.tree[e].campaign && c.epoch == e && AllPromised(f, q, c) && c !in f.doomed && c in f.sources
  {
    Know(f, OfEpoch(e));
    assert IsBranch(f.tree, e);
    c := f.tree[e].campaign;
    reveal HasWon;
    q :| AllPromised(f, q, c);
    NotDoomed(f, q, c);
  }

  lemma OneLeaderPerEpoch(f: Facts, q: set<nat>, c: Campaign)
    requires Holds(f) && AllPromised(f, q, c) && c.epoch in f.tree
    ensures f.tree[c.epoch].campaign == c
  {
    NotDoomed(f, q, c);
    Know(f, OfCampaign(c));
    var others, rival := PromisersOf(f, c.epoch);
    var n := Meet(f.voters, q, others);
    Know(f, OfPromise(Promised(n, c)));
  }

  lemma {:induction false} CommitsSurvive(f: Facts, q: set<nat>, k: nat, z: Zxid, e: nat)
    requires Holds(f) && AllAcked(f, q, k, z) && k <= e
    ensures On(f.tree, z, k) && (e in f.tree ==> On(f.tree, z, e))
    ensures e in f.tree && k < e ==> Leads(f.tree, z, Initial(f.tree, e)) && k <= f.tree[e].campaign.current
    decreases e, 0
  {
    var any := Meet(f.voters, q, q);
    Know(f, OfAck(Acked(any, k, z)));
    if e in f.tree && k < e {
      var promisers, c := PromisersOf(f, e);
      var n := Meet(f.voters, q, promisers);
      Know(f, OfPromise(Promised(n, c)));
      assert Covers(f.tree, c, Acked(n, k, z));
      CommitsAreKept(f, q, k, z, e - 1);
      OnBranch(f.tree, z, e);
    }
  }

  lemma {:induction false} CommitsAreKept(f: Facts, q: set<nat>, k: nat, z: Zxid, u: nat)
    requires Holds(f) && AllAcked(f, q, k, z)
    ensures Kept(f.tree, z, k, u)
    decreases u, 1
  {
    forall e: nat | e in f.tree && k <= e <= u ensures On(f.tree, z, e) { CommitsSurvive(f, q, k, z, e); }
    reveal Kept;
  }

  // Once e is established, no later leader has a transaction of an earlier epoch that its leader lacked.
  lemma {:induction false} EarlierEpochsAreClosed(f: Facts, q: set<nat>, e: nat, x: Zxid, k: nat)
    requires Holds(f) && AllAcked(f, q, e, Zero) && e <= k && On(f.tree, x, k) && x.epoch < e
    ensures Leads(f.tree, x, Initial(f.tree, e))
    decreases k
  {
    OnBranch(f.tree, x, k);
    if e < k {
      CommitsSurvive(f, q, e, Zero, k);
      var _, c := PromisersOf(f, k);
      Know(f, OfCampaign(c));
      Matching(f.tree, x, c.last, Tip(f.tree, f.sources[c]));
      EarlierEpochsAreClosed(f, q, e, x, f.sources[c]);
    }
  }

  lemma ChoosersOf(f: Facts, z: Zxid, e: nat) returns (q: set<nat>, k: nat)
    requires Chosen(f, z, e) && z != Zero
    ensures k <= e && AllAcked(f, q, k, z)
  {
    reveal Chosen;
    q, k :| k <= e && AllAcked(f, q, k, z);
  }

  lemma ChosenIsOn(f: Facts, z: Zxid, e: nat, later: nat)
    requires Holds(f) && Chosen(f, z, e) && e <= later
    ensures Exists(f.tree, z) && Chosen(f, z, later) && (later in f.tree ==> On(f.tree, z, later))
  {
    if z != Zero { var q, k := ChoosersOf(f, z, e); CommitsSurvive(f, q, k, z, later); reveal Chosen; }
    else if later in f.tree { OnBranch(f.tree, z, later); Rooted(f.tree, Tip(f.tree, later)); }
  }

  // A committed transaction is in every history that ends with a later zxid.
  lemma ChosenLeads(f: Facts, b: Zxid, e: nat, z: Zxid)
    requires Holds(f) && Chosen(f, b, e) && Exists(f.tree, z) && AtMost(b, z)
    ensures Leads(f.tree, b, z)
  {
    Rooted(f.tree, z);
    if b != Zero {
      var q, k := ChoosersOf(f, b, e);
      var later := if k < z.epoch then z.epoch else k;
      CommitsSurvive(f, q, k, b, later);
      if b.epoch != z.epoch {
        Know(f, OfEpoch(z.epoch));
        reveal Established;
        var entered :| AllAcked(f, entered, z.epoch, Zero);
        EarlierEpochsAreClosed(f, entered, z.epoch, b, later);
        Unfold(f.tree, b, z);
      }
    }
  }

  lemma PrefixIsChosen(f: Facts, x: Zxid, z: Zxid, e: nat)
    requires Holds(f) && Chosen(f, z, e) && Leads(f.tree, x, z)
    ensures Chosen(f, x, e)
  {
    if z != Zero {
      var q, k := ChoosersOf(f, z, e);
      forall n | n in q ensures Acked(n, k, x) in f.acks { Know(f, OfAck(Acked(n, k, z))); }
      assert AllAcked(f, q, k, x);
      reveal Chosen;
    }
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

  lemma QuorumChooses(f: Facts, q: set<nat>, e: nat, z: Zxid)
    requires Holds(f) && IsMajority(f.voters, q) && On(f.tree, z, e)
    requires forall n {:trigger n in q} | n in q :: Vouches(f, n, e, z)
    ensures Chosen(f, z, e) && Established(f, e)
  {
    forall n | n in q ensures Acked(n, e, Zero) in f.acks && (Acked(n, e, z) in f.acks || Chosen(f, z, e)) {
      reveal Vouches;
      var b :| AtMost(z, b) && (Acked(n, e, b) in f.acks || Chosen(f, b, e));
      if Chosen(f, b, e) { ChosenIsOn(f, b, e, e); } else { Know(f, OfAck(Acked(n, e, b))); }
      Matching(f.tree, z, b, Tip(f.tree, e));
      if Chosen(f, b, e) { PrefixIsChosen(f, z, b, e); }
    }
    assert AllAcked(f, q, e, Zero);
    assert Chosen(f, z, e) || AllAcked(f, q, e, z);
    reveal Chosen, Established;
  }

  // Whether a server has a commit that is newer than the loss of its disk.
  opaque ghost predicate HasRecovered(f: Facts, stale: set<Zxid>, current: nat, last: Zxid) {
    exists z :: Chosen(f, z, current) && z != Zero && z !in stale && AtMost(z, last)
  }
}
