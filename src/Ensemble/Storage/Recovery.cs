using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Wire.Peers;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>The state that a server restores from its data folder when it starts.</summary>
/// <param name="Durable">The state that ZAB needs after a restart.</param>
/// <param name="Snapshot">The service's state at the base of the history, or null if there is no snapshot.</param>
/// <param name="Log">The log file to which the server appends.</param>
public sealed record Recovered(Durable Durable, ReadOnlyMemory<byte>? Snapshot, LogFile Log)
{
    /// <summary>Takes the place of <see cref="Snapshot"/> in a server, whose memory needn't hold the file beside the
    /// state.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>>? SnapshotParts { get; init; }

    internal long SnapshotBytes { get; init; }

    internal Origins.EnsembleId? Id { get; init; }
}

/// <summary>Restores the state of an ensemble server from its newest snapshot and its log.</summary>
public static class Recovery
{
    /// <summary>Restores the server's state from its data folder. If some data is missing, the server sets the
    /// remaining files aside under new names and starts empty. It can't vote in elections until it has copied a
    /// leader's data.</summary>
    /// <exception cref="CorruptFileException">A file is damaged.</exception>
    public static Recovered Run(IDisk disk, ILogger log) => WithWholeSnapshot(disk, Run(disk, log, isObserver: false));

    /// <summary>Returns what was recovered with its <see cref="Recovered.Snapshot"/> in memory.</summary>
    internal static Recovered WithWholeSnapshot(IDisk disk, Recovered recovered) => recovered.SnapshotParts is null
        ? recovered
        : recovered with { Snapshot = SnapshotFile.Read(disk, recovered.Durable.History.Base), SnapshotParts = null };

    /// <summary>Recovers the state, and leaves the snapshot on disk.</summary>
    /// <exception cref="UserError">A server that has no peers finds a gap in its history.</exception>
    [Rule("ZAB-DISK-6"), Rule("ZAB-DISK-7")]
    internal static Recovered Run(IDisk disk, ILogger log, bool isObserver, bool hasPeers = true)
    {
        disk.FlushFolder(StorageNames.Folder);      // A killed process may have left names in the cache.
        foreach (var path in PathsIn(disk).Where(StorageNames.IsTemporary)) disk.Delete(path);
        RestoredMarkerFile.CreateInCopy(disk, log);
        try
        {
            return Read(disk, log, isObserver, hasPeers);
        }
        catch (MissingDataException e)
        {
            if (!hasPeers && StandaloneRecovery.TryAcceptLoss(disk, e.Message, log))
                return Read(disk, log, false, hasPeers);
            var suffix = SetAside(disk);
            log.LogError("data is missing in {Folder}: {What}. This server has no vote until it has copied everything "
                + "from its leader. The remaining files were renamed to *{Suffix}",
                disk.Root, e.Message, suffix);
            return Read(disk, log, isObserver, hasPeers);
        }
    }

    /// <summary>Returns whether a copy of the last log file is whole, although it is old. It then ends with
    /// preallocated zeros, unlike a copy that was cut off, and accounts for the newest snapshot.</summary>
    [Rule("ZAB-DISK-12")]
    private static bool IsWholeCopy(IDisk disk, LogContent log, Zxid snapshot)
    {
        using var file = disk.Open(log.Name, create: false);
        return (log.TornBytes == 0 || log.EndsAtGap) && file.Length >= log.End + LogFormat.SizeOf(0)
            && (snapshot < log.First || log.Records.Any(one =>
                one.Record.Kind == LogRecordKind.InstallSnapshot && one.Record.Zxid == snapshot));
    }

