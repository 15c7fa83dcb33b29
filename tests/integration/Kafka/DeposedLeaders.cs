using Reference.Clients.Kafka;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>What our consumers do with metadata whose leader epoch is lower than that of their records.</summary>
public sealed class DeposedLeaders : IAsyncLifetime
{
    private const string Topic = "topic";
    private readonly TestEnsemble _ensemble = TestEnsemble.Start();
    private readonly string _folder = Directory.CreateTempSubdirectory("deposed-").FullName;
    private TestBroker _broker = null!;
    private ClusterClient _cluster = null!;

    /// <summary>Leaves one record, in a leader epoch above 0.</summary>
    public async Task InitializeAsync()
    {
        await Start();
        await Create();
        _cluster.Dispose();
        await _broker.DisposeAsync();
        await Start();
        await Write();
    }

    public async Task DisposeAsync()
    {
        _cluster.Dispose();
        await _broker.DisposeAsync();
        await _ensemble.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_consumer_fetches_from_no_leader_before_the_epoch_of_its_position()
    {
        await _cluster.RefreshAsync([Topic]);
        var consumer = new Consumer(_cluster, new());
        consumer.Assign(Topic, partition: 0, offset: 2, leaderEpoch: Epoch + 1);
        Assert.Empty(await consumer.PollAsync());

        consumer.Assign(Topic, partition: 0, offset: 2, leaderEpoch: Epoch);
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await Assert.ThrowsAsync<KafkaException>(consumer.PollAsync)).Error);
    }

    [Fact]
    public async Task A_consumer_reads_a_topic_that_was_created_again()
    {
        var consumer = new Consumer(_cluster, new() { MaxWaitMs = 10 });
        consumer.Assign(Topic, partition: 0, offset: 0);
        await ReadAsync(consumer.PollAsync);
        Assert.InRange(consumer.LeaderEpochOf(Topic, 0), 1, Epoch);

        await new AdminClient(_cluster).DeleteTopicsAsync(Topic);
        await Create();
        await Write();
        await Write();
        await _cluster.RefreshAsync([Topic]);

        Assert.Equal(1, (await ReadAsync(consumer.PollAsync)).Offset);
        Assert.Equal(0, consumer.LeaderEpochOf(Topic, 0));
    }

    [Fact]
    public async Task A_member_of_a_group_commits_the_leader_epoch_with_its_offset()
    {
        await using var reader = new GroupReader(_cluster, TestBroker.Client(_broker.Port), "group",
            new([Topic], Assignor.All, Instance: null, 30_000, 100, 60_000), new() { FromEarliest = true }, _ => { });
        await ReadAsync(reader.PollAsync);
        await reader.CloseAsync();

        var committed = (await (await _cluster.AnyConnection()).Send(Apis.OffsetFetch,
            new() { GroupId = "group", Topics = [new() { Name = Topic, Partitions = [0] }] })).Topics[0].Partitions[0];
        Assert.Equal((1, Epoch), (committed.Offset, committed.LeaderEpoch));
    }

    private int Epoch => _cluster.Topic(Topic)!.Partitions[0].LeaderEpoch;

    private static async Task<ConsumedRecord> ReadAsync(Func<Task<List<ConsumedRecord>>> poll)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
            if (await poll().WaitAsync(timeout.Token) is [var record, ..])
                return record;
    }

    private async Task Start()
    {
        _broker = await TestBroker.StartAsync(1, _ensemble.Connect, folder: _folder);
        _cluster = TestBroker.Client(_broker.Port);
    }

    private Task Create() => new AdminClient(_cluster)
        .CreateTopicsAsync(new CreatableTopic { Name = Topic, PartitionCount = 1, ReplicationFactor = 1 });

    private async Task Write()
    {
        using var client = TestBroker.Client(_broker.Port);
        using var producer = new Producer(client, new());
        Assert.Equal(ErrorCode.None, (await producer.SendAsync(Topic, null, new byte[1], 0)).Error);
    }
}
