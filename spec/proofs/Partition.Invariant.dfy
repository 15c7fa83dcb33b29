// The inductive invariant of Partition.System.dfy, and what follows from it within one state. Its heart is `Complete`
// with `Keeps`: a replica keeps what it has acknowledged as long as its later leaders have it, and they inherit
// whatever an earlier leader has committed or can still commit, unless they come by the last resort.
include "Partition.System.dfy"

module PartitionInvariant {
  import opened Partition
  import opened PartitionSystem

  ghost predicate Inv(x: Cluster) { Shared(x) && Nodes(x) }

  // While the partition has no leader, a log stays as it was reported, unless its broker loses it.
  opaque ghost predicate ReportsOk(x: Cluster) {
    var now := x.store.now;
    && (now.leader < 0 ==> now.epoch !in x.terms)
    && forall k | k in x.audit.reports :: ReportOk(now, k.1, x.audit.reports[k], x.At(k.0))
  }

  ghost predicate ReportOk(now: Stored, e: int, log: Log, n: Node) {
    && 0 <= e <= n.reached
    && (e == now.epoch && now.leader < 0 && !n.isSuspect ==> n.log == log && n.r.flushed == |log|)
  }

  ghost predicate Shared(x: Cluster) {
    && StoreOk(x.store, x.copies) && WritesOk(x.store, x.writes, x.copies) && SentOk(x.store, x.commands, x.dismissals)
    && Counted(x.store, x.terms, x.copies) && TermsOk(x.terms) && ReceiptsOk(x.terms, x.receipts, x.requests)
    && ListsOk(x.store, x.terms, x.receipts, x.resorts) && JoinersOk(x.store, x.writes, x.terms, x.receipts)
    && Complete(x.store.last, x.terms, x.receipts, x.nodes)
  }

  opaque ghost predicate Nodes(x: Cluster) { forall b {:trigger x.At(b)} :: NodeOk(x, b, x.At(b)) }

  ghost predicate NodeOk(x: Cluster, b: int, n: Node) {
    && Sane(b, n) && Describes(n.r.epochs, n.log, n.r.start, n.r.end)
    && IsGenuine(x.terms, n.log, n.reached) && IsCommitted(x.terms, n.log, n.r.hw, n.reached)
    && RoleOk(x.store, x.terms, b, n)
    && (n.r.role == Leading ==> LeadOk(x.store, x.writes, x.requests, n.r.epoch, n.r.lead))
    && FollowOk(x.terms, n)
    && Keeps(x.terms, x.receipts, b, n.log, n.r.flushed, n.isSuspect, n.since, n.void, n.reached)
    && Rejoined(x.store, x.terms, x.receipts, x.resorts, b, n.since)
  }

  // The stored states form one line, and an epoch has one leader and one set of replicas.
  opaque ghost predicate StoreOk(s: Store, copies: int) {
    && s.now in s.ever && s.now.epoch in s.last && s.last[s.now.epoch] == s.now
    && (forall e :: e in s.last <==> 0 <= e <= s.now.epoch)
    && (forall e {:trigger s.last[e]} | e in s.last :: s.last[e] in s.ever && s.last[e].epoch == e)
    && forall k {:trigger k in s.ever} | k in s.ever :: WasStored(s, k, copies)
  }

  ghost predicate WasStored(s: Store, k: Stored, copies: int) {
    && k.epoch in s.last && k.version >= 0 && k.electable <= k.replicas && |k.replicas| >= copies
    && (k == s.now || k.version < s.now.version)
    && var last := s.last[k.epoch];
    && (k == last || k.version < last.version) && k.leader == last.leader && k.replicas == last.replicas
  }

  opaque ghost predicate WritesOk(s: Store, writes: set<IsrWrite>, copies: int) {
    forall w | w in writes ::
      && 0 <= w.version <= s.now.version
      && (w.version == s.now.version ==>
            && w.next == s.now.(electable := w.next.electable, restarted := w.next.restarted)
            && w.next.electable <= s.now.replicas
            && (s.now.electable <= w.next.electable || |w.next.electable| >= copies))
  }

