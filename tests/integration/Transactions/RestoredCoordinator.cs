using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Transactions;

/// <summary>Restores a hot backup that has the coordinator's log from before a producer's restart, and the topic from
/// after it, with a transaction open.</summary>
public sealed class RestoredCoordinator : TransactionalBroker
{
    private const string Interval = "transaction.abort.timed.out.transaction.cleanup.interval.ms";

    [Theory, InlineData(11), InlineData(12), Trait("Rule", "REPL-TXN-10"), Trait("Rule", "TXN-VERIFY-2")]
    public async Task A_producer_that_gets_the_same_epoch_does_not_continue_the_unknown_transaction(short version)
    {
        var earlier = await RestoreWithOpenTransaction($"{Interval}=3600000");
        var producer = await Init();
        Assert.Equal((earlier.ProducerId, earlier.ProducerEpoch), (producer.ProducerId, producer.ProducerEpoch));
        if (version < 12) await Add(producer, Topic);

        Assert.Equal(ErrorCode.TransactionAbortable, await Write(producer, version: version));
        Assert.Equal(ErrorCode.TransactionAbortable, await CommitOffset(producer));
    }

    [Fact, Trait("Rule", "REPL-TXN-12")]
    public async Task A_later_producer_epoch_does_not_commit_the_unknown_transaction()
    {
        await RestoreWithOpenTransaction($"{Interval}=3600000");
        await Init();
        var producer = await Init();
        await Add(producer, Topic);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, await Write(producer));
    }

    [Fact, Trait("Rule", "TXN-HANG-1")]
    public async Task The_leader_aborts_the_unknown_transaction_and_the_next_one_commits()
    {
        await RestoreWithOpenTransaction($"{Interval}=10");
        await Until(async () => await ReadCommitted() == (2, 1));

        await Init();
        var producer = await Init();
        await Add(producer, Topic);
        Assert.Equal((ErrorCode.None, ErrorCode.None), (await Write(producer), await End(producer, commit: true)));
        await Until(async () => await ReadCommitted() == (4, 1));
    }

    [Fact, Trait("Rule", "TXN-HANG-1")]
    public async Task The_offsets_of_the_unknown_transaction_stop_being_unstable()
    {
        await RestoreWithOpenTransaction($"{Interval}=10");

        await Until(async () => await StableOffset() is { Error: ErrorCode.None, Offset: -1 });
    }

    [Fact, Trait("Tier", "Full"), Trait("Rule", "REPL-TXN-10")]
    public async Task A_producer_on_librdkafka_aborts_its_first_transaction_and_commits_the_second()
    {
        await RestoreWithOpenTransaction($"{Interval}=3600000");
        var patience = TimeSpan.FromSeconds(60);
        using var producer = new Confluent.Kafka.ProducerBuilder<Confluent.Kafka.Null, string>(
            [new("bootstrap.servers", $"127.0.0.1:{PortOf(1)}"), new("transactional.id", Id)])
            .SetLogHandler((_, _) => { }).Build();

        var refusal = await Testing.Users.OnOwnThread(() =>
        {
            producer.InitTransactions(patience);
            var first = Record.Exception(Transact);
            if (first is not null) producer.AbortTransaction(patience);
            Transact();
            return first;
        });

        Assert.IsType<Confluent.Kafka.KafkaTxnRequiresAbortException>(refusal);
        await Until(async () => await ReadCommitted() == (4, 1));

        void Transact()
        {
            producer.BeginTransaction();
            producer.Produce(Topic, new() { Value = "new" });
            producer.CommitTransaction(patience);
        }
    }

    private async Task<ErrorCode> CommitOffset(InitProducerIdResponse producer) =>
        (await Broker.Send(Apis.TxnOffsetCommit, new()
        {
            TransactionalId = Id,
            GroupId = Group,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            Topics = [new() { Name = Topic, Partitions = [new() { Offset = 5 }] }],
        }, 5)).Topics[0].Partitions[0].Error;

    private async Task<OffsetFetchPartitionResult> StableOffset() => (await Broker.Send(Apis.OffsetFetch,
        new() { GroupId = Group, Topics = [new() { Name = Topic, Partitions = [0] }], RequireStable = true }, 7))
        .Topics[0].Partitions[0];

    private async Task<InitProducerIdResponse> RestoreWithOpenTransaction(params string[] settings)
    {
        await Begin();
        await Init();
        await Stop(1);
        Copy(Folder.At("1"), Folder.At("backup"));
        await Resume();
        var producer = await Init();
        await Add(producer, Topic);
        Assert.Equal(ErrorCode.None, await Write(producer));
        await CommitOffset(producer);
        Assert.Equal(ErrorCode.UnstableOffsetCommit, (await StableOffset()).Error);
        await Stop(1);

        foreach (var topic in (string[])[Topic, InternalTopics.ConsumerOffsets])
            Copy(Folder.At($"1/{topic}-0"), Folder.At($"backup/{topic}-0"));
        Directory.Delete(Folder.At("1"), recursive: true);
        Directory.Move(Folder.At("backup"), Folder.At("1"));
        await File.WriteAllTextAsync(Folder.At($"1/{RestoredFolder.Mark}"), "");
        await Resume(settings);
        return producer;
    }

    private async Task Resume(params string[] settings)
    {
        Broker = await Start(1, settings);
        await UntilCoordinating();
        await Until(async () => (await Fetch(Broker, Topic)).Error == ErrorCode.None);
    }

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy, overwrite: true);
        }
    }
}
