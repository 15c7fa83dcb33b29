using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Nodes;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Operating;
using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Nodes;

/// <summary>The ordinary user alice has valid credentials for every port, and no ACL.</summary>
[Trait("Rule", "CTRL-NODE-5"), Trait("Rule", "CTRL-NODE-6"), Trait("Tier", "Nightly")]
public sealed class AclBypassTests : IAsyncLifetime
{
    private const int Broker = 7, Alice = 9;
    private const string Both = "broker,controller", Mutual = "SSL\nssl.client.auth=required";
    private const string AllowsEveryone = "\nallow.everyone.if.no.acl.found=true";
    private const string Strict = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
        + "super.users=User:admin;User:node7";

    private static readonly CertificateAuthority Authority = CertificateAuthority.Create("ours");

    private readonly NodeFiles _nodes = new();
    private int[] _voters = [1];

    public static IEnumerable<object[]> Table() =>
        from roles in new[] { "controller", Both }
        from listener in new[] { "PLAINTEXT", "SSL", "SSL\nssl.client.auth=requested", Mutual, "SASL_PLAINTEXT" }
        from authorizer in new[] { "", ";User:node1", ";User:node1;User:alice", $";User:node1{AllowsEveryone}" }
        select new object[] { roles, listener, authorizer };

    [Theory, MemberData(nameof(Table))]
    public async Task CreateAcls_is_refused_exactly_if_a_client_can_bypass_the_ACLs_at_another_node(
        string roles, string listener, string authorizer)
    {
        await WriteAndRun(1, roles, listener, authorizer is "" ? "" : Strict + authorizer);
        var broker = await WriteAndRun(Broker, "broker", listener, Strict);

        Assert.False(await SeesTopicsAsync(Broker));
        var bypasses = await GetsInAsync(listener) || (roles == Both && await SeesTopicsAsync(1));

        await Operator.Until(() => Task.FromResult(
            bypasses == (broker.Monitored.WhyNotHealthy?.Contains("ACLs can be bypassed") == true)
            && (!bypasses || _nodes.WarningsOf(Broker).Any(line => line.Contains("new ACLs are refused")))));
        Assert.Equal(bypasses ? ErrorCode.SecurityDisabled : ErrorCode.None, await GrantAsync(ResourceType.Topic));
    }

    [Fact]
    public async Task With_mutual_TLS_and_an_authorizer_only_at_the_broker_a_client_is_refused_by_the_controller()
    {
        Write(1, "controller", Mutual, "");
        Write(Broker, "broker", Mutual, Strict);
        await Task.WhenAll(_nodes.FormatAsync(1), _nodes.FormatAsync(Broker));
        await _nodes.StartAsync(1, Broker);
        await Operator.Until(async () => await GrantAsync(ResourceType.Topic) == ErrorCode.None);
        Assert.False(await GetsInAsync(Mutual));

        await _nodes.KillAsync(Broker);
        await _nodes.KillAsync(1);
        await _nodes.StartAsync(1);

        Assert.False(await GetsInAsync(Mutual));
    }

    [Fact]
    public async Task A_controller_disconnects_an_ordinary_user_once_a_broker_with_an_authorizer_joins()
    {
        await WriteAndRun(1, "controller", Mutual, "");
        await using var early = new ZooKeeperClient(new() { Connect = _nodes.AddressOf(1, "CONTROLLER") },
            DialerOfAlice(Mutual, ControllerPort.AsBroker), SystemClock.Instance, NullLogger.Instance);
        early.Start();
        await early.WaitConnectedAsync(60_000);

        await WriteAndRun(Broker, "broker", Mutual, Strict);

        await Operator.Until(() => Task.FromResult(early.State == ClientState.Disconnected));
        Assert.False(await GetsInAsync(Mutual));
    }

