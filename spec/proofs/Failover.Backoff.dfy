// A server that leads after backing off doesn't fail. During its wait, all healthy servers have voted for it, so
// nothing of earlier attempts is left. They are *united*, and stay so until they all serve.
include "Failover.Joining.dfy"

module FailoverBackoff {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverSilence
  import opened FailoverQuiet
  import opened FailoverJoining

  predicate IsPatientStart(event: Event) {
    event.Act? && event.step.before.role.Elects? && event.step.after.role.Leads? && event.step.after.backsOff
  }

  // In the states from a to b, server l waits with the ballot x.
  ghost predicate Waits(r: Run, a: nat, b: nat, l: nat, x: Ballot) {
    && IsRun(r) && a <= b && l in r.healthy && x.vote.candidate == l && x.standing.Looking? && Now(r, a) >= r.times.sync
    && forall k: nat {:trigger ServerAt(r, k, l)} | a <= k <= b ::
         IsHoldingBack(ServerAt(r, k, l)) && BallotOf(ServerAt(r, k, l)) == x
  }

  // Needs LeadsAfterItsWait and RestartsItsWait.
  lemma HasWaited(r: Run, a: nat, b: nat, l: nat) returns (x: Ballot)
    requires IsRun(r) && Acts(r, b, l) && IsPatientStart(r.events(b))
    requires a <= b && r.times.sync <= Now(r, a) && Now(r, b) < Now(r, a) + r.times.settle
    ensures Waits(r, a, b, l, x)
    ensures forall k: nat | a <= k < b && Acts(r, k, l) :: IsUndisturbed(StepAt(r, k))
  {
    Settings(r); Later(r, a, b); HostStep(r, b, l); OfWait(StepAt(r, b)); Shaped(r, b, l); OfElector(ServerAt(r, b, l));
    x := BallotOf(ServerAt(r, b, l));
    for m: nat := b downto a
      invariant forall k: nat {:trigger ServerAt(r, k, l)} | m <= k <= b ::
                  IsHoldingBack(ServerAt(r, k, l)) && BallotOf(ServerAt(r, k, l)) == x
      invariant forall k: nat | m <= k < b && Acts(r, k, l) :: IsUndisturbed(StepAt(r, k))
      invariant Settles in HostAt(r, m, l).alarms && HostAt(r, m, l).alarms[Settles] <= Now(r, b)
    {
      HostStep(r, m, l); Later(r, a, m); Shaped(r, m, l);
      if Acts(r, m, l) { OfWait(StepAt(r, m)); }
    }
  }

  lemma HadLink(r: Run, a: nat, b: nat, l: nat, x: Ballot, i: nat)
    requires Waits(r, a, b, l, x) && IsPair(r, l, i) && Now(r, b) >= Now(r, a) + r.times.reopen
    requires forall k: nat | a <= k < b && Acts(r, k, l) :: IsUndisturbed(StepAt(r, k))
    ensures HasLinkDuring(r, a, b, l, i)
  {
    for m: nat := a to b
      invariant forall k: nat {:trigger ServerAt(r, k, l)} | a <= k <= m ::
                  HasLink(ServerAt(r, k, l), i) == HasLink(ServerAt(r, a, l), i)
    {
      assert HasLink(ServerAt(r, m + 1, l), i) == HasLink(ServerAt(r, m, l), i) by {
        HostStep(r, m, l); Later(r, a, m); Shaped(r, m, i);
        if Acts(r, m, l) { OfLink(StepAt(r, m), i); }
      }
    }
    var k := LinkOpens(r, a, b, l, i);
  }

  // Needs AwaitsUnanimity.
  lemma HeardAgreement(r: Run, a: nat, b: nat, l: nat, x: Ballot, k: nat, i: nat)
    requires Waits(r, a, b, l, x) && IsPair(r, l, i) && a <= k <= b && HasLink(ServerAt(r, k, l), i)
    requires IsOpen(r, k, i, l)
    ensures var heard := ChannelAt(r, k, i, l).heard;
            heard == PeerOf(ServerAt(r, k, l), i).ballot && (heard == x || heard.standing.Joining?)
  {
    Shaped(r, k, l); Shaped(r, k, i); OfElector(ServerAt(r, k, l)); LinkHolds(r, k, i, l);
    assert Agrees(ServerAt(r, k, l), i);
  }

