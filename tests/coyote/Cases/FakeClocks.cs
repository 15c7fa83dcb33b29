namespace Cases;

public class FakeClocks
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public Task Delays_and_timeouts_end_when_a_fake_clock_says_so() => Passes(async () =>
    {
        var clock = new Clock();
        using var source = new CancellationTokenSource(Hour, clock);
        var (delay, timeout) = (Task.Delay(Hour, clock), new TaskCompletionSource<int>().Task.WaitAsync(Hour, clock));
        var cancelled = Task.Delay(Timeout.InfiniteTimeSpan, clock, source.Token);
        Assert.False(delay.IsCompleted || timeout.IsCompleted || cancelled.IsCompleted);

        await Task.WhenAny([Task.WhenAll(delay, timeout, cancelled, Task.Run(clock.PassAnHour))]);

        Assert.True(delay.IsCompletedSuccessfully && cancelled.IsCanceled);
        Assert.IsType<TimeoutException>(timeout.Exception?.InnerException);
    });

    private sealed class Clock : TimeProvider
    {
        private readonly List<Action> _due = [];

        public void PassAnHour() => _due.ForEach(fire => fire());

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == Hour) _due.Add(() => callback(state));
            return new Timer();
        }

        private sealed class Timer : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => false;

            public void Dispose()
            {
            }

            public ValueTask DisposeAsync() => default;
        }
    }
}