    [Fact]
    public async Task A_controller_on_a_new_volume_admits_no_client_and_rejoins_under_its_own_certificate()
    {
        _voters = [1, 2, 3];
        var controllers = await Task.WhenAll(_voters.Select(id => WriteAndRun(id, "controller", Mutual, "")));
        var broker = await WriteAndRun(Broker, "broker", Mutual, Strict);
        await Operator.Until(async () => await GrantAsync(ResourceType.Topic) == ErrorCode.None);
        foreach (var node in controllers.Prepend(broker)) await node.DisposeAsync();
        Directory.Delete(_nodes.Folder.At("1"), recursive: true);

        var emptied = _nodes.RunAsync(1);
        Assert.False(await GetsInAsync(Mutual));
        await Task.WhenAll(emptied, _nodes.RunAsync(2), _nodes.RunAsync(3));

        var monitored = (await emptied).Monitored;
        await Operator.Until(() => Task.FromResult(monitored.WhyNotReady is null));
        Assert.False(await GetsInAsync(Mutual));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_controller_that_was_down_refuses_a_removed_super_user_before_any_broker_runs(bool getsOwnList)
    {
        _voters = [1, 2, 3];
        await Task.WhenAll(_voters.Select(id => WriteAndRun(id, "controller", Mutual, "")));
        await WriteAndRun(Broker, "broker", Mutual, $"{Strict};User:alice");
        await UntilAdmits(1, "User:admin;User:alice;");
        await _nodes.CloseAsync(Broker);
        await _nodes.CloseAsync(1);
        await WriteAndRun(Broker, "broker", Mutual, Strict);
        await UntilAdmits(2, "User:admin;User:node1;");
        foreach (var id in (int[])[Broker, 2, 3]) await _nodes.CloseAsync(id);

        Write(1, "controller", Mutual, getsOwnList ? $"{Strict};User:node1;User:node2;User:node3" : "");
        var started = _nodes.RunAsync(1);
        if (getsOwnList) Assert.False(await GetsInAsync(Mutual));
        await Task.WhenAll(started, _nodes.RunAsync(2));

        Assert.False(await GetsInAsync(Mutual));
        await _nodes.RunAsync(Broker);

        Task UntilAdmits(int id, string users) =>
            Operator.Until(() => Task.FromResult(_nodes.WarningsOf(id).Any(line => line.Contains(users))));
    }

    [Fact]
    public async Task With_allow_everyone_and_an_unsecured_controller_CreateAcls_fails_once_a_cluster_ACL_exists()
    {
        await WriteAndRun(1, "controller", "PLAINTEXT", "");
        await WriteAndRun(Broker, "broker", "PLAINTEXT", Strict + AllowsEveryone);

        Assert.Equal(ErrorCode.None, await GrantAsync(ResourceType.Topic));
        Assert.Equal(ErrorCode.None, await GrantAsync(ResourceType.Cluster));
        Assert.Equal(ErrorCode.SecurityDisabled, await GrantAsync(ResourceType.Group));
    }

    [Fact]
    public async Task A_broker_can_rejoin_although_no_other_broker_lists_it_in_super_users()
    {
        await WriteAndRun(1, "controller", Mutual, "");
        var other = await WriteAndRun(2, "broker", Mutual, "");
        await WriteAndRun(Broker, "broker", Mutual, Strict);
        await other.DisposeAsync();

        await WriteAndRun(2, "broker", Mutual, Strict.Replace("node7", "node2"));

        Assert.Equal(ErrorCode.SecurityDisabled, await GrantAsync(ResourceType.Topic));
    }

    [Theory, InlineData(""), InlineData(Strict + AllowsEveryone)]
    public async Task A_permissive_broker_with_a_duplicate_id_does_not_open_the_controller_to_clients(string authorizer)
    {
        await WriteAndRun(1, "controller", Mutual, "");
        await WriteAndRun(Broker, "broker", Mutual, Strict);
        await Operator.Until(async () => await GrantAsync(ResourceType.Topic) == ErrorCode.None);
        File.WriteAllLines(_nodes.PathOf(2),
        [
            .. File.ReadAllLines(_nodes.PathOf(Broker)).Where(line => !line.StartsWith("authorizer")), authorizer,
            TestSettings.Escaped($"log.dirs={_nodes.Folder.At("2")}"),
            $"listeners=PLAINTEXT://{_nodes.AddressOf(2, "PLAINTEXT")}",
        ]);
        await _nodes.FormatAsync(2);

        _nodes.Start(2);

        await Operator.Until(async () => await GrantAsync(ResourceType.Topic) == ErrorCode.SecurityDisabled);
        Assert.False(await GetsInAsync(Mutual));
    }

    [Fact]
    public async Task An_initialize_marker_file_lets_two_of_three_new_controllers_form_a_quorum()
    {
        _voters = [1, 2, 3];
        foreach (var id in _voters)
            File.WriteAllText($"{Directory.CreateDirectory(_nodes.Folder.At($"{id}/zab-metadata"))}/initialize", "");

        var started = await Task.WhenAll(_voters[..2].Select(id => WriteAndRun(id, "controller", Mutual, "")));

        Assert.Contains(started, node => node.Controller!.Server.Status.IsServing);
    }

    [Theory, InlineData($"{Strict};User:ANONYMOUS"), InlineData(Strict + AllowsEveryone)]
    public async Task CreateAcls_works_again_once_every_broker_has_an_authorizer(string authorizer)
    {
        await WriteAndRun(1, "controller", "PLAINTEXT", "");
        await WriteAndRun(Broker, "broker", "PLAINTEXT", authorizer);
        var open = await WriteAndRun(2, "broker", "PLAINTEXT", "");
        await Operator.Until(async () => await GrantAsync(ResourceType.Topic) == ErrorCode.SecurityDisabled);

        await open.DisposeAsync();
        await WriteAndRun(2, "broker", "PLAINTEXT", authorizer);

        await Operator.Until(async () => await GrantAsync(ResourceType.Topic) == ErrorCode.None);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _nodes.DisposeAsync();

    private Task<Reference.Broker.KafkaNode> WriteAndRun(int id, string roles, string listener, string authorizer)
    {
        Write(id, roles, listener, authorizer);
        return _nodes.RunAsync(id);
    }

    private void Write(int id, string roles, string listener, string authorizer)
    {
        var name = id == Alice ? "alice" : $"node{id}";
        var (keys, trust) = (_nodes.Folder.At($"{name}.pem"), _nodes.Folder.At($"{name}-trusts.pem"));
        File.WriteAllText(keys, Authority.Issue($"CN={name}", "127.0.0.1").Pem);
        File.WriteAllText(trust, Authority.Pem);
        _nodes.Write(id, roles, _nodes.Voters(_voters), authorizer,
            $"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:{listener}",
            $"ssl.keystore.location={keys}", $"ssl.truststore.location={trust}",
            "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/", "sasl.enabled.mechanisms=PLAIN",
            "sasl.mechanism.controller.protocol=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN",
            Jaas("controller", name), Jaas("plaintext", "admin"));

        static string Jaas(string listener, string user) => $"listener.name.{listener}.plain.sasl.jaas.config="
            + $"org.apache.kafka.common.security.plain.PlainLoginModule required username={user} password=p "
            + "user_admin=p user_alice=p user_node1=p user_node7=p;";
    }

    private ControllerDialer DialerOfAlice(string listener, string purpose)
    {
        Write(Alice, "broker", listener, "");
        return new(_nodes.SettingsOf(Alice), purpose, "ours", TcpNetwork.Instance, SystemClock.Instance,
            NullLogger.Instance);
    }

    /// <summary>Returns whether controller 1 lets alice write znodes or vote.</summary>
    private async Task<bool> GetsInAsync(string listener)
    {
        foreach (var purpose in (string[])[ControllerPort.AsBroker, ControllerPort.AsServer])
        {
            var refusal = await Xunit.Record.ExceptionAsync(async () => (await DialerOfAlice(listener, purpose)
                .ConnectAsync("127.0.0.1", _nodes.PortOf(1, "CONTROLLER"), default)).Dispose());
            if (refusal is null) return true;
            Assert.Matches("User:alice isn't in super.users|its folder is new", refusal.Message);
        }
        return false;
    }

    private async Task<bool> SeesTopicsAsync(int broker)
    {
        using var alice = await LogInAsync(broker, "alice");
        var answer =
            await alice.Send(Apis.DescribeProducers, new() { Topics = [new() { Name = "t", Partitions = [0] }] });
        return answer.Topics[0].Partitions[0].Error != ErrorCode.TopicAuthorizationFailed;
    }

    private async Task<ErrorCode> GrantAsync(ResourceType type)
    {
        using var admin = await LogInAsync(Broker, "admin");
        AclBinding acl = new()
        {
            ResourceType = (sbyte)type,
            ResourceName = ResourcePattern.ClusterName,
            PatternType = (sbyte)PatternType.Literal,
            Principal = "User:bob",
            Host = "*",
            Operation = (sbyte)AclOperation.Describe,
            PermissionType = (sbyte)AclPermission.Allow,
        };
        return (await admin.Send(Apis.CreateAcls, new() { Creations = [acl] })).Results[0].Error;
    }

    private Task<KafkaConnection> LogInAsync(int broker, string user) => KafkaConnection.ConnectAsync(
        new SaslNetwork(TcpNetwork.Instance, SaslLogin.Plain(user, "p"), SystemClock.Instance), "127.0.0.1",
        _nodes.PortOf(broker), "test", default);
}
