using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Reference.Integration.Clients;
using On = Reference.Replication.Access.ResourceType;
using To = Reference.Replication.Access.AclOperation;

namespace Reference.Integration.AccessControl;

/// <summary>Unmodified clients manage ACLs, work with the least rights that Kafka asks for, and report what they
/// lack.</summary>
public sealed class AclClients : GuardedBroker
{
    private string Bootstrap => $"127.0.0.1:{UsersPort}";

    [Fact, Trait("Tier", "Full")]
    public async Task Confluent_Kafka_manages_ACLs_and_runs_a_transaction_with_just_its_rights()
    {
        await BeginGuarded();
        using var admin = new AdminClientBuilder(As("admin")).Build();
        AclBinding[] acls =
        [
            Of(ResourceType.Topic, Topic, AclOperation.Write), Of(ResourceType.Topic, Topic, AclOperation.Read),
            Of(ResourceType.Group, Group, AclOperation.Read),
        ];
        await admin.CreateAclsAsync(acls);
        await Grant(Allow("alice", To.Write, On.TransactionalId, Id));
        Assert.Equal(acls[..2].ToHashSet(), (await admin.DescribeAclsAsync(Topics())).AclBindings.ToHashSet());

        using var producer =
            new ProducerBuilder<Null, string>(new ProducerConfig(As("alice")) { TransactionalId = Id }).Build();
        using var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig(As("alice"))
        {
            GroupId = Group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        }).Build();
        producer.InitTransactions(Limit);
        producer.BeginTransaction();
        await producer.ProduceAsync(Topic, new() { Value = "mine" });
        producer.CommitTransaction(Limit);
        consumer.Subscribe(Topic);
        Assert.Equal("mine", consumer.Consume(Limit).Message.Value);
        TopicPartitionOffset read = new(Topic, 0, 1);
        producer.BeginTransaction();
        producer.SendOffsetsToTransaction([read], consumer.ConsumerGroupMetadata, Limit);
        producer.CommitTransaction(Limit);
        Assert.Equal([read], consumer.Committed([read.TopicPartition], Limit));

