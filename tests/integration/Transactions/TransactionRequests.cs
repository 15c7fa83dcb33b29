using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Transactions;

public sealed class TransactionRequests : TransactionalBroker
{
    [Fact, Trait("Rule", "TXN-LOAD-1")]
    public async Task An_open_transaction_survives_a_restart_and_hides_its_records_until_it_commits()
    {
        await Begin();
        var producer = await Init();
        Assert.Equal([None], await Add(producer, Topic));
        Assert.Equal(None, await Write(producer));
        await Restart();

        var open = await Describe();
        Assert.Equal(("Ongoing", producer.ProducerId, Topic), (open.State, open.ProducerId, open.Topics[0].Name));
        Assert.Equal((0, 0), await ReadCommitted());
        Assert.Equal(None, await End(producer, commit: true));
        await UntilState("CompleteCommit");
        Assert.Equal((2, 0), await ReadCommitted());
        Assert.Equal(None, await End(producer, commit: true));
        Assert.Equal(InvalidTxnState, await End(producer, commit: false));
    }

    [Fact, Trait("Rule", "LOG-TXN-3")]
    public async Task Fetch_lists_the_aborted_transactions_that_have_left_the_memory()
    {
        const int Aborts = 2 * LogProducers.AbortsKept + 10;
        await Begin();
        var producer = await Init();
        for (var n = 0; n < Aborts; n++)
        {
            await Until(async () => await Add(producer, Topic) is [None]);
            Assert.Equal((None, None), (await Write(producer, n), await End(producer, commit: false)));
        }
        await UntilState("CompleteAbort");

        Assert.Equal((2 * Aborts, Aborts), await ReadCommitted());
        await Restart();
        Assert.Equal((2 * Aborts, Aborts), await ReadCommitted());
    }

    [Fact, Trait("Rule", "TXN-INIT-1"), Trait("Rule", "TXN-INIT-2")]
    public async Task A_new_instance_aborts_the_open_transaction_and_fences_the_old_one()
    {
        await Begin();
        var old = await Init();
        await Add(old, Topic);
        await Write(old);

        var next = await Init();
        Assert.Equal((None, old.ProducerId, 2), (next.Error, next.ProducerId, (int)next.ProducerEpoch));
        Assert.Equal((2, 1), await ReadCommitted());
        Assert.Equal(InvalidProducerEpoch, await Write(old, sequence: 1));
        Assert.Equal(ProducerFenced, await End(old, commit: true));
        Assert.Equal(InvalidProducerEpoch, await End(old, commit: true, version: 1));
        Assert.Equal(ProducerFenced, (await Init(current: old)).Error);

        Assert.Equal(3, (await Init(current: next)).ProducerEpoch);
        await Restart();
        Assert.Equal(3, (await Init(current: next)).ProducerEpoch);
    }

    [Fact, Trait("Rule", "TXN-ADD-1")]
    public async Task AddPartitionsToTxn_adds_no_partition_if_one_is_invalid()
    {
        await Begin();
        var producer = await Init();

        Assert.Equal([TopicAuthorizationFailed, UnknownTopicOrPartition, OperationNotAttempted],
            await Add(producer, InternalTopics.ConsumerOffsets, "missing", Topic));
        Assert.Equal("Empty", (await Describe()).State);
        Assert.Equal([InvalidProducerIdMapping], await Add(new() { ProducerId = 77, ProducerEpoch = 0 }, Topic));
    }

    [Theory, InlineData(true, 10, InvalidTxnState), InlineData(true, 11, TransactionAbortable)]
    [InlineData(false, 11, None)]
    [Trait("Rule", "TXN-VERIFY-1"), Trait("Setting", "transaction.partition.verification.enable")]
    public async Task A_batch_for_a_partition_outside_the_transaction_is_refused(
        bool verifies, short version, ErrorCode error)
    {
        await Begin($"transaction.partition.verification.enable={verifies}");
        Assert.Equal(error, await Write(await Init(), version: version));
    }

