using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Reference.Integration.Clients;
using Reference.Integration.Operating;
using Mechanisms = Reference.Replication.Logins.Mechanisms;

namespace Reference.Integration.Logins;

/// <summary>Tests that unmodified clients log in with each mechanism that they have, with and without TLS.</summary>
[Collection(SaslCluster.Name)]
public sealed class RealClients(SaslCluster cluster)
{
    private const string Bearer = Mechanisms.Bearer, Scram = "SCRAM-SHA-512";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private const TaskCreationOptions Apart = TaskCreationOptions.RunContinuationsAsynchronously;

    private const string Python = """
        import sys
        from kafka import KafkaConsumer, KafkaProducer, TopicPartition
        bootstrap, topic, mechanism, secret, ca = sys.argv[1:]
        class Tokens:
            def token(self): return secret
        settings = dict(bootstrap_servers=bootstrap, security_protocol="SASL_SSL" if ca else "SASL_PLAINTEXT",
            ssl_cafile=ca, sasl_mechanism=mechanism, sasl_plain_username="alice", sasl_plain_password=secret,
            sasl_oauth_token_provider=Tokens(), api_version_auto_timeout_ms=30000)
        producer = KafkaProducer(acks="all", retries=100, **settings)
        producer.send(topic, b"abc").get(90)
        consumer = KafkaConsumer(auto_offset_reset="earliest", consumer_timeout_ms=90000, **settings)
        consumer.assign([TopicPartition(topic, 0)])
        print(next(consumer).value.decode(), end="")
        """;

    public static TheoryData<string, string> EveryWay => OnBothListeners(Mechanisms.All);

    /// <summary>kcat 1.7 can send only unsigned tokens.</summary>
    public static TheoryData<string, string> WithPasswords => OnBothListeners(Mechanisms.All.Remove(Bearer));

    [InstalledTheory(Installed.Kcat), MemberData(nameof(WithPasswords)), Trait("Tier", "Nightly")]
    public async Task Kcat_writes_and_reads(string mechanism, string listener)
    {
        var (topic, options) = (await cluster.NewTopicAsync(), KcatOptions(mechanism, listener, SecretOf(mechanism)));

        var produced = await Installed.Run(Installed.Kcat, "abc\n", ["-P", "-t", topic, .. options]);
        var consumed = await Installed.Run(Installed.Kcat, "", ["-C", "-t", topic, "-c", "1", "-q", .. options]);

        Assert.True(produced.ExitCode == 0, produced.StandardError);
        Assert.Equal("abc\n", consumed.StandardOutput);
    }

    [InstalledTheory(Installed.Kcat), Trait("Tier", "Nightly")]
    [InlineData("PLAIN", "Invalid username or password"), InlineData(Bearer, "invalid_token")]
    public async Task Kcat_prints_why_it_is_refused(string mechanism, string reason)
    {
        string[] unsigned =
            ["-X", "enable.sasl.oauthbearer.unsecure.jwt=true", "-X", "sasl.oauthbearer.config=principal=alice"];

        var listed = await Installed.Run(Installed.Kcat, "",
            ["-L", "-m", "3", .. KcatOptions(mechanism, "SASL", "wrong"), .. mechanism == Bearer ? unsigned : []]);

        Assert.NotEqual(0, listed.ExitCode);
        Assert.Contains(reason, listed.StandardError);
    }

    [InstalledTheory(Installed.KafkaPython), MemberData(nameof(EveryWay)), Trait("Tier", "Nightly")]
    public async Task Kafka_python_writes_and_reads(string mechanism, string listener) =>
        Assert.Equal("abc", await Installed.RunPython(Python, cluster.AddressOf(listener),
            await cluster.NewTopicAsync(), mechanism, SecretOf(mechanism), CaOf(listener)));

    /// <summary>Its tokens are bare, so all that it can learn is that the connection has closed.</summary>
    [InstalledFact(Installed.KafkaPython), Trait("Tier", "Nightly")]
    public async Task Kafka_python_gives_up_with_a_wrong_password() =>
        Assert.Equal("NoBrokersAvailable\n", await Installed.RunPython("""
            import sys, kafka
            try:
                kafka.KafkaProducer(bootstrap_servers=sys.argv[1], security_protocol="SASL_PLAINTEXT",
                    sasl_mechanism="PLAIN", sasl_plain_username="alice", sasl_plain_password="wrong")
            except kafka.errors.KafkaError as error:
                print(type(error).__name__)
            """, cluster.AddressOf("SASL")));

    [InstalledTheory(Installed.Kafkajs), MemberData(nameof(EveryWay)), Trait("Tier", "Nightly")]
    public async Task Kafkajs_writes_and_reads(string mechanism, string listener) =>
        Assert.Equal("abc", await KafkajsAsync(mechanism, listener, SecretOf(mechanism)));

    /// <summary>It renews a login that has less than 10 s left, which here is before every request.</summary>
    [InstalledFact(Installed.Kafkajs), Trait("Tier", "Nightly")]
    public async Task Kafkajs_renews_its_login_and_reports_a_wrong_password()
    {
        cluster.Handshakes.Reset();

        Assert.Equal("abc", await KafkajsAsync(Scram, "BRIEF", SecretOf(Scram)));
        Assert.InRange(cluster.Handshakes.Most, 3, int.MaxValue);
        Assert.Contains("KafkaJSSASLAuthenticationError", await KafkajsAsync(Scram, "SASL", "wrong"));
    }

