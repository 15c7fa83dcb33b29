using Reference.Commands;
using Reference.Integration.Hosting;

namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name)]
public sealed class StoredDataTests
{
    public static IEnumerable<object[]> Recordings =>
        Recording.Releases.SelectMany(Recording.EndsOf, object[] (release, end) => [release, end]);

    [Fact, Trait("Tier", "Full")]
    public void The_last_release_is_recorded() =>
        Assert.Contains(Recording.NameOf(ReleasedBuild.LastCommit), Recording.Releases);

    [Theory, MemberData(nameof(Recordings)), Trait("Tier", "Nightly")]
    public async Task The_data_of_a_release_opens_whole(string release, string end)
    {
        using var recording = await Recording.UnpackAsync(release);
        var written = File.ReadAllLines(recording.At($"{end}/{Recording.Content}"));
        Assert.Equal(2 * ClusterContent.RecordsPerTopic, written.Count(line => line.StartsWith("record ")));
        Assert.Equal(4, written.Count(line => line.StartsWith("committed ") && line.Contains("@42")));
        // With another boot id, a broker would take kill -9 for a power failure.
        foreach (var file in Directory.GetFiles(recording.Path, ".boot-id", SearchOption.AllDirectories))
            File.WriteAllText(file, $"{Broker.Cluster.BootId.Read()}\n");
        // With their recorded times, the ensemble's servers would take the upgrade for a restore.
        foreach (var file in Directory.GetFiles(recording.Path, "*Epoch", SearchOption.AllDirectories))
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow);
        await using var cluster = LocalCluster.OnFreePorts(
            recording.At(end), new(Trace: false, CheckInvariants: false) { Nodes = Recording.LayoutOf(end) });
        // The recorded offsets get older every day.
        cluster.Override($"offsets.retention.minutes={int.MaxValue}");

        await Restart(cluster, ClusterProcess.DefaultProgram);

        Assert.Equal(written, await ClusterContent.Read(cluster));
        AssertNoComplaint(cluster, wasClean: end == Recording.Stopped);
    }

    /// <summary>A format that changes needs a new version, by which older servers refuse it.</summary>
    [Fact, Trait("Tier", "Nightly")]
    public async Task The_release_opens_what_this_build_writes()
    {
        var release = await ReleasedBuild.Last;
        using var folder = new TemporaryFolder();
        await using var cluster = release.ClusterIn(folder);
        await Restart(cluster, ClusterProcess.DefaultProgram);
        await ClusterContent.Write(cluster);
        var written = await ClusterContent.Read(cluster);
        await cluster.StopAsync();
        var wasClean = (await Task.WhenAll(cluster.Processes.Select(process => process.Ended))).All(code => code == 0);

        await Restart(cluster, release.Program);

        Assert.Equal(written, await ClusterContent.Read(cluster));
        AssertNoComplaint(cluster, wasClean);
    }

    /// <summary>A server that can't read its data copies it from the others, so only its log shows the fault.</summary>
    private static void AssertNoComplaint(LocalCluster cluster, bool wasClean) => Assert.All(
        cluster.Processes.SelectMany(process => process.LastLines(int.MaxValue)),
        line => Assert.False(
            line.Contains(" fail: ") || line.Contains("no vote") || wasClean && line.Contains(" warn: log"), line));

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
