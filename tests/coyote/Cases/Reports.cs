using Bank;

namespace Cases;

public class Reports
{
    private static readonly object First = new(), Second = new();

    [Fact]
    public void Of_a_long_run_with_many_switches_only_the_one_that_matters_remains()
    {
        var report = Explains(async () =>
        {
            var account = new Account();
            for (var line = 0; line < 5000; line++) Assert.Equal(0, account.Balance);
            await Twice(() =>
            {
                for (var deposit = 0; deposit < 20; deposit++) account.DepositInTwoSteps();
            });
            Assert.Equal(40, account.Balance);
        }, @"Account.cs:\d+ +lock \(_lock\) Balance = seen \+ 1;");
        Assert.Single(report.Split('\n'), line => line.Contains("<- interrupted"));
    }

    [Theory, InlineData(4), InlineData(11)]
    public void The_racing_write_and_the_throw_stay_among_many_lines_and_show_their_values(int depth)
    {
        var report = Explains(async () =>
        {
            string? name = "old";
            await Task.WhenAll(Task.Run(() => AmidLines(() =>
            {
                if (name is null) return;
                _ = name.Length;
            })), Task.Run(() => AmidLines(() => name = null)));

            void AmidLines(Action action)
            {
                Branch(depth);
                try { action(); }
                finally { Branch(depth); }
            }
        }, @"name is null.*\[read name = ""old""\]", @"\.\.\.\n", @"\[wrote name = null\]", @"\.\.\.\n",
            @"name.Length; +<- throws NullReferenceException +\[read name = null\]");
        Assert.InRange(report.Count('\n'), 10, 70);

        static int Branch(int depth)
        {
            if (depth == 0) return 1;
            var left = Branch(depth - 1);
            return left + Branch(depth - 1);
        }
    }

    [Fact]
    public void Atomics_elements_and_calls_of_collections_show_their_values() => Explains(async () =>
    {
        var (keys, counts, added) = (new System.Collections.Concurrent.ConcurrentDictionary<int, int>(), new int[2], 0);
        await Twice(() =>
        {
            if (keys.ContainsKey(1)) return;
            keys[1] = Interlocked.Increment(ref added);
            lock (counts) counts[1]++;
        });
        Assert.Equal(1, added);
    }, "ContainsKey returned false", "ContainsKey returned false", "Increment left added = 2",
        "read item 1 = 1, wrote item 1 = 2", "throws EqualException.*read added = 2");

    [Fact]
    public void A_report_shows_a_value_without_calling_its_ToString() => Explains(async () =>
    {
        Touchy? last = null;
        await Twice(() => last = new() { Next = last });
        Assert.True(last!.Next is not null);
    }, "wrote last = Touchy#1", "wrote last = Touchy#2");

    [Fact]
    public async Task A_race_report_names_the_lambda_and_the_test_even_after_an_await()
    {
        await Task.Yield();
        Explains(() =>
        {
            List<int> list = [];
            return Twice(() => list.Add(1));
        }, "FullyQualifiedName~A_race_report", @"List.Add in Cases\.Reports\.\w+\.lambda\(\)");
    }

    [Fact]
    public void A_deadlock_on_WhenAll_of_a_single_task_is_reported() =>
        Explains(async () => await Task.WhenAll(new Task(() => { })), "Deadlock", "the test waits for Task.WhenAll");

    [Fact]
    public void Shrinking_keeps_to_the_assertion_that_has_failed()
    {
        var lost = 0;
        Explains(async () =>
        {
            Assert.Equal(0, lost);
            var count = 0;
            await Twice(() => count++);
            lost = 2 - count;
            Assert.Equal(2, count);
        }, "Expected: 2");
    }

    [Fact]
    public void An_exception_has_plain_names_and_a_marked_row()
    {
        var report = Explains(async () => await Use(new(1, 1)),
            @"_marked_row\.Use\(", @"full.Release\(\); +<- throws SemaphoreFullException");
        Assert.DoesNotMatch(@"MoveNext|__|<>|<- throws[\s\S]*<- throws", report);

        static async Task Use(SemaphoreSlim full)
        {
            await Task.Yield();
            full.Release();
        }
    }

    [Fact]
    public void A_deadlock_names_the_holders_and_leaves_static_monitors_free()
    {
        Explains(() => Task.WhenAll(Nested(First, Second), Nested(Second, First)),
            @"the test waits for task \d and task \d", @"task 1 holds lock 1 .*lock \(outer\)",
            @"task 1 waits for lock 2, held by task 2 .*lock \(inner\)", "task 2 waits for lock 1, held by task 1");
        CoyoteTest.Run(() => Task.WhenAll(Nested(First, Second), Nested(First, Second)), runs: 8);

        static Task Nested(object outer, object inner) => Task.Run(() =>
        {
            lock (outer)
                lock (inner) Monitor.Pulse(inner);
        });
    }

    [Fact]
    public void Async_methods_that_run_side_by_side_are_tasks_of_their_own() => Explains(async () =>
    {
        var (gate, channel) = (new SemaphoreSlim(1), Channel.CreateBounded<int>(1));
        await Task.WhenAll(Consume(), Produce());

        async Task Consume()
        {
            await gate.WaitAsync();
            await foreach (var item in channel.Reader.ReadAllAsync()) gate.Release();
        }

        async Task Produce()
        {
            await gate.WaitAsync().ConfigureAwait(false);
            await channel.Writer.WriteAsync(1);
        }
    }, "the test waits for task 1 and task 2", "task 1 holds semaphore 1",
        "task 1 waits for an item from an empty channel", "task 2 waits for semaphore 1, held by task 1");

    private sealed class Touchy
    {
        public Touchy? Next;

        public override int GetHashCode() => throw new NotSupportedException();

        public override string ToString() => throw new NotSupportedException();
    }
}
