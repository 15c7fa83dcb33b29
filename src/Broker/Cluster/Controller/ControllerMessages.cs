using Reference.Hosting.Tls;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ControlError = Reference.Replication.Controllers.ErrorCode;
using LeaderEpochs = Reference.Replication.Replicas.LeaderEpochs;

namespace Reference.Broker.Cluster;

/// <summary>Converts messages between the types of the controller's state machine and the types of Kafka's network
/// protocol.</summary>
public static class ControllerMessages
{
    private const sbyte CompleteUpdate = 2;

    public static LeaderAndIsrRequest Of(LeaderAndIsr order) => new()
    {
        ControllerId = order.Controller.Value,
        ControllerEpoch = order.ControllerEpoch,
        BrokerEpoch = order.BrokerEpoch.Value,
        Topics = [.. order.Partitions.GroupBy(p => p.Partition.Topic).Select(topic => new LeaderAndIsrTopic
        {
            Name = topic.Key,
            TopicId = topic.First().TopicId.ToGuid(),
            Partitions = [.. topic.Select(p => new LeaderAndIsrPartition
            {
                Index = p.Partition.Partition,
                ControllerEpoch = p.State.ControllerEpoch,
                Leader = p.State.Leader.Value,
                LeaderEpoch = p.State.LeaderEpoch.Value,
                Isr = IdsOf(p.State.Isr),
                Elr = IdsOf(p.State.Elr),
                Restarted = IdsOf(p.State.Restarted),
                ZkVersion = p.State.Version,
                Replicas = IdsOf(p.Replicas),
                AddingReplicas = IdsOf(p.Adding),
                IsNew = p.IsNew,
            })],
        })],
        LiveLeaders = [.. order.Brokers.Select(b => new LiveLeader
        {
            BrokerId = b.Id.Value,
            Host = b.Registration.Endpoints[0].Host,
            Port = b.Registration.Endpoints[0].Port,
            BrokerEpoch = b.Epoch.Value,
        })],
    };

    public static UpdateMetadataRequest Of(UpdateMetadata update) => new()
    {
        ControllerId = update.Controller.Value,
        ControllerEpoch = update.ControllerEpoch,
        BrokerEpoch = update.BrokerEpoch.Value,
        Type = update.IsComplete ? CompleteUpdate : default,
        Topics = [.. update.Partitions.GroupBy(p => p.Partition.Topic).Select(topic => new UpdateMetadataTopic
        {
            Name = topic.Key,
            TopicId = (topic.FirstOrDefault(p => !p.IsDeletion) ?? topic.First()).TopicId.ToGuid(),
            Partitions = [.. topic.Select(p => new UpdateMetadataPartition
            {
                Index = p.Partition.Partition,
                ControllerEpoch = p.State.ControllerEpoch,
                Leader = p.State.Leader.Value,
                LeaderEpoch = p.State.LeaderEpoch.Value,
                Isr = IdsOf(p.State.Isr),
                ZkVersion = p.State.Version,
                Replicas = IdsOf(p.Replicas),
                OfflineReplicas = OfflineIn(p.Replicas, update.Brokers),
            })],
        })],
        LiveBrokers = [.. update.Brokers.Select(b => new UpdateMetadataBroker
        {
            Id = b.Id.Value,
            Rack = b.Registration.Rack,
            BrokerEpoch = b.Epoch.Value,
            Endpoints = [.. b.Registration.Endpoints.Select(e => new UpdateMetadataEndpoint
            {
                Host = e.Host,
                Port = e.Port,
                Listener = e.Listener,
                SecurityProtocol = (short)SecurityProtocols.Parse(e.Protocol).GetValueOrDefault(),
            })],
        })],
    };

    public static StopReplicaRequest Of(StopReplica stop) => new()
    {
        ControllerId = stop.Controller.Value,
        ControllerEpoch = stop.ControllerEpoch,
        BrokerEpoch = stop.BrokerEpoch.Value,
        Topics = [.. stop.Partitions.GroupBy(p => p.Partition.Topic).Select(topic => new StopReplicaTopic
        {
            Name = topic.Key,
            Partitions = [.. topic.Select(p => new StopReplicaPartition
            {
                Index = p.Partition.Partition,
                LeaderEpoch = p.LeaderEpoch.Value,
                Delete = p.Delete,
            })],
        })],
    };

    /// <summary>Returns a copy of a controller's request that contains only the controller id, the controller epoch and
    /// the broker epoch. A broker uses these fields to accept or refuse the request.</summary>
    public static LeaderAndIsr HeaderOf(LeaderAndIsrRequest request) =>
        new(new(request.ControllerId), request.ControllerEpoch, new(request.BrokerEpoch), [], []);

    /// <inheritdoc cref="HeaderOf(LeaderAndIsrRequest)"/>
    public static UpdateMetadata HeaderOf(UpdateMetadataRequest request) =>
        new(new(request.ControllerId), request.ControllerEpoch, new(request.BrokerEpoch), [], []);

