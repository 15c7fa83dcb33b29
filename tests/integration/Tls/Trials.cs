using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Reference.Broker.Settings;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Configuration;
using Reference.Integration.Kafka;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Integration.Tls.Minted;
using static Reference.Integration.Tls.TlsPair;

namespace Reference.Integration.Tls;

/// <summary>Tests that no server uses a store or a list of cipher suites with which its handshakes would
/// fail.</summary>
[Trait("Rule", "SEC-TLS-6")]
public sealed class Trials : ConfiguredCluster
{
    private const string Rsa12 = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";
    private const string Curve12 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";

    private static readonly Minted Root = Of("CN=root", null, [IsAuthority], Rsa.Value), Other = Authority("other");
    private static readonly TlsSettings Client = SettingsOf(Of("CN=alice", Root).With(), Root.Pem);

    private readonly WarningLog _log = new();

    public Trials()
    {
        Loggers = _log.Factory;
        SecretFile.Write(Keys, KeysWith("nothing wrong"));
        SecretFile.Write(Trust, Root.Pem);
    }

    private string Keys => Folder.At("keys.pem");

    private string Trust => Folder.At("trust.pem");

    private string[] Lines =>
    [
        "listeners=SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0", $"ssl.keystore.location={Keys}",
        $"ssl.truststore.location={Trust}", "ssl.client.auth=required", "ssl.allow.san.changes=true",
    ];

    private string[] BetweenBrokers => [.. Lines, "security.inter.broker.protocol=SSL"];

    [Theory, InlineData(Curve12, SslProtocols.Tls12), InlineData("TLS_AES_128_GCM_SHA256", SslProtocols.Tls13)]
    public async Task Only_the_versions_that_have_a_cipher_suite_are_offered(string suite, SslProtocols version)
    {
        await Register(1, [.. Lines, $"ssl.cipher.suites={suite}"]);

        using var client = await Shake();

        Assert.Equal(version, client.Protocol);
    }

    [Theory]
    [InlineData("nothing wrong", $"ssl.cipher.suites={Rsa12}", "cipher suites")]
    [InlineData("nothing wrong", $"ssl.cipher.suites={Curve12}\nssl.enabled.protocols=TLSv1.3", "ssl.cipher.suites")]
    [InlineData("SHA-1", "", "keys.pem"), InlineData("only clientAuth", "", "serverAuth")]
    [InlineData("only serverAuth", "security.inter.broker.protocol=SSL", "clientAuth")]
    public async Task A_TLS_configuration_that_fails_a_trial_handshake_stops_the_start(
        string fault, string line, string cause)
    {
        SecretFile.Write(Keys, KeysWith(fault));

        Assert.Contains(cause, (await Assert.ThrowsAsync<UserError>(() => Register(1, [.. Lines, line]))).Message);
    }

    [Fact]
    public async Task Brokers_that_ask_for_no_certificates_need_only_serverAuth()
    {
        SecretFile.Write(Keys, KeysWith("only serverAuth"));

        await Create(await Start(1, [.. BetweenBrokers, "ssl.client.auth=none"]), "t", [1]);
    }

    [Theory]
    [InlineData("key", "SHA-1"), InlineData("key", "only serverAuth"), InlineData("key", "another host")]
    [InlineData("trust", "another authority")]
    [Trait("Tier", "Full")]
    public async Task A_certificate_renewal_that_would_break_inter_broker_TLS_is_refused(string store, string fault)
    {
        var broker = await Start(1, BetweenBrokers);
        using var before = await Shake();
        var text = store == "key" ? KeysWith(fault) : Other.Pem;
        SecretFile.Write(Folder.At("next.pem"), text);

        var altered = await broker.Send(Apis.IncrementalAlterConfigs, Altering((store, "next.pem")));
        SecretFile.Write(store == "key" ? Keys : Trust, text);
        using var after = await Shake();
        using var client = await Reference.Clients.Kafka.KafkaConnection.ConnectAsync(
            ContextOf(Client).Over(TcpNetwork.Instance), "127.0.0.1", PortOf(1, "SSL"), "t", default);

        Assert.Equal(ErrorCode.InvalidRequest, altered.Results[0].Error);
        Assert.Equal(before.Certificate, after.Certificate);
        Assert.StartsWith($"the {store} store ", await _log.NextWithAsync("previous one stays"));
    }

