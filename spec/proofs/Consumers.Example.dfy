// The theorems aren't empty: a member owns a partition and is removed, and its successor commits under a second
// coordinator.
include "Consumers.System.dfy"

module ConsumersExample {
  import opened Consumers
  import opened ConsumersSystem

  const Keys := {EpochKey, MemberKey(1), MemberKey(2)}
  const Before := Group(1, map[1 := Member(1, map[7 := 1])])
  const Since := Group(2, map[2 := Member(2, map[7 := 2])])

  lemma AMemberOwnsAPartition() returns (w: World)
    ensures IsReachedIn(w, 7) && w.owned == {(1, 7)} && w.losses == {} && w.loadable == {Version(Before, {})}
    ensures w.coordinator.group == Before && w.coordinator.batch.NoBatch? && w.coordinator.unsaved == {}
  {
    hide IsReachedIn;
    var reply := Reply(1, 1, {7});
    w := Begin();
    w := Goes(w, 0, Acts(Join(1, {})));
    w := Goes(w, 1, Acts(Move(1, Before.members[1], {})));
    w := Goes(w, 2, Acts(Prepare(reply)));
    assert w.coordinator.group == Before == Apply(Before, Keys, Before) == Apply(Empty, Keys, Before);
    w := Goes(w, 3, Acts(Write(Keys, Before)));
    w := Goes(w, 4, Acts(Stored));
    w := Goes(w, 5, Acts(Answer(reply)));
    w := Goes(w, 6, Receives(reply));
  }

  lemma ItsSuccessorCommits() returns (w: World)
    ensures IsReachedIn(w, 12) && CanHappen(w, Acts(AcceptCommit(2, 2, 7))) && Loss(1, 7, 1) in w.losses
  {
    hide IsReachedIn;
    w := AMemberOwnsAPartition();
    w := Goes(w, 7, Acts(Remove(1)));
    w := Goes(w, 8, Acts(Join(2, {})));
    w := Goes(w, 9, Acts(Move(2, Since.members[2], {})));
    assert w.coordinator.group == Since == Apply(Since, Keys, Since) == Apply(Before, Keys, Since);
    ABatchMayLand(w, Version(Before, {}), Since);
    w := Goes(w, 10, Acts(Write(Keys, Since)));
    w := Goes(w, 11, Loads(Version(Since, w.losses)));
  }

  lemma ABatchMayLand(w: World, v: Version, values: Group)
    requires v in w.loadable
    ensures var next := Then(w, Acts(Write(Keys, values)));
            Version(Apply(v.group, Keys, values), next.losses) in next.loadable
  {
    assert Then(w, Acts(Write(Keys, values))).losses == w.losses;
  }

  lemma Begin() returns (w: World)
    ensures w == First() && IsReachedIn(w, 0)
  {
    w := First();
  }

  lemma Goes(before: World, steps: nat, e: Event) returns (w: World)
    requires IsReachedIn(before, steps) && CanHappen(before, e)
    ensures w == Then(before, e) && IsReachedIn(w, steps + 1)
  {
    hide CanHappen, Then;
    w := Then(before, e);
  }
}
