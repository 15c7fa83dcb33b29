using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>Takes over the log of a partition from another directory, while the broker runs.</summary>
public sealed partial class LogFolder
{
    internal IDisk Disk => _disk;

    private bool _hasWarnedOfSpace;

    /// <summary>The directory's absolute path, by which clients know it.</summary>
    internal string Name => Path.TrimEndingDirectorySeparator(_disk.Root);

    /// <summary>Returns the size of the directory's file system and its free space in bytes, or −1 if unknown.
    /// </summary>
    internal (long Total, long Usable) Space()
    {
        try
        {
            if (WatchedDisk.Beneath(FilePool.Beneath(_disk)) is FileDisk && new DriveInfo(_disk.Root) is var drive)
                return (drive.TotalSize, drive.AvailableFreeSpace);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!Interlocked.Exchange(ref _hasWarnedOfSpace, true))
                _log.LogWarning("{Folder}: statfs can't read its free space: {Why}", _disk.Root, e.Message);
        }
        return (-1, -1);
    }

    internal FutureLog CreateFuture(PartitionId partition, LogSettings settings)
    {
        var copy = PartitionLog.Open(_disk, _clock, LogFiles.NameAside(partition, LogFiles.FutureFolderSuffix),
            settings, stoppedCleanly: true, recoveryPoint: 0, startOffset: 0, _log);
        _disk.FlushFolder("");
        return new(partition, this, copy);
    }

    /// <summary>Puts the checkpoints of a complete copy on this disk. The original stays in use if this fails.
    /// </summary>
    internal void Prepare(FutureLog future, long highWatermark)
    {
        if (!IsFree(future.Partition)) throw new IOException(NameIsTaken(future.Partition).Message);
        _highWatermarkFile.Set(future.Partition, highWatermark);
        _recoveryPointFile.Set(future.Partition, future.Log.EndOffset);
        _logStartFile.Set(future.Partition, future.Log.StartOffset);
        _logStartCopy.Set(future.Partition, future.Log.StartOffset);
    }

    /// <summary>Replaces a log of another directory by its prepared copy. The first rename decides: it gives the
    /// original the copy's random name, by which a start after a crash knows that the copy is whole.</summary>
    /// <remarks>The copy's files are closed. It stands in until <see cref="Install"/> gets the reopened log.</remarks>
    /// <returns>The original's folder, for <see cref="DeleteFiles"/>.</returns>
    [Rule("LOG-MOVE-2")]
    internal string Adopt(FutureLog future, LogFolder from, long highWatermark)
    {
        var (partition, original, copy) = (future.Partition, from._logs[future.Partition], future.Log);
        original.Entry!.Lower(original.EndOffset);      // The copy may have fewer segments.
        var aside = original.CloseAndRename(LogFiles.OriginalOf(copy.Folder));
        from._disk.FlushFolder("");
        from._logs.Remove(partition);
        from._journal.Remove(partition);
        from._highWatermarks.Remove(partition);
        copy.CloseAndRename(partition.ToString());
        _disk.FlushFolder("");

        (_logs[partition], copy.Settings) = (copy, original.Settings);
        copy.Entry = _ledger.Add(partition, copy.EndOffset, copy.EndOffset, copy.SegmentCount);
        _ledger.Flush();
        NoteHighWatermark(partition, highWatermark);
        from._ledger.Remove(partition);
        return aside;
    }

    /// <summary>Opens an adopted copy under its new name. Any thread may call this method.</summary>
    internal PartitionLog Reopen(PartitionLog copy)
    {
        var log = PartitionLog.Open(_disk, _clock, copy.Folder, copy.Settings, stoppedCleanly: true, copy.EndOffset,
            copy.StartOffset, _log);
        log.TakeProducersOf(copy);
        log.Entry = copy.Entry;
        return log;
    }

    internal PartitionLog Install(PartitionId partition, PartitionLog reopened) => _logs[partition] = reopened;
}
