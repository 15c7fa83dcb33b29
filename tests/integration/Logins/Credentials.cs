using System.Text;
using System.Text.Json.Nodes;
using Reference.Broker.Cluster;
using Reference.Clients.Kafka;
using Reference.Coordination;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Replication.Logins;
using Reference.Wire.Messages;
using static Reference.Integration.Logins.SaslCluster;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Logins;

/// <summary>Tests the requests for SCRAM credentials, and that every broker follows their changes.</summary>
[Collection(Name), Trait("Rule", "SEC-SASL-12")]
public sealed class Credentials(SaslCluster cluster)
{
    [Fact]
    public async Task A_new_a_changed_and_a_deleted_credential_take_effect_on_every_broker()
    {
        const string User = "CN=carol, O=a/b+ü";
        var (first, second) = (SaslLogin.ScramSha256(User, "first"), SaslLogin.ScramSha256(User, "second"));

        Assert.Equal(ErrorCode.None, await AlterAsync(new() { Upsertions = [Upsertion(User, "first")] }));
        await UntilEverywhere(first, getsIn: true);
        Assert.False(await GetsInAsync(cluster.Brokers[0], SaslLogin.ScramSha512(User, "first")));

        await AlterAsync(new() { Upsertions = [Upsertion(User, "second", iterations: 8192)] });
        await UntilEverywhere(second, getsIn: true);
        await UntilEverywhere(first, getsIn: false);
        Assert.Equal($"{User} None 1:8192", await DescribeAsync(User));
        Assert.Contains($"{User} None 1:8192; alice None 1:4096 2:4096; bob None", await DescribeAsync());

        Assert.Equal(ErrorCode.None, await AlterAsync(new() { Deletions = [new() { Name = User, Mechanism = 1 }] }));
        await UntilEverywhere(second, getsIn: false);
        Assert.Equal($"{User} ResourceNotFound", await DescribeAsync(User));
    }

    [Fact]
    public async Task A_broker_that_has_missed_the_notification_of_a_deletion_still_learns_of_it()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var session = await ClusterSteps.OperatorOf(ensemble);
        await AddUsersAsync(session.Client, "dave");
        var (network, dave) = (new CuttableNetwork(), SaslLogin.ScramSha512("dave", LoginPort.PasswordOf("dave")));
        await using var broker = await cluster.StartBrokerAsync(1, ensemble.Connect, network);
        Assert.True(await GetsInAsync(broker, dave));

        network.Cut();
        await session.Client.DeleteAsync("/config/users/dave");
        network.Heal();

