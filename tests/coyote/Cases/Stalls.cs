namespace Cases;

public class Stalls
{
    [Fact]
    public void A_delay_is_no_synchronization_unless_stalls_are_forbidden()
    {
        Explains(Sleep, ":slow", "expires at 200 ms, in a stall", "A task was stalled", "WithLongestStall");
        CoyoteTest.Run(Sleep, runs: 40, coyote => coyote.WithLongestStall(TimeSpan.Zero));

        static async Task Sleep()
        {
            var work = Task.Run(() => { });
            await Task.Delay(200);
            Assert.True(work.IsCompleted);
        }
    }

    [Fact]
    public void A_reply_races_with_a_delay_unless_that_is_generous()
    {
        Fails("final state", () => Call(1000));
        CoyoteTest.Run(() => Call(5000), runs: 100);

        static async Task Call(int timeout)
        {
            var reply = new TaskCompletionSource();
            var server = Task.Run(() => reply.SetResult());
            if (await Task.WhenAny(reply.Task, Task.Delay(timeout)) != reply.Task) reply.TrySetCanceled();
            await server;
        }
    }

    [Fact]
    public void Tasks_race_after_different_delays() => Fails("Assert.Equal", async () =>
    {
        var count = 0;
        await Task.WhenAll(Add(200), Add(210));
        Assert.Equal(2, count);

        async Task Add(int delay)
        {
            await Task.Delay(delay);
            count++;
        }
    });

    [Fact]
    public void Delays_keep_their_order() => CoyoteTest.Run(async () =>
    {
        Assert.Equal(1000, await await Task.WhenAny(After(3_600_000), After(2000), After(1000)));

        static async Task<int> After(int delay)
        {
            await Task.Delay(delay);
            return delay;
        }
    }, runs: 100);

    [Fact]
    public void Ready_work_misses_a_blocking_timeout_only_on_request()
    {
        CoyoteTest.Run(Wait, runs: 40);
        Assert.Contains("in a stall", Assert.Throws<InvalidOperationException>(() => CoyoteTest.Run(
            Wait, configure: coyote => coyote.WithLongestStall(TimeSpan.FromMilliseconds(100)))).Message);

        static void Wait() => Assert.True(Task.Run(() => 1).Wait(100));
    }
}
