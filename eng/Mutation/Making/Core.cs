namespace Reference.Mutation.Making;

/// <summary>The code of one protocol, which gets its own sample of mutants.</summary>
/// <param name="Name">The name on the command line.</param>
/// <param name="Folder">The folder of the code in <c>src</c>, and of its tests in <c>tests/systematic</c>.</param>
/// <param name="WorldFolders">The folders in <c>src/Worlds</c> whose simulations run this code.</param>
internal sealed record Core(string Name, string Folder, params string[] WorldFolders)
{
    public static ImmutableArray<Core> All { get; } =
    [
        new("zab", "Zab", "Ensembles"),
        new("coordination", "Coordination", "Services"),
        new("replicas", "Replication", "Partitions", "Clusters"),
        new("controllers", "Replication/Controllers", "Clusters"),
        new("groups", "Replication/Groups", "Groups"),
    ];

    public string Project => Folder.Split('/')[0];

    /// <summary>Returns the core with this name, or all cores of the project with this name.</summary>
    public static ImmutableArray<Core> Named(string name) =>
        [.. All.Where(core => name == "all" || name == core.Name || name == core.Project.ToLowerInvariant())];

    /// <summary>Returns whether a source file belongs to this core, and not to a core in a subfolder.</summary>
    public bool Owns(string file) =>
        this == All.LastOrDefault(core => file.StartsWith($"src/{core.Folder}/", StringComparison.Ordinal));

    /// <summary>Returns false if a folder of <c>src/Worlds</c> is known to simulate only other cores.</summary>
    public bool MayRunIn(string folder) =>
        WorldFolders.Contains(folder) || !All.Any(core => core.WorldFolders.Contains(folder));
}
