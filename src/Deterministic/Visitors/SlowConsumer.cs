using Reference.Chaos;
using Reference.Checking.Observed;
using Reference.Clients.Kafka;
using Reference.Replication.Groups.Membership;

namespace Reference.Deterministic.Visitors;

/// <summary>A consumer whose application stops polling. It must stay in its group beyond the session timeout, but not
/// beyond <c>max.poll.interval.ms</c>. Only a cluster without faults promises that.</summary>
internal static class SlowConsumer
{
    private const string Group = "slow";
    private const int SessionMs = 1500, HeartbeatMs = 300, MaxPollMs = 4000;

    public static async Task CheckAsync(Visit visit)
    {
        var (access, isAssigned) = (visit.Access, false);
        using var cluster = access.NewKafkaClient();
        var assignor = Assignor.All[visit.Random.Next(Assignor.All.Length)];
        await using var reader = new GroupReader(cluster, access.NewKafkaClient(), Group,
            new([Workload.Plain], [assignor], Instance: null, SessionMs, HeartbeatMs, MaxPollMs),
            new() { Assigned = (_, _) => isAssigned = true }, _ => { });
        while (!isAssigned) await PollAsync();
        await PollAsync();

        await access.Clock.Delay(SessionMs * 3 / 2, default);
        if (!await IsMemberAsync())
            visit.Checker.Report(Property.HealthyMembersStay.Broken(Harm.Lost,
                $"a consumer left its group before max.poll.interval.ms ({MaxPollMs}), because it didn't poll"));
        await access.Clock.Delay(MaxPollMs + SessionMs, default);
        if (await IsMemberAsync())
            visit.Checker.NotHealed($"a consumer is still in its group, long after max.poll.interval.ms ({MaxPollMs})");

        async Task PollAsync()
        {
            await reader.PollAsync();
            await access.Clock.Delay(HeartbeatMs / 3, default);
        }

        async Task<bool> IsMemberAsync() =>
            (await new AdminClient(cluster).DescribeGroupAsync(Group)).Members.Length > 0;
    }
}