    /// <inheritdoc cref="HeaderOf(LeaderAndIsrRequest)"/>
    public static StopReplica HeaderOf(StopReplicaRequest request) =>
        new(new(request.ControllerId), request.ControllerEpoch, new(request.BrokerEpoch), []);

    public static PartitionAnswer Of(PartitionError answer) =>
        new(new(answer.Topic, answer.Index), (ControlError)answer.Error);

    /// <summary>
    /// Returns the parts of a request that the <c>OrderGate</c> needs: the header, and for each partition its topic id
    /// and whether it is being deleted.
    /// </summary>
    internal static LeaderAndIsr OutlineOf(LeaderAndIsrRequest request) => HeaderOf(request) with
    {
        Partitions = [.. request.Topics.SelectMany(t =>
            t.Partitions.Select(p => Outline(t.Name, t.TopicId, p.Index, p.Leader)))],
    };

    /// <summary>
    /// The <c>OrderGate</c> needs only the topics of an UpdateMetadata, so one partition per topic and leader is
    /// enough.
    /// </summary>
    internal static UpdateMetadata OutlineOf(UpdateMetadataRequest request) => HeaderOf(request) with
    {
        IsComplete = request.Type == CompleteUpdate,
        Partitions = [.. request.Topics.SelectMany(t =>
            t.Partitions.DistinctBy(p => p.Leader).Select(p => Outline(t.Name, t.TopicId, p.Index, p.Leader)))],
    };

    /// <inheritdoc cref="OutlineOf(LeaderAndIsrRequest)"/>
    internal static StopReplica OutlineOf(StopReplicaRequest request) => HeaderOf(request) with
    {
        Partitions = [.. request.Topics.SelectMany(t =>
            t.Partitions.Select(p => new StopOrder(new(t.Name, p.Index), new(p.LeaderEpoch), p.Delete)))],
    };

    /// <summary>Adds the results in the form of version 5 and later, which names topics by their ids.</summary>
    internal static LeaderAndIsrResponse WithTopicIds(LeaderAndIsrResponse response, LeaderAndIsrRequest request)
    {
        var byName = response.Partitions
            .ToLookup(p => p.Topic, p => new PartitionResult { Index = p.Index, Error = p.Error });
        response.Topics = [.. request.Topics.Select(t =>
            new LeaderAndIsrTopicResult { TopicId = t.TopicId, Partitions = [.. byName[t.Name]] })];
        return response;
    }

    /// <summary>Returns the result for each partition, whichever version the response has.</summary>
    internal static ImmutableArray<PartitionAnswer> AnswersIn(
        LeaderAndIsrResponse response, LeaderAndIsrRequest request)
    {
        var byId =
            from result in response.Topics
            join topic in request.Topics on result.TopicId equals topic.TopicId
            from partition in result.Partitions
            select new PartitionAnswer(new(topic.Name, partition.Index), (ControlError)partition.Error);
        var logs = response.Logs.ToLookup(log => new PartitionId(log.Topic, log.Index), ExtentOf);
        var folders = response.Folders.ToLookup(folder => new PartitionId(folder.Topic, folder.Index),
            folder => folder.IsOffline ? FolderState.Offline : FolderState.Full);
        return [.. response.Partitions.Select(Of).Concat(byId).Select(answer => answer with
        {
            Extent = logs[answer.Partition].FirstOrDefault(),
            Folder = folders[answer.Partition].FirstOrDefault(),
        })];
    }

    private static LogExtent ExtentOf(ReportedLog log) => new(log.Start, log.End,
        log.Epochs.Aggregate(LeaderEpochs.Empty, (all, next) => all.Enter(new(next.Epoch), next.StartOffset)),
        log.LostBelow, log.IsIncomplete, new(log.KnownEpoch))
    {
        Committed = log.Committed,
        CurrentEpoch = new(log.CurrentEpoch),
    };

    private static PartitionOrder Outline(string topic, Guid id, int index, int leader) =>
        new(new(topic, index), new(new(leader), LeaderEpoch.None, [], [], 0, 0), [], IsNew: false)
        {
            TopicId = id.ToTopicUuid(),
        };

    private static int[] IdsOf<T>(T brokers) where T : IReadOnlyList<BrokerId>
    {
        var ids = brokers.Count == 0 ? [] : new int[brokers.Count];
        for (var at = 0; at < ids.Length; at++) ids[at] = brokers[at].Value;
        return ids;
    }

    private static int[] OfflineIn(ImmutableArray<BrokerId> replicas, ImmutableArray<RegisteredBroker> live)
    {
        int[] offline = [];
        foreach (var replica in replicas)
        {
            var at = 0;
            while (at < live.Length && live[at].Id != replica) at++;
            if (at == live.Length) offline = [.. offline, replica.Value];
        }
        return offline;
    }
}
