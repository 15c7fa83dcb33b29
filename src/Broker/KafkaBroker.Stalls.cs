using Microsoft.Extensions.Logging;
using Reference.Broker.Monitoring;

namespace Reference.Broker;

/// <summary>What a broker does while one of its disks hangs.</summary>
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

    /// <summary>A broker whose requests wait too long for a disk ends its session and all connections. To clients and
    /// controllers that is an ordinary failure, so they turn to other brokers.</summary>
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
