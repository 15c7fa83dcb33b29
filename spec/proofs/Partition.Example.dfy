// The theorems aren't empty: these runs commit, crash, and go on in a later epoch. The worlds have larger runs.
include "Partition.System.dfy"

module PartitionExample {
  import opened Partition
  import opened PartitionSystem

  const Both := Stored(0, 0, 1, {1, 2}, {}, {1, 2})
  const Second := Stored(1, 1, 2, {2}, {}, {1, 2})

  // Two replicas commit a record.
  lemma ARunCommits() returns (x: Cluster)
    ensures IsPlain(x) && x.copies == 2 && x.store == First(Both, 2).store && x.resorts == {}
    ensures x.audit == First(Both, 2).audit
    ensures x.terms.Keys == {0} && x.terms[0].committed == [Record(0, 7)]
    ensures x.At(1).r.(lead := NoLead) == Replica(1, 0, Leading, NoLead, Epoch(0, 0, NoEpoch), 0, 1, 1, 1)
    ensures x.At(1).reached == 0 && x.At(1).floor == -1
    ensures x.At(2).(r := x.At(2).r.(epochs := NoEpoch))
            == Node(Replica(2, 0, Fetching, NoLead, NoEpoch, 0, 0, 1, 1), [Record(0, 7)], NoReply, false, -1, 0, -1)
  {
    var response := Response(0, 0, true, 1, 0, 0);
    x := Begin(Both, 2, 1);
    x := Goes(x, Acts(2, Obey(Both), 0, 0));
    x := Goes(x, Acts(2, StartFetching(EpochEnd(-1, -1, -1, -1)), 0, 0));
    x := Goes(x, Acts(1, Respond(response), 2, 0));
    x := Goes(x, Acts(2, Copy(response, Epoch(0, 0, NoEpoch), 0), 0, 0));
    assert x.At(2).log == [Record(0, 7)];
    x := Goes(x, Acts(2, Flush(1), 0, 0));
    x := Goes(x, Acts(2, Fetch(0, 1), 0, 0));
    x := Goes(x, Acts(1, Note(2, 0, Span(0, 1), true), 0, 0));
    x := Goes(x, Acts(1, Flush(1), 0, 0));
    x := Goes(x, Acts(1, Commit(1, 2), 0, 0));
    assert x.terms[0].committed == [Record(0, 7)];
  }

  // The leader then loses its disk. It is readmitted, and the follower leads with the record.
  lemma ARunFailsOver() returns (x: Cluster)
    ensures IsReachable(x) && x.At(1).log == [] && !x.At(1).isSuspect && x.At(2).r.role == Leading
    ensures x.TermOf(1).base == x.TermOf(0).committed == [Record(0, 7)] && !x.TermOf(1).isResort
  {
    x := ARunCommits();
    x := Goes(x, Restarts(1, 0, 0));
    x := Goes(x, Loses(1, NewReplica(1), []));
    x := Goes(x, Decides(Both, Write(0, Second, {1}, map[], 2, false)));
    x := Goes(x, Decides(Second, Readmit(1, true)));
    x := Goes(x, Decides(Second, Command(Second)));
    assert !IsUntried(x, 2, 1) by { reveal IsUntried; assert !IsUntried(x, 2, -1) && !IsUntried(x, 2, 0); }
    x := Goes(x, Acts(2, Obey(Second), 0, 0));
  }

  const Unled := Stored(1, 1, -1, {1, 2}, {1, 2}, {1, 2})
  const Outvoted := Stored(2, 2, 2, {1, 2}, {1}, {1, 2})

  // Both lose power instead, and the leader's disk comes back empty without a sign. Both report their logs.
  lemma ARunMeetsAnOldDisk() returns (x: Cluster)
    ensures IsPlain(x) && x.copies == 2 && x.store.now == Unled && x.store.now in x.store.ever
    ensures x.audit == Audit(map[(1, 1) := [], (2, 1) := [Record(0, 7)]], {1}, false)
    ensures 0 in x.terms && x.terms[0].committed == [Record(0, 7)]
  {
    x := ARunCommits();
    x := Goes(x, Restarts(1, 0, 0));
    x := Goes(x, Restarts(2, 0, 0));
    x := Goes(x, LosesPower(2, 1));
    x := Goes(x, Loses(1, NewReplica(1), []));
    assert Lacking(map[]) == {} && x.At(2).log == [Record(0, 7)];
    x := Goes(x, Decides(Both, Write(0, Unled, {}, map[], 2, false)));
    x := Goes(x, Decides(Unled, Readmit(1, false)));
    x := Goes(x, Decides(Unled, Command(Unled)));
    x := Goes(x, Acts(1, Obey(Unled), 0, 0));
    x := Goes(x, Acts(2, Obey(Unled), 0, 0));
    x := Goes(x, Reports(1));
    x := Goes(x, Reports(2));
  }

  // The longer log wins, and that is no gamble.
  lemma ARunOutvotesAnOldDisk() returns (x: Cluster)
    ensures IsReachable(x) && x.store.now == Outvoted && x.copies == 2 && x.audit.harmed == {1} && !x.audit.hasGambled
  {
    x := ARunMeetsAnOldDisk();
    var logs := map[1 := Extent(NoEpoch, 0, 0, false), 2 := Extent(Epoch(0, 0, NoEpoch), 0, 1, false)];
    var election := Write(1, Outvoted, {}, logs, 2, false);
    assert Newcomers(Unled, election) == {2} && Lacking(logs) == {};
    assert Witnesses(Unled, election) + Lacking(logs) == {1, 2} == Unled.electable - {};
    x := Goes(x, Decides(Unled, election));
  }

