using Microsoft.Coyote;
using Microsoft.Coyote.Runtime;
using Microsoft.Coyote.Specifications;
using Microsoft.Coyote.SystematicTesting;
using Controlled = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Checking.Tools.Coyote;

/// <summary>Runs simulations with Microsoft Coyote, which chooses the order of events.</summary>
public static class CoyoteRuns
{
    private const uint DeadlockTimeoutMs = 60_000;

    /// <summary>Lets Microsoft Coyote look for bugs in a simulation. Coyote chooses which server makes the next
    /// step.</summary>
    public static TestReport Explore<TWorld>(Func<TWorld> make, Configuration configuration, int nodes,
        int stepsPerRun = 250, Action<TWorld>? atEnd = null, bool canary = false)
        where TWorld : class, IWorld<TWorld> =>
        Test(configuration, runtime =>
        {
            var run = new ControlledRun<TWorld>(make(), runtime, canary);
            var steps = 0;
            RunOperations(nodes, owner =>
            {
                while (Volatile.Read(ref steps) < stepsPerRun && run.Step(owner))
                {
                    steps++;
                    SchedulingPoint.Interleave();
                }
            });
            atEnd?.Invoke(run.World);
        });

    /// <summary>Lets Microsoft Coyote look for bugs in a simulation. All simulated servers share one thread, which is
    /// ten times as fast as a thread for each server.</summary>
    public static TestReport ExploreInOneTask<TWorld>(Func<TWorld> make, Configuration configuration,
        int stepsPerRun = 250, Action<TWorld>? atEnd = null, bool canary = false)
        where TWorld : class, IWorld<TWorld> =>
        Test(configuration, runtime =>
        {
            var run = new ControlledRun<TWorld>(make(), runtime, canary);
            var steps = 0;
            while (steps < stepsPerRun && run.Step(owner: null)) steps++;
            atEnd?.Invoke(run.World);
        });

    /// <summary>Repeats a saved run under Microsoft Coyote. If the run breaks an invariant, Coyote reports a
    /// bug.</summary>
    public static TestReport Replay<TWorld>(Func<TWorld> make, Finding finding, int nodes)
        where TWorld : class, IWorld<TWorld> =>
        Test(Configuration.Create().WithTestingIterations(1), _ =>
        {
            var world = make();
            var next = 0;
            RunOperations(nodes, owner =>
            {
                while (true)
                {
                    Operation.PauseUntil(() => next >= finding.Moves.Length || finding.Moves[next].Owner == owner);
                    if (next >= finding.Moves.Length) return;
                    world = world.After(finding.Moves[next]) ?? throw new InvalidOperationException(
                        $"move {next + 1} of the run is impossible: {finding.Moves[next].Name(TWorld.Kinds)}");
                    next++;
                    Specification.Assert(world.Broken is null, "{0}", world.Broken);
                }
            });
        });

    /// <summary>Makes Coyote report every task that it can't control, because such a task makes a run unrepeatable.
    /// Also turns off Coyote's telemetry and its detailed log.</summary>
    public static Configuration WithFullControl(this Configuration configuration) => configuration
        .WithTelemetryEnabled(false).WithConsoleLoggingEnabled(false).WithDeadlockTimeout(DeadlockTimeoutMs)
        .WithPartiallyControlledConcurrencyAllowed(false).WithSystematicFuzzingFallbackEnabled(false);

    private static TestReport Test(Configuration configuration, Action<ICoyoteRuntime> test)
    {
        using var engine = TestingEngine.Create(configuration.WithFullControl(), test);
        engine.Run();
        return engine.TestReport;
    }

    /// <summary>Runs one task for each server, and waits until all tasks have ended. Microsoft Coyote decides which
    /// task runs next.</summary>
    /// <remarks>This method calls Coyote's replacement for <c>Task.Run</c> directly, so Coyote doesn't have to rewrite
    /// this assembly.</remarks>
    internal static void RunOperations(int nodes, Action<int> body)
    {
        var operations = new Task[nodes];
        for (var node = 0; node < nodes; node++)
        {
            var owner = node;
            operations[node] = Controlled.Run(() => body(owner));
        }
        Controlled.WaitAll(operations);
    }
}
