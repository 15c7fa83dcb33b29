using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Deterministic.Scheduling;
using Reference.Hosting;

namespace Reference.Deterministic.Rewriting;

/// <summary>A bug that can be injected into a simulated server to show that the checks detect it. The injection
/// redirects a call in the server's compiled code to a faulty method in <see cref="Mistakes"/>.</summary>
/// <param name="Name">The name of the bug on the command line.</param>
/// <param name="Description">A description of the server's mistake.</param>
/// <param name="Type">A prefix of the full name of the type in which calls are replaced.</param>
/// <param name="Call">The name of the method whose calls are replaced.</param>
public sealed record PlantedBug(string Name, string Description, string Type, string Call)
{
    private const string Getter = "get_", AnyMethod = "*";

    public static ImmutableArray<PlantedBug> All { get; } =
    [
        new("early-ack", "An ensemble server acknowledges a transaction before the flush of its log has finished.",
            "Reference.Ensemble.Storage.LogFile", nameof(Mistakes.FlushAsync)),
        new("early-broker-ack", "A broker acknowledges a record before the flush has finished.",
            "Reference.Broker.Storage.PartitionLog", nameof(Mistakes.FlushAsync)),
        new("lost-wake-up", "The end of a flush doesn't wake the event loop of a broker's partitions.",
            "Reference.Broker.Partitions.HostedPartitions/<PostAfter>", nameof(Mistakes.Post)),
        new("late-alarm", "A broker takes the milliseconds of a group coordinator's timers for seconds.",
            "Reference.Broker.Groups.GroupHost", nameof(Mistakes.Set)),
        new("unflushed-epoch", "An ensemble server renames the file with its epoch, but doesn't flush the folder.",
            "Reference.Ensemble.Storage.AtomicFile", nameof(Mistakes.FlushFolder)),
    ];

    /// <summary>The bugs that show only with nodes, or while an operator edits files and swaps disks.</summary>
    internal static ImmutableArray<PlantedBug> OfOperation { get; } =
    [
        LeftOut("leftover-folder", "A server with the folder of an earlier ensemble is let in.",
            "Ensemble.Origins.SameEnsembleCheck", "Refuses", "AreOfTwoEnsembles"),
        LeftOut("guessed-folder", "Of two servers that have run alone, the one with the data may give way.",
            "Ensemble.Origins.SameEnsembleCheck", "get_Misplaced", "get_HasUserData"),
        LeftOut("open-controller", "A controller without an authorizer admits every client that logs in.",
            "Broker.Nodes.ControllerListenerAuthorizer", "MoveNext", "get_FollowsBrokers"),
        LeftOut("only-the-seed", "A broker knows only the controllers that its file lists.",
            "Broker.Nodes.KnownControllers", "MoveNext", "Learn"),
        LeftOut("refused-leaver", "A controller doesn't start with the file that removes it.",
            "Broker.Nodes.NodeStorage", "CheckListed", "Lists"),
        LeftOut("reused-producer-id", "A restored ensemble gives out producer ids again.",
            "Broker.Cluster.ProducerIds/<ReadAsync>", "MoveNext", "MayBeRestored"),
        LeftOut("unreported-log", "A replica doesn't say what it has, so none leads after a hot backup.",
            "Broker.Partitions.LeaderAndIsrResponseBuilder", "Of", "NeedsLog"),
        LeftOut("trusted-backup", "A broker doesn't report its restart, so it can lead with a log from a backup.",
            "Broker.KafkaBroker/<Register>", "MoveNext", "set_IsRestart"),
        LeftOut("stale-date", "A coordinator stores times by the date at which it started.",
            "Broker.Groups.CoordinatorLoop", "get_WallOffsetMs", "get_WallOffsetMs"),
        new("own-date", "A broker deletes old segments by its own date alone.",
            "Reference.Broker.Partitions.HostedPartition", Getter + nameof(Mistakes.AheadMs)),
    ];

