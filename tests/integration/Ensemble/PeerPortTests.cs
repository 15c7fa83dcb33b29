using System.Buffers;
using System.Net;
using MessagePack;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Coordination;
using Reference.Ensemble.Peers;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Peers;
using Reference.Zab;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

/// <summary>Tests how servers find each other, and what they say first.</summary>
public sealed class PeerPortTests : IDisposable
{
    private const int TickMs = 200;

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free();

    [Fact, Trait("Setting", "server.*"), Trait("Setting", "dynamicConfigFile")]
    public async Task Servers_with_any_ids_form_an_ensemble_from_a_dynamic_file()
    {
        long[] ids = [0, 300, long.MaxValue];
        File.WriteAllLines(_folder.At("servers"), ids.Select(id => $"server.{id}=localhost:{Ports.Free()}:1;0"));
        await using ConfiguredServer zero = Start(0), above255 = Start(300), largest = Start(long.MaxValue);
        await using var observer = await zero.ConnectAsync();

        foreach (var server in new[] { zero, above255, largest })
        {
            await using var client = await server.ConnectAsync();
            await client.CreateAsync("/e", Blob.None, CreateMode.Ephemeral);
            await observer.SyncAsync();
            Assert.Equal(client.SessionId, (await observer.ExistsAsync("/e"))!.Value.EphemeralOwner);
        }

        Assert.Contains($"serverId={long.MaxValue}\n", await FourLetters.AskAsync(largest.Address.Port, "conf"),
            StringComparison.Ordinal);

        ConfiguredServer Start(long id) => new(WithId(_folder.At($"{id}"), id),
            $"dynamicConfigFile={_folder.At("servers")}", "4lw.commands.whitelist=conf", "maxSessionTimeout=20000");
    }

    [Theory, Trait("Setting", "quorumListenOnAllIPs")]
    [InlineData("localhost", false, "127.0.0.1")]
    [InlineData("[::1]", false, "::1")]
    [InlineData("localhost", true, "::")]
    public async Task The_port_opens_only_on_its_own_address_unless_told_otherwise(string host, bool all, string bound)
    {
        var network = new StandInNetwork();
        var settings = SettingsOf(WithId(_folder.Path, 1), $"server.1={host}:{_port}:1", "server.2=localhost:1:2",
            $"quorumListenOnAllIPs={all}");

        await using var server = new ConfiguredServer(settings, network);

        Assert.Equal(new IPEndPoint(IPAddress.Parse(bound), _port), network.Asked[0]);
    }

    [Fact(Timeout = Targets.LimitMs)]
    public async Task A_server_stops_if_its_task_for_a_link_fails()
    {
        var settings = SettingsOf(WithId(_folder.Path, 2), "server.1=localhost:1:2", $"server.2=localhost:{_port}:1");
        var server = new ConfiguredServer(settings, new StandInNetwork());

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => server.Running);

