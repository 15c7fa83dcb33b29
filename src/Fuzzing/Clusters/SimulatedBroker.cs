using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>A broker that obeys the controller's requests, but stores no records.</summary>
internal sealed record SimulatedBroker
{
    /// <summary>The leader by which every Kafka broker recognizes a deleted partition.</summary>
    private const int Deleted = -2;

    public ControllerSeen Seen { get; init; } = ControllerSeen.None;

    /// <summary>The partition states in the broker's metadata cache.</summary>
    public ImmutableDictionary<PartitionId, PartitionState> Cache { get; private init; } =
        ImmutableDictionary<PartitionId, PartitionState>.Empty;

    /// <summary>The brokers that the metadata cache lists.</summary>
    public BrokerSet Brokers { get; private init; } = [];

    /// <summary>For each partition, the leader epoch of the last command (lead, follow or stop) that this broker got
    /// from the controller.</summary>
    public ImmutableDictionary<PartitionId, LeaderEpoch> Commands { get; private init; } =
        ImmutableDictionary<PartitionId, LeaderEpoch>.Empty;

    /// <summary>The replicas whose last command was to stop.</summary>
    public ImmutableHashSet<PartitionId> Stopped { get; private init; } = [];

    /// <summary>The partitions whose last role said that a move is adding replicas.</summary>
    public ImmutableHashSet<PartitionId> Growing { get; private init; } = [];

    /// <summary>Whether an operator must restart this broker, because the broker couldn't carry out a StopReplica
    /// request from the controller.</summary>
    public bool NeedsRestart { get; init; }

    public SimulatedBroker Obey(ControllerRequest request, ControllerFence fence)
    {
        var ids = CommandsIn(request).Select(command => command.Key);
        var stopped = request is StopReplica ? Stopped.Union(ids) : Stopped.Except(ids);
        var growing = Growing.Except(ids)
            .Union((request as LeaderAndIsr)?.Partitions.Where(p => !p.Adding.IsEmpty).Select(p => p.Partition) ?? []);
        if (request is not UpdateMetadata update)
            return this with
            {
                Commands = Commands.SetItems(CommandsIn(request)),
                Stopped = stopped,
                Growing = growing,
            };

        var cache = fence.ReplacesAll(Seen, update) ? Cache.Clear() : Cache;
        foreach (var order in update.Partitions)
            cache = order.State.Leader.Value == Deleted ? cache.Remove(order.Partition)
                : cache.SetItem(order.Partition, order.State);
        return this with { Cache = cache, Brokers = [.. update.Brokers.Select(broker => broker.Id)] };
    }

    public static IEnumerable<KeyValuePair<PartitionId, LeaderEpoch>> CommandsIn(ControllerRequest request) =>
        request switch
        {
            LeaderAndIsr roles => roles.Partitions.Select(p => KeyValuePair.Create(p.Partition, p.State.LeaderEpoch)),
            StopReplica stops => stops.Partitions.Select(p => KeyValuePair.Create(p.Partition, p.LeaderEpoch)),
            _ => [],
        };
}
