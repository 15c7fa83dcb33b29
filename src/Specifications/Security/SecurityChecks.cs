using Reference.Replication.Access;
using Reference.Worlds.Catalog;

namespace Reference.Specifications.Security;

/// <summary>Lists the simulations that give the authorizer and the quotas random inputs.</summary>
internal static class SecurityChecks
{
    public static ImmutableArray<WorldEntry> All { get; } =
    [
        WorldEntry.Of("spec-acl", Areas.Security,
            () => "an authorizer with overlapping names, prefixes, wildcards, denials and damaged znodes",
            nodes: 1, variant => new AuthorizerWorld(variant.Rules), typeof(Authorizer)),
        WorldEntry.Of("spec-quota", Areas.Security,
            () => "a client that is modest, greedy or idle by turns, and quotas that overlap",
            nodes: 1, _ => new QuotaWorld()),
    ];
}
