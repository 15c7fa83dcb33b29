// A cluster whose replicas and controllers do whatever Partition.dfy allows. Every number from 0 on is a broker. All
// that the theorems assume about links, hosts and operators is in `CanHappen`, `IsDelivered` and `EmptyLogsFit`.
include "Partition.dfy"

module PartitionSystem {
  import opened Partition

  datatype Record = Record(epoch: int, value: int)
  type Log = seq<Record>

  datatype Reply = NoReply | Answered(answer: EpochEnd) | Responded(response: Response)

  datatype Node = Node(
    r: Replica,
    log: Log,           // from offset 0 on, although the broker has deleted what lies below `r.start`
    reply: Reply,       // on its way to this broker
    isSuspect: bool,    // it may have lost records, and no controller has readmitted it
    floor: int,         // commands of earlier epochs were meant for an earlier life, and don't reach it
    reached: int,       // the latest epoch that it has ever entered
    since: int,         // the epoch of its last readmission or deletion, or in which it last began to copy anew
    void: Log := [])    // for the proof only: what its leader had then, at least. It had acknowledged less

  // A leader's write, which lands only on this version. A negative one matches any.
  datatype IsrWrite = IsrWrite(version: int, next: Stored)

  datatype Store = Store(
    now: Stored,
    ever: set<Stored>,
    last: map<int, Stored>,     // the latest state of each epoch
    dropped: set<int>)          // the suspects that have left ISR and ELR since these last had `copies` members

  // The history of an epoch whose leader has begun to lead: its log then and at its longest, what it has committed, and
  // where its log started when it last told a follower the end of an epoch. `isResort` says that the leader may lack
  // records (`IsUntried`). An epoch that ends with a comparison of logs has a term too, with an intact witness's log.
  datatype Term = Term(base: Log, log: Log, committed: Log, horizon: int, isResort: bool)
  type Terms = map<int, Term>

  datatype Request = Request(broker: int, epoch: int, span: Span)

  // For the proof only: the records that a broker had on its disk when it acknowledged or reported them.
  datatype Receipt = Receipt(broker: int, epoch: int, log: Log)

  // The brokers that a controller has made or left electable although they may lack records, with the epoch.
  type Resorts = set<(int, int)>

  // For Partition.OldDisk.dfy. `reports` are the logs that brokers have shown to a controller, by broker and epoch. The
  // `harmed` brokers have lost flushed records, or said that they may have. See `IsGamble` for `hasGambled`.
  datatype Audit = Audit(reports: map<(int, int), Log>, harmed: set<int>, hasGambled: bool)

  // Commands, dismissals and requests stay in their sets, so they arrive late, twice, out of order or never.
  datatype Cluster = Cluster(
    copies: int, nodes: map<int, Node>, store: Store, writes: set<IsrWrite>, commands: set<Stored>,
    dismissals: set<(int, int)>, requests: set<Request>, terms: Terms, receipts: set<Receipt>, resorts: Resorts,
    audit: Audit)
  {
    function At(b: int): Node { NodeIn(nodes, b) }

    function With(b: int, n: Node): Cluster { this.(nodes := nodes[b := n]) }

    function TermOf(epoch: int): Term { if epoch in terms then terms[epoch] else Term([], [], [], 0, false) }
  }

  function NodeIn(nodes: map<int, Node>, b: int): Node {
    if b in nodes then nodes[b] else Node(NewReplica(b), [], NoReply, false, -1, -1, -1)
  }

  datatype Event =
    | Acts(b: int, a: Action, to: int, value: int)      // `to` gets the reply, and `value` is what a producer has sent
    | Restarts(b: int, epoch: int, hw: int)             // with the epoch and the high watermark from its disk
    | LosesPower(b: int, end: int)                      // a stopped broker keeps only the records below `end`
    | Loses(b: int, disk: Replica, log: Log)            // a stopped broker's disk is damaged, emptied or put back
    | Reports(b: int)
    | Lands(w: IsrWrite)
    | Decides(known: Stored, d: Decision)               // a decision of any controller, however old, takes effect

