using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

/// <summary>Changed <c>server.N</c> lines change the membership only if the dataDir is this server's own, not a copy or
/// another ensemble's.</summary>
[Trait("Rule", "ZAB-RECONF-11")]
public sealed class MisplacedFolderTests : EditedEnsemble
{
    [Fact, Trait("Rule", "ZAB-RECONF-13")]
    public async Task A_server_with_the_dataDir_of_another_ensemble_stops_and_its_peers_keep_serving()
    {
        await Found(1, 2, 3);
        await Stop(1);
        Directory.Delete(Folder.At("1"), recursive: true);
        await Start(1, []).ServingAsync();
        await Stop(1);

        Start(1, [1, 2, 3]);

        Assert.Contains("holds the data of another ensemble", await FailureOf(1));
        await (await Servers[2].ConnectAsync()).DisposeAsync();
        Assert.All(Servers.Values, server => Assert.NotNull(server.Server.Status.Service.Tree.Find("/mark")));
    }

    [Theory, Trait("Rule", "ZAB-RECONF-13"), InlineData(2), InlineData(3)]
    public async Task If_standalone_servers_are_configured_as_one_ensemble_those_without_data_stop(int count)
    {
        int[] all = [.. Enumerable.Range(1, count)];
        await Task.WhenAll(all.Select(id => Start(id, []).ServingAsync()));
        await Mark(1);
        await Stop(all);

        foreach (var id in all) Start(id, all);

        foreach (var id in all[1..]) Assert.Contains("holds the data of another ensemble", await FailureOf(id));
        foreach (var id in all[1..]) Directory.Delete(Folder.At($"{id}"), recursive: true);
        foreach (var id in all[1..]) Start(id, all);
        await UntilVoters(all);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-10")]
    public async Task Startup_rejects_a_dataDir_copied_to_other_addresses_and_a_corrupt_members_file()
    {
        await Found(1, 2, 3);
        await Stop(1);
        var original = PeerPorts[1];
        PeerPorts[1] = Ports.Free();
        File.WriteAllText(Folder.At("1/version-2/members"), "1\n");
        Assert.Contains("ensemble of servers 1,", Assert.Throws<UserError>(() => Start(1, [1, 2, 3])).Message);
        File.WriteAllText(Folder.At("1/version-2/members"), "1,2,3\n");

        Assert.Contains($":{original}:", Assert.Throws<UserError>(() => Start(1, [1, 4, 5])).Message);
        File.WriteAllText(Folder.At("1/.restored"), "");
        Assert.Contains($":{original}:", Assert.Throws<UserError>(() => Start(1, [1, 4, 5])).Message);
        File.Delete(Folder.At($"1/{EarlierLines.Name}"));
        Assert.Contains("ensemble of servers {1,2,3}", Assert.Throws<UserError>(() => Start(1, [1, 4, 5])).Message);
        Assert.Equal("1,2,3\n", File.ReadAllText(Folder.At("1/version-2/members")));
    }

    [Theory, InlineData(3), InlineData(4)]
    public async Task An_observer_without_its_stored_server_list_must_start_once_with_its_old_zoo_cfg(int other)
    {
        foreach (var id in (int[])[3, 2]) Start(id, [3], more: Line(2, "observer"));
        await Mark(2);
        await Stop(2);
        File.Delete(Folder.At($"2/{EarlierLines.Name}"));

        Assert.Contains("start once with the old lines", Assert.Throws<UserError>(() => Start(2, [2, other])).Message);

        await Start(2, [3], more: Line(2, "observer")).ServingAsync();
        foreach (var id in (int[])[2, 3]) await Restart(id, [2, 3]);
        await UntilVoters(2, 3);
    }

    /// <summary>A folder without <c>myid</c> can't be an observer's.</summary>
    [Theory, InlineData(1, true), InlineData(2, false)]
    public async Task A_standalone_server_of_an_older_release_can_add_a_peer_if_its_myid_is_1_or_missing(
        int id, bool hasMyId)
    {
        Start(id, [], hasId: false);
        await Mark(id);
        await Stop(id);
        File.Delete(Folder.At($"{id}/{EarlierLines.Name}"));

        Start(id, [1, 2], hasMyId, givenId: id);
        Start(3 - id, [1, 2]);

        await UntilVoters(1, 2);
    }

    [Fact]
    public async Task A_standalone_server_cannot_change_its_id_while_zoo_cfg_still_lists_the_old_id()
    {
        Start(1, [1], hasId: false);
        await Mark(1);
        await Stop(1);
        Directory.Move(Folder.At("1"), Folder.At("2"));

        var refusal = Assert.Throws<UserError>(() => Start(2, [1, 2, 3], hasId: false, givenId: 2));

        Assert.Contains("this folder was server 1's: give it that id", refusal.Message);
        Assert.False(File.Exists(Folder.At("2/myid")));
        Directory.Move(Folder.At("2"), Folder.At("1"));
        foreach (var id in (int[])[1, 2, 3]) Start(id, [1, 2, 3]);
        await UntilVoters(1, 2, 3);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-10")]
    public async Task Deleting_an_observer_from_zoo_cfg_removes_it_but_is_rejected_if_all_addresses_change_too()
    {
        await Found(1);
        await Stop(1);
        foreach (var id in (int[])[1, 2, 4]) Start(id, [1, 2], more: Line(4, "observer"));
        await UntilVoters(1, 2);
        await Stop(1, 2);
        int[] original = [.. PeerPorts];
        (PeerPorts[1], PeerPorts[2]) = (Ports.Free(), Ports.Free());

        Assert.Contains(Line(4, "observer"), Assert.Throws<UserError>(() => Start(1, [1, 2])).Message);

        original.CopyTo(PeerPorts, 0);
        foreach (var id in (int[])[1, 2]) Start(id, [1, 2]);
        await UntilAsync(() => Servers[1].Server.Status.Members is { IsJoint: false, Observers.IsEmpty: true });
    }

    [Fact, Trait("Rule", "ZAB-VOTE-2")]
    public async Task A_voter_with_a_wiped_dataDir_warns_that_an_observer_still_has_data()
    {
        foreach (var id in (int[])[1, 2, 4]) Start(id, [1, 2], more: Line(4, "observer"));
        await Mark(4);
        await Stop(1, 2);
        foreach (var id in (int[])[1, 2]) Directory.Delete(Folder.At($"{id}"), recursive: true);

        Start(1, [1, 2], more: Line(4, "observer"));

        await UntilWarned(1, "Server 4 is no voter but has data");
    }
}
