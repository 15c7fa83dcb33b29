using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;

namespace Reference.Worlds.Clusters;

/// <summary>Checks the invariants of the controllers, of the ensemble's data, and of the whole simulated
/// cluster.</summary>
public sealed partial record ClusterWorld
{
    private ClusterWorld JudgeStore(MetadataStore before, MetadataStore after)
    {
        var broken = _broken;
        foreach (var claim in MetadataStore.Invariants)
            broken ??= Judge(claim, after, rule => ExplainStore(rule, before, after));
        foreach (var claim in MetadataStore.StepInvariants)
            broken ??= Judge(claim, (before, after), rule => ExplainStore(rule, before, after));
        if (StateOf(before) is { } was && StateOf(after) is { } now)
            broken ??= Judge(ClusterInvariants.NewLeadersWereInSync, (was, now.Leader), _ => UnfitLeader(was, now));
        var reached = Term(after) > Term(before) && Term(before) > 0 ? _reached | Goal(0) : _reached;
        if (StateOf(after)?.Leader == BrokerId.None) reached |= Goal(5);
        return this with { _broken = broken, _reached = reached };
    }

    private static int Term(MetadataStore store) =>
        store.Read(MetadataKey.ControllerEpoch).Node?.Value is ControllerTerm term ? term.Epoch : 0;

    private ClusterWorld JudgeControl(int i, ControllerState before, ControllerState after)
    {
        var broken = _broken;
        foreach (var claim in ControllerState.Invariants)
            broken ??= Judge(claim, after, rule => ExplainControl(rule, i + 1, after));
        if (!ReferenceEquals(before.Writes, after.Writes)) // otherwise the controller has decided nothing
            foreach (var claim in ControllerState.StepInvariants)
                broken ??= Judge(claim, (before, after), rule => ExplainControl(rule, i + 1, after));
        return this with { _broken = broken };
    }

    /// <summary>Checks the partition state in a controller's LeaderAndIsr request against the state that is stored in
    /// ZooKeeper.</summary>
    /// <remarks>A replaced controller isn't checked, because its successor may have deleted the topic.</remarks>
    private ClusterWorld JudgeCommand(Send send)
    {
        if (send.Request is not LeaderAndIsr { Partitions: [var order] } request) return this;
        if (_broken is not null || request.ControllerEpoch != Term(Stored)) return this;
        var broken = Judge(ClusterInvariants.CommandsFollowTheStore, (order.State, StateOf(Stored)),
            _ => UnstoredCommand(send, order.State));
        return broken is null ? this : this with { _broken = broken };
    }

    /// <summary>Checks that a broker deleted its log only after the deletion of the topic was requested.</summary>
    private ClusterWorld JudgeDeletion(int i)
    {
        var isWanted = Stored.Entries.ContainsKey(MetadataKey.Partition(Partition))
            && !Stored.Entries.ContainsKey(MetadataKey.Deletion(Partition.Topic));
        return this
            with { _broken = _broken
                ?? Judge(ClusterInvariants.LogsAreDeletedOnlyWithTheirTopic, isWanted, _ => LogDeleted(i)) };
    }

    /// <summary>Runs after each simulated event. Tells the replicas what has changed in ZooKeeper, and checks all
    /// invariants.</summary>
    private ClusterWorld Settled(ClusterWorld before)
    {
        var data = _data;
        var (brokers, now, store) = (_brokers, _now, ReferenceEquals(_stored, _store.Value.Store) ? _store
            : _memory.Stores.Of(new(_stored)));
        for (var i = 0; i < now.Length; i++)
        {
            if (ReferenceEquals(now[i], brokers[i].Value)) continue;
            brokers = brokers.SetItem(i, _memory.Brokers.Of(now[i]));
            now = now.SetItem(i, brokers[i].Value);
        }
        if (IsRegisteredOtherwise(before, store))
            data = data.Knowing(StateOf(Stored), i =>
            {
                var own = Stored.Read(MetadataKey.Broker(Id(i))).Node;
                return (own is not null && (!IsUp(i) || own.Czxid == Broker(i).Registration.Epoch.Value), IsUp(i)
                    ? Broker(i).Registration.Epoch.Value : own?.Czxid ?? BrokerEpoch.Unknown.Value);
            });
        data = data.JudgedSince(before._data);
        var world = this
            with { _data = data, _brokers = brokers, _now = now, _store = store, _stored = store.Value.Store };
        return world
            with { _broken = _broken ?? (data.Breach is null ? world.JudgeWhole() : null),
                _reached = world.Believers() > 1 ? _reached | Goal(1) : _reached };
    }

