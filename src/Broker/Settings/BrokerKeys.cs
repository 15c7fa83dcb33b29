using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>The table of all keys of <c>server.properties</c>. The warnings at the start, DescribeConfigs and
/// <c>docs/reference/settings.md</c> all come from it.</summary>
internal static class BrokerKeys
{
    private static readonly Dictionary<string, BrokerKey> ObeyedByName = ObeyedKeys.All.ToDictionary(key => key.Name);

    public static readonly SettingTable Table =
        new([.. ObeyedKeys.All.Select(key => key.Row), .. Protections(), .. MeaninglessKeys.All()]);

    public static BrokerKey? Obeyed(string name) => ObeyedByName.GetValueOrDefault(name);

    /// <summary>Returns whether a value must stay hidden. A key that no row names exactly can hold anything, unless it
    /// is a listener's form of a known key.</summary>
    public static bool MayBeSecret(string name) =>
        Secrets.IsSecret(name) || Table.Find(WithoutListener(name)) is not { IsPattern: false };

    public static string WithoutListener(string name) =>
        name.Split('.', 4) is ["listener", "name", _, var key] ? key : name;

    private static Setting[] Protections() =>
    [
        Plugin("create.topic.policy.class.name", "a policy that checks new topics"),
        Plugin("alter.config.policy.class.name", "a policy that checks changes of settings"),
        Plugin("client.quota.callback.class", "quotas for clients"),
        Plugin("ssl.engine.factory.class", "TLS from a Java class"),
        Switch("zookeeper.ssl.crl.enable", "a check for revoked certificates (security)"),
        Switch("zookeeper.ssl.ocsp.enable", "a check for revoked certificates (security)"),
        Switch("remote.log.storage.system.enable", "tiered storage"),
        Switch("zookeeper.metadata.migration.enable", "a migration to KRaft") with { Advice = "Remove the key" },
    ];

    private static Setting Plugin(string name, string protection) =>
        Setting.Protection(name, protection, Setting.IsSet);

    private static Setting Switch(string name, string protection) =>
        Setting.Protection(name, protection, Setting.IsTrue) with { Default = "false", Form = SettingForm.Flag };
}
