using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Reference.Testing;

namespace Reference.Aspire;

/// <summary>A Kafka cluster inside an AppHost. Its connection string is a client's <c>bootstrap.servers</c>.</summary>
public sealed class KafkaClusterResource : Resource, IResourceWithConnectionString
{
    /// <param name="deployed">The addresses of the Kafka that a published application uses, or null in a run.</param>
    internal KafkaClusterResource(string name, ParameterResource? deployed) : base(name)
    {
        ConnectionStringExpression = deployed is null
            ? ReferenceExpression.Create($"{new BootstrapServers(this)}")
            : ReferenceExpression.Create($"{deployed}");
        if (deployed is not null)
            Started.SetException(new InvalidOperationException($"{name} doesn't run while the AppHost publishes."));
    }

    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression { get; }

    internal TaskCompletionSource<TestCluster> Started { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits until the cluster has started, and returns it for creating topics or making faults. It belongs to
    /// the AppHost, so don't dispose it.</summary>
    /// <exception cref="ArgumentException">A setting is wrong, or a chosen port is in use.</exception>
    /// <exception cref="InvalidOperationException">A server can't start, or the AppHost only publishes.</exception>
    public Task<TestCluster> GetClusterAsync(CancellationToken cancellation = default) =>
        Started.Task.WaitAsync(cancellation);

    /// <summary>A cluster that has lost some servers is healthy. Otherwise no project that waits for it could restart
    /// meanwhile.</summary>
    internal HealthCheckResult CheckHealth() => Started.Task switch
    {
        { IsCompletedSuccessfully: false } => HealthCheckResult.Unhealthy("The cluster hasn't started."),
        { Result.Serves: true } => HealthCheckResult.Healthy(),
        { Result: var cluster } => HealthCheckResult.Unhealthy($"No controller or ZooKeeper leader in the {cluster}"),
    };

    private sealed class BootstrapServers(KafkaClusterResource resource) : IValueProvider, IManifestExpressionProvider
    {
        public string ValueExpression => $"{{{resource.Name}.bootstrapServers}}";

        public async ValueTask<string?> GetValueAsync(CancellationToken cancellationToken) =>
            (await resource.GetClusterAsync(cancellationToken).ConfigureAwait(false)).BootstrapServers;

        public ValueTask<string?> GetValueAsync(ValueProviderContext context, CancellationToken cancellationToken) =>
            context.Caller is { } caller && caller.IsContainer()
                ? throw new InvalidOperationException($"The container {caller.Name} can't reach {resource.Name}, which "
                    + "listens only on the host's loopback address. Run it as a project or an executable.")
                : GetValueAsync(cancellationToken);
    }
}
