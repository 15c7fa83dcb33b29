using System.Collections.Concurrent;
using System.Text;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Integration.ZooKeeper.Client;
using Reference.Kernel;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Blob = Reference.Coordination.Blob;

namespace Reference.Integration.Configuration;

/// <summary>Counts what brokers with many partitions do: steps, descriptors, folders and znodes.</summary>
public sealed class ManyPartitions : ConfiguredCluster
{
    private static readonly byte[] Batch = Batches.Of(0, -1, 1000, "a value");

    private readonly ConcurrentQueue<(PartitionId Id, ReplicaInput Input)> _steps = [];

    public ManyPartitions() => Observers = new() { Replicas = (id, _) => [new Recorder(id, _steps)] };

    private static async Task CreateMany(KafkaConnection controller, int partitions, params int[] replicas)
    {
        var response = await controller.Send(Apis.CreateTopics, new CreateTopicsRequest
        {
            TimeoutMs = (int)Limit.TotalMilliseconds,
            Topics = [new()
            {
                Name = "t",
                Assignments = [.. Enumerable.Range(0, partitions)
                    .Select(index => new ReplicaAssignment { Index = index, BrokerIds = replicas })],
            }],
        });
        Assert.Equal(ErrorCode.None, response.Topics[0].Error);
    }

