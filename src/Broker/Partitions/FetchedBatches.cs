using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Contains the leader's fetch response for one partition. The follower has already checked the record batches
/// in the response.</summary>
/// <param name="Request">The follower's request.</param>
/// <param name="Answer">The response as an input for the replica.</param>
/// <param name="Bytes">The bytes of all complete batches. They are valid until the response is disposed.</param>
/// <param name="Fault">The reason why the batches are invalid, or null if the follower can append them.</param>
public readonly record struct FetchedBatches(PartitionFetch Request, FetchAnswered Answer, ReadOnlyMemory<byte> Bytes,
    BatchFault? Fault)
{
    /// <inheritdoc cref="FetchPartitionResult.AppendedMs"/>
    internal long AppendedMs { get; init; } = -1;

    /// <summary>Returns the results of a fetch response, but leaves out partitions that have nothing new for the
    /// follower.</summary>
    [Rule("REPL-FETCH-2")]
    public static List<FetchedBatches> In(FetchResponse response, Dictionary<PartitionId, PartitionFetch> asked)
    {
        var answers = new List<FetchedBatches>();
        foreach (var topic in response.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                if (!asked.TryGetValue(new(topic.Name, partition.Index), out var request)) continue;
                if (Of(request, partition) is { } answer) answers.Add(answer);
            }
        }
        return answers;
    }

    private static FetchedBatches? Of(PartitionFetch request, FetchPartitionResult result)
    {
        var batches = ImmutableArray<Batch>.Empty;
        var (length, fault) = (0, (BatchFault?)null);
        if (result.Error == ErrorCode.None && result.Records.Length > 0)
            (batches, length, fault) = Check(result.Records.Memory.Span);
        if (result.Error == ErrorCode.None && fault is null && batches.IsEmpty && !HasChanges(request, result))
            return null;
        var error = fault is null ? (ReplicaError)result.Error : ReplicaError.StorageError;
        var bytes = result.Records.Memory[..length];
        FetchAnswered answer =
            new(request.LeaderEpoch, request.From, error, result.HighWatermark, result.LogStartOffset, batches)
            {
                FirstGap = PartitionLog.FirstGapIn(bytes.Span, request.From),
                Horizon = result.Horizon is { } named ? new(named.Offset, named.Version)
                    : request.Partition.Settings.Compacts ? Horizon.Unknown : default,
                Lost = result.Lost is { } lost ? new(lost.From, lost.Below) : default,
            };
        return new(request, answer, bytes, fault) { AppendedMs = result.AppendedMs };
    }

    private static (ImmutableArray<Batch> Batches, int Length, BatchFault? Fault) Check(ReadOnlySpan<byte> bytes)
    {
        var batches = ImmutableArray.CreateBuilder<Batch>();
        var length = 0;
        while (bytes.Length - length >= RecordBatch.HeaderSize)
        {
            var batch = new RecordBatch(bytes[length..]);
            if (batch.Size > bytes.Length - length) break;      // max_bytes cut this batch short
            if (BatchFraming.Check(bytes[length..]) is var fault && fault != BatchFault.None) return ([], 0, fault);
            batches.Add(new(new(batch.LeaderEpoch), batch.BaseOffset, batch.LastOffset));
            length += batch.Size;
        }
        return (batches.DrainToImmutable(), length, null);
    }

    private static bool HasChanges(PartitionFetch request, FetchPartitionResult result) =>
        FetchRules.Standard.Concerns(new(result.HighWatermark, result.LogStartOffset, -1),
            new(request.HighWatermark, request.LogStart, -1), request.From);
}
