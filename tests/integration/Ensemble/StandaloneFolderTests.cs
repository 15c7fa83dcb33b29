using Reference.Coordination;
using Reference.Hosting;
using static Reference.Integration.Ensemble.ConfiguredServer;
using static Reference.Integration.Ensemble.DataDirState;

namespace Reference.Integration.Ensemble;

/// <summary>Tests servers that have each run standalone, and are then configured as one ensemble.</summary>
[Trait("Rule", "ZAB-ID-3"), Trait("Rule", "ZAB-ID-5")]
public sealed class StandaloneFolderTests : EditedEnsemble
{
    private static readonly int[] All = [1, 2, 3];

    [Theory, Trait("Tier", "Nightly")]
    [MemberData(nameof(DataDirCombinations.All), MemberType = typeof(DataDirCombinations))]
    public async Task Merging_standalone_servers_into_an_ensemble_never_stops_a_server_with_znodes(
        DataDirState one, DataDirState two, int first)
    {
        int[] order = [first, 3 - first];
        foreach (var id in order) await RunAlone(id, id == 1 ? one : two);

        foreach (var id in order) Start(id, All);

        if ((one, two) is (WithData, WithData))
        {
            foreach (var id in order) await UntilWarned(id, "you must choose");
            Assert.DoesNotContain(Servers.Values, server => server.Running.IsCompleted);
            await Replace(first);
        }
        if (DataDirCombinations.Exiting(one, two) is { } unused) await GivesWay(unused);
        Start(3, All);
        await UntilAllServe([.. order.Where(id => (id == 1 ? one : two) == WithData).TakeLast(1)]);
    }

    [Fact]
    public async Task A_former_standalone_server_without_znodes_exits_if_a_peer_has_znodes()
    {
        await RunAlone(1, WithData);
        await RunAlone(2, WithoutData);

        foreach (var id in (int[])[3, 2, 1]) Start(id, All);

        await GivesWay(2);
        await UntilAllServe(1);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_former_standalone_server_without_znodes_does_not_serve_until_it_reaches_every_voter()
    {
        await RunAlone(1, WithData);
        await RunAlone(2, WithoutData);

        foreach (var id in All[1..]) Start(id, All, more: "readonlymode.enabled=true");

        await UntilWarned(2, "waits for server 1");
        Assert.False(Servers[2].Server.Status.IsServing);
        Start(1, All);
        await GivesWay(2);
        await UntilAllServe(1);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_quorum_without_znodes_stops_when_it_meets_a_standalone_server_with_data()
    {
        await Task.WhenAll(All.Select(id => Start(id, All).ServingAsync()));
        await Stop(1);
        Directory.Delete(Folder.At("1"), recursive: true);
        await RunAlone(1, WithData);

        Start(1, All);

        await UntilAsync(() => Servers.Values.Any(server => server.Running.IsCompleted));
        await Servers[1].ServingAsync();
        foreach (var id in All[1..]) await UntilWarned(id, $"stop server {id}, move its data folder aside");
        // The first exit can cost the other member its quorum, and then that one only warns.
        Exception?[] exits = [await Record.ExceptionAsync(() => Stop(2)), await Record.ExceptionAsync(() => Stop(3))];
        Assert.Contains(exits, exit => exit is not null);
        Assert.All(exits.OfType<Exception>(),
            exit => Assert.Contains("move this folder aside", Assert.IsType<UserError>(exit).Message));
        foreach (var id in All[1..]) await Replace(id);
        await UntilAllServe(1);
    }

    [Theory, Trait("Tier", "Nightly"), InlineData(WithData), InlineData(WithoutData)]
    public async Task A_member_that_has_missed_all_writes_rejoins_despite_a_leftover_standalone_folder(DataDirState use)
    {
        await Task.WhenAll(All.Select(id => Start(id, All).ServingAsync()));
        await Stop(1);
        await Restart(2, All);
        await Use(2, use);
        await Stop(2, 3);
        Directory.Delete(Folder.At("3"), recursive: true);
        await RunAlone(3, WithData);

        foreach (var id in (int[])[1, 3]) Start(id, All);
        await UntilWarned(1, "no link to server 3");
        Start(2, All);

        await GivesWay(3);
        await UntilAllServe(use == WithData ? [2] : []);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_standalone_server_adds_no_voters_even_after_a_peer_with_conflicting_data_has_stopped()
    {
        foreach (var id in All[..2]) await RunAlone(id, WithData);
        await Start(1, All).ServingAsync();
        Start(2, All);
        await UntilWarned(1, "no link to server 2");
        await Stop(2);

        Start(3, All);
        await Mark(3);

        Assert.Single(Servers[3].Server.Status.Members?.Voters ?? Servers[1].Server.Status.Members!.Voters);
        await Replace(2);
        await UntilVoters(All);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_standalone_server_does_not_serve_while_its_listed_peers_run_another_ensemble()
    {
        await Task.WhenAll(All[1..].Select(id => Start(id, All[1..]).ServingAsync()));
        await RunAlone(1, WithData);

        Start(1, All);

        await UntilWarned(1, "this server doesn't serve");
        Assert.False(Servers[1].Server.Status.IsServing);
        await Stop(2, 3);
        await Servers[1].ServingAsync();
    }

    private async Task RunAlone(int id, DataDirState use)
    {
        if (use == Empty) return;
        Start(id, []);
        await Use(id, use);
        await Stop(id);
    }

    private async Task Use(int id, DataDirState use)
    {
        await using var client = await Servers[id].ConnectAsync();
        await client.CreateAsync($"/of-{id}", Blob.None);
        if (use == WithoutData) await client.DeleteAsync($"/of-{id}");
    }

    private async Task GivesWay(int id)
    {
        await UntilAsync(() => Servers.Values.Any(server => server.Running.IsCompleted));
        Assert.True(Servers[id].Running.IsCompleted, "the wrong server has stopped");
        Assert.Contains("move this folder aside", await FailureOf(id));
        await Replace(id);
    }

    private async Task Replace(int id)
    {
        await Stop(id);
        Directory.Move(Folder.At($"{id}"), Folder.At($"{id} aside"));
        Start(id, All);
    }

    private async Task UntilAllServe(params int[] dataOf)
    {
        await UntilAsync(() => Servers.Values.All(one => one.Server.Monitored.WhyNotReady is null));
        foreach (var tree in Servers.Values.Select(one => one.Server.Status.Service.Tree))
            Assert.Equal(dataOf, All.Where(id => tree.Find($"/of-{id}") is not null));
    }
}