    private static async Task ProduceTo(KafkaConnection leader, params IEnumerable<int> partitions)
    {
        ProducePartition[] all = [.. partitions.Select(p => new ProducePartition { Index = p, Records = new(Batch) })];
        var response = await leader.Send(Apis.Produce, new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)Limit.TotalMilliseconds,
            Topics = [new() { Name = "t", Partitions = all }],
        });
        Assert.All(response.Topics[0].Partitions, partition => Assert.Equal(ErrorCode.None, partition.Error));
    }

    private static FetchRequest FetchOfAll(int partitions) => new()
    {
        SessionEpoch = 0,
        Topics = [new()
        {
            Name = "t",
            Partitions =
                [.. Enumerable.Range(0, partitions).Select(p => new FetchPartition { Index = p, MaxBytes = 1000 })],
        }],
    };

    private static Task UntilIsrs(KafkaConnection broker, int members) => Until(async () =>
        (await Describe(broker, "t")).Partitions.All(partition => partition.Isr.Length == members));

    [Fact, Trait("Rule", "FETCH-SESSION-4")]
    public async Task A_fetch_session_skips_idle_partitions_but_gives_them_the_latest_fetch_when_they_wake()
    {
        var leader = await Start(1);
        await Start(2);
        await CreateMany(leader, 20, 1, 2);
        await ProduceTo(leader, Enumerable.Range(0, 20));
        for (var n = 0; n < 3; n++) await ProduceTo(leader, 0);
        _steps.Clear();

        var untilMs = Clock.NowMs + 5;
        for (var n = 0; n < 20 || Clock.NowMs < untilMs; n++) await ProduceTo(leader, 0);
        Assert.DoesNotContain(_steps, step => step.Id.Partition > 0 && step.Input is FetchReceived);
        var busy = _steps.Select(step => step.Input).OfType<FetchReceived>().Last();
        await ProduceTo(leader, 7);

        var woken = _steps.Where(step => step.Id.Partition == 7 && step.Input is FetchReceived or ProduceReceived);
        Assert.InRange(Assert.IsType<FetchReceived>(woken.First().Input).NowMs, busy.NowMs, long.MaxValue);
    }

    [Fact, Trait("Rule", "FETCH-SESSION-4")]
    public async Task A_waiting_fetch_session_reports_a_new_record_or_the_deletion_of_an_idle_partition()
    {
        var broker = await Start(1);
        await CreateMany(broker, 20, 1);
        var consumer = await Connect(1);
        using var first = await consumer.Send(Apis.Fetch, FetchOfAll(20));
        FetchRequest Next(int epoch) =>
            new() { SessionId = first.SessionId, SessionEpoch = epoch, MinBytes = 1, MaxWaitMs = int.MaxValue };

        var waiting = consumer.Send(Apis.Fetch, Next(1));
        await ProduceTo(broker, 7);
        using var second = await waiting.WaitAsync(Limit);
        var changed = Assert.Single(second.Topics[0].Partitions);
        Assert.Equal((7, Batch.Length), (changed.Index, changed.Records.Length));

        var third = Next(2);
        third.ForgottenTopics = [new() { Name = "t", Partitions = [7] }];
        waiting = consumer.Send(Apis.Fetch, third);
        await broker.Send(Apis.DeleteTopics, new DeleteTopicsRequest { Names = ["t"] });
        using var last = await waiting.WaitAsync(Limit);
        Assert.NotEqual(ErrorCode.None, last.Topics[0].Partitions[0].Error);
    }

    [Fact, Trait("Rule", "LIMIT-FILES-1"), Trait("Rule", "LOG-JOURNAL-2")]
    public async Task More_partitions_are_written_and_read_than_there_are_descriptors()
    {
        Limits = new() { OpenFiles = 16, LogsWithoutJournal = 0 };
        var broker = await Start(1);
        await CreateMany(broker, 40, 1);
        Assert.Empty(Directory.GetDirectories(Folder.At("1")));

        for (var round = 0; round < 2; round++) await ProduceTo(broker, Enumerable.Range(0, 30));
        var logs = Folder.At("1/t-");
        if (OperatingSystem.IsLinux())
            Assert.InRange(new DirectoryInfo("/proc/self/fd").GetFiles()
                .Count(link => link.LinkTarget?.StartsWith(logs, StringComparison.Ordinal) == true), 1, 16);
        await Stop(1);
        broker = await Start(1);
        await UntilLeader(broker, "t", 1);

        await Until(async () =>
        {
            using var response = await broker.Send(Apis.Fetch, FetchOfAll(40));
            return response.Topics[0].Partitions.All(partition => partition.Error == ErrorCode.None
                && partition.Records.Length == (partition.Index < 30 ? 2 * Batch.Length : 0));
        });
        Assert.Equal(30, Directory.GetDirectories(Folder.At("1")).Length);
    }

    [Fact, Trait("Rule", "CTRL-ISR-1"), Trait("Rule", "LOG-JOURNAL-1"), Trait("Tier", "Full")]
    public async Task Joining_two_thousand_isrs_needs_few_notifications_and_no_folders_for_empty_logs()
    {
        Limits = new() { LogsWithoutJournal = 0 };
        var leader = await Start(1);
        await Start(2);
        await CreateMany(leader, 2000, 1, 2);
        await Stop(2);
        await UntilIsrs(leader, 1);

        await Start(2);
        await UntilIsrs(leader, 2);

        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        Assert.InRange((await session.Client.ExistsAsync("/isr_change_notification"))!.Value.Cversion, 1, 400);
        Assert.Empty(Directory.GetDirectories(Folder.At("2")));
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-4")]
    public async Task With_many_topics_a_broker_rereads_only_the_notified_config_unless_it_missed_one()
    {
        Limits = new() { LogsWithoutJournal = 0 };
        var broker = await Start(1);
        await broker.Send(Apis.CreateTopics, new CreateTopicsRequest
        {
            TimeoutMs = (int)Limit.TotalMilliseconds,
            Topics = [.. Enumerable.Range(0, 101).Select(n => new CreatableTopic { Name = $"t{n}" })],
        });
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        foreach (var topic in (string[])["t0", "t1"]) await Change(topic, Notification(topic));

        await session.Client.MultiAsync(Shrinking("t9"));
        await Change("t2", Notification("t2"), Notification("t4"));
        Assert.False(await IsShrunk("t9"));

        const string Missed = "/config/changes/missed";
        await Change("t3", Notification("t3"), new CreateOperation(Missed, Blob.None), new DeleteOperation(Missed));
        await Until(() => IsShrunk("t9"));

        async Task Change(string topic, params Operation[] notifications)
        {
            await session.Client.MultiAsync([Shrinking(topic), .. notifications]);
            await Until(() => IsShrunk(topic));
        }

        async Task<bool> IsShrunk(string t) => (await Produce(broker, t, Batch)).Error == ErrorCode.MessageTooLarge;

        static Operation Shrinking(string topic) => new SetDataOperation($"/config/topics/{topic}",
            Blob.Wrap("""{"version":1,"config":{"max.message.bytes":"20"}}"""u8.ToArray()), -1);

        static Operation Notification(string topic) => new CreateOperation("/config/changes/config_change_",
            Blob.Wrap(Encoding.UTF8.GetBytes($$"""{"version":2,"entity_path":"topics/{{topic}}"}""")),
            Coordination.CreateMode.PersistentSequential);
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-8"), Trait("Setting", "max.replicas.per.broker")]
    public async Task A_topic_beyond_the_limit_of_replicas_is_refused_and_the_others_keep_working()
    {
        var broker = await Start(1, "max.replicas.per.broker=3");
        await CreateMany(broker, 2, 1);

        var refused = await TryCreate(broker, new() { Name = "u", PartitionCount = 2, ReplicationFactor = 1 });

        Assert.Equal(ErrorCode.InvalidPartitions, refused.Error);
        Assert.Contains("at most 3 (max.replicas.per.broker)", refused.ErrorMessage, StringComparison.Ordinal);
        await ProduceTo(broker, 0, 1);
    }

    private sealed class Recorder(PartitionId id, ConcurrentQueue<(PartitionId, ReplicaInput)> steps)
        : IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>
    {
        public void Stepped(ReplicaState before, ReplicaInput input, in Step<ReplicaState, ReplicaEffect> step) =>
            steps.Enqueue((id, input));
    }
}
