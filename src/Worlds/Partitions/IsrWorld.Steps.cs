using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Partitions;

/// <summary>Carries out the events of the simulation, for example fetch requests, elections of leaders and
/// crashes.</summary>
public sealed partial record IsrWorld
{
    private (IsrStep Step, Part<IsrBroker> Next) FetchStep(int i, int leader) =>
        _caches.Steps.Of(_brokers[leader].Number, _brokers[i].Number, Fetch, static at =>
        {
            var broker = at.World.Broker(at.i);
            var fetch = broker.Fetch;
            return at.World.Intern(IsrStep.Of(at.World.Setup, at.leader, at.World.Broker(at.leader),
                fetch.SentBy(Id(at.i)), null));
        }, (World: this, i, leader));

    /// <summary>Previews how the leader would handle a follower's fetch request, without changing the simulation. If an
    /// injected bug throws an exception, the preview ignores the exception and returns null. The simulation reports the
    /// exception later, if it really delivers the request.</summary>
    private IsrStep? PreviewFetch(int i, int leader)
    {
        try
        {
            return FetchStep(i, leader).Step;
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            return null;
        }
    }

    private (IsrStep Step, Part<IsrBroker> Next) Intern(IsrStep step) => (step, _caches.Brokers.Of(step.Next));

    /// <summary>Remembers the step, unless it is narrated and so must show which rules have run.</summary>
    private (IsrStep Step, Part<IsrBroker> Next) StepOn(int i, ReplicaInput input)
    {
        return Setup.Narrates ? Take(this) : _caches.Steps.Of(
            _brokers[i].Number, int.MinValue, (long)Kernel.Fingerprint.Of(input, Setup.Seed), Take, this);

        (IsrStep, Part<IsrBroker>) Take(IsrWorld world) => Intern(IsrStep.Of(Setup, i, world.Broker(i), input, null));
    }

    private string Arrow(int from, int to) => Setup.Narrates ? $"{from + 1}→{to + 1}" : "";

    private IsrWorld With(int i, IsrBroker broker, string line) =>
        this with { _brokers = _brokers.SetItem(i, _caches.Brokers.Of(broker)), Trail = Setup.Narrates ? [line] : [] };

    /// <summary>Passes an input to the replica on broker <c>i</c>, and caches the result. The parameter <c>key</c>
    /// stands for the input in the cache. For any one state of the broker, the caller must never use the same key for
    /// two different inputs.</summary>
    private IsrWorld StepReplica(int i, Move key, Func<IsrBroker, IsrBroker> drop, Func<IsrBroker, ReplicaInput> input,
        string from)
    {
        var taken = _caches.Steps.Of(_brokers[i].Number, -1 - key.Kind, key.Detail, static at =>
        {
            var broker = at.World.Broker(at.i);
            return at.World.Intern(IsrStep.Of(at.World.Setup, at.i, at.drop(broker), at.input(broker), null));
        }, (World: this, i, drop, input));
        return Apply(i, taken, from);
    }

    private IsrWorld DeliverOrder(int i) =>
        StepReplica(i, new(Order, 0), b => b with { Orders = b.Orders.RemoveFirst(1) },
            b => new LeaderAndIsrReceived(b.Orders[0], Setup.AllBrokers, 0),
            Setup.Narrates ? $"controller→{i + 1}" : "");

    /// <summary>Delivers the controller's first command to each newly started broker. A broker stays idle until it
    /// receives a command.</summary>
    /// <remarks>Delivering the command immediately therefore hides no behaviour from the explorer.</remarks>
    private IsrWorld DeliverFirstOrders()
    {
        var world = this;
        for (var i = 0; i < _brokers.Length; i++)
            if (world.Broker(i) is { IsUp: true, State.Phase: ReplicaPhase.Offline, Orders.IsEmpty: false })
                world = world.DeliverOrder(i);
        return world;
    }