    [Fact]
    public async Task One_request_can_not_move_a_broker_to_an_authority_that_the_others_lack()
    {
        var broker = await Start(1, BetweenBrokers);
        SecretFile.Write(Folder.At("own.pem"), Of("CN=server", Other, [Hosts("127.0.0.1")]).With().Pem);
        SecretFile.Write(Folder.At("both.pem"), Root.Pem + Other.Pem);
        (string, string) keys = ("key", "own.pem"), trust = ("trust", "both.pem");

        Assert.Equal(ErrorCode.InvalidRequest, await ErrorOf(keys, trust));
        Assert.Equal((ErrorCode.None, ErrorCode.None), (await ErrorOf(trust), await ErrorOf(keys)));

        async Task<ErrorCode> ErrorOf(params (string, string)[] stores) =>
            (await broker.Send(Apis.IncrementalAlterConfigs, Altering(stores))).Results[0].Error;
    }

    [Theory, InlineData(""), InlineData("s3cret"), Trait("Setting", "password.encoder.secret")]
    public async Task A_store_with_a_new_password_is_taken_if_the_broker_can_encrypt_that(string secret)
    {
        const string Password = "listener.name.ssl.ssl.keystore.password";
        string[] lines = [.. Lines, $"password.encoder.secret={secret}"];
        var broker = await Start(1, lines);
        var pem = KeysWith("nothing wrong");
        using var next = X509Certificate2.CreateFromPem(pem, pem);
        File.WriteAllBytes(Folder.At("next.p12"), next.Export(X509ContentType.Pkcs12, "hunter2"));
        var request = Altering(("key", "next.p12"));
        request.Resources[0].Configs = [.. request.Resources[0].Configs, new() { Name = Password, Value = "hunter2" }];

        var result = (await broker.Send(Apis.IncrementalAlterConfigs, request)).Results[0];
        await Stop(1);
        var shown = await (await Start(1, lines)).Send(Apis.DescribeConfigs,
            new() { Resources = [new() { Type = 4, Name = "1", Keys = [Password] }], IncludeSynonyms = true });
        using var client = await Shake();

        Assert.Equal(secret != "", next.Equals(client.Certificate));
        if (secret == "") Assert.Contains("needs password.encoder.secret", result.ErrorMessage);
        else Assert.Null(Assert.Single(Assert.Single(shown.Results[0].Configs).Synonyms).Value);
    }

    [Fact]
    public async Task A_password_is_not_stored_unencrypted_even_if_it_has_no_store()
    {
        var broker = await Start(1, Lines[..2]);
        var request = Altering();
        request.Resources[0].Configs = [new() { Name = "listener.name.ssl.ssl.truststore.password", Value = "x" }];

        var result = (await broker.Send(Apis.IncrementalAlterConfigs, request)).Results[0];

        Assert.Contains("needs password.encoder.secret", result.ErrorMessage);
    }

    /// <summary>Java 17's ciphers have made the value, in Kafka's format.</summary>
    [Fact]
    public void A_password_that_Kafka_has_stored_needs_its_secret()
    {
        const string Stored = "encryptedPassword:bXrkGRsVwzJ4QJXcfkjeLA==,keyLength:128,passwordLength:8,"
            + "initializationVector:lw74AxTJNyJkUAT5i6VkSg==,salt:c2FsdA==,iterations:4096,"
            + "cipherAlgorithm:AES/CBC/PKCS5Padding,keyFactoryAlgorithm:PBKDF2WithHmacSHA512";

        Assert.Equal("pässword", new PasswordEncoder("sécret").Decode(Stored));
        Assert.Null(new PasswordEncoder("other").Decode(Stored));
    }

