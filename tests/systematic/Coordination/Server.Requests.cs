using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class ServerRequestsTests
{
    [Fact, Trait("Rule", "COORD-ORDER-1")]
    public void A_read_waits_only_for_earlier_writes_of_the_same_client()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        var other = new SmallClient(service).Connect(2);
        client.Send(Requests.Create("/a"));
        client.Send(new GetDataRequest("/a", false));
        client.Send(new PingRequest());
        client.Send(Requests.Create("/b"));
        client.Send(new ExistsRequest("/b", false));
        other.Send(new ExistsRequest("/a", false));
        Assert.Equal((0, 1), (client.Replies.Count, other.Replies.Count));
        service.DeliverAll();
        client.Receive();
        Assert.Equal([1, 2, -2, 3, 4], client.Replies.Select(r => r.Xid));
        Assert.DoesNotContain(client.Replies, r => r.Result is ErrorResult);
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-PREP-9")]
    public void The_response_to_a_refused_write_keeps_the_request_order()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Send(Requests.Create("/a"));
        client.Send(Requests.Create("/a"));
        client.Send(Requests.Create("/a/x"));
        service.DeliverAll();
        client.Receive();
        Assert.Collection(client.Replies,
            r => Assert.IsType<CreatedResult>(r.Result),
            r => Assert.Equal(new ErrorResult(ErrorCode.NodeExists), r.Result),
            r => Assert.IsType<CreatedResult>(r.Result));
        Assert.Equal([1L, 2L, 3L], client.Replies.Select(r => r.Zxid - client.Replies[0].Zxid + 1));
    }

    [Fact, Trait("Rule", "COORD-ORDER-1")]
    public void The_end_of_a_session_deletes_its_ephemeral_znodes_and_closes_its_connection()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Create("/e", CreateMode.Ephemeral);
        client.Send(new CloseSessionRequest());
        client.Send(Requests.Create("/after"));
        service.DeliverAll();
        Assert.Collection(service.Sent[client.Connection.Value].TakeLast(2),
            e => Assert.IsType<DoneResult>(Assert.IsType<Reply>(e).Result),
            e => Assert.IsType<Close>(e));
        Assert.All([1, 2, 3], id =>
        {
            Assert.Null(service[id].Committed.Tree.Find("/e"));
            Assert.Null(service[id].Committed.Tree.Find("/after"));
            Assert.Empty(service[id].Committed.Sessions);
        });
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-ACL-3")]
    public void An_auth_request_takes_effect_at_once_for_all_later_requests()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Send(Requests.Create("/slow"));
        client.Send(new AuthRequest("digest", Requests.Bytes("alice:secret")));
        Assert.Equal((-4, (Result)DoneResult.Instance), (client.Replies[0].Xid, client.Replies[0].Result));
        client.Call(Requests.Create("/mine", acl: new([new(Permissions.All, "auth", "")])));
        Assert.Equal(ErrorCode.Ok, client.Error(new GetDataRequest("/mine", false)));

        var other = new SmallClient(service).Connect(2);
        Assert.Equal(ErrorCode.NoAuth, other.Error(new GetDataRequest("/mine", false)));
        Assert.Equal(ErrorCode.NoAuth, other.Error(Requests.Set("/mine", "x")));
        Assert.Equal(ErrorCode.NoAuth, other.Error(new GetAclRequest("/mine")));
        other.Send(new AuthRequest("kerberos", Blob.None));
        Assert.Equal(new ErrorResult(ErrorCode.AuthFailed), other.Replies[^1].Result);
        Assert.False(other.IsOpen);
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-SYNC-1")]
    public void A_read_after_a_sync_shows_everything_committed_before_the_sync()
    {
        var service = new SmallService().Elect(1);
        var writer = new SmallClient(service).Connect(1);
        var reader = new SmallClient(service).Connect(3);
        writer.Send(Requests.Create("/a"));
        service.DeliverAll(except: 3);
        reader.Send(new ExistsRequest("/a", false));
        Assert.Equal(new ErrorResult(ErrorCode.NoNode), reader.Replies[^1].Result);
        Assert.Equal(new SyncResult("/a"), reader.Call(new SyncRequest("/a")));
        Assert.IsType<StatResult>(reader.Call(new ExistsRequest("/a", false)));
    }

    [Fact, Trait("Rule", "COORD-PREP-3")]
    public void A_multi_has_one_result_for_each_operation()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        var succeeded = Assert.IsType<MultiResult>(client.Call(Requests.Multi(
            Requests.Create("/a"),
            Requests.Set("/a", "x", 0),
            Requests.Create("/a/s-", CreateMode.PersistentSequential, stat: true),
            new CheckRequest("/a", 1),
            new DeleteRequest("/a/s-0000000000", 0))));
        Assert.Collection(succeeded.Results,
            r => Assert.Equal(new CreatedResult("/a", null), r),
            r => Assert.Equal((1, 0), (Assert.IsType<StatResult>(r).Stat.Version, ((StatResult)r).Stat.NumChildren)),
            r => Assert.Equal(("/a/s-0000000000", 0),
                (Assert.IsType<CreatedResult>(r).Path, ((CreatedResult)r).Stat!.Value.Version)),
            r => Assert.IsType<DoneResult>(r),
            r => Assert.IsType<DoneResult>(r));

        var failed = Assert.IsType<MultiResult>(client.Call(
            Requests.Multi(Requests.Create("/b"), new CheckRequest("/a", 9), new DeleteRequest("/b", -1))));
        Assert.Equal([ErrorCode.Ok, ErrorCode.BadVersion, ErrorCode.RuntimeInconsistency],
            failed.Results.Select(r => ((ErrorResult)r).Error));
        Assert.Null(service[1].Committed.Tree.Find("/b"));
        Assert.Empty(Assert.IsType<MultiResult>(client.Call(Requests.Multi())).Results);
        service.AssertInvariants();
    }
}
