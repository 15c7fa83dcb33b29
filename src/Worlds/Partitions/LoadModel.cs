namespace Reference.Worlds.Partitions;

/// <summary>Computes the expected log end and high watermark of a leader from the sequence of produce and fetch
/// requests. Assumes that the leader has one follower, which stays in the ISR.</summary>
/// <param name="Produced">The number of records that the producer has sent. The leader's log must end here.</param>
/// <param name="Copied">The number of records that the follower has.</param>
/// <param name="Confirmed">The number of records that the follower had when it sent its latest fetch request. The high
/// watermark must equal this number.</param>
internal readonly record struct LoadModel(long Produced, long Copied, long Confirmed)
{
    public LoadModel AfterProduce() => this with { Produced = Produced + 1 };

    public LoadModel AfterFetch() => this with { Confirmed = Copied, Copied = Produced };
}
