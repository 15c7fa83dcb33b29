using Reference.Replication.Transactions;

namespace Reference.Worlds.Transactions;

internal enum ClientStage
{
    Absent,
    Initializing,
    Fetching,
    Adding,
    Writing,
    Ending,
    Finished,

    /// <summary>The producer got an error after which it must close.</summary>
    Stopped,
}

/// <summary>An instance of a producer. In each transaction, it adds and writes one partition after the other, and then
/// commits or aborts. It has one request under way, and repeats it after an error that allows that.</summary>
/// <param name="Id">The number of its transactional id.</param>
/// <param name="Stage">Which request it sends next, or waits for.</param>
/// <param name="Producer">Its producer id and epoch.</param>
/// <param name="Sequences">Its next sequence number for each partition.</param>
internal sealed partial record SimulatedClient(
    int Id, ClientStage Stage, ProducerIdentity Producer, ImmutableArray<int> Sequences) : IFingerprinted
{
    private const short NotLeader = 6, NotEnoughReplicas = 19, InvalidProducerEpoch = 47;

    public int Transaction { get; init; }

    public int Partition { get; init; }

    /// <summary>True once it has asked to commit, false once it has given up the transaction.</summary>
    public bool? Commits { get; init; }

    /// <summary>Whether a server has its request.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>The offset at which its consumer found the group, and so the input of this transaction.</summary>
    public int Input { get; init; }

    /// <summary>The generation in which its consumer got the input's partition.</summary>
    public int Generation { get; init; }

    /// <summary>The number of its connection to the coordinator, or 0 in a world without connections.</summary>
    public int Connection { get; init; }

    public bool IsAtWork => Stage is > ClientStage.Absent and < ClientStage.Finished;

    public Message Request(int me, TransactionSetup setup) => Content(me, setup) with { Connection = Connection };

    public SimulatedClient Reconnect() => Connection == 0 ? this : this with { Connection = Connection + 1 };

    private Message Content(int me, TransactionSetup setup) => Stage switch
    {
        ClientStage.Initializing => new(MessageKind.Init, me, Transaction, 0, Producer),
        ClientStage.Fetching => new(MessageKind.FetchOffset, me, Transaction, setup.Partitions, Producer),
        ClientStage.Adding => new(MessageKind.Add, me, Transaction, Partition, Producer),
        ClientStage.Writing when Partition == setup.Partitions =>
            new(MessageKind.Batch, me, Transaction, Partition, Producer) { Value = Input + 1 },
        ClientStage.Writing =>
            new(MessageKind.Batch, me, Transaction, Partition, Producer)
            {
                Sequence = Sequences[Partition],
                Value = Input,
            },
        _ => new(MessageKind.End, me, Transaction, 0, Producer) { Commit = Commits == true },
    };

    public SimulatedClient Begin(int transaction, TransactionSetup setup) => this with
    {
        Stage = transaction >= setup.Transactions ? ClientStage.Finished
            : setup.HasGroup ? ClientStage.Fetching
            : ClientStage.Adding,
        Transaction = transaction,
        Partition = 0,
        Commits = null,
        Input = 0,
    };

    /// <summary>Goes on to abort. A batch that may yet arrive has used up its sequence number.</summary>
    public SimulatedClient GiveUp(bool mayArrive) =>
        (mayArrive ? Numbered() : this) with { Stage = ClientStage.Ending, Partition = 0, Commits = false };

    public SimulatedClient After(short error, ProducerIdentity granted, TransactionSetup setup)
    {
        var idle = this with { IsWaiting = false };
        return (TransactionError)error switch
        {
            TransactionError.None => idle.Succeeded(granted, setup),
            TransactionError.NotAvailable or TransactionError.NotCoordinator or TransactionError.ConcurrentTransactions
                or (TransactionError)NotLeader or (TransactionError)NotEnoughReplicas => idle,
            TransactionError.ReplacedConnection => idle.Reconnect(),
            TransactionError.InvalidProducerIdMapping when Stage == ClientStage.Adding && Partition == 0 =>
                idle with { Stage = ClientStage.Initializing },
            _ when Stage == ClientStage.Writing && (setup.RaisesEpoch || error != InvalidProducerEpoch) =>
                idle.GiveUp(mayArrive: false),
            _ => idle with { Stage = ClientStage.Stopped },
        };
    }

    private SimulatedClient Succeeded(ProducerIdentity granted, TransactionSetup setup) => Stage switch
    {
        ClientStage.Initializing => As(granted).Begin(Transaction, setup),
        ClientStage.Adding => this with { Stage = ClientStage.Writing },
        ClientStage.Writing when Partition + 1 < setup.Logs =>
            Numbered() with { Stage = ClientStage.Adding, Partition = Partition + 1 },
        ClientStage.Writing => Numbered() with { Stage = ClientStage.Ending, Partition = 0 },
        _ => (setup.RaisesEpoch ? As(granted) : this).Begin(Transaction + 1, setup),
    };

    private SimulatedClient Numbered() =>
        this with { Sequences = Sequences.SetItem(Partition, Sequences[Partition] + 1) };

    private SimulatedClient As(ProducerIdentity granted) =>
        granted == Producer ? this : this with { Producer = granted, Sequences = [.. Sequences.Select(_ => 0)] };
}
