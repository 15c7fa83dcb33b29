// A partition whose leader is gone gets another, and the replicas hear of it. Time begins at 0, when the active
// controller knows which brokers are dead or silent. All that the theorems assume is in `IsFirst…` and `Can…`.
include "Availability.dfy"

module AvailabilityLeader {
  import opened Availability

  // Each request to ZooKeeper or a broker, and each pause before a retry, ends within `delay`.
  datatype Setting = Setting(delay: nat, healthy: set<int>)

  // The controller's request to ZooKeeper, if it has made one, ends at `due` or earlier. `grace` grows by `delay` for
  // each write that fails because of another partition.
  datatype Election = Election(
    now: int, p: Partition, stored: State, hasAsked: bool, due: int, grace: int, hasTold: bool)

  datatype Event = Waits(time: nat) | Takes(step: ControllerStep)

  // The controller reaches just the healthy replicas, one of which is electable. Nobody asks for another leader.
  ghost predicate KnowsTheHealthy(c: Setting, p: Partition) {
    p.fit == c.healthy && HasCandidate(p) && !p.mayMove && forall b :: IsReachable(p, b) <==> b in c.healthy
  }

  // The controller's copy of the state may be out of date, and it may be writing anything.
  ghost predicate IsFirstElection(c: Setting, x: Election) {
    && x == Election(0, x.p, x.stored, !x.p.pending.Idle?, c.delay, 0, false)
    && KnowsTheHealthy(c, x.p) && JudgePartition(x.p) == Allowed
    && x.stored.leader !in c.healthy && x.p.known.leader !in c.healthy && x.p.known.version <= x.stored.version
    && (x.p.pending.Stores? ==> x.p.pending.state.version <= x.p.known.version + 1)
  }

  // Nobody else writes the partition's state.
  ghost predicate CanHappen(c: Setting, x: Election, event: Event) {
    match event
    case Waits(time) => x.hasAsked ==> x.now + time <= x.due
    case Takes(e) =>
      && e.before == x.p && JudgeController(e) == Allowed && KnowsTheHealthy(c, e.after)
      && match e.input
         case Stored => x.p.pending.Stores? && IsCurrent(x)
         case Conflict => x.p.pending.Stores? && !IsCurrent(x)
         case Rollback => x.p.pending.Stores?
         case Found(state) => state == x.stored
         case Bystander => true
  }

  predicate IsCurrent(x: Election) { x.p.pending.Stores? && x.p.pending.state.version == x.stored.version + 1 }

  function Then(c: Setting, x: Election, event: Event): Election {
    match event
    case Waits(time) => x.(now := x.now + time)
    case Takes(e) =>
      var waits := x.hasAsked && (e.input.Bystander? || (e.input.Found? && x.p.pending.Stores?));
      var asks := if e.after.pending.Stores? then e.writes else e.after.pending.Rereads? && e.rereads;
      var stored := if e.input.Stored? && x.p.pending.Stores? then x.p.pending.state else x.stored;
      Election(x.now, e.after, stored, waits || asks, if waits then x.due else x.now + c.delay,
               x.grace + if e.input.Rollback? then c.delay else 0,
               if stored.leader == x.stored.leader then x.hasTold else c.healthy <= e.told)
  }

  ghost predicate IsElection(c: Setting, x: Election, events: seq<Event>, last: Election)
    decreases |events|
  {
    if events == [] then last == x
    else CanHappen(c, x, events[0]) && IsElection(c, Then(c, x, events[0]), events[1..], last)
  }

  // Within three requests to ZooKeeper, a healthy replica is the stored leader, and commands are on their way.
  lemma PartitionGetsALeader(c: Setting, first: Election, events: seq<Event>, x: Election)
    requires IsFirstElection(c, first) && IsElection(c, first, events, x) && x.now > 3 * c.delay + x.grace
    ensures x.stored.leader in c.healthy && x.hasTold
  {
    ElectionKeepsInv(c, first, events, x);
  }

  lemma HealthyLeaderStays(c: Setting, first: Election, events: seq<Event>, x: Election, next: Event)
    requires IsFirstElection(c, first) && IsElection(c, first, events, x) && CanHappen(c, x, next)
    ensures x.stored.leader in c.healthy ==> Then(c, x, next).stored.leader == x.stored.leader
  {
    ElectionKeepsInv(c, first, events, x);
  }

  // The requests that are still needed after the present one.
  function Ahead(c: Setting, x: Election): int {
    if x.p.pending.Rereads? then c.delay
    else if !IsCurrent(x) then 2 * c.delay
    else if x.p.pending.state.leader in c.healthy then 0 else c.delay
  }

  ghost predicate Inv(c: Setting, x: Election) {
    && KnowsTheHealthy(c, x.p) && x.hasAsked == !x.p.pending.Idle? && (x.hasAsked ==> x.now <= x.due)
    && x.p.known.version <= x.stored.version
    && (x.p.pending.Stores? ==> x.p.pending.state.version <= x.p.known.version + 1)
    && if x.stored.leader in c.healthy then
         && x.hasTold && x.p.known == x.stored
         && (x.p.pending.Stores? ==> x.p.pending.state.leader == x.stored.leader)
       else x.hasAsked && x.p.known.leader !in c.healthy && x.due + Ahead(c, x) <= 3 * c.delay + x.grace
  }

