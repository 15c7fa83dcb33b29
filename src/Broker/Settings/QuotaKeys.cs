using Reference.Hosting;
using static Reference.Broker.Settings.QuotaSettings;

namespace Reference.Broker.Settings;

/// <summary>The keys of <see cref="QuotaSettings"/>.</summary>
internal static class QuotaKeys
{
    private const int MaxWindows = 1000, MaxWindowSeconds = 86_400;

    public static BrokerKey[] All() =>
    [
        Key("quota.window.num", MaxWindows, q => q.OfClients.Count,
            (q, n) => q with { OfClients = q.OfClients with { Count = n } },
            "Over how many windows the rates of quotas are measured."),
        Key("quota.window.size.seconds", MaxWindowSeconds, q => q.OfClients.Ms / 1000,
            (q, n) => q with { OfClients = q.OfClients with { Ms = n * 1000L } }, "The length of such a window."),
        Key("controller.quota.window.num", MaxWindows, q => q.OfMutations.Count,
            (q, n) => q with { OfMutations = q.OfMutations with { Count = n } },
            "How many windows' worth of `controller_mutation_rate` a client may use at once."),
        Key("controller.quota.window.size.seconds", MaxWindowSeconds, q => q.OfMutations.Ms / 1000,
            (q, n) => q with { OfMutations = q.OfMutations with { Ms = n * 1000L } }, "The length of such a window."),
        Key(ConnectionRateKey, int.MaxValue, q => q.ConnectionRate, (q, n) => q with { ConnectionRate = n },
            "The most connections that the broker accepts in a second.", min: 0) with { IsDynamic = true },
        .. ((string[])[ConnectionsKey, ConnectionRateKey]).Select(key => new BrokerKey(
            Setting.Obeyed($"listener.name.*.{key}", null, $"Like `{key}`, for one listener."), null, null)
        {
            IsDynamic = true,
        }),
    ];

    private static BrokerKey Key(string name, int max, Func<QuotaSettings, long> of,
        Func<QuotaSettings, int, QuotaSettings> with, string meaning, int min = 1) =>
        ObeyedKeys.Number(name, SettingForm.Int(min, max), s => of(s.Quotas),
            (s, n) => s with { Quotas = with(s.Quotas, (int)n) }, meaning);
}