    [Fact, Trait("Rule", "TXN-MARK-1")]
    public async Task A_transaction_completes_although_its_topic_is_deleted()
    {
        await Begin();
        var producer = await Init();
        await Add(producer, Topic);
        await Write(producer);
        await Broker.Send(Apis.DeleteTopics, new DeleteTopicsRequest { Names = [Topic], TimeoutMs = 60_000 });

        Assert.Equal(None, await End(producer, commit: true));
        await UntilState("CompleteCommit");
    }

    [Theory, InlineData(true, 5), InlineData(false, -1), Trait("Rule", "TXN-OFFSETS-2"), Trait("Rule", "TXN-OFFSETS-4")]
    public async Task An_offset_is_unstable_until_its_transaction_ends_also_after_a_restart(bool commit, long offset)
    {
        await Begin();
        var producer = await Init();
        Assert.Equal(TransactionAbortable, await CommitOffset(producer));
        var added = await Broker.Send(Apis.AddOffsetsToTxn, new AddOffsetsToTxnRequest
        {
            TransactionalId = Id,
            ProducerId = producer.ProducerId,
            GroupId = Group,
        });
        Assert.Equal((None, None), (added.Error, await CommitOffset(producer)));
        await Restart();

        Assert.Equal((UnstableOffsetCommit, -1), await FetchOffset(requiresStable: true));
        Assert.Equal((None, -1), await FetchOffset(requiresStable: false));
        await End(producer, commit);
        await UntilState(commit ? "CompleteCommit" : "CompleteAbort");
        Assert.Equal((None, offset), await FetchOffset(requiresStable: true));
        await Restart();
        Assert.Equal((None, offset), await FetchOffset(requiresStable: true));
    }

    [Fact]
    public async Task Transactions_are_listed_by_state_producer_and_age()
    {
        await Begin();
        var producer = await Init();
        await Add(producer, Topic);

        var listed = await List(new() { StateFilters = ["Ongoing", "Dead", "Odd"] });
        Assert.Equal([(Id, "Ongoing")], listed.Transactions.Select(t => (t.TransactionalId, t.State)));
        Assert.Equal(["Odd"], listed.UnknownStateFilters);
        Assert.Single((await List(new() { ProducerIdFilters = [producer.ProducerId] })).Transactions);
        Assert.Empty((await List(new() { StateFilters = ["Odd"] })).Transactions);
        Assert.Empty((await List(new() { ProducerIdFilters = [77] })).Transactions);
        Assert.Empty((await List(new() { DurationFilter = 3_600_000 })).Transactions);

        Task<ListTransactionsResponse> List(ListTransactionsRequest r) => Broker.Send(Apis.ListTransactions, r);
    }

    [Fact, Trait("Rule", "TXN-TIMEOUT-1"), Trait("Setting", "transaction.max.timeout.ms")]
    [Trait("Setting", "transaction.abort.timed.out.transaction.cleanup.interval.ms")]
    public async Task A_transaction_that_outlasts_its_timeout_is_aborted()
    {
        await Begin("transaction.max.timeout.ms=10", "transaction.abort.timed.out.transaction.cleanup.interval.ms=10");
        Assert.Equal(InvalidTransactionTimeout, (await Init(timeoutMs: 11)).Error);

        // With the default interval, seven timeouts in a row would take longer than the test may.
        await Task.Run(async () =>
        {
            for (var round = 0; round < 8; round++)
            {
                var producer = await Init(timeoutMs: 10);
                await Add(producer, Topic);
                await UntilState("CompleteAbort");
                Assert.Equal(ProducerFenced, await End(producer, commit: true));
            }
        }).WaitAsync(Limit);
    }

