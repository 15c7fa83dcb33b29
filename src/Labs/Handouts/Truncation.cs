using Reference.Labs;

// README.md has the task. Replace the answers below, and let "dotnet run" judge them.
public sealed class MyTruncation : ITruncation
{
    // A follower learns of a new leader. Its log has the epoch of each record, and is never empty here.
    public Cut OnNewLeader(IReadOnlyList<int> log, int highWatermark) => new(Keep: log.Count, ThenAsk: false);

    // Does a broker that leads in leaderEpoch answer a follower that is in followerEpoch?
    public bool MayAnswer(int leaderEpoch, int followerEpoch) => false;

    // The follower has asked about log[^1]. "epoch" is the leader's latest that isn't later, and ends at "end".
    public Cut OnAnswer(IReadOnlyList<int> log, int epoch, int end) => new(Keep: log.Count, ThenAsk: false);
}
