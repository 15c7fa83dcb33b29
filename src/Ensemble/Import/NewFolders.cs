using Reference.Coordination;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Wire.Peers;
using Reference.Zab;

namespace Reference.Ensemble.Import;

/// <summary>Fills the empty data folders of a new ensemble's servers with one state.</summary>
internal static class NewFolders
{
    /// <summary>The files are written in this subfolder, which no server looks at.</summary>
    private const string Staging = "import.tmp";

    /// <summary>Refuses a folder that has more than the configuration of a server. This method only reads.</summary>
    /// <exception cref="UserError">The folder isn't empty.</exception>
    [Rule("COORD-IMPORT-3")]
    public static void RefuseUnlessEmpty(string folder)
    {
        if (File.Exists(folder)) throw new UserError($"{folder} is a file: give the dataDir of a new server");
        if (!Directory.Exists(folder)) return;
        var found = Directory.EnumerateFileSystemEntries(folder).Select(Path.GetFileName).Order(StringComparer.Ordinal)
            .FirstOrDefault(name => name is not (StorageNames.MyId or "zoo.cfg" or "lost+found" or Staging));
        if (found is not null)
            throw new UserError($"{folder} isn't empty: it has {Properties.Shown(found)}. Nothing was imported. "
                + "Give the dataDir of a server that has never run");
    }

    /// <summary>Writes all folders, and only then gives each its name. If a step fails, it removes what it has
    /// written.</summary>
    [Rule("COORD-IMPORT-3")]
    public static async Task WriteAsync(IReadOnlyList<string> folders, ServiceState state)
    {
        List<(FileDisk Disk, bool IsNew)> opened = [];
        List<FileDisk> published = [];
        try
        {
            foreach (var folder in folders)
            {
                var isNew = !Directory.Exists(folder);
                opened.Add((new(folder), isNew));
                RemoveStaging(folder);
                await WriteServerAsync(Path.Combine(folder, Staging), state).ConfigureAwait(false);
            }
            foreach (var (disk, _) in opened)
            {
                disk.RenameFolder($"{Staging}/{StorageNames.Folder}", StorageNames.Folder);
                published.Add(disk);
                disk.FlushFolder("");
            }
        }
        catch
        {
            foreach (var disk in published) disk.DeleteFolder(StorageNames.Folder);
            throw;
        }
        finally
        {
            foreach (var (disk, isNew) in opened)
            {
                disk.Dispose();
                RemoveStaging(disk.Root);
                if (isNew && !Directory.EnumerateFileSystemEntries(disk.Root).Any()) Directory.Delete(disk.Root);
            }
        }
    }

    /// <summary>Writes the files of a voter whose last leader has committed exactly this state.</summary>
    private static async Task WriteServerAsync(string folder, ServiceState state)
    {
        using var disk = new FileDisk(folder);
        var zxid = new Zxid(state.LastZxid);
        disk.CreateFolder(StorageNames.Folder);
        using (var snapshot = SnapshotFile.Begin(disk, zxid))
        {
            foreach (var part in SnapshotCodec.Parts(state)) snapshot.Write(part.Span);
            await snapshot.CompleteAsync().ConfigureAwait(false);
            snapshot.Publish();
        }
        LogFile.Create(disk, sequence: 1, new(zxid.Value + 1)).Dispose();
        EpochFile.Write(disk, StorageNames.AcceptedEpoch, zxid.Epoch);
        EpochFile.Write(disk, StorageNames.CurrentEpoch, zxid.Epoch);
    }

    private static void RemoveStaging(string folder)
    {
        var staging = Path.Combine(folder, Staging);
        if (Directory.Exists(staging)) Directory.Delete(staging, recursive: true);
    }
}
