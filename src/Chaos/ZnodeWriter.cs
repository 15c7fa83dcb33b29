using System.Globalization;
using System.Text;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;

namespace Reference.Chaos;

/// <summary>A ZooKeeper client that changes znodes, and remembers which changes were acknowledged.</summary>
/// <remarks>The client overwrites a few znodes of its own, creates and deletes sequential znodes, and keeps some
/// ephemeral znodes. The client reads and watches a znode that another client writes. All clients also compete for one
/// shared znode.</remarks>
public sealed class ZnodeWriter(int id, ClusterAccess access, Pace pace, int seed, ZnodeChecker checker)
    : IAsyncDisposable
{
    public const string Root = "/chaos";
    private const int Versioned = 10, MaxSequential = 200, MaxEphemeral = 5, EventMs = 5000;

    private readonly Random _random = new(seed);
    private readonly int[] _versions = new int[Versioned];
    private readonly Queue<string> _sequential = new(), _ephemeral = new();
    private ZooKeeperClient _client = access.NewZooKeeperClient();
    private int _acknowledged, _attempts;
    private (int Version, Task Fired)? _watch;

    /// <summary>The parent of this client's sequential znodes.</summary>
    public string Sequential => $"{Root}/{id}/sequential";

    /// <summary>The parent of this client's ephemeral znodes.</summary>
    public string Ephemeral => $"{Root}/{id}/ephemeral";

    /// <summary>The number of this client's requests that were acknowledged.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>Creates the znodes that this client needs at the start of the test. The test injects no faults until
    /// these znodes exist.</summary>
    public async Task PrepareAsync()
    {
        foreach (var path in new[] { Root, $"{Root}/{id}", Sequential, Ephemeral }) await Ensure(path, Blob.None);
        for (var i = 0; i < Versioned; i++) await Ensure(PathOf(i), Data("version 0"));
        await Ensure(Register.Path, Register.DataOf(RegisterChecker.FirstValue));
    }

    /// <summary>Keeps changing znodes until the caller cancels. The ZooKeeper session stays open afterwards, so its
    /// ephemeral znodes remain.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await StepAsync();
                Interlocked.Increment(ref _acknowledged);
            }
            catch (ZooKeeperException e) when (e.IsOutcomeUnknown)
            {
                // The next read of this znode shows whether the request was carried out.
            }
            catch (ZooKeeperException e) when (e.Error is ZooKeeperError.SessionExpired or ZooKeeperError.SessionMoved)
            {
                await RestartSession();
            }
            await access.Clock.Delay(pace.Stretch(pace.ZnodeMs), CancellationToken.None);
        }
    }

    /// <summary>Checks at the end of a chaos test whether this client's session has expired. An expired session is
    /// expected to lose its ephemeral znodes, so that loss isn't reported as an error.</summary>
    public async Task CheckSessionAsync()
    {
        while (true)
        {
            try
            {
                await _client.SyncAsync();
                return;
            }
            catch (ZooKeeperException e) when (e.IsOutcomeUnknown)
            {
                await access.Clock.Delay(pace.Stretch(pace.ZnodeMs), CancellationToken.None);
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.SessionExpired)
            {
                await RestartSession();
            }
        }
    }

    /// <summary>Closes the session. The ensemble must then delete the session's ephemeral znodes.</summary>
    public async ValueTask DisposeAsync()
    {
        ForgetEphemeral();
        await _client.DisposeAsync();
    }

    /// <summary>Creates a znode if it doesn't exist. If the response gets lost, the client repeats the
    /// request.</summary>
    private async Task Ensure(string path, Blob data)
    {
        while (true)
        {
            try
            {
                await _client.CreateAsync(path, data);
                return;
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NodeExists)
            {
                return;
            }
            catch (ZooKeeperException e) when (e.IsOutcomeUnknown)
            {
                await access.Clock.Delay(pace.Stretch(pace.ZnodeMs), CancellationToken.None);
            }
        }
    }

    private async Task StepAsync()
    {
        switch (_random.Next(20))
        {
            case 0: await CreateSequential(); break;
            case 1: await CreateEphemeral(); break;
            case 2 or 3 or 4: await ReadVersion(_random.Next(Versioned)); break;
            case 5 or 6 or 7: await ReadNeighbour(); break;
            case 8: await Compete(shared => shared.ReadAsync()); break;
            case 9 or 10: await Compete(shared => shared.OverwriteAsync()); break;
            case 11 or 12 or 13: await Compete(shared => shared.CompareAndSetAsync()); break;
            default: await Overwrite(_random.Next(Versioned)); break;
        }
    }

    /// <summary>Runs an operation on the znode that all test clients share. All clients start these operations on the
    /// same fixed schedule, so that the operations often overlap.</summary>
    private async Task Compete(Func<Register, Task> operation)
    {
        await access.Clock.Delay(pace.ZnodeMs - access.Clock.NowMs % pace.ZnodeMs, CancellationToken.None);
        await operation(new(_client, checker.Shared));
    }

    /// <summary>Writes this client's own znode, and then reads and watches another client's znode. The read must
    /// reflect all writes that were acknowledged before this method was called.</summary>
    private async Task ReadNeighbour()
    {
        var path = $"{Root}/{id % Workload.ZnodeWriters + 1}/0";
        var acknowledged = checker.VersionOf(path);
        if (!await Overwrite(0)) return;
        var fired = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var version = (await _client.GetDataAsync(path, _ => fired.TrySetResult())).Stat.Version;
        checker.ReadAfterWrite(path, version, acknowledged);
        checker.Read(_client.SessionId, path, version);
        if (_watch is { Fired.IsCompleted: false } watch && watch.Version < version
            && await Task.WhenAny(watch.Fired, access.Clock.Delay(EventMs, default)) != watch.Fired)
            checker.MissedEvent(path, watch.Version, version);
        _watch = (version, fired.Task);
    }

    /// <summary>Tries to write the next version of a znode. Returns whether the ensemble accepted the write.</summary>
    private async Task<bool> Overwrite(int which)
    {
        var (path, data) =
            (PathOf(which),
                string.Create(CultureInfo.InvariantCulture, $"version {_versions[which] + 1} attempt {_attempts++}"));
        try
        {
            var stat = await _client.SetDataAsync(path, Data(data), _versions[which]);
            _versions[which] = stat.Version;
            checker.Write(_client.SessionId, path, stat.Version, data);
            return true;
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.BadVersion)
        {
            // The ensemble has applied an earlier write whose response was lost.
            await _client.SyncAsync(path);
            await ReadVersion(which);
            return false;
        }
    }

    private async Task ReadVersion(int which)
    {
        _versions[which] = (await _client.GetDataAsync(PathOf(which))).Stat.Version;
        checker.Read(_client.SessionId, PathOf(which), _versions[which]);
    }

    private async Task CreateSequential()
    {
        var path = await _client.CreateAsync($"{Sequential}/n-", Blob.None, CreateMode.PersistentSequential);
        checker.Create(path);
        _sequential.Enqueue(path);
        if (_sequential.Count > MaxSequential) await Delete(_sequential);
    }

    private async Task CreateEphemeral()
    {
        var path = await _client.CreateAsync($"{Ephemeral}/{_attempts++}", Blob.None, CreateMode.Ephemeral);
        checker.Create(path);
        _ephemeral.Enqueue(path);
        if (_ephemeral.Count > MaxEphemeral) await Delete(_ephemeral);
    }

    private async Task Delete(Queue<string> from)
    {
        var path = from.Dequeue();
        try
        {
            await _client.DeleteAsync(path);
            checker.Delete(path);
        }
        catch (ZooKeeperException e) when (e.IsOutcomeUnknown || e.Error == ZooKeeperError.SessionExpired)
        {
            checker.Forget(path);
            throw;
        }
    }

    private async Task RestartSession()
    {
        ForgetEphemeral();
        await _client.DisposeAsync();
        (_client, _watch) = (access.NewZooKeeperClient(), null);
    }

    private void ForgetEphemeral()
    {
        while (_ephemeral.TryDequeue(out var path)) checker.Forget(path);
    }

    private string PathOf(int which) => $"{Root}/{id}/{which}";

    private static Blob Data(string text) => Blob.Of(Encoding.ASCII.GetBytes(text));
}
