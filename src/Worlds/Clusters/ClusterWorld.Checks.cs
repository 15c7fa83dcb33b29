using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;

namespace Reference.Worlds.Clusters;

/// <summary>Checks the invariants of the controllers, of the ensemble's data, and of the whole simulated
/// cluster.</summary>
public sealed partial record ClusterWorld
{
    private ImmutableArray<string> CheckedIds => _setup.Partition.CheckedIds;

    private ClusterWorld CheckStore(StoreChange change)
    {
        var (before, after) = (change.Before, change.After);
        var broken = _broken ?? Breach.Of(change.Judge(CheckedIds, rule => ExplainStore(rule, before, after)));
        if (StateOf(before) is { } was && StateOf(after) is { } now)
            broken ??= Check(ClusterInvariants.NewLeadersWereInSync, (was, now.Leader),
                _ => IneligibleLeader(Diagram, was, now));
        else if (StateOf(after) is { } first)
            broken ??= Check(ClusterInvariants.NewPartitionsOutliveADisk,
                (first, _setup.FirstReplicas.Length, _setup.Partition.MinInSync), _ => OnlyCandidate(first));
        var reached = _reached;
        if (ControllerEpochIn(after) > ControllerEpochIn(before) && ControllerEpochIn(before) > 0) reached |= Goal(0);
        if (StateOf(after)?.Leader == BrokerId.None) reached |= Goal(5);
        var world = this with { _broken = broken, _reached = reached };
        return _setup.Reassignments == 0 ? world : world.CheckMove(before, after);
    }

    private static int ControllerEpochIn(MetadataStore store) => store.ControllerEpoch();

    /// <summary>Checks the partition state in a controller's LeaderAndIsr request against the state that is stored in
    /// ZooKeeper.</summary>
    /// <remarks>A replaced controller isn't checked, because its successor may have deleted the topic.</remarks>
    private ClusterWorld CheckCommand(Send send)
    {
        if (send.Request is not LeaderAndIsr { Partitions: [var order] } request) return this;
        if (_broken is not null || request.ControllerEpoch != ControllerEpochIn(Stored)) return this;
        var broken = Check(ClusterInvariants.CommandsFollowTheStore, (order.State, StateOf(Stored)),
            _ => UnstoredCommand(send, order.State));
        return broken is null ? this : this with { _broken = broken };
    }

    /// <summary>Checks that a broker deleted its log only if the topic is being deleted, or has moved away.</summary>
    private ClusterWorld CheckDeletion(int i)
    {
        var isWanted = Stored.Entries.ContainsKey(MetadataKey.Partition(Partition))
            && !Stored.Entries.ContainsKey(MetadataKey.Deletion(Partition.Topic))
            && (_setup.Reassignments == 0 || IsCandidate(i));
        var broken = _broken ?? Check(ClusterInvariants.LogsAreDeletedOnlyWithTheirTopic, isWanted, _ => LogDeleted(i));
        return this with { _broken = broken };
    }

    /// <summary>Checks the invariants after a simulated event. The checks of the replicas work with their own copy of
    /// ZooKeeper's data: the partition state and the broker registrations. This method brings that copy up to date
    /// first.</summary>
    private ClusterWorld FinishMove(ClusterWorld before)
    {
        var (brokers, now) = (_brokers, _now);
        var store = ReferenceEquals(_stored, _store.Value.Store) ? _store : _caches.Stores.Of(new(_stored));
        for (var i = 0; i < now.Length; i++)
        {
            if (ReferenceEquals(now[i], brokers[i].Value)) continue;
            brokers = brokers.SetItem(i, _caches.Brokers.Of(now[i]));
            now = now.SetItem(i, brokers[i].Value);
        }
        var replicas = (MustUpdateReplicas(before, store) ? UpdatedReplicas() : _replicas).Finish(before._replicas);
        var isSound = replicas.Ask(0, static (r, _) => r.Breach is null);
        var world = this with
        {
            _replicas = replicas,
            _brokers = brokers,
            _now = now,
            _store = store,
            _stored = store.Value.Store,
        };
        return world with
        {
            _broken = _broken ?? (isSound ? world.CheckBrokers() ?? world.CheckMovesAtRest() : null),
            _reached = world.CountControllers() > 1 ? _reached | Goal(1) : _reached,
        };
    }

