using Microsoft.Extensions.Logging;
using Reference.Broker.Groups;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Transactions;
using Reference.Wire.Batches;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Broker.Transactions;

/// <summary>Carries out the effects of the coordinator for one partition of <c>__transaction_state</c>.</summary>
/// <remarks>This object belongs to the event loop of the coordinators.</remarks>
internal sealed class TransactionPartition(
    TransactionHost host, int index, Core<TransactionsState, TransactionInput, TransactionEffect> core)
    : IHostedCoordinator
{
    // A batch is closed at this size, so that many expired ids never make one that is too large.
    private const int InitialBatchBytes = 512, FullBatchBytes = 8 * 1024;

    private readonly CoordinatorLoop _loop = host.Loop;
    private readonly PartitionId _id = new(InternalTopics.TransactionState, index);

    /// <summary>The latest term of which a record is committed.</summary>
    private int _committedIn = -1;

    private int _warnedIn = -1;

    public TransactionsState State => core.State;

    public int Epoch => State.Epoch;

    public void ChangeTerm(int epoch, bool leads) =>
        Take(leads ? new TermBegan(epoch) { LastConnection = host.LastConnection() } : new TermEnded(epoch));

    public void Take(TransactionInput input)
    {
        _loop.AssertInside();
        var effects = core.Take(input).Effects;
        RunStores([.. effects.OfType<Store>()], isTimeout: input is TimeoutsDue);
        foreach (var effect in effects) Run(effect);
    }

    private void Run(TransactionEffect effect)
    {
        switch (effect)
        {
            case Store: break;
            case Reply { NeedsConfirmation: true } e: ReplyIfCurrent(e, Epoch); break;
            case Reply e: host.Reply(e); break;
            case WriteMarkers e when !e.Marker.EndsEarlierEpoch && _committedIn < Epoch: CommitThenMark(e); break;
            case WriteMarkers e: RunMarkers(e); break;
            case LoadTransactions e: RunLoad(e.Epoch); break;
            case SetRetryAlarm e: host.SetAlarm(new(AlarmKind.Retry, index, e.Id), e.AfterMs); break;
            case SetHoldAlarm e: host.SetAlarm(new(AlarmKind.Hold, index, e.Id), e.AtMs - _loop.NowMs); break;
            default: { }        // compiles only if no case is missing
            case null: throw new ArgumentNullException(nameof(effect));
        }
    }

    /// <summary>Writes the records of a step together. A completion and the start of the next transaction thus share
    /// one round of replication.</summary>
    private void RunStores(Store[] stores, bool isTimeout)
    {
        for (var (first, end) = (0, 0); first < stores.Length; first = end)
        {
            var (batch, offsetMs) = (new BatchBuilder(InitialBatchBytes), _loop.WallOffsetMs);
            for (; end < stores.Length && batch.Length < FullBatchBytes; end++)
                TransactionRecords.Add(batch, RecordTimestamps.Shifted(stores[end].Record, offsetMs),
                    _loop.NowMs + offsetMs, host.WritesFlexible());
            Append(batch, stores[first..end]);
        }
        foreach (var (id, value) in stores.Select(store => store.Record))
        {
            var (committed, aborted) = host.Completed;
            if (value?.Phase == TransactionPhase.CompleteCommit) host.Completed = (committed + 1, aborted);
            if (value?.Phase == TransactionPhase.CompleteAbort) host.Completed = (committed, aborted + 1);
            if (isTimeout && value?.Phase == TransactionPhase.PrepareAbort)
                _loop.Log.LogInformation("aborting the transaction of {Id}, which has been open for more than its "
                    + "timeout of {Timeout} ms", id, value.TimeoutMs);
        }
    }

    private void Append(BatchBuilder batch, Store[] stores) => Append(batch, stores[0].Epoch, error =>
    {
        foreach (var store in stores.Where(store => store.IsAwaited))
            Take(error == ErrorCode.None
                ? new RecordStored(store.Epoch, store.Record.Id)
                : new StoreFailed(store.Epoch, store.Record.Id, ErrorOf(error)));
    });

    private void Append(BatchBuilder batch, int epoch, Action<ErrorCode> done) =>
        _loop.Append(_id, epoch, batch.Seal(Compression.None), transactionalId: null, error =>
        {
            batch.Dispose();
            if (error == ErrorCode.None) _committedIn = Math.Max(_committedIn, epoch);
            done(error);
        });

    /// <summary>Writes a tombstone for the empty transactional id, which no producer can have.</summary>
    private void AppendNothing(int epoch, Action<ErrorCode> done)
    {
        var batch = new BatchBuilder(InitialBatchBytes);
        TransactionRecords.Add(batch, new("", null), _loop.NowMs + _loop.WallOffsetMs);
        Append(batch, epoch, done);
    }

    /// <summary>The ensemble is asked first, because it also answers while the log is unwritable.</summary>
    [Rule("TXN-LOG-3")]
    private void ReplyIfCurrent(Reply reply, int epoch)
    {
        _loop.RunInBackground(_loop.StillLeadsAsync(_id, epoch), leads =>
        {
            if (leads is { } known) Send(known ? ErrorCode.None : ErrorCode.NotLeaderOrFollower);
            else AppendNothing(epoch, Send);
        });

        void Send(ErrorCode error) =>
            host.Reply(error == ErrorCode.None ? reply : new(reply.Token, ErrorOf(error), ProducerIdentity.None));
    }

    [Rule("TXN-LOAD-3")]
    private void CommitThenMark(WriteMarkers e) => AppendNothing(e.Marker.CoordinatorEpoch, error =>
    {
        var epoch = e.Marker.CoordinatorEpoch;
        if (error == ErrorCode.None)
        {
            RunMarkers(e);
            return;
        }
        if (_warnedIn < epoch && ErrorOf(error) == TransactionError.NotAvailable)
        {
            _warnedIn = epoch;
            _loop.Log.LogWarning("{Log} takes no write ({Error}). Until it does, the transaction of {Id} gets no "
                + "markers, and read_committed consumers wait for it", _id, error, e.Id);
        }
        foreach (var partition in e.Partitions) Take(new MarkerAnswered(epoch, e.Id, partition, MarkerResult.Failed));
    });

    private static TransactionError ErrorOf(ErrorCode error) => error switch
    {
        ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError => TransactionError.NotCoordinator,
        ErrorCode.MessageTooLarge => TransactionError.RecordTooLarge,
        _ => TransactionError.NotAvailable,
    };

    private void RunMarkers(WriteMarkers e)
    {
        foreach (var sending in host.Markers.Send(e.Marker, e.Partitions))
            _loop.RunInBackground(sending, results =>
            {
                foreach (var (partition, result) in results)
                    Take(new MarkerAnswered(e.Marker.CoordinatorEpoch, e.Id, partition, result));
            });
    }

    private void RunLoad(int epoch) => _loop.Load(_id, epoch,
        (bytes, unknown, malformed) => Take(new TransactionsRead(epoch,
            RecordTimestamps.Shifted(TransactionRecords.Read(bytes, unknown, malformed), -_loop.WallOffsetMs))),
        () =>
        {
            Take(new LoadFinished(epoch));
            _loop.LogInfo($"{_id}: coordinating {State.Entries.Count} transactional ids, in leader epoch {epoch}");
        });
}
