using System.Threading.Tasks.Dataflow;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Hosting;

namespace Cases;

/// <summary>The project names none of these assemblies for rewriting.</summary>
public class Packages
{
    [Fact]
    public void A_lost_update_in_a_MemoryCache_is_found() => Fails("Assert.Equal", async () =>
    {
        using var cache = new MemoryCache(new MemoryCacheOptions());
        await Twice(() => cache.Set("hits", cache.Get<int>("hits") + 1));
        Assert.Equal(2, cache.Get<int>("hits"));
    });

    [Fact]
    public void MemoryCache_expiration_uses_the_virtual_clock() => CoyoteTest.Run(async () =>
    {
        using var cache = new MemoryCache(new MemoryCacheOptions());
        cache.Set("key", 1, TimeSpan.FromHours(1));
        await Task.Delay(TimeSpan.FromMinutes(59));
        Assert.True(cache.TryGetValue("key", out _));
        await Task.Delay(TimeSpan.FromMinutes(2));
        Assert.False(cache.TryGetValue("key", out _));
    }, runs: 30);

    [Fact]
    public Task A_background_service_starts_and_stops() => Passes(async () =>
    {
        using var service = new Service();
        await service.StartAsync(default);
        await service.HasStarted.Task;
        await service.StopAsync(default);
        Assert.True(service.ExecuteTask!.IsCanceled);
    });

    [Fact]
    public void An_unobserved_exception_inside_a_package_fails_the_run_only_if_user_code_threw_it()
    {
        Fails("Unobserved exception", () => Use(block => block.Post(1)));
        CoyoteTest.Run(() => Use(block => ((IDataflowBlock)block).Fault(new IOException())), runs: 10);

        static Task Use(Action<ActionBlock<int>> use)
        {
            use(new(_ => Assert.Fail("lost")));
            return Task.Delay(10_000);
        }
    }

    [Fact]
    public Task TPL_Dataflow_from_the_shared_framework_runs_under_Coyotes_scheduler() => Passes(async () =>
    {
        var twice = new TransformBlock<int, int>(number => 2 * number);
        await twice.SendAsync(1);
        Assert.Equal(2, await twice.ReceiveAsync());
    });

    [Fact]
    public void The_xUnit_and_Coyote_assemblies_are_not_rewritten() => Assert.All(
        [typeof(Assert), typeof(FactAttribute), typeof(CoyoteTest), typeof(Microsoft.Coyote.Configuration)],
        type => Assert.False(Microsoft.Coyote.Rewriting.RewritingEngine.IsAssemblyRewritten(type.Assembly)));

    private sealed class Service : BackgroundService
    {
        public TaskCompletionSource HasStarted { get; } = new();

        protected override async Task ExecuteAsync(CancellationToken stopping)
        {
            HasStarted.SetResult();
            while (true) await Task.Delay(1000, stopping);
        }
    }
}
