using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Access;

/// <summary>Builds the response that gives an error to each element of a request, or of one of its parts. It is made
/// from the request alone.</summary>
internal static class Refusals
{
    /// <summary>Some clients print only this message, so it begins with Kafka's words for the error.</summary>
    public static string Why(ErrorCode e) => e switch
    {
        ErrorCode.TopicAuthorizationFailed => "Topic",
        ErrorCode.GroupAuthorizationFailed => "Group",
        ErrorCode.TransactionalIdAuthorizationFailed => "Transactional Id",
        _ => "Cluster",
    } + " authorization failed. The broker's log names the missing right.";

    public static TResult[] Each<TPart, TResult>(
        IEnumerable<TPart> parts, ErrorCode e, Func<TPart, ErrorCode, TResult> refusal) =>
        [.. parts.Select(part => refusal(part, e))];

    public static ProduceTopicResult Of(ProduceTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        TopicId = t.TopicId,
        Partitions = [.. t.Partitions.Select(p => new ProducePartitionResult { Index = p.Index, Error = e })],
    };

    public static FetchTopicResult Of(FetchTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        TopicId = t.TopicId,
        Partitions = [.. t.Partitions.Select(p => new FetchPartitionResult { Index = p.Index, Error = e })],
    };

    public static ListOffsetsTopicResult Of(ListOffsetsTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        Partitions = [.. t.Partitions.Select(p => new ListOffsetsPartitionResult { Index = p.Index, Error = e })],
    };

    public static OffsetForLeaderTopicResult Of(OffsetForLeaderTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        Partitions = [.. t.Partitions.Select(p => new EpochEndOffset { Index = p.Index, Error = e })],
    };

    public static DeleteRecordsTopicResult Of(DeleteRecordsTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        Partitions = [.. t.Partitions.Select(p => new DeleteRecordsPartitionResult { Index = p.Index, Error = e })],
    };

    public static OffsetCommitTopicResult Of(OffsetCommitTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        TopicId = t.TopicId,
        Partitions = [.. t.Partitions.Select(p => new OffsetCommitPartitionResult { Index = p.Index, Error = e })],
    };

    public static OffsetFetchTopicResult Of(OffsetFetchTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        TopicId = t.TopicId,
        Partitions = [.. t.Partitions.Select(p => new OffsetFetchPartitionResult { Index = p, Error = e })],
    };

    public static OffsetCommitTopicResult OfDeletion(OffsetFetchTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        Partitions = [.. t.Partitions.Select(p => new OffsetCommitPartitionResult { Index = p, Error = e })],
    };

    public static TopicErrors Of(TxnOffsetCommitTopic t, ErrorCode e) => new()
    {
        Name = t.Name,
        Partitions = [.. t.Partitions.Select(p => new PartitionResult { Index = p.Index, Error = e })],
    };

    public static TopicErrors Of(TopicPartitions t, ErrorCode e) => new()
    {
        Name = t.Name,
        Partitions = [.. t.Partitions.Select(p => new PartitionResult { Index = p, Error = e })],
    };

    public static TopicProducers OfProducers(TopicPartitions t, ErrorCode e) => new()
    {
        Name = t.Name,
        Partitions = [.. t.Partitions.Select(p => new PartitionProducers { Index = p, Error = e })],
    };

    /// <summary>A fetch that continues a session names only some of its partitions, so it is told to start
    /// again.</summary>
    public static FetchResponse Of(FetchRequest r, ErrorCode e) => r.SessionEpoch > 0
        ? new() { Error = ErrorCode.FetchSessionIdNotFound }
        : new() { Topics = Each(r.Topics, e, Of) };

    public static TxnOffsetCommitResponse Of(TxnOffsetCommitRequest r, ErrorCode e) =>
        new() { Topics = Each(r.Topics, e, Of) };

    public static WriteTxnMarkersResponse Of(WriteTxnMarkersRequest r, ErrorCode e) => new()
    {
        Markers = [.. r.Markers.Select(m =>
            new TxnMarkerResult { ProducerId = m.ProducerId, Topics = Each(m.Topics, e, Of) })],
    };

    public static AlterReplicaLogDirsResponse Of(AlterReplicaLogDirsRequest r, ErrorCode e) =>
        new() { Topics = Each(r.Dirs.SelectMany(dir => dir.Topics), e, Of) };

    public static ElectLeadersResponse Of(ElectLeadersRequest r, ErrorCode e) =>
        new() { Error = e, Topics = [.. (r.Topics ?? []).Select(t => Explained(t.Name, t.Partitions, e))] };

    public static AlterPartitionReassignmentsResponse Of(AlterPartitionReassignmentsRequest r, ErrorCode e) => new()
    {
        Error = e,
        ErrorMessage = Why(e),
        Topics = [.. r.Topics.Select(t => Explained(t.Name, t.Partitions.Select(p => p.Index), e))],
    };

    public static CreateAclsResponse Of(CreateAclsRequest r, ErrorCode e, string why) =>
        new() { Results = [.. r.Creations.Select(_ => new AclCreationResult { Error = e, ErrorMessage = why })] };

    public static DeleteAclsResponse Of(DeleteAclsRequest r, ErrorCode e, string why) =>
        new() { Results = [.. r.Filters.Select(_ => new AclDeletionResult { Error = e, ErrorMessage = why })] };

    public static DescribeUserScramCredentialsResponse Of(DescribeUserScramCredentialsRequest r, ErrorCode e) => new()
    {
        Error = e,
        ErrorMessage = Why(e),
        Results = [.. (r.Users ?? []).Select(user => new DescribedScramUser { User = user.Name, Error = e })],
    };

    public static AlterUserScramCredentialsResponse Of(AlterUserScramCredentialsRequest r, ErrorCode e) => new()
    {
        Results = [.. r.Deletions.Select(one => one.Name).Union(r.Upsertions.Select(one => one.Name))
            .Select(user => new AlteredScramUser { User = user, Error = e, ErrorMessage = Why(e) })],
    };

    public static AlterClientQuotasResponse Of(AlterClientQuotasRequest r, ErrorCode e) => new()
    {
        Entries = [.. r.Entries.Select(one =>
            new QuotaAlterationResult { Entity = one.Entity, Error = e, ErrorMessage = Why(e) })],
    };

    private static ExplainedTopicErrors Explained(string topic, IEnumerable<int> partitions, ErrorCode e) => new()
    {
        Name = topic,
        Partitions = [.. partitions.Select(p => new ExplainedPartitionResult { Index = p, Error = e })],
    };
}
