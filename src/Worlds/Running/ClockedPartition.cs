using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Running;

/// <summary>One partition on three brokers, with a client and a controller. This file hosts the replicas.</summary>
/// <remarks>The disks are as fast as memory, and two replicas must be in sync.</remarks>
internal sealed partial class ClockedPartition : ClockedCluster
{
    private const int Client = 1, FirstBroker = 2, LastBroker = 4, Control = 5;
    private const int MinInSync = 2, Kept = 8, RecordsShown = 4;
    private const int FetchWaitMs = 2400, LagMs = 4200, TimeoutMs = 1000, RetryMs = 300;

    private static readonly PartitionId Partition = new("t", 0);

    private static readonly Replica[] Cores = [new(new(1), LagMs), new(new(2), LagMs), new(new(3), LagMs)];

    private ImmutableArray<Broker> _brokers;
    private long _committed;

    public ClockedPartition() : base(firstWriteMs: 1100)
    {
        _brokers = [.. Cores.Select(core => Broker.Started(core, ReplicaDisk.Of(ReplicaLog.Empty, []), null))];
        StartController();
    }

    public override int Nodes => Control;

    protected override string Caption => Stored is { } state
        ? $"In sync (ISR): {state.Isr.FullNames()}." : "";

    public override string NameOf(int node) =>
        node switch { Client => "the client", Control => "the controller", _ => $"broker {IdOf(node)}" };

    public override bool MayFail(int node) => node is >= FirstBroker and <= LastBroker;

    protected override object StateOf(int node) => node switch
    {
        Client => _client,
        Control => $"{_controller.State}\n  {_store}",
        _ => this[node].State,
    };

    protected override void Handle(int node, int from, object what)
    {
        if (node == Client) HandleAtClient(what);
        else if (node == Control) HandleAtController(from, what);
        else HandleAtBroker(node, from, what);
    }

    protected override void OnKilled(int node)
    {
        foreach (var fetch in this[node].Held) OnLost(node, NodeOf(fetch.Replica), fetch);
        if (_client.AsksNode == node) SetTimer(Client, Errand.GiveUp, RetryMs);
    }

    protected override void OnRestarted(int node)
    {
        var old = this[node];
        this[node] = Broker.Started(Cores[node - FirstBroker], old.Disk, old.Registrar.Cluster);
        _links = _links.SetItem(node, StoreClient.Of(0));
        SetTimer(node, Errand.Heartbeat, 0);
    }

    /// <summary>Whoever waits for a response gives up after a timeout.</summary>
    protected override void OnLost(int from, int to, object what)
    {
        switch (what)
        {
            case FetchReceived fetch: Expire(NodeOf(fetch.Replica), new LeaderUnreachable(fetch.LeaderEpoch)); break;
            case FetchReply fetched: Expire(to, new LeaderUnreachable(fetched.Answer.LeaderEpoch)); break;
            case AskEpochEnd ask: Expire(from, new LeaderUnreachable(ask.LeaderEpoch)); break;
            case EpochEndAnswered answer: Expire(to, new LeaderUnreachable(answer.LeaderEpoch)); break;
            case WriteIsr write: Expire(from, new IsrWriteFailed(write.LeaderEpoch)); break;
            case IsrWritten written: Expire(to, new IsrWriteFailed(written.LeaderEpoch)); break;
            case IsrWriteFailed: Expire(to, what); break;
            case ReadState: Expire(from, what); break;
            case StateRead read: Expire(to, new ReadState(read.LeaderEpoch)); break;
            case Produce: SetTimer(Client, Errand.Resend, 2 * RetryMs); break;
            default: OnOrderLost(to, what); break;
        }
    }

    protected override NodePicture DrawNode(int node, long atMs)
    {
        if (node == Client) return DrawClient();
        if (node == Control) return DrawController();
        var (state, shown) = (this[node].State, this[node].Disk.Records!.TakeLast(RecordsShown).ToList());
        var start = state.Log.End - shown.Count;
        List<Block> disk = [.. PartitionDiagram.DrawLog(shown.Select(Name), state.HighWatermark, start)];
        if (start > 0) disk.Insert(0, new(BlockKind.Older, "…"));
        var status = state switch
        {
            { Lead: not null } => $"leads epoch {state.EnteredEpoch}",
            { Phase: ReplicaPhase.Fetching or ReplicaPhase.Truncating } => $"follows {state.Partition!.Leader}",
            _ => "waits",
        };
        return new(NameOf(node), $"{IdOf(node)}", state.Lead is null ? NodeRole.Follower : NodeRole.Leader, status)
        {
            Disk = [.. disk],
            IsInIsr = Stored?.Isr.Contains(IdOf(node)),
            SessionLeft = Left(DueMs(Control, new SessionEnd(node)), atMs, SessionMs),
            Timeout = TimeoutOf(node, atMs),
        };
    }

