// What holds in the system of Consumers.System.dfy, and then the invariant from which it follows.
include "Consumers.System.dfy"

module ConsumersTheorems {
  import opened Consumers
  import opened ConsumersSystem

  lemma NoPartitionHasTwoOwners(w: World, steps: nat, a: MemberId, b: MemberId, p: Partition)
    requires IsReachedIn(w, steps) && a in w.coordinator.group.members && b in w.coordinator.group.members
    requires (a, p) in w.owned && (b, p) in w.owned
    ensures a == b
  {
    hide IsReachedIn;
    InvariantHolds(w, steps);
    assert p in Held(w.coordinator.group, a) && p in Held(w.coordinator.group, b);
  }

  // Needs CommitsOnlyInEpoch.
  lemma FencedMembersCommitNothing(w: World, steps: nat, id: MemberId, epoch: int, p: Partition)
    requires IsReachedIn(w, steps) && CanHappen(w, Acts(AcceptCommit(id, epoch, p)))
    ensures id in w.coordinator.group.members
    ensures forall loss | loss in w.losses && loss.id == id && loss.partition == p :: loss.epoch < epoch
  {
    hide IsReachedIn;
    InvariantHolds(w, steps);
  }

  ghost predicate Inv(w: World) {
    && IsSound(Version(w.coordinator.group, w.losses)) && (forall v | v in w.loadable :: IsSound(v))
    && LogLacksOnlyUnsaved(w) && KnowsOwners(w) && KnowsReplies(w)
  }

  ghost predicate IsSound(v: Version) { IsExclusive(v.group) && Fences(v) }

  ghost predicate IsExclusive(g: Group) {
    forall a, b | a in g.members && b in g.members && a != b :: Held(g, a) !! Held(g, b)
  }

  // Whatever would let a member commit is later than its losses.
  ghost predicate Fences(v: Version) {
    forall loss | loss in v.losses ::
      && loss.epoch <= v.group.epoch
      && (loss.id in v.group.members ==>
            var m := v.group.members[loss.id];
            && loss.epoch < v.group.epoch && (m.epoch == NoEpoch || loss.epoch < m.epoch)
            && (loss.partition in m.held ==> loss.epoch < m.held[loss.partition]))
  }

  ghost predicate LogLacksOnlyUnsaved(w: World) {
    var c := w.coordinator;
    && (forall v | v in w.loadable ::
          Agree(v.group, c.group, if c.batch.Batch? then c.unsaved + c.batch.keys else c.unsaved))
    && (c.batch.Batch? ==> forall v | v in w.written :: v in w.loadable && Agree(v.group, c.group, c.unsaved))
  }

  ghost predicate Agree(a: Group, b: Group, except: set<Key>) {
    && (EpochKey !in except ==> a.epoch == b.epoch)
    && forall id {:trigger id in a.members} {:trigger id in b.members} | MemberKey(id) !in except ::
         (id in a.members <==> id in b.members) && (id in a.members ==> a.members[id] == b.members[id])
  }

  ghost predicate KnowsOwners(w: World) {
    && (forall o | o in w.owned :: Covers(w.coordinator.group, o.0, o.1))
    && (forall o, v | o in w.owned && v in w.loadable :: Covers(v.group, o.0, o.1))
  }

  // A response is true of each state that can still be the group's when it is sent.
  ghost predicate KnowsReplies(w: World) {
    var c := w.coordinator;
    var batched := if c.batch.Batch? then c.batch.replies else {};
    && c.waiting + batched + c.ready + w.sent <= w.prepared
    && (forall r | r in w.heeded && (r in c.waiting || r in batched || r in c.ready || r in w.sent) ::
          IsTrue(r, c.group))
    && (forall r, v | r in w.heeded && r in batched && v in w.written :: IsTrue(r, v.group))
    && (forall r, v | r in w.heeded && (r in c.ready || r in w.sent) && v in w.loadable :: IsTrue(r, v.group))
  }

  ghost predicate Covers(g: Group, id: MemberId, p: Partition) { id in g.members ==> p in g.members[id].held }

  ghost predicate IsTrue(r: Reply, g: Group) { forall p | p in r.partitions :: Covers(g, r.to, p) }

  lemma {:induction false} InvariantHolds(w: World, steps: nat)
    requires IsReachedIn(w, steps)
    ensures Inv(w)
    decreases steps
  {
    if steps > 0 {
      hide Inv, CanHappen, Then;
      var before, e :| IsReachedIn(before, steps - 1) && CanHappen(before, e) && w == Then(before, e);
      InvariantHolds(before, steps - 1);
      if !e.Acts? { OthersKeepInv(before, e); }
      else if e.a.Move? { MoveKeepsInv(before, e); }
      else if e.a.Write? { WriteKeepsInv(before, e); }
      else if e.a.Join? || e.a.TakeOver? || e.a.Remove? || e.a.Raise? { MembershipKeepsInv(before, e); }
      else { RepliesKeepInv(before, e); }
    }
  }

  // Needs GivesOnlyFree, FreesOnlyRevoked, EntersGroupEpoch, LossEndsEpoch, DatesPartitions.
  lemma MoveKeepsInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && e.Acts? && e.a.Move?
    ensures Inv(Then(w, e))
  {
    var g := w.coordinator.group;
    assert forall loss | loss in LossesBy(g, e.a) ::
      loss.partition in MemberOf(g, e.a.id).held.Keys - e.a.next.held.Keys;
  }

  // Needs WritesOneBatchAtATime, WritesAllChanges.
  lemma WriteKeepsInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && e.Acts? && e.a.Write?
    ensures Inv(Then(w, e))
  {
    var g := w.coordinator.group;
    forall v | v in w.loadable ensures Apply(v.group, e.a.keys, e.a.values) == g {
      assert Apply(v.group, e.a.keys, e.a.values).members == Apply(g, e.a.keys, e.a.values).members;
    }
    hide Apply;
    assert forall v | v in Then(w, e).written :: v == Version(g, w.losses);
  }

  // Needs JoinsEmptyHanded, EpochNeverFalls.
  lemma MembershipKeepsInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && e.Acts? && (e.a.Join? || e.a.TakeOver? || e.a.Remove? || e.a.Raise?)
    ensures Inv(Then(w, e))
  {}

  // Needs TellsOnlyHeld, AnswersOnlyStored, RemembersChanges.
  lemma RepliesKeepInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && e.Acts?
    requires !(IsRequest(e.a) || e.a.Write? || e.a.Remove? || e.a.Raise?)
    ensures Inv(Then(w, e))
  {}

  lemma OthersKeepInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && !e.Acts?
    ensures Inv(Then(w, e))
  {}
}
