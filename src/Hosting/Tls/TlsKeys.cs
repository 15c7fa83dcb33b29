using System.Net.Security;
using System.Security.Authentication;

namespace Reference.Hosting.Tls;

/// <summary>Reads <see cref="TlsSettings"/> from a file, under Kafka's names or under ZooKeeper's.</summary>
internal sealed class TlsKeys(Properties p, string[] prefixes)
{
    private const SslProtocols Both = SslProtocols.Tls12 | SslProtocols.Tls13;

    public TlsSettings ReadKafka()
    {
        RefuseRevocationChecks("ssl.crl.enable", "ssl.ocsp.enable");
        if (Find("ssl.engine.factory.class") is not null)
            p.Report(Key("ssl.engine.factory.class"), $"{Key("ssl.engine.factory.class")} is refused: this program "
                + "loads no Java classes. Give it a key store and a trust store instead");
        return WithAVersion("ssl.cipher.suites", new()
        {
            Keys = KafkaStore(KeyStore.Kind, KeyStore.Of, "ssl.keystore.", "key", "certificate.chain"),
            Trust = KafkaStore(TrustStore.Kind, TrustStore.Of, "ssl.truststore.", "certificates"),
            ClientAuth = (ClientAuth)Choose("ssl.client.auth", 0, "none", "requested", "required"),
            ChecksHostName = ReadIdentification(),
            Protocols = ReadProtocols("ssl.enabled.protocols") ?? Both,
            CipherSuites = ReadSuites("ssl.cipher.suites"),
        });
    }

    public TlsSettings ReadZooKeeper()
    {
        RefuseRevocationChecks("crl", "ocsp");
        var newest = Choose("protocol", 0, "TLSv1.3", "TLS", "TLSv1.2") == 2 ? SslProtocols.Tls12 : Both;
        return WithAVersion("ciphersuites", new()
        {
            IsOfZooKeeper = true,
            Keys = ZooKeeperStore(KeyStore.Kind, KeyStore.Of, "keyStore."),
            Trust = ZooKeeperStore(TrustStore.Kind, TrustStore.Of, "trustStore."),
            ClientAuth = (ClientAuth)Choose("clientAuth", 2, "none", "want", "need"),
            ChecksHostName = p.Bool(Key("hostnameVerification"), true),
            Protocols = ReadProtocols("enabledProtocols") ?? newest,
            CipherSuites = ReadSuites("ciphersuites"),
        });
    }

    /// <summary>Returns the key that decides a setting.</summary>
    public string Key(string name) =>
        prefixes.Select(prefix => prefix + name).FirstOrDefault(key => p.FindEvenEmpty(key) is not null)
        ?? prefixes[^1] + name;

    private string? Find(string name) => p.Find(Key(name));

    private StoreSource? KafkaStore<T>(
        string kind, Func<byte[], StoreSource, T> open, string store, params string[] inline)
    {
        CheckType(store);
        var (location, password, keyPassword) =
            (Key(store + "location"), Find(store + "password"), Find("ssl.key.password"));
        string[] texts = [.. inline.Select(name => Key(store + name)).Where(key => p.Find(key) is not null)];
        var file = p.Find(location) is { } path ? StoreSource.File(path) : null;
        if (file is not null && texts.Length > 0)
        {
            p.Report(location, $"only one of {location} and {texts[0]} may be set");
            return file;
        }
        var source = texts.Length == 0
            ? file
            : StoreSource.Inline(string.Join('\n', texts.Select(key => p.Find(key))), $"in {texts[0]}");
        if (source is null) return null;
        source = source with { Password = password, KeyPassword = keyPassword };
        return Checked(source, texts.FirstOrDefault(location), kind, open);
    }

    private StoreSource? ZooKeeperStore<T>(string kind, Func<byte[], StoreSource, T> open, string store)
    {
        CheckType(store);
        var password = ReadPasswordFile(Key(store + "passwordPath")) ?? Find(store + "password");
        return Find(store + "location") is { } path
            ? Checked(StoreSource.File(path) with { Password = password }, Key(store + "location"), kind, open)
            : null;
    }