        Assert.Equal(2, (await admin.DeleteAclsAsync([Topics()])).Single().AclBindings.Count);
        var refusal = Assert.Throws<ConsumeException>(() => consumer.Consume(Limit));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, refusal.Error.Code);

        static AclBinding Of(ResourceType type, string name, AclOperation operation) => new()
        {
            Pattern = new() { Type = type, Name = name, ResourcePatternType = ResourcePatternType.Prefixed },
            Entry = new()
            {
                Principal = "User:alice",
                Host = "*",
                Operation = operation,
                PermissionType = AclPermissionType.Allow,
            },
        };

        static AclBindingFilter Topics() => new()
        {
            PatternFilter = new() { Type = ResourceType.Topic, ResourcePatternType = ResourcePatternType.Any },
            EntryFilter = new() { Operation = AclOperation.Any, PermissionType = AclPermissionType.Any },
        };
    }

    [InstalledFact(Installed.Kcat), Trait("Tier", "Full")]
    public async Task Kcat_names_each_missing_right_and_works_once_it_has_it()
    {
        await BeginGuarded();
        string[] plain = ["-P", "-t", Topic], idempotent = [.. plain, "-X", "enable.idempotence=true"];
        string[] transactional = [.. plain, "-X", $"transactional.id={Id}"];
        string[] member = ["-G", Group, "-X", "auto.offset.reset=earliest", "-c", "2", "-q", Topic];

        Assert.Contains(" 0 topics:", await Kcat("", "-L"));
        Assert.Contains("Topic authorization failed", await Kcat("refused", plain));
        await Grant(Allow("alice", To.Write, On.Topic, Topic));
        await Kcat("one", idempotent);
        Assert.Contains("Transactional Id authorization failed", await Kcat("refused", transactional));
        await Grant(Allow("alice", To.Write, On.TransactionalId, Id));
        await Kcat("two", transactional);
        Assert.Contains("Topic authorization failed", await Kcat("", "-C", "-t", Topic, "-e"));
        await Grant(Allow("alice", To.Read, On.Topic, Topic));
        Assert.Contains("Group authorization failed", await Kcat("", member));
        await Grant(Allow("alice", To.Read, On.Group, Group));
        Assert.Equal("one\ntwo\n", await Kcat("", member));

        async Task<string> Kcat(string input, params string[] arguments)
        {
            var login = As("alice").SelectMany(setting => (string[])["-X", $"{setting.Key}={setting.Value}"]);
            var ran = await Installed.Run(Installed.Kcat, input, ["-b", Bootstrap, "-m", "60", .. login, .. arguments]);
            return ran.StandardOutput + ran.StandardError;
        }
    }

    [InstalledFact(Installed.KafkaPython), Trait("Tier", "Full")]
    public async Task Kafka_python_manages_ACLs_and_reads_in_a_group_with_just_its_rights()
    {
        await BeginGuarded();
        var printed = await Installed.RunPython("""
            import sys
            from kafka import KafkaConsumer, KafkaProducer
            from kafka.admin import *

            def login(user):
                return dict(bootstrap_servers=sys.argv[1], security_protocol="SASL_PLAINTEXT", sasl_mechanism="PLAIN",
                    sasl_plain_username=user, sasl_plain_password=sys.argv[2], api_version_auto_timeout_ms=60000)

            admin = KafkaAdminClient(**login("admin"))
            acl = ACL("User:alice", "*", ACLOperation.WRITE, ACLPermissionType.ALLOW,
                ResourcePattern(ResourceType.TOPIC, "t", ACLResourcePatternType.PREFIXED))
            every = ACLFilter(None, None, ACLOperation.ANY, ACLPermissionType.ANY,
                ResourcePatternFilter(ResourceType.ANY, None, ACLResourcePatternType.ANY))
            assert admin.create_acls([acl])["succeeded"] == [acl]
            assert admin.describe_acls(every)[0] == [acl]
            producer = KafkaProducer(**login("alice"))
            print(producer.send("t", b"mine").get(60).offset)
            assert [found for found, _ in admin.delete_acls([every])[0][1]] == [acl]
            try: producer.send("t", b"late").get(60)
            except Exception as e: print(type(e).__name__)

            for kind, name in (ResourceType.TOPIC, "t"), (ResourceType.GROUP, "g"):
                admin.create_acls(
                    [ACL("User:alice", "*", ACLOperation.READ, ACLPermissionType.ALLOW, ResourcePattern(kind, name))])
                consumer = KafkaConsumer("t", group_id="g", auto_offset_reset="earliest", enable_auto_commit=False,
                    **login("alice"))
                try:
                    print(next(consumer).value.decode())
                    consumer.commit()
                except Exception as e: print(type(e).__name__)
            """, Bootstrap, Password);
        Assert.Equal("0\nTopicAuthorizationFailedError\nGroupAuthorizationFailedError\nmine", printed.Trim());
    }

    [InstalledFact(Installed.Kafkajs), Trait("Tier", "Full")]
    public async Task Kafkajs_manages_ACLs_and_runs_a_transaction_with_just_its_rights()
    {
        await BeginGuarded();
        var ran = await Installed.Run(Installed.Node, "", Installed.KafkajsScript("acls.js"), Bootstrap, Password);
        Assert.True(ran.ExitCode == 0, ran.StandardOutput + ran.StandardError);
        Assert.Equal(
            ["described User:alice", "wrote 0", "committed 1", "deleted 1", "TOPIC_AUTHORIZATION_FAILED"],
            ran.StandardOutput.Trim().Split('\n'));
    }

    private ClientConfig As(string user) => new()
    {
        BootstrapServers = Bootstrap,
        SecurityProtocol = SecurityProtocol.SaslPlaintext,
        SaslMechanism = SaslMechanism.Plain,
        SaslUsername = user,
        SaslPassword = Password,
    };
}
