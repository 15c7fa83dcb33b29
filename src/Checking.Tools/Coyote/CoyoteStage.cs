using Microsoft.Coyote.SystematicTesting;

namespace Reference.Checking.Tools.Coyote;

/// <summary>Runs a simulation (a <see cref="Stage"/>) under the testing tool Microsoft Coyote.</summary>
public static class CoyoteStage
{
    private const int StepsPerRun = 120;

    /// <summary>Lets Microsoft Coyote repeat a saved run that breaks an invariant.</summary>
    public static TestReport ReplayUnderCoyote(this Stage stage, Finding finding) =>
        stage.Accept(new Replaying(finding));

    /// <summary>Lets Microsoft Coyote look for bugs in random runs of a simulation.</summary>
    public static TestReport ExploreUnderCoyote(this Stage stage, uint schedules, uint seed) =>
        stage.Accept(new Exploring(schedules, seed));

    private sealed class Replaying(Finding finding) : IStageVisitor<TestReport>
    {
        public TestReport Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld> =>
            CoyoteRuns.Replay(make, finding, nodes);
    }

    private sealed class Exploring(uint schedules, uint seed) : IStageVisitor<TestReport>
    {
        public TestReport Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld> =>
            CoyoteRuns.ExploreInOneTask(make, CoyoteStrategies.Of("random", schedules, seed), StepsPerRun);
    }
}