    /// <summary>A follower's lag is measured by its leader, so its bar shows what that leader knows.</summary>
    private Countdown? TimeoutOf(int node, long atMs)
    {
        if (this[node].State.Lead is not null)
            return new("lag check", Left(DueMs(node, ReplicaAlarm.LagCheck), atMs, LagMs / 2),
                "When the bar is empty, the leader drops from the ISR the followers that lack records and whose lag "
                + "timeout has passed.");
        if (Stored is not { } stored || stored.Leader == BrokerId.None || !stored.Isr.Contains(IdOf(node))) return null;
        var leader = this[NodeOf(stored.Leader)].State;
        if (!IsUp(NodeOf(stored.Leader)) || leader.Lead is not { } lead) return null;
        var known = lead.Followers.Single(follower => follower.Broker == IdOf(node));
        return new("lag timeout", Left(known.CaughtUpMs + LagMs, atMs, LagMs),
            "The bar fills when the leader sees that this follower has caught up. If it is empty while records are "
            + "missing, the follower leaves the ISR (replica.lag.time.max.ms).");
    }

    private Broker this[int node]
    {
        get => _brokers[node - FirstBroker];
        set => _brokers = _brokers.SetItem(node - FirstBroker, value);
    }

    private static BrokerId IdOf(int node) => new(node - FirstBroker + 1);

    private static int NodeOf(BrokerId broker) => broker.Value + FirstBroker - 1;

    private static string Name(HistoryRecord record) => PartitionText.Letter(record.Value);

    private static string Names(IReadOnlyList<HistoryRecord> records) => records switch
    {
        [var only] => $"record {Name(only)}",
        [var first, var second] => $"records {Name(first)}, {Name(second)}",
        _ => Words.Count(records.Count, "record"),
    };

    private void Expire(int node, object what)
    {
        if (IsUp(node)) SetTimer(node, what, TimeoutMs);
    }

    private void HandleAtBroker(int node, int from, object what)
    {
        switch (what)
        {
            case Produce produce: Take(node, new ProduceReceived(produce.Token, 1, Acks.All), [produce.Record]); break;
            case Consume consume: AnswerConsumer(node, consume.Offset); break;
            case FetchReceived fetch:
                Take(node, fetch with { NowMs = Now, Registered = RegisteredEpoch(fetch.Replica) });
                break;
            case FetchReply fetched: Take(node, fetched.Answer, fetched.Records); break;
            case FetchEnd end: AnswerHeldFetches(node, end.Follower); break;
            case AskEpochEnd ask:
                var found = Cores[node - FirstBroker].EpochEndOffset(this[node].State, ask.LeaderEpoch, ask.Epoch);
                Send(node, from, new EpochEndAnswered(ask.LeaderEpoch, ask.Epoch, found.Error, found.End),
                    found.Error == ReplicaError.None ? $"at offset {found.End.EndOffset}" : "question refused");
                break;
            case ReplicaAlarm alarm: Take(node, new AlarmFired(alarm, Now)); break;
            case ReplicaInput input: Take(node, input); break;
            case ReadState again: AskStore(node, again); break;
            case Order order: Obey(node, order); break;
            case Errand.Heartbeat: SendHeartbeat(node); break;
        }
    }

    private void Take(int node, ReplicaInput input, Sequence<HistoryRecord>? arriving = null)
    {
        var was = this[node];
        var step = new ReplicaNode(was.State, was.Disk).Take(Cores[node - FirstBroker], input, arriving);
        var (state, disk) = step.Node;
        var unreached = input switch
        {
            LeaderUnreachable lost when lost.LeaderEpoch == state.Partition?.LeaderEpoch => [state.Partition.Leader],
            FetchAnswered or EpochEndAnswered => BrokerSet.Empty,
            _ => was.Unreached,
        };
        this[node] = was with { State = state, Disk = disk with { Flushed = disk.End }, Unreached = unreached };
        Raise(step.Judge([]));
        Narrate(node, was, this[node]);
        foreach (var alarm in step.Node.Timers)
            SetTimer(node, alarm, alarm == ReplicaAlarm.Retry ? RetryMs : LagMs / 2);
        foreach (var request in step.ToStore) AskStore(node, request);
        foreach (var answer in step.ToProducers) AnswerProducer(node, answer);
        if (step.ToFollower is { } fetched) Hold(node, fetched);
        if (step.Node.Request is AskEpochEnd ask) Send(node, NodeOf(ask.Leader), ask, $"end of epoch {ask.Epoch}?");
        if (step.Node.Request is Fetch fetch)
            Send(node, NodeOf(fetch.Leader),
                new FetchReceived(IdOf(node), was.Registrar.State.Epoch, fetch.LeaderEpoch, fetch.From, 0),
                $"FETCH {fetch.From}", isRoutine: arriving is null or []);
        AnswerHeldFetches(node, BrokerId.None);

        if (state.Log.Flushed < state.Log.End) Take(node, new Flushed(state.Log.End));
        else if (state.Lead is not null && state.HighWatermark - state.Log.Start > 2 * Kept)
        {
            this[node] = this[node] with { Disk = this[node].Disk.DeleteBelow(state.HighWatermark - Kept) };
            Take(node, new LogStartMoved(state.HighWatermark - Kept));
        }
    }

