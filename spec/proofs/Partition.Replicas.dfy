// Each action of a replica keeps the invariant.
include "Partition.Frames.dfy"

module PartitionReplicas {
  import opened Partition
  import opened PartitionSystem
  import opened PartitionInvariant
  import opened PartitionFrames

  ghost predicate Step(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int) {
    && Inv(x) && b >= 0 && to != b && Judge(x.At(b).r, a) == Allowed && IsDelivered(x, b, a)
    && EmptyLogsFit(x) && y == Acted(x, b, a, to, value)
  }

  lemma ActionKeepsInv(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value)
    ensures Inv(y)
  {
    hide *;
    match a
    case Stop | CompareAgain | Trim(_) | Show(_) | ReportEnd(_) => Rests(x, y, b, a, to, value);
    case Flush(_) => Flushes(x, y, b, a, to, value);
    case Obey(_) => Obeys(x, y, b, a, to, value);
    case Delete(_) => Deletes(x, y, b, a, to, value);
    case Become(_) => Becomes(x, y, b, a, to, value);
    case Append(_, _, _) => Appends(x, y, b, a, to, value);
    case Note(_, _, _, _) => Notes(x, y, b, a, to, value);
    case Commit(_, _) => Commits(x, y, b, a, to, value);
    case Propose(_, _, _, _, _) => Proposes(x, y, b, a, to, value);
    case Learn(_) => Learns(x, y, b, a, to, value);
    case Answer(_) => Answers(x, y, b, a, to, value);
    case Respond(_) => Responds(x, y, b, a, to, value);
    case Cut(_, _) => Cuts(x, y, b, a, to, value);
    case StartFetching(_) => StartsFetching(x, y, b, a, to, value);
    case Fetch(_, _) => Fetches(x, y, b, a, to, value);
    case Copy(m, _, _) => if IsAnew(m) { CopiesAnew(x, y, b, a, to, value); } else { Copies(x, y, b, a, to, value); }
  }

  // Needs TrimsOnlyCommitted.
  lemma Rests(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && (a.Stop? || a.CompareAgain? || a.Trim? || a.Show? || a.ReportEnd?)
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    assert NodeOk(x, b, y.At(b)) by { reveal RoleOk, FollowOk; }
    LocalStep(x, b, y.At(b));
  }

  lemma Flushes(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Flush?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    assert NodeOk(x, b, y.At(b)) by { reveal RoleOk, FollowOk, Keeps; }
    LocalStep(x, b, y.At(b));
  }

  // Needs LogIsAccountedFor, EpochsDescribeTheLog, RoleIsAccountedFor.
  lemma Becomes(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Become?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    forall i | n.r.start <= i < n.r.end ensures EpochAt(a.next.epochs, i) == EpochAt(n.r.epochs, i) {
      SameEpochAt(a.next.epochs, n.r.epochs, n.r.start, n.r.end, i);
    }
    assert NodeOk(x, b, y.At(b)) by { reveal RoleOk, FollowOk; }
    LocalStep(x, b, y.At(b));
  }

  lemma {:induction false} SameEpochAt(a: Epochs, b: Epochs, from: int, upTo: int, i: int)
    requires SameEpochs(a, b, from, upTo) && from <= i < upTo
    ensures EpochAt(a, i) == EpochAt(b, i)
    decreases a, b, upTo - from
  {
    if a.start >= upTo { SameEpochAt(a.earlier, b, from, upTo, i); }
    else if b.start >= upTo { SameEpochAt(a, b.earlier, from, upTo, i); }
    else if i < Max(a.start, b.start) { SameEpochAt(a, b, from, Max(a.start, b.start), i); }
  }

