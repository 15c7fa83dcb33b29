// Any number of replicas that do whatever Compaction.dfy allows, each at its own pace. A replica may follow any other,
// and may lose any part of its tail or get any earlier disk back. All that the theorems assume is in `CanHappen`, and
// in the shape of `Cluster`: there is one committed history, which only grows, and with which a replica agrees wherever
// it compacts, copies a gap or is read. Partition.Theorems.dfy shows that for all but what a last resort loses.
include "Compaction.dfy"

module CompactionSystem {
  import opened Compaction

  // A follower has one request in flight at a time (REPL-FENCE-3), so at most one reply is on its way.
  datatype Reply = NoReply | Reply(m: Response)

  datatype Node = Node(log: Log, horizon: Horizon, source: Source, reply: Reply)

  datatype Cluster = Cluster(committed: seq<Entry>, nodes: seq<Node>, backups: set<Log>) {
    function With(b: nat, n: Node): Cluster requires b < |nodes| { this.(nodes := nodes[b := n]) }
  }

  datatype Action =
    | Append
    | Compact(removed: set<int>, horizon: Horizon)
    | Keep(from: int, upTo: int)                      // retention raises the start, and truncation lowers the end
    | BeginAnew(offset: nat)                          // with an empty log
    | Obey(source: Source)                            // gets a leader, which may be the replica itself
    | Fetch(upTo: int)                                // the leader reads its log, and sends the response
    | Copy(horizon: Horizon, copiedUnder: int)
    | BackUp
    | Restart(backup: Log, horizon: Horizon)          // an ordinary restart takes the latest backup

  datatype Event = Commits(entry: Entry) | Acts(b: nat, a: Action)

  const NewNode := Node(Log(0, 0, {}), Horizon(0, 1), Source(-1, 0), NoReply)

  function First(replicas: nat): Cluster { Cluster([], seq(replicas, _ => NewNode), {}) }

  predicate CanHappen(x: Cluster, e: Event) { e.Acts? ==> e.b < |x.nodes| && CanAct(x, e.b, x.nodes[e.b], e.a) }

  predicate CanAct(x: Cluster, b: nat, n: Node, a: Action) {
    match a
    case Append => n.source.leader == b
    case Compact(removed, horizon) => JudgeCompaction(x.committed, n.log, n.horizon, removed, horizon) == Allowed
    case Keep(from, upTo) => n.log.start <= from <= upTo <= n.log.end
    case BeginAnew(_) | BackUp => true
    case Obey(source) => JudgeSource(n.source, source) == Allowed
    case Fetch(upTo) =>
      && IsFollower(x, b, n) && var leader := x.nodes[n.source.leader].log;
      leader.start <= n.log.end <= upTo <= leader.end
    case Copy(horizon, copiedUnder) =>
      && n.reply.Reply? && n.reply.m.part.start == n.log.end
      && JudgeCopy(n.log, n.source, n.reply.m, n.source.(copiedUnder := copiedUnder)) == Allowed
      && JudgeHorizon(n.horizon, n.reply.m.part.gone, horizon) == Allowed
    // A horizon isn't stored. It begins at the log's end, with a version that the clock makes new.
    case Restart(backup, horizon) =>
      backup in x.backups && horizon.offset >= backup.end && horizon.version > n.horizon.version
  }

  predicate IsFollower(x: Cluster, b: nat, n: Node) { 0 <= n.source.leader < |x.nodes| && n.source.leader != b }

  function Then(x: Cluster, e: Event): Cluster
    requires CanHappen(x, e)
  {
    match e
    case Commits(entry) => x.(committed := x.committed + [entry])
    case Acts(b, a) =>
      var n := x.nodes[b];
      if a.BackUp? then x.(backups := x.backups + {n.log}) else x.With(b, After(x, b, n, a))
  }

  function After(x: Cluster, b: nat, n: Node, a: Action): Node
    requires CanAct(x, b, n, a)
  {
    match a
    case Append => n.(log := n.log.(end := n.log.end + 1))
    case Compact(removed, horizon) => n.(log := Without(n.log, removed), horizon := horizon)
    case Keep(from, upTo) => n.(log := Part(n.log, from, upTo))
    case BeginAnew(offset) => n.(log := Log(offset, offset, {}))
    case Obey(source) => n.(source := source, reply := NoReply)
    case Fetch(upTo) =>
      var leader := x.nodes[n.source.leader];
      n.(reply := Reply(Response(Part(leader.log, n.log.end, upTo), leader.horizon)))
    case Copy(horizon, copiedUnder) =>
      Node(Joined(n.log, n.reply.m.part), horizon, n.source.(copiedUnder := copiedUnder), NoReply)
    case BackUp => n
    case Restart(backup, horizon) => Node(backup, horizon, Source(-1, 0), NoReply)
  }

  function Part(log: Log, from: int, upTo: int): Log { Log(from, upTo, set j | j in log.gone && from <= j < upTo) }

  function Joined(log: Log, part: Log): Log { Log(log.start, part.end, log.gone + part.gone) }

  ghost predicate IsReachedIn(x: Cluster, steps: nat)
    decreases steps
  {
    if steps == 0 then x == First(|x.nodes|)
    else exists before, e {:trigger CanHappen(before, e)} ::
      IsReachedIn(before, steps - 1) && CanHappen(before, e) && x == Then(before, e)
  }

  ghost predicate IsReachable(x: Cluster) { exists steps: nat :: IsReachedIn(x, steps) }

  // The log that has lost nothing to compaction or retention.
  function Whole(entries: seq<Entry>): Log { Log(0, |entries|, {}) }

  // The offset of the last committed record of a key that a log has below an offset, or -1.
  function LastOf(entries: seq<Entry>, log: Log, key: int, below: nat): (i: int)
    ensures -1 <= i < below && (i >= 0 ==> IsRecord(entries, i))
  {
    if below == 0 then -1
    else if Shows(entries, log, key, below - 1) then below - 1
    else LastOf(entries, log, key, below - 1)
  }

  predicate Shows(entries: seq<Entry>, log: Log, key: int, i: int) {
    Has(log, i) && IsCommitted(entries, log, i) && entries[i].key == key
  }

  // What a reader with read_committed knows of a key once it has read the log. -1 means deleted or never written.
  function ValueOf(entries: seq<Entry>, log: Log, key: int): int {
    var i := LastOf(entries, log, key, |entries|);
    if i < 0 || entries[i].value < 0 then -1 else entries[i].value
  }
}