  opaque ghost predicate SentOk(s: Store, commands: set<Stored>, dismissals: set<(int, int)>) {
    commands <= s.ever && forall d | d in dismissals :: d.1 in s.last && d.0 !in s.last[d.1].replicas
  }

  // Once enough replicas were electable, only losses make them fewer. Until then, nothing is committed.
  opaque ghost predicate Counted(s: Store, terms: Terms, copies: int) {
    || |s.now.electable + s.dropped| >= copies
    || ((forall k | k in s.ever :: |k.electable| < copies) && forall e | e in terms :: terms[e].committed == [])
  }

  ghost predicate Agree(a: Log, b: Log, count: int) {
    count <= |a| && count <= |b| && forall i | 0 <= i < count :: a[i] == b[i]
  }

  // Up to each of its records, a log is that of the leader that appended the record.
  opaque ghost predicate IsGenuine(terms: Terms, log: Log, epoch: int) {
    forall i {:trigger IsGenuineAt(terms, log, i, epoch)} | 0 <= i < |log| :: IsGenuineAt(terms, log, i, epoch)
  }

  ghost predicate IsGenuineAt(terms: Terms, log: Log, i: int, epoch: int) {
    0 <= i < |log| && log[i].epoch <= epoch && log[i].epoch in terms && Agree(log, terms[log[i].epoch].log, i + 1)
  }

  // A leader of this epoch or an earlier one has committed the log's first records.
  opaque ghost predicate IsCommitted(terms: Terms, log: Log, count: int, epoch: int) {
    count <= 0 || exists e | e in terms :: e <= epoch && Agree(log, terms[e].committed, count)
  }

  opaque ghost predicate TermsOk(terms: Terms) { forall e | e in terms :: TermOk(terms, e, terms[e]) }

  ghost predicate TermOk(terms: Terms, e: int, t: Term) {
    t.base <= t.log && t.committed <= t.log && t.horizon <= |t.log| && IsGenuine(terms, t.log, e)
  }

  // A fetch vouches for the leader's records, unless the follower's log ends where the leader's starts, or before.
  opaque ghost predicate ReceiptsOk(terms: Terms, receipts: set<Receipt>, requests: set<Request>) {
    && (forall v | v in receipts ::
          || (WasEmpty(v, requests) && IsCommitted(terms, v.log, |v.log|, v.epoch))
          || (v.epoch in terms && v.log <= terms[v.epoch].log))
    && forall q | q in requests ::
         || (q.epoch in terms && q.span.start < q.span.end <= terms[q.epoch].horizon)
         || exists v | v in receipts :: v.broker == q.broker && v.epoch == q.epoch && |v.log| == q.span.end
  }

  opaque ghost predicate IsInSync(terms: Terms, receipts: set<Receipt>, b: int, e: int) {
    e !in terms || terms[e].committed == [] || Acked(receipts, b, e, terms[e].committed)
  }

  // An electable replica has acknowledged the commits of its epoch. It has joined then, or was electable before, or
  // has matched a witness's log, or is the last resort.
  opaque ghost predicate ListsOk(s: Store, terms: Terms, receipts: set<Receipt>, resorts: Resorts) {
    && (forall e | e in terms :: e in s.last && (s.last[e].leader < 0 ==> terms[e].committed == []))
    && (forall k {:trigger k in s.ever} | k in s.ever && k.epoch in s.last && k.epoch !in terms ::
          k == s.last[k.epoch] && (k.leader < 0 || k.leader in k.electable))
    && (forall e, b {:trigger IsInSync(terms, receipts, b, e)} | IsElectable(s, b, e) ::
          IsInSync(terms, receipts, b, e))
    && forall e, b {:trigger Joined(terms, receipts, b, e)} | IsElectable(s, b, e) && !Joined(terms, receipts, b, e) ::
         && (e == 0 || IsElectable(s, b, e - 1) || HasMatched(s, terms, receipts, b, e - 1) || (b, e) in resorts)
         && forall k | k in s.ever && k.epoch == e :: b in k.electable
  }