    private ReplicaHalf UpdatedReplicas()
    {
        var replicas = _replicas.Do(StateOf(Stored), static (r, stored) => r.WithState(stored));
        for (var i = 0; i < _now.Length; i++)
        {
            var own = RegistrationOf(i);
            var epoch = IsUp(i) ? Broker(i).Registration.Epoch.Value : own?.Czxid ?? BrokerEpoch.Unknown.Value;
            replicas = replicas.Do((i, Holds: own?.Czxid == epoch, epoch),
                static (r, at) => r.WithRegistration(at.i, at.Holds, at.epoch));
        }
        return replicas;
    }

    private bool MustUpdateReplicas(ClusterWorld before, Part<StoreView> store)
    {
        if (!ReferenceEquals(store, before._store)) return true;
        for (var i = 0; i < _now.Length; i++)
            if (!ReferenceEquals(_now[i].Registration, before._now[i].Registration) || IsUp(i) != before.IsUp(i))
                return true;
        return ReferenceEquals(before, this);
    }

    private int CountControllers()
    {
        var count = 0;
        for (var i = 0; i < _setup.Controllers; i++) if (IsUp(i) && Broker(i).Controller.IsController) count++;
        return count;
    }

    private Breach? CheckBrokers()
    {
        Breach? broken = null;
        for (var i = 0; i < _brokers.Length && broken is null; i++)
        {
            if (!HasSession(i)) continue;
            broken = _caches.BrokerChecks.Of(_brokers[i].Number, _store.Number, i,
                static at => at.World.CheckBroker(at.i), (World: this, i));
            var own = RegistrationOf(i);
            var isTrusted = own?.Value is BrokerRegistration { IsAdmitted: true } && own.Owner == Broker(i).Session;
            if (broken is null && isTrusted
                && _replicas.Ask(i, static (r, i) => r.Stored.Isr.Contains(Id(i)) && MissingIn(r, i) is not null))
                broken = Check(ClusterInvariants.TrustedReplicasHaveAcknowledgedRecords,
                    (isTrusted, HasAllRecords: false), _ => TrustedWithoutRecord(i));
        }
        return broken;
    }

    /// <summary>Checks the invariants that compare one broker with the ensemble's data.</summary>
    private Breach? CheckBroker(int i)
    {
        var broker = Broker(i);
        var own = Stored.Read(MetadataKey.Broker(Id(i))).Node;
        var believesRegistered = broker.Registration.Phase == RegistrarPhase.Registered;
        var broken = Check(ClusterInvariants.RegistrationBelongsToTheSession,
            (believesRegistered, own is not null && own.Owner == broker.Session), _ => ForeignRegistration(i, own));
        broken ??= Check<(int, int)>(ClusterInvariants.BrokersObeyOnlyElectedControllers,
            (broker.Seen.ControllerEpoch, ControllerEpochIn(Stored)), _ => InventedController(i));
        if (broken is not null) return broken;
        if (i >= _setup.Controllers || !broker.Requests.IsEmpty) return null;
        return broker.Controller.Phase switch
        {
            ControllerPhase.Active => Check<(ControllerState, MetadataStore)>(
                ClusterInvariants.IdleControllersKnowTheStore, (broker.Controller, Stored), _ => MissedChange(i)),
            ControllerPhase.Standby => Check(ClusterInvariants.AControllerExists, Stored, _ => NoController(i)),
            _ => null,
        };
    }

    /// <summary>Returns the first acknowledged record that a broker lacks, or null.</summary>
    private static Promise? MissingIn(IsrWorld replicas, int i)
    {
        var broker = replicas.Broker(i);
        foreach (var promise in replicas.Observed.Acknowledged)
            if (promise.Offset >= broker.Records.Count || broker.Records[(int)promise.Offset] != promise.Record)
                return promise;
        return null;
    }

    private Breach? Check<T>(Invariant<T> invariant, T of, Func<string, Verdict> explain) =>
        _setup.Checks(invariant.Rule) && !invariant.Holds(of)
            ? new(invariant.Rule, invariant.Claim, explain(invariant.Rule))
            : null;
}
