using System.Threading.Tasks.Dataflow;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Nito.AsyncEx;
using Polly;

namespace Libraries;

public class Others
{
    [Fact]
    public void The_jitter_of_Polly_retries_follows_from_the_seed()
    {
        var times = Sample();
        Assert.Equal(times, Sample());
        Assert.NotEqual(times.Min(), times.Max());

        static List<DateTime> Sample()
        {
            List<DateTime> ends = [];
            CoyoteTest.Run(async () =>
            {
                var retry = new ResiliencePipelineBuilder().AddRetry(new() { UseJitter = true }).Build();
                var calls = 0;
                await retry.ExecuteAsync(_ => ++calls < 3 ? throw new IOException() : default(ValueTask));
                ends.Add(DateTime.UtcNow);
            }, runs: 8, configure: coyote => coyote.WithLongestStall(TimeSpan.Zero));
            return ends;
        }
    }

    [Fact]
    public Task AsyncLock_with_its_custom_awaitable_provides_mutual_exclusion() => Passes(async () =>
    {
        var (gate, step, count) = (new AsyncLock(), new AsyncLazy<int>(() => Task.Run(() => 1)), 0);
        await Task.WhenAll(Task.Run(Add), Task.Run(Add));
        Assert.Equal(2, count);

        async Task Add()
        {
            using (await gate.LockAsync()) count += await step;
        }
    });

    [Fact]
    public void A_lock_order_deadlock_of_two_AsyncLocks_is_found() => Fails("Deadlock detected", () =>
    {
        AsyncLock one = new(), other = new();
        return Task.WhenAll(Take(one, other), Take(other, one));

        static Task Take(AsyncLock first, AsyncLock second) => Task.Run(async () =>
        {
            using (await first.LockAsync()) (await second.LockAsync()).Dispose();
        });
    });

    [Fact]
    public void A_race_between_the_parallel_workers_of_an_ActionBlock_is_found() => Fails("Assert.Equal", async () =>
    {
        var sum = 0;
        var block = new ActionBlock<int>(number => sum += number, new() { MaxDegreeOfParallelism = 2 });
        block.Post(1);
        block.Post(2);
        block.Complete();
        await block.Completion;
        Assert.Equal(3, sum);
    });

    [Fact]
    public void A_ticking_timer_does_not_hide_an_unobserved_exception() => Fails("Unobserved exception", () =>
    {
        _ = Task.FromException(new IOException());
        return Task.FromResult(new Timer(_ => { }, null, 10, 10));
    });

    [Fact]
    public void A_package_may_read_the_real_clock_in_a_run_without_a_virtual_one() => CoyoteTest.Run(
        () => Assert.Equal(1, new ResiliencePipelineBuilder().AddRetry(new()).Build().Execute(() => 1)),
        runs: 2, configure: coyote => coyote.WithPartiallyControlledConcurrencyAllowed());

    /// <summary>This one fails, so that PackageTests can replay it. Both libraries fill static caches.</summary>
    [Fact]
    public void No_call_is_lost() => CoyoteTest.Run(async () =>
    {
        var (retry, calls) = (new ResiliencePipelineBuilder().AddRetry(new()).Build(), 0);
        await Twice(() =>
        {
            NullLogger.Instance.LogInformation("Call {Number}", 1);
            retry.Execute(() => calls++);
        });
        Assert.True(calls == 2, "a call is lost");
    });
}
