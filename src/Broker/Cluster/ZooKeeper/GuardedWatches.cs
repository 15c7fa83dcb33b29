using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Sets watches, and checks from time to time that none has been lost.</summary>
/// <remarks>If a znode changes while its ACL forbids the broker to read it, the ensemble uses the watch up without
/// sending an event or an error. The broker would miss all later changes too.</remarks>
internal sealed class GuardedWatches(IClock clock)
{
    private const int CheckEveryMs = 5000, ChecksPerRound = 100;

    private readonly Dictionary<string, Watch> _watches = [];
    private long _round;

    /// <summary>Watches a znode's data, or its children. Calls <paramref name="changed"/> after the next change, and
    /// possibly without one.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode. With <paramref name="isFolder"/>, it must be one of those that every broker needs.
    /// If someone has removed it, it is created again, because a missing znode can't be watched for children.</param>
    /// <param name="isFolder">Whether to watch the children.</param>
    /// <param name="changed">The callback, which is the same in all calls for a path.</param>
    /// <exception cref="ZooKeeperException">The watch couldn't be set.</exception>
    public async Task SetAsync(ZooKeeperClient client, string path, bool isFolder, Action changed)
    {
        Watch? watch;
        lock (_watches)
            if (!_watches.TryGetValue(path, out watch)) _watches[path] = watch = new(path, isFolder, changed);
        try
        {
            await watch.SetAsync(client).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            await EnsembleFolders.CreateAsync(client).ConfigureAwait(false);
            await watch.SetAsync(client).ConfigureAwait(false);
            changed();      // a later read of the caller has overtaken this watch
        }
    }

    /// <summary>Checks the watches until the token is cancelled. Folders are checked in each round, and the others take
    /// turns.</summary>
    [Rule("CTRL-STORE-4")]
    public async Task RunAsync(CancellationToken closing)
    {
        while (await clock.TryDelay(CheckEveryMs, closing).ConfigureAwait(false))
        {
            Watch[] due;
            lock (_watches) due = [.. _watches.Values.Where(watch => watch.IsSet)];
            due = [.. due.OrderBy(watch => watch.IsFolder ? -1 : watch.Round).Take(ChecksPerRound)];
            _round++;
            foreach (var watch in due) watch.Round = _round;
            await Task.WhenAll([.. due.Select(watch => watch.CheckAsync())]).ConfigureAwait(false);
        }
    }

    private sealed class Watch
    {
        private readonly string _path;
        private readonly Action<WatchedEvent> _watcher;     // one object, so that the client keeps only one watch
        private volatile Seen? _seen;

        public Watch(string path, bool isFolder, Action changed)
        {
            (_path, IsFolder) = (path, isFolder);
            _watcher = _ =>
            {
                _seen = null;
                changed();
            };
        }

        public bool IsFolder { get; }

        public bool IsSet => _seen?.Client.State == ClientState.Connected;

        /// <summary>The last round in which this watch was checked.</summary>
        public long Round { get; set; }

        public async Task SetAsync(ZooKeeperClient client)
        {
            var stat = IsFolder
                ? (await client.GetChildrenWithStatAsync(_path, _watcher).ConfigureAwait(false)).Stat
                : await client.ExistsAsync(_path, _watcher).ConfigureAwait(false);
            _seen = new(client, LastChangeOf(stat));
        }

        /// <summary>An event arrives before any response that shows its change. So a change without an event means
        /// that the watch is lost.</summary>
        public async Task CheckAsync()
        {
            if (_seen is not { } seen) return;
            try
            {
                if (LastChangeOf(await seen.Client.ExistsAsync(_path).ConfigureAwait(false)) == seen.Zxid) return;
            }
            catch (ZooKeeperException e)
            {
                // After a denial, the caller's own read finds and reports it.
                if (EnsembleTroubles.IsConnectionLost(e)) return;
            }
            if (ReferenceEquals(_seen, seen)) _watcher(new(WatchedEventType.DataChanged, _path));
        }

        private long LastChangeOf(Stat? stat) => (IsFolder ? stat?.Pzxid : stat?.Mzxid) ?? -1;

        private sealed record Seen(ZooKeeperClient Client, long Zxid);
    }
}
