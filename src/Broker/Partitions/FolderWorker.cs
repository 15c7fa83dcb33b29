using Reference.Hosting;

namespace Reference.Broker.Partitions;

/// <summary>
/// Runs the event loop's I/O for one log directory on another thread, while the loop waits. If the I/O stalls, the loop
/// continues and the directory is <em>parked</em>: only the unfinished I/O may touch its logs, and other work on them
/// queues here in order.
/// </summary>
internal sealed class FolderWorker(HostedPartitions host, DiskThread thread)
{
    private const int FirstPatienceMs = 250, MaxPatienceMs = 64_000, PatiencesUntilForgotten = 40;

    private List<Action> _waiting = [];
    private int _patienceMs = FirstPatienceMs;
    private long _resumedMs;

    public bool IsParked { get; private set; }

    /// <summary>
    /// Runs I/O that touches only this directory's files and logs, and no other state of the event loop. If the I/O
    /// stalls, this method returns before it has finished, and <see cref="IsParked"/> is true.
    /// </summary>
    [Rule("LIMIT-DISK-4")]
    public void Run(Action work)
    {
        if (IsParked) throw new InvalidOperationException("a parked log directory can't take more work");
        if (host.Workers.IsBypassed)
        {
            work();
            return;
        }
        if (host.Clock.NowMs - _resumedMs > PatiencesUntilForgotten * _patienceMs) _patienceMs = FirstPatienceMs;
        var running = thread.Run(work, _patienceMs);
        IsParked = !running.IsCompleted;
        if (IsParked) host.WhenDone(running, Resume);
        else running.GetAwaiter().GetResult();
    }

    /// <summary>
    /// Runs an action on the event loop: at once, or after the stalled I/O and the actions already queued.
    /// </summary>
    public void WhenReady(Action act)
    {
        if (IsParked) _waiting.Add(act);
        else act();
    }

    /// <summary>
    /// Runs the queued actions after a stall, and doubles the stall timeout. If an action stalls again, its
    /// continuation queues ahead of the remaining actions.
    /// </summary>
    [Rule("LIMIT-DISK-5")]
    private void Resume()
    {
        (_patienceMs, _resumedMs) = (Math.Min(2 * _patienceMs, MaxPatienceMs), host.Clock.NowMs);
        (var waiting, _waiting, IsParked) = (_waiting, [], false);
        waiting.ForEach(WhenReady);
        foreach (var partition in host.Lookup.All)
            if (partition.Worker == this) host.MarkChanged(partition);
        host.Checkpoints.RequestAll();
    }
}
