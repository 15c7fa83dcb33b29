using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Ensemble.ClientProtocol;
using Reference.Hosting;
using Reference.Integration.Ensemble;
using Reference.Integration.Hosting;
using Reference.Integration.Kafka;
using Reference.Wire.Messages;
using Blob = Reference.Coordination.Blob;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Faults;

/// <summary>In each test, one message needs longer to cross a link than the timeout for a silent link.</summary>
[Trait("Tier", "Nightly")]
public sealed class SlowLinks : IDisposable
{
    private const int LargeBytes = 1_000_000;

    private static readonly Blob Large = Blob.Of(new byte[LargeBytes]);

    private readonly TemporaryFolder _folder = new();
    private readonly SlowNetwork _slow = new();
    private readonly int[] _ports = [.. Enumerable.Range(Commands.LocalCluster.FreePorts(3), 3)];

    [Theory, InlineData("observer"), InlineData("participant")]
    [Trait("Rule", "ZAB-LINK-2"), Trait("Rule", "ZAB-LINK-3")]
    public async Task A_server_synchronizes_over_a_slow_link_even_if_the_leader_needs_it_for_a_quorum(string role)
    {
        await using (ConfiguredServer second = Start(2, role), third = Start(3, role))
        await using (var first = Start(1, role))
        {
            await ReadyAsync(first, second, third);
            first.Server.Stop();
            await first.Running;
            await ConfiguredServer.UntilAsync(() => third.Server.Status.Mode == ServerMode.Leader
                || second.Server.Status.Mode == ServerMode.Leader);
            await using var client = await third.ConnectAsync();
            await client.CreateAsync("/large", Large);
        }

        await using var other = role == "observer" ? Start(2, role) : null;
        await using ConfiguredServer leader = Start(3, role), behind = Start(1, role, _slow);

        await behind.ServingAsync();
        await ConfiguredServer.UntilAsync(() => behind.Server.Status.Service.Tree.Find("/large") is not null);
    }

    [Theory, InlineData(1), InlineData(3)]
    [Trait("Rule", "ZAB-LINK-3")]
    public async Task A_large_write_crosses_a_slow_link_without_an_election(int via)
    {
        await using ConfiguredServer first = Start(1, "participant", _slow), third = Start(3, "participant");
        await using (Start(2, "participant")) await ReadyAsync(first, third);
        await using var client = await (via == 1 ? first : third).ConnectAsync();

        await client.CreateAsync("/large", Large);

        Assert.Empty(_slow.ClosedAfterBytes);
    }

    [Theory, InlineData(2, LargeBytes), InlineData(500, 4000), Trait("Rule", "COORD-SESSION-7")]
    public async Task A_session_does_not_expire_while_writes_congest_its_servers_link_to_the_leader(
        int writes, int bytes)
    {
        await using ConfiguredServer first = Start(1, "observer", SlowForPeers()), second = Start(2, "observer"),
            third = Start(3, "observer");
        await ReadyAsync(first, second, third);
        await using var writer = await first.ConnectAsync(s => s with { SessionTimeoutMs = 60_000 });
        await using var idle = await first.ConnectAsync(s => s with { SessionTimeoutMs = 5000 });
        await idle.CreateAsync("/idle", Blob.None, Coordination.CreateMode.Ephemeral);

        // These fail at the leader, so they are large only on their way there.
        var data = Blob.Of(new byte[bytes]);
        var refusals = await Task.WhenAll(Enumerable.Range(0, writes).Select(_ =>
            Assert.ThrowsAsync<ZooKeeperException>(() => writer.SetDataAsync("/missing", data))));

        Assert.All(refusals, refusal => Assert.Equal(ZooKeeperError.NoNode, refusal.Error));
        await writer.SyncAsync();
        Assert.NotNull(await writer.ExistsAsync("/idle"));
    }

    [Theory, InlineData(1), InlineData(3), Trait("Rule", "COORD-ORDER-4")]
    public async Task A_client_keeps_its_connection_while_its_write_crosses_a_slow_link(int via)
    {
        await using ConfiguredServer first = Start(1, "participant", SlowForPeers()), third = Start(3, "participant");
        await using (Start(2, "participant")) await ReadyAsync(first, third);
        await using var client = await (via == 1 ? first : third).ConnectAsync(s => s with { SessionTimeoutMs = 5500 });

        Assert.Equal("/large", await client.CreateAsync("/large", Large));
    }

    [Fact, Trait("Rule", "LIMIT-SLOW-1")]
    public async Task A_session_does_not_expire_while_a_large_request_or_reply_crosses_a_slow_link()
    {
        await using var server = new ConfiguredServer(_folder.At("alone"));
        await server.ServingAsync();
        await using var client = new ZooKeeperClient(new() { Connect = $"{server.Address}", SessionTimeoutMs = 3500 },
            _slow, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(60_000);

        await client.CreateAsync("/large", Large);

        Assert.Equal(LargeBytes, (await client.GetDataAsync("/large")).Data.Memory.Length);
    }

    [Fact, Trait("Rule", "LIMIT-SLOW-2"), Trait("Rule", "REPL-FETCH-7")]
    public async Task Followers_and_consumers_do_not_time_out_while_a_Fetch_response_is_still_arriving()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var leader = await TestBroker.StartAsync(1, ensemble.Connect);
        await using var follower = await TestBroker.StartAsync(2, ensemble.Connect, network: _slow);
        using var client = TestBroker.Client(leader.Port);
        var admin = new AdminClient(client);
        while ((await admin.MetadataAsync()).Brokers.Length < 2) await Task.Yield();
        await admin.CreateTopicsAsync(Topic("large"));
        using var producer = new Producer(client, new() { RequestTimeoutMs = 60_000 });

        var sending = producer.SendAsync("large", null, new byte[LargeBytes]);
        await _slow.Busy.Task;
        await admin.CreateTopicsAsync(Topic("new"));

        Assert.Equal(ErrorCode.None, (await sending).Error);
        AssertNoResponseWasCut();
        using var far = new ClusterClient(_slow, SystemClock.Instance, [("127.0.0.1", leader.Port)], "far");
        var consumer = new Consumer(far, new());
        consumer.Assign("large", 0, 0);
        while (await consumer.PollAsync() is []) AssertNoResponseWasCut();

        // Once it has the whole record, the follower may close a long poll's connection to acknowledge its flush.
        void AssertNoResponseWasCut() => Assert.DoesNotContain(_slow.ClosedAfterBytes, bytes => bytes < LargeBytes);

        static CreatableTopic Topic(string name) => new() { Name = name, Assignments = [new() { BrokerIds = [1, 2] }] };
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Waits until the servers serve, and have their votes.</summary>
    private static Task ReadyAsync(params ConfiguredServer[] servers) =>
        ConfiguredServer.UntilAsync(() => servers.All(one => one.Server.Monitored.WhyNotReady is null));

    private SlowNetwork SlowForPeers() => new() { OnlySlowPort = _ports[0] };

    /// <param name="role">The role of server 1.</param>
    private ConfiguredServer Start(int id, string role, INetwork? network = null) => new(ConfiguredServer.SettingsOf(
        ConfiguredServer.WithId(_folder.At($"{id}"), id),
        [
            "tickTime=500", "syncLimit=5", "initLimit=6", "maxSessionTimeout=60000",
            .. _ports.Select((port, at) =>
                $"server.{at + 1}=127.0.0.1:{port}:{at + 1}:{(at == 0 ? role : "participant")}"),
        ]), network);
}
