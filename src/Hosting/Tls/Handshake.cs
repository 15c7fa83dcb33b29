using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Reference.Hosting.Tls;

/// <summary>One TLS handshake. It judges the peer's certificate, and puts a failure into an operator's words.</summary>
/// <remarks>Sessions aren't resumed, so each connection is judged by today's trust store.</remarks>
internal sealed class Handshake(
    IConnection connection, TlsSettings settings, KeyStore? keys, TrustStore trust, CipherSuitesPolicy? suites)
{
    private X509Certificate2? _peer;
    private string? _refusal;

    /// <summary>A record with the fatal alert <c>bad_certificate</c> (RFC 5246, 7.2).</summary>
    private static ReadOnlySpan<byte> BadCertificate => [21, 3, 3, 0, 2, 2, 42];

    public Task<TlsConnection> AsServerAsync() => RunAsync(isClient: false, tls => tls.AuthenticateAsServerAsync(
        new SslServerAuthenticationOptions
        {
            ServerCertificateContext = keys?.Context ?? throw new TlsException("this server has no key store"),
            ClientCertificateRequired = settings.ClientAuth != ClientAuth.None,
            CertificateChainPolicy = trust.PolicyFor(peerIsServer: false),
            RemoteCertificateValidationCallback = (_, peer, chain, _) => Admit(peer, chain, host: null),
            EnabledSslProtocols = settings.Protocols,
            CipherSuitesPolicy = suites,
            AllowRenegotiation = false,
            AllowTlsResume = false,
        }));

    public Task<TlsConnection> AsClientAsync(string host) => RunAsync(isClient: true, tls =>
        tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = host.Trim('[', ']'),
            ClientCertificateContext = keys?.Context,
            CertificateChainPolicy = trust.PolicyFor(peerIsServer: true),
            RemoteCertificateValidationCallback = (_, peer, chain, _) => Admit(peer, chain, host),
            EnabledSslProtocols = settings.Protocols,
            CipherSuitesPolicy = suites,
            AllowRenegotiation = false,
            AllowTlsResume = false,
        }));

    private async Task<TlsConnection> RunAsync(bool isClient, Func<SslStream, Task> authenticate)
    {
        var records = new RecordStream(connection);
        var tls = new SslStream(records, leaveInnerStreamOpen: true);
        try
        {
            await authenticate(tls).ConfigureAwait(false);
            await records.SendGatheredAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            await TellPeerAsync(records, refusesClient: _refusal is not null && !isClient).ConfigureAwait(false);
            throw new TlsException(_refusal ?? Explain(e, isClient)) { IsVerdict = _refusal is not null };
        }
        records.EndHandshake();
        return new(connection, records, tls, _peer, isClient);
    }

    /// <summary>Sends the last words of a failed handshake. On Linux, <see cref="SslStream"/> refuses a certificate
    /// without an alert, which Java's clients take for a fault of the network, and retry until they time out.</summary>
    /// <remarks>The alert isn't encrypted. In TLS 1.2 that is right, because it replaces the server's Finished. In TLS
    /// 1.3, the client can't read its text, but still reports a failure of TLS.</remarks>
    private static async Task TellPeerAsync(RecordStream records, bool refusesClient)
    {
        if (refusesClient) records.ReplaceGathered(BadCertificate);
        try
        {
            await records.SendGatheredAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The peer has left, and the handshake's own failure says more.
        }
    }

    /// <param name="peer">The peer's certificate, if it has shown one.</param>
    /// <param name="chain">Its issuers.</param>
    /// <param name="host">The server to which this process has connected, or null if this process is the
    /// server.</param>
    private bool Admit(X509Certificate? peer, X509Chain? chain, string? host)
    {
        if (peer is null || chain is null)
        {
            if (host is null && settings.ClientAuth != ClientAuth.Required) return true;
            _refusal = "it showed no certificate, but needs one here";
            return false;
        }
        _peer = X509CertificateLoader.LoadCertificate(peer.GetRawCertData());
        _refusal = trust.Refuse(chain)
            ?? (host is not null && settings.ChecksHostName ? RefuseHost(_peer, host) : null);
        return _refusal is null;
    }

    [Rule("SEC-TLS-2")]
    private static string? RefuseHost(X509Certificate2 peer, string host)
    {
        if (Certificates.IsFor(peer, host)) return null;
        var hosts = Properties.Shown(string.Join(", ", Certificates.HostsOf(peer)));
        return $"the certificate of {Certificates.Show(peer)} isn't for the host {Properties.Shown(host)}"
            + (hosts.Length > 0 ? $", but for {hosts}" : "");
    }

    private static string Explain(Exception e, bool isClient)
    {
        var cause = e.GetBaseException();
        if (e is IOException && cause is not CryptographicException)
            return isClient
                ? "it closed the connection during the TLS handshake: its port may not use TLS"
                : "it closed the connection during the TLS handshake: it may have timed out, or it may not trust this "
                    + "server's certificate";
        var text = Properties.Shown(cause.Message);
        return text.Contains("alert", StringComparison.Ordinal)
            ? $"it refused the TLS handshake ({text}): compare the certificates, trust stores and protocols of both"
            : $"the TLS handshake failed ({text})";
    }
}
