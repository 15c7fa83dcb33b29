// What a replica may remove from a compacted log, and which gaps a follower may copy. This file is compiled, and judges
// the real followers and the real log cleaner. Compaction.System.dfy builds a cluster from the same functions.
//
// Partition.dfy is about what each offset holds, and this model about which offsets a replica still has. So a log is
// only a set of offsets here, and `entries` says what was committed at each. Nothing says when to compact.
module Compaction {
  datatype Guard =
    | Allowed
    | CompactsOnlyCommitted | KeepsOpenTransactions | KeepsLatestValues | TombstoneOutlivesValues
    | MarkerOutlivesRecords | HorizonCoversGaps | VersionChanges
    | CopyMissesNothing | CopyBeganEmpty | CopyHasOneLeader

  // A negative value is a tombstone, and a negative producer writes no transactions.
  datatype Entry = Record(key: int, value: int, producer: int) | Marker(producer: int, commits: bool)

  // The offsets from `start` up to `end`, except those that are `gone`.
  datatype Log = Log(start: int, end: int, gone: set<int>)

  // From `offset` on, a log has forgotten nothing. `version` rises whenever it may have forgotten more.
  datatype Horizon = Horizon(offset: int, version: int)

  // A part of the leader's log, with the horizon that it had at that moment.
  datatype Response = Response(part: Log, horizon: Horizon)

  // `copiedUnder` is the version of the leader's horizon when the replica's log was empty, or 0.
  datatype Source = Source(leader: int, copiedUnder: int)

  // One compaction removes some offsets, and leaves the replica with the horizon `next`.
  function JudgeCompaction(entries: seq<Entry>, log: Log, was: Horizon, removed: set<int>, next: Horizon): Guard {
    // LOG-COMPACT-1: compaction removes only committed records and markers.
    if !(forall j | j in removed :: Has(log, j) && 0 <= j < |entries|) then CompactsOnlyCommitted else
    // LOG-COMPACT-1: the records of an open transaction stay.
    if !(forall j | j in removed && IsRecord(entries, j) :: !IsOpen(entries, log, j)) then KeepsOpenTransactions else
    var forgotten, rest := Forgotten(entries, log, removed), Without(log, removed);
    // LOG-COMPACT-2: a value goes only if it was aborted, or a later committed record has its key.
    if !(forall j | j in forgotten && IsRecord(entries, j) :: entries[j].value < 0) then KeepsLatestValues else
    // LOG-COMPACT-3: a key's last tombstone goes only with or after all its earlier records.
    if !(forall j, i | j in forgotten && 0 <= i < j && Has(rest, i) :: !Follows(entries, i, j))
    then TombstoneOutlivesValues else
    // LOG-TXN-2: a marker goes only with or after all records of its transaction.
    if !(forall j, i | j in forgotten && 0 <= i < j && Has(rest, i) :: !Ends(entries, log, i, j))
    then MarkerOutlivesRecords else
    JudgeHorizon(was, forgotten, next)
  }

  // A replica can't tell what the gaps of a copy once held, so it counts all of them as `forgotten`.
  function JudgeHorizon(was: Horizon, forgotten: set<int>, next: Horizon): Guard {
    // REPL-FORGET-1: a log's horizon stays beyond all that the log may have forgotten.
    if !(was.offset <= next.offset && forall j | j in forgotten :: j < next.offset) then HorizonCoversGaps else
    // REPL-FORGET-1: the horizon's version rises whenever the log may have forgotten more.
    if !(if forgotten == {} then was.version <= next.version else was.version < next.version) then VersionChanges else
    Allowed
  }

  // A follower appends a response, and then has the source `next`.
  function JudgeCopy(log: Log, was: Source, m: Response, next: Source): Guard {
    // REPL-FORGET-1: a follower copies a gap below the horizon only if nothing was forgotten since its log was empty.
    if !(IsEmpty(log) || was.copiedUnder == m.horizon.version || forall j | j in m.part.gone :: j >= m.horizon.offset)
    then CopyMissesNothing else
    JudgeSource(if IsEmpty(log) then was.(copiedUnder := m.horizon.version) else was, next)
  }

  // Judges any other step of a replica.
  function JudgeSource(was: Source, next: Source): Guard {
    // REPL-FORGET-1: a follower notes the version of a horizon only when it copies into an empty log.
    if !(next.copiedUnder in {0, was.copiedUnder}) then CopyBeganEmpty else
    // REPL-FORGET-1: a follower drops that note when its leader changes.
    if !(next.leader == was.leader || next.copiedUnder == 0) then CopyHasOneLeader else
    Allowed
  }

  predicate Has(log: Log, i: int) { log.start <= i < log.end && i !in log.gone }

  predicate IsEmpty(log: Log) { log.start == log.end }

  function Without(log: Log, removed: set<int>): Log { log.(gone := log.gone + removed) }

  // The rest says how a replica reads its own log. It can't see a marker that is gone.
  predicate IsRecord(entries: seq<Entry>, i: int) { 0 <= i < |entries| && entries[i].Record? }

  predicate Follows(entries: seq<Entry>, i: int, j: int) {
    i < j && IsRecord(entries, i) && IsRecord(entries, j) && entries[i].key == entries[j].key
  }

  predicate IsLaterMarker(entries: seq<Entry>, i: int, m: int) {
    IsRecord(entries, i) && i < m < |entries| && entries[m].Marker? && entries[m].producer == entries[i].producer >= 0
  }

  // A transaction ends with the next marker of its producer.
  predicate Ends(entries: seq<Entry>, log: Log, i: int, m: int) {
    && IsLaterMarker(entries, i, m) && Has(log, m)
    && forall k | i < k < m && IsLaterMarker(entries, i, k) :: !Has(log, k)
  }

  predicate IsCommitted(entries: seq<Entry>, log: Log, i: int) {
    && IsRecord(entries, i)
    && (entries[i].producer < 0 || exists m | i < m < |entries| :: Ends(entries, log, i, m) && entries[m].commits)
  }

  predicate IsAborted(entries: seq<Entry>, log: Log, i: int) {
    exists m | i < m < |entries| :: Ends(entries, log, i, m) && !entries[m].commits
  }

  predicate IsOpen(entries: seq<Entry>, log: Log, i: int) {
    IsRecord(entries, i) && !IsCommitted(entries, log, i) && !IsAborted(entries, log, i)
  }

  function Forgotten(entries: seq<Entry>, log: Log, removed: set<int>): set<int> {
    set j | j in removed && !IsObsolete(entries, log, j)
  }

  // No reader needs the record, even one that has seen earlier records.
  predicate IsObsolete(entries: seq<Entry>, log: Log, i: int) {
    || IsAborted(entries, log, i)
    || exists j | i < j < |entries| :: Follows(entries, i, j) && Has(log, j) && IsCommitted(entries, log, j)
  }
}