  ghost predicate HasMatched(s: Store, terms: Terms, receipts: set<Receipt>, b: int, e: int) {
    e in s.last && s.last[e].leader < 0 && Joined(terms, receipts, b, e)
  }

  ghost predicate IsElectable(s: Store, b: int, e: int) { e in s.last && b in s.last[e].electable }

  // The same holds for those that a write in flight would make electable.
  opaque ghost predicate JoinersOk(s: Store, writes: set<IsrWrite>, terms: Terms, receipts: set<Receipt>) {
    && (forall w | w in writes :: w.next.epoch in terms)
    && forall w, b | w in writes && w.version == s.now.version && b in w.next.electable && b !in s.now.electable ::
         Joined(terms, receipts, b, s.now.epoch) && IsInSync(terms, receipts, b, s.now.epoch)
  }

  // Each of these brokers has acknowledged the records in this epoch, or may yet.
  opaque ghost predicate MayCommit(brokers: set<int>, receipts: set<Receipt>, nodes: map<int, Node>, e: int, p: Log) {
    forall b | b in brokers :: Acked(receipts, b, e, p) || NodeIn(nodes, b).reached <= e
  }

  ghost predicate LeadersHave(terms: Terms, e: int, upTo: int, p: Log) {
    forall later | later in terms && e < later <= upTo :: p <= terms[later].base
  }

  // After epoch `e`, the first leader that lacks the records has come by the last resort.
  opaque ghost predicate IsInherited(terms: Terms, e: int, p: Log) {
    forall later {:trigger terms[later]} | later in terms && e < later && !terms[later].isResort ::
      LeadersHave(terms, e, later - 1, p) ==> p <= terms[later].base
  }

  opaque ghost predicate Complete(last: map<int, Stored>, terms: Terms, receipts: set<Receipt>, nodes: map<int, Node>) {
    forall e, p {:trigger IsInherited(terms, e, p)}
      | e in last && last[e].leader >= 0 && MayCommit(last[e].electable, receipts, nodes, e, p) ::
      IsInherited(terms, e, p)
  }

  opaque ghost predicate Keeps(terms: Terms, receipts: set<Receipt>, b: int, log: Log, flushed: int, isSuspect: bool,
    since: int, void: Log, reached: int)
  {
    && (forall v | v in receipts && v.broker == b :: v.epoch <= reached)
    && (void == [] || (since in terms && (void <= terms[since].base || void <= terms[since].committed)))
    && forall e, p {:trigger Owes(receipts, b, since, void, e, p)} ::
         !isSuspect && Owes(receipts, b, since, void, e, p) && LeadersHave(terms, e, reached, p)
         ==> p <= log && |p| <= flushed
  }

  // The broker has acknowledged the records since it last lost or deleted its log.
  ghost predicate Owes(receipts: set<Receipt>, b: int, since: int, void: Log, e: int, p: Log) {
    && e >= since
    && exists v | v in receipts :: v.broker == b && v.epoch == e && p <= v.log && !(e == since && v.log < void)
  }

  ghost predicate Rejoined(s: Store, terms: Terms, receipts: set<Receipt>, resorts: Resorts, b: int, since: int) {
    since <= s.now.epoch && (IsElectable(s, b, since) ==> Joined(terms, receipts, b, since) || (b, since) in resorts)
  }

  ghost predicate Sane(b: int, n: Node) {
    && n.r.me == b && 0 <= n.r.start <= n.r.hw <= n.r.end == |n.log| && 0 <= n.r.flushed <= n.r.end
    && n.r.epoch <= n.reached <= Max(n.floor, n.r.epoch) && n.since <= n.floor && -1 <= n.reached
    && (n.r.role != Offline ==> n.r.epoch == n.reached >= 0 && n.floor <= n.reached && !n.isSuspect)
  }

  // A leader's log is that of its term, for as long as it could resume the term.
  opaque ghost predicate RoleOk(s: Store, terms: Terms, b: int, n: Node) {
    && (n.reached >= 0 ==> n.reached in s.last && b in s.last[n.reached].replicas)
    && (forall e | e in terms && Leads(s, b, e) :: e <= n.reached)
    && (n.r.role != Offline ==> (n.r.role == Leading <==> Leads(s, b, n.reached)))
    && (Leads(s, b, n.reached) && !n.isSuspect && n.floor <= n.reached ==> OwnsTerm(terms, n))
  }

