using System.Globalization;
using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>
/// Detects the Apache Kafka clusters that our brokers can't join safely. It only reads from ZooKeeper.
/// </summary>
[Rule("CTRL-MIX-17")]
internal static class MixCheck
{
    public const string KRaft = "the cluster is migrating to KRaft, whose controller ignores the ISRs that this broker "
        + "writes to the ensemble. Revert the migration, which ends with deleting /controller and /migration";

    private const string ProtocolKey = "inter.broker.protocol.version";

    /// <summary>
    /// Returns the reasons why a broker with these settings must not start, one per line, or null if it may.
    /// </summary>
    public static async Task<string?> WhyRefusedAsync(ZooKeeperClient client, BrokerSettings settings)
    {
        var tooOld = await WhyTooOldAsync(client, settings).ConfigureAwait(false);
        var isMigrating = await client.ExistsAsync("/migration").ConfigureAwait(false) is not null;
        return isMigrating ? $"{KRaft}\n{tooOld}".TrimEnd() : tooOld;
    }

    /// <summary>
    /// Returns <c>inter.broker.protocol.version=…</c> if that version is too old for a mixed cluster, or else null.
    /// </summary>
    public static string? OldProtocol(BrokerSettings settings) =>
        settings.FileValues.GetValueOrDefault(ProtocolKey) is { } version && !NamesEpochs(version)
            ? $"{ProtocolKey}={Properties.Shown(version)}"
            : null;

    private static async Task<string?> WhyTooOldAsync(ZooKeeperClient client, BrokerSettings settings)
    {
        if (OldProtocol(settings) is not { } old) return null;

        // With a very old protocol, Kafka's registrations have our JSON version, but never our key "directory".
        var others = await Registrations.ReadAsync(client, new(settings.BrokerId)).ConfigureAwait(false);
        return others.FindAll(other => other.Registration.Directory == "") is [var kafka, ..]
            ? $"broker {kafka.Id} is Apache Kafka's, and with {old} its fetches "
                + "name no broker epoch, so it couldn't follow this broker. Set 3.9 on all brokers first"
            : null;
    }

    /// <summary>
    /// Returns whether followers send their broker epoch under this inter-broker protocol. That needs Fetch version 15,
    /// which came with 3.5-IV1.
    /// </summary>
    private static bool NamesEpochs(string version) => version.Split('.', '-') is not [var first, var second, ..]
        || !int.TryParse(first, CultureInfo.InvariantCulture, out var major)
        || !int.TryParse(second, CultureInfo.InvariantCulture, out var minor)
        || ((major, minor).CompareTo((3, 5)) >= 0 && version != "3.5-IV0");
}
