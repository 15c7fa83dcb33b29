using Reference.Hosting;

namespace Reference.Broker.Connections;

/// <summary>Describes the client that sent a request, and the request's version.</summary>
/// <param name="Connection">The number of the connection. A broker counts them from 1, in the order in which it
/// accepts them.</param>
/// <param name="Version">The version of the request.</param>
/// <param name="Correlation">The correlation id of the request.</param>
/// <param name="ClientId">The name that the client gives itself.</param>
/// <param name="Host">The client's address, as it appears in descriptions of consumer groups.</param>
/// <param name="Memory">Limits the memory for the client's responses.</param>
/// <param name="Closed">Cancelled when the connection has ended.</param>
public readonly record struct Caller(
    long Connection,
    short Version,
    int Correlation,
    string? ClientId,
    string Host,
    ClientMemory.Client Memory,
    CancellationToken Closed)
{
    /// <summary>The principal of a client that has neither logged in nor shown a certificate.</summary>
    internal const string Anonymous = "User:ANONYMOUS";

    /// <summary>The name of the listener that the client came by, or null if it has no name.</summary>
    public string? Listener { get; init; }

    /// <summary>Who the client has proven to be, such as <c>User:alice</c>.</summary>
    public string Principal { get => field ?? Anonymous; init; }

    /// <summary>The size of the request on the wire.</summary>
    internal int RequestBytes { get; init; }

    /// <summary>When the request arrived, on the broker's clock. It may begin much later.</summary>
    internal long ReceivedUs { get; init; }

    /// <summary>The request's place among those of its connection.</summary>
    internal (PipelinedRequestGate Order, PipelinedRequestGate.Entry Entry)? Place { get; init; }

    /// <summary>Lets a quota hold back the connection's further requests.</summary>
    internal ConnectionPause? Pause { get; init; }

    /// <summary>Charges the client's quota for partitions that it creates by asking for them, and returns whether it
    /// may. A negative number gives them back.</summary>
    internal Func<int, bool>? TryCharge { get; init; }

    /// <summary>Whether the client is beyond its quota of bytes, so that a fetch gets no records.</summary>
    internal bool IsThrottled { get; init; }
}