  // What a server votes shows at the candidate within a message's time, so it was the candidate's own ballot.
  lemma Agreed(r: Run, a: nat, b: nat, l: nat, x: Ballot, k: nat, i: nat)
    requires Waits(r, a, b, l, x) && IsPair(r, l, i) && HasLinkDuring(r, a, b, l, i) && a <= k <= b
    requires Now(r, a) + r.times.message <= Now(r, k) <= Now(r, b) - 2 * r.times.message
    ensures BallotOf(ServerAt(r, k, i)) == x && IsWired(r, k, i, l) && IsWired(r, k, l, i)
  {
    Settings(r);
    var end := When(r, Now(r, k) + r.times.message);
    if !IsOpen(r, end, i, l) { StaysClosed(r, end, b, l, i); }
    WasOpen(r, a, end, l, i);
    var c := ChannelAt(r, k, i, l);
    assert Newest(c) == x || Newest(c).standing.Joining? by {
      var m := k;
      if c.notes != [] { m := NoteArrives(r, k, end, i, l); m := m + 1; }
      HeardAgreement(r, a, b, l, x, m, i);
    }
    if IsFollower(ServerAt(r, k, i), l) {
      var led := HasLed(r, k, i, l);
      if led < a { Later(r, led, a); }
    }
    LinkHolds(r, k, i, l); Shaped(r, k, i); Shaped(r, k, l);
  }

  // ---- United servers

  predicate IsFor(b: Ballot, x: Ballot, isEarly: bool) {
    if isEarly then b == x
    else b.round == x.round && b.vote.candidate == x.vote.candidate && !b.standing.Joining? && !b.standing.Unknown?
  }

  ghost predicate IsLoyal(r: Run, k: nat, x: Ballot, horizon: int, i: nat) {
    var l, h := x.vote.candidate, HostAt(r, k, i);
    var s := h.server;
    && IsFor(BallotOf(s), x, ServerAt(r, k, l).role.Elects?)
    && (if i == l then s.vote == x.vote && !s.role.Follows? && !s.refused
                       && (s.role.Leads? ==> s.backsOff && Backoff in h.alarms && h.alarms[Backoff] >= horizon)
        else !s.role.Leads? && (s.stage < 3 ==> !IsAhead(s.own, x.vote)))
    && (!s.role.Elects? ==> TimeoutOf(s) in h.alarms && h.alarms[TimeoutOf(s)] >= horizon)
  }

  // The notifications from i to j.
  ghost predicate IsClean(r: Run, k: nat, x: Ballot, i: nat, j: nat) {
    var l, c := x.vote.candidate, ChannelAt(r, k, i, j);
    if c.Closed? then c.until <= Now(r, k) && i != l && j != l
    else
      && (i == l || j == l ==> HasLink(ServerAt(r, k, i), j))
      && (c.heard.standing.Leading? ==> i == l && c.heard.round == x.round && ServerAt(r, k, l).role.Leads?)
      && (forall n | 0 <= n < |c.notes| ::
            && IsFor(c.notes[n].it, x, ServerAt(r, k, l).role.Elects?)
            && (c.notes[n].it.standing.Leading? ==> i == l)
            && (c.heard.standing.Leading? ==> c.notes[n].it.standing.Leading?))
      && (forall n, m | 0 <= n < m < |c.notes| :: c.notes[n].it.standing.Leading? ==> c.notes[m].it.standing.Leading?)
  }

  // Server i gives the leader no reason to step down.
  ghost predicate IsBacking(r: Run, k: nat, x: Ballot, i: nat) {
    var l := x.vote.candidate;
    var s, leader, up, down := ServerAt(r, k, i), ServerAt(r, k, l), ChannelAt(r, k, i, l), ChannelAt(r, k, l, i);
    var it := PeerOf(leader, i);
    && up.Open? && down.Open?
    && (it.stage > 0 || (leader.stage == 0 && Supports(it.ballot, leader)))
    && (forall m | m in up.mail && m.it.AckEpoch? :: m.it.promised && !IsAhead(m.it.history, x.vote))
    && (s.role.Follows? && s.stage == 1 ==>
          && (it.stage > 0 ==> leader.epoch > s.epoch)
          && (forall m | m in up.mail && m.it.CEpoch? :: m.it.accepted == s.epoch)
          && (forall m | m in down.mail && m.it.NewEpoch? :: m.it.epoch > s.epoch))
  }

