// The theorems aren't empty: in this run, the only founder hands the ensemble over to another server, and delivers both
// transactions of that change. Then it crashes, and the other goes on in a second epoch. The worlds have larger runs.
include "Zab.System.dfy"

module ZabExample {
  import opened Zab
  import opened ZabSystem

  const Founders := Members(Zero, [0], [0])
  const Joint := Members(Zxid(1, 1), [0], [1])
  const Settled := Members(Zxid(1, 2), [1], [1])

  lemma ARunDelivers() returns (w: World)
    ensures IsReachable(w) && HasDelivered(w, Settled.at)
    ensures IsCalm(w) && ServerOf(w, 1) == Following(Changed, Some(Zero))
    ensures ServerOf(w, 0).written.roster == Roster(Settled, Changing.roster)
  {
    w := BothStoreTheChange();
    w := Do(w, 0, Decide(Joint.at));
    w := Do(w, 0, Deliver(Joint.at));
    w := Replicate(w, Changing, Settled, Joint.at, Some(Joint.at));
    w := Do(w, 0, Decide(Settled.at));
    w := Do(w, 0, Deliver(Settled.at));
  }

  lemma ARunFailsOver() returns (w: World)
    ensures IsReachable(w) && ServerOf(w, 0).role.Looking? && HasDelivered(w, Zxid(2, 1))
  {
    w := TheOtherLeads();
    w := Store(w, 1, Append(Zxid(2, 1), None));
    assert Stores(ServerOf(w, 1), Zxid(2, 1)) && Holders(ServerOf(w, 1), Zxid(2, 1))(1);
    w := Do(w, 1, Decide(Zxid(2, 1)));
    w := Do(w, 1, Deliver(Zxid(2, 1)));
  }

  // In another run, the second server stands with an empty history, and copies the founder's.
  lemma ARunCatchesUp() returns (w: World)
    ensures IsReachable(w) && ServerOf(w, 1).role.CatchingUp? && ServerOf(w, 1).synced == Changing.(accepted := 2)
  {
    w := TheOtherAsks();
    w := Pass(w, 0, Propose(Joint.at, Some(Joint)));
    w := Store(w, 1, Append(Joint.at, Some(Joint)));
    w := Store(w, 1, EnterEpoch(1));
    assert IsReachable(w) by { reveal IsCalm; }
  }

  // ---- The stages of the runs

  const Entered := Disk(1, 1, Oldest(Zero), Roster(Founders, Hidden), true)
  const Changing := Apply(Entered, Append(Joint.at, Some(Joint)))
  const Changed := Apply(Changing, Append(Settled.at, Some(Settled)))

  function Idle(n: nat, disk: Disk, use: Use): Server {
    var own, link := Link(Spent, false, false), Link(use, false, false);
    Server(n, [0], disk, disk, false, Zero, Zero, if n == 0 then [own, link] else [link, own], Looking)
  }

  function Leading(disk: Disk, committed: Zxid, stage: Stage, stores: Option<Zxid>): Server {
    var role := Leader(Broadcast, [Learner(Absent, true, None), Learner(stage, false, stores)]);
    Idle(0, disk, if stage.Absent? then Fresh else Spent).(committed := committed, delivered := committed, role := role)
  }

  function Following(disk: Disk, target: Option<Zxid>): Server {
    Idle(1, disk, Spent).(role := Follower(0, target.Some?, None, None, target))
  }

  ghost predicate Are(w: World, first: Server, second: Server) {
    IsCalm(w) && IsLinked(w) && ServerOf(w, 0) == first && ServerOf(w, 1) == second
  }

  lemma TheFounderLeads() returns (w: World)
    ensures Are(w, Leading(Entered, Zero, Absent, None), Idle(1, EmptyDisk(Founders, true), Fresh))
  {
    w := Begin();
    w := Store(w, 0, AcceptEpoch(1));
    w := Do(w, 0, Stand);
    assert ServerOf(w, 0).role.learners == Leading(Entered, Zero, Absent, None).role.learners;
    w := Store(w, 0, EnterEpoch(1));
    assert Stores(ServerOf(w, 0), Zero) && Holders(ServerOf(w, 0), Zero)(0);
    w := Do(w, 0, Decide(Zero));
  }

  lemma TheOtherJoins() returns (w: World)
    ensures Are(w, Leading(Entered, Zero, Answered(Oldest(Zero), None), None),
                Following(Entered.(current := 0), None))
  {
    w := TheFounderLeads();
    w := Pass(w, 0, NewEpoch(1));
    w := Store(w, 1, AcceptEpoch(1));
    w := Pass(w, 1, AckEpoch(false, 0, Oldest(Zero)));
    assert ServerOf(w, 0).links == ServerOf(w, 1).links == Idle(0, Entered, Spent).links;
    assert ServerOf(w, 0).role.learners == Leading(Entered, Zero, Answered(Oldest(Zero), None), None).role.learners;
  }

