// One consumer group with any number of members and partitions, under any number of coordinators in turn. All that the
// theorems assume is in `CanHappen` and `IsDelivered`.
include "Consumers.dfy"

module ConsumersSystem {
  import opened Consumers

  // A member has lost a partition, at a time when its epoch was at most this one.
  datatype Loss = Loss(id: MemberId, partition: Partition, epoch: int)

  // A state of the group, and the losses on the way to it.
  datatype Version = Version(group: Group, losses: set<Loss>)

  datatype World = World(
    coordinator: Coordinator, losses: set<Loss>,
    loadable: set<Version>,       // what the next coordinator may find in the log
    written: set<Version>,        // those of them that have the last batch
    prepared: set<Reply>, sent: set<Reply>,
    heeded: set<Reply>,           // their members haven't sent another request that a coordinator has taken
    owned: set<(MemberId, Partition)>)

  datatype Event =
    | Acts(a: Action)
    | Loads(version: Version)     // a new coordinator
    | Receives(reply: Reply)
    | Revokes(id: MemberId, partition: Partition)

  const Empty := Group(0, map[])

  function Start(group: Group): Coordinator { Coordinator(group, {}, {}, NoBatch, {}) }

  function First(): World { World(Start(Empty), {}, {Version(Empty, {})}, {}, {}, {}, {}, {}) }

  // A response arrives late, twice or never, also after its coordinator has gone.
  predicate CanHappen(w: World, e: Event) {
    match e
    case Acts(a) => Judge(w.coordinator, a) == Allowed && IsDelivered(w, a)
    case Loads(version) => version in w.loadable
    case Receives(reply) => reply in w.sent && reply in w.heeded
    case Revokes(_, _) => true
  }

  predicate IsDelivered(w: World, a: Action) {
    // A request lists all that its member owns when the coordinator takes it.
    && (IsRequest(a) ==> forall o | o in w.owned && o.0 == a.id :: o.1 in a.listed)
    // A restarted static member has an id under which nothing was lost.
    && (a.TakeOver? ==> forall loss | loss in w.losses :: loss.id != a.id)
    // The request of a member is a move, even if it names epoch 0.
    && (a.Join? || a.TakeOver? ==> a.id !in w.coordinator.group.members)
    // Each request has a token of its own.
    && (a.Prepare? ==> a.reply !in w.prepared)
  }

  predicate IsRequest(a: Action) { a.Join? || a.TakeOver? || a.Move? }

  function Then(w: World, e: Event): World {
    match e
    case Acts(a) =>
      Acted(w, a).(
        coordinator := After(w.coordinator, a),
        losses := w.losses + LossesBy(w.coordinator.group, a))
    case Loads(version) =>
      w.(coordinator := Start(version.group), losses := version.losses, loadable := {version}, written := {})
    case Receives(reply) => w.(owned := w.owned + set p | p in reply.partitions :: (reply.to, p))
    case Revokes(id, partition) => w.(owned := w.owned - {(id, partition)})
  }

  function Acted(w: World, a: Action): World {
    match a
    case Prepare(reply) => w.(prepared := w.prepared + {reply}, heeded := w.heeded + {reply})
    case Answer(reply) => w.(sent := w.sent + {reply})
    case Write(keys, values) =>
      var written := set v | v in w.loadable :: Version(Apply(v.group, keys, values), w.losses);
      w.(loadable := w.loadable + written, written := written)
    case Stored => if w.coordinator.batch.NoBatch? then w else w.(loadable := w.written)
    case _ => if IsRequest(a) then w.(heeded := set r | r in w.heeded && r.to != a.id) else w
  }

  // A member without an epoch counts as one of the epoch before the group's.
  function LossesBy(g: Group, a: Action): set<Loss> {
    match a
    case Remove(id) => set p | p in Held(g, id) :: Loss(id, p, g.epoch)
    case TakeOver(former, _, _) => set p | p in Held(g, former) :: Loss(former, p, g.epoch)
    case Move(id, next, _) =>
      var epoch := MemberOf(g, id).epoch;
      set p | p in Held(g, id) && p !in next.held :: Loss(id, p, if epoch == NoEpoch then g.epoch - 1 else epoch)
    case _ => {}
  }

  ghost predicate IsReachedIn(w: World, steps: nat)
    decreases steps
  {
    if steps == 0 then w == First()
    else exists before, e {:trigger Then(before, e)} ::
      IsReachedIn(before, steps - 1) && CanHappen(before, e) && w == Then(before, e)
  }
}
