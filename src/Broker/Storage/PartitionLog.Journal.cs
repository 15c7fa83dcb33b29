using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>A log of which something is only in its directory's <see cref="LogJournal"/>.</summary>
public sealed partial class PartitionLog
{
    /// <summary>False while the log is empty, and has nothing on the disk but its note.</summary>
    internal bool HasFolder { get; private set; } = true;

    /// <summary>The directory whose journal has a note about this log, or null.</summary>
    internal (LogFolder Home, PartitionId Partition)? NotedIn { get; set; }

    internal static PartitionLog WithoutFolder(IDisk disk, IClock clock, string folder, LogSettings settings,
        ILogger log) =>
        new(disk, clock, folder, settings, [Segment.WithoutFiles(disk, folder)], LeaderEpochFile.Empty(disk, folder),
            startOffset: 0, recoveryPoint: 0, log)
        {
            HasFolder = false,
            _producerFiles = new(disk, folder, [], log),
        };

    /// <summary>Puts into the log's folder what only the journal has. This must precede any record.</summary>
    internal void Settle()
    {
        if (NotedIn is var (home, partition)) home.Settle(partition, this);
    }

    /// <summary>Adds a leader epoch, and waits until the log's folder has it.</summary>
    internal void StoreEpoch(int epoch, long startOffset)
    {
        Epochs.Hold(epoch, startOffset);
        StoreEpochs();
    }

    /// <summary>Waits until the log's folder has all epochs that are held.</summary>
    internal void StoreEpochs()
    {
        Settle();
        Epochs.Store();
    }

    /// <summary>The part of <see cref="Settle"/> that flushes. It touches nothing that logs share.</summary>
    /// <exception cref="UserError">Something else has taken the name of the folder.</exception>
    internal void StoreOwnFiles()
    {
        if (!HasFolder && NotedIn is var (home, partition))
        {
            if (!home.IsFree(partition)) throw home.NameIsTaken(partition);
            _disk.CreateFolder(Folder);
            _segments[0] = Segment.Create(_disk, Folder, 0);
            HasFolder = true;
            if (TopicId != TopicUuid.None) PartitionMetadata.Write(_disk, Folder, TopicId);
            _disk.FlushFolder("");
        }
        Epochs.Store();
    }
}
