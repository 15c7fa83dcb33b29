using System.Buffers;
using MessagePack;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Settings;
using Reference.Wire.Peers;
using Reference.Zab;
using Service = Reference.Coordination;

namespace Reference.Ensemble;

/// <summary>This part of the event loop carries out the effects of the server's state machines. For example, it sends
/// messages and writes to disk.</summary>
public sealed partial class EnsembleLoop
{
    /// <summary>The number of transactions that a server keeps in memory after taking a snapshot. They let a briefly
    /// disconnected follower catch up without receiving the whole snapshot.</summary>
    private const int RetainedTransactions = 1000;

    /// <summary>When the log reaches this size in bytes, the server writes a snapshot, even if the log has few
    /// transactions.</summary>
    private const long MaxLogBytes = 32L << 20;

    /// <summary>A transaction that changes nothing. It stands for the empty transactions that ZAB sometimes adds to the
    /// log.</summary>
    private static readonly Service.Transaction EmptyTransaction =
        new(new(Service.SessionId.None, default, Service.ConnectionId.None, 0, 0), new Service.Barrier());

    private readonly ArrayBufferWriter<byte> _encoding = new();
    private readonly Queue<(Payload Payload, Service.Transaction Transaction, long ProposedUs)> _ownProposals = [];
    private readonly int _snapshotInterval;
    private int _sinceSnapshot;
    private bool _isTakingSnapshot;
    private long _snapshotBytes;

    private void Take(Input input)
    {
        var step = _broadcast.Take(input);
        if (step.Ignored is { } why && _logger.IsEnabled(LogLevel.Debug))
            _logger.LogDebug("{Input} ignored: {Why}", input, why);
        foreach (var effect in step.Effects) Run(effect);
    }

    private void Take(Service.Input input)
    {
        var step = _service.Take(input);
        if (step.Ignored is { } why && _logger.IsEnabled(LogLevel.Debug))
            _logger.LogDebug("{Input} ignored: {Why}", input, why);
        foreach (var effect in step.Effects)
        {
            if (effect is Service.Notify notify && input is Service.Delivered cause) _clients.Send(notify, cause.Zxid);
            else Run(effect);
        }
    }

    private void Run(Effect effect)
    {
        switch (effect)
        {
            case Send e:
                if (_links.TryGetValue(e.To, out var link)) link.Send(e.Message);
                break;
            case Persist e:
                _storage.Add(e.Write);
                break;
            case Deliver e:
                _sinceSnapshot++;
                Take(new Service.Delivered(e.Zxid.Value, TransactionOf(e.Txn)));
                break;
            case SetAlarm e:
                if (e.Alarm == Alarm.ElectionResend) LogWhyThereIsNoLeader();
                _alarms.Set(Boxed(e.Alarm), _settings.Alarms.Of(e.Alarm));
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
                var service = _service.State.Committed;
                if (_links.TryGetValue(e.To, out var learner))
                    learner.SendSnapshot(new(service.LastZxid), SnapshotCodec.Parts(service));
                break;
            case Disconnect e:
                _logger.LogInformation("closing the link to server {Peer}: {Why}", e.Peer, e.Why);
                if (_links.Remove(e.Peer, out var closing)) closing.Close(e.Why);
                break;
            case Restore e:
                _logger.LogInformation("the service now has the state of the leader's snapshot of {Zxid}, {Content}",
                    e.Zxid, e.Content);
                Take(new Service.Restored(SnapshotCodec.Read(e.Content.Bytes)));
                break;
            case TakeSnapshot e:
                _ = TakeSnapshotAsync(e.Zxid, _service.State.Committed);
                break;
            case Activate e:
                _nextWarningMs = null;
                Interlocked.Increment(ref _epochsEntered);
                _logger.LogInformation("epoch {Epoch} is established, led by server {Leader}", e.Epoch, e.Leader);
                Take(new Service.Activated(e.Epoch, new(e.Leader.Value), Now()));
                break;
            case Depose e:
                _logger.LogInformation("left the epoch: {Why}", e.Why);
                _ownProposals.Clear();
                _proposals.Clear();
                Take(new Service.Deposed());
                break;
            default:
                throw new InvalidOperationException($"there is no code for the effect {effect}");
        }
    }

    private void Run(Service.Effect effect)
    {
        switch (effect)
        {
            case Service.Propose e:
                Propose(e.Transaction);
                break;
            case Service.SendServer e:
                if (_links.TryGetValue(new(e.To.Value), out var link)) link.Send(e.Message);
                break;
            case Service.SetAlarm e:
                _alarms.Set(e.Alarm, e.InMs);
                break;
            default:
                if (!_clients.Run(effect))
                    throw new InvalidOperationException($"there is no code for the effect {effect}");
                break;
        }
    }

    /// <summary>Queues a new transaction, which ZAB then replicates to the other servers.</summary>
    private void Propose(Service.Transaction transaction)
    {
        _encoding.ResetWrittenCount();
        var writer = new MessagePackWriter(_encoding);
        TransactionCodec.Write(ref writer, transaction);
        writer.Flush();
        var payload = new Payload(_encoding.WrittenSpan.ToArray());
        _proposals.Enqueue(payload);
        _ownProposals.Enqueue((payload, transaction, _clock.NowUs));
    }

    /// <summary>Returns the transaction in a payload. If this server proposed the transaction and still has it in
    /// memory, the method skips decoding the payload.</summary>
    private Service.Transaction TransactionOf(Payload payload)
    {
        if (_ownProposals.TryPeek(out var own) && ReferenceEquals(own.Payload, payload))
        {
            _ownProposals.Dequeue();
            _commits.Record(own.ProposedUs, _clock.NowUs);
            return own.Transaction;
        }
        if (payload.Bytes.IsEmpty) return EmptyTransaction;
        var reader = new MessagePackReader(payload.Bytes);
        return TransactionCodec.Read(ref reader);
    }

    private void RequestSnapshot()
    {
        if (_isTakingSnapshot) return;
        if (_service.State.Committed.LastZxid <= _broadcast.State.Durable.History.Base.Value) return;
        Take(new SnapshotWanted());
    }

    private async Task TakeSnapshotAsync(Zxid zxid, Service.ServiceState service)
    {
        (_isTakingSnapshot, _sinceSnapshot) = (true, 0);
        _logger.LogInformation("writing a snapshot: {Service}", service);
        try
        {
            var bytes = await _storage.TakeSnapshotAsync(zxid, SnapshotCodec.Parts(service)).ConfigureAwait(false);
            _loop.Inbox.Post(new(null, new SnapshotWritten(zxid, bytes)));
        }
        catch (Exception e)
        {
            _fault.TrySetException(e);
        }
    }

    /// <summary>Returns how many transactions this server logs before it writes another snapshot. The number differs
    /// from server to server, so that the servers don't all write snapshots at once.</summary>
    private static int SnapshotIntervalOf(EnsembleSettings settings)
    {
        var rank = settings.Servers.Keys.TakeWhile(id => id != settings.MyId).Count();
        return (int)(settings.SnapCount * (0.5 + 0.5 * (rank + 1) / settings.Servers.Count));
    }

    private static readonly object[] BoxedAlarms = [.. Enum.GetValues<Alarm>().Cast<object>()];

    private static object Boxed(Alarm alarm) => BoxedAlarms[(int)alarm];
}
