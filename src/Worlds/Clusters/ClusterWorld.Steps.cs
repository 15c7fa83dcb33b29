using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;
using ErrorCode = Reference.Replication.Controllers.ErrorCode;

namespace Reference.Worlds.Clusters;

/// <summary>Carries out the events of the simulation, for example requests to the ensemble, expired sessions and the
/// controller's commands.</summary>
public sealed partial record ClusterWorld
{
    private ClusterWorld With(int i, ClusterBroker broker) => this with { _now = _now.SetItem(i, broker) };

    /// <summary>Simulates an event that affects the partition's replicas, such as the crash of a broker. If the crashed
    /// broker was the controller, the controller stops too.</summary>
    private ClusterWorld? AfterReplicaMove(Move move)
    {
        if (_replicas.Try(move, static (r, move) => r.After(move)) is not { } after) return null;
        var world = this with { _replicas = after, _trail = Narrates ? [.. after.World.Trail] : [] };
        var i = move.Owner;
        if (!IsUp(i) || after.Ask(i, static (r, i) => r.Broker(i).IsUp)) return world;
        // Requests from this broker may still arrive. A request to this broker is lost, and its controller learns this
        // if it waits for the response.
        return world.With(i, ClusterBroker.Start(Broker(i).Registration.Cluster, world.KeptTail(i))) with
        {
            _requests = [.. _requests.Where(r => r.To != i || r.IsAwaited)
                .Select(r => r.From == i ? r with { IsAwaited = false } : r).Where(r => r.To != i || r.IsAwaited)],
        };
    }

    private bool KeptTail(int i) => _replicas.Ask(i, static (r, i) => r.Broker(i).KeptTail);

    /// <summary>Carries out a transaction in the simulated ensemble, and returns the ensemble's response.</summary>
    /// <remarks>Only a transaction that registers a broker advances the ensemble's zxid, because that zxid becomes the
    /// broker epoch. Otherwise, many equivalent states would differ only in their zxids.</remarks>
    private (ClusterWorld World, Wrote Answer) Transact(long session, ImmutableArray<MetadataOperation> operations)
    {
        var makesEpoch = operations.Any(o => o is CreateEntry { Key.Kind: MetadataKind.Broker });
        var from = makesEpoch ? Stored with { Zxid = Stored.Zxid + 1 } : Stored;
        var change = StoreChange.Of(from, session, operations, out var answer);
        return (change is null ? this : UpdateStore(change, makesEpoch), answer);
    }

    /// <summary>Replaces the ensemble's data, and notifies the brokers that watch a changed znode.</summary>
    private ClusterWorld UpdateStore(StoreChange change, bool makesEpoch = false)
    {
        var after = makesEpoch ? change.After : change.After with { Zxid = Stored.Zxid };
        var lines = change.Keys.Select(k => $"store: {k} = {after.Read(k).Node?.ToString() ?? "deleted"}");
        var world = (this with { _stored = after, _trail = Narrates ? [.. _trail, .. lines] : [] }).CheckStore(change);
        foreach (var key in change.Keys)
        {
            var watched = change.WatchedAs(key);
            for (var i = 0; i < world._brokers.Length; i++)
            {
                if (!world.HasSession(i)) continue;
                foreach (var fired in watched) world = world.FireWatch(i, fired);
                if (key == MetadataKey.Broker(Id(i)) && world.Broker(i).WatchesRegistration)
                    world = world.With(i, world.Broker(i) with { WatchesRegistration = false })
                        .StepRegistrar(i, new Changed(key));
            }
        }
        return world;
    }

    private ClusterWorld FireWatch(int i, MetadataKey key) => Broker(i).Watches.Contains(key)
        ? With(i, Broker(i) with { Watches = Broker(i).Watches.Remove(key) }).StepController(i, new Changed(key))
        : this;

    /// <summary>Ends a broker's session, and deletes the ephemeral znodes of this session.</summary>
    private ClusterWorld EndSession(long session, FormattableString line) =>
        (this with { _trail = TrailWith(line) }).UpdateStore(StoreChange.OfExpiry(Stored, session));

