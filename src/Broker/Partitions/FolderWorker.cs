using Reference.Hosting;

namespace Reference.Broker.Partitions;

/// <summary>Does the event loop's work on the files of one log directory, while the loop waits. If that takes too long,
/// the loop goes on, and the directory is <em>parked</em>: its logs belong to the unfinished work, and all else that
/// needs them waits here, in order.</summary>
internal sealed class FolderWorker(HostedPartitions host, DiskThread thread)
{
    private const int FirstPatienceMs = 250, MaxPatienceMs = 64_000, PatiencesUntilForgotten = 40;

    private List<Action> _waiting = [];
    private int _patienceMs = FirstPatienceMs;
    private long _resumedMs;

    public bool IsParked { get; private set; }

    /// <summary>Runs work that uses this directory's files and logs, and nothing else of the loop's. If the directory
    /// is parked afterwards, the work hasn't ended yet.</summary>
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

    /// <summary>Runs an action on the event loop: at once, or after all that waits for this directory.</summary>
    public void WhenReady(Action act)
    {
        if (IsParked) _waiting.Add(act);
        else act();
    }

    /// <summary>If an action parks the directory again, its own rest waits ahead of the later actions.</summary>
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
