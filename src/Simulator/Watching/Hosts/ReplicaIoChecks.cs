using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Deterministic.SpecialClients;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using AlarmFired = Reference.Replication.Replicas.AlarmFired;
using SetAlarm = Reference.Replication.Replicas.SetAlarm;

namespace Reference.Deterministic.Watching.Hosts;

/// <summary>Checks that a broker carries out one replica's effects: the log files and the partition's znode must match
/// the replica's state, and timers, flushes and checkpoints must happen on time.</summary>
internal sealed class ReplicaIoChecks(MonitoredServer host, BrokerSettings settings, PartitionId id, ReplicaState first)
    : IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>
{
    private const int LongestRetryMs = 1000, WriteMs = 1000, CheckedFlushesOneIn = 16, RoundsUnderWay = 2;
    private const string AFlush = "a flush";

    private readonly List<ReplicaIoChecks> _answeredMeanwhile = [];
    private ReplicaEffect? _request;
    private LeaderEpochs? _checkedEpochs;
    private LeaderEpoch _checkedCurrent = LeaderEpoch.None;
    private (WriteIsr Write, ZnodeTreeVersion Since)? _isrWrite;

    public ReplicaState State { get; private set; } = first;

    public StoredLog Files { get; } = new(host.Disk, id);

    /// <summary>Whether the replica waits for the response to a fetch.</summary>
    public bool IsFetching => _request is Fetch;

    /// <summary>Called when a Fetch response brings records.</summary>
    public Action? Served { get; init; }

    /// <summary>Called for each Fetch response.</summary>
    public Action? Answered { get; init; }

    /// <summary>
    /// Records that another replica on this broker got a Fetch response. If the same leader keeps answering those
    /// fetches, this replica's pending OffsetForLeaderEpoch request must complete too.
    /// </summary>
    public void NoteAnswerTo(ReplicaIoChecks other)
    {
        if (_request is not AskEpochEnd asked || asked.Leader != other.State.Partition?.Leader
            || asked.LeaderEpoch != State.Partition?.LeaderEpoch || host.Disk.Mounts is not [_]) return;
        _answeredMeanwhile.Add(other);
        if (_answeredMeanwhile.Count(one => one == other) > RoundsUnderWay)
            host.DiskWork.Begin(nameof(EpochEndAnswered), id, 0);
    }

    public void Stepped(ReplicaState before, ReplicaInput input, in Step<ReplicaState, ReplicaEffect> step)
    {
        State = step.State;
        if (State.Phase is ReplicaPhase.Leading or ReplicaPhase.Offline && _request is not null) Await(null);
        if (host.IsExcused) return;
        Take(before, input);
        if (CauseOf(input) is { } cause) host.Outstanding.End(cause, id);
        if (State.Log.Start > before.Log.Start) ExpectStart(State.Log.Start);
        foreach (var effect in step.Effects) Expect(effect);
    }

    /// <summary>Checks an input to the replica. Timers, flush results and responses arrive only after all earlier
    /// effects are done, so the files must match the state at that point.</summary>
    private void Take(ReplicaState before, ReplicaInput input)
    {
        switch (input)
        {
            case AlarmFired(var alarm, _):
                host.DiskWork.End(alarm.ToString(), id);
                if (alarm == ReplicaAlarm.Checkpoint || !before.Log.Epochs.Equals(_checkedEpochs)) CheckFiles(before);
                break;
            case Flushed(var offset):
                host.DiskWork.End(AFlush, id);
                if (host.Random.Next(CheckedFlushesOneIn) == 0) CheckFiles(before, offset);
                break;
            case FetchAnswered or LeaderUnreachable:
                Await(null);
                if (input is FetchAnswered) Answered?.Invoke();
                if (!before.Log.Epochs.Equals(_checkedEpochs)) CheckFiles(before);
                if (input is FetchAnswered) CheckCurrentEpoch(before);
                break;
            case EpochEndAnswered:
                Await(null);
                break;
            case IsrWritten written when _isrWrite is var (write, since) && write.LeaderEpoch == written.LeaderEpoch:
                CheckZnode(write, since);
                break;
        }
    }

    private static string? CauseOf(ReplicaInput result) => result switch
    {
        IsrWritten or IsrWriteFailed => nameof(WriteIsr),
        StateRead => nameof(ReadState),
        TransactionVerified => nameof(VerifyTransaction),
        _ => null,
    };

    private void Expect(ReplicaEffect effect)
    {
        if (effect is WriteIsr or ReadState or VerifyTransaction) host.Outstanding.Begin(effect.GetType().Name, id);
        switch (effect)
        {
            case SetAlarm(ReplicaAlarm.LagCheck): Expect(ReplicaAlarm.LagCheck, settings.ReplicaLagTimeMaxMs); break;
            case SetAlarm(ReplicaAlarm.Retry): Expect(ReplicaAlarm.Retry, LongestRetryMs); break;
            case HighWatermarkAdvanced:     // Only a replica that has changed needs a checkpoint timer.
                Expect(ReplicaAlarm.Checkpoint, settings.HighWatermarkCheckpointIntervalMs);
                break;
            case CheckpointHighWatermark(var offset):
                host.DiskWork.Renew(OffsetCheckpoint.HighWatermark, id, WriteMs, () => HasHighWatermark(offset));
                break;
            case Append or AppendFetched when id.Topic == FetchFairnessCheck.Topic:
                host.DiskWork.Begin(AFlush, id, FetchFairnessCheck.FlushMs);
                if (effect is AppendFetched) Served?.Invoke();
                break;
            case Flush: host.DiskWork.Begin(AFlush, id, WriteMs); break;
            case Truncate or TruncateFully: host.DiskWork.End(AFlush, id); break;
            case Fetch or StopFetching or AskEpochEnd: Await(effect); break;
            case WriteIsr write: _isrWrite = (write, host.Partitions.Tree); break;
            case DeleteLog:
                host.DiskWork.EndAll(id);
                host.Outstanding.EndAll(id);
                break;
        }
    }

    private void Await(ReplicaEffect? request)
    {
        _request = request;
        _answeredMeanwhile.Clear();
        host.DiskWork.End(nameof(EpochEndAnswered), id);
    }

    /// <summary>Expects a timer to fire in time, but only on a broker with one log directory. With several, a replica
    /// skips timers while its directory is stalled.</summary>
    private void Expect(ReplicaAlarm alarm, int ms)
    {
        if (host.Disk.Mounts is [_]) host.DiskWork.Begin(alarm.ToString(), id, ms);
    }

    /// <summary>Returns whether the high watermark is checkpointed. A higher value is accepted too, because a move
    /// between log directories can write one.</summary>
    private bool HasHighWatermark(long asked) => State.Log.IsEmpty || Files.Checkpoints(OffsetCheckpoint.HighWatermark)
        .Any(stored => asked <= stored && stored <= Math.Max(asked, State.HighWatermark));

    private void ExpectStart(long start) => host.DiskWork.Begin(OffsetCheckpoint.LogStart, id, WriteMs, () =>
        State.Log.Start < start
        || Files.Checkpoints(OffsetCheckpoint.LogStart).Any(stored => start <= stored && stored <= State.Log.Start));

    private void CheckFiles(ReplicaState s, long flushed = 0)
    {
        _checkedEpochs = s.Log.Epochs;
        if (s.Log.IsEmpty || s.IsIncomplete || s.Phase == ReplicaPhase.Offline) return;
        if (Files.End != s.Log.End) Report($"the segments end at {Files.End}");

        var kept = Files.AfterPowerLoss(host.Random);
        if (kept.End < flushed) Report($"a power failure after the flush to {flushed} would cut it to {kept.End}");
        if (flushed > 0 && kept.CountBatches(s.Log.Start, flushed) < Files.CountBatches(s.Log.Start, flushed))
            Report($"a power failure after the flush to {flushed} would leave a gap");
        var (stored, asked) = (kept.Epochs, s.Log.Epochs.Entries.Select(e => (e.Epoch.Value, e.StartOffset)).ToList());
        if (stored.Concat(asked).Select(entry => Math.Clamp(entry.Item2, s.Log.Start, s.Log.End - 1))
            .Any(offset => EpochAt(stored, offset) != EpochAt(asked, offset)))
            Report($"after a power failure, {LeaderEpochFile.Name} would have [{string.Join(' ', stored)}]");

        void Report(string what) =>
            host.Report(ServerIoProperties.StoredIsWhatWasAsked, $"{id} has the log {s.Log}, but {what}");
    }

    /// <summary>Checks only an epoch that the replica follows. One that it has led may be in the journal.</summary>
    private void CheckCurrentEpoch(ReplicaState s)
    {
        var log = s.Log;
        if (log.UnlistedEpoch != s.Partition?.LeaderEpoch || log.UnlistedEpoch == _checkedCurrent) return;
        _checkedCurrent = log.UnlistedEpoch;
        if (!Files.AfterPowerLoss(host.Random).Epochs.Exists(entry => entry.Epoch >= log.CurrentEpoch.Value))
            host.Report(ServerIoProperties.StoredIsWhatWasAsked,
                $"{id} has fetched, but after a power failure its current epoch would be below {log.CurrentEpoch}");
    }

    private static int EpochAt(List<(int Epoch, long Start)> epochs, long offset) =>
        epochs.LastOrDefault(entry => entry.Start <= offset, (Epoch: -1, Start: 0)).Epoch;

    private void CheckZnode(WriteIsr write, ZnodeTreeVersion since)
    {
        var state = write.StateOf(new(settings.BrokerId));
        if (!since.LeadsTo([new SetEntry(MetadataKey.Partition(id), new PartitionEntry(state), write.ExpectedVersion)]))
            host.Report(ServerIoProperties.StoredIsWhatWasAsked, $"the znode of {id} has never had {state}");
    }
}
