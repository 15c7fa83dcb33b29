// FailoverEnds isn't empty: in this run, two of three voters elect server 1, which has to catch up. It is elected
// again, and sends its history to the third voter, which has lost its disk. That transfer takes longer than a message
// may. The voter regains its vote, and all commit a proposal after the theorem's bound.
include "Failover.Script.dfy"

module FailoverExample {
  import opened Failover
  import opened FailoverSystem
  import opened FailoverScript

  lemma ThereIsARun() returns (r: Run, copy: nat, transfer: nat, proposal: nat)
    ensures IsRun(r) && r == RunOf(r.events)
    ensures ServerAt(r, copy, 1).copies
    ensures r.events(transfer).Act? && r.events(transfer).step.input == Received(1, Data)
    ensures Now(r, transfer) == 30 && !ServerAt(r, transfer, 2).hasVote
    ensures r.events(proposal).Act? && r.events(proposal).step.input.Proposed?
    ensures Now(r, proposal) == 23999 && ServerAt(r, proposal, 2).hasVote
  {
    hide MayHappen, IsPunctual, IsLinkPunctual, LinkFits, ThirdLinkFits;
    r := RunOf((k: nat) => EventOf(At(k)));
    ItIsPossible(r);
    assert Reached(r, 1) == {0, 1} && IsHub(r, 1);
    Multiplies(20, 200); Multiplies(7, 1028);
    reveal IsFavourable();
    copy := ComesTo(-4, 0);
    transfer := ComesTo(21, 13);
    proposal := ComesTo(25, 0);
    Always(r, copy); Always(r, transfer); Always(r, proposal); ReadTurn(13, 21); ReadLine(25, true);
  }

  lemma ItIsPossible(r: Run)
    requires IsScripted(r)
    ensures IsPossible(r)
  {
    hide EventOf, MayHappen, IsPunctual, IsLinkPunctual, HostFits, LinkFits, ThirdLinkFits;
    forall k: nat ensures MayHappen(r, k) {
      Always(r, k);
      if At(k).t == 0 { LineIsAllowed(r, k); } else { TurnIsAllowed(r, k); }
    }
    forall k: nat, i: nat | i <= 2 ensures IsPunctual(r, k, i) { Always(r, k); IsInTime(r, k, i, 3); }
    forall k: nat, i: nat, p: nat | i <= 2 && p != i ensures IsLinkPunctual(r, k, i, p) {
      Always(r, k); IsInTime(r, k, i, p);
    }
    forall time ensures Reaches(r, time) { var k := TimePasses(time); Always(r, k); }
    reveal IsPossible();
  }

  lemma Multiplies(n: nat, x: nat) ensures Product(n, x) == n * x {}

  // ---- The order of lines and turns

  // The next line, the turn that comes first or 0, the time, and the time of the next check.
  datatype Place = Place(n: int, t: int, now: int, check: int)

  function Awaited(w: Place): int { if w.t > 0 then w.t else Before(w.n, w.now >= 0) }

  // When the message of a line is due.
  function DueOf(n: int, now: int): int { Soon(now, 2) + if n == 9 || n == -4 then 50 else 0 }

  function EventOf(w: Place): Event {
    if w.t == 2 then Reopen(1, 2) else if w.t == 12 then Tick
    else if w.t > 0 then Act(Turn(w.t, w.n), if 13 <= w.t <= 14 then 52 else Soon(w.now, 2), false)
    else if Like(w.n) == 0 then Reopen(0, 1) else if Like(w.n) == 24 then Tick
    else Act(Line(w.n, w.now >= 0), DueOf(w.n - 1, w.now), false)
  }

  function Next(w: Place): Place {
    var m := Like(w.n);
    if w.t == 12 then Place(w.n, if w.now < 29 then 12 else 13, w.now + 1, w.check)
    else if w.t > 0 then Place(w.n, if IsLast(w.t) then 0 else w.t + 1, w.now, w.check)
    else if m != 24 then
      var turn := if m == 20 then (if w.now < 0 then 1 else 19) else if m == 23 then 20 else if m == 30 then 22 else 0;
      Place(w.n + 1, turn, w.now, if m == 19 then w.now + 4000 else w.check)
    else Place(if w.now + 1 < w.check then w.n - 3 else if w.n == 24 && w.check == 23999 then 25 else w.n - 5, 0,
               w.now + 1, w.check)
  }

  opaque function At(k: nat): Place { if k == 0 then Place(-16, 0, -1, 3999) else Next(At(k - 1)) }