    /// <summary>Updates the simulation after a replica's step, and carries out the step's effects, such as responding
    /// to producers.</summary>
    /// <remarks>Like a real broker, this method checks the registration of a broker that joins the ISR.</remarks>
    private IsrWorld Apply(int i, (IsrStep Step, Part<IsrBroker> Next) taken, string from)
    {
        var (step, next) = taken;
        var before = Broker(i);
        var world = this with
        {
            _brokers = _brokers.SetItem(i, next),
            Trail = Setup.Narrates ? [.. Trail, $"{from} {step.Line}"] : [],
            Breach = Breach ?? step.Breach,
        };
        if (step.Write is { } write)
        {
            if (write.Joiner != BrokerId.None && Broker(write.Joiner.Value - 1) is var joiner
                && !(joiner.IsRegistered && (before.IsKafka || joiner.BrokerEpoch == write.JoinerEpoch.Value)))
            {
                var refused = step.Next with
                {
                    ToStore = step.Next.ToStore.RemoveLast(1),
                    FromStore = step.Next.FromStore.Add(new IsrWriteFailed(write.LeaderEpoch)),
                };
                world = world with { _brokers = world._brokers.SetItem(i, _caches.Brokers.Of(refused)) };
            }
            if (write.Isr.Count > before.State.Partition!.Isr.Count)
                world = world with { ExpandsLeft = ExpandsLeft - 1 };
        }
        if (step.Next.Records.Count < before.Records.Count && before.IsUp)
            world = world with { Reached = world.Reached | Truncated };
        foreach (var answer in step.ProduceAnswers) world = world.Acknowledge(i, answer);
        return world;
    }

    /// <summary>Returns whether a step would exceed the simulation's limit on the number of ISR expansions in one
    /// run.</summary>
    private bool ExceedsExpandLimit(int i, IsrStep step) =>
        ExpandsLeft == 0 && step.Write is { } write && write.Isr.Count > Broker(i).State.Partition!.Isr.Count;

    /// <summary>Delivers a follower's fetch request to the leader. The response reaches the follower at once, or is
    /// lost.</summary>
    private IsrWorld? FetchFromLeader(int i, int leader, bool answered)
    {
        var (step, next) = FetchStep(i, leader);
        if (step.Response is not { } given) return null;
        if (ExceedsExpandLimit(leader, step))
            return this with { Trail = ["no further expansion of the ISR is allowed"] };
        var asked = Broker(i);
        var world = (this with { Trail = [] }).DropLateFetches(i, leader).Apply(leader, (step, next), Arrow(i, leader));
        if (!answered)
            return world with
            {
                Trail = Setup.Narrates ? [.. world.Trail, $"the response of {leader + 1} is lost"] : [],
            };

        if (Divergence(leader, asked.Fetch, given) is { } differs)
            return world.Apply(i, world.StepOn(i, differs.Answer), Arrow(leader, i));
        var received = _caches.Steps.Of(world._brokers[i].Number, _brokers[leader].Number, ResponseArrival,
            static at => at.world.Intern(
                IsrStep.Of(at.world.Setup, at.i, at.world.Broker(at.i), at.given.Answer, at.given.Records)),
            (world, i, given));
        return world.Apply(i, received, Arrow(leader, i));
    }

    /// <summary>
    /// If a fetch shows that the follower's log has diverged, returns the diverging epoch that the leader sends instead
    /// of records.
    /// </summary>
    private EpochEndReply? Divergence(int leader, FollowerFetch fetch, FetchReply? reply) =>
        reply?.Answer.Error is ReplicaError.None or ReplicaError.OffsetOutOfRange
        && Setup.Replicas[leader].DivergenceOf(Broker(leader).State, fetch.LastEpoch, fetch.From) is { } end
            ? new(new(fetch.Epoch, fetch.LastEpoch, ReplicaError.None, end))
            : null;

    private IsrWorld DropLateFetches(int i, int leader)
    {
        var broker = Broker(i);
        if (broker.LateFetches.IsEmpty) return this;
        var rest = broker.LateFetches.RemoveAll(l => l.To.Value == leader + 1);
        return rest.Length == broker.LateFetches.Length ? this
            : this with { _brokers = _brokers.SetItem(i, _caches.Brokers.Of(broker with { LateFetches = rest })) };
    }

    /// <summary>A follower asks its leader where a leader epoch ends in the leader's log, and gets the
    /// response.</summary>
    private IsrWorld? QueryEpochEnd(int i, int leader)
    {
        var state = Broker(i).State;
        var answer = Setup.Replicas[leader]
            .EpochEndOffset(Broker(leader).State, state.Partition!.LeaderEpoch, state.AskedEpoch);
        if (answer.Error != ReplicaError.None) return null;
        var told = new EpochEndAnswered(state.Partition.LeaderEpoch, state.AskedEpoch, answer.Error, answer.End);
        var world = (this with { Trail = [] }).DropLateFetches(i, leader);
        var key = answer.End.Epoch.Value * 1000L + answer.End.EndOffset;
        var taken = world._caches.Steps.Of(world._brokers[i].Number, -1 - AskEpoch, key,
            static at => at.world.Intern(IsrStep.Of(at.world.Setup, at.i, at.world.Broker(at.i), at.told, null)),
            (world, i, told));
        return world.Apply(i, taken, Arrow(leader, i));
    }

