using System.Diagnostics;
using Reference.Coordination;
using Reference.Wire.Jute;

namespace Reference.Bench.Growth;

/// <summary>Changes one znode of 100 B after another, at each of the three servers in turn, and waits for each reply.
/// </summary>
internal sealed record SingleWrites() : Trial("single", "znodes stored", 100_000)
{
    private const int Window = 500, WarmUpSeconds = 3, Seconds = 2;

    private static readonly Blob Data = Blob.Wrap(new byte[100]);

    public override bool SuitsZooKeeper => true;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        using var ensemble = subject.Ensemble(folder);
        await ensemble.ServeAsync();
        using var session = new BareSession();
        await session.ConnectAsync(ensemble.AddressOf(1), cancellation);
        foreach (var some in Enumerable.Range(0, size).Chunk(Window))
        {
            foreach (var n in some) session.AddCreate($"/{n}", Data);
            await session.ExchangeAsync(some.Length).AsTask().WaitAsync(cancellation);
        }
        await WriteAsync(WarmUpSeconds).WaitAsync(cancellation);
        var ms = await WriteAsync(Seconds).WaitAsync(cancellation);
        return [new("one write at a time: median", "ms", Pairs.Median(ms), Scaling.Flat)];

        async Task<List<double>> WriteAsync(int seconds)
        {
            List<double> waits = [];
            foreach (var id in ComparedEnsemble.Ids)
            {
                await session.ConnectAsync(ensemble.AddressOf(id), cancellation);
                for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < seconds;)
                {
                    var path = $"/{Random.Shared.Next(size)}";
                    var start = Stopwatch.GetTimestamp();
                    session.Add(Opcode.SetData, new SetDataRecord { Path = path, Data = Data, Version = -1 });
                    await session.ExchangeAsync(1);
                    waits.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
                }
            }
            return waits;
        }
    }
}
