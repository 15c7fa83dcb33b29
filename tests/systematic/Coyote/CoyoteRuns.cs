using Microsoft.Coyote;
using Microsoft.Coyote.Runtime;
using Microsoft.Coyote.Specifications;
using Microsoft.Coyote.SystematicTesting;
using Reference.Checking;
using Controlled = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Systematic.Coyote;

/// <summary>Runs simulations with Microsoft Coyote, which chooses the order of events.</summary>
public static class CoyoteRuns
{
    /// <summary>The number of random event mixes from which each run picks one. A mix is a set of weights that decides
    /// how often each kind of event happens.</summary>
    private const int Swarms = 1024;

    /// <summary>Lets Microsoft Coyote look for bugs in a simulation. Coyote chooses which server makes the next
    /// step.</summary>
    public static TestReport Explore<TWorld>(Func<TWorld> make, Configuration configuration, int nodes,
        int stepsPerRun = 250, Action<TWorld>? atEnd = null, bool canary = false)
        where TWorld : class, IWorld<TWorld> =>
        Test(configuration, runtime =>
        {
            var world = make();
            var steps = 0;
            var weights = new int[TWorld.Kinds.Count];
            var draws = new Draws((ulong)runtime.RandomInteger(Swarms));
            SimulatedRuns.DrawWeights<TWorld>(ref draws, weights);
            RunOperations(nodes, owner =>
            {
                var moves = new List<Move>();
                while (Volatile.Read(ref steps) < stepsPerRun)
                {
                    moves.Clear();
                    world.Moves(moves);
                    if (moves.Count == 0) return;
                    moves.RemoveAll(m => m.Owner != owner);
                    if (moves.Count > 0)
                    {
                        steps++;
                        var total = SimulatedRuns.Total(moves, weights);
                        world = world.After(total > 0 ? SimulatedRuns.At(moves, weights, runtime.RandomInteger(total))
                            : moves[runtime.RandomInteger(moves.Count)])!;
                        Specification.Assert(world.Broken is null, world.Broken?.ToString() ?? "");
                        Specification.Assert(!canary || world.Reached == 0, "CANARY: no goal is ever reached");
                    }
                    else steps++; // this node can do nothing now, so another node gets its turn
                    SchedulingPoint.Interleave();
                }
            });
            atEnd?.Invoke(world);
        });

    /// <summary>Lets Microsoft Coyote look for bugs in a simulation that runs on one thread. With one thread for each
    /// server, a run would take ten times as long.</summary>
    public static TestReport ExploreDraws<TWorld>(Func<TWorld> make, Configuration configuration, int stepsPerRun = 250,
        Action<TWorld>? atEnd = null, bool canary = false) where TWorld : class, IWorld<TWorld>
    {
        var moves = new List<Move>();
        var weights = new int[TWorld.Kinds.Count];
        return Test(configuration, runtime =>
        {
            var world = make();
            var draws = new Draws((ulong)runtime.RandomInteger(Swarms));
            SimulatedRuns.DrawWeights<TWorld>(ref draws, weights);
            for (var step = 0; step < stepsPerRun; step++)
            {
                moves.Clear();
                world.Moves(moves);
                if (moves.Count == 0) break;
                var total = SimulatedRuns.Total(moves, weights);
                world = world.After(total > 0 ? SimulatedRuns.At(moves, weights, runtime.RandomInteger(total))
                    : moves[runtime.RandomInteger(moves.Count)])!;
                if (world.Broken is not null || (canary && world.Reached != 0))
                    Specification.Assert(false, world.Broken?.ToString() ?? "CANARY: no goal is ever reached");
            }
            atEnd?.Invoke(world);
        });
    }

    /// <summary>Repeats a saved run with Microsoft Coyote. The run must break the same invariant again.</summary>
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
                    world = world.After(finding.Moves[next])
                        ?? throw new InvalidOperationException($"move {next} of the counterexample is impossible");
                    next++;
                    Specification.Assert(world.Broken is null, world.Broken?.ToString() ?? "");
                }
            });
        });

    private static TestReport Test(Configuration configuration, Action<ICoyoteRuntime> test)
    {
        configuration = configuration.WithTelemetryEnabled(false).WithConsoleLoggingEnabled(false)
            .WithPartiallyControlledConcurrencyAllowed(false).WithSystematicFuzzingFallbackEnabled(false)
            .WithDeadlockTimeout(60_000);
        using var engine = TestingEngine.Create(configuration, test);
        engine.Run();
        return engine.TestReport;
    }

    /// <summary>Runs one task for each server, and waits until all tasks have ended. Microsoft Coyote decides which
    /// task runs next.</summary>
    /// <remarks>Coyote normally rewrites an assembly to replace <c>Task.Run</c> by its own tasks. This method uses
    /// these tasks directly, so this assembly needn't be rewritten.</remarks>
    private static void RunOperations(int nodes, Action<int> body)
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
