using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Reference.Hosting.Tls;

/// <summary>A certificate and its private key, both as PEM.</summary>
/// <param name="CertificatePem">The certificate, followed by those of intermediate authorities.</param>
/// <param name="KeyPem">The key, as unencrypted PKCS#8.</param>
internal sealed record IssuedCertificate(string CertificatePem, string KeyPem)
{
    /// <summary>The text of a key store.</summary>
    public string Pem => KeyPem + CertificatePem;

    /// <summary>Leaves out the key.</summary>
    public override string ToString() => CertificatePem;
}

/// <summary>A private certificate authority for local clusters and tests. Its keys are ECDSA keys, with which
/// handshakes are fast.</summary>
internal sealed class CertificateAuthority
{
    private const int ValidDays = 3650;

    private readonly X509Certificate2 _own;
    private readonly string _intermediates;

    private CertificateAuthority(IssuedCertificate own, string intermediates)
    {
        (Own, _intermediates) = (own, intermediates);
        _own = X509Certificate2.CreateFromPem(own.CertificatePem, own.KeyPem);
    }

    /// <summary>The authority's certificate and key, from which <see cref="Load"/> makes it again.</summary>
    public IssuedCertificate Own { get; }

    /// <summary>The authority's certificate: the text of a trust store.</summary>
    public string Pem => _own.ExportCertificatePem() + "\n";

    /// <summary>Certificates begin a day early, because clocks differ.</summary>
    private static DateTimeOffset Yesterday => DateTimeOffset.UtcNow.AddDays(-1);

    public static CertificateAuthority Create(string name) => new(NewAuthority(name, issuer: null), "");

    /// <exception cref="CryptographicException">The text lacks a certificate or its key.</exception>
    public static CertificateAuthority Load(string pem)
    {
        using var own = X509Certificate2.CreateFromPem(pem, pem);
        using var key = own.GetECDsaPrivateKey() ?? throw new CryptographicException("the key is no ECDSA key");
        return new(new(own.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n"), "");
    }

    public CertificateAuthority CreateIntermediate(string name)
    {
        var own = NewAuthority(name, this);
        return new(own, own.CertificatePem);
    }

    /// <summary>Issues a certificate that serves both a server and a client.</summary>
    /// <param name="subject">Such as <c>CN=alice</c>.</param>
    /// <param name="hosts">The host names and addresses of a server.</param>
    public IssuedCertificate Issue(string subject, params string[] hosts) =>
        Issue(subject, hosts, Yesterday, Yesterday.AddDays(ValidDays));

    public IssuedCertificate Issue(string subject, string[] hosts, DateTimeOffset from, DateTimeOffset until)
    {
        List<X509Extension> extensions =
        [
            X509BasicConstraintsExtension.CreateForEndEntity(critical: true),
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true),
            new X509EnhancedKeyUsageExtension([new(TrustStore.ForServers), new(TrustStore.ForClients)], false),
        ];
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address)) names.AddIpAddress(address);
            else names.AddDnsName(host);
        }
        if (hosts.Length > 0) extensions.Add(names.Build());
        return Sign(new(subject), extensions, from, until, this);
    }

    private static IssuedCertificate NewAuthority(string name, CertificateAuthority? issuer)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        X509Extension[] extensions =
        [
            X509BasicConstraintsExtension.CreateForCertificateAuthority(),
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true),
        ];
        return Sign(subject.Build(), extensions, Yesterday, Yesterday.AddDays(ValidDays), issuer);
    }

    private static IssuedCertificate Sign(X500DistinguishedName subject, IEnumerable<X509Extension> extensions,
        DateTimeOffset from, DateTimeOffset until, CertificateAuthority? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuerKey = issuer?._own.GetECDsaPrivateKey();
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        foreach (var extension in extensions) request.CertificateExtensions.Add(extension);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (issuer is not null)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                issuer._own, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        using var signed = request.Create(issuer?._own.SubjectName ?? subject,
            X509SignatureGenerator.CreateForECDsa(issuerKey ?? key), from, until, RandomNumberGenerator.GetBytes(16));
        return new($"{signed.ExportCertificatePem()}\n{issuer?._intermediates}", key.ExportPkcs8PrivateKeyPem() + "\n");
    }
}
