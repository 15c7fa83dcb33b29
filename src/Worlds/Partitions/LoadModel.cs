namespace Reference.Worlds.Partitions;

/// <summary>Predicts the log end and the high watermark of a leader whose only follower is in sync.</summary>
/// <param name="Produced">The number of records that the producer has sent. The leader's log must end here.</param>
/// <param name="Copied">The number of records that the follower has.</param>
/// <param name="Confirmed">The number of records that the follower had when it sent its latest fetch request. The high
/// watermark must equal this number.</param>
internal readonly record struct LoadModel(long Produced, long Copied, long Confirmed)
{
    public LoadModel AfterProduce() => this with { Produced = Produced + 1 };

    public LoadModel AfterFetch() => this with { Confirmed = Copied, Copied = Produced };
}
