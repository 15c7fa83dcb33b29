using Examples;
using Reference.Checking.Tools;
using Reference.Checking.Tools.Coyote;

namespace Reference.Systematic.Checking;

/// <summary>Tests that the commands <c>explore</c>, <c>walk</c> and <c>replay</c>, and Microsoft Coyote, can check
/// protocols other than ZAB and Kafka's. The tests use Paxos as the example.</summary>
public sealed class CheckingProgramTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory, InlineData("explore"), InlineData("walk")]
    public void A_saved_run_fails_again_until_the_bug_is_fixed(string command)
    {
        Assert.Equal(1, Run(new StubbornPaxos(), command, "paxos", "--save", _file));
        Assert.Equal(1, Run(new StubbornPaxos(), "replay", _file));
        Assert.Equal(0, Run(new Paxos(), "replay", _file));
    }

    [Fact]
    public void A_file_without_a_run_is_refused() => Assert.Equal(2, Run(new Paxos(), "replay", _file));

    [Fact]
    public void Coyote_reports_a_bug_with_the_names_of_its_moves()
    {
        var report = new StubbornPaxos().ToWorld("paxos").Make(true).ExploreUnderCoyote(schedules: 10_000, seed: 1);
        Assert.Matches("AGREEMENT.*after: deliver at node", Assert.Single(report.BugReports));
    }

    private static int Run(Paxos protocol, params string[] arguments) =>
        CheckingProgram.Run(arguments, protocol.ToWorld("paxos"));
}
