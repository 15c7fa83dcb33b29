using Reference.Clients.Kafka;
using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.ErrorCode;
using On = Reference.Replication.Access.ResourceType;
using To = Reference.Replication.Access.AclOperation;

namespace Reference.Integration.AccessControl;

/// <summary>Tests what a client can do and learn that has some rights, but not others.</summary>
public sealed class PartialRights : GuardedBroker
{
    private const string Secret = "top.secret";

    [Fact, Trait("Rule", "SEC-ACL-6")]
    public async Task The_allowed_part_is_served_and_a_hidden_topic_looks_like_a_missing_one()
    {
        using var alice = await Alice(Allow("alice", To.Write, On.Topic, Topic));

        var produced = await alice.Send(Apis.Produce, ProduceTo(Secret, Topic, "missing"));
        var described = await alice.Send(Apis.Metadata, Asking(Secret, Topic, "missing"));

        (string, ErrorCode)[] expected =
            [(Topic, None), (Secret, TopicAuthorizationFailed), ("missing", TopicAuthorizationFailed)];
        Assert.Equal(expected, produced.Topics.Select(t => (t.Name, t.Partitions[0].Error)));
        Assert.Equal(expected, described.Topics.Select(t => (t.Name, t.Error)));
        Assert.All(described.Topics[1..], t => Assert.Equal((Guid.Empty, 0), (t.TopicId, t.Partitions.Length)));
        Assert.Equal((1, 0), (await EndOf(Topic), await EndOf(Secret)));
    }

    [Fact, Trait("Rule", "GROUP-ASSIGN-2")]
    public async Task The_regex_of_a_ConsumerGroupHeartbeat_matches_only_topics_that_its_sender_may_describe()
    {
        using var alice =
            await Alice(Allow("alice", To.Describe, On.Topic, Topic), Allow("alice", To.Read, On.Group, Group));
        await Until(async () =>
        {
            await alice.Send(Apis.FindCoordinator, new() { Key = Group, Keys = [Group] });
            return (await Join("(")).Error == InvalidRegularExpression;
        });

        var joined = await Join(".*");

        Assert.Equal((await alice.Send(Apis.Metadata, Asking(Topic))).Topics[0].TopicId,
            Assert.Single(joined.Assignment!.TopicPartitions).TopicId);

        Task<ConsumerGroupHeartbeatResponse> Join(string regex) => alice.Send(Apis.ConsumerGroupHeartbeat, new()
        {
            GroupId = Group,
            MemberId = "a",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicRegex = regex,
            TopicPartitions = [],
        });
    }

    [Fact]
    public async Task A_producer_without_acks_learns_of_its_refusal_by_losing_its_connection()
    {
        using var alice = await Alice();
        var request = ProduceTo(Secret);
        request.Acks = 0;

        // The connection may break before the client has noted that the request is sent.
        await Task.WhenAny(alice.SendWithoutAcks(request));

        await Task.WhenAny(alice.Closed).WaitAsync(Limit);
        Assert.Equal(0, await EndOf(Secret));
    }

    [Fact, Trait("Rule", "SEC-ACL-6")]
    public async Task Lists_omit_what_the_client_may_not_describe()
    {
        using var alice = await Alice(Allow("alice", To.Describe, On.Topic, Topic),
            Allow("alice", To.Describe, On.Group, Group), Allow("alice", To.Describe, On.TransactionalId, Id));
        using var eve = await LogIn("eve");
        await Add(await Init(), Topic, Secret);
        foreach (var group in (string[])[Group, "hidden"])
            await Broker.Send(Apis.OffsetCommit, new OffsetCommitRequest
            {
                GroupId = group,
                Topics = [new() { Name = Topic, Partitions = [new()] }, new() { Name = Secret, Partitions = [new()] }],
            });

        Assert.Equal([Topic], (await alice.Send(Apis.Metadata, new() { Topics = null })).Topics.Select(t => t.Name));
        Assert.Equal([Topic], (await alice.Send(Apis.Metadata, new(), 0)).Topics.Select(t => t.Name));
        Assert.Equal([Group], (await alice.Send(Apis.ListGroups, new())).Groups.Select(g => g.GroupId));
        var offsets = await alice.Send(Apis.OffsetFetch, new() { GroupId = Group, Topics = null });
        Assert.Equal([Topic], offsets.Topics.Select(t => t.Name));
        var batched = await alice.Send(Apis.OffsetFetch, new() { Groups = [new() { GroupId = Group }] }, 9);
        Assert.Equal([Topic], batched.Groups[0].Topics.Select(t => t.Name));
        var transaction = await alice.Send(Apis.DescribeTransactions, new() { TransactionalIds = [Id] });
        Assert.Equal([Topic], transaction.Transactions[0].Topics.Select(t => t.Name));
        Assert.Single((await alice.Send(Apis.ListTransactions, new())).Transactions);
        Assert.Empty((await eve.Send(Apis.ListTransactions, new())).Transactions);
        await Grant(Allow("eve", To.Describe, On.Cluster, Cluster));
        Assert.Equal(2, (await eve.Send(Apis.ListGroups, new())).Groups.Length);
    }

