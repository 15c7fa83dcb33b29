// What stays true while the history grows, so that the lemma of a step need speak only of what the step changes.
include "Partition.Invariant.dfy"

module PartitionFrames {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant

  ghost predicate Extends(t: Term, u: Term, e: int) {
    && t.base == u.base && t.isResort == u.isResort
    && t.log <= u.log && t.committed <= u.committed && t.horizon <= u.horizon
    && forall i | |t.log| <= i < |u.log| :: u.log[i].epoch == e
  }

  opaque ghost predicate Grows(terms: Terms, next: Terms) {
    forall e | e in terms :: e in next && Extends(terms[e], next[e], e)
  }

  lemma StaysGenuine(terms: Terms, next: Terms, log: Log, part: Log, epoch: int, later: int)
    requires (terms == next || Grows(terms, next)) && IsGenuine(terms, log, epoch) && part <= log && epoch <= later
    ensures IsGenuine(next, part, later)
  {
    reveal IsGenuine, Grows;
    forall i | 0 <= i < |part| ensures IsGenuineAt(next, part, i, later) { assert IsGenuineAt(terms, log, i, epoch); }
  }

  lemma StaysCommitted(terms: Terms, next: Terms, log: Log, count: int, epoch: int, other: Log, fewer: int, later: int)
    requires (terms == next || Grows(terms, next)) && IsCommitted(terms, log, count, epoch)
    requires fewer <= count && Agree(log, other, fewer) && epoch <= later
    ensures IsCommitted(next, other, fewer, later)
  {
    reveal IsCommitted, Grows;
    if fewer > 0 {
      var e :| e in terms && e <= epoch && Agree(log, terms[e].committed, count);
      assert e in next && Agree(other, next[e].committed, fewer);
    }
  }

  lemma StaysJoined(terms: Terms, next: Terms, receipts: set<Receipt>, more: set<Receipt>)
    requires Grows(terms, next) && receipts <= more
    ensures forall b, e | Joined(terms, receipts, b, e) :: Joined(next, more, b, e)
  {
    reveal Joined, Grows;
  }

  lemma StillFollows(terms: Terms, next: Terms, n: Node)
    requires Grows(terms, next) && FollowOk(terms, n)
    ensures FollowOk(next, n)
  {
    reveal FollowOk, Grows;
    if n.reply.Responded? {
      var m := n.reply.response;
      var count := Max(m.hw, m.start);
      StaysCommitted(terms, next, terms[m.epoch].log, count, m.epoch, next[m.epoch].log, count, m.epoch);
    }
  }

  // Broker `b` changes only the term that it leads, and acknowledges only its own log, in its own epoch.
  ghost predicate IsWorkOf(x: Cluster, y: Cluster, b: int) {
    var n, next := x.At(b), y.At(b);
    var e := next.reached;
    && y.copies == x.copies && y.store == x.store && y.commands == x.commands && y.dismissals == x.dismissals
    && y.resorts == x.resorts
    && (y.nodes == x.nodes || y.nodes == x.nodes[b := next]) && n.reached <= e && x.requests <= y.requests
    && (y.receipts == x.receipts || y.receipts == x.receipts + {Receipt(b, e, Take(next.log, next.r.flushed))})
    && (forall w | w in y.writes :: w in x.writes || Leads(x.store, b, w.next.epoch))
    && (|| y.terms == x.terms
        || (&& Leads(x.store, b, e) && e in y.terms && y.terms == x.terms[e := y.terms[e]]
            && (e in x.terms ==> Extends(x.terms[e], y.terms[e], e))))
  }

  lemma WorkGrows(x: Cluster, y: Cluster, b: int)
    requires IsWorkOf(x, y, b)
    ensures Grows(x.terms, y.terms)
  {
    reveal Grows;
  }

  lemma StillKeeps(terms: Terms, next: Terms, receipts: set<Receipt>, more: set<Receipt>, b: int, n: Node, m: Node)
    requires Keeps(terms, receipts, b, n.log, n.r.flushed, n.isSuspect, n.since, n.void, n.reached)
    requires Grows(terms, next) && n.log <= m.log && n.r.flushed <= m.r.flushed && n.reached <= m.reached
    requires forall v | v in more && v.broker == b && v !in receipts ::
               v.epoch == m.reached && (n.isSuspect || (v.log <= m.log && |v.log| <= m.r.flushed))
    ensures Keeps(next, more, b, m.log, m.r.flushed, n.isSuspect, n.since, n.void, m.reached)
  {
    reveal Keeps;
    assert n.since in terms ==> n.since in next && Extends(terms[n.since], next[n.since], n.since) by { reveal Grows; }
    forall e, p | !n.isSuspect && Owes(more, b, n.since, n.void, e, p) && LeadersHave(next, e, m.reached, p)
      ensures p <= m.log && |p| <= m.r.flushed
    {
      assert LeadersHave(terms, e, n.reached, p) by { reveal Grows; }
      assert (p <= m.log && |p| <= m.r.flushed) || Owes(receipts, b, n.since, n.void, e, p);
    }
  }