    private StoreSource Checked<T>(StoreSource source, string key, string kind, Func<byte[], StoreSource, T> open)
    {
        try
        {
            open(source.Read(), source);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            p.Report(key, $"{key}: the {kind} {source} can't be used: {Properties.Shown(e.Message)}");
        }
        return source;
    }

    /// <summary>The content decides the format, so the type only has to be one that we can read.</summary>
    private void CheckType(string store) => Choose(store + "type", 0, "JKS", "PKCS12", "PEM");

    private string? ReadPasswordFile(string key)
    {
        if (p.Find(key) is not { } path) return null;
        try
        {
            return File.ReadAllText(path).TrimEnd('\r', '\n');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            p.Report(key, $"{key}: {Properties.Shown(path)} can't be read: {Properties.Shown(e.Message)}");
            return null;
        }
    }

    /// <summary>Returns the place of a value among the allowed words, whatever its case.</summary>
    private int Choose(string name, int otherwise, params string[] words)
    {
        if (Find(name) is not { } value) return otherwise;
        var place = Array.FindIndex(words, word => word.Equals(value, StringComparison.OrdinalIgnoreCase));
        if (place < 0) p.Report(p.Invalid(Key(name), value, $"one of {string.Join(", ", words)}"));
        return place < 0 ? otherwise : place;
    }

    private bool ReadIdentification()
    {
        var key = Key("ssl.endpoint.identification.algorithm");
        var value = p.FindEvenEmpty(key) ?? "https";
        if (value.Length > 0 && !value.Equals("https", StringComparison.OrdinalIgnoreCase))
            p.Report(p.Invalid(key, value, "https, or empty to check no host names"));
        return value.Length > 0;
    }

    private SslProtocols? ReadProtocols(string name)
    {
        var (key, protocols) = (Key(name), SslProtocols.None);
        if (p.Find(key) is not { } value) return null;
        foreach (var item in p.List(key, ""))
        {
            if (item is "TLSv1.2") protocols |= SslProtocols.Tls12;
            else if (item is "TLSv1.3") protocols |= SslProtocols.Tls13;
            else p.Warn(key, $"{key}: {Properties.Shown(item)} stays off, because only TLSv1.2 and TLSv1.3 are safe");
        }
        if (protocols != SslProtocols.None) return protocols;
        p.Report(p.Invalid(key, value, "a list with TLSv1.2 or TLSv1.3"));
        return null;
    }

    private ImmutableArray<TlsCipherSuite> ReadSuites(string name)
    {
        var (key, suites) = (Key(name), ImmutableArray.CreateBuilder<TlsCipherSuite>());
        foreach (var item in p.List(key, "").Where(item => item != "TLS_EMPTY_RENEGOTIATION_INFO_SCSV"))
        {
            if (item.StartsWith("TLS_", StringComparison.Ordinal) && Enum.TryParse<TlsCipherSuite>(item, out var suite))
                suites.Add(suite);
            else p.Report(p.Invalid(key, item, "a list of standard names such as TLS_AES_256_GCM_SHA384"));
        }
        if (suites.Count > 0 && OperatingSystem.IsWindows())
            p.Report(key, $"{key} is refused: on Windows, only the system can choose the cipher suites");
        return suites.ToImmutable();
    }

    private TlsSettings WithAVersion(string suites, TlsSettings tls)
    {
        if (tls.UsableProtocols == SslProtocols.None)
            p.Report(Key(suites), $"{Key(suites)} has no suite of the enabled version of TLS. Those of TLSv1.2 have "
                + "_WITH_ in their names, and those of TLSv1.3 don't");
        return tls;
    }

    private void RefuseRevocationChecks(params string[] names)
    {
        foreach (var key in names.Select(Key).Where(key => p.Bool(key, false)))
            p.Report(key, $"{key}=true is refused: this program checks no revocation lists. Use short-lived "
                + "certificates, and remove the key only if you can do without that protection");
    }
}
