using Reference.Clients.Kafka;
using Reference.Wire.Protocol;

namespace Reference.Chaos;

/// <summary>Reads topics as a member of a consumer group. From time to time, the member leaves the group and joins
/// again.</summary>
public sealed class GroupMember(
    string name, string assignor, ClusterAccess access, Pace pace, int seed, Checker checker)
{
    private const int PauseMs = 500, MinStayMs = 5000;

    private readonly Random _random = new(seed);

    /// <summary>Reads until <paramref name="stop"/> is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var cluster = access.NewKafkaClient();
        while (!stop.IsCancellationRequested)
        {
            var reading = new GroupReaderSettings
            {
                FromEarliest = true,
                AutoCommitMs = pace.CommitMs,
                Committed = checker.Offsets.Acknowledge,
                Trace = access.MemberTrace,
                Assigned = (generation, partitions) => checker.Owners.Assign(name, generation, partitions),
            };
            await using var reader = new GroupReader(cluster, access.NewKafkaClient(), Workload.Group,
                new([Workload.Keyed, Workload.Plain, Workload.Compacted], [assignor]), reading, _ => { });
            try
            {
                var leaves = access.Clock.NowMs + _random.Next(MinStayMs, pace.MaxStayMs);
                while (!stop.IsCancellationRequested && access.Clock.NowMs < leaves)
                {
                    foreach (var record in await reader.PollAsync())
                        checker.Records.Consume(record.Topic, record.Partition, record.Offset, record.Value);
                    await access.Clock.Delay(pace.Stretch(pace.PollMs), CancellationToken.None);
                }
                await reader.CloseAsync();
            }
            catch (KafkaException e) when (e.Error != ErrorCode.OffsetOutOfRange)
            {
                await access.Clock.Delay(PauseMs, CancellationToken.None);      // then the member joins again
            }
        }
    }
}
