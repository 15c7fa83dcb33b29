using System.Buffers.Binary;
using System.Text;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Integration.Ensemble;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Server;
using Reference.Wire.Jute;
using static Reference.Integration.Ensemble.ConfiguredServer;
using static Reference.Integration.ZooKeeper.Security.Credentials;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>Tests SASL, super users and the duty to log in, on a server of our own.</summary>
public sealed class LoginTests : IDisposable
{
    private const string Required = "sessionRequireClientSASLAuth=true", Patient = "maxSessionTimeout=60000";

    private static readonly AclList Own = new([new(Permissions.All, "auth", "")]);

    private readonly Credentials _files = new();

    [Fact, Trait("Rule", "SEC-ZK-1"), Trait("Setting", JaasFile.Key), Trait("Setting", "authProvider.*")]
    public async Task One_users_znode_is_denied_to_other_users_and_to_unauthenticated_clients()
    {
        await using var server = Server(Provider);
        await using var ann = await server.ConnectAsync(s => As(s, "ann"));
        await using var foreign = await server.ConnectAsync(s => As(s, Foreign.Name, Foreign.Password));
        await using var stranger = await server.ConnectAsync();

        await ann.CreateAsync("/a", Blob.None, acl: Own);
        await foreign.CreateAsync("/f", Blob.None, acl: Own);

        Assert.Equal("sasl:ann:31", $"{(await ann.GetAclAsync("/a")).Acl}");
        Assert.Equal($"sasl:{Foreign.Name}:31", $"{(await foreign.GetAclAsync("/f")).Acl}");
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(foreign.GetDataAsync("/a")));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.SetDataAsync("/a", Blob.None)));
    }

    [Theory, Trait("Rule", "SEC-ZK-3"), Trait("Setting", "sasl.serverconfig")]
    [InlineData("ann", "guess", "Server", "the password of the user ann is wrong")]
    [InlineData("eve", Password, "Server", "there is no user eve")]
    [InlineData("ann", Password, "Other", "there is no user ann")]
    public async Task A_wrong_login_ends_the_client_and_gets_one_line(
        string user, string password, string section, string cause)
    {
        await using var server = Server($"sasl.serverconfig={section}");
        await server.ServingAsync();

        var error = await ErrorOfAsync(ConnectAsync(server.Address, s => As(s, user, password)));

        Assert.Equal(ZooKeeperError.AuthFailed, error);
        Assert.EndsWith(cause, Assert.Single(server.Warnings), StringComparison.Ordinal);
    }

    [Theory, Trait("Rule", "SEC-ZK-3"), Trait("Setting", "allowSaslFailedClients")]
    [InlineData("allowSaslFailedClients=false", -115)]
    [InlineData("allowSaslFailedClients=true", 0)]
    [InlineData("allowSaslFailedClients=true " + Required, -124)]
    public async Task A_failed_login_gets_ZooKeepers_error(string lines, int error)
    {
        await using var server = Server(lines.Split(' '));
        using var client = await OpenAsync(server);
        await client.SendBytesAsync([.. Sasl(1, []), .. Sasl(2, "nonsense"u8), .. Create(3)]);

        await client.ReceiveAsync();
        var answer = (await client.ReceiveAsync())!;

        Assert.Equal(new ReplyHeader { Xid = 2, Error = error }, new JuteReader(answer).Read<ReplyHeader>());
        Assert.Equal(-1, BinaryPrimitives.ReadInt32BigEndian(answer.AsSpan(16)));
        Assert.Equal(error == 0, await client.ReceiveAsync() is not null);
    }

    [Theory, Trait("Rule", "SEC-ZK-5"), Trait("Rule", "SEC-ZK-6"), Trait("Setting", "sessionRequireClientSASLAuth")]
    [Trait("Setting", "enforce.auth.enabled"), Trait("Setting", "enforce.auth.schemes")]
    [Trait("Setting", "requireClientAuthScheme")]
    [InlineData(Required), InlineData("enforce.auth.enabled=true enforce.auth.schemes=sasl")]
    [InlineData("requireClientAuthScheme=sasl")]
    public async Task Every_request_without_a_login_is_refused_and_changes_nothing(string lines)
    {
        await using var server = Server(lines.Split(' '));
        await using var ann = await server.ConnectAsync(s => As(s, "ann"));

        foreach (var opcode in Enum.GetValues<Opcode>().Except([Opcode.Auth, Opcode.Sasl]))
        {
            using var client = await OpenAsync(server);
            await client.SendBytesAsync([.. Digest(-4, "ann:x"), .. Any(7, opcode), .. Create(8)]);

            Assert.Equal(new() { Xid = -4 }, await client.ReceiveHeaderAsync());
            Assert.Equal((opcode, new ReplyHeader { Xid = 7, Error = -124 }),
                (opcode, await client.ReceiveHeaderAsync()));
            Assert.Null(await client.ReceiveAsync());
        }

        await ann.SyncAsync();
        Assert.Equal("zookeeper", Assert.Single(await ann.GetChildrenAsync("/")));
    }

    [Theory, Trait("Rule", "SEC-ZK-7"), Trait("Setting", "superUser"), Trait("Setting", "superUser.*")]
    [InlineData("superUser=bob", ZooKeeperError.Ok)]
    [InlineData("superUser.2=bob", ZooKeeperError.Ok)]
    [InlineData("superUser=ann", ZooKeeperError.NoAuth)]
    [InlineData("X509AuthenticationProvider.superUser=bob", ZooKeeperError.NoAuth)]
    [InlineData("DigestAuthenticationProvider.superDigest=bob", ZooKeeperError.NoAuth)]
    public async Task Only_the_super_user_of_its_own_scheme_gets_past_an_ACL(string line, ZooKeeperError expected)
    {
        await using var server = Server(line);
        await using var bob = await server.ConnectAsync(s => As(s, "bob"));

        await bob.CreateAsync("/s", Blob.None, acl: new([new(Permissions.All, "x509", "CN=other")]));

        Assert.Equal(expected, await ErrorOfAsync(bob.SetDataAsync("/s", Blob.None)));
    }

    [Fact, Trait("Setting", "SASLAuthenticationProvider.superPassword")]
    public async Task The_SASL_user_super_bypasses_the_ACLs_of_other_users()
    {
        await using var server = Server("SASLAuthenticationProvider.superPassword=other");
        await using var super = await server.ConnectAsync(s => As(s, "super", "other"));

        await super.CreateAsync("/s", Blob.None, acl: new([new(Permissions.All, "sasl", "ann")]));

        Assert.Equal(1, (await super.SetDataAsync("/s", Blob.None)).Version);
        Assert.Equal(ZooKeeperError.AuthFailed, await ErrorOfAsync(ConnectAsync(server.Address, s => As(s, "super"))));
    }

    [Theory, Trait("Setting", "DigestAuthenticationProvider.enabled")]
    [InlineData(true, 10, ZooKeeperError.Ok)]
    [InlineData(false, 10, ZooKeeperError.AuthFailed)]
    [InlineData(true, 100_000, ZooKeeperError.AuthFailed)]
    public async Task A_digest_login_can_be_banned_and_has_a_limit(bool isOn, int length, ZooKeeperError expected)
    {
        await using var server = Server($"DigestAuthenticationProvider.enabled={isOn}");
        await using var client = await server.ConnectAsync();

        var error = await ErrorOfAsync(client.AddAuthAsync("digest", [.. new byte[length], .. ":x"u8]));

        Assert.Equal(expected, error);
    }

    [Fact, Trait("Rule", "SEC-ZK-9")]
    public async Task An_unauthenticated_client_has_a_time_limit_and_a_frame_size_limit()
    {
        var clock = new ManualClock();
        await using var server = new ConfiguredServer(
            SettingsOf(_files.Data, _files.Users, Required, Patient, "nio.sessionlessCnxnTimeout=50"), clock: clock);
        await UntilAsync(() =>
        {
            clock.Advance(10);
            return server.Server.Status.IsServing;
        });
        using RawClient slow = await OpenAsync(server), large = await OpenAsync(server);

        await large.SendBytesAsync([0, 0, 0x40, 0]);
        Assert.Null(await large.ReceiveAsync());
        await slow.SendBytesAsync(Sasl(1, []));
        Assert.NotNull(await slow.ReceiveAsync());
        clock.Advance(50);

        Assert.Null(await slow.ReceiveAsync());
        Assert.Matches("^limit: .*16000 bytes.*\nlimit: .*within 50 ms$", string.Join('\n', server.Warnings));
    }

    /// <summary>CVE-2019-0201 and CVE-2024-23944.</summary>
    [Fact, Trait("Rule", "COORD-ACL-4"), Trait("Rule", "COORD-WATCH-5")]
    public async Task An_unauthorized_client_sees_neither_digest_hashes_nor_unreadable_znodes()
    {
        await using var server = Server();
        await using var ann = await server.ConnectAsync(s => As(s, "ann") with { Auth = [("digest", [.. "a:b"u8])] });
        await using var stranger = await server.ConnectAsync();
        List<string> seen = [];
        await stranger.AddWatchAsync("/", WatchMode.PersistentRecursive, change => seen.Add(change.Path));

        await ann.CreateAsync("/hidden", Blob.None, acl: Own);
        await ann.CreateAsync("/shown", Blob.None, acl: new([.. Own.Entries, .. AclList.ReadOnly.Entries]));

        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.ExistsAsync("/hidden")));
        Assert.Equal("sasl:ann:31,digest:a:x:31,world:anyone:1", $"{(await stranger.GetAclAsync("/shown")).Acl}");
        Assert.Equal(["/shown"], seen);
    }

    /// <summary>CVE-2026-24308.</summary>
    [Fact, Trait("Rule", "SEC-ZK-6")]
    public async Task No_password_or_token_reaches_a_log_a_trace_or_a_page()
    {
        var settings = SettingsOf(_files.Data, _files.Users, "4lw.commands.whitelist=*", Patient,
            $"SASLAuthenticationProvider.superPassword={Password}");
        settings = settings with { Trace = _files.Folder.At("trace") };
        var text = new StringBuilder($"{settings}{settings.Security}{As(new() { Connect = "" }, "ann")}");
        await using (var server = new ConfiguredServer(settings))
        {
            await using var ann = await server.ConnectAsync(s => As(s, "ann"));
            await ann.AddAuthAsync("digest", Encoding.UTF8.GetBytes($"ann:{Password}"));
            await ErrorOfAsync(ConnectAsync(server.Address, s => As(s, "bob", Password + "x")));
            await ErrorOfAsync(ann.AddAuthAsync(Password, Encoding.UTF8.GetBytes(Password)));
            foreach (var word in (string[])["conf", "envi", "cons", "dump", "mntr", "stat"])
                text.Append(await Servers.FourLetters.AskAsync(server.Address.Port, word));
            text.Append(await server.Server.Monitored.StateAsync()).AppendJoin('\n', server.Warnings);
        }

        text.Append(await File.ReadAllTextAsync(settings.Trace, Encoding.Latin1));

        Assert.Contains("zk_login_security_refusals_total\t2", $"{text}", StringComparison.Ordinal);
        Assert.DoesNotMatch($"{Password}|nonce=|response=|rspauth=", $"{text}");
    }

    [Theory]
    [InlineData(Required, "nobody can log in")]
    [InlineData("enforce.auth.enabled=true", "enforce.auth.schemes is missing")]
    [InlineData("enforce.auth.enabled=true enforce.auth.schemes=x509", "no port asks")]
    [InlineData("enforce.auth.enabled=true enforce.auth.schemes=,", "a list of sasl")]
    [InlineData("authProvider.1=com.example.Mine", "plug-ins")]
    [InlineData("java.security.auth.login.config=/no/such.jaas", "/no/such.jaas")]
    public void An_incomplete_security_configuration_stops_the_start(string lines, string advice) =>
        Assert.Contains(advice, Refusal(_files.Data, lines.Split(' ')), StringComparison.Ordinal);

    [Fact]
    public void Java_options_count_as_keys_that_the_file_lacks()
    {
        var file = TestSettings.Parse("zoo.cfg", [$"dataDir={_files.Data}", "clientPort=0", "superUser=ann"]);

        JavaSettings.AddToEnsemble(file, new Dictionary<string, string>
        {
            ["SERVER_JVMFLAGS"] = $"-Xmx1g -D{_files.Users} -Dzookeeper.{Required} -Dzookeeper.superUser=bob",
            ["JVMFLAGS"] = "-Dzookeeper.X509AuthenticationProvider.superUser=\"CN=a b\" -Dzookeeper.log.dir=.",
        }.GetValueOrDefault);

        var logins = EnsembleSettings.From(file).Security.Logins;
        Assert.Equal("sasl x509:CN=a b sasl:ann", string.Join(' ', [.. logins.RequiredSchemes, .. logins.SuperUsers]));
    }

    public void Dispose() => _files.Dispose();

    internal static byte[] Sasl(int xid, ReadOnlySpan<byte> token) =>
        RawClient.Request(xid, (int)Opcode.Sasl, new PathRecord { Path = Encoding.UTF8.GetString(token) });

    internal static byte[] Digest(int xid, string credentials) => RawClient.Request(xid, (int)Opcode.Auth,
        new AuthPacket { Scheme = "digest", Credentials = Blob.Wrap(Encoding.UTF8.GetBytes(credentials)) });

    internal static byte[] Create(int xid) => RawClient.Request(xid, (int)Opcode.Create,
        new CreateRecord { Path = "/made", Acl = AclRecord.Of(AclList.Open) });

    /// <summary>Returns a readable request. Zeros stand for empty strings and lists.</summary>
    private static byte[] Any(int xid, Opcode opcode) => opcode switch
    {
        Opcode.Create => Create(xid),
        Opcode.Multi or Opcode.MultiRead => RawClient.Request(xid, (int)opcode, new MultiRecord { Operations = [] }),
        _ => RawClient.Request(xid, (int)opcode, default(StatRecord)),
    };

    private static async Task<RawClient> OpenAsync(ConfiguredServer server)
    {
        await server.ServingAsync();
        return await RawClient.OpenSessionAsync($"{server.Address}", 60_000);
    }

    private ConfiguredServer Server(params string[] lines) => new(_files.Data, [_files.Users, Patient, .. lines]);
}
