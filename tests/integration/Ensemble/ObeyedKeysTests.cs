using System.Net;
using System.Net.Sockets;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Server;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Jute;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

/// <summary>Shows the effect of the keys of <c>zoo.cfg</c> that concern a single server.</summary>
public sealed class ObeyedKeysTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Theory, Trait("Setting", "dataDir")]
    [InlineData(null)]
    [InlineData("replace this text with the id")]
    public async Task A_standalone_server_needs_no_id_and_leaves_myid_alone(string? myId)
    {
        if (myId is not null) WithId(_folder.Path, myId);
        await using (var first = new ConfiguredServer(_folder.Path))
        await using (var writer = await first.ConnectAsync())
        {
            await writer.CreateAsync("/kept", Blob.None);
            Assert.Empty(first.Warnings);
        }

        await using var second = new ConfiguredServer(_folder.Path);
        await using var reader = await second.ConnectAsync();

        Assert.NotNull(await reader.ExistsAsync("/kept"));
        Assert.Equal(myId, File.Exists(_folder.At("myid")) ? File.ReadAllLines(_folder.At("myid")).Single() : null);
    }

    [Fact, Trait("Setting", "clientPort"), Trait("Setting", "clientPortAddress")]
    public async Task Clients_connect_at_the_configured_address()
    {
        var port = Ports.Free();
        await using var server =
            new ConfiguredServer(_folder.Path, $"clientPort={port}", "clientPortAddress=127.0.0.2");

        await using var client = await server.ConnectAsync(s => s with { Connect = $"127.0.0.2:{port}" });

        Assert.Equal(new IPEndPoint(IPAddress.Parse("127.0.0.2"), port), server.Address);
    }

    [Fact]
    public void An_address_that_the_machine_lacks_is_a_mistake_of_the_operator() =>
        Assert.Contains("doesn't have that address", Refusal(_folder.Path, "clientPortAddress=192.0.2.1"),
            StringComparison.Ordinal);

    [Theory, Trait("Setting", "tickTime"), Trait("Setting", "minSessionTimeout"), Trait("Setting", "maxSessionTimeout")]
    [InlineData("tickTime=700", 14_000)]
    [InlineData("maxSessionTimeout=15000", 15_000)]
    [InlineData("minSessionTimeout=25000 maxSessionTimeout=30000", 25_000)]
    public async Task A_session_timeout_is_kept_within_the_limits(string lines, int granted)
    {
        await using var server = new ConfiguredServer(_folder.Path, lines.Split(' '));

        await using var client = await server.ConnectAsync(s => s with { SessionTimeoutMs = 20_000 });

        Assert.Equal(granted, client.TimeoutMs);
    }

    [Theory, Trait("Setting", "maxClientCnxns"), Trait("Setting", "maxCnxns")]
    [InlineData("maxClientCnxns")]
    [InlineData("maxCnxns")]
    public async Task A_connection_beyond_the_limit_is_refused(string key)
    {
        await using var server = new ConfiguredServer(_folder.Path, $"{key}=1", "minSessionTimeout=60000",
            "maxSessionTimeout=60000");
        await server.ServingAsync();
        using var first = await RawClient.OpenSessionAsync($"{server.Address}");

        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            using var second = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", server.Address.Port, default);
            if (await second.ReadAsync(new byte[1], default) == 0) throw new EndOfStreamException();
        });

        Assert.Contains(server.Warnings, line => line.Contains($"all that {key} allows", StringComparison.Ordinal));
    }

    [Fact(Timeout = Targets.LimitMs), Trait("Setting", "nio.sessionlessCnxnTimeout")]
    public async Task A_client_that_asks_for_no_session_is_disconnected()
    {
        var clock = new ManualClock();
        await using var server = new ConfiguredServer(
            SettingsOf(_folder.Path, "nio.sessionlessCnxnTimeout=50"), clock: clock);
        using var silent = await RawClient.ConnectAsync($"{server.Address}");

        // Connections are accepted in order, so this answer shows that the first one's time is running.
        await FourLetters.AskAsync(server.Address.Port, "srvr");
        clock.Advance(50);

        Assert.Null(await silent.ReceiveAsync());
    }

    [Fact, Trait("Setting", "snapCount"), Trait("Setting", "autopurge.snapRetainCount")]
    public async Task The_server_writes_and_keeps_as_many_snapshots_as_configured()
    {
        await using (var server = new ConfiguredServer(_folder.Path, "snapCount=2", "autopurge.snapRetainCount=5"))
        await using (var client = await server.ConnectAsync())
        {
            HashSet<string> seen = [];
            for (var writes = 0; seen.Count < 8 || Snapshots().Length != 5; writes++)
            {
                Assert.InRange(writes, 0, 10_000);
                await client.SetDataAsync("/", Blob.None);
                seen.UnionWith(Snapshots());
            }
        }

        // The last snapshot may be complete only after the log is closed, and then nothing is deleted for it.
        Assert.InRange(Snapshots().Length, 5, 6);

        string[] Snapshots() => Directory.GetFiles(_folder.At("version-2"), "snapshot.?????????");
    }

    [Theory, Trait("Setting", "jute.maxbuffer")]
    [InlineData("0xfffff", 1_100_000, 1)]
    [InlineData("4096", 5000, 3)]
    public async Task A_request_beyond_the_servers_limit_ends_in_an_error_that_is_final(
        string limit, int bytes, int losses)
    {
        await using var server = new ConfiguredServer(_folder.Path, $"jute.maxbuffer={limit}", "tickTime=2000");
        await using var client = await server.ConnectAsync();

        List<ZooKeeperError> errors = [];
        for (var attempt = 0; attempt <= losses; attempt++)
            errors.Add(await ErrorOfAsync(client.SetDataAsync("/", Blob.Wrap(new byte[bytes]))));

        Assert.Equal([.. Enumerable.Repeat(ZooKeeperError.ConnectionLoss, losses), ZooKeeperError.TooLarge], errors);
        Assert.Equal(1, (await client.SetDataAsync("/", Blob.Wrap(new byte[2000]))).Version);
    }

    [Fact, Trait("Setting", "jute.maxbuffer")]
    public async Task A_raised_limit_admits_a_write_that_only_a_client_with_enough_room_can_read()
    {
        await using var server = new ConfiguredServer(_folder.Path, "jute.maxbuffer=2000000", "tickTime=2000");
        await using var client = await server.ConnectAsync(s => s with { MaxFrameBytes = 1_000_000 });

        await client.SetDataAsync("/", Blob.Wrap(new byte[1_500_000]));

        Assert.Equal(ZooKeeperError.TooLarge, await ErrorOfAsync(client.GetDataAsync("/")));
    }

    [Fact, Trait("Setting", "4lw.commands.whitelist")]
    public async Task Only_listed_commands_and_srvr_are_answered()
    {
        await using var server = new ConfiguredServer(_folder.Path, "4lw.commands.whitelist=ruok, mntr");
        await server.ServingAsync();

        Assert.Equal("imok", await FourLetters.AskAsync(server.Address.Port, "ruok"));
        Assert.Contains("Mode: ", await FourLetters.AskAsync(server.Address.Port, "srvr"), StringComparison.Ordinal);
        Assert.Contains("whitelist", await FourLetters.AskAsync(server.Address.Port, "dump"), StringComparison.Ordinal);
    }

    [Fact, Trait("Setting", "readonlymode.enabled")]
    public async Task Read_only_mode_allows_the_command_with_which_its_clients_look_for_a_leader()
    {
        await using var server = new ConfiguredServer(_folder.Path, "readonlymode.enabled=true");
        await server.ServingAsync();

        Assert.Equal("rw", await FourLetters.AskAsync(server.Address.Port, "isro"));
    }

    [Theory, Trait("Setting", "standaloneEnabled")]
    [InlineData("true", ServerMode.Standalone)]
    [InlineData("False", ServerMode.Leader)]
    public async Task A_single_server_reports_the_configured_mode(string isEnabled, ServerMode mode)
    {
        await using var server = new ConfiguredServer(_folder.Path, $"standaloneEnabled={isEnabled}", "server.7=a:1:2");

        await server.ServingAsync();

        Assert.Equal(mode, server.Server.Status.Mode);
    }

    [Theory, Trait("Setting", "skipACL"), Trait("Setting", "DigestAuthenticationProvider.superDigest")]
    [InlineData("skipACL=no", ZooKeeperError.NoAuth)]
    [InlineData("skipACL=yes", ZooKeeperError.Ok)]
    [InlineData("DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=", ZooKeeperError.Ok)]
    public async Task Only_a_superuser_gets_past_an_ACL(string line, ZooKeeperError expected)
    {
        await using var server = new ConfiguredServer(_folder.Path, line);
        await using var client = await server.ConnectAsync(s => s with { Auth = [("digest", [.. "super:test"u8])] });

        await client.CreateAsync("/s", Blob.None, acl: new([new(Permissions.All, "digest", "ann:hash")]));

        Assert.Equal(expected, await ErrorOfAsync(client.ExistsAsync("/s")));
    }

    [Fact]
    public async Task A_watch_event_carries_the_zxid_of_its_change()
    {
        await using var server =
            new ConfiguredServer(_folder.Path, "minSessionTimeout=60000", "maxSessionTimeout=60000");
        await using var writer = await server.ConnectAsync();
        using var watcher = await RawClient.OpenSessionAsync($"{server.Address}");
        await watcher.SendAsync(1, (int)Opcode.Exists, new ReadRecord { Path = "/", Watch = true });
        await watcher.ReceiveHeaderAsync();

        var stat = await writer.SetDataAsync("/", Blob.None);

        var header = await watcher.ReceiveHeaderAsync();
        Assert.Equal((SpecialXid.WatchEvent, stat.Mzxid), (header.Xid, header.Zxid));
    }

    [Theory, InlineData("wchc"), InlineData("wchp")]
    public async Task A_watched_path_can_not_control_the_operators_terminal(string word)
    {
        await using var server = new ConfiguredServer(_folder.Path, $"4lw.commands.whitelist={word}");
        await using var client = await server.ConnectAsync();

        await client.ExistsAsync("/\u001b[2J", _ => Assert.Fail("nothing changes"));

        Assert.Contains(@"/\u001b[2J", await FourLetters.AskAsync(server.Address.Port, word), StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(3)]
    public async Task A_probe_that_connects_and_leaves_is_no_error(int bytes)
    {
        await using var server = new ConfiguredServer(_folder.Path);
        using var probe = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await probe.ConnectAsync(server.Address);
        await probe.SendAsync(new byte[bytes]);

        probe.Shutdown(SocketShutdown.Send);

        Assert.Equal(0, await probe.ReceiveAsync(new byte[1]));
        Assert.Empty(server.Warnings);
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<ZooKeeperError> ErrorOfAsync(Task request) =>
        await Record.ExceptionAsync(() => request) is { } e
            ? Assert.IsType<ZooKeeperException>(e).Error
            : ZooKeeperError.Ok;
}
