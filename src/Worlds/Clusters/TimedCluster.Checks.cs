using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using static Reference.Worlds.Clusters.TimedClusterSetup;

namespace Reference.Worlds.Clusters;

/// <summary>The deadlines, and the invariants that concern more than one node.</summary>
internal sealed partial record TimedCluster
{
    private const int Overdue = -1, ReturnTicks = 3, PromisedTicks = 3 * LagTicks;
    private const ulong NewLeaderAcknowledges = 1, NewController = 2, Rejoined = 4, Truncated = 8;

    /// <summary>The ticks until the deadline of the last change, which is the end of the tick in which this is 0.
    /// </summary>
    private int _ticksLeft;

    /// <summary>A broker's first refused connection looks like a dead controller, so it may evict one.</summary>
    private bool _mayEvict;

    [NotInFingerprint("a run ends when an invariant is broken")]
    private Breach? _breach;

    private BrokerSet Healthy => _outage == Outage.Cuts ? _majority : All.Remove(Id(_victim));

    private bool MustSettle => !IsSick && (_outage != Outage.Cuts || !_majority.IsEmpty);

    /// <summary>The ticks that recovery may take. spec/invariants.md explains the sums.</summary>
    private int Deadline => (_outage, IsController: ControllerId == Id(_victim)) switch
    {
        _ when Setup.Faults > 1 => ReturnTicks + PromisedTicks,
        (Outage.None, _) => ReturnTicks,
        (Outage.Cuts, _) => PromisedTicks,
        (Outage.Kill, _) => 1,
        (Outage.PowerLoss or Outage.Freeze or Outage.CutOff, IsController: true) => Setup.SessionTicks + 1,
        (Outage.Isolation, IsController: true) => Controller.PatientRounds + LagTicks + 2,
        (Outage.Hiding or Outage.Silence, IsController: true) => PromisedTicks,
        _ => LagTicks + 2,
    };

    private PartitionHistory History => new(
        [.. _replicas.Select((node, i) => new HistoryReplica(ReplicaOf(i), node.Value.Disk.Records!, IsRunning(i)))],
        Stored!, All.Where(id => ReplicaOf(id.Value - 1).Lead is not null)
            .GroupBy(id => ReplicaOf(id.Value - 1).EnteredEpoch)
            .ToImmutableSortedDictionary(leaders => leaders.Key, leaders => BrokerSet.Of(leaders)),
        [.. _acknowledged], [], 0, 0);

    private void CheckDeadline()
    {
        if (_ticksLeft > 0 || !MustSettle) return;
        Check(ClusterProgress.HealthyReplicasCommit, (_isServed ? 0 : 1, 0), () => Missed(
            "Two healthy brokers commit nothing.", "Yet the client's record isn't acknowledged."));
        var unfinished = Unfinished();
        Check(ClusterProgress.FailoversEnd, unfinished is null, () => Missed("A failover doesn't end.", unfinished!));
    }

    /// <summary>Says what clients would still find wrong with the cluster, besides its writes.</summary>
    private string? Unfinished()
    {
        var stored = Stored!;
        if (ControllerId is not { } controller || !ReachesEnsemble(controller.Value - 1))
            return "Yet no broker that reaches the ensemble is the controller.";
        foreach (var id in All)
        {
            var (i, replica) = (id.Value - 1, ReplicaOf(id.Value - 1));
            if (replica.Lead is not null && id != stored.Leader && ReachesEnsemble(i))
                return $"Yet broker {id} still leads an old epoch.";
            if (i == _victim || (_outage == Outage.Cuts && !IsWellConnected(i))) continue;
            if (_brokers[i].Leader != stored.Leader) return $"Yet broker {id} doesn't name the leader to clients.";
            if (!stored.Isr.Contains(id)) return $"Yet broker {id} isn't in the ISR.";
            if (_acknowledged.Any(promise => promise.Offset >= replica.HighWatermark))
                return $"Yet broker {id} doesn't know that an acknowledged record is committed.";
        }
        PartitionId[] others =
            [.. Setup.IsBusy ? PartitionsOf(BusyTopic) : [], .. HasNewTopic ? PartitionsOf(NewTopic) : []];
        return others.Where(id => !IsLed(id)).Select(id => $"Yet the partition {id} has no leader that answers.")
            .FirstOrDefault();
    }

