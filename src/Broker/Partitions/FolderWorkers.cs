using Reference.Broker.Storage;
using Reference.Hosting;

namespace Reference.Broker.Partitions;

/// <summary>The workers of a broker's log directories. A single directory has none, because nothing could go on without
/// it, and so the event loop calls its disk without a thread switch.</summary>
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

    /// <summary>Whether the event loop calls the disks itself, so that no directory gets parked.</summary>
    public bool IsBypassed => _isBypassed || _isClosed;

    public bool IsAnyParked => _workers.Values.Any(worker => worker.IsParked);

    public FolderWorker? Of(LogFolder folder) => _workers.GetValueOrDefault(folder);

    public bool IsParked(LogFolder folder) => Of(folder) is { IsParked: true };

    /// <summary>Computes a value on the event loop, in one go, once no directory that it needs is parked. Any thread
    /// can call it.</summary>
    /// <param name="ask">Its calls to a disk hold the loop.</param>
    /// <param name="needs">Whether it uses a directory. By default, it uses all.</param>
    public Task<T> Ask<T>(Func<T> ask, Func<FolderWorker, bool>? needs = null)
    {
        var (work, result) = Work.WithResult(ask);
        _host.Post(new Uninterrupted(this, work, needs));
        return result;
    }

    /// <summary>Runs an action after all that waits for the directories that it needs.</summary>
    public void WhenReady(Action act, Func<FolderWorker, bool>? needs = null)
    {
        var parked = _workers.Values.FirstOrDefault(worker => worker.IsParked && needs?.Invoke(worker) != false);
        if (parked is null) act();
        else parked.WhenReady(() => WhenReady(act, needs));
    }

    /// <summary>Waits until no directory is parked, and lets none be parked again.</summary>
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
