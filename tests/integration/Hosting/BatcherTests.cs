using System.Threading.Channels;
using Reference.Hosting;

namespace Reference.Integration.Hosting;

[Trait("Rule", "LIMIT-RETRY-1")]
public class BatcherTests
{
    [Fact]
    public async Task Retries_are_batched_into_one_request_after_the_request_in_flight_fails()
    {
        var sent = Channel.CreateUnbounded<(string Items, TaskCompletionSource<int> Result)>();
        var batcher = new Batcher<char, int, int>((key, items) =>
        {
            var result = new TaskCompletionSource<int>();
            sent.Writer.TryWrite(($"{key}{string.Concat(items.Order())}", result));
            return result.Task;
        });
        var first = batcher.SendAsync('a', 1);
        var inFlight = await sent.Reader.ReadAsync();

        Task<int>[] retries = [.. Enumerable.Range(0, 100).Select(i => batcher.SendAsync('a', i % 3))];
        _ = batcher.SendAsync('b', 7);
        Assert.Equal("b7", (await sent.Reader.ReadAsync()).Items);
        inFlight.Result.SetException(new IOException());
        var next = await sent.Reader.ReadAsync();
        next.Result.SetResult(42);

        await Assert.ThrowsAsync<IOException>(() => first);
        Assert.Equal("a012", next.Items);
        Assert.All(await Task.WhenAll(retries), result => Assert.Equal(42, result));
    }
}
