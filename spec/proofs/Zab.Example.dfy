// The theorems aren't empty: in this run, the only founder hands the ensemble over to another server, and delivers both
// transactions of that change. The worlds have larger runs.
include "Zab.System.dfy"

module ZabExample {
  import opened Zab
  import opened ZabSystem

  const Founders := Members(Zero, [0], [0])
  const Joint := Members(Zxid(1, 1), [0], [1])
  const Settled := Members(Zxid(1, 2), [1], [1])

  lemma ARunDelivers() returns (w: World)
    ensures IsReachable(w) && HasDelivered(w, Settled.at)
    ensures ServerOf(w, 0).written.roster == Roster(Settled, Changing.roster)
  {
    w := BothStoreTheChange();
    w := Do(w, 0, Decide(Joint.at));
    w := Do(w, 0, Deliver(Joint.at));
    w := Replicate(w, Changing, Settled, Joint.at, Some(Joint.at));
    w := Do(w, 0, Decide(Settled.at));
    w := Do(w, 0, Deliver(Settled.at));
  }

  // ---- The stages of the run

  const Entered := Disk(1, 1, Oldest(Zero), Roster(Founders, Hidden), true)
  const Changing := Apply(Entered, Append(Joint.at, Some(Joint)))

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
    IsCalm(w) && ServerOf(w, 0) == first && ServerOf(w, 1) == second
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
    ensures Are(w, Leading(Entered, Zero, Answered(Oldest(Zero)), None), Following(Entered.(current := 0), None))
  {
    w := TheFounderLeads();
    w := Pass(w, 0, NewEpoch(1));
    w := Store(w, 1, AcceptEpoch(1));
    w := Pass(w, 1, AckEpoch(false, 0, Oldest(Zero)));
    assert ServerOf(w, 0).links == ServerOf(w, 1).links == Idle(0, Entered, Spent).links;
    assert ServerOf(w, 0).role.learners == Leading(Entered, Zero, Answered(Oldest(Zero)), None).role.learners;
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

  // ---- Its moves

  opaque ghost predicate IsReachable(w: World) { exists moves: nat :: IsReached(w, moves) }

  ghost predicate HasDelivered(w: World, z: Zxid) { exists service :: service in w.past.services && z in service }

  opaque function ServerOf(w: World, n: nat): Server {
    if n < |w.hosts| then w.hosts[n].server else Idle(n, Entered, Spent)
  }

  predicate Rests(w: World, n: nat, peer: nat) {
    && n < |w.hosts| && w.hosts[n].pending == [] && peer in w.hosts[n].ports
    && w.hosts[n].ports[peer].link == 0 && w.hosts[n].ports[peer].heard == Sent(w, Line(0, peer, n))
  }

  // Whether the two servers have a link, and no write or message is under way.
  opaque ghost predicate IsCalm(w: World) { IsReachable(w) && Rests(w, 0, 1) && Rests(w, 1, 0) }

  predicate Allows(s: Server, e: Event) { Fits(s, e) && Judge(s, e) == Allowed }

  lemma Begin() returns (w: World)
    ensures Are(w, Idle(0, EmptyDisk(Founders, true), Fresh), Idle(1, EmptyDisk(Founders, true), Fresh))
  {
    reveal IsCalm, ServerOf;
    w := First([0], [true, true]);
    assert IsReachable(w) by { reveal IsReachable; assert IsReached(w, 0); }
    w := Take(w, 0, Connected(1));
    w := Take(w, 1, Connected(0));
    assert ServerOf(w, 0).links == Idle(0, Entered, Fresh).links;
    assert ServerOf(w, 1).links == Idle(1, Entered, Fresh).links;
  }

  lemma Do(before: World, n: nat, e: Event) returns (w: World)
    requires IsCalm(before) && n < 2 && Allows(ServerOf(before, n), e) && (e.Stand? || e.Decide? || e.Deliver?)
    ensures IsCalm(w) && ServerOf(w, n) == Next(ServerOf(before, n), e) && ServerOf(w, 1 - n) == ServerOf(before, 1 - n)
    ensures IsReachable(w) && (e.Deliver? ==> HasDelivered(w, e.zxid))
  {
    hide Judge, Next;
    reveal IsCalm, ServerOf;
    w := Take(before, n, e);
    assert e.Deliver? ==> e.zxid in w.hosts[n].service && w.hosts[n].service in w.past.services;
  }

  lemma Store(before: World, n: nat, write: Write) returns (w: World)
    requires IsCalm(before) && n < 2 && IsShaped(ServerOf(before, n)) && JudgeWrite(ServerOf(before, n), write).Allowed?
    ensures var s := Issue(ServerOf(before, n), write); ServerOf(w, n) == s.(synced := Apply(s.synced, write))
    ensures IsCalm(w) && ServerOf(w, 1 - n) == ServerOf(before, 1 - n)
  {
    hide JudgeWrite, Apply, PastAfter;
    reveal IsCalm, ServerOf;
    w := Take(before, n, Persist(write));
    w := Take(w, n, Persisted(write));
  }

  lemma Pass(before: World, n: nat, m: Message) returns (w: World)
    requires IsCalm(before) && n < 2
    requires Allows(ServerOf(before, n), Send(1 - n, m)) && Fits(ServerOf(before, 1 - n), Received(n, m))
    ensures IsCalm(w) && ServerOf(w, n) == Say(ServerOf(before, n), 1 - n, m)
    ensures ServerOf(w, 1 - n) == Hear(ServerOf(before, 1 - n), n, m)
  {
    hide JudgeSend, Say, Hear, PastAfter;
    reveal IsCalm, ServerOf;
    w := Take(before, n, Send(1 - n, m));
    w := Take(w, 1 - n, Received(n, m));
  }

  lemma Take(before: World, n: nat, e: Event) returns (w: World)
    requires IsReachable(before) && IsPossible(before, Step(n, e, 0, []))
    ensures w == After(before, Step(n, e, 0, [])) && IsReachable(w)
  {
    hide IsPossible, After, First;
    reveal IsReachable;
    w := After(before, Step(n, e, 0, []));
    var moves: nat :| IsReached(before, moves);
    assert IsReached(w, moves + 1);
  }
}
