using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Coyote.Random;

namespace Cases;

public partial class Exhaustive
{
    [Theory, InlineData("fields"), InlineData("elements"), InlineData("atomics"), InlineData("locks")]
    public void Two_tasks_with_five_independent_steps_take_one_schedule(string kind)
    {
        var result = CoyoteTest.Explore(async () =>
        {
            var (cells, counts) = (new[] { new Cell(), new Cell() }, new int[2]);
            await Task.WhenAll(Task.Run(() => Count(0)), Task.Run(() => Count(1)));
            Assert.Equal(10, counts.Sum() + cells.Sum(cell => cell.Value));

            void Count(int own)
            {
                for (var step = 0; step < 5; step++)
                {
                    if (kind == "fields") cells[own].Value++;
                    else if (kind == "elements") counts[own]++;
                    else if (kind == "atomics") Interlocked.Increment(ref cells[own].Value);
                    else lock (cells[own]) cells[own].Value++;
                }
            }
        });
        Assert.Equal("The test passes in every schedule (1 schedule). This assumes sequentially consistent memory.",
            $"{result}");
    }

    [Fact]
    public void Threads_that_are_joined_take_one_schedule_for_each_order_of_their_lock()
    {
        var result = CoyoteTest.Explore(() =>
        {
            var cell = new Cell();
            Thread[] threads = [new(Add), new(Add), new(Add)];
            foreach (var thread in threads) thread.Start();
            foreach (var thread in threads) thread.Join();
            Assert.Equal(3, cell.Value);

            void Add()
            {
                lock (cell) cell.Value++;
            }
        });
        Assert.Equal((true, 6), (result.IsComplete, result.Schedules));
    }

    [Fact]
    public void A_bounded_queue_takes_one_schedule_for_each_order_of_its_lock() => Assert.Equal(
        "The test passes in every schedule (16 schedules). This assumes sequentially consistent memory.",
        $"{CoyoteTest.Explore(() => UseQueue(true, each: 1))}");

    [Fact]
    public void Monitor_Wait_adds_no_schedules_for_pulses_after_the_one_that_wakes_it() =>
        Assert.Equal(8, CoyoteTest.Explore(() =>
        {
            var queue = new BoundedQueue(wakesAll: true);
            return Task.WhenAll(
                Task.Run(() => { queue.Put(1); queue.Put(2); }), Task.Run(() => queue.Take() + queue.Take()));
        }).Schedules);

    [Fact]
    public void Tasks_with_channels_of_their_own_take_one_schedule() => Assert.Equal(1, CoyoteTest.Explore(() =>
    {
        return Task.WhenAll(Task.Run(Echo), Task.Run(Echo));

        static async Task Echo()
        {
            var channel = Channel.CreateBounded<int>(1);
            await channel.Writer.WriteAsync(1);
            Assert.Equal(1, await channel.Reader.ReadAsync());
        }
    }).Schedules);

    [Fact]
    public void A_lost_wake_up_is_found_with_the_fewest_preemptions() => Assert.Matches(
        @"failed with 0 preemptions\.[\s\S]*Deadlock[\s\S]*waits for Monitor.Pulse", Failure(() => UseQueue(false, 2)));

    [Fact]
    public void A_lost_update_needs_one_preemption()
    {
        var report = Failure(LoseUpdate);
        Assert.Matches(@"1 preemption, the fewest[\s\S]*interrupted before it writes Value", report);
        Assert.Matches(@"COYOTE_REPLAY=all(:slow)?-\d+\.\d+", report);
    }

    [Fact]
    public void A_bound_on_preemptions_is_exact()
    {
        Assert.Equal(2, CoyoteTest.Explore(AlternateTwice, preemptions: 2).Preemptions);
        Assert.Contains("3 preemptions, the fewest", Failure(AlternateTwice));

        static async Task AlternateTwice()
        {
            var (cell, seen) = (new Cell(), "");
            await Task.WhenAll(Task.Run(() => { cell.Value = 1; cell.Value = 2; cell.Value = 3; }),
                Task.Run(() => seen = $"{cell.Value}{cell.Value}"));
            Assert.NotEqual("12", seen);
        }
    }

