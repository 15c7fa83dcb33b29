using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Reference.Hosting.Tls;

/// <summary>What a store in the format PEM, PKCS12 or JKS contains.</summary>
/// <param name="Certificates">The certificates, without private keys.</param>
/// <param name="Own">The first certificate that has a private key, with that key. Null if the store has no key, or if
/// the caller wants none.</param>
internal sealed partial record StoreContent(X509Certificate2Collection Certificates, X509Certificate2? Own)
{
    private const string RsaKey = "1.2.840.113549.1.1.1", EllipticKey = "1.2.840.10045.2.1";

    /// <summary>Judges the format by the content, because keytool writes PKCS12 into files named <c>.jks</c>.</summary>
    /// <exception cref="InvalidDataException">The store can't be opened. The message says why.</exception>
    public static StoreContent Of(byte[] bytes, StoreSource source, bool wantsKey) => bytes switch
    {
        [] => throw new InvalidDataException("it is empty"),
        [0xFE, 0xED, 0xFE, 0xED, ..] => OfJks(bytes, source, wantsKey),
        [0x30, >= 0x80, ..] => OfPkcs12(bytes, source),
        _ when bytes.AsSpan().IndexOf("-----BEGIN "u8) >= 0 => OfPem(bytes, source, wantsKey),
        _ => throw new InvalidDataException("its format is none of PEM, PKCS12 and JKS"),
    };

    private static StoreContent OfPem(byte[] bytes, StoreSource source, bool wantsKey)
    {
        var blocks = PemBlock().Matches(Encoding.Latin1.GetString(bytes))
            .Select(block => (Label: block.Groups[1].Value, Body: block.Groups[2].Value)).ToList();
        var certificates = Try("one of its certificates is damaged", () => CertificatesOf(
            blocks.Where(b => b.Label == "CERTIFICATE").Select(b => Convert.FromBase64String(b.Body))));
        var (label, body) = blocks.Find(b => b.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal));
        if (!wantsKey || label is null) return new(certificates, null);
        if (body.Contains("Proc-Type", StringComparison.Ordinal))
            throw new InvalidDataException(
                "its key is encrypted in OpenSSL's old format. Convert the key with openssl pkcs8 -topk8");

        var password = label == "ENCRYPTED PRIVATE KEY"
            ? source.KeyPassword ?? source.Password
                ?? throw new InvalidDataException("its key is encrypted, but the key's password isn't set")
            : null;
        var key = Try("its key is damaged", () => PemEncoding.WriteString(label, Convert.FromBase64String(body)));
        return new(certificates, WithKey(certificates, key, password));
    }

    private static StoreContent OfJks(byte[] bytes, StoreSource source, bool wantsKey)
    {
        var store = Try("its password is wrong, or it is damaged", () =>
        {
            var loaded = new JksStore();
            loaded.Load(new MemoryStream(bytes), source.Password?.ToCharArray());
            return loaded;
        });
        var aliases = store.Aliases.Order(StringComparer.Ordinal).ToList();
        if (!wantsKey || aliases.Find(store.IsKeyEntry) is not { } own)
            return new(CertificatesOf(aliases.Select(alias => store.GetCertificate(alias).GetEncoded())), null);

        var password = (source.KeyPassword ?? source.Password ?? "").ToCharArray();
        var key = Try("the password of its key is wrong or missing", () => store.GetKey(own, password));
        return Of(store.GetCertificateChain(own).Select(certificate => certificate.GetEncoded()), key);
    }

    private static StoreContent OfPkcs12(byte[] bytes, StoreSource source)
    {
        var password = source.Password ?? source.KeyPassword;
        try
        {
            var all = X509CertificateLoader.LoadPkcs12Collection(
                bytes, password, loaderLimits: Pkcs12LoaderLimits.DangerousNoLimits);
            return new(CertificatesOf(all.Select(c => c.RawData)), all.FirstOrDefault(c => c.HasPrivateKey));
        }
        catch (Exception e) when (e is CryptographicException or PlatformNotSupportedException)
        {
            // Java 8 encrypts with RC2, which OpenSSL 3 may lack. BouncyCastle has it, but can't be the only reader,
            // because it hides certificates that have no alias.
            return Try("its password is wrong or missing, or it is damaged", () => OfOldPkcs12(bytes, password));
        }
    }

    private static StoreContent OfOldPkcs12(byte[] bytes, string? password)
    {
        var store = new Pkcs12StoreBuilder().Build();
        store.Load(new MemoryStream(bytes), (password ?? "").ToCharArray());
        return store.Aliases.FirstOrDefault(store.IsKeyEntry) is { } own
            ? Of(store.GetCertificateChain(own).Select(e => e.Certificate.GetEncoded()), store.GetKey(own).Key)
            : new(CertificatesOf(store.Aliases.Select(a => store.GetCertificate(a).Certificate.GetEncoded())), null);
    }

    private static StoreContent Of(IEnumerable<byte[]> chain, AsymmetricKeyParameter key)
    {
        var certificates = CertificatesOf(chain);
        var encoded = PrivateKeyInfoFactory.CreatePrivateKeyInfo(key).GetDerEncoded();
        return new(certificates, WithKey(certificates, PemEncoding.WriteString("PRIVATE KEY", encoded), null));
    }

    private static X509Certificate2Collection CertificatesOf(IEnumerable<byte[]> encoded) =>
        Try<X509Certificate2Collection>(
            "one of its certificates is damaged", () => [.. encoded.Select(X509CertificateLoader.LoadCertificate)]);

    private static X509Certificate2 WithKey(X509Certificate2Collection chain, string key, string? password)
    {
        if (chain is not [var first, ..]) throw new InvalidDataException("it has a key, but no certificate");
        if (first.GetKeyAlgorithm() is not (RsaKey or EllipticKey))
            throw new InvalidDataException("its key is neither an RSA key nor an ECDSA key");
        var certificate = first.ExportCertificatePem();
        return password is null
            ? Try("its key doesn't belong to its first certificate",
                () => X509Certificate2.CreateFromPem(certificate, key))
            : Try("the password of its key is wrong, or the key doesn't belong to its first certificate",
                () => X509Certificate2.CreateFromEncryptedPem(certificate, key, password));
    }

    /// <summary>The libraries throw many kinds of exception at damaged input, and their messages may quote
    /// it.</summary>
    private static T Try<T>(string fault, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is not (InvalidDataException or OutOfMemoryException))
        {
            throw new InvalidDataException(fault);
        }
    }

    /// <summary>PEM in a properties file has lost its line breaks, and .NET's reader needs some of them.</summary>
    [GeneratedRegex(@"-----BEGIN ([A-Z0-9 ]+)-----((?:[^-]|-(?!-))*)-----END \1-----")]
    private static partial Regex PemBlock();
}
