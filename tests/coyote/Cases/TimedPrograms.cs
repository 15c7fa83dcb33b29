namespace Cases;

/// <summary>Five small programs with timers, each in a right and a wrong form.</summary>
public class TimedPrograms
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1), Hour = TimeSpan.FromHours(1);

    [Fact]
    public void A_reply_races_with_its_timeout() => Judge(async isRight =>
    {
        var reply = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var timeout = new CancellationTokenSource();
        using var registration = timeout.Token.Register(() => reply.TrySetResult(-1));
        timeout.CancelAfter(50);
        await Task.Run(() =>
        {
            if (isRight) reply.TrySetResult(42);
            else reply.SetResult(42);
        });
        await reply.Task;
    }, @"timeout.CancelAfter\(50\); +<- expires at 50 ms, in a stall", "timer 1 .*TrySetResult", "WithLongestStall");

    [Fact]
    public void A_periodic_flush_loses_a_count() => Judge(async isRight =>
    {
        var (pending, flushed) = (0, 0);
        var timer = new PeriodicTimer(Minute);
        var flushing = Flush();
        for (var round = 0; round < 3; round++)
        {
            await Task.Delay(Minute);
            Interlocked.Increment(ref pending);
        }
        timer.Dispose();
        await flushing;
        Assert.Equal(3, flushed + pending);

        async Task Flush()
        {
            while (await timer.WaitForNextTickAsync())
            {
                flushed += isRight ? Interlocked.Exchange(ref pending, 0) : pending;
                if (!isRight) pending = 0;
            }
        }
    }, "<- interrupted before it", "Interlocked.Increment", "pending = 0", @"Assert.Equal\(3");

    [Fact]
    public void An_entry_expires_between_check_and_use() => Judge(async isRight =>
    {
        var clock = TimeProvider.System;
        string? entry = "value";
        using var expiry = clock.CreateTimer(_ => entry = null, null, Hour, Timeout.InfiniteTimeSpan);
        await Task.Delay(Hour, clock);
        var seen = entry;
        if (seen is not null) Assert.Equal(5, (isRight ? seen : entry).Length);
    }, "NullReferenceException", "expires at 01:00:00", "<- interrupted before it reads", "timer 1 .*entry = null");

    [Fact]
    public void A_timeout_leaks_a_permit() => Judge(async isRight =>
    {
        var pool = new SemaphoreSlim(1);
        await Parallel.ForEachAsync([Hour, Minute], async (work, token) =>
        {
            await pool.WaitAsync(token);
            try
            {
                await Task.Delay(work, token).WaitAsync(2 * Minute, token);
                pool.Release();
            }
            catch (TimeoutException)
            {
                if (isRight) pool.Release();
            }
        });
    }, "the test waits for Parallel.ForEachAsync", "task 2 waits for semaphore 1, held by task 1 .*pool.WaitAsync",
        "task 1 has ended, but holds semaphore 1");

    [Fact]
    public void A_callback_takes_locks_in_the_other_order() => Judge(async isRight =>
    {
        var (state, log) = (new object(), new Lock());
        await using var timer = new Timer(_ =>
        {
            lock (log)
                if (Monitor.TryEnter(state, isRight ? 1000 : Timeout.Infinite)) Monitor.Exit(state);
        }, null, Hour, Timeout.InfiniteTimeSpan);
        await Task.Delay(Hour);
        lock (state)
            lock (log) Assert.True(Monitor.IsEntered(state));
    }, @"the test holds lock \d +TimedPrograms.cs:\d+ +lock \(state\)", @"the test waits for lock \d, held by timer 1",
        @"timer 1 holds lock \d .*lock \(log\)", @"timer 1 waits for lock \d, held by the test");

    private static void Judge(Func<bool, Task> program, params string[] report)
    {
        CoyoteTest.Run(() => program(true), runs: 60);
        Explains(() => program(false), report);
    }
}