    [Fact]
    public void Explore_reports_the_preemption_bound_that_it_covered_when_it_hits_the_run_limit()
    {
        Assert.Matches(@"with up to \d preemptions? \(\d+ schedules\)\. But the search has stopped after 100 runs",
            $"{CoyoteTest.Explore(Contend, runs: 100)}");
        Assert.Contains("hasn't tried all schedules with 9 preemptions", Assert.Throws<InvalidOperationException>(
            () => CoyoteTest.Explore(Contend, runs: 100, preemptions: 9)).Message);

        static Task Contend()
        {
            var cell = new Cell();
            return Twice(() =>
            {
                for (var step = 0; step < 8; step++) Interlocked.Increment(ref cell.Value);
            });
        }
    }

    [Fact]
    public void Explore_tries_every_value_of_NextInteger_and_NextBoolean()
    {
        var drawn = 0;
        var result = CoyoteTest.Explore(() =>
        {
            var generator = Generator.Create();
            drawn |= 1 << (generator.NextInteger(3) + (generator.NextBoolean() ? 3 : 0));
        });
        Assert.Equal((63, 6), (drawn, result.Schedules));
    }

    [Fact]
    public void A_short_timer_races_with_work_and_a_long_one_does_not()
    {
        Assert.Contains("in a stall", Failure(() => Race(50)));
        Assert.True(CoyoteTest.Explore(() => Race(60_000)).IsComplete);

        static async Task Race(int timeoutMs)
        {
            var work = Task.Run(() => { });
            Assert.Same(work, await Task.WhenAny(work, Task.Delay(timeoutMs)));
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Explore_terminates_on_a_polling_loop_and_mentions_it_in_the_result(bool awaits)
    {
        var result = CoyoteTest.Explore(async () =>
        {
            var cell = new Cell();
            var setter = Task.Run(() => cell.Value = 1);
            while (Volatile.Read(ref cell.Value) == 0)
                if (awaits) await Task.Yield();
            await setter;
        }, runs: 500);
        Assert.Matches("But a task that passed one place 16 times [^.]* first\\.$", $"{result}");
    }

    [Fact]
    public void Explore_terminates_on_an_infinite_loop_if_the_test_calls_DescribeState()
    {
        var result = CoyoteTest.Explore(() => Peterson(givesWay: true));
        Assert.True(result is { IsComplete: true, States: > 5 }, $"{result}");
        Assert.Contains("both are inside", Failure(() => Peterson(givesWay: false)));

        static Task Peterson(bool givesWay)
        {
            var (wants, turn, inside) = (new bool[2], 0, 0);
            CoyoteTest.DescribeState(() => (wants[0], wants[1], turn, inside));
            return Task.WhenAll(Task.Run(() => Loop(0)), Task.Run(() => Loop(1)));

            void Loop(int me)
            {
                while (true)
                {
                    wants[me] = true;
                    turn = givesWay ? 1 - me : me;
                    while (wants[1 - me] && turn != me) Thread.Yield();
                    Assert.True(Interlocked.Increment(ref inside) == 1, "both are inside");
                    Interlocked.Decrement(ref inside);
                    wants[me] = false;
                    Thread.Yield();
                }
            }
        }
    }

    [Fact]
    public void DescribeState_need_not_include_a_value_that_a_task_has_just_read() =>
        Assert.Contains("Assert.Equal", Failure(async () =>
        {
            var (cell, done) = (new Cell(), 0);
            CoyoteTest.DescribeState(() => (cell.Value, done));
            await Task.WhenAll(Task.Run(Add), Task.Run(Add));
            Assert.Equal(2, cell.Value);

            async Task Add()
            {
                int seen;
                lock (cell) seen = cell.Value;
                await Task.Yield();
                lock (cell) (cell.Value, done) = (seen + 1, done + 1);
            }
        }));

    [Fact]
    public void DescribeState_does_not_merge_states_with_different_call_sites_or_earlier_reads()
    {
        Assert.Contains("reached", Failure(() =>
        {
            var cell = new Cell();
            CoyoteTest.DescribeState(() => cell.Value);
            return Task.Run(() =>
            {
                Clear();
                Clear();
                Assert.Fail("reached");
            });

            void Clear() => cell.Value = 0;
        }));
        Assert.Contains("Assert.Equal", Failure(() =>
        {
            var (x, go) = (0, false);
            CoyoteTest.DescribeState(() => (x, go));
            return Task.WhenAll(Task.Run(() => { x = 1; x = 0; go = true; }), Task.Run(() =>
            {
                var seen = x;
                do Thread.Yield(); while (!go);
                Assert.Equal(0, seen);
            }));
        }));
    }

    [Fact]
    public void A_faulted_task_is_reported_although_another_task_never_ends() =>
        Assert.Contains("Unobserved", Failure(() =>
        {
            var cell = new Cell();
            CoyoteTest.DescribeState(() => cell.Value);
            return Task.WhenAll(Task.Run(() => Assert.Equal(0, cell.Value)), Task.Run(() =>
            {
                while (true) cell.Value = 1 - cell.Value;
            }));
        }));

    [Theory, InlineData("file class"), InlineData("callback"), InlineData("after a callback throws")]
    [InlineData("neighbour")]
    public void A_lost_update_is_found_in_file_classes_around_callbacks_and_through_Unsafe_Add(string place) =>
        Assert.Contains("Assert.Equal", Failure(async () =>
        {
            var (box, cells, turn) = (new Box(), new int[2], 0);
            await Twice(() =>
            {
                using var source = new CancellationTokenSource();
                source.Token.Register(() => cells[1] += place == "callback" ? 1 : throw new InvalidDataException());
                if (place is "callback" or "after a callback throws") _ = Record.Exception(source.Cancel);
                if (place == "file class") box.Value++;
                else if (place == "neighbour" && Interlocked.Increment(ref turn) == 1) Unsafe.Add(ref cells[0], 1)++;
                else if (place != "callback") cells[1]++;
            });
            Assert.Equal(2, box.Value + cells[1]);
        }));

    [Fact]
    public void Either_task_can_get_the_item_of_a_shared_enumerator() => Assert.Contains("Assert.True", Failure(
        async () =>
        {
            IEnumerator<int> items = new List<int> { 1 }.GetEnumerator();
            Assert.True((await Task.WhenAll(Task.Run(() => items.MoveNext()), Task.Run(() => items.MoveNext())))[0]);
        }));

    [Fact]
    public void An_exception_filter_runs_before_a_callback_releases_its_lock() => Assert.True(CoyoteTest.Explore(() =>
    {
        var (token, gate) = (new CancellationToken(canceled: true), new object());
        try
        {
            new List<int> { 1 }.ForEach(_ => { lock (gate) token.ThrowIfCancellationRequested(); });
            Assert.Fail("it didn't throw");
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
        }
    }).IsComplete);

    [Fact]
    public void Explore_finds_races_on_List_Add_and_on_Task_IsCompleted()
    {
        Assert.Contains("Race on a List", Failure(() =>
        {
            List<int> list = [];
            return Twice(() => list.Add(1));
        }));
        Assert.Contains("Assert.True", Failure(() =>
        {
            var cell = new Cell();
            var task = Task.Run(() => { cell.Value = 1; });
            Assert.True(cell.Value == 0 || task.IsCompleted);
            return task;
        }));
    }

    [Fact]
    public void Explore_rejects_a_nondeterministic_test()
    {
        var runs = 0;
        Assert.Contains("doesn't do the same in the same schedule", Failure(() =>
        {
            var cell = new Cell();
            return Task.WhenAll(Enumerable.Range(0, 2 + ++runs % 7).Select(_ => Task.Run(() => cell.Value = 1)));
        }));
    }

    private static string Failure(Func<Task> test) =>
        Assert.Throws<InvalidOperationException>(() => CoyoteTest.Explore(test)).Message;

    private static async Task LoseUpdate()
    {
        var cell = new Cell();
        await Twice(() => cell.Value++);
        Assert.Equal(2, cell.Value);
    }

    private static Task UseQueue(bool wakesAll, int each)
    {
        var queue = new BoundedQueue(wakesAll);
        return Task.WhenAll(Repeat(each, () => queue.Put(1)), Repeat(each, () => queue.Put(2)),
            Repeat(2 * each, () => Assert.InRange(queue.Take(), 1, 2)));

        static Task Repeat(int times, Action action) => Task.Run(() =>
        {
            for (var time = 0; time < times; time++) action();
        });
    }

    private sealed class Signal : TaskCompletionSource<int>
    {
        public new Task Task => base.Task;
    }

    private sealed class Cell
    {
        public int Value;
    }

    private sealed class BoundedQueue(bool wakesAll)
    {
        private readonly Queue<int> _items = new();

        public void Put(int item)
        {
            lock (_items)
            {
                while (_items.Count == 1) Monitor.Wait(_items);
                _items.Enqueue(item);
                Wake();
            }
        }

        public int Take()
        {
            lock (_items)
            {
                while (_items.Count == 0) Monitor.Wait(_items);
                Wake();
                return _items.Dequeue();
            }
        }

        private void Wake()
        {
            if (wakesAll) Monitor.PulseAll(_items);
            else Monitor.Pulse(_items);
        }
    }
}

file sealed class Box
{
    public int Value;
}
