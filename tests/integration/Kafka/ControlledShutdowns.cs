using System.Collections.Concurrent;
using Reference.Hosting;
using static Reference.Integration.Kafka.ClusterSteps;

namespace Reference.Integration.Kafka;

public sealed class ControlledShutdowns
{
    [Fact, Trait("Tier", "Full")]
    [Trait("Setting", "controlled.shutdown.max.retries"), Trait("Setting", "controlled.shutdown.retry.backoff.ms")]
    public async Task A_sole_leader_retries_its_controlled_shutdown_as_configured_and_then_stops()
    {
        var clock = new RecordingClock();
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect,
            FromFile("controlled.shutdown.max.retries=5", "controlled.shutdown.retry.backoff.ms=13"), clock: clock);
        await broker.CreateAsync("t", [1]);
        clock.Delays.Clear();

        await broker.StopAsync();

        Assert.Equal(5, clock.Delays.Count(ms => ms == 13));
    }

    private sealed class RecordingClock : IClock
    {
        public ConcurrentQueue<long> Delays { get; } = [];

        public long NowMs => SystemClock.Instance.NowMs;

        public long NowUs => SystemClock.Instance.NowUs;

        public long WallMs => SystemClock.Instance.WallMs;

        /// <summary>Records the delays that can't be cancelled. Timers, whose lengths vary, can be.</summary>
        public Task Delay(long ms, CancellationToken cancellation)
        {
            if (!cancellation.CanBeCanceled) Delays.Enqueue(ms);
            return SystemClock.Instance.Delay(ms, cancellation);
        }
    }
}
