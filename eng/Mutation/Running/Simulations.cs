using Reference.Checking;
using Reference.Mutation.Making;
using Reference.Specifications.Catalog;
using Reference.Worlds.Catalog;

namespace Reference.Mutation.Running;

/// <summary>Runs simulations in small portions for mutation testing. A portion is either a few random runs, or a search
/// of a limited number of states.</summary>
internal static class Simulations
{
    private const int RunsPerRound = 8, FirstStates = 200;

    /// <summary>A single move of <c>failover-sick</c> runs a whole scenario, of about so many steps.</summary>
    private const int StepsPerScenario = 2000;

    /// <summary>The simulations to run with random events. The list even includes simulations that were designed for
    /// exhaustive search. A search may have to stop early, and random runs can reach states that the search has
    /// missed.</summary>
    private static IEnumerable<Stage> Stages => SpecifiedWorlds.All.Union(RuleCatalog.Worlds)
        .Select(world => world.Unguarded(new(Rules.Correct, [], Narrates: false)))
        .Concat(ExploredWorlds.Short.Select(world => world.Make(false))).DistinctBy(stage => stage.World);

    /// <summary>Returns the simulation jobs that try to detect bugs injected into the given protocol. A job either runs
    /// a simulation with random events, or searches the simulation's states systematically.</summary>
    public static IEnumerable<Check> Of(Core core) =>
    [
        .. Stages.Where(stage => Runs(stage, core)).Select(stage => new Check(MethodOf(stage), stage.World)),
        .. ExploredWorlds.Short.Where(w => Runs(w.Make(false), core)).Select(w => new Check(Method.Explore, w.Name)),
    ];

    public static Outcome Walk(Check check)
    {
        var result = Stages.First(stage => stage.World == check.Name).Simulate((ulong)check.Round, RunsPerRound);
        var steps = check.Name == "failover-sick" ? result.Runs * StepsPerScenario : result.Steps;
        return new(FailureOf(result.Found?.Broken)) { Goals = result.Reached, Steps = steps };
    }

    public static Outcome Explore(Check check)
    {
        var most = FirstStates * Math.Pow(Check.Growth, check.Round);
        var bounds = new Bounds(Workers: 1) { GoesOn = (_, states) => states < most };
        var result = ExploredWorlds.All.First(world => world.Name == check.Name).Explore(new(0, true, bounds));
        return new(FailureOf(result.Violation?.Broken))
        {
            Goals = result.Reached,
            Steps = result.Transitions,
            IsFixpoint = result.Fixpoint,
        };
    }

    public static Outcome Pin(Check check)
    {
        var runs = PinnedEffects.All.Where(pins => pins.Core == check.Name).SelectMany(pins => pins.Run(Rules.Correct));
        return new() { Hash = Mutant.Hash(string.Concat(runs.Select(run => run.Line))) };
    }

    private static Method MethodOf(Stage stage) =>
        SpecifiedWorlds.All.Any(world => world.Name == stage.World) ? Method.Hostile : Method.Walk;

    private static bool Runs(Stage stage, Core core) => core.MayRunIn(FolderOf(stage.GetType()));

    private static string FolderOf(Type world) =>
        world.GenericTypeArguments is [var wrapped, ..] ? FolderOf(wrapped) : world.Namespace!.Split('.')[2];

    private static Failure? FailureOf(Broken? broken) => broken switch
    {
        null => null,
        { Invariant: Thrown.InvariantId } => new(Fate.Exception, broken.Facts),
        _ => new(Fate.Invariant, $"{broken.Invariant}: {broken.Claim}"),
    };
}
