using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>The requests that commit and fetch a group's offsets.</summary>
public sealed partial class GroupApis
{
    private const short FirstVersionWithAbortable = 4;

    /// <summary>Handles an OffsetCommit request of version 1 or later, which stores a consumer group's
    /// offsets.</summary>
    public async Task<OffsetCommitResponse> CommitAsync(OffsetCommitRequest r)
    {
        var sent = r.Topics.SelectMany(t => t.Partitions,
            (t, p) => new SentOffset(new(t.Name, p.Index), p.Offset, p.LeaderEpoch, p.Metadata, t.TopicId));
        var refused = new Dictionary<TopicPartition, ErrorCode>();
        var answer = await Ask(r.GroupId, (token, now) => new CommitRequested(
            token, r.GroupId, r.GenerationId, r.MemberId, r.GroupInstanceId,
            Accepted(sent, refused, now, r.RetentionTimeMs), now)).ConfigureAwait(false);
        return ConsumerZnodes.Answer(r, p => ErrorOf(refused.GetValueOrDefault(p), (ErrorCode)answer.Error));
    }

    /// <summary>Handles a TxnOffsetCommit request, whose offsets count if the producer's transaction commits.</summary>
    internal async Task<TxnOffsetCommitResponse> CommitAsync(TxnOffsetCommitRequest r, short version)
    {
        var sent = r.Topics.SelectMany(t => t.Partitions,
            (t, p) => new SentOffset(new(t.Name, p.Index), p.Offset, p.LeaderEpoch, p.Metadata));
        var refused = new Dictionary<TopicPartition, ErrorCode>();
        var error = ErrorCode.InvalidProducerIdMapping;
        if (r is { ProducerId: >= 0, ProducerEpoch: >= 0, TransactionalId.Length: > 0 })
            error = (ErrorCode)(await Ask(r.GroupId, (token, now) => new TransactionalCommitRequested(
                token, r.GroupId, r.GenerationId, r.MemberId, r.GroupInstanceId, r.TransactionalId,
                new(r.ProducerId, r.ProducerEpoch), Accepted(sent, refused, now), now)).ConfigureAwait(false)).Error;
        if (error == ErrorCode.InvalidTxnState && version >= FirstVersionWithAbortable)
            error = ErrorCode.TransactionAbortable;
        return new()
        {
            Topics = [.. r.Topics.Select(t => new TopicErrors
            {
                Name = t.Name,
                Partitions = [.. t.Partitions.Select(p => new PartitionResult
                {
                    Index = p.Index,
                    Error = ErrorOf(refused.GetValueOrDefault(new(t.Name, p.Index)), error),
                })],
            })],
        };
    }

    /// <summary>Handles an OffsetFetch request of version 1 or later, which asks for committed offsets. Since version
    /// 8, it names several groups.</summary>
    public async Task<OffsetFetchResponse> FetchAsync(OffsetFetchRequest r)
    {
        await _watch.CaughtUp.ConfigureAwait(false);
        if (r.Groups.Length > 0)
            return new()
            {
                Groups = await r.Groups.DistinctBy(g => g.GroupId)
                    .InChunksAsync(g => FetchAsync(g, r.RequireStable, isAlone: false)).ConfigureAwait(false),
            };
        var one = await FetchAsync(new() { GroupId = r.GroupId, Topics = r.Topics }, r.RequireStable, isAlone: true)
            .ConfigureAwait(false);
        return new() { Error = one.Error, Topics = one.Topics };
    }

    private async Task<OffsetFetchGroupResult> FetchAsync(OffsetFetchGroup request, bool requiresStable, bool isAlone)
    {
        var (group, named) = (request.GroupId, request.Topics);
        ImmutableArray<TopicPartition>? asked = named is null
            ? null
            : [.. named.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p)))];
        var answer = (OffsetsAnswer)await Ask(group, (token, now) => new OffsetsRequested(token, group, asked, now)
        {
            RequiresStable = requiresStable,
            Member = request is { MemberId: null or "", MemberEpoch: < 0 } ? null
                : (request.MemberId ?? "", request.MemberEpoch),
        }).ConfigureAwait(false);
        var (error, unstable) = ((ErrorCode)answer.Error, answer.Unstable.ToHashSet());
        // Version 1 has no error for the group.
        var found = error == ErrorCode.None || !isAlone
            ? answer.Offsets
            : [.. (asked ?? []).Select(p => (p, (CommittedOffset?)null))];
        return new()
        {
            GroupId = group,
            Error = error,
            Topics = [.. found.GroupBy(o => o.Partition.Topic).Select(t =>
                new OffsetFetchTopicResult { Name = t.Key, Partitions = [.. t.Select(ResultOf)] })],
        };

        OffsetFetchPartitionResult ResultOf((TopicPartition Partition, CommittedOffset? Offset) one)
        {
            var index = one.Partition.Partition;
            if (unstable.Contains(one.Partition))
                return new() { Index = index, Error = ErrorCode.UnstableOffsetCommit };
            return one.Offset is { } at
                ? new() { Index = index, Offset = at.Offset, LeaderEpoch = at.LeaderEpoch, Metadata = at.Metadata }
                : new() { Index = index, Error = error };
        }
    }

    /// <summary>A member must hear that it has to join again, even if its metadata is too large.</summary>
    private static ErrorCode ErrorOf(ErrorCode ofPartition, ErrorCode ofGroup) =>
        ofPartition is ErrorCode.None or ErrorCode.OffsetMetadataTooLarge && ofGroup != ErrorCode.None
            ? ofGroup
            : ofPartition;

    /// <summary>Runs on the coordinators' event loop. Otherwise a topic's deletion could pass between this check and
    /// the commit.</summary>
    private ImmutableSortedDictionary<TopicPartition, CommittedOffset> Accepted(
        IEnumerable<SentOffset> sent, Dictionary<TopicPartition, ErrorCode> refused, long nowMs, long retentionMs = -1)
    {
        var offsets = ImmutableSortedDictionary.CreateBuilder<TopicPartition, CommittedOffset>();
        foreach (var (partition, offset, leaderEpoch, metadata, topicId) in sent)
        {
            if (topicId != Guid.Empty && topicId != cluster.View.IdOf(partition.Topic))
                refused[partition] = ErrorCode.UnknownTopicId;
            else if (!Exists(partition)) refused[partition] = ErrorCode.UnknownTopicOrPartition;
            else if ((metadata?.Length ?? 0) > settings.OffsetMetadataMaxBytes)
                refused[partition] = ErrorCode.OffsetMetadataTooLarge;
            else offsets[partition] = new(offset, leaderEpoch, metadata ?? "", nowMs)
            {
                TopicId = _watch.IdOf(partition.Topic),
                ExpiresMs = retentionMs < 0 ? null : nowMs + Math.Min(retentionMs, long.MaxValue - nowMs),
            };
        }
        return offsets.ToImmutable();
    }

    private readonly record struct SentOffset(
        TopicPartition Partition, long Offset, int LeaderEpoch, string? Metadata, Guid TopicId = default);
}
