using Microsoft.Extensions.Logging;
using Reference.Broker.Monitoring;

namespace Reference.Broker;

/// <summary>How a broker reacts to a stalled disk.</summary>
public sealed partial class KafkaBroker
{
    private bool _hasWithdrawn;

    private DiskWatch WatchDisks()
    {
        var watch = new DiskWatch(Dirs.Watched, clock, logs.CreateLogger("log"));
        _cluster!.Background.Run(watch.RunAsync(
            settings.ReplicaLagTimeMaxMs, _partitions!.Statistics.AwaitsFlush, FollowDisks, _closing.Token));
        return watch;
    }

    /// <summary>
    /// If requests have waited too long for a disk, the broker closes its ZooKeeper session and all connections, and
    /// rejoins when the disk recovers. That looks like an ordinary broker failure, so its partitions fail over. The
    /// only broker of a cluster stays.
    /// </summary>
    [Rule("CTRL-REG-9")]
    private void FollowDisks(bool isOverdue)
    {
        var withdraws = isOverdue && (_hasWithdrawn || _cluster!.View.Brokers.Keys.Any(id => id != settings.BrokerId));
        if (withdraws == _hasWithdrawn) return;
        _server!.TurnAllAway(_hasWithdrawn = withdraws);
        if (withdraws) Withdraw();
        else _session!.Return();
    }

    private void Withdraw()
    {
        _log.LogWarning("this broker leaves the cluster until its disk works, so that others take over its partitions");
        _session!.Leave();
    }
}
