using System.Text;
using Reference.Broker.Access;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.Kafka;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Replication.Access;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;
using On = Reference.Replication.Access.ResourceType;
using To = Reference.Replication.Access.AclOperation;

namespace Reference.Integration.AccessControl;

/// <summary>Tests how ACLs get into the ensemble, and from there to all brokers.</summary>
public sealed class StoredAcls : GuardedBroker
{
    private const string AliceReads =
        """{"version":1,"acls":[{"principal":"User:alice","permissionType":"Allow","operation":"Read","host":"*"}]}""";

    [Fact, Trait("Rule", "SEC-ACL-15")]
    public async Task ACLs_and_their_change_notifications_have_Kafkas_znode_paths_and_data()
    {
        await BeginGuarded();
        await using var ensemble = await Operator();

        await Grant(Allow("alice", To.Read, On.TransactionalId, "a:b"),
            Allow("alice", To.Read, On.Group, "app-", PatternType.Prefixed));

        Assert.Equal(AliceReads, await Text("/kafka-acl/TransactionalId/a:b"));
        Assert.Equal(AliceReads, await Text("/kafka-acl-extended/prefixed/Group/app-"));
        Assert.Equal("TRANSACTIONAL_ID:a:b", await Text("/kafka-acl-changes/acl_changes_0000000000"));
        Assert.Equal("""{"version":1,"resourceType":"GROUP","name":"app-","patternType":"PREFIXED"}""",
            await Text("/kafka-acl-extended-changes/acl_changes_0000000000"));
        await Revoke("alice");
        Assert.Null(await ensemble.Client.ExistsAsync("/kafka-acl/TransactionalId/a:b"));

        async Task<string> Text(string path) =>
            Encoding.UTF8.GetString((await ensemble.Client.GetDataAsync(path)).Data.Span);
    }

    [Theory, InlineData("TOPIC:t"), InlineData("nonsense"), Trait("Rule", "SEC-ACL-12")]
    public async Task A_broker_applies_ACLs_from_Kafkas_tools_even_if_the_notification_is_unreadable(string note)
    {
        await BeginGuarded();
        await using var ensemble = await Operator();
        using var alice = await LogIn("alice");

        await WriteLikeKafka(ensemble, AliceReads, note);

        await Until(async () => (await Fetch(alice, Topic)).Error == ErrorCode.None);
    }

    [Theory, Trait("Rule", "SEC-ACL-4"), Trait("Setting", "allow.everyone.if.no.acl.found")]
    [InlineData(false), InlineData(true)]
    [Trait("Tier", "Nightly")]
    public async Task An_unreadable_ACL_znode_denies_access_to_its_topic_until_it_is_repaired(bool isDeleted)
    {
        await BeginGuarded("allow.everyone.if.no.acl.found=true");
        await using var ensemble = await Operator();
        using var alice = await LogIn("alice");
        Assert.Equal(ErrorCode.None, (await Fetch(alice, Topic)).Error);

        await WriteLikeKafka(ensemble, AliceReads[..^9], "TOPIC:t");

        await Until(async () => (await Fetch(alice, Topic)).Error == ErrorCode.TopicAuthorizationFailed);
        var added = await Broker.Send(Apis.CreateAcls, new() { Creations = [Allow("eve", To.Read, On.Topic, Topic)] });
        var removed = await Broker.Send(Apis.DeleteAcls, new() { Filters = [new()] });
        Assert.Contains("/kafka-acl/Topic/t", added.Results[0].ErrorMessage);
        Assert.Contains("/kafka-acl/Topic/t", removed.Results[0].ErrorMessage);
        if (isDeleted) await ensemble.Client.DeleteAsync("/kafka-acl/Topic/t");
        else await ensemble.Client.SetDataAsync("/kafka-acl/Topic/t", Utf8(AliceReads));
        await Until(async () => (await Fetch(alice, Topic)).Error == ErrorCode.None);
    }

    [Theory, Trait("Rule", "SEC-ACL-4")]
    [InlineData(AliceReads, ""), InlineData(AliceReads, "[]"), InlineData(AliceReads, """{"version":1}""")]
    [InlineData(":1,", ":2,"), InlineData(":1,", ":1.5,"), InlineData("Read", "Reed"), InlineData("Read", "3")]
    [InlineData("Read", "Read,Write"), InlineData("Allow", "Any"), InlineData("User:", ""), InlineData("\"*\"", "null")]
    [InlineData("alice", "\\ud800"), InlineData("]}", "],\"acls\":[]}")]
    public void A_znode_with_any_fault_counts_as_damaged(string part, string wrong) => Assert.True(
        AclZnodes.AclsIn(new(On.Topic, PatternType.Literal, Topic), Utf8(AliceReads.Replace(part, wrong)).Memory)
            .IsDamaged);

