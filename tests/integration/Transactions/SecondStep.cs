using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Replication.Transactions;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Transactions;

/// <summary>Tests the second step of KIP-890, in which each transaction has an epoch of its own.</summary>
public sealed class SecondStep : TransactionalBroker
{
    private KafkaConnection _leader = null!;
    private Guid _topicId;

    /// <summary>These are the late messages of <c>zoo F1</c>, <c>zoo F3</c> and <c>txn39-late-marker</c>.</summary>
    [Fact, Trait("Rule", "TXN-END-2"), Trait("Rule", "TXN-ADD-2"), Trait("Rule", "REPL-TXN-5")]
    public async Task A_late_EndTxn_Produce_or_WriteTxnMarkers_does_not_affect_the_next_transaction()
    {
        await Begin();
        _leader = await Start(2);
        await Create(Broker, "remote", [2]);
        await UntilLeader(_leader, "remote", 2);
        _topicId = (await Describe(_leader, "remote")).TopicId;
        var first = await Identity();
        Assert.Equal(None, await Send(first));
        var (error, second) = await End(first, commit: true);
        Assert.Equal((None, first with { Epoch = 1 }), (error, second));
        Assert.Equal(None, await Send(second));

        Assert.Equal(ProducerFenced, (await End(first, commit: true)).Error);
        Assert.Equal(InvalidProducerEpoch, await Send(first, sequence: 1));
        TxnMarker repeated = new()
        {
            ProducerId = second.Id,
            ProducerEpoch = second.Epoch,
            Committed = true,
            CoordinatorEpoch = 100,
            TransactionVersion = 2,
            Topics = [new() { Name = "remote", Partitions = [0] }],
        };
        var marked = await _leader.Send(Apis.WriteTxnMarkers, new() { Markers = [repeated] });
        Assert.Equal(InvalidProducerEpoch, marked.Markers[0].Topics[0].Partitions[0].Error);

        Assert.Equal((None, "Ongoing"), (await Send(second, sequence: 1), (await Describe()).State));
        Assert.Equal(None, (await End(second, commit: false)).Error);
        await UntilState("CompleteAbort");
        var read = FetchOf("remote");
        read.IsolationLevel = 1;
        using var response = await _leader.Send(Apis.Fetch, read);
        var partition = response.Topics[0].Partitions[0];
        Assert.Equal((5, 2), (partition.LastStableOffset, Assert.Single(partition.AbortedTransactions!).FirstOffset));
    }

    [Fact, Trait("Rule", "TXN-ADD-2"), Trait("Rule", "TXN-END-2")]
    public async Task Produce_and_TxnOffsetCommit_add_partitions_implicitly_and_EndTxn_is_idempotent()
    {
        await BeginAlone("transaction.partition.verification.enable=false");
        var first = await Identity();
        Assert.Equal(InvalidTxnState, (await End(first, commit: true)).Error);
        Assert.Equal((None, None), (await Send(first), await CommitOffset(first)));
        Assert.Equal([InternalTopics.ConsumerOffsets, Topic], (await Describe()).Topics.Select(t => t.Name));
        var ended = await End(first, commit: true);
        await UntilState("CompleteCommit");
        await Restart();

        Assert.Equal(ended, await End(first, commit: true));
        Assert.Equal(InvalidTxnState, (await End(first, commit: false)).Error);
        Assert.Equal(InvalidProducerEpoch, await CommitOffset(first));
        Assert.Equal((2, 0), await ReadCommitted());
        var offsets = await Broker.Send(Apis.OffsetFetch, new() { GroupId = Group, Topics = null });
        Assert.Equal(5, offsets.Topics[0].Partitions[0].Offset);
        Assert.Equal((None, first with { Epoch = 2 }), await End(ended.Next, commit: false));

        (_leader, _topicId) = (Broker, Guid.NewGuid());
        Assert.Equal(UnknownTopicId, await Send(first));
    }

