// A win after backing off is *patient*. During its wait, nothing of earlier attempts is left, so the winner is the best
// hub and has the votes of all its neighbours. It can fail only by catching up, and not twice in a row.
include "Failover.Election.dfy"
include "Failover.Joining.dfy"

module FailoverBackoff {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverTime
  import opened FailoverSilence
  import opened FailoverQuiet
  import opened FailoverElection
  import opened FailoverJoining

  predicate WinsPatiently(r: Run, k: nat, l: nat) {
    Acts(r, k, l) && Wins(StepAt(r, k)) && StepAt(r, k).before.backsOff
  }

  // Needs LeadsAfterItsWait, RestartsItsWait and WaitsWithAQuorum.
  lemma HasWaited(r: Run, a: nat, b: nat, l: nat, p: nat)
    requires IsRun(r) && WinsPatiently(r, b, l) && a <= b && r.closing <= Now(r, a)
    requires Now(r, b) < Now(r, a) + r.times.settle
    ensures var s := ServerAt(r, a, l);
            && s.role.Elects? && IsFor(r, a, l, l) && IsQuorum(s, Steady) && s.voters == r.voters
            && (p != l && IsIn(ServerAt(r, b, l), Steady, p) ==>
                  IsPair(r, p, l) && HasLink(s, p) && Supports(PeerOf(s, p).ballot, s))
  {
    Settings(r); Later(r, a, b); HostStep(r, b, l); OfWait(StepAt(r, b));
    for k: nat := b downto a
      invariant IsWaiting(ServerAt(r, k, l))
      invariant IsIn(ServerAt(r, b, l), Steady, p) ==> IsIn(ServerAt(r, k, l), Steady, p)
      invariant Settles in HostAt(r, k, l).alarms && HostAt(r, k, l).alarms[Settles] <= Now(r, b)
    {
      HostStep(r, k, l); Later(r, a, k);
      if Acts(r, k, l) { OfWait(StepAt(r, k)); }
    }
    Shaped(r, a, l); OfElector(ServerAt(r, a, l)); IsKnown(r, a, l, p);
  }

  // What a server votes shows at the candidate within a message's time.
  lemma HasVoted(r: Run, a: nat, b: nat, l: nat, p: nat)
    requires IsRun(r) && WinsPatiently(r, b, l) && a <= b && r.closing <= Now(r, a)
    requires Now(r, b) < Now(r, a) + r.times.settle
    requires IsIn(ServerAt(r, b, l), Steady, p) && Now(r, a) <= Now(r, b) - 2 * r.times.message
    ensures IsFor(r, a, p, l)
  {
    Settings(r); HasWaited(r, a, b, l, p);
    if p == l { return; }
    forall k: nat {:trigger ServerAt(r, k, l)} | a <= k <= b ensures HasLink(ServerAt(r, k, l), p) {
      Later(r, a, k); HasWaited(r, k, b, l, p);
    }
    var end := When(r, Now(r, a) + r.times.message);
    if !IsOpen(r, end, p, l) { StaysClosed(r, end, b, l, p); }
    WasOpen(r, a, end, l, p);
    var c, k := ChannelAt(r, a, p, l), a;
    if c.notes != [] { k := NoteArrives(r, a, end, p, l); k := k + 1; }
    assert Newest(c).standing.Looking? && Newest(c).vote.candidate == l by {
      Later(r, a, k); HasWaited(r, k, b, l, p); LinkHolds(r, k, p, l); Shaped(r, k, p);
    }
    LinkHolds(r, a, p, l); Shaped(r, a, l);
  }

  ghost predicate IsLeaderless(r: Run, a: nat, z: nat) { forall k: nat | a <= k < z :: NobodyLeads(r, k) }

