using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Services;

namespace Reference.Worlds.Clusters;

/// <summary>Reduces the number of states to explore in the cluster simulation. An event is executed immediately if its
/// timing makes no difference to any server.</summary>
/// <remarks>See spec/exploration.md.</remarks>
public sealed partial record ClusterWorld
{
    private ClusterWorld RunImmediateEvents()
    {
        if (!_setup.Reduced) return this;
        var world = this;
        for (var steps = 0; world.RunImmediateEvent() is { } next; steps++)
        {
            ThrowIfEndless(steps);
            world = next;
        }
        return world;
    }

    /// <summary>Throws an exception after too many steps, because an injected bug can make a broker send requests
    /// forever.</summary>
    private static void ThrowIfEndless(int steps)
    {
        if (steps > 200) throw new InvalidOperationException("a broker never stops sending requests.");
    }

    private ClusterWorld? RunImmediateEvent()
    {
        for (var i = 0; i < _setup.Controllers; i++)
            if (HasSession(i) && Broker(i).Requests is [var first, ..] && ReadsConstants(first, Broker(i).Requests))
                return ServeController(i);
        for (var r = 0; r < _requests.Length; r++)
            if (_requests[r].IsAwaited && (!IsUp(_requests[r].To) || CanArriveAtOnce(_requests[r])))
                return DeliverRequest(r);
        foreach (var session in Stored.Sessions)
            if (IsOrphan(session) && Stored.Entries.All(e => e.Value.Owner != session))
                return this with { _stored = Stored with { Sessions = Stored.Sessions.Remove(session) } };
        return null;
    }

    /// <summary>Returns whether a controller's request only reads or watches znodes that never change in this
    /// simulation. The list <c>all</c> is the controller's queue of requests. If a watch in the queue is directly
    /// followed by a read, this method checks the znodes of both, because the simulation can execute both in one
    /// step.</summary>
    private bool ReadsConstants(Effect request, Sequence<Effect> all) => request switch
    {
        Watch watch => watch.Keys.All(IsConstant)
            && (all.Count < 2 || all[1] is not (Read or List) || ReadsConstants(all[1], all)),
        Read read => read.Keys.All(IsConstant),
        List list => IsConstant(list.Folder),
        _ => false,
    };

    private bool IsConstant(MetadataKey key) => key.Kind switch
    {
        MetadataKind.PreferredElection or MetadataKind.Cluster => true,
        MetadataKind.IsrChanges or MetadataKind.IsrChange => !_setup.NotifiesIsrChanges,
        MetadataKind.Reassignments => !_setup.ReassignsByZnode,
        MetadataKind.Topic => _setup.Deletions == 0 && _setup.Reassignments == 0,
        MetadataKind.Topics or MetadataKind.TopicSettings or MetadataKind.Deletions or MetadataKind.Deletion =>
            _setup.Deletions == 0,
        _ => false,
    };

    /// <summary>Removes the cluster metadata from a controller's requests. Simulated brokers don't need the metadata,
    /// because they have no metadata cache.</summary>
    /// <remarks>The requests themselves stay, because they delay later requests.</remarks>
    private ControllerState WithoutMetadata(ControllerState state)
    {
        if (KeepsMetadata(state)) return state;
        var outboxes = state.Outboxes;
        foreach (var (id, outbox) in outboxes)
        {
            var bare = outbox with
            {
                Metadata = outbox.Metadata.Clear(),
                BrokersChanged = outbox.BrokersChanged || !outbox.Metadata.IsEmpty,
                InFlight = outbox.InFlight is null ? null : WithoutMetadata(outbox.InFlight, state),
            };
            if (bare != outbox) outboxes = outboxes.SetItem(id, bare);
        }
        return state with { Outboxes = outboxes };
    }

    /// <summary>Forgets that a request has failed. Only the rules for probes ask that, and this world has none.
    /// </summary>
    private static ControllerState WithoutFailure(ControllerState s, Input input) =>
        input is Unanswered { Broker: var id } && s.Outboxes.TryGetValue(id, out var outbox)
            ? s with { Outboxes = s.Outboxes.SetItem(id, outbox with { Failures = 0 }) }
            : s;

    private bool KeepsMetadata(ControllerState s) => !_setup.Reduced || _setup.Deletions > 0 || s.Outboxes.IsEmpty;

    private ControllerRequest WithoutMetadata(ControllerRequest request, ControllerState sender) => request switch
    {
        _ when KeepsMetadata(sender) => request,
        UpdateMetadata update => update with { Partitions = [], Brokers = [] },
        LeaderAndIsr order => order with { Brokers = [] },
        _ => request,
    };

    /// <summary>Returns whether the simulation can deliver a controller's request to a broker immediately, instead of
    /// making the delivery a separate event.</summary>
    /// <remarks>Two requests qualify: UpdateMetadata from the controller that the broker already obeys, and
    /// LeaderAndIsr for an offline replica. Neither request may have a stale controller epoch or broker
    /// epoch.</remarks>
    private bool CanArriveAtOnce(RequestInFlight r)
    {
        var broker = Broker(r.To);
        if (broker.Registration.Epoch != r.Request.BrokerEpoch) return false;
        if (r.Request is UpdateMetadata) return broker.Seen.ControllerEpoch == r.Request.ControllerEpoch;
        return r.Request is LeaderAndIsr && broker.Seen.ControllerEpoch <= r.Request.ControllerEpoch
            && _replicas.Ask(r.To, static (all, i) => all.Broker(i).State.Phase == ReplicaPhase.Offline);
    }
}
