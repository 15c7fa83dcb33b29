using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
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
    private ClusterWorld? DataAfter(Move move)
    {
        if (_data.After(move) is not { } after) return null;
        var world = this with { _data = after, _trail = Tells ? [.. after.Trail] : [] };
        var i = move.Owner;
        if (!_data.Broker(i).IsUp || after.Broker(i).IsUp) return world;
        // Requests from this broker may still arrive. A request to this broker is lost, and its controller learns this
        // if it waits for the response.
        return world.With(i, ClusterBroker.Start(Broker(i).Registration.Cluster, after.Broker(i).KeptTail)) with
        {
            _requests = [.. _requests.Where(r => r.To != i || r.IsAwaited)
                .Select(r => r.From == i ? r with { IsAwaited = false } : r).Where(r => r.To != i || r.IsAwaited)],
        };
    }

    /// <summary>Carries out a transaction in the simulated ensemble, and returns the ensemble's response.</summary>
    /// <remarks>Most transactions get no zxid, so that the explorer recognises equal states. A transaction gets a zxid
    /// only if an epoch is made from the zxid.</remarks>
    private (ClusterWorld World, Wrote Answer) Transact(long session, ImmutableArray<MetadataOperation> operations)
    {
        var makesEpoch = operations.Any(o => o is CreateEntry { Key.Kind: MetadataKind.Broker });
        var from = makesEpoch ? Stored with { Zxid = Stored.Zxid + 1 } : Stored;
        var (store, answer, changed) = from.Write(session, operations);
        if (answer.Error != MetadataError.None) return (this, answer);
        return (Stores(makesEpoch ? store : store with { Zxid = Stored.Zxid }, changed), answer);
    }

    /// <summary>Replaces the ensemble's data, and notifies the brokers that watch a changed znode.</summary>
    private ClusterWorld Stores(MetadataStore after, ImmutableArray<MetadataKey> changed)
    {
        var before = Stored;
        var lines = changed.Select(k => $"store: {k} = {after.Read(k).Node?.ToString() ?? "deleted"}");
        var world = this with { _stored = after, _trail = Tells ? [.. _trail, .. lines] : [] };
        world = world.JudgeStore(before, after);
        foreach (var key in changed)
        {
            // only a new or deleted znode changes the list of its parent's children
            var folder = before.Entries.ContainsKey(key) != after.Entries.ContainsKey(key) ? MetadataStore.FolderOf(key)
                : null;
            for (var i = 0; i < world._brokers.Length; i++)
            {
                if (!world.HasSession(i)) continue;
                world = world.Notices(i, key);
                if (folder is { } f) world = world.Notices(i, f);
                if (key == MetadataKey.Broker(Id(i)) && world.Broker(i).WatchesItself)
                    world = world.With(i, world.Broker(i) with { WatchesItself = false })
                        .Registers(i, new Changed(key));
            }
        }
        return world;
    }

    private ClusterWorld Notices(int i, MetadataKey key) =>
        Broker(i).Watches.Contains(key) ? With(i, Broker(i) with { Watches = Broker(i).Watches.Remove(key) })
            .Commands(i, new Changed(key)) : this;

    /// <summary>Ends a broker's session, and deletes the ephemeral znodes of this session.</summary>
    private ClusterWorld Ends(long session, string line)
    {
        var gone = Stored.Entries.Where(e => e.Value.Owner == session).Select(e => e.Key).ToImmutableArray();
        return (this with { _trail = Line(line) }).Stores(Stored.End(session) with { Zxid = Stored.Zxid }, gone);
    }

    /// <summary>Makes the simulated ensemble execute a controller's oldest pending request. If that request sets a
    /// watch and the next request reads the watched znode, both run in one step.</summary>
    private ClusterWorld Serves(int i)
    {
        var broker = Broker(i);
        var request = broker.Requests[0];
        if (request is Watch watch)
        {
            var watching =
                With(i, broker
                    with { Requests = broker.Requests.RemoveFirst(1), Watches = broker.Watches.Union(watch.Keys) });
            return WatchesAndReads(broker.Requests) ? watching.Serves(i) : watching;
        }
        if (request is Read { Keys: var keys } && _setup.ReadsOneByOne && broker.HalfRead.Length + 1 < keys.Length)
            return With(i, broker with { HalfRead = broker.HalfRead.Add(Stored.Read(keys[broker.HalfRead.Length])) });
        var served = With(i, broker with { Requests = broker.Requests.RemoveFirst(1), HalfRead = [] });
        switch (request)
        {
            case Read read:
                return served.Commands(i,
                    new Found([.. broker.HalfRead, .. read.Keys.Skip(broker.HalfRead.Length).Select(Stored.Read)]));
            case List list:
                return served.Commands(i, new Listed(list.Folder, Stored.List(list.Folder)));
            case Write write:
                var (written, answer) = served.Transact(broker.Session, write.Operations);
                return written.Commands(i, answer);
            default:
                throw new InvalidOperationException($"the ensemble can't handle {request}");
        }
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
    private ClusterWorld StoreTakes(int i)
    {
        switch (_data.Broker(i).ToStore[0])
        {
            case WriteIsr write:
                var state = new PartitionState(Id(i), write.LeaderEpoch, write.Isr, write.Elr, write.ControllerEpoch,
                    write.ExpectedVersion + 1);
                var (world, answer) =
                    Transact(0,
                        [new SetEntry(MetadataKey.Partition(Partition), new PartitionEntry(state),
                            write.ExpectedVersion)]);
                if (answer.Error != MetadataError.None)
                    return world
                        with { _data = world._data.Answered(i, new IsrWriteFailed(write.LeaderEpoch)),
                            _trail = Line($"store: {write} of {i + 1} is refused") };
                world = world
                    with { _data = world._data.Answered(i,
                        new IsrWritten(write.LeaderEpoch, Stored.Read(MetadataKey.Partition(Partition)).Node!.Version
                            + 1)) };
                var notes = _setup.LeavesNotes && Stored.List(MetadataKey.IsrChanges).IsEmpty;
                return notes
                    ? world.Transact(0,
                        [new CreateEntry(MetadataKey.IsrChange("isr_change_1"), new PartitionList([Partition]))]).World
                    : world;
            case ReadState read:
                return this
                    with { _data = _data.Answered(i, new StateRead(read.LeaderEpoch, StateOf(Stored))),
                        _trail = Line($"store: {i + 1} reads {StateOf(Stored)}") };
            default:
                throw new InvalidOperationException($"the ensemble can't handle {_data.Broker(i).ToStore[0]}");
        }
    }

    private static PartitionState? StateOf(MetadataStore store) =>
        store.Read(MetadataKey.Partition(Partition)).Node is { Value: PartitionEntry entry } node
            ? entry.State with { Version = node.Version } : null;

    /// <summary>A broker opens a session, registers itself, and looks for the controller.</summary>
    private ClusterWorld Connects(int i)
    {
        var store = Stored.Open();
        var world = (this with { _stored = store }).With(i, Broker(i) with { Session = store.Zxid });
        var connected = new Connected(store.Zxid);
        return world.Commands(i, connected).Registers(i, connected);
    }

    /// <summary>A broker learns that its session has ended, and opens a new session.</summary>
    private ClusterWorld Hears(int i)
    {
        var world = With(i, Broker(i) with { Requests = [], HalfRead = [], Watches = [], WatchesItself = false });
        return world.Commands(i, new Expired()).Registers(i, new Expired()).Connects(i);
    }

    private ClusterWorld Returns(int i) => (this with
    {
        _data = _data.Started(i),
        _trail = Line($"{i + 1} starts{(_data.Broker(i).KeptTail ? "" : ", and may have lost records")}"),
    })
        .With(i, ClusterBroker.Start(Broker(i).Registration.Cluster, _data.Broker(i).KeptTail,
            _data.Broker(i).State.IsIncomplete ? new([Partition]) : null)).Connects(i);

    /// <summary>The disk of a stopped broker loses all records except the first <c>kept</c> ones.</summary>
    private ClusterWorld DiskForgets(int i, int kept)
    {
        var data = _data.DiskForgets(i, kept);
        return this
            with { _data = data, _trail = Line($"the disk of {i + 1} keeps {kept} of {_data.Broker(i).Records.Count} "
            + $"records"), _reached = _reached | Goal(8) };
    }

    /// <summary>Passes an input to the controller state machine on broker <c>i</c>. Does nothing if the simulation's
    /// settings don't allow this broker to become the controller.</summary>
    private ClusterWorld Commands(int i, Input input)
    {
        if (i >= _setup.Controllers) return this;
        var before = Broker(i).Control;
        var step = Bared(_setup.Control[i].Take(before, input));
        var ignored = step.Ignored is { } why ? $" (ignored: {why})" : "";
        var world = With(i, Broker(i) with { Control = step.State })
            with { _trail = Line($"{i + 1} controller: {input}{ignored}") };
        world = world.JudgeControl(i, before, step.State);
        foreach (var effect in step.Effects) world = world.Run(i, effect);
        return world;
    }

    private ClusterWorld Run(int i, Effect effect) => effect switch
    {
        Watch or Read or List or Write => With(i, Broker(i) with { Requests = Broker(i).Requests.Add(effect) }),
        Send send =>
            JudgeCommand(send)
                with { _requests = Sorted(
                    _requests.Add(
                        new(i, send.To.Value - 1, send.Request,
                            NextNumber(send.To.Value - 1, send.Request.ControllerEpoch), true,
                            Reference.Kernel.Fingerprint.Of(send.Request, _memory.Seed)))),
                    _trail = Line($"{i + 1}→{send.To} {send.Request}") },
        Reach reach => Unawaited(r => r.From == i && r.To == reach.Broker.Id.Value - 1),
        Forget forget => Unawaited(r => r.From == i && r.To == forget.Broker.Value - 1),
        Resign => Unawaited(r => r.From == i),
        _ => this, // other effects change nothing here: alarms may ring at any time
    };

    private ClusterWorld Unawaited(Func<RequestUnderWay, bool> which) =>
        _requests.Any(which) ? this
            with { _requests = Sorted([.. _requests.Select(r => which(r) ? r with { IsAwaited = false } : r)]) } : this;

    private static ImmutableArray<RequestUnderWay> Sorted(ImmutableArray<RequestUnderWay> requests) =>
        requests.Length < 2 ? requests
            : [.. requests.OrderBy(r => r.To).ThenBy(r => r.From).ThenBy(r => r.Request.ControllerEpoch)
                .ThenBy(r => r.Correlation)];

    private int NextNumber(int to, int term)
    {
        var seen = Broker(to).Seen;
        var last = seen.ControllerEpoch == term ? seen.Correlation : 0;
        foreach (var r in _requests)
            if (r.To == to && r.Request.ControllerEpoch == term) last = Math.Max(last, r.Correlation);
        return last + 1;
    }

    /// <summary>Passes an input to the state machine that registers a broker. The ensemble answers the requests of this
    /// state machine at once.</summary>
    private ClusterWorld Registers(int i, Input input)
    {
        // An injected bug can cause endless recursion: a broker rewrites its registration whenever the registration
        // changes.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var world = this;
        var inputs = new Queue<Input>([input]);
        for (var steps = 0; inputs.TryDequeue(out var next); steps++)
        {
            ThrowIfEndless(steps);
            var step = _setup.Registrars[i].Take(world.Broker(i).Registration, next);
            world = world.With(i, world.Broker(i) with { Registration = step.State });
            foreach (var effect in step.Effects)
            {
                switch (effect)
                {
                    case Watch:
                        world = world.With(i, world.Broker(i) with { WatchesItself = true });
                        break;
                    case Read read:
                        var stored = world.Stored;
                        inputs.Enqueue(new Found([.. read.Keys.Select(stored.Read)]));
                        break;
                    case Write write:
                        (world, var answer) = world.Transact(world.Broker(i).Session, write.Operations);
                        inputs.Enqueue(answer);
                        break;
                    case MarkTailKept:
                        world = world with { _data = world._data.WithTailKept(i) };
                        break;
                    case Registered registered:
                        world = world
                            with { _trail = world.Line($"{i + 1} {registered}"), _reached = world._reached | Goal(4) };
                        break;
                    default:
                        break; // other effects change nothing here, because no other broker has the same number
                }
            }
        }
        return world;
    }

    private static ulong Goal(int more) => 1ul << (First + more);

    /// <summary>Delivers a controller's request to a broker. If the controller still waits for the response, it gets
    /// the response at once.</summary>
    private ClusterWorld Arrives(int r)
    {
        var (from, to, request, correlation, isAwaited, _) = _requests[r];
        var world = this with { _requests = _requests.RemoveAt(r) };
        if (!IsUp(to)) return isAwaited ? world.Commands(from, new Unanswered(Id(to), request.BrokerEpoch)) : world;
        (world, var answer) = world.Obeys(to, request, correlation);
        return isAwaited ? world.Commands(from, answer) : world;
    }

    /// <summary>Breaks the connection between a controller and a broker while a request is in flight. The request may
    /// still arrive.</summary>
    private ClusterWorld Breaks(int r)
    {
        var request = _requests[r];
        return (this
            with { _breaks = _breaks - 1, _requests = Sorted(_requests.SetItem(r, request with { IsAwaited = false })),
                _trail = Line($"the connection of {request.From + 1} to {request.To + 1} breaks") })
            .Commands(request.From, new Unanswered(Id(request.To), request.Request.BrokerEpoch));
    }

    private const int InventedTerm = 0, InventedLife = 1, ForgedFetch = 2;

    /// <summary>A client sends a forged request in the name of a controller or a follower. The epoch number in this
    /// request is wrong.</summary>
    /// <remarks>A client that knows the controller epoch and the broker epoch can't be recognised.</remarks>
    private ClusterWorld Forges(int i, int other, int form)
    {
        if (form == ForgedFetch)
        {
            var fetched = _data.Forged(i, other);
            return this with { _data = fetched, _trail = Tells ? [.. fetched.Trail] : [] };
        }
        var (term, life) = form == InventedTerm ? (int.MaxValue, Broker(i).Registration.Epoch)
            : (Term(Stored), new BrokerEpoch(long.MaxValue));
        return Obeys(i, new StopReplica(Id(0), term, life, [new(Partition, LeaderEpoch.None, Delete: true)]),
            int.MaxValue).World;
    }

    /// <summary>Delivers a controller's request to a broker, which accepts or refuses the request.</summary>
    private (ClusterWorld World, Answered Answer) Obeys(int i, ControllerRequest request, int correlation)
    {
        var broker = Broker(i);
        var (error, seen) =
            _setup.Fence.Judge(broker.Seen, request, correlation, broker.Registration.Epoch, Term(Stored));
        var refused = error == ErrorCode.None ? "" : $"{error}: ";
        var world = With(i, broker with { Seen = seen with { ToldInTerm = 0, ToldInLife = default } })
            with { _trail = Line($"→{i + 1} {refused}{request}") };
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
                    answers.Add(new(order.Partition,
                        world.Takes(i, new StateTold(order.State, BrokerSet.Of(order.Replicas), 0), out world)));
                break;
            case StopReplica m:
                foreach (var stop in m.Partitions)
                    answers.Add(
                        new(stop.Partition, world.Takes(i, new StopTold(stop.LeaderEpoch, stop.Delete), out world)));
                break;
        }
        return (world, new(Id(i), request.BrokerEpoch, ErrorCode.None, answers.ToImmutable()));
    }

    private ErrorCode Takes(int i, ReplicaInput order, out ClusterWorld world)
    {
        var (data, refused, isDeleted) = _data.Obeys(i, order);
        world = this with { _data = data, _trail = Tells ? [.. _trail, .. data.Trail] : [] };
        if (isDeleted) world = world.JudgeDeletion(i) with { _reached = world._reached | Goal(6) };
        return (ErrorCode)refused;
    }

    /// <summary>Removes in-flight requests that can have no effect. A request has no effect if its recipient would
    /// refuse it and no controller is waiting for the response.</summary>
    /// <remarks>The other requests get small numbers.</remarks>
    private ClusterWorld WithoutVainRequests()
    {
        if (_requests.IsEmpty) return Renumbered();
        var left = _requests.RemoveAll(IsVain);
        return (left.Length == _requests.Length ? this : this with { _requests = left }).Renumbered();
    }

    private bool IsVain(RequestUnderWay r)
    {
        if (r.IsAwaited) return false;
        var broker = Broker(r.To);
        return !IsUp(r.To)
            || _setup.Fence.Judge(broker.Seen, r.Request, r.Correlation,
                new(Math.Max(r.Request.BrokerEpoch.Value, broker.Registration.Epoch.Value)),
                Term(Stored)).Error != ErrorCode.None;
    }

    /// <summary>Replaces the correlation ids of the requests in flight with small numbers. Two states that differed
    /// only in these ids then become equal.</summary>
    /// <remarks>Brokers only compare these numbers.</remarks>
    private ClusterWorld Renumbered()
    {
        var world = this;
        for (var to = 0; to < _brokers.Length; to++)
        {
            var seen = world.Broker(to).Seen;
            var least = seen.ControllerEpoch == 0 ? 0 : 1;
            if (seen.Correlation > least)
                world = world.With(to, world.Broker(to) with { Seen = seen with { Correlation = least } });
            var (term, next) = (-1, 0);
            for (var r = 0; r < world._requests.Length; r++)
            {
                var request = world._requests[r];
                if (request.To != to) continue;
                if (request.Request.ControllerEpoch != term)
                    (term, next) = (request.Request.ControllerEpoch, term == seen.ControllerEpoch ? 1 : 0);
                if (request.Request.ControllerEpoch == seen.ControllerEpoch && request.Correlation <= seen.Correlation)
                    next = 0;
                next++;
                var number = request.Request.ControllerEpoch == seen.ControllerEpoch
                    ? request.Correlation <= seen.Correlation ? least : least + next : next;
                if (number != request.Correlation)
                    world = world
                        with { _requests = world._requests.SetItem(r, request with { Correlation = number }) };
            }
        }
        return world;
    }
}