  opaque ghost predicate AreUnited(r: Run, k: nat, x: Ballot, horizon: int) {
    && (forall i: nat {:trigger IsLoyal(r, k, x, horizon, i)} | i in r.healthy :: IsLoyal(r, k, x, horizon, i))
    && (forall i: nat, j: nat {:trigger IsClean(r, k, x, i, j)} | IsPair(r, i, j) :: IsClean(r, k, x, i, j))
    && (forall i: nat {:trigger IsBacking(r, k, x, i)} | IsPair(r, i, x.vote.candidate) :: IsBacking(r, k, x, i))
  }

  ghost predicate AllAgreeDuring(r: Run, a: nat, b: nat, x: Ballot) {
    && IsRun(r) && a <= b && Now(r, a) >= r.times.sync && x.standing.Looking? && x.vote.candidate in r.healthy
    && forall k: nat, i: nat {:trigger ServerAt(r, k, i)} | a <= k <= b && i in r.healthy ::
         BallotOf(ServerAt(r, k, i)) == x
  }

  lemma NothingIsLeft(r: Run, a: nat, b: nat, x: Ballot, i: nat, j: nat)
    requires AllAgreeDuring(r, a, b, x) && Now(r, b) >= Now(r, a) + r.times.message && IsPair(r, i, j)
    requires i == x.vote.candidate || j == x.vote.candidate ==> IsOpen(r, b, i, j) && HasLink(ServerAt(r, b, i), j)
    ensures IsClean(r, b, x, i, j)
  {
    Settings(r);
    var c := ChannelAt(r, b, i, j);
    if c.Open? {
      forall at | 0 <= at <= |c.notes| ensures Item(c, at) == x || (at == 0 && c.heard == NoBallot) {
        var k := Recent(r, b, i, j, at);
        if k < a { Later(r, k, a); }
      }
      assert !c.heard.standing.Leading? by { var _ := Item(c, 0); }
      forall n | 0 <= n < |c.notes| ensures c.notes[n].it == x { var _ := Item(c, n + 1); }
    } else {
      assert !IsOpen(r, a, i, j) ==> ChannelAt(r, a, i, j).until <= Now(r, b) by { LinkHolds(r, a, i, j); }
      for k: nat := a to b invariant !IsOpen(r, k, i, j) ==> ChannelAt(r, k, i, j).until <= Now(r, b) {
        HostStep(r, k, i); LinkStep(r, k, i, j); Later(r, a, k);
        if IsOpen(r, k, i, j) && Acts(r, k, j) { KeepsCandidate(r, k, j, i); }
        if IsOpen(r, k, i, j) && Acts(r, k, i) { LinkHolds(r, k, i, j); KeepsCandidate(r, k, i, j); }
      }
    }
  }

  lemma BeginsBacking(r: Run, k: nat, x: Ballot, i: nat)
    requires IsRun(r) && IsPair(r, i, x.vote.candidate) && x.standing.Looking? && Now(r, k) >= r.times.sync
    requires var l := x.vote.candidate;
             && BallotOf(ServerAt(r, k, i)) == x == BallotOf(ServerAt(r, k, l))
             && IsOpen(r, k, i, l) && IsOpen(r, k, l, i)
             && PeerOf(ServerAt(r, k, l), i).ballot == x
    ensures IsBacking(r, k, x, i)
  {
    Shaped(r, k, i); Shaped(r, k, x.vote.candidate); JoiningHolds(r, k, i, x.vote.candidate);
  }

  // Shortly before a patient start, the servers are united.
  lemma Unite(r: Run, b: nat, l: nat, horizon: int) returns (u: nat, x: Ballot)
    requires IsRun(r) && Acts(r, b, l) && IsPatientStart(r.events(b)) && Now(r, b) >= r.times.sync + r.times.settle
    ensures Waits(r, u, b, l, x) && Now(r, u) == Now(r, b) - 2 * r.times.message && AreUnited(r, u, x, horizon)
  {
    Settings(r);
    var a := When(r, Now(r, b) - r.times.settle + 1);
    u := When(r, Now(r, b) - 2 * r.times.message);
    var first := When(r, Now(r, u) - r.times.message);
    x := HasWaited(r, a, b, l);
    forall i: nat {:trigger IsPair(r, l, i)} | IsPair(r, l, i) ensures HasLinkDuring(r, a, b, l, i) {
      HadLink(r, a, b, l, x, i);
    }
    WaitUnites(r, a, b, l, x, first, u, horizon);
  }