  lemma GetsQuiet(r: Run, a: nat, b: nat, z: nat) returns (stable: nat)
    requires IsRun(r) && Now(r, a) >= r.closing && IsLeaderless(r, a, b) && IsQuiet(r, b, z)
    requires Now(r, b) >= Now(r, a) + 7 * r.times.message + r.times.reopen
    ensures IsStable(r, stable, z) && Now(r, stable) == Now(r, a) + 3 * r.times.message + r.times.reopen
  {
    Settings(r); Later(r, b, z);
    var first := When(r, Now(r, a) + r.times.message);
    forall k: nat | first <= k < b && IsUpset(r, k) ensures !IsUpset(r, k) {
      var s := StepAt(r, k).before;
      HostStep(r, k, s.self);
      assert NobodyLeads(r, k);
      if !IsPair(r, s.self, s.vote.candidate) { Outside(r, k, s.self, s.vote.candidate); }
      var led := HasLed(r, k, s.self, s.vote.candidate);
      if led < a { Later(r, led, a); }
      assert NobodyLeads(r, led);
    }
    stable := GetsStable(r, first, z);
  }

  // The quorum of a patient winner has deposed all leaders early in its wait.
  lemma Deposes(r: Run, b: nat, l: nat) returns (a: nat, u: nat, quorum: set<nat>)
    requires IsRun(r) && WinsPatiently(r, b, l) && Now(r, b) >= r.closing + r.times.settle && NobodyGains(r, b)
    ensures a <= u <= b && IsLeaderless(r, a, u + 1) && Now(r, a) > Now(r, b) - r.times.settle
    ensures Now(r, u) >= Now(r, a) + 7 * r.times.message + r.times.reopen
    ensures IsMajority(r, quorum) && forall p | p in quorum :: IsFor(r, u, p, l)
  {
    Settings(r); HasWaited(r, b, b, l, l);
    quorum := QuorumOf(ServerAt(r, b, l), Steady);
    var first := When(r, Now(r, b) - r.times.settle + 1);
    a := When(r, Now(r, first) + r.times.message);
    u := When(r, Now(r, b) - 2 * r.times.message);
    forall k: nat, p: nat | first <= k <= u && p in quorum ensures IsFor(r, k, p, l) {
      Later(r, k, u); HasVoted(r, k, b, l, p);
    }
    forall k: nat | first <= k < u ensures !Fails(r, k, l) { HasWaited(r, k, b, l, l); HostStep(r, k, l); }
    forall k: nat, j: nat | a <= k <= u && j in r.healthy ensures !ServerAt(r, k, j).role.Leads? {
      if j == l { HasWaited(r, k, b, l, l); } else { NoRival(r, first, k, l, quorum, j); }
    }
  }

  // So the votes have settled on it, and nobody else wins in the last moment.
  lemma WinsAlone(r: Run, b: nat, l: nat) returns (a: nat)
    requires IsRun(r) && WinsPatiently(r, b, l) && Now(r, b) >= r.closing + r.times.settle && NobodyGains(r, b)
    ensures IsLeaderless(r, a, b) && NobodyLeads(r, b)
    ensures r.closing <= Now(r, a) <= Now(r, b) - 7 * r.times.message - r.times.reopen
  {
    var u, quorum;
    a, u, quorum := Deposes(r, b, l);
    var best := Best(r, u);
    var p := Meet(r, quorum, Reached(r, best));
    Settings(r); Later(r, u, b);
    assert HasNoRival(r, u, best) by { assert NobodyLeads(r, u); }
    for k: nat := u to b invariant IsLeaderless(r, a, k + 1) {
      Later(r, u, k); Later(r, u, k + 1);
      var stable := GetsQuiet(r, a, k + 1, k + 1);
      if u <= stable { Later(r, u, stable); }
      BacksBest(r, stable, k + 1, u, best, u, u, p); OnlyBestLeads(r, stable, k + 1, u, best, k + 1);
      HasWaited(r, k + 1, b, l, l);
      assert IsFor(r, u, p, l) && NobodyLeads(r, k + 1);
    }
  }

  // ---- The term of a patient winner, up to the first upset

