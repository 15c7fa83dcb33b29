using Reference.Clients.Kafka;
using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Replication.Access.AclOperation;

namespace Reference.Integration.AccessControl;

/// <summary>A valid request of each kind, with the rights that Kafka 3.9 asks for it.</summary>
public sealed partial class EveryRequest
{
    private const sbyte TopicSettings = 2, BrokerSettings = 4;
    private const AclOperation Describing = AclOperation.Describe, Writing = AclOperation.Write;

    private InitProducerIdResponse _producer = new();
    private long _brokerEpoch;
    private Guid _topicId;

    private static TopicPartitions[] Partition => [new() { Name = Topic, Partitions = [0] }];

    private OffsetFetchTopic[] Offsets => [new() { Name = Topic, TopicId = _topicId, Partitions = [0] }];

    private Sample[] Samples() =>
        [.. OfRecords(), .. OfTopics(), .. OfGroups(), .. OfTransactions(), .. OfOperators(), .. OfBrokers()];

    private Sample[] OfRecords() =>
    [
        Changing(Apis.Produce, Plain, OnTopic(Writing)).From(3),
        Of(Apis.Produce, Plain, OnTopic(Writing)).Below(3),
        Of(Apis.Produce, InTransaction, OnId(Writing), OnTopic(Writing)).From(3),
        Of(Apis.Fetch, () => FetchAs(-1), OnTopic(Read)),
        Of(Apis.Fetch, () => FetchAs(2), OnCluster(ClusterAction) with { Error = ErrorCode.TopicAuthorizationFailed }),
        Of(Apis.ListOffsets, () => new() { Topics = [new() { Name = Topic, Partitions = [new() { Timestamp = -1 }] }] },
            OnTopic(Describing)),
        Of(Apis.OffsetForLeaderEpoch, () => new() { Topics = [new() { Name = Topic, Partitions = [new()] }] },
            OnTopic(Describing) with { Or = [OnCluster(ClusterAction)] }),
        Changing(Apis.DeleteRecords,
            () => new() { Topics = [new() { Name = Topic, Partitions = [new() { Offset = 1 }] }], TimeoutMs = 60_000 },
            OnTopic(Delete)),
        Of(Apis.DescribeProducers, () => new() { Topics = Partition }, OnTopic(Read)),
    ];

    private Sample[] OfTopics() =>
    [
        Of(Apis.Metadata, () => new() { Topics = [new() { Name = Topic }] }, OnTopic(Describing)),
        Of(Apis.Metadata, () => new() { Topics = [new() { Name = null!, TopicId = _topicId }] }, OnTopic(Describing))
            .From(12),
        Of(Apis.DescribeTopicPartitions, () => new() { Topics = [new() { Name = Topic }] }, OnTopic(Describing)),
        Of(Apis.ListConfigResources, () => new(), OnCluster(DescribeConfigs)),
        Changing(Apis.CreateTopics,
            () => new() { Topics = [new() { Name = "new", PartitionCount = 1, ReplicationFactor = 1 }] },
            OnTopic(AclOperation.Create) with { Name = "new", Or = [OnCluster(AclOperation.Create)] }),
        Of(Apis.DeleteTopics, () => new() { Topics = [new() { TopicId = _topicId }] }, OnTopic(Delete)).From(6),
        Changing(Apis.DeleteTopics, () => new() { Names = [Topic], Topics = [new() { Name = Topic }] },
            OnTopic(Delete)),
        Changing(Apis.CreatePartitions, () => new() { Topics = [new() { Name = Topic, Count = 2 }] }, OnTopic(Alter)),
        Of(Apis.DescribeConfigs, () => new() { Resources = [new() { Type = TopicSettings, Name = Topic }] },
            OnTopic(DescribeConfigs)),
        Of(Apis.DescribeConfigs, () => new() { Resources = [new() { Type = BrokerSettings, Name = "1" }] },
            OnCluster(DescribeConfigs)),
        Changing(Apis.AlterConfigs, () => Replacing(TopicSettings, Topic, "retention.ms"), OnTopic(AlterConfigs)),
        Of(Apis.AlterConfigs, () => Replacing(BrokerSettings, "1", "log.retention.ms"), OnCluster(AlterConfigs)),
        Changing(Apis.IncrementalAlterConfigs, () => Setting(TopicSettings, Topic, "retention.ms"),
            OnTopic(AlterConfigs)),
        Of(Apis.IncrementalAlterConfigs, () => Setting(BrokerSettings, "", "log.retention.ms"),
            OnCluster(AlterConfigs)),
    ];

