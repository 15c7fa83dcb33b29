// What the coordinator of one consumer group (KIP-848) may do: move partitions between members, store that, tell the
// members, and accept their commits. This file is compiled, and judges the real Coordinator.
//
// Targets and timeouts aren't here. Any assignor is safe, and a member may be removed at any time.
module Consumers {
  datatype Guard =
    | Allowed
    | JoinsEmptyHanded | EpochNeverFalls
    | GivesOnlyFree | FreesOnlyRevoked | EntersGroupEpoch | LossEndsEpoch | DatesPartitions
    | TellsOnlyHeld | WritesOneBatchAtATime | WritesAllChanges | AnswersOnlyStored | RemembersChanges
    | CommitsOnlyInEpoch

  type MemberId = int
  type Partition = int

  // `held` has the partitions that are assigned to the member or that it must revoke, each with the epoch in which it
  // got them. A member that joins, or is away for a while, has `NoEpoch`.
  datatype Member = Member(epoch: int, held: map<Partition, int>)

  const NoEpoch := -1

  datatype Group = Group(epoch: int, members: map<MemberId, Member>)

  datatype Key = EpochKey | MemberKey(id: MemberId)

  datatype Reply = Reply(token: int, to: MemberId, partitions: set<Partition>)

  // The batch on its way into the log, and the replies that wait for it.
  datatype Batch = NoBatch | Batch(keys: set<Key>, replies: set<Reply>)

  datatype Coordinator = Coordinator(
    group: Group, unsaved: set<Key>, waiting: set<Reply>, batch: Batch, ready: set<Reply>)

  // `listed` are the partitions that the member's request says it owns.
  datatype Action =
    | Join(id: MemberId, listed: set<Partition>)
    | TakeOver(former: MemberId, id: MemberId, listed: set<Partition>)
    | Remove(id: MemberId)
    | Raise(epoch: int)
    | Move(id: MemberId, next: Member, listed: set<Partition>)
    | Prepare(reply: Reply)
    | Write(keys: set<Key>, values: Group)      // a member's key without a value deletes it
    | Stored
    | NotStored                                 // or not known to be
    | Answer(reply: Reply)
    | AcceptCommit(id: MemberId, epoch: int, partition: Partition)
    | Become(coordinator: Coordinator)

  function Judge(c: Coordinator, a: Action): Guard {
    var g := c.group;
    match a
    case Join(_, _) | TakeOver(_, _, _) =>
      // GROUP-CONSUMER-1: whoever isn't a member joins without partitions, because those may have new owners.
      if !(a.listed == {}) then JoinsEmptyHanded else
      Allowed
    case Remove(_) | Stored | NotStored => Allowed
    case Raise(epoch) =>
      // GROUP-ASSIGN-1: the group's epoch never falls, and rises when a member joins.
      if !(g.epoch <= epoch) then EpochNeverFalls else
      Allowed
    case Move(id, next, listed) => if id in g.members then JudgeMove(g, id, next, listed) else Allowed
    case Prepare(reply) =>
      // GROUP-ASSIGN-4: a response lists only partitions that the coordinator counts as its member's.
      if !(reply.partitions <= Held(g, reply.to)) then TellsOnlyHeld else
      Allowed
    case Write(keys, values) =>
      // GROUP-CONSUMER-11: a group's next batch waits for the outcome of the last.
      if !(c.batch.NoBatch?) then WritesOneBatchAtATime else
      // GROUP-CONSUMER-11: a batch has all changes that the log may lack, with their present values.
      if !(c.unsaved <= keys && Apply(g, keys, values) == g) then WritesAllChanges else
      Allowed
    case Answer(reply) =>
      // GROUP-CONSUMER-11: a member hears of its partitions only when the log has committed all changes up to then.
      if !(reply in c.ready || (reply in c.waiting && c.unsaved == {} && c.batch.NoBatch?)) then AnswersOnlyStored else
      Allowed
    case AcceptCommit(id, epoch, partition) =>
      var m := MemberOf(g, id);
      // GROUP-CONSUMER-10: a commit names a member, and its epoch or one since which it has had the partition.
      if !(0 <= epoch == m.epoch || (partition in m.held && m.held[partition] <= epoch)) then CommitsOnlyInEpoch else
      Allowed
    case Become(next) =>
      // GROUP-CONSUMER-12: the coordinator remembers which changes the log may lack, and which responses wait for them.
      if !(&& next.group == g && c.unsaved <= next.unsaved && next.waiting <= c.waiting && next.batch == c.batch
           && next.ready <= c.ready)
      then RemembersChanges else
      Allowed
  }

