using CsCheck;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public class TopicRulesTests
{
    private static readonly ControllerSettings Settings = new(new(1));
    private static readonly ImmutableArray<BrokerId> Live = [new(1), new(2), new(3)];

    [Theory, Trait("Rule", "CTRL-TOPIC-1")]
    [InlineData("orders.v1-x_2", true)]
    [InlineData("", false)]
    [InlineData(".", false)]
    [InlineData("..", false)]
    [InlineData("a b", false)]
    [InlineData("a/b", false)]
    [InlineData("ä", false)]
    public void Topic_names_follow_Kafkas_rules(string name, bool allowed) =>
        Assert.Equal(allowed, TopicRules.RefuseName(name) is null);

    [Fact, Trait("Rule", "CTRL-TOPIC-1")]
    public void Topic_names_have_at_most_249_characters_and_do_not_collide()
    {
        Assert.Null(TopicRules.RefuseName(new('a', 249)));
        Assert.NotNull(TopicRules.RefuseName(new('a', 250)));
        Assert.Equal(ErrorCode.InvalidTopic,
            TopicRules.Refuse(SmallCluster.Topic("a.b", 1, 1), ["a_b"], Live, Settings)!.Error);
        Assert.Equal(ErrorCode.TopicAlreadyExists,
            TopicRules.Refuse(SmallCluster.Topic("a.b", 1, 1), ["a.b"], Live, Settings)!.Error);
    }

    [Theory, Trait("Rule", "CTRL-TOPIC-2")]
    [InlineData(0, 1, ErrorCode.InvalidPartitions)]
    [InlineData(-2, 1, ErrorCode.InvalidPartitions)]
    [InlineData(1, 0, ErrorCode.InvalidReplicationFactor)]
    [InlineData(1, 4, ErrorCode.InvalidReplicationFactor)]
    [InlineData(-1, -1, ErrorCode.None)]
    [InlineData(5, 3, ErrorCode.None)]
    public void Impossible_numbers_of_partitions_or_replicas_are_refused(
        int partitions, int replicas, ErrorCode error) =>
        Assert.Equal(error,
            TopicRules.Refuse(SmallCluster.Topic("t", partitions, replicas), [], Live, Settings)?.Error
                ?? ErrorCode.None);

    [Fact, Trait("Rule", "CTRL-TOPIC-2")]
    public void A_manual_replica_assignment_with_missing_partitions_or_repeated_brokers_is_refused()
    {
        ErrorCode Refused(int partitions, params (int Partition, int[] Replicas)[] chosen)
        {
            var topic = SmallCluster.Topic("t", partitions, -1) with
            {
                Assignment = chosen.ToImmutableSortedDictionary(
                    c => c.Partition, c => c.Replicas.Select(r => new BrokerId(r)).ToImmutableArray()),
            };
            return TopicRules.Refuse(topic, [], Live, Settings)?.Error ?? ErrorCode.None;
        }
        Assert.Equal(ErrorCode.None, Refused(-1, (0, [1, 2]), (1, [2, 3])));
        Assert.Equal(ErrorCode.InvalidRequest, Refused(2, (0, [1, 2]), (1, [2, 3])));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Refused(-1, (0, [1, 2]), (2, [2, 3])));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Refused(-1, (0, [1, 1])));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Refused(-1, (0, [1, 2]), (1, [2])));
    }

    [Theory, Trait("Rule", "CTRL-TOPIC-7")]
    [InlineData(10_000, null)]
    [InlineData(10_001, "10001 partitions are too many. A topic can have at most 10000 (max.partitions.per.topic).")]
    [InlineData(int.MaxValue,
        "2147483647 partitions are too many. A topic can have at most 10000 (max.partitions.per.topic).")]
    public void A_topic_with_more_partitions_than_the_limit_is_refused(int partitions, string? message)
    {
        var code = message is null ? ErrorCode.None : ErrorCode.InvalidPartitions;
        var created = TopicRules.Refuse(SmallCluster.Topic("t", partitions, 3), [], Live, Settings);
        Assert.Equal((code, message), (created?.Error ?? ErrorCode.None, created?.Message));
        var standard = TopicRules.Refuse(SmallCluster.Topic("t", -1, 3), [], Live,
            Settings with { DefaultPartitions = partitions });
        Assert.Equal((code, message), (standard?.Error ?? ErrorCode.None, standard?.Message));
        var grown = TopicRules.Refuse(new NewPartitions("t", partitions, []),
            new(new([[new(1)]]), 0, TopicOverrides.None, Deleting: false), Live, Settings);
        Assert.Equal((code, message), (grown?.Error ?? ErrorCode.None, grown?.Message));
        if (partitions > 20_000) return;
        var chosen = Enumerable.Range(0, partitions)
            .ToImmutableSortedDictionary(p => p, _ => ImmutableArray.Create(new BrokerId(1)));
        var assigned = SmallCluster.Topic("t", -1, -1) with { Assignment = chosen };
        Assert.Equal(code, TopicRules.Refuse(assigned, [], Live, Settings)?.Error ?? ErrorCode.None);
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-7")]
    public void An_assignment_that_is_too_large_for_a_znode_is_refused()
    {
        static TopicAssignment Of(int partitions, int replicas)
        {
            ImmutableArray<BrokerId> brokers =
                [.. Enumerable.Range(int.MaxValue - replicas, replicas).Select(b => new BrokerId(b))];
            return new([.. Enumerable.Repeat(brokers, partitions)]);
        }
        Assert.Null(TopicRules.RefuseSize("t", Of(10_000, 8)));
        Assert.Equal(ErrorCode.InvalidPartitions, TopicRules.RefuseSize("t", Of(10_000, 9))!.Error);
    }

    [Theory, Trait("Rule", "CTRL-TOPIC-6")]
    [InlineData("min.insync.replicas", "2", true)]
    [InlineData("min.insync.replicas", "0", false)]
    [InlineData("min.insync.replica", "2", false)]
    [InlineData("retention.ms", "-1", true)]
    [InlineData("retention.ms", "soon", false)]
    [InlineData("retention.ms", null, false)]
    [InlineData("cleanup.policy", "compact,delete", true)]
    [InlineData("cleanup.policy", "forget", false)]
    [InlineData("unclean.leader.election.enable", "true", true)]
    [InlineData("min.cleanable.dirty.ratio", "1.5", false)]
    public void Unknown_settings_and_wrong_values_are_refused(string name, string? value, bool allowed) =>
        Assert.Equal(allowed, TopicConfigs.Refuse(name, value) is null);

    [Fact, Trait("Rule", "CTRL-SPREAD-1")]
    public void Each_partition_has_different_brokers_and_leaders_are_spread_evenly() =>
        (from brokers in Gen.Int[1, 6]
         from partitions in Gen.Int[1, 20]
         from replicas in Gen.Int[1, 6]
         from start in Gen.Int[0, 99]
         from shift in Gen.Int[0, 99]
         select (brokers, partitions, Math.Min(replicas, brokers), start, shift))
        .Sample((brokers, partitions, replicas, start, shift) =>
        {
            ImmutableArray<BrokerId> ids = [.. Enumerable.Range(1, brokers).Select(b => new BrokerId(b * 3))];
            var assigned = ReplicaPlacement.Of(ids, partitions, replicas, new(start, shift));
            Assert.All(assigned, r => Assert.Equal(replicas, r.Distinct().Count()));
            var leaders = assigned.GroupBy(r => r[0]).Select(g => g.Count()).ToArray();
            Assert.True(leaders.Max() - (leaders.Length < brokers ? 0 : leaders.Min()) <= 1);
            var more = ReplicaPlacement.OfAdded(ids, assigned, partitions + 3);
            Assert.Equal(3, more.Length);
            Assert.All(more, r => Assert.Equal(replicas, r.Distinct().Count()));
        });

    [Fact, Trait("Rule", "CTRL-SPREAD-1")]
    public void Replicas_are_assigned_to_brokers_in_the_same_order_as_in_Kafka() => Assert.Equal(
        "0:[1,2,3] 1:[2,3,1] 2:[3,1,2] 3:[1,3,2] 4:[2,1,3]",
        new TopicAssignment(ReplicaPlacement.Of(Live, 5, 3, new(0, 0))).ToString());
}