  lemma WaitUnites(r: Run, a: nat, b: nat, l: nat, x: Ballot, first: nat, u: nat, horizon: int)
    requires Waits(r, a, b, l, x) && a <= first <= u <= b && Now(r, a) + r.times.message <= Now(r, first)
    requires Now(r, first) + r.times.message <= Now(r, u) <= Now(r, b) - 2 * r.times.message
    requires forall i: nat {:trigger IsPair(r, l, i)} | IsPair(r, l, i) :: HasLinkDuring(r, a, b, l, i)
    ensures AreUnited(r, u, x, horizon)
  {
    Settings(r);
    forall k: nat, i: nat {:trigger ServerAt(r, k, i)} | first <= k <= u && i in r.healthy
      ensures BallotOf(ServerAt(r, k, i)) == x
    {
      if i != l { assert IsPair(r, l, i); Later(r, first, k); Later(r, k, u); Agreed(r, a, b, l, x, k, i); }
    }
    forall i: nat | i in r.healthy ensures IsLoyal(r, u, x, horizon, i) {
      Shaped(r, u, i); OfElector(ServerAt(r, u, i));
    }
    forall i: nat, j: nat | IsPair(r, i, j) ensures IsClean(r, u, x, i, j) {
      if i == l || j == l { var f := if i == l then j else i; assert IsPair(r, l, f); Agreed(r, a, b, l, x, u, f); }
      NothingIsLeft(r, first, u, x, i, j);
    }
    forall i: nat | IsPair(r, i, l) ensures IsBacking(r, u, x, i) {
      assert IsPair(r, l, i);
      Agreed(r, a, b, l, x, u, i); HeardAgreement(r, a, b, l, x, u, i);
      var k := Recent(r, u, i, l, 0);
      if k < first { Later(r, k, first); }
      BeginsBacking(r, u, x, i);
    }
    reveal AreUnited();
  }

  // ---- They stay united

  ghost predicate MayUnite(r: Run, k: nat, x: Ballot, horizon: int) {
    && IsRun(r) && x.standing.Looking? && x.vote.candidate in r.healthy && AreUnited(r, k, x, horizon)
    && r.times.sync <= Now(r, k) < horizon <= Now(r, k) + r.times.sync
    && (ServerAt(r, k, x.vote.candidate).role.Elects? && ServerAt(r, k + 1, x.vote.candidate).role.Leads? ==>
          ServerAt(r, k + 1, x.vote.candidate).backsOff)
  }

  lemma Loyal(r: Run, k: nat, x: Ballot, horizon: int, i: nat)
    requires AreUnited(r, k, x, horizon) && i in r.healthy
    ensures IsLoyal(r, k, x, horizon, i)
  { reveal AreUnited(); }

  lemma Clean(r: Run, k: nat, x: Ballot, horizon: int, i: nat, j: nat)
    requires AreUnited(r, k, x, horizon) && IsPair(r, i, j)
    ensures IsClean(r, k, x, i, j)
  { reveal AreUnited(); }

  lemma Backing(r: Run, k: nat, x: Ballot, horizon: int, i: nat)
    requires AreUnited(r, k, x, horizon) && IsPair(r, i, x.vote.candidate)
    ensures IsBacking(r, k, x, i)
  { reveal AreUnited(); }

  // What a united server can get from a peer.
  predicate IsHarmless(input: Input, s: Server, x: Ballot, isEarly: bool) {
    match input
    case Started | Overdue | Disconnected(_) => false
    case Told(p, b) =>
      && IsFor(b, x, isEarly) && p != s.self && (b.standing.Leading? ==> p == x.vote.candidate)
      && (IsFollower(s, p) ==> b.standing.Leading?)
    case Fired(alarm) => s.role.Elects? || alarm != TimeoutOf(s)
    case _ => true
  }