    private Sample[] OfGroups() =>
    [
        Of(Apis.FindCoordinator, () => new() { Key = Group, Keys = [Group] }, OnGroup(Describing)),
        Of(Apis.FindCoordinator, () => new() { Key = Id, Keys = [Id], KeyType = 1 }, OnId(Describing)).From(1),
        Changing(Apis.JoinGroup, () => new()
        {
            GroupId = Group,
            SessionTimeoutMs = 50,
            RebalanceTimeoutMs = 50,
            ProtocolType = "test",
            Protocols = [new() { Name = "any" }],
        }, OnGroup(Read)),
        Of(Apis.SyncGroup, () => new() { GroupId = Group, MemberId = "m" }, OnGroup(Read)),
        Of(Apis.Heartbeat, () => new() { GroupId = Group, MemberId = "m" }, OnGroup(Read)),
        Of(Apis.LeaveGroup, () => new() { GroupId = Group, MemberId = "m", Members = [new() { MemberId = "m" }] },
            OnGroup(Read)),
        Of(Apis.ConsumerGroupHeartbeat,
            () => new() { GroupId = Group, MemberId = "m", MemberEpoch = 1, SubscribedTopicNames = [Topic] },
            OnGroup(Read), OnTopic(Describing)),
        Of(Apis.ConsumerGroupDescribe, () => new() { GroupIds = [Group] }, OnGroup(Describing)),
        Changing(Apis.OffsetCommit, Commit, OnGroup(Read), OnTopic(Read)),
        Of(Apis.OffsetFetch,
            () => new() { GroupId = Group, Topics = Offsets, Groups = [new() { GroupId = Group, Topics = Offsets }] },
            OnGroup(Describing), OnTopic(Describing)),
        Changing(Apis.OffsetDelete, () => new() { GroupId = Group, Topics = Offsets }, OnGroup(Delete), OnTopic(Read)),
        Of(Apis.DescribeGroups, () => new() { Groups = [Group] }, OnGroup(Describing)),
        Changing(Apis.DeleteGroups, () => new() { Groups = [Group] }, OnGroup(Delete)),
        Of(Apis.ListGroups, () => new()),
    ];

    private Sample[] OfTransactions() =>
    [
        Changing(Apis.InitProducerId, () => new() { TransactionalId = Id, TransactionTimeoutMs = 60_000 },
            OnId(Writing)),
        Of(Apis.InitProducerId, () => new(),
            OnCluster(IdempotentWrite) with { Or = [OnTopic(Writing) with { Name = "*" }] }),
        Of(Apis.AddPartitionsToTxn,
            () => new() { TransactionalId = Id, ProducerId = _producer.ProducerId, Topics = Partition },
            OnId(Writing), OnTopic(Writing)).Below(4),
        Changing(Apis.AddOffsetsToTxn,
            () => new() { TransactionalId = Id, ProducerId = _producer.ProducerId, GroupId = Group },
            OnId(Writing), OnGroup(Read)),
        Changing(Apis.EndTxn, () => new() { TransactionalId = Id, ProducerId = _producer.ProducerId }, OnId(Writing)),
        Of(Apis.TxnOffsetCommit, () => new()
        {
            TransactionalId = Id,
            GroupId = Group,
            ProducerId = _producer.ProducerId,
            Topics = [new() { Name = Topic, Partitions = [new()] }],
        }, OnId(Writing), OnGroup(Read), OnTopic(Read)),
        Of(Apis.DescribeTransactions, () => new() { TransactionalIds = [Id] }, OnId(Describing)),
        Of(Apis.ListTransactions, () => new()),
    ];

