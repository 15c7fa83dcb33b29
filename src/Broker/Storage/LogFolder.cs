using System.Globalization;
using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Storage;

/// <summary>Manages the directory in which a broker stores its partition logs and checkpoints.</summary>
public sealed partial class LogFolder
{
    private const string CleanShutdown = ".kafka_cleanshutdown", BootIdFile = ".boot-id", DeleteSuffix = "-delete";
    private const string RecopyText =
        "The broker copies these logs from other replicas before it joins the ISR or leads";
    private const int MaxNameLength = 255, MaxListed = 5;

    private readonly IDisk _disk;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly SortedDictionary<PartitionId, PartitionLog> _logs = [];
    private readonly string? _bootId;
    private readonly LogLedger _ledger;
    private readonly SortedSet<PartitionId> _lost = [];
    private volatile bool _isTailKeptMarked;

    private LogFolder(IDisk disk, IClock clock, ILogger log, string? bootId, bool stoppedCleanly, bool tailKept)
    {
        (_disk, _clock, _log, _bootId, StoppedCleanly, TailKept) = (disk, clock, log, bootId, stoppedCleanly, tailKept);
        _highWatermarkFile = new(disk, OffsetCheckpoint.HighWatermark);
        _recoveryPointFile = new(disk, OffsetCheckpoint.RecoveryPoint);
        _logStartFile = new(disk, OffsetCheckpoint.LogStart);
        _ledger = LogLedger.Open(disk);
    }

    /// <summary>True if the broker's last shutdown was clean. Also true for a new directory without logs. If the value
    /// is false, the last write to each log can be incomplete.</summary>
    public bool StoppedCleanly { get; }

    /// <summary>Whether unflushed records are certain to have survived the broker's restart. The value is true after a
    /// clean shutdown, or if only the process crashed and the machine kept running.</summary>
    public bool TailKept { get; }

    /// <summary>The partitions whose logs have lost records since the broker last ran.</summary>
    public LostLogs Lost => new([.. _lost]);

    /// <summary>The logs of all partitions, ordered by name.</summary>
    public IReadOnlyDictionary<PartitionId, PartitionLog> Logs => _logs;

    /// <summary>Opens all partition logs in the log directory. Also deletes the file that marks the last shutdown as
    /// clean.</summary>
    /// <param name="settingsOf">Returns the settings of a topic.</param>
    /// <param name="bootId">An id that the machine gets with each restart, or null if there is none.</param>
    /// <param name="assigned">The partitions that are assigned to this broker in ZooKeeper. They are only needed if
    /// <see cref="HasLedger"/> is false.</param>
    /// <exception cref="CorruptFileException">A file has a fault that no interrupted write explains.</exception>
    [Rule("LOG-RECOVER-4")]
    public static LogFolder Open(IDisk disk, IClock clock, Func<string, LogSettings> settingsOf, string? bootId,
        ILogger log, IReadOnlyCollection<PartitionId>? assigned = null)
    {
        var names = disk.List("");
        var isNew = !names.Any(name => TryParse(name) is not null);
        var stoppedCleanly = isNew || disk.Exists(CleanShutdown);
        var tailKept = stoppedCleanly
            || (bootId is not null && disk.Exists(BootIdFile) && TextFile.Read(disk, BootIdFile).Trim() == bootId);
        var hasLedger = HasLedger(disk);
        var folder = new LogFolder(disk, clock, log, bootId, stoppedCleanly, tailKept);
        if (!folder.StoppedCleanly)
            log.LogWarning("{Folder}: the last shutdown wasn't clean, so the broker now verifies the end of each log",
                disk.Root);

        foreach (var name in names)
        {
            if (name.EndsWith(DeleteSuffix, StringComparison.Ordinal)) disk.DeleteFolder(name);
            if (TryParse(name) is not { } partition) continue;
            folder._logs[partition] = PartitionLog.Open(
                disk, clock, name, settingsOf(partition.Topic), folder.StoppedCleanly,
                folder._recoveryPointFile.HighestOf(partition), folder._logStartFile.HighestOf(partition), log,
                lostPower: !tailKept, folder._ledger.Entries.GetValueOrDefault(partition));
        }
        folder.FindLost(hasLedger ? [] : assigned ?? []);
        folder.RecoverCheckpoints();
        if (tailKept) folder.MarkTailKept();
        disk.Delete(CleanShutdown);
        disk.FlushFolder("");
        return folder;
    }

    /// <summary>Returns whether the directory contains an undamaged file <c>log-ledger</c>, which lists all partition
    /// logs. A new directory doesn't have this file.</summary>
    public static bool HasLedger(IDisk disk) => LogLedger.IsIntact(disk);

