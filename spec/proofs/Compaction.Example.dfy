// The theorems aren't empty. A follower copies a value and the record of a transaction, and goes away. Its leader gets
// a tombstone and an ABORT marker, and forgets both. The follower may not copy that gap, so it begins anew.
include "Compaction.System.dfy"

module CompactionExample {
  import opened Compaction
  import opened CompactionSystem

  const History := [Record(1, 10, -1), Record(2, 20, 7), Record(1, -1, -1), Marker(7, false), Record(3, 30, -1)]
  const Gone := {0, 1, 2, 3}

  function Leader(end: int): Node { Node(Log(0, end, {}), Horizon(0, 1), Source(0, 0), NoReply) }

  const Follower := Node(Log(0, 2, {}), Horizon(0, 1), Source(0, 0), NoReply)
  const Compacted := Node(Log(0, 5, Gone), Horizon(4, 2), Source(0, 0), NoReply)

  lemma TheFollowerFallsBehind() returns (x: Cluster)
    ensures IsReachedIn(x, 14) && x == Cluster(History, [Leader(5), Follower], {})
  {
    hide IsReachedIn;
    var steps;
    x := Begin();
    x := Goes(x, 0, Acts(0, Obey(Source(0, 0))));
    x := Goes(x, 1, Acts(1, Obey(Source(0, 0))));
    x, steps := Writes(x, 5);
    x := Goes(x, 12, Acts(1, Fetch(2)));
    assert Part(Leader(5).log, 0, 2).gone == {};
    x := Goes(x, 13, Acts(1, Copy(Horizon(0, 1), 0)));
    assert x.nodes[1].log.gone == {} && x.nodes == [Leader(5), Follower] && History[..5] == History;
  }

  lemma {:induction false} Writes(before: Cluster, count: nat) returns (x: Cluster, steps: nat)
    requires IsReachedIn(before, 2) && before.committed == [] && |before.nodes| == 2 && before.nodes[0] == Leader(0)
    requires count <= |History|
    ensures steps == 2 + 2 * count && IsReachedIn(x, steps)
    ensures x == before.With(0, Leader(count)).(committed := History[..count])
  {
    hide IsReachedIn, JudgeCompaction;
    if count == 0 {
      assert before.nodes[0 := Leader(0)] == before.nodes;
      return before, 2;
    }
    x, steps := Writes(before, count - 1);
    x := Goes(x, steps, Acts(0, Append));
    x := Goes(x, steps + 1, Commits(History[count - 1]));
    assert x.nodes == before.nodes[0 := Leader(count)] && x.committed == History[..count];
    steps := steps + 2;
  }

  lemma TheLeaderMayForget()
    ensures JudgeCompaction(History, Leader(5).log, Horizon(0, 1), Gone, Horizon(4, 2)) == Allowed
  {
    var log := Leader(5).log;
    assert Ends(History, log, 1, 3) && Follows(History, 0, 2);
    assert IsObsolete(History, log, 0) && IsObsolete(History, log, 1);
    assert !IsObsolete(History, log, 3) && 3 in Forgotten(History, log, Gone);
  }

  lemma TheFollowerMayNotCopyTheGap() returns (x: Cluster)
    ensures IsReachedIn(x, 16) && x.committed == History && |x.nodes| == 2 && x.nodes[0] == Compacted
    ensures x.nodes[1] == Follower.(reply := x.nodes[1].reply) && x.nodes[1].reply.Reply?
    ensures forall horizon, noted :: !CanHappen(x, Acts(1, Copy(horizon, noted)))
  {
    hide IsReachedIn, JudgeCompaction;
    x := TheFollowerFallsBehind();
    TheLeaderMayForget();
    x := Goes(x, 14, Acts(0, Compact(Gone, Horizon(4, 2))));
    assert x.nodes[0].log.gone == Gone;
    x := Goes(x, 15, Acts(1, Fetch(5)));
    assert 2 in x.nodes[1].reply.m.part.gone;
  }

  lemma SoItCopiesAnew() returns (x: Cluster)
    ensures IsReachedIn(x, 19) && x.committed == History && |x.nodes| == 2
    ensures x.nodes[0].log == x.nodes[1].log == Log(0, 5, Gone)
  {
    hide IsReachedIn, JudgeCompaction;
    x := TheFollowerMayNotCopyTheGap();
    x := Goes(x, 16, Acts(1, BeginAnew(0)));
    x := Goes(x, 17, Acts(1, Fetch(5)));
    assert x.nodes[1].reply.m.part.gone == Gone;
    x := Goes(x, 18, Acts(1, Copy(Horizon(5, 2), 0)));
    assert x.nodes[1].log.gone == Gone;
  }

  lemma Begin() returns (x: Cluster)
    ensures IsReachedIn(x, 0) && x == Cluster([], [NewNode, NewNode], {})
  {
    x := First(2);
    assert x.nodes == [NewNode, NewNode];
  }

  lemma Goes(before: Cluster, steps: nat, e: Event) returns (x: Cluster)
    requires IsReachedIn(before, steps) && CanHappen(before, e)
    ensures x == Then(before, e) && IsReachedIn(x, steps + 1)
  {
    hide CanHappen, Then;
    x := Then(before, e);
  }
}
