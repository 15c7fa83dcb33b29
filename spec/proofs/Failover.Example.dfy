// FailoverEnds isn't empty: in this run, two of three voters elect server 1, which has to catch up. It is elected
// again, and commits a proposal after the theorem's bound. The run follows a script with these lines:
//
//   -16 to -6   like -2 to 8. Server 0 has one more transaction, but also a failure, so server 1 wins.
//    -5 to -3   Server 1 copies that history, and steps down.
//    -2 to 0    Both servers start, and their link opens.
//     1 to 18   They elect until 6, and synchronize until 12. Then the alarms of those phases fire.
//    19 to 24   A loop: 19 and 20 check the quorum if that is due, 21 to 23 ping, and 24 is a tick.
//    25 to 30   Server 1 proposes a transaction, and both commit it.
//    31 to 36   like 19 to 24, for ever.
include "Failover.System.dfy"

module FailoverExample {
  import opened Failover
  import opened FailoverSystem

  lemma ThereIsARun() returns (r: Run, copy: nat, proposal: nat)
    ensures IsRun(r) && r == RunOf(r.events)
    ensures ServerAt(r, copy, 1).copies && Now(r, proposal) > 10000
    ensures r.events(proposal).Act? && r.events(proposal).step.input.Proposed?
  {
    r := RunOf((k: nat) => EventOf(At(k)));
    assert IsPossible(r) by {
      hide EventOf, MayHappen, IsPunctual, IsLinkPunctual, HostFits, LinkFits;
      forall k: nat ensures MayHappen(r, k) { Always(r, k); IsAllowed(r, k); }
      forall k: nat, i: nat | i <= 1 ensures IsPunctual(r, k, i) { Always(r, k); IsInTime(r, k, i, 2); }
      forall k: nat, i: nat, p: nat | i <= 1 && p != i ensures IsLinkPunctual(r, k, i, p) {
        Always(r, k); IsInTime(r, k, i, p);
      }
      forall time ensures Reaches(r, time) { var k := TimePasses(time); Always(r, k); }
      reveal IsPossible();
    }
    assert Reached(r, 1) == {0, 1} && IsHub(r, 1);
    Multiplies(20, 200); Multiplies(7, 728);
    reveal IsFavourable();
    copy := ReachesLine(-4);
    proposal := ReachesLine(25);
    Always(r, copy); Always(r, proposal); Read(25);
  }

  lemma Multiplies(n: nat, x: nat) ensures Product(n, x) == n * x {}

  function RunOf(events: nat -> Event): Run {
    Run(3, {0, 1, 2}, {0, 1}, {}, {(0, 1)}, 20, Times(2, 10, 20, 200, 200, 1000, 10000, 4000, 0), -1, 4000, events)
  }

  // ---- The script

  // The line that line n repeats.
  function Like(n: int): int { if n < -5 then n + 14 else if n > 30 then n - 12 else n }

  // The usual line whose state is nearest to that before line n.
  function Near(n: int): int { if -5 <= n <= -3 then 9 else if 25 <= n <= 30 then 19 else Like(n) }

  predicate IsStep(n: int) { -16 <= n <= 35 && Like(n) != 0 && n != 24 }

  function For(i: nat, n: int): Ballot {
    Ballot(Looking, if i == 0 then Vote(0, 1, 0, 1) else Vote(0, if n < -2 then 0 else 1, 1))
  }

  function TwoFrom(first: int, n: int): Zxid { if n >= first then 2 else 0 }

  opaque function Three<T>(p: nat, it: T, others: T): (row: seq<T>)
    ensures |row| == 3 && forall q | 0 <= q < 3 :: row[q] == if q == p then it else others
  { seq(3, q => if q == p then it else others) }

  opaque function Peers(first: Peer, second: Peer): (row: seq<Peer>)
    ensures |row| == 3 && row[0] == first && row[1] == second && row[2] == Stranger
  { [first, second, Stranger] }

  // The servers before line n.
  function Leader(n: int): Server {
    var m, own, copies, hasLeft := Near(n), For(1, n).vote, -4 <= n <= -3, -2 <= n <= -1;
    var stage := if m <= 7 then 0 else if m <= 9 then 1 else if m <= 11 then 2 else 3;
    var it := Peer(m > 1, if m <= 4 then NoBallot else For(if m == 5 then 0 else 1, n), false,
                   if copies then 3 else 2 * stage, m > 7, m > 7 && m != 20, copies, TwoFrom(30, n),
                   if copies then For(0, n).vote else NoVote);
    Server(1, {0, 1, 2}, false, false, 20, Peers(it, Stranger.(position := TwoFrom(28, n))),
           if m <= 5 then Elects else Leads, stage, if hasLeft then Vote(-1, 0, 1) else own, own, 0, false, hasLeft,
           m > 1 || hasLeft, false, if 26 <= n <= 27 then 1 else 0, 0, if m <= 7 then 0 else 1,
           if copies then it.history else own, copies, false, TwoFrom(26, n), TwoFrom(30, n))
  }

