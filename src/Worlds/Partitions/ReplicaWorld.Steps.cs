using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Partitions;

/// <summary>Carries out the events of the simulation, for example messages, elections of leaders and crashes.</summary>
public sealed partial record ReplicaWorld
{
    /// <summary>Passes an input to the state machine of a broker's replica, and carries out the effects.</summary>
    private ReplicaWorld Step(int i, ReplicaInput input, FormattableString line,
        Sequence<HistoryRecord>? fetched = null)
    {
        var (broker, before) = (Brokers[i], Brokers[i].State);
        var awaited = broker.Awaiting is var (leader, epoch) ? new Fetch(leader, epoch, before.Log.End) : null;
        var step = (ReplicaNode.Of(before, broker.Records) with { Request = awaited, FlushingTo = broker.FlushTo })
            .Take(Setup.Replicas[i], input, fetched, SimulatedProducer.BatchesIn(broker.Records));
        var (node, ignored) = (step.Node, step.Taken.Ignored);
        // A late response to an earlier request doesn't end the wait for the latest, which can still time out.
        var isAnswered = input is FetchAnswered or EpochEndAnswered && ignored is null;
        var world = With(i, broker with
        {
            State = node.State,
            Records = node.Disk.Records!,
            Alarms = node.Timers.Aggregate(broker.Alarms, (set, alarm) => set | 1 << (int)alarm),
            FlushTo = step.Taken.Effects.OfType<Reference.Replication.Replicas.Flush>().LastOrDefault()?.End
                ?? node.FlushingTo ?? -1,
            Awaiting = isAnswered || node.Request is null ? null : broker.Awaiting,
        }) with
        {
            Links = step.ToFollower is not { } reply ? Links
                : Links.Send(i, reply.Replica.Value - 1, FetchReply.Of(node.Disk, reply)),
            Trail = ignored is null ? Lines.Of(line) : Lines.Of($"{line} (ignored: {ignored})"),
            Breach = Breach ?? Breach.Of(step.Judge(Setup.CheckedIds)),
        };
        foreach (var answer in step.ToProducers) world = world.AnswerProducer(i, answer);
        foreach (var request in step.ToStore) world = world.AskStore(i, request);
        if (node.Request is { } asked && !ReferenceEquals(asked, awaited)) world = world.AskLeader(i, asked);

        if (node.State is not { Lead: not null, Partition.LeaderEpoch: var led }
            || (before.Lead is not null && before.Partition?.LeaderEpoch == led)) return world;
        var leaders = Leaders.GetValueOrDefault(led, BrokerSet.Empty).Add(Id(i));
        return world.NoteFailover(i) with { Leaders = Leaders.SetItem(led, leaders) };
    }

    private ReplicaWorld AnswerProducer(int i, AnswerProduce answer) => answer.Error switch
    {
        ReplicaError.None => Acknowledge(i, answer),
        ReplicaError.OutOfOrderSequence => WithGoal(SimulatedProducer.GapRefused),
        ReplicaError.InvalidProducerEpoch => WithGoal(SimulatedProducer.FormerRefused),
        _ => this,
    };

    /// <summary>Like a real leader, this one checks a joining broker's registration before it sends the write. The
    /// write itself arrives later, and succeeds only on the expected version.</summary>
    private ReplicaWorld AskStore(int i, ReplicaEffect request) => With(i,
        request is WriteIsr write && write.Joiner != BrokerId.None && Brokers[write.Joiner.Value - 1] is var joiner
        && !(joiner.IsRegistered && joiner.BrokerEpoch == write.JoinerEpoch.Value)
            ? Brokers[i] with { FromStore = Brokers[i].FromStore.Add(new IsrWriteFailed(write.LeaderEpoch)) }
            : Brokers[i] with { ToStore = Brokers[i].ToStore.Add(request) });

    private ReplicaWorld AskLeader(int i, ReplicaEffect request)
    {
        var (leader, epoch, message) = ReplicaMessage.Of(request, Brokers[i].BrokerEpoch);
        return (this with { Links = Links.Send(i, leader.Value - 1, message) })
            .With(i, Brokers[i] with { Awaiting = (leader, epoch) });
    }

