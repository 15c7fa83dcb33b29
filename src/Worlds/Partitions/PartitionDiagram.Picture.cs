using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Draws the replicas of a partition, the partition's metadata in ZooKeeper, and the results that the client
/// has received.</summary>
internal readonly partial record struct PartitionDiagram
{
    private const int EpochsShown = 2;

    /// <summary>Draws a partition. The function <c>hasSession</c> takes a broker's zero-based index, and returns
    /// whether that broker has a ZooKeeper session. <c>keptTail</c> returns whether one that is down still has its page
    /// cache.</summary>
    public Picture Draw(PartitionHistory partition, Func<int, bool> hasSession, IEnumerable<MessageInFlight> inFlight,
        Func<int, bool>? keptTail = null)
    {
        var brokers = partition.Replicas.Select((copy, i) => DrawReplica(i + 1, copy, keptTail?.Invoke(i) is true) with
        {
            IsInIsr = partition.Stored.Isr.Contains(new(i + 1)),
            SessionLeft = hasSession(i) ? 1 : 0,
        });
        return new([.. brokers, DrawEnsemble(partition.Stored), DrawClient(partition)], [.. inFlight])
        {
            Caption = "The controller chooses the leaders. It is drawn as part of the ensemble, which stores the "
                + "leader and the in-sync replicas (ISR).",
        };
    }

    /// <summary>Returns the in-flight messages that a broker is exchanging with ZooKeeper or with the
    /// controller.</summary>
    public IEnumerable<MessageInFlight> Traffic(int broker, IEnumerable<object> sent, IEnumerable<object> awaited)
    {
        foreach (var message in awaited) yield return Message(Ensemble, broker, message);
        foreach (var message in sent) yield return Message(broker, Ensemble, message);
    }

    /// <summary>Draws the entries of a log, with a bar after the entries that are committed.</summary>
    public static ImmutableArray<Block> DrawLog(IEnumerable<string> entries, long highWatermark, long start = 0)
    {
        ImmutableArray<Block> log = [.. entries.Select(entry => new Block(BlockKind.Entry, entry))];
        var bar = new Block(BlockKind.HighWatermark, "high watermark");
        return log.IsEmpty ? log : log.Insert((int)Math.Clamp(highWatermark - start, 0, log.Length), bar);
    }

    public static string SavedBlock(HistoryRecord record) => $"{record.Name()} saved";

    public static string ReadBlock(HistoryRecord record) => $"read {record.Name()}";

    private static NodePicture DrawReplica(int broker, HistoryReplica replica, bool keptTail)
    {
        var (state, records, isUp) = replica;
        var role = !isUp ? NodeRole.Down : state.Lead is null ? NodeRole.Follower : NodeRole.Leader;
        var log = DrawLog(records.Select(PartitionText.Name), state.HighWatermark, state.Log.Start);
        var flushed = state.Log.Flushed - state.Log.Start;
        var durable = !(isUp || keptTail) || flushed >= records.Count ? log.Length
            : (int)flushed + (state.HighWatermark < state.Log.Flushed ? 1 : 0);
        var epochs = state.Log.Epochs.Entries.TakeLast(EpochsShown);
        return new($"broker {broker}", $"{broker}", role, Status(replica))
        {
            Memory = log[durable..],
            HasPageCache = true,
            Disk = [.. epochs.Select(entry => new Block(BlockKind.Epoch, $"epoch {entry.Epoch}")), .. log[..durable]],
        };
    }

    private static string Status(HistoryReplica replica) => !replica.IsUp ? "is down" : replica.State switch
    {
        { Phase: ReplicaPhase.Offline } or { Partition: null } => "waits for its role",
        { Phase: ReplicaPhase.Leaderless } => "waits for a leader",
        { Phase: ReplicaPhase.Leading } state => $"leads epoch {state.EnteredEpoch}",
        var state => $"follows {state.Partition.Leader} in epoch {state.EnteredEpoch}",
    };

    private NodePicture DrawEnsemble(PartitionState stored)
    {
        List<Block> disk =
        [
            new(BlockKind.Epoch, $"epoch {stored.LeaderEpoch}"),
            new(BlockKind.Other, LeaderBlock(stored)),
            new(BlockKind.Other, $"ISR {stored.Isr.Numbers()}"),
        ];
        if (!stored.Elr.IsEmpty) disk.Add(new(BlockKind.Other, $"{stored.Elr.Numbers()} may lead"));
        return new(Name(Ensemble), "E", NodeRole.Store, "stores who leads") { Disk = [.. disk] };
    }

    private static string LeaderBlock(PartitionState state) =>
        state.Leader == BrokerId.None ? "no leader" : $"leader {state.Leader}";

    private NodePicture DrawClient(PartitionHistory partition) =>
        new(Name(Client), "C", NodeRole.Client, "writes and reads")
        {
            Memory = [.. partition.Acknowledged.Select(promise => SavedBlock(promise.Record))
                .Union(partition.Consumed.Select(promise => ReadBlock(promise.Record)))
                .Select(text => new Block(BlockKind.Other, text))],
        };
}