    private static Recovered Read(IDisk disk, ILogger log, bool isObserver, bool hasPeers)
    {
        var accepted = EpochFile.Read(disk, StorageNames.AcceptedEpoch);
        var current = EpochFile.Read(disk, StorageNames.CurrentEpoch);
        var isRestored = RestoredMarkerFile.Exists(disk);
        // An election can fall between the copies of the two files.
        if (isRestored && accepted is { } older && current is { } newer && newer.Epoch > older.Epoch)
        {
            EpochFile.Write(disk, StorageNames.AcceptedEpoch, newer.Epoch, older.HasVote);
            accepted = (newer.Epoch, older.HasVote);
        }
        var hadLog = accepted is { Epoch: > 0, HasVote: true } || (isRestored && current?.Epoch > 0);
        if (hadLog && Zxids(disk, "log.").Count == 0) throw new MissingDataException("there is no log");
        var (history, last, snapshotBytes) = ReadHistory(disk, LogEnd.Read(disk) ?? default, log);
        if (CommitNote.Read(disk) is var committed && committed > history.Last)
        {
            RestoredMarkerFile.Create(disk, $"{committed} was committed, but the log ends at {history.Last}", log);
            disk.Delete(StorageNames.Committed);
        }
        var epochsMatchLog = accepted is (var promised, HasVote: true)
            && current?.Epoch >= history.Last.Epoch && current?.Epoch <= promised;
        if (!hasPeers && history.Last > Zxid.Zero && !epochsMatchLog)
        {
            last.Dispose();
            throw new MissingDataException("acceptedEpoch or currentEpoch is missing, or doesn't fit the log");
        }
        if (history.Members is { } changed && FoundersFile.Read(disk) is null)
            FoundersFile.Write(disk, changed.Founders);     // A snapshot can be ahead of the log.
        var durable = DurableOf(disk, accepted, current?.Epoch, history);
        durable = durable with { Founders = FoundersFile.Read(disk) };
        if (accepted is not null && RestoredMarkerFile.Exists(disk)) durable = AsRestored(durable);
        disk.FlushFolder(StorageNames.Folder);

        var isAlone = ForeignFiles.TextOf(disk, StorageNames.Members) is [_, ..] members && !members.Contains(',');
        if (durable.IsRestored && !hasPeers)
            log.LogWarning("{Folder} comes from a backup. No other server has a copy, so this one serves what it has, "
                + "up to zxid {Last}", disk.Root, history.Last);
        else if (durable.IsRestored && !isObserver)
            log.LogInformation("{Folder} comes from a backup, so this server has no vote until it has caught up with a "
                + "leader, or all voters run", disk.Root);
        else if (!durable.HasVote && !isAlone && !isObserver)
            log.LogWarning("{Folder} may lack data, so this server has no vote yet. If the ensemble is new, start all "
                + "its servers. Otherwise this server gets its vote after it has copied everything from its leader",
                disk.Root);
        log.LogInformation("recovered: accepted epoch {Accepted}, current epoch {Current}, history to {Last}, {Count} "
            + "transactions after the snapshot of {Base}",
            durable.AcceptedEpoch, durable.CurrentEpoch, history.Last, history.Entries.Count, history.Base);
        var parts = snapshotBytes is null ? null : SnapshotFile.ReadParts(disk, history.Base);
        return new(durable, null, last) { SnapshotParts = parts, SnapshotBytes = snapshotBytes ?? 0 };
    }

    /// <summary>A restored server has no vote. If it has never had a vote or a leader's history, its copy is worth no
    /// more than an empty folder.</summary>
    [Rule("ZAB-DISK-13")]
    private static Durable AsRestored(Durable disk) =>
        disk with { HasVote = false, IsRestored = disk.HasPast && (disk.HasVote || disk.CurrentEpoch > 0) };

    /// <summary>Checks the newest snapshot, if there is one, and reads the log after it.</summary>
    /// <param name="disk">The server's folders.</param>
    /// <param name="synced">The position that the log must reach.</param>
    /// <param name="log">Is told of an incomplete write.</param>
    internal static (History History, LogFile Last, long? SnapshotBytes) ReadHistory(
        IDisk disk, (long Sequence, long Offset) synced, ILogger log)
    {
        var snapshots = Zxids(disk, "snapshot.");
        var baseZxid = snapshots.Count == 0 ? Zxid.Zero : snapshots[^1];
        long? snapshotBytes = snapshots.Count == 0 ? null : SnapshotFile.Check(disk, baseZxid);
        var (history, last) = ReadLog(disk, baseZxid, snapshots, synced, log);
        var changes = history.Entries.Select(entry => entry.Txn.Members)
            .Prepend(snapshots.Count == 0 ? null : SnapshotFile.MembersOf(disk, baseZxid));
        return (history with { Configurations = [.. changes.OfType<MemberConfig>()] }, last, snapshotBytes);
    }

    /// <summary>Returns the zxids in the names of all files with a given prefix, in ascending order.</summary>
    public static List<Zxid> Zxids(IDisk disk, string prefix) =>
        [.. disk.List(StorageNames.Folder).Select(n => StorageNames.ZxidOf(n, prefix)).OfType<Zxid>().Order()];