  ghost predicate Leads(s: Store, b: int, e: int) { e in s.last && s.last[e].leader == b >= 0 }

  ghost predicate OwnsTerm(terms: Terms, n: Node) {
    && n.r.epoch == n.reached && n.reached in terms
    && var t := terms[n.reached];
    && t.log == n.log && t.horizon <= n.r.start
    && (n.r.role == Leading ==> |t.base| <= n.r.lead.epochStart && |t.committed| <= Max(n.r.hw, n.r.lead.epochStart))
  }

  // A leader knows of everybody who is or can become electable in its epoch.
  opaque ghost predicate LeadOk(s: Store, writes: set<IsrWrite>, requests: set<Request>, e: int, lead: Lead) {
    && lead.known in s.ever && lead.known.epoch == e && e in s.last
    && (s.last[e] == lead.known || s.last[e].electable <= lead.proposed)
    && (forall w | w in writes && w.version == s.now.version && w.next.epoch == e :: w.next.electable <= lead.proposed)
    && forall b | b in lead.followers :: Request(b, e, lead.followers[b]) in requests
  }

  opaque ghost predicate FollowOk(terms: Terms, n: Node) {
    && (n.r.role == Fetching && n.r.start < n.r.end ==>
          n.r.epoch in terms && (n.log <= terms[n.r.epoch].log || n.r.end <= terms[n.r.epoch].horizon))
    && match n.reply
       case NoReply => true
       case Answered(m) => m.epoch in terms && AnswerOk(terms[m.epoch], m, n.log)
       case Responded(m) => m.epoch in terms && ResponseOk(terms, terms[m.epoch].log, m, n)
  }

  ghost predicate AnswerOk(t: Term, m: EpochEnd, log: Log) {
    && 0 <= m.offset <= |t.log|
    && (|| m.last == m.epoch
        || (m.offset <= t.horizon && m.last >= m.asked)
        || (m.offset > 0 && t.log[m.offset - 1].epoch == m.last))
    && forall i | m.offset <= i < |log| && log[i].epoch <= m.asked ::
         log[i].epoch != m.epoch && (i < |t.log| ==> log[i] != t.log[i])
  }

  ghost predicate ResponseOk(terms: Terms, sent: Log, m: Response, n: Node) {
    && 0 <= m.start <= |sent| && m.hw <= |sent| && IsCommitted(terms, sent, Max(m.hw, m.start), m.epoch)
    && (m.inRange ==> m.start <= m.from <= m.upTo <= |sent|)
    && (n.r.role == Fetching && n.r.epoch == m.epoch && n.r.end == m.from ==>
          n.r.end <= m.start || (m.inRange && n.log <= sent))
  }

  lemma NodeFacts(x: Cluster, b: int) returns (n: Node)
    requires Nodes(x)
    ensures n == x.At(b) && NodeOk(x, b, n)
  {
    reveal Nodes;
    n := x.At(b);
  }

  lemma TermFacts(terms: Terms, e: int) returns (t: Term)
    requires TermsOk(terms) && e in terms
    ensures t == terms[e] && TermOk(terms, e, t)
  {
    reveal TermsOk;
    t := terms[e];
  }

  lemma StoredFacts(s: Store, k: Stored, copies: int)
    requires StoreOk(s, copies) && k in s.ever
    ensures WasStored(s, k, copies) && WasStored(s, s.last[k.epoch], copies) && 0 <= k.epoch <= s.now.epoch
  {
    reveal StoreOk;
  }

  lemma NowIsLast(x: Cluster)
    requires Shared(x)
    ensures var now := x.store.now;
      && now in x.store.ever && now.epoch in x.store.last && x.store.last[now.epoch] == now
      && (forall e | e in x.store.last :: e <= now.epoch) && (forall e | e in x.terms :: e in x.store.last)
      && (forall k | k in x.store.ever :: k.epoch <= now.epoch)
      && forall w | w in x.writes :: 0 <= w.version <= now.version
  {
    reveal StoreOk, ListsOk, WritesOk;
  }