    [Fact, Trait("Rule", "TXN-EXPIRE-1"), Trait("Setting", "transactional.id.expiration.ms")]
    [Trait("Setting", "transaction.remove.expired.transaction.cleanup.interval.ms")]
    public async Task An_unused_id_expires_for_good()
    {
        await Begin("transactional.id.expiration.ms=1",
            "transaction.remove.expired.transaction.cleanup.interval.ms=10");
        var producer = await Init();

        await Until(async () => (await Describe()).Error == TransactionalIdNotFound);
        await Restart();
        Assert.Equal([InvalidProducerIdMapping], await Add(producer, Topic));
        Assert.NotEqual(producer.ProducerId, (await Init(current: producer)).ProducerId);
    }

    [Fact, Trait("Setting", "transaction.state.log.num.partitions"), Trait("Setting", "transaction.state.log.min.isr")]
    [Trait("Setting", "transaction.state.log.replication.factor")]
    [Trait("Setting", "transaction.state.log.segment.bytes")]
    public async Task The_settings_shape_the_coordinators_log()
    {
        string[] lines =
        [
            "transaction.state.log.num.partitions=3", "transaction.state.log.replication.factor=2",
            "transaction.state.log.min.isr=2", "transaction.state.log.segment.bytes=5000",
        ];
        var broker = await Start(1, lines);
        await Until(async () => (await Find()).ErrorMessage!.Contains("transaction.state.log.replication.factor"));
        await Start(2, lines);
        await Until(async () => (await Find()).Error == None);

        var topic = await Describe(broker, InternalTopics.TransactionState);
        Assert.Equal([2, 2, 2], topic.Partitions.Select(p => p.Replicas.Length));
        var described = await broker.Send(Apis.DescribeConfigs, new DescribeConfigsRequest
        {
            Resources = [new() { Type = 2, Name = InternalTopics.TransactionState }],
        });
        Assert.Superset(new HashSet<string> { "min.insync.replicas=2", "segment.bytes=5000", "cleanup.policy=compact" },
            described.Results[0].Configs.Select(c => $"{c.Name}={c.Value}").ToHashSet());

        Task<FindCoordinatorResponse> Find() =>
            broker.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = Id, KeyType = 1 });
    }

    [Fact]
    public void A_record_has_the_bytes_of_Kafkas_schema()
    {
        var open = new Transaction(new(7, 2), TransactionPhase.Ongoing, 9, [new("t", 3)], StartedMs: 4, UpdatedMs: 5);

        Assert.Equal("0000" + "000178", Convert.ToHexString(TransactionRecords.KeyOf("x")));
        Assert.Equal("0000" + "0000000000000007" + "0002" + "00000009" + "01" + "00000001" + "000174" + "00000001"
            + "00000003" + "0000000000000005" + "0000000000000004",
                Convert.ToHexString(TransactionRecords.ValueOf(open)));

        var ended = open with { Phase = TransactionPhase.CompleteCommit, Partitions = [], Former = new(6, 1) };
        Assert.Equal("0001" + "0000000000000007" + "0002" + "00000009" + "04" + "01" + "0000000000000005"
            + "0000000000000004" + "02" + "0008" + "0000000000000006" + "0202" + "0002",
                Convert.ToHexString(TransactionRecords.ValueOf(ended, flexible: true)));
    }

    private async Task<ErrorCode> CommitOffset(InitProducerIdResponse producer) =>
        (await Broker.Send(Apis.TxnOffsetCommit, new TxnOffsetCommitRequest
        {
            TransactionalId = Id,
            GroupId = Group,
            ProducerId = producer.ProducerId,
            Topics = [new() { Name = Topic, Partitions = [new() { Offset = 5 }] }],
        })).Topics[0].Partitions[0].Error;

    private async Task<(ErrorCode, long)> FetchOffset(bool requiresStable)
    {
        var fetched = (await Broker.Send(Apis.OffsetFetch, new OffsetFetchRequest
        {
            GroupId = Group,
            Topics = [new() { Name = Topic, Partitions = [0] }],
            RequireStable = requiresStable,
        })).Topics[0].Partitions[0];
        return (fetched.Error, fetched.Offset);
    }
}
