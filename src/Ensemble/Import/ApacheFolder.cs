using System.Globalization;
using Reference.Coordination;
using Reference.Ensemble.Storage;
using Reference.Hosting;

namespace Reference.Ensemble.Import;

/// <summary>The folders of a stopped Apache ZooKeeper server. This class only reads them.</summary>
/// <param name="DataDir">Its <c>dataDir</c>, or the folder <c>version-2</c> in it.</param>
/// <param name="LogDir">The same for its <c>dataLogDir</c>.</param>
internal sealed record ApacheFolder(string DataDir, string LogDir)
{
    public const string Remedy = "Nothing was imported. Use a complete copy, or the folder of another server";

    /// <summary>Whether a snapshot without any transaction log counts as the whole data.</summary>
    public bool MayLackLog { get; init; }

    /// <summary>Whether to import a tree that differs from Apache's own digest of it.</summary>
    public bool IgnoresDigest { get; init; }

    /// <summary>Returns the state with which Apache ZooKeeper would start on these folders.</summary>
    /// <exception cref="UserError">The folders aren't Apache's, or lack files.</exception>
    /// <exception cref="CorruptFileException">A file is damaged.</exception>
    public ServiceState Read(Action<string> warn) => Read(warn, out _);

    /// <param name="warn">Gets what the import passes over.</param>
    /// <param name="lastZxid">The last zxid in the files. The state has a higher one if the last epoch has no
    /// transaction, or if the server was standalone, whose zxids have no epoch.</param>
    [Rule("COORD-IMPORT-1")]
    public ServiceState Read(Action<string> warn, out long lastZxid)
    {
        var (snapshots, logs) = (FilesIn(DataDir, "snapshot."), FilesIn(LogDir, "log."));
        RefuseIncomplete(snapshots, logs);
        var (tree, damage) = NewestSnapshot(snapshots);
        foreach (var (file, _) in logs.Skip(logs.FindLastIndex(log => log.Zxid <= tree.Zxid + 1)))
            if (ApacheLog.Replay(file, tree)) warn($"{file} ends with an unfinished write, which is left out");

        // No log has the zxid with which an epoch begins.
        if (damage is not null && tree.Zxid < snapshots[^1].Zxid && (uint)snapshots[^1].Zxid != 0) throw damage;
        if (damage is not null) warn($"{damage.File} is damaged, so its data comes from older files");
        CheckWhole(tree, warn);
        lastZxid = tree.Zxid;
        return Conversion.Of(tree, Math.Max(tree.Zxid, Zab.Zxid.Of(Math.Max(1, CurrentEpoch()), 0).Value), warn);
    }

    private void RefuseIncomplete(List<(string File, long Zxid)> snapshots, List<(string File, long Zxid)> logs)
    {
        if (snapshots.Count == 0 && logs.Count == 0)
            throw new UserError($"{DataDir} has no snapshot and no transaction log: give ZooKeeper's dataDir");
        if (File.Exists(Path.Combine(Inner(DataDir), Path.GetFileName(StorageNames.LogEnd))))
            throw new UserError($"{DataDir} already has this program's format: start a server on it");
        if (logs.Count == 0 && !MayLackLog)
            throw new UserError($"{LogDir} has no transaction log, so the latest writes would be lost: give "
                + "ZooKeeper's dataLogDir with --from-log. If the snapshot is all there is, add --without-log");
        // ZooKeeper 3.4 runs without a snapshot at first.
        if (snapshots.Count == 0 && logs[0].Zxid != 1 && logs[0].Zxid != Zab.Zxid.Of(1, 1).Value)
            throw new UserError($"{DataDir} has no snapshot, and the log begins only at 0x{logs[0].Zxid:x}: give "
                + "ZooKeeper's dataDir with --from, and its dataLogDir with --from-log");
    }

    /// <summary>Reads the newest snapshot that is whole, because a crash can leave half of one. Also returns what is
    /// wrong with the very newest.</summary>
    private static (ApacheTree, CorruptFileException?) NewestSnapshot(List<(string File, long Zxid)> snapshots)
    {
        CorruptFileException? damage = null;
        foreach (var (file, zxid) in Enumerable.Reverse(snapshots))
        {
            try
            {
                return (ApacheSnapshot.Read(file, zxid), damage);
            }
            catch (InvalidDataException e)
            {
                damage ??= new(file, 0, e.Message, Remedy);
            }
        }
        return damage is null ? (ApacheTree.New(), null) : throw damage;
    }

    /// <summary>Checks that the log has covered all that the snapshot took from later transactions, and that the result
    /// is the tree that Apache had.</summary>
    private void CheckWhole(ApacheTree tree, Action<string> warn)
    {
        var newest = tree.Znodes.Where(znode => znode.Key != Conversion.Config)
            .Select(znode => Math.Max(znode.Value.Mzxid, znode.Value.Pzxid)).Append(tree.Digest?.Zxid ?? 0).Max();
        if (newest > tree.Zxid)
            throw new UserError($"the snapshot has parts of the transaction 0x{newest:x}, but the log in {LogDir} ends "
                + $"at 0x{tree.Zxid:x}. {Remedy}");
        if (tree.HasItsDigest() != false) return;

        var mismatch = $"the znodes don't have the digest that ZooKeeper recorded at 0x{tree.Zxid:x}";
        if (IgnoresDigest) warn(mismatch);
        else
            throw new UserError($"{mismatch}, so a log is missing, or this server's data had diverged. {Remedy}. To "
                + "import the znodes as they are, add --ignore-digest");
    }

    /// <summary>Clients have seen the zxid with which this epoch began, even if it has no transaction.</summary>
    private int CurrentEpoch()
    {
        var file = Path.Combine(Inner(DataDir), Path.GetFileName(StorageNames.CurrentEpoch));
        if (!File.Exists(file)) return 0;
        return int.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out var epoch)
            ? epoch
            : throw new CorruptFileException(file, 0, "it isn't a number", Remedy);
    }

    private static string Inner(string folder) =>
        Path.Combine(folder, StorageNames.Folder) is var inner && Directory.Exists(inner) ? inner
        : Directory.Exists(folder) ? folder
        : throw new UserError($"the folder {folder} doesn't exist: give ZooKeeper's dataDir or dataLogDir");

    /// <summary>Returns the files whose names are a prefix and a zxid, in the order of those.</summary>
    private static List<(string File, long Zxid)> FilesIn(string folder, string prefix) =>
    [
        .. from file in Directory.EnumerateFiles(Inner(folder))
           let isCompressed = prefix != "log." && Path.GetExtension(file) is ".gz" or ".snappy"
           let name = isCompressed ? Path.GetFileNameWithoutExtension(file) : Path.GetFileName(file)
           let zxid = StorageNames.ZxidOf(name, prefix)
           where zxid is not null
           orderby zxid.Value.Value, file
           select (file, zxid.Value.Value),
    ];
}