  function JudgeMove(g: Group, id: MemberId, next: Member, listed: set<Partition>): Guard {
    var was := MemberOf(g, id);
    var lost := was.held.Keys - next.held.Keys;
    // GROUP-ASSIGN-5: a member gets only partitions that no other member has, or must still revoke.
    if !(forall other | other in g.members && other != id :: next.held.Keys !! Held(g, other)) then GivesOnlyFree else
    // GROUP-ASSIGN-4: a partition stays its member's until a heartbeat lists the member's partitions without it.
    if !(lost !! listed) then FreesOnlyRevoked else
    // GROUP-ASSIGN-4: the only epoch that a member enters is the group's.
    if !(next.epoch == was.epoch || next.epoch == g.epoch || next.epoch == NoEpoch) then EntersGroupEpoch else
    // GROUP-ASSIGN-4: a member that loses a partition leaves its epoch, which is older than the group's.
    if !(lost != {} ==> was.epoch < g.epoch && (next.epoch == g.epoch || next.epoch == NoEpoch)) then LossEndsEpoch else
    // GROUP-CONSUMER-10: each partition of a member is noted with the epoch in which the member got it.
    if !(forall p | p in next.held :: next.held[p] >= (if p in was.held then was.held[p] else g.epoch))
    then DatesPartitions else
    Allowed
  }

  function After(c: Coordinator, a: Action): Coordinator {
    var g := c.group;
    match a
    case Join(id, _) =>
      Changed(c, Group(g.epoch + 1, g.members[id := Member(NoEpoch, map[])]), {EpochKey, MemberKey(id)})
    case TakeOver(former, id, _) =>
      Changed(c, g.(members := (g.members - {former})[id := MemberOf(g, former).(epoch := NoEpoch)]),
              {MemberKey(former), MemberKey(id)})
    case Remove(id) => Changed(c, g.(members := g.members - {id}), {MemberKey(id)})
    case Raise(epoch) => if epoch == g.epoch then c else Changed(c, g.(epoch := epoch), {EpochKey})
    case Move(id, next, _) =>
      if id !in g.members || next == g.members[id] then c
      else Changed(c, g.(members := g.members[id := next]), {MemberKey(id)})
    case Prepare(reply) => c.(waiting := c.waiting + {reply})
    case Write(keys, _) => c.(unsaved := {}, waiting := {}, batch := Batch(keys, c.waiting))
    case Stored => if c.batch.NoBatch? then c else c.(batch := NoBatch, ready := c.ready + c.batch.replies)
    case NotStored => if c.batch.NoBatch? then c else c.(batch := NoBatch, unsaved := c.unsaved + c.batch.keys)
    case Answer(_) | AcceptCommit(_, _, _) => c
    case Become(next) => next
  }

  function Changed(c: Coordinator, group: Group, keys: set<Key>): Coordinator {
    c.(group := group, unsaved := c.unsaved + keys)
  }

  // What a log that held `g` holds after a batch.
  function Apply(g: Group, keys: set<Key>, values: Group): Group {
    Group(if EpochKey in keys then values.epoch else g.epoch,
          (map id | id in g.members && MemberKey(id) !in keys :: g.members[id])
          + (map id | id in values.members && MemberKey(id) in keys :: values.members[id]))
  }

  function MemberOf(g: Group, id: MemberId): Member {
    if id in g.members then g.members[id] else Member(NoEpoch, map[])
  }

  function Held(g: Group, id: MemberId): set<Partition> { MemberOf(g, id).held.Keys }
}
