using Reference.Worlds.Catalog;

namespace Reference.Worlds.Zoo;

/// <summary>The known bugs, each with a simulation in which the checks must find the bug.</summary>
public static partial class ZooBugs
{
    /// <summary>One list of known bugs for each protocol. Each list is created on first use, so a web page about ZAB
    /// doesn't load the code of the other protocols.</summary>
    private static readonly Lazy<ZooBug[]>[] ByProtocol =
    [
        new(Zab), new(Members), new(Service), new(Replication), new(Controllers), new(Groups), new(Consumers),
        new(Transactions), new(Sasl), new(Acls), new(Gates),
    ];

    public static ImmutableArray<ZooBug> All => [.. Each];

    /// <summary>All known bugs, grouped by protocol. The entries for each protocol are created on first use.</summary>
    public static IEnumerable<ZooBug> Each => ByProtocol.SelectMany(bugs => bugs.Value);

    /// <summary>Returns the known bug with the given id, or null if there is none.</summary>
    public static ZooBug? Find(string id) => Each.FirstOrDefault(bug => bug.Id == id);

    private static WorldEntry Named(string world) => WorldCatalog.Find(world)!;
}
