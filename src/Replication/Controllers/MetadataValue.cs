namespace Reference.Replication.Controllers;

/// <summary>The content of a znode, as a C# object. In ZooKeeper, the content has Kafka's JSON format.</summary>
public closed partial record MetadataValue : IFingerprinted;

/// <summary>The content of the znode <c>/controller</c>, which names the broker that is the controller.</summary>
public sealed partial record ControllerZnode(BrokerId Broker) : MetadataValue
{
    /// <inheritdoc/>
    public override string ToString() => $"broker {Broker}";
}

/// <summary>The content of the znode <c>/controller_epoch</c>, which stores the latest controller epoch.</summary>
public sealed partial record ControllerEpochZnode(int Epoch) : MetadataValue
{
    /// <summary>The highest possible controller epoch. A new controller must raise the epoch, so no new controller can
    /// be elected once ZooKeeper holds this value.</summary>
    public static readonly ControllerEpochZnode Max = new(int.MaxValue);

    /// <inheritdoc/>
    public override string ToString() => $"controller epoch {Epoch}";
}

/// <summary>The content of the znode <c>/cluster/id</c>, which stores the cluster id.</summary>
public sealed partial record ClusterIdZnode(string Id) : MetadataValue
{
    /// <inheritdoc/>
    public override string ToString() => $"cluster {Id}";
}

/// <summary>An address on which a broker accepts connections.</summary>
/// <param name="Listener">The name of the listener in <c>listeners</c>.</param>
/// <param name="Protocol">The security protocol, as in <c>listener.security.protocol.map</c>.</param>
/// <param name="Host">The host name that clients use.</param>
/// <param name="Port">The port that clients use.</param>
public sealed partial record Endpoint(string Listener, string Protocol, string Host, int Port) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() =>
        Host is not ['[', ..] && Host.Contains(':') ? $"{Listener}://[{Host}]:{Port}" : $"{Listener}://{Host}:{Port}";
}

/// <summary>The content of the znode <c>/brokers/ids/N</c>, which is the registration of broker N.</summary>
/// <param name="Endpoints">The broker's addresses. The first one is for other brokers, and the keys <c>host</c> and
/// <c>port</c> repeat it.</param>
/// <param name="TailKept">Whether the broker's unflushed records are certain to have survived its last restart (the
/// JSON key <c>tail_kept</c>). The controller changes false to true once it has corrected the broker's ISRs
/// (CTRL-REBOOT-2).</param>
/// <param name="Directory">The random name of the broker's data folder, or an empty string. The extra key
/// <c>directory</c> stores this name.</param>
/// <param name="JmxPort">The port for JMX, or −1.</param>
/// <param name="TimestampMs">The time of the registration in milliseconds since 1970. The caller sets this time, and
/// nothing depends on it.</param>
public sealed partial record BrokerRegistration(
    ImmutableArray<Endpoint> Endpoints, bool TailKept = true, string Directory = "", int JmxPort = -1,
    [NotInFingerprint("for people only: no rule reads it")] long TimestampMs = 0) : MetadataValue
{
    /// <summary>The partitions for which this broker has lost acknowledged records. The controller clears the list once
    /// the broker has left the ISRs of these partitions.</summary>
    /// <remarks>The znode stores the list in the extra key <c>lost</c>.</remarks>
    public LostLogs Lost { get; init; } = LostLogs.None;

    /// <summary>When the controller clears a report of data loss, it stamps the registration with the broker's epoch.
    /// This property holds that stamp, or <see cref="BrokerEpoch.Unknown"/> if there is none. A stamp with an earlier
    /// epoch than the broker's current one shows that the controller has overwritten a newer registration.</summary>
    /// <remarks>The znode stores this epoch in the extra key <c>cleared_for</c>.</remarks>
    public BrokerEpoch ClearedFor { get; init; } = BrokerEpoch.Unknown;

    /// <summary>The broker's rack (<c>broker.rack</c>), or null if it has none.</summary>
    public string? Rack { get; init; }

    /// <summary>Whether this is an Apache Kafka broker. Its registration has the JSON version 5, unlike ours.</summary>
    [NotInFingerprint("a registration keeps its kind, and no explored world has one of Kafka")]
    public bool IsKafka { get; init; }

    /// <summary>Whether the broker has started, and no controller has taken it out of its ISRs since.</summary>
    /// <remarks>The znode stores this in the extra key <c>restarted</c>.</remarks>
    internal bool IsRestart { get; init; }

    /// <summary>Whether the broker acknowledges only what is on its disk, in all its partitions.</summary>
    /// <remarks>The znode stores this in the extra key <c>flushes</c>, beside a report of lost tails.</remarks>
    internal bool Flushes { get; init; }

    /// <summary>Whether a power failure may have taken records that the broker has acknowledged.</summary>
    internal bool MayLackTails => !TailKept && !(IsRestart && Flushes);

    /// <summary>True if this registration contains no report of possible data loss.</summary>
    public bool ReportsNoLoss => TailKept && Lost.IsNone;

    /// <summary>Whether the controller lets the broker lead and follow.</summary>
    internal bool IsAdmitted => ReportsNoLoss && !IsRestart;

    /// <summary>Returns this registration without its reports.</summary>
    internal BrokerRegistration ClearedAt(BrokerEpoch epoch) =>
        this with { IsRestart = false, Flushes = false, TailKept = true, Lost = LostLogs.None, ClearedFor = epoch };

    /// <inheritdoc/>
    public override string ToString() =>
        $"broker at {string.Join(',', Endpoints)}{(Rack is null ? "" : $" in rack {Rack}")}"
            + (IsRestart ? ", restarted" : "") + (TailKept ? "" : ", tail lost")
            + $"{(Lost.IsNone ? "" : $", lost {Lost}")}"
            + (ClearedFor == BrokerEpoch.Unknown ? "" : $", report cleared for broker epoch {ClearedFor}");
}

