using Reference.Clients.Kafka;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests how one consumer in a group hands a partition over to another consumer.</summary>
public sealed class PartitionHandover
{
    private const string Topic = "topic";
    private const int Partitions = 2;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private static readonly GroupReaderSettings NoPeriodicCommits =
        new() { FromEarliest = true, AutoCommitMs = int.MaxValue };

    private readonly List<ConsumedRecord> _read = [];
    private volatile bool _hasMoved;

    [Theory, Trait("Rule", "GROUP-MEMBER-7"), Trait("Rule", "GROUP-MEMBER-11")]
    [InlineData(Assignor.Range, false), InlineData(Assignor.CooperativeSticky, false), InlineData(Assignor.Range, true)]
    [Trait("Tier", "Full")]
    public async Task The_new_owner_of_a_partition_continues_where_the_old_owner_stopped(string assignor, bool byEpochs)
    {
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await StartBroker(ensemble);
        using var cluster = TestBroker.Client(broker.Port);
        await CreateTopic(cluster);
        await using var oldOwner = Member(NoPeriodicCommits);
        await WriteToEachPartition(cluster);
        await PollUntil(() => TimesRead(offset: 0) == Partitions, oldOwner);

        await using var newOwner = Member(NoPeriodicCommits with { Assigned = (_, owned) => _hasMoved = owned.Any() });
        await PollUntil(() => _hasMoved, oldOwner, newOwner);
        await WriteToEachPartition(cluster);
        await PollUntil(() => TimesRead(offset: 1) >= Partitions, oldOwner, newOwner);

        Assert.Distinct(_read.Select(record => (record.Partition, record.Offset)));
        Assert.Equal(byEpochs, newOwner.UsesConsumerProtocol);

        GroupReader Member(GroupReaderSettings settings) => new(cluster, TestBroker.Client(broker.Port), "group",
            new([Topic], [assignor], HeartbeatMs: 50), settings with { PrefersConsumerProtocol = byEpochs }, _ => { });
    }

    [Fact, Trait("Rule", "GROUP-MEMBER-14")]
    public async Task Running_and_new_members_fall_back_if_the_consumer_protocol_is_off()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await StartBroker(ensemble);
        using var cluster = TestBroker.Client(broker.Port);
        await CreateTopic(cluster);
        var admin = new AdminClient(cluster);
        await using var running = Member();
        await PollUntil(() => running.Owned.Count == Partitions, running);
        Assert.True(running.UsesConsumerProtocol);

        FeatureUpdate off = new() { Feature = "group.version", Level = 0, UpgradeType = 2 };
        Assert.Equal(ErrorCode.None, (await admin.UpdateFeaturesAsync(1, [off], validateOnly: false)).Error);
        await using var late = Member("other");
        await PollUntil(() => !running.UsesConsumerProtocol && late.Owned.Count == Partitions, running, late);

        Assert.False(late.UsesConsumerProtocol);

        GroupReader Member(string group = "group") => new(cluster, TestBroker.Client(broker.Port), group,
            new([Topic], [Assignor.Range]), NoPeriodicCommits with { PrefersConsumerProtocol = true }, _ => { });
    }

    private static Task<TestBroker> StartBroker(TestEnsemble ensemble) => TestBroker.StartAsync(1, ensemble.Connect,
        s => s with { Consumers = s.Consumers with { Protocol = new() { Timeouts = new(45_000, 50) } } });

    private static Task CreateTopic(ClusterClient cluster) => new AdminClient(cluster)
        .CreateTopicsAsync(new CreatableTopic { Name = Topic, PartitionCount = Partitions, ReplicationFactor = 1 });

    private static async Task WriteToEachPartition(ClusterClient cluster)
    {
        using var producer = new Producer(cluster, new());
        for (var partition = 0; partition < Partitions; partition++)
            Assert.Equal(ErrorCode.None, (await producer.SendAsync(Topic, null, new byte[1], partition)).Error);
    }

    private int TimesRead(long offset) => _read.Count(record => record.Offset == offset);

    private async Task PollUntil(Func<bool> isDone, params GroupReader[] members)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (!isDone())
            foreach (var member in members) _read.AddRange(await member.PollAsync().WaitAsync(timeout.Token));
    }
}
