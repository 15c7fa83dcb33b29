using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>Handles Metadata requests. If a requested topic doesn't exist, the broker can create the topic
/// automatically.</summary>
/// <remarks>The response waits up to half a second for the new topic. It reports an invalid name, partition count or
/// replication factor. In all other cases it says LEADER_NOT_AVAILABLE, and the client asks again.</remarks>
public sealed class TopicCreation(BrokerSettings settings, BrokerCluster cluster, ControllerHost controller,
    IClock clock, ILogger log)
{
    private const int ResponseWaitMs = 500;
    private const short FirstVersionWithAutoCreateFlag = 4, FirstVersionWithListenerError = 6;
    private const short FirstVersionThatAsksById = 12;
    private const int CreationTimeoutMs = 5000, OtherBrokersMs = 5000, PartitionsPerRequest = 1000;

    /// <summary>How long a silent broker can hold up the next topics.</summary>
    private const int BatchTimeoutMs = 1000;

    /// <summary>A busy controller gets more time for more topics. Otherwise clients would ask again for those that it
    /// is still creating.</summary>
    private const int MsPerTopic = 25;

    private readonly ConcurrentDictionary<string, Task<ErrorCode>> _inFlight = [];
    private readonly long _startedMs = clock.NowMs;

    /// <summary>An internal topic has its name as its key, so that it waits for no other.</summary>
    private Batcher<string, string, Dictionary<string, CreatableTopicResult>> Requests =>
        LazyInitializer.EnsureInitialized(ref field, () => new((_, names) => CreateAllAsync(names)));

    /// <summary>Handles a Metadata request, which asks for the cluster's brokers, topics and partitions. The response
    /// has the addresses that brokers use among themselves.</summary>
    public Task<MetadataResponse> MetadataAsync(MetadataRequest request, short version) =>
        MetadataAsync(request, version, listener: null);

    /// <summary>Handles a Metadata request that came by the given listener, from a client that may have a quota
    /// (<see cref="Connections.Caller.TryCharge"/>).</summary>
    [Rule("CTRL-META-4")]
    internal async Task<MetadataResponse> MetadataAsync(
        MetadataRequest request, short version, string? listener, Func<int, bool>? tryCharge = null)
    {
        await cluster.WaitForMetadataAsync().ConfigureAwait(false);
        var all = cluster.View;
        var seen = listener is null ? all : all.On(listener);
        var response = await Answer(seen, request, version, tryCharge).ConfigureAwait(false);
        if (request.IncludeClusterAuthorizedOperations)
            response.ClusterAuthorizedOperations = MetadataAnswer.AllOnCluster;
        if (request.IncludeTopicAuthorizedOperations)
            foreach (var topic in response.Topics) topic.TopicAuthorizedOperations = MetadataAnswer.AllOnTopic;
        if (seen.Brokers.Count == all.Brokers.Count || version < FirstVersionWithListenerError) return response;
        foreach (var topic in response.Topics)
            foreach (var partition in topic.Partitions)
                if (partition.LeaderId < 0 && all.Brokers.ContainsKey(all.Topics[topic.Name][partition.Index].Leader))
                    partition.Error = ErrorCode.ListenerNotFound;
        return response;
    }

    private async Task<MetadataResponse> Answer(
        ClusterView view, MetadataRequest request, short version, Func<int, bool>? tryCharge)
    {
        var response = MetadataAnswer.Of(view, cluster.ClusterId);
        if (request.Topics is null || (version == 0 && request.Topics.Length == 0))
        {
            response.Topics = [.. view.Topics.Select(t => MetadataAnswer.Topic(view, t.Key, t.Value))];
            return response;
        }

        var create = settings.AutoCreateTopicsEnable
            && (version < FirstVersionWithAutoCreateFlag || request.AllowAutoTopicCreation);
        var byId = request.Topics.ToLookup(t => t.TopicId != Guid.Empty || t.Name is null);
        if (byId[true].Any() && version < FirstVersionThatAsksById)
        {
            response.Topics = [.. request.Topics.Select(t =>
                new MetadataTopic { Name = t.Name ?? "", TopicId = t.TopicId, Error = ErrorCode.InvalidRequest })];
            return response;
        }
        var names = byId[false].Select(t => t.Name).Distinct();
        var named = await Task.WhenAll([.. names.Select(name => Topic(view, name, create, tryCharge))])
            .ConfigureAwait(false);
        response.Topics = [.. named, .. byId[true].Select(t => t.TopicId).Distinct().Select(id => Topic(view, id))];
        return response;
    }

    private static MetadataTopic Topic(ClusterView view, Guid id) => view.NameOf(id) is { } name
        ? MetadataAnswer.Topic(view, name, view.Topics[name])
        : new() { Name = null!, TopicId = id, Error = ErrorCode.UnknownTopicId };

    private async Task<MetadataTopic> Topic(ClusterView view, string name, bool create, Func<int, bool>? tryCharge)
    {
        if (view.Topics.TryGetValue(name, out var partitions)) return MetadataAnswer.Topic(view, name, partitions);
        if (!MetadataAnswer.IsTopicName(name)) return MetadataAnswer.Missing(name, ErrorCode.InvalidTopicException);
        if (!create) return MetadataAnswer.Missing(name, ErrorCode.UnknownTopicOrPartition);
        var error = await CreateAsync(name, tryCharge).ConfigureAwait(false);
        var isInvalid = error
            is ErrorCode.InvalidReplicationFactor or ErrorCode.InvalidTopicException or ErrorCode.InvalidPartitions;
        return MetadataAnswer.Missing(name, isInvalid ? error : ErrorCode.LeaderNotAvailable);
    }

    /// <summary>Asks the controller to create a topic. If the controller doesn't respond within half a second, returns
    /// LEADER_NOT_AVAILABLE.</summary>
    /// <remarks>Concurrent calls share one request to the controller.</remarks>
    public Task<ErrorCode> CreateAsync(string name) => CreateAsync(name, tryCharge: null);

    private async Task<ErrorCode> CreateAsync(string name, Func<int, bool>? tryCharge)
    {
        if (name is InternalTopics.ConsumerOffsets or InternalTopics.TransactionState || _inFlight.ContainsKey(name))
            tryCharge = null;
        if (tryCharge?.Invoke(settings.NumPartitions) == false) return ErrorCode.LeaderNotAvailable;
        var creation = _inFlight.GetOrAdd(name, Create);
        // It may have ended before it was added, and would then answer all later requests.
        if (creation.IsCompleted) _inFlight.TryRemove(new(name, creation));
        if (tryCharge is not null) cluster.Background.Run(RefundIfFailedAsync(creation, tryCharge));
        return await clock.IsDoneWithin(creation, ResponseWaitMs).ConfigureAwait(false)
            ? await creation.ConfigureAwait(false)
            : ErrorCode.LeaderNotAvailable;
    }

    /// <summary>After a timeout, the controller still goes on.</summary>
    private async Task RefundIfFailedAsync(Task<ErrorCode> creation, Func<int, bool> tryCharge)
    {
        if (await creation.ConfigureAwait(false) is not (ErrorCode.None or ErrorCode.RequestTimedOut))
            tryCharge(-settings.NumPartitions);
    }

    private CreatableTopic ToCreate(string name) => name switch
    {
        InternalTopics.ConsumerOffsets => Fitted(OffsetsTopic.ToCreate),
        InternalTopics.TransactionState => Fitted(TransactionsTopic.ToCreate),
        _ => new() { Name = name },
    };

    /// <summary>Brokers that start together may register a little apart, so they get some time.</summary>
    [Rule("CTRL-TOPIC-12")]
    private CreatableTopic Fitted(Func<BrokerSettings, CreatableTopic> toCreate)
    {
        var full = toCreate(settings);
        if (clock.NowMs - _startedMs < OtherBrokersMs || cluster.View.Brokers.Count == 0) return full;
        var fitted = toCreate(settings.FittedTo(cluster.KnownBrokers));
        if (fitted.ReplicationFactor < full.ReplicationFactor)
            log.LogWarning("{Topic} gets {Count} replicas, one for each broker. To demand more, set "
                + "offsets.topic.replication.factor", fitted.Name, fitted.ReplicationFactor);
        return fitted;
    }

    private async Task<ErrorCode> Create(string name)
    {
        try
        {
            await Task.Yield();
            var results = await Requests.SendAsync(InternalTopics.Contains(name) ? name : "", name)
                .ConfigureAwait(false);
            if (!results.TryGetValue(name, out var result)) return ErrorCode.LeaderNotAvailable;
            log.LogInformation("a client asked for the missing topic {Topic}: {Result}", name, result.Error switch
            {
                ErrorCode.None => "created",
                ErrorCode.RequestTimedOut => "being created",
                _ => result.ErrorMessage ?? result.Error.ToString(),
            });
            return result.Error;
        }
        catch (IOException e)
        {
            log.LogInformation("the missing topic {Topic} can't be created now: {Reason}", name, e.Message);
            return ErrorCode.LeaderNotAvailable;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The client may no longer wait for this task.
            log.LogError(e, "the missing topic {Topic} can't be created", name);
            return ErrorCode.UnknownServerError;
        }
        finally
        {
            _inFlight.TryRemove(name, out _);
        }
    }

    /// <exception cref="IOException">The controller can't be reached.</exception>
    internal async Task<CreatableTopicResult> CreateAsync(CreatableTopic topic) =>
        (await AskController(new() { Topics = [topic], TimeoutMs = CreationTimeoutMs }).ConfigureAwait(false))
        .Topics[0];

    private async Task<Dictionary<string, CreatableTopicResult>> CreateAllAsync(IEnumerable<string> names)
    {
        List<CreatableTopicResult> results = [];
        var topics = Math.Min(PartitionsPerRequest, settings.MaxPartitionsPerTopic) / settings.NumPartitions;
        try
        {
            foreach (var some in names.Select(ToCreate).Chunk(Math.Max(1, topics)))
                results.AddRange((await AskController(new() { Topics = some, TimeoutMs = BatchTimeoutMs })
                    .ConfigureAwait(false)).Topics);
        }
        catch (IOException e) when (results.Count > 0)
        {
            log.LogInformation("further missing topics are created when clients ask again: {Reason}", e.Message);
        }
        return results.ToDictionary(result => result.Name);
    }

    private async Task<CreateTopicsResponse> AskController(CreateTopicsRequest request)
    {
        var at = new Replication.BrokerId(cluster.View.Controller);
        if (at == cluster.Self) return await controller.CreateTopicsAsync(request).ConfigureAwait(false);
        using var connection = await cluster.ConnectAs(cluster.CreatorId, at, default).ConfigureAwait(false);
        var answer = connection.Send(Apis.CreateTopics, request);
        var limitMs = CreationTimeoutMs + MsPerTopic * (request.Topics.Length - 1);
        return await clock.IsDoneWithin(answer, limitMs).ConfigureAwait(false)
            ? await answer.ConfigureAwait(false)
            : throw new IOException($"broker {at} doesn't respond within {limitMs} ms");
    }
}