  lemma BothStoreTheChange() returns (w: World)
    ensures Are(w, Leading(Changing, Zero, SentUpTo(Joint.at), Some(Joint.at)), Following(Changing, Some(Zero)))
    ensures Holders(ServerOf(w, 0), Joint.at)(0) && Holders(ServerOf(w, 0), Joint.at)(1)
  {
    w := TheOtherJoins();
    w := Pass(w, 0, Trunc(Zero));
    w := Pass(w, 0, NewLeader(Zero));
    w := Store(w, 1, EnterEpoch(1));
    assert ServerOf(w, 0).role.learners == Leading(Entered, Zero, SentUpTo(Zero), None).role.learners;
    w := Replicate(w, Entered, Joint, Zero, None);
  }

  lemma Replicate(before: World, disk: Disk, m: Members, last: Zxid, stores: Option<Zxid>) returns (w: World)
    requires (disk, m, last, stores) in {(Entered, Joint, Zero, None), (Changing, Settled, Joint.at, Some(Joint.at))}
    requires Are(before, Leading(disk, last, SentUpTo(last), stores), Following(disk, Some(Zero)))
    ensures var next := Apply(disk, Append(m.at, Some(m)));
            Are(w, Leading(next, last, SentUpTo(m.at), Some(m.at)), Following(next, Some(Zero)))
    ensures Holders(ServerOf(w, 0), m.at)(0) && Holders(ServerOf(w, 0), m.at)(1)
  {
    w := Store(before, 0, Append(m.at, Some(m)));
    w := Pass(w, 0, Propose(m.at, Some(m)));
    w := Store(w, 1, Append(m.at, Some(m)));
    w := Pass(w, 1, Ack(m.at));
    assert ServerOf(w, 0).role.learners == Leading(disk, last, SentUpTo(m.at), Some(m.at)).role.learners;
    assert Stores(ServerOf(w, 0), m.at) && Reaches(LearnerOf(ServerOf(w, 0), 1).stores, m.at);
  }

  function Succeeding(phase: Phase, last: Zxid): Server {
    var role := Leader(phase, [Learner(Absent, false, None), Learner(Absent, true, None)]);
    Idle(1, Changed.(accepted := 2, current := 2), Spent).(committed := last, delivered := last, role := role)
  }

  lemma TheOtherStands() returns (w: World)
    ensures IsCalm(w) && ServerOf(w, 0).role.Looking? && ServerOf(w, 1) == Succeeding(Synchronization, Zero)
  {
    w := ARunDelivers();
    w := TheFounderCrashes(w);
    w := Store(w, 1, AcceptEpoch(2));
    w := Do(w, 1, Stand);
    assert ServerOf(w, 1).role.learners == Succeeding(Discovery, Zero).role.learners;
    assert Promisers(ServerOf(w, 1))(1);
    w := Store(w, 1, EnterEpoch(2));
  }

  lemma TheOtherLeads() returns (w: World)
    ensures IsCalm(w) && ServerOf(w, 0).role.Looking? && ServerOf(w, 1) == Succeeding(Broadcast, Settled.at)
  {
    w := TheOtherStands();
    assert Stores(ServerOf(w, 1), Settled.at) && Holders(ServerOf(w, 1), Settled.at)(1);
    w := Do(w, 1, Decide(Settled.at));
    w := Do(w, 1, Deliver(Joint.at));
    w := Do(w, 1, Deliver(Settled.at));
  }

  const Behind := EmptyDisk(Founders, true).(accepted := 2)

  lemma TheOtherStandsBehind() returns (w: World)
    ensures Are(w, Idle(0, Changing.(accepted := 2), Fresh).(mayPromise := true),
                Idle(1, Behind, Fresh).(role := Succeeding(Discovery, Zero).role))
  {
    w := TheFounderLeads();
    w := Store(w, 0, Append(Joint.at, Some(Joint)));
    w := Store(w, 0, AcceptEpoch(2));
    w := Store(w, 1, AcceptEpoch(2));
    w := Do(w, 1, Stand);
    assert ServerOf(w, 1).role.learners == Succeeding(Discovery, Zero).role.learners;
  }

  lemma TheOtherAsks() returns (w: World)
    ensures Are(w, Idle(0, Changing.(accepted := 2), Spent).(role := Follower(1, false, None, None, None)),
                Idle(1, Behind, Spent).(role := CatchingUp(0, 1, Changing.history, None)))
  {
    w := TheOtherStandsBehind();
    w := Pass(w, 1, NewEpoch(2));
    w := Pass(w, 0, AckEpoch(true, 1, Changing.history));
    w := Pass(w, 1, AckEpoch(false, 0, Behind.history));
    assert ServerOf(w, 0).links == ServerOf(w, 1).links == Idle(0, Entered, Spent).links;
  }

  // ---- Their moves

  opaque ghost predicate IsReachable(w: World) { exists moves: nat :: IsReached(w, moves) }

