using Reference.Worlds.Catalog;

namespace Reference.Specifications.Clusters;

/// <summary>Lists the simulations that compare the controller with a specification.</summary>
public static class ClusterChecks
{
    public static ImmutableArray<WorldEntry> All { get; } =
    [
    ];
}