    /// <summary>Compares the partition logs with the file <c>log-ledger</c>, to find logs that are missing or too
    /// short.</summary>
    /// <param name="assigned">The partitions that ZooKeeper assigns to this broker, if <c>log-ledger</c> was missing or
    /// damaged. Otherwise empty.</param>
    [Rule("LOG-LEDGER-2")]
    private void FindLost(IReadOnlyCollection<PartitionId> assigned)
    {
        foreach (var partition in assigned.Where(p => !_logs.ContainsKey(p) && !_ledger.Entries.ContainsKey(p)))
            _ledger.Add(partition).Set(LogLedger.Unknown, 0, 0);
        foreach (var (partition, log) in _logs)
        {
            var isInLedger = _ledger.Entries.TryGetValue(partition, out var entry);
            log.Entry = entry ??= _ledger.Add(partition);
            log.IsIncomplete = log.HasLostData || (isInLedger && HasLost(log, entry));
            if (log.IsIncomplete) _lost.Add(partition);
            if (log.HasLostData) entry.Set(LogLedger.Unknown, 0, 0);
            log.UpdateLedger();
        }
        _lost.UnionWith(_ledger.Entries.Keys.Where(partition => !_logs.ContainsKey(partition)));
        _ledger.Flush();
        foreach (var log in _logs.Values) if (log.HasLostData) log.CutTails();
        ReportLost();
    }

    private void ReportLost()
    {
        var missing = _lost.Where(partition => !_logs.ContainsKey(partition)).ToArray();
        if (missing.Length > 0)
        {
            var listed = string.Join(", ", missing.Take(MaxListed)) + (missing.Length > MaxListed ? ", …" : "");
            _log.LogError("{Folder}: the folders of {Count} partitions that this broker stored are missing: "
                + "{Partitions}. {Consequence}",
                _disk.Root, missing.Length, listed, RecopyText);
        }
        foreach (var partition in _lost.Except(missing))
        {
            var (now, before) = (_logs[partition], _ledger.Entries[partition]);
            var had = before.End == LogLedger.Unknown ? "more" : $"{before.Segments} up to offset {before.End}";
            _log.LogError("{Folder}: records are missing. The log has {Segments} segments up to offset {End}, but it "
                + "had {Before}. {Consequence}",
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

    /// <summary>Saves the machine's boot id in the log directory. If the boot id is the same after a broker crash, the
    /// machine hasn't rebooted, so even unflushed records have survived.</summary>
    /// <remarks>After a power failure, call this method only when the controller knows that this broker may have lost
    /// records.</remarks>
    public void MarkTailKept()
    {
        if (_bootId is not null) TextFile.Replace(_disk, BootIdFile, _bootId + "\n");
        _isTailKeptMarked = true;
    }

    /// <summary>Whether enough file descriptors are left to create another log.</summary>
    public bool HasRoomForLogs => _disk.HasRoomForFiles;

    /// <summary>Creates an empty log for a partition.</summary>
    /// <param name="isNew">Whether the partition itself is new, so that no records can be missing.</param>
    public PartitionLog Create(PartitionId partition, LogSettings settings, bool isNew = true)
    {
        // The checkpoint files can still describe a deleted log with the same name.
        LowerCheckpoints(partition, end: 0);
        var log = PartitionLog.Open(_disk, _clock, partition.ToString(), settings, stoppedCleanly: true,
            recoveryPoint: 0, startOffset: 0, _log);
        _disk.FlushFolder("");
        log.Entry = _ledger.Entries.GetValueOrDefault(partition) ?? _ledger.Add(partition);
        log.IsIncomplete = !isNew && _lost.Contains(partition);
        log.UpdateLedger();
        return _logs[partition] = log;
    }

    /// <summary>Deletes a partition's log, if the log exists. The log's folder is renamed first, so that a crash can't
    /// leave an incomplete log.</summary>
    public void Delete(PartitionId partition)
    {
        _highWatermarks.Remove(partition);
        _ledger.Remove(partition);
        if (!_logs.Remove(partition, out var log)) return;
        var suffix = $".{Guid.NewGuid():N}{DeleteSuffix}";
        var name = partition.ToString();
        var aside = log.CloseAndRename(name[..Math.Min(name.Length, MaxNameLength - suffix.Length)] + suffix);
        _disk.FlushFolder("");
        _disk.DeleteFolder(aside);
    }

    /// <summary>Flushes all logs to disk and closes their files. Then creates a file that marks the shutdown as
    /// clean.</summary>
    /// <remarks>After a power failure, no shutdown counts as clean until the controller has removed this broker from
    /// the ISRs. Otherwise, the next start would hide the lost records from the controller.</remarks>
    [Rule("CTRL-REBOOT-2")]
    public async Task CloseAsync()
    {
        await CheckpointHighWatermarksAsync().ConfigureAwait(false);
        foreach (var log in _logs.Values)
        {
            log.Seal();
            log.Flush();
            log.UpdateLedger();
        }
        _ledger.Flush();
        await CheckpointLogsAsync().ConfigureAwait(false);
        Abandon();
        if (!_isTailKeptMarked) return;
        using (_disk.Open(CleanShutdown, create: true)) { }
        _disk.FlushFolder("");
    }

    /// <summary>Closes all files without flushing them, as if the process had been killed.</summary>
    public void Abandon()
    {
        foreach (var log in _logs.Values) log.Dispose();
        _ledger.Dispose();
    }

    /// <summary>Returns the partition to which a folder belongs, or null if the folder's name isn't the name of a
    /// partition.</summary>
    internal static PartitionId? TryParse(string name)
    {
        var dash = name.LastIndexOf('-');
        if (dash <= 0) return null;
        return int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            ? new(name[..dash], partition)
            : null;
    }
}
