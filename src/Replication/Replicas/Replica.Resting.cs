namespace Reference.Replication.Replicas;

/// <summary>The rules that let a leader ignore the partitions of a fetch session in which nothing happens.</summary>
public partial class Replica
{
    /// <summary>Returns whether further fetches from this offset would tell the leader nothing but the time. That
    /// matters only once the log grows, so the host may skip them if it then passes on the last one first.</summary>
    [Rule("FETCH-SESSION-4")]
    internal static bool MaySkipFetches(ReplicaState s, BrokerId follower, long offset) =>
        offset == s.Log.End && FollowerOf(s, follower)?.EndOffset == offset && s.Partition!.Isr.Contains(follower);

    /// <summary>Returns whether a skipped fetch is later than the last one that the leader has seen.</summary>
    [Rule("FETCH-SESSION-4")]
    internal static bool IsNews(ReplicaState s, FetchReceived skipped) =>
        FollowerOf(s, skipped.Replica)?.FetchedMs < skipped.NowMs;

    private static Follower? FollowerOf(ReplicaState s, BrokerId broker) =>
        s.Lead is { } lead && IndexOf(lead.Followers, broker) is >= 0 and var at ? lead.Followers[at] : null;
}
