using Reference.Hosting;
using Reference.Hosting.Tls;
using static Reference.Kernel.SettingForm;

namespace Reference.Broker.Settings;

/// <summary>The TLS settings of one listener. They also apply when this broker connects to that listener of another
/// broker.</summary>
internal sealed record ListenerTls(TlsSettings Tls, PrincipalRules Principals)
{
    private const string Prefix = "listener.name.", Auth = "ssl.client.auth", Rules = "ssl.principal.mapping.rules";
    private const string NewSubject = "ssl.allow.dn.changes";

    private static readonly ImmutableArray<Setting> General =
    [
        Setting.Obeyed("ssl.keystore.location", null, "The file with the certificate and its key: PEM, PKCS12 or JKS."),
        Setting.Obeyed("ssl.keystore.password", null, "The password of the key store."),
        Setting.Obeyed("ssl.keystore.type", "JKS", "JKS, PKCS12 or PEM. The content decides."),
        Setting.Obeyed("ssl.keystore.key", null, "The key as PEM, instead of a file."),
        Setting.Obeyed("ssl.keystore.certificate.chain", null, "The certificates of that key, as PEM."),
        Setting.Obeyed("ssl.key.password", null, "The password of the key, by default that of its store."),
        Setting.Obeyed("ssl.truststore.location", null, "The file with the trusted certificates."),
        Setting.Obeyed("ssl.truststore.password", null, "The password of the trust store."),
        Setting.Obeyed("ssl.truststore.type", "JKS", "JKS, PKCS12 or PEM. The content decides."),
        Setting.Obeyed("ssl.truststore.certificates", null, "The trusted certificates as PEM, instead of a file."),
        Setting.Obeyed(Auth, "none", "Whether a certificate is `required` or `requested` of clients."),
        Setting.Obeyed(Rules, "DEFAULT", "How a certificate's subject becomes a user's name."),
        Setting.Obeyed("ssl.endpoint.identification.algorithm", "https",
            "If empty, the broker doesn't check the host names of other brokers.") with { MayBeEmpty = true },
        Setting.Obeyed("ssl.enabled.protocols", "TLSv1.2,TLSv1.3", "The versions of TLS."),
        Setting.Obeyed("ssl.cipher.suites", "", "The cipher suites, by default OpenSSL's.") with { MayBeEmpty = true },
        Setting.Obeyed(NewSubject, "false", "Whether a new certificate may have another subject.")
            with { Form = Flag },
        Setting.Obeyed("ssl.allow.san.changes", "false", "Whether a new certificate may lack a host of the old one.")
            with { Form = Flag },
    ];

    public static IEnumerable<Setting> Rows =>
    [
        .. General,
        Setting.Obeyed($"{Prefix}*.ssl.*", null, "One of these keys for one listener, with its name in small letters.")
            with { MayBeEmpty = true },
    ];

    public static string PrefixOf(string listener) => $"{Prefix}{listener.ToLowerInvariant()}.";

    /// <summary>Reads the settings of each listener that uses TLS.</summary>
    public static ImmutableSortedDictionary<string, ListenerTls> ReadAll(Properties p, BrokerSettings settings)
    {
        var all = settings.Protocols.Where(listener => listener.Value.UsesTls()).Select(listener => listener.Key)
            .ToImmutableSortedDictionary(name => name, name => Read(p, settings, name), StringComparer.Ordinal);
        foreach (var key in p.Keys.Where(key => key.EndsWith(Auth, StringComparison.Ordinal)))
        {
            if (p.Text(key, "none").ToLowerInvariant() is "none" or "requested") continue;
            if (WhyUnused(key, all.Keys) is { } why)
                p.Report(key, $"{Properties.Shown(key)} is refused: it asks for authentication with TLS, but {why}");
        }
        return all;
    }

    /// <summary>Like the other overload, but the admin port also uses the keys without a prefix.</summary>
    public static string? WhyUnused(string key, BrokerSettings settings) =>
        settings.AdminTls is not null && key.StartsWith("ssl.", StringComparison.Ordinal)
            ? null
            : WhyUnused(key, settings.Tls.Keys);

    /// <summary>Returns why a key of TLS has no effect with these TLS listeners. Returns null if it has one, or is no
    /// key of TLS.</summary>
    public static string? WhyUnused(string key, IEnumerable<string> listeners)
    {
        if (General.Any(row => row.Name == key)) return listeners.Any() ? null : "no listener uses TLS";
        if (!key.StartsWith(Prefix, StringComparison.Ordinal) || !key.Contains(".ssl.", StringComparison.Ordinal))
            return null;
        if (listeners.Any(name => General.Any(row => key == PrefixOf(name) + row.Name))) return null;
        return General.Any(row => key.EndsWith($".{row.Name}", StringComparison.Ordinal))
            ? "no listener of that name, in small letters, uses TLS"
            : "listeners have no such setting";
    }

    private static ListenerTls Read(Properties p, BrokerSettings settings, string name)
    {
        var prefix = PrefixOf(name);
        var keys = new TlsKeys(p, [prefix, ""]);
        var isOpen = settings.AllListeners.Any(listener => listener.Name == name);
        var isForBrokers = settings.Node?.ListenerNames.Contains(name) != true
            && (name == settings.InterBrokerListenerName || name == settings.ControlPlaneListenerName);
        var tls = keys.ReadKafka() with
        {
            WhySubjectStays = p.Bool(keys.Key(NewSubject), false) ? null : $"needs {NewSubject}=true",
            AllowsFewerHosts = p.Bool(keys.Key("ssl.allow.san.changes"), false),
            Roles = isOpen ? TlsRoles.Server : TlsRoles.Client,
            MustTrustItself = isForBrokers,
            OwnHost = isForBrokers ? settings.Listeners.First(l => l.Name == name).Advertised?.Host : null,
        };
        if (tls.Keys is null && isOpen)
            p.Report("listeners", $"the listener {name} uses TLS, but has no key store: set ssl.keystore.location");
        if (settings.ProtocolOf(name).UsesSasl() && tls.ClientAuth != ClientAuth.None && keys.Key(Auth) == Auth)
        {
            p.Warn(Auth, $"{Auth} doesn't apply to the listener {name}, which uses SASL. For that, set {prefix}{Auth}");
            tls = tls with { ClientAuth = ClientAuth.None };
        }
        if (tls is { ClientAuth: not ClientAuth.None, Trust: null })
            p.Warn(keys.Key(Auth), $"the listener {name} has no trust store, so it admits the certificates of every "
                + "public authority: set ssl.truststore.location");

        var text = p.Text(keys.Key(Rules), "DEFAULT");
        var rules = PrincipalRules.Parse(text, out var fault);
        if (fault is not null)
            p.Report(keys.Key(Rules), $"{keys.Key(Rules)} has a rule that can't be used: {Properties.Shown(fault)}");
        else if (rules is null) p.Report(p.Invalid(keys.Key(Rules), text, PrincipalRules.Form));
        return new(tls, rules ?? PrincipalRules.Default);
    }
}