  lemma GetsNoHarm(r: Run, k: nat, x: Ballot, horizon: int, i: nat)
    requires MayUnite(r, k, x, horizon) && i in r.healthy && Acts(r, k, i)
    ensures var e := StepAt(r, k);
            && e.before == ServerAt(r, k, i) && e.after == ServerAt(r, k + 1, i) && DoesItsDuties(e) && !e.before.spent
            && IsHarmless(e.input, e.before, x, ServerAt(r, k, x.vote.candidate).role.Elects?)
            && (e.input.Told? || e.input.Received? || e.input.Connected? ==>
                  IsPair(r, e.input.peer, i) && IsOpen(r, k, e.input.peer, i))
  {
    var input := StepAt(r, k).input;
    HostStep(r, k, i); Loyal(r, k, x, horizon, i);
    if input.Told? || input.Received? || input.Connected? || input.Disconnected? {
      if input.peer !in r.healthy { Outside(r, k, i, input.peer); }
      Clean(r, k, x, horizon, input.peer, i); LinkHolds(r, k, input.peer, i); Shaped(r, k, input.peer);
    }
  }

  // Needs LeaderStays and CountsPromises.
  lemma LeaderStaysUnited(r: Run, k: nat, x: Ballot, horizon: int, l: nat)
    requires MayUnite(r, k, x, horizon) && l == x.vote.candidate && Acts(r, k, l) && ServerAt(r, k, l).role.Leads?
    ensures ServerAt(r, k + 1, l).role.Leads? && !ServerAt(r, k + 1, l).refused
  {
    var e := StepAt(r, k);
    Settings(r); GetsNoHarm(r, k, x, horizon, l); Loyal(r, k, x, horizon, l); Shaped(r, k, l);
    if e.input.Told? {
      var known := WithNews(e.before, e.input);
      forall p | p in r.healthy ensures IsIn(known, Backers, p) {
        if p != l { Backing(r, k, x, horizon, p); }
        if p != l && KnownStage(r, k, p, l) > 0 { Counts(r, k, p, l); }
      }
      Includes(known, Backers, r.healthy);
    } else if e.input.Received? {
      Backing(r, k, x, horizon, e.input.peer); HostStep(r, k, l);
    }
    OfTerm(e);
  }

  lemma ClosesNothing(r: Run, k: nat, x: Ballot, horizon: int, i: nat, p: nat)
    requires MayUnite(r, k, x, horizon) && i in r.healthy && Acts(r, k, i) && p < r.voters
    ensures !Breaks(StepAt(r, k), p)
  {
    var e, l := StepAt(r, k), x.vote.candidate;
    Settings(r); GetsNoHarm(r, k, x, horizon, i); Loyal(r, k, x, horizon, i); Shaped(r, k, i); Shaped(r, k + 1, i);
    OfLink(e, p); OfTerm(e);
    if e.before.role.Leads? { LeaderStaysUnited(r, k, x, horizon, l); }
    if e.before.role.Elects? && i != l { Clean(r, k, x, horizon, l, i); KeepsCandidate(r, k, i, l); }
  }

  // Needs FollowsOnlyLeaders.
  lemma KeepsBallot(r: Run, k: nat, x: Ballot, horizon: int, i: nat)
    requires MayUnite(r, k, x, horizon) && i in r.healthy && Acts(r, k, i)
    ensures var s, t, l := ServerAt(r, k, i), ServerAt(r, k + 1, i), x.vote.candidate;
            && t.round == x.round && t.vote.candidate == l && (s.role.Elects? || t.role == s.role)
            && (i == l || ServerAt(r, k, l).role.Elects? ==> t.vote == x.vote && !t.role.Follows?)
            && (i != l ==> !t.role.Leads?)
  {
    var e, l := StepAt(r, k), x.vote.candidate;
    Settings(r); GetsNoHarm(r, k, x, horizon, i); Loyal(r, k, x, horizon, i); Loyal(r, k, x, horizon, l);
    Clock(r, k); Shaped(r, k, i); Shaped(r, k + 1, i); Shaped(r, k, l);
    if e.before.role.Leads? { LeaderStaysUnited(r, k, x, horizon, l); }
    if !e.before.role.Elects? { OfTerm(e); return; }
    ClosesNothing(r, k, x, horizon, i, l); OfVote(e); OfElector(e.before); OfRole(e.after);
    if e.after.role.Follows? { FollowsTheLeader(r, k, x, horizon, i, e.after.vote.candidate); }
  }

