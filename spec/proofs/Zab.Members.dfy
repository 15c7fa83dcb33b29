// The members along the tree of transactions. Quorums share a server if their members are neighbours: the same, one
// change apart, or two changes of the same members.
include "Zab.Tree.dfy"

module ZabMembers {
  import opened Zab
  import opened ZabTree

  // ---- Quorums

  function Among(q: set<nat>): nat -> bool { (n: nat) => n in q }

  opaque predicate IsQuorumOf(m: Members, q: set<nat>) { IsQuorum(m, Among(q)) }

  predicate Overlap(a: Members, b: Members) { a.former == b.former || a.former == b.voters || a.voters == b.former }

  lemma Meet(ofA: Members, a: set<nat>, ofB: Members, b: set<nat>) returns (n: nat)
    requires IsQuorumOf(ofA, a) && IsQuorumOf(ofB, b) && Overlap(ofA, ofB)
    ensures n in a && n in b
  {
    reveal IsQuorumOf;
    var voters := if ofA.voters == ofB.former then ofA.voters else ofA.former;
    var i := |voters| - 1;
    while voters[i] !in a || voters[i] !in b
      invariant 0 <= i < |voters| && Count(voters, i + 1, Among(a)) + Count(voters, i + 1, Among(b)) > i + 1
      decreases i
    {
      i := i - 1;
    }
    n := voters[i];
  }

  lemma QuorumOf(m: Members, counts: nat -> bool) returns (q: set<nat>)
    requires IsQuorum(m, counts)
    ensures IsQuorumOf(m, q) && forall n {:trigger n in q} | n in q :: counts(n)
  {
    q := set n: nat | n in m.former + m.voters && counts(n);
    for i := 0 to |m.former| invariant Count(m.former, i, Among(q)) == Count(m.former, i, counts) { }
    for i := 0 to |m.voters| invariant Count(m.voters, i, Among(q)) == Count(m.voters, i, counts) { }
    reveal IsQuorumOf;
  }

  // ---- Changes

  // The last change in the history that ends with z, and the one before it. Zero stands for the founders.
  function Latest(t: Tree, z: Zxid): Zxid { MembersOf(t, z).at }

  function Previous(t: Tree, z: Zxid): Zxid { Latest(t, Before(t, Latest(t, z))) }

  predicate Inherits(t: Tree, z: Zxid) {
    var m, earlier := MembersOf(t, z), MembersOf(t, Before(t, z));
    if m.at == z then m.former == earlier.voters else z != Zero && m == earlier
  }

  opaque ghost predicate AllInherit(t: Tree) { forall z {:trigger Inherits(t, z)} | Exists(t, z) :: Inherits(t, z) }

  lemma StepBack(t: Tree, x: Zxid, z: Zxid)
    requires IsTree(t) && AllInherit(t) && Exists(t, z)
    ensures Inherits(t, z) && Leads(t, Before(t, z), z) && (z != Zero ==> Before(t, z) != z)
    ensures Leads(t, x, z) <==> x == z || Leads(t, x, Before(t, z))
  {
    reveal AllInherit;
    if z != Zero { NothingBetween(t, x, Before(t, z), z); }
  }

  lemma {:induction false} SinceLatest(t: Tree, x: Zxid, z: Zxid)
    requires IsTree(t) && AllInherit(t) && Exists(t, z)
    ensures Leads(t, Latest(t, z), z) && MembersOf(t, Latest(t, z)) == MembersOf(t, z)
    ensures Leads(t, x, z) && AtMost(Latest(t, z), x) ==> MembersOf(t, x) == MembersOf(t, z)
    decreases z.epoch, z.counter
  {
    StepBack(t, x, z);
    StepBack(t, Latest(t, z), z);
    if Latest(t, z) != z { SinceLatest(t, x, Before(t, z)); }
  }

  lemma SincePrevious(t: Tree, x: Zxid, z: Zxid)
    requires IsTree(t) && AllInherit(t) && Exists(t, z)
    ensures Leads(t, Previous(t, z), z) && Latest(t, Previous(t, z)) == Previous(t, z)
    ensures MembersOf(t, z).former == MembersOf(t, Previous(t, z)).voters
    ensures Leads(t, x, z) && AtMost(Previous(t, z), x) ==>
              MembersOf(t, x) == MembersOf(t, z) || MembersOf(t, x) == MembersOf(t, Previous(t, z))
  {
    var change := Latest(t, z);
    SinceLatest(t, x, z);
    StepBack(t, x, change);
    StepBack(t, Previous(t, z), change);
    SinceLatest(t, x, Before(t, change));
    Matching(t, x, change, z);
    Matching(t, Previous(t, z), change, z);
  }

  // Two histories have neighbouring members if each lacks at most the last change of the other.
  lemma Neighbours(t: Tree, x: Zxid, y: Zxid)
    requires IsTree(t) && AllInherit(t) && Leads(t, Previous(t, x), y) && Leads(t, Previous(t, y), x)
    ensures Overlap(MembersOf(t, x), MembersOf(t, y))
  {
    SincePrevious(t, Previous(t, y), x);
    SincePrevious(t, Previous(t, x), y);
  }

  // ---- Rosters

  opaque predicate Carries(t: Tree, z: Zxid, change: Option<Members>) {
    Exists(t, z) && change == ChangeAt(MembersOf(t, z), z)
  }

