using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Libraries;

public class Extensions
{
    [Fact]
    public Task A_Generic_Host_with_a_hosted_service_starts_and_stops() => Passes(async () =>
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddConsole().SetMinimumLevel(LogLevel.Warning);
        var done = new TaskCompletionSource();
        builder.Services.AddSingleton(done).AddHostedService<Worker>();
        using var host = builder.Build();
        await host.StartAsync();
        await done.Task;
        await host.StopAsync();
    });

    [Fact]
    public Task A_scoped_service_is_created_once_per_scope_under_concurrent_GetService_calls() => Passes(async () =>
    {
        var made = 0;
        await using var services = new ServiceCollection().AddScoped(_ => $"{++made}").BuildServiceProvider();
        for (var round = 1; round <= 3; round++)
        {
            using var scope = services.CreateScope();
            await Twice(() => Assert.Equal($"{round}", scope.ServiceProvider.GetService<string>()));
        }
    });

    [Fact]
    public void FixedWindowRateLimiter_uses_the_virtual_clock() => CoyoteTest.Run(async () =>
    {
        using var limiter = new FixedWindowRateLimiter(
            new() { PermitLimit = 1, QueueLimit = 1, Window = TimeSpan.FromHours(1) });
        Assert.True(limiter.AttemptAcquire().IsAcquired);
        Assert.True((await limiter.AcquireAsync()).IsAcquired);
    }, runs: 30);

    [Fact]
    public async Task An_ordinary_test_of_a_web_server_works_with_the_rewritten_libraries()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var server = builder.Build();
        server.MapGet("/", () => "hello");
        await server.StartAsync();
        using var client = new HttpClient(new HttpClientHandler { UseProxy = false });
        Assert.Equal("hello", await client.GetStringAsync(server.Urls.Single()));
    }

    [Fact]
    public void A_client_from_IHttpClientFactory_keeps_its_DefaultRequestHeaders()
    {
        var services = new ServiceCollection();
        services.AddHttpClient("named", client => client.DefaultRequestHeaders.Add("key", "value"));
        using var provider = services.BuildServiceProvider();
        using var client = provider.GetRequiredService<IHttpClientFactory>().CreateClient("named");
        Assert.True(client.DefaultRequestHeaders.Contains("key"));
    }

    [Fact]
    public void An_ASP_NET_Core_assembly_is_rewritten_if_the_project_lists_it()
    {
        Assert.True(IsRewritten(typeof(Microsoft.AspNetCore.Http.HttpContext)));
        Assert.False(IsRewritten(typeof(WebApplication)));

        static bool IsRewritten(Type type) =>
            Microsoft.Coyote.Rewriting.RewritingEngine.IsAssemblyRewritten(type.Assembly);
    }

    private sealed class Worker(TaskCompletionSource done) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stopping)
        {
            done.SetResult();
            return Task.Delay(Timeout.Infinite, stopping);
        }
    }
}
