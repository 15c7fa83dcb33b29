namespace Cases;

public class Uncontrolled
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public void Real_timers_fail_by_name()
    {
        using var madeOutside = new PeriodicTimer(Hour);
        Fails("PeriodicTimer.WaitForNextTickAsync", async () => await madeOutside.WaitForNextTickAsync());
        Fails("System.Timers.Timer", () => Task.FromResult(new System.Timers.Timer(Hour)));
    }

    [Fact]
    public void A_scheduler_with_its_own_threads_fails_with_the_setting_that_allows_it() => Explains(
        () => Task.Delay(1).ContinueWith(_ => { }, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler),
        "Task.ContinueWith", @"\n  configure: c => c.WithPartiallyControlledConcurrencyAllowed\(\)");

    [Fact]
    public void A_skipped_library_fails_with_the_line_that_rewrites_it() => Explains(
        async () => await Channel.CreateUnbounded<int>().Reader.ReadAllAsync().FirstAsync(),
        "AsyncEnumerable.FirstAsync", "\n  <CoyoteRewrite Include=\"System.Linq.AsyncEnumerable.dll\" />\n");

    [Fact]
    public void A_scheduler_for_an_asynchronous_loop_fails_by_name()
    {
        var options = new ParallelOptions { TaskScheduler = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler };
        Fails("ParallelOptions.TaskScheduler", () => Parallel.ForEachAsync([1], options, (_, _) => default));
    }

    [Fact]
    public void A_wait_in_code_that_is_not_rewritten_fails_by_name()
    {
        var madeOutside = Channel.CreateBounded<int>(1);
        Fails("ChannelReader.ReadAsync", async () => await madeOutside.Reader.ReadAsync());
    }

    [Fact]
    public void Random_numbers_fail_by_name_unless_they_are_allowed()
    {
        Explains(() => Task.FromResult(Guid.CreateVersion7()), "Guid.CreateVersion7", "DataNondeterminismAllowed");
        CoyoteTest.Run(() => Assert.NotEqual(Guid.Empty, Guid.CreateVersion7()), runs: 2,
            configure: coyote => coyote.WithPartiallyControlledDataNondeterminismAllowed());
    }

    [Fact]
    public void A_run_that_never_ends_fails()
    {
        var failure = Assert.Throws<InvalidOperationException>(() => CoyoteTest.Run(async () =>
        {
            while (true) await Task.Yield();
        }, configure: coyote => coyote.WithMaxSchedulingSteps(50)));
        Assert.Contains("steps bound", failure.Message);
    }
}