  function Follower(n: int): Server {
    var m, own := if n == -2 then 9 else Near(n), if n == -16 then NoVote else For(0, n).vote;
    var vote := For(1, n - 1).vote;
    var stage := if m <= 6 then 0 else if m <= 8 then 1 else if m <= 10 then 3 else if m <= 12 then 5 else 6;
    var heard := if m <= 3 then NoBallot else Ballot(if m <= 6 then Looking else Leading, vote);
    Server(0, {0, 1, 2}, false, false, 20, Peers(Stranger, Stranger.(linked := m > 2, ballot := heard)),
           if m <= 6 then Elects else Follows, stage, if m <= 3 then own else vote, own, 0, false, false, m > 2, false,
           if 27 <= n <= 28 then 1 else 0, 0, if m <= 8 then 0 else 1, own, false, false, TwoFrom(27, n),
           TwoFrom(31, n))
  }

  function Actor(n: int): nat {
    var m := Like(n);
    if m == -4 || m == -2 || 2 <= m <= 3 || m == 6 || m == 8 || m == 10 || m == 12 || 16 <= m <= 18 || m == 22
       || m == 26 || m == 28 || m == 30 then 0 else 1
  }

  function Note(n: int): Ballot {
    if Like(n) == 5 then Ballot(Leading, For(1, n).vote) else For(if Like(n) == 2 then 0 else 1, n)
  }

  predicate Sends(n: int) { 6 <= Like(n) <= 11 || 21 <= Like(n) <= 22 || -5 <= n <= -4 || n == 25 || 28 <= n <= 29 }

  function Mail(n: int): Message {
    var m := Like(n);
    if m == 6 then CEpoch(0, true) else if m == 7 then NewEpoch(1) else if m == 8 then AckEpoch(true, For(0, n).vote)
    else if m == 9 then NewLeader else if m == 10 then AckNewLeader else if m == 11 then UpToDate
    else if m == -5 then Fetch else if m == -4 then Copy(true)
    else if m == 25 then Propose(2) else if m == 28 then Ack(2) else if m == 29 then Commit(2)
    else if m == 21 then Ping else Pong
  }

  function InputOf(n: int): Input {
    var m, p := Like(n), 1 - Actor(n);
    if Sends(n - 1) then Received(p, Mail(n - 1))
    else if m < 0 then Started else if m <= 2 then Connected(p)
    else if m <= 6 then Told(p, Note(if m == 6 then n - 1 else n - 2))
    else if m == 13 || m == 16 then Fired(Resend) else if m == 14 || m == 17 then Fired(Discovery)
    else if m == 15 || m == 18 then Fired(Synchronization) else if m == 19 then Fired(QuorumCheck)
    else if m == 20 then Received(p, Pong) else if m == 21 then Other else if m == 25 then Proposed else Persisted(1, 2)
  }

  function OutputOf(n: int): Output {
    Output(if 1 <= Like(n) <= 3 || Like(n) == 5 then [Note(n)] else [], if Sends(n) then [Mail(n)] else [], n == -3)
  }

  predicate Arms(n: int, a: Alarm) {
    || (a.Discovery? && 5 <= n <= 6) || (a.Synchronization? && 8 <= n <= 9) || (a.QuorumCheck? && (n == 11 || n == 19))
    || (a.Heartbeat? && (n == 11 || n == 21)) || (a.LeaderSilent? && (n == 12 || n == 22))
    || (a.Resend? && -3 <= n <= -1)
  }

  opaque function Armed(n: int): (armed: seq<Alarm>) ensures forall a :: a in armed <==> Arms(n, a) {
    if 5 <= n <= 6 then [Discovery] else if 8 <= n <= 9 then [Synchronization]
    else if n == 11 then [QuorumCheck, Heartbeat] else if n == 19 then [QuorumCheck] else if n == 21 then [Heartbeat]
    else if n == 12 || n == 22 then [LeaderSilent] else if -3 <= n <= -1 then [Resend] else []
  }

  function ServerOf(i: nat, n: int): Server { if i == 0 then Follower(n) else Leader(n) }

