using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Reference.Hosting.Tls;

namespace Reference.Integration.Tls;

/// <summary>A certificate with just the properties that a test names, and without key identifiers.</summary>
internal sealed record Minted(X509Certificate2 Certificate, AsymmetricAlgorithm Key)
{
    public static readonly X509Extension IsAuthority = new X509BasicConstraintsExtension(true, false, 0, true);

    public static readonly Lazy<RSA> Rsa = new(() => RSA.Create(2048));

    public string Pem => Certificate.ExportCertificatePem() + "\n";

    public static X509Extension Usage(params string[] oids) =>
        new X509EnhancedKeyUsageExtension([.. oids.Select(oid => new Oid(oid))], critical: false);

    public static X509Extension Usage(X509KeyUsageFlags flags) => new X509KeyUsageExtension(flags, critical: true);

    public static X509Extension Hosts(params string[] hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address)) names.AddIpAddress(address);
            else names.AddDnsName(host);
        }
        return names.Build();
    }

    public static Minted Authority(string name, Minted? issuer = null, params X509Extension[] extensions) =>
        Of($"CN={name}", issuer, [IsAuthority, .. extensions]);

    /// <param name="subject">Such as <c>CN=alice</c>.</param>
    /// <param name="issuer">Null for a certificate that signs itself.</param>
    /// <param name="extensions">All its extensions.</param>
    /// <param name="key">By default a new ECDSA key.</param>
    /// <param name="weakHash"><c>SHA1</c> or <c>MD5</c>, for an issuer with an RSA key.</param>
    /// <param name="isExpired">Whether it ended yesterday.</param>
    public static Minted Of(string subject, Minted? issuer, X509Extension[]? extensions = null,
        AsymmetricAlgorithm? key = null, string? weakHash = null, bool isExpired = false)
    {
        key ??= ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new(subject), new PublicKey(key), HashAlgorithmName.SHA256);
        foreach (var extension in extensions ?? []) request.CertificateExtensions.Add(extension);
        var signer = (issuer?.Key ?? key) switch
        {
            RSA rsa when weakHash is not null => new WeakSigner(rsa, new(weakHash)),
            RSA rsa => X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1),
            var curve => X509SignatureGenerator.CreateForECDsa((ECDsa)curve),
        };
        var now = DateTimeOffset.UtcNow;
        return new(request.Create(issuer?.Certificate.SubjectName ?? new(subject), signer, now.AddDays(-2),
            now.AddDays(isExpired ? -1 : 1), RandomNumberGenerator.GetBytes(8)), key);
    }

    /// <summary>Returns the content of a key store.</summary>
    public IssuedCertificate With(params Minted[] issuers) =>
        new(Pem + string.Concat(issuers.Select(issuer => issuer.Pem)), Key.ExportPkcs8PrivateKeyPem() + "\n");

    private sealed class WeakSigner(RSA key, HashAlgorithmName hash) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName _) =>
            Convert.FromHexString($"300D06092A864886F70D0101{(hash == HashAlgorithmName.MD5 ? "04" : "05")}0500");

        public override byte[] SignData(byte[] data, HashAlgorithmName _) =>
            key.SignData(data, hash, RSASignaturePadding.Pkcs1);

        protected override PublicKey BuildPublicKey() => new(key);
    }
}
