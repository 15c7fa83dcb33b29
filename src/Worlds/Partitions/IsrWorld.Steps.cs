using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Carries out the events of the simulation, for example fetch requests, elections of leaders and
/// crashes.</summary>
public sealed partial record IsrWorld
{
    private (IsrStep Step, Part<IsrBroker> Next) Fetches(int i, int leader) =>
        _memory.Steps.Of(_brokers[leader].Number, _brokers[i].Number, Fetch, static at =>
        {
            var broker = at.World.Broker(at.i);
            var fetch = broker.Fetch;
            return at.World.Remember(IsrStep.Of(at.World.Setup, at.leader, at.World.Broker(at.leader),
                new FetchReceived(Id(at.i), fetch.Life, fetch.Epoch, fetch.From, 0), null));
        }, (World: this, i, leader));

    /// <summary>Previews how the leader would handle a follower's fetch request, without changing the simulation. If an
    /// injected bug throws an exception, the preview ignores the exception and returns null. The simulation reports the
    /// exception later, if it really delivers the request.</summary>
    private IsrStep? PreviewFetch(int i, int leader)
    {
        try
        {
            return Fetches(i, leader).Step;
        }
        catch (Exception e) when (Thrown.IsByCore(e))
        {
            return null;
        }
    }

    private (IsrStep Step, Part<IsrBroker> Next) Remember(IsrStep step) => (step, _memory.Brokers.Of(step.Next));

    private string Arrow(int from, int to) => Setup.Tells ? $"{from + 1}→{to + 1}" : "";

    private IsrWorld With(int i, IsrBroker broker, string line) =>
        this with { _brokers = _brokers.SetItem(i, _memory.Brokers.Of(broker)), Trail = Setup.Tells ? [line] : [] };

    /// <summary>Passes an input to a broker's replica. The result is cached, because it depends only on the broker's
    /// state and on <c>key</c>, which identifies the simulated event.</summary>
    private IsrWorld Takes(int i, Move key, Func<IsrBroker, IsrBroker> drop, Func<IsrBroker, ReplicaInput> input,
        string from) =>
        Applied(i,
            _memory.Steps.Of(_brokers[i].Number, -1 - key.Kind, key.Detail,
                static at =>
                at.World.Remember(IsrStep.Of(at.World.Setup, at.i, at.drop(at.World.Broker(at.i)),
                    at.input(at.World.Broker(at.i)), null)), (World: this, i, drop, input)), from);

    private IsrWorld TakesOrder(int i) =>
        Takes(i, new(Order, 0), b => b with { Orders = b.Orders.RemoveFirst(1) },
            b => new StateTold(b.Orders[0], Setup.All, 0), Setup.Tells ? $"controller→{i + 1}" : "");

    /// <summary>Delivers the controller's first command to each newly started broker. A broker stays idle until it
    /// receives a command.</summary>
    /// <remarks>So no run is lost.</remarks>
    private IsrWorld OfflineTakeOrders()
    {
        var world = this;
        for (var i = 0; i < _brokers.Length; i++)
            if (world.Broker(i) is { IsUp: true, State.Phase: ReplicaPhase.Offline, Orders.IsEmpty: false })
                world = world.TakesOrder(i);
        return world;
    }

    /// <summary>Updates the simulation after a replica's step, and carries out the step's effects, such as responding
    /// to producers.</summary>
    /// <remarks>Like a real broker, this method checks the registration of a broker that joins the ISR.</remarks>
    private IsrWorld Applied(int i, (IsrStep Step, Part<IsrBroker> Next) taken, string from)
    {
        var (step, next) = taken;
        var before = Broker(i);
        var world = this with { _brokers = _brokers.SetItem(i, next), Trail = Setup.Tells
            ? [.. Trail, $"{from} {step.Line}"] : [], Breach = Breach ?? step.Breach };
        if (step.Write is { } write)
        {
            if (write.Joiner != BrokerId.None && Broker(write.Joiner.Value - 1) is var joiner
                && !(joiner.IsRegistered && joiner.Life == write.JoinerEpoch.Value))
                world = world
                    with { _brokers = world._brokers.SetItem(i,
                        _memory.Brokers.Of(step.Next
                            with { ToStore = step.Next.ToStore.RemoveLast(1),
                                FromStore = step.Next.FromStore.Add(new IsrWriteFailed(write.LeaderEpoch)) })) };
            if (write.Isr.Count > before.State.Partition!.Isr.Count) world = world with { Expands = Expands - 1 };
        }
        if (step.Next.Records.Count < before.Records.Count && before.IsUp)
            world = world with { Reached = world.Reached | Truncated };
        foreach (var answer in step.Answered) world = world.Promised(i, answer);
        return world;
    }

