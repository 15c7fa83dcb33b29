using System.Globalization;
using System.IO.Enumeration;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Reference.Hosting.Tls;

/// <summary>Answers questions about one certificate.</summary>
internal static class Certificates
{
    /// <summary>Returns the subject, made safe for a line of a log.</summary>
    public static string Show(X509Certificate2 certificate) => Properties.Shown(JavaName.Of(certificate.SubjectName));

    /// <summary>Returns the host names and addresses among the alternative names.</summary>
    public static IEnumerable<string> HostsOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(names =>
            names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString())));

    /// <summary>Returns whether a certificate is for a host name or an address, by Java's rules. It asks no name
    /// service, because whoever controls that could otherwise choose the answer.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="host">The host name or address.</param>
    /// <param name="asZooKeeper">Whether the common name may be an address, if there are no alternative names.</param>
    public static bool IsFor(X509Certificate2 certificate, string host, bool asZooKeeper = false)
    {
        try
        {
            var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
            if (IPAddress.TryParse(host.Trim('[', ']'), out var address))
                return names?.EnumerateIPAddresses().Any(named => Plain(named).SequenceEqual(Plain(address)))
                    ?? (asZooKeeper && Common() == host.Trim('[', ']'));
            var ascii = new IdnMapping().GetAscii(host.TrimEnd('.'));
            return names?.EnumerateDnsNames().ToList() is [_, ..] hosts
                ? hosts.Exists(name => Covers(name, ascii))
                : Covers(Common() ?? "", ascii);
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            return false;
        }

        string? Common() => JavaName.CommonNameOf(certificate.SubjectName);

        static byte[] Plain(IPAddress a) => (a.IsIPv4MappedToIPv6 ? a.MapToIPv4() : a).GetAddressBytes();
    }

    /// <summary>Completes the sentence "the certificate …", or returns null if its holder may use it in this
    /// role. Java asks this only of the peer's own certificate, and not of its issuers.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="asServer">Whether its holder is the server.</param>
    /// <param name="keyUsages">The key usages, of which it needs one.</param>
    public static string? WhyNotFor(X509Certificate2 certificate, bool asServer, X509KeyUsageFlags keyUsages)
    {
        const string AnyUsage = "2.5.29.37.0", NetscapeType = "2.16.840.1.113730.1.1";
        var (usage, netscapeBit) = asServer ? (TrustStore.ForServers, 0x40) : (TrustStore.ForClients, 0x80);
        return certificate.Extensions.Select(extension => extension switch
        {
            X509EnhancedKeyUsageExtension e when e.EnhancedKeyUsages[usage] is null
                && e.EnhancedKeyUsages[AnyUsage] is null =>
                $"it lacks the extended key usage {(asServer ? "serverAuth" : "clientAuth")}",
            X509KeyUsageExtension e when (e.KeyUsages & keyUsages) == 0 => "it lacks the key usage digitalSignature",
            { Oid.Value: NetscapeType, RawData: [_, _, _, var bits, ..] } when (bits & netscapeBit) == 0 =>
                "its nsCertType forbids that",
            _ => null,
        }).FirstOrDefault(why => why is not null) is { } lack
            ? $"isn't meant for a {(asServer ? "server" : "client")}: {lack}"
            : null;
    }

    /// <summary>Completes the sentence "the certificate …", or returns null if Java's default limits allow
    /// it.</summary>
    public static string? WhyWeak(X509Certificate2 certificate, bool isAnchor)
    {
        const int MinBits = 1024, MinCurveBits = 224;
        const string Md2 = "1.2.840.113549.1.1.2", Md4 = "1.2.840.113549.1.1.3", Md5 = "1.2.840.113549.1.1.4";
        if (!isAnchor && certificate.SignatureAlgorithm.Value is Md2 or Md4 or Md5)
            return "is signed with MD5 or an older hash, which can be forged";
        var of = certificate.PublicKey;
        using var key = of.GetRSAPublicKey() ?? of.GetECDsaPublicKey() ?? (AsymmetricAlgorithm?)of.GetDSAPublicKey();
        return key?.KeySize < (key is ECDsa ? MinCurveBits : MinBits) ? $"has a key of only {key.KeySize} bits" : null;
    }

    /// <summary>Completes the sentence "the certificate …", or returns null if it is valid now.</summary>
    public static string? WhyOutOfDate(X509Certificate2 certificate)
    {
        var now = DateTime.UtcNow;
        if (now > certificate.NotAfter.ToUniversalTime()) return $"expired at {Show(certificate.NotAfter)}";
        return now < certificate.NotBefore.ToUniversalTime()
            ? $"isn't valid before {Show(certificate.NotBefore)}"
            : null;
    }

    public static string Show(DateTime time) =>
        time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Only the first label of a name can have wildcards, and only if another follows.</summary>
    private static bool Covers(string name, string host) => (name.Split('.', 2), host.Split('.', 2)) switch
    {
        ([var pattern, var domain], [var label, var rest]) when pattern.AsSpan().IndexOfAny('?', '\\') < 0 =>
            FileSystemName.MatchesSimpleExpression(pattern, label) && Ascii.EqualsIgnoreCase(domain, rest),
        _ => Ascii.EqualsIgnoreCase(name, host),
    };
}
