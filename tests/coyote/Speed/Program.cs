using System.Threading.Channels;
using Microsoft.Extensions.Caching.Memory;
using Reference.Coyote;

var runs = args is [var count, ..] ? int.Parse(count) : 1000;
Measure("lock", Deposits);
Measure("channel", Messages);
Measure("timers", Timers);
Measure("MemoryCache", Cache);

void Measure(string name, Func<Task> test)
{
    CoyoteTest.Run(test, runs: 100);
    var before = Environment.CpuUsage.TotalTime;
    CoyoteTest.Run(test, runs);
    Console.WriteLine($"{name,-12} {runs / (Environment.CpuUsage.TotalTime - before).TotalSeconds,6:N0}");
}

static Task Deposits()
{
    var (gate, balance) = (new object(), 0);
    return Task.WhenAll(Task.Run(Deposit), Task.Run(Deposit));

    void Deposit()
    {
        lock (gate) balance++;
    }
}

static async Task Messages()
{
    var (channel, received) = (Channel.CreateBounded<int>(1), new List<int>());
    var writing = Task.Run(async () =>
    {
        for (var message = 0; message < 3; message++) await channel.Writer.WriteAsync(message);
        channel.Writer.Complete();
    });
    await foreach (var message in channel.Reader.ReadAllAsync()) received.Add(message);
    await writing;
}

static async Task Timers()
{
    using var gate = new SemaphoreSlim(1);
    await Task.WhenAll(Task.Run(Hold), Task.Run(Hold));

    async Task Hold()
    {
        await gate.WaitAsync();
        await Task.Delay(10);
        gate.Release();
    }
}

static async Task Cache()
{
    using var cache = new MemoryCache(new MemoryCacheOptions());
    await Task.WhenAll(Task.Run(Use), Task.Run(Use));

    void Use() => cache.GetOrCreate("key", _ => 1);
}
