using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>Handles UpdateFeatures. Any broker can do so, because the write is conditional on the feature epoch that it
/// validated.</summary>
internal sealed class FeatureRequests(BrokerCluster cluster, FeatureWatch watch, IClock clock)
{
    private const int PeerResponseMs = 5000;

    public async Task<UpdateFeaturesResponse> UpdateAsync(UpdateFeaturesRequest request)
    {
        await cluster.WaitForMetadataAsync().ConfigureAwait(false);
        var updating = UpdateOrExplainAsync(request);
        cluster.Background.Run(updating);
        return request.TimeoutMs <= 0 || await clock.IsDoneWithin(updating, request.TimeoutMs).ConfigureAwait(false)
            ? await updating.ConfigureAwait(false)
            : new() { Error = ErrorCode.RequestTimedOut, ErrorMessage = "The levels may still change." };
    }

    private async Task<UpdateFeaturesResponse> UpdateOrExplainAsync(UpdateFeaturesRequest request)
    {
        // If a feature is named twice, the last counts.
        FeatureChange[] changes = [.. request.Updates.GroupBy(u => u.Feature, (_, same) => ChangeOf(same.Last()))];
        try
        {
            var why = await cluster.Retry(client => ApplyAsync(client, changes, request.ValidateOnly))
                .ConfigureAwait(false);
            return why is null
                ? new() { Results = [.. changes.Select(change => new FeatureUpdateResult { Feature = change.Name })] }
                : new() { Error = ErrorCode.InvalidUpdateVersion, ErrorMessage = $"No feature has changed. {why}" };
        }
        catch (Exception e) when (EnsembleTroubles.IsDenial(e))
        {
            return new() { Error = ErrorCode.FeatureUpdateFailed, ErrorMessage = EnsembleTroubles.Explain(e) };
        }
    }

    private static FeatureChange ChangeOf(FeatureUpdate update) => new(update.Feature, update.Level,
        update.AllowDowngrade ? UpgradeType.SafeDowngrade : (UpgradeType)update.UpgradeType);

    /// <summary>Returns why the changes are refused, or null once they are in force on this broker.</summary>
    [Rule("CTRL-FEATURE-3")]
    private async Task<string?> ApplyAsync(ZooKeeperClient client, FeatureChange[] changes, bool validateOnly)
    {
        while (true)
        {
            var current = await watch.ReadAsync(client).ConfigureAwait(false);
            foreach (var change in changes)
                if (change.WhyInvalid(current, hasRoles: cluster.Settings.Node is not null) is { } invalid)
                    return $"Invalid update version {change.Level} for feature {Shortened(change.Name)}. {invalid}";

            var next = changes.Where(change => change.Name != MetadataVersion.Name)
                .Aggregate(current, (levels, change) => levels.With(change.Name, change.Level));
            if (next.Levels.SequenceEqual(current.Levels)) return null;
            var isUpgrade = next.Beyond(name => current.Levels.GetValueOrDefault(name)) is not null;
            if (isUpgrade && await WhyTooEarlyAsync(client, next).ConfigureAwait(false) is { } early) return early;
            if (validateOnly) return null;
            if (!await FeatureZnode.TryWriteAsync(client, next).ConfigureAwait(false)) continue;
            await watch.ReadAsync(client).ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>Truncates a feature name, so that the error message fits into a response.</summary>
    private static string Shortened(string name) => string.Concat(name.EnumerateRunes().Take(100));

    [Rule("CTRL-FEATURE-4")]
    private async Task<string?> WhyTooEarlyAsync(ZooKeeperClient client, FinalizedFeatures next)
    {
        var others = await Registrations.ReadAsync(client, except: cluster.Self).ConfigureAwait(false);
        var reasons = await Task.WhenAll([.. others.Select(other => WhyNotReadyAsync(new(other.Id), next))])
            .ConfigureAwait(false);
        var down = cluster.View.Topics.Values.SelectMany(partitions => partitions.Values).SelectMany(p => p.Replicas)
            .Except([cluster.Self.Value, .. others.Select(other => other.Id)]);
        return reasons.OfType<string>().FirstOrDefault()
            ?? down.Select(id => $"Broker {id} has replicas but is down, so nobody knows what it supports. "
                + "Start it, or move its partitions to other brokers.").FirstOrDefault();
    }

    private async Task<string?> WhyNotReadyAsync(BrokerId broker, FinalizedFeatures next)
    {
        try
        {
            using var connection = await cluster.Connect(broker, default).ConfigureAwait(false);
            using var deadline = new Deadline(clock, PeerResponseMs, connection.Dispose);
            var answer = await connection
                .Send(Apis.ApiVersions, new() { ClientSoftwareName = "reference", ClientSoftwareVersion = "1" })
                .ConfigureAwait(false);
            return next.Beyond(answer.MaxLevelOf) is { } level
                ? $"Broker {broker} doesn't support {level}. Upgrade or replace it first."
                : null;
        }
        catch (IOException e)
        {
            return $"Broker {broker} doesn't say what it supports ({e.Message}). Try again when it responds.";
        }
    }
}
