using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>What a starting broker finds in one log directory. The survey only reads, so a directory that it refuses
/// stays as it was.</summary>
internal sealed class FolderSurvey
{
    /// <summary>The log of KRaft's metadata, which remains from a migration that was taken back.</summary>
    public const string KRaftFolder = "__cluster_metadata-0";

    /// <summary>The data folder of the ensemble server that a node with the role <c>controller</c> runs.</summary>
    public const string EnsembleFolder = "zab-metadata";

    private readonly long _ledgerModifiedMs;

    /// <param name="gathered">If given, it gets the faults, and the survey leaves out their folders.</param>
    /// <exception cref="UserError">The directory holds something that the broker must not open.</exception>
    public FolderSurvey(IDisk disk, StartFaults? gathered = null)
    {
        Disk = disk;
        var faults = gathered ?? new StartFaults();
        foreach (var name in OffsetCheckpoint.All) faults.Try(() => FormatVersion.RefuseNewer(disk, name, known: 0));
        using (var ledger = LogLedger.Read(disk))
        {
            IsBackFromKafka = ledger is not null && KafkaLeftovers.HasRunSince(disk, ledger.ModifiedMs);
            (HasLedger, _ledgerModifiedMs) = (ledger is not null && !IsBackFromKafka, ledger?.ModifiedMs ?? 0);
            Listed = HasLedger ? [.. ledger!.Entries.Keys] : [];
        }
        MayBeKafkas = IsBackFromKafka || !disk.Exists(LogLedger.Name);
        var isWhole = true;
        Notes = IsBackFromKafka ? [] : LogJournal.Read(disk, out isWhole);
        IsJournalWhole = isWhole;
        foreach (var name in disk.List("").Where(name => !disk.Exists(name))) faults.Try(() => Sort(name));
        if (gathered is null) faults.ThrowIfAny();
    }

    /// <summary>Whether Kafka has changed the logs since this broker ran, so that its own notes on them are outdated.
    /// </summary>
    public bool IsBackFromKafka { get; }

    /// <summary>Whether Kafka may have been the last to write the logs. Even a damaged ledger says otherwise.</summary>
    public bool MayBeKafkas { get; }

    public IDisk Disk { get; }

    /// <summary>Whether the file <c>log-ledger</c> exists and is undamaged.</summary>
    public bool HasLedger { get; }

    /// <summary>The partitions that have a line in the ledger.</summary>
    public SortedSet<PartitionId> Listed { get; }

    /// <summary>The partitions that have a folder.</summary>
    public SortedSet<PartitionId> Partitions { get; } = [];

    /// <summary>The notes in the file <c>log-journal</c>.</summary>
    public Dictionary<PartitionId, JournalNote> Notes { get; }

    public bool IsJournalWhole { get; }

    /// <summary>The folders of partitions whose deletion was interrupted.</summary>
    public List<string> Deleted { get; } = [];

    /// <summary>The folders of partitions in which Kafka has left a compaction unfinished.</summary>
    public List<string> Swapping { get; } = [];

    /// <summary>The copies that were to replace the logs of other directories.</summary>
    public List<(string Folder, PartitionId Partition)> Futures { get; } = [];

    /// <summary>The folders that belong to somebody else.</summary>
    public List<string> Strangers { get; } = [];

    /// <summary>Whether the directory was out of <c>log.dirs</c> for a while, so that its logs may be outdated.
    /// </summary>
    public bool HasBeenAway { get; init; }

    [Rule("LOG-DIR-3")]
    private void Sort(string folder)
    {
        if (folder == KRaftFolder) Strangers.Add(folder);
        else if (LogFiles.IsNameForDeletion(folder)) Deleted.Add(folder);
        else if (LogFiles.PartitionOfFuture(folder) is { } moving) Futures.Add((folder, moving));
        else if (LogFiles.PartitionOf(folder) is { } partition) Examine(folder, partition);
        else if (folder.EndsWith(LogFiles.DeletedFolderSuffix, StringComparison.Ordinal))
            throw Foreign(folder, $"ends in {LogFiles.DeletedFolderSuffix} like the folder of a deleted partition");
        else if (folder is not ("lost+found" or EnsembleFolder)) Strangers.Add(folder);
    }

    private void Examine(string folder, PartitionId partition)
    {
        var (names, isListed) = (Disk.List(folder), Listed.Contains(partition));
        if (!isListed && names.Count == 0) return;      // A crash has interrupted the creation of a log.
        if (!isListed && !names.Any(LogFiles.IsOfLog))
            throw Foreign(folder, $"is named like partition {partition.Partition} of a topic {partition.Topic}");
        FormatVersion.RefuseNewer(Disk, $"{folder}/{LeaderEpochFile.Name}", known: 0);
        PartitionMetadata.RefuseNewer(Disk, folder);
        KafkaLogs.RefuseUnsupported(Disk, folder, names, ownUntilMs: isListed ? _ledgerModifiedMs : long.MinValue);
        Partitions.Add(partition);
        if (names.Any(name => name.EndsWith(KafkaLeftovers.SwapSuffix, StringComparison.Ordinal))) Swapping.Add(folder);
    }

    private UserError Foreign(string folder, string likeness) =>
        new($"{LogFiles.Shown(Disk, folder)} {likeness}, but no broker made it. Move it out of log.dirs, or give the "
            + "broker a folder of its own");
}
