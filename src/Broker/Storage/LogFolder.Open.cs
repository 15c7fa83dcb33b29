using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>Opens the logs of a directory when the broker starts, and finds out which of them have lost records.
/// </summary>
public sealed partial class LogFolder
{
    private const string RecopyText =
        "The broker copies these logs from other replicas before it joins the ISR or leads, unless none is intact";
    private const int MaxListed = 5;

    /// <summary>Opens the directory's ledger and checkpoints. <see cref="OpenLogs"/> and
    /// <see cref="CompleteOpening"/> must follow.</summary>
    /// <param name="forgotten">Partitions that the broker should have, although no directory knows them.</param>
    internal LogFolder(FolderSurvey found, IClock clock, ILogger log, string? bootId, bool stoppedCleanly,
        bool tailKept, IReadOnlyList<PartitionId> forgotten, StartFaults faults)
    {
        (_disk, _clock, _log, _bootId) = (found.Disk, clock, log, bootId);
        (StoppedCleanly, TailKept) = (stoppedCleanly, tailKept);
        _highWatermarkFile = new(_disk, OffsetCheckpoint.HighWatermark, faults);
        _recoveryPointFile = new(_disk, OffsetCheckpoint.RecoveryPoint, faults);
        _logStartFile = new(_disk, OffsetCheckpoint.LogStart, faults);
        _logStartCopy = new(_disk, OffsetCheckpoint.LogStartCopy, faults);
        if (!faults.HasAny) CompareLogStarts();
        _ledger = LogLedger.Open(_disk, forgotten);
        _journal = new(_disk, found.Notes);
        (SetAside, FlushMark) = (new(_disk), new(_disk));
        if (found.HasBeenAway && found.Listed.Count > 0) DistrustLogs();
    }

    /// <summary>Opens all partition logs in the log directory. Also deletes the file that marks the last shutdown as
    /// clean.</summary>
    /// <param name="settingsOf">Returns the settings of a topic.</param>
    /// <param name="bootId">An id that the machine gets with each restart, or null if there is none.</param>
    /// <param name="assigned">The partitions that are assigned to this broker in ZooKeeper. They are only needed if
    /// <see cref="HasLedger"/> is false.</param>
    /// <exception cref="UserError">The directory holds something that the broker must not open.</exception>
    /// <exception cref="CorruptFileException">A file has a fault that no interrupted write explains.</exception>
    public static LogFolder Open(IDisk disk, IClock clock, Func<string, LogSettings> settingsOf, string? bootId,
        ILogger log, IReadOnlyCollection<PartitionId>? assigned = null)
    {
        var found = new FolderSurvey(disk);
        return LogFolders.Open([found], clock, settingsOf, bootId, log, found.HasLedger ? [] : assigned ?? []).All[0];
    }

    /// <summary>Returns whether the directory contains an undamaged file <c>log-ledger</c>, which lists all partition
    /// logs. A new directory doesn't have this file.</summary>
    public static bool HasLedger(IDisk disk) => LogLedger.IsIntact(disk);

    internal static bool WasStoppedCleanly(IDisk disk) => disk.Exists(CleanShutdown);

    internal static bool HasKeptTail(IDisk disk, string? bootId) => WasStoppedCleanly(disk)
        || (bootId is not null && disk.Exists(BootIdFile) && TextFile.Read(disk, BootIdFile).Trim() == bootId
            && !RestoredFolder.MayBeMixed(disk));

    /// <summary>Deletes what would be outdated after a run of Kafka: our own notes if it has just had one, and Kafka's
    /// marks, by which the next start would think so again.</summary>
    [Rule("LOG-DIR-7")]
    internal static void TakeFromKafka(FolderSurvey found)
    {
        var disk = found.Disk;
        string[] notes = [BootIdFile, OffsetCheckpoint.LogStartCopy, LogJournal.Name, LogLedger.Name, FlushMark.Name];
        foreach (var name in found.IsBackFromKafka ? notes : [])
        {
            disk.Delete(name);
            disk.FlushFolder("");
        }
        if (disk.Exists(KafkaLeftovers.CleanerCheckpoint)) disk.Delete(KafkaLeftovers.CleanerCheckpoint);
        if (WasStoppedCleanly(disk) && TextFile.Read(disk, CleanShutdown) != "")
            TextFile.Replace(disk, CleanShutdown, "");
    }

    /// <summary>Moves the checkpoints and the ledger lines of partitions from another directory to this one. They are
    /// on this disk before they leave the other.</summary>
    [Rule("LOG-DIR-1")]
    internal void TakeOver(IReadOnlyList<PartitionId> partitions, LogFolder from)
    {
        if (partitions.Count == 0) return;
        foreach (var (own, other) in CheckpointFiles.Zip(from.CheckpointFiles)) own.TakeOver(partitions, other);
        foreach (var partition in partitions)
        {
            if (from._lost.Remove(partition)) _lost.Add(partition);
            if (Lists(partition) || !from._ledger.Entries.TryGetValue(partition, out var entry)) continue;
            _ledger.Add(partition, entry.End, entry.Durable, entry.Segments);
        }
        _ledger.Flush();
        foreach (var partition in partitions) from._ledger.Remove(partition);
    }

