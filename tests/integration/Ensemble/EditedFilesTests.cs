using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Peers;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

/// <summary>Changes the members by restarting servers with other <c>server.N</c> lines.</summary>
[Trait("Rule", "ZAB-RECONF-11")]
public sealed class EditedFilesTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly SortedDictionary<int, ConfiguredServer> _servers = [];
    private readonly int[] _peerPorts = [.. Enumerable.Range(0, 6).Select(_ => Ports.Free())];
    private readonly int[] _clientPorts = [.. Enumerable.Range(0, 6).Select(_ => Ports.Free())];

    [Fact, Trait("Tier", "Full"), Trait("Rule", "ZAB-LIVE-6")]
    public async Task One_server_becomes_three_five_and_three_under_writers_that_lose_no_write_and_no_session()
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
    public async Task A_fourth_server_is_refused_until_lines_list_it_and_votes_once_a_quorum_has_them()
    {
        await Found(1, 2, 3);
        Start(4, [1, 2, 3, 4]);
        await UntilWarned(3, "the id 4, which isn't a member");

        await Restart(1, [1, 2, 3, 4]);
        await UntilWarned(1, "goes on under the voters {1,2,3}");
        Assert.DoesNotContain("server.4", await ConfigAt(1));
        await Restart(2, [1, 2, 3, 4]);

        await UntilVoters(1, 2, 3, 4);
        Assert.Equal(string.Concat(_servers.Keys.Select(id => $"{Line(id)}\n")) + "version=0", await ConfigAt(4));
        Assert.All(_servers.Keys, id => Assert.DoesNotContain("dynamic", File.ReadAllText(CfgOf(id))));
    }

    [Theory, InlineData(1, false), InlineData(1, true), InlineData(0, false), InlineData(2, false)]
    public async Task A_standalone_server_grows_to_three_under_its_id_or_another_and_shrinks_again(int id, bool hasLine)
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
        Assert.Equal(ServerMode.Standalone, _servers[id].Server.Status.Mode);
        await UntilVoters(id);
    }

    [Fact]
    public async Task A_server_whose_peers_were_removed_first_waits_for_one_of_them_and_says_so()
    {
        await Found(1, 2, 3);
        await Stop(3, 2);

        await Restart(1, [1]);

        await UntilWarned(1, "even if the server.N lines no longer list them");
        Assert.False(_servers[1].Server.Status.IsServing);
        Start(2, [1]);
        await UntilVoters(1);
    }

    [Fact]
    public async Task All_servers_restart_at_once_with_a_replaced_member_and_then_with_other_ports_and_roles()
    {
        await Found(1, 2, 3);
        await Stop(1, 2, 3);
        foreach (var id in (int[])[4, 1, 2]) Start(id, [1, 2, 4]);
        await UntilVoters(1, 2, 4);

        await Stop(1, 2, 4);
        foreach (var id in (int[])[1, 2, 4]) _peerPorts[id] = Ports.Free();
        foreach (var id in (int[])[1, 2, 4]) Start(id, [1, 2], more: Line(4, "observer"));

        await UntilVoters(1, 2);
        await UntilAsync(() => _servers[4].Server.Status.Mode == ServerMode.Observer);
        Assert.Equal($"{Line(1)}\n{Line(2)}\n{Line(4, "observer")}\nversion=0", await ConfigAt(4));
    }

    [Fact]
    public async Task The_lowest_server_moves_first_and_serves_before_the_others_know_its_address()
    {
        await Found(1, 2, 3);
        _peerPorts[1] = Ports.Free();

        await Restart(1, [1, 2, 3]);
        await _servers[1].ServingAsync();
        await Restart(1, [1, 2, 3]);

        await _servers[1].ServingAsync();
        Assert.Null(_servers[1].Server.Status.Members);
    }

    [Fact]
    public async Task An_observer_of_a_sole_voter_becomes_a_voter_and_begins_no_ensemble_of_its_own()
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
    public async Task Outdated_lines_do_not_undo_a_reconfig()
    {
        foreach (var id in (int[])[1, 2, 3]) Start(id, [1, 2, 3], more: ["reconfigEnabled=true", "skipACL=yes"]);
        foreach (var id in _servers.Keys) await (await _servers[id].ConnectAsync()).DisposeAsync();
        await Mark(1);
        await using (var client = await _servers[3].ConnectAsync())
            await client.ReconfigAsync([Line(1, "observer")], [], []);
        await UntilVoters(2, 3);
        await Stop(1, 2, 3);

        foreach (var id in (int[])[1, 2, 3]) Start(id, [1, 2, 3]);

        await UntilWarned(3, "A reconfig request has chosen them");
        foreach (var id in _servers.Keys) Assert.Contains(Line(1, "observer"), await ConfigAt(id));
    }

    [Fact, Trait("Rule", "ZAB-RECONF-13")]
    public async Task A_server_with_the_folder_of_another_ensemble_stops_and_the_others_go_on()
    {
        await Found(1, 2, 3);
        await Stop(1);
        Directory.Delete(_folder.At("1"), recursive: true);
        await Start(1, []).ServingAsync();
        await Stop(1);

        Start(1, [1, 2, 3]);

        Assert.Contains("holds the data of another ensemble", await FailureOf(1));
        await (await _servers[2].ConnectAsync()).DisposeAsync();
        Assert.All(_servers.Values, server => Assert.NotNull(server.Server.Status.Service.Tree.Find("/mark")));
    }

    [Theory, Trait("Rule", "ZAB-RECONF-13"), InlineData(2), InlineData(3)]
    public async Task Of_standalone_servers_that_list_each_other_all_stop_but_the_one_with_the_lowest_id(int count)
    {
        int[] all = [.. Enumerable.Range(1, count)];
        await Task.WhenAll(all.Select(id => Start(id, []).ServingAsync()));
        await Mark(1);
        await Stop(all);

        foreach (var id in all) Start(id, all);

        foreach (var id in all[1..]) Assert.Contains("holds the data of another ensemble", await FailureOf(id));
        foreach (var id in all[1..]) Directory.Delete(_folder.At($"{id}"), recursive: true);
        foreach (var id in all[1..]) Start(id, all);
        await UntilVoters(all);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-10")]
    public async Task A_copied_folder_is_refused_at_other_addresses_and_so_is_a_damaged_list_of_voters()
    {
        await Found(1, 2, 3);
        await Stop(1);
        var original = _peerPorts[1];
        _peerPorts[1] = Ports.Free();
        File.WriteAllText(_folder.At("1/version-2/members"), "1\n");
        Assert.Contains("ensemble of servers 1,", Assert.Throws<UserError>(() => Start(1, [1, 2, 3])).Message);
        File.WriteAllText(_folder.At("1/version-2/members"), "1,2,3\n");

        Assert.Contains($":{original}:", Assert.Throws<UserError>(() => Start(1, [1, 4, 5])).Message);
        File.Delete(_folder.At($"1/{EarlierLines.Name}"));
        Assert.Contains("ensemble of servers {1,2,3}", Assert.Throws<UserError>(() => Start(1, [1, 4, 5])).Message);
        Assert.Equal("1,2,3\n", File.ReadAllText(_folder.At("1/version-2/members")));
    }

    [Theory, InlineData(3), InlineData(4)]
    public async Task An_observer_whose_folder_lacks_its_earlier_lines_must_start_once_with_them(int other)
    {
        foreach (var id in (int[])[3, 2]) Start(id, [3], more: Line(2, "observer"));
        await Mark(2);
        await Stop(2);
        File.Delete(_folder.At($"2/{EarlierLines.Name}"));

        Assert.Contains("start once with the old lines", Assert.Throws<UserError>(() => Start(2, [2, other])).Message);

        await Start(2, [3], more: Line(2, "observer")).ServingAsync();
        foreach (var id in (int[])[2, 3]) await Restart(id, [2, 3]);
        await UntilVoters(2, 3);
    }

    /// <summary>A folder without <c>myid</c> can't be an observer's.</summary>
    [Theory, InlineData(1, true), InlineData(2, false)]
    public async Task A_standalone_folder_of_an_older_release_grows_as_server_1_or_without_myid(int id, bool hasMyId)
    {
        Start(id, [], hasId: false);
        await Mark(id);
        await Stop(id);
        File.Delete(_folder.At($"{id}/{EarlierLines.Name}"));

        Start(id, [1, 2], hasMyId, givenId: id);
        Start(3 - id, [1, 2]);

        await UntilVoters(1, 2);
    }

    [Fact]
    public async Task A_standalone_server_with_a_line_is_refused_under_another_id_while_its_own_is_listed()
    {
        Start(1, [1], hasId: false);
        await Mark(1);
        await Stop(1);
        Directory.Move(_folder.At("1"), _folder.At("2"));

        var refusal = Assert.Throws<UserError>(() => Start(2, [1, 2, 3], hasId: false, givenId: 2));

        Assert.Contains("this folder was server 1's: give it that id", refusal.Message);
        Assert.False(File.Exists(_folder.At("2/myid")));
        Directory.Move(_folder.At("2"), _folder.At("1"));
        foreach (var id in (int[])[1, 2, 3]) Start(id, [1, 2, 3]);
        await UntilVoters(1, 2, 3);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-10")]
    public async Task Lines_without_a_logged_observer_are_refused_at_other_addresses_and_remove_it_at_the_same()
    {
        await Found(1);
        await Stop(1);
        foreach (var id in (int[])[1, 2, 4]) Start(id, [1, 2], more: Line(4, "observer"));
        await UntilVoters(1, 2);
        await Stop(1, 2);
        int[] original = [.. _peerPorts];
        (_peerPorts[1], _peerPorts[2]) = (Ports.Free(), Ports.Free());

        Assert.Contains(Line(4, "observer"), Assert.Throws<UserError>(() => Start(1, [1, 2])).Message);

        original.CopyTo(_peerPorts, 0);
        foreach (var id in (int[])[1, 2]) Start(id, [1, 2]);
        await UntilAsync(() => _servers[1].Server.Status.Members is { IsJoint: false, Observers.IsEmpty: true });
    }

    [Fact, Trait("Rule", "ZAB-VOTE-2")]
    public async Task Emptied_voters_name_the_observer_whose_data_keeps_them_from_beginning_anew()
    {
        foreach (var id in (int[])[1, 2, 4]) Start(id, [1, 2], more: Line(4, "observer"));
        await Mark(4);
        await Stop(1, 2);
        foreach (var id in (int[])[1, 2]) Directory.Delete(_folder.At($"{id}"), recursive: true);

        Start(1, [1, 2], more: Line(4, "observer"));

        await UntilWarned(1, "Server 4 is no voter but has data");
    }

    [Fact]
    public async Task After_edited_files_have_changed_the_members_a_peer_that_sends_no_file_is_refused()
    {
        await Found(1);
        foreach (var id in (int[])[1, 2]) await Restart(id, [1, 2]);
        await UntilVoters(1, 2);
        await Stop(2);
        using var link = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", _peerPorts[1], default);
        var lineage = new Lineage(HasPast: true, IsAlone: false, default, "127.0.0.1") { ReadsFiles = false };
        var writer = new FrameWriter(link, _ => link.Abort());

        writer.Begin();
        new Hello(new(2), new(1), 0, [new(1)]) { Lineage = lineage }.Write(writer);
        writer.End();
        writer.Flush();

        await UntilWarned(1, "server 2 runs an older release");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Stop([.. _servers.Keys]);
        _folder.Dispose();
    }

    private string Line(int id, string role = "participant") =>
        $"server.{id}=127.0.0.1:{_peerPorts[id]}:1:{role};127.0.0.1:{_clientPorts[id]}";

    private string CfgOf(int id) => _folder.At($"zoo{id}.cfg");

    private ConfiguredServer Start(int id, int[] voters, bool hasId = true, int? givenId = null, params string[] more)
    {
        File.WriteAllLines(CfgOf(id),
        [
            PropertiesSyntax.Line("dataDir", _folder.At($"{id}")), $"clientPort={_clientPorts[id]}", "tickTime=200",
            "syncLimit=50", "initLimit=50", "maxSessionTimeout=60000", .. voters.Select(one => Line(one)), .. more,
        ]);
        if (hasId) WithId(_folder.At($"{id}"), id);
        return _servers[id] = new(EnsembleSettings.From(Properties.ReadFile(CfgOf(id)), givenId));
    }

    private async Task Stop(params int[] ids)
    {
        foreach (var id in ids)
            if (_servers.Remove(id, out var server)) await server.DisposeAsync();
    }

    private async Task Restart(int id, int[] voters)
    {
        await Stop(id);
        Start(id, voters);
    }

    private async Task Found(params int[] voters)
    {
        foreach (var id in voters) Start(id, voters);
        foreach (var id in voters) await _servers[id].ServingAsync();
        await Mark(voters[0]);
    }

    private async Task Mark(int id)
    {
        await using var client = await _servers[id].ConnectAsync();
        await client.CreateAsync("/mark", Blob.None);
    }

    private async Task<ZooKeeperClient> ConnectToAny()
    {
        var connect = string.Join(",", _clientPorts[1..].Select(port => $"127.0.0.1:{port}"));
        var client = new ZooKeeperClient(new ZooKeeperClientSettings { Connect = connect, SessionTimeoutMs = 30_000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(60_000);
        return client;
    }

    private async Task<string> ConfigAt(int id)
    {
        await using var client = await _servers[id].ConnectAsync();
        return Encoding.UTF8.GetString((await client.GetDataAsync(Paths.Config)).Data.Span);
    }

    private async Task<string> FailureOf(int id)
    {
        await UntilAsync(() => _servers[id].Running.IsCompleted);
        return (await Assert.ThrowsAsync<UserError>(() => Stop(id))).Message;
    }

    private Task UntilWarned(int id, string text) =>
        UntilAsync(() => _servers[id].Warnings.Any(warning => warning.Contains(text)));

    /// <summary>Waits until the voters serve as such, with the data from before the change.</summary>
    private Task UntilVoters(params int[] voters) => UntilAsync(() => voters.All(id =>
        _servers[id].Server.Status is { IsServing: true, Members: { IsJoint: false } members } status
        && members.Voters.Select(voter => voter.Value).SequenceEqual(voters)
        && status.Service.Tree.Find("/mark") is not null));
}
