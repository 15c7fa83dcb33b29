// A run for each theorem of progress. It meets the theorem's assumptions, begins without its goal, and goes on beyond
// its deadline. So no theorem holds just because the duties contradict each other or stop the clock.
include "Availability.Leader.dfy"
include "Availability.Commit.dfy"

module AvailabilityLeaderExample {
  import opened Availability
  import opened AvailabilityLeader

  const C := Setting(1, {2})

  // Leader 1 is dead. The controller rereads the state, elects 2, and then time passes.
  function ElectionAt(k: nat): Election {
    var lost, led := State(0, 0, 1, {1, 2}), State(1, 1, 2, {2});
    var stored := if k < 2 then lost else led;
    var pending := if k == 0 then Rereads else if k == 1 then Stores(led) else Idle;
    Election(if k < 2 then 0 else k - 2, Partition(stored, pending, {2}, {}, {2}, 1, false), stored, k < 2, 1, 0, k > 1)
  }

  lemma ElectionGoesOn(k: nat, x: Election, y: Election) returns (e: Event)
    requires x == ElectionAt(k) && y == ElectionAt(k + 1)
    ensures CanHappen(C, x, e) && Then(C, x, e) == y
  {
    assert 2 in y.p.fit;
    if k >= 2 { return Waits(1); }
    e := Takes(ControllerStep(x.p, if k == 0 then Found(x.stored) else Stored, y.p, k == 0, false, {2}));
  }

  lemma {:induction false} ElectionFrom(k: nat, end: nat) returns (events: seq<Event>)
    requires k <= end
    ensures IsElection(C, ElectionAt(k), events, ElectionAt(end))
    decreases end - k
  {
    hide Then, CanHappen, ElectionAt;
    if k == end { return []; }
    var e := ElectionGoesOn(k, ElectionAt(k), ElectionAt(k + 1));
    var rest := ElectionFrom(k + 1, end);
    events := [e] + rest;
    assert events[1..] == rest;
  }

  // For PartitionGetsALeader and HealthyLeaderStays.
  lemma AnElection() returns (first: Election, events: seq<Event>, x: Election)
    ensures IsFirstElection(C, first) && IsElection(C, first, events, x) && x.now > 3 * C.delay + x.grace
    ensures CanHappen(C, x, Waits(1))
  {
    hide IsElection, JudgeController;
    first, x := ElectionAt(0), ElectionAt(6);
    events := ElectionFrom(0, 6);
    assert 2 in first.p.fit;
  }

  // A pause ends, the broker accepts its first metadata and then the command, and then time passes.
  function DeliveryAt(k: nat): Delivery {
    var command := if k < 2 then Queued else if k == 2 then InFlight else NoCommand;
    var o := Outbox(command, if k == 0 then Pausing else if k < 3 then Busy else Free, true, BacklogAt(k));
    Delivery(if k < 3 then 0 else k - 3, o, k < 3, 1, 0, 0, k >= 3)
  }

  opaque function BacklogAt(k: nat): (b: Backlog)
    ensures RequestsAhead(b) == OneIf(k == 0)
  {
    reveal RequestsAhead;
    Backlog(0, OneIf(k < 2), 1000, Urgent(k == 0, false, false))
  }

  lemma DeliveryGoesOn(k: nat, x: Delivery, y: Delivery) returns (e: LinkEvent)
    requires x == DeliveryAt(k) && y == DeliveryAt(k + 1)
    ensures CanDeliver(x, e) && Delivered(1, x, e) == y
  {
    if k >= 3 { reveal BacklogAt; return Passes(1); }
    e := Handles(OutboxStep(x.o, if k == 0 then PauseEnds else Accepted, y.o, k < 2, false, x.o.backlog));
  }

  lemma {:induction false} DeliveryFrom(k: nat, end: nat) returns (events: seq<LinkEvent>)
    requires k <= end
    ensures IsDelivery(1, DeliveryAt(k), events, DeliveryAt(end))
    decreases end - k
  {
    hide Delivered, CanDeliver, DeliveryAt;
    if k == end { return []; }
    var e := DeliveryGoesOn(k, DeliveryAt(k), DeliveryAt(k + 1));
    var rest := DeliveryFrom(k + 1, end);
    events := [e] + rest;
    assert events[1..] == rest;
  }

  // For CommandArrives.
  lemma ADelivery() returns (first: Delivery, events: seq<LinkEvent>, x: Delivery)
    ensures IsFirstDelivery(1, first) && IsDelivery(1, first, events, x)
    ensures x.now > 2 + RequestsAhead(first.o.backlog) + x.added + 2 * x.failures
  {
    hide IsDelivery;
    first, x := DeliveryAt(0), DeliveryAt(7);
    events := DeliveryFrom(0, 7);
  }
}

// For RecordsAreCommitted and ProducersAreAnswered: a producer waits for the one record of leader 1. Follower 2 fetches
// once in each delay. Its first fetch brings it the record, and its second commits that.
module AvailabilityCommitExample {
  import opened Availability
  import opened AvailabilitySystem
  import opened AvailabilityCommit

  const C := Setting({2}, {2}, target := 1, delay := 1, interval := 20, lagTime := 40, epochs := 0)

