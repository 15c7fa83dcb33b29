using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Deterministic.Visitors;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using AlarmFired = Reference.Replication.Replicas.AlarmFired;
using SetAlarm = Reference.Replication.Replicas.SetAlarm;

namespace Reference.Deterministic.Watching.Hosts;

/// <summary>Checks that a broker carries out one replica's effects: its files and its znode say what the replica has
/// asked for, and timers, flushes and checkpoints come on time.</summary>
internal sealed class ReplicaDuties(WatchedHost host, BrokerSettings settings, PartitionId id, ReplicaState first)
    : IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>
{
    private const int LongestRetryMs = 1000, WriteMs = 1000, CheckedFlushesOneIn = 16;
    private const string AFlush = "a flush";

    private LeaderEpochs? _checkedEpochs;
    private (WriteIsr Write, TreeVersion Since)? _isrWrite;

    public ReplicaState State { get; private set; } = first;

    public StoredLog Files { get; } = new(host.Disk, id);

    /// <summary>Whether the replica waits for the response to a fetch.</summary>
    public bool IsFetching { get; private set; }

    /// <summary>Is called when a fetch brings records.</summary>
    public Action? Served { get; init; }

    public void Stepped(ReplicaState before, ReplicaInput input, in Step<ReplicaState, ReplicaEffect> step)
    {
        State = step.State;
        if (host.IsExcused) return;
        Take(before, input);
        if (State.Log.Start > before.Log.Start) ExpectStart(State.Log.Start);
        foreach (var effect in step.Effects) Expect(effect);
    }

    /// <summary>Timers, flushes and responses come only after all earlier effects, so the files must fit then.
    /// </summary>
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
                IsFetching = false;
                if (!before.Log.Epochs.Equals(_checkedEpochs)) CheckFiles(before);
                break;
            case IsrWritten written when _isrWrite is var (write, since) && write.LeaderEpoch == written.LeaderEpoch:
                CheckZnode(write, since);
                break;
        }
    }

    private void Expect(ReplicaEffect effect)
    {
        switch (effect)
        {
            case SetAlarm(ReplicaAlarm.LagCheck): Expect(ReplicaAlarm.LagCheck, settings.ReplicaLagTimeMaxMs); break;
            case SetAlarm(ReplicaAlarm.Retry): Expect(ReplicaAlarm.Retry, LongestRetryMs); break;
            case HighWatermarkAdvanced:     // A replica that hasn't changed is spared this timer.
                Expect(ReplicaAlarm.Checkpoint, settings.HighWatermarkCheckpointIntervalMs);
                break;
            case CheckpointHighWatermark(var offset):
                host.DiskWork.Renew(OffsetCheckpoint.HighWatermark, id, WriteMs, () => HasHighWatermark(offset));
                break;
            case Append or AppendFetched when id.Topic == BacklogReader.Topic:
                host.DiskWork.Begin(AFlush, id, BacklogReader.FlushMs);
                if (effect is AppendFetched) Served?.Invoke();
                break;
            case Flush: host.DiskWork.Begin(AFlush, id, WriteMs); break;
            case Truncate or TruncateFully: host.DiskWork.End(AFlush, id); break;
            case Fetch or StopFetching or AskEpochEnd: IsFetching = effect is Fetch; break;
            case WriteIsr write: _isrWrite = (write, host.Partitions.Tree); break;
            case DeleteLog: host.DiskWork.EndAll(id); break;
        }
    }

    /// <summary>With several log folders, a replica skips the timers that fire while its folder stalls.</summary>
    private void Expect(ReplicaAlarm alarm, int ms)
    {
        if (host.Disk.Mounts is [_]) host.DiskWork.Begin(alarm.ToString(), id, ms);
    }

    /// <summary>A move between log folders stores a later one.</summary>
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
        var (stored, asked) = (kept.Epochs, s.Log.Epochs.Entries.Select(e => (e.Epoch.Value, e.StartOffset)).ToList());
        if (stored.Concat(asked).Select(entry => Math.Clamp(entry.Item2, s.Log.Start, s.Log.End - 1))
            .Any(offset => EpochAt(stored, offset) != EpochAt(asked, offset)))
            Report($"after a power failure, {LeaderEpochFile.Name} would have [{string.Join(' ', stored)}]");

        void Report(string what) =>
            host.Report(HostProperties.StoredIsWhatWasAsked, $"{id} has the log {s.Log}, but {what}");
    }

    private static int EpochAt(List<(int Epoch, long Start)> epochs, long offset) =>
        epochs.LastOrDefault(entry => entry.Start <= offset, (Epoch: -1, Start: 0)).Epoch;

    private void CheckZnode(WriteIsr write, TreeVersion since)
    {
        var state = new PartitionState(new(settings.BrokerId), write.LeaderEpoch, write.Isr, write.Elr,
            write.ControllerEpoch, write.ExpectedVersion + 1);
        if (!since.LeadsTo([new SetEntry(MetadataKey.Partition(id), new PartitionEntry(state), write.ExpectedVersion)]))
            host.Report(HostProperties.StoredIsWhatWasAsked, $"the znode of {id} has never had {state}");
    }
}
