// All transactions ever proposed form a tree: each epoch is a branch that grows from the end of its initial history.
// A history is a path from the root, so its last zxid identifies it.
include "Zab.dfy"

module ZabTree {
  import opened Zab

  // An attempt to begin an epoch, with the current epoch and the last zxid of its leader.
  datatype Campaign = Campaign(leader: nat, epoch: nat, current: nat, last: Zxid)

  // `members` has those that are in force from each counter of the epoch on.
  datatype Branch = Branch(campaign: Campaign, length: nat, members: map<nat, Members>)

  type Tree = map<nat, Branch>

  function Initial(t: Tree, e: nat): Zxid { if e in t then t[e].campaign.last else Zero }

  function Tip(t: Tree, e: nat): Zxid { if e in t && t[e].length > 0 then Zxid(e, t[e].length) else Initial(t, e) }

  predicate Exists(t: Tree, z: Zxid) {
    z == Zero || (z.epoch > 0 && z.epoch in t && 0 < z.counter <= t[z.epoch].length)
  }

  predicate IsBranch(t: Tree, e: nat) {
    e in t ==>
      && t[e].campaign.epoch == e && Exists(t, Initial(t, e))
      && if e == 0 then t[e].length == 0 && Initial(t, e) == Zero else Initial(t, e).epoch < e
  }

  ghost predicate IsTree(t: Tree) { 0 in t && forall e: nat {:trigger IsBranch(t, e)} :: IsBranch(t, e) }

  // Whether x is in the history that ends with z.
  opaque predicate Leads(t: Tree, x: Zxid, z: Zxid)
    decreases z.epoch
    ensures Leads(t, x, z) ==> Exists(t, x) && Exists(t, z) && AtMost(x, z)
    ensures Exists(t, x) && Exists(t, z) && x.epoch == z.epoch && x.counter <= z.counter ==> Leads(t, x, z)
  {
    && Exists(t, x) && Exists(t, z)
    && if x.epoch == z.epoch then x.counter <= z.counter
       else Initial(t, z.epoch).epoch < z.epoch && Leads(t, x, Initial(t, z.epoch))
  }

  // Whether z is in the history of the leader of e.
  predicate On(t: Tree, z: Zxid, e: nat) { e in t && Leads(t, z, Tip(t, e)) }

  function Before(t: Tree, z: Zxid): Zxid {
    if z.counter == 0 then z else if z.counter == 1 then Initial(t, z.epoch) else Zxid(z.epoch, z.counter - 1)
  }

  predicate IsNext(t: Tree, p: Zxid, z: Zxid) { z != Zero && Exists(t, z) && p == Before(t, z) }

  opaque function MembersOf(t: Tree, z: Zxid): Members {
    if z.epoch in t && z.counter in t[z.epoch].members then t[z.epoch].members[z.counter] else Members(Zero, [], [])
  }

  opaque predicate Describes(t: Tree, h: History)
    ensures Describes(t, h) ==> Exists(t, h.last)
    ensures h.Oldest? && Exists(t, h.last) ==> Describes(t, h)
  {
    && Exists(t, h.last)
    && (h.Later? ==> h.last != Zero && h.earlier.last == Initial(t, h.last.epoch) && Describes(t, h.earlier))
  }

  function LastOf(path: seq<Zxid>): Zxid { if path == [] then Zero else path[|path| - 1] }

  // All but the last element. It isn't a slice, since Dafny's axioms for `(a + b)[..|a|]` can make the solver loop if
  // `a` is empty. That also holds for a slice in an opaque function, which the solver may unfold on a guess.
  function Front<T>(s: seq<T>): seq<T> requires s != [] { seq(|s| - 1, i requires 0 <= i < |s| - 1 => s[i]) }

  opaque predicate IsPath(t: Tree, path: seq<Zxid>)
    decreases |path|
    ensures path == [] ==> IsPath(t, path)
    ensures IsPath(t, path) ==> Exists(t, LastOf(path))
  {
    path == [] || (IsNext(t, LastOf(Front(path)), LastOf(path)) && IsPath(t, Front(path)))
  }

  // Whether a history that ends with `last` keeps all that it shares with the leader of e, if it changes to end with z.
  opaque ghost predicate Spares(t: Tree, last: Zxid, e: nat, z: Zxid) {
    && e in t && Exists(t, last)
    && forall x {:trigger Leads(t, x, last)} :: Leads(t, x, last) && On(t, x, e) ==> AtMost(x, z)
  }

