using Reference.Broker.Cluster;
using Reference.Replication.Access;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Replication.Access.AclOperation;
using static Reference.Replication.Access.ResourceType;

namespace Reference.Broker.Access;

/// <summary>The special cases of the requests about topics and their records.</summary>
internal static partial class Needs
{
    private const short FirstMetadataWithCreationFlag = 4;

    public static bool MayProduceAs(ProduceRequest r, Rights rights) =>
        !HasTransactionalBatch(r) || rights.DemandToProduceAs(r.TransactionalId, hasTransactionalBatch: true);

    /// <summary>A partition's first batch is enough, because a leader refuses records with a second one.</summary>
    private static bool HasTransactionalBatch(ProduceRequest r)
    {
        foreach (var topic in r.Topics)
            foreach (var partition in topic.Partitions)
                if (partition.Records is { IsNull: false, Length: >= RecordBatch.HeaderSize } records
                    && new RecordBatch(records.Memory.Span) is { Magic: >= RecordBatch.CurrentMagic } batch
                    && batch.IsTransactional)
                    return true;
        return false;
    }

    public static bool MayFetchAs(FetchRequest r, Rights rights) =>
        rights.DemandToFetchAs(Math.Max(r.ReplicaId, r.Replica?.ReplicaId ?? -1));

    public static bool MayCreate(string topic, Rights rights) =>
        rights.MayOnCluster(Create) || rights.Demand(Create, Topic, topic);

    /// <summary>All settings but those of topics and groups belong to the cluster.</summary>
    public static bool MayConfigure(AclOperation operation, sbyte type, string name, Rights rights) =>
        OwnerOf(type) is not ResourceType.Cluster and var owner
            ? rights.Demand(operation, owner, name)
            : rights.DemandOnCluster(operation);

    public static ErrorCode ErrorOf(sbyte configType) => ErrorFor(OwnerOf(configType));

    private static ResourceType OwnerOf(sbyte configType) => configType switch
    {
        (sbyte)Topic => Topic,
        Reference.Broker.Cluster.GroupConfigs.ResourceType => Group,
        _ => ResourceType.Cluster,
    };

    public static CreatableTopicResult NotCreated(string topic, ErrorCode e) =>
        new() { Name = topic, Error = e, ErrorMessage = Refusals.Why(e) };

    public static DescribeConfigsResult NotDescribed(ConfigResource asked, ErrorCode e) =>
        new() { Type = asked.Type, Name = asked.Name, Error = e, ErrorMessage = Refusals.Why(e) };

    public static AlterConfigsResult NotAltered(sbyte type, string name, ErrorCode e) =>
        new() { Type = type, Name = name, Error = e, ErrorMessage = Refusals.Why(e) };

    public static int OperationsOnCluster(bool isAsked, Rights rights) =>
        isAsked ? rights.OperationsOn(ResourceType.Cluster, ResourcePattern.ClusterName) : int.MinValue;

