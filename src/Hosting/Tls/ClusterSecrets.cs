using System.Security.Cryptography;
using static Reference.Hosting.PropertiesSyntax;

namespace Reference.Hosting.Tls;

/// <summary>The certificates and passwords of a secured cluster on this machine, in a folder that only the user can
/// read, and the settings that use them.</summary>
/// <remarks>Brokers speak SASL_SSL and apply ACLs, with the super users <c>broker</c> and <c>admin</c>. The ensemble
/// admits only clients with a certificate.</remarks>
internal sealed class ClusterSecrets
{
    public const string User = "admin", Mechanism = "PLAIN";

    private const UnixFileMode OnlyTheUser = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const string PlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";

    private static readonly string[] Servers = ["broker", "ensemble"], Hosts = ["127.0.0.1", "localhost"];

    private readonly CertificateAuthority _authority;

    /// <summary>Makes the secrets that the folder lacks, and keeps those that it has.</summary>
    /// <exception cref="IOException">The folder can't be written.</exception>
    /// <exception cref="UserError">The authority's file is damaged.</exception>
    public ClusterSecrets(string folder)
    {
        Folder = Path.GetFullPath(folder);
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(Folder);
        else Directory.CreateDirectory(Folder, OnlyTheUser);
        _authority = OpenAuthority();
        SecretFile.Write(Authority, _authority.Pem);
        foreach (var server in Servers) Keep($"{server}.pem", () => _authority.Issue($"CN={server}", Hosts).Pem);
        Keep($"{User}.pem", () => _authority.Issue($"CN={User}").Pem);
        (Password, var ofBrokers) = (KeepPassword(User), KeepPassword("broker"));
        EditableFile.Write(At("broker.jaas"),
        [
            "KafkaServer {", $"    {PlainModule} required", $"        username=\"broker\" password=\"{ofBrokers}\"",
            $"        user_broker=\"{ofBrokers}\"", $"        user_{User}=\"{Password}\";", "};",
        ], wasOurs: _ => false, isSecret: true);
    }

    public string Folder { get; }

    /// <summary>The password of <see cref="User"/>.</summary>
    public string Password { get; }

    /// <summary>The file with the authority's certificate, which clients trust.</summary>
    public string Authority => At("ca.pem");

    /// <summary>The file for Java's clients, and for the option <c>--command-config</c>.</summary>
    public string JavaFile => At("client.properties");

    /// <summary>The file for kcat's option <c>-F</c>.</summary>
    public string KcatFile => At("kcat.conf");

    /// <summary>The file for zkCli's option <c>-client-configuration</c>, and for
    /// <c>--zk-tls-config-file</c>.</summary>
    public string ZooKeeperFile => At("zookeeper.properties");

    /// <summary>The TLS of a client. Only the ensemble asks for its certificate.</summary>
    public TlsSettings Client =>
        new() { Keys = StoreSource.File(At($"{User}.pem")), Trust = StoreSource.File(Authority) };

    /// <summary>The lines of <c>server.properties</c> for listeners with the protocol SASL_SSL.</summary>
    public string[] BrokerLines =>
    [
        Line("ssl.keystore.location", At("broker.pem")), Line("ssl.truststore.location", Authority),
        $"sasl.enabled.mechanisms={Mechanism},SCRAM-SHA-256,SCRAM-SHA-512",
        $"sasl.mechanism.inter.broker.protocol={Mechanism}", Line("java.security.auth.login.config", At("broker.jaas")),
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer", $"super.users=User:broker;User:{User}",
        "zookeeper.ssl.client.enable=true", "zookeeper.set.acl=true",
        Line("zookeeper.ssl.keystore.location", At("broker.pem")), Line("zookeeper.ssl.truststore.location", Authority),
    ];

    /// <summary>The lines of <c>zoo.cfg</c> besides <c>secureClientPort</c>.</summary>
    /// <remarks>Servers trust only their own certificate among themselves. That of the brokers names the same host, and
    /// could otherwise vote.</remarks>
    public string[] EnsembleLines =>
    [
        Line("ssl.keyStore.location", At("ensemble.pem")), Line("ssl.trustStore.location", Authority),
        $"X509AuthenticationProvider.superUser=CN={User}", "sslQuorum=true",
        Line("ssl.quorum.keyStore.location", At("ensemble.pem")),
        Line("ssl.quorum.trustStore.location", At("ensemble.pem")),
    ];

