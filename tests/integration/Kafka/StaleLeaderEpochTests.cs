using Reference.Clients.Kafka;
using Reference.Integration.Hosting;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>What our consumers do with metadata whose leader epoch is lower than that of their records.</summary>
public sealed class StaleLeaderEpochTests : IAsyncLifetime
{
    private const string Topic = "topic", Group = "group";
    private readonly TestEnsemble _ensemble = TestEnsemble.Start();
    private readonly string _folder = Directory.CreateTempSubdirectory("deposed-").FullName;
    private TestBroker _broker = null!;
    private ClusterClient _cluster = null!;

    /// <summary>Creates a topic with one record, whose leader epoch is above 0.</summary>
    public async ValueTask InitializeAsync()
    {
        await Start();
        await Create();
        _cluster.Dispose();
        await _broker.DisposeAsync();
        await Start();
        await Write();
    }

    public async ValueTask DisposeAsync()
    {
        _cluster.Dispose();
        await _broker.DisposeAsync();
        await _ensemble.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_consumer_does_not_fetch_from_a_leader_whose_epoch_is_below_its_last_seen_epoch()
    {
        var consumer = new Consumer(_cluster, new());
        consumer.Assign(Topic, partition: 0, offset: 2, leaderEpoch: FutureEpoch);
        Assert.Empty(await consumer.PollAsync());

        consumer.Assign(Topic, partition: 0, offset: 2, leaderEpoch: Epoch);
        var refusal = await Assert.ThrowsAsync<KafkaException>(() => ReadAsync(consumer.PollAsync));
        Assert.Equal(ErrorCode.OffsetOutOfRange, refusal.Error);
    }

    [Fact]
    public void A_last_seen_leader_epoch_is_forgotten_if_the_metadata_stays_behind_it()
    {
        var (clock, topic) = (new ManualClock(), _cluster.Topic(Topic)!);
        var epochs = new LastSeenEpochs(clock);
        epochs.Set((Topic, 0), Epoch + 1, since: 0);
        Assert.False(epochs.TryAccept(topic, partition: 0));
        clock.Advance(LastSeenEpochs.ForgetAfterMs - 1);
        Assert.False(epochs.TryAccept(topic, partition: 0));
        clock.Advance(1);
        Assert.True(epochs.TryAccept(topic, partition: 0));
        Assert.True(epochs.TryAccept(topic, partition: 0));
    }

    [Fact]
    public async Task A_consumer_accepts_a_lower_leader_epoch_after_the_topic_is_recreated()
    {
        var epochs = new LastSeenEpochs(new ManualClock());
        epochs.Set((Topic, 0), Epoch, since: 0);
        Assert.True(epochs.TryAccept(_cluster.Topic(Topic)!, partition: 0));

        Assert.Equal(ErrorCode.None, (await new AdminClient(_cluster).DeleteTopicsAsync(Topic))[0].Error);
        await Create();
        await Write();

        Assert.Equal(0, Epoch);
        Assert.True(epochs.TryAccept(_cluster.Topic(Topic)!, partition: 0));
    }

    [Fact]
    public async Task A_member_of_a_group_commits_the_leader_epoch_of_its_last_record()
    {
        await using var reader = NewReader();
        var record = await ReadAsync(reader.PollAsync);
        await reader.CloseAsync();

        var committed = (await (await _cluster.AnyConnection()).Send(Apis.OffsetFetch,
            new() { GroupId = Group, Topics = [new() { Name = Topic, Partitions = [0] }] })).Topics[0].Partitions[0];
        Assert.InRange(record.LeaderEpoch, 1, Epoch);
        Assert.Equal((1, record.LeaderEpoch), (committed.Offset, committed.LeaderEpoch));
    }

    [Fact]
    public async Task A_group_member_does_not_fetch_from_a_leader_whose_epoch_is_below_the_committed_one()
    {
        await using (var first = NewReader())
        {
            await ReadAsync(first.PollAsync);
            await first.CloseAsync();
        }
        OffsetCommitPartition ahead = new() { Index = 0, Offset = 2, LeaderEpoch = FutureEpoch };
        var stored = await (await _cluster.AnyConnection()).Send(Apis.OffsetCommit,
            new() { GroupId = Group, GenerationId = -1, Topics = [new() { Name = Topic, Partitions = [ahead] }] });
        Assert.Equal(ErrorCode.None, stored.Topics[0].Partitions[0].Error);

        await using var reader = NewReader();
        while (reader.Owned.IsEmpty) await reader.PollAsync();
        Assert.Empty(await reader.PollAsync());
        Assert.Empty(await reader.PollAsync());
    }

    private int Epoch => _cluster.Topic(Topic)!.Partitions[0].LeaderEpoch;

    /// <summary>Not just the next epoch, which a broker that has just restarted may be about to reach.</summary>
    private int FutureEpoch => Epoch + 100;

    private static async Task<ConsumedRecord> ReadAsync(Func<Task<List<ConsumedRecord>>> poll)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
            if (await poll().WaitAsync(timeout.Token) is [var record, ..])
                return record;
    }

    private GroupReader NewReader() => new(_cluster, TestBroker.Client(_broker.Port), Group,
        new([Topic], Assignor.All, Instance: null, 30_000, 100, 60_000), new() { FromEarliest = true }, _ => { });

    private async Task Start()
    {
        _broker = await TestBroker.StartAsync(1, _ensemble.Connect, folder: _folder);
        _cluster = TestBroker.Client(_broker.Port);
    }

    private async Task Create() => Assert.Equal(ErrorCode.None, (await new AdminClient(_cluster)
        .CreateTopicsAsync(new CreatableTopic { Name = Topic, PartitionCount = 1, ReplicationFactor = 1 }))[0].Error);

    private async Task Write()
    {
        using var client = TestBroker.Client(_broker.Port);
        using var producer = new Producer(client, new());
        Assert.Equal(ErrorCode.None, (await producer.SendAsync(Topic, null, new byte[1], 0)).Error);
        await _cluster.RefreshAsync([Topic]);
    }
}
