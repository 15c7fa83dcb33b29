using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Transactions;

/// <summary>The records of one transactional id. Since ids don't affect each other, each has a log of its
/// own.</summary>
/// <param name="Committed">The last committed value.</param>
/// <param name="Uncommitted">The later writes. One that nobody awaits is committed with the next, or by luck.</param>
/// <param name="HasAlarm">Whether the coordinator has set the id's timer for retries.</param>
internal sealed partial record CoordinatorLog(Transaction? Committed, ImmutableArray<Store> Uncommitted, bool HasAlarm)
    : IFingerprinted
{
    public static readonly CoordinatorLog Empty = new(null, [], false);

    public bool IsAwaited => Uncommitted.Any(write => write.IsAwaited);

    public Transaction? Latest => Uncommitted.IsEmpty ? Committed : Uncommitted[^1].Record.Value;

    /// <summary>Commits the first writes, and loses the others.</summary>
    public CoordinatorLog Keeping(int writes) =>
        this with { Committed = writes == 0 ? Committed : Uncommitted[writes - 1].Record.Value, Uncommitted = [] };
}

/// <summary>The host of the transaction coordinator. All requests arrive at time 0, and timers fire later.</summary>
internal sealed partial record TransactionWorld
{
    private const int TimeoutMs = 1, Later = 10;
    private const string Topic = "t";

    private static readonly TimeoutsDue Timeouts = new(Later);
    private static readonly IdExpiryDue Expiry = new(2 * Later);
    private static readonly string[] IdNames = [.. Enumerable.Range(1, 9).Select(id => $"{id}")];

    private static string NameOfId(int id) => IdNames[id];

    private static int NumberOfId(string name) => name[0] - '1';

    private bool Reacts(TransactionInput input) =>
        _cores.Coordinator.Take(_coordinator, input).Effects.Any(effect => effect is not SetHoldAlarm);

    private TransactionRequest RequestOf(Message m)
    {
        var (id, spare) = (NameOfId(_clients[m.Client].Id), _lastProducerId + 1);
        return m.Kind switch
        {
            MessageKind.Init =>
                new InitRequested(m.Token, id, TimeoutMs, m.Producer.Id < 0 ? null : m.Producer, spare, 0)
                {
                    Connection = m.Connection,
                },
            MessageKind.Add => new AddRequested(m.Token, id, m.Producer, [new(Topic, m.Partition)], 0)
            {
                Connection = m.Connection,
                Unverified = _setup.RaisesEpoch ? [] : [new(Topic, m.Partition)],
            },
            MessageKind.End => new EndRequested(m.Token, id, m.Producer, m.Commit, 0)
            {
                RaisesEpoch = _setup.RaisesEpoch,
                SpareId = spare,
                Connection = m.Connection,
            },
            _ => new VerifyRequested(m.Token, id, m.Producer, new(Topic, m.Partition), 0)
            {
                IsInherited = m.IsInherited,
            },
        };
    }

    private TransactionWorld Coordinate(TransactionInput input)
    {
        var step = new TransactionNode(_coordinator).Take(_cores.Coordinator, input);
        var node = step.Node;
        var world = this with
        {
            _coordinator = node.State,
            _lastProducerId = _lastProducerId + SpareIdsIn(input),
            _steps = _steps.Push((input, step.Taken.Effects)),
            Breach = Breach ?? Judge(step),
            Reached = Reached | (node.Holds.IsEmpty ? 0 : Held),
        };
        foreach (var write in node.Appending) world = world.OnStore(NumberOfId(write.Record.Id), write);
        foreach (var reply in step.Replies) world = world.Respond(reply.Token, (short)reply.Error, reply.Producer);
        foreach (var (id, partition, marker) in node.Markers) world = world.Sending(MarkerOf(id, partition, marker));
        foreach (var (id, _) in node.Retries)
            world = world.With(NumberOfId(id), world._logs[NumberOfId(id)] with { HasAlarm = true });
        return world;
    }

    private Breach? Judge(TransactionStep step) => Breach.Of(
        _cores.Once(step, one => one.Judge(_setup.CheckedIds, _ => WrongStepTo(one.Node.State), CoordinatorNode)));