    private bool IsWellConnected(int i) => ReachesEnsemble(i) && _graph.Connects(i, ControllerId!.Value.Value - 1)
        && Stored!.Leader is { Value: > 0 } leader && _graph.Connects(i, leader.Value - 1);

    /// <summary>An unresponsive controller may lead partitions whose replicas aren't simulated, since only followers
    /// would report it.</summary>
    private bool IsLed(PartitionId id) => Store.StateOf(id)?.Leader is { Value: > 0 } leader
        && (AnswersClients(leader.Value - 1) || leader == ControllerId);

    private Verdict Missed(string headline, string fact) => new(headline,
        new($"{Words.Capital(Healthy.FullNames())} reach each other and the ensemble.", "Their deadline has passed."),
        new(fact, $"The ensemble stores {Stored}.", Diagram.Ensemble));

    /// <param name="change">A transaction of the ensemble.</param>
    /// <param name="writer">The broker whose controller or registrar has written it, if any.</param>
    private void CheckStore(StoreChange change, int writer)
    {
        _breach ??= Breach.Of(change.Judge(_cores.Checks));
        var (was, now, controller) = (change.Before.StateOf(Partition), Stored, ControllerIn(change.Before));
        if (was is not null && now is not null && was != now) CheckPartition(was, now, writer);
        if (controller == ControllerId) return;

        CheckIsInTime("Yet the controller still changes.");
        Note(Size, () => ControllerId is { } id ? $"has controller {id}" : $"loses controller {controller}");
        if (controller is not { } old) Reached |= NewController;
        else if (writer != _victim || old == Id(writer)) return;
        else if (_mayEvict) _mayEvict = false;
        else CheckRoles(writer, [old], BrokerSet.Empty, "as the controller");
    }

    private void CheckPartition(PartitionState was, PartitionState now, int writer)
    {
        Note(Size, () => $"stores “{PartitionText.Label(now)}”, ISR {now.Isr.Numbers()}");
        if (now.Isr.Count == Size && was.Isr.Count < Size) Reached |= Rejoined;
        Check(ClusterInvariants.NewLeadersWereInSync, (was, now.Leader),
            () => ClusterWorld.IneligibleLeader(Diagram, was, now));
        var history = History;
        Check(PartitionHistory.StoredEpochNeverGoesBack, (history with { Stored = was }, history),
            () => PartitionVerdicts.Overwritten(Diagram, was, now));
        CheckRoles(writer, was.Isr, now.Isr, "from the ISR");
        CheckIsInTime("Yet the leader epoch or the ISR still changes.");
    }

    private void CheckIsInTime(string fact) => Check(ClusterProgress.FailoversEnd,
        _ticksLeft != Overdue || !MustSettle, () => Missed("A failover doesn't end.", fact));

    private void CheckRoles(int writer, BrokerSet had, BrokerSet has, string role)
    {
        if (writer == Nobody || writer != _victim || IsSick) return;
        Check(ClusterProgress.HealthyBrokersKeepTheirRoles, (had, has, Healthy),
            () => ReachWorld.RoleLost(writer, had.Except(has).First(Healthy.Contains), role));
    }

    private void CheckReplicas(int i, ReplicaNode before)
    {
        var (was, now) = (before.State, ReplicaOf(i));
        if (now.Log.End < was.Log.End) Reached |= Truncated;
        if (now.Log.End != was.Log.End) Note(i, () => $"has {_replicas[i].Value.Disk.Records!.Names()}");
        if (now.Lead is null && was.Lead is not null) Note(i, () => "stops leading");
        var history = History;
        foreach (var invariant in PartitionHistory.Invariants)
            Check(invariant, history, () => new PartitionVerdicts(Diagram, history).Of(invariant.Rule));
    }

    private void Check<T>(Invariant<T> invariant, T facts, Func<Verdict> verdict)
    {
        if ((_cores.Checks.IsEmpty || _cores.Checks.Contains(invariant.Rule)) && !invariant.Holds(facts))
            _breach ??= new(invariant.Rule, invariant.Claim, verdict());
    }
}
