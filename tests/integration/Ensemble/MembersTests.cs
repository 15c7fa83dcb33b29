using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.Release;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Ensemble;

/// <summary>Changes the members of real processes, with the tools that operators have.</summary>
[Collection(OwnProcesses.Name)]
public sealed class MembersTests(ITestOutputHelper output)
{
    private const string TwoMembers = @"^server\.1=.*\nserver\.2=.*\nversion=\w+\s*$";

    private static string Program => ClusterProcess.DefaultProgram;

    [InstalledFact(Installed.Kazoo, Installed.ZkCli), Trait("Tier", "Nightly")]
    public async Task Reconfigs_from_one_voter_to_three_to_five_to_three_other_voters_lose_no_write()
    {
        using var folder = new TemporaryFolder();
        var script = Path.Combine(AppContext.BaseDirectory, "ZooKeeper", "OtherClients", "kazoo_members.py");

        var printed = await Installed.RunPython(await File.ReadAllTextAsync(script),
            Program, folder.Path, $"{LocalCluster.FreePorts(16)}", Installed.ZkCli);

        Assert.Contains("none lost", printed);
        output.WriteLine(printed);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-3"), Trait("Tier", "Nightly")]
    public async Task A_reconfig_is_refused_until_the_last_server_without_reconfig_support_is_upgraded()
    {
        var answers = await RemoveThirdAfterEachUpgrade(ReleasedBuild.WithFixedMembers, upgrades: 3);

        Assert.All(answers[..2], answer => Assert.Contains("older release", answer));
        Assert.Matches(TwoMembers, answers[2]);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_reconfig_succeeds_while_some_servers_still_run_the_previous_release() =>
        Assert.Matches(TwoMembers, (await RemoveThirdAfterEachUpgrade(ReleasedBuild.LastCommit, upgrades: 1))[0]);

    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "ZAB-RECONF-11")]
    public Task Edited_lines_add_a_voter_during_an_upgrade() => AddFourthLineWithEachUpgrade(ReleasedBuild.LastCommit);

    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "ZAB-RECONF-11")]
    public Task Edited_lines_wait_for_a_server_of_an_older_release_which_keeps_serving() =>
        AddFourthLineWithEachUpgrade(ReleasedBuild.WithoutEditedFiles);

    /// <summary>Each server gets a fourth line when it is upgraded. Server 3 must be ready after both others
    /// have it.</summary>
    private static async Task AddFourthLineWithEachUpgrade(string release)
    {
        using var folder = new TemporaryFolder();
        await using var cluster = (await ReleasedBuild.Of(release)).ClusterIn(folder);
        var urls = cluster.Ensemble.Select(one => one.AdminUrl).ToList();
        var fourth = $"server.4=127.0.0.1:{Ports.Free()}:1";
        foreach (var server in cluster.Ensemble) server.Start();

        foreach (var server in cluster.Ensemble)
        {
            await Operator.UntilReady(urls);
            await server.StopAsync();
            await File.AppendAllLinesAsync(server.Configuration, [fourth]);
            server.Program = ClusterProcess.DefaultProgram;
            server.Start();
        }

        await Operator.Until(async () => (await Installed.Run(Program, "",
            "members", "--ensemble", cluster.Ensemble.First().Address)).StandardOutput.Contains("server.4"));
        await Operator.UntilReady(urls);
    }

    private static async Task<List<string>> RemoveThirdAfterEachUpgrade(string release, int upgrades)
    {
        using var folder = new TemporaryFolder();
        await using var cluster = (await ReleasedBuild.Of(release)).ClusterIn(folder);
        cluster.Override("reconfigEnabled=true");
        cluster.Override("skipACL=yes");
        foreach (var server in cluster.Ensemble) server.Start();
        List<string> answers = [];

        foreach (var server in cluster.Ensemble.Take(upgrades))
        {
            await Operator.UntilReady(cluster.Ensemble.Select(one => one.AdminUrl));
            await server.StopAsync();
            server.Program = ClusterProcess.DefaultProgram;
            server.Start();
            await Operator.UntilReady(cluster.Ensemble.Select(one => one.AdminUrl));
            var ran = await Installed.Run(Program, "", "members", "--ensemble", server.Address, "--remove", "3");
            answers.Add(ran.StandardOutput + ran.StandardError);
        }
        return answers;
    }
}
