using Confluent.Kafka;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;

namespace Reference.Integration.Groups;

/// <summary>Restarts the static members of a cooperative group of Confluent.Kafka's consumers.</summary>
[Trait("Tier", "Full")]
public sealed class StaticMembers(OneBrokerFixture broker) : IClassFixture<OneBrokerFixture>
{
    private readonly int[] _rebalances = new int[2];

    [Fact, Trait("Rule", "GROUP-STATIC-1")]
    public async Task A_restarted_static_member_gets_its_partitions_back_without_a_rebalance()
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Bootstrap }).Build();
        await admin.CreateTopicsAsync([new() { Name = "t", NumPartitions = 4, ReplicationFactor = 1 }]);
        List<IConsumer<Ignore, Ignore>> members = [Start(0)];
        try
        {
            await PollUntil(() => members[0].Assignment.Count == 4);
            members.Add(Start(1));
            await PollUntil(() => members.TrueForAll(member => member.Assignment.Count == 2));
            foreach (var restarted in new[] { 0, 1 })
            {
                var (partitions, rebalances) = (members[restarted].Assignment, _rebalances[1 - restarted]);
                members[restarted].Close();
                members[restarted].Dispose();
                members[restarted] = Start(restarted);
                await PollUntil(() => members[restarted].Assignment.Count == 2);
                Assert.Equal(partitions.ToHashSet(), members[restarted].Assignment.ToHashSet());
                // A rebalance ends only when the other member has joined, which calls its handler in its next poll.
                members[1 - restarted].Consume(TimeSpan.FromMilliseconds(200));
                Assert.Equal(rebalances, _rebalances[1 - restarted]);
            }
        }
        finally
        {
            members.ForEach(member => member.Dispose());
        }

        Task PollUntil(Func<bool> holds) => Operator.Until(() =>
        {
            members.ForEach(member => member.Consume(TimeSpan.Zero));
            return Task.FromResult(holds());
        });
    }

    private IConsumer<Ignore, Ignore> Start(int instance)
    {
        var consumer = new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig
        {
            BootstrapServers = broker.Bootstrap,
            GroupId = "g",
            GroupInstanceId = $"instance-{instance}",
            PartitionAssignmentStrategy = PartitionAssignmentStrategy.CooperativeSticky,
            HeartbeatIntervalMs = 100,
        }).SetPartitionsAssignedHandler((_, _) => { _rebalances[instance]++; }).Build();
        consumer.Subscribe("t");
        return consumer;
    }
}