  ghost predicate IsTerm(r: Run, a: nat, z: nat, b: nat, l: nat) {
    IsElection(r, a, z, b, l) && b < z && WinsPatiently(r, b, l)
  }

  lemma Begins(r: Run, z: nat, b: nat, l: nat) returns (a: nat)
    requires IsQuiet(r, b, z) && b < z && WinsPatiently(r, b, l) && Now(r, b) >= r.closing + r.times.settle
    ensures IsTerm(r, a, z, b, l)
  {
    Settings(r);
    a := WinsAlone(r, b, l);
    a := GetsQuiet(r, a, b, z);
    if b < a { Later(r, b, a); }
    var best := Best(r, b);
    OnlyBestLeads(r, a, z, b, best, b + 1); StableStep(r, a, z, b, l);
  }

  lemma InOffice(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat)
    requires IsTerm(r, a, z, b, l) && b <= k <= z
    ensures var s := ServerAt(r, k, l);
            && IsShaped(r, s, l) && IsDone(s) && IsFit(r, s) && Now(r, k) >= Now(r, b)
            && if k == b then s.role.Elects? else s.role.Leads? && s.vote == OwnAt(r, b, l)
  {
    Stable(r, a, z, k, l); Later(r, b, k); Looks(r, a, z, b, l, b, l); StableStep(r, a, z, b, l); Clock(r, b);
    if k > b { BestStands(r, a, z, b, l, b + 1); RoleStays(r, a, z, b + 1, k, l); }
  }

  // Needs AwaitsItsPeers.
  lemma {:induction false} AllJoinFirst(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat, p: nat)
    requires IsTerm(r, a, z, b, l) && b < k <= z && IsPair(r, p, l) && KnownStage(r, k, p, l) == 0
    ensures ServerAt(r, k, l).stage == 0 && ServerAt(r, k, l).settling
    ensures Settles in HostAt(r, k, l).alarms && HostAt(r, k, l).alarms[Settles] >= Now(r, b) + r.times.settle
  {
    var m: nat := k - 1;
    Settings(r);
    if Now(r, k) >= Now(r, b) + r.times.settle {
      InOffice(r, a, z, b, l, b + 1); Clock(r, b);
      var joined := Gather(r, b + 1, k, l);
      Shaped(r, joined, p); LeaderHears(r, joined, k, joined, k, p, l, 1);
      assert false;
    }
    InOffice(r, a, z, b, l, m); InOffice(r, a, z, b, l, k); HostStep(r, m, l); Wired(r, a, z, k, l, p);
    if Acts(r, m, l) { OfLink(StepAt(r, m), p); OfEpochs(StepAt(r, m), p); }
    if m > b { AllJoinFirst(r, a, z, b, l, m, p); }
  }

  // Server p, whose history was `own`, gets a later epoch than it knows, and promises it if it is a voter.
  ghost predicate Promises(r: Run, k: nat, p: nat, l: nat, own: Vote) {
    var s, leader, up, down := ServerAt(r, k, p), ServerAt(r, k, l), ChannelAt(r, k, p, l), ChannelAt(r, k, l, p);
    && (KnownStage(r, k, p, l) > 0 ==> leader.epoch > own.epoch)
    && (forall m | m in up.mail && m.it.AckEpoch? :: IsLevel(m.it.history, own) && (Votes(r, p) ==> m.it.promised))
    && (StageUnder(s, l) == 1 ==>
          && s.epoch >= own.epoch && (KnownStage(r, k, p, l) > 0 ==> leader.epoch > s.epoch)
          && (forall m | m in up.mail && m.it.CEpoch? :: m.it.accepted == s.epoch)
          && (forall m | m in down.mail && m.it.NewEpoch? :: m.it.epoch > s.epoch))
  }

