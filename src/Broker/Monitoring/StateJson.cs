using System.Text.Json.Nodes;
using Reference.Broker.Partitions;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;

namespace Reference.Broker.Monitoring;

/// <summary>Describes the state of a broker as JSON, for the page <c>/state</c> of the admin port.</summary>
public static class StateJson
{
    public static JsonObject Of(RegistrarState s) => new()
    {
        ["phase"] = s.Phase.ToString(),
        ["clusterId"] = s.Cluster,
        ["session"] = $"0x{s.Session:x}",
        ["brokerEpoch"] = s.Epoch.Value,
    };

    public static JsonObject Of(ControllerState s) => new()
    {
        ["phase"] = s.Phase.ToString(),
        ["controllerEpoch"] = s.Epoch,
        ["registeredBrokers"] = Of(s.Brokers.Keys),
        ["unreachableBrokers"] = Of(s.Doubted),
        ["stoppingBrokers"] = Of(s.ShuttingDown),
        ["writesInFlight"] = s.Writes.Count,
        ["partitions"] = s.Partitions.ToJson(p => Of(p.Key, p.Value.Replicas, p.Value.State)),
    };

    public static JsonObject Of(Traffic traffic, DurationSummary? produceRequests) => new()
    {
        ["recordsIn"] = traffic.RecordsIn,
        ["recordsOut"] = traffic.RecordsOut,
        ["produceRequests"] = produceRequests?.Count ?? 0,
        ["produceMs"] = produceRequests?.SumMs ?? 0,
    };

    public static JsonObject Of(PartitionReport replica)
    {
        var json = Of(replica.Id, replica.State);
        json["logBytes"] = replica.LogBytes;
        return json;
    }

    public static JsonObject Of(PartitionId id, ReplicaState s)
    {
        var json = Of(id, s.Replicas, s.Partition);
        json["phase"] = s.Phase.ToString();
        json["logStartOffset"] = s.Log.Start;
        json["flushedOffset"] = s.Log.Flushed;
        json["highWatermark"] = s.HighWatermark;
        json["logEndOffset"] = s.Log.End;
        json["minInSyncReplicas"] = s.MinInSync;
        json["mayLackRecords"] = s.MayLackRecords || s.IsIncomplete;
        json["leaderEpochs"] = s.Log.Epochs.Entries
            .ToJson(e => new JsonObject { ["epoch"] = e.Epoch.Value, ["startOffset"] = e.StartOffset });
        json["followers"] = s.Lead?.Followers
            .ToJson(f => new JsonObject { ["id"] = f.Broker.Value, ["logEndOffset"] = f.EndOffset });
        return json;
    }

    public static JsonObject Of(Group group) => new()
    {
        ["name"] = group.Name,
        ["phase"] = group.Status.State,
        ["type"] = group.Status.Type,
        ["generation"] = group.Kind is ConsumerGroup g ? g.Epoch : group.Generation,
        ["protocol"] = group.Protocol,
        ["leader"] = group.Leader,
        ["members"] = group.Kind.Clients(group)
            .ToJson(m => new JsonObject { ["id"] = m.Id, ["clientId"] = m.ClientId, ["host"] = m.ClientHost }),
        ["offsets"] = group.Offsets.ToJson(o =>
            new JsonObject { ["topic"] = o.Key.Topic, ["partition"] = o.Key.Partition, ["offset"] = o.Value.Offset }),
    };

    private static JsonObject Of(PartitionId id, IEnumerable<BrokerId> replicas, PartitionState? state) => new()
    {
        ["topic"] = id.Topic,
        ["partition"] = id.Partition,
        ["replicas"] = Of(replicas),
        ["leader"] = state?.Leader.Value,
        ["leaderEpoch"] = state?.LeaderEpoch.Value,
        ["stateVersion"] = state?.Version,
        ["isr"] = Of(state?.Isr),
        ["eligibleLeaderReplicas"] = Of(state?.Elr),
    };

    private static JsonArray? Of(IEnumerable<BrokerId>? brokers) => brokers?.ToJson(broker => broker.Value);
}
