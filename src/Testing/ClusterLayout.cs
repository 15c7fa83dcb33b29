namespace Reference.Testing;

/// <summary>Which kind of config files the servers of a <see cref="TestCluster"/> have.</summary>
public enum ClusterLayout
{
    /// <summary>Brokers with <c>zookeeper.connect</c>, and an ensemble that ZooKeeper's clients can use too.</summary>
    ZooKeeper,

    /// <summary>Nodes with <c>process.roles</c>. The first brokers are also the controllers, so they appear among the
    /// <see cref="TestCluster.EnsembleServers"/> too, and a fault hits both roles.</summary>
    CombinedNodes,

    /// <summary>Nodes with <c>process.roles</c>, each with one role. A controller's <c>node.id</c> is 1000 more than
    /// its <see cref="TestServer.Id"/>.</summary>
    SeparateNodes,
}