  // Whether the leader of e proposes only transactions outside `known` after z.
  opaque ghost predicate IsFreshAfter(t: Tree, known: set<Zxid>, e: nat, z: Zxid) {
    e in t && forall x {:trigger x in known} | x in known :: Exists(t, x) && (On(t, x, e) ==> AtMost(x, z))
  }

  // ---- Order

  lemma {:induction false} Unfold(t: Tree, x: Zxid, z: Zxid)
    requires IsTree(t) && Exists(t, z) && x.epoch != z.epoch
    ensures Leads(t, x, z) <==> z != Zero && Leads(t, x, Initial(t, z.epoch))
    ensures IsBranch(t, z.epoch)
  {
    reveal Leads;
    assert IsBranch(t, z.epoch);
  }

  lemma {:induction false} Rooted(t: Tree, z: Zxid)
    requires IsTree(t) && Exists(t, z)
    ensures Leads(t, Zero, z)
    decreases z.epoch
  {
    if z != Zero { Unfold(t, Zero, z); Rooted(t, Initial(t, z.epoch)); }
  }

  // Two histories that share y are equal up to it.
  lemma {:induction false} Matching(t: Tree, x: Zxid, y: Zxid, z: Zxid)
    requires IsTree(t) && Leads(t, y, z)
    ensures Leads(t, x, y) <==> Leads(t, x, z) && AtMost(x, y)
    decreases z.epoch
  {
    if x.epoch != z.epoch {
      Unfold(t, x, z);
      if y.epoch == z.epoch { Unfold(t, x, y); } else { Unfold(t, y, z); Matching(t, x, y, Initial(t, z.epoch)); }
    }
  }

  lemma OnBranch(t: Tree, x: Zxid, e: nat)
    requires IsTree(t) && e in t
    ensures IsBranch(t, e) && On(t, Tip(t, e), e) && On(t, Initial(t, e), e)
    ensures On(t, x, e) <==> Leads(t, x, Initial(t, e)) || (x.epoch == e && Exists(t, x))
  {
    assert IsBranch(t, e);
    if t[e].length > 0 {
      Unfold(t, Initial(t, e), Tip(t, e));
      if x.epoch != e { Unfold(t, x, Tip(t, e)); }
    }
  }

  lemma NothingBetween(t: Tree, x: Zxid, p: Zxid, z: Zxid)
    requires IsTree(t) && IsNext(t, p, z)
    ensures Leads(t, p, z) && p != z && (Leads(t, x, z) <==> x == z || Leads(t, x, p))
  {
    assert IsBranch(t, z.epoch);
    if z.counter == 1 { Unfold(t, p, z); }
    if x.epoch != z.epoch { Unfold(t, x, z); }
    Matching(t, x, p, z);
  }

  // ---- Histories

  lemma {:induction false} Earlier(t: Tree, h: History)
    requires IsTree(t) && Describes(t, h) && h.Later?
    ensures Describes(t, h.earlier) && h.earlier.last == Initial(t, h.last.epoch) && h.earlier.last.epoch < h.last.epoch
  {
    reveal Describes;
    assert IsBranch(t, h.last.epoch);
  }

  lemma {:induction false} HasLeads(t: Tree, h: History, z: Zxid)
    requires IsTree(t) && Describes(t, h) && Has(h, z)
    ensures Leads(t, z, h.last)
  {
    if z.epoch != h.last.epoch { Earlier(t, h); HasLeads(t, h.earlier, z); Unfold(t, z, h.last); }
  }

  lemma {:induction false} SuccessorIsNext(t: Tree, h: History, p: Zxid, z: Zxid)
    requires IsTree(t) && Describes(t, h) && Exists(t, p) && Successor(h, p) == Some(z)
    ensures IsNext(t, p, z) && Leads(t, z, h.last)
  {
    if p.epoch != h.last.epoch {
      Earlier(t, h);
      if p != h.earlier.last { SuccessorIsNext(t, h.earlier, p, z); Unfold(t, z, h.last); }
    }
  }

  lemma {:induction false} HasSuccessor(h: History, p: Zxid)
    requires Has(h, p) && p != h.last
    ensures Successor(h, p).Some?
  {
    if p.epoch != h.last.epoch && p != h.earlier.last { HasSuccessor(h.earlier, p); }
  }

