using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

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

    /// <summary>Returns whether a certificate is for a host name or an address. It asks no name service, because
    /// whoever controls that could otherwise choose the answer.</summary>
    public static bool IsFor(X509Certificate2 certificate, string host)
    {
        try
        {
            return certificate.MatchesHostname(host.Trim('[', ']'));
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            return false;
        }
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
}
