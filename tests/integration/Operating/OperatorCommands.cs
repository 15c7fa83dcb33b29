using System.Xml.Linq;
using Reference.Commands;
using Reference.Integration.Hosting;

namespace Reference.Integration.Operating;

[Collection(SharedCluster.Name)]
public sealed class OperatorCommands(LocalClusterFixture fixture)
{
    private readonly string _name = fixture.NewName("operated");

    private LocalCluster Cluster => fixture.Cluster;

    private string Reset => $"groups --reset-offsets --group {_name}";

    [Fact, Trait("Tier", "Nightly")]
    public async Task Offsets_are_reset_only_with_execute_and_stay_within_the_log()
    {
        await Cluster.Run($"produce --topic {_name}", Operator.Lines(100));
        await Cluster.Run($"{Reset} --topic {_name}:0 --to-offset 40 --execute");
        (string Target, int Offset)[] cases =
        [
            ("--to-earliest", 0), ("--to-latest", 100), ("--shift-by -15", 25), ("--to-offset 500", 100),
            ("--by-duration PT1H", 0), ("--to-datetime 2999-01-01T00:00:00.000", 100), ("--to-current", 40),
        ];
        foreach (var (target, offset) in cases)
            Assert.Equal($"{_name},0,{offset}\n", await Cluster.Run($"{Reset} --all-topics {target} --export"));

        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("offsets.csv"), $"{_name},0,7\r\nanother,{_name},0,9\r\n");
        await Cluster.Run($"{Reset} --from-file {folder.At("offsets.csv")} --execute");
        Assert.Matches($"{_name} +0 +7 +100 +93 +-", await Cluster.Run("groups --describe"));

        await Cluster.Run($"groups --delete --group {_name}");
        Assert.DoesNotContain($"{_name}\n", await Cluster.Run("groups --list"));
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_group_with_members_is_described_but_neither_reset_nor_deleted()
    {
        await Cluster.Run($"produce --topic {_name}", "hello\n");
        await using var member = new BackgroundProcess(ClusterProcess.OwnProgram,
            $"consume --topic {_name} --group {_name} --bootstrap-server {Cluster.Bootstrap}".Split(' '));
        await Operator.Until(async () =>
            (await Cluster.TryRun($"groups --describe --state --group {_name}")).StandardOutput.Contains("Stable"));

        Assert.Contains($"{_name}(0)", await Cluster.Run($"groups --describe --members --verbose --group {_name}"));
        await AssertRefused($"{Reset} --topic {_name} --to-earliest --execute", 1, "has active members");
        await AssertRefused($"groups --delete --group {_name}", 1, "has active members");
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task The_live_view_tells_what_has_happened()
    {
        await using var watch = new BackgroundProcess(ClusterProcess.OwnProgram,
            $"status --watch --bootstrap-server {Cluster.Bootstrap} --ensemble {Cluster.EnsembleAddresses}".Split(' '));
        await watch.UntilItPrints("controller");
        await Cluster.Run($"topics --create --topic {_name}");
        await watch.UntilItPrints($"topic {_name} was created");
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_plan_ends_with_a_number_draws_the_costs_and_leaves_no_topic()
    {
        using var folder = new TemporaryFolder();
        var output = await Cluster.Run($"plan --throughput 1KB --seconds 0.1 --sweep 30 --svg {folder.At("a.svg")}");

        Assert.EndsWith("Partitions for 1 kB/s: 1\n", output);
        Assert.Matches(@"\n30 +\d+ +\S+ ms +\S+ ms +15.7 MB\n", output);
        Assert.Contains("30 partitions", XDocument.Load(folder.At("a.svg")).Root!.Value);
        Assert.DoesNotContain("plan-", await Cluster.Run("topics --list"));
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_sweep_without_numbers_measures_no_costs() =>
        Assert.DoesNotContain("open files", await Cluster.Run("plan --throughput 1KB --seconds 0.1 --sweep"));

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("groups", 2, "exactly one of --list")]
    [InlineData("groups --delete", 2, "--group and --all-groups")]
    [InlineData("groups --delete --all-groups --topic t", 2, "--topic works only with --reset-offsets")]
    [InlineData("groups --describe --group nobody", 1, "group nobody doesn't exist")]
    [InlineData("groups --reset-offsets --group g --topic nowhere --to-latest", 2, "topic nowhere doesn't exist")]
    [InlineData("plan --throughput fast", 2, "must be a size")]
    [InlineData("plan --throughput 1MB --replication-factor 4", 2, "the cluster has 3")]
    public Task A_mistake_is_reported_in_one_line(string command, int exitCode, string advice) =>
        AssertRefused(command, exitCode, advice);

    private async Task AssertRefused(string command, int exitCode, string advice)
    {
        var ran = await Cluster.TryRun(command);
        Assert.Contains(advice, Assert.Single(ran.StandardError.Trim().Split('\n')));
        Assert.Equal(exitCode, ran.ExitCode);
    }
}
