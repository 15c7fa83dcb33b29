// The inductive invariant of Compaction.System.dfy. Its heart is `Spares`: no log has a record that needs something
// which is missing from that log, or from one that it may copy without a check.
include "Compaction.System.dfy"

module CompactionInvariant {
  import opened Compaction
  import opened CompactionSystem

  ghost predicate Inv(x: Cluster) {
    && (forall log | log in x.backups :: IsSound(x.committed, log, log.end))
    && forall b: nat | b < |x.nodes| :: NodeOk(x, b, x.nodes[b])
  }

  ghost predicate NodeOk(x: Cluster, b: nat, n: Node) {
    && IsSound(x.committed, n.log, n.horizon.offset) && n.horizon.version > 0
    && (n.reply.Reply? ==> IsFollower(x, b, n))
    && (IsFollower(x, b, n) ==> FollowerOk(x.committed, n, x.nodes[n.source.leader]))
  }

  // Versions only rise, so a response that has the leader's present version misses what the leader's log misses.
  ghost predicate FollowerOk(c: seq<Entry>, n: Node, leader: Node) {
    var (noted, version) := (n.source.copiedUnder, leader.horizon.version);
    && noted <= version && (noted == version ==> Spares(c, n.log, leader.log))
    && (n.reply.Reply? ==>
          var m := n.reply.m;
          && IsSound(c, m.part, m.horizon.offset) && 0 < m.horizon.version && noted <= m.horizon.version <= version
          && (noted == m.horizon.version ==> Spares(c, n.log, m.part))
          && (m.horizon.version == version ==> Spares(c, m.part, leader.log)))
  }

  ghost predicate IsSound(c: seq<Entry>, log: Log, horizon: int) {
    && 0 <= log.start <= log.end && Spares(c, log, log)
    && forall j | j in log.gone ::
         log.start <= j < log.end && j < |c| && IsSettled(c, j) && (IsSpent(c, j) || (j < horizon && IsEnding(c[j])))
  }

  // What `other` has forgotten says nothing about the records of `log`.
  ghost predicate Spares(c: seq<Entry>, log: Log, other: Log) {
    forall i, j {:trigger Needs(c, i, j)} | Needs(c, i, j) && Has(log, i) && j in other.gone :: IsSpent(c, j)
  }

  predicate IsEnding(entry: Entry) { entry.Marker? || entry.value < 0 }

  // These three are about the whole history, whatever any replica has removed.
  opaque ghost predicate Needs(c: seq<Entry>, i: int, j: int)
    ensures Needs(c, i, j) ==> i < j
  {
    Follows(c, i, j) || Ends(c, Whole(c), i, j)
  }

  opaque ghost predicate IsSpent(c: seq<Entry>, j: int) { IsObsolete(c, Whole(c), j) }

  opaque ghost predicate IsSettled(c: seq<Entry>, j: int) { !IsOpen(c, Whole(c), j) }

  lemma {:induction false} FirstMarker(c: seq<Entry>, i: int, k: int) returns (m: int)
    requires IsLaterMarker(c, i, k)
    ensures m <= k && Ends(c, Whole(c), i, m)
    decreases k - i
  {
    if earlier :| i < earlier < k && IsLaterMarker(c, i, earlier) { m := FirstMarker(c, i, earlier); } else { m := k; }
  }

  // A log has the marker of each of its records, unless it ends before that marker.
  lemma SeesItsMarker(c: seq<Entry>, log: Log, i: int, m: int)
    requires Spares(c, log, log) && Has(log, i)
    ensures Ends(c, log, i, m) <==> Ends(c, Whole(c), i, m) && m < log.end
  {
    if IsLaterMarker(c, i, m) && m < log.end {
      var first := FirstMarker(c, i, m);
      assert Needs(c, i, first) by { reveal Needs; }
      assert !IsSpent(c, first) by { reveal IsSpent; }
      assert Has(log, first);
    }
  }

  lemma SeesTheTrueFate(c: seq<Entry>, log: Log, i: int)
    requires Spares(c, log, log) && Has(log, i)
    ensures IsCommitted(c, log, i) ==> IsCommitted(c, Whole(c), i)
    ensures IsAborted(c, log, i) ==> IsAborted(c, Whole(c), i)
    ensures log.end >= |c| ==> IsCommitted(c, log, i) == IsCommitted(c, Whole(c), i)
    ensures log.end >= |c| ==> IsAborted(c, log, i) == IsAborted(c, Whole(c), i)
  {
    hide Ends, Spares;
    forall m ensures Ends(c, log, i, m) <==> Ends(c, Whole(c), i, m) && m < log.end { SeesItsMarker(c, log, i, m); }
  }

