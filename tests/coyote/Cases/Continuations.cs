using System.Runtime.CompilerServices;

namespace Cases;

public class Continuations
{
    [Fact]
    public Task Each_form_of_ContinueWith_is_controlled() => Passes(async () =>
    {
        var (one, sum) = (Task.Run(() => 1), 0);
        Task plain = one;
        await plain.ContinueWith(_ => { sum += 1; });
        await plain.ContinueWith((_, state) => { sum += (int)state!; }, 2, CancellationToken.None);
        sum += await plain.ContinueWith(_ => 4, TaskContinuationOptions.ExecuteSynchronously);
        sum += await plain.ContinueWith((_, state) => (int)state!, 8, TaskScheduler.Default);
        await one.ContinueWith(task => { sum += 16 * task.Result; }, default, default, TaskScheduler.Default);
        await one.ContinueWith((_, state) => { sum += (int)state!; }, 32);
        sum += await one.ContinueWith(task => 64L * task.Result) is 64 ? 64 : 0;
        sum += await one.ContinueWith((_, state) => Task.Run(() => (int)state!), 128).Unwrap();
        Assert.Equal(255, sum);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => one.ContinueWith(_ => { }, TaskContinuationOptions.OnlyOnFaulted));
    });

    [Fact]
    public Task A_run_may_end_while_a_task_is_starting_its_continuation() => Passes(async () =>
    {
        await Work().ContinueWith(_ => { });

        static async Task Work() => await Task.Delay(1);
    });

    [Fact]
    public Task Unwrap_works_on_a_task_with_RunContinuationsAsynchronously() => Passes(async () =>
    {
        var signal = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = Task.Run(() => signal.SetResult(1));
        Assert.Equal(1, await Task.Factory.StartNew(() => signal.Task).Unwrap());
    });

    [Fact]
    public Task Custom_awaitables_from_another_assembly_are_supported() => Passes(async () =>
    {
        await new Bank.Teller();
        await Bank.Teller.Queue();
        await Bank.Teller.QueueAsValue();
    });

    [Fact]
    public Task Thread_Name_keeps_the_value_that_the_test_sets() => Passes(() =>
    {
        string? name = null;
        var thread = new Thread(() => name = Thread.CurrentThread.Name) { Name = "worker" };
        thread.Start();
        thread.Join();
        Assert.Equal("worker", name);
        return Task.CompletedTask;
    });

    [Fact]
    public Task PoolingAsyncValueTaskMethodBuilder_is_supported() => Passes(async () =>
    {
        Assert.Equal(1, await Pooled());

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        static async ValueTask<int> Pooled() => await Task.Run(() => 1);
    });

    [Fact]
    public void Races_through_ContinueWith_QueueUserWorkItem_and_Task_Start_are_found()
    {
        Races(work => Task.CompletedTask.ContinueWith(_ => work()));
        Races(work => ThreadPool.QueueUserWorkItem(_ => work()));
        Races(work => new Task(work).Start());

        static void Races(Action<Action> start) => Fails("Assert.Equal", async () =>
        {
            var count = 0;
            start(() => count++);
            count++;
            await Task.Delay(10_000);
            Assert.Equal(2, count);
        });
    }
}
