using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Coyote.Random;

namespace Cases;

/// <summary>The orders of timers, cancellations and continuations that a search must reach.</summary>
public partial class Exhaustive
{
    [Fact]
    public void A_late_task_can_set_its_short_timer_after_a_long_one_has_expired() => Assert.Contains("in a stall",
        Failure(async () =>
        {
            var cell = new Cell();
            await Task.WhenAll(Task.Run(async () => { await Task.Delay(1); Assert.Equal(0, cell.Value); }),
                Task.Run(async () => { await Task.Delay(2000); cell.Value = 1; }));
        }));

    [Fact]
    public void A_long_Task_Delay_can_complete_while_its_creator_blocks_in_Wait() =>
        Assert.Contains("Assert.False", Failure(async () =>
        {
            var (source, cell) = (new TaskCompletionSource(), new Cell());
            var setter = Task.Run(() => { source.SetResult(); cell.Value = 1; });
            var delay = Task.Delay(1000);
            source.Task.Wait();
            Assert.False(delay.IsCompleted);
            await setter;
        }));

    [Fact]
    public void A_long_Task_Delay_can_complete_during_a_Wait_that_did_not_block_in_the_first_run() =>
        Assert.Contains("Assert.False", Failure(async () =>
        {
            var source = new TaskCompletionSource();
            var waiter = Task.Run(() =>
            {
                var delay = Task.Delay(1000);
                source.Task.Wait();
                Assert.False(delay.IsCompleted);
            });
            source.SetResult();
            await waiter;
        }));

