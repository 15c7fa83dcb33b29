using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Clusters;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using Replicas = Reference.Replication.Replicas;

namespace Reference.Worlds.Running;

/// <summary>The controller, on a fourth broker without replicas. It shares its node with the ensemble, which answers at
/// once and never fails. A broker registers when a heartbeat of its new session arrives.</summary>
internal sealed partial class ClockedPartition
{
    private const int HeartbeatMs = 900, SessionMs = 2000;

    private static readonly Controller ControllerCore = new(new(IdOf(Control))
    {
        AutoLeaderRebalance = false,
        MinInsyncReplicas = MinInSync,
        ProbeRoundMs = ControllerSettings.ProbeRoundMsFor(LagMs),
        RetryMs = RetryMs,
    });

    private static readonly Registrar[] Registrars =
        [.. Enumerable.Range(1, 3).Select(id => new Registrar(new(new(id), [], $"folder-{id}", "cluster", SessionMs)))];

    private static readonly ControllerFence Fence = new();

    private MetadataStore _store = MetadataStore.Empty;
    private ControllerNode _controller = ControllerNode.Started;

    /// <summary>Each node's connection to the ensemble, by the node's number.</summary>
    private ImmutableArray<StoreClient> _links = [.. Enumerable.Repeat(StoreClient.Of(0), Control + 1)];

    /// <summary>The ensemble's responses and watch events, which the cores take in this order.</summary>
    private ImmutableArray<(int Node, Input Input)> _inputs = [];

    private int _orders;

