using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Ensemble;

public sealed class CountsTests
{
    [Fact]
    public async Task The_stat_dump_and_mntr_commands_count_connections_and_znodes_as_ZooKeeper_does()
    {
        using var folder = new TemporaryFolder();
        await using var server = new ConfiguredServer(folder.At("data"), "4lw.commands.whitelist=*");
        await server.ServingAsync();

        Assert.Matches("(?s)Received: 1\nSent: 0\nConnections: 1\n.*Node count: 5\n", await Ask("stat"));
        await using var client = await server.ConnectAsync(s => s with { SessionTimeoutMs = 4000 });
        Assert.Matches(@"recved=[1-9]\d*,sent=[1-9]\d*,sid", await Ask("cons"));
        Assert.Matches(@"Connections Sets \(1\)/\(2\):\n(\tip: .*\n){2}", await Ask("dump"));
        Assert.Subset((await Ask("mntr")).Split('\n').ToHashSet(),
            new HashSet<string> { "zk_num_alive_connections\t2", "zk_znode_count\t5", "zk_approximate_data_size\t44" });

        Task<string> Ask(string word) => FourLetters.AskAsync(server.Address.Port, word);
    }

    [Fact]
    public async Task A_leader_reports_proposal_sizes_in_srvr_stat_and_mntr_and_srst_resets_them()
    {
        using var folder = new TemporaryFolder();
        await using var server = new ConfiguredServer(ConfiguredServer.WithId(folder.At("data"), 1),
            "4lw.commands.whitelist=*", "standaloneEnabled=false",
            $"server.1=127.0.0.1:{Commands.LocalCluster.FreePorts(1)}:1");
        await server.ServingAsync();
        Assert.EndsWith("Node count: 5\nProposal sizes last/min/max: -1/-1/-1\n", await Ask("srvr"));

        await using var client = await server.ConnectAsync();
        await client.CreateAsync("/large", Coordination.Blob.Of(new byte[5000]));
        await client.CreateAsync("/small", Coordination.Blob.Of(new byte[500]));

        Assert.Matches(@"max: 5\d\d/\d\d/50\d\d\n$", await Ask("stat"));
        Assert.Matches(@"last_proposal_size\t5\d\d\nzk_min_proposal_size\t\d\d\nzk_max_proposal_size\t50\d\d\n",
            await Ask("mntr"));
        await Ask("srst");
        Assert.EndsWith("max: -1/-1/-1\n", await Ask("srvr"));

        Task<string> Ask(string word) => FourLetters.AskAsync(server.Address.Port, word);
    }
}
