using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using LogExtent = Reference.Replication.Controllers.LogExtent;

namespace Reference.Broker.Partitions;

/// <summary>Gathers what the response to one LeaderAndIsr request tells the controller about logs and disks.</summary>
internal sealed class LeaderAndIsrResponseBuilder(HostedPartitions host, LogFolders folders)
{
    private readonly List<ReportedLog> _logs = [];
    private readonly List<ReportedFolder> _folders = [];

    /// <summary>Returns one partition's error code for the response, and collects the state of its log and
    /// disk.</summary>
    [Rule("CTRL-DISK-4")]
    public ErrorCode Of(PartitionId id, LeaderAndIsrPartition order, ErrorCode result)
    {
        var (partition, me) = (host.Find(id), host.Cluster.Self.Value);
        var hasRefusedLead = order.Leader == me && partition?.State.Lead is null;
        host.Statistics.RejectedLeaderships.Note(id, hasRefusedLead ? result : ErrorCode.None);
        if (partition?.IsDiskFull ?? folders.Offline.Contains(id))
            _folders.Add(new() { Topic = id.Topic, Index = id.Partition, IsOffline = partition is null });
        if (partition is null) return result;
        if (NeedsLog(result, partition)) _logs.Add(ToWire(id, LogExtent.Of(partition.State, partition.LostBelow)));

        // Report a full disk as KAFKA_STORAGE_ERROR. Kafka's controller, and that of our older releases, removes a
        // replica from the ISR only for this error.
        var holdsUpOthers = partition.IsDiskFull && order.Isr.Length > 1 && order.Isr.Contains(me);
        return result == ErrorCode.None && holdsUpOthers ? ErrorCode.KafkaStorageError : result;
    }

    public LeaderAndIsrResponse ResponseWith(PartitionError[] partitions) =>
        new() { Partitions = partitions, Logs = [.. _logs], Folders = [.. _folders] };

    [Rule("CTRL-LEAD-11"), Rule("CTRL-DISK-3")]
    private static bool NeedsLog(ErrorCode result, HostedPartition partition) =>
        (result is ErrorCode.StaleControllerEpoch or ErrorCode.KafkaStorageError
            && partition.Log.TopicId == partition.CommandedId.ToTopicUuid())
        || (result == ErrorCode.None && partition.State.Partition?.Leader == BrokerId.None);

    private static ReportedLog ToWire(PartitionId id, LogExtent log) => new()
    {
        Topic = id.Topic,
        Index = id.Partition,
        Start = log.Start,
        End = log.End,
        Committed = log.Committed,
        LostBelow = log.LostBelow,
        IsIncomplete = log.IsIncomplete,
        KnownEpoch = log.KnownEpoch.Value,
        CurrentEpoch = log.CurrentEpoch.Value,
        Epochs = [.. log.Epochs.Entries.Select(entry =>
            new ReportedEpoch { Epoch = entry.Epoch.Value, StartOffset = entry.StartOffset })],
    };
}
