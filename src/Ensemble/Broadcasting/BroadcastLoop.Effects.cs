using Microsoft.Extensions.Logging;
using Reference.Ensemble.Peers;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>This part of the event loop carries out ZAB's effects. For example, it sends messages and writes to
/// disk.</summary>
internal sealed partial class BroadcastLoop
{
    private readonly EffectOrder _order = new(manyEffects: 1000);
    private readonly SnapshotSchedule _snapshots;
    private bool _isTakingSnapshot, _isActive;

    /// <summary>The size of the last snapshot on disk.</summary>
    public long SnapshotBytes => _snapshots.SnapshotBytes;

    /// <summary>Ends when no snapshot is being written. A failure is reported by <see cref="Fault"/>.</summary>
    public Task LastSnapshot { get; private set; } = Task.CompletedTask;

    private void Take(Input input)
    {
        var history = State.Durable.History;
        var step = _broadcast.Take(input);
        if (input is Zab.Received { Message: Trunc }) SetAsideIfCommitted(history);
        if (step.Ignored is { } why && _logger.IsEnabled(LogLevel.Debug))
            _logger.LogDebug("{Input} ignored: {Why}", input, why);
        if (MayChangeOrigin(input)) AgreeOnId();
        var (early, later) = _order.Split(step.Effects, _isActive);
        foreach (var message in early) Run(message);
        if (!early.IsEmpty) foreach (var link in _links.Values) link.Flush();
        foreach (var effect in later) Run(effect);
    }

    private void Run(Effect effect)
    {
        switch (effect)
        {
            case Send e:
                Send(e.To, e.Message);
                break;
            case Persist e:
                Storage.Add(e.Write);
                break;
            case Deliver e:
                _snapshots.Add(e.Txn.Bytes.Length, isServing: _isActive);
                _service.Deliver(e.Zxid, e.Txn);
                break;
            case SetAlarm e:
                if (e.Alarm == Alarm.ElectionResend) LogWhyThereIsNoLeader();
                Set(e.Alarm);
                break;
            default:
                RunRare(effect);
                break;
        }
    }

    private void RunRare(Effect effect)
    {
        switch (effect)
        {
            case SendSnapshot e:
                if (_links.TryGetValue(e.To, out var learner))
                    learner.SendSnapshot(_service.Applied, _service.Snapshot(), e.Members);
                break;
            case Disconnect { Why: Peer.LeaderLacksDelivered } e:
                throw new UserError($"the leader, server {e.Peer}, lacks committed transactions up to "
                    + $"{State.Delivered}, so its data comes from an older backup than this server's. To give them up, "
                    + $"move the folder {StorageNames.Folder} in {_settings.DataDir} aside (also in a dataLogDir), and "
                    + "start this server again");
            case Disconnect e:
                _logger.LogInformation("closing the link to server {Peer}: {Why}", e.Peer, e.Why);
                if (_links.Remove(e.Peer, out var closing)) closing.Close(e.Why);
                _origins = _origins.Remove(e.Peer);
                break;
            case Restore e:
                _snapshots.Written(SplitSnapshot.LengthOf(e.Content.Bytes));
                _logger.LogInformation("the service now has the state of a peer's snapshot of {Zxid}, {Bytes} B",
                    e.Zxid, SnapshotBytes);
                _service.Restore(e.Zxid, e.Content.Bytes);
                break;
            case TakeSnapshot e:
                LastSnapshot = TakeSnapshotAsync(e.Zxid, _service.Snapshot(), e.Members);
                break;
            case Activate e:
                (_nextWarningMs, _isActive) = (null, true);
                _logger.LogInformation("epoch {Epoch} is established, led by server {Leader}", e.Epoch, e.Leader);
                AgreeOnId();
                _service.Activate(e.Epoch, e.Leader);
                break;
            case Depose e:
                _logger.LogInformation("left the epoch: {Why}", e.Why);
                _isActive = false;
                _proposals.Clear();
                AgreeOnId();
                _service.Depose(e.Why);
                break;
            default: { }        // compiles only if no case is missing
            case Zab.Send or Persist or Deliver or Zab.SetAlarm or null:
                throw new InvalidOperationException($"there is no code for the effect {effect}");
        }
    }

    private void RequestSnapshot()
    {
        if (_isTakingSnapshot) return;
        if (_service.Applied <= _broadcast.State.Durable.History.Base) return;
        Take(new SnapshotWanted());
    }

    private async Task TakeSnapshotAsync(Zxid zxid, IEnumerable<ReadOnlyMemory<byte>> parts, MemberConfig? members)
    {
        _isTakingSnapshot = true;
        _snapshots.Begun();
        _logger.LogInformation("writing a snapshot: {Service}", _service.Summary);
        try
        {
            var bytes = await Storage.TakeSnapshotAsync(zxid, parts, members).ConfigureAwait(false);
            _loop.Inbox.Post(new(null, new SnapshotWritten(zxid, bytes)));
        }
        catch (Exception e)
        {
            _fault.TrySetException(e);
        }
    }

    private void OnSnapshotWritten(SnapshotWritten written)
    {
        _isTakingSnapshot = false;
        if (written.Bytes is not { } bytes)
        {
            _logger.LogWarning("skipped a snapshot, because the disk of {Folder} is nearly full. Free some space",
                _settings.DataDir);
            return;
        }
        _snapshots.Written(bytes);
        if (_settings.HostsMachine && !_settings.IsStandalone && bytes > PeerLink.MaxSnapshotBytes / 4 * 3)
            _logger.LogWarning("the snapshot has {Bytes} bytes. Beyond {Limit}, a server that has fallen behind can't "
                + "copy it from its leader: delete data", bytes, PeerLink.MaxSnapshotBytes);
        Take(new SnapshotTaken(written.Zxid));
    }

    private static readonly object[] BoxedAlarms = [.. Enum.GetValues<Alarm>().Cast<object>()];

    private readonly long[] _dueMs = new long[BoxedAlarms.Length];

    private void Set(Alarm alarm)
    {
        var ms = _settings.Alarms.Of(alarm);
        _dueMs[(int)alarm] = _clock.NowMs + ms;
        _alarms.Set(BoxedAlarms[(int)alarm], ms);
    }
}
