using System.Globalization;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Replication.Logins;
using static Reference.Broker.Settings.LoginKeys;

namespace Reference.Broker.Settings;

/// <summary>Reads the SASL settings of one listener. A key counts first with the prefix of the listener and the
/// mechanism, then with the listener's, then alone.</summary>
internal sealed class LoginReader(Properties p, JaasFile? file, string listener)
{
    private static readonly string[] KnownClasses =
    [
        "PlainServerCallbackHandler", "ScramServerCallbackHandler", "SaslClientCallbackHandler",
        "OAuthBearerValidatorCallbackHandler", "OAuthBearerLoginCallbackHandler",
    ];

    private readonly string _prefix = $"listener.name.{listener.ToLowerInvariant()}.";
    private readonly HashSet<string> _keys = [];

    /// <param name="p">The broker's file, which gets the faults.</param>
    /// <param name="listeners">The listeners that use SASL.</param>
    /// <param name="betweenBrokers">The listeners on which this broker connects to others.</param>
    /// <param name="ofControllers">The listener on which this node connects to controllers, if it uses SASL.</param>
    public static LoginSettings Read(Properties p, IReadOnlyCollection<string> listeners,
        IReadOnlyCollection<string?> betweenBrokers, string? ofControllers = null)
    {
        if (listeners.Count == 0 && ofControllers is null) return LoginSettings.None;
        var file = p.Try(() => JaasFile.Find(p, JavaOptions.OfKafka()), null);
        var settings = LoginSettings.None;
        foreach (var name in listeners)
        {
            var reader = new LoginReader(p, file, name);
            if (p.Try(reader.ReadListener, null) is not { } logins) continue;
            settings = settings with { Listeners = settings.Listeners.Add(name, logins) };
            if (betweenBrokers.Contains(name) && p.Try(() => reader.ReadOwn(logins.Offer), null) is { } own)
                settings = settings with { Own = settings.Own.Add(name, own) };
            settings = settings with { Keys = settings.Keys.Union(reader._keys) };
        }
        if (ofControllers is null) return settings;
        var toControllers = new LoginReader(p, file, ofControllers);
        var offer = settings.Listeners.GetValueOrDefault(ofControllers)?.Offer;
        if (p.Try(() => toControllers.ReadForControllers(offer), null) is { } login)
            settings = settings with { Own = settings.Own.Add(ofControllers, login) };
        return settings with { Keys = settings.Keys.Union(toControllers._keys) };
    }

    private ListenerLogins? ReadListener()
    {
        if (ReadMechanisms() is not [_, ..] offered) return null;
        foreach (var mechanism in offered) RefuseClasses(mechanism);
        var entries = offered.ToDictionary(mechanism => mechanism, EntryOf);
        var limits = offered.ToImmutableSortedDictionary(m => m, m => Number(MaxLifetime, m), StringComparer.Ordinal);
        var logins = new ListenerLogins(new LoginOffer(limits))
        {
            FailureDelayMs = (int)Number(FailureDelay),
            TimeoutMs = (int)Number(LoginKeys.Timeout),
            MaxFrameBytes = (int)Number(MaxFrame),
            Bearer = entries.TryGetValue(Mechanisms.Bearer, out var entry) ? ReadBearer(entry) : null,
        };
        return entries.TryGetValue(Mechanisms.Plain, out var plain) ? logins with { Passwords = Users(plain) } : logins;
    }

    private List<string> ReadMechanisms()
    {
        var key = KeyOf(Enabled.Name);
        var named = p.List(key, Enabled.Default!).Select(name => name.ToUpperInvariant()).Distinct().ToList();
        var offered = named.Where(Mechanisms.All.Contains).ToList();
        var choice = string.Join(", ", Mechanisms.All);
        if (p.Find(key) is not { } value)
            p.Report(key, $"the listener {listener} uses SASL, but {key} is missing: choose from {choice}");
        else if (offered.Count == 0 || named.Except(offered).Any(name => name != "GSSAPI"))
            p.Report(p.Invalid(key, value, $"a list of mechanisms from {choice}"));
        else if (offered.Count < named.Count)
            p.Warn(key, $"the listener {listener} doesn't offer GSSAPI, because brokers have no Kerberos");
        return offered;
    }

    /// <summary>A class of the operator's may refuse users whom this broker would let in.</summary>
    private void RefuseClasses(string mechanism)
    {
        foreach (var key in Classes.Select(name => KeyOf(name, mechanism)))
            if (p.Find(key) is { } name && !(name.StartsWith("org.apache.kafka.", StringComparison.Ordinal)
                && KnownClasses.Contains(name.Split('.')[^1])))
                p.Report(key, $"{key} is refused: brokers load no Java classes, and check logins only as Kafka's own "
                    + "handlers do. Remove the key only if you can do without that class");
    }

