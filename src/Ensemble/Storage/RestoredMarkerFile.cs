using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>The file <c>.restored</c> says that the folder comes from a backup, until the server enters an epoch.
/// Recovery creates it at any sign of an old disk, and the operator does if there is no such sign.</summary>
[Rule("ZAB-DISK-13")]
internal static class RestoredMarkerFile
{
    private const string Name = ".restored";

    public static bool Exists(IDisk disk) => disk.Exists(Name);

    /// <summary>Creates the marker if a backup tool has written both epoch files. One such file isn't enough: after its
    /// directory was merely moved, a follower rewrites only <c>currentEpoch</c> when it rejoins. Call this before
    /// recovery rewrites either file.</summary>
    public static void CreateInCopy(IDisk disk, ILogger log)
    {
        if (disk.IsCopy(StorageNames.AcceptedEpoch) && disk.IsCopy(StorageNames.CurrentEpoch))
            Create(disk, "its epoch files were created after their last write", log);
    }

    /// <summary>Call this before recovery removes the sign.</summary>
    public static void Create(IDisk disk, string sign, ILogger log)
    {
        log.LogWarning("{Folder} is an older copy: {Sign}", disk.Root, sign);
        disk.Open(Name, create: true).Dispose();
        disk.FlushFolder("");
    }

    public static void Delete(IDisk disk)
    {
        disk.Delete(Name);
        disk.FlushFolder("");
    }
}
