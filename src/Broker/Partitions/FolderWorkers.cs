using Reference.Broker.Storage;
using Reference.Hosting;

namespace Reference.Broker.Partitions;

/// <summary>
/// The I/O workers of a broker's log directories. A broker with only one directory has no worker, because a stall would
/// stop all its partitions anyway. Its event loop does the I/O itself, which saves a thread switch.
/// </summary>
internal sealed class FolderWorkers
{
    private readonly HostedPartitions _host;
    private readonly DiskThread[] _threads;
    private readonly Dictionary<LogFolder, FolderWorker> _workers;
    private bool _isBypassed, _isClosed;

    public FolderWorkers(HostedPartitions host, LogFolders folders)
    {
        _host = host;
        _threads = folders.All.Count == 1 ? [] : [.. folders.All.Select(_ => new DiskThread())];
        _workers = folders.All.Zip(_threads).ToDictionary(one => one.First, one => new FolderWorker(host, one.Second));
    }

    /// <summary>
    /// Whether the event loop does its I/O directly, so that a stall blocks it instead of parking a directory.
    /// </summary>
    public bool IsBypassed => _isBypassed || _isClosed;

    public bool IsAnyParked => _workers.Values.Any(worker => worker.IsParked);

    public FolderWorker? Of(LogFolder folder) => _workers.GetValueOrDefault(folder);

    public bool IsParked(LogFolder folder) => Of(folder) is { IsParked: true };

    /// <summary>
    /// Computes a value on the event loop without interruption, once none of the log directories that it needs is
    /// stalled. Any thread can call this method.
    /// </summary>
    /// <param name="ask">The computation. Its I/O blocks the event loop.</param>
    /// <param name="needs">Selects the directories that it needs. The default is all.</param>
    public Task<T> Ask<T>(Func<T> ask, Func<FolderWorker, bool>? needs = null)
    {
        var (work, result) = Work.WithResult(ask);
        _host.Post(new Uninterrupted(this, work, needs));
        return result;
    }

    /// <summary>Runs an action as soon as none of the log directories that it needs is stalled.</summary>
    public void WhenReady(Action act, Func<FolderWorker, bool>? needs = null)
    {
        var parked = _workers.Values.FirstOrDefault(worker => worker.IsParked && needs?.Invoke(worker) != false);
        if (parked is null) act();
        else parked.WhenReady(() => WhenReady(act, needs));
    }

    /// <summary>Waits until no log directory is stalled. After that, the event loop does all I/O directly.</summary>
    public Task CloseAsync() => _threads is []
        ? Task.CompletedTask
        : Task.WhenAny([Ask(() => _isClosed = true), _host.Completion]);

    public async Task EndThreadsAfterAsync(Task loop)
    {
        if (_threads is []) return;
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var thread in _threads) thread.Dispose();
    }

    private sealed class Uninterrupted(FolderWorkers workers, Work work, Func<FolderWorker, bool>? needs) : Work
    {
        public override void Run() => workers.WhenReady(() =>
        {
            workers._isBypassed = true;
            work.Run();
            workers._isBypassed = false;
        }, needs);

        public override void Cancel() => work.Cancel();
    }
}