        Assert.Same(failure, await Record.ExceptionAsync(async () => await server.DisposeAsync()));
    }

    [Theory, Trait("Rule", "ZAB-LINK-1")]
    [InlineData(2, null, 2)]
    [InlineData(2, 2, 2)]
    [InlineData(1, 7, 3)]
    public async Task Two_servers_use_the_highest_version_that_both_speak(int lowest, int? highest, int common)
    {
        await using var server = StartFirstOfTwo(null);
        using var peer = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", _port, default);
        using var reader = new FrameReader(peer, 1024);

        await SendAsync(peer, Greeting(lowest, highest));

        Assert.Equal(common, Hello.Read(Greeting(lowest, highest)).CommonVersion);
        Assert.True(await reader.ReadAsync() & reader.TryRead(out var answer));
        Assert.Equal(new Hello(new(1), new(2), 0, []).Versions, Hello.Read(answer).Versions);
    }

    [Fact, Trait("Rule", "ZAB-LINK-1")]
    public void The_greeting_begins_with_the_bytes_that_version_2_demands()
    {
        var bytes = new ArrayBufferWriter<byte>();

        new Hello(new(2), new(1), 0, [new(1), new(2)]).Write(bytes);

        Assert.True(bytes.WrittenSpan.StartsWith(Greeting(2, null)));
    }

    [Theory, Trait("Rule", "ZAB-LINK-1"), InlineData(1, null), InlineData(4, 5)]
    public async Task A_server_without_a_common_version_is_refused_with_advice(int lowest, int? highest)
    {
        await using var server = StartFirstOfTwo(null);
        using var peer = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", _port, default);

        await SendAsync(peer, Greeting(lowest, highest));

        await ClosedAsync(peer);
        await UntilAsync(() => server.Warnings.Any(line => line.Contains("full restart", StringComparison.Ordinal)));
        Assert.Contains(server.Warnings, line => line.Contains("speaks versions 2 to 3", StringComparison.Ordinal));
    }

    /// <summary>A proxy that forwards only one direction must not make a server think that it has a quorum.</summary>
    [Fact(Timeout = Targets.LimitMs), Trait("Rule", "ZAB-LINK-2")]
    public async Task A_server_does_not_use_a_link_whose_peer_never_reacts_to_its_greeting()
    {
        await using var server = StartFirstOfTwo(null, "syncLimit=10");
        using var peer = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", _port, default);
        using var reader = new FrameReader(peer, 1024);

        await SendAsync(peer, Greeting(2, 3));

        Assert.True(await reader.ReadAsync() & reader.TryRead(out _));
        Assert.True(await Record.ExceptionAsync(async () => Assert.False(await reader.ReadAsync(), "it sent a vote"))
            is null or IOException);
    }

    /// <summary>The clock moves by fewer ticks than the default of either limit.</summary>
    [Theory(Timeout = Targets.LimitMs), Trait("Setting", "initLimit"), Trait("Setting", "syncLimit")]
    [InlineData("initLimit", false)]
    [InlineData("syncLimit", true)]
    public async Task A_follower_leaves_a_leader_that_is_silent_for_the_limit(string key, bool isSynchronized)
    {
        var clock = new ManualClock();
        File.WriteAllText(_folder.At("initialize"), "");
        await using var server = StartFirstOfTwo(clock, $"{key}=3");
        using var leader = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", _port, default);
        using var reader = new FrameReader(leader, 1024);
        await SendAsync(leader, Greeting(2, 2));
        Assert.True(await reader.ReadAsync() & reader.TryRead(out _));
        var vote = new Notification(new(new(2), 0, Zxid.Zero), Round: 5, Standing.Looking);
        await ExchangeAsync<CEpoch>(vote, vote with { Standing = Standing.Leading });
        if (isSynchronized)
        {
            await ExchangeAsync<AckEpoch>(new NewEpoch(1));
            await ExchangeAsync<AckNewLeader>(new Diff(Zxid.Zero), new NewLeader(1, Zxid.Zero));
            await ExchangeAsync<Pong>(new UpToDate(Zxid.Zero), new Ping());
        }

        clock.Advance(3 * TickMs);

        await ClosedAsync(leader);
        // The server closes the link before it publishes its state.
        await Operating.Operator.Until(async () =>
            (string?)(await server.Server.Monitored.StateAsync())["broadcast"]!["phase"] == "Election");

        async Task ExchangeAsync<TAnswer>(params Zab.Message[] messages)
        {
            foreach (var message in messages) await SendAsync(leader, Encode(message));
            do Assert.True(await reader.ReadAsync());
            while (!(reader.TryRead(out var frame) && Decode(frame) is TAnswer));
        }
    }

    [Fact(Timeout = Targets.LimitMs), Trait("Rule", "ZAB-LINK-5")]
    public async Task A_server_has_no_links_while_its_event_loop_hangs()
    {
        var (clock, loop) = (new ManualClock(), new TaskCompletionSource());
        var settings = SettingsOf(WithId(_folder.Path, 1), $"server.1=127.0.0.1:{_port}:1", "server.2=127.0.0.1:1:2");
        var (events, opened) = (new LinkEnd(), new TaskCompletionSource());
        using var port = new PeerPort(settings, TcpNetwork.Instance, clock, events, _ => opened.SetResult(),
            NullLogger.Instance)
        {
            PingLoop = () => loop.Task,
        };
        _ = port.RunAsync();
        using var peer = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", _port, default);
        await SendAsync(peer, Greeting(2, 3));
        await SendAsync(peer, Encode(new Ping()));
        await opened.Task;

        await UntilAsync(() =>
        {
            clock.Advance(10 * TickMs);
            return events.Why.Task.IsCompleted;
        });

        Assert.Contains("event loop has hung", await events.Why.Task);
        Assert.False(await GreetsAsync());
        loop.SetResult();
        await Operating.Operator.Until(GreetsAsync);

        async Task<bool> GreetsAsync()
        {
            using var again = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", _port, default);
            await SendAsync(again, Greeting(2, 3));
            return await again.ReadAsync(new byte[1024], default) > 0;
        }
    }

    [Fact, Trait("Rule", "ZAB-ELECT-12")]
    public void A_notification_begins_with_the_bytes_that_an_older_release_reads()
    {
        var older = new Notification(new(new(2), 1, Zxid.Of(1, 3)), Round: 1, Standing.Following);
        var newer = older with { CanVote = false, Vote = older.Vote with { Failures = 3 } };

        Assert.Equal(Encode(older), Encode(newer)[..^2]);
        Assert.All([older, newer], sent => Assert.Equal(sent, Decode(Encode(sent))));
    }

    public void Dispose() => _folder.Dispose();

    private ConfiguredServer StartFirstOfTwo(IClock? clock, params string[] lines) => new(
        SettingsOf(WithId(_folder.Path, 1), [$"server.1=127.0.0.1:{_port}:1", "server.2=127.0.0.1:1:2", .. lines]),
        clock: clock);

    /// <summary>Returns the greeting of server 2 to server 1.</summary>
    private static byte[] Greeting(int lowest, int? highest) =>
        [0xae, .. "reference-peer"u8, (byte)lowest, 2, 1, 0, 0x92, 1, 2, .. highest is { } h ? [(byte)h] : (byte[])[]];

    private static byte[] Encode(Zab.Message message)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        ZabCodec.Write(ref writer, message);
        writer.Flush();
        return [1, .. bytes.WrittenSpan];
    }

    private static Zab.Message Decode(ReadOnlyMemory<byte> frame)
    {
        var reader = new MessagePackReader(frame[1..]);
        return ZabCodec.Read(ref reader);
    }

    private static ValueTask SendAsync(IConnection connection, byte[] frame) =>
        connection.WriteAsync((byte[])[0, 0, 0, (byte)frame.Length, .. frame], default);

    private static async Task ClosedAsync(IConnection connection)
    {
        var ending = await Record.ExceptionAsync(async () =>
        {
            while (await connection.ReadAsync(new byte[1024], default) > 0) continue;
        });
        Assert.True(ending is null or IOException);
    }

    private sealed class LinkEnd : ILinkEvents
    {
        public TaskCompletionSource<string> Why { get; } = new();

        public void Ended(PeerLink link, string why) => Why.SetResult(why);

        public void Received(PeerLink link, object message) { }

        public void Wake() { }

        public ValueTask RoomAsync() => default;

        public void AssertInside() { }
    }

    /// <summary>Notes the addresses that a server asks for, and listens on loopback instead. Connecting has a
    /// bug.</summary>
    private sealed class StandInNetwork : INetwork
    {
        public List<IPEndPoint> Asked { get; } = [];

        public IListener Listen(IPEndPoint endpoint)
        {
            Asked.Add(endpoint);
            return TcpNetwork.Instance.Listen(new(IPAddress.Loopback, 0));
        }

        public Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            Task.FromException<IConnection>(new InvalidOperationException("a bug"));
    }
}
