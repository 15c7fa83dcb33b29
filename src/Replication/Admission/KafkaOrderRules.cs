using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Step = Reference.Kernel.Step<
    Reference.Replication.Admission.KafkaOrderState, Reference.Replication.Admission.KafkaOrderEffect>;

namespace Reference.Replication.Admission;

/// <summary>What a broker does itself while Apache Kafka's controller is in charge. That controller sends no eligible
/// leader replicas (ELR), and never clears the report of lost records in a broker's registration znode.</summary>
/// <remarks>Each step has at most one effect. The host reports its result before it begins anything else.</remarks>
internal class KafkaOrderRules(BrokerId me, Replica replica)
{
    public Step Take(KafkaOrderState s, KafkaOrderInput input) => input switch
    {
        KafkaCommandArrived i => OnCommand(s, i.Orders),
        CommandStatesRead i => new(s, [new AddElrs([.. i.States.Select(read => ElrFor(read.Order, read.Stored))])]),
        KafkaRequestApplied i => new(s, s.Clean == i.Mine ? [] : [new ReadOwnRegistration()]),
        OwnRegistrationRead i => OnRegistration(s, i.Own, i.Mine),
        OwnReplicasRead i => OnReplicas(s, i.Own, i.Replicas),
        StoredElrsRead i => OnElrs(s, i),
    };

    /// <summary>A leader whose ISR isn't full reads the ELR from the state znode, because it must empty the ELR once
    /// the ISR is large enough again.</summary>
    [Rule("CTRL-MIX-14")]
    protected virtual Step OnCommand(KafkaOrderState s, ImmutableArray<PartitionOrder> orders) =>
        orders.RemoveAll(order => order.State.Leader != me || order.State.Isr.Count >= order.Replicas.Length)
            is [_, ..] led ? new(s, [new ReadCommandStates(led)]) : new(s, []);

    /// <summary>The stored ELR counts only if the state znode has the leader epoch of the command.</summary>
    [Rule("CTRL-MIX-14")]
    protected virtual (PartitionId, BrokerSet) ElrFor(PartitionOrder order, PartitionState? stored) =>
        (order.Partition,
            stored?.LeaderEpoch == order.State.LeaderEpoch ? stored.Elr.Except(order.State.Isr) : order.State.Elr);

    /// <summary>A broker examines only its current registration. Once that reports nothing, the broker stops reading
    /// it. Kafka's controller has no use for the report of a restart, which would mislead a later one of ours.
    /// </summary>
    [Rule("CTRL-MIX-15")]
    protected virtual Step OnRegistration(KafkaOrderState s, RegisteredBroker own, BrokerEpoch mine)
    {
        if (own.Registration.IsAdmitted) return new(s with { Clean = own.Epoch }, []);
        return own.Epoch == mine ? new(s, [new ReadOwnReplicas(own)]) : new(s, [], "the registration has changed");
    }

    /// <summary>After a power failure the report covers every assigned partition, and otherwise the listed ones. A
    /// replica that may still lack records stays in the report. For the others, the stored ELR decides.</summary>
    [Rule("CTRL-MIX-15")]
    protected virtual Step OnReplicas(
        KafkaOrderState s, RegisteredBroker own, ImmutableArray<(PartitionId Id, ReplicaState? State)> assigned)
    {
        var report = own.Registration;
        var reported = assigned.Where(r => !report.TailKept || report.Lost.Contains(r.Id))
            .Select(r => new ReportedReplica(r.Id, r.State ?? WithoutLog(report.Lost.Contains(r.Id)))).ToList();
        var behind = reported.Where(r => replica.KeepsReport(r.State, []));
        var others = reported.Where(r => !replica.KeepsReport(r.State, []));
        return new(s, [new ReadStoredElrs(own, [.. behind.Select(r => r.Id)], [.. others])]);
    }

    /// <summary>A broker removes the partitions from its report that no longer need it. The report of a power failure
    /// goes only when no partition needs it.</summary>
    [Rule("CTRL-MIX-15")]
    protected virtual Step OnElrs(KafkaOrderState s, StoredElrsRead i)
    {
        var (own, report) = (i.Asked.Own, i.Asked.Own.Registration);
        var eligible = i.Asked.Replicas.Where((r, at) => replica.KeepsReport(r.State, i.Elrs[at])).Select(r => r.Id);
        var kept = i.Asked.Kept.Concat(eligible).ToImmutableSortedSet();
        if (kept.IsEmpty) return Rewrite(report.ClearedAt(own.Epoch));

        var lost = report.Lost.Partitions.RemoveAll(id => !kept.Contains(id));
        return lost.Length < report.Lost.Partitions.Length ? Rewrite(report with { Lost = new(lost) }) : new(s, []);

        Step Rewrite(BrokerRegistration rest) => new(s, [new RewriteOwnRegistration(rest, own.Version)]);
    }

    private ReplicaState WithoutLog(bool isLost) =>
        replica.Recover(ReplicaLog.Empty, new(1), cleanly: true, isIncomplete: isLost);
}