  // Needs ReportsItsPast.
  lemma FollowerPromises(r: Run, a: nat, z: nat, b: nat, k: nat, p: nat, l: nat)
    requires IsStable(r, a, z) && a <= b <= k < z && IsPair(r, p, l) && Acts(r, k, p)
    requires Promises(r, k, p, l, OwnAt(r, b, p))
    ensures Promises(r, k + 1, p, l, OwnAt(r, b, p))
  {
    var e := StepAt(r, k);
    StableStep(r, a, z, k, p); StableStep(r, a, z, k, l); LinkStep(r, k, p, l); LinkStep(r, k, l, p);
    Wired(r, a, z, k + 1, p, l); JoiningHolds(r, k, p, l); Shaped(r, k, p); Shaped(r, k, l); Stable(r, a, z, k + 1, p);
    assert IsFollower(e.after, l) && StageUnder(e.before, l) < 3 ==> e.after.own == OwnAt(r, b, p) by {
      RoleStays(r, a, z, b, k, p); RoleStays(r, a, z, k, k + 1, p); OfTerm(e);
    }
    RoleStays(r, a, z, k, k + 1, p); OfJoining(e, l); OfEpochs(e, l);
  }

  // Needs ChoosesALaterEpoch.
  lemma {:induction false} AllPromise(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat, p: nat)
    requires IsTerm(r, a, z, b, l) && b <= k <= z && IsPair(r, p, l)
    ensures Promises(r, k, p, l, OwnAt(r, b, p))
  {
    Wired(r, a, z, k, p, l); InOffice(r, a, z, b, l, k);
    if k == b { JoiningHolds(r, k, p, l); Looks(r, a, z, b, l, b, p); return; }
    var m: nat := k - 1;
    AllPromise(r, a, z, b, l, m, p);
    if Acts(r, m, p) { FollowerPromises(r, a, z, b, m, p, l); return; }
    StableStep(r, a, z, m, p); StableStep(r, a, z, m, l); LinkStep(r, m, p, l); LinkStep(r, m, l, p);
    if Acts(r, m, l) {
      if m > b && KnownStage(r, m, p, l) == 0 { AllJoinFirst(r, a, z, b, l, m, p); }
      JoiningHolds(r, m, p, l); Shaped(r, m, p); Shaped(r, m, l); OfJoining(StepAt(r, m), p); OfEpochs(StepAt(r, m), p);
    }
  }

  // Needs CountsPromises and NotesHistories.
  lemma {:induction false} Tally(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat, p: nat)
    requires IsTerm(r, a, z, b, l) && b <= k <= z && IsPair(r, p, l) && Votes(r, p)
    requires ServerAt(r, k, l).stage <= 1 && KnownStage(r, k, p, l) >= 3
    ensures IsAhead(OwnAt(r, b, p), OwnAt(r, b, l)) ==> IsLevel(PeerOf(ServerAt(r, k, l), p).history, OwnAt(r, b, p))
    ensures PeerOf(ServerAt(r, k, l), p).refused ==> IsAhead(OwnAt(r, b, p), OwnAt(r, b, l))
  {
    InOffice(r, a, z, b, l, k); OfEntry(ServerAt(r, k, l), p);
    var m: nat := k - 1;
    InOffice(r, a, z, b, l, m); StableStep(r, a, z, m, l); RoleStays(r, a, z, m, k, l);
    if KnownStage(r, m, p, l) >= 3 { Tally(r, a, z, b, l, m, p); }
    if Acts(r, m, l) { AllPromise(r, a, z, b, l, m, p); OfJoining(StepAt(r, m), p); OfCatchUp(StepAt(r, m), p); }
  }

  // The voters whose promises would count if l had the history v.
  function NotAhead(r: Run, k: nat, l: nat, v: Vote): set<nat> {
    set p | p in Reached(r, l) && (p == l || !IsAhead(OwnAt(r, k, p), v))
  }

  predicate Suffices(r: Run, k: nat, l: nat, v: Vote) { 2 * |NotAhead(r, k, l, v)| > |r.voters| }

