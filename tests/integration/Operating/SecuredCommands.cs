using CliWrap.Buffered;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Configuration;
using Reference.Integration.Logins;
using Reference.Integration.Tls;

namespace Reference.Integration.Operating;

/// <summary>Runs <c>users</c>, <c>acls</c> and the other client commands against a broker that demands logins and
/// enforces ACLs. Each password begins with <see cref="Secret"/>, which no command may print.</summary>
[Trait("Tier", "Nightly")]
public sealed class SecuredCommands : ConfiguredCluster
{
    private const string Secret = "s3cret", Module = "org.apache.kafka.common.security.";

    private string Trust => $"ssl.truststore.location={Folder.At("ca.pem")}";

    [Fact]
    public async Task A_new_user_can_do_what_it_is_granted_and_is_told_what_it_lacks()
    {
        await StartSecured();
        var (admin, alice) = (Client(Plain("admin")), Client(Scram("alice", $"{Secret},[a]=b", 512)));
        await Try($"topics --list {alice}").Fails(1, "refuses the login with SCRAM-SHA-512");
        await Run($"users {admin} --alter --user alice --add-config-file /dev/stdin",
            $"SCRAM-SHA-512=[iterations=5000,password={Secret},[a]=b]");
        await Run($"topics {admin} --create --topic orders");

        await Try($"produce {alice} --topic orders", "one\n").Fails(1, "acls --add grants it");
        await Try($"topics {alice} --describe --topic orders").Fails(1, "TopicAuthorizationFailed");
        await Try($"acls {alice} --list").Fails(1, "ClusterAuthorizationFailed");
        const string Grant = "--allow-principal User:alice --topic ord --resource-pattern-type prefixed";
        await Run($"acls {admin} --add {Grant} --producer");
        await Run($"produce {alice} --topic orders", "one\n");
        var consume = $"consume {alice} --topic orders --from-beginning --max-messages 1";
        await Try(consume).Fails(1, "TopicAuthorizationFailed");
        await Run($"acls {admin} --add {Grant} --consumer --group shop");
        await Try($"{consume} --group other").Fails(1, "GroupAuthorizationFailed");
        await Try($"groups {alice} --describe --group other").Fails(1, "GroupAuthorizationFailed");
        Assert.Equal("one\n", await Run($"{consume} --group shop"));

        await Try($"acls {admin} --remove {Grant} --producer").Fails(1, "add --force");
        Assert.Contains("Removed 3 ACLs", await Run($"acls {admin} --remove {Grant} --producer", "y\n"));
        Assert.Equal(
            "Current ACLs for resource `ResourcePattern(resourceType=TOPIC, name=ord, patternType=PREFIXED)`: \n"
            + " \t(principal=User:alice, host=*, operation=READ, permissionType=ALLOW) \n\n",
            await Run($"acls {admin} --list --topic orders --resource-pattern-type match"));
        await Try($"produce {alice} --topic orders", "two\n").Fails(1, "acls --add grants it");
    }

    [Fact]
    public async Task Passwords_and_quotas_are_stored_shown_and_deleted_and_the_first_user_needs_no_broker()
    {
        var ensemble = $"users --zookeeper 127.0.0.1:{EnsemblePort}";
        await Run($"{ensemble} --alter --user admin --add-config SCRAM-SHA-256=[password={Secret}]");
        const string Admin = "SCRAM credential configs for user-principal 'admin' are SCRAM-SHA-256=iterations=4096\n";
        Assert.Equal(Admin, await Run($"{ensemble} --describe"));
        await StartSecured();
        var users = $"users {Client(Scram("admin", Secret, 256))}";

        await Run($"{users} --alter --entity-type users --entity-name bob/ü "
            + $"--add-config SCRAM-SHA-256=[iterations=8192,password={Secret}],producer_byte_rate=20MB");
        await Run($"{users} --alter --entity-type users --entity-default --entity-type clients --entity-name app "
            + "--add-config request_percentage=50,");
        Assert.Equal($"Quota configs for user-principal 'bob/ü' are producer_byte_rate=2.0E7\n{Admin}"
            + "SCRAM credential configs for user-principal 'bob/ü' are SCRAM-SHA-256=iterations=8192\n",
            await Run($"{users} --describe"));
        Assert.Equal("Quota configs for the default user-principal, client-id 'app' are request_percentage=50.0\n",
            await Run($"{users} --describe --user-defaults --client app"));

        await Try($"{users} --alter --user bob/ü --delete-config SCRAM-SHA-256,consumer_byte_rate")
            .Fails(1, "consumer_byte_rate, which user-principal 'bob/ü' doesn't have");
        await Run($"{users} --alter --user bob/ü --delete-config SCRAM-SHA-256,producer_byte_rate");
        Assert.Equal(Admin, await Run($"{users} --describe"));
    }

