using Reference.Worlds.Catalog;

namespace Reference.Worlds.Zoo;

/// <summary>The known bugs, each with a simulation in which the checks must find the bug.</summary>
public static partial class ZooBugs
{
    /// <summary>The bugs of each protocol. A list is created when it is first needed, so a browser that shows ZAB
    /// doesn't load the other protocols.</summary>
    private static readonly Lazy<ZooBug[]>[] ByProtocol =
        [new(Zab), new(Service), new(Replication), new(Control), new(Groups)];

    public static ImmutableArray<ZooBug> All => [.. Each];

    /// <summary>Lists all bugs, but creates the bugs of a protocol only when the caller gets to them.</summary>
    public static IEnumerable<ZooBug> Each => ByProtocol.SelectMany(bugs => bugs.Value);

    /// <summary>Returns the bug that has the given number, or null if there is none.</summary>
    public static ZooBug? Find(string id) => Each.FirstOrDefault(bug => bug.Id == id);

    private static WorldEntry Named(string world) => WorldCatalog.Find(world)!;
}
