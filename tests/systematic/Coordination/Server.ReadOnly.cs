using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Services;
using Step = Reference.Kernel.Step<Reference.Coordination.ServerState, Reference.Coordination.Effect>;

namespace Reference.Systematic.Coordination;

public class ServerReadOnlyTests
{
    private readonly SmallService _service = new(make: s => new(s with { ReadOnlyAfterMs = 2000 }));
    private readonly SmallClient _client;

    public ServerReadOnlyTests()
    {
        _client = new SmallClient(_service.Elect(1)) { AcceptsReadOnly = true }.Connect(2);
        _client.Create("/a", data: "x");
    }

    [Fact, Trait("Rule", "COORD-RO-1")]
    public void A_server_becomes_read_only_only_if_it_still_has_no_leader_after_a_while()
    {
        Assert.Contains(new SetAlarm(Alarm.ReadOnly, 2000), _service.Take(2, new Deposed()));
        Assert.False(_client.Connect(2).IsOpen);
        _service.Elect(1);
        _service.Fire(Alarm.ReadOnly);
        Assert.Equal(Role.Following, _service[2].Role);

        CutOff(2);
        _service.Fire(Alarm.Heartbeat, 2);
        Assert.Equal(Role.ReadOnly, _service[2].Role);
    }

    [Fact, Trait("Rule", "COORD-RO-1")]
    public void A_read_only_server_closes_the_connections_of_silent_clients()
    {
        CutOff(2);
        var silent = new SmallClient(_service) { AcceptsReadOnly = true }.Connect(2);
        _client.Connect(2);

        _service.Fire(Alarm.ReadOnly, 2);
        _client.Send(new PingRequest());
        _service.Fire(Alarm.ReadOnly, 2);

        Assert.Equal((true, false), (_client.Receive().IsOpen, silent.Receive().IsOpen));
    }

    [Fact, Trait("Rule", "COORD-RO-2")]
    public void A_read_only_server_resumes_a_session_only_with_its_password_and_no_ephemeral_znodes()
    {
        var owner = new SmallClient(_service) { AcceptsReadOnly = true }.Connect(2);
        owner.Create("/lock", CreateMode.Ephemeral);
        CutOff(2);

        Assert.True(_client.Connect(2).IsOpen);
        Assert.False(owner.Connect(2).IsOpen);
        Assert.False(new SmallClient(_service).Connect(2).IsOpen);
        var guess = _service.Connect(2, 0, _client.Session, Blob.Of(new byte[16]), acceptsReadOnly: true);
        Assert.IsType<Close>(Assert.Single(_service.Sent[guess.Value]));
    }

    [Fact, Trait("Rule", "COORD-RO-2"), Trait("Rule", "COORD-RO-4")]
    public void A_read_only_session_can_move_between_read_only_servers_and_ends_once_a_leader_exists()
    {
        CutOff(2);
        CutOff(3);
        var local = new SmallClient(_service) { AcceptsReadOnly = true }.Connect(2);
        var session = local.Session;
        Assert.Equal((true, session), (local.Connect(3).IsOpen, local.Session));

        _service.Elect(1);

        Assert.False(local.Receive().IsOpen);
        Assert.Equal(SessionId.None, local.Connect(3).Session);
        _service.AssertInvariants();
    }

    [Fact, Trait("Rule", "COORD-RO-3")]
    public void A_read_only_server_answers_reads_and_refuses_writes_and_syncs()
    {
        CutOff(2);
        _client.Connect(2);

        Assert.Equal(ErrorCode.NotReadOnly, _client.Error(Requests.Set("/a", "y")));
        Assert.Equal(ErrorCode.NotReadOnly, _client.Error(new SyncRequest("/")));
        Assert.Equal("x", Requests.Text(((DataResult)_client.Call(new GetDataRequest("/a", false))).Data));
        _service.AssertInvariants();
    }

