using Examples.Leases;
using Reference.Checking.Tools;
using Reference.Checking.Tools.Coyote;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Checking;

/// <summary>Tests the lease lock in examples/Lease, and the commands with a protocol that has timers.</summary>
public sealed class LeaseTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void The_lease_has_at_most_60_lines_and_one_holder()
    {
        Assert.InRange(File.ReadLines(Path.Combine(RuleIndex.Root(), "examples/Lease/Lease.cs")).Count(), 1, 60);
        Assert.True(new Lease().Explore(TextWriter.Null).Fixpoint);
    }

    [Fact]
    public void A_holder_that_ignores_drift_is_drawn_as_broken_only_if_clocks_drift()
    {
        var drawing = new StringWriter();
        new CarelessLease().Explore(drawing);

        Assert.Contains("BROKEN  EXCLUSION", drawing.ToString());
        Assert.Contains("at 9 s: timer Expired fires, 1 s early (clock drift)", drawing.ToString());
        Assert.Contains("timer Expired runs until 9.8 s, 0.8 s late (clock drift)", drawing.ToString());
        Assert.True(new CarelessLease { ClockDrift = 0, MaxCrashes = 0 }.Explore(TextWriter.Null).Fixpoint);
    }

    [Fact]
    public void A_server_that_grants_at_once_after_a_restart_is_drawn_with_its_crash()
    {
        var drawing = new StringWriter();
        new HastyLease().Explore(drawing);

        Assert.Matches("(?s)✗ at .* s: crashes, and is left with Free.*restarts.*BROKEN", drawing.ToString());
    }

    [Theory, InlineData("explore"), InlineData("walk")]
    public void A_saved_run_fails_again_until_the_bug_is_fixed(string command)
    {
        Assert.Equal(1, Run(new CarelessLease(), command, "lease", "--save", _file));
        Assert.Equal(1, Run(new CarelessLease(), "replay", _file));
        Assert.Equal(0, Run(new Lease(), "replay", _file));
    }

    [Fact]
    public void Coyote_finds_the_holder_that_ignores_drift()
    {
        var report = new CarelessLease().ToWorld("lease").Make(true).ExploreUnderCoyote(schedules: 1_000, seed: 1);
        Assert.Contains("EXCLUSION", Assert.Single(report.BugReports));
    }

    private static int Run(Lease protocol, params string[] arguments) =>
        CheckingProgram.Run(arguments, protocol.ToWorld("lease"));

    private sealed class HastyLease : Lease
    {
        public override Step<Node, Send> Restart(int node, Node state) => Start(node);
    }
}
