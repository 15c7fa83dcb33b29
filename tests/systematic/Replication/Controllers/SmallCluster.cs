using Reference.Models;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Nodes;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>A few brokers and their znodes, for tests that script each fault. One broker is the controller.</summary>
/// <remarks>All invariants are checked after every step. The ensemble serves the requests of a session in order, but
/// reads only one znode at a time. Events and responses arrive in order. A request to a broker arrives, or its
/// connection breaks. The order of the steps is always the same: the worlds search the others.</remarks>
public sealed class SmallCluster
{
    private readonly Func<BrokerId, Controller> _controllerOf;
    private readonly ControllerFence _fence = new();
    private readonly HashSet<(PartitionId, BrokerId)> _dismissed = [];
    private int _correlation;
    private long _calls;

    public SmallCluster(int brokers = 3, Func<ControllerSettings, Controller>? controller = null,
        Func<ControllerSettings, ControllerSettings>? settings = null)
    {
        _controllerOf = id =>
            (controller ?? (c => new Controller(c)))((settings ?? (c => c))(new ControllerSettings(id)));
        for (var id = 1; id <= brokers; id++) Nodes.Add(new(id), new Node(new(id)));
    }

    private static LogExtent EmptyLog =>
        new(0, 0, Reference.Replication.Replicas.LeaderEpochs.Empty, 0, IsIncomplete: false, LeaderEpoch.None);

    public MetadataStore Store { get; private set; } = MetadataStore.Empty;

    public SortedDictionary<BrokerId, Node> Nodes { get; } = [];

    public List<string> Log { get; } = [];

    /// <summary>The partitions that have no leader until an operator decides what to do.</summary>
    public List<PartitionId> Abandoned { get; } = [];

    /// <summary>The controller's responses to the requests of clients.</summary>
    public Dictionary<CallId, Effect> Answers { get; } = [];

    /// <summary>Called after a broker has obeyed or refused a request from a controller.</summary>
    public Action<BrokerId, ControllerRequest, BrokerId, ErrorCode>? Arrived { get; set; }

    public sealed class Node(BrokerId id)
    {
        public BrokerId Id => id;
        public bool IsUp { get; set; }
        public bool IsPaused { get; set; }
        public int Process { get; set; }
        public List<long> OldSessions { get; } = [];
        public Controller? Controller { get; set; }
        public Registrar? Registrar { get; set; }
        internal ControllerNode Host { get; set; } = ControllerNode.Started;
        internal RegistrarNode RegistrarHost { get; set; } = RegistrarNode.Start(null);

        /// <summary>
        /// The ZooKeeper clients of the controller (key true) and the registrar (key false). They share a session, but
        /// not their watches.
        /// </summary>
        internal Dictionary<bool, StoreClient> Clients { get; } =
            new() { [true] = StoreClient.Of(0), [false] = StoreClient.Of(0) };

        public long Session => Clients[true].Session;
        public ControllerState State => Host.State;
        public RegistrarState Registration => RegistrarHost.State;
        public bool HasTailMark => RegistrarHost.HasTailMark;
        public IReadOnlyDictionary<BrokerId, Send> Sent => Host.Awaited.ToDictionary(send => send.To);
        public Queue<(bool ForController, Effect Request)> Requests { get; } = new();
        public Queue<(bool ForController, Input Input)> Replies { get; } = new();
        public ControllerSeen Seen { get; set; } = ControllerSeen.None;
        public SortedDictionary<PartitionId, PartitionState> Replicas { get; } = [];
        public Dictionary<PartitionId, (LeaderEpoch Epoch, int Process)> Led { get; } = [];
        public SortedDictionary<PartitionId, PartitionState> Metadata { get; } = [];
        public BrokerSet LiveBrokers { get; set; } = BrokerSet.Empty;

        /// <summary>What the broker reports of each of its logs. An older release reports nothing.</summary>
        internal LogExtent? Log { get; set; }

        internal FolderState Folder { get; set; }
    }

    public Node Active => Nodes.Values.Single(n => n.State.Phase == ControllerPhase.Active);

    public PartitionState? StateOf(string topic, int partition = 0) => Store.StateOf(new(topic, partition));

    public TopicAssignment AssignmentOf(string topic) =>
        (TopicAssignment)Store.Read(MetadataKey.Topic(topic)).Node!.Value;

