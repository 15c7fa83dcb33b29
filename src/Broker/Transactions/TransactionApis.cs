using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Broker.Transactions;

/// <summary>Handles the requests with which producers run transactions, and leaders verify them.</summary>
internal sealed class TransactionApis(BrokerCluster cluster, TransactionHost host, ProducerIds producerIds,
    CoordinatorLookup lookup, PeerRequests peers, IClock clock)
{
    private const short FirstVersionWithFenced = 2, FirstInitVersionWithFenced = 4, FirstVersionForBrokers = 4;
    private const short FirstVersionOfSecondStep = 5;

    /// <summary>A leader's requests for all its producers share a connection, so a busy id may hold up one of them only
    /// briefly. The leader then asks again.</summary>
    private const int BrokerHoldMs = 100, AttemptsToAdd = 10;

    /// <summary>What this broker asks coordinators about the partitions that it leads.</summary>
    private Batcher<(TransactionClaim, ProducerIdentity), PartitionId, Dictionary<PartitionId, ErrorCode>> Claims =>
        LazyInitializer.EnsureInitialized(ref field, () => new(VerifyAllAsync));

    /// <summary>What leaders ask this broker's coordinators to add.</summary>
    private Batcher<(string, ProducerIdentity), PartitionId, Reply> Additions =>
        LazyInitializer.EnsureInitialized(ref field, () => new((to, partitions) => AddAsync(to, partitions, 0)));

    public async Task<InitProducerIdResponse> InitAsync(InitProducerIdRequest r, Caller caller)
    {
        if (r.ProducerId < 0 != r.ProducerEpoch < 0) return new() { Error = ErrorCode.InvalidRequest };
        if (r.TransactionalId is not { Length: > 0 } id) return await producerIds.AnswerAsync(r).ConfigureAwait(false);
        if (await producerIds.NextAsync().ConfigureAwait(false) is not { } spare)
            return new() { Error = ErrorCode.CoordinatorNotAvailable };

        ProducerIdentity? current = r.ProducerId < 0 ? null : new(r.ProducerId, r.ProducerEpoch);
        var reply = await Ask(id, (token, now) => new InitRequested(
            token, id, r.TransactionTimeoutMs, current, spare, now)
        {
            Connection = caller.Connection,
        }).ConfigureAwait(false);
        return new()
        {
            Error = ErrorOf(reply, caller.Version >= FirstInitVersionWithFenced),
            ProducerId = reply.Producer.Id,
            ProducerEpoch = reply.Producer.Epoch,
        };
    }

    /// <summary>Handles AddPartitionsToTxn. Producers send the versions up to 3, and brokers the later ones.</summary>
    public async Task<AddPartitionsToTxnResponse> AddPartitionsAsync(AddPartitionsToTxnRequest r, Caller caller)
    {
        var version = caller.Version;
        await cluster.WaitForMetadataAsync().ConfigureAwait(false);
        if (version >= FirstVersionForBrokers)
            return new()
            {
                Transactions = await Task.WhenAll([.. r.Transactions.Select(t => AddAsync(t, version))])
                    .ConfigureAwait(false),
            };
        TransactionPartitions one = new()
        {
            TransactionalId = r.TransactionalId,
            ProducerId = r.ProducerId,
            ProducerEpoch = r.ProducerEpoch,
            Topics = r.Topics,
        };
        return new() { Topics = (await AddAsync(one, version, caller.Connection).ConfigureAwait(false)).Topics };
    }

    /// <summary>Handles AddOffsetsToTxn, which adds the group's partition of the offsets topic.</summary>
    public async Task<AddOffsetsToTxnResponse> AddOffsetsAsync(AddOffsetsToTxnRequest r, Caller caller)
    {
        await lookup.EnsureAsync(InternalTopics.ConsumerOffsets).ConfigureAwait(false);
        if (CoordinatorLookup.PartitionOf(cluster.View, InternalTopics.ConsumerOffsets, r.GroupId) is not { } partition)
            return new() { Error = ErrorCode.CoordinatorLoadInProgress };
        var reply = await AddAsync((r.TransactionalId, new(r.ProducerId, r.ProducerEpoch)), [partition],
            caller.Connection).ConfigureAwait(false);
        return new() { Error = ErrorOf(reply, caller.Version >= FirstVersionWithFenced) };
    }

    public async Task<EndTxnResponse> EndAsync(EndTxnRequest r, Caller caller)
    {
        var raisesEpoch = caller.Version >= FirstVersionOfSecondStep;
        var mayRunOut = raisesEpoch && r.ProducerEpoch + 1 >= host.Settings.LastEpoch;
        if ((mayRunOut ? await producerIds.NextAsync().ConfigureAwait(false) : -1) is not { } spare)
            return new() { Error = ErrorCode.CoordinatorNotAvailable };

        var reply = await Ask(r.TransactionalId, (token, now) => new EndRequested(
            token, r.TransactionalId, new(r.ProducerId, r.ProducerEpoch), r.Committed, now)
        {
            RaisesEpoch = raisesEpoch,
            SpareId = spare,
            Connection = caller.Connection,
        }).ConfigureAwait(false);
        return new()
        {
            Error = ErrorOf(reply, caller.Version >= FirstVersionWithFenced),
            ProducerId = reply.Producer.Id,
            ProducerEpoch = reply.Producer.Epoch,
        };
    }

    /// <summary>Does for TxnOffsetCommit what producers of earlier versions do with AddOffsetsToTxn. Returns the error
    /// for the producer.</summary>
    [Rule("TXN-ADD-2")]
    public async Task<ErrorCode> AddOffsetsAsync(TxnOffsetCommitRequest r, short version)
    {
        var hasOffsets = r.Topics.Any(t =>
            t.Partitions.Any(p => CoordinatorLookup.LeaderOf(cluster.View, new(t.Name, p.Index)) is not null));
        if (version < FirstVersionOfSecondStep || !hasOffsets) return ErrorCode.None;
        if (CoordinatorLookup.PartitionOf(cluster.View, InternalTopics.ConsumerOffsets, r.GroupId) is not { } partition)
            return ErrorCode.NotCoordinator;
        TransactionClaim claim = new(r.TransactionalId, AddsPartition: true);
        return await VerifyAsync(claim, r.ProducerId, r.ProducerEpoch, partition).ConfigureAwait(false) switch
        {
            ErrorCode.NotEnoughReplicas => ErrorCode.CoordinatorNotAvailable,
            ErrorCode.InvalidTxnState => ErrorCode.TransactionAbortable,
            var error => error,
        };
    }

    /// <summary>Asks a producer's coordinator, on whichever broker, whether a partition belongs to its open
    /// transaction, or to add it. Returns the error for the producer: NOT_ENOUGH_REPLICAS makes it try again.</summary>
    [Rule("TXN-ADD-2")]
    public async Task<ErrorCode> VerifyAsync(
        TransactionClaim claim, long producerId, short epoch, PartitionId partition)
    {
        var errors = await Claims.SendAsync((claim, new(producerId, epoch)), partition).ConfigureAwait(false);
        return errors.GetValueOrDefault(partition, ErrorCode.RequestTimedOut) switch
        {
            ErrorCode.None => ErrorCode.None,
            ErrorCode.ProducerFenced => ErrorCode.InvalidProducerEpoch,
            ErrorCode.InvalidProducerIdMapping => ErrorCode.InvalidProducerIdMapping,
            ErrorCode.InvalidTxnState or ErrorCode.InvalidRequest or ErrorCode.TransactionAbortable =>
                ErrorCode.InvalidTxnState,
            _ => ErrorCode.NotEnoughReplicas,
        };
    }

    private async Task<Dictionary<PartitionId, ErrorCode>> VerifyAllAsync(
        (TransactionClaim Claim, ProducerIdentity Producer) of, IEnumerable<PartitionId> partitions)
    {
        var view = cluster.View;
        if (CoordinatorLookup.PartitionOf(view, InternalTopics.TransactionState, of.Claim.Id) is not { } log) return [];
        TransactionPartitions asked = new()
        {
            TransactionalId = of.Claim.Id,
            ProducerId = of.Producer.Id,
            ProducerEpoch = of.Producer.Epoch,
            VerifyOnly = !of.Claim.AddsPartition,
            IsInherited = of.Claim.IsInherited,
            Topics = TransactionRecords.ByTopic(partitions),
        };
        for (var left = asked.VerifyOnly ? 1 : AttemptsToAdd; ; left--)
        {
            var answer = await VerifyAtAsync(CoordinatorLookup.LeaderOf(view, log) ?? -1, asked).ConfigureAwait(false);
            var errors = PartitionErrors.ByPartition(answer?.Topics ?? []);
            if (left == 1 || !errors.ContainsValue(ErrorCode.ConcurrentTransactions)) return errors;
        }
    }

    private async Task<TransactionErrors?> VerifyAtAsync(int coordinator, TransactionPartitions asked)
    {
        try
        {
            if (coordinator == cluster.Self.Value)
                return await AddAsync(asked, FirstVersionForBrokers).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return null; // This broker is closing.
        }
        var response = await peers.AskAsync(coordinator,
            to => to.Send(Apis.AddPartitionsToTxn, new() { Transactions = [asked] }, FirstVersionForBrokers))
            .ConfigureAwait(false);
        return response?.Transactions.FirstOrDefault();
    }

    private async Task<TransactionErrors> AddAsync(TransactionPartitions t, short version, long connection = 0)
    {
        var (id, producer) = (t.TransactionalId, new ProducerIdentity(t.ProducerId, t.ProducerEpoch));
        var results = t.VerifyOnly ? PartitionErrors.OfAsync(t.Topics, VerifyOne) : AddAll();
        return new() { TransactionalId = id, Topics = await results.ConfigureAwait(false) };

        async Task<ErrorCode> VerifyOne(PartitionId partition) => (await Ask(id, (token, now) =>
            new VerifyRequested(token, id, producer, partition, now) { IsInherited = t.IsInherited })
            .ConfigureAwait(false)).Error
            is var error and not TransactionError.InvalidTxnState ? (ErrorCode)error : ErrorCode.TransactionAbortable;

        // One bad partition adds none.
        async Task<TopicErrors[]> AddAll()
        {
            var (view, partitions) = (cluster.View, TransactionRecords.PartitionsOf(t.Topics));
            if (partitions.Any(p => Objection(view, p, version) is not null))
                return PartitionErrors.Of(
                    partitions, p => Objection(view, p, version) ?? ErrorCode.OperationNotAttempted);
            var (isBroker, transaction) = (version >= FirstVersionForBrokers, (id, producer));
            var adding = isBroker
                ? Additions.SendAsync(transaction, partitions)
                : AddAsync(transaction, partitions, connection);
            if (isBroker && !await clock.IsDoneWithin(adding, BrokerHoldMs).ConfigureAwait(false))
                return PartitionErrors.Of(partitions, _ => ErrorCode.ConcurrentTransactions);
            var reply = await adding.ConfigureAwait(false);
            return PartitionErrors.Of(partitions, _ => ErrorOf(reply, version >= FirstVersionWithFenced));
        }
    }

    private Task<Reply> AddAsync(
        (string Id, ProducerIdentity Producer) to, IEnumerable<PartitionId> partitions, long connection)
    {
        var added = partitions.ToImmutableSortedSet();
        // A broker adds a group's partition before the offsets reach it, so their batch is verified like a producer's.
        var unverified = connection > 0 ? added : [.. added.Where(p => p.Topic == InternalTopics.ConsumerOffsets)];
        return Ask(to.Id, (token, now) => new AddRequested(token, to.Id, to.Producer, added, now)
        {
            Connection = connection,
            Unverified = unverified,
        });
    }

    private static ErrorCode? Objection(ClusterView view, PartitionId partition, short version)
    {
        var isForBroker = version >= FirstVersionForBrokers && partition.Topic == InternalTopics.ConsumerOffsets;
        if (InternalTopics.Contains(partition.Topic) && !isForBroker) return ErrorCode.TopicAuthorizationFailed;
        return CoordinatorLookup.LeaderOf(view, partition) is null ? ErrorCode.UnknownTopicOrPartition : null;
    }

    private static ErrorCode ErrorOf(Reply reply, bool knowsFenced) => reply.Error switch
    {
        TransactionError.ReplacedConnection => throw new MalformedRequestException(
            "a request of a transaction has arrived on a connection that its producer may have given up"),
        TransactionError.ProducerFenced when !knowsFenced => ErrorCode.InvalidProducerEpoch,
        var error => (ErrorCode)error,
    };

    private Task<Reply> Ask(string id, Func<long, long, TransactionRequest> request) =>
        CoordinatorLookup.PartitionOf(cluster.View, InternalTopics.TransactionState, id) is { } log
            ? host.Ask(log.Partition, request)
            : Task.FromResult(new Reply(0, TransactionError.NotCoordinator, ProducerIdentity.None));
}