  ghost predicate HasDelivered(w: World, z: Zxid) { exists service :: service in w.past.services && z in service }

  opaque function ServerOf(w: World, n: nat): Server {
    if n < |w.hosts| then w.hosts[n].server else Idle(n, Entered, Spent)
  }

  predicate Hears(w: World, n: nat, peer: nat) {
    && n < |w.hosts| && peer in w.hosts[n].ports
    && w.hosts[n].ports[peer].link == 0 && w.hosts[n].ports[peer].heard == Sent(w, Line(0, peer, n))
  }

  // Whether the two servers have a link, and no message is under way.
  opaque predicate IsLinked(w: World) { Hears(w, 0, 1) && Hears(w, 1, 0) }

  // Whether no write is under way, and the founder can restart without a snapshot.
  opaque ghost predicate IsCalm(w: World) {
    && IsReachable(w) && |w.hosts| == 2 && w.hosts[0].pending == w.hosts[1].pending == []
    && Zero in w.hosts[0].noted && Snapshot(Zero, Founders, []) in w.past.snapshots
  }

  predicate Allows(s: Server, e: Event) { Fits(s, e) && Judge(s, e) == Allowed }

  lemma Begin() returns (w: World)
    ensures Are(w, Idle(0, EmptyDisk(Founders, true), Fresh), Idle(1, EmptyDisk(Founders, true), Fresh))
  {
    reveal IsCalm, IsLinked, ServerOf;
    w := First([0], [true, true]);
    assert IsReachable(w) by { reveal IsReachable; assert IsReached(w, 0); }
    w := Take(w, Step(0, Connected(1), 0, []));
    w := Take(w, Step(1, Connected(0), 0, []));
    assert ServerOf(w, 0).links == Idle(0, Entered, Fresh).links;
    assert ServerOf(w, 1).links == Idle(1, Entered, Fresh).links;
  }

  lemma Do(before: World, n: nat, e: Event) returns (w: World)
    requires IsCalm(before) && n < 2 && Allows(ServerOf(before, n), e) && (e.Stand? || e.Decide? || e.Deliver?)
    ensures IsCalm(w) && ServerOf(w, n) == Next(ServerOf(before, n), e) && ServerOf(w, 1 - n) == ServerOf(before, 1 - n)
    ensures IsReachable(w) && (e.Deliver? ==> HasDelivered(w, e.zxid)) && (IsLinked(before) ==> IsLinked(w))
  {
    hide Judge, Next;
    reveal IsCalm, IsLinked, ServerOf;
    w := Take(before, Step(n, e, 0, []));
    assert e.Deliver? ==> e.zxid in w.hosts[n].service && w.hosts[n].service in w.past.services;
  }

  lemma Store(before: World, n: nat, write: Write) returns (w: World)
    requires IsCalm(before) && n < 2 && Allows(ServerOf(before, n), Persist(write))
    ensures var s := Issue(ServerOf(before, n), write); ServerOf(w, n) == s.(synced := Apply(s.synced, write))
    ensures IsCalm(w) && ServerOf(w, 1 - n) == ServerOf(before, 1 - n) && (IsLinked(before) ==> IsLinked(w))
  {
    hide JudgeWrite, JudgeCatchUp, Apply;
    reveal IsCalm, IsLinked, ServerOf;
    w := Take(before, Step(n, Persist(write), 0, []));
    w := Take(w, Step(n, Persisted(write), 0, []));
  }

  lemma Pass(before: World, n: nat, m: Message) returns (w: World)
    requires IsCalm(before) && IsLinked(before) && n < 2
    requires Allows(ServerOf(before, n), Send(1 - n, m)) && Fits(ServerOf(before, 1 - n), Received(n, m))
    ensures IsCalm(w) && IsLinked(w) && ServerOf(w, n) == Say(ServerOf(before, n), 1 - n, m)
    ensures ServerOf(w, 1 - n) == Hear(ServerOf(before, 1 - n), n, m)
  {
    hide JudgeSend, JudgeDonation, Say, Hear;
    reveal IsCalm, IsLinked, ServerOf;
    w := Take(before, Step(n, Send(1 - n, m), 0, []));
    w := Take(w, Step(1 - n, Received(n, m), 0, []));
  }

  lemma TheFounderCrashes(before: World) returns (w: World)
    requires IsCalm(before)
    ensures IsCalm(w) && ServerOf(w, 0).role.Looking? && ServerOf(w, 1) == ServerOf(before, 1)
  {
    reveal IsCalm, ServerOf;
    w := Take(before, Crash(0, Snapshot(Zero, Founders, []), [1], None));
  }

  lemma Take(before: World, m: Move) returns (w: World)
    requires IsReachable(before) && IsPossible(before, m)
    ensures w == After(before, m) && IsReachable(w)
  {
    hide IsPossible, After, First;
    reveal IsReachable;
    w := After(before, m);
    var moves: nat :| IsReached(before, moves);
    assert IsReached(w, moves + 1);
  }
}
