using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Server;
using Reference.Wire.Jute;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

/// <summary>Shows the effect of the keys of <c>zoo.cfg</c> for times to live, containers, quotas and
/// <c>/zookeeper/config</c>.</summary>
public sealed class ZnodeKeysTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Theory, Trait("Setting", "extendedTypesEnabled")]
    [InlineData("false", ErrorCode.Unimplemented), InlineData("true", ErrorCode.Ok)]
    public async Task A_TTL_znode_needs_extendedTypesEnabled(string isEnabled, ErrorCode expected)
    {
        await using var server = new ConfiguredServer(_folder.Path, $"extendedTypesEnabled={isEnabled}");
        await server.ServingAsync();
        using var client = await RawClient.OpenSessionAsync($"{server.Address}");
        CreateRecord create = new()
        {
            Path = "/t",
            Acl = AclRecord.Of(AclList.Open),
            Flags = (int)CreateMode.PersistentWithTtl,
        };

        await client.SendAsync(1, (int)Opcode.CreateTtl, new CreateTtlRecord { Create = create, TtlMs = 60_000 });

        Assert.Equal((int)expected, (await client.ReceiveHeaderAsync()).Error);
    }

    [Fact, Trait("Setting", "znode.container.checkIntervalMs"), Trait("Setting", "znode.container.maxPerMinute")]
    [Trait("Setting", "znode.container.maxNeverUsedIntervalMs")]
    public async Task Each_container_check_deletes_at_most_its_share_of_maxPerMinute()
    {
        var clock = new ManualClock();
        var settings = SettingsOf(_folder.Path, "znode.container.checkIntervalMs=100",
            "znode.container.maxPerMinute=1200", "znode.container.maxNeverUsedIntervalMs=50");
        await using var server = new ConfiguredServer(settings, clock: clock);
        await using var client = await server.ConnectAsync();
        foreach (var path in (string[])["/a", "/b", "/c"])
            await client.CreateAsync(path, Blob.None, CreateMode.Container);

        clock.Advance(100);
        await UntilAsync(() => server.Server.Status.Service.Tree.Find("/a") is null);
        await client.SyncAsync();

        Assert.Equal(["c", "zookeeper"], (await client.GetChildrenAsync("/")).Order());
    }

    [Theory, Trait("Setting", "enforceQuota"), InlineData(false), InlineData(true)]
    public async Task A_write_beyond_a_hard_quota_is_refused_or_else_logged(bool isEnforced)
    {
        await using var server = new ConfiguredServer(_folder.Path, $"enforceQuota={isEnforced}");
        await using var client = await server.ConnectAsync();
        await client.CreateAsync("/q", Blob.None);
        await client.CreateAsync("/zookeeper/quota/q", Blob.None);
        await client.CreateAsync("/zookeeper/quota/q/zookeeper_limits", Blob.Of("countHardLimit=1"u8));

        var failure = await Record.ExceptionAsync(() => client.CreateAsync("/q/more", Blob.None));
        await client.SyncAsync();

        Assert.Equal(isEnforced ? (int)ErrorCode.QuotaExceeded : null, (int?)((ZooKeeperException?)failure)?.Error);
        Assert.Equal(!isEnforced, server.Warnings.Any(warning => warning.Contains("/q exceeds its quota")));
    }

    [Fact, Trait("Setting", "version"), Trait("Setting", "peerType"), Trait("Rule", "COORD-CONFIG-1")]
    public async Task Clients_read_the_version_and_the_role_that_the_members_line_gives()
    {
        await using var server = new ConfiguredServer(
            _folder.Path, "standaloneEnabled=false", "server.7=a:1:2", "version=10000000a", "peerType=observer");
        await using var client = await server.ConnectAsync();

        var config = await client.GetDataAsync("/zookeeper/config");

        Assert.Equal("server.7=a:1:2:participant\nversion=10000000a"u8, config.Data.Span);
        Assert.Contains(server.Settings.Warnings, warning => warning.Contains("in spite of peerType=observer"));
    }

    public void Dispose() => _folder.Dispose();
}
