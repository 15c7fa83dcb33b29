using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Clients;
using Reference.Integration.Configuration;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Integration.Storage;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Integration.Tls.TlsPair;

namespace Reference.Integration.Tls;

/// <summary>Tests brokers that have the listener SSL, by which they also reach each other.</summary>
public sealed class TlsBrokers : ConfiguredCluster
{
    private const string KeyFile = "listener.name.ssl.ssl.keystore.location";

    private static readonly TlsSettings Alice = SettingsOf(Ours.Issue("CN=alice"));

    private readonly WarningLog _log = new();

    public TlsBrokers()
    {
        Loggers = _log.Factory;
        SecretFile.Write(Folder.At("trust.pem"), Ours.Pem);
        SecretFile.Write(Folder.At("broker.pem"), Ours.Issue("CN=broker", "127.0.0.1").Pem);
        SecretFile.Write(Folder.At("alice.pem"), Ours.Issue("CN=alice").Pem);
    }

    private string[] Lines =>
    [
        "listeners=SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0", "security.inter.broker.protocol=SSL",
        $"ssl.keystore.location={Folder.At("broker.pem")}", $"ssl.truststore.location={Folder.At("trust.pem")}",
        "ssl.client.auth=required",
    ];

    [Fact, Trait("Setting", "security.inter.broker.protocol"), Trait("Setting", "ssl.keystore.location")]
    [Trait("Setting", "ssl.truststore.location"), Trait("Rule", "SEC-TLS-5")]
    public async Task Brokers_replicate_over_TLS_and_tell_each_client_the_ports_of_its_listener()
    {
        var controller = await Start(1, Lines);
        await Start(2, Lines);
        await Create(controller, "t", [1, 2], "min.insync.replicas=2");
        using var client = await Dial(1, Alice);

        await Until(async () => (await Produce(client, "t", Batches.Of(0, 0, 0, "secret"))).Error == ErrorCode.None);

        var brokers = (await client.Send(Apis.Metadata, new MetadataRequest())).Brokers;
        Assert.Equal([PortOf(1, "SSL"), PortOf(2, "SSL")], brokers.Select(broker => broker.Port));
    }

    [Fact, Trait("Setting", "ssl.client.auth"), Trait("Setting", "ssl.principal.mapping.rules")]
    public async Task Each_refused_client_gets_one_line_with_the_cause_and_delays_nobody()
    {
        await Start(1, [.. Lines, "ssl.principal.mapping.rules=RULE:CN=(alice|broker)/$1/"]);
        using var silent = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", PortOf(1, "SSL"), default);
        var past = DateTimeOffset.UtcNow.AddHours(-1);
        (TlsSettings? Client, string Cause)[] cases =
        [
            (null, "sent plaintext"), (SettingsOf(null), "showed no certificate"),
            (SettingsOf(Ours.Issue("CN=alice", [], past.AddHours(-1), past)), "of CN=alice expired at"),
            (SettingsOf(CertificateAuthority.Create("theirs").Issue("CN=alice")), "the authority CN=theirs"),
            (SettingsOf(Ours.Issue("CN=bob")), "no rule of ssl.principal.mapping.rules applies to CN=bob"),
        ];
        foreach (var (client, cause) in cases)
        {
            await Assert.ThrowsAnyAsync<IOException>(() => Dial(1, client));
            Assert.Matches(@"^tls: refused 127.0.0.1:\d+ on SSL: ", await _log.NextWithAsync(cause));
        }
        using var admitted = await Dial(1, Alice);
    }

    [Fact, Trait("Setting", "listener.name.*.ssl.*"), Trait("Setting", "ssl.enabled.protocols")]
    [Trait("Setting", "ssl.cipher.suites")]
    public async Task A_listener_has_settings_of_its_own()
    {
        const TlsCipherSuite Suite = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256;
        SecretFile.Write(Folder.At("outside.pem"), Ours.Issue("CN=outside", "127.0.0.1").Pem);
        await Start(1,
        [
            .. Lines, "listeners=SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0,OUT://127.0.0.1:0",
            "listener.security.protocol.map=SSL:SSL,PLAINTEXT:PLAINTEXT,OUT:SSL",
            $"listener.name.out.ssl.keystore.location={Folder.At("outside.pem")}",
            "listener.name.out.ssl.client.auth=none", "listener.name.out.ssl.enabled.protocols=TLSv1.2",
            $"listener.name.out.ssl.cipher.suites={Suite}",
        ]);

        using var outside = await Shake("OUT", SettingsOf(null));
        using var inside = await Shake("SSL", Alice);

        Assert.Equal(("CN=outside", SslProtocols.Tls12, Suite),
            (outside.CertificateSubject, outside.Protocol, outside.CipherSuite));
        Assert.Equal(("CN=broker", SslProtocols.Tls13), (inside.CertificateSubject, inside.Protocol));
    }

