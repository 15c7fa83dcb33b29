using Reference.Worlds.Catalog;

namespace Reference.Specifications.Ensembles;

/// <summary>Lists the simulations that compare ZAB with a specification.</summary>
public static class EnsembleChecks
{
    public static ImmutableArray<WorldEntry> All { get; } =
    [
    ];
}
