using CliWrap;
using CliWrap.Buffered;
using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.Ensemble;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Ensemble.ConfiguredServer;
using static Reference.Integration.ZooKeeper.Security.Credentials;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>Tests brokers on a secured ensemble.</summary>
public sealed class BrokerLinkTests : IDisposable
{
    private const string SetAcl = "zookeeper.set.acl=true", Required = "sessionRequireClientSASLAuth=true";

    private readonly Credentials _files = new();
    private readonly Warnings _log = new();

    [Fact, Trait("Rule", "SEC-ZK-10"), Trait("Setting", "zookeeper.set.acl")]
    [Trait("Setting", "zookeeper.ssl.client.enable"), Trait("Setting", "zookeeper.ssl.truststore.location")]
    [Trait("Setting", "zookeeper.ssl.keystore.location")]
    public async Task Every_znode_of_a_broker_is_protected()
    {
        await using var server = Server(_files.SecurePort);
        await server.ServingAsync();

        await CheckBrokerAsync($"{server.Server.SecureClientAddress}", $"{server.Address}");
    }

    [InstalledFact(Installed.ApacheZooKeeper), Trait("Tier", "Full")]
    public async Task A_broker_runs_on_a_secured_Apache_ZooKeeper()
    {
        var port = Ports.Free();
        await using var server = await ApacheZooKeeper.StartAsync([_files.Users],
        [
            .. _files.SecurePort, $"secureClientPort={port}", Provider, "maxSessionTimeout=60000",
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
        ]);

        await CheckBrokerAsync($"{Host}:{port}", server.Connect);

        var wrong = $"java.security.auth.login.config={_files.Jaas("wrong")}";
        Assert.Contains("refuses the user ann", await RefusalAsync(server.Connect, wrong), StringComparison.Ordinal);
    }

    [Theory, Trait("Setting", "zookeeper.sasl.client"), Trait("Setting", "zookeeper.sasl.clientconfig")]
    [InlineData("wrong", "", "refuses the user ann or its password")]
    [InlineData("wrong", "zookeeper.sasl.clientconfig=Bob", "refuses the user bob or its password")]
    [InlineData(Password, "zookeeper.sasl.client=false", "serves only clients that have logged in")]
    public async Task A_broker_that_is_not_let_in_says_why(string password, string line, string cause)
    {
        await using var server = Server(Required);
        await server.ServingAsync();

        var message =
            await RefusalAsync($"{server.Address}", $"java.security.auth.login.config={_files.Jaas(password)}", line);

        Assert.Contains(cause, message, StringComparison.Ordinal);
    }

    [Theory, Trait("Setting", "zookeeper.ssl.endpoint.identification.algorithm")]
    [Trait("Setting", "zookeeper.ssl.enabled.protocols"), Trait("Setting", "zookeeper.ssl.cipher.suites")]
    [InlineData("endpoint.identification.algorithm=", true)]
    [InlineData("endpoint.identification.algorithm=HTTPS", false)]
    [InlineData("endpoint.identification.algorithm= enabled.protocols=TLSv1.2", false)]
    [InlineData("endpoint.identification.algorithm= cipher.suites=TLS_AES_128_GCM_SHA256", false)]
    public async Task A_broker_accepts_only_the_TLS_that_its_settings_allow(string lines, bool connects)
    {
        await using var server = Server([.. _files.SecurePort, $"ssl.keyStore.location={_files.Keys("CN=x", "other")}",
            "clientPort=", "ssl.enabledProtocols=TLSv1.3", "ssl.ciphersuites=TLS_AES_256_GCM_SHA384"]);
        await server.ServingAsync();
        var access = Read([.. Tls(), .. lines.Split(' ').Select(line => $"zookeeper.ssl.{line}")]).EnsembleAccess;

        await using var client = Start(server.Address, s => access.ApplyTo(s, SystemClock.Instance, _log));
        await UntilAsync(() => client.State == ClientState.Connected || client.Refusal is not null);

        Assert.Equal(connects, client.Refusal is null);
    }

