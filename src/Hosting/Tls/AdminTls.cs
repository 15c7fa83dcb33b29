namespace Reference.Hosting.Tls;

/// <summary>The TLS of an admin port. Brokers and ensemble servers both turn it on with ZooKeeper's keys.</summary>
/// <param name="Tls">The stores, and whether clients need a certificate.</param>
/// <param name="AllowsPlaintext">Whether the port also serves HTTP.</param>
internal sealed record AdminTls(TlsSettings Tls, bool AllowsPlaintext)
{
    private const string Force = "admin.forceHttps", Both = "admin.portUnification", Auth = "admin.needClientAuth";

    public static readonly ImmutableArray<Setting> Rows =
    [
        Switch(Force, "Whether the admin port serves HTTPS instead of HTTP."),
        Switch(Both, "Whether the admin port serves both HTTPS and HTTP."),
        Switch(Auth, $"Whether clients of the admin port need a trusted certificate. It needs `{Force}`."),
    ];

    /// <summary>Returns null if the port has no TLS. Its stores are those of <c>ssl.*</c>.</summary>
    public static AdminTls? OfBroker(Properties p) =>
        Read(p, () => TlsSettings.Read(p, ""), "ssl.keystore.location", "ssl.truststore.location");

    /// <summary>Returns null if the port has no TLS. As in ZooKeeper, its stores are those of the peers' port. Without
    /// them, those of the client port apply.</summary>
    public static AdminTls? OfEnsemble(Properties p) => Read(p,
        () => TlsSettings.ReadZooKeeper(p, "ssl.quorum.", "ssl."),
        "ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location");

    private static AdminTls? Read(Properties p, Func<TlsSettings> read, string keyFile, string trustFile)
    {
        var (isForced, isUnified, needsCertificate) = (p.Bool(Force, false), p.Bool(Both, false), p.Bool(Auth, false));
        if (needsCertificate && !isForced)
            p.Report(Auth, $"{Auth}=true needs {Force}=true, because HTTP would admit everybody");
        if (!isForced && !isUnified) return null;
        var tls = read() with
        {
            ClientAuth = needsCertificate ? ClientAuth.Required : ClientAuth.None,
            Roles = TlsRoles.Server,
        };
        if (tls.Keys is null) p.Report(isForced ? Force : Both, $"HTTPS on the admin port needs {keyFile}");
        if (needsCertificate && tls.Trust is null) p.Report(Auth, $"{Auth}=true needs {trustFile}");
        return new(tls, AllowsPlaintext: !isForced);
    }

    private static Setting Switch(string name, string meaning) =>
        Setting.Obeyed(name, "false", meaning) with { Form = SettingForm.Flag };
}
