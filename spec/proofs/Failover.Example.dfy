// FailoverEnds isn't empty: in this run, two of three voters elect server 1, and then exchange heartbeats for ever.
//
// The run follows a script. Line 0 opens the link, lines 1 to 6 elect, 7 to 12 synchronize, and in 13 to 18 the alarms
// of those phases fire. Then, between two ticks, 19 and 20 check the quorum if that is due, and 21 to 23 ping.
include "Failover.System.dfy"

module FailoverExample {
  import opened Failover
  import opened FailoverSystem

  lemma ThereIsARun() returns (r: Run)
    ensures IsRun(r) && r == RunOf(r.events)
  {
    r := RunOf((k: nat) => EventOf(At(k)));
    assert IsPossible(r) by {
      hide EventOf, MayHappen, IsPunctual, IsLinkPunctual, HostFits, LinkFits;
      forall k: nat ensures MayHappen(r, k) { Always(r, k, 0); IsAllowed(r, k); }
      forall k: nat, i: nat | i <= 1 ensures IsPunctual(r, k, i) { Always(r, k, 2); IsInTime(r, k, i, 2); }
      forall k: nat, i: nat, p: nat | i <= 1 && p != i ensures IsLinkPunctual(r, k, i, p) {
        Always(r, k, p); IsInTime(r, k, i, p);
      }
      forall time ensures Reaches(r, time) { var k := TimePasses(time); Always(r, k, 0); }
      reveal IsPossible();
    }
    assert Reached(r, 1) == {0, 1} && IsHub(r, 1);
    Multiplies(20, 200); Multiplies(7, 728);
    reveal IsFavourable();
  }

  lemma Multiplies(n: nat, x: nat) ensures Product(n, x) == n * x {}

  function RunOf(events: nat -> Event): Run {
    Run(3, {0, 1, 2}, {0, 1}, {(0, 1)}, 20, Times(2, 10, 20, 200, 200, 1000, 10000, 4000), -1, 4000, events)
  }

  // ---- The script

  function For(i: nat): Ballot { Ballot(Looking, Vote(0, 0, i)) }

  opaque function Three<T>(p: nat, it: T, others: T): (row: seq<T>)
    ensures |row| == 3 && forall q | 0 <= q < 3 :: row[q] == if q == p then it else others
  { seq(3, q => if q == p then it else others) }

  // The servers before line n.
  function Leader(n: nat): Server {
    var stage := if n <= 7 then 0 else if n <= 9 then 1 else if n <= 11 then 2 else 3;
    var it := Peer(n > 1, if n <= 4 then NoBallot else For(if n == 5 then 0 else 1), false, 2 * stage,
                   n > 7, n > 7 && n != 20, false, 0);
    Server(1, {0, 1, 2}, false, false, 20, Three(0, it, Stranger), if n <= 5 then Elects else Leads, stage,
           For(1).vote, For(1).vote, 0, false, false, n > 1, false, 0, 0, if n <= 7 then 0 else 1, For(1).vote,
           false, false, 0, 0)
  }

  function Follower(n: nat): Server {
    var stage := if n <= 6 then 0 else if n <= 8 then 1 else if n <= 10 then 3 else if n <= 12 then 5 else 6;
    var it := Peer(n > 2, if n <= 3 then NoBallot else Note(if n <= 6 then 1 else 5), false, 0, false, false, false, 0);
    Server(0, {0, 1, 2}, false, false, 20, Three(1, it, Stranger), if n <= 6 then Elects else Follows, stage,
           For(if n <= 3 then 0 else 1).vote, For(0).vote, 0, false, false, n > 2, false, 0, 0, if n <= 8 then 0 else 1,
           For(0).vote, false, false, 0, 0)
  }

  function Actor(n: nat): nat {
    if 2 <= n <= 3 || n == 6 || n == 8 || n == 10 || n == 12 || 16 <= n <= 18 || n == 22 then 0 else 1
  }

  function Note(n: int): Ballot { if n == 5 then Ballot(Leading, For(1).vote) else For(if n == 2 then 0 else 1) }

