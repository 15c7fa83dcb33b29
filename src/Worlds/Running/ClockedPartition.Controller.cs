using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Clusters;
using Reference.Worlds.Partitions;
using Replicas = Reference.Replication.Replicas;

namespace Reference.Worlds.Running;

/// <summary>The controller, on a fourth broker without replicas. It shares its node with the ensemble, which answers at
/// once and never fails. A broker registers when a heartbeat of its new session arrives.</summary>
internal sealed partial class ClockedPartition
{
    private const int HeartbeatMs = 900, SessionMs = 2000;

    private static readonly Controller ControllerCore = new(new(IdOf(ControllerNode))
    {
        AutoLeaderRebalance = false,
        MinInsyncReplicas = MinInSync,
        RetryMs = RetryMs,
    });

    private static readonly Registrar[] Registrars =
        [.. Enumerable.Range(1, 3).Select(id => new Registrar(new(new(id), [], $"folder-{id}", "cluster", SessionMs)))];

    private static readonly ControllerFence Fence = new();

    private MetadataStore _store = MetadataStore.Empty;
    private ControllerState _controller = ControllerState.Initial;
    private ImmutableArray<(int Node, MetadataKey Key)> _watches = [];

    /// <summary>The ensemble's responses and watch events, which the cores take in this order.</summary>
    private ImmutableArray<(int Node, Input Input)> _inputs = [];

    private long _controllerSession;
    private int _orders;

    private PartitionState? Stored =>
        _store.Read(MetadataKey.Partition(Partition)).Node is { Value: PartitionEntry entry } node
            ? entry.State with { Version = node.Version } : null;

    private BrokerEpoch RegisteredEpoch(BrokerId broker) =>
        _store.Read(MetadataKey.Broker(broker)).Node is { } node ? new(node.Czxid) : BrokerEpoch.Unknown;

    private void StartController()
    {
        for (var node = FirstBroker; node <= LastBroker; node++)
        {
            OnHeartbeat(node);
            SetTimer(node, Errand.Heartbeat, HeartbeatMs * (node - 1) / 3);
        }
        var assignment = new TopicAssignment([[new(1), new(2), new(3)]]);
        Transact(0, [new CreateEntry(MetadataKey.Topic(Partition.Topic), assignment)]);
        _store = _store.OpenSession();
        _controllerSession = _store.Zxid;
        Give(ControllerNode, new Connected(_controllerSession));
        TakeInputs();
    }

    private void SendHeartbeat(int node)
    {
        Send(node, ControllerNode, Errand.Heartbeat, "heartbeat", isRoutine: true);
        SetTimer(node, Errand.Heartbeat, HeartbeatMs);
    }

    private void HandleAtController(int from, object what)
    {
        var before = Stored!;
        switch (what)
        {
            case Errand.Heartbeat when IsUp(from): OnHeartbeat(from); break;
            case SessionEnd end: EndSession(end.Node); break;
            case Replicas.WriteIsr write: StoreIsr(from, write); break;
            case Replicas.ReadState read: Respond(from, new Replicas.StateRead(read.LeaderEpoch, Stored)); break;
            case Alarm alarm: Give(ControllerNode, new AlarmFired(alarm)); break;
            case Input input: Give(ControllerNode, input); break;
        }
        TakeInputs();
        Narrate(before, Stored!);
    }

    private void OnHeartbeat(int node)
    {
        SetTimer(ControllerNode, new SessionEnd(node), SessionMs);
        if (_store.Sessions.Contains(this[node].Session)) return;
        if (this[node].Session != 0) Give(node, new Expired());
        _store = _store.OpenSession();
        this[node] = this[node] with { Session = _store.Zxid };
        Give(node, new Connected(_store.Zxid));
        TakeInputs();
        CloseSessions(session => session != _controllerSession && _brokers.All(broker => broker.Session != session));
    }

    private void EndSession(int node)
    {
        Note(ControllerNode, $"misses broker {IdOf(node)}", MarkKind.Change,
            $"The session of broker {IdOf(node)} expires, so the controller takes it for dead.");
        _watches = _watches.RemoveAll(watch => watch.Node == node);
        var owner = _store.Read(MetadataKey.Broker(IdOf(node))).Node?.Owner;
        CloseSessions(session => session == owner);
    }

    private void CloseSessions(Func<long, bool> which)
    {
        foreach (var session in _store.Sessions.Where(which))
            Replace(_store.EndSession(session),
                [.. _store.Entries.Where(e => e.Value.Owner == session).Select(e => e.Key)]);
    }

    private void StoreIsr(int node, Replicas.WriteIsr write)
    {
        var state = new PartitionState(IdOf(node), write.LeaderEpoch, write.Isr, write.Elr, write.ControllerEpoch,
            write.ExpectedVersion + 1);
        var entry = new SetEntry(MetadataKey.Partition(Partition), new PartitionEntry(state), write.ExpectedVersion);
        var isJoinerGone = write.Joiner != BrokerId.None && RegisteredEpoch(write.Joiner) != write.JoinerEpoch;
        if (isJoinerGone || Transact(0, [entry]).Error != MetadataError.None)
        {
            Respond(node, new Replicas.IsrWriteFailed(write.LeaderEpoch));
            return;
        }
        Respond(node, new Replicas.IsrWritten(write.LeaderEpoch, state.Version));
        Transact(0, [new CreateEntry(MetadataKey.IsrChange("isr_change_1"), new PartitionList([Partition]))]);
    }