    /// <summary>Returns the log's files in the order in which they were created.</summary>
    public static List<(string Name, long Sequence, Zxid First)> LogFiles(IDisk disk)
    {
        List<(string Name, long Sequence, Zxid First)> files = [];
        foreach (var first in Zxids(disk, "log."))
        {
            var name = LogFile.NameOf(first);
            var header = LogContent.HeaderOf(disk, name);
            if (header.First != first)
                throw LogContent.Corrupt(disk, name, 16, "the log's first zxid differs from the one in its name");
            files.Add((name, header.Sequence, first));
        }
        files.Sort((a, b) => a.Sequence.CompareTo(b.Sequence));
        for (var i = 1; i < files.Count; i++)
            if (files[i].Sequence != files[i - 1].Sequence + 1)
                throw new MissingDataException($"the log file before {files[i].Name} is missing");
        return files;
    }

    /// <summary>Returns how many of the oldest log files are no longer needed, because a snapshot contains all their
    /// transactions.</summary>
    public static int CountObsolete(List<(string Name, long Sequence, Zxid First)> files, Zxid snapshot)
    {
        var count = 0;
        while (count + 1 < files.Count && files[count + 1].First.Value <= snapshot.Value + 1) count++;
        return count;
    }

    private static (History, LogFile) ReadLog(
        IDisk disk, Zxid baseZxid, List<Zxid> snapshots, (long Sequence, long Offset) synced, ILogger log)
    {
        var files = LogFiles(disk);
        if (files.Count == 0)
        {
            LogEnd.Forget(disk);
            return (new(baseZxid, []), LogFile.Create(disk, 1, new(baseZxid.Value + 1)));
        }

        var obsolete = CountObsolete(files, baseZxid);
        if (obsolete == 0 && files[0].First.Value > baseZxid.Value + 1)
            throw new MissingDataException(
                $"the log from {new Zxid(baseZxid.Value + 1)} to {files[0].Name} is missing");
        List<Entry> entries = [];
        var payloads = new PayloadStore();
        LogFile? last = null;
        for (var at = obsolete; at < files.Count; at++)
        {
            var (name, isLast) = (files[at].Name, at == files.Count - 1);
            var isCopy = isLast && (RestoredMarkerFile.Exists(disk) || disk.IsCopy(name));
            var content = LogContent.Read(disk, name, isLast, isCopy ? synced : null);
            var (records, end) = (content.Records, content.End);
            if (!isLast) RequireWhole(content, files[at + 1].First, baseZxid);
            if (isLast && records.Count > 0 && records[^1].Record is { Kind: LogRecordKind.InstallSnapshot } install
                && !snapshots.Contains(install.Zxid) && synced.CompareTo((content.Sequence, end)) < 0)
            {
                // The server crashed between this record and the snapshot's renaming, so the old history stays valid.
                // The end is saved only after that renaming, and a later snapshot may then have replaced this one.
                records = [.. records.SkipLast(1)];
                end = records.Count == 0 ? LogFormat.FileHeader : records[^1].End;
            }
            if (isLast && synced.CompareTo((content.Sequence, end)) > 0)
            {
                var missing = $"the log was synced up to byte {synced.Offset} of file number {synced.Sequence}, but "
                    + $"ends at byte {end} of file number {content.Sequence}, {name}";
                if (!isCopy || synced.Sequence != content.Sequence || !IsWholeCopy(disk, content, baseZxid))
                    throw new MissingDataException(missing);
                RestoredMarkerFile.Create(disk, missing, log);
            }
            else if (content.EndsAtGap)
                RestoredMarkerFile.Create(disk, $"{name} was copied while its server wrote at byte {end}", log);
            else if (content.TornBytes > 0)
                log.LogWarning("{File}: removed {Bytes} bytes of an incomplete write at offset {Offset}, which was "
                    + "never acknowledged",
                    SplitDisk.FullPath(disk, name), content.TornBytes, content.End);
            foreach (var (record, after) in records) Apply(disk, name, entries, record, after, baseZxid, payloads);
            if (isLast) last = LogFile.Continue(disk, content, end);
        }

        return (new(baseZxid, [.. entries]), last!);
    }

    /// <summary>A log file is named for the zxid after the last record of the one before it, unless a snapshot was
    /// ahead of the log.</summary>
    [Rule("ZAB-DISK-7")]
    private static void RequireWhole(LogContent content, Zxid next, Zxid baseZxid)
    {
        var expected = new Zxid(next.Value - 1);
        var last = content.Records is [.., var (record, _)] ? record.Zxid : new(content.First.Value - 1);
        if (last != expected && Math.Max(last.Value, expected.Value) > baseZxid.Value)
            throw new MissingDataException($"{content.Name} ends with {last}, but it ended with {expected}");
    }

