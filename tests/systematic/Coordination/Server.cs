using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class ServerTests
{
    private static readonly Moment Now = new(1_000, 2_000);

    [Fact, Trait("Rule", "COORD-ROLE-1")]
    public void A_server_without_a_leader_accepts_no_clients()
    {
        var server = new Server(new(new(1)));
        var step = server.Take(server.InitialState(ServiceState.Initial),
            new ConnectRequested(new(1), "127.0.0.1", 0, 1_000, SessionId.None, Blob.None, 1, 2, Now));
        Assert.IsType<Close>(Assert.Single(step.Effects));
        Assert.Empty(step.State.Connections);
    }

    [Fact, Trait("Rule", "COORD-PREP-1")]
    public void A_leader_proposes_nothing_before_it_is_established()
    {
        var server = new Server(new(new(1)));
        var step = server.Take(server.InitialState(ServiceState.Initial),
            new Received(new(2), new Forward(new(5), new(1), 1, [], new SyncRequest("/")), Now));
        Assert.NotNull(step.Ignored);
        Assert.Empty(step.Effects);
    }

    [Fact, Trait("Rule", "COORD-ROLE-2")]
    public void A_server_that_stops_leading_or_following_closes_its_client_connections()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Send(Requests.Create("/a"));
        var effects = service.Take(2, new Deposed());
        Assert.Equal(new Close(client.Connection, "this server left the epoch"), Assert.Single(effects));
        Assert.Equal((0, Role.Inactive), (service[2].Connections.Count, service[2].Role));
        Assert.NotNull(service.Core(2).Take(service[2], new Deposed()).Ignored);
    }

    [Fact, Trait("Rule", "COORD-ROLE-2")]
    public void A_server_refuses_to_load_a_snapshot_while_it_serves_clients() =>
        Assert.Throws<InvalidOperationException>(() => new SmallService().Elect(1)
            .Take(2, new Restored(ServiceState.Initial)));

    [Fact, Trait("Rule", "COORD-APPLY-2")]
    public void A_server_does_not_apply_transactions_that_its_snapshot_contains()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Create("/a");
        client.Create("/a/s-", CreateMode.PersistentSequential);
        service.Restart(3, replayed: 3);
        Assert.Equal(service[1].Committed.Hash, service[3].Committed.Hash);
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-ORDER-2")]
    public void Watch_events_precede_the_response_to_the_write_and_to_the_reads_that_waited()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Create("/a");
        client.Call(new GetDataRequest("/a", true));
        client.Send(Requests.Set("/a", "x"));
        client.Send(new GetDataRequest("/a", false));
        service.DeliverAll();
        Assert.Collection(service.Sent[client.Connection.Value].TakeLast(3),
            e => Assert.Equal(new Notify(client.Connection, WatchEventType.DataChanged, "/a"), e),
            e => Assert.IsType<StatResult>(Assert.IsType<Reply>(e).Result),
            e => Assert.Equal("x", Requests.Text(Assert.IsType<DataResult>(Assert.IsType<Reply>(e).Result).Data)));
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-APPLY-1")]
    public void A_leader_recomputes_a_transactions_result_if_it_gets_another_zxid_than_predicted()
    {
        var server = new Server(new(new(1)));
        var s = server.Take(server.InitialState(ServiceState.Initial), new Activated(1, new(1), Now)).State;
        var step =
            server.Take(s, new ConnectRequested(new(1), "127.0.0.1", 0, 1_000, SessionId.None, Blob.None, 1, 2, Now));
        var transaction = step.Effects.OfType<Propose>().Single().Transaction;
        s = server.Take(step.State, new Delivered((1L << 32) + 9, transaction)).State;
        Assert.Equal((1L << 32) + 9, s.Committed.LastZxid);
        Assert.Same(s.Committed, s.Leadership!.Proposed);
        Assert.True(s.Leadership.Outstanding.IsEmpty);
    }

    [Fact, Trait("Rule", "COORD-APPLY-1")]
    public void ZAB_may_deliver_empty_transactions_between_the_writes_that_the_leader_proposed()
    {
        var server = new Server(new(new(1)));
        var s = server.Take(server.InitialState(ServiceState.Initial), new Activated(1, new(1), Now)).State;
        var step =
            server.Take(s, new ConnectRequested(new(1), "127.0.0.1", 0, 1_000, SessionId.None, Blob.None, 1, 2, Now));
        var own = step.Effects.OfType<Propose>().Single().Transaction;
        var foreign = new Transaction(new(SessionId.None, default, ConnectionId.None, 0, 0),
            new Reference.Coordination.Barrier());

        s = server.Take(step.State, new Delivered((1L << 32) + 1, foreign)).State;
        Assert.Single(s.Leadership!.Outstanding);
        Assert.True(Reference.Coordination.Invariants.ProposedStateIsUpToDate.Holds(s));

        s = server.Take(s, new Delivered((1L << 32) + 2, own)).State;
        s = server.Take(s, new Delivered((1L << 32) + 3, foreign)).State;
        Assert.Single(s.Committed.Sessions);
        Assert.Same(s.Committed, s.Leadership!.Proposed);
    }
}
