using System.Globalization;
using System.Text;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Reserves a data folder for one server. The server refuses to start if another process uses the folder, or
/// if the data belongs to another server.</summary>
public static class DataFolder
{
    /// <summary>A marker after the server ids in the file <c>members</c>. It shows that the folder belongs to a user's
    /// state machine.</summary>
    private const string MachineMark = " (state machine)";

    /// <summary>Locks the data folder, so that no other process can use it. The caller unlocks the folder by disposing
    /// the returned object.</summary>
    /// <exception cref="UserError">Another process uses the folder, or its data belongs to another server or
    /// ensemble.</exception>
    public static IDisposable Lock(IDisk disk, int myId, IEnumerable<int> members)
    {
        ForeignFiles.Refuse(disk);
        RefuseOtherKind(disk, hostsMachine: false);
        var folderLock = LockOnly(disk, "dataDir");
        try
        {
            Claim(disk, myId, [.. members.Select(id => (long)id)]);
            return folderLock;
        }
        catch
        {
            folderLock.Dispose();
            throw;
        }
    }

    /// <summary>Refuses a folder with znodes for a state machine, and the reverse. This method only reads.</summary>
    internal static void RefuseOtherKind(IDisk disk, bool hostsMachine)
    {
        var members = Read(disk, StorageNames.Members);
        var isMachines = members.EndsWith(MachineMark, StringComparison.Ordinal);
        if (isMachines == hostsMachine || (members.Length == 0 && Recovery.Zxids(disk, "log.").Count == 0)) return;
        throw new UserError($"{disk.Root} holds {(isMachines ? "a ZabServer's state machine" : "an ensemble's znodes")}"
            + ", which this server can't read. Nothing was changed: give this server a folder of its own");
    }

    /// <summary>Locks a folder, whose key in the configuration is <paramref name="key"/>.</summary>
    internal static IDisposable LockOnly(IDisk disk, string key)
    {
        disk.CreateFolder(StorageNames.Folder);
        if (disk.TryLock(StorageNames.Lock) is { } folderLock) return folderLock;
        var holder = disk.LockedBy(StorageNames.Lock) is { } pid ? $"process {pid}" : "another process";
        throw new UserError(
            $"{disk.Root} is in use by {holder}: stop that process, or give this server a {key} of its own");
    }

    /// <summary>Writes the server's id and members into a new folder, or compares them with those of an old
    /// one.</summary>
    /// <param name="disk">The locked folder.</param>
    /// <param name="myId">The id, or null for a standalone server that nobody has given one.</param>
    /// <param name="members">The ids of all servers.</param>
    /// <param name="mayHaveChanged">Whether the members may have changed since the folder was created.</param>
    /// <returns>The founders that the caller must store once it accepts the folder, or null.</returns>
    internal static ImmutableSortedSet<NodeId>? Claim(
        IDisk disk, long? myId, long[] members, bool mayHaveChanged = false)
    {
        // Reconcile must see whether the folder had an id, and a server that it refuses must get none.
        var hadId = disk.Exists(StorageNames.MyId);
        if (hadId) CheckId();
        var founders = mayHaveChanged && myId is { } self
            ? FoundersFile.Reconcile(disk, new((int)self), [.. members.Select(member => new NodeId((int)member))])
            : null;
        if (!hadId) CheckId();
        if (founders is not null || FoundersFile.Read(disk) is not null) return founders;

        // A standalone server without an id can use the data of any server that was alone.
        if (myId is null && Read(disk, StorageNames.Members) is [_, ..] found && !found.Contains(',')) return null;
        Check(disk, StorageNames.Members, string.Join(",", members.Select(Text)), "the ensemble of servers", "dataDir");
        return null;

        void CheckId()
        {
            if (myId is { } id) Check(disk, StorageNames.MyId, Text(id), "server", "dataDir");
        }
    }

    /// <summary>Does the same as <see cref="Claim"/> for the server of a user's state machine.</summary>
    internal static void ClaimForMachine(IDisk disk, long myId, long[] members)
    {
        Check(disk, StorageNames.MyId, Text(myId), "server", "folder");
        Check(disk, StorageNames.Members, string.Join(",", members.Select(Text)) + MachineMark, "servers", "folder");
    }

    /// <summary>Writes the server's id into a new <c>dataLogDir</c>, or compares it with that of an old one.</summary>
    internal static void ClaimLogs(IDisk disk, long myId) =>
        Check(disk, StorageNames.LogOwner, Text(myId), "server", "dataLogDir");

    private static void Check(IDisk disk, string path, string expected, string what, string key)
    {
        var found = Read(disk, path);
        if (found == expected) return;
        if (found.Length > 0)
            throw new UserError($"{disk.Root} holds the data of {what} {Properties.Shown(found)}, and this is {what} "
                + $"{expected}: give this server its own {key}, or correct {path} if that file is wrong");
        AtomicFile.Write(disk, path, Encoding.ASCII.GetBytes(expected + "\n"));
    }

    /// <summary>Returns the first line of a file, and a number in its plain spelling.</summary>
    private static string Read(IDisk disk, string path)
    {
        var line = ForeignFiles.TextOf(disk, path).TrimStart('\ufeff').Trim().Split('\n')[0].Trim();
        return long.TryParse(line, CultureInfo.InvariantCulture, out var number) ? Text(number) : line;
    }

    private static string Text(long id) => id.ToString(CultureInfo.InvariantCulture);
}