  predicate Sends(n: int) { 6 <= n <= 11 || 21 <= n <= 22 }

  function Mail(n: int): Message {
    if n == 6 then CEpoch(0, true) else if n == 7 then NewEpoch(1) else if n == 8 then AckEpoch(true, For(0).vote)
    else if n == 9 then NewLeader else if n == 10 then AckNewLeader else if n == 11 then UpToDate
    else if n == 21 then Ping else Pong
  }

  function InputOf(n: nat): Input {
    var p := 1 - Actor(n);
    if n <= 2 then Connected(p) else if n <= 6 then Told(p, Note(if n == 6 then 5 else n - 2))
    else if n == 13 || n == 16 then Fired(Resend) else if n == 14 || n == 17 then Fired(Discovery)
    else if n == 15 || n == 18 then Fired(Synchronization) else if n == 19 then Fired(QuorumCheck)
    else if n == 21 then Other else Received(p, Mail(n - 1))
  }

  function OutputOf(n: nat): Output {
    Output(if n <= 3 || n == 5 then [Note(n)] else [], if Sends(n) then [Mail(n)] else [], false)
  }

  predicate Arms(n: nat, a: Alarm) {
    || (a.Discovery? && 5 <= n <= 6) || (a.Synchronization? && 8 <= n <= 9) || (a.QuorumCheck? && (n == 11 || n == 19))
    || (a.Heartbeat? && (n == 11 || n == 21)) || (a.LeaderSilent? && (n == 12 || n == 22))
  }

  opaque function Armed(n: nat): (armed: seq<Alarm>) ensures forall a :: a in armed <==> Arms(n, a) {
    if 5 <= n <= 6 then [Discovery] else if 8 <= n <= 9 then [Synchronization]
    else if n == 11 then [QuorumCheck, Heartbeat] else if n == 19 then [QuorumCheck] else if n == 21 then [Heartbeat]
    else if n == 12 || n == 22 then [LeaderSilent] else []
  }

  opaque function Line(n: nat): Step {
    var outputs := Three(1 - Actor(n), OutputOf(n), Output([], [], false));
    if Actor(n) == 0 then Step(Follower(n), InputOf(n), Follower(n + 1), outputs, Armed(n), [])
    else Step(Leader(n), InputOf(n), Leader(n + 1), outputs, Armed(n), [])
  }

  // The next line, the time, and the time of the next check.
  datatype Place = Place(n: nat, now: int, check: int)

  function EventOf(w: Place): Event {
    if w.n == 0 then Reopen(0, 1) else if w.n >= 24 then Tick else Act(Line(w.n), Soon(w.now, 2), false)
  }

  function Next(w: Place): Place {
    if w.n >= 24 then Place(if w.check <= w.now + 1 then 19 else 21, w.now + 1, w.check)
    else Place(w.n + 1, w.now, if w.n == 19 then w.now + 4000 else w.check)
  }

  opaque function At(k: nat): Place { if k == 0 then Place(0, -1, 3999) else Next(At(k - 1)) }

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

  lemma ServerDuties(n: nat)
    requires 1 <= n <= 23
    ensures JudgeServer(Line(n)).Allowed?
  { reveal Line(); TwoOfThree(Line(n).before); TwoOfThree(Line(n).after); }

  lemma LinkDuties(n: nat, p: nat)
    requires 1 <= n <= 23 && p < 3
    ensures JudgeLink(Line(n), p).Allowed? && JudgeBallots(Line(n), p).Allowed? && JudgeEntry(Line(n).after, p).Allowed?
  { reveal Line(); }

  lemma JoiningDuties(n: nat, p: nat)
    requires 1 <= n <= 23 && p < 3
    ensures JudgeJoining(Line(n), p).Allowed?
  { reveal Line(); assert Sends(n) ==> Mail(n) in OutputOf(n).sent; }

  lemma EpochDuties(n: nat, p: nat)
    requires 1 <= n <= 23 && p < 3
    ensures JudgeEpochs(Line(n), p).Allowed? && JudgeCatchUp(Line(n), p).Allowed?
  { reveal Line(); assert forall m | m in OutputTo(Line(n), p).sent :: m == Mail(n) && Sends(n); }