  // Needs CopiesForAReason.
  lemma {:induction false} CopyHelps(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat)
    requires IsTerm(r, a, z, b, l) && b <= k <= z && ServerAt(r, k, l).copies
    ensures Suffices(r, b, l, ServerAt(r, k, l).recent) && !Suffices(r, b, l, OwnAt(r, b, l))
  {
    var s := ServerAt(r, k, l);
    Settings(r); InOffice(r, a, z, b, l, k);
    if ServerAt(r, k - 1, l).copies { RoleStays(r, a, z, k - 1, k, l); CopyHelps(r, a, z, b, l, k - 1); return; }
    assert s.stage == 1 && IsAhead(s.recent, s.vote) && IsQuorum(s, Covered) && !IsQuorum(s, Willing) by {
      StableStep(r, a, z, k - 1, l); OfCatchUp(StepAt(r, k - 1), l); OfRole(s);
    }
    var answered := QuorumOf(s, Covered);
    forall p | p in answered ensures p in NotAhead(r, b, l, s.recent) {
      if p != l { IsKnown(r, k, l, p); BackerHasVote(r, a, z, k, p, l); Tally(r, a, z, b, l, k, p); }
    }
    Fewer(answered, NotAhead(r, b, l, s.recent));
    forall p | p in NotAhead(r, b, l, s.vote) && p != l ensures IsIn(s, Willing, p) {
      if KnownStage(r, k, p, l) == 0 { AllJoinFirst(r, a, z, b, l, k, p); }
      if KnownStage(r, k, p, l) >= 3 { Tally(r, a, z, b, l, k, p); }
      Wired(r, a, z, k, p, l); Counts(r, k, p, l);
    }
    if Suffices(r, b, l, s.vote) { Includes(s, Willing, NotAhead(r, b, l, s.vote)); }
  }

  lemma HasTime(r: Run, b: nat, z: nat, i: nat)
    requires IsRun(r) && b <= z && Now(r, b) >= 0 && Now(r, z) < Now(r, b) + Attempt(r.times)
    requires ServerAt(r, b, i).role.Elects? && !ServerAt(r, z, i).role.Elects?
    ensures !Takes(r, z, i, Fired(TimeoutOf(ServerAt(r, z, i))))
  {
    Settings(r);
    for k: nat := b to z
      invariant var h, alarm := HostAt(r, k, i), TimeoutOf(ServerAt(r, k, i));
                h.server.role.Elects? || (alarm in h.alarms && h.alarms[alarm] > Now(r, z))
    {
      HostStep(r, k, i); Later(r, b, k);
      if Acts(r, k, i) { OfTimers(StepAt(r, k)); }
    }
    HostStep(r, z, i); Later(r, b, z);
  }

  // Needs KeepsItsRank.
  lemma {:induction false} StillBacksOff(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat)
    requires IsTerm(r, a, z, b, l) && b <= k <= z
    ensures var s := ServerAt(r, k, l); s.stage <= 1 ==> s.backsOff && s.own.failures == OwnAt(r, b, l).failures
  {
    if k == b { StableStep(r, a, z, b, l); return; }
    StillBacksOff(r, a, z, b, l, k - 1); InOffice(r, a, z, b, l, k - 1); RoleStays(r, a, z, k - 1, k, l);
    StableStep(r, a, z, k - 1, l);
    if Acts(r, k - 1, l) { OfWait(StepAt(r, k - 1)); OfTerm(StepAt(r, k - 1)); }
  }

