namespace Reference.Coordination;

/// <summary>The reason why a request failed. The values are the numbers that ZooKeeper's protocol uses.</summary>
public enum ErrorCode
{
    /// <summary>The request succeeded.</summary>
    Ok = 0,
    /// <summary>The operation is part of a multi request, which failed because of an earlier operation.</summary>
    RuntimeInconsistency = -2,
    /// <summary>The server couldn't read the request.</summary>
    MarshallingError = -5,
    /// <summary>The server doesn't support this request.</summary>
    Unimplemented = -6,
    /// <summary>The request contains an invalid path, or an invalid mode for a new znode.</summary>
    BadArguments = -8,
    /// <summary>The reconfig was refused, because no quorum of the new voters is connected and up to date.</summary>
    NewConfigNoQuorum = -13,
    /// <summary>The previous reconfig isn't committed yet.</summary>
    ReconfigInProgress = -14,
    /// <summary>The znode or its parent doesn't exist.</summary>
    NoNode = -101,
    /// <summary>An ACL doesn't allow the client's request.</summary>
    NoAuth = -102,
    /// <summary>The znode doesn't have the version that the client expected.</summary>
    BadVersion = -103,
    /// <summary>The parent of the new znode is ephemeral, and ephemeral znodes can't have children.</summary>
    NoChildrenForEphemerals = -108,
    /// <summary>The znode already exists.</summary>
    NodeExists = -110,
    /// <summary>The znode can't be deleted because it has children.</summary>
    NotEmpty = -111,
    /// <summary>The client's session has ended.</summary>
    SessionExpired = -112,
    /// <summary>The new ACL is empty or has an invalid entry.</summary>
    InvalidAcl = -114,
    /// <summary>The server didn't accept the client's credentials.</summary>
    AuthFailed = -115,
    /// <summary>The client's session has moved to another server.</summary>
    SessionMoved = -118,
    /// <summary>The client sent a write to a server that allows only reads.</summary>
    NotReadOnly = -119,
    /// <summary>The client has no watch of this type on this path.</summary>
    NoWatcher = -121,
    /// <summary>Dynamic reconfiguration is turned off (<c>reconfigEnabled</c>).</summary>
    ReconfigDisabled = -123,
    /// <summary>The server serves only clients that have logged in.</summary>
    AuthRequired = -124,
    /// <summary>The write would exceed a quota.</summary>
    QuotaExceeded = -125,
}
