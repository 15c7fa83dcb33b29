using System.Text;
using Reference.Clients.Kafka;
using Reference.Integration.Hosting;
using Reference.Integration.Kafka;
using Reference.Integration.Partitions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Storage;

/// <summary>Tests whole brokers, one of which loses one of its two log folders.</summary>
public sealed class LostFolder
{
    private const int Partitions = 4;

    [Theory, Trait("Rule", "LOG-DIR-2"), Trait("Tier", "Full"), InlineData("a,b"), InlineData("b")]
    public async Task The_last_leader_copies_back_the_partitions_of_a_lost_log_directory_instead_of_leading(
        string after)
    {
        using var root = new TemporaryFolder();
        await using var ensemble = TestEnsemble.Start();
        await using (var first = await StartAsync(1, "a,b"))
        await using (var second = await StartAsync(2, "c"))
        {
            await first.UntilKnowsBrokers(2);
            using var client = TestBroker.Client(first.Port);
            var created = await new AdminClient(client).CreateTopicsAsync(
                new CreatableTopic { Name = "t", PartitionCount = Partitions, ReplicationFactor = 2 });
            Assert.Equal(ErrorCode.None, created[0].Error);
            using var producer = new Producer(client, new());
            var sent = await Task.WhenAll(
                Enumerable.Range(0, 40).Select(i => producer.SendAsync("t", Encoding.UTF8.GetBytes($"{i}"), [1])));
            Assert.All(sent, delivery => Assert.Equal(ErrorCode.None, delivery.Error));
            await second.StopAsync();
            await first.StopAsync();
        }
        var before = LogsIn("c");
        Directory.Delete(root.At("a"), recursive: true);

        await using var damaged = await StartAsync(1, after);
        await using var whole = await StartAsync(2, "c");

        await BrokersOnLoopback.Until(() => LogsIn(after).SequenceEqual(before));
        Assert.Equal(before, LogsIn("c"));
        Assert.Equal(Partitions, before.Count(log => log.Bytes > 0));

        Task<TestBroker> StartAsync(int id, string names) => TestBroker.StartAsync(id, ensemble.Connect,
            s => s with { MinInsyncReplicas = 2, OtherLogDirs = [.. names.Split(',').Skip(1).Select(root.At)] },
            root.At(names.Split(',')[0]));

        // A broker that is copying a log may delete a segment after it has been listed.
        (string Name, long Bytes)[] LogsIn(string names) =>
        [
            .. names.Split(',').SelectMany(name => new DirectoryInfo(root.At(name)).GetDirectories("t-*"))
                .Select(log => (log.Name, log.GetFiles("*.log").Sum(file => file.Exists ? file.Length : 0))).Order(),
        ];
    }
}
