using Reference.Coordination;
using Reference.Hosting;
using Reference.Hosting.Jaas;

namespace Reference.Ensemble.Settings;

/// <summary>Reads who can log in to an ensemble server and who must, from <c>zoo.cfg</c> and the JAAS file.</summary>
internal static class ClientLoginKeys
{
    private const string Providers = "org.apache.zookeeper.server.auth.", Provider = "AuthenticationProvider";
    private const string SchemesKey = "enforce.auth.schemes";

    /// <param name="p">The file, which gets each fault.</param>
    /// <param name="asksForCertificates">Whether some port asks clients for a certificate.</param>
    public static GateSettings Read(Properties p, bool asksForCertificates)
    {
        var section = p.Text("sasl.serverconfig", "Server");
        var passwords = p.Try(() => ReadPasswords(p, section), null);
        var (key, schemes) = ReadRequiredSchemes(p);
        var allowsDigest = p.Bool("DigestAuthenticationProvider.enabled", true);

        if (passwords is { IsEmpty: true } && (schemes.Contains("sasl") ? key : SaslProviderKey(p)) is { } asking)
            p.Report(asking, $"{Properties.Shown(asking)} asks for SASL, but nobody can log in: let {JaasFile.Key} "
                + $"name a JAAS file whose section {Properties.Shown(section)} has options user_NAME=\"…\"");
        if (schemes.Contains("x509") && !asksForCertificates)
            p.Report(key, $"{key} asks for x509, but no port asks clients for a certificate: set secureClientPort, "
                + "and leave ssl.clientAuth at need");
        if (schemes.Contains("digest") && !allowsDigest)
            p.Report(key, $"{key} asks for digest, which DigestAuthenticationProvider.enabled turns off");
        if (schemes.FirstOrDefault(scheme => scheme is "digest" or "ip") is { } free)
            p.Warn(key, $"{key} keeps nobody out, because anybody can get an identity of the scheme {free}");
        RefusePlugins(p);

        return new()
        {
            Passwords = passwords ?? GateSettings.Open.Passwords,
            SuperUsers = [.. ReadSuperUsers(p)],
            RequiredSchemes = schemes,
            KeepsFailedClients = p.Bool("allowSaslFailedClients", false),
            AllowsDigest = allowsDigest,
        };
    }

    private static ImmutableSortedDictionary<string, string> ReadPasswords(Properties p, string section)
    {
        var passwords = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
        if (p.Find(JaasFile.Key) is null) return passwords;
        foreach (var entry in JaasFile.Find(p, JavaOptions.OfZooKeeperServer())!.Section(section))
        {
            if (entry.ShortName == "Krb5LoginModule")
                throw new UserError($"{entry.Source}: the login module asks for Kerberos, which this server doesn't "
                    + "have. Use DigestLoginModule with options user_NAME=\"…\", or certificates");
            passwords = passwords.SetItems(entry.Users);
        }

        const string SuperKey = "SASLAuthenticationProvider.superPassword";
        if (p.Find(SuperKey) is not { } password) return passwords;
        if (passwords.ContainsKey("super")) return passwords.SetItem("super", password);
        p.Warn(SuperKey, $"{SuperKey} has no effect, because the JAAS file has no option user_super");
        return passwords;
    }

    /// <summary>Returns the schemes of which a client needs one, and the key that says so.</summary>
    private static (string Key, ImmutableArray<string> Schemes) ReadRequiredSchemes(Properties p)
    {
        const string SaslKey = "sessionRequireClientSASLAuth", OldKey = "requireClientAuthScheme";
        if (p.Bool(SaslKey, false)) return (SaslKey, ["sasl"]);
        if (p.Bool("enforce.auth.enabled", false))
        {
            p.Required(SchemesKey, "the schemes of which enforce.auth.enabled demands one, such as sasl,x509");
            return (SchemesKey, SchemesIn(p, SchemesKey));
        }
        if (p.Find(SchemesKey) is not null)
            p.Warn(SchemesKey, $"{SchemesKey} has no effect without enforce.auth.enabled=true");
        if (p.Find(OldKey) is not null)
            p.Warn(OldKey, $"ZooKeeper ignores {OldKey}, but this server serves no client without that login");
        return (OldKey, SchemesIn(p, OldKey));
    }

    private static ImmutableArray<string> SchemesIn(Properties p, string key)
    {
        var schemes = p.List(key, "");
        if (p.Find(key) is { } value
            && (schemes.Count == 0 || schemes.Any(scheme => scheme is not ("sasl" or "x509" or "digest" or "ip"))))
            p.Report(p.Invalid(key, value, "a list of sasl, x509, digest and ip"));
        return [.. schemes];
    }

    private static IEnumerable<Identity> ReadSuperUsers(Properties p)
    {
        if (p.Find("X509AuthenticationProvider.superUser") is { } subject) yield return new("x509", subject);
        foreach (var (suffix, name) in p.WithPrefix("superUser"))
            if (suffix is "" or ['.', ..] && name.Length > 0)
                yield return new("sasl", name);
    }

    private static string? SaslProviderKey(Properties p) => p.WithPrefix("authProvider.")
        .Where(line => line.Value == $"{Providers}SASL{Provider}")
        .Select(line => $"authProvider.{line.Name}").FirstOrDefault();

    /// <summary>ZooKeeper's own providers are built in, and no other code is ever loaded.</summary>
    private static void RefusePlugins(Properties p)
    {
        string[] builtIn = ["SASL", "X509", "Digest", "IP"];
        foreach (var (name, value) in p.WithPrefix("authProvider."))
            if (value.Length > 0 && !builtIn.Any(kind => value == $"{Providers}{kind}{Provider}"))
                p.Report(p.Invalid($"authProvider.{name}", value,
                    $"{Providers}SASL{Provider} or X509{Provider} of that package, because plug-ins aren't loaded"));
    }
}