  lemma HasNoOtherReason(r: Run, a: nat, z: nat, b: nat, l: nat, input: Input)
    requires IsTerm(r, a, z, b, l) && Takes(r, z, l, input) && MayStepDown(ServerAt(r, z, l), input) && !input.Fired?
    ensures input.Received? && input.message.Copy?
  {
    var s := ServerAt(r, z, l);
    Settings(r); InOffice(r, a, z, b, l, z); StableStep(r, a, z, z, l);
    if input.Told? {
      forall p | p in Reached(r, l) ensures IsIn(WithNews(s, input), Backers, p) {
        if p == input.peer { HearsSupport(r, a, z, b, l, z, p, 1); } else if p != l { HasSupport(r, a, z, b, l, z, p); }
      }
      Includes(WithNews(s, input), Backers, Reached(r, l));
    } else if input.message.CEpoch? {
      AllJoinFirst(r, a, z, b, l, z, input.peer);
    } else if input.message.AckEpoch? {
      AllPromise(r, a, z, b, l, z, input.peer); StillBacksOff(r, a, z, b, l, z);
      if PeerOf(s, input.peer).counts { BackerHasVote(r, a, z, z, input.peer, l); }
      forall p: nat | p in r.voters && PeerOf(s, p).stage > 0 && PeerOf(s, p).counts && s.stage <= 1
        ensures !Dissents(s, p)
      {
        IsKnown(r, z, l, p); BackerHasVote(r, a, z, z, p, l); HasSupport(r, a, z, b, l, z, p);
        if PeerOf(s, p).refused { Tally(r, a, z, b, l, z, p); }
      }
    }
  }

  // An early upset in the term can only be that its leader has caught up.
  // Needs LeaderStays.
  lemma CatchesUp(r: Run, a: nat, z: nat, b: nat, l: nat) returns (copied: Vote)
    requires IsTerm(r, a, z, b, l) && IsUpset(r, z) && Now(r, z) < Now(r, b) + Attempt(r.times)
    ensures IsLevel(OwnAt(r, z + 1, l), copied) && IsAhead(copied, OwnAt(r, b, l)) && ServerAt(r, z, l).stage == 1
    ensures Suffices(r, b, l, copied) && !Suffices(r, b, l, OwnAt(r, b, l))
    ensures Fails(r, z, l) && OwnAt(r, z + 1, l).failures == OwnAt(r, b, l).failures
  {
    var e, i := StepAt(r, z), StepAt(r, z).after.self;
    StableStep(r, a, z, z, i); Looks(r, a, z, b, l, b, i); HasTime(r, b, z, i); OnlyBestLeads(r, a, z, b, l, z);
    InOffice(r, a, z, b, l, z); OfTerm(e); HasNoOtherReason(r, a, z, b, l, e.input);
    OfRole(e.before); OfCatchUp(e, e.input.peer); CopyHelps(r, a, z, b, l, z); StillBacksOff(r, a, z, b, l, z);
    copied := e.before.recent;
  }

  // ---- The next term

  ghost predicate NobodySynchronizes(r: Run, a: nat, z: nat) {
    forall k: nat, i: nat {:trigger ServerAt(r, k, i)} | a <= k <= z && i in r.healthy ::
      !Synchronizes(ServerAt(r, k, i))
  }

  // Nobody leads in state a, and nobody has sent a history since.
  ghost predicate IsWithoutHistory(r: Run, a: nat, z: nat) {
    IsStable(r, a, a) && NobodyLeads(r, a) && a <= z && NobodySynchronizes(r, a, z)
  }

  lemma {:induction false} NoHistoryArrives(r: Run, a: nat, b: nat, i: nat, j: nat, m: Due<Message>)
    requires IsWithoutHistory(r, a, b) && IsPair(r, i, j) && m in ChannelAt(r, b, i, j).mail && IsHistory(m.it)
    ensures false
  {
    if a == b { Wired(r, a, a, a, i, j); HistoryIsOfLeader(r, a, i, j, m); Shaped(r, a, i); }
    else if m in ChannelAt(r, b - 1, i, j).mail { NoHistoryArrives(r, a, b - 1, i, j, m); }
    else { HostStep(r, b - 1, i); LinkStep(r, b - 1, i, j); OfEpochs(StepAt(r, b - 1), j); }
  }

  // A server has the same history as before, and no fewer failures.
  predicate HasNotRisen(before: Vote, after: Vote) { IsLevel(after, before) && after.failures >= before.failures }

