using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>Takes over the log of a partition from another directory, while the broker runs.</summary>
public sealed partial class LogFolder
{
    internal IDisk Disk => _disk;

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
            _log.LogWarning("{Folder}: its free space can't be read: {Why}", _disk.Root, e.Message);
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

    /// <summary>Puts all that a copy needs on this disk. The original stays in use if this fails.</summary>
    internal void Prepare(FutureLog future, PartitionLog original, long highWatermark)
    {
        if (!IsFree(future.Partition)) throw new IOException(NameIsTaken(future.Partition).Message);
        future.Log.CompleteAsCopyOf(original);
        _highWatermarkFile.Set(future.Partition, highWatermark);
        _recoveryPointFile.Set(future.Partition, original.EndOffset);
        _logStartFile.Set(future.Partition, original.StartOffset);
    }

    /// <summary>Replaces a log of another directory by its prepared copy. The first rename decides: it gives the
    /// original the copy's random name, by which a start after a crash knows that the copy is whole.</summary>
    [Rule("LOG-MOVE-2")]
    internal PartitionLog Adopt(FutureLog future, LogFolder from, long highWatermark)
    {
        var (partition, original) = (future.Partition, from._logs[future.Partition]);
        original.Entry!.Lower(original.EndOffset);      // The copy may have fewer segments.
        var aside = original.CloseAndRename(LogFiles.OriginalOf(future.Log.Folder));
        from._disk.FlushFolder("");
        from._logs.Remove(partition);
        from._journal.Remove(partition);
        from._highWatermarks.Remove(partition);
        future.Log.CloseAndRename(partition.ToString());
        _disk.FlushFolder("");

        var log = _logs[partition] = PartitionLog.Open(_disk, _clock, partition.ToString(), original.Settings,
            stoppedCleanly: true, original.EndOffset, original.StartOffset, _log);
        log.TakeProducersOf(original);
        log.Entry = _ledger.Add(partition, log.EndOffset, log.EndOffset, log.SegmentCount);
        _ledger.Flush();
        NoteHighWatermark(partition, highWatermark);
        from._ledger.Remove(partition);
        from.DeleteFiles(aside);
        return log;
    }
}