  function LeaderAfter(fetches: nat): Leader {
    var hw := OneIf(fetches >= 2);
    Leader(true, 1, 0, 2, 40, {1, 2}, false, NoChange, map[2 := Note(hw, fetches - 1, 1, fetches - 1)], 0, 0, hw, 1, 1,
           if hw == 0 then map[7 := 1] else map[])
  }

  function FollowerAfter(fetches: nat): Follower {
    Follower(0, Fetching, -1, 0, OneIf(fetches > 0), OneIf(fetches > 0))
  }

  function At(t: nat): Cluster {
    Cluster(t, LeaderAfter(t), Host(false, Max(1, t), true, 20, 1, 1),
            map[2 := Peer(FollowerAfter(t), Sent(NextOf(FollowerAfter(t))), t + 1, t)], if t >= 2 then {7} else {})
  }

  function Served(t: nat): Cluster {
    var peer := Peer(FollowerAfter(t), Returning(NextOf(FollowerAfter(t)), Records(1)), t + 1, t + 1);
    At(t + 1).(now := t, peers := map[2 := peer])
  }

  function Serving(t: nat): LeaderStep {
    LeaderStep(LeaderAfter(t), FetchReceived(2, 0, OneIf(t > 0), t), LeaderAfter(t + 1), 1, -1, false, false, false,
               if t == 1 then {7} else {})
  }

  lemma LeaderTakesNote(t: nat, e: LeaderStep)
    requires e == Serving(t)
    ensures Continues(e.before, e.input, e.after) && IsNoted(e.before, e.input, e.after)
    ensures HasCommittedAll(e.after) && IsSound(C, e.after)
  {
    var l := e.after;
    assert l.notes == e.before.notes[2 := l.notes[2]] && 2 in l.isr && EndOf(l, 2) <= l.hw;
  }

  lemma LeaderKeepsItsIsr(e: LeaderStep)
    requires e.input.FetchReceived? && e.input.follower in e.after.isr && e.after.change.NoChange? && !e.after.hasElr
    ensures JudgeIsr(e) == Allowed
  {
  }

  lemma LeaderDoesItsDuties(t: nat, e: LeaderStep)
    requires e == Serving(t)
    ensures JudgeLeader(e) == Allowed && IsSound(C, e.after)
  {
    hide Continues, IsNoted, HasCommittedAll, IsSound, JudgeIsr;
    LeaderTakesNote(t, e);
    LeaderKeepsItsIsr(e);
  }

  lemma LeaderServes(t: nat) returns (e: Event)
    ensures CanHappen(C, At(t), e) && Then(C, At(t), e) == Served(t)
  {
    hide JudgeLeader, JudgeFollower, IsSound, WaitAfter, Ends;
    e := LeaderTakes(Serving(t));
    LeaderDoesItsDuties(t, e.step);
    assert Responded(C, At(t), 2, Records(1)) == Served(t).peers;
    assert At(t).answered + e.step.answered == Served(t).answered;
  }

  lemma FollowerGoesOn(t: nat) returns (e: Event)
    requires t < 20
    ensures CanHappen(C, Served(t), Waits(1))
    ensures var x := Then(C, Served(t), Waits(1)); CanHappen(C, x, e) && Then(C, x, e) == At(t + 1)
  {
    hide JudgeLeader, IsSound, HostAfter, Responded, LeaderAfter;
    var was, f := FollowerAfter(t), FollowerAfter(t + 1);
    e := FollowerTakes(2, FollowerStep(was, Answered(NextOf(was), Records(1)), f, NextOf(f), false));
    assert Then(C, Then(C, Served(t), Waits(1)), e).peers == At(t + 1).peers;
  }

  lemma RunFrom(t: nat, end: nat) returns (events: seq<Event>)
    requires t <= end <= 20
    ensures IsRun(C, At(t), events, At(end))
    decreases end - t
  {
    hide Then, CanHappen, At, Served;
    if t == end { return []; }
    var serves := LeaderServes(t);
    var goesOn := FollowerGoesOn(t);
    events := RunFrom(t + 1, end);
    events := Prepend(Then(C, Served(t), Waits(1)), goesOn, events, At(end));
    events := Prepend(Served(t), Waits(1), events, At(end));
    events := Prepend(At(t), serves, events, At(end));
  }

  lemma Prepend(x: Cluster, e: Event, events: seq<Event>, last: Cluster) returns (more: seq<Event>)
    requires CanHappen(C, x, e) && IsRun(C, Then(C, x, e), events, last)
    ensures IsRun(C, x, more, last)
  {
    hide Then, CanHappen;
    more := [e] + events;
    assert more[1..] == events;
  }

  lemma ACommit() returns (first: Cluster, events: seq<Event>, x: Cluster)
    ensures IsSane(C) && IsFirst(C, first) && IsRun(C, first, events, x) && IsLate(C, x)
    ensures first.l.hw < C.target && 7 in first.l.waiting && first.l.waiting[7] <= C.target && 7 !in first.answered
  {
    hide IsRun;
    first, x := At(0), At(16);
    events := RunFrom(0, 16);
    assert 2 in first.l.isr && EndOf(first.l, 2) <= first.l.hw && |C.followers| == 1;
  }
}