    /// <summary>CVE-2024-27309.</summary>
    [Fact, Trait("Rule", "SEC-ACL-14")]
    public async Task Removing_one_ACL_leaves_the_others_in_force()
    {
        await BeginGuarded();
        using KafkaConnection alice = await LogIn("alice"), eve = await LogIn("eve");
        await Grant(Allow("*", To.Read, On.Topic, Topic), Deny("eve", To.Read, On.Topic, Topic),
            Deny("eve", To.Write, On.Topic, Topic));

        await Revoke("eve", To.Write);

        Assert.Equal(ErrorCode.None, (await Fetch(alice, Topic)).Error);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Fetch(eve, Topic)).Error);
    }

    [Fact]
    public async Task ACL_filters_match_as_in_Kafka_and_an_invalid_ACL_does_not_fail_the_others()
    {
        await BeginGuarded();
        AclBinding[] bad =
        [
            Allow("a", To.Read, On.Topic, "a/b"), Allow("a", To.Read, On.Topic, ""),
            Allow("a", To.Read, On.Group, ".."), Allow("a", To.Read, On.Cluster, "mine"),
            Allow("a", (To)1, On.Topic, "t"), Allow("a", To.Read, (On)1, "t"),
            Allow("a", To.Read, On.Topic, "t", (PatternType)2), Allow("a", To.Read, On.Topic, "t"),
        ];
        bad[^1].Principal = "alice";
        AclBinding[] good =
        [
            Allow("a", To.Read, On.Topic, "orders"), Allow("a", To.Read, On.Topic, "*"),
            Allow("a", To.Read, On.Topic, "or", PatternType.Prefixed), Allow("a", To.Read, On.Topic, "or"),
        ];

        var created = await Broker.Send(Apis.CreateAcls, new() { Creations = [.. bad, .. good] });

        Assert.Equal([.. bad.Select(_ => ErrorCode.InvalidRequest), .. good.Select(_ => ErrorCode.None)],
            created.Results.Select(result => result.Error));
        Assert.Equal(["*", "orders", "or"], await Names(Broker, new() { ResourceName = "orders", PatternType = 2 }));
        Assert.Equal(["or", "or"], await Names(Broker, new() { ResourceName = "or", PatternType = 1 }));
        Assert.Equal(["*", "or", "orders"], await Names(Broker, new()));
        var deleted = await Broker.Send(Apis.DeleteAcls, new() { Filters = [new() { Operation = 0 }, new(), new()] });
        Assert.Equal([(ErrorCode.InvalidRequest, 0), (ErrorCode.None, 3), (ErrorCode.None, 0)],
            deleted.Results.Select(result => (result.Error, result.Matches.Length)));
    }

    [Fact]
    public async Task ACLs_that_exceed_the_znode_size_limit_fail_without_affecting_other_resources()
    {
        await BeginGuarded();
        var many = Enumerable.Range(0, 300).Select(n => Allow($"{n}".PadRight(3900, 'x'), To.Read, On.Topic, "full"));

        var created = await Broker.Send(Apis.CreateAcls,
            new() { Creations = [Allow("alice", To.Read, On.Topic, Topic), .. many] });

        Assert.Contains("jute.maxbuffer", created.Results[^1].ErrorMessage);
        Assert.Equal([Topic], await Names(Broker, new()));
    }

    [Fact, Trait("Rule", "SEC-ACL-16"), Trait("Rule", "SEC-ACL-10"), Trait("Tier", "Nightly")]
    public async Task Concurrent_ACL_writes_of_two_brokers_lose_nothing_and_a_new_broker_loads_them_all()
    {
        await BeginGuarded();
        KafkaConnection[] brokers = [Broker, await Start(2, Authorizing)];

        var results = await Task.WhenAll(Enumerable.Range(0, 40).Select(n => brokers[n % 2].Send(Apis.CreateAcls,
            new() { Creations = [Allow($"u{n}", To.Read, On.Topic, Topic)] })));
        await Grant([.. Enumerable.Range(0, 1500).Select(n => Allow("alice", To.Read, On.Group, $"g{n}"))]);

        Assert.All(results, result => Assert.Equal(ErrorCode.None, result.Results[0].Error));
        Assert.Equal(1540, (await Names(brokers[1], new())).Length);
        await using var late = await Join(3, TcpNetwork.Instance);
        Assert.Equal(1540, await Metric(late, "kafka_acls"));
    }

    [Fact]
    public async Task A_CreateAcls_that_waits_too_long_behind_another_write_times_out()
    {
        var (clock, slowPlan) = (new Hosting.ManualClock(), new TaskCompletionSource<AclEdit?>());
        var writer = new AclWriter(watch: null!, clock, default);
        _ = writer.WriteAsync(() => slowPlan.Task);
        var queued = new AclRequests(null, writer)
            .CreateAsync(new() { Creations = [Allow("a", To.Read, On.Topic, "t")] });

        clock.Advance(30_000);
        slowPlan.SetResult(null);

        Assert.Equal(ErrorCode.RequestTimedOut, Assert.Single((await queued).Results).Error);
    }

    [Fact, Trait("Rule", "SEC-ACL-11")]
    public async Task A_disconnected_broker_learns_of_a_revoked_ACL_whose_notification_has_expired()
    {
        await BeginGuarded();
        await using var ensemble = await Operator();
        await Grant(Allow("alice", To.Read, On.Topic, Topic));
        var network = new CuttableNetwork();
        await using var away = await Join(2, network);

        network.Cut();
        await Revoke("alice");
        await new AclStore(ensemble.Client).DeleteNotesAsync(beforeMs: long.MaxValue);
        Assert.Empty(await ensemble.Client.GetChildrenAsync("/kafka-acl-changes"));
        Assert.Equal(1, await Metric(away, "kafka_acls"));
        network.Heal();

        await Until(async () => await Metric(away, "kafka_acls") == 0);
        await Grant(Allow("bob", To.Read, On.Topic, Topic));
        await Until(async () => await Metric(away, "kafka_acls") == 1);
    }

    [Fact, Trait("Rule", "SEC-ACL-10"), Trait("Tier", "Nightly")]
    public async Task A_broker_that_may_not_read_the_ACLs_doesnt_start()
    {
        await BeginGuarded();
        await using var ensemble = await Operator();
        await ensemble.Client.SetAclAsync("/kafka-acl/Topic", new([new(Permissions.Admin, "world", "anyone")]));

        var error = await Assert.ThrowsAsync<UserError>(() => Join(2, TcpNetwork.Instance));

        Assert.Contains("/kafka-acl/Topic", error.Message);
    }

    [Fact, Trait("Rule", "SEC-ACL-7"), Trait("Rule", "SEC-ACL-18")]
    [Trait("Setting", "authorizer.class.name"), Trait("Setting", "super.users")]
    public async Task Brokers_need_only_ClusterAction_and_the_log_says_what_a_client_lacks()
    {
        await BeginGuarded();
        await Grant(Allow("ANONYMOUS", To.ClusterAction, On.Cluster, Cluster));
        using var log = new WarningLog();
        await using var strict = await TestBroker.StartAsync(2, $"127.0.0.1:{EnsemblePort}",
            ClusterSteps.FromFile(Authorizing[0]), log: log.Factory);
        await strict.UntilKnowsBrokers(2);
        await Create(Broker, "shared", [2, 1], "min.insync.replicas=2");
        using var client = await ClusterSteps.ConnectAsync(strict.Port);

        var refused = await client.Send(Apis.Produce, ProduceTo("shared"));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, refused.Topics[0].Partitions[0].Error);
        Assert.Equal("access: refused User:ANONYMOUS from 127.0.0.1: Produce needs Write on Topic 'shared', which has "
            + "no ACLs", await log.NextWithAsync("access:"));
        Assert.Equal(1, await Metric(strict, "security_refusals_total"));
        await Grant(Allow("ANONYMOUS", To.Write, On.Topic, "shared"));
        await Until(async () =>
            (await client.Send(Apis.Produce, ProduceTo("shared"))).Topics[0].Partitions[0].Error == ErrorCode.None);
    }

    [Fact, Trait("Rule", "SEC-ACL-7"), Trait("Tier", "Nightly")]
    public async Task A_follower_that_loses_ClusterAction_stops_copying_and_catches_up_when_it_gets_it_back()
    {
        await BeginGuarded();
        var right = Allow("ANONYMOUS", To.ClusterAction, On.Cluster, Cluster);
        await Grant(right, Allow("ANONYMOUS", To.All, On.Topic, "*"));
        using var log = new WarningLog();
        await using var strict = await TestBroker.StartAsync(2, $"127.0.0.1:{EnsemblePort}",
            ClusterSteps.FromFile(Authorizing[0]), log: log.Factory);
        await strict.UntilKnowsBrokers(2);
        await Create(Broker, "shared", [2, 1], "min.insync.replicas=2");
        using var client = await ClusterSteps.ConnectAsync(strict.Port);
        await Until(async () => await Write() == ErrorCode.None);

        await Revoke("ANONYMOUS", To.ClusterAction);
        Assert.EndsWith("add its principal to super.users", await log.NextWithAsync("Fetch needs ClusterAction"));
        Assert.NotEqual(ErrorCode.None, await Write(timeoutMs: 100));
        await Create(Broker, "missed", [2]);
        await log.NextWithAsync("LeaderAndIsr needs ClusterAction");
        await Grant(right);

        await Until(async () => await Write() == ErrorCode.None);
        await UntilLeader(client, "missed", 2);

        async Task<ErrorCode> Write(int timeoutMs = 60_000)
        {
            var request = ProduceTo("shared");
            request.TimeoutMs = timeoutMs;
            return (await client.Send(Apis.Produce, request)).Topics[0].Partitions[0].Error;
        }
    }

    [InstalledFact(Installed.ApacheZooKeeper), Trait("Tier", "Nightly"), Trait("Rule", "SEC-ACL-12")]
    public async Task ACL_changes_spread_on_Apache_ZooKeeper_despite_deleted_notifications_and_a_restart()
    {
        await using var zooKeeper = await ApacheZooKeeper.StartAsync();
        await using var one = await TestBroker.StartAsync(1, zooKeeper.Connect, ClusterSteps.FromFile(Authorizing));
        await using var other = await TestBroker.StartAsync(2, zooKeeper.Connect, ClusterSteps.FromFile(Authorizing));
        using var admin = await ClusterSteps.ConnectAsync(one.Port);

        await Add(1, PatternType.Literal);
        await Add(2, PatternType.Prefixed);
        await using (var ensemble = await ClientSession.ConnectAsync(zooKeeper.Connect))
        {
            var store = new AclStore(ensemble.Client);
            await store.DeleteNotesAsync(beforeMs: long.MaxValue);
            Assert.True(await store.CountNotesAsync() is { Literal: 1, Prefixed: 1 });
        }
        await Add(3, PatternType.Literal);
        await zooKeeper.RestartAsync();
        await Add(4, PatternType.Literal);

        async Task Add(int count, PatternType pattern)
        {
            await Until(async () => (await admin.Send(Apis.CreateAcls,
                new() { Creations = [Allow($"u{count}", To.Read, On.Topic, Topic, pattern)] }))
                .Results[0].Error == ErrorCode.None);
            await Until(async () => await Metric(other, "kafka_acls") == count);
        }
    }

    [Fact]
    public async Task A_broker_without_an_authorizer_says_so()
    {
        var plain = await Start(1);

        var described = await plain.Send(Apis.DescribeAcls, new());
        var created = await plain.Send(Apis.CreateAcls, new() { Creations = [new()] });
        var deleted = await plain.Send(Apis.DeleteAcls, new() { Filters = [new()] });

        Assert.All([described.Error, created.Results[0].Error, deleted.Results[0].Error],
            error => Assert.Equal(ErrorCode.SecurityDisabled, error));
    }

    private Task<ClientSession> Operator() =>
        ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}", s => s with { SessionTimeoutMs = 30_000 });

    private Task<TestBroker> Join(int id, INetwork network) =>
        TestBroker.StartAsync(id, $"127.0.0.1:{EnsemblePort}", ClusterSteps.FromFile(Authorizing), network: network);

    private static async Task WriteLikeKafka(ClientSession ensemble, string acls, string note)
    {
        await ensemble.Client.CreateAsync("/kafka-acl/Topic/t", Utf8(acls));
        await ensemble.Client.CreateAsync("/kafka-acl-changes/acl_changes_", Utf8(note),
            CreateMode.PersistentSequential);
    }

    private static async Task<string[]> Names(KafkaConnection broker, AclBindingFilter filter) =>
        [.. (await broker.Send(Apis.DescribeAcls, filter)).Resources.SelectMany(r => r.Acls, (r, _) => r.ResourceName)];

    private static async Task<double> Metric(TestBroker broker, string name) =>
        (await broker.Broker.Monitored.MetricsAsync()).Single(m => m.Name == name).Samples.Sum(s => s.Value);

    private static Blob Utf8(string text) => Blob.Of(Encoding.UTF8.GetBytes(text));
}
