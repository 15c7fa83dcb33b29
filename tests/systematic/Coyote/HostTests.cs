using Reference.Simulation;

namespace Reference.Systematic.Coyote;

/// <summary>Uses Microsoft Coyote to look for bugs in the production code of the ensemble server. The network, disks
/// and clocks are simulated.</summary>
[Trait("Tier", "Full")]
public class HostTests
{
    private static HostSetup World(string name) => HostSetup.All.Single(h => h.Name == name);

    [Theory]
    [InlineData("hosts", "random", 300)]
    [InlineData("hosts-disk", "random", 1_000)]
    [InlineData("hosts-disk", "fair-pct", 200)]
    [InlineData("hosts-locks", "random", 500)]
    public void Real_servers_lose_no_acknowledged_write_under_Coyote(string world, string strategy, uint schedules)
    {
        var report = CoyoteProcesses.Explore(World(world), strategy, schedules, seed: 1);
        Assert.True(report.Bugs == 0, report.Bug);
        Assert.Empty(report.Uncontrolled);
        Assert.Equal(schedules, report.Iterations);
        foreach (var goal in (string[])["elected", "established", "committed", "acknowledged writes", "healed"])
            Assert.True(report.Reached[goal] > 0, $"no schedule of {world} reached '{goal}'");
    }

    [Theory]
    [InlineData("hosts-disk", DiskKind.FlushesEarly, 100)]
    [InlineData("hosts", DiskKind.LeaderFlushesEarly, 400)]
    public void Coyote_finds_a_disk_that_reports_a_flush_too_early(string world, DiskKind disk, uint schedules)
    {
        var report = CoyoteProcesses.Explore(World(world) with { Disk = disk }, "random", schedules, seed: 1);
        Assert.True(report.Bugs > 0, "no schedule found the broken disk");
        Assert.Contains("HOST-DISK", report.Bug, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("hosts")]
    [InlineData("hosts-disk")]
    [InlineData("hosts-locks")]
    public void Coyote_reports_a_false_invariant_of_real_servers(string world)
    {
        var setup = World(world) with { Canary = true };
        var report = CoyoteProcesses.Explore(setup, "random", 100, seed: 1, processes: 1);
        Assert.True(report.Bugs > 0, "no schedule reported the false invariant");
        Assert.Contains("HOST-CANARY", report.Bug, StringComparison.Ordinal);
    }

    [Fact]
    public void The_same_seed_gives_the_same_schedules_in_two_processes()
    {
        var first = CoyoteProcesses.Explore(World("hosts-disk"), "random", 20, seed: 7, processes: 1);
        var second = CoyoteProcesses.Explore(World("hosts-disk"), "random", 20, seed: 7, processes: 1);
        Assert.Equal(first.Reached, second.Reached);
    }
}