    public void Start(BrokerId id, bool tailKept = true, LostLogs? lost = null, bool reportsRestart = false)
    {
        var node = Nodes[id];
        node.IsUp = true;
        node.Process++;
        node.Controller = _controllerOf(id);
        node.Host = ControllerNode.Started;
        node.Registrar = new(new(id, [new("PLAINTEXT", "PLAINTEXT", "127.0.0.1", 9090 + id.Value)],
            $"folder-{id}", $"cluster-of-{id}", 10_000));
        var started = RegistrarNode.Start(node.RegistrarHost.Cluster, tailKept, lost);
        node.RegistrarHost = started with { State = started.State with { IsRestart = reportsRestart } };
        node.Seen = ControllerSeen.None;
        // A restarted broker doesn't know its previous session.
        if (Store.Sessions.Contains(node.Session)) node.OldSessions.Add(node.Session);
        DropConnection(node, session: 0);
        Connect(id);
    }

    public void StartAll()
    {
        foreach (var id in Nodes.Keys) Start(id);
        Run();
    }

    /// <summary>Connects a broker to the ensemble. The broker continues its old session if the session hasn't
    /// expired.</summary>
    public void Connect(BrokerId id)
    {
        var node = Nodes[id];
        if (!Store.Sessions.Contains(node.Session))
        {
            Store = Store.OpenSession();
            DropConnection(node, Store.Zxid);
        }
        Take(node, null, new Connected(node.Session));
    }

    /// <summary>Breaks a broker's connection to the ensemble. The ensemble still executes the broker's first
    /// <c>carriedOut</c> pending requests, but the responses are lost.</summary>
    public void Disconnect(BrokerId id, int carriedOut = 0)
    {
        var node = Nodes[id];
        for (var i = 0; i < carriedOut && node.Requests.Count > 0; i++) Serve(node);
        DropConnection(node);
        Take(node, null, new Disconnected());
    }

    public void Expire(BrokerId id)
    {
        var node = Nodes[id];
        EndSession(id);
        if (!node.IsUp) return;
        DropConnection(node);
        Take(node, null, new Expired());
        Connect(id);
    }

    /// <summary>Kills a broker's process. The ensemble keeps the broker's session until the session expires.</summary>
    public void Kill(BrokerId id)
    {
        var node = Nodes[id];
        node.IsUp = false;
        DropConnection(node);
        node.Host = ControllerNode.Started;
        node.Metadata.Clear();
        node.LiveBrokers = BrokerSet.Empty;
    }

    /// <summary>Ends a broker's current ZooKeeper session, and any earlier ones that are still open. The broker isn't
    /// notified, even if it is running.</summary>
    public void EndSession(BrokerId id)
    {
        var node = Nodes[id];
        EndSession(node.Session);
        foreach (var session in node.OldSessions) EndSession(session);
        node.OldSessions.Clear();
    }

    private void EndSession(long session)
    {
        if (Store.Sessions.Contains(session)) Publish(StoreChange.OfExpiry(Store, session));
    }

    private static void DropConnection(Node node, long? session = null)
    {
        node.Requests.Clear();
        node.Replies.Clear();
        node.Clients[true] = node.Clients[false] = StoreClient.Of(session ?? node.Session);
    }

    /// <summary>Sends a client's request to the controller, and returns the request's id. The function <c>call</c>
    /// builds the request from this id.</summary>
    public CallId Call(Func<CallId, Input> call)
    {
        var id = new CallId(++_calls);
        Take(Nodes.Values.First(n => n.State.Phase == ControllerPhase.Active), true, call(id));
        return id;
    }

    public static NewTopic Topic(string name, int partitions, int replicas) =>
        new(name, partitions, replicas, NewTopic.NoAssignment, NewTopic.NoSettings, new(0, 0));

    public static NewTopic Topic(string name, ImmutableDictionary<string, string?> settings, params int[] replicas) =>
        new(name, -1, -1, NewTopic.NoAssignment.Add(0, [.. replicas.Select(r => new BrokerId(r))]),
            NewTopic.NoSettings.AddRange(settings), new(0, 0));

    public TopicResult Create(NewTopic topic)
    {
        var id = Call(c => new CreateTopics(c, [topic], 30_000, false));
        Run();
        return Assert.Single(Assert.IsType<AnswerTopics>(Answers[id]).Topics);
    }

    /// <summary>Simulates an ISR change by a partition's leader: writes the new ISR to the partition's znode, and
    /// notifies the controller. Returns false if the znode doesn't have the expected version.</summary>
    public bool WriteIsr(PartitionId id, BrokerSet isr, BrokerSet elr, int? version = null)
    {
        var state = StateOf(id.Topic, id.Partition)!;
        var key = MetadataKey.Partition(id);
        var entry = new PartitionEntry(state with { Isr = isr, Elr = elr });
        return Write(0, new SetEntry(key, entry, version ?? state.Version))
            && Write(0, BrokerZnodes.IsrNote(id, Store.Zxid));
    }

