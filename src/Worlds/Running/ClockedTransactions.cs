using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Transactions;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Running;

/// <summary>A producer writes one record to each of two partitions in a transaction, and a consumer reads what is
/// committed. This file has the producer and the coordinator.</summary>
/// <remarks>Only the producer fails. After any error or timeout it asks for a new epoch, which aborts what is open.
/// </remarks>
internal sealed partial class ClockedTransactions : ClockedCluster
{
    private const string Id = "producer", Topic = "t";
    private const int Producer = 1, Coordinator = 2, FirstPartition = 3, Consumer = 5;
    private const int TransactionMs = 5000, RequestMs = 2500, CheckMs = 500, Letters = 26;

    private static readonly TransactionCoordinator Core = new(new(RetryMs: CheckMs));

    private TransactionsState _coordinator = TransactionsState.Start;
    private ProducerState _producer = new();
    private long _lastToken;
    private int _begun;

    public ClockedTransactions() : base(firstWriteMs: 700)
    {
        Coordinate(new TermBegan(0));
        Coordinate(new LoadFinished(0));
        SetTimer(Coordinator, Errand.CheckTimeouts, CheckMs);
        StartPartitions();
        Settle();
    }

    /// <summary>The producer's requests, in their order.</summary>
    private enum Request { Init, Add, FirstRecord, SecondRecord, Commit }

    private enum Errand { CheckTimeouts, GiveUp }

    public override int Nodes => Consumer;

    protected override string Caption => "The consumer reads only up to the bars.";

    protected override string WriteText => "The producer begins a transaction";

    private char Letter => (char)('A' + (_begun - 1) % Letters);

    private TransactionPhase? Phase => _coordinator.Of(Id).Stored?.Phase;

    public override string NameOf(int node) => node switch
    {
        Producer => "the producer",
        Coordinator => "the coordinator",
        Consumer => "the consumer",
        _ => $"partition {NumberOf(node)}",
    };

    public override bool MayFail(int node) => node == Producer;

    protected override object StateOf(int node) => node switch
    {
        Producer => _producer,
        Coordinator => _coordinator.Of(Id),
        Consumer => Words.List(_read),
        _ => this[node].State,
    };

    protected override void Write() => _producer = _producer with { HasWork = true };

    protected override void OnKilled(int node) { }

    protected override void OnRestarted(int node) => _producer = new();

    protected override void OnLost(int from, int to, object what)
    {
        if (what is Repeated again) SetTimer(from, again, CheckMs);
    }

    protected override void Handle(int node, int from, object what)
    {
        switch (what)
        {
            case Repeated again when from == 0: Insist(node, again); break;
            case Repeated arrived: Handle(node, from, arrived.What); break;
            case Errand.GiveUp: _producer = new(); break;
            case Answer answer: OnAnswer(answer); break;
            case Errand.CheckTimeouts:
                SetTimer(node, what, CheckMs);
                Coordinate(new TimeoutsDue(Now));
                break;
            case TransactionInput input: Coordinate(input); break;
            default: HandleRecords(node, what); break;
        }
    }

    protected override void Settle()
    {
        if (!IsUp(Producer) || _producer is { Awaits: > 0 } or { Next: Request.Add, HasWork: false }) return;
        var (token, me) = (++_lastToken, _producer.Identity);
        _producer = _producer with { Awaits = token };
        SetTimer(Producer, Errand.GiveUp, RequestMs);
        switch (_producer.Next)
        {
            case Request.Init:
                Ask(new InitRequested(token, Id, TransactionMs, null, token, Now), "InitProducerId");
                break;
            case Request.Add:
                (_begun, _producer) = (_begun + 1, _producer with { HasWork = false });
                Ask(new AddRequested(token, Id, me, [new(Topic, 1), new(Topic, 2)], Now), "add 1, 2");
                break;
            case Request.Commit: Ask(new EndRequested(token, Id, me, Commit: true, Now), $"commit {Letter}"); break;
            default: SendRecord(FirstPartition + (_producer.Next - Request.FirstRecord), token); break;
        }

        void Ask(TransactionRequest request, string label) => Send(Producer, Coordinator, request, label);
    }

