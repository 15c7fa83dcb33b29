using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class ServerConnectionsTests
{
    [Fact, Trait("Rule", "COORD-SESSION-1")]
    public void A_client_gets_its_new_session_when_the_transaction_is_committed()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).BeginConnect(2, timeoutMs: 50_000);
        Assert.Empty(service.Sent[client.Connection.Value]);
        service.DeliverAll();
        var answer = Assert.IsType<AnswerConnect>(Assert.Single(service.Sent[client.Connection.Value]));
        Assert.Equal(2, answer.Session.Value >> 56);
        Assert.Equal((10_000, 16), (answer.TimeoutMs, answer.Password.Length));
        Assert.All([1, 2, 3],
            id => Assert.Equal(new Session(10_000, answer.Password), service[id].Committed.Sessions[answer.Session]));
    }

    [Theory, Trait("Rule", "COORD-SESSION-1")]
    [InlineData(1)]
    [InlineData(127)]
    [InlineData(128)]
    [InlineData(255)]
    [InlineData(0)]
    [InlineData(384)]
    [InlineData(int.MaxValue)]
    public void A_session_id_starts_with_the_low_byte_of_any_server_id(int id)
    {
        var (server, at) = (new Server(new(new(id))), new Moment(1, 1));
        var s = server.Take(server.InitialState(ServiceState.Initial), new Activated(1, new(id), at)).State;
        s = Commit(s, new ConnectRequested(new(1), "127.0.0.1", 0, 1_000, SessionId.None, Blob.None, 1, 2, at));
        var session = Assert.Single(s.Committed.Sessions).Key;
        Assert.Equal(id % 256, (int)((ulong)session.Value >> 56));

        s = Commit(s, new Requested(new(1), 1, Requests.Create("/e", CreateMode.Ephemeral), at));
        Assert.Equal(session.Value, s.Committed.Tree.Find("/e")!.EphemeralOwner);
        s = Commit(s, new Requested(new(1), 2, new CloseSessionRequest(), at));
        Assert.Null(s.Committed.Tree.Find("/e"));

        ServerState Commit(ServerState before, Input input)
        {
            var step = server.Take(before, input);
            var transaction = Assert.Single(step.Effects.OfType<Propose>()).Transaction;
            return server.Take(step.State, new Delivered(before.Committed.LastZxid + 1 | 1L << 32, transaction)).State;
        }
    }

    [Fact, Trait("Rule", "COORD-MOVE-1")]
    public void A_server_closes_the_connection_of_a_client_that_has_seen_newer_data()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Send(Requests.Create("/a"));
        service.DeliverAll(except: 3);
        client.Receive().BeginConnect(3);
        Assert.IsType<Close>(Assert.Single(service.Sent[client.Connection.Value]));
        service.DeliverAll();
        Assert.True(client.Connect(3).IsOpen);
    }

    [Fact, Trait("Rule", "COORD-MOVE-2")]
    public void A_client_can_continue_its_session_at_another_server()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        var session = client.Session;
        client.Create("/e", CreateMode.Ephemeral);
        Assert.True(client.Connect(3).IsOpen);
        Assert.Equal(session, client.Session);
        Assert.Equal(ErrorCode.Ok, client.Error(Requests.Set("/e", "x")));
        Assert.True(client.Connect(1).IsOpen);
        Assert.Equal(ErrorCode.Ok, client.Error(Requests.Set("/e", "y")));
        service.AssertInvariants();
    }

    [Theory, Trait("Rule", "COORD-MOVE-2")]
    [InlineData(1)]
    [InlineData(3)]
    public void An_unknown_session_or_a_wrong_password_is_refused(int server)
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        var attempts = new[]
        {
            (client.Session, Blob.Of(new byte[16])), (client.Session, Blob.None), (new SessionId(5), client.Password),
        };
        foreach (var (session, password) in attempts)
        {
            var connection = service.Connect(server, 0, session, password);
            service.DeliverAll();
            Assert.Collection(service.Sent[connection.Value],
                e => Assert.Equal((SessionId.None, 0), (((AnswerConnect)e).Session, ((AnswerConnect)e).TimeoutMs)),
                e => Assert.IsType<Close>(e));
        }
        Assert.Equal(ErrorCode.Ok, client.Error(Requests.Create("/a")));
    }

    [Fact, Trait("Rule", "COORD-MOVE-3")]
    public void The_old_connection_is_closed_when_a_session_continues_at_the_same_server()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        var connection = service.Connect(2, 0, client.Session, client.Password);
        service.DeliverAll();
        Assert.IsType<AnswerConnect>(Assert.Single(service.Sent[connection.Value]));
        Assert.IsType<Close>(service.Sent[client.Connection.Value][^1]);
        Assert.Equal(connection, service[2].Attached[client.Session]);
        Assert.DoesNotContain(client.Connection, service[2].Connections.Keys);
        service.AssertInvariants();
    }

    [Theory, Trait("Rule", "COORD-MOVE-3")]
    [InlineData(2, 1)]
    [InlineData(2, 3)]
    [InlineData(1, 3)]
    public void A_second_client_can_take_over_a_session_and_close_it_while_the_first_is_connected(int first, int second)
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(first);
        client.Create("/e", CreateMode.Ephemeral);
        var connection = service.Connect(second, 0, client.Session, client.Password);
        service.DeliverAll();
        Assert.True(client.Receive().IsOpen);

        service.Request(second, connection, 1, new CloseSessionRequest());
        service.DeliverAll();

        Assert.False(client.Receive().IsOpen);
        Assert.Null(service[first].Committed.Tree.Find("/e"));
        service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-MOVE-3")]
    public void A_session_that_has_moved_can_still_be_closed_through_its_old_server()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        service.Connect(3, 0, client.Session, client.Password);
        service.Deliver(3, 1);

        client.Send(new CloseSessionRequest());

        Assert.Empty(service.DeliverAll().AssertInvariants()[1].Committed.Sessions);
    }

    [Fact, Trait("Rule", "COORD-MOVE-3")]
    public void A_write_through_the_old_server_is_refused_after_a_session_has_moved()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        var connection = service.Connect(3, 0, client.Session, client.Password);
        service.Deliver(3, 1);
        client.Send(Requests.Create("/late"));
        service.DeliverAll();
        Assert.Null(service[1].Committed.Tree.Find("/late"));
        Assert.IsType<Close>(service.Sent[client.Connection.Value][^1]);
        Assert.DoesNotContain(service.Sent[client.Connection.Value], e => e is Reply);
        Assert.True(service[3].Connections.ContainsKey(connection));
        service.AssertInvariants();
    }

    [Theory, Trait("Rule", "COORD-ORDER-3")]
    [InlineData(1, 1), InlineData(2, 2), InlineData(1, 2), InlineData(2, 1), InlineData(2, 3)]
    public void A_read_and_its_watch_wait_for_the_writes_of_the_previous_connection(int first, int second)
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(first);
        service.HoldsCommits = true;
        client.Send(Requests.Create("/lock"));
        service.DeliverAll();

        Assert.True(client.Connect(second).IsOpen);
        var xid = client.Send(new GetDataRequest("/lock", Watch: true));
        Assert.Empty(client.Replies);
        service.HoldsCommits = false;
        service.DeliverAll().AssertInvariants();

        var reply = Assert.Single(client.Receive().Replies);
        Assert.Equal((xid, typeof(DataResult)), (reply.Xid, reply.Result.GetType()));
        Assert.Empty(client.Events);
    }

    [Fact, Trait("Rule", "COORD-ORDER-3")]
    public void A_reconnected_client_without_writes_in_flight_reads_at_once_without_a_sync()
    {
        var service = new SmallService().Elect(1);
        var (client, other) = (new SmallClient(service).Connect(2), new SmallClient(service).Connect(1));
        service.HoldsCommits = true;
        other.Send(Requests.Create("/a"));
        var transactions = service.Log.Count;

        client.Connect(3).Send(new ExistsRequest("/a", false));

        Assert.Equal((1, transactions), (client.Replies.Count, service.Log.Count));
    }

    [Fact, Trait("Rule", "COORD-MOVE-3")]
    public void A_write_on_the_old_connection_is_refused_while_its_server_waits_to_confirm_the_new_one()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        var connection = service.Connect(2, 0, client.Session, client.Password);

        client.Send(Requests.Create("/late"));
        service.DeliverAll().AssertInvariants();

        Assert.Null(service[1].Committed.Tree.Find("/late"));
        Assert.Equal(connection, service[2].Attached[client.Session]);
    }

    [Fact, Trait("Rule", "COORD-ROLE-1")]
    public void Closing_a_connection_removes_its_watches_but_keeps_the_session()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).Connect(2);
        client.Call(new ExistsRequest("/a", true));
        service.Take(2, new ConnectionClosed(client.Connection));
        Assert.Equal((0, 0, 0), (service[2].Watches.Count, service[2].Connections.Count, service[2].Attached.Count));
        Assert.Contains(client.Session, service[2].Committed.Sessions.Keys);
        Assert.NotNull(service.Core(2).Take(service[2], new ConnectionClosed(client.Connection)).Ignored);
    }

    [Fact, Trait("Rule", "COORD-SESSION-1")]
    public void A_request_before_the_session_is_confirmed_closes_the_connection()
    {
        var service = new SmallService().Elect(1);
        var client = new SmallClient(service).BeginConnect(2);
        Assert.IsType<Close>(Assert.Single(service.Request(2, client.Connection, 1, new PingRequest())));
        service.DeliverAll().AssertInvariants();
    }
}
