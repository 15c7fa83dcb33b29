using System.Runtime.InteropServices;
using Reference.Broker.Connections;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>A produce request that waits until all its partitions have a result, or until the request times
/// out.</summary>
public sealed class PendingProduce(HostedPartitions host, ProduceRequest request, Caller caller)
    : Work, IPendingAppend, IDelayedRequest
{
    private const short FirstVersionWithBatches = 3, FirstVersionWithZstd = 7, FirstVersionWithLeader = 10;
    private const short FirstVersionWithRecordErrors = 8, FirstVersionThatAddsPartitions = 12;
    private const int LeastLocalWaitMs = 5000;

    private readonly TaskCompletionSource<ProduceResponse> _done = new();
    private readonly Dictionary<long, (HostedPartition Partition, ProducePartitionResult Result, Records Batch)>
        _waiting = [];
    private (int Topic, int Partition) _next;
    private DiskJobThrottle _throttle;
    private int _appending = 1;     // Run, and the appends that wait for a disk. They still need the request's bytes.

    /// <summary>The response to this produce request. The broker's event loop can still change the response until the
    /// task <see cref="Done"/> completes.</summary>
    public ProduceResponse Response { get; } = new();

    /// <summary>This task completes when the response to the produce request is ready.</summary>
    public Task<ProduceResponse> Done => _done.Task;

    /// <inheritdoc/>
    public bool IsCompleted { get; private set; }

    /// <summary>A transaction's batch may wait for its verification. Even without acks, the request must last until the
    /// append, or the connection's EndTxn could overtake it.</summary>
    private Acks AwaitedAcks => request is { Acks: 0, TransactionalId: not null } ? Acks.Leader : (Acks)request.Acks;

    /// <summary>Checks all batches on the caller's thread, so that the event loop never handles a bad batch.</summary>
    /// <returns>Whether at least one batch is good. Otherwise <see cref="Response"/> is ready.</returns>
    public bool Check()
    {
        var any = false;
        Response.Topics = new ProduceTopicResult[request.Topics.Length];
        for (var t = 0; t < request.Topics.Length; t++)
        {
            var topic = request.Topics[t];
            var results = new ProducePartitionResult[topic.Partitions.Length];
            for (var p = 0; p < results.Length; p++)
            {
                results[p] = Check(topic.Name, topic.Partitions[p]);
                if (results[p].Error == ErrorCode.None) any = true;
                else NoteRefusal(new(topic.Name, results[p].Index), topic.Partitions[p].Records, results[p]);
            }
            Response.Topics[t] = new() { Name = topic.Name, Partitions = results };
        }
        return any;
    }

    /// <inheritdoc/>
    public override void Run() => host.Produces.Run(caller.Connection, this);

    /// <summary>Appends what fits into a turn, and returns whether that was all.</summary>
    /// <param name="upTo">Stops early, once the turn has had so many partitions.</param>
    internal bool AppendSome(ref EventLoopBudget slice, int upTo = int.MaxValue)
    {
        for (; _next.Topic < request.Topics.Length; _next = (_next.Topic + 1, 0))
        {
            var (topic, results) = (request.Topics[_next.Topic], Response.Topics[_next.Topic].Partitions);
            for (; _next.Partition < results.Length; _next.Partition++)
            {
                if (_throttle.MustWait || slice.Partitions >= upTo || !slice.TryExtend()) return false;
                if (results[_next.Partition] is { Error: ErrorCode.None } result)
                    Append(topic, topic.Partitions[_next.Partition].Records, result);
            }
        }
        EndAppending();
        // In Kafka, only acks=all can time out, so other producers may allow no time for a flush.
        var leastMs = request.Acks == (short)Acks.All ? 0 : LeastLocalWaitMs;
        if (!IsCompleted) host.Timers.StartTimeout(this, Math.Max(request.TimeoutMs, leastMs));
        return true;
    }

    /// <inheritdoc cref="DiskJobThrottle.WhenRoom"/>
    internal void WhenRoom(Action rest) => _throttle.WhenRoom(rest);

    /// <summary>Stores the result for one partition. When all partitions have a result, the broker responds to the
    /// producer.</summary>
    public void Answer(long token, ReplicaError error, long baseOffset)
    {
        if (_waiting.Remove(token, out var waiting))
        {
            var (partition, result, batch) = waiting;
            var header = new RecordBatch(batch.Memory.Span);
            if (error == ReplicaError.None)
            {
                (result.BaseOffset, result.LogStartOffset) = (baseOffset, partition.Log.StartOffset);
                if (header.IsLogAppendTime) result.LogAppendTimeMs = header.MaxTimestamp;
            }
            else
            {
                (result.Error, result.ErrorMessage) = ProduceErrors.Of((ErrorCode)error, header, caller.Version);
                NoteRefusal(partition.Id, batch, result, partition.State.Partition);
            }
        }
        if (_waiting.Count == 0 && _appending == 0) Finish();
    }

    /// <inheritdoc/>
    public void Expire()
    {
        foreach (var (token, (partition, _, _)) in _waiting.ToArray()) partition.Take(new ProduceExpired(token));
    }

    /// <inheritdoc/>
    public override void Cancel() => _done.SetCanceled();

    /// <summary>Completes the request, so that the broker can send the response.</summary>
    public void Complete() => Answers.Give(this, () => _done.SetResult(Response), bytes: 0);

    /// <summary>Returns whether the request has the id of another topic with the partition's name.</summary>
    [Rule("LOG-ID-2")]
    private static bool IsNamesake(HostedPartition partition, ProduceTopic topic) => topic.TopicId != Guid.Empty
        && partition.TopicId != TopicUuid.None && partition.TopicId != topic.TopicId.ToTopicUuid();

    private void Append(ProduceTopic topic, Records records, ProducePartitionResult result)
    {
        PartitionId id = new(topic.Name, result.Index);
        var partition = host.Find(id);
        result.Error = partition is null ? host.Lookup.WhyMissing(id)
            : IsNamesake(partition, topic) ? ErrorCode.UnknownTopicId
            : partition.HasLostRole ? ErrorCode.NotLeaderOrFollower
            : ErrorCode.None;
        if (result.Error == ErrorCode.None) Append(partition!, records, result);
        else NoteRefusal(id, records, result);
    }

    private void Append(HostedPartition partition, Records records, ProducePartitionResult result)
    {
        var token = host.NextToken();
        if (AwaitedAcks != Acks.None)
        {
            _waiting[token] = (partition, result, records);
            host.ExpectAppendResult(token, this);
        }
        _appending++;
        if (partition.PrepareAppend()) _throttle.NoteJobOf(partition);
        partition.WhenReady((Produce: this, partition, token, records, result),
            static one => one.Produce.Offer(one.partition, one.token, one.records, one.result));
        partition.WhenReady(this, static produce => produce.EndAppending());
    }

    private void EndAppending()
    {
        if (--_appending == 0 && _waiting.Count == 0) Finish();
    }

    [Rule("LIMIT-QUEUE-2")]
    private void Offer(HostedPartition partition, long token, Records records, ProducePartitionResult result)
    {
        var acks = AwaitedAcks;
        var justRefused = host.Refusals.Take(caller.Connection, partition.Id, partition.TopicId);
        // A closed connection's refusals are forgotten, so this comes second.
        if (acks != Acks.None && caller.Closed.IsCancellationRequested)
        {
            host.AnswerProduce(partition, new(token, ReplicaError.RequestTimedOut, -1));
            return;
        }
        var ignored = partition.Produce(token, records.Memory, acks, justRefused, request.TransactionalId,
            addsPartition: caller.Version >= FirstVersionThatAddsPartitions);
        if (ignored is not null && acks == Acks.None) result.Error = ErrorCode.NotLeaderOrFollower;
    }

    private void NoteRefusal(PartitionId id, Records batch, ProducePartitionResult result, PartitionState? state = null)
    {
        host.Refusals.Note(caller, id, batch.Memory.Span);
        if (caller.Version >= FirstVersionWithLeader)
            result.CurrentLeader = host.Lookup.LeaderAfter(result.Error, id, state, caller, ref Response.NodeEndpoints);
    }

    private ProducePartitionResult Check(string topic, ProducePartition asked)
    {
        if (request.Acks is not (-1 or 0 or 1)) return Result(ErrorCode.InvalidRequiredAcks, $"acks={request.Acks}");
        if (!MayWriteTo(topic)) return Result(ErrorCode.InvalidTopicException, $"only brokers write to {topic}");
        var id = new PartitionId(topic, asked.Index);
        if (!host.Orders.PublishedSettings.TryGetValue(id, out var settings)) return Result(host.Lookup.WhyMissing(id));
        if (asked.Records.IsNull) return Result(ErrorCode.CorruptMessage, "the request has no records");
        if (caller.Version >= FirstVersionWithBatches && IsCutShort(asked.Records.Memory.Span))
            return Result(ErrorCode.InvalidRecord, "the request has no whole batch");

        var nowMs = host.Clock.WallMs;
        var verdict = Convert(asked, settings) ?? BatchCheck.Validate(asked.Records.Memory, settings, nowMs);
        if (verdict.Fault == BatchFault.None && LacksTransactionalId(asked))
            return Result(ErrorCode.TransactionalIdAuthorizationFailed, "the request lacks the transactional id");
        if (verdict.Fault == BatchFault.None) verdict = Prepare(asked, settings, verdict);
        var result = Result((ErrorCode)verdict.Fault, verdict.Why);
        if (verdict.Record >= 0 && caller.Version >= FirstVersionWithRecordErrors)
            result.RecordErrors = [.. BatchCheck.RefusedRecords(asked.Records.Memory, settings, nowMs)
                .Select(refused => new ProduceRecordError { BatchIndex = refused.Record, Message = refused.Why })];
        return result;

        ProducePartitionResult Result(ErrorCode error, string? why = null) =>
            new() { Index = asked.Index, Error = error, ErrorMessage = why };
    }

    /// <summary>
    /// Up-converts an old producer's message set to a record batch. Returns the error if that is impossible.
    /// </summary>
    [Rule("LOG-OLD-1")]
    private BatchVerdict? Convert(ProducePartition asked, LogSettings topic)
    {
        if (!OldMessage.Begins(asked.Records.Memory.Span)) return null;
        if (caller.Version >= FirstVersionWithBatches)
            return BatchVerdict.Bad(BatchFault.InvalidRecord, $"version {caller.Version} of Produce needs format 2");
        try
        {
            asked.Records = new(UpConversion.ToBatch(asked.Records.Memory.Span, BatchCheck.DecompressionLimit(topic)));
            return null;
        }
        catch (UnreadableRecordsException e)
        {
            return BatchVerdict.Bad(e.Fault, e.Message, e.Record);
        }
    }

    private static bool IsCutShort(ReadOnlySpan<byte> records) =>
        records.Length < RecordBatch.LengthEnd || new RecordBatch(records).Size > records.Length;

    private bool LacksTransactionalId(ProducePartition asked) =>
        request.TransactionalId is null && new RecordBatch(asked.Records.Memory.Span).IsTransactional;

    private bool MayWriteTo(string topic) =>
        !InternalTopics.Contains(topic) || caller.ClientId == InternalTopics.AdminClientId;

    /// <summary>Prepares a valid batch for the log: recompresses it if the topic requires another codec, and corrects
    /// the maximum timestamp in its header. Refuses a batch that is too large after recompression. Also refuses a zstd
    /// batch if the request's version is too old for zstd.</summary>
    private BatchVerdict Prepare(ProducePartition asked, LogSettings topic, BatchVerdict good)
    {
        var batch = new RecordBatch(asked.Records.Memory.Span);
        if (batch.Compression == Compression.Zstd && caller.Version < FirstVersionWithZstd)
            return BatchVerdict.Bad(BatchFault.UnsupportedCompressionType,
                $"version {caller.Version} of Produce doesn't support zstd");
        if (topic.Codec is { } codec && codec != batch.Compression)
        {
            var limit = BatchCheck.DecompressionLimit(topic);
            asked.Records = new(BatchCompression.Recompress(batch, codec, limit, topic.CompressionLevel));
            if (asked.Records.Length > topic.MaxMessageBytes) return BatchCheck.TooLarge(asked.Records.Length, topic);
        }
        var bytes = MemoryMarshal.AsMemory(asked.Records.Memory).Span;
        if (!topic.LogAppendTime) RecordBatch.SetMaxTimestamp(bytes, good.MaxTimestamp);
        return good;
    }

    private void Finish()
    {
        if (IsCompleted) return;
        IsCompleted = true;
        host.WhenBatchDone(Complete);
    }
}