  function First(s: Stored, copies: int): Cluster {
    var audit := Audit(map[], {}, |s.electable| < copies);
    Cluster(copies, map[], Store(s, {s}, map[0 := s], {}), {}, {}, {}, {}, map[], {}, {}, audit)
  }

  ghost predicate IsFirst(x: Cluster) {
    var s := x.store.now;
    x == First(s, x.copies) && s.version == 0 && s.epoch == 0 && JudgeState(s) == Allowed && |s.replicas| >= x.copies
  }

  ghost predicate CanHappen(x: Cluster, e: Event) {
    match e
    case Acts(b, a, to, _) =>
      b >= 0 && to != b && Judge(x.At(b).r, a) == Allowed && IsDelivered(x, b, a) && EmptyLogsFit(x)
    case Restarts(b, epoch, hw) =>
      var n := x.At(b);
      // The disk may be behind, but a leader has stored its epoch (REPL-LEAD-1).
      && n.r.start <= hw <= n.r.hw && epoch <= n.reached
      && (!n.isSuspect && n.r.epoch in x.store.last && x.store.last[n.r.epoch].leader == b ==> epoch == n.r.epoch)
    case LosesPower(b, end) => x.At(b).r.role == Offline && x.At(b).r.flushed <= end <= x.At(b).r.end
    case Loses(b, disk, log) => x.At(b).r.role == Offline && MayHaveHad(x, b, disk, log)
    case Reports(b) => x.At(b).r.role != Offline && x.At(b).r.flushed == x.At(b).r.end
    case Lands(w) => w in x.writes && Matches(w.version, x.store)
    case Decides(known, d) =>
      && known in x.store.ever && JudgeController(known, d) == Allowed
      && (d.Write? ==> Matches(d.version, x.store) && d.minInSync >= x.copies && |d.next.replicas| >= x.copies)
      && (d.Write? ==> forall b | b in d.logs :: HasReported(x, b, known.epoch, d.logs[b]))
      // The controller has begun a new epoch since the loss (CTRL-REBOOT-1).
      && (d.Readmit? ==> x.At(d.broker).isSuspect && known.epoch > x.At(d.broker).reached)
  }

  // Any beginning of the log of a leader that the broker may have followed, even with records that it has cut since.
  ghost predicate MayHaveHad(x: Cluster, b: int, disk: Replica, log: Log) {
    var reached := x.At(b).reached;
    && disk.me == b && disk.role == Offline && disk.epoch <= reached
    && 0 <= disk.start <= disk.hw <= disk.flushed == disk.end == |log|
    && Describes(disk.epochs, log, disk.start, disk.end)
    && (log == [] || exists e | e in x.terms :: e <= reached && log <= x.terms[e].log)
    && (disk.hw == 0 || exists e | e in x.terms :: e <= reached && log[..disk.hw] <= x.terms[e].committed)
  }

  ghost predicate HasReported(x: Cluster, b: int, epoch: int, m: Extent) {
    && (b, epoch) in x.audit.reports
    && 0 <= m.start && m.end == |x.audit.reports[(b, epoch)]|
    && Describes(m.epochs, x.audit.reports[(b, epoch)], m.start, m.end)
  }

  // What a replica's inputs can be.
  ghost predicate IsDelivered(x: Cluster, b: int, a: Action) {
    var n := x.At(b);
    match a
    // A suspect gets no role (CTRL-REBOOT-2), and nobody a command for an earlier life (CTRL-FENCE-2, CTRL-FENCE-5).
    case Obey(state) => state in x.commands && b in state.replicas && !n.isSuspect && state.epoch >= n.floor
    case Delete(epoch) => (b, epoch) in x.dismissals && epoch >= n.floor
    // Anybody can forge a fetch, but not with the follower's broker epoch.
    case Note(follower, epoch, span, isAuthentic) => isAuthentic ==> Request(follower, epoch, span) in x.requests
    case Commit(_, minInSync) => minInSync >= x.copies
    case Propose(_, _, _, _, minInSync) => minInSync >= x.copies
    // The state may be out of date, but no write of its epoch has followed it, and none will (REPL-ISR-7).
    case Learn(state) => state.epoch in x.store.last && state == x.store.last[state.epoch]
    // A follower that has deleted all its records asks about no earlier epoch than theirs.
    case Cut(m, _) =>
      (m.epoch < 0 || n.reply == Answered(m)) && (n.r.start == |n.log| > 0 ==> n.log[|n.log| - 1].epoch <= m.asked)
    case StartFetching(m) => m.epoch < 0 || n.reply == Answered(m)
    // The batches show the epoch of each offset, even in the gaps of compaction (LOG-COMPACT-4).
    case Copy(m, epochs, _) =>
      || (n.reply == Responded(m) && (m.inRange ==> Describes(epochs, x.TermOf(m.epoch).log, m.from, m.upTo)))
      || (IsAnew(m) && n.reply == Responded(m.(inRange := true)) && MayCopyAnew(x, b, m))
    case _ => true
  }

