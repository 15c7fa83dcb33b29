namespace Reference.Replication.Controllers;

/// <summary>An action that the broker must perform, such as a write to ZooKeeper. The controller and the broker's
/// registration state machine both request such actions. The broker performs the actions in the order
/// requested.</summary>
public closed partial record Effect : IFingerprinted;

/// <summary>Asks the broker to set a ZooKeeper watch on each given znode, even if the znode doesn't exist yet. When a
/// watch fires, the broker replies with a <see cref="Changed"/> message.</summary>
/// <remarks>A watch on a folder reports new and deleted children. The host may set watches together with the next read
/// or list.</remarks>
public sealed partial record Watch(ImmutableArray<MetadataKey> Keys) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"watch {string.Join(' ', Keys)}";
}

/// <summary>Asks the broker to read the given znodes from ZooKeeper. The broker returns their contents in a reply of
/// the type <see cref="Found"/>.</summary>
public sealed partial record Read(ImmutableArray<MetadataKey> Keys) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"read {string.Join(' ', Keys)}";
}

/// <summary>Asks the broker to list the children of a znode. The broker returns their names in a reply of the type
/// <see cref="Listed"/>.</summary>
public sealed partial record List(MetadataKey Folder) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"list {Folder}";
}

/// <summary>A request to write to ZooKeeper. All operations go into one transaction, so either all of them take effect
/// or none does. The result comes back as a <see cref="Wrote"/> message.</summary>
/// <remarks>Several writes may be in flight. They take effect in order.</remarks>
public sealed partial record Write(ImmutableArray<MetadataOperation> Operations) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"write {string.Join("; ", Operations)}";
}

/// <summary>The controller sends a request to a broker. The result arrives as the input <see cref="Answered"/>, or as
/// <see cref="Unanswered"/> if the broker doesn't respond.</summary>
/// <remarks>The caller sends the request to the address in the last <see cref="ConnectBroker"/>. Over all connections
/// to a broker, the correlation ids rise during a controller epoch (CTRL-FENCE-2). After <see cref="Unanswered"/>, the
/// caller reports nothing more about the request.</remarks>
public sealed partial record Send(BrokerId To, ControllerRequest Request) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"→{To} {Request}";
}

/// <summary>Connects the controller to a newly registered broker. Any older connection to this broker is
/// closed.</summary>
public sealed partial record ConnectBroker(RegisteredBroker Broker) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"connect to {Broker}";
}

/// <summary>Closes the controller's connection to a broker that is no longer registered. The controller gets no
/// response to a request that is still in flight to that broker.</summary>
public sealed partial record DisconnectBroker(BrokerId Broker) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"forget {Broker}";
}

/// <summary>Sets a timer. If the same timer is already set, the new time replaces the old time.</summary>
public sealed partial record SetAlarm(Alarm Alarm, int AfterMs) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"alarm in {AfterMs} ms: {Alarm}";
}

/// <summary>The controller responds to a client's CreateTopics, CreatePartitions or DeleteTopics request.</summary>
public sealed partial record AnswerTopics(CallId Call, ImmutableArray<TopicResult> Topics) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"{Call} answered: {string.Join("; ", Topics)}";
}

/// <summary>The controller responds to a broker that is about to stop. The response lists the partitions that the
/// stopping broker still leads, because no other replica can lead them.</summary>
public sealed partial record AnswerShutdown(CallId Call, ErrorCode Error, ImmutableArray<PartitionId> Remaining)
    : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"{Call} answered: {Error}, remaining {string.Join(' ', Remaining)}";
}

/// <summary>A partition has no leader, because none of its replicas is known to have all acknowledged records. The
/// broker logs a message that tells an operator what to do.</summary>
/// <param name="Partition">The partition without a leader.</param>
/// <param name="Replicas">The brokers in its assignment.</param>
public sealed partial record ReportNoCandidate(PartitionId Partition, ImmutableArray<BrokerId> Replicas) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"every replica of {Partition} may lack acknowledged records";
}

