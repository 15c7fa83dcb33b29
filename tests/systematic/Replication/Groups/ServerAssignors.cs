using Reference.Replication.Groups;

namespace Reference.Systematic.Replication.Groups;

public class ServerAssignorsTests
{
    private static readonly string[] Names = ["a", "b", "c", "d"];

    [Fact, Trait("Rule", "GROUP-ASSIGN-7")]
    public void The_uniform_assignor_gives_each_partition_to_one_subscriber_and_balances_the_members()
    {
        foreach (var (group, facts) in Histories(areAlike: false))
        {
            var shares = AssertCovers(group, facts, ServerAssignors.Uniformly);
            foreach (var (giver, taker) in shares.SelectMany(_ => shares, (one, other) => (one, other)))
                Assert.False(giver.Value.Count > taker.Value.Count + 1
                    && giver.Value.Exists(p => Wants(group, taker.Key, p)));
        }
    }

    [Fact, Trait("Rule", "GROUP-ASSIGN-7")]
    public void The_uniform_assignor_moves_the_fewest_partitions_if_all_subscriptions_are_equal()
    {
        foreach (var (group, facts) in Histories(areAlike: true))
        {
            var shares = AssertCovers(group, facts, ServerAssignors.Uniformly);
            var (each, extra) = Math.DivRem(shares.Sum(share => share.Value.Count), shares.Count);
            var keepable = shares.Keys.Select(id => group.TargetOf(id).Count).OrderDescending()
                .Select((count, rank) => Math.Min(count, rank < extra ? each + 1 : each));

            Assert.Equal(keepable.Sum(), shares.Sum(share => share.Value.Count(group.TargetOf(share.Key).Contains)));
        }
    }

    [Fact, Trait("Rule", "GROUP-ASSIGN-6")]
    public void The_range_assignor_co_partitions_topics_of_equal_size_and_serves_static_members_first()
    {
        foreach (var (group, facts) in Histories(areAlike: false)) AssertCovers(group, facts, ServerAssignors.ByRange);
        var member = ConsumerMember.New with { Topics = ["a", "b"] };
        var two = new ConsumerGroup("g").With("x", member).With("y", member with { Instance = "i" });

        var shares = AssertCovers(two, FactsOf(3, 3), ServerAssignors.ByRange);

        Assert.Equal([0, 1, 0, 1], shares["y"].Select(p => p.Partition));
    }

    /// <summary>Members come and go while topics grow, and each group has the targets of the one before.</summary>
    private static IEnumerable<(ConsumerGroup, ClusterFacts)> Histories(bool areAlike)
    {
        var random = new Random(1);
        var (group, sizes) = (new ConsumerGroup("g"), new int[Names.Length]);
        for (var step = 0; step < 2000; step++)
        {
            if (step % 40 == 0) (group, sizes) = (new("g"), [1, 2, 3, 5]);
            sizes[random.Next(sizes.Length)] += random.Next(2);
            var topics = ConsumerMember.Sorted(areAlike ? Names : random.GetItems(Names, 2));
            group = group.Without($"{random.Next(12)}")
                .With($"{random.Next(12)}", ConsumerMember.New with { Topics = topics });
            yield return (group, FactsOf(sizes));
            var wanted = new Subscriptions(group, FactsOf(sizes));
            group = wanted.Members.Zip(ServerAssignors.Uniformly(wanted))
                .Aggregate(group, (g, one) => g.With(one.First.Id, new TargetAssignment([.. one.Second])));
        }
    }

    private static ClusterFacts FactsOf(params int[] sizes) => ClusterFacts.None with
    {
        Topics = ClusterFacts.None.Topics.AddRange(
            sizes.Select((size, at) => KeyValuePair.Create(Names[at], new TopicShape(new(at, 1), size)))),
    };

    private static bool Wants(ConsumerGroup group, string id, TopicIdPartition partition) =>
        group.Members[id].Topics.Contains(Names[partition.Topic.High]);

    private static Dictionary<string, List<TopicIdPartition>> AssertCovers(
        ConsumerGroup group, ClusterFacts facts, Func<Subscriptions, List<TopicIdPartition>[]> assign)
    {
        var wanted = new Subscriptions(group, facts);
        var shares = wanted.Members.Select(member => member.Id).Zip(assign(wanted)).ToDictionary();
        var all = group.Members.Values.SelectMany(member => member.Topics).Distinct().Select(name => facts.Topics[name])
            .SelectMany(topic => Enumerable.Range(0, topic.Partitions),
                (topic, at) => new TopicIdPartition(topic.Id, at));

        Assert.Equal(all.Order(), shares.SelectMany(share => share.Value).Order());
        Assert.All(shares, share => Assert.True(share.Value.TrueForAll(p => Wants(group, share.Key, p))));
        return shares;
    }
}
