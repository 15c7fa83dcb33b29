using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Checking.Searching;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Worlds.Playground;

/// <summary>The result of a search for a simulated run that meets a user's conditions.</summary>
/// <param name="Moves">The events of the run, or null if the search found no run.</param>
/// <param name="Explanation">Tells the user how the run was found, or how far the search has looked.</param>
public sealed record SearchResult(ImmutableArray<Move>? Moves, string Explanation);

/// <summary>Searches for a simulated run that meets a user's conditions, and explains how conclusive the search
/// was.</summary>
public static class RunSearch
{
    /// <summary>Searches for a simulated run that meets the given conditions. The search blocks the calling thread,
    /// reports progress about five times a second, and by default gives up after three minutes.</summary>
    /// <exception cref="InvalidDataException">A condition doesn't exist, or the simulation can't start.</exception>
    public static SearchResult Find(
        Scenario scenario, IReadOnlyList<string> conditionIds, Action<string> progress, TimeSpan? limit = null)
    {
        progress("The search begins.");
        var wanted = conditionIds.Select(id => Named(scenario, id).Wanted).Aggregate(new Wanted(), Wanted.Both);
        if (!scenario.CanStart()) throw new InvalidDataException("the simulation can't start with these rules");

        var (world, variant) = (scenario.Entry, scenario.Variant with { Narrates = false });
        var bug = wanted.IsOnlyBroken ? scenario.Bug : null;
        var given = HeadStart(bug);
        var finder = new RunFinder(wanted, limit ?? TimeSpan.FromMinutes(3), progress)
        {
            Beginning = given,
            ReportsExceptions = variant.Invariants.IsEmpty,
            ExplorerAlone = TimeSpan.FromMilliseconds(bug is null ? 600 : 0),
            RandomShare = world.Proof == Proof.Nothing || bug?.Engine == ZooBug.BySimulation ? 0.8 : 0.3,
            FasterExplorer = wanted.IsOnlyBroken && given.IsEmpty && world.ModelSetup is not null
                ? bounds => world.Explore(variant, 0, bounds) : null,
        };
        var outcome = world.Unguarded(variant).Accept(finder);
        if (!given.IsEmpty) return AfterHeadStart(given, outcome);
        var explanation = outcome.Moves is { } moves
            ? Found(moves.Length, outcome, world.Proof)
            : NotFound(outcome, world.Proof, wanted);
        return new(outcome.Moves, explanation);
    }

    private static ImmutableArray<Move> HeadStart(ZooBug? bug) =>
        bug is { HeadStart: > 0 } && SavedRuns.OfBug(bug.Id) is { } run
            ? [.. MoveText.Read(run.Moves).Take(bug.HeadStart)] : [];

    private static SearchResult AfterHeadStart(ImmutableArray<Move> given, Outcome outcome)
    {
        var start = "A whole search for this bug takes too long in a browser, so the search began after "
            + $"{Words.Count(given.Length, "step")} of a saved run.";
        return outcome.Moves is { } rest
            ? new([.. given, .. rest], $"{start} The search found the other {Words.Count(rest.Length, "step")}.")
            : new(null, $"{start} The search found no run from there. {outcome.ProgressText}");
    }

    private static Condition Named(Scenario scenario, string id) => scenario.Conditions.FirstOrDefault(c => c.Id == id)
        ?? throw new InvalidDataException($"this simulation has no condition with the name {id}");

    private static string Found(int steps, Outcome outcome, Proof proof)
    {
        if (steps == 0) return "The conditions are already true when the run begins.";
        var length = Words.Count(steps, "step");
        if (outcome.IsRandom)
            return $"Random run number {outcome.Runs:N0} met the conditions before the explorer did, and was "
                + $"shortened to {length}. A shorter run may exist.";
        return $"The explorer found a run of {length} after {Words.Count(outcome.States, "state")}. "
            + (proof == Proof.AllStates ? "No run within the limits of this simulation is shorter."
                : "The explorer tries short runs first.");
    }

    private static string NotFound(Outcome outcome, Proof proof, Wanted wanted)
    {
        if (!outcome.IsFixpoint) return $"The search gave up, so such a run may still exist. {outcome.ProgressText}";
        var states = Words.Count(outcome.States, "state");
        if (proof == Proof.Nothing || (proof == Proof.Invariants && !wanted.IsOnlyBroken))
            return $"The explorer found no such run in {states}, and no further state. Such a run may still exist, "
                + "because this simulation skips some states to save time.";
        return outcome.HasCutRuns
            ? $"The explorer found no such run in {states}. It didn't continue runs after a broken invariant."
            : $"There is no such run in this simulation. The explorer visited all {states} within its limits.";
    }
}
