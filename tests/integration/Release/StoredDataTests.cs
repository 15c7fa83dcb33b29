using Reference.Commands;
using Reference.Integration.Hosting;

namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name), Trait("Tier", "Full")]
public sealed class StoredDataTests
{
    [Theory]
    [InlineData("last", "clean stop"), InlineData("last", "kill -9")]
    [InlineData("second", "clean stop"), InlineData("second", "kill -9")]
    [InlineData("first", "clean stop"), InlineData("first", "kill -9")]
    public async Task The_data_of_a_release_opens_whole(string release, string end)
    {
        using var folder = new TemporaryFolder();
        var build = await ReleasedBuild.Named(release);
        await using var cluster = build.ClusterIn(folder);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, default);
        await ClusterContent.Write(cluster);
        var written = await ClusterContent.Read(cluster);
        Assert.Equal(2 * ClusterContent.RecordsPerTopic, written.Count(line => line.StartsWith("record ")));
        Assert.Equal(4, written.Count(line => line.StartsWith("committed ") && line.Contains("@42")));
        var wasClean = await End(cluster, kill: end == "kill -9");

        await Restart(cluster, ClusterProcess.DefaultProgram);

        Assert.Equal(written, await ClusterContent.Read(cluster));
        AssertNoComplaint(cluster, wasClean);
    }

    /// <summary>A format that changes needs a new version, by which older servers refuse it.</summary>
    [Fact]
    public async Task The_release_opens_what_this_build_writes()
    {
        var release = await ReleasedBuild.Last;
        using var folder = new TemporaryFolder();
        await using var cluster = release.ClusterIn(folder);
        await Restart(cluster, ClusterProcess.DefaultProgram);
        await ClusterContent.Write(cluster);
        var written = await ClusterContent.Read(cluster);
        var wasClean = await End(cluster, kill: false);

        await Restart(cluster, release.Program);

        Assert.Equal(written, await ClusterContent.Read(cluster));
        AssertNoComplaint(cluster, wasClean);
    }

    /// <summary>A server that can't read its data copies it from the others, so only its log shows the fault.</summary>
    private static void AssertNoComplaint(LocalCluster cluster, bool wasClean) => Assert.All(
        cluster.Processes.SelectMany(process => process.LastLines(int.MaxValue)),
        line => Assert.False(
            line.Contains(" fail: ") || line.Contains("no vote") || wasClean && line.Contains(" warn: log"), line));

    private static async Task<bool> End(LocalCluster cluster, bool kill)
    {
        if (kill) foreach (var process in cluster.Processes) process.Kill();
        else await cluster.StopAsync();
        return (await Task.WhenAll(cluster.Processes.Select(process => process.Ended))).All(exitCode => exitCode == 0);
    }

    private static async Task Restart(LocalCluster cluster, string program)
    {
        foreach (var process in cluster.Processes)
        {
            File.Delete(process.LogFile);
            process.Program = program;
            process.Start();
        }
        await ClusterProbe.WaitUntilServing(cluster, default);
    }
}
