namespace Reference.Coordination;

/// <summary>The kinds of watches. Some watches report only one change, and others stay until the client removes
/// them.</summary>
public enum WatchKind
{
    /// <summary>A one-time watch on a znode itself, as opposed to its children. The requests <c>getData</c> and
    /// <c>exists</c> set this kind of watch.</summary>
    Data,
    /// <summary>The watch reports only the next change of a znode's list of children, or the deletion of the znode.
    /// <c>getChildren</c> sets this watch.</summary>
    Child,
    /// <summary>The watch reports changes of a znode and of its list of children, until the client removes the
    /// watch.</summary>
    Persistent,
    /// <summary>The watch reports changes of a znode and of all znodes below it, until the client removes the
    /// watch.</summary>
    Recursive,
}

/// <summary>The watches of all clients that are connected to one server. When a connection ends, its watches end,
/// too.</summary>
/// <remarks>Watches aren't replicated.</remarks>
public sealed partial class Watches : IFingerprinted
{
    private static readonly ImmutableSortedSet<ConnectionId> Nobody = [];
    private static readonly ImmutableArray<ImmutableSortedSet<ConnectionId>> NoWatchers =
        [Nobody, Nobody, Nobody, Nobody];

    public static readonly Watches None = new(
        ImmutableDictionary.Create<string, ImmutableArray<ImmutableSortedSet<ConnectionId>>>(StringComparer.Ordinal),
        ImmutableSortedDictionary<ConnectionId, ImmutableSortedSet<string>>.Empty, 0, 0, 0);

    // For each path, one set of connections for each kind of watch.
    [NotInFingerprint("the hash counts each watch")]
    private readonly ImmutableDictionary<string, ImmutableArray<ImmutableSortedSet<ConnectionId>>> _byPath;
    private readonly ulong _hash;

    private Watches(
        ImmutableDictionary<string, ImmutableArray<ImmutableSortedSet<ConnectionId>>> byPath,
        ImmutableSortedDictionary<ConnectionId, ImmutableSortedSet<string>> byConnection,
        int count, int recursiveCount, ulong hash)
    {
        _byPath = byPath;
        ByConnection = byConnection;
        Count = count;
        RecursiveCount = recursiveCount;
        _hash = hash;
    }

    /// <summary>For each connection, the paths that its client watches.</summary>
    [NotInFingerprint("the hash counts each watch")]
    public ImmutableSortedDictionary<ConnectionId, ImmutableSortedSet<string>> ByConnection { get; }

    /// <summary>The number of watches.</summary>
    public int Count { get; }

    [NotInFingerprint("follows from the watches")]
    internal int RecursiveCount { get; }

    /// <summary>The number of paths with at least one watch.</summary>
    public int PathCount => _byPath.Count;

    /// <summary>Returns whether a connection has a watch of this kind on a path.</summary>
    public bool Has(WatchKind kind, string path, ConnectionId connection) => Of(kind, path).Contains(connection);

    /// <summary>Returns a copy of this collection with a watch added. Adding an existing watch again has no
    /// effect.</summary>
    public Watches Add(WatchKind kind, string path, ConnectionId connection)
    {
        var watchers = _byPath.GetValueOrDefault(path, NoWatchers);
        if (watchers[(int)kind].Contains(connection)) return this;
        var paths = ByConnection.GetValueOrDefault(connection)
            ?? ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
        return new(
            _byPath.SetItem(path, watchers.SetItem((int)kind, watchers[(int)kind].Add(connection))),
            ByConnection.SetItem(connection, paths.Add(path)),
            Count + 1,
            RecursiveCount + (kind == WatchKind.Recursive ? 1 : 0),
            _hash + HashOf(kind, path, connection));
    }