    /// <summary>Lets the simulated ZooKeeper execute the next queued request from the controller on broker <c>i</c>.
    /// The queue can start with the two requests "watch znode X" and "read znode X". ZooKeeper executes such a pair in
    /// one step.</summary>
    private ClusterWorld ServeController(int i)
    {
        var broker = Broker(i);
        var (client, change, response) = new StoreClient(broker.Session, broker.Watches, broker.ReadSoFar)
            .Serve(Stored, broker.Requests[0], _setup.ReadsOneByOne);
        var left = client.ReadSoFar.IsEmpty ? broker.Requests.RemoveFirst(1) : broker.Requests;
        var read = ImmutableArray.CreateRange(client.ReadSoFar, StoreView.WithoutUnusedZxids);
        var world = With(i, broker with { Requests = left, Watches = client.Watches, ReadSoFar = read });
        if (change is not null) world = world.UpdateStore(change);
        if (response is not null) return world.StepController(i, response);
        return WatchesAndReads(broker.Requests) ? world.ServeController(i) : world;
    }

    /// <summary>Returns whether the sequence begins with a request that watches a znode, followed by a request that
    /// reads the same znode.</summary>
    private static bool WatchesAndReads(Sequence<Effect> requests) => requests switch
    {
        [Watch watch, Read read, ..] => read.Keys.Intersect(watch.Keys).Any(),
        [Watch watch, List list, ..] => watch.Keys.Contains(list.Folder),
        _ => false,
    };

    /// <summary>Lets the simulated ZooKeeper ensemble carry out a replica's oldest pending request.</summary>
    private ClusterWorld ServeReplica(int i)
    {
        switch (_replicas.Ask(i, static (r, i) => r.Broker(i).ToStore[0]))
        {
            case WriteIsr write:
                var (world, answer) = Transact(0, [BrokerZnodes.IsrWrite(Partition, Id(i), write)]);
                if (answer.Error != MetadataError.None)
                    return world.AnswerReplica(i, new IsrWriteFailed(write.LeaderEpoch)) with
                    {
                        _trail = TrailWith($"store: {write} of {i + 1} is refused"),
                    };
                var version = Stored.Read(MetadataKey.Partition(Partition)).Node!.Version + 1;
                world = world.AnswerReplica(i, new IsrWritten(write.LeaderEpoch, version));
                if (!_setup.NotifiesIsrChanges) return world;
                // One note at a time saves states, but a move needs each of them.
                if (_setup.Reassignments == 0 && !Stored.List(MetadataKey.IsrChanges).IsEmpty) return world;
                var notice = BrokerZnodes.IsrNote(Partition, _setup.Reassignments == 0 ? 1 : version);
                return world.Transact(0, [notice]).World;
            case ReadState read:
                return AnswerReplica(i, new StateRead(read.LeaderEpoch, StateOf(Stored))) with
                {
                    _trail = TrailWith($"store: {i + 1} reads {StateOf(Stored)}"),
                };
            default:
                throw new InvalidOperationException($"the ensemble can't handle {Replicas.Broker(i).ToStore[0]}");
        }
    }

    private ClusterWorld AnswerReplica(int i, ReplicaInput answer) =>
        this with { _replicas = _replicas.Do((i, answer), static (r, to) => r.QueueStoreAnswer(to.i, to.answer)) };

    private static PartitionState? StateOf(MetadataStore store) => store.StateOf(Partition);

    /// <summary>A broker opens a session, registers itself, and looks for the controller.</summary>
    private ClusterWorld OpenSession(int i)
    {
        var store = Stored.OpenSession();
        var world = (this with { _stored = store }).With(i, Broker(i) with { Session = store.Zxid });
        var connected = new Connected(store.Zxid);
        return world.StepController(i, connected).StepRegistrar(i, connected);
    }

    /// <summary>A broker learns that its session has ended, and opens a new session.</summary>
    private ClusterWorld RenewSession(int i)
    {
        var world =
            With(i, Broker(i) with { Requests = [], ReadSoFar = [], Watches = [], WatchesRegistration = false });
        return world.StepController(i, new Expired()).StepRegistrar(i, new Expired()).OpenSession(i);
    }

    private ClusterWorld RestartBroker(int i)
    {
        var (keptTail, isIncomplete) = (KeptTail(i), _replicas.Ask(i, static (r, i) => r.Broker(i).State.IsIncomplete));
        var world = this with
        {
            _replicas = _replicas.Do(i, static (r, i) => r.StartProcess(i)),
            _trail = TrailWith($"{i + 1} starts{(keptTail ? "" : ", and may have lost records")}"),
        };
        var started = ClusterBroker.Start(Broker(i).Registration.Cluster, keptTail,
            isIncomplete ? new([Partition]) : null);
        var registration = started.Registration with { IsRestart = _setup.HasOldDisks };
        return world.With(i, started with { Registration = registration }).OpenSession(i);
    }

