namespace Reference.Worlds;

/// <summary>
/// The labels that the commands <c>explore</c> and <c>walk</c> print for the parts of the real servers that a model
/// omits. spec/exploration.md explains each omission.
/// </summary>
internal static class Omitted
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
        Restarts = "CTRL-REBOOT-5",
        LeaderRebalance = "AutoLeaderRebalance",
        InitialDelay = "InitialDelayMs";

    /// <summary>
    /// Labels for the runs that a state-space reduction skips, although they could break an invariant.
    /// </summary>
    public const string
        StaleVotes = "stale votes" + Unsound,
        OtherHistories = Checking.IDiffersFromServers.OtherHistories,
        SomeOrders = "some orders" + Unsound,
        TornReads = "torn reads" + Unsound;

    private const string Unsound = " (unsound)";

    public static IEnumerable<string> If(bool applies, params string[] differences) => applies ? differences : [];
}