    [Fact, Trait("Rule", "SEC-ACL-6")]
    public async Task Neither_an_id_nor_an_error_message_reveals_a_name()
    {
        using var alice = await Alice(Allow("alice", To.Create, On.Topic, "top_", PatternType.Prefixed));
        var id = (await Describe(Broker, Secret)).TopicId;

        var described = await alice.Send(Apis.Metadata, new() { Topics = [new() { Name = null!, TopicId = id }] }, 12);
        var deleted = await alice.Send(Apis.DeleteTopics, new() { Topics = [new() { TopicId = id }] }, 6);
        var similar = await TryCreate(alice, new() { Name = "top_secret" });
        var created = await TryCreate(alice, new() { Name = "top_own" });

        Assert.Equal((null, TopicAuthorizationFailed), (described.Topics[0].Name, described.Topics[0].Error));
        Assert.Equal((null, TopicAuthorizationFailed), (deleted.Topics[0].Name, deleted.Topics[0].Error));
        Assert.Equal(InvalidTopicException, similar.Error);
        Assert.DoesNotContain(Secret, similar.ErrorMessage);
        Assert.Equal((None, TopicAuthorizationFailed), (created.Error, created.ConfigError));
        Assert.Equal(-1, created.PartitionCount);
        Assert.Empty(created.Configs!);
    }

    [Theory, InlineData(null), InlineData(Secret)]
    public async Task Metadata_11_by_id_gets_INVALID_REQUEST_even_without_rights(string? name)
    {
        using var alice = await Alice();
        MetadataTopicName asked = new() { Name = name!, TopicId = (await Describe(Broker, Secret)).TopicId };

        var topic = Assert.Single((await alice.Send(Apis.Metadata, new() { Topics = [asked] }, 11)).Topics);

        Assert.Equal((name ?? "", InvalidRequest), (topic.Name, topic.Error));
    }

    [Theory, InlineData(1), InlineData(12)]
    public async Task Topic_auto_creation_needs_the_Create_ACL(short version)
    {
        using var alice = await Alice(Allow("alice", To.Describe, On.Topic, "*"),
            Allow("alice", To.Create, On.Topic, "own"));

        var response = await alice.Send(Apis.Metadata, Asking("foreign", "own", Topic), version);

        Assert.Equal([(Topic, None), ("own", LeaderNotAvailable), ("foreign", TopicAuthorizationFailed)],
            response.Topics.Select(t => (t.Name, t.Error)));
        await UntilLeader(Broker, "own", 1);
        Assert.Equal(UnknownTopicOrPartition, (await Describe(alice, "foreign")).Error);
    }

    [Fact]
    public async Task A_FindCoordinator_without_keys_from_an_unauthorized_user_creates_no_internal_topic()
    {
        var admin = await Start(1, Guarding);
        using var eve = await LogIn("eve");

        var found = await eve.Send(Apis.FindCoordinator, new() { Keys = [] }, 4);

        Assert.Empty(found.Coordinators);
        await Create(admin, Topic, [1]);
        Assert.Equal([Topic], (await admin.Send(Apis.Metadata, new() { Topics = null })).Topics.Select(t => t.Name));
    }

