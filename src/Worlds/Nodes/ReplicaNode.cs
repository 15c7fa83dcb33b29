using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Nodes;

/// <summary>The simulated host of a replica, in every world that has one.</summary>
internal sealed partial record ReplicaNode(ReplicaState State, ReplicaDisk Disk) : IFingerprinted
{
    /// <summary>The timers that are set, oldest first.</summary>
    public ImmutableArray<ReplicaAlarm> Timers { get; init; } = [];

    /// <summary>The follower's request to its leader, until the replica replaces or cancels it.</summary>
    public ReplicaEffect? Request { get; init; }

    /// <summary>Whether the replica has asked for a flush that hasn't begun yet.</summary>
    public bool WantsFlush { get; init; }

    /// <summary>The end of the flush that is under way, if any.</summary>
    public long? FlushingTo { get; init; }

    /// <summary>Returns a node whose files are as its replica believes them to be.</summary>
    public static ReplicaNode Of(ReplicaState state, Sequence<HistoryRecord>? records = null) =>
        new(state, ReplicaDisk.Of(state.Log, records));

    /// <summary>Takes an input, and carries out the effects.</summary>
    /// <param name="core">The replica's rules.</param>
    /// <param name="input">What has happened.</param>
    /// <param name="arriving">The records that come with it. Without them, a producer's record is its token.</param>
    /// <param name="batches">The log's idempotent batches, if the world keeps them in place of the disk.</param>
    public ReplicaStep Take(Replica core, ReplicaInput input, Sequence<HistoryRecord>? arriving = null,
        IEnumerable<ProducerBatch>? batches = null)
    {
        var step = Decide(core, input, arriving);
        step.RunAll();
        return step.AwaitsProducers is not { } waiting || input is ProducersRead ? step
            : step.Node.Take(core, new ProducersRead(core.ProducersIn(batches ?? Disk.Idempotent), waiting), arriving);
    }

    /// <summary>Takes an input, but carries out no effect yet.</summary>
    public ReplicaStep Decide(Replica core, ReplicaInput input, Sequence<HistoryRecord>? arriving = null) =>
        new(core, this, input, core.Take(State, input), arriving);
}

/// <inheritdoc/>
internal sealed class ReplicaStep(Replica core, ReplicaNode node, ReplicaInput input,
    Step<ReplicaState, ReplicaEffect> taken, Sequence<HistoryRecord>? arriving)
    : BrokerStep<ReplicaState, ReplicaInput, ReplicaEffect>(node.State, input, taken)
{
    public ReplicaNode Node { get; private set; } = node with
    {
        State = taken.State,
        Timers = input is AlarmFired fired ? node.Timers.Remove(fired.Alarm) : node.Timers,
    };

    public ImmutableArray<Append> Appended { get; private set; } = [];
    public ImmutableArray<AnswerProduce> ToProducers { get; private set; } = [];
    public ImmutableArray<VerifyTransaction> ToCoordinator { get; private set; } = [];
    public ImmutableArray<ReplicaEffect> ToStore { get; private set; } = [];
    public AnswerFetch? ToFollower { get; private set; }
    public ReplicaError ToController { get; private set; }
    public ProduceReceived? AwaitsProducers { get; private set; }
    public bool IsDeleted { get; private set; }

    private ReplicaDisk Disk
    {
        get => Node.Disk;
        set => Node = Node with { Disk = value };
    }

    public override void Run(ReplicaEffect effect)
    {
        switch (effect)
        {
            case Append e:
                Appended = Appended.Add(e);
                Disk = Disk.Add(new(e.Batch.Epoch, arriving?[0].Value ?? (int)e.Token), e.Batch.LastOffset + 1);
                break;
            case AppendFetched e when arriving?.Count < e.End - e.From:
                throw new InvalidOperationException("the replica appends more records than it has fetched");
            case AppendFetched e: Disk = Disk.AddAll(arriving?.Take((int)(e.End - e.From)) ?? [], e.End); break;
            case WriteEpoch e: Disk = Disk.Enter(new(e.Epoch, e.StartOffset)); break;
            case SetAside: break;       // No world reads those files.
            case Truncate e: Cut(Disk.LoseFrom(e.End) with { Epochs = Disk.EpochsBelow(e.End) }); break;
            case TruncateFully e: Cut(Disk.RestartAt(e.Start)); break;
            case DeleteLog:
                IsDeleted = true;
                Cut(Disk.RestartAt(0) with { Checkpoint = 0 });
                Disk = Disk.Remember(LeaderEpoch.None);
                break;
            case MoveLogStart e: Disk = Disk.DeleteBelow(e.Start); break;
            case CheckpointHighWatermark e: Disk = Disk with { Checkpoint = e.Offset }; break;
            case Flush: Node = Node with { WantsFlush = true }; break;
            case ReadProducers when Taken.Effects.Length > 1:
                throw new InvalidOperationException("the replica acts on a batch before it knows the log's producers");
            case ReadProducers e: AwaitsProducers = e.Waiting; break;
            case SetAlarm e: Node = Node with { Timers = Node.Timers.Remove(e.Alarm).Add(e.Alarm) }; break;
            case Fetch: Node = Node with { Request = effect, Disk = Disk.Remember(Node.State.Log.CurrentEpoch) }; break;
            case AskEpochEnd: Node = Node with { Request = effect }; break;
            case StopFetching: Node = Node with { Request = null }; break;
            case AnswerFetch e: ToFollower = e; break;
            case AnswerProduce e: ToProducers = ToProducers.Add(e); break;
            case VerifyTransaction e: ToCoordinator = ToCoordinator.Add(e); break;
            case WriteIsr or ReadState: ToStore = ToStore.Add(effect); break;
            case RefuseOrder e: ToController = e.Error; break;
            case HighWatermarkAdvanced or AnswerDelete: break; // no simulated client waits for them
            default: { }        // compiles only if no case is missing
            case null: throw new ArgumentNullException(nameof(effect));
        }
    }

    /// <summary>Asks the replica's invariants, and then the proved model.</summary>
    public Objection? Judge(ImmutableArray<string> checks) =>
        Violation(checks, ReplicaInvariants.OfState, ReplicaInvariants.OfStep,
            rule => ReplicaVerdicts.Of(rule, core.Me.Value, Before, Taken.State))
        ?? Objection.OfModel(checks, core, core.Me, Before, Input, Taken);

    /// <summary>A flush that began before a truncation is never reported.</summary>
    private void Cut(ReplicaDisk rest) =>
        Node = Node with { Disk = rest.Remember(Disk.CurrentEpoch), FlushingTo = null };
}
