using Reference.Checking;

namespace Reference.Worlds.Live;

/// <summary>Draws each server's copy of a log in a running cluster. Real logs are long, so one box in the picture
/// represents many entries.</summary>
public static class LivePicture
{
    public static Picture Of(ReplicatedLog log) => new([.. log.Copies.Select(copy => Of(log, copy))], []);

    private static NodePicture Of(ReplicatedLog log, LogCopy copy)
    {
        var (role, status) = copy.Role switch
        {
            CopyRole.Leads => (NodeRole.Leader, $"leads epoch {copy.Epoch}"),
            CopyRole.Follows => (NodeRole.Follower, $"follows epoch {copy.Epoch}"),
            CopyRole.Waits => (NodeRole.Follower, "waits for a leader"),
            CopyRole.Silent => (NodeRole.Down, "doesn't respond"),
            _ => (NodeRole.Down, "is down"),
        };
        var node = new NodePicture(log.NameOf(copy), $"{copy.Id}", role, status)
        {
            IsInIsr = log.Term?.Isr.Contains(copy.Id),
        };
        if (!copy.IsKnown) return node with { Disk = [new(BlockKind.Other, "unknown")] };
        return log.Term is null ? WithTransactions(node, copy) : WithRecords(node, copy);
    }

    private static NodePicture WithTransactions(NodePicture node, LogCopy copy)
    {
        Block[] epoch = [EpochOf(copy)];
        return node with
        {
            Disk = [.. copy.IsEpochSynced ? epoch : [], .. Transactions(LogPosition.None, copy.Synced)],
            Memory = copy.Role == CopyRole.Down ? []
                : [.. copy.IsEpochSynced ? [] : epoch, .. Transactions(copy.Synced, copy.Last)],
        };
    }

    private static NodePicture WithRecords(NodePicture node, LogCopy copy) => node with
    {
        Disk = [EpochOf(copy), .. Records(0, copy.Synced.Number, copy.Committed.Number)],
        Memory = [.. Records(copy.Synced.Number, copy.Last.Number, copy.Committed.Number)],
        HasPageCache = true,
    };

    private static Block EpochOf(LogCopy copy) => new(BlockKind.Epoch, $"epoch {copy.Epoch}");

    private static Block[] Transactions(LogPosition after, LogPosition last) =>
        last.IsAfter(after) ? [new(BlockKind.Entry, $"… {last.Epoch}.{last.Number}")] : [];

    private static Block[] Records(long from, long end, long highWatermark) =>
        from < highWatermark && highWatermark <= end
            ? [.. Records(from, highWatermark), new(BlockKind.HighWatermark, ""), .. Records(highWatermark, end)]
            : Records(from, end);

    private static Block[] Records(long from, long end) => from < end ? [new(BlockKind.Entry, $"… {end - 1}")] : [];
}
