using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Makes an incomplete data folder usable for a server that is its ensemble's only member. Nobody has a
/// better copy, so distrust would only keep the operator from the data.</summary>
[Rule("ZAB-DISK-11")]
internal static class LoneServer
{
    /// <summary>Rewrites the files that describe the history, so that they agree with the snapshot and the log.
    /// </summary>
    /// <param name="disk">The server's folders.</param>
    /// <param name="missing">What recovery has missed.</param>
    /// <param name="log">Is told of the loss.</param>
    /// <returns>False if no history is left, or if it names other members.</returns>
    /// <exception cref="UserError">The history has a gap.</exception>
    public static bool TryAcceptLoss(IDisk disk, string missing, ILogger log)
    {
        var history = HistoryIn(disk, log);
        if (history.Last == Zxid.Zero || history.Members is { IsJoint: true } or { Voters.Count: > 1 }) return false;

        var epoch = Math.Max(history.Last.Epoch, Math.Max(
            Recovery.EpochIn(disk, StorageNames.AcceptedEpoch), Recovery.EpochIn(disk, StorageNames.CurrentEpoch)));
        log.LogError("data is missing in {Folder}: {What}. No other server has a copy, so this one serves what "
            + "it has, up to zxid {Last}. Any later writes are lost", disk.Root, missing, history.Last);
        disk.Delete(StorageNames.Committed);
        LogEnd.Forget(disk);
        EpochFile.Write(disk, StorageNames.AcceptedEpoch, epoch);
        EpochFile.Write(disk, StorageNames.CurrentEpoch, epoch);
        return true;
    }

    private static History HistoryIn(IDisk disk, ILogger log)
    {
        var (logs, snapshots) = (Recovery.Zxids(disk, "log."), Recovery.Zxids(disk, "snapshot."));
        if (logs.Count + snapshots.Count == 0) return History.Empty;
        if (snapshots is [.., var newest]) SetAsideCovered(disk, logs, newest);
        try
        {
            var (history, last, _) = Recovery.ReadHistory(disk, synced: default, log);
            last.Dispose();
            return history;
        }
        catch (MissingDataException e)
        {
            throw new UserError($"data is missing in {disk.Root}: {e.Message}. No other server has a copy, and nothing "
                + "was deleted. Restore the missing file. To give up all transactions from the gap on instead, move "
                + $"the files {StorageNames.LogPrefix}* after it away");
        }
    }

    /// <summary>If the log has a gap, renames the files that the newest snapshot covers, so that recovery skips them.
    /// </summary>
    private static void SetAsideCovered(IDisk disk, List<Zxid> logs, Zxid snapshot)
    {
        try
        {
            Recovery.LogFiles(disk);
        }
        catch (MissingDataException)
        {
            var covered = logs.Where(first => first.Value <= snapshot.Value + 1).SkipLast(1);
            foreach (var name in covered.Select(LogFile.NameOf)) disk.Rename(name, name + ".incomplete");
            disk.FlushFolder(StorageNames.Folder);
        }
    }
}