    /// <summary>The bugs for the check of the storage. Each leaves out a call.</summary>
    internal static ImmutableArray<PlantedBug> OfStorage { get; } =
    [
        LeftOut("skipped-compaction", "Records count as compacted although their compacted file was dropped.",
            "Broker.Storage.PartitionLog", "Replace", "IsPartlyDeleted"),
        LeftOut("offset-overflow", "Only the first batch of an append decides whether a segment's offsets fit.",
            "Broker.Storage.PartitionLog", "BytesThatFit", "Overflows"),
        LeftOut("ordered-pages", "Recovery takes a lost page before whole batches for damage.",
            "Broker.Storage.SegmentRecovery", "Rebuild", "Explains"),
        LeftOut("missed-write", "A flush that begins during a write counts for that write.",
            "Broker.Storage.FilePool", "EndUse", "CountChange"),
        LeftOut("unnoticed-hole", "A start doesn't look for gaps between segments.",
            "Broker.Storage.PartitionLog", "Open", "ReportGaps"),
        LeftOut("stale-producers", "A truncation keeps what the removed batches said about their producers.",
            "Broker.Storage.PartitionLog", "TruncateTo", "LoadProducers"),
        LeftOut("forgotten-abort", "An aborted transaction isn't written to its segment's index.",
            "Broker.Storage.PartitionLog", "NoteMarker", "AppendAborted"),
        LeftOut("unflushed-compaction", "A compacted file replaces its segments before it is on disk.",
            "Broker.Storage.CompactionOutput", "Keep", "Flush"),
        LeftOut("unlowered-ledger", "Retention deletes segments that the ledger still expects.",
            "Broker.Storage.PartitionLog", "RaiseStart", "LowerLedger"),
        LeftOut("early-end", "A read takes a batch whose last offset is damaged for the end of the log.",
            "Broker.Storage.PartitionLog", "ReadBatches", "Verify"),
        LeftOut("unflushed-snapshot", "An ensemble server renames a snapshot, but doesn't flush the folder.",
            "Ensemble.Storage.SnapshotFile", "Publish", "FlushFolder"),
    ];

    /// <summary>
    /// The bugs that show only if a server or link fails partially. Each disables or shortens one of a server's
    /// timeouts or checks.
    /// </summary>
    internal static ImmutableArray<PlantedBug> OfDeadlines { get; } =
    [
        LeftOut("dead-peer-link", "An ensemble server keeps a link on which nothing arrives.",
            "Ensemble.Peers.PeerLink/<WatchAsync>", "MoveNext", "Close"),
        LeftOut("dead-fetch", "A follower waits for ever for its leader's response.",
            "Broker.Partitions.LeaderFetcher/<CloseOnTimeoutAsync>", "MoveNext", "Dispose"),
        LeftOut("hung-leader", "A broker whose disk hangs stays in the cluster.",
            "Broker.Monitoring.DiskWatch/<RunAsync>", "MoveNext", "Invoke"),
        LeftOut("untold-leader", "A leader that no controller reaches never learns of its successor.",
            "Broker.Partitions.PartitionTimers", "FireReplicas", "LookForSuccessor"),
        new("short-session", "A broker's session lasts 6 s, which is less than the ensemble's syncLimit.",
            "Reference.Broker.Cluster.EnsembleStart", Getter + nameof(Mistakes.ZooKeeperSessionTimeoutMs)),
    ];

    /// <summary>The bugs that show only while a call to a disk or a link takes long.</summary>
    internal static ImmutableArray<PlantedBug> OfSlowCalls { get; } =
    [
        LeftOut("stranded-writes", "Writes wait for a partition's old log folder, although it has moved.",
            "Broker.Partitions.HostedPartition", "MoveTo", "Take"),
        LeftOut("deaf-link", "A peer counts as silent while its long message arrives.",
            "Ensemble.Peers.PeerLink/<RunAsync>", "MoveNext", "set_PartArrived"),
        LeftOut("deaf-client", "A ZooKeeper client takes a server for silent while its long reply arrives.",
            "Clients.ZooKeeper.ServerLink", ".ctor", "set_PartArrived"),
        LeftOut("patient-client", "A ZooKeeper client, such as a broker's, never leaves a silent server.",
            "Clients.ZooKeeper.ZooKeeperClient/<GiveUpIfSilentAsync>", "MoveNext", "Abort"),
    ];