  lemma BystanderIsOk(x: Cluster, y: Cluster, b: int, other: int, n: Node)
    requires IsWorkOf(x, y, b) && other != b && NodeOk(x, other, n)
    ensures NodeOk(y, other, n)
  {
    WorkGrows(x, y, b);
    StaysGenuine(x.terms, y.terms, n.log, n.log, n.reached, n.reached);
    StaysCommitted(x.terms, y.terms, n.log, n.r.hw, n.reached, n.log, n.r.hw, n.reached);
    StaysJoined(x.terms, y.terms, x.receipts, y.receipts);
    StillFollows(x.terms, y.terms, n);
    StillKeeps(x.terms, y.terms, x.receipts, y.receipts, other, n, n);
    reveal RoleOk, LeadOk;
  }

  lemma NodesAreOk(x: Cluster, y: Cluster, b: int)
    requires Nodes(x) && IsWorkOf(x, y, b) && NodeOk(y, b, y.At(b))
    ensures Nodes(y)
  {
    hide NodeOk;
    forall other | other != b ensures NodeOk(y, other, y.At(other)) {
      var n := NodeFacts(x, other);
      BystanderIsOk(x, y, b, other, n);
    }
    reveal Nodes;
  }

  // What a leader can still commit only shrinks.
  lemma CouldCommit(x: Cluster, y: Cluster, b: int, e: int, p: Log)
    requires Complete(x.store.last, x.terms, x.receipts, x.nodes) && IsWorkOf(x, y, b) && e in x.store.last
    requires x.store.last[e].leader >= 0 && MayCommit(x.store.last[e].electable, y.receipts, y.nodes, e, p)
    ensures IsInherited(x.terms, e, p)
  {
    assert MayCommit(x.store.last[e].electable, x.receipts, x.nodes, e, p) by { reveal MayCommit; }
    reveal Complete;
  }

  lemma StaysComplete(x: Cluster, y: Cluster, b: int)
    requires Shared(x) && IsWorkOf(x, y, b) && (y.terms == x.terms || y.At(b).reached in x.terms)
    ensures Complete(y.store.last, y.terms, y.receipts, y.nodes)
  {
    forall e, p | e in y.store.last && y.store.last[e].leader >= 0
                  && MayCommit(y.store.last[e].electable, y.receipts, y.nodes, e, p)
      ensures IsInherited(y.terms, e, p)
    {
      CouldCommit(x, y, b, e, p);
      WorkGrows(x, y, b);
      StaysInherited(x.terms, y.terms, e, p);
    }
    reveal Complete;
  }

  lemma StaysInherited(terms: Terms, next: Terms, e: int, p: Log)
    requires IsInherited(terms, e, p) && Grows(terms, next)
    requires forall later | later in next && later !in terms && e < later && !next[later].isResort ::
               LeadersHave(terms, e, later - 1, p) ==> p <= next[later].base
    ensures IsInherited(next, e, p)
  {
    reveal IsInherited, Grows;
    forall upTo | LeadersHave(next, e, upTo, p) ensures LeadersHave(terms, e, upTo, p) {}
  }

  // A step that changes one node, and nothing else.
  lemma LocalStep(x: Cluster, b: int, n: Node)
    requires Inv(x) && NodeOk(x, b, n) && x.At(b).reached <= n.reached
    ensures Inv(x.With(b, n))
  {
    NodesAreOk(x, x.With(b, n), b);
    StaysComplete(x, x.With(b, n), b);
  }

  lemma TermsStayOk(terms: Terms, e: int, t: Term)
    requires TermsOk(terms) && Grows(terms, terms[e := t]) && TermOk(terms[e := t], e, t)
    ensures TermsOk(terms[e := t])
  {
    forall other | other in terms ensures TermOk(terms[e := t], other, terms[other]) {
      var u := TermFacts(terms, other);
      StaysGenuine(terms, terms[e := t], u.log, u.log, other, other);
    }
    reveal TermsOk;
  }

