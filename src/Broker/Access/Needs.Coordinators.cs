using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Replication.Access.AclOperation;
using static Reference.Replication.Access.ResourceType;

namespace Reference.Broker.Access;

/// <summary>The special cases of the requests about groups and transactions.</summary>
internal static partial class Needs
{
    private const short FirstFindWithKeys = 4, FirstOffsetFetchWithGroups = 8, FirstAddPartitionsOfBrokers = 4;
    private const sbyte TransactionKeyType = 1;

    public static ResourceType TypeOfKeys(FindCoordinatorRequest r) =>
        r.KeyType == TransactionKeyType ? TransactionalId : Group;

    public static bool MayFind(FindCoordinatorRequest r, string key, Rights rights) =>
        rights.Demand(Describe, TypeOfKeys(r), key);

    /// <summary>A request without keys needs no right, so it mustn't reach the handler, which creates the
    /// coordinators' topic.</summary>
    public static bool MayFindAny(FindCoordinatorRequest r, Rights rights) =>
        rights.Version >= FirstFindWithKeys ? r.Keys.Length > 0 : MayFind(r, r.Key, rights);

    public static FindCoordinatorResponse NotFound(ErrorCode e) => new() { Error = e, ErrorMessage = Refusals.Why(e) };

    public static FoundCoordinator NotFound(string key, ErrorCode e) =>
        new() { Key = key, Error = e, ErrorMessage = Refusals.Why(e) };

    public static bool MayBeIdempotent(Rights rights) =>
        rights.MayOnSome(Write, Topic) || rights.DemandOnCluster(IdempotentWrite);

    public static void ShowOperations(DescribeGroupsRequest r, DescribeGroupsResponse response, Rights rights)
    {
        foreach (var group in response.Groups.Where(g => r.IncludeAuthorizedOperations && g.Error == ErrorCode.None))
            group.AuthorizedOperations = rights.OperationsOn(Group, group.GroupId);
    }

    /// <summary>A regular expression needs no right, but matches only the topics that its sender may describe.
    /// </summary>
    public static bool MaySubscribe(ConsumerGroupHeartbeatRequest r, Rights rights) =>
        (r.SubscribedTopicNames ?? []).All(topic => rights.Demand(Describe, Topic, topic));

    public static IEnumerable<string> Describable(IEnumerable<string> topics, Rights rights) =>
        topics.Where(topic => rights.May(Describe, Topic, topic));

    /// <summary>As in Kafka, one assigned topic that the client may not describe hides the whole group.</summary>
    public static void HideGroups(ConsumerGroupDescribeRequest r, ConsumerGroupDescribeResponse response, Rights rights)
    {
        foreach (ref var group in response.Groups.AsSpan())
        {
            var topics =
                group.Members.SelectMany(m => m.Assignment.TopicPartitions.Concat(m.TargetAssignment.TopicPartitions));
            if (!topics.Select(topic => topic.TopicName).Distinct().All(topic => rights.May(Describe, Topic, topic)))
                group = new() { GroupId = group.GroupId, Error = ErrorFor(Topic) };
            else if (r.IncludeAuthorizedOperations && group.Error == ErrorCode.None)
                group.AuthorizedOperations = rights.OperationsOn(Group, group.GroupId);
        }
    }

    public static void HideTopics(DescribeTransactionsRequest r, DescribeTransactionsResponse response, Rights rights)
    {
        foreach (var transaction in response.Transactions)
            transaction.Topics = [.. transaction.Topics.Where(t => rights.May(Describe, Topic, t.Name))];
    }

    public static async Task<OffsetFetchResponse> FetchOffsetsAsync(OffsetFetchRequest r, Rights rights)
    {
        if (rights.Version < FirstOffsetFetchWithGroups)
        {
            var one = await FetchOffsetsAsync(new() { GroupId = r.GroupId, Topics = r.Topics }, r.RequireStable, rights)
                .ConfigureAwait(false);
            return new() { Error = one.Error, Topics = one.Topics };
        }
        var groups = r.Groups.DistinctBy(g => g.GroupId).Select(g => FetchOffsetsAsync(g, r.RequireStable, rights));
        return new() { Groups = await Task.WhenAll([.. groups]).ConfigureAwait(false) };
    }

    /// <summary>Named topics that the client may not describe get an error, and a list of all omits them.</summary>
    [Rule("SEC-ACL-6")]
    private static async Task<OffsetFetchGroupResult> FetchOffsetsAsync(
        OffsetFetchGroup one, bool requireStable, Rights rights)
    {
        var (group, asked) = (one.GroupId, one.Topics);
        if (!rights.Demand(Describe, Group, group))
            return new()
            {
                GroupId = group,
                Error = ErrorFor(Group),
                // The first two versions have no place for the group's error.
                Topics = Refusals.Each(rights.Version < 2 ? asked ?? [] : [], ErrorFor(Group), Refusals.Of),
            };
        var named = (asked ?? []).ToLookup(t => MaySee(t.Name, rights));
        one.Topics = asked is null ? null : [.. named[true]];
        OffsetFetchRequest request = rights.Version < FirstOffsetFetchWithGroups
            ? new() { GroupId = group, Topics = one.Topics }
            : new() { Groups = [one] };
        request.RequireStable = requireStable;
        var response = await PassAsync<OffsetFetchResponse>(rights.Pass(request)).ConfigureAwait(false);
        var found = response.Groups is [var only] ? only : new() { Error = response.Error, Topics = response.Topics };
        return new()
        {
            GroupId = group,
            Error = found.Error,
            Topics =
            [
                .. found.Topics.Where(t => asked is not null || rights.May(Describe, Topic, t.Name)),
                .. Refusals.Each(named[false], ErrorFor(Topic), Refusals.Of),
            ],
        };
    }

    /// <summary>One forbidden topic adds none.</summary>
    public static Task<AddPartitionsToTxnResponse> AddPartitionsAsync(AddPartitionsToTxnRequest r, Rights rights)
    {
        if (rights.Version >= FirstAddPartitionsOfBrokers)
            return rights.DemandOnCluster(ClusterAction)
                ? Pass()
                : Task.FromResult<AddPartitionsToTxnResponse>(new() { Error = ErrorFor(ResourceType.Cluster) });
        if (!rights.Demand(Write, TransactionalId, r.TransactionalId))
            return Refuse(_ => ErrorFor(TransactionalId));
        var forbidden = r.Topics.Where(t => !rights.Demand(Write, Topic, t.Name)).ToHashSet();
        return forbidden.Count == 0
            ? Pass()
            : Refuse(t => forbidden.Contains(t) ? ErrorFor(Topic) : ErrorCode.OperationNotAttempted);

        Task<AddPartitionsToTxnResponse> Pass() => PassAsync<AddPartitionsToTxnResponse>(rights.Pass(r));

        Task<AddPartitionsToTxnResponse> Refuse(Func<TopicPartitions, ErrorCode> errorOf) => Task.FromResult(
            new AddPartitionsToTxnResponse { Topics = [.. r.Topics.Select(t => Refusals.Of(t, errorOf(t)))] });
    }
}