  lemma LeaderFacts(x: Cluster, b: int) returns (n: Node, t: Term)
    requires Inv(x) && x.At(b).r.role == Leading
    ensures n == x.At(b) && NodeOk(x, b, n) && Leads(x.store, b, n.reached) && OwnsTerm(x.terms, n)
    ensures t == x.terms[n.reached] && TermOk(x.terms, n.reached, t)
  {
    n := NodeFacts(x, b);
    reveal RoleOk;
    t := TermFacts(x.terms, n.reached);
  }

  lemma EpochsRise(terms: Terms, log: Log, epoch: int, i: int, j: int)
    requires TermsOk(terms) && IsGenuine(terms, log, epoch) && 0 <= i <= j < |log|
    ensures log[i].epoch <= log[j].epoch && IsGenuineAt(terms, log, j, epoch)
  {
    reveal IsGenuine;
    assert IsGenuineAt(terms, log, j, epoch);
    var t := TermFacts(terms, log[j].epoch);
    assert IsGenuineAt(terms, t.log, i, log[j].epoch);
  }

  lemma ElectableHasAcked(x: Cluster, b: int, e: int, p: Log)
    requires Shared(x) && e in x.terms && [] != p <= x.terms[e].committed && IsElectable(x.store, b, e)
    ensures Acked(x.receipts, b, e, p)
  {
    assert IsInSync(x.terms, x.receipts, b, e) by { reveal ListsOk; }
    reveal IsInSync;
  }

  lemma LaterLeadersHaveCommitted(x: Cluster, e: int, upTo: int, p: Log)
    requires Shared(x) && e in x.terms && p <= x.terms[e].committed && ResortsHave(x.terms, e, upTo, p)
    ensures LeadersHave(x.terms, e, upTo, p)
  {
    if p != [] {
      assert e in x.store.last && x.store.last[e].leader >= 0 by { reveal ListsOk; }
      forall b | b in x.store.last[e].electable ensures Acked(x.receipts, b, e, p) { ElectableHasAcked(x, b, e, p); }
      assert MayCommit(x.store.last[e].electable, x.receipts, x.nodes, e, p) by { reveal MayCommit; }
      assert IsInherited(x.terms, e, p) by { reveal Complete; }
      HeirsHave(x.terms, e, upTo, p);
    }
  }

  lemma {:induction false} HeirsHave(terms: Terms, e: int, upTo: int, p: Log)
    requires IsInherited(terms, e, p) && ResortsHave(terms, e, upTo, p)
    ensures LeadersHave(terms, e, upTo, p)
    decreases upTo - e
  {
    if e < upTo {
      HeirsHave(terms, e, upTo - 1, p);
      assert upTo in terms ==> p <= terms[upTo].base by { reveal IsInherited; }
    }
  }

  lemma LeaderHasCommitted(x: Cluster, log: Log, count: int, e: int)
    requires Shared(x) && e in x.terms && IsCommitted(x.terms, log, count, e) && !FollowsResort(x.terms, e)
    ensures Agree(log, x.terms[e].log, count)
  {
    if count > 0 {
      reveal IsCommitted;
      var earlier :| earlier in x.terms && earlier <= e && Agree(log, x.terms[earlier].committed, count);
      LaterLeadersHaveCommitted(x, earlier, e, x.terms[earlier].committed);
      var t := TermFacts(x.terms, e);
    }
  }

  lemma LeaderHasAcked(x: Cluster, v: Receipt)
    requires Shared(x) && EmptyLogsFit(x) && v in x.receipts && v.epoch in x.terms
    ensures v.log <= x.terms[v.epoch].log
  {
    reveal ReceiptsOk;
    if WasEmpty(v, x.requests) && IsCommitted(x.terms, v.log, |v.log|, v.epoch) {
      assert Fits(x.terms, v.epoch, v.log) by { reveal EmptyLogsFit; }
      if !FollowsResort(x.terms, v.epoch) { LeaderHasCommitted(x, v.log, |v.log|, v.epoch); }
    }
  }