    /// <summary>Removes a watch, and returns the remaining watches. Nothing changes if the connection doesn't have this
    /// watch.</summary>
    public Watches Remove(WatchKind kind, string path, ConnectionId connection)
    {
        var watchers = _byPath.GetValueOrDefault(path, NoWatchers);
        if (!watchers[(int)kind].Contains(connection)) return this;
        var left = watchers.SetItem((int)kind, watchers[(int)kind].Remove(connection));
        return new(
            left.All(w => w.IsEmpty) ? _byPath.Remove(path) : _byPath.SetItem(path, left),
            left.Any(w => w.Contains(connection)) ? ByConnection : Forget(connection, path),
            Count - 1,
            RecursiveCount - (kind == WatchKind.Recursive ? 1 : 0),
            _hash - HashOf(kind, path, connection));
    }

    /// <summary>Removes all watches of one connection, and returns the remaining watches.</summary>
    public Watches RemoveAll(ConnectionId connection)
    {
        var left = this;
        foreach (var path in (IEnumerable<string>?)ByConnection.GetValueOrDefault(connection) ?? [])
            for (var kind = WatchKind.Data; kind <= WatchKind.Recursive; kind++)
                left = left.Remove(kind, path, connection);
        return left;
    }

    /// <summary>Creates the watch events for a changed znode, and returns the remaining watches. A watch that reports
    /// only one change is removed after its event.</summary>
    /// <remarks>A connection gets one event for each path, even if several of its watches match. Creating or deleting a
    /// znode also causes an event for the znode's parent.</remarks>
    [Rule("COORD-WATCH-1")]
    public Watches Fire(Change change, ImmutableArray<Effect>.Builder events)
    {
        if (_byPath.IsEmpty) return this;
        var left = change.Type switch
        {
            WatchEventType.Deleted => FireAt(change.Path, change.Type, true, true, events),
            _ => FireAt(change.Path, change.Type, true, false, events),
        };
        return change.Type is WatchEventType.DataChanged || change.Path == "/" ? left
            : left.FireAt(Paths.Parent(change.Path), WatchEventType.ChildrenChanged, false, true, events);
    }

    /// <summary>All pairs of a watched path and a connection that watches it.</summary>
    public IEnumerable<(string Path, ConnectionId Connection)> All =>
        ByConnection.SelectMany(c => c.Value, (c, path) => (path, c.Key));

    private Watches FireAt(string path, WatchEventType type, bool data, bool child,
        ImmutableArray<Effect>.Builder events)
    {
        var watchers = Of(WatchKind.Persistent, path);
        if (data) watchers = watchers.Union(Of(WatchKind.Data, path));
        if (child) watchers = watchers.Union(Of(WatchKind.Child, path));
        if (RecursiveCount > 0 && type != WatchEventType.ChildrenChanged)
            for (var above = path; ; above = Paths.Parent(above))
            {
                watchers = watchers.Union(Of(WatchKind.Recursive, above));
                if (above == "/") break;
            }

        var left = this;
        foreach (var connection in watchers)
        {
            events.Add(new Notify(connection, type, path));
            if (data) left = left.Remove(WatchKind.Data, path, connection);
            if (child) left = left.Remove(WatchKind.Child, path, connection);
        }
        return left;
    }

    private ImmutableSortedSet<ConnectionId> Of(WatchKind kind, string path) =>
        _byPath.TryGetValue(path, out var watchers) ? watchers[(int)kind] : Nobody;

    private ImmutableSortedDictionary<ConnectionId, ImmutableSortedSet<string>> Forget(ConnectionId connection,
        string path)
    {
        var paths = ByConnection[connection].Remove(path);
        return paths.IsEmpty ? ByConnection.Remove(connection) : ByConnection.SetItem(connection, paths);
    }

    private static ulong HashOf(WatchKind kind, string path, ConnectionId connection)
    {
        var fingerprint = new Fingerprint();
        fingerprint.Add((int)kind);
        fingerprint.Add(path);
        fingerprint.Add(connection);
        return fingerprint.Value;
    }
}