    [Fact]
    public async Task Each_client_command_logs_in_by_certificate_password_or_token()
    {
        using var provider = new IdentityProvider(Clock);
        await StartSecured("sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
            $"sasl.oauthbearer.jwks.endpoint.url={provider.UrlOf("jwks")}",
            $"sasl.oauthbearer.expected.issuer={IdentityProvider.Issuer}",
            $"sasl.oauthbearer.expected.audience={IdentityProvider.Audience}");
        SecretFile.Write(Folder.At("admin.pem"), TlsPair.Ours.Issue("CN=admin").Pem);
        var certified = ClientOf("SSL", "security.protocol=SSL", Trust,
            $"ssl.keystore.location={Folder.At("admin.pem")}");
        var (plain, bearer) = (Client(Plain("admin")), Client(Bearer(IdentityProvider.ClientSecret)));

        await Run($"topics {certified} --create --topic orders");
        Assert.Matches(@"1 +127\.0\.0\.1:\d+ +controller",
            await Run($"status {bearer} --ensemble 127.0.0.1:{EnsemblePort}"));
        Assert.Equal("", await Run($"groups {plain} --list"));
        Assert.StartsWith("No partition reassignments", await Run($"reassign {bearer} --list"));
        Assert.StartsWith("TransactionalId", await Run($"transactions list {certified}"));
        await Try($"plan {plain} --throughput 1MB --replication-factor 2").Fails(2, "the cluster has 1");
        await Try($"topics --list {Client(Bearer($"{Secret}-wrong"))}").Fails(1, "401");

        string[] Bearer(string secret) =>
        [
            "sasl.mechanism=OAUTHBEARER", $"sasl.oauthbearer.token.endpoint.url={provider.UrlOf("token")}",
            $"sasl.jaas.config={Module}oauthbearer.OAuthBearerLoginModule required clientId=admin "
                + $"clientSecret=\"{secret}\";",
        ];
    }

    [Fact]
    public async Task A_client_with_wrong_settings_is_told_which()
    {
        await StartSecured();
        File.WriteAllText(Folder.At("theirs.pem"), CertificateAuthority.Create("theirs").Pem);
        (string Client, string Advice)[] cases =
        [
            (ClientOf("SASL_SSL"), "needs TLS: set security.protocol"),
            (ClientOf("SASL_SSL", "security.protocol=SSL", Trust), "needs a login with PLAIN or SCRAM-SHA-256"),
            (ClientOf("SSL", "security.protocol=SSL", Trust), "ssl.keystore.location"),
            (ClientOf("PLAINTEXT", "security.protocol=SSL", Trust), "can't use TLS with"),
            (Client([.. Plain("admin"), $"ssl.truststore.location={Folder.At("theirs.pem")}"]), "CN=ours"),
            (Client(Plain("nobody")), "refuses the login with PLAIN"),
        ];
        foreach (var (client, advice) in cases) await Try($"topics --list {client}").Fails(1, advice);
    }

    [Theory]
    [InlineData("acls --add --topic t", "needs --allow-principal")]
    [InlineData("acls --add --allow-principal alice --topic t", "such as User:alice")]
    [InlineData("acls --add --deny-principal User:a --deny-host example.test --topic t", "one IP address")]
    [InlineData("acls --remove --operation Read --topic t", "--allow-principal")]
    [InlineData("users --alter --user a --add-config SCRAM-SHA-256=s3cret", "write SCRAM-SHA-256=[password=…]")]
    [InlineData("users --alter --user a --add-config SCRAM-SHA-256=password=a,s3cret=b", "unknown setting")]
    [InlineData("users --alter --user a --add-config SCRAM-SHA-256=[password=a s3cret]", "put quotes around")]
    [InlineData("users --alter --client c --add-config SCRAM-SHA-256=[password=s3cret]", "belongs to one user")]
    public async Task A_mistake_is_refused_before_a_broker_is_asked(string command, string advice) =>
        await Try($"{command} --bootstrap-server 127.0.0.1:{EnsemblePort}").Fails(2, advice);

    [Fact]
    public async Task A_login_that_has_lost_its_backslashes_is_not_printed() => await Try(
        $"topics --list --bootstrap-server 127.0.0.1:{EnsemblePort} --command-config /dev/stdin",
        $"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\\\n{Plain("admin")[1]}").Fails(2, "sasl.mechanism");

    private static string[] Plain(string user) =>
    [
        "sasl.mechanism=PLAIN",
        $"sasl.jaas.config={Module}plain.PlainLoginModule required username=\"{user}\" password=\"{Secret}\";",
    ];

    private static string[] Scram(string user, string password, int bits) =>
    [
        $"sasl.mechanism=SCRAM-SHA-{bits}",
        $"sasl.jaas.config={Module}scram.ScramLoginModule required username=\"{user}\" password=\"{password}\";",
    ];

    private static async Task<BufferedCommandResult> Try(string command, string input = "")
    {
        var ran = await Commanded.TryRun(command, input);
        Assert.DoesNotContain(Secret, ran.StandardOutput + ran.StandardError);
        return ran;
    }

    private static async Task<string> Run(string command, string input = "") =>
        Operator.AssertSuccess(await Try(command, input));

    private async Task StartSecured(params string[] lines)
    {
        File.WriteAllText(Folder.At("ca.pem"), TlsPair.Ours.Pem);
        SecretFile.Write(Folder.At("broker.pem"), TlsPair.Ours.Issue("CN=broker", "127.0.0.1").Pem);
        await Start(1,
        [
            "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0,SASL_SSL://127.0.0.1:0", Trust,
            $"ssl.keystore.location={Folder.At("broker.pem")}", "ssl.client.auth=required",
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "group.initial.rebalance.delay.ms=0",
            $"listener.name.sasl_ssl.plain.sasl.jaas.config={Module}plain.PlainLoginModule required "
                + $"user_admin=\"{Secret}\";",
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
            "super.users=User:ANONYMOUS;User:admin;User:CN=admin", .. lines,
        ]);
    }

    private string Client(string[] login) => ClientOf("SASL_SSL", ["security.protocol=SASL_SSL", Trust, .. login]);

    /// <summary>Returns the options with which a command uses a listener and some settings.</summary>
    private string ClientOf(string listener, params string[] settings)
    {
        var path = Folder.At(Path.GetRandomFileName());
        File.WriteAllLines(path, settings);
        return $"--bootstrap-server 127.0.0.1:{PortOf(1, listener)} --command-config {path}";
    }
}
