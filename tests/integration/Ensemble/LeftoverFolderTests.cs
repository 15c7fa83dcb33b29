using Reference.Coordination;
using Reference.Hosting;
using static Reference.Integration.Ensemble.ConfiguredServer;

namespace Reference.Integration.Ensemble;

/// <summary>A data folder survives from an earlier ensemble that had the same ids and addresses.</summary>
[Trait("Rule", "ZAB-ID-2")]
public sealed class LeftoverFolderTests : EditedEnsemble
{
    private static readonly int[] All = [1, 2, 3];

    [Theory, Trait("Rule", "ZAB-ID-4"), InlineData(true, true), InlineData(true, false), InlineData(false, true)]
    [Trait("Tier", "Full")]
    public async Task A_growing_ensemble_rejects_and_reports_a_dataDir_of_an_earlier_ensemble(bool hadGrown, bool hasId)
    {
        await Found(hadGrown ? [1] : All);
        foreach (var id in All) await Restart(id, All);
        if (hadGrown) await UntilVoters(All);
        await KeepOnly(3, hasId);
        await Found(1);

        await StartLeftover(3);
        Start(2, All);
        if (!hadGrown) await UntilWarned(2, "server 3 has a vote");
        await Restart(1, All);

        await UntilWarned(1, "you must choose");
        await Stop(3);
        await Heals(3);
    }

    [Theory, InlineData(1, true), InlineData(3, false)]
    public async Task A_dataDir_of_an_earlier_ensemble_wins_no_election_despite_its_higher_epoch(
        int leftover, bool hasId)
    {
        await Found(All);
        await Stop(All);
        await Task.WhenAll(All.Select(id => Start(id, All).ServingAsync()));
        await KeepOnly(leftover, hasId);
        await Found(All);
        await Stop(All);

        await StartLeftover(leftover);
        Start(2, All);
        await UntilWarned(2, "you must choose");
        Assert.False(Servers[2].Server.Status.IsServing);
        Start(4 - leftover, All);

        await IsRefused(leftover);
        await Heals(leftover);
    }

    [Fact]
    public async Task An_observer_with_the_dataDir_of_an_earlier_ensemble_stops()
    {
        foreach (var id in (int[])[1, 2]) Start(id, [1], more: Line(2, "observer"));
        await KeepOnly(2, hasId: true);
        Start(1, [1], more: Line(2, "observer"));
        await Mark(1);

        Directory.Move(Folder.At("leftover"), Folder.At("2"));
        Start(2, [1], more: Line(2, "observer"));

        Assert.StartsWith($"{Folder.At("2")} holds the data of another ensemble", await FailureOf(2));
        Assert.True(Servers[1].Server.Status.IsServing);
    }

    [Theory, Trait("Rule", "ZAB-ID-3"), InlineData(true), InlineData(false)]
    public async Task A_peer_with_an_old_standalone_dataDir_and_a_lower_myid_does_not_stop_the_only_voter(bool hasId)
    {
        Start(1, []);
        await KeepOnly(1, hasId);
        await Found(2);
        await Restart(2, All);
        await Servers[2].ServingAsync();

        await StartLeftover(1);

        await Task.WhenAll(UntilWarned(1, "you must choose"), UntilWarned(2, "you must choose"));
        Assert.False(Servers[1].Server.Status.IsServing);
        Assert.True(Servers[2].Server.Status.IsServing);
    }

    [Fact]
    public async Task A_dataLogDir_of_an_earlier_ensemble_is_rejected_at_startup()
    {
        var logDir = PropertiesSyntax.Line("dataLogDir", Folder.At("logs"));
        Start(1, [], more: logDir);
        await KeepOnly(1, hasId: true);
        Directory.Move(Folder.At("logs"), Folder.At("old logs"));
        Start(1, [], more: logDir);
        await Mark(1);
        await Stop(1);

        var refusal = Assert.Throws<UserError>(
            () => Start(1, [], more: PropertiesSyntax.Line("dataLogDir", Folder.At("old logs"))));

        Assert.Contains("old logs holds the log of another ensemble", refusal.Message);
        await Start(1, [], more: logDir).ServingAsync();
        Assert.True(Has(1, "/mark"));
    }

    /// <summary>Stops the ensemble and keeps one dataDir. Without <c>ensembleId</c>, it looks like an older
    /// release's.</summary>
    private async Task KeepOnly(int id, bool hasId)
    {
        await using (var client = await Servers[id].ConnectAsync()) await client.CreateAsync("/old", Blob.None);
        int[] running = [.. Servers.Keys];
        await Stop(running);
        if (!hasId) File.Delete(Folder.At($"{id}/version-2/ensembleId"));
        Directory.Move(Folder.At($"{id}"), Folder.At("leftover"));
        foreach (var other in running.Except([id])) Directory.Delete(Folder.At($"{other}"), recursive: true);
    }

    private async Task StartLeftover(int id)
    {
        await Stop(id);
        if (Directory.Exists(Folder.At($"{id}"))) Directory.Delete(Folder.At($"{id}"), recursive: true);
        Directory.Move(Folder.At("leftover"), Folder.At($"{id}"));
        Start(id, All);
    }

    private async Task IsRefused(int id)
    {
        await UntilAsync(() => Servers.Keys.Any(any => Servers[any].Running.IsCompleted || Has(any, "/old")));
        Assert.DoesNotContain(Servers.Keys, any => Has(any, "/old"));
        await UntilAsync(() => Servers.Keys.Any(other => other != id
            && Servers[other].Warnings.Any(warning => warning.Contains($"server {id}'s data folder is of another"))));
        Assert.All(Servers.Keys, any => Assert.DoesNotContain(All.Except([id]), healthy => Blames(any, healthy)));
        Assert.StartsWith($"{Folder.At($"{id}")} holds the data of another ensemble", await FailureOf(id));
    }

    private async Task Heals(int id)
    {
        Directory.Move(Folder.At($"{id}"), Folder.At("aside"));
        Start(id, All);
        await UntilAsync(() => All.All(any => Servers[any].Server.Status.IsServing && Has(any, "/mark")));
        Assert.DoesNotContain(All, any => Has(any, "/old"));
    }

    private bool Has(int id, string path) => Servers[id].Server.Status.Service.Tree.Find(path) is not null;

    private bool Blames(int id, int other) =>
        Servers[id].Warnings.Any(warning => warning.Contains($"stop server {other}, move its data folder aside"));
}
