using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Storage;

/// <summary>The logs of a broker in all its log directories. Each partition is in one directory, together with its
/// line in that directory's ledger and its checkpoints.</summary>
internal sealed partial class LogFolders(params LogFolder[] folders)
{
    public IReadOnlyList<LogFolder> All => folders;

    /// <inheritdoc cref="LogFolder.TailKept"/>
    public bool TailKept => folders[0].TailKept;

    /// <summary>The partitions whose logs have lost records. An offline directory may come back, so it loses none.
    /// </summary>
    public LostLogs Lost => new([.. folders.SelectMany(folder => folder.Lost.Partitions).Except(Offline).Order()]);

    public IEnumerable<KeyValuePair<PartitionId, PartitionLog>> Logs => folders.SelectMany(folder => folder.Logs);

    /// <summary>The paths of the log directories without which the broker runs.</summary>
    public ImmutableArray<string> OfflineDirs { get; private set; } = [];

    /// <summary>The partitions whose logs may be in those directories. Any thread may read this.</summary>
    public ImmutableHashSet<PartitionId> Offline { get; private set; } = [];

    /// <inheritdoc cref="LogFolder.HasRoomForLogs"/>
    public bool HasRoomForLogs => folders[0].HasRoomForLogs;

    /// <summary>Opens the logs in all directories of <c>log.dirs</c>, which must be locked.</summary>
    /// <param name="assigned">The partitions that ZooKeeper assigns to this broker, if
    /// <see cref="LogDirs.NeedsAssignment"/>. Otherwise empty.</param>
    /// <exception cref="UserError">A directory holds something that the broker must not open.</exception>
    /// <exception cref="CorruptFileException">A file has a fault that no interrupted write explains.</exception>
    public static LogFolders Open(LogDirs dirs, IClock clock, Func<string, LogSettings> settingsOf, string? bootId,
        ILogger log, IReadOnlyCollection<PartitionId> assigned)
    {
        var folders = Open(dirs.Surveys, clock, settingsOf, bootId, log, assigned, !dirs.States.Offline.IsEmpty);
        dirs.Remember();
        foreach (var folder in folders.All) folder.Reserve = dirs.States.ReserveIn(folder.Name);
        if (dirs.States.Offline is not [_, ..] offline) return folders;
        folders.OfflineDirs = [.. offline.Select(one => one.Root)];
        folders.Offline = [.. offline.SelectMany(one => one.Partitions).Concat(folders.Lost.Partitions)
            .Where(partition => folders.HomeOf(partition) is null)];
        return folders;
    }

    [Rule("LOG-DIR-2"), Rule("LOG-RECOVER-4"), Rule("LOG-RECOVER-7")]
    public static LogFolders Open(IReadOnlyList<FolderSurvey> found, IClock clock, Func<string, LogSettings> settingsOf,
        string? bootId, ILogger log, IReadOnlyCollection<PartitionId> assigned, bool isAnotherOffline = false)
    {
        foreach (var one in found) one.Disk.FlushFolder("");
        var interrupted = RecoverMoves(found);
        var present = PartitionsIn(found);
        foreach (var one in found) LogFolder.TakeFromKafka(one);
        // A partition that was moved by hand was last written under the marks of the directory that still lists it.
        var written = found.Where(one => one.Listed.Overlaps(present)
            || one.Partitions.Any(partition => !found.Any(other => other.Listed.Contains(partition)))).ToList();
        var stoppedCleanly = written.All(one => LogFolder.WasStoppedCleanly(one.Disk));
        var tailKept = written.All(one => LogFolder.HasKeptTail(one.Disk, bootId));

        present.UnionWith(CheckNotes(found, present));
        // The forgotten partitions go into the first ledger that is written. A crash before that leaves the reason to
        // ask ZooKeeper in place.
        List<PartitionId> forgotten =
            [.. assigned.Where(p => !present.Contains(p) && !found.Any(one => one.Listed.Contains(p)))];
        var faults = new StartFaults();
        var opened = found.OrderBy(one => one.HasLedger).Select((one, at) => (Found: one,
            Folder: new LogFolder(one, clock, log, bootId, stoppedCleanly, tailKept, at == 0 ? forgotten : [], faults)))
            .ToDictionary(pair => pair.Found, pair => pair.Folder);
        foreach (var to in found)
            foreach (var from in found.Where(from => from != to))
                opened[to].TakeOver([.. to.Partitions.Where(from.Listed.Contains)], opened[from]);
        foreach (var one in found) opened[one].OpenLogs(one, settingsOf, faults);
        faults.ThrowIfAny();
        foreach (var one in found) opened[one].CompleteOpening(one, settingsOf, isAnotherOffline);
        return new([.. found.Select(one => opened[one])])
        {
            Interrupted = [.. interrupted.Select(move => (move.Partition, opened[move.Target]))],
        };
    }

