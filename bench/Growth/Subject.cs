using Reference.Commands;

namespace Reference.Bench.Growth;

/// <summary>The servers that a trial measures: a build of ours, or Apache ZooKeeper.</summary>
/// <param name="Program">The executable, or null for Apache ZooKeeper.</param>
internal sealed record Subject(string Name, string? Program)
{
    public const string Jar = "/usr/share/java/zookeeper.jar";

    public static readonly Subject ZooKeeper = new("ZooKeeper", null);

    /// <summary>Configures three ensemble servers.</summary>
    public ComparedEnsemble Ensemble(string folder) => Program is null
        ? new(folder, "java", "-Xmx2g", "-cp", $"{Jar}:/usr/share/java/slf4j-nop.jar",
            "org.apache.zookeeper.server.quorum.QuorumPeerMain")
        : new(folder, Program, "ensemble", "--config");

    /// <summary>Configures three ensemble servers and three brokers, without starting them.</summary>
    public LocalCluster Cluster(string folder)
    {
        var cluster = LocalCluster.OnFreePorts(folder);
        foreach (var process in cluster.Processes) process.Program = Program!;
        return cluster;
    }
}