  lemma ServingDuties(n: nat, p: nat)
    requires 1 <= n <= 23 && p < 3
    ensures JudgeHeartbeats(Line(n), p).Allowed? && JudgeBroadcast(Line(n), p).Allowed?
  { reveal Line(); }

  lemma PeerDuties(n: nat, p: nat)
    requires 1 <= n <= 23 && p < 3
    ensures JudgePeer(Line(n), p).Allowed?
  { LinkDuties(n, p); JoiningDuties(n, p); EpochDuties(n, p); ServingDuties(n, p); }

  lemma Read(n: nat)
    requires 1 <= n <= 23
    ensures var e, p := Line(n), 1 - Actor(n);
            && e.input == InputOf(n) && e.armed == Armed(n) && e.written == [] && OutputTo(e, p) == OutputOf(n)
            && e.after.self == Actor(n) && PeerOf(e.after, p).linked
  { reveal Line(); }

  // ---- The state before each line

  predicate Fits(w: Place) {
    && w.n <= 24 && (w.n < 19 ==> w == Place(w.n, -1, 3999))
    && (if w.n == 19 then w.now <= w.check && (w.now < 0 || w.now == w.check) else w.now < w.check)
  }

  predicate MayRing(w: Place, i: nat, a: Alarm, time: int) {
    match a
    case Resend => w.n <= 16 - 3 * i
    case Discovery => w.n <= 17 - 3 * i
    case Synchronization => w.n <= 18 - 3 * i
    case QuorumCheck => i == 1 && time == w.check
    case _ => a == (if i == 1 then Heartbeat else LeaderSilent) && time >= w.now + (if w.n > 22 - i then 1 else 0)
  }

  ghost predicate HostFits(w: Place, i: nat, h: Host) {
    && i <= 1 && h.server == (if i == 0 then Follower(w.n) else Leader(w.n)) && h.disk == []
    && (w.n <= 2 - i ==> h.lacks(1 - i) == 20) && (i == 1 && w.n > 11 ==> QuorumCheck in h.alarms)
    && forall a | a in h.alarms :: MayRing(w, i, a, h.alarms[a])
  }

  predicate LinkFits(w: Place, from: nat, c: Channel) {
    var n, due := w.n, Soon(w.now, 2);
    if n == 0 then c.Closed? else
    && c.Open? && c.mail == (if Sends(n - 1) && Actor(n) != from then {Due(Mail(n - 1), due)} else {})
    && c.notes == if from == 1
                  then (if 2 <= n <= 3 then [Due(Note(1), due)] else if n == 6 then [Due(Note(5), due)] else [])
                  else if n == 3 then [Due(Note(2), due)] else if n == 4 then [Due(Note(2), due), Due(Note(3), due)]
                  else if n == 5 then [Due(Note(3), due)] else []
  }

  ghost predicate Holds(r: Run, k: nat, p: nat) {
    && Now(r, k) == At(k).now && Fits(At(k))
    && HostFits(At(k), 0, HostAt(r, k, 0)) && LinkFits(At(k), 0, ChannelAt(r, k, 0, 1))
    && HostFits(At(k), 1, HostAt(r, k, 1)) && LinkFits(At(k), 1, ChannelAt(r, k, 1, 0))
    && (p > 1 ==> ChannelAt(r, k, p, 0).Closed? && ChannelAt(r, k, p, 1).Closed?)
  }

  lemma HostGoesOn(r: Run, w: Place, i: nat, h: Host)
    requires r == RunOf(r.events) && Fits(w) && HostFits(w, i, h)
    ensures HostFits(Next(w), i, if IsBy(EventOf(w), i) then NextHost(r, w.now, h, Line(w.n)) else h)
  {
    hide NextHost, OutputOf;
    reveal Line();
    if !IsBy(EventOf(w), i) { return; }
    var next := NextHost(r, w.now, h, Line(w.n));
    OfDisk(r, w.now, h, Line(w.n)); OfAlarm(r, w.now, h, Line(w.n), QuorumCheck);
    forall a | a in next.alarms ensures MayRing(Next(w), i, a, next.alarms[a]) { OfAlarm(r, w.now, h, Line(w.n), a); }
  }

