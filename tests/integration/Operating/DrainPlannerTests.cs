using Reference.Commands;
using Reference.Replication.Groups;

namespace Reference.Integration.Operating;

public sealed class DrainPlannerTests
{
    private static readonly Dictionary<int, string?> NoRacks = [];

    [Fact]
    public void A_replica_goes_to_a_rack_that_its_partition_lacks_even_if_that_broker_is_fuller()
    {
        Dictionary<int, string?> racks = new() { [1] = "a", [2] = "a", [4] = "b" };
        var planner =
            new DrainPlanner([(new("t", 0), [1, 3]), (new("t", 1), [4]), (new("t", 2), [4])], racks, [1, 2, 4]);
        Assert.Equal([1, 4], planner.Replace("t", [1, 3], leaving: 3)!);
    }

    [Fact]
    public void The_replicas_and_the_leaders_of_each_topic_end_up_even()
    {
        (TopicPartition Partition, int[] Replicas)[] before =
        [
            .. from topic in (string[])["a", "b"]
               from index in Enumerable.Range(0, 12)
               select (new TopicPartition(topic, index),
                   new[] { (index % 4) + 1, ((index + 1 + (index / 4)) % 4) + 1 }),
        ];
        var planner = new DrainPlanner(before, NoRacks, [1, 2, 3]);
        var after = before.ToLookup(
            p => p.Partition.Topic,
            p => p.Replicas.Contains(4) ? planner.Replace(p.Partition.Topic, p.Replicas, 4)! : p.Replicas);
        Assert.All(after, topic =>
        {
            Assert.All(topic.SelectMany(replicas => replicas).CountBy(b => b),
                held => Assert.InRange(held.Value, 7, 9));
            Assert.All(topic.CountBy(replicas => replicas[0]), led => Assert.InRange(led.Value, 3, 5));
            Assert.All(topic, replicas => Assert.Equal(2, replicas.Distinct().Count(b => b != 4)));
        });
    }

    [Fact]
    public void Topics_of_one_partition_are_spread_too()
    {
        string[] topics = ["a", "b", "c", "d"];
        var planner = new DrainPlanner(topics.Select(t => (new TopicPartition(t, 0), new[] { 3 })), NoRacks, [1, 2]);
        Assert.Equal([1, 2, 1, 2], topics.Select(t => planner.Replace(t, [3], leaving: 3)![0]).ToArray());
    }

    [Fact]
    public void A_partition_that_is_on_all_candidates_has_no_plan() =>
        Assert.Null(new DrainPlanner([], NoRacks, [1, 2]).Replace("t", [1, 2, 3], leaving: 3));
}
