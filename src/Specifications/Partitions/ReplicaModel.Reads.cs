using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Specifies how a replica answers read requests from consumers and followers. The specification has the rules
/// for this under the ids REPL-READ and REPL-FENCE.</summary>
internal sealed partial record ReplicaModel
{
    public Fetchable ForConsumer(LeaderEpoch epoch, long offset) => Read(offset, Committed, ErrorOf(epoch, Leads));

    public Fetchable ForFollower(LeaderEpoch epoch, long offset) =>
        Read(offset, Log.End, epoch == LeaderEpoch.None ? ReplicaError.FencedLeaderEpoch : ErrorOf(epoch, Leads));

    public Fetchable ForDebugger(LeaderEpoch epoch, long offset) =>
        Read(offset, Committed, Partition is null ? ReplicaError.NotLeader : ErrorOf(epoch, mayServe: true));

    public OffsetAnswer LatestOffset(LeaderEpoch epoch) => ErrorOf(epoch, Leads) switch
    {
        ReplicaError.None when Committed >= EndAtElection => new(ReplicaError.None, Committed, Epoch),
        ReplicaError.None => new(ReplicaError.OffsetNotAvailable, Absent.Number, LeaderEpoch.None),
        var error => new(error, Absent.Number, LeaderEpoch.None),
    };

    public EpochEndAnswer EndOfEpoch(LeaderEpoch epoch, LeaderEpoch asked) => ErrorOf(epoch, Leads) switch
    {
        ReplicaError.None => new(ReplicaError.None, Log.AnswerFor(asked)),
        var error => new(error, Absent.EpochEnd),
    };

    /// <summary>Checks a request's leader epoch, and whether the replica may serve the request. Returns the error, or
    /// <c>None</c> if the request is accepted.</summary>
    private ReplicaError ErrorOf(LeaderEpoch epoch, bool mayServe)
    {
        var namesEpoch = epoch != LeaderEpoch.None;
        if (namesEpoch && (Partition is null || epoch > Epoch)) return ReplicaError.UnknownLeaderEpoch;
        if (namesEpoch && epoch < Epoch) return ReplicaError.FencedLeaderEpoch;
        return mayServe ? ReplicaError.None : ReplicaError.NotLeader;
    }

    private Fetchable Read(long offset, long upTo, ReplicaError error)
    {
        var isInLog = Log.Start <= offset && offset <= Log.End;
        if (error == ReplicaError.None && !isInLog) error = ReplicaError.OffsetOutOfRange;
        return new(error, upTo, Committed, Log.Start);
    }
}