    /// <summary>Changes znodes directly, as an administrator can do by hand. Returns whether the write
    /// succeeded.</summary>
    public bool Write(long session, params ImmutableArray<MetadataOperation> operations)
    {
        Publish(StoreChange.Of(Store, session, operations, out var answer));
        return answer.Error == MetadataError.None;
    }

    /// <summary>Runs the cluster until all messages have arrived. Failed requests are sent again, unless
    /// <paramref name="retry"/> is false.</summary>
    public void Run(bool retry = true)
    {
        var stepsLeft = 20_000;
        while (stepsLeft-- > 0 && (Step() || (retry && Retry()))) { }
        Assert.True(stepsLeft > 0, "the cluster doesn't come to rest:\n" + string.Join('\n', Log.TakeLast(60)));
    }

    /// <summary>Carries out the next event, such as the arrival of a message. Returns false if no event is
    /// left.</summary>
    public bool Step()
    {
        var node = Nodes.Values.FirstOrDefault(n =>
            n.IsUp && !n.IsPaused && n.Replies.Count + n.Requests.Count + n.Host.Awaited.Length > 0);
        if (node is null) return false;
        if (node.Replies.Count > 0) DeliverReply(node);
        else if (node.Requests.Count > 0) Serve(node);
        else DeliverRequest(node, node.Host.Awaited[^1]);
        return true;
    }

    /// <summary>Finds a controller that is waiting to retry a request to a running broker, and fires the timer for that
    /// retry. Returns false if there is no such controller.</summary>
    public bool Retry()
    {
        foreach (var node in Nodes.Values.Where(n => n.IsUp))
        {
            if (node.Host.Alarms.OfType<RetryBroker>().Where(retry => Nodes[retry.Broker].IsUp)
                .MinBy(retry => retry.Broker) is not { } due) continue;
            Take(node, true, new AlarmFired(due));
            return true;
        }
        return false;
    }

    /// <summary>Fires the timers of all running brokers. Timers for client requests fire only if the parameter
    /// <c>calls</c> is true.</summary>
    public void FireAlarms(bool calls = false)
    {
        foreach (var node in Nodes.Values.Where(n => n.IsUp))
        {
            foreach (var alarm in node.Host.Alarms.Where(alarm => calls || alarm is not CallDue))
                Take(node, true, new AlarmFired(alarm));
            if (node.RegistrarHost.IsTimerSet) Take(node, false, new AlarmFired(new RegistrationDue()));
        }
    }

    private void DeliverReply(Node node)
    {
        var (forController, input) = node.Replies.Dequeue();
        Take(node, forController, input);
    }

    private void Serve(Node node)
    {
        if (!Store.Sessions.Contains(node.Session))
        {
            // The ensemble closes the connection. The broker learns later that its session has ended.
            DropConnection(node);
            return;
        }
        var (forController, request) = node.Requests.Peek();
        var (client, change, response) = node.Clients[forController].Serve(Store, request, readsOneByOne: true);
        node.Clients[forController] = client;
        if (client.ReadSoFar.IsEmpty) node.Requests.Dequeue();
        Publish(change);
        if (response is not null) node.Replies.Enqueue((forController, response));
    }

    private void Publish(StoreChange? change)
    {
        if (change is null) return;
        Store = change.After;
        Fail(change.Judge([]));
        foreach (var key in change.Keys)
        {
            Log.Add($"      store: {key} = {Store.Read(key).Node?.ToString() ?? "gone"}");
            if (Store.Read(key).Node?.Value is TopicAssignment topic)
                _dismissed.UnionWith(
                    topic.Leftovers.SelectMany(l => l.Value.Select(b => (new PartitionId(key.Name, l.Key), b))));
        }
        foreach (var node in Nodes.Values)
            foreach (var (forController, client) in node.Clients.ToArray())
                node.Clients[forController] = client.Notice(change, e => node.Replies.Enqueue((forController, e)));
    }

    /// <summary>Delivers a controller's request to a broker. The request fails if the broker is down.</summary>
    private void DeliverRequest(Node from, Send send)
    {
        var (id, request) = send;
        if (!Nodes[id].IsUp)
        {
            Take(from, true, new Unanswered(id, request.BrokerEpoch));
            return;
        }
        var answer = Obey(Nodes[id], request, ++_correlation);
        Arrived?.Invoke(from.Id, request, id, answer.Error);
        Take(from, true, answer);
    }

    /// <summary>Breaks the connection between a controller and a broker, which loses the request in flight.</summary>
    public void Break(Node from, BrokerId id)
    {
        if (from.Sent.TryGetValue(id, out var sent)) Take(from, true, new Unanswered(id, sent.Request.BrokerEpoch));
    }