  // Whether a roster belongs to the history that ends with `last`.
  opaque predicate Lists(t: Tree, r: Roster, last: Zxid)
    decreases r
  {
    && Exists(t, last)
    && (r.Roster? ==> r.members == MembersOf(t, last) && Lists(t, r.earlier, Before(t, r.members.at)))
  }

  // Whether a snapshot at z has the right members.
  opaque predicate Names(t: Tree, m: Members, z: Zxid) { Exists(t, z) && m == MembersOf(t, z) }

  lemma {:induction false} CutLists(t: Tree, r: Roster, last: Zxid, z: Zxid)
    requires IsTree(t) && AllInherit(t) && Lists(t, r, last) && Leads(t, z, last)
    ensures Lists(t, UpTo(r, z), z) && (r.Roster? ==> r.members == MembersOf(t, last))
    ensures var cut := UpTo(r, z); cut.Roster? ==> Names(t, cut.members, z) && Carries(t, z, ChangeAt(cut.members, z))
    decreases r
  {
    reveal Lists, Names, Carries;
    SinceLatest(t, z, last);
    if r.Roster? && !AtMost(r.members.at, z) {
      Matching(t, z, r.members.at, last);
      StepBack(t, z, r.members.at);
      CutLists(t, r.earlier, Before(t, r.members.at), z);
    }
  }

  lemma {:induction false} TopLists(t: Tree, part: Roster, r: Roster, last: Zxid)
    requires Lists(t, r, last) && IsTopOf(part, r)
    ensures Lists(t, part, last)
  {
    reveal Lists;
    if part.Roster? { TopLists(t, part.earlier, r.earlier, Before(t, r.members.at)); }
  }

  lemma SnapshotLists(t: Tree, m: Members, z: Zxid)
    requires IsTree(t) && AllInherit(t) && Names(t, m, z)
    ensures Lists(t, Roster(m, Hidden), z)
  {
    reveal Lists, Names;
    SinceLatest(t, z, z);
    StepBack(t, z, m.at);
  }

  predicate KeepsRoster(t: Tree, last: Zxid, w: Write) {
    && (w.Append? ==> IsNext(t, last, w.zxid) && Carries(t, w.zxid, w.change))
    && (w.Truncate? ==> Leads(t, w.zxid, last))
    && (w.InstallSnapshot? ==> Names(t, w.members, w.zxid))
  }

  lemma WriteLists(t: Tree, d: Disk, w: Write)
    requires IsTree(t) && AllInherit(t) && Lists(t, d.roster, d.history.last) && KeepsRoster(t, d.history.last, w)
    ensures Lists(t, Apply(d, w).roster, if ChangesHistory(w) then w.zxid else d.history.last)
  {
    if w.Append? { StepBack(t, w.zxid, w.zxid); reveal Lists, Carries; }
    else if w.Truncate? { CutLists(t, d.roster, d.history.last, w.zxid); }
    else if w.InstallSnapshot? { SnapshotLists(t, w.members, w.zxid); }
  }

  // ---- Growth

  lemma {:induction false} ListsStays(t: Tree, u: Tree, r: Roster, last: Zxid)
    requires Extends(t, u) && AllInherit(t) && Lists(t, r, last)
    ensures Lists(u, r, last)
  {
    reveal Lists;
    SinceLatest(t, last, last);
    if r.Roster? { ListsStays(t, u, r.earlier, Before(t, r.members.at)); }
  }

  function Sprouted(t: Tree, c: Campaign): Tree { t[c.epoch := Branch(c, 0, map[])] }

  function Appended(t: Tree, e: nat, change: Option<Members>): Tree
    requires e in t
  {
    var length, members := t[e].length + 1, if change.Some? then change.value else MembersOf(t, Tip(t, e));
    t[e := Branch(t[e].campaign, length, t[e].members[length := members])]
  }

  lemma Sprouting(t: Tree, c: Campaign) returns (u: Tree)
    requires IsTree(t) && AllInherit(t) && c.epoch !in t && Exists(t, c.last) && c.last.epoch < c.epoch
    ensures u == Sprouted(t, c) && Extends(t, u) && AllInherit(u)
  {
    u := Sprouted(t, c);
    forall k: nat ensures IsBranch(u, k) { assert IsBranch(t, k); }
    assert Extends(t, u) by { reveal MembersOf; }
    forall z | Exists(u, z) ensures Inherits(u, z) { StepBack(t, z, z); }
    reveal AllInherit;
  }

  predicate MayFollow(t: Tree, e: nat, m: Members) {
    e in t && m.at == Zxid(e, t[e].length + 1) && m.former == MembersOf(t, Tip(t, e)).voters
  }

  lemma Appending(t: Tree, e: nat, change: Option<Members>) returns (u: Tree)
    requires IsTree(t) && AllInherit(t) && e in t && e > 0 && (change.Some? ==> MayFollow(t, e, change.value))
    ensures u == Appended(t, e, change) && Extends(t, u) && AllInherit(u) && Carries(u, Tip(u, e), change)
  {
    u := Appended(t, e, change);
    forall k: nat ensures IsBranch(u, k) { assert IsBranch(t, k); }
    assert Extends(t, u) && MembersOf(u, Tip(u, e)) == u[e].members[u[e].length] by { reveal MembersOf; }
    assert IsBranch(t, e);
    SinceLatest(t, Zero, Tip(t, e));
    forall z | Exists(u, z) ensures Inherits(u, z) { if z != Tip(u, e) { StepBack(t, z, z); } }
    reveal AllInherit, Carries;
  }
}
