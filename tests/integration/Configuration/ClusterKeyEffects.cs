using System.Net;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Partitions;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Configuration;

/// <summary>Tests what the keys of replication and of consumer groups change.</summary>
[Trait("Tier", "Full")]
public sealed class ClusterKeyEffects : ConfiguredCluster
{
    [Fact, Trait("Setting", "unclean.leader.election.enable")]
    public async Task Only_a_topic_that_allows_it_gets_a_leader_that_was_not_in_sync()
    {
        var controller = await Start(1);
        await Start(2);
        await Start(3);
        await Create(controller, "clean", [2, 3]);
        await Create(controller, "unclean", [2, 3], "unclean.leader.election.enable=True");
        await Stop(3);
        await Until(async () => (await Describe(controller, "clean")).Partitions[0].Isr is [2]
            && (await Describe(controller, "unclean")).Partitions[0].Isr is [2]);

        await Stop(2);
        await Start(3);

        await UntilLeader(controller, "unclean", 3);
        Assert.Equal(-1, (await Describe(controller, "clean")).Partitions[0].LeaderId);
    }

    [Fact, Trait("Setting", "leader.imbalance.check.interval.seconds")]
    public async Task A_preferred_leader_gets_its_partition_back_at_the_next_check()
    {
        var controller = await Start(1, "leader.imbalance.check.interval.seconds=1");
        await Start(2);
        await Create(controller, "t", [2, 1]);
        await Stop(2);
        await UntilLeader(controller, "t", 1);

        await Start(2);

        await UntilLeader(controller, "t", 2);
    }

    /// <summary>That nothing happens can't be waited for. The tests of the controller show what it does with these
    /// two.</summary>
    [Fact, Trait("Setting", "auto.leader.rebalance.enable"), Trait("Setting", "leader.imbalance.per.broker.percentage")]
    public async Task The_controller_gets_its_leader_rebalance_settings_from_the_file()
    {
        var watcher = WatchController();
        await Start(1, "auto.leader.rebalance.enable=false", "leader.imbalance.per.broker.percentage=77");
        Assert.Equal((false, 77), (watcher.Settings!.AutoLeaderRebalance, watcher.Settings.LeaderImbalancePercent));
    }

    [Theory, InlineData(true), InlineData(false), Trait("Setting", "controlled.shutdown.enable")]
    public async Task A_stopping_broker_tells_the_controller_if_its_file_says_so(bool isControlled)
    {
        var watcher = WatchController();
        await Start(1, $"controlled.shutdown.enable={isControlled}");
        await Stop(1);
        Assert.Equal(isControlled, watcher.WasAskedForShutdown);
    }

    [Fact, Trait("Setting", "replica.lag.time.max.ms")]
    public async Task A_follower_that_does_not_fetch_leaves_the_ISR()
    {
        var leader = await StartWithStuckFollower("replica.lag.time.max.ms=50", "replica.fetch.wait.max.ms=50");
        using var limit = new CancellationTokenSource(Limit);

        for (var i = 0; i < 7; i++)
        {
            await Create(leader, $"t{i}", [1, 2]);
            var answer = await Produce(leader, $"t{i}", Batches.Of(0, 0, 5, "x")).WaitAsync(limit.Token);
            Assert.Equal(ErrorCode.None, answer.Error);
        }
    }

