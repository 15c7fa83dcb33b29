using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Server;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Conformance;

public sealed class ZooKeeperConformanceTests
{
    [InstalledFact(Installed.ApacheZooKeeper), Trait("Tier", "Full")]
    public async Task Conform_finds_only_known_departures_from_Apache_ZooKeeper_and_leaves_nothing_behind()
    {
        await using var apache = await ApacheZooKeeper.StartAsync(null, "maxSessionTimeout=60000", "forceSync=no");

        var run = await Installed.Run(ClusterProcess.DefaultProgram, "",
            "conform", apache.Connect, "--conversations", "200", "--timeout", "60");

        Assert.True(run.ExitCode == 0, run.StandardOutput + run.StandardError);
        Assert.Contains("Known departure: wrong passwords", run.StandardOutput, StringComparison.Ordinal);
        var metrics = await FourLetters.AskAsync(RawClient.PortOf(apache.Connect), "mntr");
        Assert.All(["zk_global_sessions\t0\n", "zk_digest_mismatches_count\t0\n"],
            line => Assert.Contains(line, metrics, StringComparison.Ordinal));
        await using var session = await ClientSession.ConnectAsync(apache.Connect);
        Assert.Equal("zookeeper", Assert.Single(await session.Client.GetChildrenAsync("/")));
    }
}
