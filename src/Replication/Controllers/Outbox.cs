namespace Reference.Replication.Controllers;

/// <summary>The requests that the controller still has to send to one broker. For each partition, a newer command
/// replaces an older command of the same kind.</summary>
/// <param name="Epoch">The broker epoch of the receiver. A restarted broker gets a new outbox.</param>
public sealed partial record Outbox(BrokerEpoch Epoch) : IFingerprinted
{
    /// <summary>The unsent commands to stop replicas. The controller sends these commands before the commands in
    /// <see cref="Orders"/>.</summary>
    [NotInFingerprint("each key is its order's partition", Part = "Key")]
    public ImmutableSortedDictionary<PartitionId, StopOrder> Stops { get; init; } =
        ImmutableSortedDictionary<PartitionId, StopOrder>.Empty;

    /// <summary>The commands that the controller has yet to send to the broker. Each command makes the broker the
    /// leader or a follower of one partition.</summary>
    [NotInFingerprint("each key is its order's partition", Part = "Key")]
    public ImmutableSortedDictionary<PartitionId, PartitionOrder> Orders { get; init; } =
        ImmutableSortedDictionary<PartitionId, PartitionOrder>.Empty;

    /// <summary>The unsent partition metadata for the broker that this outbox belongs to.</summary>
    [NotInFingerprint("each key is its order's partition", Part = "Key")]
    public ImmutableSortedDictionary<PartitionId, PartitionOrder> Metadata { get; init; } =
        ImmutableSortedDictionary<PartitionId, PartitionOrder>.Empty;

    /// <summary>True until the broker acknowledges its first metadata update from this controller.</summary>
    public bool NeedsFirstMetadata { get; init; }

    /// <summary>Whether the controller must send a new list of all registered brokers to the broker.</summary>
    public bool BrokersChanged { get; init; }

    /// <summary>The request to which the broker hasn't responded yet, or null if there is none.</summary>
    public ControllerRequest? InFlight { get; init; }

    /// <summary>Whether the controller is pausing its requests to this broker because the last request failed. A timer
    /// ends the pause.</summary>
    public bool IsBackingOff { get; init; }

    /// <summary>How many requests have timed out or lost their connection since the broker's last response, up to
    /// two.</summary>
    internal int Failures { get; init; }

    /// <summary>One failure doesn't count, because a wide request may only need the longer timeout of its retry.
    /// </summary>
    internal bool IsFailing => Failures == 2;

    /// <summary>Adds a command to stop a replica. This command replaces an unsent command to lead or follow the same
    /// partition.</summary>
    public Outbox WithStop(StopOrder stop) =>
        this with { Stops = Stops.SetItem(stop.Partition, stop), Orders = Orders.Remove(stop.Partition) };

    /// <summary>Queues a command that tells the broker to become a partition's leader or follower.</summary>
    public Outbox WithOrder(PartitionOrder order) =>
        this with { Orders = Orders.SetItem(order.Partition, KeepingIsNew(order)) };

    /// <summary>Adds a partition's metadata to this outbox, so that the controller sends it later.</summary>
    public Outbox WithMetadata(PartitionOrder order) =>
        this with { Metadata = Metadata.SetItem(order.Partition, order) };

    /// <summary>Returns a copy of this outbox with no request in flight. Called when the broker has
    /// responded.</summary>
    public Outbox Acknowledged() => this with
    {
        InFlight = null,
        Failures = 0,
        NeedsFirstMetadata = NeedsFirstMetadata && InFlight is not UpdateMetadata,
    };

    /// <summary>Puts the commands of a failed request back into the outbox, so that the controller sends them again.
    /// Skips any command that a newer command in the outbox has superseded.</summary>
    public Outbox Requeued() => InFlight switch
    {
        StopReplica stop => this with
        {
            InFlight = null,
            Stops = Stops.AddRange(stop.Partitions
                .Where(p => !Stops.ContainsKey(p.Partition))
                .Select(p => KeyValuePair.Create(p.Partition, p))),
        },
        LeaderAndIsr order => this with
        {
            InFlight = null,
            Orders = Orders.AddRange(order.Partitions
                .Where(p => !Orders.ContainsKey(p.Partition) && !Stops.ContainsKey(p.Partition))
                .Select(p => KeyValuePair.Create(p.Partition, p))),
        },
        UpdateMetadata update => this with
        {
            InFlight = null,
            BrokersChanged = true,
            Metadata = Metadata.AddRange(update.Partitions
                .Where(p => !Metadata.ContainsKey(p.Partition))
                .Select(p => KeyValuePair.Create(p.Partition, p))),
        },
        _ => this,
    };

    /// <summary>Returns whether this outbox has an unsent or unanswered request about the given topic.</summary>
    public bool Concerns(string topic) =>
        Has(Stops, topic) || Has(Orders, topic) || Has(Metadata, topic)
        || InFlight switch
        {
            StopReplica stop => Has(stop.Partitions, p => p.Partition, topic),
            LeaderAndIsr order => Has(order.Partitions, p => p.Partition, topic),
            UpdateMetadata update => Has(update.Partitions, p => p.Partition, topic),
            _ => false,
        };

    /// <summary>The topic of each unsent command.</summary>
    internal IEnumerable<string> Topics => Stops.Keys.Concat(Orders.Keys).Concat(Metadata.Keys).Select(p => p.Topic);

    /// <summary>A request has its partitions in the order of the queue.</summary>
    private static bool Has<T>(ImmutableArray<T> sent, Func<T, PartitionId> partitionOf, string topic)
    {
        for (var (low, high) = (0, sent.Length); low < high;)
        {
            var middle = (low + high) / 2;
            var order = string.CompareOrdinal(partitionOf(sent[middle]).Topic, topic);
            if (order == 0) return true;
            (low, high) = order < 0 ? (middle + 1, high) : (low, middle);
        }
        return false;
    }

    private static bool Has<T>(ImmutableSortedDictionary<PartitionId, T> queued, string topic)
    {
        foreach (var (partition, _) in queued)
            if (string.CompareOrdinal(partition.Topic, topic) is >= 0 and var order) return order == 0;
        return false;
    }

    /// <summary>The controller queues only the latest command for each partition. When a new command replaces a queued
    /// one, this method carries over the flag <c>IsNew</c>, which marks a newly created partition.</summary>
    private PartitionOrder KeepingIsNew(PartitionOrder order) =>
        Orders.TryGetValue(order.Partition, out var older) && older.IsNew ? order with { IsNew = true } : order;
}
