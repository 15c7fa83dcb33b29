// The script of the run in Failover.Example.dfy, and the proof that each of its lines does its duties. Server 1 and
// server 0 go through these lines:
//
//   -16 to -6   like -2 to 8. Server 0 has one more transaction, but also a failure, so server 1 wins.
//    -5 to -3   Server 1 copies that history, and steps down.
//    -2 to 0    Both servers start, and their link opens.
//     1 to 18   They elect until 6, and synchronize until 12. Then the alarms of those phases fire.
//    19 to 24   A loop: 19 and 20 check the quorum if that is due, 21 to 23 ping, and 24 is a tick.
//    25 to 30   Server 1 proposes a transaction, and both commit it.
//    31 to 36   like 19 to 24, for ever.
//
// Server 2 has lost its disk. Between those lines, it and the leader take *turns*:
//
//     1 to 9    After line 20, it starts and joins without a vote. The leader sends its history.
//    10 to 12   Its old alarms fire, and 12 is a tick, until the transfer has taken 31.
//    13 to 18   It gets the history, serves, and regains its vote.
//    19         After each later check of the quorum, it gives a sign of life.
//    20 and 21  It answers each ping.
//    22 to 26   It logs and commits the proposal, and its last old alarm fires.
include "Failover.System.dfy"

module FailoverScript {
  import opened Failover
  import opened FailoverSystem

  function RunOf(events: nat -> Event): Run {
    Run(3, {0, 1, 2}, {0, 1, 2}, {2}, {(0, 1), (1, 2)}, 20, Times(2, 10, 20, 200, 200, 1000, 24000, 4000, 50), -1, 4000,
        events)
  }

  // ---- The lines

  // The line that line n repeats.
  function Like(n: int): int { if n < -5 then n + 14 else if n > 30 then n - 12 else n }

  // The usual line whose state is nearest to that before line n.
  function Near(n: int): int { if -5 <= n <= -3 then 9 else if 25 <= n <= 30 then 19 else Like(n) }

  predicate IsStep(n: int) { -16 <= n <= 35 && Like(n) != 0 && n != 24 }

  function For(i: nat, n: int): Ballot {
    Ballot(Looking, if i == 0 then Vote(0, 1, 0, 1) else Vote(0, if n < -2 then 0 else 1, 1))
  }

  function TwoFrom(first: int, n: int): Zxid { if n >= first then 2 else 0 }

  opaque function Row<T>(first: T, second: T, third: T): (row: seq<T>)
    ensures |row| == 3 && row[0] == first && row[1] == second && row[2] == third
  { [first, second, third] }

  const Nothing := Output([], [], false)

  // The servers before line n and turn t.
  function Leader(n: int, t: int): Server {
    var m, own, copies, hasLeft := Near(n), For(1, n).vote, -4 <= n <= -3, -2 <= n <= -1;
    var stage := if m <= 7 then 0 else if m <= 9 then 1 else if m <= 11 then 2 else 3;
    var it := Peer(m > 1, if m <= 4 then NoBallot else For(if m == 5 then 0 else 1, n), false,
                   if copies then 3 else 2 * stage, m > 7, m > 7 && m != 20, copies, TwoFrom(30, n),
                   if copies then For(0, n).vote else NoVote);
    Server(1, {0, 1, 2}, false, false, 20, Row(it, Stranger.(position := TwoFrom(28, n)), Entry(n, t)),
           if m <= 5 then Elects else Leads, stage, if hasLeft then Vote(-1, 0, 1) else own, own, 0, false, hasLeft,
           m > 1 || hasLeft, false, if 26 <= n <= 27 then 1 else 0, 0, if m <= 7 then 0 else 1,
           if copies then it.history else own, copies, false, TwoFrom(26, n), TwoFrom(30, n))
  }