    private JaasEntry? EntryOf(string mechanism)
    {
        var (key, module) = (JaasKeyOf(mechanism), SaslLogin.ModuleOf(mechanism));
        var shortName = module.Split('.')[^1];
        _keys.Add(key);
        if (p.Find(key) is { } text)
            return JaasEntry.Parse(text, p.PlaceOf(key)) is var entry && entry.ShortName == shortName
                ? entry
                : throw new UserError($"{entry.Source}: the login module must be {module}");
        var own = file?.Section($"{listener.ToLowerInvariant()}.KafkaServer");
        return (own is [_, ..] ? own : file?.Section("KafkaServer"))?.FirstOrDefault(e => e.ShortName == shortName);
    }

    private ImmutableSortedDictionary<string, string> Users(JaasEntry? entry)
    {
        if (entry?.Users is { IsEmpty: false } users) return users;
        var key = JaasKeyOf(Mechanisms.Plain);
        throw new UserError($"{entry?.Source ?? p.PlaceOf(key)}: the listener {listener} offers PLAIN, but has no "
            + $"users. They stand in {SaslLogin.ModuleOf(Mechanisms.Plain)} required user_NAME=\"PASSWORD\";");
    }

    private BearerSettings ReadBearer(JaasEntry? entry)
    {
        const string Bearer = Mechanisms.Bearer;
        var key = KeyOf(Jwks.Name, Bearer);
        var url = p.Find(key) ?? throw new UserError($"{p.PlaceOf(key)} is missing: the listener {listener} offers "
            + $"{Bearer}, and needs the keys that sign its tokens. Brokers take no unsigned tokens");
        var keys = OAuthEndpoint.Parse(p.PlaceOf(key), url);
        if (!keys.IsFile) OAuthEndpoint.RefuseTlsOptions(entry);
        return new(keys)
        {
            Audiences = [.. p.List(KeyOf(Audience.Name, Bearer), "")],
            Issuer = p.Find(KeyOf(Issuer.Name, Bearer)),
            SubjectClaim = p.Text(KeyOf(SubjectClaim.Name, Bearer), SubjectClaim.Default!),
            ScopeClaim = p.Text(KeyOf(ScopeClaim.Name, Bearer), ScopeClaim.Default!),
            SkewSeconds = (int)Number(Skew, Bearer),
            RefreshMs = Number(JwksRefresh, Bearer),
            PauseMs = (Number(MinPause, Bearer), Number(MaxPause, Bearer)),
        };
    }

    private SaslLogin ReadOwn(LoginOffer offer)
    {
        _keys.Add(BetweenBrokers.Name);
        var mechanism = p.Find(BetweenBrokers.Name)?.ToUpperInvariant();
        if (mechanism is null || !offer.MaxLifetimesMs.ContainsKey(mechanism))
            throw new UserError($"{p.PlaceOf(BetweenBrokers.Name)} must be a mechanism of the listener {listener}, on "
                + $"which brokers log in to each other: {string.Join(", ", offer.MaxLifetimesMs.Keys)}");
        return LoginWith(mechanism);
    }

    /// <param name="offer">What the listener offers, or null if this node doesn't open it.</param>
    private SaslLogin ReadForControllers(LoginOffer? offer)
    {
        _keys.Add(ToControllers.Name);
        var mechanism = p.Find(ToControllers.Name)?.ToUpperInvariant();
        if (mechanism is not (Mechanisms.Plain or Mechanisms.Bearer)
            || offer?.MaxLifetimesMs.ContainsKey(mechanism) == false)
            throw new UserError($"{p.PlaceOf(ToControllers.Name)} must be {Mechanisms.Plain} or {Mechanisms.Bearer}, "
                + $"and a mechanism of the listener {listener}. SCRAM can't guard controllers, which keep its users");
        if (offer?.MaxLifetimesMs[mechanism] > 0)
            p.Warn(MaxLifetime.Name, $"{MaxLifetime.Name} doesn't apply to {listener}, whose logins aren't renewed");
        return LoginWith(mechanism);
    }

    private SaslLogin LoginWith(string mechanism) =>
        SaslLogin.Of(mechanism, EntryOf(mechanism), key => p.Find(KeyOf(key, mechanism)), JaasKeyOf(mechanism));

    private string JaasKeyOf(string mechanism) => $"{_prefix}{mechanism.ToLowerInvariant()}.{LoginKeys.Jaas}";

    private string KeyOf(string name, string? mechanism = null)
    {
        string[] prefixes = mechanism is null ? [_prefix] : [$"{_prefix}{mechanism.ToLowerInvariant()}.", _prefix];
        string[] keys = [.. prefixes.Select(prefix => prefix + name), name];
        _keys.UnionWith(keys);
        return keys.FirstOrDefault(key => p.Find(key) is not null, name);
    }

    private long Number(Setting row, string? mechanism = null) =>
        long.Parse(p.Find(KeyOf(row.Name, mechanism), row.Form!) ?? row.Default!, CultureInfo.InvariantCulture);
}
