using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Stands in for the controller and the ensemble in the worlds of one partition. It may elect any leader that
/// the controller's rules allow.</summary>
public class Oracle
{
    /// <summary>Returns the new ISR and the new eligible leader replicas (ELR) after a broker may have lost data. The
    /// broker is removed from both sets. As an exception, the sets stay unchanged if they contain no other
    /// broker.</summary>
    /// <remarks>This is the rule CTRL-REBOOT-1.</remarks>
    public virtual (BrokerSet Isr, BrokerSet Elr) AfterDataLoss(PartitionState stored, BrokerId broker)
    {
        if (stored.Isr.Union(stored.Elr).Count <= 1) return (stored.Isr, stored.Elr);
        var elr = stored.Elr.Remove(broker);
        return (stored.Isr.Count > 1 || !elr.IsEmpty ? stored.Isr.Remove(broker) : stored.Isr, elr);
    }

    /// <summary>Returns the state with which a broker is taken back that has led, or may have lost records.</summary>
    internal PartitionState Readmit(PartitionState stored, BrokerId broker, bool keptTail)
    {
        var (isr, elr) = keptTail ? (stored.Isr, stored.Elr) : AfterDataLoss(stored, broker);
        if (isr.IsEmpty) (isr, elr) = (elr, BrokerSet.Empty);
        return Next(stored, stored.Leader == broker ? BrokerId.None : stored.Leader, isr, elr);
    }

    /// <summary>Returns who may lead if registered: the ISR, or the ELR once all of the ISR is gone.</summary>
    internal static BrokerSet Candidates(PartitionState stored, BrokerSet registeredIsr) =>
        registeredIsr.IsEmpty ? stored.Elr : registeredIsr;

    internal static PartitionState Elect(PartitionState stored, BrokerId leader, BrokerSet registeredIsr, int minInSync)
    {
        var isr = registeredIsr.IsEmpty ? [leader] : registeredIsr;
        var elr = isr.Count >= minInSync ? BrokerSet.Empty : stored.Isr.Union(stored.Elr).Except(isr);
        return Next(stored, leader, isr, elr);
    }

    /// <summary>Carries out a leader's request on the stored state. Version −1 replaces any version.</summary>
    /// <param name="isLost">Whether a write is reported as failed even if it succeeds.</param>
    internal static (PartitionState Stored, ReplicaInput Answer) Serve(
        PartitionState stored, ReplicaEffect request, bool isLost) => request switch
        {
            WriteIsr w when w.ExpectedVersion == stored.Version || w.ExpectedVersion == -1 => (
                new(stored.Leader, w.LeaderEpoch, w.Isr, w.Elr, w.ControllerEpoch, stored.Version + 1),
                isLost ? new IsrWriteFailed(w.LeaderEpoch) : new IsrWritten(w.LeaderEpoch, stored.Version + 1)),
            WriteIsr w => (stored, new IsrWriteFailed(w.LeaderEpoch)),
            ReadState read => (stored, new StateRead(read.LeaderEpoch, stored)),
            _ => throw new InvalidOperationException($"the ensemble can't handle {request}"),
        };

    private static PartitionState Next(PartitionState stored, BrokerId leader, BrokerSet isr, BrokerSet elr) =>
        new(leader, stored.LeaderEpoch.Next, isr, elr, ControllerEpoch: 1, stored.Version + 1);
}
