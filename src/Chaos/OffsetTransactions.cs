using Reference.Clients.Kafka;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Chaos;

/// <summary>Commits a member's offsets in transactions, which name the member and its generation or epoch. Each has a
/// new producer epoch, so that no late request joins the next.</summary>
internal sealed class OffsetTransactions(string id, ClusterClient cluster)
{
    private const int TimeoutMs = 4000, TransactionMs = 3000;
    private const sbyte GroupKey = 0, TransactionKey = 1;

    /// <summary>Returns the first error. The transaction is then aborted by its timeout or the next
    /// InitProducerId.</summary>
    public async Task<ErrorCode> CommitAsync(OffsetCommitRequest commit)
    {
        try
        {
            await TransactAsync(commit);
            return ErrorCode.None;
        }
        catch (Exception e) when (e is IOException or KafkaException)
        {
            return (e as KafkaException)?.Error ?? ErrorCode.NetworkException;
        }
    }

    private async Task TransactAsync(OffsetCommitRequest commit)
    {
        var (coordinator, ofGroup) = (await FindAsync(id, TransactionKey), await FindAsync(commit.GroupId, GroupKey));
        var granted = await cluster.AskOnceAsync(coordinator, Apis.InitProducerId,
            new() { TransactionalId = id, TransactionTimeoutMs = TransactionMs }, TimeoutMs);
        Expect(granted.Error);
        var (pid, epoch) = (granted.ProducerId, granted.ProducerEpoch);
        Expect((await cluster.AskOnceAsync(coordinator, Apis.AddOffsetsToTxn,
            new() { TransactionalId = id, ProducerId = pid, ProducerEpoch = epoch, GroupId = commit.GroupId },
            TimeoutMs)).Error);
        var stored = await cluster.AskOnceAsync(ofGroup, Apis.TxnOffsetCommit, new()
        {
            TransactionalId = id,
            ProducerId = pid,
            ProducerEpoch = epoch,
            GroupId = commit.GroupId,
            MemberId = commit.MemberId,
            GenerationId = commit.GenerationId,
            GroupInstanceId = commit.GroupInstanceId,
            Topics = Array.ConvertAll(commit.Topics, t => new TxnOffsetCommitTopic
            {
                Name = t.Name,
                Partitions = Array.ConvertAll(t.Partitions, p =>
                    new TxnOffsetCommitPartition { Index = p.Index, Offset = p.Offset, LeaderEpoch = p.LeaderEpoch }),
            }),
        }, TimeoutMs);
        foreach (var partition in stored.Topics.SelectMany(t => t.Partitions)) Expect(partition.Error);
        Expect((await cluster.AskOnceAsync(coordinator, Apis.EndTxn,
            new() { TransactionalId = id, ProducerId = pid, ProducerEpoch = epoch, Committed = true },
            TimeoutMs)).Error);
    }

    private async Task<int> FindAsync(string key, sbyte keyType)
    {
        var asked = (await cluster.AnyConnection()).Send(Apis.FindCoordinator, new() { Key = key, KeyType = keyType });
        var found = await cluster.WithTimeout(asked, TimeoutMs);
        Expect(found.Error);
        return found.NodeId;
    }

    private void Expect(ErrorCode error)
    {
        if (error != ErrorCode.None) throw new KafkaException(error, $"a transaction of {id}");
    }
}
