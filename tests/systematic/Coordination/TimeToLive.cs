using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class TimeToLiveTests
{
    private readonly SmallService _service;
    private readonly SmallClient _client;

    public TimeToLiveTests()
    {
        _service = new SmallService(make: s => new(s with
        {
            AllowsTtl = true,
            MaxDeletionsPerCheck = 3,
            UnusedContainerMs = 5000,
        })).Elect(1);
        _client = new SmallClient(_service).Connect(2);
    }

    [Theory, Trait("Rule", "COORD-TTL-1")]
    [InlineData(0, ErrorCode.BadArguments), InlineData(-1, ErrorCode.BadArguments), InlineData(1, ErrorCode.Ok)]
    [InlineData(Node.MaxTtlMs, ErrorCode.Ok), InlineData(Node.MaxTtlMs + 1, ErrorCode.BadArguments)]
    public void A_time_to_live_is_positive_and_has_at_most_40_bits(long ttlMs, ErrorCode error)
    {
        Assert.Equal(error, _client.Error(Create("/t", ttlMs)));
        Assert.Equal(error == ErrorCode.Ok ? ttlMs : null, _service[3].Committed.Tree.Find("/t")?.TtlMs);
    }

    [Fact, Trait("Rule", "COORD-TTL-1")]
    public void Creating_a_TTL_znode_fails_with_Unimplemented_under_the_default_settings() => Assert.Equal(
        ErrorCode.Unimplemented, new SmallClient(new SmallService().Elect(1)).Connect(1).Error(Create("/t")));

    [Fact, Trait("Rule", "COORD-TTL-1")]
    public void A_TTL_znode_has_no_ephemeral_owner_and_outlives_its_session()
    {
        var created = (CreatedResult)_client.Call(Create("/t") with { Mode = CreateMode.PersistentSequentialWithTtl });
        _client.Call(new CloseSessionRequest());

        Assert.Equal(("/t0000000000", 0), (created.Path, created.Stat!.Value.EphemeralOwner));
        Assert.True(IsLeftAfter(0, "/t0000000000"));
    }

    [Fact, Trait("Rule", "COORD-TTL-2")]
    public void Setting_data_restarts_the_TTL_and_expiry_fires_watches()
    {
        _client.Call(Create("/t"));
        Assert.True(IsLeftAfter(100, "/t"));
        _client.Call(Requests.Set("/t", "x"));
        _client.Call(new ExistsRequest("/t", Watch: true));

        Assert.True(IsLeftAfter(100, "/t"));
        Assert.False(IsLeftAfter(1, "/t"));
        Assert.Equal(WatchEventType.Deleted, Assert.Single(_client.Receive().Events).Type);
    }

    [Fact, Trait("Rule", "COORD-TTL-2")]
    public void A_TTL_znode_does_not_expire_while_it_has_children()
    {
        _client.Call(Create("/t"));
        _client.Create("/t/child");
        Assert.True(IsLeftAfter(1000, "/t"));

        _client.Call(new DeleteRequest("/t/child", -1));
        Assert.False(IsLeftAfter(0, "/t"));
    }

    [Fact, Trait("Rule", "COORD-TTL-2"), Trait("Rule", "COORD-INV-29")]
    public void An_uncommitted_write_keeps_a_TTL_znode_from_expiring()
    {
        _client.Call(Create("/t"));
        _service.NowMs += 1000;
        _client.Send(Requests.Set("/t", "x"));
        _service.Deliver(2, 1);

        Assert.True(IsLeftAfter(0, "/t"));
    }

    [Fact, Trait("Rule", "COORD-TTL-2")]
    public void A_new_leader_expires_the_TTL_znodes_of_a_snapshot_in_limited_batches()
    {
        for (var i = 1; i <= 4; i++) _client.Call(Create($"/{i}"));
        _service.Restart(3, replayed: 0);
        _service.Elect(3);

        Assert.False(IsLeftAfter(1000, "/3"));
        Assert.NotNull(_service[1].Committed.Tree.Find("/4"));
        Assert.False(IsLeftAfter(0, "/4"));
    }

    [Fact, Trait("Rule", "COORD-PREP-8")]
    public void A_container_that_never_had_a_child_is_deleted_if_the_settings_ask_for_it()
    {
        _client.Create("/c", CreateMode.Container);

        Assert.True(IsLeftAfter(5000, "/c"));
        Assert.False(IsLeftAfter(1, "/c"));
    }

    private static CreateRequest Create(string path, long ttlMs = 100) =>
        Requests.Create(path, CreateMode.PersistentWithTtl, stat: true) with { TtlMs = ttlMs };

    private bool IsLeftAfter(int ms, string path)
    {
        _service.NowMs += ms;
        _service.Fire(Alarm.Containers);
        return _service.DeliverAll().AssertInvariants()[2].Committed.Tree.Find(path) is not null;
    }
}
