using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Chaos;

/// <summary>A ZooKeeper client that changes znodes, and remembers which changes were acknowledged. No other client
/// changes these znodes.</summary>
/// <remarks>It overwrites a few znodes, creates and deletes sequential znodes, and keeps some ephemeral
/// znodes.</remarks>
public sealed class ZnodeWriter(int id, string ensemble, int seed, ZnodeJudge judge) : IAsyncDisposable
{
    public const string Root = "/chaos";
    public const int SessionTimeoutMs = 10_000;
    private const int Versioned = 10, MostSequential = 200, MostEphemeral = 5, BetweenMs = 5;

    private readonly Random _random = new(seed);
    private readonly int[] _versions = new int[Versioned];
    private readonly Queue<string> _sequential = new(), _ephemeral = new();
    private ZooKeeperClient _client = Connect(ensemble);
    private int _acknowledged, _attempts;

    /// <summary>The parent of this client's sequential znodes.</summary>
    public string Sequential => $"{Root}/{id}/sequential";

    /// <summary>The parent of this client's ephemeral znodes.</summary>
    public string Ephemeral => $"{Root}/{id}/ephemeral";

    /// <summary>The number of this client's requests that were acknowledged.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>Starts a ZooKeeper client that connects to one of the given servers.</summary>
    public static ZooKeeperClient Connect(string servers)
    {
        var client = new ZooKeeperClient(new() { Connect = servers, SessionTimeoutMs = SessionTimeoutMs },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        return client;
    }

    /// <summary>Creates the znodes that this client needs at the start of the test. The test injects no faults until
    /// these znodes exist.</summary>
    public async Task PrepareAsync()
    {
        foreach (var path in new[] { Root, $"{Root}/{id}", Sequential, Ephemeral }) await Make(path, Blob.None);
        for (var i = 0; i < Versioned; i++) await Make(PathOf(i), Data("version 0"));
    }

    /// <summary>Changes znodes until the caller cancels. The session stays open, and keeps its ephemeral
    /// znodes.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await StepAsync();
                Interlocked.Increment(ref _acknowledged);
            }
            catch (ZooKeeperException e) when (e.FateUnknown)
            {
                // The next read of this znode shows whether the request was carried out.
            }
            catch (ZooKeeperException e) when (e.Error is ZooKeeperError.SessionExpired or ZooKeeperError.SessionMoved)
            {
                await BeginAnew();
            }
            await Task.Delay(BetweenMs, CancellationToken.None);
        }
    }

    /// <summary>Finds out whether the session has expired by the end of the test. The ephemeral znodes of an expired
    /// session don't count as lost.</summary>
    public async Task SettleAsync()
    {
        while (true)
        {
            try
            {
                await _client.SyncAsync();
                return;
            }
            catch (ZooKeeperException e) when (e.FateUnknown)
            {
                await Task.Delay(BetweenMs, CancellationToken.None);
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.SessionExpired)
            {
                await BeginAnew();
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
    private async Task Make(string path, Blob data)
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
            catch (ZooKeeperException e) when (e.FateUnknown)
            {
                await Task.Delay(BetweenMs, CancellationToken.None);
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
            default: await Overwrite(_random.Next(Versioned)); break;
        }
    }

    private async Task Overwrite(int which)
    {
        var (path, data) =
            (PathOf(which),
                string.Create(CultureInfo.InvariantCulture, $"version {_versions[which] + 1} attempt {_attempts++}"));
        try
        {
            var stat = await _client.SetDataAsync(path, Data(data), _versions[which]);
            _versions[which] = stat.Version;
            judge.Write(_client.SessionId, path, stat.Version, data);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.BadVersion)
        {
            // An earlier write without a response was carried out.
            await _client.SyncAsync(path);
            await ReadVersion(which);
        }
    }

    private async Task ReadVersion(int which)
    {
        _versions[which] = (await _client.GetDataAsync(PathOf(which))).Stat.Version;
        judge.Read(_client.SessionId, PathOf(which), _versions[which]);
    }

    private async Task CreateSequential()
    {
        var path = await _client.CreateAsync($"{Sequential}/n-", Blob.None, CreateMode.PersistentSequential);
        judge.Create(path);
        _sequential.Enqueue(path);
        if (_sequential.Count > MostSequential) await Delete(_sequential);
    }

    private async Task CreateEphemeral()
    {
        var path = await _client.CreateAsync($"{Ephemeral}/{_attempts++}", Blob.None, CreateMode.Ephemeral);
        judge.Create(path);
        _ephemeral.Enqueue(path);
        if (_ephemeral.Count > MostEphemeral) await Delete(_ephemeral);
    }

    private async Task Delete(Queue<string> from)
    {
        var path = from.Dequeue();
        try
        {
            await _client.DeleteAsync(path);
            judge.Delete(path);
        }
        catch (ZooKeeperException e) when (e.FateUnknown || e.Error == ZooKeeperError.SessionExpired)
        {
            judge.Forget(path);
            throw;
        }
    }

    private async Task BeginAnew()
    {
        ForgetEphemeral();
        await _client.DisposeAsync();
        _client = Connect(ensemble);
    }

    private void ForgetEphemeral()
    {
        while (_ephemeral.TryDequeue(out var path)) judge.Forget(path);
    }

    private string PathOf(int which) => $"{Root}/{id}/{which}";

    private static Blob Data(string text) => Blob.Of(Encoding.ASCII.GetBytes(text));
}
