// The theorems aren't empty: in this run, a single voter delivers a transaction. The worlds have larger ones.
include "Zab.System.dfy"

module ZabExample {
  import opened Zab
  import opened ZabSystem

  opaque ghost predicate IsReachable(w: World) { exists moves: nat :: IsReached(w, moves) }

  lemma ARunDelivers() returns (w: World)
    ensures IsReachable(w) && [Zxid(1, 1)] in w.past.services
  {
    hide IsReached;
    w := Begin(1, [true]);
    w := Take(w, Persist(AcceptEpoch(1)));
    w := Take(w, Persisted(AcceptEpoch(1)));
    w := Take(w, Stand);
    w := Take(w, Persist(EnterEpoch(1)));
    w := Take(w, Persisted(EnterEpoch(1)));
    assert Stores(w.hosts[0].server, Zero) && Holders(w.hosts[0].server, Zero)(0);
    w := Take(w, Decide(Zero));
    w := Take(w, Persist(Append(Zxid(1, 1))));
    w := Take(w, Persisted(Append(Zxid(1, 1))));
    assert Stores(w.hosts[0].server, Zxid(1, 1)) && Holders(w.hosts[0].server, Zxid(1, 1))(0);
    w := Take(w, Decide(Zxid(1, 1)));
    assert w.hosts[0].service + [Zxid(1, 1)] == [Zxid(1, 1)];
    w := Take(w, Deliver(Zxid(1, 1)));
  }

  lemma Begin(voters: nat, votes: seq<bool>) returns (w: World)
    ensures w == First(voters, votes) && IsReachable(w)
  {
    reveal IsReachable;
    w := First(voters, votes);
    assert IsReached(w, 0);
  }

  lemma Take(w: World, e: Event) returns (next: World)
    requires IsReachable(w) && IsPossible(w, Step(0, e, 0, []))
    ensures next == After(w, Step(0, e, 0, [])) && IsReachable(next)
  {
    hide IsPossible, After, First;
    reveal IsReachable;
    next := After(w, Step(0, e, 0, []));
    var moves: nat :| IsReached(w, moves);
    assert IsReached(next, moves + 1);
  }
}
