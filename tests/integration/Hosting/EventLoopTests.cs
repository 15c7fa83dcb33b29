using Reference.Hosting;

namespace Reference.Integration.Hosting;

/// <summary>Tests that an event loop's state can be used only by code that runs in the loop.</summary>
public sealed class EventLoopTests
{
    private static EventLoop<Action> Loop(string name) => new(name, 10, run => run(), () => { });

    [Fact]
    public async Task Code_outside_a_loop_may_not_use_its_state()
    {
        var loop = Loop("the counter");
        var running = loop.RunAsync();
        loop.Inbox.Post(loop.AssertInside);
        Assert.Contains("the counter", Assert.Throws<InvalidOperationException>(loop.AssertInside).Message,
            StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Task.Run(loop.AssertInside));
        loop.Inbox.Close();
        await running;
    }

    [Fact]
    public async Task A_loop_that_borrows_the_thread_of_another_loop_may_not_use_the_state_of_that_loop()
    {
        var (outer, inner) = (Loop("outer"), Loop("inner"));
        Task[] running = [outer.RunAsync(), inner.RunAsync()];
        var borrowed = false;
        // On a pool thread, Post runs an idle loop's item itself. On the test's own thread, Post only queues the item.
        await Task.Run(() => outer.Inbox.Post(() =>
        {
            var thread = Environment.CurrentManagedThreadId;
            inner.Inbox.Post(() =>
            {
                borrowed = thread == Environment.CurrentManagedThreadId;
                inner.AssertInside();
                Assert.Throws<InvalidOperationException>(outer.AssertInside);
            });
            outer.AssertInside();
        }));
        outer.Inbox.Close();
        inner.Inbox.Close();
        await Task.WhenAll(running);
        Assert.True(borrowed);
    }

    [Theory, InlineData(0), InlineData(3)]
    public async Task A_loop_returns_the_thread_after_its_extra_items(int extra)
    {
        var loop = new EventLoop<Action>("the chain", 10, run => run(), () => { }) { ExtraItems = extra };
        var (borrowed, left) = (0, 10);
        var running = await Task.Factory.StartNew(loop.RunAsync);      // without the test's synchronization context
        var poster = new Thread(() => loop.Inbox.Post(Next));

        poster.Start();
        await running;

        Assert.Equal(1 + extra, borrowed);

        void Next()
        {
            if (!Thread.CurrentThread.IsThreadPoolThread) borrowed++;
            if (--left > 0) loop.Inbox.Post(Next);
            else loop.Inbox.Close();
        }
    }

    [Fact]
    public async Task A_closed_queue_returns_its_last_item_and_refuses_later_ones()
    {
        var inbox = new MessageQueue<int>(capacity: 1);
        Assert.True(inbox.Post(1));
        inbox.Close(2);
        Assert.False(inbox.Post(3));
        inbox.Close(4);
        Assert.Equal([1, 2], await inbox.DrainAsync());
        Assert.Null(await inbox.DrainAsync());
    }
}