  lemma SuccessorLeadsOn(t: Tree, h: History, p: Zxid, x: Zxid) returns (z: Zxid)
    requires IsTree(t) && Describes(t, h) && Has(h, p) && Leads(t, x, h.last) && !AtMost(x, p)
    ensures Successor(h, p) == Some(z) && IsNext(t, p, z) && Leads(t, z, x)
  {
    HasLeads(t, h, p);
    HasSuccessor(h, p);
    z := Successor(h, p).value;
    SuccessorIsNext(t, h, p, z);
    NothingBetween(t, x, p, z);
    Matching(t, x, z, h.last);
    Matching(t, z, x, h.last);
  }

  lemma CommonPoint(t: Tree, own: History, other: History, p: Zxid)
    requires IsTree(t) && Describes(t, own) && Describes(t, other) && PartAt(own, other, p)
    ensures Leads(t, p, own.last) && Leads(t, p, other.last)
    ensures forall x | Leads(t, x, other.last) && Leads(t, x, own.last) :: AtMost(x, p)
  {
    HasLeads(t, own, p);
    HasLeads(t, other, p);
    forall x | Leads(t, x, other.last) && Leads(t, x, own.last) ensures AtMost(x, p) {
      if !AtMost(x, p) {
        var a := SuccessorLeadsOn(t, own, p, x);
        var b := SuccessorLeadsOn(t, other, p, x);
        Matching(t, a, b, x);
        Matching(t, b, a, x);
        NothingBetween(t, a, p, b);
        NothingBetween(t, b, p, a);
      }
    }
  }

  lemma {:induction false} EndDescribes(t: Tree, part: History, h: History)
    requires Describes(t, h) && IsEndOf(part, h)
    ensures Describes(t, part)
  {
    reveal Describes;
    if part.Later? { EndDescribes(t, part.earlier, h.earlier); }
  }

  lemma {:induction false} CutDescribes(t: Tree, h: History, z: Zxid)
    ensures CutAt(h, z).last == z
    ensures Describes(t, h) && Exists(t, z) ==> Describes(t, CutAt(h, z))
  {
    reveal Describes;
    if h.Later? { CutDescribes(t, h.earlier, z); }
  }

  predicate ChangesHistory(w: Write) { w.Append? || w.Truncate? || w.InstallSnapshot? }

  lemma WriteDescribes(t: Tree, d: Disk, w: Write)
    requires IsTree(t)
    ensures Apply(d, w).history.last == if ChangesHistory(w) then w.zxid else d.history.last
    ensures (Describes(t, d.history) && (ChangesHistory(w) ==> Exists(t, w.zxid))
             && (w.Append? ==> IsNext(t, d.history.last, w.zxid))) ==> Describes(t, Apply(d, w).history)
  {
    reveal Describes;
    if ChangesHistory(w) { CutDescribes(t, d.history, w.zxid); }
  }

  // ---- Paths

  lemma {:induction false} PathHas(t: Tree, path: seq<Zxid>, x: Zxid)
    requires IsTree(t) && IsPath(t, path)
    ensures x in path <==> x != Zero && Leads(t, x, LastOf(path))
    decreases |path|
  {
    if path != [] {
      var rest := Shorten(t, path);
      PathHas(t, rest, x);
      NothingBetween(t, x, LastOf(rest), LastOf(path));
    }
  }

  lemma Shorten(t: Tree, path: seq<Zxid>) returns (rest: seq<Zxid>)
    requires IsPath(t, path) && path != []
    ensures rest < path && path == rest + [LastOf(path)] && IsPath(t, rest) && IsNext(t, LastOf(rest), LastOf(path))
  {
    reveal IsPath;
    rest := Front(path);
  }

  lemma {:induction false} Lengthen(t: Tree, path: seq<Zxid>, z: Zxid)
    requires IsPath(t, path) && IsNext(t, LastOf(path), z)
    ensures IsPath(t, path + [z]) && LastOf(path + [z]) == z
  {
    reveal IsPath;
    assert Front(path + [z]) == path;
  }