    private Sample[] OfOperators() =>
    [
        Of(Apis.DescribeCluster, () => new()),
        Of(Apis.DescribeQuorum, () => new(), OnCluster(Describing)),
        Of(Apis.DescribeAcls, () => new(), OnCluster(Describing)),
        Changing(Apis.CreateAcls, () => new() { Creations = [Allow("eve", All, ResourceType.Topic, "*")] },
            OnCluster(Alter)),
        Changing(Apis.DeleteAcls, () => new() { Filters = [new() { Principal = "User:carol" }] }, OnCluster(Alter)),
        Of(Apis.DescribeUserScramCredentials, () => new(), OnCluster(Describing)),
        Changing(Apis.AlterUserScramCredentials, () => new()
        {
            Upsertions =
                [new() { Name = "eve", Mechanism = 1, Iterations = 4096, Salt = [1], SaltedPassword = new byte[32] }],
        }, OnCluster(Alter)),
        Of(Apis.DescribeClientQuotas, () => new(), OnCluster(DescribeConfigs)),
        Changing(Apis.AlterClientQuotas, () => new()
        {
            Entries =
            [
                new()
                {
                    Entity = [new() { EntityType = "user", EntityName = "carol" }],
                    Ops = [new() { Key = "producer_byte_rate", Value = 1 }],
                },
            ],
        }, OnCluster(AlterConfigs)),
        Of(Apis.ListPartitionReassignments, () => new(), OnCluster(Describing)),
        Of(Apis.AlterPartitionReassignments,
            () => new() { Topics = [new() { Name = Topic, Partitions = [new() { Replicas = [1] }] }] },
            OnCluster(Alter)),
        Of(Apis.DescribeLogDirs, () => new(), OnCluster(Describing)),
        Of(Apis.AlterReplicaLogDirs, () => new() { Dirs = [new() { Path = Folder.At("1"), Topics = Partition }] },
            OnCluster(Alter)),
        Of(Apis.ElectLeaders, () => new() { Topics = Partition }, OnCluster(Alter)),
        Changing(Apis.UpdateFeatures,
            () => new() { Updates = [new() { Feature = "transaction.version", UpgradeType = 2 }] }, OnCluster(Alter)),
    ];

    /// <summary>These have the true epochs, which anybody can learn.</summary>
    private Sample[] OfBrokers() =>
    [
        Of(Apis.LeaderAndIsr, () => new()
        {
            ControllerId = 1,
            ControllerEpoch = 1,
            BrokerEpoch = _brokerEpoch,
            Topics = [new() { Name = Topic, Partitions = [new() { LeaderEpoch = 9, Replicas = [1] }] }],
        }, OnCluster(ClusterAction)),
        Of(Apis.StopReplica, () => new()
        {
            ControllerId = 1,
            ControllerEpoch = 1,
            BrokerEpoch = _brokerEpoch,
            Topics = [new() { Name = Topic, Partitions = [new() { LeaderEpoch = -2, Delete = true }] }],
        }, OnCluster(ClusterAction)),
        Of(Apis.UpdateMetadata, () => new() { ControllerId = 1, ControllerEpoch = 1, BrokerEpoch = _brokerEpoch },
            OnCluster(ClusterAction)),
        Of(Apis.AlterPartition, () => new() { BrokerId = 1, BrokerEpoch = _brokerEpoch }, OnCluster(ClusterAction)),
        Changing(Apis.AllocateProducerIds, () => new() { BrokerId = 1, BrokerEpoch = _brokerEpoch },
            OnCluster(ClusterAction)),
        Of(Apis.ControlledShutdown, () => new() { BrokerId = 1, BrokerEpoch = _brokerEpoch }, OnCluster(ClusterAction)),
        Of(Apis.AddPartitionsToTxn, () => new() { Transactions = [new() { TransactionalId = Id, Topics = Partition }] },
            OnCluster(ClusterAction)).From(4),
        Changing(Apis.WriteTxnMarkers,
            () => new() { Markers = [new() { ProducerId = _producer.ProducerId, Topics = Partition }] },
            OnCluster(ClusterAction) with { Or = [OnCluster(Alter)] }),
    ];

