namespace Reference.Hosting.Tls;

/// <summary>Reports that a TLS handshake failed. The message gives the cause, so that an operator can mend
/// it.</summary>
internal sealed class TlsException(string cause) : IOException(cause)
{
    /// <summary>Whether this side has refused the peer's certificate. Other failures may pass, such as a peer that
    /// closes the connection because it is stopping.</summary>
    public bool IsVerdict { get; init; }
}