    [Theory, MemberData(nameof(EveryWay))]
    public async Task Confluent_Kafka_writes_and_reads(string mechanism, string listener)
    {
        var (topic, settings) = (await cluster.NewTopicAsync(), ConfluentSettings(mechanism, listener));
        using var producer = new ProducerBuilder<Null, string>(settings).Build();
        using var consumer = new ConsumerBuilder<Null, string>(settings.Append(new("group.id", topic))).Build();

        await producer.ProduceAsync(topic, new() { Value = "abc" }).WaitAsync(Limit);
        consumer.Assign(new TopicPartitionOffset(topic, 0, 0));

        Assert.Equal("abc", (await Task.Run(() => consumer.Consume(Limit))).Message.Value);
    }

    [Theory, InlineData("PLAIN", "Invalid username or password"), InlineData(Scram, "due to invalid credentials")]
    public async Task Confluent_Kafka_reports_a_wrong_password(string mechanism, string reason)
    {
        var (settings, reported) = (ConfluentSettings(mechanism, "SASL"), new TaskCompletionSource<Error>(Apart));
        settings["sasl.password"] = "wrong";

        using var producer = new ProducerBuilder<Null, string>(settings).SetLogHandler((_, _) => { })
            .SetErrorHandler((_, error) =>
            {
                if (error.Code == ErrorCode.Local_Authentication) reported.TrySetResult(error);
            })
            .Build();

        Assert.Contains(reason, (await reported.Task.WaitAsync(Limit)).Reason);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Confluent_Kafka_renews_its_login_on_the_same_connection()
    {
        var topic = await cluster.NewTopicAsync();
        cluster.Handshakes.Reset();
        using var producer = new ProducerBuilder<Null, string>(ConfluentSettings(Scram, "BRIEF")).Build();

        await Operator.Until(async () =>
        {
            await producer.ProduceAsync(topic, new() { Value = "abc" }).WaitAsync(Limit);
            return cluster.Handshakes.Most >= 3;
        });

        Assert.Equal(PersistenceStatus.Persisted, (await producer.ProduceAsync(topic, new() { Value = "z" })).Status);
    }

    [Fact]
    public async Task Confluent_Kafka_manages_credentials()
    {
        using var admin = new AdminClientBuilder(ConfluentSettings("PLAIN", "SASL")).Build();
        UserScramCredentialUpsertion frank = new()
        {
            User = "frank",
            Password = "s3cret"u8.ToArray(),
            ScramCredentialInfo = new() { Mechanism = ScramMechanism.ScramSha512, Iterations = 5000 },
        };

        await admin.AlterUserScramCredentialsAsync([frank]);
        var described = (await admin.DescribeUserScramCredentialsAsync(["frank"])).UserScramCredentialsDescriptions;

        Assert.Equal(5000, described.Single().ScramCredentialInfos.Single().Iterations);
        var login = Reference.Clients.Kafka.SaslLogin.ScramSha512("frank", "s3cret");
        await Operator.Until(() => SaslCluster.GetsInAsync(cluster.Brokers[1], login));
    }

    private static TheoryData<string, string> OnBothListeners(IEnumerable<string> mechanisms)
    {
        TheoryData<string, string> data = [];
        foreach (var mechanism in mechanisms)
            foreach (var listener in (string[])["SASL", "TLS"]) data.Add(mechanism, listener);
        return data;
    }

    private static string ProtocolOf(string listener) => listener == "TLS" ? "SASL_SSL" : "SASL_PLAINTEXT";

    private string CaOf(string listener) => listener == "TLS" ? cluster.CaFile : "";

    private string SecretOf(string mechanism) =>
        mechanism == Bearer ? cluster.Provider.Token("alice") : LoginPort.PasswordOf("alice");

    private string[] KcatOptions(string mechanism, string listener, string password) =>
    [
        "-b", cluster.AddressOf(listener), "-X", $"security.protocol={ProtocolOf(listener)}",
        "-X", $"sasl.mechanism={mechanism}", "-X", "sasl.username=alice", "-X", $"sasl.password={password}",
        "-X", $"ssl.ca.location={cluster.CaFile}",
    ];

    private async Task<string> KafkajsAsync(string mechanism, string listener, string secret)
    {
        var ran = await Installed.Run(Installed.Node, "", Installed.KafkajsScript("login.js"),
            cluster.AddressOf(listener), await cluster.NewTopicAsync(), mechanism, "alice", secret, CaOf(listener));
        return ran.StandardOutput;
    }

    /// <summary>With OAUTHBEARER, the client gets its token from the provider by itself.</summary>
    private Dictionary<string, string> ConfluentSettings(string mechanism, string listener)
    {
        Dictionary<string, string> settings = new()
        {
            ["bootstrap.servers"] = cluster.AddressOf(listener),
            ["security.protocol"] = ProtocolOf(listener),
            ["ssl.ca.location"] = cluster.CaFile,
            ["sasl.mechanism"] = mechanism,
            ["log_level"] = "3",
        };
        (string, string)[] login = mechanism == Bearer
            ?
            [
                ("oauthbearer.method", "oidc"), ("oauthbearer.token.endpoint.url", cluster.Provider.UrlOf("token")),
                ("oauthbearer.client.id", "alice"), ("oauthbearer.client.secret", IdentityProvider.ClientSecret),
            ]
            : [("username", "alice"), ("password", SecretOf(mechanism))];
        foreach (var (key, value) in login) settings[$"sasl.{key}"] = value;
        return settings;
    }
}
