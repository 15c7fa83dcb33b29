namespace Cases;

public class Stalls
{
    [Fact]
    public void A_delay_can_expire_before_a_ready_task_runs_unless_stalls_are_forbidden()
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
    public void A_reply_can_lose_the_race_against_a_short_timeout_but_not_against_a_long_one()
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
    public void The_shortest_of_several_delays_expires_first() => CoyoteTest.Run(async () =>
    {
        Assert.Equal(1000, await await Task.WhenAny(After(3_600_000), After(2000), After(1000)));

        static async Task<int> After(int delay)
        {
            await Task.Delay(delay);
            return delay;
        }
    }, runs: 100);

    [Fact]
    public void A_blocking_Wait_for_a_ready_task_times_out_only_if_the_test_configures_stalls()
    {
        CoyoteTest.Run(Wait, runs: 40);
        Assert.Contains("in a stall", Assert.Throws<InvalidOperationException>(() => CoyoteTest.Run(
            Wait, configure: coyote => coyote.WithLongestStall(TimeSpan.FromMilliseconds(100)))).Message);

        static void Wait() => Assert.True(Task.Run(() => 1).Wait(100));
    }
}