    /// <summary>A spare id is used up only by a request that may need it, so that few states differ in it.</summary>
    private int SpareIdsIn(TransactionInput input) =>
        input is InitRequested || (input is EndRequested end && end.Producer.Epoch + 1 >= _setup.LastEpoch) ? 1 : 0;

    private Message MarkerOf(string id, PartitionId partition, TransactionMarker marker) =>
        new(MessageKind.Marker, NumberOfId(id), 0, partition.Partition, marker.Producer)
        {
            Commit = marker.Commit,
            CoordinatorEpoch = marker.CoordinatorEpoch,
            EndsEarlierEpoch = marker.EndsEarlierEpoch,
            Fence = marker.EndsEarlierEpoch
                ? null
                : new(_partitions[partition.Partition].State.EnteredEpoch, marker.Fence?.Retries ?? 0),
        };

    private TransactionWorld OnStore(int id, Store write) =>
        Reaching(write.Record.Value?.Phase switch
        {
            TransactionPhase.CompleteCommit => Committed,
            TransactionPhase.CompleteAbort => Aborted,
            _ => 0,
        })
        .With(id, _logs[id] with { Uncommitted = _logs[id].Uncommitted.Add(write) })
        .Says(CoordinatorNode, () => $"writes {Describe(id, write.Record.Value)}"
            + (write.Record.Value is { IsPrepared: true } t ? $", epoch {t.Producer.Epoch}" : ""), isMinor: true);

    private TransactionWorld OnCommit(int id) => With(id, _logs[id].Keeping(_logs[id].Uncommitted.Length))
        .Coordinate(new RecordStored(_coordinator.Epoch, NameOfId(id)));

    private TransactionWorld OnFailWrite(int id, bool isCommitted) =>
        With(id, _logs[id].Keeping(isCommitted ? _logs[id].Uncommitted.Length : 0))
            .Coordinate(new StoreFailed(_coordinator.Epoch, NameOfId(id), TransactionError.NotAvailable));

    private TransactionWorld OnRetry(int id) =>
        With(id, _logs[id] with { HasAlarm = false }).Coordinate(new RetryDue(NameOfId(id)));

    /// <summary>The digits of <paramref name="kept"/> say how many uncommitted writes of each id survive.</summary>
    private TransactionWorld OnFailOver(int kept)
    {
        var world = Coordinate(new TermEnded(_coordinator.Epoch));
        for (var id = 0; id < _logs.Length; id++)
        {
            (kept, var writes) = Math.DivRem(kept, _logs[id].Uncommitted.Length + 1);
            world = world.With(id, _logs[id].Keeping(writes) with { HasAlarm = false });
        }
        return world.Elect();
    }

    private TransactionWorld Elect()
    {
        var epoch = _coordinator.Epoch + 1;
        return Coordinate(new TermBegan(epoch) { LastConnection = _clients.Max(client => client.Connection) })
            .Coordinate(new TransactionsRead(
                epoch, [.. _logs.Select((log, id) => new TransactionRecord(NameOfId(id), log.Committed))]))
            .Coordinate(new LoadFinished(epoch));
    }

    private TransactionWorld OnVerify(Message question)
    {
        var step = new TransactionNode(_coordinator).Take(_cores.Coordinator, RequestOf(question));
        if (step.Replies is not [var reply, ..]) return this;
        var error = reply.Error == TransactionError.ProducerFenced
            ? (short)ReplicaError.InvalidProducerEpoch
            : (short)reply.Error;
        var world = this with
        {
            _coordinator = step.Node.State,
            _steps = _steps.Push((step.Input, step.Taken.Effects)),
            Breach = Breach ?? Judge(step),
        };
        return world.Sending(question with { Kind = MessageKind.Verified, Error = error });
    }

    private TransactionWorld OnDelayMarker(Message marker) =>
        Without(marker).Sending(marker with { IsLate = true })
            .OnMarkerAnswered(marker, (short)ReplicaError.RequestTimedOut);

    private TransactionWorld OnMarkerAnswered(Message marker, short error)
    {
        var result = TransactionCoordinator.ResultOf((ReplicaError)error);
        return Coordinate(
            new MarkerAnswered(marker.CoordinatorEpoch, NameOfId(marker.Client), new(Topic, marker.Partition), result));
    }

    private TransactionWorld With(int id, CoordinatorLog log) => this with { _logs = _logs.SetItem(id, log) };
}
