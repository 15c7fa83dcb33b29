namespace Reference.Replication.Replicas;

/// <summary>The rules that let a leader skip the idle partitions of a fetch session.</summary>
public partial class Replica
{
    /// <summary>
    /// Returns whether the follower is in the ISR and fully caught up, so that more fetches would only update its fetch
    /// time. The host may skip them, if it passes on the latest one before the log grows.
    /// </summary>
    [Rule("FETCH-SESSION-4")]
    internal static bool MaySkipFetches(ReplicaState s, BrokerId follower, long offset) =>
        offset == s.Log.End && FollowerOf(s, follower)?.EndOffset == offset && s.Partition!.Isr.Contains(follower);

    /// <summary>
    /// Returns whether a skipped fetch is newer than the follower's last fetch that this replica has processed.
    /// </summary>
    [Rule("FETCH-SESSION-4")]
    internal static bool IsNews(ReplicaState s, FetchReceived skipped) =>
        FollowerOf(s, skipped.Replica)?.FetchedMs < skipped.NowMs;

    private static Follower? FollowerOf(ReplicaState s, BrokerId broker) =>
        s.Lead is { } lead && IndexOf(lead.Followers, broker) is >= 0 and var at ? lead.Followers[at] : null;
}