  opaque function Line(n: int): Step {
    Step(ServerOf(Actor(n), if InputOf(n).Started? then n + 1 else n), InputOf(n), ServerOf(Actor(n), n + 1),
         Three(1 - Actor(n), OutputOf(n), Output([], [], false)), Armed(Like(n)), if 25 <= n <= 26 then [2] else [])
  }

  // The next line, the time, and the time of the next check.
  datatype Place = Place(n: int, now: int, check: int)

  function EventOf(w: Place): Event {
    if Like(w.n) == 0 then Reopen(0, 1) else if Like(w.n) == 24 then Tick else Act(Line(w.n), Soon(w.now, 2), false)
  }

  function Next(w: Place): Place {
    if Like(w.n) != 24 then Place(w.n + 1, w.now, if Like(w.n) == 19 then w.now + 4000 else w.check)
    else Place(if w.now + 1 < w.check then w.n - 3 else if w.n == 24 && w.now >= 10000 then 25 else w.n - 5,
               w.now + 1, w.check)
  }

  opaque function At(k: nat): Place { if k == 0 then Place(-16, -1, 3999) else Next(At(k - 1)) }

  // ---- Each line does its duties

  lemma TwoOfThree(s: Server)
    requires |s.peers| == 3 && s.voters == {0, 1, 2} && s.self <= 1 && s.peers[2] == Stranger
    ensures forall g: Group :: IsQuorum(s, g) <==> IsIn(s, g, 0) && IsIn(s, g, 1)
  {
    reveal IsQuorum();
    forall g ensures IsQuorum(s, g) <==> IsIn(s, g, 0) && IsIn(s, g, 1) {
      assert |s.voters| == 3 && !IsIn(s, g, 2) && Count(s, g, 0) <= Count(s, g, 1) <= Count(s, g, 2) == Count(s, g, 3);
    }
  }

  lemma ServerDuties(n: int)
    requires IsStep(n)
    ensures JudgeServer(Line(n)).Allowed?
  { reveal Line(); TwoOfThree(Line(n).before); TwoOfThree(Line(n).after); }

  lemma LinkDuties(n: int, p: nat)
    requires IsStep(n) && p < 3
    ensures JudgeLink(Line(n), p).Allowed? && JudgeBallots(Line(n), p).Allowed? && JudgeEntry(Line(n).after, p).Allowed?
  { reveal Line(); }

  lemma JoiningDuties(n: int, p: nat)
    requires IsStep(n) && p < 3
    ensures JudgeJoining(Line(n), p).Allowed?
  { reveal Line(); assert Sends(n) ==> Mail(n) in OutputOf(n).sent; }

  lemma EpochDuties(n: int, p: nat)
    requires IsStep(n) && p < 3
    ensures JudgeEpochs(Line(n), p).Allowed?
  { reveal Line(); assert forall m | m in OutputTo(Line(n), p).sent :: m == Mail(n) && Sends(n); }

  lemma CatchUpDuties(n: int, p: nat)
    requires IsStep(n) && p < 3
    ensures JudgeCatchUp(Line(n), p).Allowed?
  { reveal Line(); TwoOfThree(Line(n).after); assert Sends(n) ==> Mail(n) in OutputOf(n).sent; }

  lemma ServingDuties(n: int, p: nat)
    requires IsStep(n) && p < 3
    ensures JudgeHeartbeats(Line(n), p).Allowed? && JudgeBroadcast(Line(n), p).Allowed?
  { reveal Line(); assert Sends(n) ==> Mail(n) in OutputOf(n).sent; }

  lemma PeerDuties(n: int, p: nat)
    requires IsStep(n) && p < 3
    ensures JudgePeer(Line(n), p).Allowed?
  { LinkDuties(n, p); JoiningDuties(n, p); EpochDuties(n, p); CatchUpDuties(n, p); ServingDuties(n, p); }

  lemma Read(n: int)
    requires IsStep(n)
    ensures var e, p := Line(n), 1 - Actor(n);
            && e.input == InputOf(n) && e.armed == Armed(Like(n)) && OutputTo(e, p) == OutputOf(n)
            && e.after.self == Actor(n) && PeerOf(e.after, p).linked == !(-3 <= Like(n) <= -1)
  { reveal Line(); }

  // ---- The state before each line

  predicate Fits(w: Place) {
    && -16 <= w.n <= 36 && (w.n < 19 ==> w == Place(w.n, -1, 3999)) && -1 <= w.now && (w.n > 24 ==> w.now > 10000)
    && (if Near(w.n) == 19 then w.now <= w.check && (w.now < 0 || w.now == w.check) else w.now < w.check)
  }