  lemma {:induction false} PathsNest(t: Tree, a: seq<Zxid>, b: seq<Zxid>)
    requires IsTree(t) && IsPath(t, a) && IsPath(t, b) && Leads(t, LastOf(a), LastOf(b))
    ensures a <= b && (LastOf(a) == LastOf(b) ==> a == b)
    decreases |b|
  {
    var restA, restB := a, b;
    if a != [] { restA := Shorten(t, a); }
    if b != [] {
      restB := Shorten(t, b);
      NothingBetween(t, LastOf(a), LastOf(restB), LastOf(b));
      if LastOf(a) == LastOf(b) { PathsNest(t, restA, restB); } else { PathsNest(t, a, restB); }
    }
  }

  // ---- Growth

  ghost predicate Extends(t: Tree, u: Tree) {
    && IsTree(t) && IsTree(u)
    && (forall z {:trigger MembersOf(u, z)} | Exists(t, z) :: MembersOf(u, z) == MembersOf(t, z))
    && forall e {:trigger e in t} | e in t :: e in u && u[e].campaign == t[e].campaign && u[e].length >= t[e].length
  }

  lemma {:induction false} LeadsStays(t: Tree, u: Tree, x: Zxid, z: Zxid)
    requires Extends(t, u) && Exists(t, z)
    ensures Leads(u, x, z) == Leads(t, x, z)
    decreases z.epoch
  {
    if x.epoch != z.epoch {
      Unfold(t, x, z);
      Unfold(u, x, z);
      if z != Zero { LeadsStays(t, u, x, Initial(t, z.epoch)); }
    }
  }

  lemma OnStays(t: Tree, u: Tree, x: Zxid, e: nat)
    requires Extends(t, u) && e in t && Exists(t, x)
    ensures On(u, x, e) == On(t, x, e)
  {
    OnBranch(t, x, e);
    OnBranch(u, x, e);
    LeadsStays(t, u, x, Initial(t, e));
  }

  lemma {:induction false} DescribesStays(t: Tree, u: Tree, h: History)
    requires Extends(t, u) && Describes(t, h)
    ensures Describes(u, h)
  {
    reveal Describes;
    if h.Later? { DescribesStays(t, u, h.earlier); }
  }

  lemma {:induction false} PathStays(t: Tree, u: Tree, path: seq<Zxid>)
    requires Extends(t, u) && IsPath(t, path)
    ensures IsPath(u, path)
    decreases |path|
  {
    if path != [] { var rest := Shorten(t, path); PathStays(t, u, rest); Lengthen(u, rest, LastOf(path)); }
  }

  // What is true of a tree stays true as it grows.
  ghost predicate Preserves(t: Tree, u: Tree) {
    && Extends(t, u)
    && (forall x, z {:trigger Leads(u, x, z)} :: Exists(t, z) ==> Leads(u, x, z) == Leads(t, x, z))
    && (forall x, e: nat {:trigger On(u, x, e)} :: e in t && Exists(t, x) ==> On(u, x, e) == On(t, x, e))
    && (forall h {:trigger Describes(u, h)} :: Describes(t, h) ==> Describes(u, h))
    && (forall path {:trigger IsPath(u, path)} :: IsPath(t, path) ==> IsPath(u, path))
    && (forall last, e: nat, z {:trigger Spares(u, last, e, z)} :: Spares(t, last, e, z) ==> Spares(u, last, e, z))
    && (forall known, e: nat, z {:trigger IsFreshAfter(u, known, e, z)} ::
          IsFreshAfter(t, known, e, z) ==> IsFreshAfter(u, known, e, z))
  }

  lemma GrowthPreserves(t: Tree, u: Tree)
    requires Extends(t, u)
    ensures Preserves(t, u)
  {
    forall x, z | Exists(t, z) ensures Leads(u, x, z) == Leads(t, x, z) { LeadsStays(t, u, x, z); }
    forall x, e: nat {:trigger On(u, x, e)} | e in t && Exists(t, x) ensures On(u, x, e) == On(t, x, e) {
      OnStays(t, u, x, e);
    }
    forall h | Describes(t, h) ensures Describes(u, h) { DescribesStays(t, u, h); }
    forall path | IsPath(t, path) ensures IsPath(u, path) { PathStays(t, u, path); }
    forall last, e: nat, z | Spares(t, last, e, z) ensures Spares(u, last, e, z) { reveal Spares; }
    forall known, e: nat, z | IsFreshAfter(t, known, e, z) ensures IsFreshAfter(u, known, e, z) { reveal IsFreshAfter; }
  }
}
