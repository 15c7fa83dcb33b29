using System.Globalization;
using Reference.Hosting;
using Reference.Replication.Quotas;

namespace Reference.Broker.Settings;

/// <summary>The settings of <c>server.properties</c> for quotas and for rates of connections.</summary>
internal sealed record QuotaSettings
{
    public const string ConnectionRateKey = "max.connection.creation.rate", ConnectionsKey = "max.connections";

    public Windows OfClients { get; init; } = new(11, 1000);

    public Windows OfMutations { get; init; } = new(11, 1000);

    /// <summary>The most connections that the broker accepts in a second.</summary>
    public int ConnectionRate { get; init; } = int.MaxValue;

    /// <summary>The limits of single listeners, by their names and the key without its prefix.</summary>
    public ImmutableDictionary<(string Listener, string Key), int> OfListeners { get; init; } = [];

    public int LimitOf(string? listener, string key) =>
        OfListeners.GetValueOrDefault((listener ?? "", key), int.MaxValue);

    public QuotaSettings With(string listener, string key, string limit) => this with
    {
        OfListeners = OfListeners.SetItem((listener, key), int.Parse(limit, CultureInfo.InvariantCulture)),
    };

    /// <summary>Adds the limits that the file gives to single listeners.</summary>
    public QuotaSettings WithListeners(Properties p, IEnumerable<BrokerListener> listeners) => this with
    {
        OfListeners = (
            from listener in listeners
            from key in (string[])[ConnectionsKey, ConnectionRateKey]
            let limit = p.Int($"listener.name.{listener.Name.ToLowerInvariant()}.{key}", int.MaxValue)
            where limit < int.MaxValue
            select KeyValuePair.Create((listener.Name, key), limit)).ToImmutableDictionary(),
    };
}
