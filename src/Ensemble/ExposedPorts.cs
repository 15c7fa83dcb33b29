using System.Net;
using Reference.Ensemble.Settings;
using Reference.Hosting.Tls;

namespace Reference.Ensemble;

/// <summary>Says through which of a server's ports strangers on other machines get in.</summary>
internal static class ExposedPorts
{
    private const string RequireLogin = "sessionRequireClientSASLAuth=true";

    /// <summary>Returns a warning for each such port. An address is null if the server lacks that port.</summary>
    public static IEnumerable<string> Warnings(EnsembleSecurity security, IPEndPoint? plain, IPEndPoint? secure,
        IPEndPoint? peers)
    {
        var needsLogin = security.Logins.RequiredSchemes is [_, ..] schemes && schemes.All(s => s is "sasl" or "x509");
        if (IsExposed(plain) && !needsLogin)
            yield return $"anybody who reaches {plain} is served without authentication: set {RequireLogin}, or "
                + "replace clientPort by secureClientPort";
        if (IsExposed(secure) && !needsLogin && security.ClientTls!.ClientAuth != ClientAuth.Required)
            yield return $"anybody who reaches {secure} is served without authentication: set ssl.clientAuth=need or "
                + RequireLogin;
        if (IsExposed(peers) && security.AcceptsPlainPeers)
            yield return $"anybody who reaches {peers} can act as a server without authentication: set sslQuorum=true, "
                + "and then portUnification=false";
    }

    private static bool IsExposed(IPEndPoint? port) => port is not null && !IPAddress.IsLoopback(port.Address);
}
