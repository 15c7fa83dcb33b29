namespace Reference.Replication.Controllers;

/// <summary>The metadata and commands that a broker has received from controllers.</summary>
/// <param name="Id">The broker's id.</param>
/// <param name="Brokers">The brokers in the broker's metadata cache.</param>
/// <param name="States">The partition states in the broker's metadata cache.</param>
/// <param name="Commands">For each replica, the leader epoch of the last command to lead, follow or stop.</param>
public readonly record struct BrokerKnowledge(BrokerId Id, BrokerSet Brokers,
    IReadOnlyDictionary<PartitionId, PartitionState> States, IReadOnlyDictionary<PartitionId, LeaderEpoch> Commands)
{
    /// <inheritdoc/>
    public override string ToString() => $"broker {Id} knows the brokers {Brokers}, the states "
        + $"{string.Join(' ', States.OrderBy(s => s.Key))} "
        + $"and the commands {string.Join(' ', Commands.OrderBy(c => c.Key))}";
}

/// <summary>The conditions that a cluster must eventually meet after the faults have stopped. A broker that has lost
/// its registration may stay down forever, and the cluster must still meet these conditions.</summary>
public static class ControllerProgress
{
    [Rule("CTRL-LIVE-1")]
    public static readonly ProgressProperty<(ControllerState Candidate, MetadataStore Store)> AControllerIsElected =
        new("CTRL-LIVE-1", "if no other broker competes, a connected broker becomes the active controller",
            p => p.Candidate.Phase == ControllerPhase.Active
                && p.Store.Read(MetadataKey.Controller).Node?.Owner == p.Candidate.Session);

    [Rule("CTRL-LIVE-2")]
    public static readonly ProgressProperty<MetadataStore> PartitionsGetLeaders =
        new("CTRL-LIVE-2", "a partition gets a live leader if a live replica is known to have all committed records",
            store => KeptPartitions(store).All(p => IsLedIfPossible(p, Registered(store))));

    [Rule("CTRL-LIVE-3")]
    public static readonly ProgressProperty<(BrokerKnowledge Broker, MetadataStore Store)> BrokersLearnTheStoredState =
        new("CTRL-LIVE-3", "each registered broker learns all registered brokers and all stored partition states",
            p => p.Broker.Brokers.Equals(Registered(p.Store))
                && KnowsExactly(p.Broker, [.. KeptPartitions(p.Store).Where(stored => stored.State is not null)]));

    [Rule("CTRL-LIVE-4")]
    public static readonly ProgressProperty<MetadataStore> DeletionsEnd =
        new("CTRL-LIVE-4", "the deletion of a topic ends unless a broker with one of the topic's replicas is down",
            store => store.List(MetadataKey.Deletions)
                .All(topic => PartitionsOf(store, topic).Any(p => !p.Replicas.IsSubsetOf(Registered(store)))));

    [Rule("CTRL-LIVE-5")]
    public static readonly ProgressProperty<int> ClientsAreAnswered =
        new("CTRL-LIVE-5", "the controller responds to every request about topics, and to every stopping broker",
            waitingRequests => waitingRequests == 0);

    [Rule("CTRL-LIVE-6")]
    public static readonly ProgressProperty<MetadataStore> LossReportsAreCleared =
        new("CTRL-LIVE-6", "a broker that has reported lost records is allowed to lead and follow partitions again",
            store => !store.Entries.Values.Any(node => node.Value is BrokerRegistration { IsAdmitted: false }));

    [Rule("CTRL-LIVE-7")]
    public static readonly ProgressProperty<(RegistrarState Broker, MetadataNode? Registration)> BrokersRegister =
        new("CTRL-LIVE-7", "a connected broker registers unless another registration uses its broker id",
            p => p.Registration is { } node
                && p.Broker.Phase == (node.Owner == p.Broker.Session
                    ? RegistrarPhase.Registered
                    : RegistrarPhase.Waiting));

    private sealed record Stored(PartitionId Id, BrokerSet Replicas, PartitionState? State);

    private static bool IsLedIfPossible(Stored partition, BrokerSet live) => partition.State is { } state
        ? live.Contains(state.Leader) || !state.Isr.Union(state.Elr).Any(live.Contains)
        : !partition.Replicas.Any(live.Contains);

    private static bool KnowsExactly(BrokerKnowledge broker, ImmutableArray<Stored> partitions) =>
        broker.States.Count == partitions.Length
        && partitions.All(p => broker.States.GetValueOrDefault(p.Id) == p.State)
        && partitions.Where(p => p.Replicas.Contains(broker.Id))
            .All(p => broker.Commands.GetValueOrDefault(p.Id, LeaderEpoch.None) == p.State!.LeaderEpoch);

    private static BrokerSet Registered(MetadataStore store) =>
        [.. store.Entries.Keys.Where(key => key.Kind == MetadataKind.Broker).Select(key => new BrokerId(key.Number))];

    /// <summary>Returns the partitions of all topics that aren't being deleted.</summary>
    private static IEnumerable<Stored> KeptPartitions(MetadataStore store) => store.List(MetadataKey.Topics)
        .Except(store.List(MetadataKey.Deletions)).SelectMany(topic => PartitionsOf(store, topic));

    private static IEnumerable<Stored> PartitionsOf(MetadataStore store, string topic)
    {
        if (store.Read(MetadataKey.Topic(topic)).Node?.Value is not TopicAssignment assignment) yield break;
        foreach (var (number, replicas) in assignment.Partitions.Index())
        {
            var id = new PartitionId(topic, number);
            var node = store.Read(MetadataKey.Partition(id)).Node;
            var state = node?.Value is PartitionEntry entry ? entry.State with { Version = node.Version } : null;
            yield return new(id, [.. replicas], state);
        }
    }
}
