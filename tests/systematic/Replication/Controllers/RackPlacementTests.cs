using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

[Trait("Rule", "CTRL-SPREAD-2")]
public sealed class RackPlacementTests
{
    /// <param name="racks">One letter for the rack of each broker, or a dash for none.</param>
    [Theory]
    [InlineData("ab")]
    [InlineData("aabb")]
    [InlineData("abbcca")]
    [InlineData("aaaab")]
    [InlineData("aa--b")]
    public void Each_partition_is_in_as_many_racks_as_possible_and_all_brokers_lead_equally(string racks)
    {
        var (placement, brokers) = (Of(racks), racks.Length);
        for (var replicas = 1; replicas <= brokers; replicas++)
            foreach (var spread in new Spread[] { new(0, 0), new(1, 2), new(int.MaxValue, int.MaxValue) })
            {
                var first = placement.Of(brokers + 1, replicas, spread);
                var all = first.AddRange(placement.OfAdded(first, 3 * brokers));

                Assert.All(all, p => Assert.Equal(replicas, p.Distinct().Count()));
                Assert.All(all, p => Assert.Equal(
                    Math.Min(replicas, racks.Distinct().Count()), p.DistinctBy(b => racks[b.Value]).Count()));
                Assert.Equal(Enumerable.Repeat(3, brokers), all.CountBy(p => p[0]).Select(led => led.Value));
            }
    }

    [Fact]
    public void In_racks_of_one_size_all_brokers_store_equally_many_replicas() => Assert.Equal(
        Enumerable.Repeat(6, 6),
        Of("aabbcc").Of(12, 3, new(4, 1)).SelectMany(p => p).CountBy(b => b).Select(stored => stored.Value));

    [Theory, Trait("Rule", "CTRL-TOPIC-9")]
    [InlineData(false, ErrorCode.None)]
    [InlineData(true, ErrorCode.InvalidTopic)]
    public void Topic_names_that_differ_only_in_case_are_refused_on_a_case_insensitive_file_system(
        bool ignoreCase, ErrorCode expected)
    {
        var broker = new RegisteredBroker(new(1), new(1), 0, new([]));
        var state = ControllerState.Initial with
        {
            Phase = ControllerPhase.Active,
            Brokers = ControllerState.Initial.Brokers.Add(broker.Id, broker),
            Topics = ControllerState.Initial.Topics.Add("Orders", new(null, 0, TopicOverrides.None, Deleting: false)),
        };
        var request = new CreateTopics(new(1), [SmallCluster.Topic("orders", 1, 1)], 1000, ValidateOnly: true);

        var step = new Controller(new(broker.Id) { FoldersIgnoreCase = ignoreCase }).Take(state, request);

        Assert.Equal(expected, step.Effects.OfType<AnswerTopics>().Single().Topics[0].Error);
    }

    private static RackPlacement Of(string racks) =>
        new(racks.Select((rack, id) => (new BrokerId(id), rack == '-' ? null : $"{rack}")));
}