    /// <summary>Returns the settings of <see cref="User"/> under the names of librdkafka.</summary>
    public Dictionary<string, string> ClientSettings(string bootstrap) => new()
    {
        ["bootstrap.servers"] = bootstrap,
        ["security.protocol"] = "SASL_SSL",
        ["ssl.ca.location"] = Authority,
        ["sasl.mechanism"] = Mechanism,
        ["sasl.username"] = User,
        ["sasl.password"] = Password,
    };

    public void WriteClientFiles(string bootstrap)
    {
        Write(KcatFile, ClientSettings(bootstrap).Select(setting => $"{setting.Key}={setting.Value}"));
        Write(JavaFile,
        [
            $"bootstrap.servers={bootstrap}", "security.protocol=SASL_SSL", "ssl.truststore.type=PEM",
            Line("ssl.truststore.location", Authority), $"sasl.mechanism={Mechanism}",
            $"sasl.jaas.config={PlainModule} required username=\"{User}\" password=\"{Password}\";",
        ]);
        Write(ZooKeeperFile,
        [
            "zookeeper.client.secure=true", "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            Line("zookeeper.ssl.keyStore.location", At($"{User}.pem")),
            Line("zookeeper.ssl.trustStore.location", Authority),
            "# The same, as Kafka's tools spell it.", "zookeeper.ssl.client.enable=true",
            Line("zookeeper.ssl.keystore.location", At($"{User}.pem")),
            Line("zookeeper.ssl.truststore.location", Authority),
        ]);

        static void Write(string file, IEnumerable<string> lines) => EditableFile.Write(file, [.. lines],
            line => NamesFile(line) || EditableFile.KeyOf(line) == "bootstrap.servers", isSecret: true);
    }

    /// <summary>Returns whether a line of settings has the path of one of these files.</summary>
    public static bool NamesFile(string line) =>
        line.Contains("secrets", StringComparison.Ordinal) && line.TrimEnd() is var text
        && Servers.Append(User).Append("ca").Select(name => $"{name}.pem").Append("broker.jaas")
            .Any(name => text.EndsWith(name, StringComparison.Ordinal));

    /// <summary>Gives brokers and ensemble servers new keys, and returns their certificates as PEM.</summary>
    public string[] ReplaceServerCertificates()
    {
        var issued = Servers.Select(server => _authority.Issue($"CN={server}", Hosts)).ToList();
        foreach (var (server, own) in Servers.Zip(issued)) SecretFile.Write(At($"{server}.pem"), own.Pem);
        return [.. issued.Select(own => own.CertificatePem.TrimEnd())];
    }

    private string At(string name) => Path.Combine(Folder, name);

    private CertificateAuthority OpenAuthority()
    {
        const string Name = "ca-key.pem";
        if (!File.Exists(At(Name)))
            foreach (var orphan in Servers.Append(User)) File.Delete(At($"{orphan}.pem"));
        try
        {
            return CertificateAuthority.Load(Keep(Name, () => CertificateAuthority.Create("Reference").Own.Pem));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new UserError($"{At(Name)} is damaged: delete it to get a new authority and new certificates");
        }
    }

    private string KeepPassword(string user)
    {
        var name = $"{user}.password";
        var password = Keep(name, () => Convert.ToHexStringLower(SecureRandom.Bytes(16)) + "\n").Trim();
        return password.Length > 0 && password.All(c => c is > ' ' and <= '~' and not ('"' or '\\' or '$'))
            ? password
            : throw new UserError($"{At(name)} must contain a password of ASCII characters, without blanks, \", \\ "
                + "and $: correct it, or delete it to get a new one");
    }

    private string Keep(string name, Func<string> make)
    {
        if (!File.Exists(At(name))) SecretFile.Write(At(name), make());
        return File.ReadAllText(At(name));
    }
}