    internal void OpenLogs(FolderSurvey found, Func<string, LogSettings> settingsOf, StartFaults faults)
    {
        if (!StoppedCleanly)
            _log.LogWarning("{Folder}: the last shutdown wasn't clean, so the broker now verifies the end of each log",
                _disk.Root);
        foreach (var name in found.Strangers)
            _log.LogWarning("{Folder} isn't a partition, so the broker leaves it alone", LogFiles.Shown(_disk, name));
        foreach (var name in found.Deleted) DeleteFiles(name);
        foreach (var name in found.Swapping) KafkaLeftovers.FinishCompaction(_disk, name, _log);
        foreach (var partition in found.Partitions)
        {
            if (!Lists(partition)) TakeFromKafka(partition, found.MayBeKafkas && settingsOf(partition.Topic).Compacts);
            faults.Try(() => _logs[partition] = PartitionLog.Open(
                _disk, _clock, partition.ToString(), settingsOf(partition.Topic), StoppedCleanly,
                _recoveryPointFile.HighestOf(partition), _logStartFile.HighestOf(partition), _log,
                lostPower: !TailKept, _ledger.Entries.GetValueOrDefault(partition),
                _highWatermarkFile.HighestOf(partition)));
        }
    }

    private void TakeFromKafka(PartitionId partition, bool mayHaveGaps)
    {
        var (folder, recoveryPoint) = (partition.ToString(), _recoveryPointFile.HighestOf(partition));
        KafkaLeftovers.TrimZeros(_disk, folder, recoveryPoint);
        if (mayHaveGaps && KafkaLeftovers.CompactedUpTo(_disk, folder, recoveryPoint) is var flushed
            && flushed > recoveryPoint)
            _recoveryPointFile.Set(partition, flushed);
    }

    internal void CompleteOpening(FolderSurvey found, Func<string, LogSettings> settingsOf, bool isAnotherOffline)
    {
        FindLost();
        ReportLost(isAnotherOffline);
        RecoverCheckpoints();
        ApplyJournal(found, settingsOf);
        if (!TailKept && RestoredFolder.MayBeMixed(_disk)) RestoredFolder.ForgetEmptyEpochs(_logs.Values);
        if (_disk.Exists(RestoredFolder.Mark)) _restored.UnionWith(_logs.Keys);
        if (TailKept) MarkTailKept();
        if (TailKept && _logs.Values.All(log => log.Settings.FlushMessages <= 1)) FlushMark.Set();
        _disk.Delete(CleanShutdown);
        _disk.FlushFolder("");
    }

    /// <summary>While this directory was away, the broker may have acknowledged records of its partitions elsewhere.
    /// </summary>
    [Rule("LOG-DIR-2")]
    private void DistrustLogs()
    {
        _log.LogWarning("{Folder}: by the files {File}, the broker has run without this folder, so its logs may be "
            + "outdated", _disk.Root, FolderSet.Name);
        foreach (var entry in _ledger.Entries.Values) entry.Set(LogLedger.Unknown, entry.Durable, entry.Segments);
        _ledger.Flush();
    }

    /// <summary>Compares the partition logs with the file <c>log-ledger</c>, to find logs that are missing or too
    /// short.</summary>
    [Rule("LOG-LEDGER-2")]
    private void FindLost()
    {
        foreach (var (partition, log) in _logs)
        {
            var isInLedger = _ledger.Entries.TryGetValue(partition, out var entry);
            log.Entry = entry ??= _ledger.Add(partition);
            log.IsIncomplete = log.HasLostData || (isInLedger && HasLost(log, entry));
            if (log.IsIncomplete) _lost.Add(partition);
            if (log.HasLostData) entry.NoteLoss();
            log.UpdateLedger();
        }
        _lost.UnionWith(_ledger.Entries.Keys.Where(partition => !_logs.ContainsKey(partition)));
        _ledger.Flush();
        foreach (var log in _logs.Values) if (log.HasLostData) log.CutTails();
    }

    /// <param name="isAnotherOffline">Whether an offline directory may hold the logs that are missing here.</param>
    private void ReportLost(bool isAnotherOffline)
    {
        var missing = _lost.Where(partition => !_logs.ContainsKey(partition)).ToArray();
        if (missing.Length > 0 && !isAnotherOffline)
        {
            var listed = string.Join(", ", missing.Take(MaxListed)) + (missing.Length > MaxListed ? ", …" : "");
            _log.LogError("{Folder}: the folders of {Count} partitions that its log-ledger lists are missing: "
                + "{Partitions}. {Consequence}",
                _disk.Root, missing.Length, listed, RecopyText);
        }
        foreach (var partition in _lost.Except(missing))
        {
            var (now, before) = (_logs[partition], _ledger.Entries[partition]);
            var had = before.End == LogLedger.Unknown ? "more" : $"{before.Segments} up to offset {before.End}";
            _log.LogError("{Folder}: records are missing. The log has {Segments} segments up to offset {End}, but it "
                + "had {Before}, says log-ledger. {Consequence}",
                Path.Combine(_disk.Root, now.Folder), now.SegmentCount, now.EndOffset, had, RecopyText);
        }
    }

    /// <summary>Returns whether a partition's log is missing data that should have survived the broker's restart.
    /// Flushed records and segment files must always survive. Unflushed records must survive too, unless the machine
    /// may have lost power.</summary>
    private bool HasLost(PartitionLog log, LedgerEntry before) =>
        before.End == LogLedger.Unknown
        || log.LacksSegments
        || log.EndOffset < (TailKept ? before.End : before.Durable);
}
