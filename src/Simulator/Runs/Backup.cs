using Reference.Broker.Storage;
using Reference.Deterministic.Scheduling;
using Reference.Ensemble.Storage;
using Reference.Hosting;

namespace Reference.Deterministic.Runs;

/// <summary>A backup of all servers' files. As the manual prescribes, it copies the partition logs first and the
/// ensemble's data last.</summary>
internal sealed class Backup
{
    private const int MaxPauseUs = 20_000;

    private readonly Dictionary<ServerMachine, Dictionary<string, CopiedFile>> _files = [];

    public long BeganUs { get; } = Process.Running.Scheduler.NowUs;

    /// <summary>Copies one file after another, like <c>tar</c>, while the servers may go on writing.</summary>
    public static async Task<Backup> TakeAsync(
        IEnumerable<ServerMachine> servers, Random random, bool isLogEndFirst = false)
    {
        var backup = new Backup();
        for (var turn = 0; turn <= 2; turn++)
            foreach (var server in servers)
                await backup.CopyAsync(server, "", path => TurnOf(server, path) == turn, random);
        return backup;

        int TurnOf(ServerMachine server, string path) => !IsMetadata(server, path) ? 0
            : isLogEndFirst && path.EndsWith(StorageNames.LogEnd, StringComparison.Ordinal) ? 1 : 2;
    }

    /// <summary>Copies all files at one moment, as a snapshot of the disk does, so that a broker sees no sign of a
    /// restore. The ensemble's files have one, because a voter needs that (ZAB-VOTE-6).</summary>
    public static Backup Snapshot(ServerMachine server)
    {
        var (backup, disk) = (new Backup(), server.Disk);
        backup._files[server] = disk.Files.ToDictionary(path => path,
            path => new CopiedFile(disk.BytesOf(path), disk.Find(path).ModifiedMs, IsMetadata(server, path)));
        return backup;
    }

    /// <summary>Replaces a stopped server's partition logs and metadata with those from backups. A null backup leaves
    /// that part as it is.</summary>
    public static void Restore(ServerMachine server, Backup? records, Backup? metadata)
    {
        (var disk, server.IsRestored) = (server.Disk, true);
        var present = disk.Files.ToDictionary(path => path,
            path => new CopiedFile(disk.BytesOf(path), disk.Find(path).ModifiedMs, disk.Find(path).IsCopy));
        var files = (records?._files[server] ?? present).Where(file => !IsMetadata(server, file.Key))
            .Concat((metadata?._files[server] ?? present).Where(file => IsMetadata(server, file.Key))).ToList();
        disk.Restore(files.ToDictionary(file => file.Key, file => file.Value.Bytes));
        foreach (var (path, file) in files) (_, disk.Find(path).ModifiedMs, disk.Find(path).IsCopy) = file;
    }

    public void Exclude(ServerMachine server, Func<string, bool> isExcluded) =>
        _files[server] = _files[server].Where(file => !isExcluded(file.Key)).ToDictionary();

    private static bool IsMetadata(ServerMachine server, string path) =>
        !server.IsBroker || path.Contains(FolderSurvey.EnsembleFolder, StringComparison.Ordinal);

    /// <summary>Copies a directory recursively, in random order. It lists each directory once, and skips files that are
    /// deleted after the listing.</summary>
    private async Task CopyAsync(ServerMachine server, string folder, Func<string, bool> isWanted, Random random)
    {
        _files.TryAdd(server, []);
        foreach (var name in server.Disk.List(folder).OrderBy(_ => random.Next()))
        {
            var path = folder == "" ? name : $"{folder}/{name}";
            if (!server.Disk.Exists(path)) await CopyAsync(server, path, isWanted, random);
            else if (isWanted(path)) _files[server][path] = await ReadAsync(server.Disk.Find(path), random);
        }
    }

    /// <summary>Reads a file in two parts with a pause between them, up to its initial length. If the file shrinks
    /// meanwhile, the copy is padded with zeros.</summary>
    private static async Task<CopiedFile> ReadAsync(StoredFile file, Random random)
    {
        var (copy, split) = (new CopiedFile(new byte[file.Length], file.ModifiedMs, true), random.Next(file.Used + 1));
        // Backup tools read at least a page at a time.
        split -= split % StoredFile.PageBytes;
        file.Read(0, copy.Bytes.AsSpan(0, split));
        await Process.Running.Sleep(random.Next(MaxPauseUs));
        file.Read(split, copy.Bytes.AsSpan(split));
        return copy;
    }

    private sealed record CopiedFile(byte[] Bytes, long ModifiedMs, bool IsCopy);
}