  ghost predicate IsScripted(r: Run) {
    r == RunOf(r.events) && forall j: nat {:trigger r.events(j)} :: r.events(j) == EventOf(At(j))
  }

  lemma ReadLine(n: int, j: bool)
    requires IsLine(n, j)
    ensures var e, p := Line(n, j), 1 - Actor(n);
            && e.input == InputOf(n) && e.armed == Armed(Like(n)) && OutputTo(e, p) == OutputOf(n)
            && e.after.self == Actor(n) && PeerOf(e.after, p).linked == !(-3 <= Like(n) <= -1)
            && OutputTo(e, 2) == (if SendsToAll(n, j) then OutputOf(n) else Nothing)
            && (Actor(n) == 1 && j ==> PeerOf(e.after, 2).linked && PeerOf(e.after, 2).stage == 6)
            && StageUnder(e.after, 2) == 0
            && (Sends(n) ==> forall times: Times ::
                  Lag(times, e.after, p, Mail(n)) == if n == 9 || n == -4 then times.transfer else 0)
  { reveal Line(); }

  lemma ReadTurn(t: int, n: int)
    requires IsTurn(t, n)
    ensures var e, p := Turn(t, n), 3 - Taker(t);
            && e.input == TurnInput(t) && OutputTo(e, p) == TurnOutput(t) && OutputTo(e, 0) == Nothing
            && e.after.self == Taker(t) && PeerOf(e.after, p).linked == (t > 1)
            && (PeerOf(e.after, p).stage == 4 <==> t == 9) && (StageUnder(e.after, p) == 3 ==> t <= 13)
  { reveal Turn(); }

  // ---- The state before each event

  predicate Fits(w: Place) {
    && -16 <= w.n <= 36 && -1 <= w.now && (w.t == 0 || Precedes(w.t, w.n))
    && (w.n < 19 || 1 <= w.t < 12 ==> w.now < 0) && (w.now < 0 ==> if w.t == 0 then w.n <= 20 else w.t <= 12)
    && (w.now < 0 || 1 <= w.t <= 18 ==> w.check == 3999)
    && (w.t == 12 ==> w.now < 30) && (13 <= w.t <= 18 ==> w.now == 30)
    && (w.n <= 30 ==> w.check <= 23999 && w.check % 4000 == 3999) && (w.n == 19 ==> w.check < 23999)
    && (25 <= w.n <= 30 || w.t >= 22 ==> w.now == 23999)
    && (if Near(w.n) == 19 then w.now <= w.check && (w.now < 0 || w.now == w.check) else w.now < w.check)
  }

  predicate MayRing(w: Place, i: nat, a: Alarm, time: int) {
    w.n <= i - 2 ||
    match a
    case Resend => w.n <= 16 - 3 * i
    case Discovery => w.n <= 17 - 3 * i
    case Synchronization => w.n <= 18 - 3 * i
    case QuorumCheck => i == 1 && time == w.check
    case _ =>
      && a == (if i == 1 then Heartbeat else LeaderSilent) && time >= 999
      && time >= w.now + (if Near(w.n) > 22 - i then 1 else 0)
  }

  predicate MayRingAtThird(w: Place, a: Alarm, time: int) {
    match a
    case Resend => Awaited(w) <= 10
    case Discovery => Awaited(w) <= 11
    case Synchronization => time == 23999 && (w.n <= 30 || w.t >= 22)
    case _ => a.LeaderSilent? && Awaited(w) > 16 && time >= w.now + (if Like(w.n) == 24 && w.t != 20 then 1 else 0)
  }

  ghost predicate HostFits(w: Place, i: nat, h: Host) {
    && i <= 2 && h.server == ServerOf(i, w.n, Awaited(w))
    && |h.disk| == (if (if i == 2 then w.t == 23 else 27 <= w.n + i <= 28) then 1 else 0)
    && (h.disk != [] ==> h.disk[0] == Due(2, w.now + 10))
    && (w.now < 0 ==> h.lacks(0) == h.lacks(1) == h.lacks(2) == 20) && (i == 1 && w.n > 11 ==> QuorumCheck in h.alarms)
    && (i == 2 && Awaited(w) > 8 && (w.n <= 30 || w.t >= 22) ==> Synchronization in h.alarms)
    && forall a | a in h.alarms :: if i == 2 then MayRingAtThird(w, a, h.alarms[a]) else MayRing(w, i, a, h.alarms[a])
  }

