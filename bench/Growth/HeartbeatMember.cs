using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;

namespace Reference.Bench.Growth;

/// <summary>A member of the consumer protocol, which gives up a partition as soon as it is told to.</summary>
/// <param name="partitions">How many partitions the topic has.</param>
internal sealed class HeartbeatMember(
    ClusterClient client, string group, int partitions, CancellationToken cancellation)
    : BareMember(client, group, cancellation)
{
    private const int EnterPauseMs = 20;

    private readonly CancellationToken _cancellation = cancellation;

    public IReadOnlyList<int> Owned { get; private set; } = [];

    /// <summary>Lengthens the sessions, because members send heartbeats only when a trial asks them to.</summary>
    public static void Configure(LocalCluster cluster)
    {
        foreach (var broker in cluster.Brokers)
            File.AppendAllLines(broker.Configuration,
            [
                $"group.consumer.session.timeout.ms={SessionMs}", $"group.consumer.max.session.timeout.ms={SessionMs}",
            ]);
    }

    /// <summary>Each join raises the group's epoch by one, so the member's epoch says how many have joined.</summary>
    public override async Task EnterAsync(int members)
    {
        for (; ; await Task.Delay(EnterPauseMs, _cancellation))
        {
            await BeatAsync();
            if (Epoch >= members && Owned.Count == partitions / members) return;
        }
    }

    /// <summary>Sends a heartbeat, and more to acknowledge each new assignment.</summary>
    public async Task BeatAsync()
    {
        ConsumerGroupHeartbeatRequest request = Epoch > 0 ? new() : new()
        {
            RebalanceTimeoutMs = SessionMs,
            SubscribedTopicNames = [Topic],
            TopicPartitions = [],
        };
        if (Id is "") Id = $"{Guid.NewGuid():N}";
        while (true)
        {
            (request.GroupId, request.MemberId, request.MemberEpoch) = (Group, Id, Epoch);
            var response = await AskAsync(Apis.ConsumerGroupHeartbeat, request, response => response.Error);
            Epoch = response.MemberEpoch;
            if (response.Assignment is not { TopicPartitions: var assigned }) return;
            Owned = [.. assigned.SelectMany(topic => topic.Partitions)];
            request = new() { TopicPartitions = assigned };
        }
    }
}
