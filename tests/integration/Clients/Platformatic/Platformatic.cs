namespace Reference.Integration.Clients.Platformatic;

/// <summary>Tests the brokers with @platformatic/kafka, a client for Node.js that knows only recent versions of the
/// requests.</summary>
[Collection(SharedCluster.Name), Trait("Tier", "Full")]
public sealed class Platformatic(LocalClusterFixture fixture)
{
    [InstalledFact(Installed.Platformatic)]
    public async Task A_platformatic_group_reads_what_was_produced_and_committed_but_nothing_aborted()
    {
        await fixture.EnsureServingAsync();
        var ran = await Installed.Run(Installed.Node, "", Installed.InRepository($"{Installed.Platformatic}/trip.mjs"),
            fixture.Cluster.Bootstrap, fixture.NewName("platformatic"));
        Assert.True(ran.ExitCode == 0, ran.StandardOutput + ran.StandardError);
        Assert.Equal("none gzip snappy lz4 committed", ran.StandardOutput.Trim());
    }
}
