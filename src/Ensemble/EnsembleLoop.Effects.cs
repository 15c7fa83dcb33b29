using System.Buffers;
using MessagePack;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Broadcasting;
using Reference.Ensemble.Storage;
using Reference.Wire.Peers;
using Reference.Zab;
using Reference.Zab.Reconfig;
using Service = Reference.Coordination;

namespace Reference.Ensemble;

/// <summary>This part of the event loop gives the coordination service what ZAB delivers, and carries out the
/// service's effects.</summary>
public sealed partial class EnsembleLoop : IReplicatedService
{
    /// <summary>A transaction that changes nothing. It stands for the empty transactions that ZAB sometimes adds to the
    /// log.</summary>
    private static readonly Service.Transaction EmptyTransaction =
        new(new(Service.SessionId.None, default, Service.ConnectionId.None, 0, 0), new Service.Barrier());

    private readonly ArrayBufferWriter<byte> _encoding = new();
    private readonly PayloadStore _payloads = new();
    private readonly Queue<(Payload Payload, Service.Transaction Transaction, long ProposedUs)> _ownProposals = [];

    /// <summary>The transaction in <see cref="_encoding"/>, which needn't be encoded again to be proposed.</summary>
    private Service.Transaction? _encoded;

    Zxid IReplicatedService.Applied => new(_service.State.Committed.LastZxid);

    object IReplicatedService.Summary => _service.State.Committed;

    void IReplicatedService.Deliver(Zxid zxid, Payload transaction) =>
        Take(new Service.Delivered(zxid.Value, TransactionOf(transaction)));

    IEnumerable<ReadOnlyMemory<byte>> IReplicatedService.Snapshot() => SnapshotCodec.Parts(_service.State.Committed);

    void IReplicatedService.Restore(Zxid zxid, ReadOnlyMemory<byte> snapshot) =>
        Take(new Service.Restored(SplitSnapshot.Is(snapshot)
            ? SnapshotCodec.ReadParts(SplitSnapshot.PartsOf(snapshot))
            : SnapshotCodec.Read(snapshot)));

    void IReplicatedService.Activate(int epoch, NodeId leader)
    {
        Interlocked.Increment(ref _epochsEntered);
        Take(new Service.Activated(epoch, new(leader.Value), Now()));
    }

    void IReplicatedService.Depose(string why)
    {
        _ownProposals.Clear();
        _proposalSizes.Reset();
        Take(new Service.Deposed());
    }

    /// <remarks>The service applies this transaction like any that it hasn't proposed itself. No such proposal has the
    /// same header, because a session makes all those with an xid.</remarks>
    ReadOnlyMemory<byte> IReplicatedService.TransactionFor(ProposeChange change) => Encode(
        new(EmptyTransaction.Header with { Xid = 1, WallMs = _clock.WallMs }, MemberChange.OperationOf(change))).Bytes;

    long? IReplicatedService.WallMsOf(Payload transaction) => TransactionOf(transaction).Header.WallMs;

    bool IReplicatedService.HasUserData(IEnumerable<(Zxid Zxid, Payload Txn)> undelivered, bool countsDeleted) =>
        _userData.IsIn(_service.State, undelivered.Select(e => (e.Zxid.Value, TransactionOf(e.Txn))), countsDeleted);

    void IReplicatedService.Take(object input) => Take((Service.Input)input);

    void IReplicatedService.Receive(NodeId from, object message) =>
        Take(new Service.Received(new(from.Value), (Service.Message)message, Now()));

    void IReplicatedService.LinkMoved(NodeId peer, bool bringsWrites) =>
        Take(new Service.LinkMoved(new(peer.Value), bringsWrites, Now()));

    void IReplicatedService.LinkEnded(NodeId peer) => Take(new Service.LinkEnded(new(peer.Value)));

    object IReplicatedService.InputFor(object alarm) => new Service.AlarmFired((Service.Alarm)alarm, Now());

    void IReplicatedService.Publish()
    {
        LogNews(_published.Service, _service.State);
        Volatile.Write(
            ref _published, new(Broadcast.State, _service.State, Broadcast.SnapshotBytes, Broadcast.Storage.LogSize));
    }

    void IReplicatedService.Flush() => _clients.Flush();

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

    private void Run(Service.Effect effect)
    {
        switch (effect)
        {
            case Service.Propose { Transaction.Operation: Service.Reconfigure asked } e:
                ProposeReconfig(e.Transaction, asked.Request);
                break;
            case Service.Propose e:
                Propose(e.Transaction);
                break;
            case Service.SendServer e:
                Broadcast.Send(new(e.To.Value), e.Message);
                break;
            case Service.SetAlarm e:
                Broadcast.SetAlarm(e.Alarm, e.InMs);
                break;
            default:
                if (!_clients.Run(effect))
                    throw new InvalidOperationException($"there is no code for the effect {effect}");
                break;
        }
    }

    /// <summary>Each request is a step of its own, so no earlier proposal is queued. ZAB therefore takes the reconfig
    /// in the very state in which it was checked.</summary>
    private void ProposeReconfig(Service.Transaction transaction, Service.ReconfigRequest request)
    {
        switch (Broadcast.Decide(MemberChange.InputOf(request, Broadcast.State, LacksCertificate)))
        {
            case ProposeChange change:
                Propose(transaction with { Operation = MemberChange.OperationOf(change) }, change.Wanted);
                break;
            case RefuseChange refusal:
                _logger.LogWarning("refused a reconfig: {Why}", refusal.Why);
                Propose(transaction with { Operation = MemberChange.OperationOf(refusal) });
                break;
        }
    }

    /// <summary>Queues a new transaction, which ZAB then replicates to the other servers.</summary>
    private void Propose(Service.Transaction transaction, MemberConfig? members = null)
    {
        var payload = Encode(transaction);
        Broadcast.Propose(members is null ? payload : new(payload.Bytes) { Members = members });
        if (members is null) _ownProposals.Enqueue((payload, transaction, _clock.NowUs));
    }

    private int Measure(Service.Transaction transaction)
    {
        var bytes = TransactionCodec.Encode(_encoded = transaction, _encoding);
        if (bytes > _settings.MaxTransactionBytes)
            _logger.LogWarning("a write of session {Session} takes {Bytes} bytes as a transaction, but only {Limit} "
                + "are allowed. Write less at once, or raise jute.maxbuffer on all servers",
                transaction.Header.Session, bytes, _settings.MaxTransactionBytes);
        return bytes;
    }

    private Payload Encode(Service.Transaction transaction)
    {
        if (!ReferenceEquals(_encoded?.Operation, transaction.Operation) || _encoded.Header != transaction.Header)
            TransactionCodec.Encode(_encoded = transaction, _encoding);
        _proposalSizes.Add(_encoding.WrittenCount);
        return _payloads.Copy(_encoding.WrittenMemory);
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
}