    private PartitionState? Stored => _store.StateOf(Partition);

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
        Transact(new CreateEntry(MetadataKey.Topic(Partition.Topic), assignment));
        OpenSession(Control);
    }

    private void OpenSession(int node)
    {
        _store = _store.OpenSession();
        _links = _links.SetItem(node, StoreClient.Of(_store.Zxid));
        Give(node, new Connected(_store.Zxid));
        TakeInputs();
    }

    private void SendHeartbeat(int node)
    {
        Send(node, Control, Errand.Heartbeat, "heartbeat", isRoutine: true);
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
            case ProbeRoundEnds end: ProbeAndEndRound(end); break;
            case Alarm alarm: Give(Control, new AlarmFired(alarm)); break;
            case Input input: Give(Control, input); break;
        }
        TakeInputs();
        Narrate(before, Stored!);
    }

    /// <summary>Probes take no time, and the diagram leaves them out. A killed broker is silent.</summary>
    private void ProbeAndEndRound(ProbeRoundEnds end)
    {
        foreach (var broker in _controller.Connections.Where(broker => Reaches(Control, NodeOf(broker.Id))))
            Give(Control, new ProbeAnswered(broker.Id, broker.Epoch, this[NodeOf(broker.Id)].Unreached));
        Give(Control, new AlarmFired(end));
    }

    private void OnHeartbeat(int node)
    {
        SetTimer(Control, new SessionEnd(node), SessionMs);
        if (_store.Sessions.Contains(_links[node].Session)) return;
        if (_links[node].Session != 0) Give(node, new Expired());
        OpenSession(node);
        CloseSessions(session => _links.All(link => link.Session != session));
    }

    private void EndSession(int node)
    {
        Note(Control, $"misses broker {IdOf(node)}", MarkKind.Change,
            $"The session of broker {IdOf(node)} expires, so the controller takes it for dead.");
        _links = _links.SetItem(node, StoreClient.Of(_links[node].Session));
        var owner = _store.Read(MetadataKey.Broker(IdOf(node))).Node?.Owner;
        CloseSessions(session => session == owner);
    }

    private void CloseSessions(Func<long, bool> which)
    {
        foreach (var session in _store.Sessions.Where(which)) Publish(StoreChange.OfExpiry(_store, session));
    }

    private void StoreIsr(int node, Replicas.WriteIsr write)
    {
        var isJoinerGone = write.Joiner != BrokerId.None && RegisteredEpoch(write.Joiner) != write.JoinerEpoch;
        if (isJoinerGone || !Transact(BrokerZnodes.IsrWrite(Partition, IdOf(node), write)))
        {
            Respond(node, new Replicas.IsrWriteFailed(write.LeaderEpoch));
            return;
        }
        Respond(node, new Replicas.IsrWritten(write.LeaderEpoch, Stored!.Version));
        Transact(BrokerZnodes.IsrNote(Partition, 1));
    }

    private void Respond(int node, Replicas.ReplicaInput input) =>
        Send(Control, node, input, PartitionText.Label(input));

    private bool Transact(MetadataOperation operation) => Publish(StoreChange.Of(_store, 0, [operation], out _));

    private bool Publish(StoreChange? change)
    {
        if (change is null) return false;
        _store = change.After;
        _links = [.. _links.Select((link, node) => link.Notice(change, changed => Give(node, changed)))];
        Raise(change.Judge([]));
        return true;
    }

    private void Give(int node, Input input) => _inputs = _inputs.Add((node, input));

    private void TakeInputs()
    {
        while (_inputs is [var (node, input), ..])
        {
            _inputs = _inputs.RemoveAt(0);
            foreach (var request in node == Control ? StepController(input) : StepRegistrar(node, input))
            {
                var (link, change, response) = _links[node].Serve(_store, request);
                _links = _links.SetItem(node, link);
                Publish(change);
                if (response is not null) Give(node, response);
            }
        }
    }

    /// <summary>Returns the requests to the ensemble. Metadata changes no replica, so the diagram leaves it out.
    /// </summary>
    private ImmutableArray<Effect> StepController(Input input)
    {
        var step = _controller.Take(ControllerCore, input);
        _controller = step.Node with { Timers = [] };
        Raise(step.Judge([]));
        if (step.Activates) Give(Control, new ProbingStarted());
        foreach (var (alarm, afterMs) in step.Node.Timers) SetTimer(Control, alarm, afterMs);
        foreach (var (to, request) in step.ToBrokers)
            if (request is UpdateMetadata) Give(Control, new Answered(to, request.BrokerEpoch, ErrorCode.None, []));
            else Send(Control, NodeOf(to), new Order(request, ++_orders), ClusterText.Label(request));
        return step.ToStore;
    }

    private ImmutableArray<Effect> StepRegistrar(int node, Input input)
    {
        var step = this[node].Registrar.Take(Registrars[node - FirstBroker], input);
        this[node] = this[node] with { Registrar = step.Node };
        Raise(step.Judge([], IdOf(node)));
        return step.ToStore;
    }

    private void Obey(int node, Order order)
    {
        var (request, broker) = (order.Request, this[node]);
        var (error, seen) = Fence.Check(
            broker.Seen, request, order.Number, broker.Registrar.State.Epoch, request.ControllerEpoch);
        this[node] = broker with { Seen = seen };
        if (error == ErrorCode.None && request is LeaderAndIsr { Partitions: [var only] })
            Take(node, new Replicas.LeaderAndIsrReceived(only.State, BrokerSet.Of(only.Replicas), Now)
            {
                Adding = only.Adding,
            });
        Send(node, Control, new Answered(IdOf(node), request.BrokerEpoch, error, []),
            error == ErrorCode.None ? "OK" : "order refused", isRoutine: true);
    }

    private void OnOrderLost(int to, object what)
    {
        if (what is Order order) Expire(Control, new Unanswered(IdOf(to), order.Request.BrokerEpoch));
        if (what is Answered answer) Expire(Control, new Unanswered(answer.Broker, answer.BrokerEpoch));
    }

    private void Narrate(PartitionState before, PartitionState after)
    {
        if (after.Leader != before.Leader && after.Leader == BrokerId.None)
            Note(Control, "finds no leader", MarkKind.Change,
                "No running broker is known to have all committed records, so nobody leads.");
        else if (after.Leader != before.Leader)
            Note(Control, $"chooses broker {after.Leader}", MarkKind.Change,
                $"The controller chooses broker {after.Leader}, which has all committed records.");
        else if (!after.Isr.Equals(before.Isr))
            Note(Control, $"stores ISR {after.Isr.Numbers()}", MarkKind.Change,
                $"The in-sync replicas are now {after.Isr.FullNames()}.");
    }

    private NodePicture DrawController() => new(NameOf(Control), "Co", NodeRole.Store, "picks leaders")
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
        public required RegistrarNode Registrar { get; init; }

        public ControllerSeen Seen { get; init; } = ControllerSeen.None;

        public static Broker Started(Replicas.Replica core, ReplicaDisk disk, string? cluster) =>
            new(core.Recover(disk.Read(), new(MinInSync), cleanly: true), disk)
            {
                Registrar = RegistrarNode.Start(cluster),
            };
    }
}
