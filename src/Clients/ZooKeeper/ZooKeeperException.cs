namespace Reference.Clients.ZooKeeper;

/// <summary>The error codes of ZooKeeper's protocol.</summary>
public enum ZooKeeperError
{
    /// <summary>The request succeeded.</summary>
    Ok = 0,

    /// <summary>The operation wasn't tried, because an earlier operation of the same multi request failed.</summary>
    RuntimeInconsistency = -2,

    /// <summary>The connection was lost, so the client doesn't know whether the request was carried out. The client
    /// also reports this error if it can't reach any server.</summary>
    ConnectionLoss = -4,

    /// <summary>The server couldn't read the request.</summary>
    MarshallingError = -5,

    /// <summary>The server doesn't support this request.</summary>
    Unimplemented = -6,

    /// <summary>The path, the mode or another argument is invalid.</summary>
    BadArguments = -8,

    /// <summary>No quorum of the new voters is connected and up to date.</summary>
    NewConfigNoQuorum = -13,

    /// <summary>The last change of members isn't committed yet.</summary>
    ReconfigInProgress = -14,

    /// <summary>The znode doesn't exist.</summary>
    NoNode = -101,

    /// <summary>The znode's access control list doesn't allow the request.</summary>
    NoAuth = -102,

    /// <summary>The znode doesn't have the expected version.</summary>
    BadVersion = -103,

    /// <summary>The parent is an ephemeral znode, which can't have children.</summary>
    NoChildrenForEphemerals = -108,

    /// <summary>The znode exists already.</summary>
    NodeExists = -110,

    /// <summary>The znode has children, so it can't be deleted.</summary>
    NotEmpty = -111,

    /// <summary>The session has ended: the ensemble has expired it, or the client was closed.</summary>
    SessionExpired = -112,

    /// <summary>The access control list is invalid.</summary>
    InvalidAcl = -114,

    /// <summary>The ensemble refused the credentials.</summary>
    AuthFailed = -115,

    /// <summary>The session has moved to another connection.</summary>
    SessionMoved = -118,

    /// <summary>The server accepts only reads.</summary>
    NotReadOnly = -119,

    /// <summary>The client wants to remove a watch that doesn't exist.</summary>
    NoWatcher = -121,

    /// <summary>The server isn't set up for changes of members.</summary>
    ReconfigDisabled = -123,

    /// <summary>The server serves only clients that have logged in. The client has ended.</summary>
    AuthRequired = -124,

    /// <summary>The write would exceed a quota for bytes or znodes.</summary>
    QuotaExceeded = -125,

    /// <summary>The request is larger than the servers' <c>jute.maxbuffer</c>, or the response to a read is larger than
    /// the client accepts. Nothing was changed, and a retry would fail too. No server sends this code.</summary>
    TooLarge = -1000,
}

/// <summary>Reports that a request to ZooKeeper failed. If the connection was lost, the request may still have been
/// carried out.</summary>
public class ZooKeeperException(ZooKeeperError error, string what, string? path)
    : Exception(path is null ? $"{what}: {error}" : $"{what} {path}: {error}")
{
    public ZooKeeperError Error { get; } = error;

    /// <summary>The znode path in the failed request, or null if the request has no path.</summary>
    public string? Path { get; } = path;

    /// <summary>Whether the request may have been carried out despite the error.</summary>
    public bool IsOutcomeUnknown => Error == ZooKeeperError.ConnectionLoss;
}

/// <summary>Reports that one operation of a multi request failed. None of the operations was carried out.</summary>
public sealed class ZooKeeperMultiException(ZooKeeperError error, string? path, int failed,
    ImmutableArray<ZooKeeperError> errors)
    : ZooKeeperException(error, $"operation {failed} of a multi of {errors.Length}", path)
{
    /// <summary>The index of the operation that failed in the multi request, counted from 0.</summary>
    public int FailedIndex { get; } = failed;

    /// <summary>One error code for each operation of the multi request. Operations before the failed one have the code
    /// Ok, and later operations have RuntimeInconsistency.</summary>
    public ImmutableArray<ZooKeeperError> Errors { get; } = errors;
}