    /// <summary>The bugs that break one of the <see cref="Watching.ServerIoProperties"/>.</summary>
    internal static ImmutableArray<PlantedBug> OfDuties { get; } =
    [
        LeftOut("unfair-session", "A fetch session always serves its partitions in the same order.",
            "Broker.Partitions.FetchSession", "NoteSent", "GoesLast"),
        LeftOut("unfair-fetcher", "A follower without a session always asks for its partitions in the same order.",
            "Broker.Partitions.LeaderFetcher", "Deliver", "GoesLast"),
        LeftOut("renewed-deadline", "An ensemble server counts a disk's stall from its latest input.",
            "Ensemble.Broadcasting.BroadcastLoop", "WatchDisk", "get_HasValue"),
        LeftOut("unwatched-flush", "A broker doesn't count the time that producers wait for a flush.",
            "Broker.Partitions.HostedPartition", AnyMethod, "CountAwaitedFlushes"),
        LeftOut("no-flush-deadline", "An append doesn't start the time of flush.ms.",
            "Broker.Partitions.HostedPartition", "OnAppended", "SetFlushDeadline"),
        LeftOut("unstored-epoch", "A new leader epoch stays in memory.",
            "Broker.Storage.PartitionLog", "StoreEpochs", "Store"),
        LeftOut("stale-checkpoint", "The checkpoint file keeps its old high watermarks.",
            "Broker.Partitions.Checkpoints", "NoteHighWatermark", "NoteHighWatermark"),
        LeftOut("unstored-members", "An ensemble server logs a reconfig without its members.",
            "Ensemble.Storage.EnsembleStorage", "AddRecords", "get_Members"),
        LeftOut("unstored-regex", "A member's record lacks its regular expression.",
            "Wire.Offsets.ConsumerRecords", AnyMethod, "get_Regex"),
        LeftOut("unstored-rack", "A broker's znode lacks its rack.", "Broker.Cluster.ZnodeJson", AnyMethod, "get_Rack"),
        new("concealed-loss", "A broker registers as if it had never lost power.",
            "Reference.Broker.KafkaBroker/<Register>", Getter + nameof(Mistakes.TailKept)),
        LeftOut("unwatched-settings", "A broker doesn't watch for settings that another one changes.",
            "Broker.Cluster.ConfigWatch", "OnConnected", "Reload"),
        LeftOut("lost-response", "DeleteRecords takes effect, but gets no response.",
            "Broker.Partitions.PendingDelete", "TryComplete", "WhenBatchDone"),
        LeftOut("kept-slot", "A closed connection still counts for max.connections.per.ip.",
            "Broker.Connections.KafkaServer/<AdmitAsync>", "MoveNext", "Remove"),
        LeftOut("overtaken-request", "A write begins while its connection's earlier requests are still in flight.",
            "Broker.Connections.PipelinedRequestGate", "TryEnter", "MustFollow"),
        LeftOut("stalled-controller", "A controller whose requests to the ensemble stall keeps /controller.",
            "Broker.Cluster.StalledControllerResigner", "OnDisconnected", "get_IsStalling"),
        LeftOut("stalled-leader", "A broker whose requests to the ensemble stall doesn't tell the controller.",
            "Broker.RequestTable", "ListVersions", "get_IsEnsembleStalling"),
        LeftOut("stalled-reads", "A leader whose requests to the ensemble stall never learns of its successor.",
            "Broker.Cluster.BrokerCluster/", "MoveNext", "get_IsStalling"),
        LeftOut("unwatched-role", "A node runs on when its controller fails.", "Broker.KafkaNode", "Open", "Watch"),
        new("lost-setting", "A broker overwrites settings that another has changed since it read them.",
            "Reference.Broker.Cluster.ConfigWriter/<PlanAsync>", Getter + nameof(Mistakes.Version)),
        LeftOut("unversioned-marker", "A marker's WriteTxnMarkers request lacks its transaction version.",
            "Broker.Transactions.MarkerSender/<SendAsync>", "MoveNext", "get_EndsEarlierEpoch"),
        new("repeated-add", "Each partition joins a transaction by itself, and a retry queues behind its first try.",
            "Reference.Broker.Transactions.TransactionApis", nameof(Mistakes.SendAsync)),
    ];

    /// <summary>The method from which the call is left out, or null if a mistake replaces the call. A call that is
    /// left out returns false or null, if anything.</summary>
    private string? Caller { get; init; }

    public static PlantedBug[] Named(params string?[] names) =>
    [
        .. All.Concat([.. OfStorage, .. OfDeadlines, .. OfSlowCalls, .. OfDuties, .. OfOperation])
            .Where(bug => names.Contains(bug.Name)),
    ];

    internal void PlantIn(ModuleDefinition module)
    {
        if (!Type.StartsWith(module.Assembly.Name.Name + ".", StringComparison.Ordinal)) return;
        var calls = module.GetTypes().Where(type => type.FullName.StartsWith(Type, StringComparison.Ordinal))
            .SelectMany(type => type.Methods)
            .Where(method => method.HasBody && (Caller is null or AnyMethod || Caller == method.Name))
            .SelectMany(method => method.Body.Instructions.Where(IsCall).Select(call => (method.Body, call))).ToList();
        if (calls.Count == 0) throw new InvalidOperationException($"{Type} no longer calls {Call}");
        foreach (var (body, call) in calls) Plant(body, call, module);
    }

