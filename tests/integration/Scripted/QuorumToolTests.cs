using Reference.Commands;
using Reference.Wire.Messages;

namespace Reference.Integration.Scripted;

public sealed class QuorumToolTests
{
    private const short HighPort = unchecked((short)39093);

    private readonly QuorumPartition _quorum = new()
    {
        LeaderId = 2,
        LeaderEpoch = 3,
        HighWatermark = 40,
        CurrentVoters =
        [
            new() { ReplicaId = 1, LogEndOffset = 38, LastFetchTimestamp = 900, LastCaughtUpTimestamp = 700 },
            new() { ReplicaId = 2, LogEndOffset = 42, LastFetchTimestamp = 1000, LastCaughtUpTimestamp = 1000 },
        ],
        Observers = [new() { ReplicaId = 7, LogEndOffset = 42 }],
    };

    [Fact]
    public void Describe_status_prints_the_leader_and_the_lag_of_the_slowest_voter() => Assert.Equal("""
        ClusterId:              abc
        LeaderId:               2
        LeaderEpoch:            3
        HighWatermark:          40
        MaxFollowerLag:         4
        MaxFollowerLagTimeMs:   300
        CurrentVoters:          [{"id": 1, "endpoints": ["CONTROLLER://a:39093"]}, {"id": 2}]
        CurrentObservers:       [{"id": 7}]
        """.Split('\n'), QuorumTool.Status("abc", _quorum,
        [new() { NodeId = 1, Listeners = [new() { Name = "CONTROLLER", Host = "a", Port = HighPort }] }]));

    [Fact]
    public void Describe_replication_lists_the_leader_first() => Assert.Matches(
        @"^NodeId .*\n2 +A{22} +42 +0 +10 ms ago +10 ms ago +Leader\n1 .* 4 .*Follower\n7 .* -1 +-1 +Observer$",
        string.Join('\n', QuorumTool.Replication(_quorum, nowMs: 1010)));
}