    /// <summary>Returns whether a step would exceed the simulation's limit on the number of ISR expansions in one
    /// run.</summary>
    private bool IsOneTooMany(int i, IsrStep step) =>
        Expands == 0 && step.Write is { } write && write.Isr.Count > Broker(i).State.Partition!.Isr.Count;

    /// <summary>Delivers a follower's fetch request to the leader. The response reaches the follower at once, or is
    /// lost.</summary>
    private IsrWorld? FetchHeard(int i, int leader, bool answered)
    {
        var (step, next) = Fetches(i, leader);
        if (step.Given is not { } given) return null;
        if (IsOneTooMany(leader, step)) return this with { Trail = ["no further expansion of the ISR is allowed"] };
        var asked = Broker(i);
        var world = (this with { Trail = [] }).WithoutLate(i, leader).Applied(leader, (step, next), Arrow(i, leader));
        if (!answered)
            return world with { Trail = Setup.Tells ? [.. world.Trail, $"the response of {leader + 1} is lost"] : [] };

        var heard =
            _memory.Steps.Of(world._brokers[i].Number, _brokers[leader].Number, Hear,
                static at =>
                at.world.Remember(IsrStep.Of(at.world.Setup, at.i, at.world.Broker(at.i), at.given.Answer,
                    at.given.Records)), (world, i, given));
        return world.Applied(i, heard, Arrow(leader, i));
    }

    private IsrWorld WithoutLate(int i, int leader)
    {
        var broker = Broker(i);
        if (broker.Late.IsEmpty) return this;
        var rest = broker.Late.RemoveAll(l => l.To.Value == leader + 1);
        return rest.Length == broker.Late.Length ? this
            : this with { _brokers = _brokers.SetItem(i, _memory.Brokers.Of(broker with { Late = rest })) };
    }

    /// <summary>A follower asks its leader where a leader epoch ends in the leader's log, and gets the
    /// response.</summary>
    private IsrWorld? Asks(int i, int leader)
    {
        var state = Broker(i).State;
        var answer = Setup.Replicas[leader]
            .EpochEndOffset(Broker(leader).State, state.Partition!.LeaderEpoch, state.AskedEpoch);
        if (answer.Error != ReplicaError.None) return null;
        var told = new EpochEndAnswered(state.Partition.LeaderEpoch, state.AskedEpoch, answer.Error, answer.End);
        var world = (this with { Trail = [] }).WithoutLate(i, leader);
        return world.Applied(i,
            world._memory.Steps.Of(world._brokers[i].Number, -1 - Ask, answer.End.Epoch.Value * 1000L
                + answer.End.EndOffset, static at =>
                at.world.Remember(IsrStep.Of(at.world.Setup, at.i, at.world.Broker(at.i), at.told, null)),
                    (world, i, told)), Arrow(leader, i));
    }

