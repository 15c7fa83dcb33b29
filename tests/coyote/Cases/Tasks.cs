namespace Cases;

public class Tasks
{
    [Fact]
    public Task WhenEach_yields_every_task() => Passes(async () =>
    {
        var sum = 0;
        await foreach (var task in Task.WhenEach(Start(1), Start(2), Signal(4))) sum += await task;
        await foreach (var task in Task.WhenEach(new List<Task> { Start(1), Task.CompletedTask })) sum += 10;
        await foreach (var task in Task.WhenEach()) sum += 100;
        Assert.Equal(27, sum);
    });

    [Fact]
    public void WhenEach_yields_in_more_than_one_order() => Fails("Assert.Equal", async () =>
    {
        var order = new List<int>();
        await foreach (var task in Task.WhenEach(Start(1), Start(2))) order.Add(await task);
        Assert.Equal([1, 2], order);
    });

    [Fact]
    public Task The_overloads_for_spans_and_sequences_are_controlled() => Passes(async () =>
    {
        var both = await Task.WhenAll(Start(1), Start(2));
        Assert.Equal([1, 2], both);
        await Task.WhenAll(Start(1), Task.Delay(1));
        Assert.InRange(await await Task.WhenAny(Start(1), Start(2), Start(3)), 1, 3);
        await Task.WhenAny(Start(1), Start(2), Task.Delay(1));
        Task.WaitAll(Start(1), Start(2));
        Task.WaitAll(new List<Task> { Start(1), Start(2) });
    });

    [Fact]
    public Task Tasks_that_continue_asynchronously_can_be_combined() => Passes(async () =>
    {
        var both = await Task.WhenAll(Signal(1), Signal(2));
        Assert.Equal([1, 2], both);
        var only = Signal(3);
        using var stop = new CancellationTokenSource();
        Assert.Same(only, await Task.WhenAny(only, Task.Delay(Timeout.Infinite, stop.Token)));
        Assert.Equal(4, await Task.Run(() => Signal(4)));
        Assert.Equal(5, await Signal(5).WaitAsync(stop.Token));
    });

    [Fact]
    public Task Awaits_can_be_configured() => Passes(async () =>
    {
        await Task.Run(() => Assert.Fail("suppressed")).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var yielding = Task.FromResult(1).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        Assert.False(yielding.GetAwaiter().IsCompleted);
        Assert.Equal(1, await yielding);
        var numbers = Numbers().GetAsyncEnumerator();
        await using (numbers.ConfigureAwait(false)) Assert.True(await numbers.MoveNextAsync());
        await foreach (var number in Numbers().WithCancellation(default)) Assert.Equal(1, number);

        static async IAsyncEnumerable<int> Numbers()
        {
            yield return await Start(1);
        }
    });

    private static Task<int> Start(int result) => Task.Run(() => result);

    private static Task<int> Signal(int result)
    {
        var signal = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = Task.Run(() => signal.SetResult(result));
        return signal.Task;
    }
}
