using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Cluster;
using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Systematic.Deterministic;

/// <summary>Fixes an order of events that <c>simulate</c> reaches only by chance.</summary>
public class BrokerClusterTests
{
    [Fact]
    public async Task A_broker_that_closes_makes_others_unreachable_for_a_caller_that_has_not_cancelled()
    {
        using var closing = new CancellationTokenSource();
        var (silence, log, address) = (new Silence(), NullLogger.Instance, ("127.0.0.1", 0));
        var settings = new BrokerSettings
        {
            BrokerId = 1,
            Listener = address,
            Advertised = address,
            LogDir = "",
            ZooKeeperConnect = "",
        };
        var session = new EnsembleSession(new() { Connect = "" }, silence, silence, log);
        var cluster = new BrokerCluster(settings, session, silence, silence, log, closing.Token);
        cluster.UpdateView(
            new() { LiveBrokers = [new() { Id = 2, Endpoints = [new() { Listener = "PLAINTEXT" }] }] }, true);

        var connecting = cluster.Connect(new(2), CancellationToken.None);
        await closing.CancelAsync();

        Assert.Equal("this broker is stopping", (await Assert.ThrowsAsync<IOException>(() => connecting)).Message);
    }

    /// <summary>A network in which nobody answers, and a clock that stands still.</summary>
    private sealed class Silence : INetwork, IClock
    {
        public long NowMs => 0;

        public long NowUs => 0;

        public long WallMs => 0;

        public Task Delay(long ms, CancellationToken cancellation) => new TaskCompletionSource().Task;

        public IListener Listen(IPEndPoint endpoint) => throw new NotSupportedException();

        public Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new TaskCompletionSource<IConnection>().Task.WaitAsync(cancellation);
    }
}