  predicate MayRing(w: Place, i: nat, a: Alarm, time: int) {
    w.n <= i - 2 ||
    match a
    case Resend => w.n <= 16 - 3 * i
    case Discovery => w.n <= 17 - 3 * i
    case Synchronization => w.n <= 18 - 3 * i
    case QuorumCheck => i == 1 && time == w.check
    case _ => a == (if i == 1 then Heartbeat else LeaderSilent) && time >= w.now + (if Near(w.n) > 22 - i then 1 else 0)
  }

  ghost predicate HostFits(w: Place, i: nat, h: Host) {
    && i <= 1 && h.server == ServerOf(i, w.n)
    && |h.disk| == (if 27 <= w.n + i <= 28 then 1 else 0) && (h.disk != [] ==> h.disk[0] == Due(2, w.now + 10))
    && (w.n <= 2 ==> h.lacks(1 - i) == 20) && (i == 1 && w.n > 11 ==> QuorumCheck in h.alarms)
    && forall a | a in h.alarms :: MayRing(w, i, a, h.alarms[a])
  }

  predicate LinkFits(w: Place, from: nat, c: Channel) {
    var n, m, due := w.n, Like(w.n), Soon(w.now, 2);
    var last, earlier := Due(Note(n - 1), due), Due(Note(n - 2), due);
    if -2 <= m <= 0 then c.Closed? && c.until == 2 else
    && c.Open? && c.mail == (if Sends(n - 1) && Actor(n) != from then {Due(Mail(n - 1), due)} else {})
    && c.notes == if from == 1 then (if m == 2 || m == 6 then [last] else if m == 3 then [earlier] else [])
                  else if m == 3 then [last] else if m == 4 then [earlier, last] else if m == 5 then [earlier] else []
  }

  ghost predicate Holds(r: Run, k: nat) {
    && Now(r, k) == At(k).now && Fits(At(k))
    && HostFits(At(k), 0, HostAt(r, k, 0)) && LinkFits(At(k), 0, ChannelAt(r, k, 0, 1))
    && HostFits(At(k), 1, HostAt(r, k, 1)) && LinkFits(At(k), 1, ChannelAt(r, k, 1, 0))
  }

  lemma HostGoesOn(r: Run, w: Place, i: nat, h: Host)
    requires r == RunOf(r.events) && Fits(w) && HostFits(w, i, h)
    ensures HostFits(Next(w), i, if IsBy(EventOf(w), i) then NextHost(r.times, w.now, h, Line(w.n)) else h)
  {
    hide NextHost, OutputOf;
    reveal Line();
    if !IsBy(EventOf(w), i) { return; }
    var next := NextHost(r.times, w.now, h, Line(w.n));
    OfDisk(r, w.now, h, Line(w.n), 1 - i); OfAlarm(r, w.now, h, Line(w.n), QuorumCheck);
    forall a | a in next.alarms ensures MayRing(Next(w), i, a, next.alarms[a]) { OfAlarm(r, w.now, h, Line(w.n), a); }
  }

  lemma OfDisk(r: Run, now: int, h: Host, e: Step, p: nat)
    requires |h.disk| == Finished(e) && |e.written| <= 1
    ensures var next := NextHost(r.times, now, h, e);
            && next.server == e.after && |next.disk| == |e.written|
            && (e.written != [] ==> next.disk[0] == Due(e.written[0], Soon(now, r.times.write)))
            && (next.lacks(p) == h.lacks(p) || next.lacks(p) == Soon(now, r.times.reopen))
  { hide LengthOf, PeerOf; }

  lemma OfAlarm(r: Run, now: int, h: Host, e: Step, a: Alarm)
    ensures var alarms := NextHost(r.times, now, h, e).alarms;
            && (a in alarms <==> a in e.armed || (a in h.alarms && e.input != Fired(a) && !e.input.Started?))
            && (a in alarms ==> alarms[a] == if a in e.armed then now + LengthOf(r.times, a) else h.alarms[a])
  { hide LengthOf, PeerOf, AllDue, Finished; }

  ghost predicate IsScripted(r: Run) {
    r == RunOf(r.events) && forall j: nat {:trigger r.events(j)} :: r.events(j) == EventOf(At(j))
  }

  lemma {:induction false} NeverOpens(r: Run, k: nat, i: nat, j: nat)
    requires IsScripted(r) && i + j != 1
    ensures ChannelAt(r, k, i, j).Closed?
  {
    reveal ChannelAt();
    if k > 0 { NeverOpens(r, k - 1, i, j); }
  }