    /// <summary>CVE-2025-27817 to CVE-2025-27819.</summary>
    [Fact]
    public async Task AlterConfigs_cannot_change_settings_that_grant_rights_load_code_or_name_a_URL()
    {
        using var alice = await Alice(Allow("alice", To.AlterConfigs, On.Cluster, Cluster));
        (string Key, string Value)[] changes =
        [
            ("super.users", "User:alice"), ("allow.everyone.if.no.acl.found", "true"), ("authorizer.class.name", ""),
            ("principal.builder.class", "a.B"), ("metric.reporters", "a.B"), ("config.providers", "file"),
            ("listeners", "PLAINTEXT://127.0.0.1:0"), ("ssl.principal.mapping.rules", "RULE:.*/admin/"),
            ("listener.name.sasl_plaintext.plain.sasl.jaas.config", "a.B required;"),
            ("sasl.oauthbearer.jwks.endpoint.url", $"file://{Folder.At("keys")}"),
        ];

        foreach (var (key, value) in changes)
        {
            var response = await alice.Send(Apis.IncrementalAlterConfigs, new()
            {
                Resources = [new() { Type = 4, Name = "1", Configs = [new() { Name = key, Value = value }] }],
            });
            Assert.StartsWith($"Cannot update {key} dynamically", response.Results[0].ErrorMessage);
        }
        Assert.Equal(TopicAuthorizationFailed, (await Describe(alice, Secret)).Error);
    }

    [Fact]
    public async Task Responses_name_the_operations_that_the_client_may_do()
    {
        using var alice = await Alice(Allow("alice", To.Read, On.Topic, Topic),
            Allow("alice", To.Delete, On.Group, "*"), Allow("alice", To.DescribeConfigs, On.Group, "*"),
            Allow("alice", To.IdempotentWrite, On.Cluster, Cluster));
        var request = Asking(Topic);
        (request.IncludeTopicAuthorizedOperations, request.IncludeClusterAuthorizedOperations) = (true, true);

        var metadata = await alice.Send(Apis.Metadata, request, 10);
        var groups =
            await alice.Send(Apis.DescribeGroups, new() { Groups = [Group], IncludeAuthorizedOperations = true });
        await Grant(Allow("alice", To.Alter, On.Cluster, Cluster));
        var cluster = await alice.Send(Apis.DescribeCluster, new() { IncludeClusterAuthorizedOperations = true });

        Assert.Equal(Bits(To.Read, To.Describe), metadata.Topics[0].TopicAuthorizedOperations);
        Assert.Equal(0, metadata.ClusterAuthorizedOperations);
        Assert.Equal(Bits(To.Delete, To.Describe, To.DescribeConfigs), groups.Groups[0].AuthorizedOperations);
        Assert.Equal(Bits(To.Alter, To.Describe, To.IdempotentWrite), cluster.ClusterAuthorizedOperations);

        static int Bits(params To[] operations) => operations.Sum(operation => 1 << (int)operation);
    }

    [Fact]
    public async Task AddPartitionsToTxn_adds_no_partition_if_one_topic_is_unauthorized()
    {
        using var alice = await Alice(Allow("alice", To.Write, On.Topic, Topic),
            Allow("alice", To.Write, On.TransactionalId, Id));

        var response = await alice.Send(Apis.AddPartitionsToTxn, new()
        {
            TransactionalId = Id,
            ProducerId = (await Init()).ProducerId,
            Topics = [new() { Name = Topic, Partitions = [0] }, new() { Name = Secret, Partitions = [0] }],
        });

        Assert.Equal([OperationNotAttempted, TopicAuthorizationFailed],
            response.Topics.Select(t => t.Partitions[0].Error));
        Assert.Empty((await Describe()).Topics);
    }