    protected override NodePicture DrawNode(int node, long atMs) => node switch
    {
        Producer => new(NameOf(node), "P", NodeRole.Client, _producer switch
        {
            { Next: Request.Init } => "starts",
            { Awaits: 0 } => "is idle",
            _ => $"writes {Letter}",
        }),
        Coordinator => new(NameOf(node), "T", NodeRole.Follower, "keeps track")
        {
            Disk = Phase switch
            {
                null or TransactionPhase.Empty => [],
                TransactionPhase.Ongoing => [new(BlockKind.Entry, "open")],
                _ => [new(BlockKind.Entry, _coordinator.Of(Id).Stored!.Commits is true ? "commit" : "abort")],
            },
        },
        Consumer => new(NameOf(node), "C", NodeRole.Client, "reads")
        {
            Memory = [.. _read.Select(name => new Block(BlockKind.Other, name))],
        },
        _ => DrawPartition(node),
    };

    private void OnAnswer(Answer answer)
    {
        if (answer.Token != _producer.Awaits) return;
        CancelTimer(Producer, Errand.GiveUp);
        var p = _producer with { Awaits = 0 };
        _producer = !answer.IsOk ? new() : p.Next switch
        {
            Request.Init => p with { Next = Request.Add, Identity = answer.Identity },
            Request.Commit => p with { Next = Request.Add, Sequence = p.Sequence + 1 },
            _ => p with { Next = p.Next + 1 },
        };
    }

    private void Coordinate(TransactionInput input)
    {
        var (before, step) = (Phase, new TransactionNode(_coordinator).Decide(Core, input, Now));
        step.RunAll();
        _coordinator = step.Node.State;
        Raise(step.Judge([]));
        if (Phase != before) Narrate();
        if (step.Node.Appending.Any(write => write.IsAwaited)) SetTimer(Coordinator, new RecordStored(0, Id), DiskMs);
        foreach (var (id, atMs) in step.Node.Retries) SetTimer(Coordinator, new RetryDue(id), atMs!.Value - Now);
        foreach (var (id, atMs) in step.Node.Holds)
            SetTimer(Coordinator, new HoldDue(id, atMs!.Value), atMs.Value - Now);
        foreach (var (token, error, identity) in step.Replies)
            if (input is VerifyRequested asked) SendVerdict(NodeOf(asked.Partition), token, error);
            else Tell(Coordinator, new(token, error == TransactionError.None, identity));
        foreach (var (_, partition, marker) in step.Node.Markers) SendMarker(NodeOf(partition), marker);
    }

    private void Narrate()
    {
        if (Phase == TransactionPhase.Ongoing) Note(Coordinator, "saves “open”");
        if (Phase == TransactionPhase.PrepareCommit)
            Note(Coordinator, "commits", MarkKind.Commit, $"Transaction {Letter} is committed, in both partitions.");
        if (Phase == TransactionPhase.PrepareAbort)
            Note(Coordinator, "aborts", MarkKind.Change, $"Transaction {Letter} is aborted, so nobody will read it.");
    }

    private void Tell(int node, Answer answer) =>
        Send(node, Producer, answer, answer.IsOk ? "OK" : "Refused", isRoutine: answer.IsOk);

    private void Insist(int from, Repeated message) =>
        Send(from, message.To, message, message.Label, isRoutine: message.Label is "OK");

    private static int NumberOf(int node) => node - FirstPartition + 1;

    private static int NodeOf(PartitionId partition) => partition.Partition + FirstPartition - 1;

    /// <summary><c>Awaits</c> is the token of the request that is under way, or 0.</summary>
    private sealed record ProducerState(Request Next = Request.Init, long Awaits = 0,
        ProducerIdentity Identity = default, int Sequence = 0, bool HasWork = false);

    private sealed record Answer(long Token, bool IsOk, ProducerIdentity Identity = default);

    /// <summary>A message that its sender repeats until it arrives.</summary>
    private sealed record Repeated(int To, object What, string Label);
}
