using Reference.Labs;

// README.md has the task. Replace the answers below, and let "dotnet run" judge them.
public sealed class MyWatermark : IWatermark
{
    // Below which offset does the leader commit? It knows Ends[broker], Isr, ProposedIsr and MinInSync.
    public long HighWatermark(Copies copies) => 0;

    // Is a producer told that its record at this offset is safe? The log has a HighWatermark, an EpochStart and an End.
    public bool MayAcknowledge(long offset, LeaderLog log) => false;

    // Below which offset may consumers read?
    public long ReadableUpTo(LeaderLog log) => 0;

    // Is a consumer told the high watermark as the partition's end? Otherwise it asks again.
    public bool MayReportEnd(LeaderLog log) => true;

    // Does the leader propose to add a follower to the ISR, whose log ends there?
    public bool MayJoin(long followerEnd, LeaderLog log) => false;
}
