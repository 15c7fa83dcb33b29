namespace Cases;

public class Channels
{
    [Theory, InlineData(0), InlineData(1), InlineData(2), InlineData(null)]
    public Task A_channel_delivers_everything_in_order(int? capacity) => Passes(async () =>
    {
        var channel = capacity is { } bound ? Channel.CreateBounded<int>(bound) : Channel.CreateUnbounded<int>();
        var producer = Task.Run(async () =>
        {
            for (var item = 0; item < 3; item++) await channel.Writer.WriteAsync(item).ConfigureAwait(false);
            channel.Writer.Complete();
        });
        var read = new List<int>();
        await foreach (var item in channel.Reader.ReadAllAsync().ConfigureAwait(false)) read.Add(item);
        await Task.WhenAll(producer, channel.Reader.Completion);
        Assert.Equal([0, 1, 2], read);
    });

    [Fact]
    public Task Waits_can_be_passed_on_and_turned_into_tasks() => Passes(async () =>
    {
        var channel = Channel.CreateBounded<int>(1);
        var writes = Task.WhenAll(Task.Run(() => Write(1).AsTask()), Task.Run(() => Write(2).AsTask()));
        Assert.Equal(3, await Read(channel.Reader) + await channel.Reader.ReadAsync().AsTask());
        channel.Writer.Complete();
        await Task.WhenAll(writes, channel.Reader.Completion);

        ValueTask Write(int item) => channel.Writer.WriteAsync(item);
        static ValueTask<T> Read<T>(ChannelReader<T> reader) => reader.ReadAsync();
    });

    [Fact]
    public Task A_wait_ends_with_its_token_or_its_channel() => Passes(async () =>
    {
        var channel = Channel.CreateBounded<int>(1);
        using var stop = new CancellationTokenSource();
        var (cancelled, closed) = (channel.Reader.ReadAsync(stop.Token), channel.Reader.ReadAsync());
        await Task.Run(stop.CancelAsync);
        Assert.True((await Task.WhenAny([cancelled.AsTask()])).IsCanceled);
        channel.Writer.Complete();
        var ended = await Task.WhenAny([closed.AsTask()]);
        Assert.IsType<ChannelClosedException>(ended.Exception!.InnerException);
    });

    [Fact]
    public Task A_prioritized_channel_keeps_its_order() => Passes(async () =>
    {
        var channel = Channel.CreateUnboundedPrioritized<int>();
        await Task.WhenAll(Task.Run(() => channel.Writer.TryWrite(2)), Task.Run(() => channel.Writer.TryWrite(1)));
        Assert.Equal(1, await channel.Reader.ReadAsync());
    });

    [Fact]
    public void A_real_deadlock_is_found() => Fails("Deadlock detected", async () =>
    {
        var channel = Channel.CreateBounded<int>(1);
        await channel.Writer.WriteAsync(1);
        await channel.Writer.WriteAsync(2);
    });

    [Fact]
    public void A_race_between_looking_and_reading_is_found() => Fails("was gone", () =>
    {
        var channel = Channel.CreateBounded<int>(1);
        channel.Writer.TryWrite(1);
        return Twice(() => Assert.True(channel.Reader.Count == 0 || channel.Reader.TryRead(out _), "was gone"));
    });
}
