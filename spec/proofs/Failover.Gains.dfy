// A voteless server that gains its vote can make new hubs, and so disturb an election. But the same events are then a
// run with one voteless server fewer, whose cut links may close later.
include "Failover.Quiet.dfy"

module FailoverGains {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverSteps
  import opened FailoverInvariant
  import opened FailoverQuiet

  // Needs GainsItsVote.
  lemma GainEnds(r: Run, a: nat, b: nat, i: nat)
    requires IsRun(r) && i in r.healthy && Now(r, a) >= 0 && !LacksVote(ServerAt(r, a, i))
    requires Now(r, b) >= Now(r, a) + r.times.write
    ensures ServerAt(r, b, i).hasVote
  {
    Settings(r); Sound(r, a, i);
    if b < a { Later(r, b, a); }
    for k: nat := a to b
      invariant var h := HostAt(r, k, i);
                h.server.hasVote || (0 < h.server.gains <= |h.disk|
                                     && forall w | 0 <= w < h.server.gains :: h.disk[w].due <= Now(r, b))
    {
      HostStep(r, k, i); Later(r, a, k);
      if Acts(r, k, i) { OfDisk(StepAt(r, k)); }
    }
    Punctual(r, b, i);
    assert HostAt(r, b, i).disk != [] ==> HostAt(r, b, i).disk[0] in HostAt(r, b, i).disk;
  }

  ghost predicate IsRetold(r: Run, q: Run) {
    q == r.(closing := q.closing, voteless := q.voteless) && q.closing >= r.closing && q.voteless <= r.voteless
  }

  lemma {:induction false} SameHost(r: Run, q: Run, k: nat, i: nat)
    requires IsRetold(r, q)
    ensures Now(q, k) == Now(r, k) && HostAt(q, k, i) == HostAt(r, k, i)
  {
    reveal Now(), HostAt();
    if k > 0 { SameHost(r, q, k - 1, i); }
  }

  lemma {:induction false} SameChannel(r: Run, q: Run, k: nat, i: nat, j: nat)
    requires IsRetold(r, q) && IsPossible(r)
    ensures if IsPair(r, i, j) then ChannelAt(q, k, i, j) == ChannelAt(r, k, i, j)
            else ChannelAt(q, k, i, j) == Closed(q.closing, {}) && ChannelAt(r, k, i, j) == Closed(r.closing, {})
  {
    if k == 0 { reveal ChannelAt(); return; }
    SameChannel(r, q, k - 1, i, j); SameHost(r, q, k - 1, i); LinkStep(r, k - 1, i, j); LinkStep(q, k - 1, i, j);
    if !IsPair(r, i, j) { HostStep(r, k - 1, i); }
  }

  lemma SameEvent(r: Run, q: Run, k: nat)
    requires IsRetold(r, q) && IsPossible(r)
    ensures MayHappen(q, k)
  {
    HostStep(r, k, 0);
    match r.events(k)
    case Tick =>
    case Break(a, _) => SameHost(r, q, k, a);
    case Reopen(a, b) => SameHost(r, q, k, a); SameHost(r, q, k, b); SameChannel(r, q, k, a, b);
    case Act(e, _, _) =>
      var i := e.after.self;
      SameHost(r, q, k, i);
      if e.input.Started? { forall p: nat ensures ChannelAt(q, k, i, p).Closed? { SameChannel(r, q, k, i, p); } }
      if e.input.Connected? || e.input.Disconnected? || e.input.Told? || e.input.Received? {
        SameChannel(r, q, k, e.input.peer, i);
      }
  }

  lemma StillAHub(r: Run, q: Run, l: nat)
    requires IsRetold(r, q) && IsHub(r, l)
    ensures IsHub(q, l)
  { Fewer(Reached(r, l), Reached(q, l)); }

  lemma AfterAGain(r: Run, z: nat) returns (q: Run)
    requires IsRun(r) && !NobodyGains(r, z) && Now(r, z) >= r.closing
    ensures IsRetold(r, q) && IsRun(q) && |q.voteless| == |r.voteless| - 1
    ensures q.closing == Now(r, z) + r.times.write + r.times.sync
  {
    hide MayHappen;
    reveal AllLackVotes(), IsFavourable();
    var a: nat :| a <= z && !AllLackVotes(r, a);
    var g :| g in r.voteless && !LacksVote(ServerAt(r, a, g));
    q := r.(closing := Now(r, z) + r.times.write + r.times.sync, voteless := r.voteless - {g});
    var l: nat :| IsHub(r, l);
    StillAHub(r, q, l); Later(r, a, z);
    forall k: nat ensures MayHappen(q, k) { SameEvent(r, q, k); }
    forall k: nat, i: nat | i in r.healthy ensures IsPunctual(q, k, i) {
      SameHost(r, q, k, i); Punctual(r, k, i);
      if Now(r, k) >= Now(r, a) + r.times.write { GainEnds(r, a, k, g); }
    }
    forall k: nat, i: nat, p: nat | i in r.healthy && p != i ensures IsLinkPunctual(q, k, i, p) {
      SameHost(r, q, k, i); SameChannel(r, q, k, p, i); LinkPunctual(r, k, i, p);
    }
    forall time ensures Reaches(q, time) { var k := When(r, Soon(time, 0)); SameHost(r, q, k, g); }
    reveal IsPossible();
  }
}
