using System.Diagnostics;

namespace Cases;

public class VirtualTime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public void All_clocks_agree_with_the_timers() => Holds(async () =>
    {
        var (system, ahead) = (TimeProvider.System, new Ahead());
        var (date, stamp, ticks) = (DateTime.UtcNow, system.GetTimestamp(), Environment.TickCount64);
        var (watch, stopped) = (Stopwatch.StartNew(), Stopwatch.StartNew());
        await Task.Delay(Hour / 2, ahead);
        stopped.Stop();
        Thread.Sleep(Hour / 2);
        TimeSpan[] elapsed =
        [
            DateTime.UtcNow - date, DateTimeOffset.Now - date, system.GetLocalNow() - date, watch.Elapsed,
            ahead.GetUtcNow() - Hour - date, 2 * stopped.Elapsed, ahead.GetElapsedTime(stamp),
            Stopwatch.GetElapsedTime(stamp), TimeSpan.FromMilliseconds(Environment.TickCount64 - ticks),
        ];
        Assert.All(elapsed, time => Assert.Equal(Hour, time));
    });

    [Theory, InlineData(0.5), InlineData(2)]
    public void A_wait_ends_with_the_work_or_its_timeout(double hours) => Holds(async () =>
    {
        var (gate, monitor, pulsed, flag) = (new Lock(), new object(), new object(), new AutoResetEvent(false));
        var (semaphore, done, watch) = (new SemaphoreSlim(0), new TaskCompletionSource(), Stopwatch.StartNew());
        var worker = new Thread(() =>
        {
            lock (gate) lock (monitor) Thread.Sleep(Hour + Hour * hours);
            lock (pulsed) Monitor.PulseAll(pulsed);
            _ = (semaphore.Release(2), flag.Set(), done.TrySetResult());
        });
        worker.Start();
        await Task.Delay(Hour);
        Func<bool>[] waits =
        [
            () => gate.TryEnter(Hour), () => Monitor.TryEnter(monitor, Hour), () => flag.WaitOne(Hour),
            () => semaphore.Wait(Hour), () => semaphore.WaitAsync(Hour).Result, () => worker.Join(Hour),
            () => done.Task.Wait(Hour), () => Task.WaitAll([done.Task], Hour),
            () => Task.WaitAny([done.Task], Hour) == 0, () => SpinWait.SpinUntil(() => done.Task.IsCompleted, Hour),
            () => Monitor.TryEnter(pulsed) && Monitor.Wait(pulsed, Hour),
        ];
        Assert.All(await Task.WhenAll(waits.Select(wait => Task.Run(wait))), won => Assert.Equal(hours < 1, won));
        Assert.Equal(Hour + Hour * Math.Min(hours, 1), watch.Elapsed);
    });

    [Fact]
    public void A_timer_ticks_until_it_is_changed_or_disposed_of() => Holds(async () =>
    {
        var ticks = 0;
        using (ITimer timer = new Timer(_ => ticks++, null, Hour, Hour))
        {
            await Task.Delay(3.5 * Hour);
            timer.Change(10 * Hour, Hour);
            await Task.Delay(10.5 * Hour);
        }
        await Task.Delay(10 * Hour);
        Assert.Equal(4, ticks);
    });

    [Fact]
    public void A_source_can_be_postponed_reset_and_linked() => Holds(async () =>
    {
        var watch = Stopwatch.StartNew();
        using CancellationTokenSource source = new(Hour), reset = new(Hour);
        source.CancelAfter(2 * Hour);
        Assert.True(reset.TryReset());
        using (var linked = CancellationTokenSource.CreateLinkedTokenSource(source.Token, reset.Token))
            await Task.WhenAny([new PeriodicTimer(9 * Hour).WaitForNextTickAsync(linked.Token).AsTask()]);
        Assert.Equal(2 * Hour, watch.Elapsed);
    });

    [Fact]
    public void Work_meets_a_long_timeout_unless_stalls_are_as_long()
    {
        Holds(Work);
        Assert.Contains("TimeoutException", Assert.Throws<InvalidOperationException>(
            () => CoyoteTest.Run(Work, configure: coyote => coyote.WithLongestStall(Hour))).Message);

        static Task Work() => Task.Run(async () => await Task.Yield()).WaitAsync(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Only_delays_that_end_nearly_together_race()
    {
        Holds(() => InOrder(1000, 1050));
        Fails("Assert.Same", () => InOrder(1000, 1005));

        static async Task InOrder(int sooner, int later)
        {
            var first = Task.Delay(sooner);
            Assert.Same(first, await Task.WhenAny(Task.Delay(later), first));
        }
    }

    [Theory, InlineData("token"), InlineData("yield"), InlineData("clock"), InlineData("flag")]
    public void Time_passes_for_a_task_that_spins(string on) => Holds(async () =>
    {
        var (watch, isUp) = (Stopwatch.StartNew(), false);
        var token = on == "clock" ? default : new CancellationTokenSource(Hour).Token;
        token.Register(() => isUp = true);
        while (!(on == "clock" ? watch.Elapsed >= Hour : on == "flag" ? isUp : token.IsCancellationRequested))
            if (on == "yield") await Task.Yield();
        Assert.InRange(watch.Elapsed, Hour, 3 * Hour);
    });

    [Fact]
    public void Work_after_a_spin_meets_its_timeout() => Holds(() => Task.Run(async () =>
    {
        using var source = new CancellationTokenSource(200);
        while (!source.IsCancellationRequested) continue;
        for (var turn = 0; turn < 30; turn++) await Task.Yield();
    }).WaitAsync(Hour));

    [Fact]
    public void A_long_loop_that_polls_is_no_spin() => CoyoteTest.Run(() =>
    {
        var (token, watch) = (new CancellationTokenSource(Hour).Token, Stopwatch.StartNew());
        for (var turn = 0; turn < 200_000 && watch.ElapsedTicks == 0; turn++) token.ThrowIfCancellationRequested();
        Assert.Equal(0, watch.ElapsedTicks);
    }, runs: 1);

    [Fact]
    public Task A_method_group_reads_the_same_clock_as_a_call() => Passes(() =>
    {
        Func<DateTimeOffset> now = TimeProvider.System.GetUtcNow;
        Assert.InRange(now() - DateTimeOffset.UtcNow, -Hour, Hour);
        return Task.CompletedTask;
    });

    [Fact]
    public void A_stopwatch_prints_the_virtual_time_and_can_outlive_its_run()
    {
        Stopwatch? shared = null;
        Holds(async () =>
        {
            if (shared is null) await Task.Delay(5 * Hour);
            shared ??= Stopwatch.StartNew();
            var own = Stopwatch.StartNew();
            await Task.Delay(Hour);
            Assert.Equal(("01:00:00", true, Hour), ($"{own}", own.IsRunning, shared.Elapsed));
        });
    }

    [Fact]
    public void A_pulse_wakes_nobody_who_waits_later() => Holds(() => Task.Run(() =>
    {
        var gate = new object();
        lock (gate) Monitor.Pulse(gate);
        lock (gate) Assert.False(Monitor.Wait(gate, Hour));
    }));

    [Fact]
    public void A_wait_for_events_ends_with_a_signal_a_token_or_its_timeout() => Holds(() => Task.Run(() =>
    {
        AutoResetEvent first = new(false), second = new(true);
        Assert.False(first.WaitOne(1000, false) || WaitHandle.WaitAll([first, second], Hour));
        Assert.Equal(1, WaitHandle.WaitAny([first, second], Hour));
        Assert.Equal(WaitHandle.WaitTimeout, WaitHandle.WaitAny([first, second], Hour));
        Assert.True(new CancellationTokenSource(Hour).Token.WaitHandle.WaitOne());
        Assert.Equal(1, WaitHandle.WaitAny([first, new CancellationTokenSource(Hour).Token.WaitHandle]));
    }));

    [Fact]
    public void A_timer_that_ticks_on_neither_prolongs_a_run_nor_hides_a_deadlock()
    {
        Holds(() => Beside(Task.Delay(3 * Hour)));
        var failure = Assert.Throws<InvalidOperationException>(() => CoyoteTest.Run(
            () => Beside(new TaskCompletionSource().Task), configure: coyote => coyote.WithMaxSchedulingSteps(50)));
        Assert.Contains("the test waits for a TaskCompletionSource", failure.Message);

        static async Task Beside(Task task)
        {
            _ = new Timer(_ => { }, null, Hour, Hour);
            await task;
        }
    }

    [Fact]
    public void An_asynchronous_loop_keeps_its_limit_and_stops_at_an_exception() => Holds(async () =>
    {
        var (watch, two) = (Stopwatch.StartNew(), new ParallelOptions { MaxDegreeOfParallelism = 2 });
        await Parallel.ForAsync(0, 6, two, async (_, token) => await Task.Delay(Hour, token));
        var failed = Parallel.ForEachAsync([1, 0], async (at, token) => await Task.Delay(Hour * (1 / at), token));
        await Assert.ThrowsAsync<DivideByZeroException>(() => failed);
        Assert.Equal(3 * Hour, watch.Elapsed);
    });

    [Fact]
    public Task Timers_also_work_in_an_ordinary_test() => Passes(async () =>
    {
        var (fired, watch) = (new TaskCompletionSource(), Stopwatch.StartNew());
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        using var source = new CancellationTokenSource();
        await using var timer = new Timer(_ => source.CancelAfter(1), null, 1, Timeout.Infinite);
        await using (source.Token.Register(fired.SetResult)) await fired.Task.WaitAsync(Hour);
        await Assert.ThrowsAsync<TimeoutException>(() => Task.Delay(-1).WaitAsync(ticks.Period));
        Assert.True(await ticks.WaitForNextTickAsync() && watch.Elapsed > TimeSpan.Zero);
    });

    private static void Holds(Func<Task> test) => CoyoteTest.Run(test, runs: 8);

    private sealed class Ahead : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Hour;
    }
}
