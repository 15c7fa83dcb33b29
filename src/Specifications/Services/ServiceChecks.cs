using Reference.Worlds.Catalog;

namespace Reference.Specifications.Services;

/// <summary>Lists the simulations that compare the coordination service with a specification.</summary>
public static class ServiceChecks
{
    public static ImmutableArray<WorldEntry> All { get; } =
    [
    ];
}