/// <summary>The content of the znode <c>/brokers/topics/T</c>, which lists the replicas of each partition of topic
/// T.</summary>
/// <param name="Partitions">The replicas of each partition. The first one is the preferred replica.</param>
public sealed partial record TopicAssignment(ImmutableArray<ImmutableArray<BrokerId>> Partitions) : MetadataValue
{
    /// <summary>The topic's id, or <see cref="TopicUuid.None"/> until a controller has stored it.</summary>
    public TopicUuid Id { get; init; }

    /// <summary>The reassignments that are under way, by partition.</summary>
    public ImmutableSortedDictionary<int, PartitionMove> Moves { get; init; } =
        ImmutableSortedDictionary<int, PartitionMove>.Empty;

    /// <summary>The brokers that a reassignment has removed from a partition, and that haven't confirmed yet that they
    /// have deleted their log.</summary>
    public ImmutableSortedDictionary<int, BrokerSet> Leftovers { get; init; } =
        ImmutableSortedDictionary<int, BrokerSet>.Empty;

    internal BrokerSet LeftoversOf(int partition) => Leftovers.GetValueOrDefault(partition, BrokerSet.Empty);

    internal TopicAssignment With(IEnumerable<(int Partition, Placement Placed)> changes)
    {
        var (partitions, moves, leftovers) = (Partitions.ToBuilder(), Moves, Leftovers);
        foreach (var (p, placed) in changes)
        {
            partitions[p] = placed.Replicas;
            moves = placed.Move is null ? moves.Remove(p) : moves.SetItem(p, placed.Move);
            leftovers = placed.Leftovers.IsEmpty ? leftovers.Remove(p) : leftovers.SetItem(p, placed.Leftovers);
        }
        return this with { Partitions = partitions.DrainToImmutable(), Moves = moves, Leftovers = leftovers };
    }

    /// <inheritdoc/>
    public override string ToString() => string.Join(' ', Partitions.Select((replicas, p) =>
        $"{p}:[{string.Join(',', replicas)}]{(Moves.TryGetValue(p, out var move) ? $" moving {move}" : "")}"
        + (Leftovers.TryGetValue(p, out var brokers) ? $" left on {brokers}" : "")));
}

/// <summary>The content of the znode <c>/config/topics/T</c>, which stores the settings of topic T that differ from the
/// brokers' defaults.</summary>
public sealed partial record TopicOverrides(ImmutableSortedDictionary<string, string> Values) : MetadataValue
{
    public static readonly TopicOverrides None =
        new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    /// <inheritdoc/>
    public override string ToString() => $"settings {{{string.Join(", ", Values.Select(v => $"{v.Key}={v.Value}"))}}}";
}

/// <summary>The content of a partition's <c>state</c> znode. The state's version number isn't stored in the znode's
/// data. It comes from the version that ZooKeeper maintains for every znode.</summary>
public sealed partial record PartitionEntry(PartitionState State) : MetadataValue
{
    /// <inheritdoc/>
    public override string ToString() => State.ToString();
}

/// <summary>The content of a znode that lists partitions, for example the partitions whose ISR has changed.</summary>
public sealed partial record PartitionList(ImmutableArray<PartitionId> Partitions) : MetadataValue
{
    /// <inheritdoc/>
    public override string ToString() => $"partitions {string.Join(' ', Partitions)}";
}

/// <summary>Describes a znode without content.</summary>
public sealed partial record EmptyEntry : MetadataValue
{
    public static readonly EmptyEntry Instance = new();

    /// <inheritdoc/>
    public override string ToString() => "empty";
}

/// <summary>A znode that was read from the ensemble, with its content and its versions.</summary>
/// <param name="Value">The znode's content.</param>
/// <param name="Version">The number of changes of the content since the znode was created.</param>
/// <param name="Czxid">The transaction that created the znode. A znode that was deleted and created again has another
/// czxid.</param>
/// <param name="Owner">The session that owns an ephemeral znode, or 0.</param>
/// <param name="Mzxid">The last transaction that changed the znode's content.</param>
public sealed partial record MetadataNode(MetadataValue Value, int Version, long Czxid, long Owner, long Mzxid = 0)
    : IFingerprinted
{
    /// <summary>When a topic's znode was created, in milliseconds since 1970. It is 0 for other znodes.</summary>
    public long CreatedMs { get; init; }

    /// <summary>Returns whether this znode holds a broker's old registration instead of its current one. The controller
    /// rewrites a registration to clear a report of data loss. If the broker registers again while that write is in
    /// flight, the old data can end up in the new znode.</summary>
    [Rule("CTRL-REBOOT-4")]
    public bool IsOverwrittenRegistration() =>
        Value is BrokerRegistration { ClearedFor: var epoch } && epoch != BrokerEpoch.Unknown && epoch.Value != Czxid;

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Value} v{Version} czxid {Czxid}{(Owner == 0 ? "" : $" of session {Owner}")}";
}

/// <summary>The key and the content of a requested znode. The content is null if the znode doesn't exist.</summary>
public readonly partial record struct MetadataEntry(MetadataKey Key, MetadataNode? Node) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Key} = {Node?.ToString() ?? "none"}";
}
