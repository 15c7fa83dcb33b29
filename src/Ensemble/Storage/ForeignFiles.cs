using System.Text;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>Looks at a folder before the server changes anything in it. Apache ZooKeeper's files have the same names as
/// ours, so recovery would take them for damaged ones.</summary>
internal static class ForeignFiles
{
    private const int StartBytes = 4096;

    /// <summary>Refuses a folder that isn't this server's to use. This method only reads.</summary>
    /// <exception cref="UserError">A file belongs to Apache ZooKeeper or to a newer release, or the server would
    /// overwrite a file that it hasn't written.</exception>
    [Rule("ZAB-DISK-8")]
    public static void Refuse(IDisk disk)
    {
        var names = Recovery.PathsIn(disk).ToList();
        var starts = names.Where(StorageNames.IsData).ToDictionary(path => path, path => StartOf(disk, path));
        var hasOwnLog = starts.Values.Any(start => start.AsSpan().StartsWith(FormatMark.OfLog));
        var apaches = names.Concat(disk.List("")).FirstOrDefault(path => IsApacheLogOrSnapshot(disk, path))
            ?? starts.Keys.FirstOrDefault(path => !hasOwnLog && IsApacheEpoch(path, starts[path]));
        if (apaches is not null)
            throw new UserError($"{Path.Combine(disk.Root, apaches)} is a file of Apache ZooKeeper, whose format this "
                + "server doesn't read. Nothing was changed. Keep that folder, and give this server an empty dataDir "
                + "and dataLogDir. The command import brings the znodes over");

        foreach (var (path, start) in starts) FormatMark.Check(disk, path, start);
        if (disk.Exists(StorageNames.Lock) && disk.LockedBy(StorageNames.Lock) is null) RefuseForeignLock(disk);
        if (!disk.Exists(StorageNames.MyId)) RefuseUnlessNumber(disk, StorageNames.MyId + StorageNames.Temporary);
    }

    /// <summary>Returns the first bytes of a file, or none if the file doesn't exist.</summary>
    public static byte[] StartOf(IDisk disk, string path)
    {
        if (!disk.Exists(path)) return [];
        try
        {
            using var file = disk.Open(path, create: false);
            var bytes = new byte[StartBytes];
            return bytes[..file.Read(0, bytes)];
        }
        catch (FileNotFoundException)
        {
            return [];      // a dangling link, or a file that a running server has just deleted
        }
    }

    /// <summary>Returns the text of a small file, or no text if the file doesn't exist.</summary>
    public static string TextOf(IDisk disk, string path) => Encoding.UTF8.GetString(StartOf(disk, path));

    private static bool IsApacheLogOrSnapshot(IDisk disk, string path) => Path.GetFileName(path).Split('.') switch
    {
        // In a folder that has been ours, a compressed snapshot is the operator's backup.
        ["snapshot", var zxid, "gz" or "snappy"] when StorageNames.ZxidOf(zxid, "") is not null =>
            !disk.Exists(StorageNames.LogEnd),
        ["snapshot" or "log", var zxid] when StorageNames.ZxidOf(zxid, "") is not null =>
            TextOf(disk, path) is ['Z', 'K', 'S', 'N', ..] or ['Z', 'K', 'L', 'G', ..],
        _ => false,
    };

    /// <summary>Apache's epoch is a bare number, and ours has a checksum.</summary>
    private static bool IsApacheEpoch(string path, byte[] start) =>
        path is StorageNames.AcceptedEpoch or StorageNames.CurrentEpoch
        && Encoding.ASCII.GetString(start).TrimEnd() is { Length: > 0 } text && text.All(char.IsAsciiDigit);

    private static void RefuseForeignLock(IDisk disk)
    {
        try
        {
            RefuseUnlessNumber(disk, StorageNames.Lock);
        }
        catch (IOException)
        {
            // A file that is locked can't be read. The attempt to lock it reports that.
        }
    }

    /// <summary>Refuses a file that can't be the remains of a number that a server has written.</summary>
    private static void RefuseUnlessNumber(IDisk disk, string path)
    {
        if (TextOf(disk, path).All(c => char.IsAsciiDigit(c) || c is '\n' or '\0')) return;
        throw new UserError($"{Path.Combine(disk.Root, path)} isn't this server's file, but the server needs that "
            + "name. Nothing was changed: move the file away, or give this server a folder of its own");
    }
}
