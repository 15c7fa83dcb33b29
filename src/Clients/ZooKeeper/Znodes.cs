using Reference.Coordination;

namespace Reference.Clients.ZooKeeper;

public sealed record ZnodeData(Blob Data, Stat Stat);

/// <summary>A znode's stat and the names of its children. The names have no particular order.</summary>
public sealed record ZnodeChildren(ImmutableArray<string> Names, Stat Stat);

public sealed record ZnodeAcl(AclList Acl, Stat Stat);

/// <summary>The path and the stat of a znode that a client has just created.</summary>
public sealed record ZnodeCreated(string Path, Stat Stat);

public enum WatchedEventType
{
    Created = 1,
    Deleted = 2,
    DataChanged = 3,

    /// <summary>A child of the znode was created or deleted.</summary>
    ChildrenChanged = 4,
}

/// <summary>Tells a client that a znode has changed. The client gets this event because it has set a watch.</summary>
public sealed record WatchedEvent(WatchedEventType Type, string Path)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Type} {Path}";
}

/// <summary>The state of a client's session.</summary>
public enum ClientState
{
    /// <summary>The client isn't connected, and is looking for a server of the ensemble.</summary>
    Disconnected,

    /// <summary>The client is connected to a server that has accepted its session.</summary>
    Connected,

    /// <summary>The ensemble has ended the session, and deleted its ephemeral znodes. This state is final.</summary>
    Expired,

    /// <summary>The ensemble refused the client's credentials. This state is final.</summary>
    AuthFailed,

    /// <summary>The client was closed. This state is final.</summary>
    Closed,
}
