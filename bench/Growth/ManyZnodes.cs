using System.Buffers.Binary;
using System.Diagnostics;
using Reference.Coordination;
using Reference.Wire.Jute;

namespace Reference.Bench.Growth;

/// <summary>Creates znodes of 100 B under one parent, kills all three servers, and then lists and deletes the znodes.
/// Twelve clients have 75 requests in flight each.</summary>
internal sealed record ManyZnodes() : Trial("znodes", "znodes", 1_000_000)
{
    private const string Parent = "/many";
    private const int Clients = 12, Window = 75, WarmUp = 100_000, Parts = 10;

    private static readonly Blob Data = Blob.Wrap(new byte[100]);

    public override bool SuitsZooKeeper => true;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        using var ensemble = subject.Ensemble(folder);
        await ensemble.ServeAsync();
        using (var first = new BareSession())
        {
            await first.ConnectAsync(ensemble.AddressOf(1), cancellation);
            first.AddCreate(Parent);
            await first.ExchangeAsync(1);
        }
        await LoadAsync(ensemble, WarmUp, Create, cancellation);
        await LoadAsync(ensemble, WarmUp, Delete, cancellation);

        var creating = await LoadAsync(ensemble, size, Create, cancellation);
        var megabytes = ComparedEnsemble.Ids.Max(ensemble.MegabytesOf);
        var clock = Stopwatch.StartNew();
        ensemble.KillAll();
        await ensemble.ServeAsync();
        var restartSeconds = clock.Elapsed.TotalSeconds;
        var listingMs = await ListAsync(ensemble, size, cancellation);
        var deleting = await LoadAsync(ensemble, size, Delete, cancellation);
        return
        [
            new("creating znodes", "/s", creating.PerSecond, Scaling.Rate),
            new("creating znodes: the slowest tenth", "/s", creating.SlowestPerSecond, Scaling.Rate),
            new("creating znodes: longest wait", "ms", creating.LongestMs, Scaling.Flat),
            new("znodes: memory of the largest server", "MB", megabytes, Scaling.Total),
            new("znodes: kill -9 of all, until they serve", "s", restartSeconds, Scaling.Total),
            new("listing the znodes", "ms", listingMs, Scaling.Total),
            new("deleting the znodes", "/s", deleting.PerSecond, Scaling.Rate),
        ];
    }

    private static void Create(BareSession session, string path) => session.AddCreate(path, Data);

    private static void Delete(BareSession session, string path) =>
        session.Add(Opcode.Delete, new PathAndNumber { Path = path, Number = -1 });

    private static async Task<double> ListAsync(ComparedEnsemble ensemble, int size, CancellationToken cancellation)
    {
        using var session = new BareSession();
        await session.ConnectAsync(ensemble.AddressOf(1), cancellation);
        var (clock, count) = (Stopwatch.StartNew(), 0);
        session.Add(Opcode.GetChildren, new ReadRecord { Path = Parent });
        await session.ExchangeAsync(1, names => count = BinaryPrimitives.ReadInt32BigEndian(names.Span));
        return count == size
            ? clock.Elapsed.TotalMilliseconds
            : throw new InvalidOperationException($"{count} of {size} znodes are there after the restart");
    }

    /// <summary>Sends one request for each znode.</summary>
    private static async Task<(double PerSecond, double SlowestPerSecond, double LongestMs)> LoadAsync(
        ComparedEnsemble ensemble, int size, Action<BareSession, string> add, CancellationToken cancellation)
    {
        var (clock, doneMs) = (Stopwatch.StartNew(), new double[size]);
        var waits = await Task.WhenAll(Enumerable.Range(0, Clients).Select(RunClientAsync)).WaitAsync(cancellation);
        Array.Sort(doneMs);
        var part = Math.Max(1, size / Parts);
        var slowestMs = Enumerable.Range(1, size / part)
            .Max(n => doneMs[n * part - 1] - (n == 1 ? 0 : doneMs[(n - 1) * part - 1]));
        return (1000 * size / doneMs[^1], 1000 * part / slowestMs, waits.Max());

        async Task<double> RunClientAsync(int client)
        {
            using var session = new BareSession();
            await session.ConnectAsync(ensemble.AddressOf(1 + client % ComparedEnsemble.Ids.Count()), cancellation);
            var (first, end) = ((int)((long)size * client / Clients), (int)((long)size * (client + 1) / Clients));
            var (sentMs, longestMs) = (new double[Window], 0.0);
            for (int sent = first, done = first; done < end;)
            {
                for (var now = clock.Elapsed.TotalMilliseconds; sent < Math.Min(end, done + Window); sent++)
                {
                    add(session, $"{Parent}/{client}-{sent - first}");
                    sentMs[sent % Window] = now;
                }
                var count = await session.ExchangeAsync(1);
                doneMs.AsSpan(done, count).Fill(clock.Elapsed.TotalMilliseconds);
                longestMs = Math.Max(longestMs, doneMs[done] - sentMs[done % Window]);
                done += count;
            }
            return longestMs;
        }
    }
}
