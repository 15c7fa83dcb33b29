namespace Reference.Mutation.Making;

/// <summary>Describes where the code of one protocol is. The command <c>mutate</c> tests each protocol
/// separately.</summary>
/// <param name="Name">The name of the protocol on the command line.</param>
/// <param name="Folder">The folder of the code in <c>src</c>, and of its tests in <c>tests/systematic</c>.</param>
/// <param name="WorldFolders">The folders in <c>src/Worlds</c> whose simulations run the protocol.</param>
internal sealed record Core(string Name, string Folder, params string[] WorldFolders)
{
    public static ImmutableArray<Core> All { get; } =
    [
        new("zab", "Zab", "Ensembles"),
        new("coordination", "Coordination", "Services", "Gates"),
        new("replicas", "Replication", "Partitions", "Clusters", "Transactions"),
        new("controllers", "Replication/Controllers", "Clusters"),
        new("groups", "Replication/Groups", "Groups", "Transactions"),
        new("transactions", "Replication/Transactions", "Transactions"),
        new("security", "Replication/Access", "Access", "Logins", "Security")
        {
            MoreFolders = ["Replication/Logins", "Replication/Quotas"],
        },
    ];

    private string[] MoreFolders { get; init; } = [];

    public string Project => Folder.Split('/')[0];

    /// <summary>Returns the protocols that match a name from the command line. For example, "groups" selects one
    /// protocol, "replication" selects every protocol in the C# project Replication, and "all" selects all
    /// protocols.</summary>
    public static ImmutableArray<Core> Named(string name) =>
        [.. All.Where(core => name == "all" || name == core.Name || name == core.Project.ToLowerInvariant())];

    /// <summary>Returns whether a source file belongs to this protocol, and not to another protocol in a
    /// subfolder.</summary>
    public bool Owns(string file) => this == All.LastOrDefault(core =>
        core.MoreFolders.Append(core.Folder).Any(f => file.StartsWith($"src/{f}/", StringComparison.Ordinal)));

    /// <summary>Returns whether the simulations in the given subfolder of <c>src/Worlds</c> might run this protocol's
    /// code. A subfolder that isn't assigned to any protocol might run every protocol.</summary>
    public bool MayRunIn(string folder) =>
        WorldFolders.Contains(folder) || !All.Any(core => core.WorldFolders.Contains(folder));
}
