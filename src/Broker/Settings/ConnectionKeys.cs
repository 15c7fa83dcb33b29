using System.Globalization;
using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>The limits on connections that have a structure, and those that would keep the operator out.</summary>
internal static class ConnectionKeys
{
    public const string PerIp = "max.connections.per.ip", Overrides = PerIp + ".overrides";

    private const string All = QuotaSettings.ConnectionsKey;

    public static readonly SettingForm OverridesForm = new("a list of pairs host:number",
        value => Pairs(value).All(pair => Addresses.IsHost(pair.Host) && pair.Limit is not null) ? value : null);

    public static ImmutableSortedDictionary<string, int> ReadOverrides(string value) =>
        ImmutableSortedDictionary<string, int>.Empty.SetItems(Pairs(value).Select(pair =>
            KeyValuePair.Create(pair.Host, int.Parse(pair.Limit!, CultureInfo.InvariantCulture))));

    /// <summary>Returns the parts of a key that gives one listener a limit, or null for any other key.</summary>
    public static (string Listener, string Key)? OfListener(string name) =>
        name.Split('.', 4) is ["listener", "name", var listener, (All or QuotaSettings.ConnectionRateKey) and var key]
            && listener == listener.ToLowerInvariant()
            ? (listener.ToUpperInvariant(), key)
            : null;

    /// <summary>Lists the limits under which nobody could connect to change them again, each with its reason.</summary>
    /// <param name="s">The settings of a broker.</param>
    /// <param name="brokers">The size of its cluster. Each of the others keeps up to four connections to it, to fetch,
    /// to probe and for transactions, and the controller two.</param>
    [Rule("SEC-QUOTA-8")]
    public static IEnumerable<(string Key, string Why)> LockOuts(BrokerSettings s, int brokers)
    {
        var taken = 2 + (4 * Math.Max(brokers - 1, 0));
        if (s.MaxConnectionsPerIp == 0 && s.MaxConnectionsPerIpOverrides.Values.All(limit => limit == 0))
            yield return (PerIp, $"{PerIp}=0 lets nobody connect, unless {Overrides} admits some host");
        if (s.OtherListeners.IsEmpty && s.MaxConnections <= taken) yield return TooFew(All, s.MaxConnections);
        foreach (var listener in new[] { s.InterBrokerListenerName, s.ControlPlaneListenerName }.OfType<string>())
            if (s.Quotas.LimitOf(listener, All) is var limit && limit <= taken)
                yield return TooFew(ListenerTls.PrefixOf(listener) + All, limit);

        (string, string) TooFew(string key, int limit) =>
            (key, $"{key}={limit} leaves no connection for an operator, because brokers may need {taken} themselves");
    }

    private static IEnumerable<(string Host, string? Limit)> Pairs(string value) =>
        from pair in value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        let colon = pair.LastIndexOf(':')
        select (pair[..Math.Max(colon, 0)].Trim().Trim('[', ']'), SettingForm.Int(0).Read(pair[(colon + 1)..]));
}
