namespace Reference.Zab.Reconfig;

internal abstract record ReconfigInput;

/// <summary>The server has read its data folder, and hasn't opened any port yet.</summary>
internal sealed record FolderRead(Durable Disk) : ReconfigInput;

/// <summary>An authorized client has sent <c>reconfig</c> to the established leader.</summary>
/// <param name="Leader">The leader's ZAB state.</param>
/// <param name="Joining">The servers to add or to change.</param>
/// <param name="Leaving">The ids of the servers to remove.</param>
/// <param name="All">The complete new membership, or null for an incremental reconfig.</param>
/// <param name="FromVersion">The version that the current configuration must have, or −1 for any.</param>
internal sealed record ReconfigRequested(NodeState Leader, ImmutableArray<ServerLine> Joining,
    ImmutableArray<long> Leaving, ImmutableArray<ServerLine>? All, long FromVersion) : ReconfigInput
{
    /// <summary>Why the caller couldn't parse the request, or null if it could.</summary>
    public string? SyntaxError { get; init; }

    /// <summary>The requested lines whose host is missing from that server's TLS certificate.</summary>
    public ImmutableArray<ServerLine> Uncertified { get; init; } = [];
}

/// <summary>One of these has changed in ZAB: the phase, the known election votes, the configuration, or whether the
/// configuration is committed.</summary>
/// <param name="Zab">The server's ZAB state.</param>
/// <param name="IsServing">Whether the server serves clients.</param>
/// <param name="HasStoredFounders">Whether the ensemble's initial voters are stored on disk. Only then can the server
/// restart from a config file with other voters.</param>
internal sealed record ZabChanged(NodeState Zab, bool IsServing, bool HasStoredFounders) : ReconfigInput;
