using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Hosting.Tls;

namespace Reference.Clients.ZooKeeper;

/// <summary>How a broker or a tool gets into a secured ensemble, according to Kafka's keys.</summary>
/// <param name="Tls">The stores for TLS, or null for plain connections.</param>
/// <param name="Login">The SASL login, or null for none.</param>
internal sealed record EnsembleAccess(TlsSettings? Tls, ZooKeeperLogin? Login)
{
    public const string TlsKey = "zookeeper.ssl.client.enable";

    public static readonly EnsembleAccess Anonymous = new(null, null);

    /// <summary>Whether the ensemble learns who this client is.</summary>
    public bool HasIdentity => Login is not null || Tls?.Keys is not null;

    /// <summary>Reads the keys and the JAAS file, and reports each fault to <paramref name="p"/>.</summary>
    public static EnsembleAccess Read(Properties p)
    {
        var usesTls = p.Bool(TlsKey, false);
        foreach (var key in (string[])["zookeeper.ssl.keystore.location", "zookeeper.ssl.truststore.location"])
            if (!usesTls && p.Find(key) is not null)
                p.Warn(key, $"{key} has no effect without {TlsKey}=true");
        var tls = usesTls ? TlsSettings.Read(p, "zookeeper.") : null;
        return new(tls is null ? null : tls with { Roles = TlsRoles.Client, IsOfZooKeeper = true },
            p.Try(() => ReadLogin(p), null));
    }

    public ZooKeeperClientSettings ApplyTo(ZooKeeperClientSettings settings, IClock clock, ILogger log) =>
        settings with { Tls = Tls is null ? null : new(Tls, clock, log), Login = Login };

    private static ZooKeeperLogin? ReadLogin(Properties p)
    {
        const string SectionKey = "zookeeper.sasl.clientconfig";
        if (!p.Bool("zookeeper.sasl.client", true)) return null;
        var file = p.Find(JaasFile.Key) is null ? null : JaasFile.Find(p, JavaOptions.OfKafka());
        if (file?.Section(p.Text(SectionKey, "Client")) is not [var entry, ..])
            return p.Find(SectionKey) is not (null or "Client") and var section
                ? throw p.Invalid(SectionKey, section, $"a section of the JAAS file that {JaasFile.Key} names")
                : null;
        if (entry.ShortName == "Krb5LoginModule")
            throw new UserError($"{entry.Source}: the login to the ensemble asks for Kerberos, which this program "
                + "doesn't have. Use DigestLoginModule with username and password, or a certificate");
        return new(entry.Required("username"), entry.Required("password"));
    }
}