    private void Respond(int node, Replicas.ReplicaInput input) =>
        Send(ControllerNode, node, input, PartitionText.Label(input));

    private Wrote Transact(long session, ImmutableArray<MetadataOperation> operations)
    {
        var (store, answer, changed) = _store.Write(session, operations);
        Replace(store, changed);
        return answer;
    }

    /// <summary>Changes the ensemble's data, and fires the watches.</summary>
    private void Replace(MetadataStore store, ImmutableArray<MetadataKey> changed)
    {
        var folders = changed.Where(key => _store.Entries.ContainsKey(key) != store.Entries.ContainsKey(key))
            .Select(MetadataStore.FolderOf).ToList();
        _store = store;
        foreach (var watch in _watches.Where(watch => changed.Contains(watch.Key) || folders.Contains(watch.Key)))
        {
            _watches = _watches.Remove(watch);
            Give(watch.Node, new Changed(watch.Key));
        }
    }

    private void Give(int node, Input input) => _inputs = _inputs.Add((node, input));

    private void TakeInputs()
    {
        while (_inputs is [var (node, input), ..])
        {
            _inputs = _inputs.RemoveAt(0);
            ImmutableArray<Effect> effects;
            if (node == ControllerNode) (_controller, effects, _) = ControllerCore.Take(_controller, input);
            else
            {
                (var registration, effects, _) = Registrars[node - FirstBroker].Take(this[node].Registration, input);
                this[node] = this[node] with { Registration = registration };
            }
            foreach (var effect in effects) Run(node, effect);
        }
    }

    private void Run(int node, Effect effect)
    {
        switch (effect)
        {
            case Watch watch: _watches = [.. _watches.Union(watch.Keys.Select(key => (node, key)))]; break;
            case Replication.Controllers.Read read: Give(node, new Found([.. read.Keys.Select(_store.Read)])); break;
            case List list: Give(node, new Listed(list.Folder, _store.List(list.Folder))); break;
            case Replication.Controllers.Write write:
                var session = node == ControllerNode ? _controllerSession : this[node].Session;
                Give(node, Transact(session, write.Operations));
                break;
            case SetAlarm set when node == ControllerNode: SetTimer(node, set.Alarm, set.AfterMs); break;
            case Replication.Controllers.Send { Request: UpdateMetadata request } send:
                // It changes no replica, so the diagram leaves it out.
                Give(node, new Answered(send.To, request.BrokerEpoch, ErrorCode.None, []));
                break;
            case Replication.Controllers.Send send:
                Send(node, NodeOf(send.To), new Order(send.Request, ++_orders), ClusterText.Label(send.Request));
                break;
        }
    }

    private void Obey(int node, Order order)
    {
        var (request, broker) = (order.Request, this[node]);
        var (error, seen) = Fence.Check(
            broker.Seen, request, order.Number, broker.Registration.Epoch, request.ControllerEpoch);
        this[node] = broker with { Seen = seen };
        if (error == ErrorCode.None && request is LeaderAndIsr { Partitions: [var only] })
            Take(node, new Replicas.LeaderAndIsrReceived(only.State, BrokerSet.Of(only.Replicas), Now));
        Send(node, ControllerNode, new Answered(IdOf(node), request.BrokerEpoch, error, []),
            error == ErrorCode.None ? "OK" : "order refused", isRoutine: true);
    }

    private void OnOrderLost(int to, object what)
    {
        if (what is Order order) Expire(ControllerNode, new Unanswered(IdOf(to), order.Request.BrokerEpoch));
        if (what is Answered answer) Expire(ControllerNode, new Unanswered(answer.Broker, answer.BrokerEpoch));
    }

    private void Narrate(PartitionState before, PartitionState after)
    {
        if (after.Leader != before.Leader && after.Leader == BrokerId.None)
            Note(ControllerNode, "finds no leader", MarkKind.Change,
                "No running broker is known to have all committed records, so nobody leads.");
        else if (after.Leader != before.Leader)
            Note(ControllerNode, $"chooses broker {after.Leader}", MarkKind.Change,
                $"The controller chooses broker {after.Leader}, which has all committed records.");
        else if (!after.Isr.Equals(before.Isr))
            Note(ControllerNode, $"stores ISR {after.Isr.Numbers()}", MarkKind.Change,
                $"The in-sync replicas are now {after.Isr.FullNames()}.");
    }

    private NodePicture DrawController() => new(NameOf(ControllerNode), "Co", NodeRole.Store, "picks leaders")
    {
        Disk = Stored is not { } state ? [] :
        [
            new(BlockKind.Other, state.Leader == BrokerId.None ? "no leader" : $"leader {state.Leader}"),
            new(BlockKind.Other, $"epoch {state.LeaderEpoch}"),
        ],
    };

    private sealed record Order(ControllerRequest Request, int Number);

    private sealed record SessionEnd(int Node);

    private sealed partial record Broker
    {
        public required RegistrarState Registration { get; init; }

        /// <summary>The broker's latest session, which may have expired, or 0.</summary>
        public long Session { get; init; }

        public ControllerSeen Seen { get; init; } = ControllerSeen.None;

        public static Broker Started(
            Replicas.Replica core, Replicas.ReplicaLog log, ImmutableArray<StoredRecord> records, string? cluster) =>
            new(core.Recover(log, new(MinInSync), cleanly: true), records)
            {
                Registration = RegistrarState.Start(cluster, tailKept: true),
            };
    }
}