  lemma IsSent(r: Run, now: int, c: Channel, event: Event, from: nat, m: Message)
    requires r == RunOf(r.events) && from <= 1 && IsBy(event, from) && c.Open? && c.mail == {}
    requires OutputTo(event.step, 1 - from) == Output([], [m], false) && PeerOf(event.step.after, 1 - from).linked
    ensures NextChannel(r.times, now, c, event, from, 1 - from).mail == {Due(m, Soon(now, 2))}
  { assert m in OutputTo(event.step, 1 - from).sent && Lag(r.times, event.step.after, 1 - from, m) == 0; }

  lemma LinkGoesOn(r: Run, w: Place, from: nat, c: Channel)
    requires r == RunOf(r.events) && Fits(w) && from <= 1 && LinkFits(w, from, c)
    ensures LinkFits(Next(w), from, NextChannel(r.times, w.now, c, EventOf(w), from, 1 - from))
  {
    if IsStep(w.n) { Read(w.n); }
    if Sends(w.n) && Actor(w.n) == from { IsSent(r, w.now, c, EventOf(w), from, Mail(w.n)); }
    assert AllDue([Note(w.n)], Soon(w.now, 2)) == [Due(Note(w.n), Soon(w.now, 2))];
  }

  lemma Begins(r: Run)
    requires r == RunOf(r.events)
    ensures Holds(r, 0)
  {
    reveal At(), Now(), HostAt(), ChannelAt();
    assert Blank(r, 0).peers == Follower(-16).peers && Blank(r, 1).peers == Leader(-16).peers;
  }

  lemma {:induction false} Always(r: Run, k: nat)
    requires IsScripted(r)
    ensures Holds(r, k)
  {
    hide HostFits, LinkFits, NextHost;
    if k == 0 { Begins(r); return; }
    Always(r, k - 1);
    HostGoesOn(r, At(k - 1), 0, HostAt(r, k - 1, 0)); LinkGoesOn(r, At(k - 1), 0, ChannelAt(r, k - 1, 0, 1));
    HostGoesOn(r, At(k - 1), 1, HostAt(r, k - 1, 1)); LinkGoesOn(r, At(k - 1), 1, ChannelAt(r, k - 1, 1, 0));
    reveal At(), Now(), HostAt(), ChannelAt();
  }

  lemma Duties(r: Run, n: int)
    requires r == RunOf(r.events) && IsStep(n)
    ensures DoesItsDuties(Line(n)) && IsShaped(r, Line(n).before, Actor(n)) && IsShaped(r, Line(n).after, Actor(n))
  {
    hide JudgeServer, JudgePeer;
    reveal Line(), DoesItsDuties();
    ServerDuties(n); PeerDuties(n, 0); PeerDuties(n, 1); PeerDuties(n, 2);
  }

  lemma IsAllowed(r: Run, k: nat)
    requires IsScripted(r) && Holds(r, k)
    ensures MayHappen(r, k)
  {
    hide IsShaped, OutputOf;
    reveal Line();
    var i := Actor(At(k).n);
    assert Blank(r, i).peers == Peers(Stranger, Stranger);
    forall p: nat | i + p != 1 ensures ChannelAt(r, k, i, p).Closed? { NeverOpens(r, k, i, p); }
    if IsStep(At(k).n) { Duties(r, At(k).n); }
  }

  lemma IsInTime(r: Run, k: nat, i: nat, p: nat)
    requires IsScripted(r) && Holds(r, k) && i <= 1 && p != i
    ensures IsPunctual(r, k, i) && IsLinkPunctual(r, k, i, p)
  { if p > 1 { NeverOpens(r, k, p, i); } }

  lemma ReachesLine(n: int) returns (k: nat)
    requires n == -4 || n == 25
    ensures At(k).n == n
  {
    k := 0;
    assert At(0) == Place(-16, -1, 3999) by { reveal At(); }
    while At(k).n < n
      invariant At(k).n <= n && Fits(At(k)) && At(k).check <= 14000 && (At(k).n == 19 ==> At(k).now <= 10000)
      decreases 14000 - At(k).now, 36 - At(k).n
    {
      assert At(k + 1) == Next(At(k)) by { reveal At(); }
      k := k + 1;
    }
  }

  lemma TimePasses(time: int) returns (k: nat)
    ensures At(k).now >= time
  {
    k := 0;
    assert At(0).n == -16 by { reveal At(); }
    while At(k).now < time invariant At(k).n <= 36 decreases time - At(k).now, 36 - At(k).n {
      assert At(k + 1) == Next(At(k)) by { reveal At(); }
      k := k + 1;
    }
  }
}
