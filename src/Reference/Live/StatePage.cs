using System.Text.Json.Nodes;
using Reference.Worlds.Live;
using Reference.Zab;

namespace Reference.Live;

/// <summary>Reads parts of the JSON that an admin port serves at <c>/state</c>.</summary>
internal static class StatePage
{
    public static IEnumerable<JsonNode> Items(this JsonNode? parent, string name) =>
        parent?[name]?.AsArray().OfType<JsonNode>() ?? [];

    public static string PartitionName(JsonNode item) => $"{item["topic"]}-{item["partition"]}";

    /// <summary>Parses the state of an ensemble server's transaction log. The input is the <c>broadcast</c> section of
    /// the JSON that the server's admin port serves at <c>/state</c>.</summary>
    public static LogCopy History(int id, JsonNode broadcast)
    {
        var role = (string?)broadcast["phase"] != nameof(Phase.Broadcast) ? CopyRole.Waits
            : (int?)broadcast["leader"] == id ? CopyRole.Leads
            : CopyRole.Follows;
        var epoch = (int)broadcast["currentEpoch"]!;
        return new(id, role, epoch, [.. broadcast.Items("epochEnds").Select(Transaction).Where(end => end.Number > 0)],
            Transaction(broadcast["syncedZxid"]!), Transaction(broadcast["committedZxid"]!),
            (int)broadcast["syncedEpoch"]! == epoch);
    }

    /// <summary>Reads the state of a partition's replica from one item of the JSON array <c>replicas</c>.</summary>
    public static LogCopy Replica(int id, JsonNode replica)
    {
        var role = (string?)replica["phase"] switch
        {
            nameof(Replication.Replicas.ReplicaPhase.Leading) => CopyRole.Leads,
            nameof(Replication.Replicas.ReplicaPhase.Fetching) => CopyRole.Follows,
            _ => CopyRole.Waits,
        };
        var epochs = replica.Items("leaderEpochs").ToList();
        var boundaries = epochs.Select(epoch => epoch["startOffset"]).Append(replica["logEndOffset"]);
        LogPosition[] ends = [.. boundaries.Select(RecordBefore).Where(end => end.Number > 0).Distinct()];
        return new(id, role, (int?)replica["leaderEpoch"] ?? ends.LastOrDefault(LogPosition.None).Epoch, ends,
            RecordBefore(replica["flushedOffset"]), RecordBefore(replica["highWatermark"]), Term: Term(replica));

        LogPosition RecordBefore(JsonNode? offset) =>
            epochs.FindLast(epoch => (long)epoch["startOffset"]! < (long)offset!) is { } found
                ? new((int)found["epoch"]!, (long)offset!)
                : LogPosition.None;
    }

    private static PartitionStatus? Term(JsonNode replica)
    {
        if ((int?)replica["leader"] is not { } leader) return null;
        return new((int)replica["stateVersion"]!, leader, Ids("replicas"), Ids("isr"), Ids("eligibleLeaderReplicas"),
            (int)replica["minInSyncReplicas"]!);

        int[] Ids(string name) => [.. replica.Items(name).Select(id => (int)id)];
    }

    private static LogPosition Transaction(JsonNode hex)
    {
        var zxid = new Zxid(Convert.ToInt64((string?)hex, 16));
        return new(zxid.Epoch, zxid.Counter);
    }
}
