namespace Reference.Broker.Cluster;

/// <summary>Remembers the latest controller epoch that this broker has read from ZooKeeper.</summary>
/// <param name="read">Reads the znode /controller_epoch. Returns 0 if ZooKeeper can't be reached.</param>
public sealed class GrantedEpochs(Func<Task<int>> read)
{
    private readonly object _gate = new();
    private Task _underWay = Task.CompletedTask;
    private Task? _next;
    private int _latest;

    /// <summary>The latest controller epoch that was read from ZooKeeper, or 0 before the first read.</summary>
    public int Latest => Volatile.Read(ref _latest);

    /// <summary>Reads the controller epoch from ZooKeeper again.</summary>
    /// <remarks>All calls during a read share the next read. So even a flood of forged commands causes only one read at
    /// a time, and delays no real command.</remarks>
    public Task ReadAgain()
    {
        lock (_gate) return _next ??= ReadAfter(_underWay);
    }

    private async Task ReadAfter(Task before)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_gate) (_underWay, _next) = (_next!, null);
        Volatile.Write(ref _latest, Math.Max(_latest, await read().ConfigureAwait(false)));
    }
}
