using System.Collections.Concurrent;

namespace Cases;

public class Loops
{
    [Fact]
    public void The_iterations_of_a_parallel_loop_race()
    {
        Loses(sum => Parallel.For(0, 2, _ => sum[0]++));
        Loses(sum => Parallel.For(0L, 2L, (_, _) => sum[0]++));
        Loses(sum => Parallel.ForEach("ab", () => 0, (_, _, local) => local + 1, local => sum[0] += local));
        Loses(sum => Parallel.ForEach(Partitioner.Create(0, 2), _ => sum[0]++));
        Loses(sum => Parallel.Invoke(() => sum[0]++, () => sum[0]++));
        Fails("Race on a List", () => Task.Run(() => Parallel.ForEach([1, 2, 3], new List<int>().Add)));

        static void Loses(Action<int[]> loop) => Fails("Assert.Equal", () => Task.Run(() =>
        {
            int[] sum = [0];
            loop(sum);
            Assert.Equal(2, sum[0]);
        }));
    }

    [Fact]
    public Task A_parallel_loop_keeps_its_meaning() => Passes(() =>
    {
        var (sum, letters) = (0, new char[5]);
        var cancelled = new ParallelOptions { CancellationToken = new(canceled: true) };

        Parallel.For(1, 6, () => 0, (at, _, local) => local + at, local => Interlocked.Add(ref sum, local));
        Parallel.For(0, 2, new() { MaxDegreeOfParallelism = 1 }, _ => sum++);
        Assert.True(Parallel.For(3, 0, _ => sum++).IsCompleted);
        Assert.True(Parallel.ForEach("abcde", (letter, _, at) => letters[at] = letter).IsCompleted);
        var broken = Parallel.For(0, 6, (at, state) =>
        {
            if (at >= 2) state.Break();
        });
        var thrown = Assert.Throws<AggregateException>(() => Parallel.For(0, 2, at => _ = 1 / at));

        Assert.Equal((17, "abcde", 2L), (sum, new string(letters), broken.LowestBreakIteration));
        Assert.IsType<DivideByZeroException>(Assert.Single(thrown.InnerExceptions));
        Assert.Throws<OperationCanceledException>(() => Parallel.For(0, 2, cancelled, _ => { }));
        return Task.CompletedTask;
    });

    [Fact]
    public void Neighbouring_iterations_race() => Fails("Assert.Equal", () => Task.Run(() =>
    {
        var pairs = new int[4];
        Parallel.For(0, 8, at => pairs[at / 2]++);
        Assert.Equal(8, pairs.Sum());
    }));

    [Fact]
    public void A_loop_gets_more_workers_while_all_are_blocked() => CoyoteTest.Run(() =>
    {
        var barrier = new Barrier(6);
        Parallel.For(0, 6, _ => barrier.SignalAndWait());
    }, runs: 30);

    [Fact]
    public Task Stop_reaches_the_other_iterations() => Passes(() => Task.Run(() => Parallel.For(0, 2, (at, state) =>
    {
        if (at == 0) state.Stop();
        else SpinWait.SpinUntil(() => state.IsStopped);
    })));

    [Fact]
    public Task ForEach_takes_items_as_they_come() => Passes(() => Task.Run(() =>
    {
        var items = new BlockingCollection<int> { 1 };
        var source = Partitioner.Create(items.GetConsumingEnumerable(), EnumerablePartitionerOptions.NoBuffering);
        Assert.True(Parallel.ForEach(source, _ => items.CompleteAdding()).IsCompleted);
    }));

    [Fact]
    public Task Invoke_runs_all_actions_although_they_throw() => Passes(() => Task.Run(() =>
    {
        Action fail = () => throw new IOException();
        Assert.Equal(2, Assert.Throws<AggregateException>(() => Parallel.Invoke(fail, fail)).InnerExceptions.Count);
    }));
}