    private bool IsRegisteredOtherwise(ClusterWorld before, Part<StoreView> store)
    {
        if (!ReferenceEquals(store, before._store)) return true;
        for (var i = 0; i < _now.Length; i++)
            if (!ReferenceEquals(_now[i].Registration, before._now[i].Registration)
                || _data.Broker(i).IsUp != before._data.Broker(i).IsUp) return true;
        return ReferenceEquals(before, this);
    }

    private int Believers()
    {
        var believers = 0;
        for (var i = 0; i < _setup.Controllers; i++) if (IsUp(i) && Broker(i).Control.IsController) believers++;
        return believers;
    }

    private Breach? JudgeWhole()
    {
        Breach? broken = null;
        for (var i = 0; i < _brokers.Length && broken is null; i++)
        {
            if (!HasSession(i)) continue;
            broken = _memory.Judged.Of(_brokers[i].Number, _store.Number, i, static at => at.World.JudgeBroker(at.i),
                (World: this, i));
            if (broken is not null || _data.Observed.Acknowledged.IsEmpty || !_data.Stored.Isr.Contains(Id(i)))
                continue;
            var own = Stored.Read(MetadataKey.Broker(Id(i))).Node;
            var isTrusted = own?.Value is BrokerRegistration { IsSettled: true } && own.Owner == Broker(i).Session;
            broken = Judge(ClusterInvariants.TrustedReplicasHaveAcknowledgedRecords,
                (isTrusted, MissingIn(_data.Broker(i)) is null), _ => TrustedWithoutRecord(i));
        }
        return broken;
    }

    /// <summary>Checks the invariants that compare one broker with the ensemble's data.</summary>
    private Breach? JudgeBroker(int i)
    {
        var broker = Broker(i);
        var own = Stored.Read(MetadataKey.Broker(Id(i))).Node;
        if (
            Judge(ClusterInvariants.RegistrationBelongsToTheSession,
                (broker.Registration.Phase == RegistrarPhase.Registered, own is not null
                    && own.Owner == broker.Session), _ => ForeignRegistration(i, own))
                is { } broken) return broken;
        if (Judge<(int, int)>(ClusterInvariants.BrokersObeyOnlyElectedControllers,
            (broker.Seen.ControllerEpoch, Term(Stored)), _ => InventedController(i)) is { } forged) return forged;
        if (i >= _setup.Controllers || !broker.Requests.IsEmpty) return null;
        return broker.Control.Phase switch
        {
            ControllerPhase.Active => Judge<(ControllerState, MetadataStore)>(
                ClusterInvariants.IdleControllersKnowTheStore, (broker.Control, Stored), _ => MissedChange(i)),
            ControllerPhase.Standby =>
                Judge(ClusterInvariants.AControllerExists, Stored, _ => NoController(i)),
            _ => null,
        };
    }

    /// <summary>Returns the first acknowledged record that a broker lacks, or null.</summary>
    private Promise? MissingIn(IsrBroker broker)
    {
        foreach (var promise in _data.Observed.Acknowledged)
            if (promise.Offset >= broker.Records.Count || broker.Records[(int)promise.Offset] != promise.Record)
                return promise;
        return null;
    }

    private Breach? Judge<T>(Invariant<T> claim, T of, Func<string, Verdict> explain) =>
        _setup.Judges(claim.Rule) && !claim.Holds(of) ? new(claim.Rule, claim.Claim, explain(claim.Rule)) : null;
}