    private static PlantedBug LeftOut(string name, string description, string type, string caller, string call) =>
        new(name, description, $"Reference.{type}", call) { Caller = caller };

    private static IEnumerable<Instruction> Nothing(MethodReference called) => Enumerable
        .Repeat(OpCodes.Pop, called.Parameters.Count + (called.HasThis ? 1 : 0))
        .Concat(called.ReturnType is { MetadataType: MetadataType.Void }
                or RequiredModifierType { ElementType.MetadataType: MetadataType.Void } ? []
            : called.ReturnType.MetadataType == MetadataType.Int64 ? [OpCodes.Ldc_I4_0, OpCodes.Conv_I8]
            : [called.ReturnType.IsValueType ? OpCodes.Ldc_I4_0 : OpCodes.Ldnull])
        .Select(code => Instruction.Create(code));

    private bool IsCall(Instruction i) => i.Operand is MethodReference called && called.Name == Call
        && (Caller is not null || called.DeclaringType.Namespace is "Reference.Hosting"
            || Call.StartsWith(Getter, StringComparison.Ordinal));

    private Instruction Mistake(MethodReference called, ModuleDefinition module)
    {
        var mistake = module.ImportReference(typeof(Mistakes).GetMethod(Call.Replace(Getter, "")));
        if (called.DeclaringType is not GenericInstanceType generic) return Instruction.Create(OpCodes.Call, mistake);
        var instance = new GenericInstanceMethod(mistake);
        foreach (var argument in generic.GenericArguments) instance.GenericArguments.Add(argument);
        return Instruction.Create(OpCodes.Call, instance);
    }

    /// <summary>Turns a call into <c>IsActive(Name) ? mistake(…) : call(…)</c>, so that runs with and without the bug
    /// can share the compiled code.</summary>
    private void Plant(MethodBody body, Instruction call, ModuleDefinition module)
    {
        body.SimplifyMacros();
        var called = (MethodReference)call.Operand;
        var mistake = Caller is null ? [Mistake(called, module)] : Nothing(called);
        var isActive = module.ImportReference(typeof(Substitutes).GetMethod(nameof(Substitutes.IsActive)));
        var original = Instruction.Create(call.OpCode, called);
        Instruction[] choice =
        [
            Instruction.Create(OpCodes.Call, isActive), Instruction.Create(OpCodes.Brfalse, original),
            .. mistake, Instruction.Create(OpCodes.Br, call.Next), original,
        ];
        (call.OpCode, call.Operand) = (OpCodes.Ldstr, Name);
        foreach (var instruction in Enumerable.Reverse(choice)) body.GetILProcessor().InsertAfter(call, instruction);
    }

    /// <summary>Contains deliberately buggy replacements for methods that the servers call.</summary>
    public static class Mistakes
    {
        /// <summary>Starts a flush, but doesn't wait for it.</summary>
        public static Task FlushAsync(IFile file)
        {
            _ = file.FlushAsync();
            return Task.CompletedTask;
        }

        /// <summary>Adds an item to an event loop's queue, but deliberately doesn't wake the loop.</summary>
        public static bool Post<T>(MessageQueue<T> inbox, T item) => inbox.Add(item);

        public static void FlushFolder(IDisk disk, string folder)
        {
            // Doing nothing is the mistake.
        }

        /// <summary>Sends at once, whatever a <see cref="Batcher{TKey, TItem, TResult}"/> has in flight.</summary>
        public static Task<TResult> SendAsync<TKey, TItem, TResult>(object batcher, TKey key, IEnumerable<TItem> items)
            where TKey : notnull => ((Batcher<TKey, TItem, TResult>)batcher).Request(key, [.. items]);

        public static int ZooKeeperSessionTimeoutMs(object settings) => 6000;

        /// <summary>Makes a write to a znode unconditional.</summary>
        public static int Version(ref Coordination.Stat stat) => -1;

        public static long? AheadMs(object clocks) => 0;

        public static bool TailKept(object folders) => true;

        /// <summary>Sets an alarm a thousand times too late.</summary>
        public static void Set<T>(Alarms<T> alarms, T name, long ms) where T : notnull => alarms.Set(name, 1000 * ms);
    }
}
