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
        if (trust.Named is not { } named) return Context;

        // .NET reads one list both now, to choose the issuers that it shows, and in each handshake, for the names. With
        // the trusted certificates in it, it would drop a cross-signed issuer that some clients still need.
        X509Certificate2Collection list = [.. Chain];
        var context = SslStreamCertificateContext.Create(
            Certificate, Chain, offline: true, SslCertificateTrust.CreateForX509Collection(list, true));
        list.Clear();
        list.AddRange(named);
        _request = new(trust, context);
        return context;
    }

    /// <exception cref="InvalidDataException">The store can't be used. The message says why.</exception>
    public static KeyStore Of(byte[] bytes, StoreSource source)
    {
        var content = StoreContent.Of(bytes, source, wantsKey: true);
        try
        {
            var own = content.Own ?? throw new InvalidDataException("it has no private key");

            // Windows shakes hands in another process, which can't use a key that exists only in this one's memory.
            if (OperatingSystem.IsWindows() && bytes is not [0x30, >= 0x80, ..])
                own = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null);
            return new(own, content.Certificates);
        }
        catch (Exception e) when (e is CryptographicException or NotSupportedException)
        {
            throw new InvalidDataException($"its certificate can't be used ({e.Message})");
        }
    }

    private sealed record Request(TrustStore Trust, SslStreamCertificateContext Context);
}