    /// <summary>Delivers a follower's request to its leader.</summary>
    /// <remarks>With simplifications, this is no separate event.</remarks>
    private IsrWorld Arrives(int i, IsrBroker broker, int leader)
    {
        switch (broker.Sent)
        {
            case FetchAsked fetch:
                var step =
                    IsrStep.Of(Setup, leader, Broker(leader),
                        new FetchReceived(Id(i), fetch.Life, fetch.Epoch, fetch.From, 0), null);
                if (IsOneTooMany(leader, step))
                    return this with { Trail = ["no further expansion of the ISR is allowed"] };
                return With(i, broker
                    with { Sent = null, Given = step.Given,
                        Late = broker.Late.RemoveAll(l => l.To.Value == leader + 1) }, "")
                    .Applied(leader, Remember(step), Arrow(i, leader));
            case EpochEndAsked ask:
                var answer = Setup.Replicas[leader].EpochEndOffset(Broker(leader).State, ask.Epoch, ask.Asked);
                return With(i, broker
                    with { Sent = null, Given = new EpochEndGiven(new(ask.Epoch, ask.Asked, answer.Error, answer.End)),
                        Late = broker.Late.RemoveAll(l => l.To.Value == leader + 1) }, $"{i + 1}→{leader + 1} {ask}");
            default:
                throw new InvalidOperationException($"a follower can't send {broker.Sent}");
        }
    }

    /// <summary>Delivers a leader's response to its follower.</summary>
    /// <remarks>With simplifications, this is no separate event.</remarks>
    private IsrWorld Hears(int i, IsrBroker broker)
    {
        var (input, records) = broker.Given switch
        {
            FetchGiven given => ((ReplicaInput)given.Answer, given.Records),
            EpochEndGiven given => (given.Answer, (Sequence<HistoryRecord>?)null),
            _ => throw new InvalidOperationException($"a leader can't respond with {broker.Given}"),
        };
        return (this with { Trail = [] })
            .Applied(i, Remember(IsrStep.Of(Setup, i, broker with { Given = null }, input, records)), $"→{i + 1}");
    }

    /// <summary>Delivers a delayed fetch request from an earlier leader epoch. No response is delivered, because the
    /// follower would ignore it.</summary>
    private IsrWorld LateArrives(int i, IsrBroker broker, int late)
    {
        var (to, fetch) = broker.Late[late];
        var leader = to.Value - 1;
        var world = With(i, broker with { Late = broker.Late.RemoveAt(late) }, "");
        var step =
            IsrStep.Of(Setup, leader, Broker(leader), new FetchReceived(Id(i), fetch.Life, fetch.Epoch, fetch.From, 0),
                null);
        if (IsOneTooMany(leader, step)) return world with { Trail = ["no further expansion of the ISR is allowed"] };
        world = (world with { Trail = [] }).Applied(leader, Remember(step), $"{i + 1}→{leader + 1} late");
        return step.Given is { Answer.Error: ReplicaError.None } ? world with { Reached = world.Reached | LateCounted }
            : world;
    }

    private IsrWorld Produces(int i, int acks)
    {
        var number = Setup.Records - Records + 1;
        return (this with { Records = Records - 1, Trail = [] })
            .Takes(i, new(Produce, 0, 0, 2 * number + acks), b => b,
                _ => new ProduceReceived(2 * number + acks, 1, acks == 0 ? Acks.All : Acks.Leader), Setup.Tells
                ? $"producer→{i + 1}" : "");
    }

    /// <summary>A leader checks which followers lag. Bit i of <c>late</c> says whether the broker with index i has
    /// lagged for too long.</summary>
    private IsrWorld Lags(int i, int late)
    {
        var world = (this with { Trail = [] }).Takes(i, new(Lag, 0, 0, late),
            b =>
                b with { State = b.State
                    with { Lead = b.State.Lead!
                        with { Followers = [.. b.State.Lead.Followers.Select(f => (late >> f.Broker.Value - 1 & 1) != 0
                            ? f with { CaughtUpMs = long.MinValue / 2 } : f)] } } },
            _ => new AlarmRang(ReplicaAlarm.LagCheck, 0), Setup.Tells
                ? $"{i + 1} finds that these followers lag: {string.Join(", ", Places(late))};" : "");
        return world with { Shrinks = Shrinks - 1 };

        IEnumerable<int> Places(int brokers) =>
            Enumerable.Range(1, Setup.Brokers).Where(broker => (brokers >> broker - 1 & 1) != 0);
    }