  lemma FollowsTheLeader(r: Run, k: nat, x: Ballot, horizon: int, i: nat, p: nat)
    requires MayUnite(r, k, x, horizon) && i in r.healthy && Acts(r, k, i) && Latest(StepAt(r, k), p).standing.Leading?
    ensures p == x.vote.candidate != i && Latest(StepAt(r, k), p).round == x.round && ServerAt(r, k, p).role.Leads?
  {
    GetsNoHarm(r, k, x, horizon, i); Loyal(r, k, x, horizon, x.vote.candidate);
    if !IsTold(r, k, i, p) {
      IsKnown(r, k, i, p); Clean(r, k, x, horizon, p, i); LinkPunctual(r, k, i, p); LinkHolds(r, k, p, i);
      Shaped(r, k, p);
      Shaped(r, k, i);
    }
  }

  // Needs KeepsBackingOff.
  lemma StaysLoyal(r: Run, k: nat, x: Ballot, horizon: int, i: nat)
    requires MayUnite(r, k, x, horizon) && i in r.healthy
    ensures IsLoyal(r, k + 1, x, horizon, i)
  {
    var e, l := StepAt(r, k), x.vote.candidate;
    Settings(r); HostStep(r, k, i); HostStep(r, k, l); Loyal(r, k, x, horizon, i); Loyal(r, k, x, horizon, l);
    if Acts(r, k, l) { KeepsBallot(r, k, x, horizon, l); }
    if Acts(r, k, i) {
      KeepsBallot(r, k, x, horizon, i); Shaped(r, k + 1, i); OfVote(e); OfTerm(e); OfTimers(e); OfWait(e);
      if e.before.role.Leads? { LeaderStaysUnited(r, k, x, horizon, l); }
      GetsNoHarm(r, k, x, horizon, i);
      if i == l && e.input.Received? { Backing(r, k, x, horizon, e.input.peer); }
    }
  }

  lemma StaysClean(r: Run, k: nat, x: Ballot, horizon: int, i: nat, j: nat)
    requires MayUnite(r, k, x, horizon) && IsPair(r, i, j)
    ensures IsClean(r, k + 1, x, i, j)
  {
    var e, l := StepAt(r, k), x.vote.candidate;
    Settings(r); HostStep(r, k, i); HostStep(r, k, l); LinkStep(r, k, i, j); Clean(r, k, x, horizon, i, j);
    Shaped(r, k, i); Shaped(r, k, j); Loyal(r, k, x, horizon, l);
    if Acts(r, k, l) { KeepsBallot(r, k, x, horizon, l); }
    if Acts(r, k, j) { ClosesNothing(r, k, x, horizon, j, i); }
    if Acts(r, k, i) {
      ClosesNothing(r, k, x, horizon, i, j); OfLink(e, j);
      if IsOpen(r, k, i, j) && PeerOf(e.after, j).linked { TellsCleanly(r, k, x, horizon, i, j); }
    }
  }

  lemma TellsCleanly(r: Run, k: nat, x: Ballot, horizon: int, i: nat, j: nat)
    requires MayUnite(r, k, x, horizon) && IsPair(r, i, j) && Acts(r, k, i) && IsOpen(r, k, i, j)
    requires HasLink(ServerAt(r, k + 1, i), j)
    ensures var told, l := OutputTo(StepAt(r, k), j).told, x.vote.candidate;
            && (forall n | 0 <= n < |told| ::
                  && IsFor(told[n], x, ServerAt(r, k + 1, l).role.Elects?) && (told[n].standing.Leading? ==> i == l)
                  && (ServerAt(r, k, i).role.Leads? ==> told[n].standing.Leading?))
            && (forall n, m | 0 <= n < m < |told| :: told[n].standing.Leading? ==> told[m].standing.Leading?)
    ensures var c := ChannelAt(r, k, i, j);
            !ServerAt(r, k, i).role.Leads? ==>
              !c.heard.standing.Leading? && forall n | 0 <= n < |c.notes| :: !c.notes[n].it.standing.Leading?
  {
    var l := x.vote.candidate;
    Settings(r); GetsNoHarm(r, k, x, horizon, i); KeepsBallot(r, k, x, horizon, i); Loyal(r, k, x, horizon, i);
    Clean(r, k, x, horizon, i, j); HostStep(r, k, l); Shaped(r, k, i); Shaped(r, k + 1, i); Shaped(r, k, j);
    OfBallots(StepAt(r, k), j);
  }

