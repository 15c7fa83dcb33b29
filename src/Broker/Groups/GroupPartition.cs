using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Replication.Transactions;
using Reference.Wire.Batches;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>The coordinator for one partition of the offsets topic. It manages all consumer groups that belong to this
/// partition.</summary>
/// <remarks>This object belongs to the event loop of the coordinators.</remarks>
public sealed class GroupPartition(GroupHost host, int index, Core<CoordinatorState, GroupInput, GroupEffect> core)
    : IHostedCoordinator
{
    private const int InitialBatchBytes = 512;

    private readonly PartitionId _id = new(InternalTopics.ConsumerOffsets, index);
    private ClusterFacts _reported = ClusterFacts.None;

    public CoordinatorState State
    {
        get
        {
            host.Loop.AssertInside();
            return core.State;
        }
    }

    /// <summary>Passes an input to the coordinator's state machine. Then carries out the resulting effects, such as
    /// appends and responses.</summary>
    public void Take(GroupInput input) => Take(input, sender: null);

    /// <param name="sender">Who has sent a ConsumerGroupHeartbeat. Its rights limit what a regex matches.</param>
    internal void Take(GroupInput input, Caller? sender)
    {
        host.Loop.AssertInside();
        if (input is GroupRequest or LogRead) ReportMetadata();
        var step = core.Take(input);
        foreach (var effect in step.Effects) Run(effect, sender);
    }

    int IHostedCoordinator.Epoch => State.Epoch;

    void IHostedCoordinator.ChangeTerm(int epoch, bool leads) => Take(leads ? new Elected(epoch) : new Resigned(epoch));

    /// <summary>A coordinator hears of changes only when it has work, so a burst of new topics costs it one step.
    /// </summary>
    private void ReportMetadata()
    {
        var facts = host.Facts;
        if (ReferenceEquals(facts, _reported)) return;
        _reported = facts;
        Take(new ClusterMetadataChanged(facts, host.NowMs));
    }

    private void Run(GroupEffect effect, Caller? sender)
    {
        switch (effect)
        {
            case Load e: RunLoad(e.Epoch); break;
            case Append e when State.Appends.GetValueOrDefault(e.Number) is ConfirmLeadership: Confirm(e); break;
            case Append e: RunAppend(e.Number, e.Records); break;
            case AppendInTransaction e: RunAppend(e.Number, e.Records, e); break;
            case AppendMarker e: RunMarker(e.Number, e.Marker); break;
            case Answer e: host.Answer(e); break;
            case MatchRegex e: host.Regexes.Start(index, e, sender!.Value); break;
            case SetSessionAlarm e: host.SetAlarm(new(index, e.Group, e.Member), e.AtMs); break;
            case SetRebalanceAlarm e: host.SetAlarm(new(index, e.Group, null), e.AtMs); break;
            default: { }        // compiles only if no case is missing
            case null: throw new ArgumentNullException(nameof(effect));
        }
    }

    private void RunLoad(int epoch)
    {
        host.Loop.LogInfo($"{_id}: loading the consumer groups, in leader epoch {epoch}");
        host.Loop.Load(_id, epoch,
            (bytes, unknown, malformed) => Take(new RecordsRead(epoch,
                RecordTimestamps.Shifted(OffsetsRecords.Read(bytes, unknown, malformed), -host.Loop.WallOffsetMs))),
            () => OnLoaded(epoch));
    }

    private void OnLoaded(int epoch)
    {
        if (host.Topics is { } topics) topics.LookUp(TopicWatch.TopicsOf(this), report => Activate(epoch, report));
        else Activate(epoch, _ => { });
    }

    /// <summary>Lets the coordinator serve its groups. Before any request, it hears which topics were deleted while
    /// its log had another coordinator, or none.</summary>
    private void Activate(int epoch, Action<GroupPartition> reportTopics)
    {
        Take(new LogRead(epoch, host.NowMs));
        if (State.Phase != CoordinatorPhase.Active || State.Epoch != epoch) return;
        reportTopics(this);
        host.Loop.LogInfo($"{_id}: coordinating {State.Groups.Count} consumer groups, in leader epoch {epoch}");
    }

    /// <summary>The ensemble is asked first, because it also answers while the log is unwritable.</summary>
    [Rule("TXN-OFFSETS-5")]
    private void Confirm(Append write) =>
        host.Loop.RunInBackground(host.Loop.StillLeadsAsync(_id, State.Epoch), leads =>
        {
            if (leads is { } known) Report(write.Number, known ? ErrorCode.None : ErrorCode.NotLeaderOrFollower);
            else if (State.Appends.ContainsKey(write.Number)) RunAppend(write.Number, write.Records);
        });

    private void RunAppend(long number, ImmutableArray<GroupRecord> records, AppendInTransaction? transaction = null)
    {
        var (batch, offsetMs) = (new BatchBuilder(InitialBatchBytes), host.Loop.WallOffsetMs);
        foreach (var record in RecordTimestamps.Shifted(records, offsetMs))
            OffsetsRecords.Add(batch, record, host.NowMs + offsetMs);
        var bytes = transaction?.Producer is { } producer
            ? batch.SealTransactional(Compression.None, new(producer.Id, producer.Epoch, 0))
            : batch.Seal(Compression.None);
        var isCommit = records.All(record => record is OffsetRecord { Value: not null });
        host.Loop.Append(_id, State.Epoch, bytes, transaction?.TransactionalId, error =>
        {
            batch.Dispose();
            if (error == ErrorCode.MessageTooLarge && isCommit)
                Take(new AppendFailed(number, GroupError.InvalidCommitOffsetSize, host.NowMs));
            else Report(number, error);
        }, mayBeLarge: !isCommit);
    }

    private void RunMarker(long number, TransactionMarker marker) => host.Partitions.Post(new InternalMarker(
        host.Partitions, _id, marker.Producer.Id, marker.Producer.Epoch, marker.Commit, marker.CoordinatorEpoch,
        host.Settings.OffsetsCommitTimeoutMs, error => host.Loop.Post(() => Report(number, error)))
    {
        Term = new(State.Epoch),
        RaisesEpoch = marker.EndsEarlierEpoch,
        Fence = marker.Fence,
    });

    private void Report(long number, ErrorCode error) => Take(error == ErrorCode.None
        ? new Appended(number, host.NowMs)
        : new AppendFailed(number, ErrorOf(error), host.NowMs));

    /// <summary>Converts the error from a failed write to the coordinator's log into an error for the client. Unless
    /// the partition has refused a transaction, the client then retries or looks for the new coordinator.</summary>
    private static GroupError ErrorOf(ErrorCode error) => error switch
    {
        ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError => GroupError.NotCoordinator,
        ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidTxnState or ErrorCode.InvalidProducerIdMapping
            or ErrorCode.TransactionCoordinatorFenced or ErrorCode.FencedLeaderEpoch => (GroupError)error,
        _ => GroupError.NotAvailable,
    };
}
