using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class shows transactions, and aborts one that hangs.</summary>
/// <remarks>Each method throws a <see cref="KafkaException"/> if a broker refuses the request.</remarks>
public sealed partial class AdminClient
{
    private const sbyte TransactionalIdKey = 1;
    private const int PartitionsPerDescription = 500;

    /// <summary>Returns the transactional ids that pass the request's filters, each with its coordinator.</summary>
    internal async Task<(int Coordinator, ListedTransaction Transaction)[]> ListTransactionsAsync(
        ListTransactionsRequest request)
    {
        var lists = await Retry(AskAllBrokers, all => all.Any(one => IsCoordinatorError(one.List.Error)))
            .ConfigureAwait(false);
        foreach (var (broker, list) in lists) ThrowIfError(list.Error, $"the transactions of broker {broker}");
        return [.. lists.SelectMany(one => one.List.Transactions, (one, transaction) => (one.Broker, transaction))];

        async Task<(int Broker, ListTransactionsResponse List)[]> AskAllBrokers()
        {
            var brokers = (await cluster.RefreshAsync([]).ConfigureAwait(false)).Brokers;
            return await Task.WhenAll(brokers.Select(async b =>
                    (b.NodeId, await Send(b.NodeId, Apis.ListTransactions, request).ConfigureAwait(false))))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Returns the state of a transactional id with its coordinator, or null if the id is unknown.</summary>
    internal async Task<(int Coordinator, DescribedTransaction Transaction)?> DescribeTransactionAsync(string id)
    {
        var found = await Retry(Ask, one => IsCoordinatorError(one.Transaction.Error)).ConfigureAwait(false);
        if (found.Transaction.Error == ErrorCode.TransactionalIdNotFound) return null;
        ThrowIfError(found.Transaction.Error, $"transactional id {id}");
        return found;

        async Task<(int Coordinator, DescribedTransaction Transaction)> Ask()
        {
            var any = await cluster.AnyConnection().ConfigureAwait(false);
            var lookup = any.Send(Apis.FindCoordinator, new() { Key = id, KeyType = TransactionalIdKey });
            var coordinator = await cluster.WithTimeout(lookup, timeoutMs).ConfigureAwait(false);
            if (coordinator.Error != ErrorCode.None) return (-1, new() { Error = coordinator.Error });
            var asked = Send(coordinator.NodeId, Apis.DescribeTransactions, new() { TransactionalIds = [id] });
            return (coordinator.NodeId, (await asked.ConfigureAwait(false)).Transactions[0]);
        }
    }

    /// <summary>Returns the producers that partitions remember, according to one broker or else to their
    /// leaders.</summary>
    internal async Task<Dictionary<TopicPartition, ActiveProducer[]>> DescribeProducersAsync(
        IEnumerable<TopicPartition> partitions, int? broker = null)
    {
        Dictionary<TopicPartition, ActiveProducer[]> all = [];
        foreach (var some in partitions.Chunk(PartitionsPerDescription))
        {
            var results = await Retry(() => Ask(some), r => broker is null && r.Values.Any(p => p.Error.IsRetriable()))
                .ConfigureAwait(false);
            foreach (var (partition, result) in results)
            {
                ThrowIfError(result.Error, $"the producers of {partition}");
                all[partition] = result.Producers;
            }
        }
        return all;

        async Task<Dictionary<TopicPartition, PartitionProducers>> Ask(TopicPartition[] some)
        {
            await cluster.RefreshAsync([.. some.Select(p => p.Topic).Distinct()]).ConfigureAwait(false);
            var results =
                some.ToDictionary(p => p, _ => new PartitionProducers { Error = ErrorCode.LeaderNotAvailable });
            foreach (var held in some.GroupBy(p => broker ?? cluster.LeaderOf(p.Topic, p.Partition)))
            {
                if (held.Key < 0) continue;
                var asked = Send(held.Key, Apis.DescribeProducers, new() { Topics = ByTopic(held) });
                foreach (var topic in (await asked.ConfigureAwait(false)).Topics)
                    foreach (var result in topic.Partitions) results[new(topic.Name, result.Index)] = result;
            }
            return results;
        }
    }

    /// <summary>Appends the marker that aborts a producer's transaction in one partition. The coordinator doesn't hear
    /// of it.</summary>
    internal async Task AbortTransactionAsync(TopicPartition partition, long producerId, short producerEpoch,
        int coordinatorEpoch)
    {
        var marker = new TxnMarker
        {
            ProducerId = producerId,
            ProducerEpoch = producerEpoch,
            CoordinatorEpoch = coordinatorEpoch,
            Topics = ByTopic([partition]),
        };
        ThrowIfError(await Retry(Ask, error => error.IsRetriable()).ConfigureAwait(false),
            $"the abort of producer {producerId} in {partition}");

        async Task<ErrorCode> Ask()
        {
            await cluster.RefreshAsync([partition.Topic]).ConfigureAwait(false);
            var leader = cluster.LeaderOf(partition.Topic, partition.Partition);
            if (leader < 0) return ErrorCode.LeaderNotAvailable;
            var response = await Send(leader, Apis.WriteTxnMarkers, new() { Markers = [marker] }).ConfigureAwait(false);
            return response.Markers[0].Topics[0].Partitions[0].Error;
        }
    }
}
