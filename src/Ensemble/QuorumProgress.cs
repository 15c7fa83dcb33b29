namespace Reference.Ensemble;

/// <summary>The replication progress of a leader's voters, in zxids.</summary>
/// <param name="Voters">The last zxid that each has acknowledged, or −1 for one that doesn't follow.</param>
internal sealed record QuorumProgress(long Epoch, long Committed, ImmutableArray<(int Id, long End)> Voters);
