using System.Runtime.CompilerServices;

namespace Cases;

/// <summary>.NET throws these exceptions again on the thread pool, where they end a process.</summary>
public class RunEnds
{
    [Fact]
    public void A_run_may_end_while_a_task_is_inside_OnCompleted() => CoyoteTest.Run(async () =>
    {
        var isInside = new SemaphoreSlim(0);
        _ = Task.Run(async () => await new Awaiter(() =>
        {
            isInside.Release();
            Thread.Sleep(Timeout.Infinite);
        }));
        Assert.True(await isInside.WaitAsync(Timeout.Infinite));
    }, runs: 20);

    [Fact]
    public void An_exception_in_OnCompleted_fails_only_the_test() =>
        Fails("IOException", async () => await new Awaiter(() => throw new IOException()));

    private sealed class Awaiter(Action onCompleted) : INotifyCompletion
    {
        public bool IsCompleted => false;

        public Awaiter GetAwaiter() => this;

        public void OnCompleted(Action continuation) => onCompleted();

        public void GetResult()
        {
        }
    }
}
