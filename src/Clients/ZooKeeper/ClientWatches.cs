using Reference.Hosting;

namespace Reference.Clients.ZooKeeper;

/// <summary>The watches that a client has set. Only the client's event loop may use this object.</summary>
/// <remarks>Paths are relative to the client's root znode.</remarks>
/// <param name="loop">The client's loop.</param>
public sealed class ClientWatches(LoopScope loop)
{
    private readonly Dictionary<string, HashSet<Action<WatchedEvent>>>
        _data = [], _exist = [], _child = [], _persistent = [], _recursive = [];

    /// <summary>The kinds of watches, in the order in which ZooKeeper's request setWatches2 lists them.</summary>
    public enum Kind
    {
        Data,
        Exist,
        Child,
        Persistent,
        Recursive,
    }

    /// <summary>Adds a watcher for a path. Adding the same watcher again, with the same kind and path, has no
    /// effect.</summary>
    public void Add(Kind kind, string path, Action<WatchedEvent> watcher)
    {
        var watches = Of(kind);
        if (!watches.TryGetValue(path, out var watchers)) watches[path] = watchers = [];
        watchers.Add(watcher);
    }

    /// <summary>Removes all watchers of a path.</summary>
    public void RemoveAll(string path)
    {
        foreach (var kind in Enum.GetValues<Kind>()) Of(kind).Remove(path);
    }

    /// <summary>Lists all watches, so that the client can set them again at another server.</summary>
    public IEnumerable<(Kind Kind, string Path)> All()
    {
        foreach (var kind in Enum.GetValues<Kind>())
            foreach (var path in Of(kind).Keys)
                yield return (kind, path);
    }

    /// <summary>Calls all watchers that wait for this event. Removes the watchers that were set for only one
    /// event.</summary>
    public void Fire(WatchedEvent change)
    {
        loop.AssertInside();
        HashSet<Action<WatchedEvent>> toNotify = [];
        if (change.Type != WatchedEventType.ChildrenChanged)
        {
            Take(_data, change.Path, toNotify);
            Take(_exist, change.Path, toNotify);
            AddRecursive(change.Path, toNotify);
        }

        if (change.Type is WatchedEventType.ChildrenChanged or WatchedEventType.Deleted)
            Take(_child, change.Path, toNotify);
        if (_persistent.TryGetValue(change.Path, out var persistent)) toNotify.UnionWith(persistent);
        foreach (var watcher in toNotify) watcher(change);
    }

    private static void Take(Dictionary<string, HashSet<Action<WatchedEvent>>> watches, string path,
        HashSet<Action<WatchedEvent>> toNotify)
    {
        if (watches.Remove(path, out var watchers)) toNotify.UnionWith(watchers);
    }

    private void AddRecursive(string path, HashSet<Action<WatchedEvent>> toNotify)
    {
        if (_recursive.Count == 0) return;
        for (var ancestor = path; ; ancestor = ancestor[..Math.Max(1, ancestor.LastIndexOf('/'))])
        {
            if (_recursive.TryGetValue(ancestor, out var watchers)) toNotify.UnionWith(watchers);
            if (ancestor == "/") return;
        }
    }

    private Dictionary<string, HashSet<Action<WatchedEvent>>> Of(Kind kind)
    {
        loop.AssertInside();
        return kind switch
        {
            Kind.Data => _data,
            Kind.Exist => _exist,
            Kind.Child => _child,
            Kind.Persistent => _persistent,
            _ => _recursive,
        };
    }
}