  // Needs CommandIsCurrent.
  lemma Obeys(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Obey?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    var next, e := y.At(b), a.state.epoch;
    assert a.state in x.store.ever by { reveal SentOk; }
    StoredFacts(x.store, a.state, x.copies);
    assert IsWorkOf(x, y, b) && next.reached == e;
    WorkGrows(x, y, b);
    StaysGenuine(x.terms, y.terms, n.log, n.log, n.reached, e);
    assert Leads(x.store, b, e) ==> (e in x.terms <==> e == n.r.epoch) by { reveal RoleOk; }
    if e in x.terms { var t := TermFacts(x.terms, e); }
    else if a.state.leader == b {
      NewLeaderIsComplete(x, y, b, a.state);
      ReceiptsStayOk(x.terms, y.terms, x.receipts, x.requests);
      assert ReceiptsOk(y.terms, y.receipts, y.requests) by { reveal ReceiptsOk; }
    }
    assert RoleOk(x.store, y.terms, b, next) by { reveal RoleOk; }
    assert FollowOk(x.terms, next) by { reveal FollowOk; }
    if next.r.role == Leading { LeaderKnows(x, n.r, a.state); }
    HistoryStep(x, y, b, next);
  }

  lemma LeaderKnows(x: Cluster, r: Replica, k: Stored)
    requires Shared(x) && k in x.store.ever
    ensures LeadOk(x.store, x.writes, x.requests, k.epoch, Lead(k, k.replicas, r.end, map[]))
    ensures k.epoch !in x.terms ==> LeadOk(x.store, x.writes, x.requests, k.epoch, Lead(k, {}, r.end, map[]))
    ensures LeadOk(x.store, x.writes, x.requests, k.epoch, r.lead)
            ==> LeadOk(x.store, x.writes, x.requests, k.epoch, Refreshed(r.lead, k))
  {
    reveal LeadOk, StoreOk, WritesOk, ListsOk, JoinersOk;
  }

  // A leader that enters its epoch acknowledges nothing more in earlier ones, and has all that it has acknowledged.
  lemma NewLeaderIsComplete(x: Cluster, y: Cluster, b: int, k: Stored)
    requires Inv(x) && IsWorkOf(x, y, b) && k in x.store.ever && k.leader == b >= 0
    requires !x.At(b).isSuspect && x.At(b).since <= k.epoch == y.At(b).reached
    requires k.epoch !in x.terms
    requires y.terms == x.terms[k.epoch := Term(x.At(b).log, x.At(b).log, [], 0, IsUntried(x, b, k.epoch))]
    ensures Complete(y.store.last, y.terms, y.receipts, y.nodes)
  {
    StoredFacts(x.store, k, x.copies);
    assert IsElectable(x.store, b, k.epoch) by { reveal ListsOk; }
    forall e, p | e in y.store.last && y.store.last[e].leader >= 0
                  && MayCommit(y.store.last[e].electable, y.receipts, y.nodes, e, p)
      ensures IsInherited(y.terms, e, p)
    {
      CouldCommit(x, y, b, e, p);
      if e < k.epoch && !IsUntried(x, b, k.epoch) && LeadersHave(x.terms, e, k.epoch - 1, p) {
        assert e >= 0 by { reveal StoreOk; }
        assert IsElectable(x.store, b, e) ==> Acked(x.receipts, b, e, p) by { reveal MayCommit; }
        ElectableHas(x, b, k.epoch, e, k.epoch, p);
      }
      WorkGrows(x, y, b);
      StaysInherited(x.terms, y.terms, e, p);
    }
    reveal Complete;
  }

  // Needs DeletionIsCurrent.
  lemma Deletes(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Delete?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    assert n.reached < a.epoch <= x.store.now.epoch && !IsElectable(x.store, b, a.epoch) by {
      reveal SentOk, StoreOk, RoleOk;
    }
    assert NodeOk(x, b, y.At(b)) by { reveal RoleOk, FollowOk, IsGenuine, IsCommitted, Keeps; }
    LocalStep(x, b, y.At(b));
  }

