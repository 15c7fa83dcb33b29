using System.Collections.Concurrent;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Peers;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

/// <summary>Changes the members by restarting servers with other <c>server.N</c> lines.</summary>
[Trait("Rule", "ZAB-RECONF-11")]
public sealed class EditedFilesTests : EditedEnsemble
{
    [Fact, Trait("Tier", "Full"), Trait("Rule", "ZAB-LIVE-6")]
    public async Task Rolling_restarts_from_1_to_3_to_5_to_3_servers_lose_no_write_and_no_session()
    {
        ConcurrentQueue<string>[] acknowledged = [[], []];
        Start(1, []);
        await Mark(1);
        await using ZooKeeperClient first = await ConnectToAny(), second = await ConnectToAny();
        ZooKeeperClient[] clients = [first, second];
        foreach (var client in clients)
            await client.CreateAsync($"/{client.SessionId}", Blob.None, CreateMode.Ephemeral);
        var sessions = clients.Select(client => client.SessionId).ToList();
        using var stop = new CancellationTokenSource();
        var writers = clients.Zip(acknowledged, Write).ToList();

        await Roll([2, 3, 1], [1, 2, 3]);
        await Roll([3, 4, 2, 5, 1], [1, 2, 3, 4, 5]);
        await Stop(5, 4);
        await Roll([3, 2, 1], [1, 2, 3]);
        await stop.CancelAsync();
        await Task.WhenAll(writers);

        await Stop(1);      // Two servers are a quorum only of three.
        await using var reader = await ConnectToAny();
        await reader.SyncAsync();
        var stored = (await reader.GetChildrenAsync("/")).Select(name => $"/{name}");
        Assert.Empty(acknowledged.SelectMany(paths => paths).Except(stored));
        Assert.Equal(sessions, clients.Select(client => client.SessionId));
        foreach (var session in sessions) Assert.NotNull(await reader.ExistsAsync($"/{session}"));

        async Task Roll(int[] order, int[] voters)
        {
            foreach (var id in order)
            {
                await Restart(id, voters);
                var counts = acknowledged.Select(paths => paths.Count).ToList();
                await UntilAsync(() => writers.Exists(writer => writer.IsCompleted)
                    || acknowledged.Zip(counts).All(pair => pair.First.Count > pair.Second + 3));
            }
            await UntilVoters(voters);
        }

        async Task Write(ZooKeeperClient client, ConcurrentQueue<string> paths)
        {
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    paths.Enqueue(await client.CreateAsync("/w", Blob.None, CreateMode.PersistentSequential));
                }
                catch (ZooKeeperException e) when (e.Error == ZooKeeperError.ConnectionLoss)
                {
                    await client.WaitConnectedAsync(60_000);
                }
            }
        }
    }

    [Fact, Trait("Rule", "ZAB-RECONF-12")]
    public async Task A_fourth_server_becomes_a_voter_only_once_a_quorum_lists_it_in_zoo_cfg()
    {
        await Found(1, 2, 3);
        Start(4, [1, 2, 3, 4]);
        await UntilWarned(3, "the id 4, which isn't a member");

        await Restart(1, [1, 2, 3, 4]);
        await UntilWarned(1, "goes on under the voters {1,2,3}");
        Assert.DoesNotContain("server.4", await ConfigAt(1));
        await Restart(2, [1, 2, 3, 4]);

        await UntilVoters(1, 2, 3, 4);
        Assert.Equal(string.Concat(Servers.Keys.Select(id => $"{Line(id)}\n")) + "version=0", await ConfigAt(4));
        Assert.All(Servers.Keys, id => Assert.DoesNotContain("dynamic", File.ReadAllText(CfgOf(id))));
    }

    [Theory, InlineData(1, false), InlineData(1, true), InlineData(0, false), InlineData(2, false)]
    public async Task A_standalone_server_grows_to_three_servers_and_back_whatever_its_myid(int id, bool hasLine)
    {
        int[] all = id == 0 ? [0, 2, 3] : [1, 2, 3], alone = hasLine ? [id] : [];
        Start(id, alone, hasId: false);
        await Mark(id);
        foreach (var other in all.Except([id])) Start(other, all);

        await Restart(id, all);
        await UntilVoters(all);
        foreach (var other in all.Except([id])) await Restart(other, [id]);
        await Restart(id, alone);
        await UntilVoters(id);

        await Stop(all);
        await Start(id, alone).ServingAsync();
        Assert.Equal(ServerMode.Standalone, Servers[id].Server.Status.Mode);
        await UntilVoters(id);
    }

    [Fact]
    public async Task Shrinking_to_one_server_waits_for_a_quorum_of_the_old_voters_and_logs_a_warning()
    {
        await Found(1, 2, 3);
        await Stop(3, 2);

        await Restart(1, [1]);

        await UntilWarned(1, "even if the server.N lines no longer list them");
        Assert.False(Servers[1].Server.Status.IsServing);
        Start(2, [1]);
        await UntilVoters(1);
    }

    [Fact]
    public async Task A_full_restart_with_an_edited_zoo_cfg_can_replace_a_member_or_change_ports_and_roles()
    {
        await Found(1, 2, 3);
        await Stop(1, 2, 3);
        foreach (var id in (int[])[4, 1, 2]) Start(id, [1, 2, 4]);
        await UntilVoters(1, 2, 4);

        await Stop(1, 2, 4);
        foreach (var id in (int[])[1, 2, 4]) PeerPorts[id] = Ports.Free();
        foreach (var id in (int[])[1, 2, 4]) Start(id, [1, 2], more: Line(4, "observer"));

        await UntilVoters(1, 2);
        await UntilAsync(() => Servers[4].Server.Status.Mode == ServerMode.Observer);
        Assert.Equal($"{Line(1)}\n{Line(2)}\n{Line(4, "observer")}\nversion=0", await ConfigAt(4));
    }

    [Fact]
    public async Task The_server_with_the_lowest_id_serves_on_a_new_quorum_port_before_its_peers_know_that_port()
    {
        await Found(1, 2, 3);
        PeerPorts[1] = Ports.Free();

        await Restart(1, [1, 2, 3]);
        await Servers[1].ServingAsync();
        await Restart(1, [1, 2, 3]);

        await Servers[1].ServingAsync();
        Assert.Null(Servers[1].Server.Status.Members);
    }

    [Fact]
    public async Task An_observer_promoted_in_zoo_cfg_waits_for_the_only_voter_and_starts_no_new_ensemble()
    {
        foreach (var id in (int[])[1, 2]) Start(id, [1], more: Line(2, "observer"));
        await Mark(2);
        await Stop(1, 2);

        Start(2, [1, 2]);
        await UntilWarned(2, "goes on under the voters {1}");
        Start(1, [1, 2]);

        await UntilVoters(1, 2);
    }

    [Fact]
    public async Task An_outdated_zoo_cfg_does_not_undo_a_reconfig()
    {
        foreach (var id in (int[])[1, 2, 3]) Start(id, [1, 2, 3], more: ["reconfigEnabled=true", "skipACL=yes"]);
        foreach (var id in Servers.Keys) await (await Servers[id].ConnectAsync()).DisposeAsync();
        await Mark(1);
        await using (var client = await Servers[3].ConnectAsync())
            await client.ReconfigAsync([Line(1, "observer")], [], []);
        await UntilVoters(2, 3);
        await Stop(1, 2, 3);

        foreach (var id in (int[])[1, 2, 3]) Start(id, [1, 2, 3]);

        await UntilWarned(3, "A reconfig request has chosen them");
        foreach (var id in Servers.Keys) Assert.Contains(Line(1, "observer"), await ConfigAt(id));
    }

    [Fact]
    public async Task A_peer_on_an_older_release_is_reported_after_a_membership_change_through_zoo_cfg()
    {
        await Found(1);
        foreach (var id in (int[])[1, 2]) await Restart(id, [1, 2]);
        await UntilVoters(1, 2);
        await Stop(2);
        using var link = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", PeerPorts[1], default);
        var lineage = new Lineage(HasPast: true, IsAlone: false, default, "127.0.0.1") { ReadsFiles = false };
        var writer = new FrameWriter(link, _ => link.Abort());

        writer.Begin();
        new Hello(new(2), new(1), 0, [new(1)]) { Lineage = lineage }.Write(writer);
        writer.End();
        writer.Flush();
        await link.WriteAsync(new byte[1], default);      // the start of its vote

        await UntilWarned(1, "server 2 runs an older release");
    }
}
