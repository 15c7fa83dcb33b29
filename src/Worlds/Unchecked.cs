namespace Reference.Worlds;

/// <summary>What worlds say that they leave out, unlike the real servers. spec/exploration.md has the reasons.
/// </summary>
internal static class Unchecked
{
    public const string
        Election = "the election",
        LaterPhases = "later phases",
        ResentVotes = "resent votes",
        SilentCandidate = "the timeout of ZAB-ELECT-7",
        Heartbeats = "heartbeats",
        Timeouts = "timeouts",
        Controller = "the controller",
        Probes = "probes",
        LeaderRebalance = "AutoLeaderRebalance",
        InitialDelay = "InitialDelayMs";

    /// <summary>Reductions skip these runs, although they could break an invariant.</summary>
    public const string
        StaleVotes = "stale votes" + Unsound,
        OtherHistories = Checking.IDiffersFromServers.OtherHistories,
        SomeOrders = "some orders" + Unsound,
        TornReads = "torn reads" + Unsound;

    private const string Unsound = " (unsound)";

    public static IEnumerable<string> If(bool applies, params string[] differences) => applies ? differences : [];
}