  // The link between the servers 0 and 1.
  predicate LinkFits(w: Place, from: nat, c: Channel) {
    var n, m, due := w.n, Like(w.n), Soon(w.now, 2);
    var last, earlier := Due(Note(n - 1), due), Due(Note(n - 2), due);
    if -2 <= m <= 0 then c.Closed? && c.until == 2 else
    && c.Open?
    && c.mail == (if Sends(n - 1) && Actor(n) != from then {Due(Mail(n - 1), DueOf(n - 1, w.now))} else {})
    && c.notes == if from == 1 then (if m == 2 || m == 6 then [last] else if m == 3 then [earlier] else [])
                  else if m == 3 then [last] else if m == 4 then [earlier, last] else if m == 5 then [earlier] else []
  }

  function ThirdMail(w: Place, from: nat): set<Due<Message>> {
    var t, due := Awaited(w), Soon(w.now, 2);
    if from == 1 && 10 <= t <= 13 then {Due(Data, 52), Due(NewLeader, 52)}
    else if from == 1 && t == 14 then {Due(NewLeader, 52)}
    else if from == 1 && t == 20 then {Due(Ping, due)}
    else if from == 1 && t == 22 then {Due(Propose(2), due)} + if w.n < 30 then {} else {Due(Commit(2), due)}
    else if from == 1 && 23 <= t <= 25 then {Due(Commit(2), due)}
    else if Answers(t - 1) && Taker(t - 1) == from then {Due(Answer(t - 1), due)} else {}
  }

  predicate ThirdLinkFits(w: Place, from: nat, c: Channel) {
    var t := Awaited(w);
    if t <= 2 then c.Closed? else
    && c.Open? && c.mail == ThirdMail(w, from)
    && c.notes == if from == 2 && 4 <= t <= 5 then [Due(Voteless, 2)]
                  else if from == 1 && 5 <= t <= 6 then [Due(Leadership, 2)] else []
  }

  ghost predicate Holds(r: Run, k: nat) {
    var w := At(k);
    && Now(r, k) == w.now && Fits(w)
    && HostFits(w, 0, HostAt(r, k, 0)) && HostFits(w, 1, HostAt(r, k, 1)) && HostFits(w, 2, HostAt(r, k, 2))
    && LinkFits(w, 0, ChannelAt(r, k, 0, 1)) && LinkFits(w, 1, ChannelAt(r, k, 1, 0))
    && ThirdLinkFits(w, 1, ChannelAt(r, k, 1, 2)) && ThirdLinkFits(w, 2, ChannelAt(r, k, 2, 1))
  }

  lemma HostWaits(w: Place, i: nat, h: Host)
    requires Fits(w) && HostFits(w, i, h) && !IsBy(EventOf(w), i)
    ensures HostFits(Next(w), i, h)
  {
    if w.t == 0 && IsStep(w.n) { ReadLine(w.n, w.now >= 0); } else if IsTurn(w.t, w.n) { ReadTurn(w.t, w.n); }
  }

  lemma EventMovesOn(w: Place)
    requires Fits(w) && EventOf(w).Act?
    ensures var e, i := EventOf(w).step, if w.t == 0 then Actor(w.n) else Taker(w.t);
      && e.after == ServerOf(i, Next(w).n, Awaited(Next(w))) && e.after.self == i
      && e.input == (if w.t == 0 then InputOf(w.n) else TurnInput(w.t))
      && e.armed == (if w.t == 0 then Armed(Like(w.n)) else TurnArmed(w.t))
      && e.written == if (w.t == 0 && 25 <= w.n <= 26) || w.t == 22 then [2] else []
  {
    hide InputOf, TurnInput, OutputOf, TurnOutput, TurnArmed;
    reveal Line(), Turn();
  }