    /// <summary>The ensemble carries out the oldest request of a broker. If the response is lost, the broker doesn't
    /// know whether its write succeeded.</summary>
    private IsrWorld StoreTakes(int i, IsrBroker broker, bool loseAnswer)
    {
        var stored = Stored;
        ReplicaInput answer;
        switch (broker.ToStore[0])
        {
            // version −1 replaces any version
            case WriteIsr write when write.ExpectedVersion == Stored.Version || write.ExpectedVersion == -1:
                stored = Stored
                    with { Isr = write.Isr, Elr = write.Elr, ControllerEpoch = write.ControllerEpoch,
                        LeaderEpoch = write.LeaderEpoch, Version = Stored.Version + 1 };
                answer = loseAnswer ? new IsrWriteFailed(write.LeaderEpoch)
                    : new IsrWritten(write.LeaderEpoch, stored.Version);
                break;
            case WriteIsr write:
                answer = new IsrWriteFailed(write.LeaderEpoch);
                break;
            case ReadState read:
                answer = new StateRead(read.LeaderEpoch, Stored);
                break;
            default:
                throw new InvalidOperationException($"the ensemble can't handle {broker.ToStore[0]}");
        }
        var world =
            With(i, broker with { ToStore = broker.ToStore.RemoveFirst(1), FromStore = broker.IsUp
                ? broker.FromStore.Add(answer) : broker.FromStore },
            Setup.Tells ? $"store: {broker.ToStore[0]} of {i + 1}: {(loseAnswer ? "response lost; " : "")}{stored}"
                : "");
        return world.WithStored(stored) with { LostAnswers = loseAnswer ? LostAnswers - 1 : LostAnswers };
    }

    private IsrWorld WithStored(PartitionState stored)
    {
        if (ReferenceEquals(stored, Stored)) return this;
        var reached = Reached;
        if (stored.LeaderEpoch == Stored.LeaderEpoch && stored.Isr.Count < Stored.Isr.Count) reached |= Shrunk;
        if (stored.Isr.Count > Stored.Isr.Count) reached |= Expanded;
        if (!stored.Elr.IsEmpty && Stored.Elr.IsEmpty) reached |= LeftBehind;
        return this with { _stored = _memory.Stored.Of(stored), Reached = reached };
    }

    private bool HasEpochs => Stored.LeaderEpoch.Value + 1 < Setup.Epochs;

    /// <summary>Returns whether the controller can make broker <c>i</c> the leader now. A broker outside the ISR can be
    /// elected only if no ISR member is available.</summary>
    /// <remarks>The controller may always believe that the leader is gone.</remarks>
    private bool CanElect(int i)
    {
        if (Setup.IsControlled || !HasEpochs || !Broker(i).IsRegistered) return false;
        var anyInSync = false;
        var anyGone = false;
        foreach (var member in Stored.Isr)
        {
            anyInSync |= Broker(member.Value - 1).IsRegistered;
            anyGone |= !Broker(member.Value - 1).IsRegistered;
        }
        return (anyInSync ? Stored.Isr : Stored.Elr).Contains(Id(i)) && (Stored.Leader != Id(i) || anyGone);
    }

    private IsrWorld ElectLeader(int i)
    {
        var isr = BrokerSet.Of(Stored.Isr.Where(b => Broker(b.Value - 1).IsRegistered));
        if (isr.IsEmpty) isr = BrokerSet.Of([Id(i)]);
        var elr = isr.Count >= Setup.MinInSync ? BrokerSet.Empty : Stored.Isr.Union(Stored.Elr).Except(isr);
        return Written(new(Id(i), Stored.LeaderEpoch.Next, isr, elr, 1, Stored.Version + 1), "elects");
    }

