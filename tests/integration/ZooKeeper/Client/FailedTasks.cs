using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.Ensemble;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.ZooKeeper.Client;

public sealed class FailedTasks
{
    [Fact(Timeout = Targets.LimitMs)]
    public async Task A_client_ends_and_says_why_if_its_pings_fail()
    {
        using var folder = new TemporaryFolder();
        await using var server = new ConfiguredServer(folder.Path);
        var log = new Warnings();
        var client = new ZooKeeperClient(
            new() { Connect = $"{server.Address}" }, TcpNetwork.Instance, new ClockWithBug(), log);

        client.Start();

        await Assert.ThrowsAsync<InvalidOperationException>(() => client.Completion);
        Assert.Equal(ClientState.Closed, client.State);
        Assert.Contains(log, line => line.Contains("has failed", StringComparison.Ordinal));
    }

    /// <summary>Only the pings wait punctually.</summary>
    private sealed class ClockWithBug : IClock
    {
        public long NowMs => SystemClock.Instance.NowMs;

        public long NowUs => SystemClock.Instance.NowUs;

        public long WallMs => SystemClock.Instance.WallMs;

        public Task Delay(long ms, CancellationToken cancellation) => SystemClock.Instance.Delay(ms, cancellation);

        public Task DelayPunctually(long ms, CancellationToken cancellation) => throw new InvalidOperationException();
    }
}