  lemma FetchVouches(x: Cluster, q: Request, p: Log)
    requires Shared(x) && EmptyLogsFit(x) && q in x.requests && q.epoch in x.terms
    requires p <= x.terms[q.epoch].log && |p| <= q.span.end
    requires q.span.end > x.terms[q.epoch].horizon || q.span.start >= q.span.end
    ensures Acked(x.receipts, q.broker, q.epoch, p)
  {
    reveal ReceiptsOk;
    var v :| v in x.receipts && v.broker == q.broker && v.epoch == q.epoch && |v.log| == q.span.end;
    LeaderHasAcked(x, v);
    assert p <= v.log;
  }

  // Goes back to the epoch in which the broker joined, or to epoch `e` if it has been electable ever since.
  lemma ElectableHas(x: Cluster, b: int, later: int, e: int, upTo: int, p: Log)
    requires ListsOk(x.store, x.terms, x.receipts, x.resorts) && Nodes(x)
    requires 0 <= e <= later && IsElectable(x.store, b, later) && !x.At(b).isSuspect && x.At(b).since <= later
    requires !IsUntried(x, b, later) && later <= upTo && x.At(b).reached <= upTo
    requires LeadersHave(x.terms, e, upTo, p) && (IsElectable(x.store, b, e) ==> Acked(x.receipts, b, e, p))
    requires e in x.store.last && x.store.last[e].leader >= 0
    ensures p <= x.At(b).log && |p| <= x.At(b).r.flushed
    decreases later
  {
    var n := NodeFacts(x, b);
    if later == e || Joined(x.terms, x.receipts, b, later) {
      assert Acked(x.receipts, b, later, p) by { reveal Joined; }
      assert later == n.since ==> Joined(x.terms, x.receipts, b, later) by { reveal IsUntried; }
      assert IsInSync(x.terms, x.receipts, b, later) by { reveal ListsOk; }
      KeepsWhatItAcked(x.terms, x.receipts, b, n, later, p);
    } else if HasMatched(x.store, x.terms, x.receipts, b, later - 1) {
      assert (b, later) !in x.resorts by { reveal IsUntried; }
      assert Acked(x.receipts, b, later - 1, p) by { reveal Joined; }
      assert IsInSync(x.terms, x.receipts, b, later - 1) by { reveal ListsOk, IsInSync; }
      KeepsWhatItAcked(x.terms, x.receipts, b, n, later - 1, p);
    } else {
      assert (b, later) !in x.resorts && !IsUntried(x, b, later - 1) by { reveal IsUntried; }
      assert IsElectable(x.store, b, later - 1) by { reveal ListsOk; }
      ElectableHas(x, b, later - 1, e, upTo, p);
    }
  }

  // After a copy anew, a replica joins only once it has acknowledged again all that it had acknowledged before.
  lemma KeepsWhatItAcked(terms: Terms, receipts: set<Receipt>, b: int, n: Node, e: int, p: Log)
    requires Keeps(terms, receipts, b, n.log, n.r.flushed, n.isSuspect, n.since, n.void, n.reached) && !n.isSuspect
    requires Acked(receipts, b, e, p) && LeadersHave(terms, e, n.reached, p) && e >= n.since
    requires e == n.since ==> Joined(terms, receipts, b, e) && IsInSync(terms, receipts, b, e)
    ensures p <= n.log && |p| <= n.r.flushed
  {
    reveal Keeps;
    var v :| v in receipts && v.broker == b && v.epoch == e && p <= v.log;
    if e == n.since && v.log < n.void {
      assert Acked(receipts, b, e, n.void) by { reveal Joined, IsInSync; }
      v :| v in receipts && v.broker == b && v.epoch == e && n.void <= v.log;
    }
    assert v in receipts && p <= v.log && Owes(receipts, b, n.since, n.void, e, p);
  }

  lemma SubsetIsSmaller(a: set<int>, b: set<int>)
    requires a <= b
    ensures |a| <= |b|
  {
    assert a * b == a && |b - a| >= 0;
  }
}