  // At a gap, a follower may act as if its offset were out of range, and so delete its log (REPL-FORGET-1).
  predicate IsAnew(m: Response) { !m.inRange && m.start < m.from }

  // A leader's log has gaps only in what it began with or has committed. They are gaps in committed records, so an
  // intact replica in the ISR or ELR never meets one. That no other member does is assumed.
  ghost predicate MayCopyAnew(x: Cluster, b: int, m: Response) {
    m.from < |Settled(x.TermOf(m.epoch))| && m.epoch in x.store.last && b !in x.store.last[m.epoch].electable
  }

  function Settled(t: Term): Log { if |t.base| < |t.committed| then t.committed else t.base }

  // A follower that has deleted all its records can't compare them with its leader's. So the last resort must not have
  // lost those records, if the follower fetches or has fetched with such a log. Without a last resort, this is proved.
  opaque ghost predicate EmptyLogsFit(x: Cluster) {
    && (forall b {:trigger x.At(b)} | x.At(b).r.role == Fetching && x.At(b).r.start == x.At(b).r.end ::
          Fits(x.terms, x.At(b).r.epoch, x.At(b).log))
    && forall v | v in x.receipts && WasEmpty(v, x.requests) :: Fits(x.terms, v.epoch, v.log)
  }

  predicate WasEmpty(v: Receipt, requests: set<Request>) {
    Request(v.broker, v.epoch, Span(|v.log|, |v.log|)) in requests
  }

  ghost predicate Fits(terms: Terms, e: int, log: Log) { e in terms && FollowsResort(terms, e) ==> log <= terms[e].log }

  ghost predicate FollowsResort(terms: Terms, e: int) { exists r | r in terms :: r <= e && terms[r].isResort }

  // The broker has been electable ever since a controller chose it as the last resort, or readmitted it with an old
  // disk. It hasn't shown yet that it has the log of a leader, which may be itself, or of an intact witness.
  opaque ghost predicate IsUntried(x: Cluster, b: int, e: int)
    decreases e
  {
    && e >= 0 && e in x.store.last && b in x.store.last[e].electable && !Joined(x.terms, x.receipts, b, e)
    && ((b, e) in x.resorts || IsUntried(x, b, e - 1))
  }

  ghost predicate Acked(receipts: set<Receipt>, b: int, e: int, p: Log) {
    exists v | v in receipts :: v.broker == b && v.epoch == e && p <= v.log
  }

  opaque ghost predicate Joined(terms: Terms, receipts: set<Receipt>, b: int, e: int) {
    e in terms && Acked(receipts, b, e, terms[e].base)
  }