    private void AskStore(int node, ReplicaEffect asked) => Send(node, Control, asked, PartitionText.Label(asked));

    private void Narrate(int node, Broker was, Broker now)
    {
        var (epoch, leads) = (now.State.EnteredEpoch, now.State.Lead is not null);
        if (leads && (was.State.Lead is null || was.State.EnteredEpoch != epoch))
            Note(node, $"leads epoch {epoch}", MarkKind.Change,
                was.State.Lead is null ? $"Broker {IdOf(node)} leads epoch {epoch}." : null);
        if (now.Between(was.Disk.End, now.Disk.End) is [_, ..] added)
            Note(node, $"stores {(added is [var only] ? Name(only) : Names(added))}");
        if (was.Between(now.Disk.End, was.Disk.End) is [_, ..] gone)
            Note(node, $"deletes {Names(gone)}", MarkKind.Change,
                $"Broker {IdOf(node)} deletes {Names(gone)}, which the new leader doesn't have.");
        if (!leads || now.Between(_committed, now.State.HighWatermark) is not [.., var last]) return;

        _committed = now.State.HighWatermark;
        Note(node, $"commits {Name(last)}", MarkKind.Commit,
            $"Record {Name(last)} is committed, because all in-sync replicas have it.");
    }

    /// <summary>Lets a follower wait for records, as a broker does.</summary>
    private void Hold(int node, AnswerFetch answer)
    {
        var held = this[node].Held.RemoveAll(fetch => fetch.Replica == answer.Replica);
        this[node] = this[node] with { Held = held };
        if (answer.Error != ReplicaError.None) Answer(node, answer);
        else
        {
            this[node] = this[node] with
            {
                Held = held.Add(new(answer.Replica, BrokerEpoch.Unknown, answer.LeaderEpoch, answer.From, Now)),
            };
            SetTimer(node, new FetchEnd(answer.Replica), FetchWaitMs);
        }
    }

    /// <summary>Answers the followers for which there is news, and the one that has waited long enough.</summary>
    private void AnswerHeldFetches(int node, BrokerId overdue)
    {
        foreach (var fetch in this[node].Held)
        {
            var now = Cores[node - FirstBroker].FetchableBy(this[node].State, fetch.LeaderEpoch, fetch.Offset);
            var hasNews = now.Error != ReplicaError.None || now.UpTo > fetch.Offset
                || now.HighWatermark != this[node].Told[fetch.Replica.Value - 1];
            if (!hasNews && fetch.Replica != overdue) continue;
            this[node] = this[node] with { Held = this[node].Held.Remove(fetch) };
            Answer(node, new(fetch.Replica, fetch.LeaderEpoch, now.Error, fetch.Offset, now.UpTo,
                now.HighWatermark, now.LogStart));
        }
    }

    private void Answer(int node, AnswerFetch answer)
    {
        var reply = FetchReply.Of(this[node].Disk, answer);
        var (records, isRefused) = (reply.Records, answer.Error != ReplicaError.None);
        this[node] = this[node] with { Told = this[node].Told.SetItem(answer.Replica.Value - 1, answer.HighWatermark) };
        var label = isRefused ? "FETCH refused"
            : records.IsEmpty ? $"watermark {answer.HighWatermark}" : Names(records);
        Send(node, NodeOf(answer.Replica), reply, label, isRoutine: records.IsEmpty);
    }

    private enum Errand { Heartbeat, Resend, GiveUp }

    private sealed record FetchEnd(BrokerId Follower);

    private sealed partial record Broker(ReplicaState State, ReplicaDisk Disk)
    {
        /// <summary>The fetches that wait for news.</summary>
        public ImmutableArray<FetchReceived> Held { get; init; } = [];

        /// <summary>The leader that this broker's last request has failed to reach, if any.</summary>
        public BrokerSet Unreached { get; init; } = BrokerSet.Empty;

        /// <summary>The high watermark that each broker was last told.</summary>
        public ImmutableArray<long> Told { get; init; } = [0, 0, 0];

        public HistoryRecord[] Between(long from, long upTo) =>
            from >= upTo ? [] : [.. Disk.Records!.Take((int)(upTo - Disk.Start)).Skip((int)(from - Disk.Start))];
    }
}
