using Reference.Checking.Observed;
using Reference.Clients.Kafka;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Chaos.TransactionChecker;

namespace Reference.Chaos;

/// <summary>A transactional producer that commits, aborts, or walks away from its transactions. Each of them also
/// commits its own number as an offset of the group that has the producer's name.</summary>
/// <remarks>After any error the producer asks for a new epoch, as an application does that closes its producer. So no
/// request that is still under way can join the next transaction. If the cluster has the second step of KIP-890,
/// about half of the producer's instances use it.</remarks>
internal sealed class TransactionWriter(string id, ClusterClient cluster, Pace pace, int seed, Checker checker)
{
    private const int TimeoutMs = 4000, TransactionMs = 3000, RetryMs = 200;
    private const sbyte GroupKey = 0, TransactionKey = 1;
    private const int AddingProduce = 12, AddingOffsetCommit = 5, RaisingEnd = 5;

    private readonly Random _random = new(seed);
    private BatchSequence? _next;
    private long _lastCommitted = -1;
    private long? _overtaken;
    private int _coordinator, _acknowledged;
    private bool _usesSecondStep;

    /// <summary>The number of this producer's commits that were acknowledged.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>Whether to send batches after an abort, offsets for a member that doesn't exist, and offsets outside
    /// of a transaction while it is open.</summary>
    public bool Misbehaves { get; init; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var before = Acknowledged;
            try
            {
                await TransactAsync();
            }
            catch (Exception e) when (e is IOException or KafkaException)
            {
                if (e is KafkaException { Error: ErrorCode.UnknownServerError or ErrorCode.InvalidRequest }) throw;
                _next = null;
            }
            // Only commits count as progress, so a long pause follows only those.
            var pauseMs = _next is null ? RetryMs : Acknowledged > before ? pace.TransactionMs : 1;
            await cluster.Clock.Delay(pace.Stretch(pauseMs), CancellationToken.None);
        }
    }

    /// <summary>Judges the group's offset, once no transaction is open any more.</summary>
    public async Task ReadOffsetAsync()
    {
        var offset = (await new AdminClient(cluster).CommittedOffsetsAsync(id)).GetValueOrDefault(new(Topic, 0), -1);
        if (offset >= 0) checker.Transactions.See(offset, Sighting.Read);
        checker.Report(SeenGroup.None.Commit(id, _lastCommitted).Fetch(id, offset));
    }

    private async Task TransactAsync()
    {
        var producer = _next ?? await InitAsync();
        var (number, pid, epoch) = (checker.Transactions.Begin(), producer.ProducerId, producer.ProducerEpoch);
        _next = null;
        for (var partition = 0; partition < Partitions; partition++)
        {
            var stalls = _random.Next(60) == 0;
            if (stalls) await cluster.Clock.Delay(TransactionMs * 3 / 2, default);
            if (stalls && _usesSecondStep && number % 2 == 0)
            {
                _next = await EndAsync(producer, commits: false);
                return;
            }
            if (!_usesSecondStep) await AddAsync(partition, pid, epoch);
            await ProduceAsync(partition, producer, number);
        }
        await CommitOffsetAsync(pid, epoch, number);

        // The next epoch or the timeout ends a transaction that its producer has left.
        if (_random.Next(15) == 0) return;
        var commits = _random.Next(4) > 0;
        if (commits) checker.Transactions.See(number, Sighting.CommitRequested);
        var next = await EndAsync(producer, commits);
        if (!commits && Misbehaves && _random.Next(2) == 0)
        {
            await cluster.Clock.Delay(_random.Next(RetryMs), default);
            await ProduceAsync(0, producer.After(1), number);
            return;
        }
        _next = next;
        if (!commits) return;
        checker.Transactions.See(_lastCommitted = number, Sighting.CommitAcknowledged);
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Returns how the next transaction begins.</summary>
    private async Task<BatchSequence> EndAsync(BatchSequence producer, bool commits)
    {
        var (pid, epoch, _) = producer;
        var ended = await Ask(_coordinator, Apis.EndTxn,
            new() { TransactionalId = id, ProducerId = pid, ProducerEpoch = epoch, Committed = commits }, RaisingEnd);
        Expect(ended.Error);
        return _usesSecondStep ? new(ended.ProducerId, ended.ProducerEpoch, 0) : producer.After(1);
    }

    private async Task<BatchSequence> InitAsync()
    {
        await cluster.RefreshAsync([Topic]);
        _coordinator = await FindAsync(TransactionKey);
        _usesSecondStep = _random.Next(2) == 0 && await IsSecondStepOnAsync();
        var granted = await Ask(_coordinator, Apis.InitProducerId,
            new() { TransactionalId = id, TransactionTimeoutMs = TransactionMs });
        Expect(granted.Error);
        return new(granted.ProducerId, granted.ProducerEpoch, 0);
    }

    private async Task<bool> IsSecondStepOnAsync() =>
        (await Ask(_coordinator, Apis.ApiVersions, new() { ClientSoftwareName = "chaos", ClientSoftwareVersion = "1" }))
        .FinalizedFeatures.Any(feature => feature is { Name: "transaction.version", MaxVersionLevel: >= 2 });

    private async Task AddAsync(int partition, long pid, short epoch) =>
        Expect((await Ask(_coordinator, Apis.AddPartitionsToTxn, new()
        {
            TransactionalId = id,
            ProducerId = pid,
            ProducerEpoch = epoch,
            Topics = [new() { Name = Topic, Partitions = [partition] }],
        })).Topics[0].Partitions[0].Error);

    private async Task ProduceAsync(int partition, BatchSequence sequence, long number)
    {
        using var batch = new BatchBuilder(256);
        batch.Add(hasKey: false, [], hasValue: true, BitConverter.GetBytes(number), cluster.Clock.WallMs);
        var records = new Records(batch.SealTransactional(Compression.None, sequence).ToArray());
        Expect((await Ask(cluster.LeaderOf(Topic, partition), Apis.Produce, new()
        {
            TransactionalId = id,
            Acks = -1,
            TimeoutMs = TransactionMs,
            Topics = [new() { Name = Topic, Partitions = [new() { Index = partition, Records = records }] }],
        }, AddingProduce)).Topics[0].Partitions[0].Error);
    }

    private async Task CommitOffsetAsync(long pid, short epoch, long number)
    {
        if (!_usesSecondStep)
            Expect((await Ask(_coordinator, Apis.AddOffsetsToTxn,
                new() { TransactionalId = id, ProducerId = pid, ProducerEpoch = epoch, GroupId = id })).Error);
        var (isZombie, coordinator) = (Misbehaves && _random.Next(20) == 0, await FindAsync(GroupKey));
        Expect((await Ask(coordinator, Apis.TxnOffsetCommit, new()
        {
            TransactionalId = id,
            GroupId = id,
            ProducerId = pid,
            ProducerEpoch = epoch,
            MemberId = isZombie ? "gone" : "",
            GenerationId = isZombie ? 1 : -1,
            Topics = [new() { Name = Topic, Partitions = [new() { Offset = number }] }],
        }, AddingOffsetCommit)).Topics[0].Partitions[0].Error);
        if (isZombie)
            checker.Report(Property.ImpostorsAreRefused.Broken(Harm.NotFenced,
                $"group {id} took an offset in a transaction from a member that it doesn't have"));
        if (Misbehaves) await OvertakeAsync(coordinator, pid, epoch, 2 * number);
    }

    /// <summary>Commits an offset of a second partition in the transaction, and then a later one outside. The end of
    /// the transaction mustn't bring back the first.</summary>
    private async Task OvertakeAsync(int coordinator, long pid, short epoch, long offset)
    {
        if (_overtaken is { } old)
        {
            _overtaken = null;
            var fetched = await Ask(coordinator, Apis.OffsetFetch,
                new() { GroupId = id, Topics = [new() { Name = Topic, Partitions = [1] }] });
            if (fetched.Topics is [{ Partitions: [var shown] }] && shown.Offset == old)
                checker.Report(SeenGroup.None.Commit(id, old + 1).Fetch(id, old));
        }
        if (_random.Next(4) > 0) return;
        Expect((await Ask(coordinator, Apis.TxnOffsetCommit, new()
        {
            TransactionalId = id,
            GroupId = id,
            ProducerId = pid,
            ProducerEpoch = epoch,
            Topics = [new() { Name = Topic, Partitions = [new() { Index = 1, Offset = offset }] }],
        }, AddingOffsetCommit)).Topics[0].Partitions[0].Error);
        Expect((await Ask(coordinator, Apis.OffsetCommit, new()
        {
            GroupId = id,
            Topics = [new() { Name = Topic, Partitions = [new() { Index = 1, Offset = offset + 1 }] }],
        })).Topics[0].Partitions[0].Error);
        _overtaken = offset;
    }

    private async Task<int> FindAsync(sbyte keyType)
    {
        var found = await Ask(_random.Next(FaultPlan.PerKind) + 1, Apis.FindCoordinator,
            new() { Key = id, KeyType = keyType });
        Expect(found.Error);
        return found.NodeId;
    }

    private Task<TResponse> Ask<TRequest, TResponse>(int broker, Api<TRequest, TResponse> api, TRequest request,
        int? versionOfSecondStep = null)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        cluster.AskOnceAsync(broker, api, request, TimeoutMs, _usesSecondStep ? versionOfSecondStep : null);

    private void Expect(ErrorCode error)
    {
        if (error != ErrorCode.None) throw new KafkaException(error, $"a transaction of {id}");
    }
}
