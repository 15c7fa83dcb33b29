using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Reference.Testing;

namespace Reference.Aspire;

/// <summary>Adds a Kafka cluster to an AppHost.</summary>
public static class KafkaClusterExtensions
{
    /// <summary>Adds a <see cref="TestCluster"/>, which runs inside the AppHost and ends with it. Each of its servers
    /// is a resource too, such as <c>kafka-broker-1</c> and <c>kafka-zookeeper-1</c>, with the commands <c>kill</c> and
    /// <c>restart</c>.</summary>
    /// <remarks>The cluster can't be deployed. A published application gets the addresses of another Kafka from the
    /// parameter <c>NAME-bootstrap-servers</c> instead.</remarks>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">The name of the resource, and of its connection string.</param>
    /// <param name="options">By default, three brokers and one ZooKeeper server keep their files in memory.</param>
    /// <exception cref="ArgumentException">An option is wrong.</exception>
    public static IResourceBuilder<KafkaClusterResource> AddKafkaCluster(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, TestClusterOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        Check(options ??= new());
        if (builder.ExecutionContext.IsPublishMode)
            return builder.AddResource(
                new KafkaClusterResource(name, builder.AddParameter($"{name}-bootstrap-servers").Resource));

        var cluster = builder.AddResource(new KafkaClusterResource(name, deployed: null));
        ServerResource[] servers =
        [
            .. Enumerable.Range(1, options.Brokers).Select(id => ServerResource.Add(cluster, isBroker: true, id)),
            .. Enumerable.Range(1, options.Layout == ClusterLayout.CombinedNodes ? 0 : options.EnsembleServers)
                .Select(id => ServerResource.Add(cluster, false, id)),
        ];
        var check = $"{name}_check";
        builder.Services.AddHealthChecks().AddCheck(check, cluster.Resource.CheckHealth);
        // The DI container owns the cluster, so it stops even if a test only disposes the application.
        builder.Services.AddKeyedSingleton(name,
            (services, _) => new ClusterRun(cluster.Resource, servers, options, services));
        return cluster
            .WithInitialState(new() { ResourceType = "Kafka", State = KnownResourceStates.Starting, Properties = [] })
            .WithIconName("ServerMultiple")
            .WithHealthCheck(check)
            .OnInitializeResource((_, e, _) => e.Services.GetRequiredKeyedService<ClusterRun>(name).Start());
    }

    private static void Check(TestClusterOptions options)
    {
        TestCluster.Check(options);
        ArgumentOutOfRangeException.ThrowIfZero(options.Brokers);
        if (options.Secure)
            throw new ArgumentException("Remove Secure. A connection string for Kafka holds only addresses, so the "
                + "clients couldn't log in.", nameof(options));
    }
}