    [Fact, Trait("Setting", "ssl.endpoint.identification.algorithm")]
    public async Task A_broker_may_be_told_to_check_no_host_names()
    {
        SecretFile.Write(Folder.At("broker.pem"), Ours.Issue("CN=broker", "elsewhere").Pem);
        await Register(1, Lines);
        Assert.StartsWith("this broker can't connect to another",
            await _log.NextWithAsync("isn't for the host 127.0.0.1, but for elsewhere"));
        await Stop(1);

        await Create(await Start(1, [.. Lines, "ssl.endpoint.identification.algorithm="]), "t", [1]);
    }

    [Fact, Trait("Advisory", "CVE-2025-27817")]
    public async Task A_store_that_a_client_names_is_not_echoed_expanded_or_fetched()
    {
        using var web = new TcpListener(IPAddress.Loopback, 0);
        web.Start();
        File.WriteAllText(Folder.At("private"), "key=hunter2\n");
        File.WriteAllText(Folder.At("damaged"), "-----BEGIN CERTIFICATE-----hunter2-----END CERTIFICATE-----");
        var broker = await Start(1,
        [
            .. Lines, "config.providers=file",
            "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider",
        ]);
        string[] places =
        [
            Folder.At("private"), Folder.At("damaged"), $"${{file:{Folder.At("private")}:key}}",
            $"http://{web.LocalEndpoint}/keys",
        ];

        foreach (var place in places)
        {
            var refusal = await Alter(broker, "1", KeyFile, place);
            Assert.StartsWith($"Cannot update the stores: the key store {place} can't be used", refusal);
            Assert.DoesNotContain("hunter2", refusal);
        }
        Assert.False(web.Pending());
    }

