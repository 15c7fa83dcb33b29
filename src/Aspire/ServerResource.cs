using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Reference.Testing;

namespace Reference.Aspire;

/// <summary>One server's row in the dashboard, with its commands.</summary>
internal sealed class ServerResource(KafkaClusterResource parent, bool isBroker, int id)
    : Resource($"{parent.Name}-{(isBroker ? "broker" : "zookeeper")}-{id}")
{
    public static ServerResource Add(IResourceBuilder<KafkaClusterResource> cluster, bool isBroker, int id)
    {
        var row = new ServerResource(cluster.Resource, isBroker, id);
        cluster.ApplicationBuilder.AddResource(row)
            .WithParentRelationship(cluster.Resource)
            .WithInitialState(new()
            {
                ResourceType = isBroker ? "Kafka broker" : "ZooKeeper server",
                State = KnownResourceStates.Starting,
                Properties = [],
            })
            .WithIconName("Server")
            .WithCommand("kill", "Kill", context => row.ExecuteAsync(context, KillAsync), new()
            {
                Description = "Ends the server like kill -9. It keeps its address and its files.",
                IconName = "Flash",
                IsHighlighted = true,
                UpdateState = _ => Enabled(row.Server is { State: not ServerState.Down }),
            })
            .WithCommand("restart", "Restart", context => row.ExecuteAsync(context, s => s.RestartAsync()), new()
            {
                Description = "Kills the server if it runs, and starts it again.",
                IconName = "ArrowCounterclockwise",
                IsHighlighted = true,
                UpdateState = _ => Enabled(row.Server is not null),
            });
        return row;
    }

    /// <summary>The server, or null until the cluster has started.</summary>
    private TestServer? Server => parent.Started.Task is { IsCompletedSuccessfully: true, Result: var cluster }
        ? isBroker ? cluster.Broker(id) : cluster.EnsembleServer(id)
        : null;

    public bool StandsFor(TestServer server) => (server is BrokerNode, server.Id) == (isBroker, id);

    /// <summary>Brings the row up to date. Its column "Source" says what the server leads.</summary>
    public Task ShowAsync(ResourceNotificationService notifications)
    {
        var server = Server!;
        if (notifications.TryGetCurrentState(Name, out var shown) && shown.Snapshot.State?.Text == StateOf(server)
            && shown.Snapshot.StartTimeStamp == server.StartedAt
            && shown.Snapshot.Properties.Contains(DutiesOf(server))) return Task.CompletedTask;
        return notifications.PublishUpdateAsync(this, row => row with
        {
            State = StateOf(server),
            StartTimeStamp = server.StartedAt,
            Urls = [new("tcp", $"tcp://{server.Address}", IsInternal: false)],
            Properties =
                [.. row.Properties.Where(p => p.Name != CustomResourceKnownProperties.Source), DutiesOf(server)],
        });
    }

    private static string StateOf(TestServer server) => server.State switch
    {
        ServerState.Running => KnownResourceStates.Running,
        ServerState.Down => KnownResourceStates.Exited,
        ServerState.Paused => "Paused",
        _ => "Cut off",
    };

    private static ResourcePropertySnapshot DutiesOf(TestServer server) =>
        new(CustomResourceKnownProperties.Source, server.Duties);

    private static ResourceCommandState Enabled(bool isEnabled) =>
        isEnabled ? ResourceCommandState.Enabled : ResourceCommandState.Disabled;

    private static Task KillAsync(TestServer server)
    {
        server.Kill();
        return Task.CompletedTask;
    }

    private async Task<ExecuteCommandResult> ExecuteAsync(ExecuteCommandContext context, Func<TestServer, Task> command)
    {
        if (Server is not { } server) return CommandResults.Failure($"{parent.Name} hasn't started.");
        try
        {
            await command(server).WaitAsync(context.CancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            return CommandResults.Failure(e.Message);
        }
        await ShowAsync(context.Services.GetRequiredService<ResourceNotificationService>()).ConfigureAwait(false);
        return CommandResults.Success();
    }
}
