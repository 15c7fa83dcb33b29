namespace Reference.Coordination;

/// <summary>Who can log in to a server, and who must.</summary>
/// <remarks>It is no record, whose text would show the passwords.</remarks>
internal sealed class GateSettings
{
    public static readonly GateSettings Open = new();

    /// <summary>The password of each SASL user.</summary>
    public ImmutableSortedDictionary<string, string> Passwords { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The <c>sasl</c> and <c>x509</c> identities that have every permission.</summary>
    public ImmutableArray<Identity> SuperUsers { get; init; } = [];

    /// <summary>A client needs an identity of one of these schemes. If there are none, anybody is served.</summary>
    public ImmutableArray<string> RequiredSchemes { get; init; } = [];

    /// <summary>Whether a client whose SASL login has failed goes on without that identity.</summary>
    public bool KeepsFailedClients { get; init; }

    /// <summary>Whether clients can use the scheme <c>digest</c>.</summary>
    public bool AllowsDigest { get; init; } = true;
}

/// <summary>How far a connection has come with SASL. It has one try.</summary>
internal enum SaslStage
{
    NotBegun,
    Challenged,
    Over,
}

/// <summary>What the client of one connection has proved.</summary>
/// <param name="Identities">Its address, and then what it has proved.</param>
/// <param name="IsAdmitted">Whether its requests pass. If so, the host needn't ask for each one.</param>
internal sealed partial record GateState(ImmutableArray<Identity> Identities, bool IsAdmitted) : IFingerprinted
{
    public SaslStage Sasl { get; init; }

    /// <summary>The nonce of the challenge that this connection was sent.</summary>
    public string Nonce { get; init; } = "";

    /// <summary>Whether the client was turned away. Nothing that it has sent after that counts.</summary>
    public bool IsRefused { get; init; }
}

/// <summary>The gate's decision about one request.</summary>
/// <param name="State">The connection's new state.</param>
/// <param name="Passed">What the service gets in place of the request, or null if the request is dropped.</param>
internal readonly record struct GateStep(GateState State, Request? Passed)
{
    /// <summary>The token for the response to a SASL request.</summary>
    public Blob Token { get; init; }

    /// <summary>Why a login has failed, for the operator. The client is never told.</summary>
    public string? Complaint { get; init; }
}

/// <summary>What a client has proved with one request. Unlike credentials, it may be written to a trace.</summary>
/// <param name="Proven">The client's new identities.</param>
/// <param name="Error">Anything but Ok is the client's last response.</param>
public sealed partial record AuthOutcome(ImmutableArray<Identity> Proven, ErrorCode Error) : IFingerprinted;

public sealed partial record AuthRequest
{
    /// <summary>What the credentials have proved, if the server has already checked and removed them.</summary>
    public AuthOutcome? Outcome { get; init; }
}

public sealed partial record ConnectRequested
{
    /// <summary>The identities that the client's certificate proves.</summary>
    public ImmutableArray<Identity> Certified { get; init; } = [];
}
