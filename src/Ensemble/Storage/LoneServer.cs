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
        if (history.Last == Zxid.Zero || history.Members is not null) return false;

        var epoch = Math.Max(history.Last.Epoch, Math.Max(
            Recovery.EpochIn(disk, StorageNames.AcceptedEpoch), Recovery.EpochIn(disk, StorageNames.CurrentEpoch)));
        log.LogError("data is missing in {Folder}: {What}. No other server has a copy, so this one serves its "
            + "snapshot and log, which end with {Last}. Any later writes are lost", disk.Root, missing, history.Last);
        disk.Delete(StorageNames.Committed);
        LogEnd.Forget(disk);
        EpochFile.Write(disk, StorageNames.AcceptedEpoch, epoch);
        EpochFile.Write(disk, StorageNames.CurrentEpoch, epoch);
        return true;
    }

    private static History HistoryIn(IDisk disk, ILogger log)
    {
        if (Recovery.Zxids(disk, "log.").Count + Recovery.Zxids(disk, "snapshot.").Count == 0) return History.Empty;
        try
        {
            var (history, last, _) = Recovery.ReadHistory(disk, synced: default, log);
            last.Dispose();
            return history;
        }
        catch (MissingDataException e)
        {
            throw new UserError($"data is missing in {disk.Root}: {e.Message}. No other server has a copy, and nothing "
                + "was changed. Restore that file. To give up all transactions from there on instead, move the file "
                + $"and all later {StorageNames.LogPrefix}* away");
        }
    }
}
