using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Integration.Storage;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Configuration;

/// <summary>Tests what the keys <c>group.consumer.*</c> change for the members of a group.</summary>
public sealed class ConsumerKeyEffects : ConfiguredCluster
{
    private const sbyte OfGroup = 32;

    private KafkaConnection _broker = null!;

    [Fact, Trait("Setting", "group.consumer.session.timeout.ms"), Trait("Setting", "group.consumer.max.size")]
    [Trait("Setting", "group.consumer.heartbeat.interval.ms")]
    public async Task A_group_at_its_max_size_admits_a_member_after_the_session_timeout_of_another()
    {
        await StartCoordinator("max.size=1", "session.timeout.ms=1234", "heartbeat.interval.ms=77");
        Assert.Equal(77, (await Join("first")).HeartbeatIntervalMs);
        await Until(async () => (await Join("second")).Error == ErrorCode.None);

        var group = (await _broker.Send(Apis.ConsumerGroupDescribe, new() { GroupIds = ["g"] })).Groups[0];
        Assert.DoesNotContain("first", group.Members.Select(member => member.MemberId));
    }

    [Fact, Trait("Setting", "group.consumer.assignors"), Trait("Setting", "group.consumer.migration.policy")]
    public async Task An_unlisted_assignor_is_refused_and_so_is_JoinGroup_if_the_migration_policy_is_disabled()
    {
        await StartCoordinator("assignors=range", "migration.policy=disabled");
        Assert.Equal(ErrorCode.UnsupportedAssignor, (await Join("new", "uniform")).Error);
        Assert.Equal(ErrorCode.None, (await Join("new", "range")).Error);

        var subscription = ClassicPayloads.Write(["t"], []);
        var classic = await _broker.Send(Apis.JoinGroup, new JoinGroupRequest
        {
            GroupId = "g",
            SessionTimeoutMs = 60_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range", Metadata = subscription.Bytes.ToArray() }],
        });
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, classic.Error);
    }

    [Fact, Trait("Setting", "group.consumer.min.session.timeout.ms")]
    [Trait("Setting", "group.consumer.max.session.timeout.ms")]
    [Trait("Setting", "group.consumer.min.heartbeat.interval.ms")]
    [Trait("Setting", "group.consumer.max.heartbeat.interval.ms")]
    public async Task IncrementalAlterConfigs_sets_the_timeouts_of_a_group_within_the_min_and_max_of_the_broker()
    {
        await StartCoordinator("min.session.timeout.ms=30000", "max.session.timeout.ms=90000",
            "min.heartbeat.interval.ms=10", "max.heartbeat.interval.ms=20");

        Assert.Contains("from 30000 to 90000", await Set("consumer.session.timeout.ms", "90001"));
        Assert.Contains("from 10 to 20", await Set("consumer.heartbeat.interval.ms", "9"));
        Assert.Null(await Set("consumer.heartbeat.interval.ms", "15"));
        await Until(async () => (await Join("a")).HeartbeatIntervalMs == 15);

        async Task<string?> Set(string key, string value) => (await _broker.Send(Apis.IncrementalAlterConfigs, new()
        {
            Resources = [new() { Type = OfGroup, Name = "g", Configs = [new() { Name = key, Value = value }] }],
        })).Results[0].ErrorMessage;
    }

    [Theory, InlineData(9_999, null), InlineData(10_000, "t.*")]
    [Trait("Setting", "group.consumer.regex.refresh.interval.ms")]
    public void A_regex_is_matched_again_after_regex_refresh_interval_ms(long nowMs, string? stale)
    {
        var settings = BrokerSettings.From(
            TestSettings.Parse("server.properties", [.. FileOf(1), "group.consumer.regex.refresh.interval.ms=10000"]));
        ConsumerHeartbeatReceived join = new(1, "g", "a", 0, nowMs) { Regex = "t.*", Matched = new([], 0, AtMs: 0) };

        var step = new ConsumerGroups()
            .Take(new("g"), join, ClusterFacts.None with { Settings = settings.Consumers.Protocol });

        Assert.Equal(stale, step.Effects.OfType<MatchRegex>().SingleOrDefault()?.Regex);
    }

    private async Task StartCoordinator(params string[] lines)
    {
        _broker = await Start(1, [.. lines.Select(line => $"group.consumer.{line}")]);
        await Until(async () =>
        {
            await _broker.Send(Apis.FindCoordinator, new() { Key = "g", Keys = ["g"] });
            var described = await _broker.Send(Apis.ConsumerGroupDescribe, new() { GroupIds = ["g"] });
            return described.Groups[0].Error == ErrorCode.GroupIdNotFound;
        });
    }

    private Task<ConsumerGroupHeartbeatResponse> Join(string member, string? assignor = null) =>
        _broker.Send(Apis.ConsumerGroupHeartbeat, new()
        {
            GroupId = "g",
            MemberId = member,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["t"],
            ServerAssignor = assignor,
            TopicPartitions = [],
        });
}
