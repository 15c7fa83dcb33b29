namespace Reference.Hosting.Tls;

/// <summary>Reports that a TLS handshake failed. The message gives the cause, so that an operator can mend
/// it.</summary>
internal sealed class TlsException(string cause) : IOException(cause);
