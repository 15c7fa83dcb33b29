using Reference.Integration.Clients.Groups;

namespace Reference.Integration.Clients.Kafkajs;

/// <summary>Tests this repository's brokers with kafkajs, a Kafka client for Node.js.</summary>
[Collection(SharedCluster.Name)]
public sealed class Kafkajs(LocalClusterFixture fixture)
{
    [InlineData("None")]
    [InlineData("GZIP")]
    [InstalledTheory(Installed.Kafkajs), Trait("Tier", "Full")]
    public async Task A_kafkajs_group_reads_the_compressed_records_of_each_key_in_order(string codec)
    {
        await fixture.EnsureServingAsync();
        var ran = await Installed.Run(Installed.Node, "", Installed.KafkajsScript("codec.js"),
            fixture.Cluster.Bootstrap, fixture.NewName("kafkajs"), codec);
        Assert.True(ran.ExitCode == 0, ran.StandardOutput + ran.StandardError);
        Assert.Equal("read 500 of 7 keys", ran.StandardOutput.Trim());
    }

    [InstalledFact(Installed.Kafkajs), Trait("Tier", "Nightly")]
    public Task A_group_of_three_consumers_survives_the_loss_of_a_member_and_of_its_coordinator() =>
        GroupScenario.RunAsync(fixture, "kafkajs", (bootstrap, group, topic) =>
            GroupMember.Start(Installed.Node, Installed.KafkajsScript("member.js"), bootstrap, group, topic));
}