  ghost function Then(x: Cluster, e: Event): Cluster {
    match e
    case Acts(b, a, to, value) => Acted(x, b, a, to, value)
    case Restarts(b, epoch, hw) =>
      var n := x.At(b);
      var r := After(n.r, Stop).(epoch := epoch, hw := hw);
      x.With(b, n.(r := r, reply := NoReply, floor := Max(n.floor, n.reached)))
    // The broker gets no role before the controller has begun a new epoch (CTRL-REBOOT-5).
    case LosesPower(b, end) =>
      var n := x.At(b);
      x.With(b, n.(r := CutAt(n.r, end), log := Take(n.log, end), reply := NoReply,
                   floor := Max(n.floor, n.reached + 1)))
    case Loses(b, disk, log) =>
      var n := x.At(b);
      x.With(b, n.(r := disk, log := log, reply := NoReply, isSuspect := true, floor := Max(n.floor, n.reached)))
        .(audit := x.audit.(harmed := x.audit.harmed + {b}))
    case Reports(b) => x.(audit := x.audit.(reports := x.audit.reports[(b, x.At(b).reached) := x.At(b).log]))
    case Lands(w) => x.(store := Put(x.store, w.next, {}, x.copies))
    case Decides(known, d) =>
      var y := Compared(x, known, d);
      Decided(y.(resorts := x.resorts + ResortIn(y, known, d), audit := Audited(x, known, d)), known, d)
  }

  ghost function IntactWitnesses(x: Cluster, known: Stored, d: Decision): set<int> {
    if !IsCompared(known, d) then {}
    else set w | w in Witnesses(known, d) && !x.At(w).isSuspect && !IsUntried(x, w, known.epoch)
  }

  // For the proof only: a log that contains an intact witness's is as good as that, like the log of a follower.
  ghost function Compared(x: Cluster, known: Stored, d: Decision): Cluster {
    if IntactWitnesses(x, known, d) == {} then x
    else var w :| w in IntactWitnesses(x, known, d); Vouched(x, known.epoch, x.At(w).log)
  }

  ghost function Vouched(x: Cluster, e: int, log: Log): Cluster {
    x.(terms := x.terms[e := Term(log, log, [], 0, false)],
       receipts := x.receipts + set k | k in x.audit.reports && k.1 == e && log <= x.audit.reports[k] ::
         Receipt(k.0, e, log))
  }

  ghost function ResortIn(x: Cluster, known: Stored, d: Decision): Resorts {
    match d
    case Write(_, next, _, _, _, _) =>
      var isVouched := known.leader < 0 && Joined(x.terms, x.receipts, next.leader, known.epoch);
      if next.leader < 0 || next.leader in known.electable || isVouched then {} else {(next.leader, next.epoch)}
    case Readmit(b, _) => if b in known.electable then {(b, known.epoch)} else {}
    case _ => {}
  }

  ghost function Audited(x: Cluster, known: Stored, d: Decision): Audit {
    if !d.Write? then x.audit
    else x.audit.(harmed := x.audit.harmed + d.suspects + Lacking(d.logs),
                  hasGambled := x.audit.hasGambled || IsGamble(x, known, d))
  }

  // An unclean election. Or a comparison that trusts a harmed replica, or one that isn't electable, although its log
  // forks from a witness's: each has records that the other lacks, and the lengths don't tell which were committed.
  ghost predicate IsGamble(x: Cluster, known: Stored, d: Decision)
    requires d.Write?
  {
    if AcceptsLoss(known, d) then d.mayBeUnclean
    else exists b, w | b in Newcomers(known, d) && w in Witnesses(known, d) ::
      (b in x.audit.harmed || b !in known.electable) && Forks(x.audit.reports, (b, known.epoch), (w, known.epoch))
  }

  ghost predicate Forks<K>(logs: map<K, Log>, a: K, b: K) {
    a in logs && b in logs && !(logs[a] <= logs[b]) && !(logs[b] <= logs[a])
  }

  function Decided(x: Cluster, known: Stored, d: Decision): Cluster {
    match d
    case Write(_, next, suspects, _, _, _) =>
      x.(store := Put(x.store, next, if AcceptsLoss(known, d) then known.electable else suspects, x.copies))
    case Command(state) => x.(commands := x.commands + {state})
    case Dismiss(b, epoch) => x.(dismissals := x.dismissals + {(b, epoch)})
    case Readmit(b, _) =>
      x.With(b, x.At(b).(isSuspect := false, floor := Max(x.At(b).floor, known.epoch), since := known.epoch,
                         void := []))
  }