  lemma ReceiptsStayOk(terms: Terms, next: Terms, receipts: set<Receipt>, requests: set<Request>)
    requires ReceiptsOk(terms, receipts, requests) && Grows(terms, next)
    ensures ReceiptsOk(next, receipts, requests)
  {
    forall v | v in receipts && IsCommitted(terms, v.log, |v.log|, v.epoch)
      ensures IsCommitted(next, v.log, |v.log|, v.epoch)
    {
      StaysCommitted(terms, next, v.log, |v.log|, v.epoch, v.log, |v.log|, v.epoch);
    }
    reveal ReceiptsOk, Grows;
  }

  // The broker is electable in this epoch, or a write in flight can make it so.
  ghost predicate Counts(x: Cluster, b: int, e: int) {
    || IsElectable(x.store, b, e)
    || (e == x.store.now.epoch && exists w | w in x.writes :: w.version == x.store.now.version && b in w.next.electable)
  }

  ghost predicate CommitsSafely(x: Cluster, y: Cluster, e: int) {
    || y.TermOf(e).committed == x.TermOf(e).committed
    || (&& |x.store.now.electable + x.store.dropped| >= x.copies
        && forall b | Counts(x, b, e) :: Acked(y.receipts, b, e, y.TermOf(e).committed))
  }

  lemma ListsStayOk(x: Cluster, y: Cluster, b: int)
    requires Shared(x) && IsWorkOf(x, y, b) && CommitsSafely(x, y, y.At(b).reached)
    ensures ListsOk(x.store, y.terms, y.receipts, x.resorts) && JoinersOk(x.store, x.writes, y.terms, y.receipts)
    ensures Counted(x.store, y.terms, x.copies)
  {
    WorkGrows(x, y, b);
    StaysJoined(x.terms, y.terms, x.receipts, y.receipts);
    forall c, e | Counts(x, c, e) && IsInSync(x.terms, x.receipts, c, e) ensures IsInSync(y.terms, y.receipts, c, e) {
      reveal IsInSync;
    }
    assert Counted(x.store, y.terms, x.copies) by { reveal Counted; }
    assert ListsOk(x.store, y.terms, y.receipts, x.resorts) by { reveal ListsOk; }
    reveal JoinersOk;
  }

  // A step that adds to the history, and in which the broker's log at most grows.
  lemma HistoryStep(x: Cluster, y: Cluster, b: int, n: Node)
    requires Inv(x) && IsWorkOf(x, y, b) && y.writes == x.writes && n == y.At(b)
    requires x.At(b).log <= n.log && x.At(b).r.flushed == n.r.flushed
    requires x.At(b).since == n.since && x.At(b).void == n.void && x.At(b).isSuspect == n.isSuspect
    requires CommitsSafely(x, y, n.reached)
    requires ReceiptsOk(x.terms, y.receipts, y.requests) || ReceiptsOk(y.terms, y.receipts, y.requests)
    requires y.terms == x.terms || TermOk(y.terms, n.reached, y.terms[n.reached])
    requires y.terms == x.terms || n.reached in x.terms || Complete(y.store.last, y.terms, y.receipts, y.nodes)
    requires Sane(b, n) && Describes(n.r.epochs, n.log, n.r.start, n.r.end) && IsGenuine(y.terms, n.log, n.reached)
    requires n.r.hw == x.At(b).r.hw || IsCommitted(y.terms, n.log, n.r.hw, n.reached)
    requires RoleOk(x.store, y.terms, b, n) && FollowOk(x.terms, n)
    requires n.r.role == Leading ==> LeadOk(x.store, x.writes, y.requests, n.r.epoch, n.r.lead)
    ensures Inv(y)
  {
    hide CommitsSafely, Describes, TermOk;
    var was := NodeFacts(x, b);
    WorkGrows(x, y, b);
    ListsStayOk(x, y, b);
    if ReceiptsOk(x.terms, y.receipts, y.requests) { ReceiptsStayOk(x.terms, y.terms, y.receipts, y.requests); }
    if y.terms != x.terms { TermsStayOk(x.terms, n.reached, y.terms[n.reached]); }
    if y.terms == x.terms || n.reached in x.terms { StaysComplete(x, y, b); }
    StaysCommitted(x.terms, y.terms, was.log, was.r.hw, was.reached, n.log, was.r.hw, n.reached);
    StaysJoined(x.terms, y.terms, x.receipts, y.receipts);
    StillFollows(x.terms, y.terms, n);
    StillKeeps(x.terms, y.terms, x.receipts, y.receipts, b, was, n);
    NodesAreOk(x, y, b);
  }
}