  const Alone := Stored(0, 0, 1, {1}, {}, {1, 2})
  const Again := Stored(1, 1, 1, {1}, {}, {1, 2})

  // With min.insync.replicas=1, a leader commits two records alone, and its disk loses the second.
  lemma ARunLosesACommit() returns (x: Cluster)
    ensures IsPlain(x) && x.copies == 1 && x.store == First(Alone, 1).store
    ensures x.terms.Keys == {0} && x.terms[0].committed == [Record(0, 7), Record(0, 7)]
    ensures var r := Replica(1, 0, Offline, NoLead, Epoch(0, 0, NoEpoch), 0, 0, 1, 1);
      x.At(1) == Node(r, [Record(0, 7)], NoReply, true, 0, 0, -1)
  {
    x := Begin(Alone, 1, 2);
    x := Goes(x, Acts(1, Flush(2), 0, 0));
    x := Goes(x, Acts(1, Commit(2, 1), 0, 0));
    x := Goes(x, Restarts(1, 0, 0));
    assert [Record(0, 7)] <= x.terms[0].log;
    x := Goes(x, Loses(1, Replica(1, 0, Offline, NoLead, Epoch(0, 0, NoEpoch), 0, 0, 1, 1), [Record(0, 7)]));
  }

  // It leads again as the last resort, and commits another record at the same offset.
  lemma ARunGoesOnAfterTheLastResort() returns (x: Cluster)
    ensures IsReachable(x) && x.TermOf(1).isResort
    ensures x.TermOf(0).committed == [Record(0, 7), Record(0, 7)]
    ensures x.TermOf(1).committed == [Record(0, 7), Record(1, 8)]
  {
    x := ARunLosesACommit();
    x := Goes(x, Decides(Alone, Write(0, Again, {1}, map[], 1, false)));
    x := Goes(x, Decides(Again, Readmit(1, true)));
    x := Goes(x, Decides(Again, Command(Again)));
    assert IsUntried(x, 1, 1) by { reveal IsUntried, Joined; }
    x := Goes(x, Acts(1, Obey(Again), 0, 0));
    x := Goes(x, Acts(1, Append(1, 1, 2), 0, 8));
    assert x.At(1).log == [Record(0, 7), Record(1, 8)];
    x := Goes(x, Acts(1, Flush(2), 0, 0));
    x := Goes(x, Acts(1, Commit(2, 1), 0, 0));
  }

  // ---- Their moves

  // Broker 1 leads the first epoch, and appends some records.
  lemma Begin(s: Stored, copies: int, count: nat) returns (x: Cluster)
    requires IsFirst(First(s, copies)) && s.leader == 1
    ensures IsPlain(x) && x.copies == copies && x.store == First(s, copies).store && x.commands == {s}
    ensures x.resorts == {} && x.audit == First(s, copies).audit && x.At(2) == First(s, copies).At(2)
    ensures var log, r := Batch(Record(0, 7), count), After(After(NewReplica(1), Obey(s)), Append(0, 0, count));
      x.terms == map[0 := Term([], log, [], 0, false)] && x.At(1) == Node(r, log, NoReply, false, -1, 0, -1)
  {
    x := First(s, copies);
    assert IsPlain(x) by { reveal IsReachable, DeletesNothing; assert IsReachedIn(x, 0); }
    x := Goes(x, Decides(s, Command(s)));
    assert !IsUntried(x, 1, 0) by { reveal IsUntried; }
    x := Goes(x, Acts(1, Obey(s), 0, 0));
    x := Goes(x, Acts(1, Append(0, 0, count), 0, 7));
    assert x.At(1).log == Batch(Record(0, 7), count);
  }

  ghost predicate IsPlain(x: Cluster) { IsReachable(x) && DeletesNothing(x) }

  opaque ghost predicate DeletesNothing(x: Cluster) {
    && (forall b {:trigger x.At(b)} :: x.At(b).r.start == 0 && x.At(b).r.end == |x.At(b).log|)
    && forall q | q in x.requests :: q.span.start == 0
  }

  lemma Goes(x: Cluster, e: Event) returns (y: Cluster)
    requires IsPlain(x) && (EmptyLogsFit(x) ==> CanHappen(x, e))
    requires e.Acts? || e.Loses? || e.LosesPower? ==> var n := Then(x, e).At(e.b); n.r.start == 0 && n.r.end == |n.log|
    ensures y == Then(x, e) && IsPlain(y)
  {
    y := Then(x, e);
    assert EmptyLogsFit(x) by { reveal EmptyLogsFit, DeletesNothing; }
    StillDeletesNothing(x, e);
    Reaches(x, e);
  }

  lemma StillDeletesNothing(x: Cluster, e: Event)
    requires DeletesNothing(x) && CanHappen(x, e)
    requires e.Acts? || e.Loses? || e.LosesPower? ==> var n := Then(x, e).At(e.b); n.r.start == 0 && n.r.end == |n.log|
    ensures DeletesNothing(Then(x, e))
  {
    hide Judge, IsDelivered, JudgeController, Put, IntactWitnesses, Audited, ResortIn;
    reveal DeletesNothing;
    var y := Then(x, e);
    forall b ensures y.At(b).r.start == 0 && y.At(b).r.end == |y.At(b).log| { var n := x.At(b); }
  }

  lemma Reaches(x: Cluster, e: Event)
    requires IsReachable(x) && CanHappen(x, e)
    ensures IsReachable(Then(x, e))
  {
    hide CanHappen, Then, IsFirst;
    reveal IsReachable;
    var steps: nat :| IsReachedIn(x, steps);
    assert IsReachedIn(Then(x, e), steps + 1);
  }
}