    [Fact, Trait("Advisory", "CVE-2026-24308")]
    public async Task Keys_and_passwords_are_described_as_null()
    {
        var own = Ours.Issue("CN=broker", "127.0.0.1");
        string[] secrets = ["ssl.keystore.key", "ssl.truststore.password", "listener.name.ssl.ssl.key.password"];
        var broker = await Start(1,
        [
            .. Lines.Where(line => !line.StartsWith("ssl.keystore", StringComparison.Ordinal)),
            $"ssl.keystore.certificate.chain={own.CertificatePem.Replace('\n', ' ')}",
            $"{secrets[0]}={own.KeyPem.Replace('\n', ' ')}", $"{secrets[1]}=hunter2", $"{secrets[2]}=hunter2",
        ]);

        var described = (await broker.Send(Apis.DescribeConfigs,
            new DescribeConfigsRequest { Resources = [new() { Type = 4, Name = "1" }], IncludeSynonyms = true }))
            .Results[0].Configs;

        Assert.Null(described.Single(setting => setting.Name == secrets[0]).Value);
        Assert.All(described.SelectMany(setting => setting.Synonyms.Select(s => s.Value).Append(setting.Value)),
            value => Assert.DoesNotMatch("hunter2|PRIVATE KEY", value ?? ""));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "SEC-TLS-3")]
    [Trait("Setting", "ssl.allow.dn.changes"), Trait("Setting", "ssl.allow.san.changes"), Trait("Tier", "Full")]
    public async Task Altering_the_key_store_of_a_listener_loads_it_if_it_keeps_the_names(bool allows)
    {
        SecretFile.Write(Folder.At("broker.pem"), Ours.Issue("CN=broker", "127.0.0.1", "old").Pem);
        var broker = await Start(1, [.. Lines, $"ssl.allow.dn.changes={allows}", $"ssl.allow.san.changes={allows}"]);
        SecretFile.Write(Folder.At("good.pem"), Ours.Issue("CN=broker", "127.0.0.1", "old", "new").Pem);
        SecretFile.Write(Folder.At("renamed.pem"), Ours.Issue("CN=other", "127.0.0.1", "old", "new").Pem);
        SecretFile.Write(Folder.At("fewer.pem"), Ours.Issue("CN=broker", "127.0.0.1", "new").Pem);

        Assert.Contains("has no private key", await Alter("1", KeyFile, "trust.pem"));
        Assert.Contains("Name one broker", await Alter("", KeyFile, "good.pem"));
        Assert.Contains("no listener of that name",
            await Alter("1", "listener.name.x.ssl.keystore.location", "good.pem"));
        Assert.Null(await Alter("1", KeyFile, "good.pem"));
        using (var client = await Shake("SSL", Alice)) Assert.True(client.PeerIs("new"));
        var shown = await broker.Send(Apis.DescribeConfigs, new() { Resources = [new() { Type = 4, Name = "1" }] });
        Assert.Equal(Folder.At("good.pem"), shown.Results[0].Configs.Single(c => c.Name == KeyFile).Value);
        Assert.Equal(allows, await Alter("1", KeyFile, "renamed.pem") is null);
        Assert.Equal(allows, await Alter("1", KeyFile, "fewer.pem") is null);

        Task<string?> Alter(string name, string key, string file) =>
            TlsBrokers.Alter(broker, name, key, Folder.At(file));
    }

    [Fact]
    public async Task A_broker_that_the_others_would_not_trust_does_not_start()
    {
        SecretFile.Write(Folder.At("broker.pem"), CertificateAuthority.Create("theirs").Issue("CN=broker").Pem);
        var error = await Assert.ThrowsAsync<UserError>(() => Start(1, Lines));
        Assert.Matches($"^the key store {Folder.At("broker.pem")} .* authority CN=theirs", error.Message);
    }

    [Theory]
    [InlineData("ssl.client.auth=required", "no listener uses TLS")]
    [InlineData("listener.name.plaintext.ssl.client.auth=required", "no listener of that name")]
    [InlineData("security.inter.broker.protocol=SSL\nlisteners=SSL://h:1\nlistener.security.protocol.map=SSL:PLAINTEXT",
        "gives that listener PLAINTEXT")]
    [InlineData("admin.forceHttps=true", "needs ssl.keystore.location")]
    [InlineData("admin.needClientAuth=true", "needs admin.forceHttps=true")]
    public void A_security_setting_that_would_have_no_effect_stops_the_start(
        string lines, string cause) => Assert.Contains(cause,
        Assert.Throws<UserError>(() => BrokerSettings.From(TestSettings.Parse("f", [.. FileOf(1), lines]))).Message);

    [InstalledFact(Installed.Kcat), Trait("Tier", "Full")]
    public async Task Kcat_produces_and_consumes_with_a_client_certificate()
    {
        await Create(await Start(1, Lines), "t", [1]);
        string[] options =
        [
            "-b", $"127.0.0.1:{PortOf(1, "SSL")}", "-t", "t", "-X", "security.protocol=SSL",
            "-X", $"ssl.ca.location={Folder.At("trust.pem")}", "-X", $"ssl.key.location={Folder.At("alice.pem")}",
            "-X", $"ssl.certificate.location={Folder.At("alice.pem")}",
        ];

        Operator.AssertSuccess(await Installed.Run(Installed.Kcat, Operator.Lines(50_000), [.. options, "-P"]));
        var read = await Installed.Run(Installed.Kcat, "", [.. options, "-C", "-e", "-q"]);

        Assert.Equal(Operator.Lines(50_000), Operator.AssertSuccess(read));
    }

    private static async Task<string?> Alter(KafkaConnection broker, string name, string key, string value) =>
        (await broker.Send(Apis.IncrementalAlterConfigs, new IncrementalAlterConfigsRequest
        {
            Resources = [new() { Type = 4, Name = name, Configs = [new() { Name = key, Value = value }] }],
        })).Results[0].ErrorMessage;

    private Task<KafkaConnection> Dial(int id, TlsSettings? tls) => KafkaConnection.ConnectAsync(
        tls is null ? TcpNetwork.Instance : ContextOf(tls).Over(TcpNetwork.Instance),
        $"{IPAddress.Loopback}", PortOf(id, "SSL"), "t", default);

    private async Task<TlsConnection> Shake(string listener, TlsSettings tls) => (TlsConnection)await ContextOf(tls)
        .Over(TcpNetwork.Instance).ConnectAsync("127.0.0.1", PortOf(1, listener), default);
}
