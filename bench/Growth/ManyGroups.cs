using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;

namespace Reference.Bench.Growth;

/// <summary>Forms groups of ten members, each with a connection of its own, and kills the broker that coordinates the
/// most. Then all members commit, and those that have lost their coordinator look for the next one first.</summary>
internal sealed record ManyGroups(bool IsClassic)
    : Trial(IsClassic ? "groups" : "consumer-groups", IsClassic ? "groups" : "groups of the consumer protocol", 1000)
{
    private const int Members = 10, GroupsAtOnce = 20, CommitsBefore = 10;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        await using var cluster = subject.Cluster(folder);
        if (!IsClassic) HeartbeatMember.Configure(cluster);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, cancellation);
        using var client = ClusterProbe.Client(cluster.Bootstrap, "bench");
        await new AdminClient(client).CreateTopicsAsync(new CreatableTopic
        {
            Name = BareMember.Topic,
            PartitionCount = Members,
            ReplicationFactor = LocalCluster.Size,
        });
        BareMember[] all = [.. Enumerable.Range(0, size * Members).Select(BareMember (n) => IsClassic
            ? new ClassicMember(client, $"group-{n / Members}", cancellation)
            : new HeartbeatMember(client, $"group-{n / Members}", Members, cancellation))];
        try
        {
            var clock = Stopwatch.StartNew();
            foreach (var some in all.Chunk(GroupsAtOnce * Members))
            {
                // One member's failure ends the trial, because its group would wait for it for ever.
                await foreach (var entered in
                    Task.WhenEach(some.Select(member => member.EnterAsync(Members))).WithCancellation(cancellation))
                    await entered;
            }
            var formed = clock.Elapsed.TotalSeconds;
            for (var round = 0; round < CommitsBefore; round++) await CommitAllAsync();

            var busiest = all.CountBy(member => member.Coordinator).MaxBy(count => count.Value).Key;
            clock.Restart();
            cluster.Brokers.Single(broker => broker.Id == busiest).Kill();
            await CommitAllAsync();
            return
            [
                new("forming the groups", "s", formed, Scaling.Total),
                new("coordinator killed, until all commit", "s", clock.Elapsed.TotalSeconds, Scaling.Total),
            ];
        }
        finally
        {
            foreach (var member in all) member.Dispose();
        }

        Task CommitAllAsync() =>
            Task.WhenAll(all.Select((member, n) => member.CommitAsync(n % Members))).WaitAsync(cancellation);
    }
}