    [Theory, Trait("Rule", "COORD-INV-30"), Trait("Rule", "COORD-INV-31")]
    [InlineData(nameof(IgnoresWhatClientsSaw), "COORD-INV-3"), InlineData(nameof(ConfirmsWrites), "COORD-INV-30")]
    [InlineData(nameof(KeepsLocks), "COORD-INV-31")]
    public void Model_checking_finds_injected_bugs_in_read_only_mode(string bug, string invariant)
    {
        var model = new WorldModel<ReadOnlyWorld>(() => ReadOnlyWorld.Start(s => bug switch
        {
            nameof(IgnoresWhatClientsSaw) => new IgnoresWhatClientsSaw(s),
            nameof(ConfirmsWrites) => new ConfirmsWrites(s),
            _ => new KeepsLocks(s),
        }, connects: 2, requests: 1, faults: 1));

        Assert.Equal(invariant, Explorer.Run(model, new(Workers: 1)).Violation?.Broken.Invariant);
    }

    [Fact, Trait("Rule", "COORD-MOVE-4")]
    public void A_server_that_was_read_only_still_refuses_a_client_that_has_seen_what_a_restore_has_lost()
    {
        const int RestoredEpoch = 1002;
        var (core, lost) = (new Server(new(new(2)) { ReadOnlyAfterMs = 2000 }), _service[2].Committed.LastZxid + 1);
        Input[] inputs =
        [
            new Delivered((long)RestoredEpoch << 32 | 1, new(default, new Reference.Coordination.Barrier())),
            new AlarmFired(Alarm.ReadOnly, default),
            new Activated(RestoredEpoch, new(1), default),
        ];
        var state = inputs.Aggregate(core.InitialState(_service[2].Committed), (s, i) => core.Take(s, i).State);

        var step = core.Take(state, new ConnectRequested(new(1), "::1", lost, 4000, new(7), Blob.None, 0, 0, default));

        Assert.True(step.Effects is [AnswerConnect { TimeoutMs: 0 }, Close]);
    }

    [Theory, InlineData(0, typeof(AnswerConnect)), InlineData(1, typeof(Close)), Trait("Rule", "COORD-MOVE-4")]
    public void A_read_only_server_resumes_no_session_of_a_client_that_has_seen_what_a_restore_has_lost(
        int lostTransactions, Type response)
    {
        var (core, data) = (new Server(new(new(2)) { ReadOnlyAfterMs = 2000 }), _service[2].Committed);
        var hello = new ConnectRequested(new(1), "::1", 0, 4000, SessionId.None, Blob.None, 1, 2, default)
        {
            AcceptsReadOnly = true,
        };
        Input[] inputs =
        [
            new Delivered(1002L << 32 | 1, new(default, new Reference.Coordination.Barrier())),
            new AlarmFired(Alarm.ReadOnly, default),
        ];
        var state = inputs.Aggregate(core.InitialState(data), (s, i) => core.Take(s, i).State);
        var opened = core.Take(state, hello).Effects.OfType<AnswerConnect>().Single();

        var step = core.Take(state, hello with
        {
            Session = opened.Session,
            Password = opened.Password,
            LastZxidSeen = data.LastZxid + lostTransactions,
        });

        Assert.IsType(response, Assert.Single(step.Effects));
    }

    private void CutOff(int server)
    {
        _service.Take(server, new Deposed());
        _service.Fire(Alarm.ReadOnly, server);
    }

    private sealed class IgnoresWhatClientsSaw(Settings settings) : Server(settings)
    {
        protected override bool IsAhead(ServerState s, long seen) => s.Role != Role.ReadOnly && base.IsAhead(s, seen);
    }

    private sealed class ConfirmsWrites(Settings settings) : Server(settings)
    {
        protected override Step RefuseWrite(ServerState s, Connection c, int xid, WriteRequest request) =>
            new(s, [new Reply(c.Id, xid, s.Committed.LastZxid, DoneResult.Instance)]);
    }

    private sealed class KeepsLocks(Settings settings) : Server(settings)
    {
        protected override bool MayContinueReadOnly(ServerState s, Connection c) => true;
    }
}