    /// <summary>Delivers a follower's request to its leader.</summary>
    /// <remarks>This is a separate event only if <see cref="IsrSetup.Reduced"/> is false.</remarks>
    private IsrWorld DeliverRequest(int i, IsrBroker broker, int leader)
    {
        switch (broker.Request)
        {
            case FollowerFetch fetch:
                var (step, next) = StepOn(leader, fetch.SentBy(Id(i)));
                if (ExceedsExpandLimit(leader, step))
                    return this with { Trail = ["no further expansion of the ISR is allowed"] };
                return With(i, broker with
                {
                    Request = null,
                    Response = (ReplicaMessage?)Divergence(leader, fetch, step.Response) ?? step.Response,
                    LateFetches = broker.LateFetches.RemoveAll(l => l.To.Value == leader + 1),
                }, "").Apply(leader, (step, next), Arrow(i, leader));
            case EpochEndQuery ask:
                var answer = Setup.Replicas[leader].EpochEndOffset(Broker(leader).State, ask.Epoch, ask.Asked);
                return With(i, broker with
                {
                    Request = null,
                    Response = new EpochEndReply(new(ask.Epoch, ask.Asked, answer.Error, answer.End)),
                    LateFetches = broker.LateFetches.RemoveAll(l => l.To.Value == leader + 1),
                }, $"{i + 1}→{leader + 1} {ask}");
            default:
                throw new InvalidOperationException($"a follower can't send {broker.Request}");
        }
    }

    /// <summary>Delivers a leader's response to its follower.</summary>
    /// <remarks>This is a separate event only if <see cref="IsrSetup.Reduced"/> is false.</remarks>
    private IsrWorld DeliverResponse(int i, IsrBroker broker)
    {
        var (input, records) = broker.Response switch
        {
            FetchReply given => ((ReplicaInput)given.Answer, given.Records),
            EpochEndReply given => (given.Answer, (Sequence<HistoryRecord>?)null),
            _ => throw new InvalidOperationException($"a leader can't respond with {broker.Response}"),
        };
        return (this with { Trail = [] })
            .Apply(i, Intern(IsrStep.Of(Setup, i, broker with { Response = null }, input, records)), $"→{i + 1}");
    }

    /// <summary>Delivers a fetch request that was sent before a crash or in an earlier leader epoch. No response is
    /// delivered, because the follower no longer waits for one.</summary>
    private IsrWorld DeliverLateFetch(int i, IsrBroker broker, int late)
    {
        var (to, fetch) = broker.LateFetches[late];
        var leader = to.Value - 1;
        var world = With(i, broker with { LateFetches = broker.LateFetches.RemoveAt(late) }, "");
        var (step, next) = StepOn(leader, fetch.SentBy(Id(i)));
        if (ExceedsExpandLimit(leader, step))
            return world with { Trail = ["no further expansion of the ISR is allowed"] };
        world = (world with { Trail = [] }).Apply(leader, (step, next), $"{i + 1}→{leader + 1} late");
        return step.Response is { Answer.Error: ReplicaError.None }
            ? world with { Reached = world.Reached | LateFetchAccepted }
            : world;
    }

    private IsrWorld ProduceTo(int i, int acks)
    {
        var number = Setup.Records - RecordsLeft + 1;
        return (this with { RecordsLeft = RecordsLeft - 1, Trail = [] })
            .StepReplica(i, new(Produce, 0, 0, 2 * number + acks), b => b,
                _ => new ProduceReceived(2 * number + acks, 1, acks == 0 ? Acks.All : Acks.Leader),
                Setup.Narrates ? $"producer→{i + 1}" : "");
    }

