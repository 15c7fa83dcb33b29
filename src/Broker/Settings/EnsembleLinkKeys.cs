using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Hosting.Jaas;

namespace Reference.Broker.Settings;

/// <summary>The keys of <c>server.properties</c> that secure a broker's link to the ensemble.</summary>
internal static class EnsembleLinkKeys
{
    private const string AclKey = "zookeeper.set.acl";

    public static BrokerKey[] All() =>
    [
        Key(AclKey, "false", "Whether only brokers may change the znodes that this broker creates.", SettingForm.Flag),
        Key("zookeeper.sasl.client", "true", "Whether the broker logs in to the ensemble, if its JAAS file has a "
            + "section for that. Kafka takes it only as a Java option.", SettingForm.Flag),
        Key("zookeeper.sasl.clientconfig", "Client", "That section. Kafka takes it only as a Java option."),
        Key(EnsembleAccess.TlsKey, "false", "Whether the link to the ensemble uses TLS.", SettingForm.Flag),
        .. Store("keystore", "The file with the key and certificate that the broker shows to the ensemble."),
        .. Store("truststore", "The file with the authorities that vouch for the ensemble."),
        Key("zookeeper.ssl.enabled.protocols", null, "The versions of TLS: `TLSv1.2`, `TLSv1.3` or both."),
        Key("zookeeper.ssl.cipher.suites", null, "The cipher suites, under Java's names."),
        new(Setting.Obeyed("zookeeper.ssl.endpoint.identification.algorithm", "HTTPS",
            "If empty, a server's certificate needn't name its host.") with { MayBeEmpty = true }, null, null),
    ];

    /// <summary>Adds these keys to the settings, and reports each fault to <paramref name="p"/>.</summary>
    public static BrokerSettings Read(Properties p, BrokerSettings settings)
    {
        var (access, setsAcl) = (EnsembleAccess.Read(p), p.Bool(AclKey, false));
        if (setsAcl && !access.HasIdentity)
            p.Report(AclKey, $"{AclKey} is refused: it asks for ACLs that admit only brokers, but this broker has no "
                + $"identity at the ensemble. Let {JaasFile.Key} name a JAAS file with a section Client, or set "
                + $"{EnsembleAccess.TlsKey} and zookeeper.ssl.keystore.location");
        if (setsAcl && access is { Login: null, Tls: { } tls })
            access = access with { Tls = tls with { WhySubjectStays = "the ACLs of the brokers' znodes name" } };
        return settings with { EnsembleAccess = access, ZooKeeperSetAcl = setsAcl };
    }

    private static BrokerKey[] Store(string name, string meaning) =>
    [
        Key($"zookeeper.ssl.{name}.location", null, meaning),
        Key($"zookeeper.ssl.{name}.password", null, "Its password."),
        Key($"zookeeper.ssl.{name}.type", null, "`JKS`, `PKCS12` or `PEM`. Without it, the content decides."),
    ];

    private static BrokerKey Key(string name, string? otherwise, string meaning, SettingForm? form = null) =>
        new(Setting.Obeyed(name, otherwise, meaning) with { Form = form }, null, null);
}
