using Reference.Broker.Access;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker;

/// <summary>Resolves a request's topic ids to names, and adds the ids to its response, so that ACLs and handlers treat
/// all versions alike. Unknown topic ids are rejected here.</summary>
/// <remarks>Fetch isn't among these requests, because its sessions keep the ids.</remarks>
internal sealed class TopicIdGate(IRequestHandler inner, BrokerCluster cluster) : IRequestHandler
{
    private const short FirstProduceVersionWithIds = 13, FirstOffsetsVersionWithIds = 10;
    private const ErrorCode Unknown = ErrorCode.UnknownTopicId;

    /// <summary>Records the batches that are rejected here. Otherwise the producer's next batch could overtake them
    /// once the topic id is known (REPL-IDEM-8).</summary>
    public LastRefusals? Refused { get; init; }

    /// <inheritdoc/>
    public ValueTask<Message?> Handle(Api api, Message request, Caller caller) => (request, caller.Version) switch
    {
        (ProduceRequest r, >= FirstProduceVersionWithIds) => ProduceAsync(r, caller),
        (OffsetCommitRequest r, >= FirstOffsetsVersionWithIds) => CommitAsync(r, caller),
        (OffsetFetchRequest r, >= FirstOffsetsVersionWithIds) => FetchOffsetsAsync(r, caller),
        _ => inner.Handle(api, request, caller),
    };

    private async ValueTask<Message?> ProduceAsync(ProduceRequest request, Caller caller)
    {
        var view = cluster.View;
        foreach (var topic in request.Topics)
        {
            topic.Name = view.NameOf(topic.TopicId) ?? "";
            if (topic.Name != "") continue;
            foreach (var partition in topic.Partitions)
                Refused?.Note(caller, topic.TopicId.ToTopicUuid(), partition.Index, partition.Records.Memory.Span);
        }
        var unknown = Refusals.Each(Array.FindAll(request.Topics, t => t.Name == ""), Unknown, Refusals.Of);
        if (unknown.Length > 0) request.Topics = Array.FindAll(request.Topics, t => t.Name != "");

        if (await inner.Handle(Apis.Produce, request, caller).ConfigureAwait(false) is not ProduceResponse response)
            return unknown.Length == 0
                ? null
                : throw new MalformedRequestException("a topic's id is unknown. With acks=0, no response can say this");
        foreach (var topic in response.Topics) topic.TopicId = view.IdOf(topic.Name);
        if (unknown.Length > 0) response.Topics = [.. response.Topics, .. unknown];
        return response;
    }

    private async ValueTask<Message?> CommitAsync(OffsetCommitRequest request, Caller caller)
    {
        var view = cluster.View;
        foreach (var topic in request.Topics) topic.Name = view.NameOf(topic.TopicId) ?? "";
        var unknown = Refusals.Each(request.Topics.Where(t => t.Name == ""), Unknown, Refusals.Of);
        request.Topics = Array.FindAll(request.Topics, t => t.Name != "");

        var response = (OffsetCommitResponse)(await inner.Handle(Apis.OffsetCommit, request, caller)
            .ConfigureAwait(false))!;
        foreach (var topic in response.Topics) topic.TopicId = view.IdOf(topic.Name);
        response.Topics = [.. response.Topics, .. unknown];
        return response;
    }

    private async ValueTask<Message?> FetchOffsetsAsync(OffsetFetchRequest request, Caller caller)
    {
        var view = cluster.View;
        Dictionary<string, OffsetFetchTopicResult[]> unknown = [];
        foreach (var group in request.Groups)
        {
            var topics = group.Topics ?? [];
            foreach (var topic in topics) topic.Name = view.NameOf(topic.TopicId) ?? "";
            unknown.TryAdd(group.GroupId, Refusals.Each(topics.Where(t => t.Name == ""), Unknown, Refusals.Of));
            if (group.Topics is not null) group.Topics = Array.FindAll(topics, t => t.Name != "");
        }

        var response = (OffsetFetchResponse)(await inner.Handle(Apis.OffsetFetch, request, caller)
            .ConfigureAwait(false))!;
        foreach (var group in response.Groups)
        {
            foreach (var topic in group.Topics) topic.TopicId = view.IdOf(topic.Name);
            // A list of all offsets may have a topic that this broker's metadata lacks.
            var named = group.Topics.Where(t => t.TopicId != Guid.Empty);
            group.Topics = group.Error == ErrorCode.None ? [.. named, .. unknown[group.GroupId]] : [];
        }
        return response;
    }
}
