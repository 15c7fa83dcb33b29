using Reference.Wire.Messages;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class shows and changes the cluster's feature levels.</summary>
public sealed partial class AdminClient
{
    /// <summary>Returns the lowest id of a broker that supports features, or else the lowest broker id. A broker
    /// applies an update before it responds, so always asking the same one gives read-your-writes.</summary>
    internal async Task<int> FindFeatureBrokerAsync()
    {
        // The list of controllers also has those that are down.
        if (cluster.AsksControllers)
            return (await Retry(() => cluster.RefreshAsync([]), m => m.ControllerId < 0).ConfigureAwait(false))
                .ControllerId;
        int[] brokers = [.. (await MetadataAsync([]).ConfigureAwait(false)).Brokers.Select(b => b.NodeId).Order()];
        foreach (var broker in brokers)
            if ((await DescribeFeaturesAsync(broker).ConfigureAwait(false)).SupportedFeatures.Length > 0) return broker;
        return brokers.FirstOrDefault(-1);
    }

    internal Task<ApiVersionsResponse> DescribeFeaturesAsync(int broker) =>
        AskBroker(broker, Apis.ApiVersions, new() { ClientSoftwareName = "reference", ClientSoftwareVersion = "1" });

    internal Task<UpdateFeaturesResponse> UpdateFeaturesAsync(int broker, FeatureUpdate[] updates, bool validateOnly) =>
        AskBroker(broker, Apis.UpdateFeatures,
            new() { Updates = updates, ValidateOnly = validateOnly, TimeoutMs = timeoutMs });
}