    [Theory, InlineData("zookeeper.ssl.keystore"), InlineData("zookeeper.ssl.truststore")]
    [Trait("Setting", "zookeeper.ssl.keystore.password"), Trait("Setting", "zookeeper.ssl.truststore.password")]
    [Trait("Setting", "zookeeper.ssl.keystore.type"), Trait("Setting", "zookeeper.ssl.truststore.type")]
    public void A_store_that_can_not_be_opened_stops_the_start_and_is_named(string store)
    {
        var file = _files.Pkcs12("CN=broker");
        string[] lines = [.. Tls(), $"{store}.location={file}", $"{store}.password={Password}"];

        Assert.True(Read([.. lines, $"{store}.type=PKCS12"]).EnsembleAccess.HasIdentity);
        Assert.Contains(file, Fault($"{store}.password=no"), StringComparison.Ordinal);
        Assert.Contains("BCFKS", Fault($"{store}.type=BCFKS"), StringComparison.Ordinal);

        string Fault(string line) => Assert.Throws<UserError>(() => Read([.. lines, line])).Message;
    }

    [Fact, Trait("Rule", "CTRL-REG-10"), Trait("Tier", "Full")]
    public async Task A_running_broker_serves_on_and_returns_once_the_ensemble_takes_its_password_again()
    {
        string[] lines = [$"clientPort={Ports.Free()}", Required, "maxSessionTimeout=3000"];
        TestBroker broker;
        long first;
        await using (var server = Server(lines))
        await using (var ann = await server.ConnectAsync(s => As(s, "ann")))
        {
            broker = await StartAsync($"{server.Address}", _files.Users);
            first = await OwnerAsync(ann, besides: 0);
            await UseAsync(ann, AclList.Open);
            await Operator.Until(() => AcceptsAsync(broker));
        }
        await using var running = broker;

        await using (Server([.. lines, "sasl.serverconfig=Other"]))
        {
            await UntilAsync(() => _log.Any(line => line.Contains("refuses the user", StringComparison.Ordinal)));
            await UntilAsync(() => broker.Broker.Parts.Cluster.SelfEpoch == Reference.Replication.BrokerEpoch.Unknown);
            Assert.True(await AcceptsAsync(broker));
        }

        await using var mended = Server(lines);
        await using var observer = await mended.ConnectAsync(s => As(s, "ann"));
        Assert.NotEqual(first, await OwnerAsync(observer, besides: first));
        await Operator.Until(() => AcceptsAsync(broker));
        Assert.Null(broker.Broker.Failed.Exception);
    }