  function Follower(n: int): Server {
    var m, own := if n == -2 then 9 else Near(n), if n == -16 then NoVote else For(0, n).vote;
    var vote := For(1, n - 1).vote;
    var stage := if m <= 6 then 0 else if m <= 8 then 1 else if m <= 10 then 3 else if m <= 12 then 5 else 6;
    var heard := if m <= 3 then NoBallot else Ballot(if m <= 6 then Looking else Leading, vote);
    Server(0, {0, 1, 2}, false, false, 20, Row(Stranger, Stranger.(linked := m > 2, ballot := heard), Stranger),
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

  function ServerOf(i: nat, n: int, t: int): Server {
    if i == 0 then Follower(n) else if i == 1 then Leader(n, t) else Emptied(n, t)
  }

  // The turn that server 2 waits for before line n, and the one after that line. Turn 27 never comes.
  function Before(n: int, hasJoined: bool): int {
    if !hasJoined then 0 else if Like(n) == 20 then 19 else if 22 <= Like(n) <= 23 then 20
    else if 26 <= n <= 30 then 22 else 27
  }

  function After(n: int, hasJoined: bool): int {
    if !hasJoined then 0 else if Like(n) <= 20 then 19 else if Like(n) <= 23 then 20 else 22
  }

  predicate SendsToAll(n: int, hasJoined: bool) { hasJoined && (Like(n) == 21 || n == 25 || n == 29) }

  opaque function Line(n: int, hasJoined: bool): Step {
    var i := Actor(n);
    Step(ServerOf(i, if InputOf(n).Started? then n + 1 else n, Before(n, hasJoined)), InputOf(n),
         ServerOf(i, n + 1, After(n, hasJoined)),
         Row(if i == 1 then OutputOf(n) else Nothing, if i == 0 then OutputOf(n) else Nothing,
             if SendsToAll(n, hasJoined) then OutputOf(n) else Nothing),
         Armed(Like(n)), if 25 <= n <= 26 then [2] else [])
  }

  // ---- The turns

  const Voteless := Ballot(Joining, Vote(0, 0, 2), false)
  const Leadership := Ballot(Leading, Vote(0, 1, 1))

  // What the leader knows of server 2.
  function Entry(n: int, t: int): Peer {
    if t <= 4 then Stranger else
    Peer(true, if t == 5 then NoBallot else Voteless, false,
         if t <= 7 then 0 else if t <= 9 then 2 else if t <= 15 then 4 else 6, t > 18, t > 7 && t != 19, false,
         if 22 <= t <= 24 then 0 else TwoFrom(31, n))
  }

  function Emptied(n: int, t: int): Server {
    var it := Stranger.(linked := t > 3, ballot := if t <= 6 then NoBallot else Leadership);
    var stage := if t <= 6 then 0 else if t <= 8 then 1 else if t <= 14 then 3 else if t <= 16 then 5 else 6;
    Server(2, {0, 1, 2}, false, false, 20, Row(Stranger, it, Stranger), if t <= 6 then Elects else Follows, stage,
           if t <= 6 then Voteless.vote else Leadership.vote, Vote(0, if t <= 13 then 0 else 1, 2), 0, false, false,
           t > 17, false, if t == 23 then 1 else 0, 0, if t <= 8 then 0 else 1, Voteless.vote, false, false,
           if t == 22 then 0 else TwoFrom(31, n), if 22 <= t <= 25 then 0 else TwoFrom(31, n))
  }

  // Turn t comes before line n.
  predicate Precedes(t: int, n: int) {
    1 <= t <= 26 && if t <= 18 then n == 21 else if t == 19 then n == 21 || n == 33
                    else if t <= 21 then n == 24 || n == 36 else n == 31
  }

  predicate IsTurn(t: int, n: int) { Precedes(t, n) && t != 2 && t != 12 }

  predicate IsLast(t: int) { 18 <= t <= 19 || t == 21 || t == 26 }

  function Taker(t: int): nat {
    if 4 <= t <= 5 || t == 7 || t == 9 || t == 15 || 18 <= t <= 19 || t == 21 || t == 24 then 1 else 2
  }

  predicate Answers(t: int) { 6 <= t <= 9 || 14 <= t <= 15 || t == 17 || t == 20 || t == 23 }

  function Answer(t: int): Message {
    if t == 6 then CEpoch(0, false) else if t == 7 then NewEpoch(1) else if t == 8 then AckEpoch(false, Voteless.vote)
    else if t == 9 then NewLeader else if t == 14 then AckNewLeader else if t == 15 then UpToDate
    else if t == 17 then Ack(0) else if t == 20 then Pong else Ack(2)
  }

  function TurnInput(t: int): Input {
    var p := 3 - Taker(t);
    if t == 1 then Started else if t <= 4 then Connected(p) else if t == 5 then Told(p, Voteless)
    else if t == 6 then Told(p, Leadership) else if t == 10 then Fired(Resend) else if t == 11 then Fired(Discovery)
    else if t == 17 then Other else if t == 23 then Persisted(1, 2) else if t == 26 then Fired(Synchronization)
    else Received(p, if t == 13 then Data else if t == 14 then NewLeader else if t == 19 then Pong
                     else if t == 20 then Ping else if t == 22 then Propose(2) else if t == 25 then Commit(2)
                     else Answer(t - 1))
  }

  function TurnOutput(t: int): Output {
    Output(if t == 3 then [Voteless] else if t == 4 then [Leadership] else [],
           if t == 9 then [Data, NewLeader] else if Answers(t) then [Answer(t)] else [], false)
  }

  function TurnArmed(t: int): seq<Alarm> {
    if t == 1 then [Resend] else if t == 6 then [Discovery] else if t == 8 then [Synchronization]
    else if t == 16 || t == 20 then [LeaderSilent] else []
  }

  opaque function Turn(t: int, n: int): Step {
    var i := Taker(t);
    Step(ServerOf(i, n, t), TurnInput(t), ServerOf(i, n, if IsLast(t) then 27 else t + 1),
         Row(Nothing, if i == 2 then TurnOutput(t) else Nothing, if i == 1 then TurnOutput(t) else Nothing),
         TurnArmed(t), if t == 22 then [2] else [])
  }

  // ---- Each line and each turn does its duties

  predicate IsLine(n: int, hasJoined: bool) { IsStep(n) && if hasJoined then n >= 19 else n <= 20 }

  lemma TwoOfThree(s: Server)
    requires |s.peers| == 3 && s.voters == {0, 1, 2}
    ensures forall g: Group :: IsQuorum(s, g) <==>
              if IsIn(s, g, 2) then IsIn(s, g, 0) || IsIn(s, g, 1) else IsIn(s, g, 0) && IsIn(s, g, 1)
  {
    hide IsIn;
    reveal IsQuorum();
    assert |s.voters| == 3;
    forall g
      ensures IsQuorum(s, g) <==> 2 <= Count(s, g, 3) && 0 == Count(s, g, 0) <= Count(s, g, 1) <= Count(s, g, 2) {}
  }

  lemma ServerDuties(n: int, j: bool)
    requires IsLine(n, j)
    ensures JudgeServer(Line(n, j)).Allowed?
  { reveal Line(); TwoOfThree(Line(n, j).before); TwoOfThree(Line(n, j).after); }

  lemma LinkDuties(n: int, j: bool, p: nat)
    requires IsLine(n, j) && p < 3
    ensures var e := Line(n, j);
            JudgeLink(e, p).Allowed? && JudgeBallots(e, p).Allowed? && JudgeEntry(e.after, p).Allowed?
  { reveal Line(); }

  lemma JoiningDuties(n: int, j: bool, p: nat)
    requires IsLine(n, j) && p < 3
    ensures JudgeJoining(Line(n, j), p).Allowed?
  { reveal Line(); assert Sends(n) ==> Mail(n) in OutputOf(n).sent; }

  lemma EpochDuties(n: int, j: bool, p: nat)
    requires IsLine(n, j) && p < 3
    ensures JudgeEpochs(Line(n, j), p).Allowed?
  { reveal Line(); assert forall m | m in OutputTo(Line(n, j), p).sent :: m == Mail(n) && Sends(n); }

  lemma CatchUpDuties(n: int, j: bool, p: nat)
    requires IsLine(n, j) && p < 3
    ensures JudgeCatchUp(Line(n, j), p).Allowed?
  { reveal Line(); TwoOfThree(Line(n, j).after); assert Sends(n) ==> Mail(n) in OutputOf(n).sent; }

  lemma ServingDuties(n: int, j: bool, p: nat)
    requires IsLine(n, j) && p < 3
    ensures JudgeHeartbeats(Line(n, j), p).Allowed? && JudgeBroadcast(Line(n, j), p).Allowed?
  { reveal Line(); assert Sends(n) ==> Mail(n) in OutputOf(n).sent; }

  lemma PeerDuties(n: int, j: bool, p: nat)
    requires IsLine(n, j) && p < 3
    ensures JudgePeer(Line(n, j), p).Allowed?
  {
    LinkDuties(n, j, p); JoiningDuties(n, j, p); EpochDuties(n, j, p); CatchUpDuties(n, j, p); ServingDuties(n, j, p);
  }

  lemma LineDuties(r: Run, n: int, j: bool)
    requires r == RunOf(r.events) && IsLine(n, j)
    ensures var e := Line(n, j); DoesItsDuties(e) && IsShaped(r, e.before, Actor(n)) && IsShaped(r, e.after, Actor(n))
  {
    hide JudgeServer, JudgePeer;
    reveal Line(), DoesItsDuties();
    ServerDuties(n, j); PeerDuties(n, j, 0); PeerDuties(n, j, 1); PeerDuties(n, j, 2);
  }

  lemma TurnServerDuties(t: int, n: int)
    requires IsTurn(t, n)
    ensures JudgeServer(Turn(t, n)).Allowed?
  { reveal Turn(); TwoOfThree(Turn(t, n).before); TwoOfThree(Turn(t, n).after); }

  lemma TurnPeerDuties(t: int, n: int, p: nat)
    requires IsTurn(t, n) && p < 3
    ensures JudgePeer(Turn(t, n), p).Allowed?
  {
    reveal Turn();
    assert Answers(t) ==> Answer(t) in TurnOutput(t).sent;
    assert forall m | m in OutputTo(Turn(t, n), p).sent :: Answers(t) && (m == Answer(t) || (t == 9 && m == Data));
  }

  lemma TurnDuties(r: Run, t: int, n: int)
    requires r == RunOf(r.events) && IsTurn(t, n)
    ensures var e := Turn(t, n); DoesItsDuties(e) && IsShaped(r, e.before, Taker(t)) && IsShaped(r, e.after, Taker(t))
  {
    hide JudgeServer, JudgePeer;
    reveal Turn(), DoesItsDuties();
    TurnServerDuties(t, n); TurnPeerDuties(t, n, 0); TurnPeerDuties(t, n, 1); TurnPeerDuties(t, n, 2);
  }
}