  // A follower has one request at a time (REPL-FENCE-3), so a reply is gone once the follower has moved on.
  ghost function Acted(x: Cluster, b: int, a: Action, to: int, value: int): Cluster {
    var r := x.At(b).r;
    var n := x.At(b).(r := After(r, a));
    var t := x.TermOf(r.epoch);
    match a
    case Obey(state) =>
      var y := x.With(b, n.(reached := Max(n.reached, state.epoch)));
      if state.leader != b || state.epoch in x.terms then y
      else y.(terms := x.terms[state.epoch := Term(n.log, n.log, [], 0, IsUntried(x, b, state.epoch))],
              receipts := x.receipts + {Receipt(b, state.epoch, Take(n.log, r.flushed))})
    case Delete(epoch) => x.With(b, n.(log := [], reply := NoReply, floor := epoch, since := epoch, void := []))
    case Append(epoch, from, upTo) =>
      var log := n.log + Batch(Record(epoch, value), upTo - from);
      x.With(b, n.(log := log, reply := NoReply)).(terms := x.terms[r.epoch := t.(log := log)])
    case Commit(offset, _) =>
      x.With(b, n).(terms := x.terms[r.epoch := t.(committed := Take(n.log, Max(offset, |t.committed|)))],
                    receipts := x.receipts + {Receipt(b, r.epoch, Take(n.log, r.flushed))})
    case Propose(epoch, version, electable, restarted, _) =>
      var next := r.lead.known.(epoch := epoch, electable := electable, restarted := restarted);
      x.With(b, n).(writes := x.writes + {IsrWrite(version, next)})
    case Learn(state) => x.With(b, n).(writes := set w | w in x.writes && w.next.epoch != state.epoch)
    case Answer(m) =>
      x.(terms := x.terms[r.epoch := t.(horizon := r.start)]).With(to, x.At(to).(reply := Answered(m)))
    case Respond(m) => x.With(to, x.At(to).(reply := Responded(m)))
    case Cut(_, offset) => x.With(b, n.(log := Take(n.log, offset)))
    case StartFetching(_) => x.With(b, n.(reply := NoReply))
    case Fetch(epoch, offset) =>
      x.(requests := x.requests + {Request(b, epoch, Span(r.start, offset))},
         receipts := x.receipts + if r.start == r.end || n.log <= t.log then {Receipt(b, epoch, n.log)} else {})
    case Copy(m, _, _) =>
      var sent := Take(x.TermOf(m.epoch).log, n.r.end);
      var log := if n.r.start >= r.end then sent else n.log + sent[|Take(sent, m.from)|..];
      x.With(b, if !IsAnew(m) then n.(log := log, reply := NoReply)
                else n.(log := sent, reply := NoReply, floor := r.epoch, since := r.epoch, void := Settled(t)))
    case _ => x.With(b, n)
  }

  predicate Matches(version: int, s: Store) { version < 0 || version == s.now.version }

  function Put(s: Store, state: Stored, suspects: set<int>, copies: int): Store {
    var next := state.(version := s.now.version + 1);
    var dropped := if |next.electable| >= copies then {} else s.dropped + suspects * s.now.electable - next.electable;
    Store(next, s.ever + {next}, s.last[next.epoch := next], dropped)
  }

  ghost predicate IsReachedIn(x: Cluster, steps: nat)
    decreases steps
  {
    if steps == 0 then IsFirst(x)
    else exists before, e {:trigger Then(before, e)} ::
      IsReachedIn(before, steps - 1) && CanHappen(before, e) && x == Then(before, e)
  }

  opaque ghost predicate IsReachable(x: Cluster) { exists steps: nat :: IsReachedIn(x, steps) }

  // Each leader after epoch `e` and up to epoch `upTo` that came by the last resort had these records when it began.
  ghost predicate ResortsHave(terms: Terms, e: int, upTo: int, p: Log) {
    forall r | r in terms && e < r <= upTo && terms[r].isResort :: p <= terms[r].base
  }

  ghost predicate Describes(epochs: Epochs, log: Log, from: int, upTo: int) {
    forall i | 0 <= i < |log| && from <= i < upTo :: EpochAt(epochs, i) == log[i].epoch
  }

  function Take(log: Log, count: int): Log { log[..Max(0, Min(count, |log|))] }

  function Batch(record: Record, count: int): Log { seq(Max(0, count), _ => record) }
}