    private ProduceRequest Plain()
    {
        var request = ProduceTo(Topic);
        request.Topics[0].TopicId = _topicId;
        return request;
    }

    private ProduceRequest InTransaction()
    {
        var request = Plain();
        request.TransactionalId = Id;
        request.Topics[0].Partitions[0].Records = OneRecord(new(_producer.ProducerId, _producer.ProducerEpoch, 0));
        return request;
    }

    private FetchRequest FetchAs(int replica)
    {
        var request = FetchOf(Topic);
        (request.Topics[0].TopicId, request.ReplicaId) = (_topicId, replica);
        request.Replica = replica < 0 ? null : new() { ReplicaId = replica };
        return request;
    }

    private OffsetCommitRequest Commit() => new()
    {
        GroupId = Group,
        Topics = [new() { Name = Topic, TopicId = _topicId, Partitions = [new() { Offset = 1 }] }],
    };

    private static AlterConfigsRequest Replacing(sbyte type, string name, string key) =>
        new() { Resources = [new() { Type = type, Name = name, Configs = [new() { Name = key, Value = "999999" }] }] };

    private static IncrementalAlterConfigsRequest Setting(sbyte type, string name, string key) =>
        new() { Resources = [new() { Type = type, Name = name, Configs = [new() { Name = key, Value = "999999" }] }] };

    private static Right OnTopic(AclOperation operation) =>
        new(operation, ResourceType.Topic, Topic, ErrorCode.TopicAuthorizationFailed);

    private static Right OnGroup(AclOperation operation) =>
        new(operation, ResourceType.Group, Group, ErrorCode.GroupAuthorizationFailed);

    private static Right OnId(AclOperation operation) =>
        new(operation, ResourceType.TransactionalId, Id, ErrorCode.TransactionalIdAuthorizationFailed);

    private static Right OnCluster(AclOperation operation) =>
        new(operation, ResourceType.Cluster, Cluster, ErrorCode.ClusterAuthorizationFailed);

    private static Sample Of<TRequest, TResponse>(
        Api<TRequest, TResponse> api, Func<TRequest> request, params Right[] rights)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        new(api, [.. Enumerable.Range(api.First, api.Last - api.First + 1).Select(version => (short)version)], rights,
            async (connection, version) => await connection.Send(api, request(), version));

    private static Sample Changing<TRequest, TResponse>(
        Api<TRequest, TResponse> api, Func<TRequest> request, params Right[] rights)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        Of(api, request, rights) with { Changes = true };

    /// <param name="Error">The error of a client that lacks the right.</param>
    private sealed record Right(AclOperation Operation, ResourceType Type, string Name, ErrorCode Error)
    {
        /// <summary>Other rights that do as well.</summary>
        public Right[] Or { get; init; } = [];

        public AclBinding AllowedTo(string user) => Allow(user, Operation, Type, Name);

        public AclBinding DeniedTo(string user) => Deny(user, Operation, Type, Name);
    }

    /// <param name="Rights">The rights, in the order in which the broker asks for them.</param>
    private sealed record Sample(
        Api Api, short[] Versions, Right[] Rights, Func<KafkaConnection, short, Task<Message>> Send)
    {
        /// <summary>Whether the test's view of the cluster must show that this request was served.</summary>
        public bool Changes { get; init; }

        public Sample From(short version) => this with { Versions = [.. Versions.Where(v => v >= version)] };

        public Sample Below(short version) => this with { Versions = [.. Versions.Where(v => v < version)] };
    }
}