    /// <summary>The controller writes a new partition state to the ensemble, and sends this state to every registered
    /// broker.</summary>
    private IsrWorld Written(PartitionState state, string what) => (this with
    {
        _brokers =
            [.. _brokers.Select(p => p.Value is { IsRegistered: true, IsUp: true } b
                ? _memory.Brokers.Of(b with { Orders = b.Orders.Add(state) }) : p)],
        Trail = Setup.Tells ? [$"controller {what}: {state}"] : [],
    }).WithStored(state);

    private bool NeedsEpoch(IsrBroker broker) => !broker.KeptTail || Stored.Leader == Id(broker.Place);

    /// <summary>Returns whether a restarted broker can register without exceeding the simulation's limit on the number
    /// of leader epochs.</summary>
    private bool CanRegister(int i) => HasEpochs || !NeedsEpoch(Broker(i));

    /// <summary>Starts the process of a broker that was down.</summary>
    /// <remarks>With simplifications, the broker also registers at once.</remarks>
    private IsrWorld Returns(int i, IsrBroker broker)
    {
        var doubt = broker.KeptTail ? "" : ", and may have lost records";
        var started = With(i, broker with { IsUp = true, IsRegistered = false },
            Setup.Tells ? $"{i + 1} starts with {broker.State.Log}{doubt}" : "");
        return Setup.Reduced ? started.Registers(i, started.Broker(i)) : started;
    }

    /// <summary>Registers a restarted broker. If this broker may have lost records, it is first removed from the ISR,
    /// unless no other broker is eligible to lead.</summary>
    /// <remarks>Such a broker leaves the ISR and the ELR. A returning leader needs a new epoch.</remarks>
    private IsrWorld Registers(int i, IsrBroker broker)
    {
        var life = _brokers.Max(b => b.Value.Life) + 1;
        var world = With(i, broker with { IsRegistered = true, Life = life, KeptTail = true, Orders = [] },
            $"{i + 1} registers with broker epoch {life}");
        var (isr, elr) = broker.KeptTail ? (Stored.Isr, Stored.Elr) : Setup.Oracle.WithoutDoubtful(Stored, Id(i));
        if (!NeedsEpoch(broker))
            return world.With(i, world.Broker(i) with { Orders = [Stored] },
                $"{i + 1} registers with broker epoch {life}");
        if (isr.IsEmpty) (isr, elr) = (elr, BrokerSet.Empty);
        var state = Stored
            with { Leader = Stored.Leader == Id(i) ? BrokerId.None : Stored.Leader,
                LeaderEpoch = Stored.LeaderEpoch.Next, Isr = isr, Elr = elr, Version = Stored.Version + 1 };
        return world.Written(state, $"takes {i + 1} back{(broker.KeptTail ? "" : ", which may lack records")}");
    }

    /// <summary>Stops a broker. If <c>kept</c> is −1, only the process is killed. Otherwise the broker loses power, and
    /// keeps only the first <c>kept</c> records.</summary>
    private IsrWorld Crashed(int i, IsrBroker broker, long checkpoint, int kept)
    {
        var power = kept >= 0;
        var log = broker.State.Log;
        var end = power ? kept : log.End;
        var state = Setup.Replicas[i]
            .Recover(log with { End = end, CheckpointedHighWatermark = checkpoint }, broker.State.Settings,
                cleanly: !power && broker.KeptTail, broker.State.IsIncomplete);
        state = state with { Log = state.Log with { CheckpointedHighWatermark = 0 } };
        var down = broker with
        {
            State = state, Records = broker.Records.RemoveLast((int)(log.End - end)),
                Lost = [.. broker.Records.Skip((int)end)], LostFrom = end < log.End ? end
                : 0, IsUp = false, KeptTail = !power && broker.KeptTail,
            Orders = [], FromStore = [], Late = IsrStep.Delayed(Setup, broker), Sent = null, Given = null,
        };
        var what = power ? $"loses power, and keeps {end} of {log.End} records" : "is killed";
        return With(i, down,
            Setup.Tells ? $"{i + 1} {what}; the high watermark on its disk is {checkpoint}" : "") with
        {
            Crashes = Crashes - 1, Reached = Reached | (end < log.End ? LostRecords : 0),
        };
    }
}
