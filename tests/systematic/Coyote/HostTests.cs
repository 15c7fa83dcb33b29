using Reference.Simulation;

namespace Reference.Systematic.Coyote;

/// <summary>Uses Microsoft Coyote to look for bugs in the production code of the ensemble server. The network, disks
/// and clocks are simulated.</summary>
public class HostTests
{
    private static HostSetup World(string name) => HostSetup.All.Single(h => h.Name == name);

    private static ScheduleTotals Search(HostSetup setup, string strategy, int schedules) =>
        ClusterScenarioTests.Search(new(setup.Name) { Setup = setup }, strategy, schedules);

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("hosts", "random", 50)]
    [InlineData("hosts-disk", "random", 120)]
    [InlineData("hosts-disk", "fair-pct", 50)]
    [InlineData("hosts-locks", "random", 80)]
    public void Real_servers_lose_no_acknowledged_write_under_Coyote(string world, string strategy, int schedules)
    {
        var result = Search(World(world), strategy, schedules);

        ClusterScenarioTests.AssertClean(result, schedules);
        Assert.All(["elected", "established", "committed", "acknowledged writes"],
            goal => Assert.True(result.Reached.GetValueOrDefault(goal) > 0, goal));
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData("hosts-disk", DiskKind.FlushesEarly, 100)]
    [InlineData("hosts", DiskKind.LeaderFlushesEarly, 400)]
    public void Coyote_finds_a_disk_that_reports_a_flush_too_early(string world, DiskKind disk, int schedules) =>
        Assert.Equal("HOST-DISK",
            Search(World(world) with { Disk = disk }, "random", schedules).Failure?.Broken.Invariant);

    [Theory, Trait("Tier", "Full")]
    [InlineData("hosts")]
    [InlineData("hosts-disk")]
    [InlineData("hosts-locks")]
    public void Coyote_reports_a_false_invariant_of_real_servers(string world) => Assert.Equal("HOST-CANARY",
        Search(World(world) with { Canary = true }, "random", 100).Failure?.Broken.Invariant);

    [Fact, Trait("Tier", "Nightly")]
    public void The_same_seed_gives_the_same_schedules_in_two_processes()
    {
        var first = CoyoteProcesses.Explore(World("hosts-disk"), "random", 20, seed: 7, processes: 1);
        var second = CoyoteProcesses.Explore(World("hosts-disk"), "random", 20, seed: 7, processes: 1);
        Assert.Equal(first.Reached, second.Reached);
    }
}
