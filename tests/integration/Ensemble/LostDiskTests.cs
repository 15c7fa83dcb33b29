using System.Text;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;

namespace Reference.Integration.Ensemble;

/// <summary>Tests what happens if an ensemble server loses its data folder.</summary>
public sealed class LostDiskTests
{
    private const int Writes = 100;

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    [Trait("Rule", "ZAB-VOTE-1"), Trait("Rule", "ZAB-VOTE-4")]
    public async Task No_acknowledged_write_is_lost_if_one_stopped_server_loses_its_data(int emptied)
    {
        await using var cluster = new Cluster();
        await cluster.WaitForLeaderAsync();
        await using (var client = await cluster.ConnectClientAsync()) await WriteAsync(client, Writes);
        foreach (var id in cluster.Peers.Keys) await cluster.StopAsync(id);

        DeleteData(cluster, emptied);
        foreach (var id in cluster.Peers.Keys) cluster.Start(id);
        await cluster.WaitForLeaderAsync();
        await using var again = await cluster.ConnectClientAsync();
        Assert.Equal(Writes, (await again.GetDataAsync("/n")).Stat.Version);

        await AssertVotesAgainAsync(cluster, emptied, again);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-3"), Trait("Tier", "Full")]
    public async Task Clients_can_write_while_each_server_in_turn_loses_its_data()
    {
        await using var cluster = new Cluster();
        await cluster.WaitForLeaderAsync();
        await using var client = await cluster.ConnectClientAsync();
        await client.CreateAsync("/n", Blob.None);
        for (var round = 1; round <= 3; round++)
        {
            var leader = await cluster.WaitForLeaderAsync();
            var emptied = round == 2 ? leader : round;
            var writing = WriteWithRetriesAsync(client, Writes);
            await cluster.StopAsync(emptied);
            DeleteData(cluster, emptied);
            cluster.Start(emptied);
            await writing;
            await AssertVotesAgainAsync(cluster, emptied, client);
        }
        Assert.True((await client.GetDataAsync("/n")).Stat.Version >= 3 * Writes);
    }

    [Fact, Trait("Rule", "ZAB-VOTE-2"), Trait("Tier", "Full")]
    public async Task Two_servers_without_data_wait_until_the_operator_copies_the_data_of_the_third()
    {
        await using var cluster = new Cluster();
        await cluster.WaitForLeaderAsync();
        await using (var client = await cluster.ConnectClientAsync()) await WriteAsync(client, Writes);
        await cluster.WaitUntilConvergedAsync();
        foreach (var id in cluster.Peers.Keys) await cluster.StopAsync(id);
        DeleteData(cluster, 1);
        DeleteData(cluster, 2);
        foreach (var id in cluster.Peers.Keys) cluster.Start(id);
        await cluster.WaitForWarningAsync(
            "there is no leader: server 1 (this one) has an empty data folder and no vote yet; "
            + "server 2 has an empty data folder and no vote yet; server 3 has a vote. It takes 2 servers with a vote");
        Assert.All(cluster.RunningIds, id => Assert.False(cluster.StatusOf(id).IsServing));

        foreach (var id in cluster.Peers.Keys) await cluster.StopAsync(id);
        foreach (var id in (int[])[1, 2])
        {
            DeleteData(cluster, id);
            var to = Directory.CreateDirectory(cluster.Folder.At($"{id}/version-2")).FullName;
            foreach (var file in Directory.GetFiles(cluster.Folder.At("3/version-2")))
                File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        }
        foreach (var id in cluster.Peers.Keys) cluster.Start(id);
        await cluster.WaitForLeaderAsync();
        await using var again = await cluster.ConnectClientAsync();
        Assert.Equal(Writes, (await again.GetDataAsync("/n")).Stat.Version);
    }

    private static void DeleteData(Cluster cluster, int id) =>
        Directory.Delete(cluster.Folder.At($"{id}"), recursive: true);

    private static async Task WriteAsync(ZooKeeperClient client, int writes)
    {
        await client.CreateAsync("/n", Blob.None);
        for (var i = 1; i <= writes; i++) await client.SetDataAsync("/n", Blob.Of(Encoding.ASCII.GetBytes($"{i}")));
    }

    private static async Task WriteWithRetriesAsync(ZooKeeperClient client, int writes)
    {
        for (var i = 1; i <= writes; i++)
            await EnsembleTests.RetryAsync(() => client.SetDataAsync("/n", Blob.Of(Encoding.ASCII.GetBytes($"{i}"))));
    }

    /// <summary>Checks that a server has regained its right to vote after losing its data. The test stops one of the
    /// other two servers, so a write can succeed only if the recovered server counts towards the quorum.</summary>
    private static async Task AssertVotesAgainAsync(Cluster cluster, int emptied, ZooKeeperClient client)
    {
        await cluster.WaitForLeaderAsync();
        await cluster.WaitUntilConvergedAsync();
        var stopped = emptied % 3 + 1;
        await cluster.StopAsync(stopped);
        await EnsembleTests.RetryAsync(() => client.SetDataAsync("/n", Blob.None));
        cluster.Start(stopped);
        await cluster.WaitForLeaderAsync();
    }
}
