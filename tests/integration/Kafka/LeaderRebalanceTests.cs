using Reference.Testing;

namespace Reference.Integration.Kafka;

public sealed class LeaderRebalanceTests
{
    [Fact, Trait("Rule", "CTRL-REACH-6"), Trait("Tier", "Full")]
    public async Task A_restarted_preferred_leader_is_reelected_although_followers_reported_it_unreachable()
    {
        var reported = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await TestCluster.StartAsync(new()
        {
            BrokerSettings = { ["leader.imbalance.check.interval.seconds"] = "1" },
            Log = line => _ = line.Contains("fall behind", StringComparison.Ordinal) && reported.TrySetResult(),
        });
        await cluster.CreateTopicAsync("t", replicationFactor: 3);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));

        // Without ZooKeeper, no successor is elected, so the followers must try to fetch from the dead leader.
        var preferred = await cluster.LeaderAsync("t");
        cluster.EnsembleServer(1).Pause();
        preferred.Kill();
        await reported.Task.WaitAsync(deadline.Token);
        cluster.EnsembleServer(1).Resume();
        while (await cluster.LeaderAsync("t") == preferred) await Task.Delay(100, deadline.Token);
        await preferred.RestartAsync();

        while (await cluster.LeaderAsync("t") != preferred) await Task.Delay(100, deadline.Token);
    }
}