    [Theory]
    [InlineData("peers", "only serverAuth", false), InlineData("peers", "another host", false)]
    [InlineData("peers", "another authority", false), InlineData("peers", "nothing wrong", true)]
    [InlineData("clients", "SHA-1", false), InlineData("clients", "only serverAuth", true)]
    [InlineData("admin", "SHA-1", false), InlineData("admin", "another authority", true)]
    [InlineData("link", "only serverAuth", false), InlineData("link", "only clientAuth", true)]
    [InlineData("link", "SHA-1", false), InlineData("link", "another subject", false)]
    [Trait("Tier", "Full")]
    public void A_renewed_certificate_is_accepted_only_if_it_fits_every_use_of_its_key_store(
        string port, string fault, bool isTaken)
    {
        var ensemble = TestSettings.Parse("zoo.cfg",
        [
            $"dataDir={Folder.At("data")}", "secureClientPort=1", "sslQuorum=true", "admin.forceHttps=true",
            "server.1=127.0.0.1:2:3", "server.2=127.0.0.2:2:3",
            .. ((string[])["ssl.", "ssl.quorum."]).SelectMany(prefix =>
                (string[])[$"{prefix}keyStore.location={Keys}", $"{prefix}trustStore.location={Trust}"]),
        ]);
        var stores = ContextOf(port switch
        {
            "peers" => EnsembleSettings.From(ensemble, 1).Security.PeerTls!,
            "clients" => EnsembleSettings.From(ensemble, 1).Security.ClientTls!,
            "admin" => AdminTls.OfEnsemble(ensemble)!.Tls,
            _ => BrokerSettings.From(TestSettings.Parse("server.properties",
            [
                .. FileOf(1), "zookeeper.ssl.client.enable=true", $"zookeeper.ssl.keystore.location={Keys}",
                "zookeeper.set.acl=true",
            ])).EnsembleAccess.Tls!,
        }).Stores;
        var before = stores.Current.Keys;

        SecretFile.Write(Keys, KeysWith(fault));

        Assert.Equal(isTaken, stores.Current.Keys != before);
    }

    [Theory, InlineData(SslProtocols.Tls12), InlineData(SslProtocols.Tls13)]
    public async Task A_server_names_the_authorities_that_it_trusts_now(SslProtocols version)
    {
        await Register(1, Lines);
        SecretFile.Write(Trust, Root.Pem + Other.Pem);
        using var socket = new System.Net.Sockets.TcpClient("127.0.0.1", PortOf(1, "SSL"));
        await using var tls = new SslStream(socket.GetStream());
        using var own = X509Certificate2.CreateFromPemFile(Keys);
        string[] named = [];

        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = version,
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
            LocalCertificateSelectionCallback = (_, _, _, _, issuers) => (named = issuers) is [] ? null : own,
        });

        Assert.Equal(["CN=other", "CN=root"], named.Order());
    }

    private static string KeysWith(string fault) => Of(
        fault == "another subject" ? "CN=renamed" : "CN=server",
        fault == "another authority" ? Other : Root,
        [
            Hosts(fault == "another host" ? "elsewhere" : "127.0.0.1"),
            fault switch
            {
                "only serverAuth" => Usage(TrustStore.ForServers),
                "only clientAuth" => Usage(TrustStore.ForClients),
                _ => Usage(TrustStore.ForServers, TrustStore.ForClients),
            },
        ],
        weakHash: fault == "SHA-1" ? "SHA1" : null).With().Pem;

    private IncrementalAlterConfigsRequest Altering(params (string Store, string File)[] stores)
    {
        IncrementalAlterConfigsRequest request = new() { Resources = [new() { Type = 4, Name = "1" }] };
        foreach (var (store, file) in stores)
            request.Resources[0].Configs =
            [
                .. request.Resources[0].Configs,
                new() { Name = $"listener.name.ssl.ssl.{store}store.location", Value = Folder.At(file) },
            ];
        return request;
    }

    private async Task<TlsConnection> Shake() => (TlsConnection)await ContextOf(Client)
        .Over(TcpNetwork.Instance).ConnectAsync("127.0.0.1", PortOf(1, "SSL"), default);
}