  // Needs AwaitsItsVoters, ReportsItsPast and ChoosesALaterEpoch.
  lemma StaysBacking(r: Run, k: nat, x: Ballot, horizon: int, i: nat)
    requires MayUnite(r, k, x, horizon) && IsPair(r, i, x.vote.candidate)
    ensures IsBacking(r, k + 1, x, i)
  {
    var e, l := StepAt(r, k), x.vote.candidate;
    Settings(r); HostStep(r, k, i); HostStep(r, k, l); LinkStep(r, k, i, l); LinkStep(r, k, l, i);
    Backing(r, k, x, horizon, i); Shaped(r, k, i); Shaped(r, k, l); JoiningHolds(r, k, i, l);
    if Acts(r, k, i) {
      ClosesNothing(r, k, x, horizon, i, l); KeepsBallot(r, k, x, horizon, i); Loyal(r, k, x, horizon, i);
      Clean(r, k, x, horizon, i, l); Shaped(r, k + 1, i); OfLink(e, l); OfJoining(e, l); OfEpochs(e, l); OfVote(e);
    } else if Acts(r, k, l) {
      ClosesNothing(r, k, x, horizon, l, i); KeepsBallot(r, k, x, horizon, l); StaysLoyal(r, k, x, horizon, l);
      GetsNoHarm(r, k, x, horizon, l); Loyal(r, k, x, horizon, l); Loyal(r, k, x, horizon, i);
      Clean(r, k, x, horizon, l, i);
      OfLink(e, i); OfJoining(e, i); OfEpochs(e, i); OfBallots(e, i); OfTerm(e);
    }
  }

  lemma StayUnited(r: Run, k: nat, x: Ballot, horizon: int)
    requires MayUnite(r, k, x, horizon)
    ensures AreUnited(r, k + 1, x, horizon)
    ensures ServerAt(r, k, x.vote.candidate).role.Leads? ==>
              ServerAt(r, k + 1, x.vote.candidate).role.Leads? && !IsUpset(r.events(k))
  {
    forall i: nat | i in r.healthy ensures IsLoyal(r, k + 1, x, horizon, i) { StaysLoyal(r, k, x, horizon, i); }
    forall i: nat, j: nat | IsPair(r, i, j) ensures IsClean(r, k + 1, x, i, j) { StaysClean(r, k, x, horizon, i, j); }
    forall i: nat | IsPair(r, i, x.vote.candidate) ensures IsBacking(r, k + 1, x, i) {
      StaysBacking(r, k, x, horizon, i);
    }
    assert AreUnited(r, k + 1, x, horizon) by { reveal AreUnited(); }
    HostStep(r, k, x.vote.candidate);
    if r.events(k).Act? {
      var i := StepAt(r, k).after.self;
      GetsNoHarm(r, k, x, horizon, i); KeepsBallot(r, k, x, horizon, i); Loyal(r, k, x, horizon, i);
    }
  }

  // After a patient start, nothing upsets the servers for the time of an attempt.
  lemma PatientStartHolds(r: Run, b: nat, l: nat) returns (z: nat)
    requires IsRun(r) && Acts(r, b, l) && IsPatientStart(r.events(b)) && Now(r, b) >= r.times.sync + r.times.settle
    ensures IsQuiet(r, b + 1, z) && Now(r, b + 1) == Now(r, b) && Now(r, z) == Now(r, b) + Attempt(r)
  {
    Settings(r); HostStep(r, b, l);
    z := When(r, Now(r, b) + Attempt(r));
    var horizon := Now(r, z);
    var u, x := Unite(r, b, l, horizon);
    for k: nat := u to z
      invariant AreUnited(r, k, x, horizon) && (k > b ==> ServerAt(r, k, l).role.Leads?)
      invariant forall m: nat {:trigger IsUpset(r.events(m))} | b < m < k :: !IsUpset(r.events(m))
    {
      Later(r, u, k);
      StayUnited(r, k, x, horizon);
    }
  }
}