    /// <summary>Simulates the periodic check in which leader <c>i</c> looks for slow followers to remove from the ISR.
    /// The caller decides which followers are too slow, and passes them as the bit mask <c>lagging</c>. Bit n stands
    /// for the broker with index n.</summary>
    private IsrWorld RunLagCheck(int i, int lagging)
    {
        var line =
            Setup.Narrates ? $"{i + 1} finds that these followers lag: {string.Join(", ", IdsIn(lagging))};" : "";
        var world = (this with { Trail = [] })
            .StepReplica(i, new(Lag, 0, 0, lagging), WithLag, _ => new AlarmFired(ReplicaAlarm.LagCheck, 0), line);
        return world with { ShrinksLeft = ShrinksLeft - 1 };

        IsrBroker WithLag(IsrBroker leader)
        {
            var lead = leader.State.Lead!;
            var followers = lead.Followers.Select(
                f => (lagging >> f.Broker.Value - 1 & 1) != 0 ? f with { CaughtUpMs = long.MinValue / 2 } : f);
            return leader with { State = leader.State with { Lead = lead with { Followers = [.. followers] } } };
        }

        IEnumerable<int> IdsIn(int brokers) =>
            Enumerable.Range(1, Setup.Brokers).Where(broker => (brokers >> broker - 1 & 1) != 0);
    }

    /// <summary>Makes the simulated ensemble execute a broker's oldest request, such as a write of the ISR. If
    /// <c>loseAnswer</c> is true, the broker doesn't learn whether the request succeeded.</summary>
    private IsrWorld ServeStoreRequest(int i, IsrBroker broker, bool loseAnswer)
    {
        var (stored, answer) = Oracle.Serve(Stored, broker.ToStore[0], loseAnswer);
        var next = broker with
        {
            ToStore = broker.ToStore.RemoveFirst(1),
            FromStore = broker.IsUp ? broker.FromStore.Add(answer) : broker.FromStore,
        };
        var loss = loseAnswer ? "response lost; " : "";
        var world = With(i, next, Setup.Narrates ? $"store: {broker.ToStore[0]} of {i + 1}: {loss}{stored}" : "");
        return world.WithStored(stored) with { LostAnswersLeft = loseAnswer ? LostAnswersLeft - 1 : LostAnswersLeft };
    }

    private IsrWorld WithStored(PartitionState stored)
    {
        if (ReferenceEquals(stored, Stored)) return this;
        var reached = Reached;
        if (stored.LeaderEpoch == Stored.LeaderEpoch && stored.Isr.Count < Stored.Isr.Count) reached |= Shrunk;
        if (stored.Isr.Count > Stored.Isr.Count) reached |= Expanded;
        if (!stored.Elr.IsEmpty && Stored.Elr.IsEmpty) reached |= JoinedElr;
        return this with { _stored = _caches.Stored.Of(stored), Reached = reached };
    }

    private long NextBrokerEpoch => _brokers.Max(b => b.Value.BrokerEpoch) + 1;

    private bool HasEpochsLeft => Stored.LeaderEpoch.Value + 1 < Setup.Epochs;

    /// <summary>Returns whether the controller can make broker <c>i</c> the leader now. The broker must be in the ISR
    /// or, if no ISR member is registered, among the eligible leader replicas.</summary>
    /// <remarks>The controller may replace even a healthy leader.</remarks>
    private bool CanElect(int i)
    {
        if (Setup.HasControllers || !HasEpochsLeft || !Broker(i).IsRegistered) return false;
        if (Broker(i).IsKafka && !Stored.Isr.Contains(Id(i))) return false;
        var isr = RegisteredIsr();
        return Oracle.Candidates(Stored, isr).Contains(Id(i))
            && (Stored.Leader != Id(i) || isr.Count < Stored.Isr.Count);
    }

    private bool OursCanElect(int i) => CanElect(i) && !IsAnyReportOpen;

    private bool KafkaCanElect(int i) =>
        Setup.KafkaElects && Stored.Isr.Contains(Id(i)) && CanElect(i) && !WouldLeadAloneAfterLoss(i);

    private BrokerSet RegisteredIsr()
    {
        var isr = Stored.Isr;
        foreach (var member in Stored.Isr) if (!Broker(member.Value - 1).IsRegistered) isr = isr.Remove(member);
        return isr;
    }

    private IsrWorld ElectLeader(int i, bool keepsElr) =>
        PublishState(Oracle.Elect(Stored, Id(i), RegisteredIsr(), keepsElr ? Setup.MinInSync : 1), "elects");