    [Fact, Trait("Rule", "TXN-END-2"), Trait("Rule", "TXN-INIT-3")]
    public async Task EndTxn_returns_a_new_producer_id_when_the_producer_epoch_is_exhausted()
    {
        await BeginAlone();
        ProducerIdentity last = new(77_000, short.MaxValue - 1);
        await Plant(new(last, TransactionPhase.Empty, 60_000, [], -1, Clock.WallMs));

        Assert.Equal(None, await Send(last));
        var (error, next) = await End(last, commit: true);
        Assert.Equal((None, true, 0), (error, next.Id >= 0 && next.Id != last.Id, (int)next.Epoch));
        Assert.Equal((None, next), await End(last, commit: true));
        Assert.Equal((2, 0), await ReadCommitted());
        Assert.Equal(None, await Send(next));
    }

    [Fact, Trait("Rule", "TXN-TIMEOUT-1"), Trait("Rule", "TXN-END-2")]
    public async Task After_a_timeout_the_next_coordinator_lets_the_producer_abort_but_neither_write_nor_commit()
    {
        await BeginAlone("transaction.abort.timed.out.transaction.cleanup.interval.ms=10");
        var granted = await Init(timeoutMs: 1);
        ProducerIdentity first = new(granted.ProducerId, granted.ProducerEpoch);
        await Add(granted, Topic);
        await UntilState("CompleteAbort");
        await Restart();
        _leader = Broker;

        Assert.Equal((InvalidProducerEpoch, InvalidProducerEpoch), (await Send(first), await CommitOffset(first)));
        Assert.Equal(InvalidTxnState, (await End(first, commit: true)).Error);
        Assert.Equal((None, first with { Epoch = 1 }), await End(first, commit: false));
    }

    [Fact, Trait("Rule", "TXN-ADD-2")]
    public async Task TxnOffsetCommit_for_an_unknown_topic_opens_no_transaction()
    {
        await BeginAlone();
        Assert.Equal(UnknownTopicOrPartition, await CommitOffset(await Identity(), "missing"));
        Assert.Equal("Empty", (await Describe()).State);
    }

    private async Task BeginAlone(params string[] settings)
    {
        await Begin(settings);
        (_leader, _topicId) = (Broker, (await Describe(Broker, Topic)).TopicId);
    }

    private async Task Plant(Transaction stored)
    {
        using var batch = new BatchBuilder(100);
        TransactionRecords.Add(batch, new(Id, stored), Clock.WallMs);
        using var admin = await KafkaConnection.ConnectAsync(
            Network, "127.0.0.1", PortOf(1), InternalTopics.AdminClientId, default);
        var written = await Produce(admin, InternalTopics.TransactionState, batch.Seal(Compression.None).ToArray());
        Assert.Equal(None, written.Error);
        await Restart();
        _leader = Broker;
    }

    private async Task<ProducerIdentity> Identity()
    {
        var granted = await Init();
        return new(granted.ProducerId, granted.ProducerEpoch);
    }

    /// <summary>Like any producer, it tries again while the coordinator is busy.</summary>
    private async Task<ErrorCode> Send(ProducerIdentity producer, int sequence = 0)
    {
        using var batch = new BatchBuilder(100);
        batch.Add(null, [1], [], Clock.WallMs);
        Records records = new(batch.SealTransactional(default, new(producer.Id, producer.Epoch, sequence)).ToArray());
        ProduceTopic topic = new() { TopicId = _topicId, Partitions = [new() { Records = records }] };
        ProduceRequest request = new() { TransactionalId = Id, Acks = -1, TimeoutMs = 60_000, Topics = [topic] };
        ProduceTopicResult result = new();
        await Until(async () =>
            (result = (await _leader.Send(Apis.Produce, request, 13)).Topics[0]).Partitions[0].Error
                is not (NotEnoughReplicas or NotLeaderOrFollower));
        Assert.Equal(_topicId, result.TopicId);
        return result.Partitions[0].Error;
    }

    private async Task<(ErrorCode Error, ProducerIdentity Next)> End(ProducerIdentity producer, bool commit)
    {
        var ended = await Broker.Send(Apis.EndTxn, new()
        {
            TransactionalId = Id,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            Committed = commit,
        }, 5);
        return (ended.Error, new(ended.ProducerId, ended.ProducerEpoch));
    }

    private async Task<ErrorCode> CommitOffset(ProducerIdentity producer, string topic = Topic) =>
        (await Broker.Send(Apis.TxnOffsetCommit, new()
        {
            TransactionalId = Id,
            GroupId = Group,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            Topics = [new() { Name = topic, Partitions = [new() { Offset = 5 }] }],
        }, 5)).Topics[0].Partitions[0].Error;
}
