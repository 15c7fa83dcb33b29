using System.Globalization;
using System.Text;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Clients.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Groups;

/// <summary>Tests consumer groups. Each member is a process that runs this repository's command
/// <c>consume --group</c>.</summary>
[Collection(SharedCluster.Name), Trait("Tier", "Nightly")]
public sealed class OwnMembers(LocalClusterFixture fixture)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    [Fact, Trait("Rule", "GROUP-MEMBER-2"), Trait("Rule", "GROUP-MEMBER-3")]
    public async Task A_slow_consumer_stays_in_its_group_until_it_exceeds_the_poll_interval()
    {
        var topic = await CreateFilledTopic(8);
        using var traces = new Hosting.TemporaryFolder();
        await using var slow = Consume(topic, "slow", "--processing-time-ms", "7000",
            "--consumer-property", "session.timeout.ms=6000", "max.poll.records=1", "max.poll.interval.ms=60000");
        await using var overdue = Consume(topic, "overdue", "--processing-time-ms", "4000",
            "--consumer-property", "session.timeout.ms=6000", "max.poll.records=1", "max.poll.interval.ms=2000",
            "--trace", traces.At("overdue"));
        await Until(
            () => slow.Records.Count >= 3
                && overdue.Diagnostics.Contains("max.poll.interval.ms (2000 ms) is exceeded", StringComparison.Ordinal),
            slow, overdue);
        Assert.DoesNotContain("lost", slow.Diagnostics, StringComparison.Ordinal);
        Assert.DoesNotContain("goes on without", slow.Diagnostics, StringComparison.Ordinal);
        await Until(() => overdue.Diagnostics.Contains($"lost {topic}-0", StringComparison.Ordinal), overdue);
        Assert.True(TraceCheck.Run(traces.At("overdue"), (_, _) => { }), "the member's trace must replay");
    }

    [Theory]
    [InlineData("range")]
    [InlineData("cooperative-sticky")]
    public async Task A_group_of_three_consumers_survives_the_loss_of_a_member_and_of_its_coordinator(
        string strategy) =>
        await GroupScenario.RunAsync(fixture, $"own-{strategy}", (bootstrap, group, topic) => GroupMember.Start(
            "dotnet", typeof(ConsumeCommand).Assembly.Location, "consume", "--bootstrap-server", bootstrap,
            "--topic", topic, "--group", group, "--from-beginning", "--print-offset",
            "--consumer-property", "session.timeout.ms=6000", "heartbeat.interval.ms=500",
            "auto.commit.interval.ms=200", $"partition.assignment.strategy={strategy}"));

    private GroupMember Consume(string topic, string group, params string[] options) => GroupMember.Start("dotnet",
    [
        typeof(ConsumeCommand).Assembly.Location, "consume", "--bootstrap-server", fixture.Cluster.Bootstrap,
        "--topic", topic, "--group", $"{topic}-{group}", "--from-beginning", "--print-offset", .. options,
    ]);

    private async Task<string> CreateFilledTopic(int records)
    {
        await fixture.EnsureServingAsync();
        var topic = fixture.NewName("own");
        using var client = ClusterProbe.Client(fixture.Cluster.Bootstrap);
        await new AdminClient(client)
            .CreateTopicsAsync(new CreatableTopic { Name = topic, PartitionCount = 1, ReplicationFactor = 3 });
        using var producer = new Producer(client, new());
        for (var i = 0; i < records; i++)
        {
            var value = Encoding.ASCII.GetBytes(i.ToString(CultureInfo.InvariantCulture));
            Assert.Equal(ErrorCode.None, (await producer.SendAsync(topic, null, value, 0)).Error);
        }
        return topic;
    }

    private static async Task Until(Func<bool> holds, params GroupMember[] members)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (!holds())
        {
            Assert.False(timeout.IsCancellationRequested,
                string.Join("\n---\n", members.Select(m => $"{m.Records.Count} read\n{m.Diagnostics}")));
            await Task.Delay(50, CancellationToken.None);
        }
    }
}