        await Operator.Until(async () => !await GetsInAsync(broker, dave));
    }

    [Fact]
    public async Task A_credential_is_stored_as_Kafka_stores_it_beside_the_quotas()
    {
        // The user, password and salt of RFC 7677.
        var salt = Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ==");
        var zk = cluster.Operator.Client;
        await EntityConfigs.WriteAsync(zk, "users/user", config => config.Add("producer_byte_rate", "1000000"));

        await AlterAsync(new() { Upsertions = [Upsertion("user", "pencil", salt: salt)] });

        await zk.SyncAsync();
        var stored = JsonNode.Parse((await zk.GetDataAsync("/config/users/user")).Data.Memory.Span)!;
        Assert.Equal("1000000", (string?)stored["config"]!["producer_byte_rate"]);
        Assert.Equal("salt=W22ZaJ0SNY7soEsUEjb6gQ==,stored_key=WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=,"
            + "server_key=wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=,iterations=4096",
            (string?)stored["config"]!["SCRAM-SHA-256"]);
    }

    [Theory]
    [InlineData("too few iterations", ErrorCode.UnacceptableCredential)]
    [InlineData("too many iterations", ErrorCode.UnacceptableCredential)]
    [InlineData("no salt", ErrorCode.UnacceptableCredential)]
    [InlineData("a huge salt", ErrorCode.UnacceptableCredential)]
    [InlineData("an unknown mechanism", ErrorCode.UnsupportedSaslMechanism)]
    [InlineData("the same mechanism", ErrorCode.DuplicateResource)]
    [InlineData("nothing to delete", ErrorCode.ResourceNotFound)]
    public async Task One_wrong_change_stops_all_changes_of_its_user_and_none_of_others(string user, ErrorCode expected)
    {
        var wrong = Upsertion(user, "x");
        wrong.Mechanism = user switch { "an unknown mechanism" => 3, "the same mechanism" => 1, _ => 2 };
        wrong.Iterations = user switch { "too few iterations" => 4095, "too many iterations" => 16_385, _ => 4096 };
        wrong.Salt = user switch { "no salt" => [], "a huge salt" => new byte[2_000_000], _ => wrong.Salt };
        AlterUserScramCredentialsRequest request =
            new() { Upsertions = [Upsertion(user, "x"), Upsertion($"z {user}", "x")] };
        if (user == "nothing to delete") request.Deletions = [new() { Name = user, Mechanism = 2 }];
        else request.Upsertions = [wrong, .. request.Upsertions];

        Assert.Equal(expected, await AlterAsync(request));
        Assert.Equal($"{user} ResourceNotFound; z {user} None 1:4096", await DescribeAsync(user, $"z {user}"));
    }

    [Theory, InlineData(""), InlineData("."), InlineData("..")]
    public async Task A_name_that_no_znode_can_have_is_refused(string user) =>
        Assert.Equal(ErrorCode.UnacceptableCredential, await AlterAsync(new() { Upsertions = [Upsertion(user, "x")] }));

    [Fact]
    public async Task A_damaged_credential_lets_nobody_in_and_harms_no_other()
    {
        await cluster.Operator.Client.CreateAsync("/config/users/erin",
            Blob.Wrap(Encoding.UTF8.GetBytes("""{"version":1,"config":{"SCRAM-SHA-256":"salt=,iterations=0"}}""")));

        Assert.Equal("erin UnknownServerError; alice DuplicateResource; bob None 1:4096 2:4096;  ResourceNotFound",
            await DescribeAsync("erin", "alice", "bob", "alice", ""));
        Assert.False(await GetsInAsync(cluster.Brokers[1], SaslLogin.ScramSha256("erin", "")));

        Assert.Equal(ErrorCode.None, await AlterAsync(new() { Upsertions = [Upsertion("erin", "again")] }));
        await UntilEverywhere(SaslLogin.ScramSha256("erin", "again"), getsIn: true);
        Assert.Equal(ErrorCode.None, await AlterAsync(new() { Deletions = [new() { Name = "erin", Mechanism = 1 }] }));
    }

    [Theory, InlineData("PLAINTEXT"), InlineData("SASL"), Trait("Rule", "SEC-SASL-2")]
    public async Task SASL_requests_get_IllegalSaslState_after_the_login_or_on_a_listener_without_SASL(string listener)
    {
        using var client = await RawClient.ConnectAsync(PortOf(cluster.Brokers[0], listener));
        if (listener == "SASL") await client.HandshakeAsync("PLAIN");
        if (listener == "SASL") await client.TokenAsync($"\0alice\0{LoginPort.PasswordOf("alice")}");

        Assert.Equal(ErrorCode.IllegalSaslState, (await client.HandshakeAsync("PLAIN")).Error);
        Assert.Equal(ErrorCode.IllegalSaslState, (await client.TokenAsync("\0bob\0x")).Error);
        Assert.NotNull(await LoginPort.WhoAmI(client));
    }

    [Theory, Trait("Advisory", "CVE-2025-27817"), Trait("Advisory", "CVE-2025-27818")]
    [Trait("Advisory", "CVE-2025-27819")]
    [InlineData("listener.name.sasl.plain.sasl.jaas.config", "a.JndiLoginModule required user.provider.url=\"URL\";")]
    [InlineData("listener.name.sasl.oauthbearer.sasl.oauthbearer.jwks.endpoint.url", "URL")]
    [InlineData("sasl.oauthbearer.token.endpoint.url", "URL"), InlineData("sasl.login.class", "a.Class")]
    public async Task A_client_can_neither_set_nor_read_the_secrets_of_logins(string key, string value)
    {
        const sbyte BrokerResource = 4;
        using var admin = await ClusterSteps.ConnectAsync(cluster.Brokers[0].Port);
        ChangedConfig change = new() { Name = key, Value = value.Replace("URL", cluster.Provider.UrlOf("unlisted")) };

        var altered = await admin.Send(Apis.IncrementalAlterConfigs,
            new() { Resources = [new() { Type = BrokerResource, Name = "1", Configs = [change] }] });
        var described = await admin.Send(Apis.DescribeConfigs,
            new() { Resources = [new() { Type = BrokerResource, Name = "1" }], IncludeSynonyms = true });

        Assert.Equal(ErrorCode.InvalidRequest, altered.Results[0].Error);
        Assert.DoesNotContain("/unlisted", cluster.Provider.Asked);
        var configs = described.Results[0].Configs;
        Assert.Contains(configs, c => c is { Name: "listener.name.sasl.plain.sasl.jaas.config", IsSensitive: true });
        var values = configs.SelectMany(c => c.Synonyms.Select(s => s.Value).Append(c.Value));
        Assert.DoesNotContain("pä$$", string.Concat(values));
    }

    private static ScramCredentialUpsertion Upsertion(
        string user, string password, int iterations = 4096, byte[]? salt = null)
    {
        salt ??= Encoding.UTF8.GetBytes($"salt of {password}");
        var salted = ScramPasswords.Salted(ScramMechanism.Sha256, password, salt, iterations);
        return new() { Name = user, Mechanism = 1, Iterations = iterations, Salt = salt, SaltedPassword = salted };
    }

    private Task UntilEverywhere(SaslLogin login, bool getsIn) => Task.WhenAll(
        cluster.Brokers.Select(broker => Operator.Until(async () => await GetsInAsync(broker, login) == getsIn)));

    /// <summary>Returns the first user's error.</summary>
    private async Task<ErrorCode> AlterAsync(AlterUserScramCredentialsRequest request)
    {
        using var admin = await ClusterSteps.ConnectAsync(cluster.Brokers[0].Port);
        return (await admin.Send(Apis.AlterUserScramCredentials, request)).Results[0].Error;
    }

    /// <summary>Asks the broker that didn't make the changes.</summary>
    private async Task<string> DescribeAsync(params string[] users)
    {
        using var admin = await ClusterSteps.ConnectAsync(cluster.Brokers[1].Port);
        var response = await admin.Send(Apis.DescribeUserScramCredentials,
            new() { Users = [.. users.Select(name => new ScramUser { Name = name })] });
        return string.Join("; ", response.Results.Select(user => $"{user.User} {user.Error}"
            + string.Concat(user.CredentialInfos.Select(c => $" {c.Mechanism}:{c.Iterations}"))));
    }
}
