using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Wire.Traces;

namespace Reference.Chaos;

/// <summary>Connects test clients to a cluster, which may be real or simulated.</summary>
/// <param name="Network">The network of the clients.</param>
/// <param name="Clock">The clock of the clients.</param>
/// <param name="Servers">The ensemble's servers, each with its address in the form <c>host:port</c>.</param>
/// <param name="Brokers">The addresses of the brokers.</param>
public sealed record ClusterAccess(INetwork Network, IClock Clock, IReadOnlyList<(string Name, string Address)> Servers,
    IReadOnlyList<(string Host, int Port)> Brokers)
{
    public const int SessionTimeoutMs = 10_000;

    /// <summary>Records the steps of the consumer group's members. Null if the steps aren't recorded.</summary>
    public TraceWriter? MemberTrace { get; init; }

    /// <summary>The network of ZooKeeper clients, if they log in otherwise than Kafka clients.</summary>
    internal INetwork? EnsembleNetwork { get; init; }

    /// <summary>Creates a Kafka client.</summary>
    public ClusterClient NewKafkaClient() => new(Network, Clock, Brokers, "chaos");

    /// <summary>Starts a ZooKeeper client. If <c>address</c> is null, the client picks one of the ensemble's
    /// servers.</summary>
    public ZooKeeperClient NewZooKeeperClient(string? address = null)
    {
        address ??= string.Join(',', Servers.Select(server => server.Address));
        var client = new ZooKeeperClient(new() { Connect = address, SessionTimeoutMs = SessionTimeoutMs },
            EnsembleNetwork ?? Network, Clock, NullLogger.Instance);
        client.Start();
        return client;
    }
}