    private ReplicaWorld DeliverPacket(int i, int other)
    {
        var (links, packet) = Links.Take(other, i);
        var news = packet is Packet.Up ? "link up" : "link gone";
        var world = this with { Links = links, Trail = [$"{i + 1}—{other + 1} {news}"] };
        if (packet is not Packet.Carries { Message: var message }) return world;
        FormattableString line = $"{other + 1}→{i + 1} {message}";
        var broker = Brokers[i];
        switch (message)
        {
            case FollowerFetch fetch:
                var received = new FetchReceived(Id(other), fetch.BrokerEpoch, fetch.Epoch, fetch.From, NowMs);
                return world.Step(i, received, line);
            case EpochEndQuery ask:
                var answer = Setup.Replicas[i].EpochEndOffset(broker.State, ask.Epoch, ask.Asked);
                var reply = new EpochEndReply(new(ask.Epoch, ask.Asked, answer.Error, answer.End));
                return world with { Links = links.Send(i, other, reply), Trail = Lines.Of(line) };
            case FetchReply given:
                return world.Step(i, given.Answer, line, given.Records);
            case EpochEndReply given:
                return world.Step(i, given.Answer, line);
            default:
                throw new InvalidOperationException($"a broker can't handle {message}");
        }
    }

    private ReplicaWorld StopAwaiting(int i, LeaderEpoch epoch) =>
        Brokers[i].Awaiting?.Epoch == epoch ? With(i, Brokers[i] with { Awaiting = null }) : this;

    /// <summary>Adds an acknowledged record to the history of the run, if it was sent with acks=all. Such a record must
    /// never be lost.</summary>
    private ReplicaWorld Acknowledge(int i, AnswerProduce answer)
    {
        var broker = Brokers[i];
        // Use the value that the producer sent, so that acknowledging a different record violates an invariant.
        var record =
            broker.Records[(int)(answer.BaseOffset - broker.State.Log.Start)] with { Value = (int)answer.Token };
        if (!WaitsForAll(record.Value)) return this;
        var copies = Brokers.Count(b => b.HasOrLost(answer.BaseOffset, record));
        var wanted = Math.Min(Setup.MinInSync, Setup.Brokers);
        var promise = new Promise(answer.BaseOffset, record, broker.State.Partition!.LeaderEpoch, copies, wanted);
        return NoteRepetition(i, record) with { Acknowledged = Acknowledged.Add(promise) };
    }

    /// <summary>A consumer reads the next records from a leader, and asks for the end of the leader's log.</summary>
    private ReplicaWorld ConsumeFrom(int i, ReplicaState state)
    {
        var world =
            this with { Trail = [$"consumer reads from {i + 1} up to {Setup.Replicas[i].ReadableUpTo(state)}"] };
        for (var offset = (long)Consumed.Count; offset < Setup.Replicas[i].ReadableUpTo(state); offset++)
        {
            var record = Brokers[i].Records[(int)(offset - state.Log.Start)];
            var promise = new Promise(offset, record, state.Partition!.LeaderEpoch, 1, 1);
            world = world with { Consumed = world.Consumed.Add(promise) };
        }
        if (!HasNewEndOffset(i)) return world;
        var end = Setup.Replicas[i].LatestOffset(state, LeaderEpoch.None).Offset;
        return world with { LastReportedEnd = end, MaxReportedEnd = Math.Max(MaxReportedEnd, end) };
    }

    /// <summary>Returns true if broker <c>i</c> would report a new end offset to consumers. "New" means different from
    /// the end offset that was last reported, by whichever broker. Returns false unless ZooKeeper lists broker <c>i</c>
    /// as the current leader.</summary>
    private bool HasNewEndOffset(int i) =>
        Brokers[i].State is { Lead: not null, Partition: { } partition } state
        && partition.LeaderEpoch == Stored.LeaderEpoch
        && Setup.Replicas[i].LatestOffset(state, LeaderEpoch.None) is { Error: ReplicaError.None } answer
        && answer.Offset != LastReportedEnd;

    /// <summary>Makes the simulated ensemble carry out a broker's oldest pending request. If <c>loseAnswer</c> is true,
    /// a write is reported as failed even if it succeeded.</summary>
    private ReplicaWorld ServeStoreRequest(int i, ReplicaBroker broker, bool loseAnswer)
    {
        var asked = broker.ToStore[0];
        var (stored, answer) = Oracle.Serve(Stored, asked, loseAnswer);
        var next = broker with
        {
            ToStore = broker.ToStore.RemoveFirst(1),
            FromStore = broker.IsUp ? broker.FromStore.Add(answer) : broker.FromStore,
        };
        return With(i, next) with
        {
            Stored = stored,
            Breaks = loseAnswer ? Breaks - 1 : Breaks,
            Trail = Lines.Of($"store: {asked} of {i + 1}: {(loseAnswer ? "response lost; " : "")}{stored}"),
        };
    }

