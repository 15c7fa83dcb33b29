using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>The copy of a log in another directory, which will replace the log once it has caught up.</summary>
/// <param name="partition">The partition.</param>
/// <param name="target">The other directory.</param>
/// <param name="log">The copy, in a folder whose name ends in <c>-future</c>.</param>
internal sealed class FutureLog(PartitionId partition, LogFolder target, PartitionLog log)
{
    private long _validUpTo = long.MaxValue;

    public PartitionId Partition => partition;

    public LogFolder Target => target;

    public PartitionLog Log => log;

    /// <summary>Tells the copy that the original has lost its records from an offset on.</summary>
    public void NoteTruncation(long end) => _validUpTo = Math.Min(_validUpTo, end);

    public bool IsLevelWith(PartitionLog original) =>
        _validUpTo == long.MaxValue && log.EndOffset == original.EndOffset;

    /// <summary>Copies the next batches, and returns their size. That is 0 if there are none.</summary>
    public int CopyFrom(PartitionLog original, int maxBytes, long highWatermark)
    {
        log.Settings = original.Settings;
        // What the copy keeps must adjoin what the original still has, or it could lack a transaction's marker.
        if (_validUpTo <= log.StartOffset || Math.Min(_validUpTo, log.EndOffset) < original.StartOffset)
            StartAgain(original);
        else if (_validUpTo < log.EndOffset) log.TruncateTo(_validUpTo);
        _validUpTo = long.MaxValue;

        var slice = original.Read(log.EndOffset, Math.Min(maxBytes, log.Settings.SegmentBytes), minOneBatch: true,
            original.EndOffset);
        try
        {
            if (slice.Length > 0)
            {
                log.Append(slice.Memory.Span);
                log.Backdate(original.ClosedAtMs(slice));
            }
        }
        finally
        {
            slice.Release();
        }
        log.NoteHighWatermark(Math.Min(highWatermark, log.EndOffset));
        return slice.Length;
    }

    /// <summary>Closes the copy, and returns its folder's new name, for <see cref="LogFolder.DeleteFiles"/>.</summary>
    public string SetAside()
    {
        var aside = log.CloseAndRename(LogFiles.NameAside(partition, LogFiles.DeletedFolderSuffix));
        target.Disk.FlushFolder("");
        return aside;
    }

    private void StartAgain(PartitionLog original) => log.RestartAt(original.BatchStartAt(original.StartOffset));
}
