using Reference.Broker.Cluster;
using Reference.Hosting;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ReplicaPlacement = Reference.Replication.Controllers.ReplicaPlacement;
using TopicConfigs = Reference.Replication.Controllers.TopicConfigs;

namespace Reference.Testing;

public sealed partial class TestCluster
{
    private const int LookUpMs = 1000, RetryMs = 20;

    /// <summary>Creates a topic, and waits until all running brokers know the leader of each partition.</summary>
    /// <remarks>If enough brokers run, each partition gets a running replica.</remarks>
    /// <param name="topic">The topic's name.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="replicationFactor">The number of replicas. The default is <c>default.replication.factor</c>, which
    /// in turn is the number of brokers, but at most 3.</param>
    /// <param name="settings">The topic's settings, such as <c>retention.ms</c>.</param>
    /// <exception cref="ArgumentException">The topic exists, or its name, a number or a setting is wrong.</exception>
    public async Task CreateTopicAsync(string topic, int partitions = 1, int? replicationFactor = null,
        IReadOnlyDictionary<string, string>? settings = null)
    {
        ArgumentNullException.ThrowIfNull(topic);
        ArgumentOutOfRangeException.ThrowIfLessThan(partitions, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(replicationFactor ?? 1, 1, nameof(replicationFactor));
        if (settings?.Keys.Except(TopicConfigs.Names).FirstOrDefault() is { } unknown)
            throw new ArgumentException(ServerSettings.Unknown(unknown, [.. TopicConfigs.Names]), nameof(settings));
        var creatable = new CreatableTopic
        {
            Name = topic,
            PartitionCount = partitions,
            ReplicationFactor = short.CreateSaturating(replicationFactor ?? -1),
            Configs = [.. settings?.Select(s => new TopicSetting { Name = s.Key, Value = s.Value }) ?? []],
        };
        AvoidFailedBrokers(creatable);
        var shown = Properties.Shown(topic);
        var result = await _cluster.Run($"the controller to create the topic {shown}", () => CreateAsync(creatable))
            .ConfigureAwait(false);
        // The controller goes on after the request's timeout, and the cluster's own may be longer.
        if (result.Error is not (ErrorCode.None or ErrorCode.RequestTimedOut))
            throw new ArgumentException($"The topic {shown} can't be created: "
                + $"{Properties.Shown(result.ErrorMessage ?? $"{result.Error}")} The cluster:{_cluster.Describe()}");
        await _cluster.Until($"leaders of the topic {shown}",
            () => Enumerable.Range(0, partitions).All(p => LeaderOf(topic, p) is not null)).ConfigureAwait(false);
    }

    /// <summary>Waits until all running brokers agree on a running leader of a partition, and returns it.</summary>
    /// <exception cref="ArgumentException">There is no such topic or partition.</exception>
    public async Task<TestServer> LeaderAsync(string topic, int partition = 0)
    {
        await CheckPartitionAsync(topic, partition).ConfigureAwait(false);
        return await FindLeaderAsync(topic, partition).ConfigureAwait(false);
    }

    /// <summary>Kills the leader of a partition, and returns the killed broker. If another in-sync replica runs, the
    /// method waits until there is a new leader.</summary>
    /// <exception cref="ArgumentException">There is no such topic or partition.</exception>
    public async Task<TestServer> KillLeaderAsync(string topic, int partition = 0)
    {
        await CheckPartitionAsync(topic, partition).ConfigureAwait(false);
        var leader = await FindLeaderAsync(topic, partition).ConfigureAwait(false);
        var inSync = leader.Partition(topic, partition)?.Isr ?? [];
        leader.Kill();
        if (_cluster.RunningBrokers.Any(broker => inSync.Contains(broker.Id)))
            await FindLeaderAsync(topic, partition).ConfigureAwait(false);
        return leader;
    }

    private BrokerNode? LeaderOf(string topic, int partition) =>
        _cluster.Agreed(broker => broker.Partition(topic, partition)?.Leader);

    private Task<BrokerNode> FindLeaderAsync(string topic, int partition) =>
        _cluster.Until($"a leader of {topic}-{partition}", () => LeaderOf(topic, partition));

    /// <summary>As in Kafka, the controller places replicas on a failed broker until its ZooKeeper session ends. If a
    /// partition could get only such replicas, and so no leader, this assigns the topic to running brokers.</summary>
    private void AvoidFailedBrokers(CreatableTopic topic)
    {
        if (_cluster.RunningBrokers is not [{ Settings: var settings }, ..] running) return;
        var replicas = topic.ReplicationFactor != -1 ? topic.ReplicationFactor
            : settings.DefaultReplicationFactor ?? ReplicaCounts.Factor(ReplicaCounts.Unset, _cluster.Brokers.Count);
        if (replicas > _cluster.Brokers.Count - running.Length) return;
        if (replicas > running.Length || topic.PartitionCount > settings.MaxPartitionsPerTopic) return;
        var placed = ReplicaPlacement.Of([.. running.Select(broker => new BrokerId(broker.Id))], topic.PartitionCount,
            replicas, new(Random.Shared.Next(), Random.Shared.Next()));
        topic.Assignments = [.. placed.Select((brokers, index) =>
            new ReplicaAssignment { Index = index, BrokerIds = [.. brokers.Select(broker => broker.Value)] })];
        (topic.PartitionCount, topic.ReplicationFactor) = (-1, -1);
    }

    private async Task<CreatableTopicResult> CreateAsync(CreatableTopic topic)
    {
        var mayHaveCreated = false;
        while (true)
        {
            if (await FindControllerAsync().ConfigureAwait(false) is not { Parts: { } parts }) continue;
            var wasUnknown = CountOf(topic.Name) == 0;
            var response = await parts.Controller.CreateTopicsAsync(new() { Topics = [topic] }).ConfigureAwait(false);
            var result = response.Topics[0];
            if (result.Error == ErrorCode.TopicAlreadyExists && mayHaveCreated) return new() { Name = topic.Name };
            // An assignment is refused until the running brokers that it names have registered again.
            if (result.Error is not (ErrorCode.NotController or ErrorCode.InvalidReplicaAssignment)) return result;
            // A controller that resigns answers NOT_CONTROLLER even if it has stored the topic.
            mayHaveCreated |= wasUnknown && result.Error == ErrorCode.NotController;
            await Task.Delay(RetryMs).ConfigureAwait(false);
        }
    }

    private async Task CheckPartitionAsync(string topic, int partition)
    {
        ArgumentNullException.ThrowIfNull(topic);
        _cluster.ThrowIfDisposed();
        if (CountOf(topic) == 0)
        {
            // A client may have created the topic so recently that no broker has heard of it.
            var topics = await StoredTopicsAsync().ConfigureAwait(false);
            if (!topics.Contains(topic))
                throw new ArgumentException(
                    $"There is no topic {Properties.Shown(topic)}. {Existing("topics", topics)}", nameof(topic));
            await _cluster.Until($"the brokers to hear of {topic}", () => CountOf(topic) > 0).ConfigureAwait(false);
        }
        if (partition < 0 || partition >= CountOf(topic))
            throw new ArgumentOutOfRangeException(nameof(partition),
                $"The topic {topic} has no partition {partition}. Its partitions are 0 to {CountOf(topic) - 1}.");
    }

    private IEnumerable<ClusterView> Views =>
        (_cluster.RunningBrokers is [_, ..] running ? running : [.. _cluster.Brokers]).Select(broker => broker.View);

    private int CountOf(string topic) => Views.Max(view => view.Topics.GetValueOrDefault(topic)?.Count) ?? 0;

    /// <summary>Returns the topics in ZooKeeper, or those that the brokers know if it doesn't respond.</summary>
    private async Task<string[]> StoredTopicsAsync()
    {
        var names = Views.SelectMany(view => view.Topics.Keys);
        if (Controller?.Parts?.Session is { } session)
        {
            var reading = Task.Run(() => session.Client.GetChildrenAsync("/brokers/topics"));
            await ((Task)reading).WaitAsync(TimeSpan.FromMilliseconds(LookUpMs))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reading.IsCompletedSuccessfully) names = reading.Result;
        }
        return [.. names.Distinct().Order(StringComparer.Ordinal)];
    }
}
