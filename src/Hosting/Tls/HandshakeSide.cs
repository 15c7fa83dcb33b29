using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Reference.Hosting.Tls;

/// <summary>What one side offers in one handshake, and its judgement of the peer's certificate.</summary>
/// <remarks>Sessions aren't resumed, so each connection is judged by today's trust store.</remarks>
internal sealed class HandshakeSide(TlsSettings settings, KeyStore? keys, TrustStore trust)
{
    public TlsSettings Settings => settings;

    public X509Certificate2? Peer { get; private set; }

    /// <summary>Why this side has refused the peer, or null if it hasn't.</summary>
    public string? Refusal { get; private set; }

    public SslServerAuthenticationOptions AsServer() => new()
    {
        ServerCertificateContext = (settings.ClientAuth == ClientAuth.None ? keys?.Context : keys?.AskingFor(trust))
            ?? throw new TlsException("this server has no key store"),
        ClientCertificateRequired = settings.ClientAuth != ClientAuth.None,
        CertificateChainPolicy = trust.PolicyFor(peerIsServer: false),
        RemoteCertificateValidationCallback = (_, peer, chain, _) => Admit(peer, chain, host: null),
        EnabledSslProtocols = settings.UsableProtocols,
        CipherSuitesPolicy = settings.SuitesPolicy,
        AllowRenegotiation = false,
        AllowTlsResume = false,
    };

    public SslClientAuthenticationOptions AsClient(string host) => new()
    {
        TargetHost = host.Trim('[', ']'),
        ClientCertificateContext = keys?.Context,
        CertificateChainPolicy = trust.PolicyFor(peerIsServer: true),
        RemoteCertificateValidationCallback = (_, peer, chain, _) => Admit(peer, chain, host),
        EnabledSslProtocols = settings.UsableProtocols,
        CipherSuitesPolicy = settings.SuitesPolicy,
        AllowRenegotiation = false,
        AllowTlsResume = false,
    };

    /// <param name="peer">The peer's certificate, if it has shown one.</param>
    /// <param name="chain">Its issuers.</param>
    /// <param name="host">The server to which this process has connected, or null if this process is the
    /// server.</param>
    private bool Admit(X509Certificate? peer, X509Chain? chain, string? host)
    {
        if (peer is null || chain is null)
        {
            if (host is null && settings.ClientAuth != ClientAuth.Required) return true;
            Refusal = "it showed no certificate, but needs one here";
            return false;
        }
        Peer = X509CertificateLoader.LoadCertificate(peer.GetRawCertData());

        // With the old suites TLS_RSA_*, a server's key decrypts instead of signing.
        var mayDecrypt = host is not null && settings.CipherSuites
            .Any(suite => $"{suite}".StartsWith("TLS_RSA_", StringComparison.Ordinal));
        var keyUsages = X509KeyUsageFlags.DigitalSignature | (mayDecrypt ? X509KeyUsageFlags.KeyEncipherment : 0);
        Refusal = trust.Refuse(chain, peerIsServer: host is not null, keyUsages)
            ?? (host is not null && settings.ChecksHostName ? RefuseHost(Peer, host) : null);
        return Refusal is null;
    }

    [Rule("SEC-TLS-2")]
    private string? RefuseHost(X509Certificate2 peer, string host)
    {
        if (Certificates.IsFor(peer, host, settings.IsOfZooKeeper)) return null;
        var hosts = Properties.Shown(string.Join(", ", Certificates.HostsOf(peer)));
        return $"the certificate of {Certificates.Show(peer)} isn't for the host {Properties.Shown(host)}"
            + (hosts.Length > 0 ? $", but for {hosts}" : "");
    }
}