    /// <summary>The disk of a stopped broker loses all records except the first <c>kept</c> ones.</summary>
    private ClusterWorld LoseRecords(int i, int kept)
    {
        FormattableString line = $"the disk of {i + 1} keeps {kept} of {RecordsOf(i)} records";
        var replicas = _replicas.Do((i, kept, _setup.HasOldDisks),
            static (r, loss) => r.LoseRecords(loss.i, loss.kept, isNoticed: !loss.HasOldDisks));
        return this with { _replicas = replicas, _trail = TrailWith(line), _reached = _reached | Goal(8) };
    }

    /// <summary>Passes an input to the controller state machine on broker <c>i</c>. Does nothing if the simulation's
    /// settings don't allow this broker to become the controller.</summary>
    private ClusterWorld StepController(int i, Input input)
    {
        if (i >= _setup.Controllers) return this;
        var broker = Broker(i);
        // A narrated step shows which rules have run.
        var taken = Narrates ? TakeAndCheck(i, input)
            : _caches.ControllerSteps.Of(_setup.ControllerCores[i], broker.Controller, input,
                () => TakeAndCheck(i, input));
        var ignored = Narrates && taken.Ignored is { } why ? $" (ignored: {why})" : "";
        var requests = taken.ToStore.Aggregate(broker.Requests, (queue, request) => queue.Add(request));
        var world = this with
        {
            _now = _now.SetItem(i, broker with { Controller = taken.State, Requests = requests }),
            _trail = TrailWith($"{i + 1} controller: {input}{ignored}"),
            _broken = _broken ?? taken.Breach,
        };
        if (!taken.Closed.IsEmpty) world = world.StopAwaiting(r => r.From == i && taken.Closed.Contains(Id(r.To)));
        foreach (var request in taken.ToBrokers) world = world.SendRequest(request);
        return world;
    }

    /// <summary>The node's timers are left out, because any may fire at any time.</summary>
    private ControllerSteps.Checked TakeAndCheck(int i, Input input)
    {
        var step = new ControllerNode(Broker(i).Controller).Take(_setup.ControllerCores[i], input);
        var state = WithoutMetadata(WithoutFailure(step.Node.State, input));
        var requests =
            from send in step.ToBrokers
            let request = WithoutMetadata(send.Request, state)
            select new RequestInFlight(i, send.To.Value - 1, request, Correlation: 0, step.Node.Awaited.Contains(send),
                Kernel.Fingerprint.Of(request, _caches.Seed));
        return new(state, step.ToStore, [.. requests], step.Resigns ? _setup.Partition.AllBrokers : step.Closed,
            step.Taken.Ignored, Breach.Of(step.Judge(CheckedIds, rule => ExplainController(rule, i + 1, state))));
    }

    private ClusterWorld SendRequest(RequestInFlight r) => CheckCommand(new(Id(r.To), r.Request)) with
    {
        _requests = Sorted(_requests.Add(r with { Correlation = NextCorrelation(r.To, r.Request.ControllerEpoch) })),
        _trail = TrailWith($"{r.From + 1}→{r.To + 1} {r.Request}"),
    };

    private ClusterWorld StopAwaiting(Func<RequestInFlight, bool> which) => _requests.Any(which)
        ? this with { _requests = Sorted([.. _requests.Select(r => which(r) ? r with { IsAwaited = false } : r)]) }
        : this;

    private static ImmutableArray<RequestInFlight> Sorted(ImmutableArray<RequestInFlight> requests) =>
        requests.Length < 2 ? requests
            : [.. requests.OrderBy(r => r.To).ThenBy(r => r.From).ThenBy(r => r.Request.ControllerEpoch)
                .ThenBy(r => r.Correlation)];

    private int NextCorrelation(int to, int epoch)
    {
        var seen = Broker(to).Seen;
        var last = seen.ControllerEpoch == epoch ? seen.Correlation : 0;
        foreach (var r in _requests)
            if (r.To == to && r.Request.ControllerEpoch == epoch) last = Math.Max(last, r.Correlation);
        return last + 1;
    }

