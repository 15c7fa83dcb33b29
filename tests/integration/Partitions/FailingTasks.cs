using Reference.Replication;

namespace Reference.Integration.Partitions;

/// <summary>Tests that a broker stops when work in the background fails, instead of looking healthy.</summary>
public sealed class FailingTasks
{
    private static readonly PartitionId T0 = new("t", 0);
    private static readonly InvalidOperationException Unexpected = new("nobody expects this");

    private static async Task AssertFailsAsync(BrokersOnLoopback all, Func<Task> cause)
    {
        var broker = all.Start(1);
        await cause();
        Assert.Same(Unexpected, await Assert.ThrowsAsync<InvalidOperationException>(
            () => broker.Partitions.Completion.WaitAsync(TimeSpan.FromSeconds(30))));
        await Assert.ThrowsAsync<InvalidOperationException>(() => all.StopAsync(1, cleanly: true));
    }

    [Fact]
    public async Task A_fetcher_that_fails_stops_the_broker()
    {
        await using var all = new BrokersOnLoopback { UnknownBroker = _ => Unexpected };
        await AssertFailsAsync(all, () => all.SetLeader(T0, leader: 2, epoch: 0, isr: [1, 2], replicas: [1, 2]));
    }

    [Fact]
    public async Task A_checkpoint_that_fails_stops_the_broker()
    {
        await using var all = new BrokersOnLoopback { BackgroundFlushesWaitFor = Task.FromException(Unexpected) };
        await AssertFailsAsync(all,
            () => all.Brokers[1].Partitions.Do(all.Brokers[1].Partitions.Checkpoints.RequestForLogs));
    }
}