  lemma ObsoleteIsSpent(c: seq<Entry>, log: Log, i: int)
    requires Spares(c, log, log) && Has(log, i) && IsObsolete(c, log, i)
    ensures IsSpent(c, i)
  {
    hide Spares, IsCommitted, IsAborted;
    reveal IsSpent;
    if j :| Follows(c, i, j) && Has(log, j) && IsCommitted(c, log, j) {
      SeesTheTrueFate(c, log, j);
    } else {
      SeesTheTrueFate(c, log, i);
    }
  }

  // A later entry changes nothing about what is gone.
  lemma HistoryGrows(c: seq<Entry>, entry: Entry, j: int)
    requires j < |c|
    ensures forall i | Needs(c + [entry], i, j) :: Needs(c, i, j)
    ensures IsSpent(c, j) ==> IsSpent(c + [entry], j)
    ensures IsSettled(c, j) ==> IsSettled(c + [entry], j)
  {
    var d := c + [entry];
    forall i, m | m < |c| ensures Ends(c, Whole(c), i, m) == Ends(d, Whole(d), i, m) {
      assert forall k | k <= m :: IsLaterMarker(c, i, k) == IsLaterMarker(d, i, k);
    }
    assert forall i, k | k < |c| :: Follows(c, i, k) == Follows(d, i, k);
    assert forall i | IsCommitted(c, Whole(c), i) :: IsCommitted(d, Whole(d), i);
    assert IsAborted(c, Whole(c), j) ==> IsAborted(d, Whole(d), j);
    reveal Needs, IsSpent, IsSettled;
  }

  lemma CommitKeepsInv(x: Cluster, entry: Entry)
    requires Inv(x)
    ensures Inv(Then(x, Commits(entry)))
  {
    var c, d, y := x.committed, x.committed + [entry], Then(x, Commits(entry));
    forall log, other, horizon | IsSound(c, other, horizon) && Spares(c, log, other)
      ensures IsSound(d, other, horizon) && Spares(d, log, other)
    {
      StaysSound(c, entry, log, other, horizon);
    }
    hide IsSound, Spares;
    forall b: nat | b < |y.nodes| ensures NodeOk(y, b, y.nodes[b]) {
      var n := x.nodes[b];
      assert NodeOk(x, b, n);
      if IsFollower(x, b, n) { assert NodeOk(x, n.source.leader, x.nodes[n.source.leader]); }
    }
  }

  lemma StaysSound(c: seq<Entry>, entry: Entry, log: Log, other: Log, horizon: int)
    requires IsSound(c, other, horizon) && Spares(c, log, other)
    ensures IsSound(c + [entry], other, horizon) && Spares(c + [entry], log, other)
  {
    forall j | j in other.gone
      ensures forall i | Needs(c + [entry], i, j) :: Needs(c, i, j)
      ensures IsSettled(c + [entry], j) && (IsSpent(c, j) ==> IsSpent(c + [entry], j))
    {
      HistoryGrows(c, entry, j);
    }
  }

  // The followers of a replica rely on this.
  ghost predicate ForgetsOpenly(c: seq<Entry>, was: Node, n: Node) {
    || was.horizon.version < n.horizon.version
    || (was.horizon.version == n.horizon.version && forall j | j in n.log.gone :: j in was.log.gone || IsSpent(c, j))
  }

  ghost predicate IsGoodStep(x: Cluster, b: nat, n: Node) {
    b < |x.nodes| && NodeOk(x, b, n) && ForgetsOpenly(x.committed, x.nodes[b], n)
  }

  lemma GoodStepKeepsInv(x: Cluster, b: nat, n: Node)
    requires Inv(x) && IsGoodStep(x, b, n)
    ensures Inv(x.With(b, n))
  {
    hide IsSound;
    var y := x.With(b, n);
    forall f: nat | f < |y.nodes| ensures NodeOk(y, f, y.nodes[f]) { assert NodeOk(x, f, x.nodes[f]); }
  }

  ghost predicate Step(x: Cluster, b: nat, a: Action, n: Node) {
    Inv(x) && CanHappen(x, Acts(b, a)) && NodeOk(x, b, x.nodes[b]) && n == After(x, b, x.nodes[b], a)
  }