    /// <summary>Simulates how the controller publishes a partition's new leader and ISR. The controller stores them in
    /// ZooKeeper, and sends them to every broker that is registered and running.</summary>
    private IsrWorld PublishState(PartitionState state, string what) => (this with
    {
        _brokers = [.. _brokers.Select(p => p.Value is { IsRegistered: true, IsUp: true } b
            ? _caches.Brokers.Of(b with { Orders = b.Orders.Add(state) })
            : p)],
        Trail = Setup.Narrates ? [$"controller {what}: {state}"] : [],
    }).WithStored(state);

    private bool NeedsNewEpoch(IsrBroker broker) => !broker.KeptTail || Stored.Leader == Id(broker.Index);

    /// <summary>Returns whether a restarted broker can register without exceeding the simulation's limit on the number
    /// of leader epochs.</summary>
    private bool CanRegister(int i) => HasEpochsLeft || !NeedsNewEpoch(Broker(i));

    /// <summary>Starts the process of a broker that was down.</summary>
    /// <remarks>If <see cref="IsrSetup.Reduced"/> is set, the broker also registers at once.</remarks>
    private IsrWorld RestartBroker(int i, IsrBroker broker)
    {
        var doubt = broker.KeptTail ? "" : ", and may have lost records";
        var started = With(i, broker with { IsUp = true, IsRegistered = false },
            Setup.Narrates ? $"{i + 1} starts with {broker.State.Log}{doubt}" : "");
        return Setup.Reduced ? started.RegisterBroker(i, started.Broker(i)) : started;
    }

    /// <summary>Registers a restarted broker. A broker that may have lost records is also removed from the ISR,
    /// provided that another broker is eligible to lead.</summary>
    /// <remarks>A broker that may have lost records also leaves the eligible leader replicas. A new leader epoch begins
    /// if the broker may have lost records or was the leader.</remarks>
    private IsrWorld RegisterBroker(int i, IsrBroker broker)
    {
        var epoch = NextBrokerEpoch;
        var world = With(i, broker with { IsRegistered = true, BrokerEpoch = epoch, KeptTail = true, Orders = [] },
            $"{i + 1} registers with broker epoch {epoch}");
        if (!NeedsNewEpoch(broker))
            return world.With(i, world.Broker(i) with { Orders = [Stored] },
                $"{i + 1} registers with broker epoch {epoch}");
        return world.Readmit(i, broker.KeptTail);
    }

    private IsrWorld Readmit(int i, bool keptTail)
    {
        var (world, state) = (this, Setup.Oracle.Readmit(Stored, Id(i), keptTail));
        if (!keptTail && Objection.OfModel(Setup.CheckedIds, Setup.Oracle, Id(i), Stored,
                new Readmission(Id(i), Setup.AllBrokers), new Step<PartitionState, ValueTuple>(state, []),
                "registering") is { } objection)
            world = world with { Breach = Breach ?? Breach.Of(objection) };
        return world.PublishState(state, $"takes {i + 1} back{(keptTail ? "" : ", which may lack records")}");
    }

    /// <summary>Crashes a broker. If <c>kept</c> is −1, the broker's process is killed, and no records are lost.
    /// Otherwise the broker loses power, and keeps only the first <c>kept</c> records of its log.</summary>
    private IsrWorld CrashBroker(int i, IsrBroker broker, long checkpoint, int kept)
    {
        var losesPower = kept >= 0;
        var log = broker.State.Log;
        var end = losesPower ? kept : log.End;
        var state = Setup.Replicas[i]
            .Recover(log with { End = end, CheckpointedHighWatermark = checkpoint }, broker.State.Settings,
                cleanly: !losesPower && broker.KeptTail, broker.State.IsIncomplete);
        state = state with { Log = state.Log with { CheckpointedHighWatermark = 0 } };
        var down = broker.Keeping((int)end) with
        {
            State = state,
            IsUp = false,
            KeptTail = !losesPower && broker.KeptTail,
            Orders = [],
            FromStore = [],
            LateFetches = IsrStep.LateFetchesOf(Setup, broker),
            Request = null,
            Response = null,
        };
        var what = losesPower ? $"loses power, and keeps {end} of {log.End} records" : "is killed";
        var line = Setup.Narrates ? $"{i + 1} {what}; the high watermark on its disk is {checkpoint}" : "";
        return With(i, down, line) with
        {
            CrashesLeft = CrashesLeft - 1,
            Reached = Reached | (end < log.End ? LostRecords : 0),
        };
    }
}
