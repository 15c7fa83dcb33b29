using System.Net.Http.Json;

namespace Cases;

public class HttpClients
{
    [Fact]
    public Task HttpClient_works_with_a_fake_HttpMessageHandler_that_awaits_a_delay() => Passes(async () =>
    {
        using var client = Client(delay: 1);
        var (text, number) = (client.GetStringAsync(""), client.GetFromJsonAsync<int>(""));
        Assert.Equal(("1", 1), (await text, await number));
    });

    [Fact]
    public void HttpClient_Timeout_uses_the_virtual_clock() => CoyoteTest.Run(async () =>
    {
        using var client = Client(Timeout.Infinite);
        var error = await Assert.ThrowsAsync<TaskCanceledException>(() => client.GetAsync(""));
        Assert.IsType<TimeoutException>(error.InnerException);
    }, runs: 12);

    [Fact]
    public Task HttpClient_GetAsync_can_be_cancelled() => Passes(async () =>
    {
        using var client = Client(Timeout.Infinite);
        using var stop = new CancellationTokenSource();
        var response = client.GetAsync("", stop.Token);
        await Task.WhenAll(Task.Run(stop.Cancel), Assert.ThrowsAnyAsync<OperationCanceledException>(() => response));
    });

    private static HttpClient Client(int delay) => new(new Handler(delay)) { BaseAddress = new("http://fake.invalid") };

    private sealed class Handler(int delay) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage _, CancellationToken token)
        {
            await Task.Delay(delay, token);
            return new() { Content = new StringContent("1") };
        }
    }
}
