using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Running;

/// <summary>The partitions, each with one replica, and the consumer, whose fetches always wait at them.</summary>
internal sealed partial class ClockedTransactions
{
    private const int Kept = 4;

    private static readonly Replica Leader = new(new(1), TransactionMs);

    private ImmutableArray<Partition> _partitions;
    private ImmutableArray<string> _read = [];

    private Partition this[int node]
    {
        get => _partitions[node - FirstPartition];
        set => _partitions = _partitions.SetItem(node - FirstPartition, value);
    }

    private void StartPartitions()
    {
        var empty = new Partition(Leader.Recover(ReplicaLog.Empty, new(MinInSync: 1), cleanly: true), [], [], 0);
        _partitions = [empty, empty];
        BrokerSet alone = [Leader.Me];
        for (var node = FirstPartition; node < Consumer; node++)
            Lead(node, new LeaderAndIsrReceived(new(Leader.Me, LeaderEpoch.First, alone, [], 1, 1), alone, 0));
    }

    private void SendRecord(int to, long token)
    {
        var ((id, epoch), name) = (_producer.Identity, $"{Letter}{NumberOf(to)}");
        var batch = new ProducerBatch(id, epoch, _producer.Sequence, 1, 0) { Kind = BatchKind.Transactional };
        Send(Producer, to, new Entry(token, batch, name), name);
    }

    private void SendMarker(int to, TransactionMarker marker)
    {
        var ((id, epoch), commits, term, _) = marker;
        var entry = new Entry(++_lastToken, ProducerBatch.Marker(id, epoch, commits, term), commits ? "✓" : "✗");
        Insist(Coordinator, new(to, entry, commits ? "COMMIT" : "ABORT"));
    }

    private void SendVerdict(int to, long token, TransactionError error) => Insist(Coordinator,
        error == TransactionError.None ? new(to, new TransactionVerified(token, ReplicaError.None), "take it")
            : new(to, new TransactionVerified(token, ReplicaError.InvalidProducerEpoch), "refuse it"));

    private void HandleRecords(int node, object what)
    {
        switch (what)
        {
            case Entry entry:
                this[node] = this[node] with { Waiting = this[node].Waiting.Add(entry) };
                Lead(node, new ProduceReceived(entry.Token, 1, Acks.All, entry.Batch) { FollowsRefusal = false });
                break;
            case ReplicaInput input: Lead(node, input); break;
            case Fetched(var name, var isAborted):
                Note(node, $"{(isAborted ? "skips" : "reads")} {name}");
                if (!isAborted) _read = [.. _read.TakeLast(1), name];
                break;
        }
    }

    private void Lead(int node, ReplicaInput input)
    {
        var (p, id) = (this[node], new PartitionId(Topic, NumberOf(node)));
        var step = ReplicaNode.Of(p.State).Take(Leader, input, batches: p.Log.Select(entry => entry.Batch));
        Raise(step.Judge([]));
        foreach (var (token, at) in step.Appended)
        {
            var entry = Of(token) with { Batch = Of(token).Batch with { BaseOffset = at.BaseOffset } };
            p = p with { Log = [.. p.Log.TakeLast(Kept - 1), entry] };
            Note(node, $"stores {entry.Name}");
        }
        foreach (var (token, producer, epoch) in step.ToCoordinator)
            Insist(node, new(Coordinator, new VerifyRequested(token, Id, new(producer, epoch), id, Now),
                $"verify {Of(token).Name}"));
        foreach (var (token, error, _) in step.ToProducers)
        {
            var result = new MarkerAnswered(0, Id, id, TransactionCoordinator.ResultOf(error));
            if (Of(token).Batch.IsMarker) Insist(node, new(Coordinator, result, "OK"));
            else Tell(node, new(token, error == ReplicaError.None));
            p = p with { Waiting = p.Waiting.Remove(Of(token)) };
        }
        this[node] = p with { State = step.Node.State };
        AnswerConsumer(node);

        Entry Of(long token) => p.Waiting.First(entry => entry.Token == token);
    }

    private void AnswerConsumer(int node)
    {
        var index = TransactionIndex.Of(this[node].Log.Select(entry => entry.Batch));
        var read = Leader.BeginRead(this[node].State, index, this[node].Stable);
        foreach (var (_, batch, name) in this[node].Log)
            if (!batch.IsMarker && batch.BaseOffset >= read.From && batch.BaseOffset < read.UpTo)
                Insist(node, new(Consumer, new Fetched(name, index.IsAborted(batch)), name));
        this[node] = this[node] with { Stable = read.UpTo };
    }

    private NodePicture DrawPartition(int node)
    {
        var (_, log, _, stable) = this[node];
        List<Block> disk = [.. log.Select(entry => new Block(BlockKind.Entry, entry.Name))];
        disk.Insert(log.Count(e => e.Batch.BaseOffset < stable), new(BlockKind.HighWatermark, "last stable offset"));
        if (log is [{ Batch.BaseOffset: > 0 }, ..]) disk.Insert(0, new(BlockKind.Older, "…"));
        var status = log is [.., { Batch.IsMarker: false } open] ? $"holds {open.Name}" : "is idle";
        return new(NameOf(node), $"{NumberOf(node)}", NodeRole.Follower, status) { Disk = [.. disk] };
    }

    /// <summary><c>Log</c> has the last few entries, and <c>Waiting</c> those that aren't answered yet.</summary>
    private sealed record Partition(
        ReplicaState State, ImmutableArray<Entry> Log, ImmutableArray<Entry> Waiting, long Stable);

    /// <summary>A record or a marker.</summary>
    private sealed record Entry(long Token, ProducerBatch Batch, string Name);

    private sealed record Fetched(string Name, bool IsAborted);
}
