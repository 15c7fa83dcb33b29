using Reference.Replication;
using Reference.Replication.Controllers;
using WriteIsr = Reference.Replication.Replicas.WriteIsr;

namespace Reference.Worlds.Nodes;

/// <summary>What brokers read and write in the metadata store, besides their controllers and registrars.</summary>
internal static class BrokerZnodes
{
    public static PartitionState? StateOf(this MetadataStore store, PartitionId partition) =>
        store.Read(MetadataKey.Partition(partition)).Node is { Value: PartitionEntry entry } node
            ? entry.State with { Version = node.Version }
            : null;

    public static int ControllerEpoch(this MetadataStore store) =>
        store.Read(MetadataKey.ControllerEpoch).Node?.Value is ControllerEpochZnode znode ? znode.Epoch : 0;

    public static SetEntry IsrWrite(PartitionId partition, BrokerId leader, WriteIsr w) => new(
        MetadataKey.Partition(partition),
        new PartitionEntry(w.StateOf(leader)),
        w.ExpectedVersion);

    /// <summary>The note by which a leader tells the controller that it has changed an ISR.</summary>
    public static CreateEntry IsrNote(PartitionId partition, long number) =>
        new(MetadataKey.IsrChange($"isr_change_{number}"), new PartitionList([partition]));
}