    /// <summary>Tells the other running brokers that broker <c>id</c> has refused a connection. A broker that is
    /// standing by to replace the controller is always told. Any other broker, such as the controller itself, is told
    /// only if it knows that broker <c>id</c> is registered.</summary>
    public void Refuse(BrokerId id)
    {
        foreach (var node in Nodes.Values.Where(n => n.IsUp && n.Id != id).ToArray())
            if (node.State.Phase == ControllerPhase.Standby || node.State.Brokers.ContainsKey(id))
                Take(node, true, new ConnectionRefused(id,
                    node.State.Brokers.TryGetValue(id, out var broker) ? broker.Epoch : BrokerEpoch.Unknown));
    }

    /// <summary>Lets a broker carry out or refuse a controller's request, and returns the broker's response.</summary>
    public Answered Obey(Node broker, ControllerRequest request, int correlation)
    {
        var (error, seen) = _fence.Check(broker.Seen, request, correlation, broker.Registration.Epoch,
            Store.ControllerEpoch());
        var replacesAll = error == ErrorCode.None && request is UpdateMetadata update
            && _fence.ReplacesAll(broker.Seen, update);
        broker.Seen = seen;
        var answers = ImmutableArray.CreateBuilder<PartitionAnswer>();
        if (error != ErrorCode.None) return new(broker.Id, request.BrokerEpoch, error, []);
        switch (request)
        {
            case LeaderAndIsr m:
                foreach (var order in m.Partitions)
                {
                    var refused = CheckEpoch(broker, order.Partition, order.State.LeaderEpoch);
                    answers.Add(new(order.Partition, refused)
                    {
                        Extent = order.State.Leader != BrokerId.None ? null
                            : broker.Log ?? (order.State.LastKnown.IsEmpty ? null : EmptyLog),
                        Folder = broker.Folder,
                    });
                    if (refused != ErrorCode.None) continue;
                    broker.Replicas[order.Partition] = order.State;
                    if (order.State.Leader != broker.Id) continue;
                    var twice = broker.Led.TryGetValue(order.Partition, out var led)
                        && led.Epoch == order.State.LeaderEpoch && led.Process != broker.Process;
                    Assert.False(twice, WithLog($"{broker.Id} gets the order to lead {order.Partition} "
                        + "in a leader epoch in which its earlier process led"));
                    broker.Led[order.Partition] = (order.State.LeaderEpoch, broker.Process);
                }
                break;
            case StopReplica m:
                foreach (var stop in m.Partitions)
                {
                    var refused = CheckEpoch(broker, stop.Partition, stop.LeaderEpoch);
                    answers.Add(new(stop.Partition, refused));
                    if (refused != ErrorCode.None || !stop.Delete) continue;
                    broker.Replicas.Remove(stop.Partition);
                    broker.Led.Remove(stop.Partition);
                    var wanted = Store.Entries.ContainsKey(MetadataKey.Partition(stop.Partition))
                        && !Store.Entries.ContainsKey(MetadataKey.Deletion(stop.Partition.Topic))
                        && !HasMovedAway(stop.Partition, broker.Id);
                    Assert.False(wanted,
                        WithLog($"{broker.Id} deletes {stop.Partition}, but nobody asked for the deletion"));
                }
                break;
            case UpdateMetadata m:
                if (replacesAll) broker.Metadata.Clear();
                broker.LiveBrokers = BrokerSet.Of(m.Brokers.Select(b => b.Id));
                foreach (var order in m.Partitions)
                {
                    if (order.IsDeletion) broker.Metadata.Remove(order.Partition);
                    else broker.Metadata[order.Partition] = order.State;
                }
                break;
            default: throw new InvalidOperationException(request.ToString());
        }
        return new(broker.Id, request.BrokerEpoch, ErrorCode.None, answers.ToImmutable());
    }

    /// <summary>Stands in for the replica's own check, because these brokers run no replicas.</summary>
    private static ErrorCode CheckEpoch(Node broker, PartitionId id, LeaderEpoch epoch) =>
        broker.Replicas.TryGetValue(id, out var known) && epoch < known.LeaderEpoch
            ? ErrorCode.FencedLeaderEpoch
            : ErrorCode.None;

    /// <summary>
    /// Returns whether a reassignment has removed this broker's replica. A later reassignment may have added the broker
    /// again, but then it isn't in the ISR yet.
    /// </summary>
    private bool HasMovedAway(PartitionId id, BrokerId broker) => _dismissed.Contains((id, broker))
        && StateOf(id.Topic, id.Partition) is { } state && !state.Isr.Union(state.Elr).Contains(broker);

