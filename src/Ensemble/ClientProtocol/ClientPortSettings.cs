using System.Net;
using Reference.Ensemble.Settings;

namespace Reference.Ensemble.ClientProtocol;

public sealed record ClientPortSettings
{
    /// <summary>The settings of the ensemble server. The four-letter command <c>conf</c> shows them.</summary>
    public required EnsembleSettings Ensemble { get; init; }

    /// <summary>The address where clients connect.</summary>
    public IPEndPoint Address => Ensemble.ClientAddress;

    /// <summary>How many unanswered requests one client is allowed to have. At this limit, the server reads no more
    /// requests from the client until it has sent some replies.</summary>
    public int MaxOutstanding { get; init; } = 1000;

    /// <summary>How many replies and watch events a client is allowed to leave unread. If there are more, the server
    /// closes the client's connection.</summary>
    public int MaxUnread { get; init; } = 100_000;

    /// <summary>Before the server closes a connection, it gives the client this many milliseconds to read the last
    /// replies.</summary>
    public int CloseTimeoutMs { get; init; } = 5000;

    /// <summary>The time in milliseconds that a new client has to send its connect request. ZooKeeper calls this limit
    /// <c>nio.sessionlessCnxnTimeout</c>.</summary>
    public int ConnectTimeoutMs { get; init; } = 10_000;
}
