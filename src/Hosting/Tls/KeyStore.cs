using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Reference.Hosting.Tls;

/// <summary>The certificate with which a process proves who it is, with its private key and its issuers.</summary>
internal sealed class KeyStore
{
    public const string Kind = "key store";

    private volatile Request? _request;

    private KeyStore(X509Certificate2 own, X509Certificate2Collection chain)
    {
        (Certificate, Chain) = (own, chain);
        Context = SslStreamCertificateContext.Create(
            own, chain, offline: true, SslCertificateTrust.CreateForX509Collection(chain));
    }

    public X509Certificate2 Certificate { get; }

    public X509Certificate2Collection Chain { get; }

    public SslStreamCertificateContext Context { get; }

    /// <summary>The host names and addresses for which the certificate is valid.</summary>
    public IEnumerable<string> Hosts => Certificates.HostsOf(Certificate);

    /// <summary>Returns the context of a server that asks for a certificate from the given authorities.</summary>
    public SslStreamCertificateContext AskingFor(TrustStore trust)
    {
        if (_request is { } known && known.Trust == trust) return known.Context;
        var context = trust.Named is not { } named ? Context : SslStreamCertificateContext.Create(
            Certificate, Chain, offline: true, SslCertificateTrust.CreateForX509Collection(named, true));
        _request = new(trust, context);
        return context;
    }

    /// <exception cref="InvalidDataException">The store can't be used. The message says why.</exception>
    public static KeyStore Of(byte[] bytes, StoreSource source)
    {
        var content = StoreContent.Of(bytes, source, wantsKey: true);
        try
        {
            return new(content.Own ?? throw new InvalidDataException("it has no private key"), content.Certificates);
        }
        catch (Exception e) when (e is CryptographicException or NotSupportedException)
        {
            throw new InvalidDataException($"its certificate can't be used ({e.Message})");
        }
    }

    private sealed record Request(TrustStore Trust, SslStreamCertificateContext Context);
}