  lemma HostActs(r: Run, w: Place, i: nat, h: Host)
    requires r == RunOf(r.events) && Fits(w) && HostFits(w, i, h) && IsBy(EventOf(w), i)
    ensures HostFits(Next(w), i, NextHost(r.times, w.now, h, EventOf(w).step))
  {
    hide NextHost, ServerOf, Mail, Note, Answer;
    EventMovesOn(w);
    var e := EventOf(w).step;
    var next := NextHost(r.times, w.now, h, e);
    OfDisk(r, w.now, h, e, 0); OfDisk(r, w.now, h, e, 1); OfDisk(r, w.now, h, e, 2);
    OfAlarm(r, w.now, h, e, QuorumCheck); OfAlarm(r, w.now, h, e, Synchronization);
    forall a | a in next.alarms
      ensures if i == 2 then MayRingAtThird(Next(w), a, next.alarms[a]) else MayRing(Next(w), i, a, next.alarms[a])
    { OfAlarm(r, w.now, h, e, a); }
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

  lemma {:induction false} NeverOpens(r: Run, k: nat, i: nat, j: nat)
    requires IsScripted(r) && !IsPair(r, i, j)
    ensures ChannelAt(r, k, i, j).Closed?
  {
    reveal ChannelAt();
    if k > 0 { NeverOpens(r, k - 1, i, j); }
  }

  // What a step of the sender adds to a link.
  lemma IsSent(times: Times, now: int, c: Channel, event: Event, from: nat, to: nat, mail: set<Due<Message>>)
    requires IsBy(event, from) && from != to && c.Open? && !OutputTo(event.step, to).closes
    requires var out, due := OutputTo(event.step, to), Soon(now, times.message);
      && |out.told| <= 1 && (PeerOf(event.step.after, to).linked || out == Nothing)
      && mail == if out.sent == [] then {} else
                 var first, last := out.sent[0], out.sent[|out.sent| - 1];
                 {Due(first, due + Lag(times, event.step.after, to, first)),
                  Due(last, due + Lag(times, event.step.after, to, last))}
    requires |OutputTo(event.step, to).sent| <= 2
    ensures var told := OutputTo(event.step, to).told;
      NextChannel(times, now, c, event, from, to)
      == Open(c.heard, if told == [] then c.notes else c.notes + [Due(told[0], Soon(now, times.message))],
              c.mail + mail)
  {
    hide Lag, PeerOf;
    var out, due := OutputTo(event.step, to), Soon(now, times.message);
    assert out.sent != [] ==> out.sent[0] in out.sent && out.sent[|out.sent| - 1] in out.sent;
    assert (set m | m in out.sent :: Due(m, due + Lag(times, event.step.after, to, m))) == mail;
    assert c.notes + AllDue(out.told, due) == if out.told == [] then c.notes else c.notes + [Due(out.told[0], due)];
    assert mail == {} ==> c.mail + mail == c.mail;
  }

  lemma LinkGoesOn(r: Run, w: Place, from: nat, c: Channel)
    requires r == RunOf(r.events) && Fits(w) && from <= 1 && LinkFits(w, from, c)
    ensures LinkFits(Next(w), from, NextChannel(r.times, w.now, c, EventOf(w), from, 1 - from))
  {
    hide Lag;
    if w.t == 0 && IsStep(w.n) { ReadLine(w.n, w.now >= 0); } else if IsTurn(w.t, w.n) { ReadTurn(w.t, w.n); }
    if IsBy(EventOf(w), from) && c.Open? && w.n != -3 {
      var mail := if w.t == 0 && Sends(w.n) then {Due(Mail(w.n), DueOf(w.n, w.now))} else {};
      IsSent(r.times, w.now, c, EventOf(w), from, 1 - from, mail);
    }
  }

  lemma ThirdLinkGoesOn(r: Run, w: Place, from: nat, c: Channel)
    requires r == RunOf(r.events) && Fits(w) && 1 <= from <= 2 && ThirdLinkFits(w, from, c)
    ensures ThirdLinkFits(Next(w), from, NextChannel(r.times, w.now, c, EventOf(w), from, 3 - from))
  {
    if w.t == 0 && IsStep(w.n) { ReadLine(w.n, w.now >= 0); } else if IsTurn(w.t, w.n) { ReadTurn(w.t, w.n); }
    if IsBy(EventOf(w), from) && c.Open? {
      var due := Soon(w.now, 2);
      var mail := if w.t == 9 then {Due(Data, 52), Due(NewLeader, 52)} else if Answers(w.t) then {Due(Answer(w.t), due)}
                  else if w.t == 0 && SendsToAll(w.n, true) then {Due(Mail(w.n), due)} else {};
      IsSent(r.times, w.now, c, EventOf(w), from, 3 - from, mail);
    }
  }

  lemma Begins(r: Run)
    requires r == RunOf(r.events)
    ensures Holds(r, 0)
  {
    reveal At(), Now(), HostAt(), ChannelAt();
    assert Blank(r, 0).peers == Row(Stranger, Stranger, Stranger);
  }

  lemma PlaceFits(w: Place) requires Fits(w) ensures Fits(Next(w)) {}

  lemma {:induction false} Always(r: Run, k: nat)
    requires IsScripted(r)
    ensures Holds(r, k)
  {
    hide Fits, HostFits, LinkFits, ThirdLinkFits, NextHost, NextChannel;
    if k == 0 { Begins(r); return; }
    Always(r, k - 1);
    var w := At(k - 1);
    PlaceFits(w);
    forall i: nat | i <= 2 ensures HostFits(Next(w), i, HostAt(r, k, i)) {
      reveal HostAt();
      var h := HostAt(r, k - 1, i);
      if IsBy(EventOf(w), i) { HostActs(r, w, i, h); } else { HostWaits(w, i, h); }
    }
    LinkGoesOn(r, w, 0, ChannelAt(r, k - 1, 0, 1)); ThirdLinkGoesOn(r, w, 1, ChannelAt(r, k - 1, 1, 2));
    LinkGoesOn(r, w, 1, ChannelAt(r, k - 1, 1, 0)); ThirdLinkGoesOn(r, w, 2, ChannelAt(r, k - 1, 2, 1));
    reveal At(), Now(), ChannelAt();
  }

  lemma AreApart(n: int)
    requires Like(n) == 0
    ensures !PeerOf(ServerOf(0, n, 0), 1).linked && !PeerOf(ServerOf(1, n, 0), 0).linked
  {}

  lemma LineBegins(n: int, j: bool)
    requires IsLine(n, j)
    ensures var e, i := Line(n, j), Actor(n);
      && |e.outputs| == 3 && !e.before.spent
      && if e.input.Started?
         then e.before.role.Elects? && e.before.peers == Row(Stranger, Stranger, Stranger) && e.before.writes == 0
              && !e.before.stalled
         else e.before == ServerOf(i, n, Before(n, j)) && PeerOf(e.before, 1 - i).linked == !e.input.Connected?
  {
    hide OutputOf, Mail, Note;
    reveal Line();
  }

  lemma LineIsAllowed(r: Run, k: nat)
    requires IsScripted(r) && Holds(r, k) && At(k).t == 0
    ensures MayHappen(r, k)
  {
    hide IsShaped, OutputOf, MayRingAtThird, ThirdMail, ServerOf, Lag;
    var n, j := At(k).n, At(k).now >= 0;
    var i := Actor(n);
    assert Blank(r, i).peers == Row(Stranger, Stranger, Stranger);
    forall p: nat | !IsPair(r, i, p) ensures ChannelAt(r, k, i, p).Closed? { NeverOpens(r, k, i, p); }
    if IsStep(n) { LineDuties(r, n, j); ReadLine(n, j); LineBegins(n, j); } else if Like(n) == 0 { AreApart(n); }
  }

  lemma TurnIsAllowed(r: Run, k: nat)
    requires IsScripted(r) && Holds(r, k) && At(k).t != 0
    ensures MayHappen(r, k)
  {
    hide IsShaped, TurnOutput, MayRing, LinkFits, Follower;
    reveal Turn();
    assert Blank(r, 2).peers == Row(Stranger, Stranger, Stranger);
    forall p: nat | !IsPair(r, 2, p) ensures ChannelAt(r, k, 2, p).Closed? { NeverOpens(r, k, 2, p); }
    if IsTurn(At(k).t, At(k).n) { TurnDuties(r, At(k).t, At(k).n); }
  }

  lemma IsInTime(r: Run, k: nat, i: nat, p: nat)
    requires IsScripted(r) && Holds(r, k) && i <= 2 && p != i
    ensures IsPunctual(r, k, i) && IsLinkPunctual(r, k, i, p)
  { if !IsPair(r, p, i) { NeverOpens(r, k, p, i); } }

  lemma ComesTo(n: int, t: int) returns (k: nat)
    requires (n == -4 && t == 0) || (n == 21 && t == 13) || (n == 25 && t == 0)
    ensures At(k).n == n && At(k).t == t
  {
    k := 0;
    assert At(0) == Place(-16, 0, -1, 3999) by { reveal At(); }
    while At(k).n != n || At(k).t != t
      invariant At(k).n <= n && Fits(At(k)) && (n == 21 ==> At(k).now < 0 || 12 <= At(k).t <= 13)
      invariant At(k).n == 25 ==> At(k).t == 0
      decreases 24000 - At(k).now, 36 - At(k).n, if At(k).t == 0 then 0 else 27 - At(k).t
    {
      assert At(k + 1) == Next(At(k)) by { reveal At(); }
      k := k + 1;
    }
  }

  lemma TimePasses(time: int) returns (k: nat)
    ensures At(k).now >= time
  {
    k := 0;
    assert At(0) == Place(-16, 0, -1, 3999) by { reveal At(); }
    while At(k).now < time
      invariant At(k).n <= 36 && 0 <= At(k).t <= 26
      decreases time - At(k).now, 36 - At(k).n, if At(k).t == 0 then 0 else 27 - At(k).t
    {
      assert At(k + 1) == Next(At(k)) by { reveal At(); }
      k := k + 1;
    }
  }
}
