using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Transactions;

/// <summary>The host of the partitions' leaders.</summary>
internal sealed partial record TransactionWorld
{
    private static ProducerBatch BatchOf(Message m) => m.Kind switch
    {
        MessageKind.Marker => ProducerBatch.Marker(m.Producer.Id, m.Producer.Epoch, m.Commit, m.CoordinatorEpoch),
        MessageKind.Batch => new(m.Producer.Id, m.Producer.Epoch, m.Sequence, 1, 0) { Kind = BatchKind.Transactional },
        _ => new(-1, -1, -1, 1, 0),
    };

    private ProduceReceived ProduceRequestOf(Message m) =>
        new(m.Token, 1, Acks.All, m.Kind == MessageKind.PlainCommit ? null : BatchOf(m))
        {
            IsInternal = m.Partition == _setup.Partitions,
            RaisesEpoch = m.Kind == MessageKind.Batch ? _setup.RaisesEpoch : m.EndsEarlierEpoch,
            Fence = m.Fence,
            FollowsRefusal = false,     // a producer has one batch under way, which so overtakes none
        };

    private TransactionWorld Produce(Message m)
    {
        var partition = _partitions[m.Partition];
        return With(m.Partition, partition with { Waiting = partition.Waiting.Add(m) })
            .Lead(m.Partition, ProduceRequestOf(m));
    }

    private TransactionWorld OnVerified(Message answer) => Lead(answer.Partition,
        new TransactionVerified((answer with { Kind = MessageKind.Batch }).Token, (ReplicaError)answer.Error));

    private TransactionWorld OnCopy(int at) => Lead(at, new FetchReceived(SimulatedPartition.Follower, new(1),
        _partitions[at].State.Partition!.LeaderEpoch, _partitions[at].State.HighWatermark + 1, 0));

    private TransactionWorld OnExpireProducers(int at) => Lead(at, new ProducersIdle(_partitions[at].Log.Length, 0));

    private TransactionWorld OnClean(int at, int offset)
    {
        var log = _partitions[at].Log;
        return Objecting(JudgesReads ? OfLeader(at, _partitions[at].ReadsJudge().OfRemoval(offset)) : null)
            .With(at, _partitions[at] with { Log = log.SetItem(offset, log[offset] with { IsRemoved = true }) });
    }

    /// <summary>The next leader lacks the last uncommitted entries, and everything that was only in memory.</summary>
    private TransactionWorld OnFailLeader(int at, int lost)
    {
        var old = _partitions[at];
        var world = With(at, SimulatedPartition.Recover(_cores.Replica, old.Log[..^lost], old.State.HighWatermark))
            .Appoint(at, old.State.Partition!.LeaderEpoch.Next) with
        {
            _inFlight = _inFlight.RemoveAll(m =>
                m.Partition == at && m.Kind is MessageKind.Verify or MessageKind.Verified),
        };
        return at == _setup.Partitions
            ? (world with { _deposedGroup = _setup.KeepsDeposedGroup ? _group : null }).LoadGroup()
            : old.Waiting.Aggregate(world,
                (next, m) => next.Respond(m.Token, (short)ReplicaError.NotLeader, ProducerIdentity.None));
    }

    private TransactionWorld Appoint(int at, LeaderEpoch epoch)
    {
        BrokerSet all = _setup.HasFollowers ? [_cores.Replica.Me, SimulatedPartition.Follower] : [_cores.Replica.Me];
        return Lead(at, new LeaderAndIsrReceived(new(_cores.Replica.Me, epoch, all, [], 1, 1), all, 0));
    }

    private TransactionWorld Lead(int at, ReplicaInput input)
    {
        var partition = _partitions[at];
        var step = ReplicaNode.Of(partition.State).Take(_cores.Replica, input, batches: partition.Batches);
        var world = With(at, partition with { State = step.Node.State });
        foreach (var append in step.Appended) world = world.OnAppend(at, append);
        foreach (var answer in step.ToProducers) world = world.OnAnswer(at, answer);
        foreach (var question in step.ToCoordinator) world = world.Sending(MessageOf(question));
        if (world.Breach is not null || _cores.Judge(step, _setup.CheckedIds) is not { } objection) return world;

        var (verdict, node) = (objection.Verdict, NodeOf(at));
        var (first, second) = (verdict.First with { Node = node }, verdict.Second with { Node = node });
        return world with { Breach = Breach.Of(objection with { Verdict = new(verdict.Headline, first, second) }) };
    }

    private static Message MessageOf(VerifyTransaction e) => Message.Of(e.Token) with
    {
        Kind = MessageKind.Verify,
        Producer = new(e.ProducerId, e.Epoch),
        IsInherited = e.IsInherited,
    };

    private TransactionWorld OnAppend(int at, Append e)
    {
        var partition = _partitions[at];
        var m = partition.Waiting.Last(waiting => waiting.Token == e.Token);
        var entry = new LogEntry(BatchOf(m) with { BaseOffset = e.Batch.BaseOffset }, m.Client, m.Transaction, m.Value);
        var isByNext = m is { Kind: MessageKind.Marker, Commit: true, CoordinatorEpoch: > 0 };
        return JudgeAppend(at, entry).Reaching(isByNext ? CommittedByNext : 0)
            .With(at, partition with { Log = partition.Log.Add(entry) })
            .Says(NodeOf(at), () => $"appends {Describe(at, entry)}");
    }

    private TransactionWorld OnAnswer(int at, AnswerProduce e)
    {
        var partition = _partitions[at];
        var world = With(at, partition with
        {
            Waiting = partition.Waiting.Remove(partition.Waiting.First(waiting => waiting.Token == e.Token)),
        });
        return at == _setup.Partitions
            ? world.OnGroupAppended(e)
            : world.Respond(e.Token, (short)e.Error, ProducerIdentity.None);
    }

    private TransactionWorld With(int at, SimulatedPartition partition) =>
        this with { _partitions = _partitions.SetItem(at, partition) };
}
