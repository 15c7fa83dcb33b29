using System.Collections.Concurrent;

namespace Cases;

public class Blocking
{
    private static readonly ReaderWriterLockSlim First = new(), Second = new();

    [Fact]
    public Task ManualResetEventSlim_and_CountdownEvent_block_until_other_tasks_signal_them() => Passes(async () =>
    {
        var (start, done, count) = (new ManualResetEventSlim(), new CountdownEvent(2), 0);
        var workers = Twice(() =>
        {
            start.Wait();
            Interlocked.Increment(ref count);
            done.Signal();
        });
        Assert.False(done.Wait(1));
        start.Set();
        done.Wait();
        Assert.Equal(2, count);
        await workers;
    });

    [Fact]
    public void An_event_that_nobody_sets_is_a_deadlock() =>
        Fails("waits for an event", () => Task.Run(() => new ManualResetEventSlim().Wait()));

    [Fact]
    public Task A_bounded_BlockingCollection_delivers_all_items() => Passes(async () =>
    {
        using var items = new BlockingCollection<int>(boundedCapacity: 1);
        var sum = Task.Run(() => items.Take() + items.GetConsumingEnumerable().Sum());
        foreach (var item in (int[])[1, 2, 4]) items.Add(item);
        items.CompleteAdding();
        Assert.Equal(7, await sum);
        Assert.Throws<InvalidOperationException>(() => items.Take());
    });

    [Fact]
    public void A_race_between_BlockingCollection_Count_and_Take_is_found() =>
        FailsInBothSearches("waits for an item", () =>
        {
            var items = new BlockingCollection<int> { 1 };
            return Twice(() => _ = items.Count > 0 ? items.Take() : 0);
        });

    [Fact]
    public Task ReaderWriterLockSlim_writers_exclude_each_other() => Passes(() => CountUnder(
        gate => gate.EnterWriteLock(), gate => gate.ExitWriteLock()));

    [Fact]
    public void ReaderWriterLockSlim_readers_do_not_exclude_each_other() =>
        FailsInBothSearches("Assert.Equal", () => CountUnder(
            gate => gate.EnterReadLock(), gate => gate.ExitReadLock()));

    [Fact]
    public void A_deadlock_leaves_no_static_lock_held()
    {
        Explains(() => Task.WhenAll(Take(First, Second), Take(Second, First)), "Deadlock", "holds lock 1");
        CoyoteTest.Run(() => Take(First, Second), runs: 1);

        static Task Take(ReaderWriterLockSlim read, ReaderWriterLockSlim written) => Task.Run(() =>
        {
            read.EnterReadLock();
            written.EnterWriteLock();
            Assert.True(written.IsWriteLockHeld);
            written.ExitWriteLock();
            read.ExitReadLock();
        });
    }

    private static async Task CountUnder(Action<ReaderWriterLockSlim> enter, Action<ReaderWriterLockSlim> exit)
    {
        var (gate, count) = (new ReaderWriterLockSlim(), 0);
        await Twice(() =>
        {
            enter(gate);
            count++;
            exit(gate);
        });
        Assert.Equal(2, count);
    }
}