    [Fact, Trait("Setting", "replica.fetch.wait.max.ms"), Trait("Setting", "replica.fetch.max.bytes")]
    [Trait("Setting", "replica.fetch.response.max.bytes")]
    public async Task A_follower_fetches_as_its_file_says()
    {
        var settings = BrokerSettings.From(Properties.Parse("", [.. FileOf(1), "replica.fetch.wait.max.ms=11",
            "replica.fetch.max.bytes=22", "replica.fetch.response.max.bytes=33"]));
        var id = new PartitionId("t", 0);
        await using var all = new BrokersOnLoopback();
        var partitions = all.Start(1).Partitions;
        await all.SetLeader(id, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        FetchRequest request = new();

        await partitions.Do(() => request = new FollowerSession().NextRequest(
            settings, new(1), new() { [id] = new(partitions.Find(id)!, new(0), 0, 0, 0) }));

        Assert.Equal((11, 22, 33), (request.MaxWaitMs, request.Topics[0].Partitions[0].MaxBytes, request.MaxBytes));
    }

    [Fact, Trait("Rule", "FETCH-READ-4")]
    public async Task A_follower_enlarges_its_fetches_only_to_catch_up_with_no_other_traffic_or_limit()
    {
        var id = new PartitionId("t", 0);
        await using var all = new BrokersOnLoopback();
        var partitions = all.Start(1).Partitions;
        await all.SetLeader(id, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        PartitionFetch behind = default;
        await partitions.Do(() => behind = new(partitions.Find(id)!, new(0), 0, 0, 0) { IsBehind = true });

        Assert.InRange(Asked(behind), 7 << 20, 8 << 20);
        Assert.Equal(1 << 20, Asked(behind with { IsBehind = false }));
        Assert.Equal(1 << 20, Asked(behind, isQuiet: false));
        Assert.Equal(1 << 20, Asked(behind, line: "replica.fetch.max.bytes=1048576"));
        Assert.Equal(7, Asked(behind with { MayPause = true }));

        int Asked(PartitionFetch fetch, bool isQuiet = true, string line = "") =>
            new FollowerSession { IsQuiet = isQuiet, ThrottledMaxBytes = 7 }
                .NextRequest(BrokerSettings.From(Properties.Parse("", [.. FileOf(1), line])), new(1),
                    new() { [id] = fetch }).Topics[0].Partitions[0].MaxBytes;
    }

    [Fact, Trait("Setting", "offsets.topic.num.partitions"), Trait("Setting", "offsets.topic.replication.factor")]
    [Trait("Setting", "offsets.topic.segment.bytes")]
    public async Task The_offsets_topic_is_made_as_the_file_says()
    {
        var broker = await Start(1,
            "offsets.topic.num.partitions=3", "offsets.topic.replication.factor=2", "offsets.topic.segment.bytes=5000");
        await Start(2);

        await Until(async () => (await Find(broker)).Error == ErrorCode.None);

        Assert.Equal([2, 2, 2],
            (await Describe(broker, InternalTopics.ConsumerOffsets)).Partitions.Select(p => p.Replicas.Length));
        var described = await broker.Send(Apis.DescribeConfigs, new DescribeConfigsRequest
        {
            Resources = [new() { Type = 2, Name = InternalTopics.ConsumerOffsets, Keys = ["segment.bytes"] }],
        });
        Assert.Equal("5000", described.Results[0].Configs[0].Value);
    }

    [Fact, Trait("Setting", "group.min.session.timeout.ms"), Trait("Setting", "group.max.session.timeout.ms")]
    [Trait("Setting", "group.initial.rebalance.delay.ms"), Trait("Setting", "offset.metadata.max.bytes")]
    public async Task Groups_have_the_limits_of_the_file()
    {
        var broker = await Start(1, "group.min.session.timeout.ms=20000", "group.max.session.timeout.ms=30000",
            "group.initial.rebalance.delay.ms=0", "offset.metadata.max.bytes=3");
        await PrepareGroup(broker);
        using var limit = new CancellationTokenSource(Limit);

        Assert.Equal(ErrorCode.InvalidSessionTimeout, await Join("g", 19_999));
        Assert.Equal(ErrorCode.InvalidSessionTimeout, await Join("g", 30_001));
        for (var i = 0; i < 25; i++) Assert.Equal(ErrorCode.None, await Join($"g{i}", 20_000).WaitAsync(limit.Token));
        Assert.Equal((ErrorCode.None, ErrorCode.OffsetMetadataTooLarge),
            (await Commit(broker, "abc"), await Commit(broker, "abcd")));

        async Task<ErrorCode> Join(string group, int sessionMs) => (await broker.Send(Apis.JoinGroup, new()
        {
            GroupId = group,
            SessionTimeoutMs = sessionMs,
            RebalanceTimeoutMs = sessionMs,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range" }],
        }, version: 3)).Error;
    }

    [Fact, Trait("Setting", "offsets.retention.minutes"), Trait("Setting", "offsets.retention.check.interval.ms")]
    public async Task Committed_offsets_expire_as_the_file_says()
    {
        var broker = await Start(1);
        await PrepareGroup(broker);
        Assert.Equal(ErrorCode.None, await Commit(broker));
        await Stop(1);

        Clock = new AnHourLater();
        broker = await Start(1, "offsets.retention.minutes=30", "offsets.retention.check.interval.ms=10");

        await Until(async () => await Committed(broker) is { Error: ErrorCode.None, Topics: [] });
    }

    [Fact, Trait("Setting", "offsets.commit.timeout.ms")]
    public async Task A_commit_stops_waiting_for_a_follower()
    {
        var broker = await StartWithStuckFollower("offsets.commit.timeout.ms=1", "replica.lag.time.max.ms=600000");
        await Create(broker, InternalTopics.ConsumerOffsets, [1, 2]);
        await PrepareGroup(broker);
        using var limit = new CancellationTokenSource(Limit);

        for (var i = 0; i < 15; i++)
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, await Commit(broker).WaitAsync(limit.Token));
    }

    private async Task<KafkaConnection> StartWithStuckFollower(params string[] lines)
    {
        var leader = await Start(1, lines);
        Network = new WithoutPort(PortOf(1));
        await Start(2);
        return leader;
    }

    private static async Task PrepareGroup(KafkaConnection broker)
    {
        await Create(broker, "t", [1]);
        await Until(async () =>
            (await Find(broker)).Error == ErrorCode.None && (await Committed(broker)).Error == ErrorCode.None);
    }

    private static Task<FindCoordinatorResponse> Find(KafkaConnection broker) =>
        broker.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = "g" });

    private static Task<OffsetFetchResponse> Committed(KafkaConnection broker) =>
        broker.Send(Apis.OffsetFetch, new OffsetFetchRequest { GroupId = "g", Topics = null });

    private static async Task<ErrorCode> Commit(KafkaConnection broker, string note = "") =>
        (await broker.Send(Apis.OffsetCommit, new OffsetCommitRequest
        {
            GroupId = "g",
            Topics = [new() { Name = "t", Partitions = [new() { Offset = 1, Metadata = note }] }],
        })).Topics[0].Partitions[0].Error;

    private ControllerWatcher WatchController()
    {
        var watcher = new ControllerWatcher();
        Observers = new()
        {
            Controller = (settings, _) =>
            {
                watcher.Settings = settings;
                return [watcher];
            },
        };
        return watcher;
    }

    private sealed class ControllerWatcher : IStepObserver<ControllerState, Input, Effect>
    {
        public ControllerSettings? Settings { get; set; }

        public bool WasAskedForShutdown { get; private set; }

        public void Stepped(ControllerState before, Input input, in Step<ControllerState, Effect> step) =>
            WasAskedForShutdown |= input is ControlledShutdown;
    }

    private sealed class WithoutPort(int closed) : INetwork
    {
        public IListener Listen(IPEndPoint endpoint) => TcpNetwork.Instance.Listen(endpoint);

        public Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) => port == closed
            ? Task.FromException<IConnection>(new IOException("the test has cut this link"))
            : TcpNetwork.Instance.ConnectAsync(host, port, cancellation);
    }

    private sealed class AnHourLater : IClock
    {
        public long NowMs => SystemClock.Instance.NowMs;

        public long NowUs => SystemClock.Instance.NowUs;

        public long WallMs => SystemClock.Instance.WallMs + 3_600_000;

        public Task Delay(long ms, CancellationToken cancellation) => SystemClock.Instance.Delay(ms, cancellation);
    }
}
