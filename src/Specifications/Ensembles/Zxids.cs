namespace Reference.Specifications.Ensembles;

/// <summary>Helper functions for zxids that are stored as plain numbers. The executable specification uses these
/// functions, so that it doesn't depend on the code under test.</summary>
internal static class Zxids
{
    private const long PerEpoch = 1L << 32;

    public static long Of(int epoch, long counter) => epoch * PerEpoch + counter;

    public static int EpochOf(long zxid) => (int)(zxid / PerEpoch);

    public static long CounterOf(long zxid) => zxid % PerEpoch;

    /// <summary>Returns the zxid for a new transaction in the given epoch, if the log ends with <c>last</c>.</summary>
    public static long Next(long last, int epoch) => Math.Max(last, Of(epoch, 0)) + 1;

    /// <summary>Returns whether the second zxid may come directly after the first zxid in a log.</summary>
    public static bool AreConsecutive(long first, long second) => second == Next(first, EpochOf(second));
}
