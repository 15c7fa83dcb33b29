using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Transactions;

/// <summary>Names and draws the nodes and messages. The transactions of producer 1 are A, B, …, those of the next
/// client follow, and A2 is the record that A writes to partition 2.</summary>
internal sealed partial record TransactionWorld
{
    private int CoordinatorNode => _clients.Length + 1;

    private int ConsumerNode => _setup.Nodes;

    public Picture Draw() => new(
    [
        .. _clients.Select((client, at) => new NodePicture(NameOfClient(at), $"P{client.Id + 1}",
            client.Stage is ClientStage.Absent or ClientStage.Stopped ? NodeRole.Down : NodeRole.Client, StatusOf(at))),
        new("the coordinator", "T", NodeRole.Leader, $"has epoch {_coordinator.Epoch}")
        {
            Memory = [.. _logs.SelectMany((log, id) => log.Uncommitted.Select(w => BlockOf(id, w.Record.Value)))],
            Disk = [.. _logs.Select((log, id) => BlockOf(id, log.Committed))],
        },
        .. _partitions.Select(DrawPartition),
        new("the consumer", "C", NodeRole.Client, "reads committed records")
        {
            Memory = [.. Enumerable.Range(0, _setup.Partitions).SelectMany(Visible,
                (at, entry) => new Block(BlockKind.Other, $"read {Describe(at, entry)}"))],
        },
    ], [.. Enumerable.Range(0, _clients.Length).Where(CanSend).Where(at => !IsUndecided(at))
        .Select(at => _clients[at].Request(at, _setup)).Concat(_inFlight).Select(ArrowOf)]);

    public string Dump() => string.Join('\n',
    [
        $"coordinator: {Describe(_coordinator)}",
        .. _partitions.Select((p, at) => $"{NameOfPartition(at)}: {p.State}; {string.Join("; ", p.Batches)}"),
    ]);

    private bool IsUndecided(int client) => _clients[client] is { Stage: ClientStage.Ending, Commits: null };

    private int NodeOf(int partition) => CoordinatorNode + 1 + partition;

    private int SenderOf(Message m) => m.Kind switch
    {
        MessageKind.Verify => NodeOf(m.Partition),
        MessageKind.Verified or MessageKind.Marker => CoordinatorNode,
        _ => m.Client + 1,
    };

    private int ReceiverOf(Message m) =>
        m.Kind is MessageKind.Init or MessageKind.Add or MessageKind.End or MessageKind.Verify
            ? CoordinatorNode
            : NodeOf(m.Partition);

    private MessageInFlight ArrowOf(Message m) => new(SenderOf(m), ReceiverOf(m), Describe(m));

    private string NameOfNode(int node) => node < CoordinatorNode ? NameOfClient(node - 1)
        : node == CoordinatorNode ? "the coordinator"
        : NameOfPartition(node - NodeOf(0));

    private string NameOfClient(int client) =>
        client < _setup.Producers ? $"producer {client + 1}" : "the new producer 1";

    private string NameOfPartition(int at) => at == _setup.Partitions ? "the group" : $"partition {at + 1}";

    private string BadgeOf(int partition) => partition == _setup.Partitions ? "G" : $"{partition + 1}";

    private string NameOfTransaction(long key) =>
        $"{(char)('A' + (LogEntry.ClientOf(key) * _setup.Transactions) + LogEntry.TransactionOf(key))}";

    private string StatusOf(int at) => _clients[at] switch
    {
        { Stage: ClientStage.Absent } => "hasn't started",
        { Stage: ClientStage.Initializing } => "asks for an epoch",
        { Stage: ClientStage.Finished } => "has finished",
        { Stage: ClientStage.Stopped } => "is fenced",
        var client =>
            $"runs {NameOfTransaction(LogEntry.KeyOf(at, client.Transaction))} in epoch {client.Producer.Epoch}",
    };

