using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Worlds.Breaking;

/// <summary>Looks up simulations and deliberately injected bugs by name, so that a saved run can be replayed.</summary>
public static class Mutants
{
    /// <summary>Recreates the simulation that produced a counterexample, including any injected bug.</summary>
    /// <exception cref="InvalidDataException">The simulation or the wrong rule no longer exists.</exception>
    public static Stage Stage(this Counterexample of) =>
        Stage(of.World, of.Mutant, of.Invariant)
        ?? throw new InvalidDataException(
            $"there is no world {of.World}{(of.Mutant is null ? "" : $" with the mutant {of.Mutant}")}");

    /// <summary>Returns the simulation named <c>world</c>. If <c>mutant</c> isn't null, the bug with that name is
    /// injected. Some bugs can be detected by different invariants, and the parameter <c>invariant</c> selects which to
    /// check.</summary>
    /// <remarks>Returns null if a name is unknown.</remarks>
    public static Stage? Stage(string world, string? mutant, string? invariant = null)
    {
        if (mutant is not null
            && ZooBugs.All.Concat(ZooBugs.HarmlessChanges).FirstOrDefault(known => known.Id == mutant) is { } bug)
            return StageOf(bug, world, invariant);
        var entry = WorldCatalog.Find(world) ?? ZooBugs.All.FirstOrDefault(known => known.World == world)?.Simulation;
        return entry is null ? null : StageOf(entry, mutant, invariant);
    }

    /// <summary>Returns a world with a simple wrong form of a rule, or null if there is no such form.</summary>
    internal static Stage? StageOf(WorldEntry entry, string? mutant, string? invariant = null)
    {
        if (mutant is null) return entry.Make(Rules.Correct, [], null);
        if (!RuntimeFeature.IsDynamicCodeSupported)
            throw new InvalidDataException(
                $"a native executable can't compile the wrong rule {mutant}, but dotnet run can");
        if (NaiveForm.Find(mutant) is not { } form) return null;
        return entry.Make(Rules.Correct.With(form.Subclass),
            ModelledBugs.ModelOf(form.Core) is { } model && model == invariant ? [model] : [], mutant);
    }

    private static Stage? StageOf(ZooBug bug, string world, string? invariant)
    {
        var byHarm = bug.DetectedByHarm();
        if (byHarm.World == world && byHarm.Invariants.Any(id => id == invariant)) return byHarm.Stage;
        if (bug.World != world) return null;
        return bug.JudgedByModel() is { } judged && judged.Invariants[0] == invariant ? judged.Stage : bug.Stage;
    }
}
