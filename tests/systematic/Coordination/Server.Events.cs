using Reference.Coordination;
using Reference.Worlds.Services;
using static Reference.Coordination.WatchEventType;

namespace Reference.Systematic.Coordination;

/// <summary>Tests what a client can learn about znodes that it may not read.</summary>
public class ServerEventsTests
{
    private static readonly AclList Secret = new([new(Permissions.All, "auth", "")]);

    private readonly SmallService _service = new SmallService().Elect(1);
    private readonly SmallClient _owner, _stranger;

    public ServerEventsTests()
    {
        (_owner, _stranger) = (new SmallClient(_service).Connect(1), new SmallClient(_service).Connect(2));
        _owner.Send(new AuthRequest("digest", Requests.Bytes("ann:secret")));
    }

    [Theory, Trait("Rule", "COORD-WATCH-5")]
    [InlineData("/", WatchMode.PersistentRecursive)]
    [InlineData("/s", WatchMode.PersistentRecursive)]
    [InlineData("/s", WatchMode.Persistent)]
    public void A_persistent_watch_reports_only_znodes_that_the_client_may_read(string path, WatchMode mode)
    {
        _stranger.Call(new AddWatchRequest(path, mode));
        _owner.Call(new AddWatchRequest(path, mode));

        _owner.Call(Requests.Create("/s", acl: Secret));
        _owner.Call(Requests.Set("/s", "x"));
        _owner.Call(Requests.Create("/s/e", CreateMode.Ephemeral, acl: Secret));
        Assert.Equal(3, _owner.Events.Count);
        _owner.Call(new CloseSessionRequest());

        Assert.Empty(Heard());
        _service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-WATCH-5")]
    public void A_watch_event_needs_read_permission_on_the_znode_in_the_event()
    {
        _stranger.Call(new AddWatchRequest("/", WatchMode.PersistentRecursive));
        _stranger.Call(new GetChildrenRequest("/", true, false));

        _owner.Call(Requests.Create("/s", acl: Secret));
        _owner.Create("/s/open");

        Assert.Equal([(ChildrenChanged, "/"), (Created, "/s/open")], Heard());
    }

    [Fact, Trait("Rule", "COORD-WATCH-5")]
    public void Each_watch_event_of_a_multi_is_checked_against_the_ACL_at_that_operation()
    {
        _owner.Create("/a");
        _stranger.Call(new AddWatchRequest("/", WatchMode.PersistentRecursive));

        _owner.Call(Requests.Multi(
            new DeleteRequest("/a", -1), Requests.Create("/a", acl: Secret), new CheckRequest("/a", -1),
            Requests.Set("/a", "x"), new DeleteRequest("/a", -1), Requests.Create("/a"), Requests.Set("/a", "y")));

        Assert.Equal([(Deleted, "/a"), (Created, "/a"), (DataChanged, "/a")], Heard());
        _service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-WATCH-5")]
    public void A_one_time_watch_is_removed_even_if_the_ACL_suppresses_its_event()
    {
        _stranger.Call(new ExistsRequest("/s", true));

        _owner.Call(Requests.Create("/s", acl: Secret));

        Assert.Empty(Heard());
        Assert.Equal(0, _service[2].Watches.Count);
    }

    [Fact, Trait("Rule", "COORD-WATCH-3")]
    public void Restoring_a_watch_reveals_no_change_of_an_unreadable_znode()
    {
        _owner.Call(Requests.Create("/s", acl: Secret));

        _stranger.Call(Requests.SetWatches(0, ["/s"], ["/s"], ["/s"]));
        _owner.Call(Requests.SetWatches(0, ["/s"], ["/s"], ["/s"]));

        Assert.Empty(Heard());
        Assert.Equal(3, _owner.Events.Count);
        _service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-READ-1"), Trait("Rule", "COORD-WATCH-2")]
    public void Exists_needs_the_permission_to_read_and_sets_no_watch_without_it()
    {
        _owner.Call(Requests.Create("/s", acl: Secret));

        Assert.Equal(ErrorCode.NoAuth, _stranger.Error(new ExistsRequest("/s", true)));
        Assert.Equal(ErrorCode.BadArguments, _stranger.Error(new ExistsRequest("/s\0", true)));
        Assert.Equal(0, _service[2].Watches.Count);
        Assert.Equal(ErrorCode.Ok, _owner.Error(new ExistsRequest("/s", false)));
    }

    [Theory, Trait("Rule", "COORD-ACL-6")]
    [InlineData(false, "root:right", ErrorCode.Ok)]
    [InlineData(false, "root:wrong", ErrorCode.NoAuth)]
    [InlineData(true, "root:wrong", ErrorCode.Ok)]
    public void A_superuser_may_do_everything(bool skipsAcls, string credentials, ErrorCode expected)
    {
        var digest = Reference.Coordination.Access.Digest("root:right");
        var service = new SmallService(make: s => new(s with { SuperDigest = digest, SkipsAcls = skipsAcls })).Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Call(Requests.Create("/s", acl: new([new(Permissions.All, "digest", "ann:hash")])));

        client.Send(new AuthRequest("digest", Requests.Bytes(credentials)));

        Assert.Equal(expected, client.Error(new GetDataRequest("/s", false)));
        Assert.Equal(expected, client.Error(Requests.Set("/s", "x")));
        Assert.Equal(2, Assert.IsType<WhoAmIResult>(client.Call(new WhoAmIRequest())).Identities.Length);
        Assert.Equal(ErrorCode.InvalidAcl,
            client.Error(Requests.Create("/t", acl: new([new(Permissions.All, "super", "")]))));
    }

    private IEnumerable<(WatchEventType, string)> Heard() => _stranger.Receive().Events.Select(e => (e.Type, e.Path));
}
