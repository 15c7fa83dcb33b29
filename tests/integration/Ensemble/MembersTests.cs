using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.Release;

namespace Reference.Integration.Ensemble;

/// <summary>Changes the members of real processes, with the tools that operators have.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Full")]
public sealed class MembersTests(Xunit.Abstractions.ITestOutputHelper output)
{
    private static string Program => ClusterProcess.DefaultProgram;

    [InstalledFact(Installed.Kazoo, Installed.ZkCli)]
    public async Task Reconfigs_from_one_voter_to_three_to_five_to_three_other_voters_lose_no_write()
    {
        using var folder = new TemporaryFolder();
        var script = Path.Combine(AppContext.BaseDirectory, "ZooKeeper", "OtherClients", "kazoo_members.py");

        var printed = await Installed.RunPython(await File.ReadAllTextAsync(script),
            Program, folder.Path, $"{LocalCluster.FreePorts(16)}", Installed.ZkCli);

        Assert.Contains("none lost", printed);
        output.WriteLine(printed);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-3")]
    public async Task The_members_change_only_when_the_last_server_of_the_release_is_upgraded()
    {
        using var folder = new TemporaryFolder();
        await using var cluster = (await ReleasedBuild.Last).ClusterIn(folder);
        cluster.Override("reconfigEnabled=true");
        cluster.Override("skipACL=yes");
        foreach (var server in cluster.Ensemble) server.Start();
        List<string> answers = [];

        foreach (var server in cluster.Ensemble)
        {
            await Operator.UntilReady(cluster.Ensemble.Select(one => one.AdminUrl));
            await server.StopAsync();
            server.Program = ClusterProcess.DefaultProgram;
            server.Start();
            await Operator.UntilReady(cluster.Ensemble.Select(one => one.AdminUrl));
            var ran = await Installed.Run(Program, "", "members", "--ensemble", server.Address, "--remove", "3");
            answers.Add(ran.StandardOutput + ran.StandardError);
        }

        Assert.All(answers[..2], answer => Assert.Contains("older release", answer));
        Assert.Matches(@"^server\.1=.*\nserver\.2=.*\nversion=\w+\s*$", answers[2]);
    }
}
