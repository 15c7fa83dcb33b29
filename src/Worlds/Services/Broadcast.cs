using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>A simple model that replaces ZAB when only the coordination service is checked. All servers apply the
/// transactions of one log, in the same order.</summary>
/// <remarks>The real ZAB is checked in <c>ZabWorld</c>, with connections and disks. This model assumes that it
/// works. The leader of the latest epoch proposes transactions, and commits a transaction when it delivers it. When an
/// epoch ends, any number of its outstanding proposals may survive, and the others are lost. A connection carries
/// commits and messages of the service in one order, as the connections of ZAB do.</remarks>
/// <param name="Log">All transactions that were proposed in the latest epoch or have survived from earlier
/// ones.</param>
/// <param name="Committed">The number of transactions that are committed.</param>
/// <param name="Epoch">The latest epoch.</param>
/// <param name="Leader">The leader of the latest epoch.</param>
/// <param name="Delivered">The number of transactions that each server has delivered.</param>
/// <param name="Queues">The messages in flight between each pair of servers. Null stands for the next commit.</param>
public sealed partial record Broadcast(Sequence<Delivered> Log, int Committed, int Epoch, int Leader,
    ImmutableArray<int> Delivered, ImmutableArray<Sequence<Message?>> Queues) : IFingerprinted
{
    /// <summary>Creates the initial state of this simplified model of ZAB. The log is empty, and no epoch has begun
    /// yet.</summary>
    public static Broadcast Of(int servers) =>
        new([], 0, 0, -1, [.. new int[servers]], [.. Enumerable.Repeat(Sequence<Message?>.Empty, servers * servers)]);

    private int Servers => Delivered.Length;

    /// <summary>The number of transactions that are proposed but not yet committed.</summary>
    public int Outstanding => Log.Count - Committed;

    /// <summary>Returns the messages that are in flight from one server to another.</summary>
    public Sequence<Message?> Queue(int from, int to) => Queues[from * Servers + to];

    /// <summary>Adds a new transaction of the current leader to the log.</summary>
    public Broadcast Propose(Transaction transaction) => this with { Log = Log.Add(new(NextZxid, transaction)) };

    /// <summary>Commits the oldest uncommitted transaction. The leader applies this transaction, and sends a commit
    /// message to the given followers.</summary>
    public Broadcast Commit(IEnumerable<int> followers)
    {
        var queues = Queues.ToBuilder();
        foreach (var to in followers) queues[Leader * Servers + to] = queues[Leader * Servers + to].Add(null);
        return this with
        {
            Committed = Committed + 1,
            Delivered = Delivered.SetItem(Leader, Committed + 1),
            Queues = queues.MoveToImmutable(),
        };
    }

    /// <summary>A server applies the next transaction of the log.</summary>
    public Broadcast Deliver(int server) => this with { Delivered = Delivered.SetItem(server, Delivered[server] + 1) };

    /// <summary>Sends a message from one server to another.</summary>
    public Broadcast Send(int from, int to, Message message) =>
        this with { Queues = Queues.SetItem(from * Servers + to, Queue(from, to).Add(message)) };

    /// <summary>Removes a delivered message from the front of the queue between the given sender and
    /// receiver.</summary>
    public Broadcast Take(int from, int to) =>
        this with { Queues = Queues.SetItem(from * Servers + to, Queue(from, to).RemoveFirst(1)) };

    /// <summary>Closes all connections of a server. Messages that are in flight on these connections are
    /// lost.</summary>
    public Broadcast Disconnect(int server)
    {
        var queues = Queues.ToBuilder();
        for (var other = 0; other < Servers; other++)
            (queues[server * Servers + other], queues[other * Servers + server]) = ([], []);
        return this with { Queues = queues.MoveToImmutable() };
    }

    /// <summary>Begins a new epoch with the given leader. The parameter <c>kept</c> says how many of the uncommitted
    /// transactions survive, counted from the oldest. The survivors are committed, and the others are
    /// discarded.</summary>
    public Broadcast BeginEpoch(int leader, int kept) => this with
    {
        Log = Log.RemoveLast(Outstanding - kept),
        Committed = Committed + kept,
        Epoch = Epoch + 1,
        Leader = leader,
    };

    private long NextZxid => !Log.IsEmpty && Log[Log.Count - 1].Zxid >> 32 == Epoch
        ? Log[Log.Count - 1].Zxid + 1
        : ((long)Epoch << 32) + 1;
}
