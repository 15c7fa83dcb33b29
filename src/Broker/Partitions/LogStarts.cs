using Reference.Clients.Kafka;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;

namespace Reference.Broker.Partitions;

/// <summary>
/// Asks an Apache Kafka leader for its log start offsets with ListOffsets, because its OFFSET_OUT_OF_RANGE responses
/// don't contain them.
/// </summary>
[Rule("REPL-TRUNC-6")]
internal static class LogStarts
{
    private const long Earliest = -2;

    public static bool IsMissingIn(FetchedBatches fetched) =>
        fetched.Answer is { Error: ReplicaError.OffsetOutOfRange, LogStart: < 0 };

    /// <summary>
    /// Adds the log start offset to each fetch result that lacks it. If the lookup fails, the result gets an error
    /// instead, so that the follower retries.
    /// </summary>
    public static async Task AddAsync(List<FetchedBatches> answers, KafkaConnection leader, int follower)
    {
        var topics = from fetched in answers.Where(IsMissingIn)
                     let id = fetched.Request.Partition.Id
                     group Question(id, fetched.Request.LeaderEpoch) by id.Topic into topic
                     select new ListOffsetsTopic { Name = topic.Key, Partitions = [.. topic] };
        var told = await AskAsync(leader, new() { ReplicaId = follower, Topics = [.. topics] }).ConfigureAwait(false);
        var starts = told.SelectMany(t => t.Partitions, (t, start) => (Id: new PartitionId(t.Name, start.Index), start))
            .ToLookup(one => one.Id, one => one.start);
        for (var at = 0; at < answers.Count; at++)
        {
            var fetched = answers[at];
            if (!IsMissingIn(fetched)) continue;
            var (error, logStart) = starts[fetched.Request.Partition.Id].FirstOrDefault() switch
            {
                { Error: not 0 } refused => ((ReplicaError)refused.Error, -1),
                { Offset: >= 0 } start => (ReplicaError.OffsetOutOfRange, start.Offset),
                _ => (ReplicaError.RequestTimedOut, -1),
            };
            var (epoch, offset, _, highWatermark, _, _) = fetched.Answer;
            answers[at] = fetched with { Answer = new(epoch, offset, error, highWatermark, logStart, []) };
        }
    }

    private static ListOffsetsPartition Question(PartitionId id, LeaderEpoch epoch) =>
        new() { Index = id.Partition, CurrentLeaderEpoch = epoch.Value, Timestamp = Earliest };

    private static async Task<ListOffsetsTopicResult[]> AskAsync(KafkaConnection leader, ListOffsetsRequest request)
    {
        try
        {
            using var response = await leader.Send(Apis.ListOffsets, request).ConfigureAwait(false);
            return response.Topics;
        }
        catch (IOException)
        {
            return [];      // The next fetch finds the connection broken.
        }
    }
}
