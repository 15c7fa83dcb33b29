using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Prepares a log directory that was copied while its broker ran. Each of its files is of another moment, so
/// only the segments count. Whether they are outdated is left to the election (CTRL-LEAD-11).</summary>
[Rule("LOG-DIR-9")]
internal static class RestoredFolder
{
    /// <summary>The file by which an operator says that the directory's logs may lack records. It stays until the
    /// controller has been told.</summary>
    public const string Mark = ".restored";

    /// <summary>Returns whether the files may not fit each other. A start rewrites the boot id only once it has opened
    /// all logs, so the sign survives a crash.</summary>
    public static bool MayBeMixed(IDisk disk) =>
        disk.Exists(Mark) || (!LogFolder.WasStoppedCleanly(disk) && disk.IsCopy(LogFolder.BootIdFile));

    /// <summary>Deletes the files that may not fit the segments.</summary>
    public static void Prepare(FolderSurvey found, ILogger log)
    {
        var disk = found.Disk;
        if (found.IsBackFromKafka || !MayBeMixed(disk)) return;
        log.LogWarning("{Folder} is a copy, so the broker verifies all its records", disk.Root);
        disk.Delete(LogFolder.CleanShutdown);
        disk.Delete(OffsetCheckpoint.RecoveryPoint);
        disk.FlushFolder("");
        foreach (var partition in found.Partitions) DeleteIndexes(disk, $"{partition}");
    }

    /// <summary>An epoch without records may have begun after a log was copied. As its current epoch, it would speak
    /// for records that the broker had cut by then.</summary>
    public static void ForgetEmptyEpochs(IEnumerable<PartitionLog> logs)
    {
        foreach (var log in logs.Where(log => log.StartOffset < log.EndOffset))
        {
            log.Epochs.ForgetFrom(log.EndOffset);
            log.StoreEpochs();
        }
    }

    /// <summary>Deletes the indexes so that they are rebuilt. A backup copies each file at a different time.</summary>
    private static void DeleteIndexes(IDisk disk, string folder)
    {
        foreach (var name in disk.List(folder).Where(IsDerived)) disk.Delete($"{folder}/{name}");
        disk.FlushFolder(folder);

        static bool IsDerived(string name) => name is CompactionProgress.Name
            || LogFiles.OfSegment(name) is (_, Segment.IndexSuffix or Segment.TimeIndexSuffix);
    }
}