    /// <summary>Passes an input to the registrar of broker <c>i</c>. The registrar is the state machine that registers
    /// the broker in ZooKeeper. The simulation answers the registrar's ZooKeeper requests immediately.</summary>
    private ClusterWorld StepRegistrar(int i, Input input)
    {
        // An injected bug can cause endless recursion: a broker rewrites its registration whenever the registration
        // changes.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var world = this;
        var inputs = new Queue<Input>([input]);
        for (var steps = 0; inputs.TryDequeue(out var next); steps++)
        {
            ThrowIfEndless(steps);
            var broker = world.Broker(i);
            var step = new RegistrarNode(broker.Registration, null).Take(_setup.Registrars[i], next);
            var (node, registers) = (step.Node, step.Node.Epoch != 0);
            world = world.With(i, broker with { Registration = node.State }) with
            {
                _broken = world._broken ?? Breach.Of(step.Judge(CheckedIds, Id(i))),
                _replicas = node.HasTailMark ? world._replicas.Do(i, static (r, i) => r.WithTailKept(i))
                    : world._replicas,
                _trail = registers ? world.TrailWith($"{i + 1} {new Registered(new(node.Epoch))}") : world._trail,
                _reached = world._reached | (registers ? Goal(4) : 0),
            };
            foreach (var request in step.ToStore)
            {
                (world, var response) = world.ServeRegistrar(i, request);
                if (response is not null) inputs.Enqueue(response);
            }
        }
        return world;
    }

    private (ClusterWorld World, Input? Response) ServeRegistrar(int i, Effect request)
    {
        if (request is Write write) return Transact(Broker(i).Session, write.Operations);
        var (client, _, response) = StoreClient.Of(Broker(i).Session).Serve(Stored, request);
        return (client.Watches.IsEmpty ? this : With(i, Broker(i) with { WatchesRegistration = true }), response);
    }

    private static ulong Goal(int index) => 1ul << (FirstGoal + index);

    /// <summary>Delivers a controller's request to a broker. If the controller is still waiting, it immediately gets
    /// the response, or a failure if the broker is down.</summary>
    private ClusterWorld DeliverRequest(int r)
    {
        var (from, to, request, correlation, isAwaited, _) = _requests[r];
        var world = this with { _requests = _requests.RemoveAt(r) };
        if (!IsUp(to))
            return isAwaited ? world.StepController(from, new Unanswered(Id(to), request.BrokerEpoch)) : world;
        (world, var answer) = world.HandleRequest(to, request, correlation);
        return isAwaited ? world.StepController(from, answer) : world;
    }

    /// <summary>Breaks the connection between a controller and a broker while a request is in flight. The request may
    /// still arrive.</summary>
    private ClusterWorld BreakConnection(int r)
    {
        var request = _requests[r];
        return (this with
        {
            _breaks = _breaks - 1,
            _requests = Sorted(_requests.SetItem(r, request with { IsAwaited = false })),
            _trail = TrailWith($"the connection of {request.From + 1} to {request.To + 1} breaks"),
        }).StepController(request.From, new Unanswered(Id(request.To), request.Request.BrokerEpoch));
    }

    private const int ForgedControllerEpoch = 0, ForgedBrokerEpoch = 1, ForgedFetch = 2;

    /// <summary>A client pretends to be a controller or a follower, and sends a broker a request that contains a forged
    /// epoch.</summary>
    /// <remarks>A broker can't detect a forgery that has the correct controller epoch and broker epoch.</remarks>
    private ClusterWorld SendForgery(int i, int other, int form)
    {
        if (form == ForgedFetch)
        {
            var fetched = _replicas.Do((i, other), static (r, pair) => r.SendForgedFetch(pair.i, pair.other));
            return this with { _replicas = fetched, _trail = Narrates ? [.. fetched.World.Trail] : [] };
        }
        var (epoch, brokerEpoch) = form == ForgedControllerEpoch
            ? (int.MaxValue, Broker(i).Registration.Epoch)
            : (ControllerEpochIn(Stored), new BrokerEpoch(long.MaxValue));
        var forged = new StopReplica(Id(0), epoch, brokerEpoch, [new(Partition, LeaderEpoch.None, Delete: true)]);
        return HandleRequest(i, forged, int.MaxValue).World;
    }