    [Fact]
    public void Cancel_does_not_run_the_continuation_of_an_infinite_Task_Delay_inline() =>
        Assert.True(CoyoteTest.Explore(async () =>
        {
            var (stop, source) = (new CancellationTokenSource(), new TaskCompletionSource());
            var waiter = Task.Run(async () =>
            {
                await Task.Delay(Timeout.Infinite, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                source.Task.Wait();
            });
            stop.Cancel();
            source.SetResult();
            await waiter;
        }).IsComplete);

    [Fact]
    public void A_Timer_can_fire_once_Pulse_ends_a_Monitor_Wait_with_an_earlier_timeout() =>
        Assert.Contains("expired", Failure(async () =>
        {
            var gate = new object();
            var waiter = Task.Run(() => { lock (gate) Monitor.Wait(gate, 10_020); });
            await Task.Delay(10_000);
            var timer = new Timer(_ => Assert.Fail("expired"), null, 30, Timeout.Infinite);
            lock (gate) Monitor.Pulse(gate);
            timer.Dispose();
            await waiter;
        }));

    [Theory, InlineData(false), InlineData(true)]
    public void WhenAll_can_complete_synchronously_with_its_last_inner_task(bool waits) =>
        Assert.Contains("Assert.False", Failure(() =>
        {
            var source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var stop = new CancellationTokenSource();
            var all = Task.WhenAll(source.Task, Task.CompletedTask);
            if (waits) all = all.WaitAsync(stop.Token);
            source.SetResult();
            if (waits) stop.Cancel();
            Assert.False(all.IsCompletedSuccessfully);
            return Task.CompletedTask;
        }));

    [Fact]
    public void WaitAsync_can_be_cancelled_while_an_earlier_continuation_of_its_task_runs() =>
        Assert.Contains("TaskCanceledException", Failure(async () =>
        {
            var (source, stop, cell) = (new TaskCompletionSource(), new CancellationTokenSource(), new Cell());
            var (earlier, wait) = (Stop(), source.Task.WaitAsync(stop.Token));
            source.SetResult();
            await earlier;
            await wait;

            async Task Stop()
            {
                await source.Task;
                _ = Task.Run(() => stop.Cancel());
                cell.Value = 1;
            }
        }));

    [Theory, InlineData("channel"), InlineData("task"), InlineData("semaphore")]
    public void An_async_wait_can_succeed_after_IsCancellationRequested_is_true(string kind) =>
        FailsInBothSearches("Assert.True", async () =>
        {
            var (stop, channel) = (new CancellationTokenSource(), Channel.CreateUnbounded<int>());
            var (source, slots) = (new TaskCompletionSource(), new SemaphoreSlim(0));
            var wait = kind == "channel" ? channel.Reader.ReadAsync(stop.Token).AsTask()
                : kind == "task" ? source.Task.WaitAsync(stop.Token) : slots.WaitAsync(stop.Token);
            await Task.WhenAll(Task.Run(() => stop.Cancel()), Task.Run(() =>
            {
                if (!stop.IsCancellationRequested) return;
                if (kind == "channel") channel.Writer.TryWrite(1);
                else if (kind == "task") source.SetResult();
                else slots.Release();
            }));
            await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.True(wait.IsCanceled);
        });

    [Fact]
    public void A_parent_token_can_be_seen_cancelled_before_its_linked_token() =>
        FailsInBothSearches("Assert.True", () =>
        {
            var parent = new CancellationTokenSource();
            var linked = CancellationTokenSource.CreateLinkedTokenSource(parent.Token);
            return Task.WhenAll(Task.Run(() => parent.Cancel()),
                Task.Run(() => Assert.True(!parent.IsCancellationRequested || linked.IsCancellationRequested)));
        });

    [Fact]
    public void SemaphoreSlim_WaitAsync_ignores_a_cancellation_after_Release() =>
        Assert.True(CoyoteTest.Explore(async () =>
        {
            var (stop, slots) = (new CancellationTokenSource(), new SemaphoreSlim(0));
            var wait = slots.WaitAsync(stop.Token);
            slots.Release();
            stop.Cancel();
            await wait;
        }).IsComplete);

    [Theory, InlineData(0), InlineData(1)]
    public void Two_delays_cancelled_by_one_token_can_complete_in_either_order(int first) =>
        Assert.Contains("Assert.Same", Failure(async () =>
        {
            var stop = new CancellationTokenSource();
            var (token, waits) = (stop.Token, new Task[2]);
            await Task.WhenAll(Task.Run(() => Wait(0)), Task.Run(() => Wait(1)));
            var any = Task.WhenAny(waits);
            stop.Cancel();
            Assert.Same(waits[first], await any);

            void Wait(int own) => waits[own] = Task.Delay(Timeout.Infinite, token);
        }));

    [Theory, InlineData(false), InlineData(true)]
    public void A_channel_can_be_closed_and_empty_before_its_Completion_ends(bool byLastRead) =>
        FailsInBothSearches("Assert.True", () =>
        {
            var channel = Channel.CreateUnbounded<int>();
            if (byLastRead) _ = channel.Writer.TryWrite(1) && channel.Writer.TryComplete();
            return Task.WhenAll(Task.Run(End), Task.Run(End));

            void End() => Assert.True((byLastRead ? channel.Reader.TryRead(out _) : channel.Writer.TryComplete())
                || channel.Reader.Completion.IsCompleted);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void A_reader_that_awaited_the_close_finds_Completion_ended(bool inline)
    {
        CoyoteTest.Run(Test, runs: 200);
        Assert.True(CoyoteTest.Explore(Test).IsComplete);

        Task Test()
        {
            var channel = Channel.CreateUnbounded<int>(new() { AllowSynchronousContinuations = inline });
            return Task.WhenAll(Read(), Read(),
                Task.Run(() => channel.Writer.TryWrite(1)), Task.Run(() => channel.Writer.Complete()));

            async Task Read()
            {
                try
                {
                    await channel.Reader.ReadAsync().ConfigureAwait(false);
                    Assert.Equal(0, channel.Reader.Count);
                }
                catch (ChannelClosedException)
                {
                    Assert.True(channel.Reader.Completion.IsCompleted);
                }
            }
        }
    }

    [Fact]
    public void A_race_with_a_BCL_method_as_a_channels_itemDropped_callback_is_found() =>
        Assert.Contains("Assert.False", Failure(() =>
        {
            var dropped = new ConcurrentQueue<int>();
            var channel = Channel.CreateBounded<int>(
                new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }, dropped.Enqueue);
            channel.Writer.TryWrite(1);
            return Task.WhenAll(
                Task.Run(() => channel.Writer.TryWrite(2)), Task.Run(() => Assert.False(dropped.IsEmpty)));
        }));

    [Fact]
    public void A_race_with_a_BCL_method_passed_to_OnCompleted_is_found() =>
        Assert.Contains("Assert.False", Failure(() =>
        {
            var (channel, stop) = (Channel.CreateUnbounded<int>(), new CancellationTokenSource());
            channel.Reader.WaitToReadAsync().GetAwaiter().OnCompleted(stop.Cancel);
            channel.Writer.TryWrite(1);
            Assert.False(stop.IsCancellationRequested);
            return Task.CompletedTask;
        }));

    [Fact]
    public void A_race_between_await_and_SetResult_in_a_cancellation_callback_is_found() =>
        Assert.Contains("Assert.True", Failure(() =>
        {
            var (source, stop) = (new TaskCompletionSource(), new CancellationTokenSource());
            stop.Token.Register(source.SetResult);
            return Task.WhenAll(Task.Run(() => stop.Cancel()), Task.Run(() =>
            {
                var cell = new Cell();
                _ = Set(cell);
                Assert.True(cell.Value == 1);
            }));

            async Task Set(Cell cell)
            {
                await source.Task;
                cell.Value = 1;
            }
        }));

    [Fact]
    public void A_TaskCompletionSource_subclass_may_hide_the_Task_property() =>
        Assert.True(CoyoteTest.Explore(() => new Signal().SetResult(1)).IsComplete);

    [Fact]
    public void A_stored_ValueTaskAwaiter_is_not_confused_with_a_later_one() =>
        Assert.Contains("Assert.True", Failure(() =>
        {
            var channel = Channel.CreateUnbounded<int>();
            var read = channel.Reader.ReadAsync();
            return Task.WhenAll(Task.Run(() => channel.Writer.TryWrite(1)), Task.Run(() => Check(read)));

            static void Check(ValueTask<int> read)
            {
                var awaiter = read.GetAwaiter();
                _ = new ValueTask().GetAwaiter();
                Assert.True(awaiter.IsCompleted);
            }
        }));

    [Theory, InlineData(1), InlineData(2)]
    public void DescribeState_need_not_include_an_item_that_a_task_has_read_from_a_channel(int wrong) =>
        Assert.Contains("Assert.NotEqual", Failure(() =>
        {
            var (channel, last) = (Channel.CreateUnbounded<int>(), 0);
            CoyoteTest.DescribeState(() => last);
            return Task.WhenAll(Read(), Task.Run(() =>
            {
                channel.Writer.TryWrite(last = 1 + Generator.Create().NextInteger(2));
            }));

            async Task Read()
            {
                var item = await channel.Reader.ReadAsync();
                last = 0;
                await Task.Delay(10_000);
                Assert.NotEqual(wrong, item);
            }
        }));

    [Fact]
    public void A_run_can_end_inside_an_inlined_continuation() => Assert.True(CoyoteTest.Explore(async () =>
    {
        var (source, cell) = (new TaskCompletionSource(), new Cell());
        CoyoteTest.DescribeState(() => cell.Value);
        var (waiter, other) = (Wait(), Task.Run(() => cell.Value = 1));
        source.SetResult();
        await Task.WhenAll(waiter, other);

        async Task Wait()
        {
            await source.Task;
            cell.Value = 1;
        }
    }).IsComplete);
}
