using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Hosting.Tls;
using static Reference.Hosting.Setting;

namespace Reference.Ensemble.Settings;

/// <summary>The keys of <c>zoo.cfg</c> for TLS and logins.</summary>
internal static class SecurityKeys
{
    public static IEnumerable<Setting> All() =>
    [
        Obeyed("secureClientPort", null, "The port for clients with TLS. With it, `clientPort` may be left out."),
        Obeyed("secureClientPortAddress", null, "The host name or address of that port. Without it, all addresses."),
        Obeyed("client.portUnification", "false", "Whether `clientPort` takes clients with and without TLS."),
        Obeyed("ssl.clientAuth", "need", "Whether a client shows a certificate: `need`, `want` or `none`."),
        .. Tls("ssl.", "clients"),
        Obeyed("sslQuorum", "false", "Whether the links between servers use TLS."),
        Obeyed("portUnification", "false", "Whether other servers may connect both with and without TLS."),
        Obeyed("ssl.quorum.hostnameVerification", "true", "Whether a server's certificate must name the host in its "
            + "`server.N` line."),
        .. Tls("ssl.quorum.", "other servers"),
        .. Logins(),
        .. AdminTls.Rows,
        Meaningless("ssl.quorum.clientAuth", "a server always has to show its certificate"),
        Meaningless("ssl.hostnameVerification", "a client's certificate is never compared with its address"),
        Meaningless("client.certReload", "changed stores are always read again"),
        Meaningless("sslQuorumReloadCertFiles", "changed stores are always read again"),
        Meaningless("ssl.*", "they tune Java's TLS"),
        Protection("ssl.authProvider", "a plug-in that checks certificates", value => value != "x509"),
    ];

    private static Setting[] Tls(string prefix, string peers) =>
    [
        .. Store($"{prefix}keyStore", $"The file with the key and certificate that this server shows to {peers}."),
        .. Store($"{prefix}trustStore", $"The file with the authorities that vouch for {peers}."),
        Obeyed($"{prefix}protocol", null, "The newest version of TLS, unless `enabledProtocols` lists the versions."),
        Obeyed($"{prefix}enabledProtocols", null, "The versions of TLS: `TLSv1.2`, `TLSv1.3` or both."),
        Obeyed($"{prefix}ciphersuites", null, "The cipher suites, under Java's names."),
        Protection($"{prefix}crl", "a check for revoked certificates", IsTrue),
        Protection($"{prefix}ocsp", "a check for revoked certificates", IsTrue),
        Protection($"{prefix}context.supplier.class", "TLS by a plug-in", IsSet),
    ];

    private static Setting[] Store(string name, string meaning) =>
    [
        Obeyed($"{name}.location", null, meaning),
        Obeyed($"{name}.password", null, "Its password.") with { MayBeEmpty = true },
        Obeyed($"{name}.passwordPath", null, "A file with its password."),
        Obeyed($"{name}.type", null, "`JKS`, `PKCS12` or `PEM`. Without it, the content decides."),
    ];

    private static Setting[] Logins() =>
    [
        Obeyed(JaasFile.Key, null, "The JAAS file with the SASL users. ZooKeeper takes it only as a Java option."),
        Obeyed("sasl.serverconfig", "Server", "The section of that file."),
        Obeyed("authProvider.*", null, "ZooKeeper's providers for SASL and X509 are built in. Others are refused."),
        Obeyed("sessionRequireClientSASLAuth", "false", "Whether a client must log in with SASL."),
        Obeyed("enforce.auth.enabled", "false", "Whether a client must log in with one of `enforce.auth.schemes`."),
        Obeyed("enforce.auth.schemes", null, "A list of `sasl`, `x509`, `digest` and `ip`."),
        Obeyed("requireClientAuthScheme", null, "The scheme that a client must log in with. ZooKeeper ignores it."),
        Obeyed("allowSaslFailedClients", "false", "Whether a client stays, without a name, after a wrong password."),
        Obeyed("superUser", null, "The SASL user that has every permission."),
        Obeyed("superUser.*", null, "A further such user."),
        Obeyed("SASLAuthenticationProvider.superPassword", null, "Replaces the password of the SASL user `super`."),
        Obeyed("X509AuthenticationProvider.superUser", null, "The certificate's subject that has every permission."),
        Obeyed("DigestAuthenticationProvider.enabled", "true", "Whether clients can log in with the scheme `digest`."),
    ];
}