    /// <inheritdoc cref="LogFolder.MarkTailKept"/>
    public void MarkTailKept()
    {
        foreach (var folder in folders) folder.MarkTailKept();
    }

    /// <summary>Creates an empty log in the directory that an operator has chosen, or else in the one that has the
    /// fewest. Only those count where its name is free, and full ones come last.</summary>
    /// <inheritdoc cref="LogFolder.Create"/>
    [Rule("LOG-DIR-1")]
    public PartitionLog Create(PartitionId partition, LogSettings settings, bool isNew)
    {
        _preferred.Remove(partition, out var preferred);
        var home = folders.OrderBy(folder => (folder.IsFull, folder == preferred ? -1 : folder.Logs.Count))
            .FirstOrDefault(folder => folder.IsFree(partition));
        if (home is null) throw folders[0].NameIsTaken(partition);
        foreach (var other in folders.Where(other => other != home))
        {
            other.LowerCheckpoints(partition, end: 0);
            if (other.Lists(partition)) home.TakeOver([partition], other);
        }
        return home.Create(partition, settings, isNew);
    }

    /// <inheritdoc cref="LogFolder.HighWatermarkOf"/>
    public long HighWatermarkOf(PartitionId partition) => HomeOf(partition)?.HighWatermarkOf(partition) ?? 0;

    /// <inheritdoc cref="LogFolder.NoteHighWatermark"/>
    public void NoteHighWatermark(PartitionId partition, long offset) =>
        HomeOf(partition)?.NoteHighWatermark(partition, offset);

    /// <inheritdoc cref="LogFolder.PrepareTruncation"/>
    public void PrepareTruncation(PartitionId partition, long end) =>
        HomeOf(partition)?.PrepareTruncation(partition, end);

    public LogFolder? HomeOf(PartitionId partition) => Array.Find(folders, one => one.Logs.ContainsKey(partition));

    /// <summary>Drops the notes that something else contradicts, and returns the partitions that are proven empty.
    /// </summary>
    [Rule("LOG-JOURNAL-3")]
    private static HashSet<PartitionId> CheckNotes(IReadOnlyList<FolderSurvey> found, HashSet<PartitionId> present)
    {
        HashSet<PartitionId> empty = [];
        foreach (var one in found)
        {
            foreach (var (partition, note) in one.Notes)
            {
                var counts = !one.HasBeenAway && (one.Partitions.Contains(partition)
                    || (!note.HasFolder && !present.Contains(partition)
                        && !found.Any(other => other.Listed.Contains(partition)) && empty.Add(partition)));
                if (!counts) one.Notes.Remove(partition);
            }
        }
        return empty;
    }

    [Rule("LOG-DIR-1")]
    private static HashSet<PartitionId> PartitionsIn(IReadOnlyList<FolderSurvey> found)
    {
        var (holders, doubles) = (new Dictionary<PartitionId, FolderSurvey>(), new List<string>());
        foreach (var one in found)
        {
            foreach (var partition in one.Partitions.Where(partition => !holders.TryAdd(partition, one)))
                doubles.Add($"partition {partition} is in two folders of log.dirs: "
                    + $"{holders[partition].Disk.Root} and {one.Disk.Root}. Keep the copy that the broker used last, "
                    + "and move the other out of log.dirs");
        }
        return doubles.Count == 0 ? [.. holders.Keys] : throw new UserError(string.Join('\n', doubles));
    }
}