    /// <summary>Returns whether the controller can make this broker the leader now. If any in-sync replica is
    /// available, only in-sync replicas can become leader.</summary>
    private bool CanElect(int i) =>
        Brokers[i].IsRegistered && RegisteredIsr is var isr && Oracle.Candidates(Stored, isr).Contains(Id(i))
        && (IsLeaderGone || (Stored.Leader == Id(i) ? isr.Count < Stored.Isr.Count : Elections > 0));

    private BrokerSet RegisteredIsr =>
        Stored.Isr.Aggregate(Stored.Isr, (isr, b) => Brokers[b.Value - 1].IsRegistered ? isr : isr.Remove(b));

    private bool IsLeaderGone => Stored.Leader == BrokerId.None || !Brokers[Stored.Leader.Value - 1].IsRegistered;

    private ReplicaWorld ElectLeader(int i) =>
        (this with { Elections = IsLeaderGone || Stored.Leader == Id(i) ? Elections : Elections - 1 })
            .PublishState(Oracle.Elect(Stored, Id(i), RegisteredIsr, Setup.MinInSync), "elects");

    /// <summary>Writes the controller's new partition state to the ensemble, and sends the state to every broker that
    /// is registered and running.</summary>
    private ReplicaWorld PublishState(PartitionState state, string what) => this with
    {
        Stored = state,
        Brokers = [.. Brokers.Select(b => b.IsRegistered && b.IsUp ? b with { Orders = b.Orders.Add(state) } : b)],
        Trail = Lines.Of($"controller {what}: {state}"),
    };

    /// <summary>Registers a broker that has restarted or lost its session. If the broker may have lost records, it is
    /// removed from the ISR, unless no other broker is eligible to lead.</summary>
    /// <remarks>A broker that may have lost records also leaves the eligible leader replicas. A new leader epoch begins
    /// if the broker may have lost records or was the leader.</remarks>
    private ReplicaWorld RegisterBroker(int i, ReplicaBroker broker)
    {
        var epoch = LastBrokerEpoch + 1;
        var registered = broker with { IsRegistered = true, BrokerEpoch = epoch, KeptTail = true, Orders = [] };
        var world = With(i, registered) with { LastBrokerEpoch = epoch };
        var changes = !broker.KeptTail || Stored.Leader == Id(i);
        if (!changes) return (world with { Trail = [$"{i + 1} registers with broker epoch {epoch}"] }).SendState(i);
        var state = new Oracle().Readmit(Stored, Id(i), broker.KeptTail);
        return world.PublishState(state, $"takes {i + 1} back{(broker.KeptTail ? "" : ", which may lack records")}");
    }

    private ReplicaWorld SendState(int i) => With(i, Brokers[i] with { Orders = Brokers[i].Orders.Add(Stored) });

    private ReplicaWorld RestartBroker(int i, ReplicaBroker broker)
    {
        var log = broker.State.Log;
        var state = Setup.Replicas[i].Recover(log, broker.State.Settings, broker.KeptTail);
        var doubt = broker.KeptTail ? "" : ", and may have lost records";
        return With(i, broker with { State = state, IsUp = true, IsRegistered = false }) with
        {
            Trail = Lines.Of($"{i + 1} starts with {state.Log}{doubt}"),
        };
    }

    private ReplicaWorld CrashBroker(int i, ReplicaBroker broker, int kept, bool keepSent, bool losesPower)
    {
        var log = broker.State.Log;
        var state = broker.State with
        {
            Log = log with { End = kept, CheckpointedHighWatermark = Math.Min(kept, log.CheckpointedHighWatermark) },
            HighWatermark = Math.Min(kept, broker.State.HighWatermark),
        };
        var records = broker.Records.RemoveLast((int)(log.End - kept));
        // A flush in flight is lost, but the leader epochs on disk stay.
        var down = broker with
        {
            State = state with { Log = state.Log with { Epochs = log.Epochs } },
            Records = records,
            IsUp = false,
            KeptTail = !losesPower && broker.KeptTail,
            Orders = [],
            FromStore = [],
            Alarms = 0,
            FlushTo = -1,
            Awaiting = null,
        };
        if (kept < log.End)
            down = down with { Lost = (kept - log.Start, [.. broker.Records.Skip((int)(kept - log.Start))]) };
        return With(i, down) with
        {
            Links = Links.Crash(i, keepSent),
            Kills = losesPower ? Kills : Kills - 1,
            PowerLosses = losesPower ? PowerLosses - 1 : PowerLosses,
            Reached = Reached | (kept < log.End ? 1ul << PartitionHistory.Goals.Length : 0),
            Trail = [$"{i + 1} {(losesPower ? $"loses power, and keeps {kept} of {log.End} records" : "is killed")}"],
        };
    }
}
