using Reference.Worlds.Catalog;

namespace Reference.Specifications.Partitions;

/// <summary>Lists the simulations that compare partition replicas with a specification.</summary>
public static class PartitionChecks
{
    public static ImmutableArray<WorldEntry> All { get; } =
    [
    ];
}