    /// <summary>CVE-2018-17196.</summary>
    [Theory, InlineData(null), InlineData(Id), Trait("Rule", "SEC-ACL-8")]
    public async Task A_transactional_batch_after_a_plain_one_still_needs_the_TransactionalId_ACL(string? id)
    {
        using var alice = await Alice(Allow("alice", To.Write, On.Topic, "*"));
        var victim = await Init();
        await Add(victim, Secret);
        var request = ProduceTo(Topic, Secret);
        request.TransactionalId = id;
        request.Topics[1].Partitions[0].Records = OneRecord(new(victim.ProducerId, victim.ProducerEpoch, 0));

        var response = await alice.Send(Apis.Produce, request);

        Assert.All(response.Topics, t => Assert.Equal(TransactionalIdAuthorizationFailed, t.Partitions[0].Error));
        Assert.Equal((0, 0), (await EndOf(Topic), await EndOf(Secret)));
    }

    /// <summary>CVE-2018-1288.</summary>
    [Fact, Trait("Rule", "SEC-ACL-7")]
    public async Task A_consumer_cant_turn_its_fetch_session_into_a_followers()
    {
        using var alice = await Alice(Allow("alice", To.Read, On.Topic, Topic));
        var session = await OpenSession(alice, 12);

        using var posing = await alice.Send(Apis.Fetch, new() { SessionId = session, SessionEpoch = 1, ReplicaId = 2 });

        Assert.Equal((FetchSessionIdNotFound, 0), (posing.Error, posing.Topics.Length));
    }

    [Theory, InlineData(12), InlineData(17), Trait("Rule", "SEC-ACL-9")]
    public async Task A_revoked_ACL_also_fails_a_fetch_that_is_already_waiting(short version)
    {
        using var alice = await Alice(Allow("alice", To.Read, On.Topic, Topic));
        var session = await OpenSession(alice, version);
        var waiting = alice.Send(Apis.Fetch,
            new() { SessionId = session, SessionEpoch = 1, MinBytes = 1, MaxWaitMs = 60_000 }, version);

        await Revoke("alice");
        await Broker.Send(Apis.Produce, ProduceTo(Topic));

        using var response = await waiting.WaitAsync(Limit);
        var partition = response.Topics[0].Partitions[0];
        Assert.Equal((TopicAuthorizationFailed, 0, -1), (partition.Error, partition.Records.Length,
            partition.HighWatermark));
    }

    [Fact, Trait("Rule", "SEC-ACL-9")]
    public async Task Nobody_else_can_continue_or_close_a_fetch_session()
    {
        using var alice = await Alice(Allow("alice", To.Read, On.Topic, Topic));
        using var eve = await LogIn("eve");
        var session = await OpenSession(alice, 12);

        using var continued = await eve.Send(Apis.Fetch, new() { SessionId = session, SessionEpoch = 1 });
        using var closed = await eve.Send(Apis.Fetch, new() { SessionId = session, SessionEpoch = -1 });
        using var own = await alice.Send(Apis.Fetch, new() { SessionId = session, SessionEpoch = 1 });

        Assert.Equal((FetchSessionIdNotFound, None), (continued.Error, own.Error));
    }

    [Theory, InlineData("127.0.0.1", None), InlineData("127.0.0.2", TopicAuthorizationFailed), Trait("Tier", "Full")]
    public async Task An_ACL_with_an_address_applies_only_to_clients_from_it(string host, ErrorCode error)
    {
        var acl = Allow("alice", To.Describe, On.Topic, Topic);
        acl.Host = host;
        using var alice = await Alice(acl);

        Assert.Equal(error, (await Describe(alice, Topic)).Error);
    }

    private async Task<KafkaConnection> Alice(params AclBinding[] acls)
    {
        await BeginGuarded();
        await Create(Broker, Secret, [1]);
        await Grant(acls);
        return await LogIn("alice");
    }

    private async Task<int> OpenSession(KafkaConnection user, short version)
    {
        var request = FetchOf(Topic);
        (request.SessionEpoch, request.Topics[0].TopicId) = (0, (await Describe(Broker, Topic)).TopicId);
        using var response = await user.Send(Apis.Fetch, request, version);
        Assert.Equal(None, response.Topics[0].Partitions[0].Error);
        return response.SessionId;
    }

    private static MetadataRequest Asking(params string[] topics) =>
        new() { Topics = [.. topics.Select(topic => new MetadataTopicName { Name = topic })] };
}
