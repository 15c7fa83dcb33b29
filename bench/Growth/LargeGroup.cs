using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;

namespace Reference.Bench.Growth;

/// <summary>Lets members join a group of the consumer protocol that has ten partitions for each member. Meanwhile,
/// another group on the same coordinator sends one heartbeat after the other.</summary>
internal sealed record LargeGroup() : Trial("large-group", "members", 1000)
{
    private const int PartitionsEach = 10, Joins = 3, HeartbeatIntervalMs = 5000, WarmUpBeats = 1000;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        await using var cluster = subject.Cluster(folder);
        HeartbeatMember.Configure(cluster);
        foreach (var broker in cluster.Brokers)
            File.AppendAllLines(broker.Configuration, ["offsets.topic.num.partitions=1"]);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, cancellation);
        using var client = ClusterProbe.Client(cluster.Bootstrap, "bench");
        var partitions = size * PartitionsEach;
        await new AdminClient(client).CreateTopicsAsync(
            new CreatableTopic { Name = BareMember.Topic, PartitionCount = partitions, ReplicationFactor = 1 });
        using var other = new HeartbeatMember(client, "other", partitions, cancellation);
        await other.EnterAsync(members: 1);
        for (var beat = 0; beat < WarmUpBeats; beat++) await other.BeatAsync();

        List<HeartbeatMember> members = [];
        try
        {
            var clock = Stopwatch.StartNew();
            while (members.Count < size) await JoinAsync();
            while (!IsSettled()) await Task.WhenAll(members.Select(member => member.BeatAsync()));
            var (formed, moved, longest) = (clock.Elapsed.TotalSeconds, 0, 0.0);
            for (var join = 0; join < Joins; join++)
            {
                var before = members.ConvertAll(member => member.Owned);
                for (var settling = GrowAsync(); !settling.IsCompletedSuccessfully; await Task.Delay(1, cancellation))
                {
                    if (settling.IsFaulted) await settling;
                    clock.Restart();
                    await other.BeatAsync();
                    longest = Math.Max(longest, clock.Elapsed.TotalMilliseconds);
                }
                moved = Math.Max(moved, before.Zip(members, (had, member) => had.Except(member.Owned).Count()).Sum());
            }
            return
            [
                new("forming the group", "s", formed, Scaling.Total),
                new("a member joins: most moved", "partitions", moved, Scaling.Flat),
                new("longest heartbeat of another group", "ms", longest, Scaling.Flat),
            ];
        }
        finally
        {
            foreach (var member in members) member.Dispose();
        }

        Task JoinAsync()
        {
            members.Add(new(client, "large", partitions, cancellation));
            return members[^1].BeatAsync();
        }

        bool IsSettled() => members.Sum(member => member.Owned.Count) == partitions
            && members.Max(member => member.Owned.Count) <= members.Min(member => member.Owned.Count) + 1;

        async Task GrowAsync()
        {
            await JoinAsync();
            while (!IsSettled())
                await Task.WhenAll(members.Select(async (member, n) =>
                {
                    await Task.Delay(n * HeartbeatIntervalMs / members.Count, cancellation);
                    await member.BeatAsync();
                }));
        }
    }
}
