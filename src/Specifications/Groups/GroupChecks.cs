using Reference.Worlds.Catalog;

namespace Reference.Specifications.Groups;

/// <summary>Lists the simulations that compare consumer groups with a specification.</summary>
public static class GroupChecks
{
    public static ImmutableArray<WorldEntry> All { get; } =
    [
    ];
}
