namespace Reference.Broker.Cluster;

/// <summary>Remembers the latest controller epoch that this broker has read from ZooKeeper.</summary>
/// <param name="read">Reads the znode /controller_epoch. Returns 0 if ZooKeeper can't be reached.</param>
public sealed class ControllerEpochCache(Func<Task<int>> read)
{
    private readonly object _gate = new();
    private Task _inFlight = Task.CompletedTask;
    private Task? _next;
    private int _latest;

    /// <summary>The latest controller epoch that was read from ZooKeeper, or 0 before the first read.</summary>
    public int Latest => Volatile.Read(ref _latest);

    /// <summary>Reads the controller epoch from ZooKeeper again.</summary>
    /// <remarks>Calls that arrive while a read is in flight all wait for one further read. So a flood of requests with
    /// forged controller epochs causes only one read at a time.</remarks>
    public Task ReadAgain()
    {
        lock (_gate) return _next ??= ReadAfter(_inFlight);
    }

    private async Task ReadAfter(Task before)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_gate) (_inFlight, _next) = (_next!, null);
        Volatile.Write(ref _latest, Math.Max(_latest, await read().ConfigureAwait(false)));
    }
}
