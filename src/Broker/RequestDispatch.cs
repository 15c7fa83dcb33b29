using Microsoft.Extensions.Logging;
using Reference.Broker.Access;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Partitions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker;

/// <summary>Passes each request to the part of the broker that handles it, for example to the controller.</summary>
public sealed class RequestDispatch : IRequestHandler
{
    private readonly RequestRow?[] _rows = new RequestRow?[(int)Apis.All[^1].Key + 1];
    private readonly TopicIdGate? _gate;

    /// <summary>Serves the requests that these parts can handle, which leaves out transactions, for example.</summary>
    public RequestDispatch(BrokerCluster cluster, IPartitions partitions, ControllerHost controller,
        TopicCreation creation, ConfigDescription configs, ConfigAlteration alteration, ProducerIds producers,
        GroupApis groups, ConsumerZnodes znodes, ILogger log)
    {
        RequestTable table = new(cluster, partitions, controller, creation, configs, alteration, producers, groups,
            znodes, new(cluster, partitions, controller, log), inner: null);
        _gate = new(new RequestDispatch(table), cluster) { Refused = (partitions as HostedPartitions)?.Refusals };
    }

    /// <summary>Expects requests that have passed a <see cref="TopicIdGate"/>.</summary>
    internal RequestDispatch(RequestTable table)
    {
        foreach (var row in table.Rows()) _rows[(int)row.Key] = row;
    }

    /// <inheritdoc/>
    public ValueTask<Message?> Handle(Api api, Message request, Caller caller) => _gate?.Handle(api, request, caller)
        ?? RowOf(api.Key)?.Handle(request, caller)
        ?? ValueTask.FromException<Message?>(RequestTable.Unsupported(api));

    internal RequestRow? RowOf(ApiKey key) => _rows[(int)key];
}
