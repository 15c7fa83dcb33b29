namespace Cases;

public class Faults
{
    private const string Unobserved = "Unobserved exception. System.FormatException: lost";

    [Fact]
    public void An_unobserved_task_exception_fails_the_run_and_shows_where_it_was_thrown() => Explains(async () =>
    {
        _ = Task.Run(() => Assert.Fail("lost"));
        await Task.Delay(1000);
    }, "Unobserved exception.*lost", "Nobody awaits", @"Faults.cs:\d+ .*<- throws FailException");

    [Fact]
    public void Unobserved_exceptions_are_detected_in_every_kind_of_task()
    {
        Fails(Unobserved, () => Forget(Task.Run(() => ThrowAfter(0))));
        Fails(Unobserved, () => Forget(ThrowAfter(0)));
        Fails(Unobserved, () => Forget(ThrowAfter(1)));
        Fails(Unobserved, () => Forget(ThrowAsValue()));
        Fails(Unobserved, () => Forget(Task.WhenAll(ThrowAfter(1), Task.Delay(2))));
        Fails(Unobserved, () => Forget(Task.Delay(1).ContinueWith(_ => Throw())));
        Fails(Unobserved, () => Forget(Task.Factory.StartNew(() => ThrowAfter(1))));
        Fails(Unobserved, () => Forget(Task.FromException(new FormatException("lost"))));
        Fails(Unobserved, () => Forget(HandOver()));

        static async ValueTask ThrowAsValue() => await ThrowAfter(1);

        static Task HandOver()
        {
            var (source, error) = (new TaskCompletionSource(), Record.Exception(Throw));
            _ = Task.Run(() => source.SetException(error));
            return source.Task;
        }
    }

    [Fact]
    public void An_unobserved_exception_in_the_task_that_loses_WhenAny_fails_the_run() => Fails(Unobserved, async () =>
    {
        await Task.WhenAny(Task.Delay(1), ThrowAfter(500));
        await Task.Delay(10_000);
    });

    [Fact]
    public void A_continuation_that_ignores_the_exception_does_not_observe_it() =>
        Fails(Unobserved, () => ThrowAfter(1).ContinueWith(_ => { }));

    [Fact]
    public void An_exception_in_async_void_a_Timer_or_a_ThreadPool_callback_fails_the_run()
    {
        Action handler = async () => await ThrowAfter(1);
        Fails("lost", () => Forget(Task.Run(handler)));
        Fails("lost", () => Forget(new Timer(_ => Throw(), null, 1, Timeout.Infinite)));
        Fails("lost", () => Forget(ThreadPool.QueueUserWorkItem(_ => Throw())));
    }

    [Fact]
    public Task An_exception_may_be_observed_late() => Passes(async () =>
    {
        var (awaited, read, asked) = (ThrowAfter(0), ThrowAfter(0), ThrowAfter(0));
        await Task.Delay(1);
        await Assert.ThrowsAsync<FormatException>(() => awaited);
        Assert.NotNull(read.Exception);
        Assert.True(asked.IsFaulted);
        Assert.False((await Task.WhenAny(ThrowAfter(0))).IsCompletedSuccessfully);
    });

    [Fact]
    public Task An_exception_may_be_observed_after_the_test_method_returns() => Passes(() =>
    {
        _ = Task.Run(Throw).ContinueWith(task => task.Exception, TaskContinuationOptions.OnlyOnFaulted);
        _ = ObserveLater(ThrowAfter(0));
        return Task.CompletedTask;

        static async Task ObserveLater(Task task)
        {
            await Task.Delay(60_000);
            await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    });

    [Fact]
    public Task Awaiting_WhenAll_observes_the_exceptions_of_all_its_inner_tasks() => Passes(() =>
        Assert.ThrowsAsync<FormatException>(() => Task.WhenAll(ThrowAfter(1), Task.Run(() => ThrowAfter(1)))));

    [Fact]
    public Task A_failed_WhenAll_counts_as_observed_if_its_inner_tasks_are() => Passes(async () =>
    {
        var (awaited, read) = (ThrowAfter(1), Task.Run(Throw));
        await Task.WhenAny(Task.WhenAll(awaited, read), Task.Delay(10_000));
        await Assert.ThrowsAsync<FormatException>(() => awaited);
        Assert.NotNull(read.Exception);
    });

    [Fact]
    public Task Cancellation_does_not_count_as_an_unobserved_exception() => Passes(async () =>
    {
        var cancelled = new CancellationToken(canceled: true);
        await Task.WhenAny(Task.Run(cancelled.ThrowIfCancellationRequested));
        await Task.WhenAny(Task.Run(() => Task.Delay(1, cancelled).Wait()));
        await Task.WhenAny(Task.Run(async () => await Task.Delay(1, cancelled)));
    });

    private static void Throw() => throw new FormatException("lost");

    private static async Task ThrowAfter(int milliseconds)
    {
        await Task.Delay(milliseconds);
        Throw();
    }

    private static Task Forget(object _) => Task.Delay(1000);
}