  // Needs ElectsAtOnce, ElectsReachable, KeepsFitLeader, TracksZooKeeper, TellsTheReplicas.
  lemma EventKeepsInv(c: Setting, x: Election, event: Event)
    requires Inv(c, x) && CanHappen(c, x, event)
    ensures Inv(c, Then(c, x, event))
  {
  }

  lemma ElectionKeepsInv(c: Setting, x: Election, events: seq<Event>, last: Election)
    requires Inv(c, x) && IsElection(c, x, events, last)
    ensures Inv(c, last)
    decreases |events|
  {
    hide Inv, Then, CanHappen;
    if events != [] {
      EventKeepsInv(c, x, events[0]);
      ElectionKeepsInv(c, Then(c, x, events[0]), events[1..], last);
    }
  }

  // The request or the pause of the controller's link to a broker ends at `due` or earlier. `failures` counts the
  // requests that fail, and `added` by how many requests the backlog has grown, with new work or that of a failed one.
  datatype Delivery = Delivery(
    now: int, o: Outbox, isUnderWay: bool, due: int, failures: nat, added: nat, hasArrived: bool)

  datatype LinkEvent = Passes(time: nat) | Handles(step: OutboxStep)

  predicate IsFirstDelivery(delay: nat, x: Delivery) {
    x == Delivery(0, x.o, true, delay, 0, 0, false) && !x.o.command.NoCommand? && !x.o.link.Free?
  }

  predicate CanDeliver(x: Delivery, event: LinkEvent) {
    match event
    case Passes(time) => x.isUnderWay ==> x.now + time <= x.due
    case Handles(e) =>
      && e.before == x.o && JudgeOutbox(e) == Allowed && e.after.admitted
      && (e.input.Accepted? || e.input.Failed? ==> x.o.link.Busy?) && (e.input.PauseEnds? ==> x.o.link.Pausing?)
  }

  function Delivered(delay: nat, x: Delivery, event: LinkEvent): Delivery {
    match event
    case Passes(time) => x.(now := x.now + time)
    case Handles(e) =>
      var waits := x.isUnderWay && e.input.Elsewhere?;
      var arrives := e.input.Accepted? && x.o.command.InFlight?;
      var unsent, left := RequestsAhead(e.unsent), RequestsAhead(e.after.backlog);
      var growth: int := (if unsent > left then unsent else left) - RequestsAhead(x.o.backlog);
      Delivery(x.now, e.after, waits || e.sends || e.setsRetry, if waits then x.due else x.now + delay,
               x.failures + OneIf(e.input.Failed?), x.added + (if growth > 0 then growth else 0),
               x.hasArrived || arrives)
  }

  ghost predicate IsDelivery(delay: nat, x: Delivery, events: seq<LinkEvent>, last: Delivery)
    decreases |events|
  {
    if events == [] then last == x
    else CanDeliver(x, events[0]) && IsDelivery(delay, Delivered(delay, x, events[0]), events[1..], last)
  }

  // The broker accepts the command, or a later one about the same partition, after what is under way, the backlog, and
  // one more request.
  lemma CommandArrives(delay: nat, first: Delivery, events: seq<LinkEvent>, x: Delivery)
    requires IsFirstDelivery(delay, first) && IsDelivery(delay, first, events, x)
    requires x.now > (2 + RequestsAhead(first.o.backlog) + x.added + 2 * x.failures) * delay
    ensures x.hasArrived
  {
    hide IsDelivery;
    var ahead := RequestsAhead(first.o.backlog);
    var begun := DeliveryIsInTime(delay, ahead, 1, first, events, x);
    ProductGrows(begun, 2 + ahead + x.added + 2 * x.failures, delay);
  }

  lemma ProductGrows(a: int, b: int, delay: nat)
    ensures a <= b ==> a * delay <= b * delay
  {
  }

  // `begun` counts the requests and pauses so far, and `ahead` the requests of the first backlog.
  predicate IsInTime(delay: nat, ahead: nat, begun: nat, x: Delivery) {
    || x.hasArrived
    || (&& !x.o.command.NoCommand? && !x.o.link.Free? && x.isUnderWay && x.now <= x.due <= begun * delay
        && begun + RequestsAhead(x.o.backlog) + OneIf(x.o.link.Pausing? || x.o.command.Queued?)
           <= 2 + ahead + x.added + 2 * x.failures)
  }

  // Needs SendsWhenIdle, AwaitsWhatItBegan, KeepsTheCommand, WorksOffTheBacklog.
  lemma EventIsInTime(delay: nat, ahead: nat, begun: nat, x: Delivery, event: LinkEvent) returns (next: nat)
    requires IsInTime(delay, ahead, begun, x) && CanDeliver(x, event)
    ensures IsInTime(delay, ahead, next, Delivered(delay, x, event))
  {
    next := if event.Handles? && !event.step.input.Elsewhere? then begun + 1 else begun;
  }

  lemma DeliveryIsInTime(delay: nat, ahead: nat, begun: nat, x: Delivery, events: seq<LinkEvent>, last: Delivery)
    returns (all: nat)
    requires IsInTime(delay, ahead, begun, x) && IsDelivery(delay, x, events, last)
    ensures IsInTime(delay, ahead, all, last)
    decreases |events|
  {
    hide IsInTime, Delivered, CanDeliver;
    if events == [] { return begun; }
    var next := EventIsInTime(delay, ahead, begun, x, events[0]);
    all := DeliveryIsInTime(delay, ahead, next, Delivered(delay, x, events[0]), events[1..], last);
  }
}