/// <summary>Makes the broker log a warning: partitions have no leader, because too few of their logs are known.
/// </summary>
/// <param name="First">The first of these partitions.</param>
/// <param name="Count">Their number.</param>
/// <param name="Awaited">Their candidates that haven't reported. If there is none, the best log has a gap.</param>
internal sealed partial record ReportMissingLogs(PartitionId First, int Count, BrokerSet Awaited) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"{Count} partitions, such as {First}, wait for the logs of {Awaited}";
}

/// <summary>Makes the broker log an error: no replica of a partition is intact, so one leads with what it has.
/// </summary>
internal sealed partial record ReportIncompleteLeader(PartitionId Partition, BrokerId Leader, LogExtent Log) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"{Leader} leads {Partition} with only {Log}";
}

/// <summary>Makes the broker log an error: no controller can be elected, because the stored controller epoch can't be
/// incremented.</summary>
public sealed partial record CannotElect : Effect
{
    /// <inheritdoc/>
    public override string ToString() => "no broker can raise the controller epoch";
}

/// <summary>Tells the broker to log a message saying that it has become the controller and has read all
/// metadata.</summary>
public sealed partial record Activate(int ControllerEpoch) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"controller in epoch {ControllerEpoch}";
}

/// <summary>This broker is no longer the controller. The broker closes its controller connections to all other brokers,
/// and drops the requests that are in flight.</summary>
public sealed partial record Resign(string Why) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"no longer the controller: {Why}";
}

/// <summary>
/// The controller or the registrar has given up because ZooKeeper denied a request (<see cref="Denied"/>). The host
/// drops the results of earlier requests, and reports <see cref="Connected"/> again after a pause, unless the
/// connection has changed by then.
/// </summary>
public sealed partial record StartOver : Effect
{
    /// <inheritdoc/>
    public override string ToString() => "start over after a pause";
}

/// <summary>This broker is registered, and has a new broker epoch. From now on, requests from the controller must name
/// this epoch.</summary>
public sealed partial record Registered(BrokerEpoch Epoch) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"registered, broker epoch {Epoch}";
}

/// <summary>This broker has lost its registration in ZooKeeper, and will register again. It keeps its role in each
/// partition until a controller changes that role.</summary>
public sealed partial record Unregistered(string Why) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"no longer registered: {Why}";
}

/// <summary>This broker can't register, so it must stop. An operator has to remove the cause.</summary>
public sealed partial record Refuse(string Why) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"can't register: {Why}";
}

/// <summary>Asks the broker to save the cluster id in the file <c>meta.properties</c>, and to wait until the file is on
/// disk. From then on, the broker's data folder belongs to this cluster.</summary>
public sealed partial record JoinCluster(string Id) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"join cluster {Id}";
}

/// <summary>A request to mark the broker's data folder as intact, including the unflushed tail of each log. The mark is
/// the operating system's current boot id. If the broker crashes and later finds the boot id unchanged, the machine
/// hasn't rebooted, so the unflushed records have survived (CTRL-REBOOT-2).</summary>
public sealed partial record MarkTailKept : Effect
{
    /// <inheritdoc/>
    public override string ToString() => "mark the tail as kept";
}

/// <summary>The controller responds to a request to reassign partitions or to elect leaders.</summary>
/// <param name="Call">The request.</param>
/// <param name="Error">The error for the whole request.</param>
/// <param name="Partitions">The result for each partition, ordered by topic and number.</param>
public sealed partial record AnswerPartitions(CallId Call, ErrorCode Error, ImmutableArray<PartitionOutcome> Partitions)
    : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"{Call} answered: {Error} {string.Join("; ", Partitions)}";
}

/// <summary>
/// The controller refuses a reassignment that the znode <c>/admin/reassign_partitions</c> asks for. Nobody waits for a
/// response, so the broker logs the reason.
/// </summary>
public sealed partial record ReportRefusedMove(PartitionOutcome Refusal) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"refused to move {Refusal}";
}