    /// <summary>Delivers a controller's request to a broker, which accepts or refuses the request.</summary>
    private (ClusterWorld World, Answered Answer) HandleRequest(int i, ControllerRequest request, int correlation)
    {
        var broker = Broker(i);
        var (mine, granted) = (broker.Registration.Epoch, ControllerEpochIn(Stored));
        var (error, seen) = _setup.Fence.Check(broker.Seen, request, correlation, mine, granted);
        var refused = error == ErrorCode.None ? "" : $"{error}: ";
        var world = With(i, broker with { Seen = seen with { MetadataEpoch = 0, MetadataBrokerEpoch = default } }) with
        {
            _trail = TrailWith($"→{i + 1} {refused}{request}"),
            _broken = _broken ?? Breach.Of(Objection.OfModel<ControllerSeen, FenceCheck, ErrorCode>(CheckedIds,
                _setup.Fence, Id(i), broker.Seen, new(request, correlation, mine, granted), new(seen, [error]),
                request)),
        };
        if (error == ErrorCode.StaleControllerEpoch) world = world with { _reached = world._reached | Goal(2) };
        if (error == ErrorCode.StaleBrokerEpoch) world = world with { _reached = world._reached | Goal(3) };
        if (error != ErrorCode.None && correlation == int.MaxValue)
            world = world with { _reached = world._reached | Goal(7) };
        if (error != ErrorCode.None) return (world, new(Id(i), request.BrokerEpoch, error, []));
        var answers = ImmutableArray.CreateBuilder<PartitionAnswer>();
        switch (request)
        {
            case LeaderAndIsr m:
                foreach (var order in m.Partitions)
                {
                    var input = new LeaderAndIsrReceived(order.State, BrokerSet.Of(order.Replicas), 0);
                    var result = world.StepReplica(i, input, out world);
                    var log = result == ErrorCode.None && LeaderChoice.NeedsLogs(order.State)
                        ? world._replicas.Ask(i, static (r, i) => LogExtent.Of(r.Broker(i).State))
                        : null;
                    answers.Add(new(order.Partition, result) { Extent = log });
                }
                break;
            case StopReplica m:
                foreach (var stop in m.Partitions)
                {
                    var input = new StopReplicaReceived(stop.LeaderEpoch, stop.Delete);
                    answers.Add(new(stop.Partition, world.StepReplica(i, input, out world)));
                }
                break;
        }
        return (world, new(Id(i), request.BrokerEpoch, ErrorCode.None, answers.ToImmutable()));
    }

    private ErrorCode StepReplica(int i, ReplicaInput order, out ClusterWorld world)
    {
        var replicas = _replicas.Do((i, order), static (r, to) => r.HandleOrder(to.i, to.order), out var answer);
        world = this with { _replicas = replicas, _trail = Narrates ? [.. _trail, .. replicas.World.Trail] : [] };
        if (answer.IsDeleted) world = world.CheckDeletion(i) with { _reached = world._reached | Goal(6) };
        return (ErrorCode)answer.Refused;
    }

    /// <summary>Removes controller requests from the simulated network if they can have no effect. A request stays if a
    /// controller is waiting for its response. Any other request is removed if the receiving broker is down or would
    /// refuse it.</summary>
    /// <remarks>The remaining requests get new, small correlation ids.</remarks>
    private ClusterWorld DropUselessRequests()
    {
        if (_requests.IsEmpty) return RenumberRequests();
        var left = _requests.RemoveAll(IsUseless);
        return (left.Length == _requests.Length ? this : this with { _requests = left }).RenumberRequests();
    }

    private bool IsUseless(RequestInFlight r)
    {
        if (r.IsAwaited) return false;
        if (!IsUp(r.To)) return true;
        var broker = Broker(r.To);
        var epoch = new BrokerEpoch(Math.Max(r.Request.BrokerEpoch.Value, broker.Registration.Epoch.Value));
        var (error, _) = _setup.Fence.Check(broker.Seen, r.Request, r.Correlation, epoch, ControllerEpochIn(Stored));
        return error != ErrorCode.None;
    }

    /// <summary>Replaces the correlation ids of the requests in flight with small numbers. Two states that differed
    /// only in these ids then become equal.</summary>
    /// <remarks>Only the order of correlation ids matters to a broker.</remarks>
    private ClusterWorld RenumberRequests()
    {
        var world = this;
        for (var to = 0; to < _brokers.Length; to++)
        {
            var seen = world.Broker(to).Seen;
            var min = seen.ControllerEpoch == 0 ? 0 : 1;
            if (seen.Correlation > min)
                world = world.With(to, world.Broker(to) with { Seen = seen with { Correlation = min } });
            var (epoch, next) = (-1, 0);
            for (var r = 0; r < world._requests.Length; r++)
            {
                var request = world._requests[r];
                if (request.To != to) continue;
                if (request.Request.ControllerEpoch != epoch)
                    (epoch, next) = (request.Request.ControllerEpoch, epoch == seen.ControllerEpoch ? 1 : 0);
                if (request.Request.ControllerEpoch == seen.ControllerEpoch && request.Correlation <= seen.Correlation)
                    next = 0;
                next++;
                var number = next;
                if (request.Request.ControllerEpoch == seen.ControllerEpoch)
                    number = request.Correlation <= seen.Correlation ? min : min + next;
                if (number == request.Correlation) continue;
                world = world with { _requests = world._requests.SetItem(r, request with { Correlation = number }) };
            }
        }
        return world;
    }
}