  lemma StepKeepsHistory(r: Run, a: nat, k: nat, i: nat)
    requires IsWithoutHistory(r, a, k) && i in r.healthy && ServerAt(r, k, i).stage <= 3
    ensures ServerAt(r, k + 1, i).stage <= 3
    ensures || ServerAt(r, k, i).role.Leads? || OwnAt(r, k + 1, i) == OwnAt(r, k, i)
            || (Acts(r, k, i) && StepAt(r, k).input.Disconnected? && HasNotRisen(OwnAt(r, k, i), OwnAt(r, k + 1, i)))
  {
    var e := StepAt(r, k);
    HostStep(r, k, i); Later(r, a, k);
    if !Acts(r, k, i) { return; }
    if e.input.Received? && IsHistory(e.input.message) {
      IsKnown(r, k, i, e.input.peer); NoHistoryArrives(r, a, k, e.input.peer, i, Due(e.input.message, r.events(k).due));
    }
    assert e.after.stage <= 3 by {
      if e.after.role.Follows? { EndsDone(e); OfRole(e.after); OfJoining(e, e.after.vote.candidate); }
    }
    OfTerm(e);
  }

  // If the link from i to j is open, i has not led since it was opened.
  ghost predicate IsFresh(r: Run, k: nat, i: nat, j: nat) {
    var c := ChannelAt(r, k, i, j);
    c.Open? ==> !c.heard.standing.Leading? && forall n | 0 <= n < |c.notes| :: !c.notes[n].it.standing.Leading?
  }

  lemma StaysFresh(r: Run, k: nat, i: nat, j: nat)
    requires IsRun(r) && IsPair(r, i, j) && Now(r, k) >= r.closing >= 0 && IsFresh(r, k, i, j)
    requires NobodyLeads(r, k) && NobodyLeads(r, k + 1)
    ensures IsFresh(r, k + 1, i, j)
    ensures IsOpen(r, k, i, j) && Acts(r, k, j) ==> !OutputTo(StepAt(r, k), i).closes
  {
    Settings(r); HostStep(r, k, i); HostStep(r, k, j); LinkStep(r, k, i, j);
    if Acts(r, k, i) { OfBallots(StepAt(r, k), j); }
    if IsOpen(r, k, i, j) && Acts(r, k, j) {
      assert !IsFollower(ServerAt(r, k, j), i) by { LinkHolds(r, k, i, j); Shaped(r, k, i); }
      if ServerAt(r, k, j).role.Elects? { KeepsCandidate(r, k, j, i); } else { OfLink(StepAt(r, k), i); }
    }
  }

  // The leader l of a term steps down in discovery, in step z, and nobody leads from then until state k.
  ghost predicate IsInterval(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat) {
    IsTerm(r, a, z, b, l) && ServerAt(r, z, l).stage == 1 && Fails(r, z, l) && z < k && IsLeaderless(r, z + 1, k + 1)
  }

  // That leader closes all its links itself, and the new ones stay open.
  lemma {:induction false} LosesNoLink(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat, p: nat)
    requires IsInterval(r, a, z, b, l, k) && IsPair(r, l, p)
    ensures IsFresh(r, k, l, p) && (HasLink(ServerAt(r, k, l), p) ==> IsOpen(r, k, l, p))
  {
    var m: nat := k - 1;
    Settings(r); Later(r, a, m); HostStep(r, m, l); LinkStep(r, m, l, p);
    assert IsOpen(r, m, l, p) == IsOpen(r, m, p, l) by { LinkHolds(r, m, l, p); }
    if Acts(r, m, l) { OfLink(StepAt(r, m), p); }
    if m > z { LosesNoLink(r, a, z, b, l, m, p); StaysFresh(r, m, l, p); return; }
    if KnownStage(r, z, p, l) == 0 { AllJoinFirst(r, a, z, b, l, z, p); }
    InOffice(r, a, z, b, l, z);
  }

