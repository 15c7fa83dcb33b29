namespace Reference.Replication.Replicas;

/// <summary>The rule that lets a follower which is far behind write while its leader sends.</summary>
public partial class Replica
{
    /// <summary>Returns whether a follower may ask for the records after these batches before it has appended them. A
    /// fetch acknowledges all earlier records, but below the high watermark that decides nothing.</summary>
    [Rule("REPL-FETCH-5")]
    internal static bool MayFetchBeforeAppend(FetchAnswered answer) =>
        !answer.Batches.IsEmpty && answer.Batches[^1].LastOffset + 1 < answer.HighWatermark;
}