  // Needs AppendsAtTheEnd.
  lemma Appends(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Append?
    ensures Inv(y)
  {
    var n, t := LeaderFacts(x, b);
    var next := y.At(b);
    WorkGrows(x, y, b);
    StaysGenuine(x.terms, y.terms, n.log, n.log, n.reached, n.reached);
    AppendedIsGenuine(y.terms, n.log, next.log, n.reached);
    assert RoleOk(x.store, y.terms, b, next) && FollowOk(x.terms, next) by { reveal RoleOk, FollowOk; }
    HistoryStep(x, y, b, next);
  }

  lemma AppendedIsGenuine(terms: Terms, log: Log, longer: Log, e: int)
    requires IsGenuine(terms, log, e) && log <= longer && e in terms && terms[e].log == longer
    requires forall i | |log| <= i < |longer| :: longer[i].epoch == e
    ensures IsGenuine(terms, longer, e)
  {
    reveal IsGenuine;
    forall i | 0 <= i < |longer| ensures IsGenuineAt(terms, longer, i, e) {
      if i < |log| { assert IsGenuineAt(terms, log, i, e); }
    }
  }

  // Needs FetchIsOfThisEpoch, FetchIsAuthentic.
  lemma Notes(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Note?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    assert NodeOk(x, b, y.At(b)) by { reveal RoleOk, FollowOk, LeadOk; }
    LocalStep(x, b, y.At(b));
  }

  // Needs ElectableHaveIt, ProposedHaveIt, EnoughHaveIt, LeaderHasFlushed.
  lemma Commits(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Commit?
    ensures Inv(y)
  {
    var n, t := LeaderFacts(x, b);
    var next, e := y.At(b), n.reached;
    var p := y.terms[e].committed;
    assert t.committed <= p <= n.log;
    if a.offset > |t.committed| { AllHaveAcked(x, b, p); } else { assert p == t.committed; }
    assert n.r.lead.known in x.store.ever by { reveal LeadOk; }
    StoredFacts(x.store, n.r.lead.known, x.copies);
    assert CommitsSafely(x, y, e) by { reveal Counted; }
    WorkGrows(x, y, b);
    StaysGenuine(x.terms, y.terms, n.log, n.log, e, e);
    assert IsCommitted(y.terms, n.log, a.offset, e) by { reveal IsCommitted; }
    assert ReceiptsOk(x.terms, y.receipts, y.requests) by { reveal ReceiptsOk; }
    assert RoleOk(x.store, y.terms, b, next) && FollowOk(x.terms, next) by { reveal RoleOk, FollowOk; }
    HistoryStep(x, y, b, next);
  }

  lemma AllHaveAcked(x: Cluster, b: int, p: Log)
    requires Inv(x) && EmptyLogsFit(x) && p <= x.At(b).log && |p| <= x.At(b).r.flushed
    requires var r := x.At(b).r;
      r.role == Leading && r.hw < |p| && AllHave(r, r.lead.known.electable, |p|) && AllHave(r, r.lead.proposed, |p|)
    ensures var e, flushed := x.At(b).reached, Take(x.At(b).log, x.At(b).r.flushed);
      forall c | Counts(x, c, e) :: Acked(x.receipts + {Receipt(b, e, flushed)}, c, e, p)
  {
    var n, t := LeaderFacts(x, b);
    var own := Receipt(b, n.reached, Take(n.log, n.r.flushed));
    var e, more := n.reached, x.receipts + {own};
    forall c | Counts(x, c, e) ensures Acked(more, c, e, p) {
      reveal LeadOk, WritesOk;
      if c == b { assert own in more; } else { FetchVouches(x, Request(c, e, SpanOf(n.r, c)), p); }
    }
  }

  // Needs WritesOnKnownVersion, OneChangeAtATime, JoinerHasCommitted, JoinerIsComparable, LeaderKeepsEnough.
  lemma Proposes(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Propose?
    ensures Inv(y)
  {
    var n, t := LeaderFacts(x, b);
    var known, e := n.r.lead.known, n.reached;
    assert known in x.store.ever && known.epoch == e by { reveal LeadOk; }
    StoredFacts(x.store, known, x.copies);
    forall c | c in a.electable && c !in known.electable
      ensures Joined(x.terms, x.receipts, c, e) && IsInSync(x.terms, x.receipts, c, e)
    {
      assert c in (a.electable - known.electable) + (a.electable - a.restarted - Trusted(known));
      JoinerIsReady(x, b, c);
    }
    assert a.electable <= known.replicas + (a.electable - known.electable);
    assert WritesOk(x.store, y.writes, x.copies) by { reveal WritesOk; }
    assert JoinersOk(x.store, y.writes, x.terms, x.receipts) by { reveal JoinersOk; }
    assert NodeOk(y, b, y.At(b)) by { reveal RoleOk, FollowOk, LeadOk; }
    NodesAreOk(x, y, b);
    StaysComplete(x, y, b);
  }

  lemma JoinerIsReady(x: Cluster, b: int, c: int)
    requires Inv(x) && EmptyLogsFit(x)
    requires var r, span := x.At(b).r, SpanOf(x.At(b).r, c);
      r.role == Leading && span.end >= Max(r.hw, r.lead.epochStart) && (span.end > r.start || span.start >= span.end)
    ensures Joined(x.terms, x.receipts, c, x.At(b).reached) && IsInSync(x.terms, x.receipts, c, x.At(b).reached)
  {
    var n, t := LeaderFacts(x, b);
    reveal LeadOk, Joined, IsInSync;
    FetchVouches(x, Request(c, n.reached, SpanOf(n.r, c)), t.base);
    FetchVouches(x, Request(c, n.reached, SpanOf(n.r, c)), t.committed);
  }

  // Needs LearnsOfOwnEpoch.
  lemma Learns(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Learn?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    assert a.state in x.store.ever by { reveal StoreOk; }
    assert NodeOk(y, b, y.At(b)) by { reveal RoleOk, FollowOk, LeadOk; }
    NodesAreOk(x, y, b);
    StaysComplete(x, y, b);
    reveal WritesOk, JoinersOk;
  }

  // Needs QuestionIsOfThisEpoch, EpochEndIsTrue.
  lemma Answers(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Answer?
    ensures Inv(y)
  {
    var n, t := LeaderFacts(x, b);
    var told := RaisesHorizon(x, b);
    var follower := NodeFacts(told, to);
    RestDiffers(told.terms, a.answer, follower.log, follower.reached);
    assert NodeOk(told, to, y.At(to)) by { reveal RoleOk, FollowOk; }
    LocalStep(told, to, y.At(to));
  }

  lemma RaisesHorizon(x: Cluster, b: int) returns (y: Cluster)
    requires Inv(x) && x.At(b).r.role == Leading
    ensures Inv(y) && var r := x.At(b).r; y == x.(terms := x.terms[r.epoch := x.TermOf(r.epoch).(horizon := r.start)])
  {
    var n, t := LeaderFacts(x, b);
    y := x.(terms := x.terms[n.reached := t.(horizon := n.r.start)]);
    WorkGrows(x, y, b);
    StaysGenuine(x.terms, y.terms, n.log, n.log, n.reached, n.reached);
    assert RoleOk(x.store, y.terms, b, n) by { reveal RoleOk; }
    HistoryStep(x, y, b, n);
  }

  lemma RestDiffers(terms: Terms, m: EpochEnd, log: Log, epoch: int)
    requires TermsOk(terms) && IsGenuine(terms, log, epoch) && m.epoch in terms && 0 <= m.offset
    requires m.offset < |terms[m.epoch].log| ==> terms[m.epoch].log[m.offset].epoch > m.asked
    ensures forall i | m.offset <= i < |log| && log[i].epoch <= m.asked ::
              log[i].epoch != m.epoch && (i < |terms[m.epoch].log| ==> log[i] != terms[m.epoch].log[i])
  {
    var t := TermFacts(terms, m.epoch);
    forall i | m.offset <= i < |log| && log[i].epoch <= m.asked
      ensures log[i].epoch != m.epoch && (i < |t.log| ==> log[i] != t.log[i])
    {
      EpochsRise(terms, log, epoch, i, i);
      if i < |t.log| { EpochsRise(terms, t.log, m.epoch, m.offset, i); }
    }
  }

  // Needs ActsAsLeader, ResponseIsTrue.
  lemma Responds(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Respond?
    ensures Inv(y)
  {
    var n, t := LeaderFacts(x, b);
    var follower := NodeFacts(x, to);
    var m := a.response;
    StaysCommitted(x.terms, x.terms, n.log, n.r.hw, m.epoch, n.log, Max(m.hw, m.start), m.epoch);
    if follower.r.role == Fetching && follower.reached == m.epoch && follower.r.start == follower.r.end {
      assert Fits(x.terms, m.epoch, follower.log) by { reveal EmptyLogsFit; }
      if !FollowsResort(x.terms, m.epoch) { LeaderHasCommitted(x, follower.log, follower.r.hw, m.epoch); }
    }
    assert NodeOk(x, to, y.At(to)) by { reveal RoleOk, FollowOk; }
    LocalStep(x, to, y.At(to));
  }

  // A follower may drop whatever its leader lacks.
  lemma FollowerKeeps(x: Cluster, b: int, n: Node, log: Log, flushed: int)
    requires Shared(x) && EmptyLogsFit(x) && Min(n.r.flushed, |log|) <= flushed && n.reached in x.terms
    requires Keeps(x.terms, x.receipts, b, n.log, n.r.flushed, n.isSuspect, n.since, n.void, n.reached)
    requires var led := x.terms[n.reached].log;
      || n.log <= log
      || (log <= led && |n.log| <= |log|)
      || (log < n.log && !Agree(n.log, led, |log| + 1))
    ensures Keeps(x.terms, x.receipts, b, log, flushed, n.isSuspect, n.since, n.void, n.reached)
  {
    var t := TermFacts(x.terms, n.reached);
    reveal Keeps;
    forall e, p | !n.isSuspect && Owes(x.receipts, b, n.since, n.void, e, p) && LeadersHave(x.terms, e, n.reached, p)
      ensures p <= log && |p| <= flushed
    {
      var v :| v in x.receipts && v.broker == b && v.epoch == e && p <= v.log;
      if e == n.reached { LeaderHasAcked(x, v); }
      assert p <= t.log && p <= n.log;
    }
  }

  // Needs CutsOnAnAnswer, CutsOnlyWhatDiffers.
  lemma Cuts(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Cut?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    var next, m := y.At(b), a.answer;
    assert m.epoch in x.terms && AnswerOk(x.terms[m.epoch], m, n.log) by { reveal FollowOk; }
    DiffersAt(x.terms, m, n.log, a.offset);
    FollowerKeeps(x, b, n, next.log, next.r.flushed);
    StaysGenuine(x.terms, x.terms, n.log, next.log, n.reached, n.reached);
    StaysCommitted(x.terms, x.terms, n.log, n.r.hw, n.reached, next.log, next.r.hw, n.reached);
    assert NodeOk(x, b, next) by { reveal RoleOk, FollowOk; }
    LocalStep(x, b, next);
  }

  lemma DiffersAt(terms: Terms, m: EpochEnd, log: Log, i: int)
    requires TermsOk(terms) && IsGenuine(terms, log, m.epoch) && m.epoch in terms && AnswerOk(terms[m.epoch], m, log)
    requires 0 <= i < |log| && log[|log| - 1].epoch <= m.asked && (i >= m.offset || log[i].epoch > m.last)
    ensures !Agree(log, terms[m.epoch].log, i + 1)
  {
    var t := TermFacts(terms, m.epoch);
    EpochsRise(terms, log, m.epoch, i, |log| - 1);
    if i < m.offset { EpochsRise(terms, t.log, m.epoch, i, m.offset - 1); }
  }

  // Needs LogsAgree.
  lemma StartsFetching(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.StartFetching?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    var m := a.answer;
    if n.r.start < n.r.end {
      assert m.epoch in x.terms && AnswerOk(x.terms[m.epoch], m, n.log) by { reveal FollowOk; }
      EndsAgree(x.terms, m, n.log);
    }
    assert NodeOk(x, b, y.At(b)) by { reveal RoleOk, FollowOk; }
    LocalStep(x, b, y.At(b));
  }

  lemma EndsAgree(terms: Terms, m: EpochEnd, log: Log)
    requires TermsOk(terms) && IsGenuine(terms, log, m.epoch) && m.epoch in terms && AnswerOk(terms[m.epoch], m, log)
    requires 0 < |log| <= m.offset && log[|log| - 1].epoch == m.last
    ensures log <= terms[m.epoch].log || |log| <= terms[m.epoch].horizon
  {
    var t := TermFacts(terms, m.epoch);
    EpochsRise(terms, log, m.epoch, 0, |log| - 1);
    EpochsRise(terms, t.log, m.epoch, 0, m.offset - 1);
  }

  // Needs AsksFromItsEnd, FollowerHasFlushed.
  lemma Fetches(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Fetch?
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    assert Take(n.log, n.r.flushed) == n.log;
    assert ReceiptsOk(x.terms, y.receipts, y.requests) by {
      reveal ReceiptsOk, FollowOk;
      assert Receipt(b, a.epoch, n.log) in y.receipts || y.receipts == x.receipts;
    }
    HistoryStep(x, y, b, n);
  }

  // Needs ResponseIsAwaited, FollowsTheWatermark.
  lemma Copies(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Copy? && !IsAnew(a.response)
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    var next, m, e := y.At(b), a.response, n.reached;
    assert e in x.terms && ResponseOk(x.terms, x.terms[e].log, m, n) by { reveal FollowOk; }
    var t := TermFacts(x.terms, e);
    assert next.log <= t.log && |next.log| == next.r.end;
    FollowerKeeps(x, b, n, next.log, next.r.flushed);
    StaysGenuine(x.terms, x.terms, t.log, next.log, e, e);
    if next.r.hw <= Max(m.hw, m.start) {
      StaysCommitted(x.terms, x.terms, t.log, Max(m.hw, m.start), e, next.log, next.r.hw, e);
    } else {
      StaysCommitted(x.terms, x.terms, n.log, n.r.hw, e, next.log, next.r.hw, e);
    }
    SplicedAt(n.r.epochs, n.r.end, a.epochs);
    assert NodeOk(x, b, next) by { reveal RoleOk, FollowOk; }
    LocalStep(x, b, next);
  }

  lemma CopiesAnew(x: Cluster, y: Cluster, b: int, a: Action, to: int, value: int)
    requires Step(x, y, b, a, to, value) && a.Copy? && IsAnew(a.response)
    ensures Inv(y)
  {
    var n := NodeFacts(x, b);
    var next, m, e := y.At(b), a.response, n.reached;
    assert e in x.terms && ResponseOk(x.terms, x.terms[e].log, n.reply.response, n) by { reveal FollowOk; }
    var t := TermFacts(x.terms, e);
    assert MayCopyAnew(x, b, m) && next.log == t.log[..m.start];
    ReceiptsAreVoid(x, b, n, next.log, next.r.flushed);
    StaysGenuine(x.terms, x.terms, t.log, next.log, e, e);
    StaysCommitted(x.terms, x.terms, t.log, Max(m.hw, m.start), e, next.log, next.r.hw, e);
    NowIsLast(x);
    assert NodeOk(x, b, next) by { reveal RoleOk, FollowOk; }
    LocalStep(x, b, next);
  }

  // The follower has acknowledged less than a joiner must, so nothing will ever rest on that.
  lemma ReceiptsAreVoid(x: Cluster, b: int, n: Node, log: Log, flushed: int)
    requires Shared(x) && EmptyLogsFit(x) && !n.isSuspect && n.since <= n.reached && n.reached in x.terms
    requires Keeps(x.terms, x.receipts, b, n.log, n.r.flushed, n.isSuspect, n.since, n.void, n.reached)
    requires |n.log| < |Settled(x.terms[n.reached])|
    ensures Keeps(x.terms, x.receipts, b, log, flushed, false, n.reached, Settled(x.terms[n.reached]), n.reached)
  {
    hide Shared;
    assert TermsOk(x.terms) by { reveal Shared; }
    var e := n.reached;
    var t := TermFacts(x.terms, e);
    reveal Keeps;
    forall v | v in x.receipts && v.broker == b && v.epoch == e ensures v.log < Settled(t) {
      LeaderHasAcked(x, v);
      if !(e == n.since && v.log < n.void) { assert Owes(x.receipts, b, n.since, n.void, e, v.log); }
      assert |v.log| < |Settled(t)|;
    }
  }

  lemma {:induction false} SplicedAt(low: Epochs, offset: int, high: Epochs)
    ensures forall i :: EpochAt(Spliced(low, offset, high), i) == EpochAt(if i < offset then low else high, i)
  {
    if high.Epoch? { SplicedAt(low, offset, high.earlier); }
  }
}
