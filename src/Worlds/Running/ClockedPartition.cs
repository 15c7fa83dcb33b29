using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Running;

/// <summary>One partition on three brokers, with a client and a controller. This file hosts the replicas.</summary>
/// <remarks>The disks are as fast as memory, and two replicas must be in sync.</remarks>
internal sealed partial class ClockedPartition : ClockedCluster
{
    private const int Client = 1, FirstBroker = 2, LastBroker = 4, ControllerNode = 5;
    private const int MinInSync = 2, Kept = 8, RecordsShown = 4;
    private const int FetchWaitMs = 2400, LagMs = 4200, TimeoutMs = 1000, RetryMs = 300;

    private static readonly PartitionId Partition = new("t", 0);

    private static readonly Replica[] Cores = [new(new(1), LagMs), new(new(2), LagMs), new(new(3), LagMs)];

    private ImmutableArray<Broker> _brokers;
    private long _committed;

    public ClockedPartition() : base(firstWriteMs: 1100)
    {
        _brokers = [.. Cores.Select(core => Broker.Started(core, ReplicaLog.Empty, [], null))];
        StartController();
    }

    public override int Nodes => ControllerNode;

    protected override string Caption => Stored is { } state
        ? $"In sync (ISR): {state.Isr.FullNames()}." : "";

    public override string NameOf(int node) =>
        node switch { Client => "the client", ControllerNode => "the controller", _ => $"broker {IdOf(node)}" };

    public override bool MayFail(int node) => node is >= FirstBroker and <= LastBroker;

    protected override object StateOf(int node) => node switch
    {
        Client => _client,
        ControllerNode => $"{_controller}\n  {_store}",
        _ => this[node].State,
    };

    protected override void Handle(int node, int from, object what)
    {
        if (node == Client) HandleAtClient(what);
        else if (node == ControllerNode) HandleAtController(from, what);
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
        this[node] = Broker.Started(Cores[node - FirstBroker], old.State.Log, old.Records, old.Registration.Cluster);
        SetTimer(node, Errand.Heartbeat, 0);
    }

    /// <summary>Whoever waits for a response gives up after a timeout.</summary>
    protected override void OnLost(int from, int to, object what)
    {
        switch (what)
        {
            case FetchReceived fetch: Expire(NodeOf(fetch.Replica), new LeaderUnreachable(fetch.LeaderEpoch)); break;
            case Fetched fetched: Expire(to, new LeaderUnreachable(fetched.Answer.LeaderEpoch)); break;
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
        if (node == ControllerNode) return DrawController();
        var (state, shown) = (this[node].State, this[node].Records.TakeLast(RecordsShown).ToList());
        var start = state.Log.End - shown.Count;
        List<Block> disk = [.. PartitionDiagram.DrawLog(shown.Select(r => r.Name), state.HighWatermark, start)];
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
            SessionLeft = Left(DueMs(ControllerNode, new SessionEnd(node)), atMs, SessionMs),
        };
    }

    private Broker this[int node]
    {
        get => _brokers[node - FirstBroker];
        set => _brokers = _brokers.SetItem(node - FirstBroker, value);
    }

    private static BrokerId IdOf(int node) => new(node - FirstBroker + 1);

    private static int NodeOf(BrokerId broker) => broker.Value + FirstBroker - 1;

