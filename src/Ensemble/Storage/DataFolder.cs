using System.Globalization;
using System.Text;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>Reserves a data folder for one server. The server refuses to start if another process uses the folder, or
/// if the data belongs to another server.</summary>
public static class DataFolder
{
    /// <summary>Locks the data folder, so that no other process can use it. The caller unlocks the folder by disposing
    /// the returned object.</summary>
    /// <exception cref="UserError">Another process uses the folder, or its data belongs to another server or
    /// ensemble.</exception>
    public static IDisposable Lock(IDisk disk, int myId, IEnumerable<int> members)
    {
        disk.CreateFolder(StorageNames.Folder);
        var folderLock = disk.TryLock(StorageNames.Lock);
        if (folderLock is null)
        {
            var holder = disk.LockedBy(StorageNames.Lock) is { } pid ? $"process {pid}" : "another process";
            throw new UserError(
                $"{disk.Root} is in use by {holder}: stop that process, or give this server a dataDir of its own");
        }

        try
        {
            Check(disk, StorageNames.MyId, myId.ToString(CultureInfo.InvariantCulture), "server");
            Check(disk, StorageNames.Members, string.Join(",", members), "the ensemble of servers");
            return folderLock;
        }
        catch (UserError)
        {
            folderLock.Dispose();
            throw;
        }
    }

    private static void Check(IDisk disk, string path, string expected, string what)
    {
        var found = disk.Exists(path) ? Read(disk, path) : "";
        if (found == expected) return;
        if (found.Length > 0)
            throw new UserError($"{disk.Root} holds the data of {what} {found}, and this is {what} {expected}: give "
                + $"this server its own dataDir, or correct {path} if that file is wrong");
        AtomicFile.Write(disk, path, Encoding.ASCII.GetBytes(expected + "\n"));
    }

    private static string Read(IDisk disk, string path)
    {
        using var file = disk.Open(path, create: false);
        var bytes = new byte[Math.Min(file.Length, 4096)];
        file.Read(0, bytes);
        return Encoding.ASCII.GetString(bytes).Trim();
    }
}
