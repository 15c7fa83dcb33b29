using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>Answers ListConfigResources.</summary>
internal static class ConfigResources
{
    private const sbyte Topic = 2, Broker = 4, BrokerLogger = 8, ClientMetrics = 16, Group = GroupConfigs.ResourceType;

    private static readonly sbyte[] Types = [Topic, Broker, BrokerLogger, ClientMetrics, Group];

    public static ListConfigResourcesResponse List(ListConfigResourcesRequest request, short version,
        ClusterView view, IEnumerable<string> groups)
    {
        var types = version == 0 ? [ClientMetrics] : request.Types is [] ? Types : request.Types;
        if (types.Except(Types).Any()) return new() { Error = ErrorCode.UnsupportedVersion };
        return new()
        {
            Resources = [.. types.Distinct().SelectMany(
                type => type == Group ? groups : NamesOf(type, view),
                (type, name) => new ListedResource { Type = type, Name = name })],
        };
    }

    private static IEnumerable<string> NamesOf(sbyte type, ClusterView view) => type switch
    {
        Topic => view.Topics.Keys,
        Broker or BrokerLogger => view.Brokers.Keys.Select(id => $"{id}"),
        _ => [],
    };
}