    private NodePicture DrawPartition(SimulatedPartition partition, int at)
    {
        var stable = _cores.Replica.LastStableOffset(partition.State, TransactionIndex.Of(partition.Batches));
        var status =
            at == _setup.Partitions ? $"is at offset {FetchOffset(false)}" : $"is stable up to offset {stable}";
        var kept = partition.Log.Where(entry => !entry.IsRemoved).ToList();
        return new(NameOfPartition(at), BadgeOf(at), NodeRole.Leader, status)
        {
            Disk = PartitionDiagram.DrawLog(kept.Select(entry => Describe(at, entry)),
                kept.Count(entry => entry.Batch.BaseOffset < partition.State.HighWatermark)),
        };
    }

    private Block BlockOf(int id, Transaction? value) => new(BlockKind.Entry, Describe(id, value));

    private string Describe(int at, LogEntry entry) => entry switch
    {
        { IsPlain: true } => $"offset {entry.Value}",
        { IsRecord: true } when at == _setup.Partitions => $"offset {entry.Value} in {NameOfTransaction(entry.Key)}",
        { IsRecord: true } => $"{NameOfTransaction(entry.Key)}{at + 1}",
        _ => $"{(entry.Batch.Kind == BatchKind.Commit ? "COMMIT" : "ABORT")}{OfProducer(entry.Client)}",
    };

    private string Describe(int id, Transaction? t) => (t switch
    {
        null => "nothing",
        { Phase: TransactionPhase.Ongoing } =>
            $"Ongoing {string.Join('+', t.Partitions.Select(p => BadgeOf(p.Partition)))}",
        { Phase: TransactionPhase.Empty } => $"epoch {t.Producer.Epoch}",
        _ => $"{t.Phase}",
    }) + OfProducer(id);

    private string Describe(TransactionsState s) =>
        Words.List(_logs.Select((_, id) => Describe(id, s.Of(NameOfId(id)).Stored)));

    private string Describe(Message m)
    {
        var record = Describe(m.Partition, new LogEntry(BatchOf(m with { Kind = MessageKind.Batch }), m.Client,
            m.Transaction, m.Value));
        var asked = m.Partition == _setup.Partitions ? "the offset" : record;
        return m.Kind switch
        {
            MessageKind.Init => "InitProducerId",
            MessageKind.FetchOffset => "OffsetFetch",
            MessageKind.Add => $"add {NameOfPartition(m.Partition)}",
            MessageKind.Batch => record,
            MessageKind.End =>
                $"{(m.Commit ? "commit" : "abort")} {NameOfTransaction(LogEntry.KeyOf(m.Client, m.Transaction))}",
            MessageKind.Verify => $"verify {asked}",
            MessageKind.Verified => $"{(m.Error == 0 ? "take" : "refuse")} {asked}",
            _ => $"{(m.Commit ? "COMMIT" : "ABORT")}{OfProducer(m.Client)}",
        };
    }

    private string OfProducer(int id) => _setup.Producers == 1 ? "" : $" of P{id + 1}";

    private static string Describe(short error) =>
        error == 0 ? "OK"
        : Enum.IsDefined((TransactionError)error) ? $"{(TransactionError)error}"
        : Enum.IsDefined((ReplicaError)error) ? $"{(ReplicaError)error}"
        : $"{(GroupError)error}";

    private TransactionWorld Says(int node, Func<string> text, int from = 0, bool isMinor = false) =>
        _rows is null ? this : this with { _rows = _rows.Add(new(node, text(), from, isMinor)) };

    /// <summary>Shows a response. One to a late request goes nowhere, and a plain success is minor.</summary>
    private TransactionWorld Says(Message request, short error) => request.IsLate
        ? Says(ReceiverOf(request), () => $"refuses it: {Describe(error)}")
        : Says(SenderOf(request), () => Describe(error), ReceiverOf(request),
            isMinor: error == 0 && request.Kind != MessageKind.End);
}
