using Reference.Broker.Partitions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

public class FetchSessionsTests
{
    private static FetchRequest Open(int replica = -1, int session = 0) => new()
    {
        ReplicaId = replica,
        SessionId = session,
        SessionEpoch = 0,
        Topics = [new() { Name = "t", Partitions = [new()] }],
    };

    [Fact, Trait("Rule", "FETCH-SESSION-3")]
    public void A_new_session_replaces_one_that_was_unused_for_two_minutes()
    {
        var sessions = new FetchSessions(slots: 1);
        var first = sessions.FindOrCreate(Open(), 0).Session!.Id;
        Assert.NotEqual(0, first);
        Assert.Equal(0, sessions.FindOrCreate(Open(), 119_999).Session!.Id);
        Assert.NotEqual(0, sessions.FindOrCreate(Open(), 120_000).Session!.Id);
        Assert.Equal(ErrorCode.FetchSessionIdNotFound,
            sessions.FindOrCreate(new() { SessionId = first, SessionEpoch = 1 }, 120_001).Error);
    }

    [Fact, Trait("Rule", "FETCH-SESSION-3")]
    public void A_follower_can_take_a_session_slot_from_a_consumer_but_not_vice_versa()
    {
        var sessions = new FetchSessions(slots: 1);
        Assert.NotEqual(0, sessions.FindOrCreate(Open(), 0).Session!.Id);
        Assert.NotEqual(0, sessions.FindOrCreate(Open(replica: 2), 1).Session!.Id);
        Assert.Equal(0, sessions.FindOrCreate(Open(replica: 3), 2).Session!.Id);
        Assert.Equal(0, sessions.FindOrCreate(Open(), 3).Session!.Id);
    }

    [Theory, Trait("Rule", "FETCH-SESSION-3")]
    [InlineData(119_999, ErrorCode.FetchSessionIdNotFound)]
    [InlineData(120_000, ErrorCode.None)]
    public void A_follower_evicts_an_active_consumer_only_if_no_session_is_stale(long nowMs, ErrorCode error)
    {
        var sessions = new FetchSessions(slots: 2);
        sessions.FindOrCreate(Open(replica: 2), 0);
        var consumer = sessions.FindOrCreate(Open(), 119_000).Session!.Id;

        Assert.NotEqual(0, sessions.FindOrCreate(Open(replica: 3), nowMs).Session!.Id);

        Assert.Equal(error, sessions.FindOrCreate(new() { SessionId = consumer, SessionEpoch = 1 }, nowMs).Error);
    }

    [Fact, Trait("Rule", "FETCH-SESSION-3")]
    public void A_fetch_without_partitions_evicts_no_session()
    {
        var sessions = new FetchSessions(slots: 1);
        var consumer = sessions.FindOrCreate(Open(), 0).Session!.Id;

        Assert.Equal(0, sessions.FindOrCreate(new() { ReplicaId = 2, SessionEpoch = 0 }, 1).Session!.Id);

        Assert.Equal(ErrorCode.None, sessions.FindOrCreate(new() { SessionId = consumer, SessionEpoch = 1 }, 2).Error);
    }

    [Fact, Trait("Rule", "FETCH-READ-3")]
    public void A_partition_that_got_no_records_comes_first_in_the_sessions_next_response()
    {
        var request = Open();
        request.Topics[0].Partitions = [new() { Index = 0 }, new() { Index = 1 }, new() { Index = 2 }];
        var session = new FetchSessions(slots: 1).FindOrCreate(request, 0).Session!;
        Records some = new(new byte[1]);
        FetchPartitionResult[] results =
            [new() { Records = some }, new() { Index = 1 }, new() { Index = 2, Records = some }];

        session.NoteSent(new() { Topics = [new() { Name = "t", Partitions = results }] });

        Assert.Equal(1, session.FirstIndex);
        Assert.Equal([1, 0, 2], session.Awake.Select(partition => partition.Id.Partition));
    }

    [Fact, Trait("Rule", "FETCH-SESSION-1")]
    public void Session_epochs_count_up_and_epoch_minus_1_ends_the_session()
    {
        var sessions = new FetchSessions(slots: 2);
        var id = sessions.FindOrCreate(Open(), 0).Session!.Id;
        for (var epoch = 1; epoch < 4; epoch++)
            Assert.Equal(ErrorCode.None,
                sessions.FindOrCreate(new() { SessionId = id, SessionEpoch = epoch }, 1).Error);
        Assert.Equal(ErrorCode.InvalidFetchSessionEpoch,
            sessions.FindOrCreate(new() { SessionId = id, SessionEpoch = 3 }, 1).Error);
        Assert.Equal(0, sessions.FindOrCreate(new() { SessionId = id, SessionEpoch = -1 }, 1).Session!.Id);
        Assert.Equal(ErrorCode.FetchSessionIdNotFound,
            sessions.FindOrCreate(new() { SessionId = id, SessionEpoch = 4 }, 1).Error);
    }
}
