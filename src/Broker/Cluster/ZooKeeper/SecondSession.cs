using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Carries small requests while those of the broker's own session stall behind a large one. It has no watches
/// and serves one caller at a time, so its packets stay small. It is open only while callers wait.</summary>
/// <param name="patienceMs">How long a caller's turn may take. Creating a session is a write, so an ensemble whose
/// disks hang doesn't carry out old requests when it recovers.</param>
internal sealed class SecondSession(
    Func<ZooKeeperClient> newClient, int patienceMs, IClock clock, CancellationToken closing)
{
    private readonly SemaphoreSlim _turn = new(1);
    private ZooKeeperClient? _client;
    private int _callers;

    /// <summary>Returns the default value if a request fails. After a timeout or the session's end, the callers
    /// that are waiting fail too.</summary>
    public async Task<T?> TryAsync<T>(Func<ZooKeeperClient, Task<T?>> ask)
    {
        Interlocked.Increment(ref _callers);
        await _turn.WaitAsync().ConfigureAwait(false);
        var client = _client ??= newClient();
        try
        {
            client.Start();
            using var ending = closing.Register(client.Abandon);
            using var late = new Deadline(clock, patienceMs, client.Abandon);
            return await ask(client).ConfigureAwait(false);
        }
        catch (ZooKeeperException)
        {
            return default;
        }
        finally
        {
            var isLast = Interlocked.Decrement(ref _callers) == 0;
            if (isLast) _client = null;
            _turn.Release();
            if (isLast) await client.DisposeAsync().ConfigureAwait(false);
        }
    }
}