  lemma {:induction false} KeepsRank(r: Run, a: nat, z: nat, b: nat, l: nat, k: nat)
    requires IsInterval(r, a, z, b, l, k) && IsWithoutHistory(r, b, k)
    ensures OwnAt(r, k, l) == OwnAt(r, z + 1, l) && ServerAt(r, k, l).stage <= 3
  {
    var m: nat, e := k - 1, StepAt(r, k - 1);
    HostStep(r, m, l); Later(r, a, m);
    assert NobodyLeads(r, k) && (m > z ==> NobodyLeads(r, m));
    if m > z { KeepsRank(r, a, z, b, l, m); }
    if m > z && Acts(r, m, l) && e.input.Disconnected? {
      IsKnown(r, m, l, e.input.peer); LosesNoLink(r, a, z, b, l, m, e.input.peer); LinkHolds(r, m, l, e.input.peer);
      assert false;
    }
    StepKeepsHistory(r, b, m, l);
  }

  // Between two patient wins, only the first winner's history changes, and only the others can fail.
  lemma OthersStay(r: Run, a: nat, z: nat, b: nat, l: nat, next: nat, i: nat)
    requires IsTerm(r, a, z, b, l) && ServerAt(r, z, l).stage == 1 && Fails(r, z, l)
    requires IsQuiet(r, z + 1, next) && NobodyLeads(r, next) && i in r.healthy
    ensures if i == l then OwnAt(r, next, l) == OwnAt(r, z + 1, l) else HasNotRisen(OwnAt(r, b, i), OwnAt(r, next, i))
    ensures OwnAt(r, next, i).candidate == OwnAt(r, b, i).candidate
    ensures !IsBlank(OwnAt(r, next, i)) && !IsBlank(OwnAt(r, b, i))
  {
    OnlyBestLeads(r, a, z, b, l, z); Later(r, b, z + 1); Shaped(r, b, i); Shaped(r, next, i);
    forall k: nat, p: nat {:trigger ServerAt(r, k, p)} | a <= k <= next && p in r.healthy
      ensures ServerAt(r, k, p).role.Leads? ==> p == l && k <= z && ServerAt(r, k, p).stage <= 1
    { if k <= z { RoleStays(r, a, z, k, z, p); } else { LeadersStay(r, z + 1, next, k, next, p); } }
    if i == l { KeepsRank(r, a, z, b, l, next); return; }
    Looks(r, a, z, b, l, b, i);
    for k: nat := b to next invariant HasNotRisen(OwnAt(r, b, i), OwnAt(r, k, i)) && ServerAt(r, k, i).stage <= 3 {
      StepKeepsHistory(r, b, k, i);
    }
  }

  // The first upset after a patient win in step b comes early, in step z.
  ghost predicate FailsPatiently(r: Run, b: nat, z: nat) {
    && WinsPatiently(r, b, StepAt(r, b).after.self) && b < z && IsQuiet(r, b, z) && IsUpset(r, z)
    && r.closing + r.times.settle <= Now(r, b) && Now(r, z) < Now(r, b) + Attempt(r.times)
  }

  // A leader that has caught up is still the best hub, and a quorum of its neighbours isn't ahead of it.
  lemma NotTwice(r: Run, b: nat, z: nat, next: nat, end: nat)
    requires FailsPatiently(r, b, z) && IsQuiet(r, z + 1, next) && FailsPatiently(r, next, end)
    ensures false
  {
    var l, winner := StepAt(r, b).after.self, StepAt(r, next).after.self;
    var a := Begins(r, z, b, l);
    var copied := CatchesUp(r, a, z, b, l);
    var again := Begins(r, end, next, winner);
    var _ := CatchesUp(r, again, end, next, winner);
    OthersStay(r, a, z, b, l, next, l); OthersStay(r, a, z, b, l, next, winner);
    assert winner == l;
    forall p | p in NotAhead(r, b, l, copied) ensures p in NotAhead(r, next, l, OwnAt(r, next, l)) {
      OthersStay(r, a, z, b, l, next, p);
    }
    Fewer(NotAhead(r, b, l, copied), NotAhead(r, next, l, OwnAt(r, next, l)));
  }
}
