using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Eventing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Reference.Testing;

namespace Reference.Aspire;

/// <summary>Runs a cluster for as long as its AppHost, and reports its states and logs.</summary>
internal sealed class ClusterRun(
    KafkaClusterResource resource, ServerResource[] servers, TestClusterOptions options, IServiceProvider services)
    : IDisposable
{
    /// <summary>The state is polled, because elections and injected faults happen outside the dashboard.</summary>
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(250);

    private readonly ResourceNotificationService _states = services.GetRequiredService<ResourceNotificationService>();
    private readonly ResourceLoggerService _logs = services.GetRequiredService<ResourceLoggerService>();
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public Task Start()
    {
        _running = Task.Run(RunAsync);
        // By then the projects have stopped, so their clients could still flush and leave their groups.
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(Dispose);
        return Task.CompletedTask;
    }

    /// <summary>Returns once the ports are free and the files are deleted.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        // A last report can fail, because Aspire's own services may be disposed already.
        _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }

    private async Task RunAsync()
    {
        try
        {
            await PublishAsync(new BeforeResourceStartedEvent(resource, services)).ConfigureAwait(false);
            var cluster = await TestCluster.StartAsync(options, Log).ConfigureAwait(false);
            await using (cluster.ConfigureAwait(false)) await ServeAsync(cluster).ConfigureAwait(false);
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            resource.Started.TrySetCanceled();
        }
        catch (Exception e)
        {
            Log(server: null, LogLevel.Error, e is ArgumentException ? e.Message : $"{e}");
            resource.Started.TrySetException(e);
            foreach (var row in servers.Append<IResource>(resource))
                await _states.PublishUpdateAsync(row, shown => shown with { State = KnownResourceStates.FailedToStart })
                    .ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(TestCluster cluster)
    {
        resource.Started.SetResult(cluster);
        Log(server: null, LogLevel.Information,
            $"Kafka serves at {cluster.BootstrapServers}"
            + (options.Layout == ClusterLayout.ZooKeeper ? $", and ZooKeeper at {cluster.ZooKeeper}" : ""));
        await PublishAsync(new ConnectionStringAvailableEvent(resource, services)).ConfigureAwait(false);
        await _states.PublishUpdateAsync(resource,
            shown => shown with { State = KnownResourceStates.Running, StartTimeStamp = DateTime.UtcNow })
            .ConfigureAwait(false);
        while (true)
        {
            foreach (var server in servers) await server.ShowAsync(_states).ConfigureAwait(false);
            await Task.Delay(Refresh, _stop.Token).ConfigureAwait(false);
        }
    }

    private Task PublishAsync<T>(T happening) where T : IDistributedApplicationEvent =>
        services.GetRequiredService<IDistributedApplicationEventing>().PublishAsync(happening, _stop.Token);

    /// <param name="server">The server that has written the line, or null if it reports a fault.</param>
    private void Log(TestServer? server, LogLevel level, string line) =>
        _logs.GetLogger(server is null ? resource : servers.First(row => row.StandsFor(server)))
            .Log(level, "{Line}", line);
}