    /// <summary>The handler is first asked without creating anything. So no topic is created for a client without that
    /// right, even if somebody deletes the topic meanwhile.</summary>
    [Rule("SEC-ACL-6")]
    public static async Task<MetadataResponse> DescribeTopicsAsync(MetadataRequest r, Rights rights)
    {
        var asked = rights.Version == 0 && r.Topics is [] ? null : r.Topics;
        var hidden = (asked ?? []).Where(t => !IsById(t)).Select(t => t.Name).Distinct()
            .Where(name => !MaySee(name, rights)).ToHashSet();
        var response = await Ask(asked?.Where(t => IsById(t) || !hidden.Contains(t.Name)), create: false)
            .ConfigureAwait(false);
        var topics = asked is null
            ? response.Topics.Where(t => rights.May(Describe, Topic, t.Name)).ToList()
            : [.. response.Topics.Select(t => TellsNothing(t) || MaySee(t.Name, rights) ? t : Nameless(t.TopicId))];

        if (rights.Topics.CreatesMissing
            && (rights.Version < FirstMetadataWithCreationFlag || r.AllowAutoTopicCreation))
        {
            var missing = topics.Where(IsMissing).ToLookup(t => MayCreate(t.Name, rights), t => t.Name);
            topics.RemoveAll(IsMissing);
            hidden.UnionWith(missing[false]);
            if (missing[true].Any())
            {
                var created = await Ask(missing[true].Select(name => new MetadataTopicName { Name = name }),
                    create: true).ConfigureAwait(false);
                topics.AddRange(created.Topics);
                response.ThrottleTimeMs = created.ThrottleTimeMs;
            }
        }
        if (r.IncludeTopicAuthorizedOperations)
            foreach (var topic in topics.Where(t => t.Name is not null))
                topic.TopicAuthorizedOperations = rights.OperationsOn(Topic, topic.Name);
        response.Topics = [.. topics, .. hidden.Select(name => MetadataAnswer.Missing(name, ErrorFor(Topic)))];
        response.ClusterAuthorizedOperations = OperationsOnCluster(r.IncludeClusterAuthorizedOperations, rights);
        return response;

        Task<MetadataResponse> Ask(IEnumerable<MetadataTopicName>? names, bool create) => PassAsync<MetadataResponse>(
            rights.Pass(new MetadataRequest { Topics = names?.ToArray(), AllowAutoTopicCreation = create },
                Math.Max(rights.Version, FirstMetadataWithCreationFlag)));

        static bool IsById(MetadataTopicName t) => t.TopicId != Guid.Empty || t.Name is null;

        static bool IsMissing(MetadataTopic t) => t.Error == ErrorCode.UnknownTopicOrPartition;

        // INVALID_REQUEST only repeats a request whose version is too old for ids, and for a null name.
        static bool TellsNothing(MetadataTopic t) => t.Name is null || t.Error == ErrorCode.InvalidRequest;

        static MetadataTopic Nameless(Guid id) => new() { Name = null!, TopicId = id, Error = ErrorFor(Topic) };
    }

    [Rule("SEC-ACL-6")]
    public static void HideFromCreator(CreateTopicsRequest r, CreateTopicsResponse response, Rights rights)
    {
        foreach (var topic in response.Topics)
        {
            // The handler's message names the other topic.
            if (topic.Error == ErrorCode.InvalidTopicException && MetadataAnswer.IsTopicName(topic.Name))
                topic.ErrorMessage = $"Topic '{topic.Name}' can't be told from another name. Choose one that differs "
                    + "in more than case, '.' and '_'.";
            if (rights.May(DescribeConfigs, Topic, topic.Name)) continue;
            (topic.Configs, topic.PartitionCount, topic.ReplicationFactor) = ([], -1, -1);
            topic.ConfigError = ErrorFor(Topic);
        }
    }

    /// <summary>An id that the gate can't resolve isn't passed on, because the controller might.</summary>
    [Rule("SEC-ACL-6")]
    public static async Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest r, Rights rights)
    {
        List<DeletableTopic> allowed = [];
        List<DeletableTopicResult> refused = [];
        foreach (var topic in r.Names.Select(name => new DeletableTopic { Name = name }).Concat(r.Topics))
        {
            var (name, error) = topic.Name is not null ? (topic.Name, ErrorCode.None)
                : topic.TopicId == Guid.Empty ? (null, ErrorCode.InvalidRequest)
                : await rights.Topics.FindAsync(topic.TopicId).ConfigureAwait(false);
            if (name is null) refused.Add(new() { Name = null!, TopicId = topic.TopicId, Error = error });
            else if (rights.Demand(Delete, Topic, name)) allowed.Add(topic);
            else
                refused.Add(new()
                {
                    Name = rights.May(Describe, Topic, name) ? name : topic.Name!,
                    TopicId = topic.TopicId,
                    Error = ErrorFor(Topic),
                    ErrorMessage = Refusals.Why(ErrorFor(Topic)),
                });
        }
        (r.Names, r.Topics) = ([], [.. allowed]);
        var response =
            allowed.Count == 0 ? new() : await PassAsync<DeleteTopicsResponse>(rights.Pass(r)).ConfigureAwait(false);
        response.Topics = [.. response.Topics, .. refused];
        return response;
    }
}
