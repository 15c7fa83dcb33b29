using System.Diagnostics;
using Reference.Wire.Jute;

namespace Reference.Bench.Growth;

/// <summary>Kills the leader under sessions with ten watches each. A session is served again when it has restored its
/// watches and has read a znode. Afterwards every watch must fire.</summary>
internal sealed record ManySessions() : Trial("sessions", "sessions", 10_000)
{
    private const int WatchesEach = 10, OpenedAtOnce = 200, MinRetryMs = 100, MaxRetryMs = 300;

    public override bool SuitsZooKeeper => true;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        using var ensemble = subject.Ensemble(folder);
        var leader = await ensemble.ServeAsync();
        var servers = ComparedEnsemble.Ids.Select(ensemble.AddressOf).ToArray();
        var paths = Enumerable.Range(0, size + WatchesEach - 1).Select(n => $"/watched-{n}").ToArray();
        var sessions = Enumerable.Range(0, size).Select(_ => new BareSession()).ToArray();
        try
        {
            await WriteAllAsync(servers[0], paths, (writer, path) => writer.AddCreate(path), cancellation);
            var few = new ParallelOptions { MaxDegreeOfParallelism = OpenedAtOnce, CancellationToken = cancellation };
            await Parallel.ForAsync(0, size, few, (n, stop) => OpenAsync(sessions[n], ServerOf(n), WatchedBy(n), stop));

            var returning = sessions.Select((one, n) => ReturnAsync(one, servers, WatchedBy(n), cancellation)).ToList();
            var clock = Stopwatch.StartNew();
            ensemble.Kill(leader);
            await Task.WhenAll(returning).WaitAsync(cancellation);
            var seconds = clock.Elapsed.TotalSeconds;
            var megabytes = ComparedEnsemble.Ids.Where(id => id != leader).Max(ensemble.MegabytesOf);

            clock.Restart();
            await WriteAllAsync(ServerOf(leader), paths, Change, cancellation);
            await Task.WhenAll(sessions.Select(one => one.ExchangeAsync(WatchesEach).AsTask())).WaitAsync(cancellation);
            return
            [
                new("sessions: leader killed, until all are served", "s", seconds, Scaling.Total),
                new("sessions: memory of the largest server", "MB", megabytes, Scaling.Total),
                new("sessions: all watches fire", "s", clock.Elapsed.TotalSeconds, Scaling.Total),
            ];
        }
        finally
        {
            foreach (var session in sessions) session.Dispose();
        }

        string ServerOf(int n) => servers[n % servers.Length];      // for a server's id, this is the next server

        string[] WatchedBy(int n) => paths[n..(n + WatchesEach)];
    }

    private static void Change(BareSession writer, string path) =>
        writer.Add(Opcode.SetData, new SetDataRecord { Path = path, Version = -1 });

    private static async Task WriteAllAsync(string server, string[] paths, Action<BareSession, string> add,
        CancellationToken cancellation)
    {
        using var writer = new BareSession();
        await writer.ConnectAsync(server, cancellation);
        foreach (var some in paths.Chunk(500))
        {
            foreach (var path in some) add(writer, path);
            await writer.ExchangeAsync(some.Length);
        }
    }

    private static async ValueTask OpenAsync(BareSession session, string server, string[] paths,
        CancellationToken cancellation)
    {
        await session.ConnectAsync(server, cancellation);
        foreach (var path in paths) session.Add(Opcode.GetData, new ReadRecord { Path = path, Watch = true });
        await session.ExchangeAsync(paths.Length);
    }

    /// <summary>Waits until the connection ends, and then tries the servers in turn, as a client library
    /// would.</summary>
    private static async Task ReturnAsync(BareSession session, string[] servers, string[] paths,
        CancellationToken cancellation)
    {
        var (seen, next) = (session.Zxid, Random.Shared.Next(servers.Length));
        try
        {
            await session.ExchangeAsync(1);
            throw new InvalidOperationException("a watch has fired without a change");
        }
        catch (IOException)
        {
            // The leader is dead.
        }
        for (; ; await Task.Delay(Random.Shared.Next(MinRetryMs, MaxRetryMs), cancellation))
        {
            try
            {
                await session.ConnectAsync(servers[next++ % servers.Length], cancellation);
                session.Add(Opcode.SetWatches,
                    new SetWatchesRecord { LastZxidSeen = seen, Data = paths, Exist = [], Child = [] });
                session.Add(Opcode.Exists, new ReadRecord { Path = paths[0] });
                await session.ExchangeAsync(2);
                return;
            }
            catch (IOException)
            {
                // This server is the dead one, or has no leader yet.
            }
        }
    }
}
