using Reference.Broker;
using Reference.Broker.Settings;
using Reference.Ensemble;
using Reference.Ensemble.Settings;

namespace Reference.Testing;

/// <summary>Describes a <see cref="TestCluster"/>. The cluster reads the options once, when it starts.</summary>
public sealed class TestClusterOptions
{
    /// <summary>The number of brokers. With 0, only the ensemble runs.</summary>
    public int Brokers { get; init; } = 3;

    /// <summary>Whether the servers are brokers and ZooKeeper servers, or nodes with <c>process.roles</c>.</summary>
    public ClusterLayout Layout { get; init; }

    /// <summary>The number of ZooKeeper servers, or of controllers.</summary>
    public int EnsembleServers { get; init; } = 1;

    /// <summary>The ports for Kafka clients: one for each broker, in the order of their ids. With an empty list, and
    /// for each 0, the cluster chooses a free port.</summary>
    public IList<int> BrokerPorts { get; init; } = [];

    /// <summary>The ports for ZooKeeper clients, like <see cref="BrokerPorts"/>.</summary>
    public IList<int> EnsemblePorts { get; init; } = [];

    /// <summary>Whether the cluster uses TLS, logins and ACLs. <see cref="TestCluster.ClientSettings"/> then log in as
    /// the super user <c>admin</c>, who can add users with SCRAM, and grant them rights.</summary>
    public bool Secure { get; init; }

    /// <summary>Settings for all brokers, by their keys in <c>server.properties</c>. The cluster chooses ids, addresses
    /// and folders itself.</summary>
    public IDictionary<string, string> BrokerSettings { get; init; } = new Dictionary<string, string>();

    /// <summary>Settings for all ensemble servers, by their keys in <c>zoo.cfg</c>.</summary>
    public IDictionary<string, string> EnsembleSettings { get; init; } = new Dictionary<string, string>();

    /// <summary>A folder for the servers' files, or null to keep them in memory. The cluster makes a subfolder of its
    /// own there, and deletes it when it is disposed.</summary>
    public string? Folder { get; init; }

    /// <summary>Receives the servers' logs and the test's faults, one line at a time, or is null for no log. Exceptions
    /// that it throws are ignored.</summary>
    public Action<string>? Log { get; init; }

    /// <summary>How long each of the cluster's methods waits before it throws a <see cref="TimeoutException"/>. The
    /// default is 30 seconds.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Shows each step of a broker's cores to an observer.</summary>
    internal Func<BrokerSettings, BrokerObservers>? BrokerObservers { get; init; }

    /// <summary>Does the same for an ensemble server.</summary>
    internal Func<EnsembleSettings, EnsembleTestHooks>? EnsembleHooks { get; init; }
}