    [Fact, Trait("Rule", "SEC-ZK-11"), Trait("Tier", "Full")]
    public async Task The_migration_protects_the_znodes_of_a_running_cluster_and_opens_them_again()
    {
        await using var server = Server();
        await using var stranger = await server.ConnectAsync();
        await using var ann = await server.ConnectAsync(s => As(s, "ann"));
        await stranger.CreateAsync("/foreign", Blob.None);
        await using (await StartAsync($"{server.Address}")) await UseAsync(ann, AclList.Open);
        await using var broker = await StartAsync($"{server.Address}", _files.Users, SetAcl);
        Assert.Contains(_log, line => line.Contains("run protect --zookeeper.acl secure", StringComparison.Ordinal));

        var protecting = await MigrateAsync(server, "secure");

        Assert.True(protecting.ExitCode == 0, protecting.StandardError);
        Assert.Equal(["/consumers", "/foreign"], await OpenZnodesAsync(ann, "/"));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.DeleteAsync("/controller_epoch")));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.GetChildrenAsync("/config/users")));
        Assert.Equal(0, (await MigrateAsync(server, "unsecure")).ExitCode);
        Assert.Equal(ZooKeeperError.Ok, await ErrorOfAsync(stranger.GetChildrenAsync("/config/users")));
    }

    public void Dispose() => _files.Dispose();

    /// <summary>Runs a broker with TLS and SASL under a chroot, and looks at its znodes as its user and as a
    /// stranger.</summary>
    private async Task CheckBrokerAsync(string secure, string plain)
    {
        await using var broker = await StartAsync($"{secure}/kafka", [.. Tls(), _files.Users, SetAcl]);
        await using var ann = await ConnectAsync($"{plain}/kafka", s => As(s, "ann"));
        await using var stranger = await ConnectAsync($"{plain}/kafka");

        await UseAsync(ann, KafkaZnodeAcls.Of("/brokers"));
        await AddUserAsync(broker, "alice");

        Assert.Equal(["/consumers"], await OpenZnodesAsync(ann, "/"));
        Assert.Equal("x509:CN=broker:31,sasl:ann:31,world:anyone:1", $"{(await ann.GetAclAsync("/controller")).Acl}");
        Assert.Equal("1", Assert.Single(await stranger.GetChildrenAsync("/brokers/ids")));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.DeleteAsync("/controller")));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.GetChildrenAsync("/config/users")));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.GetChildrenAsync("/config/brokers")));
        Assert.Equal(ZooKeeperError.NoAuth, await ErrorOfAsync(stranger.GetDataAsync("/config/users/alice")));
        Assert.True((await ann.GetDataAsync("/config/users/alice")).Data.Span.IndexOf("stored_key="u8) > 0);
        Assert.Empty(_log);
    }

    private static async Task<bool> AcceptsAsync(TestBroker broker)
    {
        var batch = Partitions.ReplicationTests.Batch(new Reference.Replication.PartitionId("t", 0), 1, "x");
        var response = await broker.Broker.Parts.Partitions.Produce(batch, default);
        return response.Topics[0].Partitions[0].Error == Reference.Wire.Protocol.ErrorCode.None;
    }

    private static async Task AddUserAsync(TestBroker broker, string name)
    {
        using var client = TestBroker.Client(broker.Port);
        await new Reference.Clients.Kafka.AdminClient(client).AlterCredentialsAsync(new()
        {
            Upsertions =
                [new() { Name = name, Mechanism = 1, Iterations = 4096, Salt = [1], SaltedPassword = new byte[32] }],
        });
    }

    /// <summary>Makes the controller create the znodes of a partition.</summary>
    private static async Task UseAsync(ZooKeeperClient client, AclList acl)
    {
        var topic = Blob.Of("""{"version":1,"partitions":{"0":[1]}}"""u8);
        await client.CreateAsync("/brokers/topics/t", topic, acl: acl);
        await Operator.Until(async () => await client.ExistsAsync("/brokers/topics/t/partitions/0/state") is not null);
    }

    private static async Task<List<string>> OpenZnodesAsync(ZooKeeperClient client, string path)
    {
        var acl = (await client.GetAclAsync(path)).Acl;
        List<string> open = acl.Entries.Any(e => e is { Scheme: "world", Permissions: not Permissions.Read })
            ? [path]
            : [];
        foreach (var name in (await client.GetChildrenAsync(path)).Except(["zookeeper"]).Order(StringComparer.Ordinal))
            open.AddRange(await OpenZnodesAsync(client, $"{path.TrimEnd('/')}/{name}"));
        return open;
    }

    private static async Task<long> OwnerAsync(ZooKeeperClient client, long besides)
    {
        var owner = besides;
        await Operator.Until(async () =>
            (owner = (await client.ExistsAsync("/brokers/ids/1"))?.EphemeralOwner ?? besides) != besides);
        return owner;
    }

    private static BrokerSettings Read(params string[] lines) => BrokerSettings.From(TestSettings.Parse(
        "server.properties",
        ["zookeeper.connect=localhost", $"listeners=PLAINTEXT://{Host}:1", "log.dirs=data", .. lines]));

    private async Task<BufferedCommandResult> MigrateAsync(ConfiguredServer server, string acl) =>
        await Cli.Wrap(Path.ChangeExtension(typeof(LocalCluster).Assembly.Location, null))
            .WithArguments(
                ["zookeeper-security-migration", "--zookeeper.acl", acl, $"--zookeeper.connect={server.Address}"])
            .WithEnvironmentVariables(variables => variables.Set("KAFKA_OPTS", $"-D{_files.Users}"))
            .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();

    private string[] Tls() =>
    [
        "zookeeper.ssl.client.enable=true", $"zookeeper.ssl.keystore.location={_files.Keys("CN=broker")}",
        $"zookeeper.ssl.truststore.location={_files.Trust}",
    ];

    private Task<TestBroker> StartAsync(string connect, params string[] lines)
    {
        var read = Read(lines);
        return TestBroker.StartAsync(1, connect, log: _log, folder: _files.Folder.At("broker"), change: s => s with
        {
            EnsembleAccess = read.EnsembleAccess,
            ZooKeeperSetAcl = read.ZooKeeperSetAcl,
            ZooKeeperSessionTimeoutMs = 20_000,
            ZooKeeperConnectionTimeoutMs = 60_000,
        });
    }

    private async Task<string> RefusalAsync(string connect, params string[] lines) =>
        (await Assert.ThrowsAsync<UserError>(() => TestBroker.StartAsync(2, connect, log: _log,
            change: s => s with { EnsembleAccess = Read(lines).EnsembleAccess }))).Message;

    private ConfiguredServer Server(params string[] lines) =>
        new(_files.Data, [_files.Users, "maxSessionTimeout=60000", .. lines]);
}
