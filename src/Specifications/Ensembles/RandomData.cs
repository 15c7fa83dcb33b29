using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Generates random transactions, logs and disk contents.</summary>
internal static class RandomData
{
    private const int Epochs = 4, MaxTransactionsInEpoch = 3;

    public static Payload Payload(this Dice dice) => new(new[] { (byte)dice.Below(byte.MaxValue) });

    /// <summary>Generates a short random transaction log. No transaction has an epoch later than
    /// <c>lastEpoch</c>.</summary>
    public static LogModel Log(this Dice dice, int lastEpoch)
    {
        var entries =
            from epoch in Enumerable.Range(1, lastEpoch).TakeLast(Epochs)
            from counter in Enumerable.Range(1, dice.Below(MaxTransactionsInEpoch + 1))
            select new Entry(new(Zxids.Of(epoch, counter)), dice.Payload());
        var log = new LogModel(0, [.. entries]);
        return dice.OneIn(2) ? log : log.After(dice.ZxidIn(log).Value);
    }

    public static DiskModel Disk(this Dice dice)
    {
        var accepted = dice.Below(Epochs + 1);
        return new(accepted, dice.Below(accepted + 1), MayVote: !dice.OneIn(3), dice.Log(accepted));
    }

    /// <summary>Picks a random zxid from a log: either the zxid at which the log starts, or the zxid of one of its
    /// transactions.</summary>
    public static Zxid ZxidIn(this Dice dice, LogModel log) => new(dice.AnyIn(log.AllZxids));

    /// <summary>Returns a random zxid in the same epoch as the given zxid. The counters of the two zxids differ by at
    /// most 1.</summary>
    public static Zxid ZxidNear(this Dice dice, long zxid) =>
        new(zxid == 0 ? 0 : Zxids.Of(Zxids.EpochOf(zxid), Math.Max(1, dice.Near(Zxids.CounterOf(zxid)))));

    /// <summary>Returns a random number that differs from <c>number</c> by at most 1. A result below <c>min</c> is
    /// raised to <c>min</c>.</summary>
    public static int NumberNear(this Dice dice, int number, int min = 0) => (int)Math.Max(min, dice.Near(number));
}