  lemma OfDisk(r: Run, now: int, h: Host, e: Step)
    requires h.disk == [] && e.written == []
    ensures NextHost(r, now, h, e).server == e.after && |NextHost(r, now, h, e).disk| == 0
  { hide LengthOf, PeerOf; }

  lemma OfAlarm(r: Run, now: int, h: Host, e: Step, a: Alarm)
    requires !e.input.Started?
    ensures var alarms := NextHost(r, now, h, e).alarms;
            && (a in alarms <==> a in e.armed || (a in h.alarms && e.input != Fired(a)))
            && (a in alarms ==> alarms[a] == if a in e.armed then now + LengthOf(r, a) else h.alarms[a])
  { hide LengthOf, PeerOf, AllDue, Finished; }

  lemma LinkGoesOn(r: Run, w: Place, from: nat, c: Channel)
    requires r == RunOf(r.events) && Fits(w) && from <= 1 && LinkFits(w, from, c)
    ensures LinkFits(Next(w), from, NextChannel(r, w.now, c, EventOf(w), from, 1 - from))
  {
    if 1 <= w.n <= 23 { Read(w.n); }
    assert AllDue([Note(w.n)], Soon(w.now, 2)) == [Due(Note(w.n), Soon(w.now, 2))];
  }

  lemma Begins(r: Run, p: nat)
    requires r == RunOf(r.events)
    ensures Holds(r, 0, p)
  {
    reveal At(), Now(), HostAt(), ChannelAt();
    assert Blank(r, 0).peers == Follower(0).peers && Blank(r, 1).peers == Leader(0).peers;
  }

  lemma {:induction false} Always(r: Run, k: nat, p: nat)
    requires r == RunOf(r.events) && forall j: nat {:trigger r.events(j)} :: r.events(j) == EventOf(At(j))
    ensures Holds(r, k, p)
  {
    hide HostFits, LinkFits, NextHost;
    if k == 0 { Begins(r, p); return; }
    Always(r, k - 1, p);
    HostGoesOn(r, At(k - 1), 0, HostAt(r, k - 1, 0)); LinkGoesOn(r, At(k - 1), 0, ChannelAt(r, k - 1, 0, 1));
    HostGoesOn(r, At(k - 1), 1, HostAt(r, k - 1, 1)); LinkGoesOn(r, At(k - 1), 1, ChannelAt(r, k - 1, 1, 0));
    reveal At(), Now(), HostAt(), ChannelAt();
  }

  lemma Duties(r: Run, n: nat)
    requires r == RunOf(r.events) && 1 <= n <= 23
    ensures DoesItsDuties(Line(n)) && IsShaped(r, Line(n).before, Actor(n)) && IsShaped(r, Line(n).after, Actor(n))
  {
    hide JudgeServer, JudgePeer;
    reveal Line(), DoesItsDuties();
    ServerDuties(n); PeerDuties(n, 0); PeerDuties(n, 1); PeerDuties(n, 2);
  }

  lemma IsAllowed(r: Run, k: nat)
    requires r == RunOf(r.events) && r.events(k) == EventOf(At(k)) && Holds(r, k, 0)
    ensures MayHappen(r, k)
  {
    hide IsShaped, OutputOf, Blank;
    reveal Line();
    if 1 <= At(k).n <= 23 { Duties(r, At(k).n); }
  }

  lemma IsInTime(r: Run, k: nat, i: nat, p: nat)
    requires r == RunOf(r.events) && Holds(r, k, p) && i <= 1 && p != i
    ensures IsPunctual(r, k, i) && IsLinkPunctual(r, k, i, p)
  {}

  lemma TimePasses(time: int) returns (k: nat)
    ensures At(k).now >= time
  {
    k := 0;
    while At(k).now < time decreases time - At(k).now, 25 - At(k).n {
      assert At(k + 1) == Next(At(k)) by { reveal At(); }
      k := k + 1;
    }
  }
}