    private static string Names(IReadOnlyList<StoredRecord> records) => records switch
    {
        [var only] => $"record {only.Name}",
        [var first, var second] => $"records {first.Name}, {second.Name}",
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
            case Fetched fetched: Take(node, fetched.Answer, fetched.Records); break;
            case FetchEnd end: AnswerHeldFetches(node, end.Follower); break;
            case AskEpochEnd ask:
                var found = Cores[node - FirstBroker].EpochEndOffset(this[node].State, ask.LeaderEpoch, ask.Epoch);
                Send(node, from, new EpochEndAnswered(ask.LeaderEpoch, ask.Epoch, found.Error, found.End),
                    found.Error == ReplicaError.None ? $"at offset {found.End.EndOffset}" : "question refused");
                break;
            case ReplicaAlarm alarm: Take(node, new AlarmFired(alarm, Now)); break;
            case ReplicaInput input: Take(node, input); break;
            case ReplicaEffect effect: Run(node, effect, []); break;
            case Order order: Obey(node, order); break;
            case Errand.Heartbeat: SendHeartbeat(node); break;
        }
    }

    private void Take(int node, ReplicaInput input, ImmutableArray<StoredRecord> arriving = default)
    {
        var before = this[node].State;
        var step = Cores[node - FirstBroker].Take(before, input);
        this[node] = this[node] with { State = step.State };
        Check(ReplicaInvariants.OfStep, (before, step.State), node);
        if (step.State.Lead is not null && (before.Lead is null || before.EnteredEpoch != step.State.EnteredEpoch))
            Note(node, $"leads epoch {step.State.EnteredEpoch}", MarkKind.Change,
                before.Lead is null ? $"Broker {IdOf(node)} leads epoch {step.State.EnteredEpoch}." : null);
        foreach (var effect in step.Effects) Run(node, effect, arriving);
        AnswerHeldFetches(node, BrokerId.None);

        var (state, records) = (this[node].State, this[node].Records);
        this[node] = this[node] with { Records = records.RemoveAll(record => record.Offset < state.Log.Start) };
        if (state.Log.Flushed < state.Log.End) Take(node, new Flushed(state.Log.End));
        else if (state.Lead is not null && state.HighWatermark - state.Log.Start > 2 * Kept)
            Take(node, new LogStartMoved(state.HighWatermark - Kept));
    }

    private void Run(int node, ReplicaEffect effect, ImmutableArray<StoredRecord> arriving)
    {
        var broker = this[node];
        switch (effect)
        {
            case Append { Batch: var batch }:
                Store(node, [arriving[0] with { Offset = batch.BaseOffset, Epoch = batch.Epoch }]);
                break;
            case AppendFetched: Store(node, arriving); break;
            case Truncate cut: Delete(node, cut.End); break;
            case TruncateFully: this[node] = broker with { Records = [] }; break;
            case HighWatermarkAdvanced moved when broker.State.Lead is not null && moved.Offset > _committed:
                _committed = moved.Offset;
                var name = broker.Records.First(record => record.Offset == moved.Offset - 1).Name;
                Note(node, $"commits {name}", MarkKind.Commit,
                    $"Record {name} is committed, because all in-sync replicas have it.");
                break;
            case AnswerProduce answer: AnswerProducer(node, answer); break;
            case AnswerFetch answer: Hold(node, answer); break;
            case Fetch fetch:
                Send(node, NodeOf(fetch.Leader),
                    new FetchReceived(IdOf(node), broker.Registration.Epoch, fetch.LeaderEpoch, fetch.From, 0),
                    $"FETCH {fetch.From}", isRoutine: arriving.IsDefaultOrEmpty);
                break;
            case AskEpochEnd ask: Send(node, NodeOf(ask.Leader), ask, $"end of epoch {ask.Epoch}?"); break;
            case WriteIsr or ReadState: Send(node, ControllerNode, effect, PartitionText.Label(effect)); break;
            case SetAlarm set:
                SetTimer(node, set.Alarm, set.Alarm == ReplicaAlarm.Retry ? RetryMs : LagMs / 2);
                break;
        }
    }

    private void Store(int node, ImmutableArray<StoredRecord> records)
    {
        this[node] = this[node] with { Records = this[node].Records.AddRange(records) };
        Note(node, $"stores {(records is [var only] ? only.Name : Names(records))}");
    }

    private void Delete(int node, long end)
    {
        var gone = this[node].Records.RemoveAll(record => record.Offset < end);
        this[node] = this[node] with { Records = this[node].Records.RemoveRange(gone) };
        if (gone.IsEmpty) return;
        Note(node, $"deletes {Names(gone)}", MarkKind.Change,
            $"Broker {IdOf(node)} deletes {Names(gone)}, which the new leader doesn't have.");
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
        var isRefused = answer.Error != ReplicaError.None;
        var records = isRefused ? [] : this[node].Records.RemoveAll(record => record.Offset < answer.From);
        var answered = new FetchAnswered(answer.LeaderEpoch, answer.From, answer.Error, answer.HighWatermark,
            answer.LogStart, [.. records.Select(record => new Batch(record.Epoch, record.Offset, record.Offset))]);
        this[node] = this[node] with { Told = this[node].Told.SetItem(answer.Replica.Value - 1, answer.HighWatermark) };
        var label = isRefused ? "FETCH refused"
            : records.IsEmpty ? $"watermark {answer.HighWatermark}" : Names(records);
        Send(node, NodeOf(answer.Replica), new Fetched(answered, records), label, isRoutine: records.IsEmpty);
    }

    private enum Errand { Heartbeat, Resend, GiveUp }

    private sealed record StoredRecord(string Name, long Offset = 0, LeaderEpoch Epoch = default);

    private sealed record Fetched(FetchAnswered Answer, ImmutableArray<StoredRecord> Records);

    private sealed record FetchEnd(BrokerId Follower);

    private sealed partial record Broker(ReplicaState State, ImmutableArray<StoredRecord> Records)
    {
        /// <summary>The fetches that wait for news.</summary>
        public ImmutableArray<FetchReceived> Held { get; init; } = [];

        /// <summary>The high watermark that each broker was last told.</summary>
        public ImmutableArray<long> Told { get; init; } = [0, 0, 0];
    }
}