  // Needs CompactsOnlyCommitted, KeepsOpenTransactions, KeepsLatestValues, TombstoneOutlivesValues.
  // Needs MarkerOutlivesRecords, HorizonCoversGaps, VersionChanges.
  lemma Compacts(x: Cluster, b: nat, a: Action, n: Node)
    requires Step(x, b, a, n) && a.Compact?
    ensures IsGoodStep(x, b, n)
  {
    hide Inv, IsObsolete, IsCommitted, IsAborted, Ends, Follows, JudgeCopy, JudgeSource;
    var c, was := x.committed, x.nodes[b];
    var forgotten := Forgotten(c, was.log, a.removed);
    forall j | j in a.removed
      ensures IsSettled(c, j)
      ensures IsSpent(c, j) || (j in forgotten && forall i | Needs(c, i, j) :: !Has(n.log, i))
    {
      SeesTheTrueFate(c, was.log, j);
      assert IsSettled(c, j) by { reveal IsSettled; }
      if j !in forgotten { ObsoleteIsSpent(c, was.log, j); }
      forall i | j in forgotten && Has(n.log, i) && i < j ensures !Needs(c, i, j) {
        SeesItsMarker(c, was.log, i, j);
        assert !Follows(c, i, j) && !Ends(c, was.log, i, j);
        reveal Needs;
      }
    }
  }

  // Needs CopyMissesNothing, CopyBeganEmpty.
  lemma Copies(x: Cluster, b: nat, a: Action, n: Node)
    requires Step(x, b, a, n) && a.Copy?
    ensures IsGoodStep(x, b, n)
  {
    hide JudgeCompaction;
    var was := x.nodes[b];
    assert NodeOk(x, was.source.leader, x.nodes[was.source.leader]);
    assert Spares(x.committed, was.log, was.reply.m.part);
  }

  // Needs CopyHasOneLeader.
  lemma OtherActions(x: Cluster, b: nat, a: Action, n: Node)
    requires Step(x, b, a, n) && !a.Compact? && !a.Copy?
    ensures IsGoodStep(x, b, n)
  {
    hide JudgeCompaction, JudgeCopy, JudgeHorizon;
    if IsFollower(x, b, n) { assert NodeOk(x, n.source.leader, x.nodes[n.source.leader]); }
    match a
    case Append | Keep(_, _) | BeginAnew(_) | Obey(_) | Fetch(_) | BackUp =>
    case Restart(backup, _) => assert IsSound(x.committed, backup, backup.end);
  }

  lemma EventKeepsInv(x: Cluster, e: Event)
    requires Inv(x) && CanHappen(x, e)
    ensures Inv(Then(x, e))
  {
    hide CanAct, After, IsGoodStep, FollowerOk, Spares;
    if e.Commits? {
      CommitKeepsInv(x, e.entry);
    } else if e.a.BackUp? {
      assert NodeOk(x, e.b, x.nodes[e.b]);
      assert forall b: nat | b < |x.nodes| && NodeOk(x, b, x.nodes[b]) :: NodeOk(Then(x, e), b, x.nodes[b]);
    } else {
      var n := After(x, e.b, x.nodes[e.b], e.a);
      if e.a.Compact? { Compacts(x, e.b, e.a, n); }
      else if e.a.Copy? { Copies(x, e.b, e.a, n); }
      else { OtherActions(x, e.b, e.a, n); }
      GoodStepKeepsInv(x, e.b, n);
    }
  }

  lemma {:induction false} HoldsAfter(x: Cluster, steps: nat)
    requires IsReachedIn(x, steps)
    ensures Inv(x)
    decreases steps
  {
    hide Inv, CanHappen, Then;
    if steps == 0 {
      reveal Inv;
    } else {
      var before, e :| IsReachedIn(before, steps - 1) && CanHappen(before, e) && x == Then(before, e);
      HoldsAfter(before, steps - 1);
      EventKeepsInv(before, e);
    }
  }

  lemma LogIsSound(x: Cluster, b: nat) returns (log: Log)
    requires IsReachable(x) && b < |x.nodes|
    ensures log == x.nodes[b].log && IsSound(x.committed, log, x.nodes[b].horizon.offset)
  {
    hide IsReachedIn, IsSound, FollowerOk;
    var steps: nat :| IsReachedIn(x, steps);
    HoldsAfter(x, steps);
    assert NodeOk(x, b, x.nodes[b]);
    log := x.nodes[b].log;
  }

  lemma {:induction false} LastIsLast(c: seq<Entry>, log: Log, key: int, below: nat) returns (last: int)
    ensures last == LastOf(c, log, key, below) && (last >= 0 ==> Shows(c, log, key, last))
    ensures forall i | last < i < below :: !Shows(c, log, key, i)
  {
    hide Shows;
    if below > 0 { var earlier := LastIsLast(c, log, key, below - 1); }
    last := LastOf(c, log, key, below);
  }
}