    public void Take(Node node, bool? forController, Input input)
    {
        if (forController != false) TakeController(node, input);
        if (forController != true && node.IsUp) TakeRegistrar(node, input);
    }

    private void TakeController(Node node, Input input)
    {
        var step = node.Host.Take(node.Controller!, input);
        node.Host = step.Node;
        Record($"{node.Id}", step);
        // Ignore the proved model's objections to a deliberately buggy controller, so that the test sees the harm.
        if (step.Judge([]) is { } objection
            && (objection.Invariant != PartitionJudge.Invariant || node.Controller!.GetType() == typeof(Controller)))
            Fail(objection);
        foreach (var request in step.ToStore) node.Requests.Enqueue((true, request));
        foreach (var (call, answer) in step.ToClients) Answers.Add(call, answer);
        Abandoned.AddRange(step.ToOperator.OfType<ReportNoCandidate>().Select(report => report.Partition));
        Assert.Distinct(node.Host.Awaited.Select(send => send.To));
    }

    private void TakeRegistrar(Node node, Input input)
    {
        var step = node.RegistrarHost.Take(node.Registrar!, input);
        node.RegistrarHost = step.Node;
        Record($"{node.Id} registrar:", step);
        Fail(step.Judge([], node.Id));
        foreach (var request in step.ToStore) node.Requests.Enqueue((false, request));
    }

    private void Record<TState>(string who, BrokerStep<TState, Input, Effect> step)
    {
        Log.Add($"{who} {step.Input}{(step.Taken.Ignored is { } why ? $" (ignored: {why})" : "")}");
        Log.AddRange(step.Taken.Effects.Select(effect => $"    {who} {effect}"));
    }

    private void Fail(Objection? objection)
    {
        if (objection is not null) Assert.Fail(WithLog($"{objection.Broken}"));
    }

    private string WithLog(string message) => $"{message}\n{string.Join('\n', Log.TakeLast(80))}";

    /// <summary>Checks that the cluster has recovered. Every partition must have a leader, and all brokers must know
    /// this leader.</summary>
    public void AssertHealed()
    {
        var controller = Active;
        var states = Store.Entries.Where(e => e.Key.Kind == MetadataKind.Partition).ToDictionary(
            e => e.Key.PartitionId,
            e => ((PartitionEntry)e.Value.Value).State with { Version = e.Value.Version });
        Assert.Equal(Nodes.Keys, controller.State.Brokers.Keys);
        Assert.Empty(controller.State.Doubted);
        foreach (var topic in Store.Entries.Where(e => e.Key.Kind == MetadataKind.Topic))
        {
            for (var p = 0; p < ((TopicAssignment)topic.Value.Value).Partitions.Length; p++)
                Assert.True(states.ContainsKey(new(topic.Key.Name, p)), WithLog($"{topic.Key}-{p} has no state"));
        }
        foreach (var (id, state) in states)
            Assert.True(Nodes.ContainsKey(state.Leader), WithLog($"{id} has no leader: {state}"));
        Assert.Empty(Store.List(MetadataKey.Deletions));
        Assert.Empty(Store.List(MetadataKey.IsrChanges));
        foreach (var node in Nodes.Values)
        {
            Assert.Equal(RegistrarPhase.Registered, node.Registration.Phase);
            Assert.True(node.Registration.TailKept && node.HasTailMark,
                WithLog($"{node.Id} is still registered as a broker that may lack records"));
            Assert.Equal(node.Registration.Epoch, controller.State.Brokers[node.Id].Epoch);
            Assert.Equal(BrokerSet.Of(Nodes.Keys), node.LiveBrokers);
            Assert.True(states.Keys.Order().SequenceEqual(node.Metadata.Keys),
                WithLog($"{node.Id} knows the partitions {string.Join(' ', node.Metadata.Keys)}, but there are "
                    + $"{string.Join(' ', states.Keys.Order())}"));
            foreach (var (id, state) in states)
            {
                Assert.True(node.Metadata[id] == state,
                    WithLog($"{node.Id} has old metadata of {id}: {node.Metadata[id]} instead of {state}"));
                if (controller.State.Partitions[id].Replicas.Contains(node.Id))
                    Assert.True(node.Replicas[id].LeaderEpoch == state.LeaderEpoch,
                        WithLog($"{node.Id} has an old order for {id}: {node.Replicas[id]} instead of {state}"));
            }
            foreach (var id in node.Replicas.Keys)
                Assert.True(states.ContainsKey(id), WithLog($"{node.Id} still has {id}"));
        }
    }
}
