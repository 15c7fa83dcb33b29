namespace Reference.Coordination;

/// <summary>The server's settings for authenticating clients.</summary>
/// <remarks>This is a class and not a record, because a record's <c>ToString</c> would print the passwords.</remarks>
internal sealed class GateSettings
{
    public static readonly GateSettings Open = new();

    /// <summary>The password of each SASL user.</summary>
    public ImmutableSortedDictionary<string, string> Passwords { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The <c>sasl</c> and <c>x509</c> identities that have every permission.</summary>
    public ImmutableArray<Identity> SuperUsers { get; init; } = [];

    /// <summary>A client must authenticate with one of these schemes. If the list is empty, all clients are
    /// served.</summary>
    public ImmutableArray<string> RequiredSchemes { get; init; } = [];

    /// <summary>Whether a client stays connected, without a SASL identity, after its SASL login has failed.</summary>
    public bool KeepsFailedClients { get; init; }

    /// <summary>Whether clients can use the scheme <c>digest</c>.</summary>
    public bool AllowsDigest { get; init; } = true;
}

/// <summary>The progress of a connection's SASL login. Each connection gets only one attempt.</summary>
internal enum SaslStage
{
    NotBegun,
    Challenged,
    Over,
}

/// <summary>The authentication state of one client connection.</summary>
/// <param name="Identities">The client's IP address, followed by its authenticated identities.</param>
/// <param name="IsAdmitted">Whether the client may send requests. If so, they can bypass the gate.</param>
internal sealed partial record GateState(ImmutableArray<Identity> Identities, bool IsAdmitted) : IFingerprinted
{
    public SaslStage Sasl { get; init; }

    /// <summary>The nonce in the SASL challenge that the server sent on this connection.</summary>
    public string Nonce { get; init; } = "";

    /// <summary>Whether the server has rejected the client. All its later requests are dropped.</summary>
    public bool IsRefused { get; init; }
}

/// <summary>The result of passing one request through the <see cref="SessionGate"/>.</summary>
/// <param name="State">The connection's new state.</param>
/// <param name="Passed">What the service gets in place of the request, or null if the request is dropped.</param>
internal readonly record struct GateStep(GateState State, Request? Passed)
{
    /// <summary>The token for the response to a SASL request.</summary>
    public Blob Token { get; init; }

    /// <summary>Why a login has failed. The reason is logged for the operator, and never sent to the client.</summary>
    public string? Complaint { get; init; }
}

/// <summary>The result of one authentication request. It contains no credentials, so it may be written to a
/// trace.</summary>
/// <param name="Proven">The client's new identities.</param>
/// <param name="Error">If this isn't Ok, the server sends the error and closes the connection.</param>
public sealed partial record AuthOutcome(ImmutableArray<Identity> Proven, ErrorCode Error) : IFingerprinted;

public sealed partial record AuthRequest
{
    /// <summary>The result of the authentication, if the server has already checked and removed the
    /// credentials.</summary>
    public AuthOutcome? Outcome { get; init; }
}

public sealed partial record ConnectRequested
{
    /// <summary>The identities from the client's TLS certificate.</summary>
    public ImmutableArray<Identity> Certified { get; init; } = [];
}
