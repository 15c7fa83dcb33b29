using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>Deletes old snapshots, and the log files that only they need. Any thread may call it.</summary>
/// <param name="disk">The server's folders.</param>
/// <param name="retain">The number of snapshots to keep while the disk has room.</param>
/// <param name="logger">Logs what is deleted.</param>
internal sealed class SnapshotRetention(IDisk disk, int retain, ILogger logger)
{
    /// <summary>A snapshot must leave a quarter of a node's reserve free, for the logs and small files. That reserve is
    /// 16 MiB, or an eighth of a small disk.</summary>
    private const int HeadroomBytes = 4 << 20, SmallDiskDivisor = 4 * 8;

    private bool _isPurging;

    /// <summary>Returns whether the disk would be nearly full after a write of this size.</summary>
    public bool LacksRoomFor(long bytes) => WatchedDisk.Beneath(disk).Space is var (total, usable)
        && usable - bytes < Math.Min(HeadroomBytes, total / SmallDiskDivisor);

    public void Purge() => Keep(retain);

    /// <summary>Makes room by keeping only the newest snapshot, which is the only one that recovery reads.</summary>
    [Rule("LIMIT-DISK-13")]
    public void KeepOnlyNewest() => Keep(1);

    /// <summary>Does nothing while another thread purges, because listing the log would fail at a deleted file.
    /// </summary>
    private void Keep(int count)
    {
        LoopBudget.AssertOutside("purge", StorageNames.Folder);
        if (Interlocked.Exchange(ref _isPurging, true)) return;
        var snapshots = Recovery.Zxids(disk, "snapshot.").FindAll(zxid =>
            ForeignFiles.StartOf(disk, SnapshotFile.NameOf(zxid)).AsSpan().StartsWith(FormatMark.OfSnapshot));
        if (snapshots.Count > count)
        {
            // Another thread may have just published the newest. Make its name durable before deleting all others.
            if (count < retain) disk.FlushFolder(StorageNames.Folder);
            var kept = snapshots[^count];
            foreach (var zxid in snapshots.SkipLast(count)) disk.Delete(SnapshotFile.NameOf(zxid));
            var files = Recovery.LogFiles(disk);
            foreach (var (name, _, _) in files.Take(Recovery.CountObsolete(files, kept)))
            {
                disk.Delete(name);
                disk.FlushFolder(StorageNames.Folder);     // Coming back without the next would look like a loss.
            }
            disk.FlushFolder(StorageNames.Folder);
            logger.LogInformation("deleted snapshots before {Kept}, and the log files that only they need", kept);
        }
        Volatile.Write(ref _isPurging, false);
    }
}
