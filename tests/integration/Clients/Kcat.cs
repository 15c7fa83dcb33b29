using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Reference.Integration.Clients.Groups;
using Reference.Integration.Operating;

namespace Reference.Integration.Clients;

/// <summary>Tests this repository's brokers with kcat, a command-line client for Kafka.</summary>
[Collection(SharedCluster.Name)]
public sealed class Kcat(LocalClusterFixture fixture)
{
    [InstalledFact(Installed.Kcat), Trait("Tier", "Full")]
    public async Task Kcat_lists_three_brokers_and_one_controller()
    {
        await fixture.EnsureServingAsync();
        var listed = await Installed.Run(Installed.Kcat, "", "-b", fixture.Cluster.Bootstrap, "-L");
        Assert.Equal(0, listed.ExitCode);
        Assert.Contains("3 brokers:", listed.StandardOutput, StringComparison.Ordinal);
        foreach (var broker in fixture.Cluster.Brokers)
            Assert.Matches(new Regex($"broker {broker.Id} at {Regex.Escape(broker.Address)}( \\(controller\\))?"),
                listed.StandardOutput);
        Assert.Single(Regex.Matches(listed.StandardOutput, @"\(controller\)"));
    }

    [InlineData("none")]
    [InlineData("gzip")]
    [InlineData("snappy")]
    [InlineData("lz4")]
    [InlineData("zstd")]
    [InstalledTheory(Installed.Kcat), Trait("Tier", "Full")]
    public async Task Kcat_reads_the_compressed_records_that_it_has_produced(string codec)
    {
        var topic = fixture.NewName("kcat");
        var lines = Enumerable.Range(0, 1000).Select(i => $"line {i:D4} of {codec}").ToList();
        var produced = await Installed.Run(Installed.Kcat, string.Join('\n', lines) + "\n",
            "-b", fixture.Cluster.Bootstrap, "-P", "-t", topic, "-z", codec,
            "-X", "acks=all", "-X", "enable.idempotence=false");
        Assert.True(produced.ExitCode == 0, produced.StandardError);
        var consumed = await Installed.Run(Installed.Kcat, "",
            "-b", fixture.Cluster.Bootstrap, "-C", "-t", topic, "-o", "beginning", "-e", "-q");
        Assert.Equal(lines, consumed.StandardOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct());
    }

    [InstalledFact(Installed.Kcat), Trait("Tier", "Full")]
    public async Task Kcat_reads_the_records_of_each_key_in_order()
    {
        var topic = fixture.NewName("kcat-keys");
        var lines = Enumerable.Range(0, 500).Select(i => $"key-{i % 7}:{i:D4}").ToList();
        var produced = await Installed.Run(Installed.Kcat, string.Join('\n', lines) + "\n",
            "-b", fixture.Cluster.Bootstrap, "-P", "-t", topic, "-K", ":",
            "-X", "acks=all", "-X", "enable.idempotence=true");
        Assert.True(produced.ExitCode == 0, produced.StandardError);
        var consumed = await Installed.Run(Installed.Kcat, "",
            "-b", fixture.Cluster.Bootstrap, "-C", "-t", topic, "-o", "beginning", "-e", "-q", "-f", "%k:%s\\n");
        var read = consumed.StandardOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries).ToList();
        Assert.Equal(lines.Order(StringComparer.Ordinal), read.Order(StringComparer.Ordinal));
        foreach (var key in read.GroupBy(line => line.Split(':')[0]))
            Assert.Equal(key.Order(StringComparer.Ordinal), key);
    }

    [InstalledFact(Installed.Kcat), Trait("Tier", "Full")]
    public async Task Kcat_commits_its_transaction_at_the_end_of_its_input_and_aborts_it_on_a_signal()
    {
        await fixture.EnsureServingAsync();
        var topic = fixture.NewName("kcat-txn");
        string[] produce = ["-b", fixture.Cluster.Bootstrap, "-P", "-t", topic, "-p", "0", "-m", "60",
            "-X", $"transactional.id={topic}"];
        await Commit("first");

        var endless = new ProcessStartInfo(Installed.Kcat, produce)
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        using var aborting = Process.Start(endless)!;
        try
        {
            // Kcat reads its input in blocks of 1,024 bytes, and fails if the signal finds lines unsent.
            await aborting.StandardInput.WriteAsync(string.Concat(Enumerable.Repeat("aborted\n", 128)));
            await Operator.Until(async () => (await Read("read_uncommitted")).Length == 1 + 128);
            Assert.Equal(["first"], await Read("read_committed"));
            aborting.Signal(PosixSignal.SIGTERM);
        }
        finally
        {
            aborting.StandardInput.Close();
        }
        Assert.Contains("Aborting", await aborting.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
        await Commit("last");

        await Operator.Until(async () => (await Read("read_committed")).Contains("last"));
        Assert.Equal(["first", "last"], await Read("read_committed"));

        async Task Commit(string line) => Assert.Contains("Transaction successfully committed",
            (await Installed.Run(Installed.Kcat, line + "\n", produce)).StandardError, StringComparison.Ordinal);

        async Task<string[]> Read(string isolation) => (await Installed.Run(Installed.Kcat, "",
                "-b", fixture.Cluster.Bootstrap, "-C", "-t", topic, "-e", "-q", "-X", $"isolation.level={isolation}"))
            .StandardOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    [InstalledFact(Installed.Kcat), Trait("Tier", "Nightly")]
    public Task A_group_of_three_consumers_survives_the_loss_of_a_member_and_of_its_coordinator() =>
        GroupScenario.RunAsync(fixture, "kcat", (bootstrap, group, topic) =>
            GroupMember.Start(Installed.Kcat, "-b", bootstrap, "-G", group, "-u", "-f", "%p %o %s\\n",
                "-X", "session.timeout.ms=6000", "-X", "auto.offset.reset=earliest",
                "-X", "auto.commit.interval.ms=200", topic));
}
