using System.Text;
using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>Makes sure that the log is where the configuration says. A server that started without its log would set
/// its other files aside, and a standalone server would come up empty.</summary>
/// <remarks>While the log is outside <c>dataDir</c>, the file <c>logDir</c> there names its folder: the line
/// <c>version=1</c>, and then the path in UTF-8.</remarks>
internal static class LogFolder
{
    private const int CopyBytes = 1 << 20;

    /// <summary>Refuses a <c>dataLogDir</c> that doesn't belong to the <c>dataDir</c>. It only reads.</summary>
    /// <exception cref="UserError">The folder is a <c>dataDir</c>, or has another folder's log.</exception>
    [Rule("ZAB-DISK-9")]
    public static void RefuseStranger(IDisk data, IDisk logs, bool hasPeers)
    {
        if (logs.Exists(StorageNames.Members))
            throw new UserError($"dataLogDir {logs.Root} is the dataDir of a server: configure another folder, or "
                + "none if the log should be in this server's dataDir");
        var isBareBackup = !hasPeers && !logs.Exists(StorageNames.EnsembleId) && !logs.Exists(StorageNames.LogOwner);
        if (LogsIn(logs).Count > 0 && !data.Exists(StorageNames.Members) && !isBareBackup)
            throw new UserError($"dataLogDir {logs.Root} has a transaction log, but dataDir {data.Root} lacks the "
                + "files that belong to it: correct one of the two. If the disk of dataDir is lost, move the folder "
                + $"{Path.Combine(logs.Root, StorageNames.Folder)} away, and this server copies all from its leader");
    }

    /// <summary>Moves a log from <c>dataDir</c> to <c>dataLogDir</c>, and checks that no log is left behind.</summary>
    /// <param name="data">The locked <c>dataDir</c>.</param>
    /// <param name="logs">The locked <c>dataLogDir</c>, or <paramref name="data"/> if there is none.</param>
    /// <param name="log">Is told of a move.</param>
    /// <exception cref="UserError">The log is missing in the configured folder, or both folders have a log.</exception>
    [Rule("ZAB-DISK-9")]
    public static void Settle(IDisk data, IDisk logs, ILogger log)
    {
        var recorded = ForeignFiles.TextOf(data, StorageNames.LogDir).Split('\n') is [_, var path, ..] ? path : null;
        if (logs != data && LogsIn(data) is [_, ..] strays && (recorded is null || recorded == logs.Root))
        {
            Move(data, logs, strays, isResumed: recorded is not null);
            log.LogInformation("moved the transaction log from dataDir {Data} to dataLogDir {Logs}",
                data.Root, logs.Root);
        }
        else if (recorded is not null && !(recorded == logs.Root ? HasAnyLog(logs) : IsWhole(data, logs)))
        {
            throw new UserError($"this server last kept its transaction log in {recorded}, but {logs.Root} doesn't "
                + $"have that log. Mount that disk, set dataLogDir={recorded}, or move the files "
                + $"{StorageNames.LogPrefix}* from there. If the log is lost, move the folder "
                + $"{Path.Combine(data.Root, StorageNames.Folder)} away, and this server copies all from its leader");
        }
    }

    /// <summary>Notes in <c>dataDir</c> where the log is. Call this method once the log exists.</summary>
    public static void Record(IDisk data, IDisk logs)
    {
        var text = logs == data ? "" : $"{FormatMark.First}{logs.Root}\n";
        if (text == ForeignFiles.TextOf(data, StorageNames.LogDir)) return;
        if (text.Length > 0) AtomicFile.Write(data, StorageNames.LogDir, Encoding.UTF8.GetBytes(text));
        else data.Delete(StorageNames.LogDir);
    }

    private static List<string> LogsIn(IDisk disk) => [.. Recovery.Zxids(disk, "log.").Select(LogFile.NameOf)];

    /// <summary>Files that recovery has set aside count too, as it may have crashed before it began a log.</summary>
    private static bool HasAnyLog(IDisk logs) =>
        logs.List(StorageNames.Folder).Any(name => name.StartsWith("log.", StringComparison.Ordinal));

    /// <summary>Returns whether a folder has the log as far as it was synced.</summary>
    private static bool IsWhole(IDisk data, IDisk logs)
    {
        try
        {
            var synced = LogEnd.Read(data) ?? default;
            return Recovery.LogFiles(logs) is [.., var (name, sequence, _)]
                && (sequence, LogContent.Read(logs, name, isLast: true).End).CompareTo(synced) >= 0;
        }
        catch (MissingDataException)
        {
            return false;
        }
    }

    /// <summary>Copies all files, records the new folder, and only then deletes the originals. So after a crash one
    /// folder has the whole log, and the next start finishes the move.</summary>
    private static void Move(IDisk data, IDisk logs, List<string> names, bool isResumed)
    {
        var copies = LogsIn(logs);
        var differing = isResumed ? names.Except(copies) : copies.Except(names);
        if (differing.Concat(copies.Intersect(names).Where(name => !IsCopy(data, logs, name))).Any())
            throw new UserError($"dataDir {data.Root} and dataLogDir {logs.Root} have different transaction logs: "
                + $"move the files {StorageNames.LogPrefix}* away from the folder that is out of date");

        // If the newest file is deleted first, what remains can't pass for the whole log.
        var newestFirst = names.OrderByDescending(name => SequenceOf(data, name)).ToList();
        foreach (var name in names.Except(copies)) Copy(data, logs, name);
        logs.FlushFolder(StorageNames.Folder);
        Record(data, logs);
        data.FlushFolder(StorageNames.Folder);      // A killed process may have left the record in the cache.
        foreach (var name in newestFirst) data.Delete(name);
        data.FlushFolder(StorageNames.Folder);
    }

    /// <summary>Returns the number of a log file, which also shows that the file is ours.</summary>
    private static long SequenceOf(IDisk disk, string name)
    {
        try
        {
            return LogContent.HeaderOf(disk, name).Sequence;
        }
        catch (MissingDataException)
        {
            return long.MaxValue;       // Recovery reports the loss.
        }
    }

    private static bool IsCopy(IDisk data, IDisk logs, string name)
    {
        using IFile original = data.Open(name, create: false), copy = logs.Open(name, create: false);
        return original.Length == copy.Length
            && Pieces(original).Zip(Pieces(copy)).All(pair => pair.First.Span.SequenceEqual(pair.Second.Span));
    }

    private static void Copy(IDisk data, IDisk logs, string name)
    {
        using (IFile original = data.Open(name, create: false), copy = logs.Open(name + StorageNames.Temporary, true))
        {
            copy.SetLength(0);
            foreach (var piece in Pieces(original)) copy.Write(copy.Length, piece.Span);
            copy.Flush();
        }
        logs.Rename(name + StorageNames.Temporary, name);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Pieces(IFile file)
    {
        var buffer = new byte[CopyBytes];
        for (long at = 0; file.Read(at, buffer) is > 0 and var count; at += count)
            yield return buffer.AsMemory(0, count);
    }
}
