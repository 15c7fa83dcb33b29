using System.Globalization;
using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Storage;

/// <summary>Manages the directory in which a broker stores its partition logs and checkpoints.</summary>
public sealed partial class LogFolder
{
    internal const string CleanShutdown = ".kafka_cleanshutdown", BootIdFile = ".boot-id";

    private readonly IDisk _disk;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly SortedDictionary<PartitionId, PartitionLog> _logs = [];
    private readonly string? _bootId;
    private readonly LogLedger _ledger;
    private readonly SortedSet<PartitionId> _lost = [], _restored = [];
    private volatile bool _isTailKeptMarked;

    /// <summary>True if the broker's last shutdown was clean. Also true for a new directory without logs. If the value
    /// is false, the last write to each log can be incomplete.</summary>
    public bool StoppedCleanly { get; }

    /// <summary>Whether unflushed records are certain to have survived the broker's restart. The value is true after a
    /// clean shutdown, or if only the process crashed and the machine kept running.</summary>
    public bool TailKept { get; }

    /// <summary>The partitions whose logs have lost records since the broker last ran, or are marked as restored.
    /// </summary>
    public LostLogs Lost => new([.. _lost.Union(_restored).Order()]);

    /// <summary>The logs of all partitions, ordered by name.</summary>
    public IReadOnlyDictionary<PartitionId, PartitionLog> Logs => _logs;

    /// <summary>Saves the machine's boot id in the log directory. If the boot id is the same after a broker crash, the
    /// machine hasn't rebooted, so even unflushed records have survived.</summary>
    /// <remarks>After a power failure, call this method only when the controller knows that this broker may have lost
    /// records.</remarks>
    public void MarkTailKept()
    {
        if (_disk.Exists(RestoredFolder.Mark))
        {
            _disk.Delete(RestoredFolder.Mark);
            _disk.FlushFolder("");
        }
        if (_bootId is not null) TextFile.Replace(_disk, BootIdFile, _bootId + "\n");
        _isTailKeptMarked = true;
    }

    /// <summary>Whether enough file descriptors are left to create another log.</summary>
    public bool HasRoomForLogs => _disk.HasRoomForFiles;

    internal SetAsideRecords SetAside { get; }

    internal FlushMark FlushMark { get; }

    /// <summary>Null if nobody watches the disk's free space.</summary>
    internal DiskReserve? Reserve { get; set; }

    /// <inheritdoc cref="DiskReserve.IsFull"/>
    internal bool IsFull => Reserve is { IsFull: true };

    /// <summary>Creates an empty log for a partition.</summary>
    /// <param name="isNew">Whether the partition itself is new, so that no records can be missing.</param>
    /// <exception cref="UserError">Something else has the name of the partition's folder.</exception>
    public PartitionLog Create(PartitionId partition, LogSettings settings, bool isNew = true)
    {
        if (!IsFree(partition)) throw NameIsTaken(partition);
        // The checkpoint files can still describe a deleted log with the same name.
        LowerCheckpoints(partition, end: 0);
        if (CanDoWithoutFolder(partition))
        {
            var empty = PartitionLog.WithoutFolder(_disk, _clock, partition.ToString(), settings, _log);
            Note(partition, empty);
            return _logs[partition] = empty;
        }
        var log = PartitionLog.Open(_disk, _clock, partition.ToString(), settings, stoppedCleanly: true,
            recoveryPoint: 0, startOffset: 0, _log);
        log.PreallocateIfAsked();
        _disk.FlushFolder("");
        log.Entry = _ledger.Entries.GetValueOrDefault(partition) ?? _ledger.Add(partition);
        log.IsIncomplete = !isNew && _lost.Contains(partition);
        log.UpdateLedger();
        return _logs[partition] = log;
    }

    internal bool Lists(PartitionId partition) => _ledger.Entries.ContainsKey(partition);

    /// <summary>Asks the file system whether a new log can have its folder here. Only the file system knows which
    /// names it takes for the same.</summary>
    [Rule("LOG-DIR-4")]
    internal bool IsFree(PartitionId partition) =>
        !_disk.Exists(partition.ToString()) && _disk.List(partition.ToString()).Count == 0;

    internal UserError NameIsTaken(PartitionId partition)
    {
        var (name, names) = (partition.ToString(), _disk.List(""));
        var twin = names.FirstOrDefault(other => other.Equals(name, StringComparison.OrdinalIgnoreCase));
        return new(twin is null || names.Contains(name)
            ? $"{Path.Combine(_disk.Root, name)} exists, and isn't a log of this broker. Move it out of log.dirs"
            : $"the file system of {_disk.Root} ignores case, so {name} would share its folder with {twin}. Delete "
                + $"the topic {partition.Topic}, and choose a name that differs in more than case");
    }

    /// <summary>Deletes a partition's log, if the log exists. The log's folder is renamed first, so that a crash can't
    /// leave an incomplete log.</summary>
    public void Delete(PartitionId partition)
    {
        if (Remove(partition, LogFiles.DeletedFolderSuffix) is { } aside) DeleteFiles(aside);
    }

    /// <summary>Forgets a partition, and renames its log's folder. Returns the new name, or null if there is none.
    /// </summary>
    internal string? Remove(PartitionId partition, string kind) => RemoveAll([partition], kind).FirstOrDefault();

    /// <summary>Does that for many partitions with two flushes. The ledger must forget a log before its folder goes.
    /// </summary>
    internal List<string> RemoveAll(IReadOnlyList<PartitionId> partitions, string kind)
    {
        var wasListed = false;
        foreach (var partition in partitions) wasListed |= _ledger.Erase(partition);
        if (wasListed) _ledger.Flush();
        List<string> aside = [];
        foreach (var partition in partitions)
        {
            _highWatermarks.Remove(partition);
            _journal.Remove(partition);
            if (_logs.Remove(partition, out var log) && log.HasFolder)
                aside.Add(log.CloseAndRename(LogFiles.NameAside(partition, kind)));
        }
        if (aside is not []) _disk.FlushFolder("");
        return aside;
    }

    /// <summary>Renames a log's folder as stray, and returns the new name. The ledger keeps its entry, so later starts
    /// report the loss too.</summary>
    internal string SetAsideAsLost(PartitionId partition)
    {
        _logs.Remove(partition, out var log);
        _highWatermarks.Remove(partition);
        _journal.Remove(partition);
        _lost.Add(partition);
        var aside = log!.CloseAndRename(LogFiles.NameAside(partition, LogFiles.StrayFolderSuffix));
        _disk.FlushFolder("");
        return aside;
    }

    /// <summary>Deletes a folder that has been set aside. Any thread may call this method.</summary>
    internal void DeleteFiles(string folder)
    {
        if (!LogFiles.DeleteLog(_disk, folder))
            _log.LogWarning("{Folder}: the partition is deleted, but its folder stays, because it holds files that no "
                + "broker made", LogFiles.Shown(_disk, folder));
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
        _journal.Flush();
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
        _journal.Dispose();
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
