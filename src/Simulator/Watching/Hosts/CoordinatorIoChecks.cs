using Reference.Deterministic.SpecialClients;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Transactions;
using Reference.Wire.Offsets;
using MetadataKey = Reference.Replication.Controllers.MetadataKey;

namespace Reference.Deterministic.Watching.Hosts;

/// <summary>Checks that a coordinator's appends are reported as successful only once committed, that each gets a result
/// in time, and that its timers fire.</summary>
/// <param name="replica">Returns this broker's replica of the coordinator's log, if it has one.</param>
/// <param name="appendMs">How long an append may wait for the followers.</param>
internal sealed class CoordinatorIoChecks(MonitoredServer host, Func<ReplicaIoChecks?> replica, int appendMs)
    : IStepObserver<CoordinatorState, GroupInput, GroupEffect>,
        IStepObserver<TransactionsState, TransactionInput, TransactionEffect>
{
    private const string Result = "the result of the append";
    private const int SameMomentMs = 10_000;

    private readonly Dictionary<object, (IFingerprinted[] Records, long From, long WallMs)> _appends = [];

    /// <summary>
    /// The offset of the coordinator's clock from the machine's, as derived from the coordinator's inputs.
    /// </summary>
    private long _aheadMs;

    private bool _hasTerm;

    public bool OutlivesLeadership => _hasTerm && replica() is { State.Lead: null };

    private long NowMs
    {
        get => host.Clock.NowMs + _aheadMs;
        set => _aheadMs = value - host.Clock.NowMs;
    }

    public void Stepped(CoordinatorState before, GroupInput input, in Step<CoordinatorState, GroupEffect> step)
    {
        _hasTerm = step.State.Phase != CoordinatorPhase.Idle;
        switch (input)
        {
            case LogRead i: NowMs = i.NowMs; break;
            case SessionDue i: host.Timers.End(nameof(SessionDue), (i.Group, i.Member)); break;
            case RebalanceDue i: host.Timers.End(nameof(RebalanceDue), i.Group); break;
            case AppendFailed i: End(i.Append); break;
            case Appended i when before.Appends.GetValueOrDefault(i.Append) is ConfirmLeadership:
                End(i.Append);      // The ensemble's answer stands in for the write.
                break;
            case Appended i: End(i.Append, batch => OffsetsRecords.Read(batch.Span, Skip, Skip)); break;
        }
        foreach (var effect in step.Effects)
            switch (effect)
            {
                case SetSessionAlarm e: SetAlarm(nameof(SessionDue), (e.Group, e.Member), e.AtMs); break;
                case SetRebalanceAlarm e: SetAlarm(nameof(RebalanceDue), e.Group, e.AtMs); break;
                case Append e: Begin(e.Number, [.. e.Records.Cast<IFingerprinted>()]); break;
                case AppendInTransaction e:
                    Begin(e.Number, [.. e.Records.Cast<OffsetRecord>()
                        .Select(one => new PendingOffsetRecord(one.Group, one.Partition, one.Value!, e.Producer.Id))]);
                    break;
                case AppendMarker e: Begin(e.Number, [new MarkerRecord(e.Marker.Producer.Id, e.Marker.Commit)]); break;
            }
    }

    public void Stepped(TransactionsState before, TransactionInput input,
        in Step<TransactionsState, TransactionEffect> step)
    {
        _hasTerm = step.State.Phase != TermPhase.Idle;
        switch (input)
        {
            case TransactionRequest i: NowMs = i.NowMs; break;
            case RetryDue i: host.Timers.End(nameof(RetryDue), i.Id); break;
            case HoldDue i: host.Timers.End(nameof(HoldDue), i.Id); break;
            case MarkerAnswered i: EndMarker(i); break;
            case StoreFailed i: End((i.Id, i.Epoch)); break;
            case RecordStored i: End((i.Id, i.Epoch), batch => TransactionRecords.Read(batch.Span, Skip, Skip)); break;
        }
        foreach (var effect in step.Effects)
            switch (effect)
            {
                case SetRetryAlarm e: SetAlarm(nameof(RetryDue), e.Id, NowMs + e.AfterMs); break;
                case SetHoldAlarm e: SetAlarm(nameof(HoldDue), e.Id, e.AtMs); break;
                case WriteMarkers e:
                    foreach (var partition in e.Partitions) host.Outstanding.Begin(nameof(WriteMarkers), partition);
                    break;
                case Store { IsAwaited: true } e: Begin((e.Record.Id, e.Epoch), [e.Record]); break;
            }
    }

    private void EndMarker(MarkerAnswered answer)
    {
        var (id, tree) = (answer.Partition, host.Partitions.Tree);
        host.Outstanding.End(nameof(WriteMarkers), id);
        if (answer.Result == MarkerResult.PartitionDeleted && !FuzzedRequests.MayUse(id.Topic)
            && tree.Find(MetadataKey.Partition(id).Path) is not null
            && tree.Find(MetadataKey.Deletion(id.Topic).Path) is null)
            host.Report(ServerIoProperties.CoresHearTheTruth, $"{id} gets no marker, as if it had been deleted");
    }

    private void Skip(long offset, string why) =>
        host.Report(ServerIoProperties.StoredIsWhatWasAsked, $"a coordinator's record {offset} can't be read: {why}");

    private void SetAlarm(string input, object of, long atMs) => host.Timers.Renew(input, of, atMs - NowMs);

    private void Begin(object append, IFingerprinted[] records)
    {
        if (replica()?.State is not { Lead: not null } leader) return;
        _appends[append] = (records, leader.Log.End, host.Clock.WallMs);
        host.DiskWork.Renew(Result, append, appendMs);
    }

    /// <param name="read">Decodes a record batch of the coordinator's log. Null if the append has failed.</param>
    private void End(object append, Func<ReadOnlyMemory<byte>, System.Collections.IEnumerable>? read = null)
    {
        host.DiskWork.End(Result, append);
        if (!_appends.Remove(append, out var asked) || read is null || host.IsExcused) return;
        if (replica() is not { State.Lead: not null } leader
            || leader.Files.Read(asked.From, leader.State.HighWatermark) is not { } batches) return;

        // An append must survive a failover entirely or not at all, so its records must be in one batch.
        var stored = batches.ConvertAll(batch => read(batch).Cast<IFingerprinted>().ToArray());
        var found = stored.FindAll(batch => HashesOf(batch).AsSpan().IndexOf(HashesOf(asked.Records)) >= 0);
        if (found.Count > 0 && !found.Exists(batch => batch.All(record => IsDated(record, asked.WallMs))))
            host.Report(ServerIoProperties.StoredIsWhatWasAsked,
                $"a coordinator has stored {Describe(found[0])} when the machine's clock showed {asked.WallMs}");
        if (found.Count == 0)
            host.Report(ServerIoProperties.StoredIsWhatWasAsked,
                $"a coordinator was told that {Describe(asked.Records)} "
                + $"is committed, but its log has {Describe(stored.SelectMany(batch => batch))}");
    }

    private static bool IsDated(IFingerprinted record, long wallMs) =>
        record is not OffsetRecord { Value: { } offset } || Math.Abs(offset.CommittedMs - wallMs) < SameMomentMs;

    private ulong[] HashesOf(IFingerprinted[] records) => Array.ConvertAll(records,
        record => Fingerprint.Of(host.Clock.Jumps == 0 ? record : CoordinatorLoadMonitor.Timeless(record)!));

    private static string Describe(IEnumerable<IFingerprinted> records) => $"[{string.Join(", ", records)}]";
}
