using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Transactions;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Replication.Access;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.AccessControl;

/// <summary>The base of tests with a broker that enforces ACLs. Users log in on a listener of their own, while
/// <see cref="TransactionalBroker.Broker"/> is a super user's connection.</summary>
public abstract class GuardedBroker : TransactionalBroker
{
    private protected const string Password = "open-sesame", Cluster = ResourcePattern.ClusterName;

    private protected static readonly string[] Authorizing =
        [$"authorizer.class.name={AuthorizerKeys.ClassName}", "super.users=User:ANONYMOUS;User:admin"];

    private protected int UsersPort { get; } = Ports.Free();

    private protected string[] Guarding =>
    [
        .. Authorizing, $"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:{UsersPort}",
        "sasl.enabled.mechanisms=PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "
            + $"required {string.Join(' ', "admin alice bob eve".Split(' ').Select(u => $"user_{u}=\"{Password}\""))};",
        "group.initial.rebalance.delay.ms=0", "group.min.session.timeout.ms=1",
    ];

    private protected Task BeginGuarded(params string[] settings) => Begin([.. Guarding, .. settings]);

    private protected Task<KafkaConnection> LogIn(string user) => KafkaConnection.ConnectAsync(
        new SaslNetwork(TcpNetwork.Instance, SaslLogin.Plain(user, Password), Clock), "127.0.0.1", UsersPort, "t",
        default);

    private protected static AclBinding Allow(string user, AclOperation operation, ResourceType type, string name,
        PatternType pattern = PatternType.Literal) => new()
        {
            ResourceType = (sbyte)type,
            ResourceName = name,
            PatternType = (sbyte)pattern,
            Principal = $"User:{user}",
            Host = "*",
            Operation = (sbyte)operation,
            PermissionType = (sbyte)AclPermission.Allow,
        };

    private protected static AclBinding Deny(string user, AclOperation operation, ResourceType type, string name)
    {
        var acl = Allow(user, operation, type, name);
        acl.PermissionType = (sbyte)AclPermission.Deny;
        return acl;
    }

    private protected async Task Grant(params AclBinding[] acls) => Assert.All(
        (await Broker.Send(Apis.CreateAcls, new CreateAclsRequest { Creations = acls })).Results,
        result => Assert.Equal((ErrorCode.None, null), (result.Error, result.ErrorMessage)));

    /// <summary>Removes the ACLs of a user, or only those of one operation.</summary>
    private protected async Task Revoke(string user, AclOperation? operation = null)
    {
        var filter = new AclBindingFilter
        {
            PatternType = 1,
            Principal = $"User:{user}",
            Operation = (sbyte?)operation ?? 1,
        };
        var response = await Broker.Send(Apis.DeleteAcls, new DeleteAclsRequest { Filters = [filter] });
        Assert.Equal(ErrorCode.None, response.Results[0].Error);
    }

    private protected static Records OneRecord(BatchSequence? transaction = null)
    {
        using var batch = new BatchBuilder(100);
        batch.Add(null, "value"u8.ToArray(), [], SystemClock.Instance.WallMs);
        return new((transaction is { } sequence
            ? batch.SealTransactional(Compression.None, sequence)
            : batch.Seal(Compression.None)).ToArray());
    }

    private protected static ProduceRequest ProduceTo(params string[] topics) => new()
    {
        Acks = -1,
        TimeoutMs = 60_000,
        Topics = [.. topics.Select(t => new ProduceTopic { Name = t, Partitions = [new() { Records = OneRecord() }] })],
    };

    private protected async Task<long> EndOf(string topic) => (await Broker.Send(Apis.ListOffsets,
        new ListOffsetsRequest { Topics = [new() { Name = topic, Partitions = [new() { Timestamp = -1 }] }] }))
        .Topics[0].Partitions[0].Offset;
}