    private static void Apply(IDisk disk, string name, List<Entry> entries, LogRecord record, long after, Zxid baseZxid,
        PayloadStore payloads)
    {
        switch (record.Kind)
        {
            case LogRecordKind.Append or LogRecordKind.AppendMembers when record.Zxid > baseZxid:
                if (entries.Count > 0 && entries[^1].Zxid >= record.Zxid)
                    throw LogContent.Corrupt(disk, name, after, $"{record.Zxid} comes after {entries[^1].Zxid}");
                entries.Add(new(record.Zxid, record.Kind == LogRecordKind.Append
                    ? payloads.Copy(record.Payload)
                    : MemberConfigCodec.Unpack(record.Payload)));
                break;
            case LogRecordKind.Truncate:
                while (entries.Count > 0 && entries[^1].Zxid > record.Zxid) entries.RemoveAt(entries.Count - 1);
                break;
            case LogRecordKind.InstallSnapshot when record.Zxid > baseZxid:
                throw new MissingDataException($"{SnapshotFile.NameOf(record.Zxid)} is missing");
            case LogRecordKind.InstallSnapshot:
                entries.Clear();
                break;
        }
    }

    /// <summary>Builds a starting server's state from its disk: the accepted epoch, the current epoch, the transactions
    /// and the right to vote. A server with an empty disk may have lost data, so it normally starts without the right
    /// to vote. However, if a file named <c>initialize</c> exists, the ensemble is new and the server can vote at
    /// once.</summary>
    private static Durable DurableOf(IDisk disk, (int Epoch, bool HasVote)? accepted, int? current, History history)
    {
        var isNewEnsemble = disk.Exists(StorageNames.Initialize);
        disk.Delete(StorageNames.Initialize);
        if (accepted is not { } found)
        {
            // A current epoch of 0 proves nothing: the server may have crashed while it was gaining its first vote.
            if (history.Last > Zxid.Zero || current > 0)
                throw new MissingDataException($"{StorageNames.AcceptedEpoch} is missing");
            if (!isNewEnsemble) return Durable.Empty;
            EpochFile.Write(disk, StorageNames.CurrentEpoch, 0);
            EpochFile.Write(disk, StorageNames.AcceptedEpoch, 0);
            return Durable.New;
        }

        if (found.HasVote && current is null) throw new MissingDataException($"{StorageNames.CurrentEpoch} is missing");
        if ((current ?? 0) > found.Epoch)
            throw LogContent.Corrupt(disk, StorageNames.CurrentEpoch, 0,
                $"current epoch {current} is above the accepted epoch {found.Epoch}");
        return new(found.Epoch, current ?? 0, history) { HasVote = found.HasVote };
    }

    /// <summary>Sets the files of an incomplete data folder aside by renaming them. Deleting them could destroy the
    /// last copy of some data. The server then starts empty, and can't vote in elections until it has copied a leader's
    /// data.</summary>
    /// <remarks>The method leaves an accepted epoch above 0 in the folder, so that other servers don't mistake this
    /// server for a new one. It returns the suffix of the renamed files.</remarks>
    private static string SetAside(IDisk disk)
    {
        var names = PathsIn(disk).Where(StorageNames.IsState).ToArray();
        var suffix = ".incomplete";
        for (var again = 2; names.Any(name => disk.Exists(name + suffix)); again++) suffix = $".incomplete{again}";
        var epochs = Zxids(disk, "snapshot.").Concat(Zxids(disk, "log.")).Select(zxid => zxid.Epoch).Append(1)
            .Append(EpochIn(disk, StorageNames.AcceptedEpoch)).Append(EpochIn(disk, StorageNames.CurrentEpoch));
        EpochFile.Write(disk, StorageNames.AcceptedEpoch, epochs.Max(), hasVote: false);
        foreach (var name in names.Where(name => name != StorageNames.AcceptedEpoch)) disk.Rename(name, name + suffix);
        disk.FlushFolder(StorageNames.Folder);
        return suffix;
    }

    /// <summary>Returns the paths of all files in the folder <c>version-2</c>.</summary>
    internal static IEnumerable<string> PathsIn(IDisk disk) =>
        disk.List(StorageNames.Folder).Select(name => $"{StorageNames.Folder}/{name}");

    internal static int EpochIn(IDisk disk, string path) => ContentOf(disk, path).Epoch;

    internal static bool HasVoteIn(IDisk disk) => ContentOf(disk, StorageNames.AcceptedEpoch).HasVote;

    private static (int Epoch, bool HasVote) ContentOf(IDisk disk, string path)
    {
        try
        {
            return EpochFile.Read(disk, path) ?? default;
        }
        catch (MissingDataException)
        {
            return default;
        }
    }
}
